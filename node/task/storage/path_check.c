/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/path_check.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "runtime/container/mounts/mount_probe.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

/* A freshly formatted disk has lost+found, and is still empty. */
static bool has_entries(const char *path)
{
    DIR *dir = opendir(path);
    bool found = !dir; /* NFS may not let root list it: in doubt it has data */
    for (const struct dirent *entry; !found && (entry = readdir(dir));)
        found = !str_equal(entry->d_name, ".") && !str_equal(entry->d_name, "..") &&
                !str_equal(entry->d_name, "lost+found");
    if (dir)
        closedir(dir);
    return found;
}

/* FUSE is local unless its subtype is known to be remote: mergerfs and ntfs-3g are FUSE too. */
static bool is_network_type(const char *type, size_t len)
{
    static const char *const types[] = {
        "nfs",          "nfs4",       "cifs",        "smb3",           "ceph",
        "afs",          "lustre",     "gfs2",        "ocfs2",          "gpfs",
        "beegfs",       "fuse.sshfs", "fuse.rclone", "fuse.glusterfs", "fuse.ceph-fuse",
        "fuse.juicefs", "fuse.s3fs",  "fuse.mfs",    "fuse.seaweedfs", "fuse.gcsfuse"};
    for (size_t i = 0; i < ARRAY_SIZE(types); i++)
        if (strlen(types[i]) == len && strncmp(type, types[i], len) == 0)
            return true;
    return false;
}

bool path_check_is_network_mount(const char *mountinfo, uint64_t mount_id)
{
    /* "36 35 0:52 / /mnt/nas rw shared:1 - nfs4 nas:/export rw" (proc(5)) */
    for (const char *line = mountinfo; *line; line += strspn(line, "\n")) {
        size_t len = strcspn(line, "\n");
        const char *type =
            strtoull(line, NULL, 10) == mount_id ? memmem(line, len, " - ", 3) : NULL;
        if (type)
            return is_network_type(type + 3, strcspn(type + 3, " \n"));
        line += len;
    }
    return false;
}

/* Nodes that are containers on one machine can share a local directory too. */
static int64_t identity_of(const struct statx *st)
{
    enum {
        MOUNTINFO_MAX = 16 << 20,
        BOOT_ID_MAX = 64
    };
    cleanup_buf struct buf mounts = BUF_INIT, text = BUF_INIT;
    unsigned char hash[DIGEST_BYTES];
    uint64_t identity;
    if ((st->stx_mask & STATX_MNT_ID) &&
        file_read("/proc/self/mountinfo", MOUNTINFO_MAX, &mounts, NULL) == 0 &&
        path_check_is_network_mount(str_or_empty(mounts.data), st->stx_mnt_id))
        return PATH_IDENTITY_NETWORK;
    if (file_read("/proc/sys/kernel/random/boot_id", BOOT_ID_MAX, &text, NULL) < 0)
        return 0;
    buf_printf(&text, "%u:%u %llu", st->stx_dev_major, st->stx_dev_minor,
               (unsigned long long)st->stx_ino);
    digest_of(text.data, text.len, hash);
    memcpy(&identity, hash, sizeof(identity));
    return (int64_t)(identity >> 2) | 2;
}

void path_check(struct path_observation *seen)
{
    const char *path = str_or_empty(seen->path);
    struct statx st;
    seen->identity = 0;
    if (mount_probe(path, NULL) < 0) {
        seen->state = PATH_UNRESPONSIVE;
    } else if (statx(AT_FDCWD, path, 0, STATX_BASIC_STATS | STATX_MNT_ID, &st) < 0) {
        bool missing = errno == ENOENT || errno == ENOTDIR || errno == ELOOP;
        seen->state = missing ? PATH_MISSING : PATH_UNRESPONSIVE;
    } else if (!S_ISDIR(st.stx_mode) && !S_ISREG(st.stx_mode)) {
        seen->state = PATH_SPECIAL;
    } else {
        bool has_data = S_ISDIR(st.stx_mode) ? has_entries(path) : st.stx_size > 0;
        seen->state = has_data ? PATH_DATA : PATH_EMPTY;
        seen->identity = host_path_kind(path) == PATH_KIND_SYSTEM ? 0 : identity_of(&st);
    }
}
