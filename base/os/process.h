/* SPDX-License-Identifier: Apache-2.0 */
/*
 * process - start a child process, exchange data with it and wait for it. Blocking; any thread.
 *
 * By default the child is isolated, as a daemon needs it: it gets a session of its own, default
 * signal handling, and only the descriptors that are named. A foreground child is started as a
 * shell would start it: it shares the caller's terminal, ignored signals and inherited descriptors.
 */
#ifndef WHERRY_BASE_OS_PROCESS_H
#define WHERRY_BASE_OS_PROCESS_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct buf;
struct err;

enum {
    PROCESS_FDS_MAX = 16,
    /* In place of a descriptor in process.stdio: */
    PROCESS_NULL = -1,    /* /dev/null */
    PROCESS_INHERIT = -2, /* the caller's own stream */
};

struct process {
    const char *const *argv;
    const char *program;            /* NULL: argv[0]. A name without a slash is looked up in PATH */
    const char *const *environment; /* NULL: the caller's */
    const int *stdio;               /* stdin, stdout and stderr; NULL: all are /dev/null */
    bool foreground;
    bool normal_priority; /* do not pass on a raised priority of the calling thread */
    const char *hide;     /* mount point it must not see, NULL: none */
    const int *keep_fds;  /* become descriptors 3, 4, … of the program */
    size_t keep_n;
    const int *join_fds; /* cgroup.procs files, open for writing, whose groups it enters */
    size_t join_n;
};

/* When to stop waiting. The child is then sent SIGKILL (a canceled foreground child: SIGTERM) and
 * reaped. */
struct process_limits {
    int64_t timeout_ms;        /* 0: no limit */
    const atomic_bool *cancel; /* may be NULL */
    bool kill_group;           /* signal its whole process group; not for a foreground child */
};

/* The streams to connect to buffers. One that is NULL stays as process.stdio says. */
struct process_io {
    const struct buf *input;
    struct buf *out;
    struct buf *errors;   /* the same as @out merges the two streams, in order */
    size_t max_bytes;     /* appended to each buffer; the rest is read and dropped */
    bool close_when_full; /* close a stream at @max_bytes instead, so that the child gets SIGPIPE */
    /* If set, this is called with @arg whenever a separate @errors has grown, and must empty it.
     * @max_bytes then does not limit that stream. */
    void (*on_errors)(void *arg, struct buf *errors);
    void *arg;
};

/* Start @p. With @detached it is no child of this process (nobody waits for it) and 0 is returned;
 * else its pid. A negative code when it could not be started: ERR_NOTFOUND for a missing program.
 */
pid_t process_start(const struct process *p, int detached, struct err *err);

/* Wait for @pid, which was started from @p. Returns its exit status as a shell reports it (128 + N
 * for signal N), or ERR_TIMEOUT or ERR_CANCELED. */
int process_wait(const struct process *p, pid_t pid, const struct process_limits *limits,
                 struct err *err);

/* Start @p, feed it, collect its output and wait for it. Returns as process_wait(), or the error of
 * process_start(). It returns when the child exits, even if a grandchild keeps a stream open. */
int process_communicate(const struct process *p, const struct process_io *io,
                        const struct process_limits *limits, struct err *err);

/* The common case of process_communicate(): an isolated child whose stdout and stderr both go to
 * @out, @max bytes at most. Returns 0 and sets *@ret_code to the exit status, or a negative code.
 */
int process_run(const char *const *argv, const char *hide, int64_t timeout_ms, size_t max,
                struct buf *out, int *ret_code, struct err *err);

#endif
