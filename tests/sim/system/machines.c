/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The product runs as root, so it gets namespaces of its own, without a network. Each machine's
 * processes see only that machine's root directory, which is in memory.
 */
#include "coordinator.h"

#include "base/fs/file.h"
#include "disk.h"
#include "runtime/common/tree_copy.h"

#include <errno.h>
#include <execinfo.h>
#include <fcntl.h>
#include <glob.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    FRAMES_MAX = 24,
};

char *machine_path(int machine, const char *path)
{
    return str_printf(ROOTS "/n%d%s", machine + 1, path);
}

static void put_file(const char *path, const char *text)
{
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    check(fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text));
}

static void put_machine_file(int machine, const char *path, const char *text)
{
    cleanup_free char *whole = machine_path(machine, path);
    put_file(whole, text);
}

static void make_directory(int machine, const char *path)
{
    cleanup_free char *whole = machine_path(machine, path);
    check(file_mkdirs(whole, 0755, NULL) == 0);
}

static void mount_on(int machine, const char *path, const char *source)
{
    cleanup_free char *target = machine_path(machine, path);
    check(mount(source ? source : "tmpfs", target, "tmpfs", source ? MS_BIND | MS_REC : 0, NULL) ==
          0);
}

static void make_disk(int machine)
{
    cleanup_free char *root = machine_path(machine, "");
    make_directory(machine, "");
    mount_on(machine, "", NULL);
    disk_on_mount(machine, DISK_ROOT, root);
    make_directory(machine, DISK_KEPT);
    make_directory(machine, DISK_BARE);
    mount_on(machine, DISK_BARE, root);
}

static void make_root(int machine)
{
    static const char *const directories[] = {"/etc",    "/dev",   "/run",
                                              "/tmp",    "/srv",   "/root",
                                              "/server", "/.proc", "/proc/sys/kernel/random"};
    make_disk(machine);
    for (size_t i = 0; i < ARRAY_SIZE(directories); i++)
        make_directory(machine, directories[i]);
    make_directory(machine, DATA_DIR "/volumes");
    put_machine_file(machine, "/dev/null", "");
    put_machine_file(machine, "/etc/hostname", "machine\n");
    put_machine_file(machine, "/proc/meminfo",
                     "MemTotal: 8388608 kB\nMemFree: 8000000 kB\nMemAvailable: 8000000 kB\n"
                     "SwapTotal: 0 kB\nSwapFree: 0 kB\n");
    mount_on(machine, "/dev/null", "/dev/null");
    mount_on(machine, "/tmp", NULL);
    mount_on(machine, "/server", ROOTS "/server");
    mount_on(machine, "/.proc", "/proc");
    cleanup_free char *self = machine_path(machine, "/proc/self");
    cleanup_free char *thread = machine_path(machine, "/proc/thread-self");
    check(symlink("/.proc/self", self) == 0 && symlink("/.proc/thread-self", thread) == 0);
}

enum {
    NAMESPACES = CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWUTS,
};

bool machines_possible(void)
{
    int status;
    const pid_t pid = fork();
    check(pid >= 0);
    if (pid == 0) /* AppArmor may allow the namespaces, and then refuse their use. */
        _exit(unshare(NAMESPACES) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0);
    check(waitpid(pid, &status, 0) == pid && WIFEXITED(status));
    if (status != 0)
        puts("skip simulation: user namespaces cannot be created here, as in a container");
    return status == 0;
}

static void enter_namespaces(void)
{
    cleanup_free char *users = str_printf("0 %u 1", geteuid());
    cleanup_free char *groups = str_printf("0 %u 1", getegid());
    if (unshare(NAMESPACES) < 0) {
        fprintf(stderr, "cannot create a user namespace: %s; run this as root\n", strerror(errno));
        _exit(2);
    }
    put_file("/proc/self/setgroups", "deny");
    put_file("/proc/self/uid_map", users);
    put_file("/proc/self/gid_map", groups);
    check(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0);
    check(mount("tmpfs", ROOTS, "tmpfs", 0, NULL) == 0);
    put_file("/proc/sys/net/ipv4/ip_nonlocal_bind", "1"); /* the machines' addresses */
}

/* addr2line turns the offsets into lines. */
static void on_crash(int number)
{
    void *frames[FRAMES_MAX];
    /* NOLINTNEXTLINE(bugprone-signal-handler): the process is lost anyway. */
    backtrace_symbols_fd(frames, backtrace(frames, FRAMES_MAX), STDERR_FILENO);
    signal(number, SIG_DFL);
    raise(number);
}

void machines_create(int n)
{
    static const int crashes[] = {SIGSEGV, SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSYS};
    cpu_set_t one;
    /* The turn passes fastest between processes on one CPU. */
    CPU_ZERO(&one);
    CPU_SET((size_t)sched_getcpu(), &one);
    sched_setaffinity(0, sizeof(one), &one);
    if (world->verbose)
        backtrace((void *[]){NULL}, 1); /* it loads a library, which the machines do not have */
    /* cmocka's handlers would go on with the tests in a process that has crashed. */
    for (size_t i = 0; i < ARRAY_SIZE(crashes); i++)
        signal(crashes[i], world->verbose ? on_crash : SIG_DFL);
    enter_namespaces();
    check(mkdir(ROOTS "/server", 0755) == 0);
    for (int machine = 0; machine < n; machine++)
        make_root(machine);
}

/* --- power ------------------------------------------------------------------------------------ */

static bool mounts_volumes(int machine)
{
    return world->machines[machine].has_volumes_disk && !world->machines[machine].volumes_disk_gone;
}

