/* SPDX-License-Identifier: Apache-2.0 */
/* Validates the backup settings of a service. */
#include "store/apply/offsite/apply_offsite.h"

#include "base/base.h"

static bool has_program(char *const *words, size_t n)
{
    return n == 0 || *str_or_empty(words[0]);
}

int backup_spec_validate(const struct spec *spec, const char *object, struct err *err)
{
    const struct backup_spec *backup = &spec->backup;
    if (apply_offsite_schedule_check(backup->schedule, err) < 0)
        return err_wrap(err, "%s", object);
    if (!has_program(backup->dump, backup->dump_n) ||
        !has_program(backup->restore, backup->restore_n))
        return err_set(err, ERR_INVALID, "%s: the dump or restore command is empty", object);
    if (backup->dump_n > 0 && backup->stop)
        return err_set(
            err, ERR_INVALID,
            "%s: the backup settings cannot have both 'dump' and 'stop'; remove one of them",
            object);
    if (backup->restore_n > 0 && backup->dump_n == 0)
        return err_set(err, ERR_INVALID, "%s: a restore command requires a dump command", object);
    return 0;
}
