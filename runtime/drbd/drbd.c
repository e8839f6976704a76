/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/drbd/drbd.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/os/user_namespace.h"
#include "base/time/clock.h"
#include "runtime/common/internal.h"
#include "runtime/drbd/drbd_guard.h"
#include "runtime/drbd/drbd_status.h"
#include "runtime/drbd/tool.h"
#include "runtime/net/claims.h"
#include "runtime/net/firewall/nft_table.h"
#include "runtime/shim/shim_fence.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <pthread.h>
#include <sys/file.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#define HELPER_PARAMETER "/sys/module/drbd/parameters/usermode_helper"
#define FIREWALL_TABLE   CLAIM_COPIES_TABLE

enum {
    HELPER_PATH_MAX = 79, /* the kernel's limit */
    RECORD_MAX = 256,
    DETACH_MS = 30000,
    MODINFO_MS = 2000,
};

/* One device, locked. */
struct device {
    const struct runtime *rt;
    int minor;
    int lock_fd;
    char number[16];
    char resource[32];
};

static char *path_of(const char *run_dir, int minor, const char *suffix)
{
    return str_printf("%s/drbd/%d%s", run_dir, minor, suffix);
}

static void device_close(struct device *device)
{
    if (device->lock_fd >= 0)
        close(device->lock_fd);
}

#define cleanup_device __attribute__((cleanup(device_close)))

/* On failure @err is set and lock_fd is -1. */
static struct device device_open(const struct runtime *rt, int minor, struct err *err)
{
    cleanup_free char *path = path_of(rt->run_dir, minor, ".lock");
    cleanup_close int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    struct device device = {.rt = rt, .minor = minor, .lock_fd = -1};
    snprintf(device.number, sizeof(device.number), "%d", minor);
    snprintf(device.resource, sizeof(device.resource), FENCE_RESOURCE_PREFIX "%d", minor);
    if (fd < 0 || flock(fd, LOCK_EX) < 0)
        err_errno(err, errno, "lock %s", path);
    else
        device.lock_fd = steal_fd(&fd);
    return device;
}

static int run(const struct device *device, const char *const *argv, struct err *err)
{
    return device->lock_fd < 0 ? err->code : tool_run(argv, device->lock_fd, err);
}

static int write_record(const struct device *device, const char *suffix, const char *text,
                        struct err *err)
{
    cleanup_free char *path = path_of(device->rt->run_dir, device->minor, suffix);
    return device->lock_fd < 0 ? err->code : file_write_fast(path, text, strlen(text), 0600, err);
}

/* NULL: there is none. */
static char *read_record(const char *run_dir, int minor, const char *suffix)
{
    cleanup_free char *path = path_of(run_dir, minor, suffix);
    cleanup_buf struct buf text = BUF_INIT;
    return file_read(path, RECORD_MAX, &text, NULL) == 0 && text.len > 0 ? buf_take(&text) : NULL;
}

static int remove_record(const struct device *device, const char *suffix, struct err *err)
{
    cleanup_free char *path = path_of(device->rt->run_dir, device->minor, suffix);
    if (device->lock_fd < 0)
        return err->code;
    return unlink(path) < 0 && errno != ENOENT ? err_errno(err, errno, "delete %s", path) : 0;
}

/* --- the machine ------------------------------------------------------------------------------ */

/* The helper is one setting for the whole kernel, so we cannot share DRBD. */
static bool is_used_by_others(const char *run_dir)
{
    glob_t found;
    bool others = false;
    if (glob("/etc/drbd.d/*.res", GLOB_NOSORT, NULL, &found) == 0) {
        globfree(&found);
        return true;
    }
    if (glob("/sys/block/drbd[0-9]*", GLOB_NOSORT, NULL, &found) != 0)
        return false;
    for (size_t i = 0; i < found.gl_pathc; i++) {
        long minor = strtol(found.gl_pathv[i] + strlen("/sys/block/drbd"), NULL, 10);
        cleanup_free char *record = read_record(run_dir, (int)minor, ".copy");
        others |= !record && file_exists(found.gl_pathv[i]);
    }
    globfree(&found);
    return others;
}

