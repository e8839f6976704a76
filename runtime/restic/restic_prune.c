/* SPDX-License-Identifier: Apache-2.0 */
/* Forgetting snapshots, and deleting their data. */
#include "runtime/restic/restic_run.h"

#include "base/base.h"
#include "base/reason.h"

enum {
    BATCH = 2000,
    SHORT_ID_LEN = 8, /* of a failed backup, if that is all that restic told */
};

static bool on_unknown(void *arg, const char *line)
{
    (void)arg;
    return restic_fault_of(line) == RESTIC_FAULT_NO_SNAPSHOT;
}

static int forget_batch(const struct restic *r, const char *const *ids, size_t n, struct err *err)
{
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_STRICT, "forget", "--quiet", NULL);
    run.on_error = on_unknown;
    for (size_t i = 0; i < n; i++) {
        if (strlen(ids[i]) < SHORT_ID_LEN || ids[i][strspn(ids[i], "0123456789abcdef")])
            return err_set(err, ERR_INVALID, "invalid snapshot '%.64s'", ids[i]);
        restic_run_add(&run, "%s", ids[i]);
    }
    return restic_run(&run, err);
}

int restic_forget(const struct restic *r, const char *const *ids, size_t n, struct err *err)
{
    int rv = 0;
    for (size_t at = 0; at < n && rv == 0; at += BATCH)
        rv = forget_batch(r, ids + at, n - at < BATCH ? n - at : BATCH, err);
    return rv;
}

static int prune(const struct restic *r, bool repacks, struct err *err)
{
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_WRITES, "prune", "--quiet",
                    repacks ? NULL : "--max-repack-size=0", NULL);
    return restic_run(&run, err);
}

int restic_prune(const struct restic *r, struct err *err)
{
    struct err cause;
    int rv = prune(r, true, &cause);
    /* Repacking needs space before it frees any. */
    if (rv < 0 && cause.reason == REASON_TARGET_FULL)
        return prune(r, false, err);
    return rv < 0 ? err_set_from(err, &cause, rv, "%s", cause.msg) : 0;
}
