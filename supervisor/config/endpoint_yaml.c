#include "supervisor/config/endpoint_yaml.h"

static const char *const kind_words[] = {"directory", "sftp", "ftp", "ftps", "program", NULL};
/* By the enums of proto/settings/settings.h; the first is the default. */
static const char *const rename_words[] = {"auto", "posix", "v3", "none", NULL};
static const char *const on_doubt_words[] = {"hold", "resend", NULL};
static const char *const final_exists_words[] = {"hold", "overwrite", NULL};
static const char *const fsync_words[] = {"auto", "require", "off", NULL};
static const char *const dir_fsync_words[] = {"auto", "off", NULL};
static const char *const confirm_words[] = {"size", "hash", "readback", "none", NULL};

/* What the bank waits for; confirm is how we check what we wrote. */
static const char *const with_words[] = {"none", "manual", "totals-file", "ack", NULL};
static const char *const send_words[] = {"after", "before", NULL};

/* What every bank asks for. */
static const char *const totals_lines[] = {"FILE {file_name}", "ENTRIES {entries}", "DEBITS {debit}",
                                           "CREDITS {credit}", "ENTRY HASH {hash}"};

/* By enum auth_kind minus one: the key that names the secret. */
static const char *const auth_words[] = {"key", "password", "keyboard_interactive", NULL};

#define CLASS_KEYS "rename", "on_doubt", "final_exists", "fsync", "dir_fsync", "temp_suffix"

/* --- Reading ------------------------------------------------------------------------ */

/* Before the other keys are looked at: they depend on it. */
static bool read_kind(struct yaml_reader *r, const struct yaml_pair *pair, int *kind)
{
    if (pair->value->kind != YAML_MAP || yaml_get(pair->value, "kind") == NULL) {
        return yaml_fail(r, pair->line, "endpoint: the key kind is missing (kind: directory)");
    }
    return yaml_choice(r, pair->value, "kind", kind_words, kind);
}

/* The secret under the key of its kind, if it is there, with what may stand beside a key. */
static bool read_secret(struct yaml_reader *r, const struct yaml_node *n, enum auth_kind kind,
                        struct sftp_settings *out)
{
    struct auth_settings a = {.kind = kind};
    const char *key = auth_words[kind - 1];
    if (yaml_get(n, key) == NULL) {
        return !r->failed;
    }
    if (out->auth_count == AUTH_MAX) {
        return yaml_fail(r, n->line, "auth: at most %d", AUTH_MAX);
    }
    if (!yaml_text(r, n, key, true, SECRET_NAME_SIZE_MAX, &a.secret)) {
        return false;
    }
    if (kind == AUTH_KEY && (!yaml_text(r, n, "passphrase", false, SECRET_NAME_SIZE_MAX, &a.passphrase) ||
                             !yaml_text(r, n, "certificate", false, SECRET_NAME_SIZE_MAX, &a.certificate))) {
        return false;
    }
    out->auth[out->auth_count++] = a;
    return true;
}

/* What belongs to a key stands beside one. */
static bool read_secrets(struct yaml_reader *r, const struct yaml_node *n, struct sftp_settings *out)
{
    static const char *const beside[] = {"passphrase", "certificate"};
    for (size_t i = 0; i < sizeof beside / sizeof beside[0]; i++) {
        const struct yaml_node *it = yaml_get(n, beside[i]);
        if (it != NULL && yaml_get(n, "key") == NULL) {
            return yaml_fail(r, it->line, "%s: belongs to a key: name its file under key", beside[i]);
        }
    }
    return read_secret(r, n, AUTH_KEY, out) && read_secret(r, n, AUTH_PASSWORD, out) &&
           read_secret(r, n, AUTH_KEYBOARD, out);
}

/* auth: a list, one way to log in an item. Without it the same keys stand in the endpoint
 * itself, for the common case of one or two. */