/* That of the module which modprobe would load; "": unknown. */
static char installed_version[32];

static void read_installed_version(void)
{
    cleanup_buf struct buf out = BUF_INIT;
    int status;
    if (tool_exists("drbdsetup") &&
        process_run(TOOL("modinfo", "-F", "version", "drbd"), NULL, MODINFO_MS, RECORD_MAX, &out,
                    &status, &(struct err){0}) == 0 &&
        status == 0 && out.len > 0 && isdigit((unsigned char)*out.data))
        snprintf(installed_version, sizeof(installed_version), "%.30s", out.data);
}

static int check_version(const char *version, struct err *err)
{
    if (str_starts(version, "8.4."))
        return 0;
    return err_set(
        err, ERR_UNSUPPORTED,
        "the kernel's DRBD is version %.*s, but only 8.4 is supported: remove drbd-dkms, "
        "or boot a kernel that has 8.4",
        (int)strspn(version, "0123456789."), version);
}

static int check_module(struct err *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    cleanup_buf struct buf text = BUF_INIT;
    struct utsname uts;
    if (drbd_status_read(&text))
        return check_version(text.data + strcspn(text.data, "0123456789"), err);
    pthread_once(&once, read_installed_version);
    if (*installed_version)
        return check_version(installed_version, err);
    uname(&uts);
    cleanup_free char *module =
        str_printf("/lib/modules/%s/kernel/drivers/block/drbd", uts.release);
    if (file_exists(module))
        return 0;
    return err_set(err, ERR_UNSUPPORTED,
                   "the kernel has no drbd module (on Ubuntu, install linux-modules-extra)");
}

int drbd_check(const char *run_dir, struct err *err)
{
    static const struct {
        const char *program, *package;
    } tools[] = {{"drbdsetup", "drbd-utils"}, {"mkfs.xfs", "xfsprogs"}, {"nft", "nftables"}};
    if (user_namespace_refuse("DRBD", err) < 0 || check_module(err) < 0)
        return err->code;
    for (size_t i = 0; i < ARRAY_SIZE(tools); i++)
        if (!tool_exists(tools[i].program))
            return err_set(err, ERR_UNSUPPORTED, "%s is missing: install the package %s",
                           tools[i].program, tools[i].package);
    if (is_used_by_others(run_dir))
        return err_set(err, ERR_UNSUPPORTED,
                       "Wherry cannot use DRBD on this machine, because another program uses DRBD");
    return 0;
}

int drbd_prepare(const struct runtime *rt, struct err *err)
{
    cleanup_free char *dir = str_printf("%s/drbd", rt->run_dir);
    cleanup_free char *helper = str_printf("%s/" FENCE_PROGRAM, dir);
    cleanup_free char *new = str_printf("%s.%d", helper, gettid());
    cleanup_free char *shim = str_printf("%s/wherry-shim", rt->program_dir);
    if (strlen(helper) > HELPER_PATH_MAX)
        return err_set(err, ERR_UNSUPPORTED, "the path of the run directory is too long for DRBD");
    if (drbd_check(rt->run_dir, err) < 0 || file_mkdirs(dir, 0700, err) < 0)
        return err->code;
    /* minor_count only sizes a memory pool: the default costs 26 MiB more. */
    if (!file_exists(HELPER_PARAMETER) &&
        (tool_run(TOOL("modprobe", "drbd", "minor_count=8"), -1, err) < 0 || check_module(err) < 0))
        return err->code;
    /* The kernel would load it in the middle of a failover. If this fails, the mount says why. */
    if (!file_exists("/sys/fs/xfs"))
        tool_run(TOOL("modprobe", "xfs"), -1, &(struct err){0});
    /* Without udev, no device file exists whose use would load it. */
    if (!file_exists("/dev/loop-control"))
        tool_run(TOOL("modprobe", "loop"), -1, &(struct err){0});
    drbd_guard_start(rt);
    unlink(new);
    if (symlink(shim, new) < 0 || rename(new, helper) < 0)
        return err_errno(err, errno, "create %s", helper);
    return file_write_kernel(HELPER_PARAMETER, helper, err);
}