static void mount_volumes(int machine)
{
    cleanup_free char *volumes = machine_path(machine, DATA_DIR "/volumes");
    if (!mounts_volumes(machine))
        return;
    mount_on(machine, DATA_DIR "/volumes", volumes);
    disk_on_mount(machine, DISK_VOLUMES, volumes);
}

static void power_on(int machine)
{
    cleanup_free char *boot_id =
        str_printf("%08x-0000-0000-0000-000000000000\n", (unsigned)world->now_ms);
    world->machines[machine].powered = true;
    replay("power_on %d", machine + 1);
    mount_on(machine, "/run", NULL);
    mount_volumes(machine);
    put_machine_file(machine, "/proc/sys/kernel/random/boot_id", boot_id);
}

void machine_start(int machine)
{
    if (!world->machines[machine].powered)
        power_on(machine);
    daemon_start(machine);
}

/* The file server's shares, the disk for volumes, and /run. */
static void unmount_all(int machine)
{
    cleanup_free char *run = machine_path(machine, "/run");
    cleanup_free char *pattern = machine_path(machine, DATA_DIR "/volumes/*");
    glob_t volumes = {0};
    glob(pattern, 0, NULL, &volumes);
    for (size_t i = 0; i < volumes.gl_pathc; i++)
        umount2(volumes.gl_pathv[i], MNT_DETACH);
    globfree(&volumes);
    cleanup_free char *disk = machine_path(machine, DATA_DIR "/volumes");
    check(!mounts_volumes(machine) || umount2(disk, MNT_DETACH) == 0);
    check(umount2(run, MNT_DETACH) == 0);
}

void machine_cut_power(int machine)
{
    if (!world->machines[machine].powered)
        return;
    world->machines[machine].powered = false;
    world->machines[machine].served_ports = 0;
    memset(world->machines[machine].cgroups, 0, sizeof(world->machines[machine].cgroups));
    processes_on_power_cut(machine);
    replay("cut_power %d", machine + 1);
    programs_on_power_cut(machine);
    mirrors_on_power_cut(machine);
    unmount_all(machine);
    disk_on_power_cut(machine);
}

/* --- disks ------------------------------------------------------------------------------------ */

static const char *const on_disk[] = {DATA_DIR, "/srv", "/root"};
static struct copy saved_copies[MACHINES][COPIES];

static void forget_containers(int machine)
{
    for (struct box *b = world->boxes; b < world->boxes + world->boxes_n; b++)
        if (b->machine == machine)
            b->id[0] = '\0';
    for (struct copy *c = world->copies; c < world->copies + COPIES; c++)
        if (c->machine == machine)
            *c = (struct copy){0};
}

void machine_wipe(int machine)
{
    cleanup_free char *root = machine_path(machine, "");
    check(!world->machines[machine].powered && umount2(root, MNT_DETACH) == 0);
    replay("wipe %d", machine + 1);
    make_root(machine);
    forget_containers(machine);
}

/* The disk and the directory that it covers change places. */
static void exchange_volumes(int machine)
{
    cleanup_free char *volumes = machine_path(machine, DATA_DIR "/volumes");
    cleanup_free char *away = machine_path(machine, VOLUMES_AWAY);
    make_directory(machine, VOLUMES_AWAY);
    check(renameat2(AT_FDCWD, volumes, AT_FDCWD, away, RENAME_EXCHANGE) == 0);
}

void machine_remove_volumes_disk(int machine)
{
    check(!world->machines[machine].powered);
    replay("lose_volumes %d 1", machine + 1);
    if (world->machines[machine].volumes_disk_gone++ == 0)
        exchange_volumes(machine);
}

void machine_return_volumes_disk(int machine)
{
    if (--world->machines[machine].volumes_disk_gone > 0)
        return;
    replay("lose_volumes %d 0", machine + 1);
    exchange_volumes(machine);
    if (world->machines[machine].powered)
        mount_volumes(machine);
}

static void copy_disk(int machine, bool back)
{
    struct err err;
    for (size_t i = 0; i < ARRAY_SIZE(on_disk); i++) {
        cleanup_free char *live = machine_path(machine, on_disk[i]);
        cleanup_free char *saved = str_printf(ROOTS "/snapshot-%d-%zu", machine, i);
        const char *to = back ? live : saved;
        check(file_remove_tree(to, &err) == 0 && file_mkdirs(to, 0755, &err) == 0);
        cleanup_close int source = open(back ? saved : live, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        cleanup_close int target = open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        check(tree_copy(source, target, &err) == 0);
    }
}

void machine_lose_state(int machine)
{
    cleanup_free char *identity = machine_path(machine, DATA_DIR "/identity");
    cleanup_free char *log = machine_path(machine, DATA_DIR "/raft");
    replay("lose_state %d", machine + 1);
    check(file_remove_tree(identity, NULL) == 0 && file_remove_tree(log, NULL) == 0);
}

void machine_save_disk(int machine)
{
    replay("save_disk %d", machine + 1);
    copy_disk(machine, false);
    memcpy(saved_copies[machine], world->copies, sizeof(world->copies));
}

void machine_roll_back_disk(int machine)
{
    replay("roll_back_disk %d", machine + 1);
    copy_disk(machine, true);
    forget_containers(machine);
    for (int i = 0; i < COPIES; i++)
        if (*saved_copies[machine][i].drbd.volume && saved_copies[machine][i].machine == machine)
            mirror_roll_back(&world->copies[i], &saved_copies[machine][i]);
}
