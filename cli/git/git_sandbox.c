/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/git/git_sandbox.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/user_namespace.h"
#include "base/sandbox/sandbox.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    GIT_USER = 2000000000, /* in a range that distributions and user namespaces leave unused */
    CPU_S = 600,
    MEMORY_BYTES = 1 << 30,
    PROCESSES_MAX = 1024, /* of all sandboxes together */
    BYTES_PER_INODE = 2048,
};

/* Nothing that a repository contains is executed: it has no say in hooks, filters or protocols. */
static const char git_config[] =
    "[protocol]\nallow = never\n"
    "[protocol \"https\"]\nallow = always\n"
    "[protocol \"ssh\"]\nallow = always\n"
    "[core]\nhooksPath = /dev/null\nfsync = none\nlooseCompression = 0\n"
    "sshCommand = ssh -F /home/ssh_config\n"
    "[ssh]\nvariant = ssh\n"
    "[credential]\nhelper = store --file=/home/credentials\n"
    "[http]\nlowSpeedLimit = 1\nlowSpeedTime = 30\n"
    "[fetch]\nunpackLimit = 1\nrecurseSubmodules = false\n"
    "[pack]\nthreads = 1\n"
    "[gc]\nauto = 0\n"
    "[maintenance]\nauto = false\n"
    "[init]\ndefaultBranch = main\n";

static const char ssh_config[] = "BatchMode yes\nIdentitiesOnly yes\nIdentityFile /home/key\n"
                                 "UserKnownHostsFile " GIT_KNOWN_HOSTS "\n"
                                 "GlobalKnownHostsFile /dev/null\nUpdateHostKeys no\n"
                                 "ConnectTimeout 20\nServerAliveInterval 10\nLogLevel ERROR\n";

static int enter_root(const struct git_order *order, uid_t user, struct err *err)
{
    const int64_t max_bytes = order->settings.max_bytes ?: GIT_SIZE_DEFAULT;
    cleanup_free char *home = str_printf("size=1m,mode=700,uid=%u", user);
    cleanup_free char *work = str_printf("size=%" PRId64 ",nr_inodes=%" PRId64 ",mode=755,uid=%u",
                                         max_bytes, max_bytes / BYTES_PER_INODE, user);
    cleanup_free char *passwd = str_printf("git:x:%u:%u::/home:/bin/sh\n", user, user);
    /* Volumes remember the host and path of their directory, which no other stack must share. */
    cleanup_free char *host = str_printf("@%s", str_or_empty(order->stack.name));
    cleanup_sandbox struct sandbox box;
    sandbox_init(&box, "git");
    sandbox_add_programs(&box);
    sandbox_add_devices(&box, SANDBOX_DEVICE);
    sandbox_add_internet(&box, NULL);
    sandbox_write_public(&box, "/etc/passwd", passwd);
    sandbox_mount_new(&box, "tmpfs", "/home", SANDBOX_WRITE, home);
    sandbox_mount_new(&box, "tmpfs", GIT_WORK, SANDBOX_WRITE, work);
    box.host_name = host;
    box.expendable = true;
    return sandbox_enter(&box, err);
}

uid_t git_sandbox_user(void)
{
    return user_namespace_is_nested() ? USER_NAMESPACE_SPARE_ID : GIT_USER;
}

void git_sandbox_follow_parent(void)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
}

static int become(uid_t user, unsigned calls, const struct sandbox_limits *limits, struct err *err)
{
    const struct sandbox_rights rights = {.user = user, .calls = calls | SANDBOX_CALLS_INTERNET};
    if (sandbox_set_limits(limits, err) < 0 || sandbox_drop_rights(&rights, err) < 0)
        return err_wrap(err, "drop root privileges");
    git_sandbox_follow_parent(); /* a change of user has cleared it */
    return 0;
}

/* --- git's home ------------------------------------------------------------------------------- */

static int put(const char *path, const char *text, struct err *err)
{
    return file_write_fast(path, str_or_empty(text), strlen(str_or_empty(text)), 0600, err);
}

static void put_escaped(const char *text, struct buf *out)
{
    for (const unsigned char *c = (const unsigned char *)text; *c; c++)
        buf_printf(out, isalnum(*c) ? "%c" : "%%%02x", *c);
}

/* The credential helper gives the token to this host only, also for redirects and submodules. */
static int make_home(const struct git_order *order, struct err *err)
{
    const struct git_settings *s = &order->settings;
    cleanup_buf struct buf git = BUF_INIT, ssh = BUF_INIT, login = BUF_INIT;
    cleanup_free char *host = NULL;
    enum git_transport transport;
    if (git_source_parse_url(s->url, &transport, &host, err) < 0)
        return err->code;
    buf_puts(&git, git_config);
    if (transport == GIT_HTTP)
        buf_puts(&git, "[protocol \"http\"]\nallow = always\n");
    if (*str_or_empty(s->ca))
        buf_printf(&git, "[http \"https://%s\"]\nsslCAInfo = /home/ca\n", host);
    buf_printf(&ssh, "%sStrictHostKeyChecking %s\n", ssh_config,
               *str_or_empty(s->known_hosts) ? "yes" : "accept-new");
    if (*str_or_empty(order->credentials.token)) {
        buf_puts(&login, "https://");
        put_escaped(*str_or_empty(s->username) ? s->username : "git", &login);
        buf_putc(&login, ':');
        put_escaped(order->credentials.token, &login);
        buf_printf(&login, "@%s\n", host);
    }
    if (put("/home/.gitconfig", git.data, err) < 0 || put("/home/ssh_config", ssh.data, err) < 0 ||
        put("/home/credentials", login.data, err) < 0 || put("/home/ca", s->ca, err) < 0 ||
        put("/home/key", order->credentials.ssh_key, err) < 0 ||
        put(GIT_KNOWN_HOSTS, s->known_hosts, err) < 0)
        return err->code;
    setenv("HOME", "/home", 1);
    setenv("PATH", "/usr/local/bin:/usr/bin:/bin", 1);
    setenv("TMPDIR", GIT_WORK, 1);
    setenv("GIT_TERMINAL_PROMPT", "0", 1);
    return 0;
}