/* --- the disk --------------------------------------------------------------------------------- */

bool drbd_owner(const struct runtime *rt, int minor, struct drbd_copy *ret)
{
    cleanup_free char *record = read_record(rt->run_dir, minor, ".copy");
    char *volume;
    if (!record)
        return false;
    *ret = (struct drbd_copy){.id = strtoll(record, &volume, 10), .minor = minor};
    return str_fill(ret->volume, sizeof(ret->volume), volume + (*volume == ' '));
}

void drbd_list(const struct runtime *rt, struct drbd_copy **ret, size_t *ret_n)
{
    cleanup_free char *path = str_printf("%s/drbd", rt->run_dir);
    DIR *dir = opendir(path);
    struct drbd_copy owner;
    *ret = NULL;
    *ret_n = 0;
    for (struct dirent *e; dir && (e = readdir(dir));)
        if (str_ends(e->d_name, ".copy") &&
            drbd_owner(rt, (int)strtol(e->d_name, NULL, 10), &owner))
            ARRAY_ADD(*ret, *ret_n) = owner;
    if (dir)
        closedir(dir);
}

int drbd_create_metadata(const struct runtime *rt, int minor, const char *meta, struct err *err)
{
    cleanup_device struct device d = device_open(rt, minor, err);
    return run(&d, TOOL("drbdmeta", "--force", d.number, "v08", meta, "flex-external", "create-md"),
               err);
}

int drbd_attach(const struct runtime *rt, const struct drbd_copy *copy, const char *data,
                const char *meta, struct err *err)
{
    cleanup_device struct device d = device_open(rt, copy->minor, err);
    cleanup_free char *record = str_printf("%" PRId64 " %s", copy->id, copy->volume);
    if (write_record(&d, ".copy", record, err) < 0 ||
        run(&d, TOOL("drbdsetup", "new-resource", d.resource), err) < 0 ||
        run(&d, TOOL("drbdsetup", "new-minor", d.resource, d.number, "0"), err) < 0 ||
        run(&d, TOOL("drbdmeta", d.number, "v08", meta, "flex-external", "apply-al"), err) < 0)
        return err->code;
    /* The activity log bounds what is sent again after a crash: 127 extents of 4 MiB. Writes
     * queue behind a resync, so that starts slowly, and keeps in flight what takes 0.1 s. */
    return run(&d,
               TOOL("drbdsetup", "attach", d.number, data, meta, "flexible",
                    "--fencing=resource-and-stonith", "--on-io-error=detach", "--al-extents=127",
                    "--c-plan-ahead=5", "--c-fill-target=0", "--c-delay-target=1",
                    "--c-max-rate=100M", "--c-min-rate=10M", "--resync-rate=2M"),
               err);
}

/* --- the peer --------------------------------------------------------------------------------- */

/* "ipv4:LOCAL:PORT ipv4:REMOTE:PORT", perhaps followed by " verify". */
static char *format_peer(const struct drbd_peer *peer)
{
    char local[INET_ADDRSTRLEN], remote[INET_ADDRSTRLEN];
    inet_ntop(AF_INET, &peer->local, local, sizeof(local));
    inet_ntop(AF_INET, &peer->remote, remote, sizeof(remote));
    return str_printf("ipv4:%s:%d ipv4:%s:%d%s", local, peer->port, remote, peer->port,
                      peer->can_verify ? " verify" : "");
}

/* Cut @text into words, and return the second. */
static const char *split(char *text)
{
    strsep(&text, " ");
    return str_or_empty(strsep(&text, " "));
}

