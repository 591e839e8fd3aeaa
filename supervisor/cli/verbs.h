/* The functions and layouts that the CLI() column of verbs.def names. */
#ifndef SUPERVISOR_CLI_VERBS_H
#define SUPERVISOR_CLI_VERBS_H

#include "supervisor/cli/cli.h"
#include "supervisor/cli/output/table.h"

/* A list within an answer, as a table. */
struct layout_list {
    const char *key;
    const char *title; /* NULL: none. */
    const struct column *columns;
    size_t columns_count;
};

struct layout {
    bool is_record; /* The answer's own fields are shown, too. */
    struct layout_list lists[5];
    size_t lists_count;
};
#define COLUMNS(array) (array), sizeof(array) / sizeof((array)[0])

/* Layouts (layouts.c). */
extern const struct layout layout_record, layout_status, layout_nodes, layout_node, layout_shards,
    layout_shard, layout_transfers, layout_trace, layout_windows, layout_files, layout_verify, layout_events,
    layout_totals, layout_log, layout_hash, layout_submit, layout_reverse, layout_upgrade, layout_endpoints,
    layout_endpoint, layout_host_keys, layout_users, layout_user, layout_tokens, layout_roles, layout_audit,
    layout_proposals, layout_ach_check, layout_ach_show, layout_ach_diff, layout_ach_build, layout_keys,
    layout_file, layout_members, layout_ledger, layout_found, layout_windows_next, layout_screened,
    layout_replicas, layout_operations, layout_drain, layout_safe, layout_top, layout_rebalance,
    layout_webhooks, layout_imported, layout_events_all, layout_journal, layout_inbound, layout_returns,
    layout_changes, layout_exceptions, layout_rates, layout_limits, layout_open_items, layout_fsck;
extern const struct layout layout_versions, layout_doctor, layout_journal_check;

/* Functions of verbs. Each has said why when it does not answer CLI_DONE. */
/* generic.c: verbs that need no code of their own. */
enum cli_exit run_generic(struct cli *c);  /* Send one request, and show its answer. */
enum cli_exit run_list(struct cli *c);     /* Show one shard's list, page by page. */
enum cli_exit run_plan(struct cli *c);     /* Show a change of the configuration, make it, and wait for it. */
enum cli_exit run_yaml(struct cli *c);     /* Print a configuration. */
enum cli_exit run_download(struct cli *c); /* Write a file's bytes. */
/* As run_generic(), and give a new reference to the answer, or NULL. */
enum cli_exit run_and_keep(struct cli *c, json_t **answer);

/* `shards list` of all nodes: what each says, by its leader where there is one. */
enum cli_exit cli_fetch_shards(struct cli *c, json_t **out);
enum cli_exit run_status(struct cli *c);    /* verbs_status.c */
enum cli_exit run_node_show(struct cli *c); /* And log. */
enum cli_exit run_bundle(struct cli *c);    /* bundle.c */
enum cli_exit run_ping(struct cli *c);      /* verbs_cluster.c */
enum cli_exit run_apply(struct cli *c);     /* verbs_apply.c */
enum cli_exit run_export(struct cli *c);
enum cli_exit run_archive(struct cli *c);         /* verbs_export.c */
enum cli_exit run_config_diff(struct cli *c);     /* verbs_config.c */
enum cli_exit run_hash(struct cli *c);            /* verbs_hash.c */
enum cli_exit run_leader_transfer(struct cli *c); /* verbs_shards.c */
enum cli_exit run_leader_show(struct cli *c);
enum cli_exit run_shards_list(struct cli *c);
enum cli_exit run_windows_next(struct cli *c);
enum cli_exit run_replica_rebuild(struct cli *c);
enum cli_exit run_operation(struct cli *c); /* verbs_operations.c */
enum cli_exit run_operation_wait(struct cli *c);
enum cli_exit run_shard_restore(struct cli *c); /* backup restore --shard: verbs_restore.c */
enum cli_exit run_endpoint(struct cli *c);      /* E: show, probe. verbs_endpoints.c */
enum cli_exit run_endpoints(struct cli *c);     /* list */
enum cli_exit run_endpoint_keys(struct cli *c);
enum cli_exit run_each(struct cli *c);   /* [ABA], or every shard. */
enum cli_exit run_ledger(struct cli *c); /* verbs_ledger.c */
enum cli_exit run_find(struct cli *c);
enum cli_exit run_submit(struct cli *c); /* submit.c */
enum cli_exit run_cancel(struct cli *c); /* verbs_items.c */
enum cli_exit run_drain(struct cli *c);  /* verbs_steer.c */
enum cli_exit run_safe_to_stop(struct cli *c);
enum cli_exit run_pin(struct cli *c);
enum cli_exit run_own_lane(struct cli *c); /* ABA: promote, demote. verbs_lane.c */
enum cli_exit run_top(struct cli *c);      /* verbs_balance.c */
/* What 'shards top' shows, of the time until wait() returns; when that is false, it ends with CLI_FAILED. */
enum cli_exit top_measure(struct cli *c, bool (*wait)(int ms), json_t **out);
enum cli_exit run_screen_top(struct cli *c); /* verbs_top.c */
enum cli_exit run_rebalance(struct cli *c);
enum cli_exit run_retry(struct cli *c);     /* ABA ID NEW_ID. submit.c */
enum cli_exit run_correct(struct cli *c);   /* The same. */
enum cli_exit run_file_take(struct cli *c); /* generic.c */
/* Run a verb that moves money, with its preview and its question (commands/confirm.c). act() carries it out, or with
 * is_dry_run only finds its answer; it prints nothing but errors, and sets *answer to a new reference or NULL. */
