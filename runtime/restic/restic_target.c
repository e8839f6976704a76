/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_target.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "runtime/common/internal.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/restic/restic.h"
#include "runtime/restic/restic_program.h"
#include "runtime/restic/restic_sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/capability.h>
#include <mntent.h>
#include <sys/stat.h>

enum {
    SSH_PORT = 22,
};

static void attach_http(const struct offsite_access *access, struct sandbox *box)
{
    cleanup_free char *location = offsite_access_location(access);
    sandbox_setenv(box, "RESTIC_REPOSITORY", location);
    explicit_bzero(location, strlen(location));
    sandbox_setenv(box, "AWS_ACCESS_KEY_ID", access->access_key_id);
    sandbox_setenv(box, "AWS_SECRET_ACCESS_KEY", access->secret_access_key);
    sandbox_setenv(box, "AWS_DEFAULT_REGION", access->region);
    if (!*str_or_empty(access->ca))
        return;
    sandbox_write(box, RESTIC_CA_FILE, access->ca);
    sandbox_setenv(box, "SSL_CERT_FILE", RESTIC_CA_FILE);
}

static int attach_sftp(const struct offsite_access *access, const struct offsite_url *url,
                       struct sandbox *box, struct err *err)
{
    cleanup_free char *ssh = restic_program_find("ssh", err);
    if (!ssh)
        return ERR_UNAVAILABLE;
    cleanup_free char *location = str_printf("sftp:" RESTIC_SSH_HOST ":%s", url->path);
    cleanup_free char *config =
        str_printf("HostName %s\nUser %s\nPort %" PRId64 "\n"
                   "IdentityFile /secrets/ssh_key\nUserKnownHostsFile /secrets/known_hosts\n"
                   "StrictHostKeyChecking yes\nUpdateHostKeys no\nBatchMode yes\nLogLevel ERROR\n"
                   "ConnectTimeout 30\nServerAliveInterval 60\n",
                   url->host, url->user, url->port ? url->port : SSH_PORT);
    /* ssh refuses a key without its last line break. */
    cleanup_free char *key =
        str_printf("%s%s", access->ssh_key, str_ends(access->ssh_key, "\n") ? "" : "\n");
    sandbox_mount(box, ssh, "/bin/ssh", SANDBOX_EXECUTE);
    sandbox_write(box, "/etc/ssh/ssh_config", config);
    sandbox_write(box, "/secrets/ssh_key", key);
    sandbox_write(box, "/secrets/known_hosts", access->ssh_known_hosts);
    sandbox_setenv(box, "RESTIC_REPOSITORY", location);
    explicit_bzero(key, strlen(key));
    return 0;
}

static bool is_within(const char *path, const char *directory)
{
    size_t len = strlen(directory);
    return str_starts(path, directory) && (path[len] == '/' || !path[len] || len == 1);
}

/* restic must not see the node's keys, and a backup must outlive the node's data. */
static int check_apart(const struct runtime *rt, const char *path, struct err *err)
{
    const char *const own[] = {rt->data_dir, rt->run_dir};
    cleanup_free char *resolved = realpath(path, NULL);
    const char *target = resolved ? resolved : path;
    for (size_t i = 0; i < ARRAY_SIZE(own); i++) {
        cleanup_free char *directory = own[i] ? realpath(own[i], NULL) : NULL;
        if (directory && (is_within(target, directory) || is_within(directory, target)))
            return err_set(err, ERR_INVALID,
                           "backup target %.80s overlaps Wherry's own directory %.80s; choose one "
                           "on another disk",
                           path, directory);
    }
    return 0;
}

static bool is_unmounted(const char *mount_point)
{
    struct statx st;
    if (statx(AT_FDCWD, mount_point, 0, 0, &st) < 0)
        return true;
    return (st.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) &&
           !(st.stx_attributes & STATX_ATTR_MOUNT_ROOT);
}

/* A repository in a bare mount point would fill the system disk, and vanish with the next mount. */
static int check_mounted(const char *path, struct err *err)
{
    FILE *table = setmntent("/etc/fstab", "re");
    struct mntent entry;
    char strings[PATH_MAX];
    int rv = 0;
    if (!table)
        return 0;
    while (rv == 0 && getmntent_r(table, &entry, strings, sizeof(strings)))
        if (*entry.mnt_dir == '/' && entry.mnt_dir[1] && is_within(path, entry.mnt_dir) &&
            is_unmounted(entry.mnt_dir))
            rv =
                err_set_reason(err, ERR_UNAVAILABLE, REASON_TARGET_UNREACHABLE, NULL,
                               "%.100s is in /etc/fstab but is not mounted; mount it and try again",
                               entry.mnt_dir);
    endmntent(table);
    return rv;
}

static int reason_of_errno(int errnum)
{
    if (errnum == EACCES || errnum == EPERM || errnum == EROFS)
        return REASON_TARGET_DENIED;
    return errnum == ENOSPC || errnum == EDQUOT ? REASON_TARGET_FULL : REASON_TARGET_UNREACHABLE;
}

static int check_directory(const struct runtime *rt, const char *path, bool creates,
                           struct err *err)
{
    cleanup_free char *config = str_printf("%s/config", path);
    struct stat st;
    struct err cause;
    if (mount_probe(path, &cause) < 0)
        return err_set_reason(err, ERR_UNAVAILABLE, REASON_TARGET_UNREACHABLE, NULL, "%s",
                              cause.msg);
    int rv = check_apart(rt, path, err);
    if (rv < 0 || stat(config, &st) == 0)
        return rv;
    int errnum = errno;
    if (errnum != ENOENT)
        return err_set_reason(err, ERR_UNAVAILABLE, reason_of_errno(errnum), NULL,
                              "cannot read %.150s: %s", path, strerror(errnum));
    if ((rv = check_mounted(path, err)) < 0)
        return rv;
    if (!creates)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_REPOSITORY, NULL,
                              "there is no backup repository at %.120s; check that its disk or "
                              "share is mounted on every node",
                              path);
    if (file_mkdirs(path, 0700, &cause) < 0)
        return err_set_reason(err, cause.code,
                              cause.code == ERR_NOSPACE ? REASON_TARGET_FULL : REASON_TARGET_DENIED,
                              NULL, "%s", cause.msg);
    return check_apart(rt, path, err); /* only now can its links be resolved */
}

int restic_target_attach(const struct restic *r, const struct offsite_url *url, bool writes,
                         bool creates, struct sandbox *box, uint64_t *capabilities, struct err *err)
{
    sandbox_write(box, "/secrets/recovery_key", r->access->recovery_key);
    sandbox_setenv(box, "RESTIC_PASSWORD_FILE", "/secrets/recovery_key");
    if (url->protocol == OFFSITE_SFTP)
        return attach_sftp(r->access, url, box, err);
    if (url->protocol == OFFSITE_S3 || url->protocol == OFFSITE_REST) {
        attach_http(r->access, box);
        return 0;
    }
    int rv = check_directory(r->rt, url->path, creates, err);
    if (rv < 0)
        return rv;
    /* A share may show its files as some other user's. */
    *capabilities |= 1U << CAP_DAC_OVERRIDE | 1U << CAP_FOWNER;
    sandbox_mount(box, url->path, "/repository", writes ? SANDBOX_WRITE : SANDBOX_READ);
    sandbox_setenv(box, "RESTIC_REPOSITORY", "/repository");
    return 0;
}