static bool read_auth(struct yaml_reader *r, const struct yaml_node *endpoint, struct sftp_settings *out)
{
    static const char *const known[] = {"key",      "passphrase",           "certificate",
                                        "password", "keyboard_interactive", NULL};
    const struct yaml_node *n = yaml_get(endpoint, "auth");

    out->auth = arena_array(r->arena, AUTH_MAX, sizeof *out->auth);
    if (!read_secrets(r, endpoint, out)) {
        return false;
    }
    if (n == NULL) {
        return out->auth_count > 0 ||
               yaml_fail(r, endpoint->line, "one of the keys key, password and auth is missing here");
    }
    if (out->auth_count > 0) {
        return yaml_fail(r, n->line, "auth: stands beside key or password: write all of them into the list");
    }
    if (n->kind != YAML_LIST || n->count == 0 || n->count > AUTH_MAX) {
        return yaml_fail(r, n->line, "auth: a list of 1 to %d is expected: [{key: FILE}, {password: FILE}]",
                         AUTH_MAX);
    }
    for (size_t i = 0; i < n->count; i++) {
        size_t before = out->auth_count;
        if (!yaml_keys(r, n->items[i], "auth", known) || !read_secrets(r, n->items[i], out)) {
            return false;
        }
        if (out->auth_count != before + 1) {
            return yaml_fail(r, n->items[i]->line,
                             "auth: one of key, password and keyboard_interactive is expected in each item");
        }
    }
    return true;
}

static bool read_host_keys(struct yaml_reader *r, const struct yaml_node *n, struct sftp_settings *out)
{
    if (yaml_get(n, "host_keys") == NULL) {
        return yaml_fail(r, n->line,
                         "the key host_keys is missing here: write what the bank says, or host_keys: [] and "
                         "ask 'shardgate endpoints learn-host-key' what the server has");
    }
    return yaml_texts(r, n, "host_keys", HOST_KEYS_MAX, HOST_KEY_SIZE_MAX, &out->host_keys,
                      &out->host_keys_count);
}

static bool read_sftp(struct yaml_reader *r, const struct yaml_node *n, struct sftp_settings *out)
{
    uint64_t port = SFTP_PORT;
    uint64_t connections = SFTP_CONNECTIONS;

    *out = (struct sftp_settings){.connect_timeout_ms = CONNECT_TIMEOUT_MS,
                                  .request_timeout_ms = BANK_REQUEST_TIMEOUT_MS};
    (void)yaml_text(r, n, "host", true, HOST_SIZE_MAX, &out->host);
    (void)yaml_number(r, n, "port", 1, UINT16_MAX, &port);
    (void)yaml_text(r, n, "user", true, USER_SIZE_MAX, &out->user);
    (void)yaml_duration(r, n, "connect_timeout", &out->connect_timeout_ms);
    (void)yaml_duration(r, n, "request_timeout", &out->request_timeout_ms);
    (void)yaml_number(r, n, "connections", 1, BANK_SERVER_REQUESTS_MAX, &connections);
    out->port = (uint32_t)port;
    out->connections = (uint32_t)connections;
    return !r->failed && endpoint_way_read(r, n, out) && read_auth(r, n, out) && read_host_keys(r, n, out);
}

/* confirm_by: a time of day, or a span that begins with the upload. */
static bool read_confirm_by(struct yaml_reader *r, const struct yaml_node *n, struct endpoint_settings *out)
{
    const struct yaml_node *by = yaml_get(n, "confirm_by");
    int minute = 0;

    if (by == NULL) {
        return yaml_fail(r, yaml_get(n, "confirm_with")->line,
                         "confirm_with: the key confirm_by is missing: say by when the bank should have "
                         "confirmed a file, as \"17:30\" or as 2h after the upload");
    }
    if (yaml_clock_text(by->text, &minute)) {
        out->confirm_by_minute = (uint32_t)minute;
        return minute > 0 || yaml_fail(r, by->line, "confirm_by: a time from 00:01 to 23:59 is expected");
    }
    return yaml_duration(r, n, "confirm_by", &out->confirm_within_ms) &&
           (out->confirm_within_ms > 0 || yaml_fail(r, by->line, "confirm_by: more than 0 is expected"));
}

