/* SPDX-License-Identifier: Apache-2.0 */
#include "node/host/host_trial.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/os/user_namespace.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/host/trial_steps.h"
#include "runtime/common/cgroup.h"
#include "runtime/common/internal.h"
#include "runtime/runtime.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sched.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* Always the same, so that a trial removes what one that was killed has left. */
#define FOLDER ".wherry-check"

enum {
    STEP_MAX_S = 180, /* an emulated machine is a hundred times slower */
    PART_MIN_S = 30,
    PART_FACTOR = 20, /* how much longer than the container an optional part may take on top */
    CLEAR_MS = 5000,
    RESULT_MAX = 1 << 20,
};

/* --- in the child ----------------------------------------------------------------------------- */

struct trial {
    const char *folder;
    struct host_checks *checks; /* all so far */
    int result_fd;
};

static void save_results(const struct trial *t, const struct host_checks *checks)
{
    cleanup_buf struct buf encoded = BUF_INIT;
    record_encode(&host_checks_type, checks, &encoded);
    if (ftruncate(t->result_fd, 0) < 0 ||
        pwrite(t->result_fd, encoded.data, encoded.len, 0) != (ssize_t)encoded.len)
        _exit(1);
}

/* End the child in @seconds, and have @result for @what ready for that case. */
static void limit_step(const struct trial *t, const char *what, const char *result, int reason,
                       int64_t seconds)
{
    cleanup_of(host_checks) struct host_checks if_late = {0};
    record_copy(&host_checks_type, t->checks, &if_late);
    hostcheck_say(&if_late, what, result, reason, "the test did not finish within %" PRId64 " s",
                  seconds);
    save_results(t, &if_late);
    alarm((unsigned)seconds);
}

static void try_network(const struct trial *t)
{
    struct host_checks *ret = t->checks;
    struct statvfs fs;
    struct err err;
    limit_step(t, "network", HOSTCHECK_FAILED, REASON_CHECK_FAILED, STEP_MAX_S);
    if (trial_steps_connect(NULL, &err) == 0)
        hostcheck_say(ret, "network", HOSTCHECK_OK, REASON_OK,
                      "nftables, VXLAN and policy routing work in a test namespace");
    else
        hostcheck_say(ret, "network", HOSTCHECK_FAILED, REASON_KERNEL_NETWORK_MISSING, "%s: %s",
                      err.msg,
                      statvfs("/proc/sys/net", &fs) == 0 && fs.f_flag & ST_RDONLY
                          ? "/proc/sys/net must be writable; in LXC, turn on the feature 'nesting'"
                          : "a kernel feature is missing (nf_tables, vxlan)");
}

static int open_runtime(const char *folder, struct runtime **ret, struct err *err)
{
    cleanup_free char *data = str_printf("%s/data", folder), *run = str_printf("%s/run", folder);
    cleanup_free char *cgroups = daemon_cgroup_parent(folder, NULL);
    cleanup_free char *programs = daemon_program_dir();
    if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
        mkdir(run, 0755) < 0 || mount("tmpfs", run, "tmpfs", 0, "mode=755") < 0)
        return err_errno(err, errno, "mount a file system");
    const struct runtime_config config = {
        .data_dir = data, .run_dir = run, .cgroup_parent = cgroups, .program_dir = programs};
    return runtime_open(&config, ret, err);
}

static const char *advise(const char *folder, const struct err *why)
{
    struct statfs fs = {0};
    statfs(folder, &fs);
    const uint32_t type = (uint32_t)fs.f_type;
    if (why->code == ERR_NOSPACE)
        return "free some space there";
    if (type != EXT4_SUPER_MAGIC && type != XFS_SUPER_MAGIC && type != BTRFS_SUPER_MAGIC &&
        type != TMPFS_MAGIC)
        return "put the data directory on ext4, XFS, btrfs or ZFS 2.2, which overlayfs can use";
    return user_namespace_is_nested()
               ? "in LXC, turn on the features 'nesting' and 'keyctl'"
               : "see 'dmesg' for refusals of the kernel or a security module";
}

static void try_part(const struct trial *t, const struct host_trial_part *part, struct runtime *rt,
                     int64_t seconds)
{
    struct err err;
    limit_step(t, part->what, HOSTCHECK_WARNING, REASON_TRIAL_FAILED, seconds);
    if (part->run(rt, &err) < 0)
        hostcheck_say(t->checks, part->what, HOSTCHECK_WARNING, REASON_TRIAL_FAILED, "%s; %s",
                      err.msg, part->advice);
    else if (part->success)
        hostcheck_say(t->checks, part->what, HOSTCHECK_OK, REASON_OK, "%s", part->success);
    alarm(0);
}

