/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/common/confine.h"

#include "base/base.h"
#include "base/os/user_namespace.h"
#include "base/sandbox/sandbox.h"

#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    FIRST_FREE_FD = 4, /* 0 answers, 1 report, 2 stderr, 3 input */
    OPEN_FILES_MAX = 1024,
};

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define MEMORY_MAX 0 /* shadows take terabytes */
#else
#define MEMORY_MAX (1LL << 30)
#endif

static pid_t confined_child;

static void on_terminate(int signal_number)
{
    (void)signal_number;
    kill(confined_child, SIGKILL);
}

/* Wait for the confined child and end as it did; SIGTERM ends it. */
static _Noreturn void end_like(pid_t child)
{
    int status;
    if (chdir("/") < 0) /* keep no mount of the old root busy */
        _exit(1);
    confined_child = child;
    signal(SIGTERM, on_terminate);
    while (waitpid(child, &status, 0) < 0) {
        if (errno != EINTR)
            _exit(1);
    }
    if (WIFSIGNALED(status)) {
        signal(WTERMSIG(status), SIG_DFL);
        kill(getpid(), WTERMSIG(status));
    }
    _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 1);
}

static int follow_parent(struct err *err)
{
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0)
        return err_errno(err, errno, "set the parent death signal for wherry-image");
    return 0;
}

static int become_process_1(struct err *err)
{
    pid_t child = unshare(CLONE_NEWPID) < 0 ? -1 : fork();
    if (child < 0)
        return err_errno(err, errno, "fork wherry-image into a PID namespace");
    if (child > 0)
        end_like(child);
    return follow_parent(err);
}

static int change_root(const struct confine *c, struct err *err)
{
    cleanup_sandbox struct sandbox box;
    if (c->folder && !c->network)
        sandbox_init_in(&box, "wherry-image", c->folder, SANDBOX_WRITE);
    else
        sandbox_init(&box, "wherry-image");
    if (c->network)
        sandbox_add_internet(&box, NULL);
    if (c->network && c->folder)
        sandbox_mount(&box, c->folder, "/ingest", c->read_only ? SANDBOX_READ : SANDBOX_WRITE);
    box.offline = !c->network;
    return sandbox_enter(&box, err);
}

int confine_enter(const struct confine *c, struct err *err)
{
    /* A limit of 0 would be none. */
    const struct sandbox_limits limits = {.file_bytes = c->max_file_bytes ?: 1,
                                          .address_bytes = MEMORY_MAX,
                                          .open_files = OPEN_FILES_MAX};
    const struct sandbox_rights rights = {.capabilities = c->capabilities,
                                          .calls = c->network ? SANDBOX_CALLS_INTERNET : 0};
    if (close_range(FIRST_FREE_FD + c->keep_fds, ~0U, 0) < 0)
        return err_errno(err, errno, "close files");
    user_namespace_ids(); /* while /proc is there */
    int rv;
    if ((rv = follow_parent(err)) < 0 || (rv = become_process_1(err)) < 0 ||
        (rv = change_root(c, err)) < 0 || (rv = sandbox_set_limits(&limits, err)) < 0)
        return rv;
    signal(SIGXFSZ, SIG_IGN);
    signal(SIGPIPE, SIG_IGN);
    umask(0);
    return sandbox_drop_rights(&rights, err);
}