static bool read_totals_lines(struct yaml_reader *r, const struct yaml_node *n, struct endpoint_settings *out)
{
    const struct yaml_node *lines = n == NULL ? NULL : yaml_get(n, "lines");
    if (lines != NULL) {
        return yaml_texts(r, n, "lines", TOTALS_LINES_MAX, TOTALS_LINE_SIZE_MAX, &out->totals_lines,
                          &out->totals_lines_count) &&
               (out->totals_lines_count > 0 || yaml_fail(r, lines->line, "lines: at least one is expected"));
    }
    out->totals_lines_count = sizeof totals_lines / sizeof totals_lines[0];
    out->totals_lines = arena_array(r->arena, out->totals_lines_count, sizeof *out->totals_lines);
    for (size_t i = 0; i < out->totals_lines_count; i++) {
        out->totals_lines[i] = span_str(totals_lines[i]);
    }
    return true;
}

static bool read_totals_file(struct yaml_reader *r, const struct yaml_node *endpoint,
                             struct endpoint_settings *out)
{
    static const char *const known[] = {"name", "lines", "send", NULL};
    const struct yaml_node *n = yaml_get(endpoint, "totals_file");
    int send = 1;

    if (out->confirm_with != CONFIRM_WITH_TOTALS_FILE) {
        return n == NULL || yaml_fail(r, n->line, "totals_file: needs confirm_with: totals-file");
    }
    out->totals_name = span_str("{file_name}.totals");
    if (n != NULL && (!yaml_keys(r, n, "totals_file", known) ||
                      !yaml_text(r, n, "name", false, FILE_NAME_SIZE_MAX, &out->totals_name) ||
                      !yaml_choice(r, n, "send", send_words, &send))) {
        return false;
    }
    out->totals_first = send == 2;
    return read_totals_lines(r, n, out);
}

static bool read_ack(struct yaml_reader *r, const struct yaml_node *endpoint, struct endpoint_settings *out)
{
    static const char *const known[] = {"name", "text", NULL};
    const struct yaml_node *n = yaml_get(endpoint, "ack");
    const struct yaml_node *dir = yaml_get(endpoint, "receipt_dir");

    if (out->confirm_with != CONFIRM_WITH_ACK) {
        const struct yaml_node *one = n != NULL ? n : dir;
        return one == NULL || yaml_fail(r, one->line, "ack and receipt_dir: need confirm_with: ack");
    }
    if (n == NULL) {
        return yaml_fail(r, endpoint->line, "the key ack is missing here: {name: \"{file_name}.ack\"}");
    }
    return yaml_text(r, endpoint, "receipt_dir", true, ADDRESS_SIZE_MAX, &out->receipt_dir) &&
           yaml_keys(r, n, "ack", known) &&
           yaml_text(r, n, "name", true, ACK_NAME_SIZE_MAX, &out->ack_name) &&
           yaml_text(r, n, "text", false, TOTALS_LINE_SIZE_MAX, &out->ack_text);
}

static bool read_confirm_with(struct yaml_reader *r, const struct yaml_node *n, struct endpoint_settings *out)
{
    const struct yaml_node *by = yaml_get(n, "confirm_by");
    int with = CONFIRM_WITH_NONE + 1;

    if (!yaml_choice(r, n, "confirm_with", with_words, &with)) {
        return false;
    }
    out->confirm_with = (enum confirm_with)(with - 1);
    if (!read_totals_file(r, n, out) || !read_ack(r, n, out)) {
        return false;
    }
    if (out->confirm_with != CONFIRM_WITH_NONE) {
        return read_confirm_by(r, n, out);
    }
    return by == NULL ||
           yaml_fail(r, by->line, "confirm_by: needs confirm_with, which says what is waited for");
}

/* yaml_choice() gives the number of a word from 1. */
static void read_word(struct yaml_reader *r, const struct yaml_node *n, const char *key,
                      const char *const *words, int *out)
{
    int word = 1;
    (void)yaml_choice(r, n, key, words, &word);
    *out = word - 1;
}