/* --- the stage -------------------------------------------------------------------------------- */

[[noreturn]] static void run_stage(const struct git_order *order, uid_t user, git_stage_cb stage,
                                   int answer_fd)
{
    const struct sandbox_limits limits = {
        .cpu_s = CPU_S, .data_bytes = MEMORY_BYTES, .processes = PROCESSES_MAX};
    struct git_answer answer = {0};
    struct buf encoded = BUF_INIT;
    struct err err;
    if (become(user, SANDBOX_CALLS_EXEC | SANDBOX_CALLS_SIGNALS, &limits, &err) < 0 ||
        make_home(order, &err) < 0)
        answer.outcome.error = err.msg;
    else
        stage(order, &answer);
    record_encode(&git_answer_type, &answer, &encoded);
    _exit(fd_write_all(answer_fd, encoded.data, encoded.len) < 0);
}

/* A process that has unshared its PID namespace cannot start threads, so a child does that. */
[[noreturn]] static void run_as_process_1(const struct git_order *order, uid_t user,
                                          git_stage_cb stage, int answer_fd)
{
    git_sandbox_follow_parent();
    const pid_t pid = unshare(CLONE_NEWPID) < 0 ? -1 : fork();
    if (pid == 0)
        run_stage(order, user, stage, answer_fd);
    _exit(pid < 0 || waitpid(pid, NULL, 0) < 0 ? errno : 0);
}

static int read_answer(int fd, struct git_answer *ret, struct err *err)
{
    off_t len = lseek(fd, 0, SEEK_END);
    if (len <= 0 || len > 2L * GIT_LISTING_MAX)
        return err_set(err, ERR_FAILED, "git was killed; it may have run out of memory");
    cleanup_free char *data = mem_alloc((size_t)len, 1);
    if (pread(fd, data, (size_t)len, 0) != len)
        return err_errno(err, errno, "read git's result");
    return record_decode(&git_answer_type, data, (size_t)len, true, ret, err);
}

int git_sandbox_run(const struct git_order *order, git_stage_cb stage, struct git_answer *ret,
                    struct err *err)
{
    cleanup_close int answer_fd = memfd_create("answer", MFD_CLOEXEC);
    const uid_t user = git_sandbox_user();
    int status = 0;
    umask(022);
    if (enter_root(order, user, err) < 0)
        return err->code;
    const pid_t pid = answer_fd < 0 ? -1 : fork();
    if (pid == 0)
        run_as_process_1(order, user, stage, answer_fd);
    if (pid < 0 || waitpid(pid, &status, 0) < 0)
        return err_errno(err, errno, "run git");
    if (WIFEXITED(status) && WEXITSTATUS(status) != 0)
        return err_errno(err, WEXITSTATUS(status), "create a PID namespace for git");
    return read_answer(answer_fd, ret, err);
}

/* The checkout belongs to root, because deploys record the owners of files. So a child stays root
 * to delete it. It reads no data, and does its work when this end of their pipe is closed. */
static int cleaner_fd = -1;
static pid_t cleaner_pid;

[[noreturn]] static void run_cleaner(int fd)
{
    char byte;
    git_sandbox_follow_parent();
    DIR *top = TEMP_FAILURE_RETRY(read(fd, &byte, 1)) == 0 ? opendir("/") : NULL;
    for (const struct dirent *e; top && (e = readdir(top));)
        if (!str_equal(e->d_name, ".") && !str_equal(e->d_name, ".."))
            file_remove_at(dirfd(top), e->d_name, NULL);
    _exit(0);
}

static int start_cleaner(struct err *err)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) < 0)
        return err_errno(err, errno, "create pipe");
    cleanup_close int theirs = ends[0], ours = ends[1];
    cleaner_pid = fork();
    if (cleaner_pid < 0)
        return err_errno(err, errno, "start a process");
    if (cleaner_pid == 0) {
        close(ours);
        run_cleaner(theirs);
    }
    cleaner_fd = steal_fd(&ours);
    return 0;
}

void git_sandbox_empty(void)
{
    if (cleaner_fd < 0)
        return;
    close(steal_fd(&cleaner_fd));
    TEMP_FAILURE_RETRY(waitpid(cleaner_pid, NULL, 0));
}

int git_sandbox_lock(struct err *err)
{
    if (chroot(GIT_WORK) < 0 || chdir("/") < 0)
        return err_errno(err, errno, "enter the checkout");
    if (mkdir(GIT_GENERATED, 0755) < 0 || lchown(GIT_GENERATED, SANDBOX_NOBODY, SANDBOX_NOBODY) < 0)
        return err_errno(err, errno, "create a directory beside the checkout");
    clearenv();
    if (start_cleaner(err) < 0)
        return err->code;
    return become(SANDBOX_NOBODY, 0, &(struct sandbox_limits){.cpu_s = CPU_S}, err);
}