/* With @peer NULL, remove the rule. */
static int set_firewall(const struct device *d, const struct drbd_peer *peer, struct err *err)
{
    cleanup_buf struct buf rules = BUF_INIT;
    cleanup_free char *chain = str_printf("ip " FIREWALL_TABLE " device%d", d->minor);
    char remote[INET_ADDRSTRLEN];
    buf_printf(&rules,
               "add table ip " FIREWALL_TABLE
               "; add chain %s { type filter hook input priority -5; };"
               "flush chain %s;",
               chain, chain);
    if (peer)
        buf_printf(&rules, "add rule %s tcp dport %d ip saddr != %s drop", chain, peer->port,
                   inet_ntop(AF_INET, &peer->remote, remote, sizeof(remote)));
    else
        buf_printf(&rules, "delete chain %s", chain);
    return run(d, TOOL("nft", rules.data), err);
}

int drbd_restore_firewall(const struct runtime *rt, int minor, struct err *err)
{
    cleanup_free char *chain = str_printf("device%d", minor);
    if (nft_chain_has_rules(FIREWALL_TABLE, chain))
        return 0;
    cleanup_device struct device d = device_open(rt, minor, err);
    cleanup_free char *record = read_record(rt->run_dir, minor, ".peer");
    struct drbd_peer peer = {0};
    char host[INET_ADDRSTRLEN], port[6];
    if (!record || sscanf(split(record), "ipv4:%15[^:]:%5s", host, port) != 2 ||
        inet_pton(AF_INET, host, &peer.remote) != 1)
        return 0;
    peer.port = (int)strtol(port, NULL, 10);
    return set_firewall(&d, &peer, err);
}

/* Timeouts are in tenths of a second and intervals in seconds: a lost peer is noticed within 3 s.
 */
int drbd_connect(const struct runtime *rt, int minor, const struct drbd_peer *peer, bool yield,
                 struct err *err)
{
    cleanup_device struct device d = device_open(rt, minor, err);
    cleanup_free char *local = format_peer(peer);
    cleanup_free char *secret = str_printf("--shared-secret=%s", peer->secret);
    if (write_record(&d, ".peer", local, err) < 0 || set_firewall(&d, peer, err) < 0)
        return err->code;
    /* The thread that computes these checksums also sends the writes, so they must be cheap. */
    const char *verify = peer->can_verify ? "--verify-alg=crc32c" : NULL;
    const char *remote = split(local);
    return run(&d,
               TOOL("drbdsetup", "connect", d.resource, local, remote, "--protocol=C",
                    "--ping-int=1", "--ping-timeout=20", "--connect-int=2",
                    "--socket-check-timeout=2", "--timeout=60", "--ko-count=5",
                    "--cram-hmac-alg=sha256", secret, yield ? "--discard-my-data" : verify,
                    yield ? verify : NULL),
               err);
}

bool drbd_has_peer(const struct runtime *rt, int minor, const struct drbd_peer *peer)
{
    cleanup_free char *record = read_record(rt->run_dir, minor, ".peer");
    cleanup_free char *wanted = format_peer(peer);
    return str_equal(record, wanted);
}

static int disconnect(const struct device *d, struct err *err)
{
    cleanup_free char *local = read_record(d->rt->run_dir, d->minor, ".peer");
    if (!local || drbd_status_get(d->minor).link == DRBD_STANDALONE)
        return 0;
    const char *remote = split(local);
    return run(d, TOOL("drbdsetup", "disconnect", local, remote, "--force"), err);
}

int drbd_disconnect(const struct runtime *rt, int minor, struct err *err)
{
    cleanup_device struct device d = device_open(rt, minor, err);
    return disconnect(&d, err);
}

int drbd_skip_first_sync(const struct runtime *rt, int minor, struct err *err)
{
    cleanup_device struct device d = device_open(rt, minor, err);
    return run(&d, TOOL("drbdsetup", "new-current-uuid", d.number, "--clear-bitmap"), err);
}

int drbd_verify(const struct runtime *rt, int minor, int64_t from, int64_t to, struct err *err)
{
    cleanup_device struct device d = device_open(rt, minor, err);
    cleanup_free char *start = str_printf("--start=%" PRId64 "s", from / 512);
    cleanup_free char *stop = str_printf("--stop=%" PRId64 "s", to / 512);
    return run(&d, TOOL("drbdsetup", "verify", d.number, start, stop), err);
}