static void read_classes(struct yaml_reader *r, const struct yaml_node *n, struct endpoint_settings *out)
{
    int rename;
    int on_doubt;
    int final_exists;
    int fsync;
    int dir_fsync;

    read_word(r, n, "rename", rename_words, &rename);
    read_word(r, n, "on_doubt", on_doubt_words, &on_doubt);
    read_word(r, n, "final_exists", final_exists_words, &final_exists);
    read_word(r, n, "fsync", fsync_words, &fsync);
    read_word(r, n, "dir_fsync", dir_fsync_words, &dir_fsync);
    out->rename = (enum rename_kind)rename;
    out->on_doubt = (enum doubt_policy)on_doubt;
    out->final_exists = (enum final_policy)final_exists;
    out->fsync = (enum flush_kind)fsync;
    out->dir_fsync = dir_fsync == 0 ? FLUSH_AUTO : FLUSH_OFF;
}

static bool read_suffix(struct yaml_reader *r, const struct yaml_node *n, struct span *out)
{
    if (!yaml_text(r, n, "temp_suffix", false, TEMP_SUFFIX_SIZE_MAX, out) || out->n == 0) {
        return !r->failed;
    }
    return endpoint_suffix_is_good(*out) ||
           yaml_fail(r, yaml_get(n, "temp_suffix")->line,
                     "temp_suffix: a dot and then letters, digits, '-', '_' or '.' are expected (.tmp), and "
                     "not .wit, .dead or .probe, which other files of ours have");
}

static const char *const directory_keys[] = {"kind",       "drop_dir",      "staging_dir", "rate_limit",
                                             "confirm",    "verify_window", "settle",      "confirm_with",
                                             "confirm_by", "totals_file",   "receipt_dir", "ack",
                                             "mode",       "gpg",           CLASS_KEYS,    NULL};
static const char *const sftp_keys[] = {"kind",
                                        "drop_dir",
                                        "staging_dir",
                                        "rate_limit",
                                        "confirm",
                                        "confirm_with",
                                        "confirm_by",
                                        "totals_file",
                                        "receipt_dir",
                                        "ack",
                                        "host",
                                        "port",
                                        "user",
                                        "verify_window",
                                        "settle",
                                        CLASS_KEYS,
                                        "key",
                                        "passphrase",
                                        "certificate",
                                        "password",
                                        "auth",
                                        "host_keys",
                                        "connections",
                                        "keyboard_interactive",
                                        "source_address",
                                        "proxy",
                                        "legacy",
                                        "make_staging",
                                        "gpg",
                                        "mode",
                                        "connect_timeout",
                                        "request_timeout",
                                        NULL};

/* What is beyond these the program promises (shardgate/node.h). */
static const char *const program_keys[] = {
    "kind",       "drop_dir",    "staging_dir", "confirm", "verify_window", "settle",      "confirm_with",
    "confirm_by", "totals_file", "receipt_dir", "ack",     "gpg",           "temp_suffix", NULL};

bool endpoint_yaml_read(struct yaml_reader *r, const struct yaml_pair *pair, struct endpoint_settings *out)
{
    const char *const *const known[] = {[ENDPOINT_DIRECTORY] = directory_keys,
                                        [ENDPOINT_SFTP] = sftp_keys,
                                        [ENDPOINT_FTP] = endpoint_ftp_keys,
                                        [ENDPOINT_FTPS] = endpoint_ftps_keys,
                                        [ENDPOINT_PROGRAM] = program_keys};
    const struct yaml_node *n = pair->value;
    int kind = 0;

    *out = (struct endpoint_settings){.name = pair->key,
                                      .verify_window_ms = VERIFY_WINDOW_MS,
                                      .settle_ms = 60000,
                                      .line = (uint32_t)pair->line};
    if (!read_kind(r, pair, &kind) || !yaml_keys(r, n, "endpoint", known[kind])) {
        return false;
    }
    /* Reading a file back costs a bank's line as much as sending it. */
    int confirm = kind == ENDPOINT_DIRECTORY ? CONFIRM_HASH : CONFIRM_SIZE;
    (void)yaml_text(r, n, "drop_dir", true, ADDRESS_SIZE_MAX, &out->drop_dir);
    (void)yaml_text(r, n, "staging_dir", true, ADDRESS_SIZE_MAX, &out->staging_dir);
    (void)yaml_rate(r, n, "rate_limit", &out->rate_limit_bytes);
    (void)yaml_choice(r, n, "confirm", confirm_words, &confirm);
    (void)yaml_duration(r, n, "verify_window", &out->verify_window_ms);
    (void)yaml_duration(r, n, "settle", &out->settle_ms);
    (void)endpoint_mode_read(r, n, &out->mode);
    read_classes(r, n, out);
    (void)read_suffix(r, n, &out->temp_suffix);
    out->kind = (enum endpoint_kind)kind;
    out->confirm = (enum confirm_kind)confirm;
    if (r->failed || !read_confirm_with(r, n, out) || !endpoint_gpg_read(r, n, &out->gpg) ||
        kind == ENDPOINT_DIRECTORY || kind == ENDPOINT_PROGRAM) {
        return !r->failed;
    }
    return kind == ENDPOINT_SFTP ? read_sftp(r, n, &out->sftp)
                                 : endpoint_ftp_read(r, n, out->kind, &out->ftp);
}

