/* SPDX-License-Identifier: Apache-2.0 */
/* Opening and creating a repository. */
#include "runtime/restic/restic_run.h"

#include "base/base.h"
#include "base/reason.h"
#include "runtime/restic/restic_key_scrypt_cost.h"

#include <jansson.h>

static int read_id(const struct restic *r, unsigned flags, char ret_id[RESTIC_ID_SIZE],
                   struct err *err)
{
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, flags | RESTIC_BRIEF | RESTIC_UNCACHED, "cat", "config", NULL);
    int rv = restic_run(&run, err);
    if (rv < 0)
        return rv;
    json_t *config = json_loads(str_or_empty(run.out.data), 0, NULL);
    const char *id = json_string_value(json_object_get(config, "id"));
    if (restic_is_id(id))
        str_fill(ret_id, RESTIC_ID_SIZE, id);
    else
        rv = err_set(
            err, ERR_CORRUPT,
            "cannot identify the backup repository: restic did not print the repository's ID");
    json_decref(config);
    return rv;
}

static int create(const struct restic *r, struct err *err)
{
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_CREATES, "init", "--repository-version=2", NULL);
    int rv = restic_run(&run, err);
    if (rv == 0)
        restic_key_file_set_cost(r);
    return rv;
}

int restic_open(const struct restic *r, char ret_id[RESTIC_ID_SIZE], bool *ret_created,
                struct err *err)
{
    struct err cause;
    if (!ret_created)
        return read_id(r, RESTIC_READS, ret_id, err);
    /* Taking a lock shows that the target can be written. */
    int rv = read_id(r, RESTIC_WRITES, ret_id, &cause);
    bool missing = rv < 0 && cause.reason == REASON_NO_REPOSITORY;
    if (missing && (rv = create(r, err)) < 0)
        return rv;
    if (missing || (rv < 0 && cause.reason == REASON_TARGET_LOCKED))
        rv = read_id(r, RESTIC_READS, ret_id, &cause);
    if (rv < 0)
        return err_set_from(err, &cause, rv, "%s", cause.msg);
    *ret_created = missing;
    return 0;
}
