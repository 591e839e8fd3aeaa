/* NACHA files that other programs put into a directory of this node (key intake of its file), as payments.
 *
 * One file at a time, as `shardgate transfers submit` takes them (supervisor/cli/nacha/submit_ach.c argues why that is
 * safe): judged whole, the first payment alone, then the rest. Taken, it goes to done_dir; refused, to failed_dir,
 * with NAME.reason beside it. While no leader takes its payments it stays, and others have their turn. While files can't
 * be moved away nothing is submitted.
 *
 * A CSV file goes the same way, with the requests of intake_csv.h, and its notes are written to NAME.notes in done_dir.
 *
 * Nothing is locked, and several nodes may watch one directory: payments have the file's id, so whoever comes
 * second is told the same, and of two that move the file away one does. A crash at any point leaves the file
 * where it was, and it is gone through again.
 *
 * Reading and judging happen on a thread for slow things; everything else belongs to the loop of lane 0. */
#ifndef SUPERVISOR_DAEMON_JOBS_INTAKE_H
#define SUPERVISOR_DAEMON_JOBS_INTAKE_H

#include "proto/base/loop.h"
#include "supervisor/config/node_config.h"
#include "supervisor/node/node.h"

struct intake;

/* Nothing happens without the key intake: then NULL. config and node are borrowed; it begins when the loop runs. */
struct intake *intake_begin(const struct node_config *config, struct loop *loop, struct node *node);
/* When the loop has ended, and before it is freed; a node's ends with its process, unless that is another's. */
void intake_free(struct intake *x);

#endif
