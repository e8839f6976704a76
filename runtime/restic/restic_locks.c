/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Removing stale locks.
 *
 * restic cannot be told which lock to remove. It removes those that are old, and those of its own
 * host name whose process it cannot find. In the sandbox it finds no process, so it is run once
 * under the name of each holder that has ended.
 */
#include "runtime/restic/restic_run.h"

#include "base/base.h"
#include "base/digest.h"

#include <jansson.h>
#include <limits.h>

enum {
    LOCKS_MAX = 100, /* each takes a start of restic; the rest wait for the next call */
};

/* "" for a lock that is gone or cannot be read. */
static char *read_holder(const struct restic *r, const char *id)
{
    cleanup_restic_run struct restic_run run;
    struct err ignored;
    restic_run_init(&run, r, RESTIC_READS | RESTIC_BRIEF, "cat", "lock", id, NULL);
    if (restic_run(&run, &ignored) < 0)
        return str_copy("");
    json_t *lock = json_loads(str_or_empty(run.out.data), 0, NULL);
    char *holder = str_copy(str_or_empty(json_string_value(json_object_get(lock, "hostname"))));
    json_decref(lock);
    return holder;
}

static int unlock_as(const struct restic *r, const char *holder, struct err *err)
{
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_BRIEF, "unlock", NULL);
    run.holder = holder;
    return restic_run(&run, err);
}

int restic_unlock(const struct restic *r, restic_has_ended_cb has_ended, void *arg, struct err *err)
{
    cleanup_buf struct buf ids = BUF_INIT;
    bool unlocked = false;
    int rv = restic_list_files(r, "locks", &ids, err);
    char *rest = ids.data;
    for (int i = 0; rv == 0 && rest && *rest && i < LOCKS_MAX; i++) {
        cleanup_free char *holder = read_holder(r, strsep(&rest, "\n"));
        if (!*holder || strlen(holder) > HOST_NAME_MAX || !has_ended(arg, holder))
            continue;
        rv = unlock_as(r, holder, err);
        unlocked = true;
    }
    if (rv < 0 || unlocked || ids.len == 0)
        return rv;
    unsigned char random[16];
    char nobody[2 * sizeof(random) + 1];
    random_bytes(random, sizeof(random));
    hex_encode(random, sizeof(random), nobody);
    return unlock_as(r, nobody, err);
}