/* --- writing ---------------------------------------------------------------------------------- */

int drbd_grant(const struct runtime *rt, int minor, struct err *err)
{
    cleanup_free char *path = path_of(rt->run_dir, minor, FENCE_PERMIT_SUFFIX);
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    return fd < 0 ? err_errno(err, errno, "create %s", path) : 0;
}

int drbd_revoke(const struct runtime *rt, int minor, struct err *err)
{
    cleanup_device struct device d = device_open(rt, minor, err);
    return remove_record(&d, FENCE_PERMIT_SUFFIX, err);
}

bool drbd_has_permit(const struct runtime *rt, int minor)
{
    cleanup_free char *path = path_of(rt->run_dir, minor, FENCE_PERMIT_SUFFIX);
    return file_exists(path);
}

int drbd_set_primary(const struct runtime *rt, int minor, bool force, struct err *err)
{
    cleanup_device struct device d = device_open(rt, minor, err);
    return run(&d, TOOL("drbdsetup", "primary", d.number, force ? "--force" : NULL), err);
}

int drbd_set_secondary(const struct runtime *rt, int minor, struct err *err)
{
    cleanup_device struct device d = device_open(rt, minor, err);
    return run(&d, TOOL("drbdsetup", "secondary", d.number), err);
}

int drbd_resume(const struct runtime *rt, int minor, struct err *err)
{
    cleanup_device struct device d = device_open(rt, minor, err);
    return drbd_status_get(minor).frozen ? run(&d, TOOL("drbdsetup", "resume-io", d.number), err)
                                         : 0;
}

int drbd_resize(const struct runtime *rt, int minor, bool connected, struct err *err)
{
    cleanup_device struct device d = device_open(rt, minor, err);
    return run(&d,
               TOOL("drbdsetup", "resize", d.number,
                    connected ? "--assume-clean" : "--assume-peer-has-space"),
               err);
}

/* --- the end ---------------------------------------------------------------------------------- */

/* A disk counts as "Failed" until its last request has ended. */
static bool is_detached(int minor)
{
    cleanup_free char *held = str_printf("/sys/block/drbd%d/slaves/*", minor);
    glob_t found;
    if (glob(held, GLOB_NOSORT, NULL, &found) != 0)
        return drbd_status_get(minor).disk == DRBD_DISKLESS;
    globfree(&found);
    return false;
}

int drbd_abandon(const struct runtime *rt, int minor, struct err *err)
{
    cleanup_device struct device d = device_open(rt, minor, err);
    int64_t deadline = clock_boot_ms() + DETACH_MS;
    if (remove_record(&d, FENCE_PERMIT_SUFFIX, err) < 0 || disconnect(&d, err) < 0 ||
        (drbd_status_get(minor).disk != DRBD_DISKLESS &&
         run(&d, TOOL("drbdsetup", "detach", d.number, "--force"), err) < 0))
        return err->code;
    while (!is_detached(minor)) {
        if (clock_boot_ms() > deadline)
            return err_set(err, ERR_TIMEOUT,
                           "timed out: DRBD did not detach the disk of /dev/drbd%d", minor);
        nanosleep(&(struct timespec){.tv_nsec = 20000000}, NULL);
    }
    return run(&d, TOOL("drbdsetup", "resume-io", d.number), err);
}

int drbd_remove(const struct runtime *rt, int minor, struct err *err)
{
    cleanup_device struct device d = device_open(rt, minor, err);
    cleanup_free char *peer = read_record(rt->run_dir, minor, ".peer");
    if (remove_record(&d, FENCE_PERMIT_SUFFIX, err) < 0 ||
        (drbd_status_get(minor).primary &&
         run(&d, TOOL("drbdsetup", "secondary", d.number), err) < 0) ||
        disconnect(&d, err) < 0 || run(&d, TOOL("drbdsetup", "down", d.resource), err) < 0 ||
        (peer && set_firewall(&d, NULL, err) < 0) || remove_record(&d, ".peer", err) < 0)
        return err->code;
    return remove_record(&d, ".copy", err);
}