/* --- Printing ----------------------------------------------------------------------- */

/* If s begins with a character that YAML or a terminal would act on, return its size in UTF-8. Otherwise return 0. */
static size_t control_at(struct span s, unsigned *code)
{
    *code = s.p[0];
    if (s.n >= 2 && s.p[0] == 0xc2 && s.p[1] < 0xa0) {
        *code = s.p[1];
        return 2;
    }
    if (s.n >= 3 && s.p[0] >> 4 == 0xe) {
        *code = (s.p[0] & 0x0fu) << 12 | (s.p[1] & 0x3fu) << 6 | (s.p[2] & 0x3fu);
        return *code == 0x2028 || *code == 0x2029 || *code == 0xfeff || *code >= 0xfffe ? 3 : 0;
    }
    return *code < 0x20 || *code == 0x7f ? 1 : 0;
}

void yaml_print_text(struct bytes *out, struct span s)
{
    bytes_append(out, "\"", 1);
    for (size_t i = 0; i < s.n;) {
        unsigned code;
        size_t size = control_at(span_of(s.p + i, s.n - i), &code);
        if (size > 0) {
            bytes_printf(out, "\\u%04x", code);
            i += size;
            continue;
        }
        if (s.p[i] == '"' || s.p[i] == '\\') {
            bytes_append(out, "\\", 1);
        }
        bytes_append(out, &s.p[i++], 1);
    }
    bytes_append(out, "\"", 1);
}

void yaml_print_field(struct bytes *out, const char *indent, const char *key, struct span value)
{
    if (value.n > 0) {
        bytes_printf(out, "%s%s: ", indent, key);
        yaml_print_text(out, value);
        bytes_append(out, "\n", 1);
    }
}

void yaml_print_list(struct bytes *out, const char *key, const struct span *items, size_t count)
{
    if (count == 0) {
        return;
    }
    bytes_printf(out, "    %s: [", key);
    for (size_t i = 0; i < count; i++) {
        bytes_printf(out, "%s", i == 0 ? "" : ", ");
        yaml_print_text(out, items[i]);
    }
    bytes_printf(out, "]\n");
}

static void print_beside(struct bytes *out, const char *key, struct span value)
{
    if (value.n > 0) {
        bytes_printf(out, ", %s: ", key);
        yaml_print_text(out, value);
    }
}

static void print_sftp(const struct sftp_settings *s, struct bytes *out)
{
    yaml_print_field(out, "    ", "host", s->host);
    bytes_printf(out, "    port: %u\n", s->port);
    yaml_print_field(out, "    ", "user", s->user);
    bytes_printf(out, "    auth:\n");
    for (size_t i = 0; i < s->auth_count; i++) {
        bytes_printf(out, "      - {%s: ", auth_words[s->auth[i].kind - 1]);
        yaml_print_text(out, s->auth[i].secret);
        print_beside(out, "passphrase", s->auth[i].passphrase);
        print_beside(out, "certificate", s->auth[i].certificate);
        bytes_printf(out, "}\n");
    }
    if (s->host_keys_count == 0) {
        bytes_printf(out, "    host_keys: []\n");
    }
    yaml_print_list(out, "host_keys", s->host_keys, s->host_keys_count);
    endpoint_way_print(s, out);
    bytes_printf(out, "    connect_timeout: %lldms\n    request_timeout: %lldms\n    connections: %u\n",
                 (long long)s->connect_timeout_ms, (long long)s->request_timeout_ms, s->connections);
}

