/* What the parts of intake.h share. */
#ifndef SHARD_ACH_IMPORT_INTAKE_PART_H
#define SHARD_ACH_IMPORT_INTAKE_PART_H

#include "shard/ach/import/intake.h"

bool intake_forgives(const struct ach_intake *in, enum ach_rule rule);
/* Return a checker whose check_tell() reports a finding about this line of the file. */
struct ach_check *intake_at(struct ach_intake *in, uint64_t line);

#endif