/* Leaves out the parts that have a result from an earlier child. */
static void try_all(const struct trial *t)
{
    const int64_t began_ms = clock_boot_ms();
    struct runtime *rt = NULL;
    struct err err;
    limit_step(t, "container", HOSTCHECK_FAILED, REASON_TRIAL_FAILED, STEP_MAX_S);
    if (open_runtime(t->folder, &rt, &err) < 0 || trial_steps_container(rt, &err) < 0) {
        hostcheck_say(t->checks, "container", HOSTCHECK_FAILED, REASON_TRIAL_FAILED, "%s; %s",
                      err.msg, advise(t->folder, &err));
        runtime_close(rt);
        return;
    }
    alarm(0);
    if (!hostcheck_has(t->checks, "container"))
        hostcheck_say(t->checks, "container", HOSTCHECK_OK, REASON_OK,
                      "one ran with an image, a network, a volume and limits");
    const int64_t seconds = PART_MIN_S + PART_FACTOR * (clock_boot_ms() - began_ms) / 1000;
    for (const struct host_trial_part *part = host_trial_parts; part->what; part++)
        if (!hostcheck_has(t->checks, part->what) && part->is_installed())
            try_part(t, part, rt, MIN(seconds, STEP_MAX_S));
    runtime_close(rt);
}

/* --- in the parent ---------------------------------------------------------------------------- */

typedef void (*trial_cb)(const struct trial *t);

[[noreturn]] static void run_child(trial_cb trial, const struct trial *t)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    signal(SIGALRM, SIG_DFL);
    dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO); /* the runtime's log */
    trial(t);
    alarm(0);
    save_results(t, t->checks);
    _exit(0);
}

/* Returns 1 if an optional part took too long, so that those after it are still to be tried. */
static int run_apart(trial_cb trial, const char *folder, struct host_checks *checks,
                     struct err *err)
{
    struct host_checks found = {0};
    cleanup_close int fd = memfd_create("trial", MFD_CLOEXEC);
    const pid_t pid = fd < 0 ? -1 : fork();
    if (pid == 0)
        run_child(trial, &(struct trial){folder, checks, fd});
    if (pid < 0)
        return err_errno(err, errno, "start the test");
    const int status = process_wait(&(struct process){.argv = (const char *[]){"the test", NULL}},
                                    pid, &(struct process_limits){0}, err);
    const bool late = status == 128 + SIGALRM;
    if (status != 0 && !late)
        return status < 0
                   ? status
                   : err_set(err, ERR_FAILED,
                             "the test ended with status %d before it reported a result", status);
    cleanup_free char *data = mem_alloc(RESULT_MAX, 1);
    const ssize_t len = pread(fd, data, RESULT_MAX, 0);
    if (record_decode(&host_checks_type, data, len > 0 ? (size_t)len : 0, true, &found, err) < 0)
        return err->code;
    host_checks_cleanup(checks);
    *checks = found;
    return late && str_equal(found.checks[found.checks_n - 1].result, HOSTCHECK_WARNING);
}

void host_trial_network(struct host_checks *checks)
{
    struct err err;
    if (run_apart(try_network, NULL, checks, &err) < 0)
        hostcheck_say(checks, "network", HOSTCHECK_FAILED, REASON_CHECK_FAILED, "%s", err.msg);
}

static void clear(const char *folder)
{
    struct runtime hierarchies = {.cgroup_parent = daemon_cgroup_parent(folder, NULL)};
    struct err ignored;
    if (cgroup_probe(&hierarchies, &ignored) == 0)
        cgroup_clear(&hierarchies, hierarchies.cgroup_parent, CLEAR_MS, &ignored);
    cgroup_release(&hierarchies);
    free(hierarchies.cgroup_parent);
    file_remove_tree(folder, &ignored);
}

void host_trial(const char *data_dir, struct host_checks *checks)
{
    cleanup_free char *parent = hostcheck_existing_part(data_dir);
    cleanup_free char *folder = str_printf("%s/" FOLDER, str_equal(parent, "/") ? "" : parent);
    cleanup_close int lock_fd = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct err err;
    flock(lock_fd, LOCK_EX); /* against another trial; where that fails, none is likely */
    int rv;
    do {
        clear(folder);
        rv = file_mkdirs(folder, 0711, &err) < 0 ? err.code
                                                 : run_apart(try_all, folder, checks, &err);
    } while (rv > 0);
    if (rv < 0)
        hostcheck_say(checks, "container", HOSTCHECK_FAILED, REASON_TRIAL_FAILED, "%s", err.msg);
    clear(folder);
}
