/* SPDX-License-Identifier: Apache-2.0 */
#include "node/uninstall.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "node/common/daemon.h"
#include "node/network/ingress/haproxy.h"
#include "node/storage/disk/data_dir.h"
#include "node/task/docker_socket.h"
#include "runtime/bundle/apparmor.h"
#include "runtime/container/container.h"
#include "runtime/drbd/drbd.h"
#include "runtime/drbd/drbd_copy_fs.h"
#include "runtime/drbd/drbd_guard.h"
#include "runtime/drbd/drbd_status.h"
#include "runtime/image/image.h"
#include "runtime/net/network.h"
#include "runtime/net/wireguard/wireguard.h"
#include "runtime/runtime.h"
#include "runtime/swap/swap_file.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <mntent.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

struct undoing {
    const struct uninstall_options *options;
    const char *data_dir, *run_dir;
    struct err first; /* what failed first; code 0: nothing */
};

static void note(struct undoing *u, const struct err *err)
{
    log_warn("uninstall", "%s", err->msg);
    if (u->first.code == 0)
        u->first = *err;
}

static void remove_containers(struct undoing *u, struct runtime *rt)
{
    char **ids;
    struct err err;
    if (container_list(rt, &ids, &err) < 0) {
        note(u, &err);
        return;
    }
    for (size_t i = 0; ids[i]; i++)
        if (container_remove(rt, ids[i], &err) < 0)
            note(u, &err);
    image_strings_free(ids);
}

static void remove_namespaces(struct undoing *u)
{
    cleanup_free char *folder = str_printf("%s/netns", u->run_dir);
    DIR *dir = opendir(folder);
    for (struct dirent *e; dir && (e = readdir(dir));) {
        struct err err;
        if (e->d_name[0] == '.')
            continue;
        cleanup_free char *path = str_printf("%s/%s", folder, e->d_name);
        if (network_netns_remove(path, &err) < 0)
            note(u, &err);
    }
    if (dir)
        closedir(dir);
}

/* A frozen primary keeps its containers from dying, and they keep its device from being removed. */
static void remove_containers_and_copies(struct undoing *u, struct runtime *rt)
{
    cleanup_free struct drbd_copy *copies = NULL;
    size_t n;
    struct err err;
    drbd_list(rt, &copies, &n);
    for (size_t i = 0; i < n; i++) {
        const struct drbd_copy *copy = &copies[i];
        if (drbd_status_get(copy->minor).primary &&
            (drbd_copy_fs_kill_users(rt, copy, &err) < 0 ||
             drbd_abandon(rt, copy->minor, &err) < 0 || drbd_copy_fs_unmount(rt, copy, &err) < 0))
            note(u, &err);
    }
    remove_containers(u, rt);
    for (size_t i = 0; i < n; i++)
        if (drbd_remove(rt, copies[i].minor, &err) < 0)
            note(u, &err);
    cleanup_free char *devices = str_printf("%s/drbd", u->run_dir);
    if (file_exists(devices))
        drbd_guard_stop();
}

/* An entry that is missing here is left behind, where it is harmless. */
static bool run_dir_uses(const char *name)
{
    static const char *const patterns[] = {
        "adopt-*",     "build",   "build-[1-9]",     "containers",  "copy-*",
        "docker.sock", "drbd",    "egress-answers*", "empty",       "exits",
        "files",       "frozen*", "ingress",         "joined-shm",  "lego",
        "netns",       "oci",     "offsite-state",   "probe-*",     "scratch",
        "tried-*",     "viewer",  "volume-mounts",   "wherry.sock", "wireguard"};
    for (size_t i = 0; i < ARRAY_SIZE(patterns); i++)
        if (fnmatch(patterns[i], name, 0) == 0)
            return true;
    return false;
}

/* Return true if @path is, or is below, an entry of @dir that Wherry @uses. */
static bool is_used_below(const char *path, const char *dir, bool (*uses)(const char *name))
{
    const size_t len = strlen(dir);
    if (strncmp(path, dir, len) != 0 || path[len] != '/')
        return false;
    const char *rest = path + len + 1;
    cleanup_free char *name = str_printf("%.*s", (int)strcspn(rest, "/"), rest);
    return uses(name);
}

static bool is_wherrys_mount(const struct undoing *u, const char *path)
{
    return is_used_below(path, u->data_dir, data_dir_uses) ||
           is_used_below(path, u->run_dir, run_dir_uses);
}

/* Unmount what is mounted below our folders, the last first: volumes, layers, files in memory. */
static void unmount_all(struct undoing *u)
{
    char **points = NULL;
    size_t n = 0;
    struct err err;
    FILE *mounts = setmntent("/proc/self/mounts", "re");
    if (!mounts) {
        err_errno(&err, errno, "open /proc/self/mounts");
        note(u, &err);
        return;
    }
    for (struct mntent *m; (m = getmntent(mounts));) {
        if (!is_wherrys_mount(u, m->mnt_dir))
            continue;
        ARRAY_ADD(points, n) = str_copy(m->mnt_dir);
    }
    endmntent(mounts);
    while (n > 0) {
        umount2(points[--n], MNT_DETACH | UMOUNT_NOFOLLOW);
        free(points[n]);
    }
    free(points);
}