static void print_confirm_with(const struct endpoint_settings *e, struct bytes *out)
{
    if (e->confirm_with == CONFIRM_WITH_NONE) {
        return;
    }
    bytes_printf(out, "    confirm_with: %s\n", with_words[e->confirm_with]);
    if (e->confirm_by_minute != 0) {
        bytes_printf(out, "    confirm_by: \"%02u:%02u\"\n", e->confirm_by_minute / 60,
                     e->confirm_by_minute % 60);
    } else {
        bytes_printf(out, "    confirm_by: %lldms\n", (long long)e->confirm_within_ms);
    }
    if (e->confirm_with == CONFIRM_WITH_ACK) {
        yaml_print_field(out, "    ", "receipt_dir", e->receipt_dir);
        bytes_printf(out, "    ack:\n");
        yaml_print_field(out, "      ", "name", e->ack_name);
        yaml_print_field(out, "      ", "text", e->ack_text);
    }
    if (e->confirm_with == CONFIRM_WITH_TOTALS_FILE) {
        bytes_printf(out, "    totals_file:\n      send: %s\n", send_words[e->totals_first ? 1 : 0]);
        yaml_print_field(out, "      ", "name", e->totals_name);
        bytes_printf(out, "      lines:\n");
        for (size_t i = 0; i < e->totals_lines_count; i++) {
            bytes_printf(out, "        - ");
            yaml_print_text(out, e->totals_lines[i]);
            bytes_printf(out, "\n");
        }
    }
}

/* What is as by default is left out: a program of level 1 reads the rest. */
static void print_classes(const struct endpoint_settings *e, struct bytes *out)
{
    const struct {
        const char *key, *word;
        bool is_set;
    } rows[] = {
        {"rename", rename_words[e->rename], e->rename != RENAME_AUTO},
        {"on_doubt", on_doubt_words[e->on_doubt], e->on_doubt != ON_DOUBT_HOLD},
        {"final_exists", final_exists_words[e->final_exists], e->final_exists != FINAL_EXISTS_HOLD},
        {"fsync", fsync_words[e->fsync], e->fsync != FLUSH_AUTO},
        {"dir_fsync", fsync_words[e->dir_fsync], e->dir_fsync != FLUSH_AUTO},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].is_set) {
            bytes_printf(out, "    %s: %s\n", rows[i].key, rows[i].word);
        }
    }
}

void endpoint_yaml_print(const struct endpoint_settings *e, struct bytes *out)
{
    bytes_printf(out, "    kind: %s\n", e->kind == ENDPOINT_NONE ? "none" : kind_words[e->kind - 1]);
    if (e->kind == ENDPOINT_SFTP) {
        print_sftp(&e->sftp, out);
    } else if (e->ftp.host.n > 0) {
        endpoint_ftp_print(&e->ftp, out);
    }
    yaml_print_field(out, "    ", "drop_dir", e->drop_dir);
    yaml_print_field(out, "    ", "staging_dir", e->staging_dir);
    if (e->rate_limit_bytes != 0) {
        bytes_printf(out, "    rate_limit: %lluB/s\n", (unsigned long long)e->rate_limit_bytes);
    }
    bytes_printf(out, "    confirm: %s\n    verify_window: %lldms\n    settle: %lldms\n",
                 confirm_words[e->confirm - 1], (long long)e->verify_window_ms, (long long)e->settle_ms);
    endpoint_mode_print(e->mode, out);
    endpoint_gpg_print(&e->gpg, out);
    print_confirm_with(e, out);
    print_classes(e, out);
    if (e->temp_suffix.n > 0) {
        yaml_print_field(out, "    ", "temp_suffix", e->temp_suffix);
    }
}