enum cli_exit cli_confirmed(struct cli *c, struct aba shard, json_t **answer,
                            enum cli_exit (*act)(struct cli *c, struct aba shard, bool is_dry_run,
                                                 json_t **answer));
/* Ask this question on a terminal, unless --yes is given. Return CLI_DONE to go on. */
enum cli_exit cli_ask_person(struct cli *c, const char *question);
/* The act() of a verb that is one request. */
enum cli_exit cli_act(struct cli *c, struct aba shard, bool is_dry_run, json_t **answer);
/* Print the answer of such a verb, with its payments and dollars. */
void cli_show_money(struct cli *c, const json_t *answer);
enum cli_exit run_screen(struct cli *c); /* ABA ID...: hold, release, refuse. verbs_screen.c */
enum cli_exit run_file_show(struct cli *c);
enum cli_exit run_file_reverse(struct cli *c);
enum cli_exit run_file_verify(struct cli *c);
enum cli_exit run_ach_check(struct cli *c); /* verbs_ach.c */
enum cli_exit run_ach_show(struct cli *c);
enum cli_exit run_ach_diff(struct cli *c);
enum cli_exit run_ach_build(struct cli *c); /* ach_build.c */
enum cli_exit run_token_create(struct cli *c);
enum cli_exit run_roles(struct cli *c);
enum cli_exit run_proposal_show(struct cli *c);
enum cli_exit run_proposals_list(struct cli *c);
enum cli_exit run_events(struct cli *c); /* verbs_log.c */
enum cli_exit run_leader_history(struct cli *c);
enum cli_exit run_shard_show(struct cli *c);
enum cli_exit run_drill_history(struct cli *c);
/* When this test shard had its last drill whose name begins so, as its events have it; "": never. */
enum cli_exit cli_last_drill(struct cli *c, struct aba shard, const char *what, char time[TIME_TEXT_SIZE]);
enum cli_exit run_drill(struct cli *c); /* verbs_drill.c */
/* A line of the shard's history of drills. That it is missing spoils no drill. */
void cli_drill_note(struct cli *c, struct aba shard, const char *text);
enum cli_exit run_drill_restore(struct cli *c); /* drill_restore.c */
enum cli_exit run_doctor(struct cli *c);        /* verbs_doctor.c */
enum cli_exit run_bench_disk(struct cli *c);
enum cli_exit run_bench_submit(struct cli *c); /* bench_submit.c */
enum cli_exit run_fsck(struct cli *c);         /* verbs_store.c */
enum cli_exit run_compact(struct cli *c);
enum cli_exit run_journal_dump(struct cli *c); /* verbs_directory.c */
enum cli_exit run_journal_check(struct cli *c);
enum cli_exit run_audit_list(struct cli *c);
enum cli_exit run_audit_verify(struct cli *c); /* verbs_audit.c */
enum cli_exit run_audit_export(struct cli *c);
enum cli_exit run_inbound_put(struct cli *c);
extern const struct layout layout_backups, layout_backup_groups, layout_plan, layout_unasked;
struct keyring;
/* *keys: of --key-file, NULL without it; to be freed. */
enum cli_exit cli_take_key(const struct cli *c, struct keyring **keys);
enum cli_exit run_backup_take(struct cli *c); /* verbs_backup.c */
enum cli_exit run_backup_list(struct cli *c);
enum cli_exit run_backup_verify(struct cli *c);
enum cli_exit run_backup_restore(struct cli *c);
enum cli_exit run_recover_collect(struct cli *c);
enum cli_exit run_recover_plan(struct cli *c);
enum cli_exit run_recover_approve(struct cli *c);
enum cli_exit run_recover_apply(struct cli *c);
enum cli_exit run_recover_verify(struct cli *c);
enum cli_exit run_init(struct cli *c);              /* init.c */
enum cli_exit run_import_achgateway(struct cli *c); /* verbs_import.c */
enum cli_exit run_help(struct cli *c);              /* help.c */
enum cli_exit run_version(struct cli *c);
enum cli_exit run_completion(struct cli *c); /* completion.c */
/* What may stand next behind the words that were typed, a name a line (completion_names.c). */
enum cli_exit completion_names(struct cli *c);
/* Return the option that this word is, if it still needs its value. */
enum verb_option completion_open_option(const char *word);

/* transfers cancel of a whole NACHA file. is_nowhere: set if no payment is of a file of this id; then nothing was
 * said or done (verbs_cancel.c). */
enum cli_exit cancel_ach_file(struct cli *c, bool *is_nowhere);
/* NACHA files that were submitted (submit_ach.c). */
extern const struct layout layout_submit_ach;

/* Append the one-screen overview, or the help of one verb under this name. */
void help_overview(struct bytes *out);
void help_verb(const struct verb_spec *v, const char *name, struct bytes *out);

#endif