static void remove_entries(struct undoing *u, const char *path, bool (*uses)(const char *name),
                           bool keep_volumes)
{
    DIR *dir = opendir(path);
    for (struct dirent *e; dir && (e = readdir(dir));) {
        const char *name = e->d_name;
        struct err err;
        if (str_equal(name, ".") || str_equal(name, "..") || str_equal(name, "lost+found") ||
            (keep_volumes && data_dir_goes_with_volumes(name)))
            continue;
        if (!uses(name))
            log_warn("uninstall", "keeping %s/%s, which Wherry did not create", path, name);
        else if (file_remove_at(dirfd(dir), name, &err) < 0)
            note(u, &err);
    }
    if (dir)
        closedir(dir);
}

static void remove_folders(struct undoing *u)
{
    struct err err;
    if (docker_socket_link(u->data_dir, u->run_dir, "", &err) < 0)
        note(u, &err);
    /* What is still mounted there would be emptied. */
    unmount_all(u);
    remove_entries(u, u->run_dir, run_dir_uses, false);
    /* This leaves a directory that has other files, is a mount point or is reached by a link. */
    rmdir(u->options->run_dir ? u->options->run_dir : NODE_RUN_DIR);
    remove_entries(u, u->data_dir, data_dir_uses, u->options->keep_volumes);
    rmdir(u->options->data_dir ? u->options->data_dir : NODE_DATA_DIR);
}

/* Never a folder that only happens to have been named. */
static int check_folder(const char *data_dir, struct err *err)
{
    cleanup_free char *identity = str_printf("%s/identity", data_dir);
    struct stat st;
    if (stat(identity, &st) == 0)
        return data_dir_check(data_dir, err);
    return err_set(err, ERR_NOTFOUND,
                   "%s is not a Wherry data directory: it has no 'identity'; specify the correct "
                   "one with --data",
                   data_dir);
}

/* Names such as "files" and "build" are common, so they count only where a runtime has run, or
 * where there is nothing else. */
static int check_run_dir(const char *run_dir, struct err *err)
{
    cleanup_free char *exits = str_printf("%s/exits", run_dir);
    DIR *dir = file_exists(exits) ? NULL : opendir(run_dir);
    int rc = 0;
    for (struct dirent *e; dir && rc == 0 && (e = readdir(dir));)
        if (!str_equal(e->d_name, ".") && !str_equal(e->d_name, "..") && !run_dir_uses(e->d_name))
            rc = err_set(err, ERR_INVALID,
                         "%s is not a Wherry runtime directory: it has '%s'; specify the correct "
                         "one with --run",
                         run_dir, e->d_name);
    if (dir)
        closedir(dir);
    return rc;
}

/* A witness locks no folder of containers, but answers as all daemons do. */
static bool is_answered(const char *run_dir)
{
    struct sockaddr_un there = {.sun_family = AF_UNIX};
    cleanup_close int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (snprintf(there.sun_path, sizeof(there.sun_path), "%s/wherry.sock", run_dir) >=
        (int)sizeof(there.sun_path))
        return false;
    return fd >= 0 && connect(fd, (const struct sockaddr *)&there, sizeof(there)) == 0;
}

static int open_runtime(const struct undoing *u, struct runtime **ret, struct err *err)
{
    cleanup_free char *cgroups = daemon_cgroup_parent(u->data_dir, u->options->cgroup_parent);
    cleanup_free char *programs = daemon_program_dir();
    const struct runtime_config config = {.data_dir = u->data_dir,
                                          .run_dir = u->run_dir,
                                          .cgroup_parent = cgroups,
                                          .program_dir = programs};
    int rc = is_answered(u->run_dir) ? ERR_BUSY : runtime_open(&config, ret, err);
    if (rc == ERR_BUSY)
        return err_set(err, ERR_BUSY,
                       "a daemon is running on %s: stop it first ('systemctl stop wherry', or send "
                       "SIGTERM to the 'wherry node' process)",
                       u->data_dir);
    return rc;
}

int uninstall(const struct uninstall_options *options, struct err *err)
{
    const char *data = options->data_dir ? options->data_dir : NODE_DATA_DIR;
    const char *run = options->run_dir ? options->run_dir : NODE_RUN_DIR;
    cleanup_free char *data_dir = realpath(data, NULL);
    cleanup_free char *run_dir = realpath(run, NULL);
    if (!data_dir)
        return err_set(err, ERR_NOTFOUND, "no such directory: %s", data);
    struct undoing u = {
        .options = options, .data_dir = data_dir, .run_dir = run_dir ? run_dir : run};
    struct runtime *rt;
    struct err failed;
    int rc = check_folder(data_dir, err);
    if (rc < 0 || (rc = check_run_dir(u.run_dir, err)) < 0 || (rc = open_runtime(&u, &rt, err)) < 0)
        return rc;
    if (haproxy_remove(rt, &failed) < 0)
        note(&u, &failed);
    remove_containers_and_copies(&u, rt);
    remove_namespaces(&u);
    if (wireguard_remove(u.run_dir, &failed) < 0)
        note(&u, &failed);
    if (network_clear(&failed) < 0)
        note(&u, &failed);
    if (swap_file_set(rt, 0, &failed) < 0)
        note(&u, &failed);
    if (apparmor_unload(&failed) < 0)
        note(&u, &failed);
    runtime_close(rt);
    remove_folders(&u);
    return u.first.code ? err_set_from(err, &u.first, u.first.code, "%s", u.first.msg) : 0;
}
