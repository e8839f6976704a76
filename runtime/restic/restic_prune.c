/* SPDX-License-Identifier: Apache-2.0 */
/* Forgetting snapshots, and deleting their data. */
#include "runtime/restic/restic_run.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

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
    restic_run_init(&run, r, repacks ? RESTIC_GROWS : RESTIC_WRITES, "prune", "--quiet",
                    repacks ? NULL : "--max-repack-size=0", NULL);
    return restic_run(&run, err);
}

static void remove_unfinished_in(int data_fd, unsigned prefix, int64_t before_ms)
{
    cleanup_free char *name = str_printf("%02x", prefix);
    const int fd = openat(data_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    struct stat st;
    if (!dir && fd >= 0)
        close(fd);
    if (!dir)
        return;
    for (const struct dirent *entry; (entry = readdir(dir));) {
        const size_t digits = strspn(entry->d_name, "0123456789abcdef");
        if (digits == RESTIC_ID_SIZE - 1 && str_starts(entry->d_name + digits, "-tmp-") &&
            fstatat(dirfd(dir), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
            st.st_mtim.tv_sec * 1000 + st.st_mtim.tv_nsec / 1000000 < before_ms)
            unlinkat(dirfd(dir), entry->d_name, 0);
    }
    closedir(dir);
}

/* An interrupted restic leaves the packs that it was writing, which no prune deletes. Those from
 * before a prune that got its exclusive lock have no writer any more. */
static void remove_unfinished_packs(const struct restic *r, int64_t before_ms)
{
    cleanup_of(offsite_url) struct offsite_url url = {0};
    if (!restic_is_on_own_disk(r) || offsite_url_parse(r->access->url, &url, &(struct err){0}) < 0)
        return;
    cleanup_free char *path = str_printf("%s/data", url.path);
    cleanup_close int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    for (unsigned prefix = 0; fd >= 0 && prefix <= UINT8_MAX; prefix++)
        remove_unfinished_in(fd, prefix, before_ms);
}

int restic_prune(const struct restic *r, struct err *err)
{
    const int64_t began_ms = clock_wall_ms();
    struct err cause;
    int rv = prune(r, true, &cause);
    /* Repacking needs space before it frees any. */
    if (rv < 0 && (cause.reason == REASON_TARGET_FULL || cause.reason == REASON_DISK_FULL))
        rv = prune(r, false, &cause);
    if (rv < 0)
        return err_set_from(err, &cause, rv, "%s", cause.msg);
    remove_unfinished_packs(r, began_ms);
    return 0;
}
