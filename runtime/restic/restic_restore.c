/* SPDX-License-Identifier: Apache-2.0 */
/* Getting files out of a snapshot. */
#include "runtime/restic/restic_run.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/open_inside.h"
#include "base/reason.h"
#include "runtime/restic/restic_layout.h"
#include "runtime/restic/restic_program.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <sys/stat.h>
#include <unistd.h>

static bool on_output(void *arg, const char *line)
{
    (void)arg;
    (void)line;
    return true;
}

static int fetch(const struct restic *r, const char *id, const char *path, const char *part,
                 int *ret_part_fd, struct err *err)
{
    cleanup_free char *pattern = restic_layout_pattern(path);
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_READS | RESTIC_COPIES, "restore", id, "--json", "--verify",
                    "--target=/restore", "--include", pattern, NULL);
    if (restic_program_is_at_least("0.15"))
        restic_run_add(&run, "--sparse");
    /* Other attributes, such as SELinux labels, cannot be set and would fail the restore. */
    if (restic_program_is_at_least("0.18")) {
        restic_run_add(&run, "--include-xattr=user.*");
        restic_run_add(&run, "--include-xattr=system.posix_acl_*");
        restic_run_add(&run, "--include-xattr=security.capability");
    }
    int rv = file_remove_tree(part, err);
    if (rv < 0)
        return rv;
    cleanup_close_fn(ret_part_fd);
    /* A container may be able to put a link in its place. */
    *ret_part_fd =
        mkdir(part, 0700) < 0 ? -1 : open(part, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (*ret_part_fd < 0)
        return err_errno(err, errno, "create %s", part);
    cleanup_free char *pinned = str_printf("/proc/self/fd/%d", *ret_part_fd);
    sandbox_mount(&run.box, pinned, "/restore", SANDBOX_WRITE);
    run.capabilities = 1U << CAP_CHOWN | 1U << CAP_DAC_OVERRIDE | 1U << CAP_FOWNER |
                       1U << CAP_FSETID | 1U << CAP_MKNOD | 1U << CAP_SETFCAP;
    run.on_output = on_output;
    return restic_run(&run, err);
}

/* What restic wrote is the repository's word, so its links are not followed out of @part. */
static int move_out(const char *part, int part_fd, const char *path, const char *entry,
                    const char *destination, struct err *err)
{
    cleanup_free char *parent = str_printf("%s", path);
    char *name = strrchr(parent, '/');
    struct stat st;
    check(name);
    *name++ = '\0';
    cleanup_close int parent_fd =
        open_inside(part_fd, *parent ? parent : "/", O_PATH | O_DIRECTORY);
    /* restic succeeds when nothing matches. */
    if (parent_fd < 0 || fstatat(parent_fd, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return errno == ENOENT ? restic_layout_no_entry(entry, err)
                               : err_errno(err, errno, "open %s", part);
    if (syncfs(part_fd) < 0)
        return err_errno(err, errno, "sync %s", part);
    /* NFS does not know the flag. */
    if (renameat2(parent_fd, name, AT_FDCWD, destination, RENAME_NOREPLACE) < 0 &&
        (errno != EINVAL || renameat(parent_fd, name, AT_FDCWD, destination) < 0))
        return err_errno(err, errno, "create %s", destination);
    return file_sync_parent(destination, err);
}

int restic_restore(const struct restic *r, const struct restic_snapshot *snapshot,
                   const char *entry, const char *destination, struct err *err)
{
    cleanup_free char *path = restic_layout_path(snapshot, entry, err);
    cleanup_free char *part = str_printf("%s.part", destination);
    cleanup_close int part_fd = -1;
    struct err cause;
    if (!path)
        return ERR_INVALID;
    if (file_exists(destination))
        return err_set(err, ERR_EXISTS, "cannot restore to %s: it already exists", destination);
    int rv = fetch(r, snapshot->id, path, part, &part_fd, &cause);
    /* A prune may have moved the data meanwhile. */
    if (rv < 0 && cause.reason == REASON_BACKUP_DAMAGED)
        rv = fetch(r, snapshot->id, path, part, &part_fd, &cause);
    rv = rv < 0 ? err_set_from(err, &cause, rv, "%s", cause.msg)
                : move_out(part, part_fd, path, entry, destination, err);
    file_remove_tree(part, &cause);
    return rv;
}

int restic_dump(const struct restic *r, const struct restic_snapshot *snapshot, const char *entry,
                int fd, struct err *err)
{
    cleanup_free char *path = restic_layout_path(snapshot, entry, err);
    if (!path)
        return ERR_INVALID;
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_READS | RESTIC_COPIES, "dump", snapshot->id, path, NULL);
    run.out_fd = fd;
    int rv = restic_run(&run, err);
    return rv < 0 && run.errors.fault == RESTIC_FAULT_NO_ENTRY ? restic_layout_no_entry(entry, err)
                                                               : rv;
}
