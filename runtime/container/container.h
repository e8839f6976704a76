/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container - one isolated program: its files, its runs, its end.
 *
 * A container is made once and may run many times. Its writable layer lives until it is removed;
 * each run has a number, a process, a shim and a log file of its own.
 *
 *     create → start(1) → RUNNING → EXITED → start(2) → … → remove
 *
 * The shim (runtime/shim/) owns a run's stdio, log and exit status and outlives this process.
 * Whether it lives is told by a lock it holds and the machine's boot id, never by a pid. So
 * container_state() is true after any crash of the daemon: a run that ended meanwhile has its exit
 * file, one whose shim was killed is SHIM_LOST (its processes are killed then, through the cgroup).
 */
#ifndef WHERRY_RUNTIME_CONTAINER_CONTAINER_H
#define WHERRY_RUNTIME_CONTAINER_CONTAINER_H

#include "runtime/bundle/container_spec.h"

#include <sys/types.h>

struct buf;
struct err;
struct runtime;

enum container_status {
    CONTAINER_CREATED, /* never ran since this machine booted */
    CONTAINER_RUNNING,
    CONTAINER_EXITED,    /* exit_code is true */
    CONTAINER_SHIM_LOST, /* its shim was killed or the machine rebooted under it; no exit code */
};

struct container_state {
    enum container_status status;
    bool rebooted;       /* SHIM_LOST: with its machine's boot. EXITED: at its shutdown */
    int64_t run;         /* of the latest start, 0: none */
    int64_t stop_due_ms; /* running: it had its stop signal, and is killed then (boot time) */
    pid_t pid;           /* of its first process, when running */
    bool paused;         /* running, and frozen (freeze.h) */
    bool asleep;         /* running, and frozen because it is idle (sleep.h); then not paused */
    int exit_code;       /* 0..255; 128 + signal */
    bool oom_killed;
    int64_t oom_kills;   /* processes of this run that the kernel ended for want of memory */
    int64_t started_ms;  /* wall clock, 0: unknown */
    int64_t finished_ms; /* likewise */
    /* Of a container with steps (step.h): */
    int64_t step;       /* the one that all of the above is about; 0: its own program */
    int64_t steps_done; /* those up to this one need not run again before the next boot */
    bool past_steps;    /* its own program has been started, also in an earlier boot */
};

/* Make the container's folders, durably. ERR_EXISTS if the id is taken, ERR_NOTFOUND if the image
 * is not here, ERR_INVALID with the field's name for what cannot be honoured. */
int container_create(struct runtime *rt, const struct container_spec *spec, struct err *err);

/* True when container @id is here and cannot start for what a power cut did to its own files: it
 * can only be removed. */
bool container_is_damaged(struct runtime *rt, const char *id);

/* Mount its root, write the bundle, start the shim and with it run number @run (greater than any
 * before, or that of a stopped sleeper). Returns once the program was executed; ERR_FAILED has the
 * OCI runtime's own words when it was not ("exec: \"foo\": not found"). */
int container_start(struct runtime *rt, const char *id, int64_t run, struct err *err);

/* Its run is killed by its shim at @boot_ms (CLOCK_BOOTTIME), whatever becomes of this program,
 * unless that is put off by another call before. To be set before the start; 0: none. A small file
 * in the run folder is written. Any thread. */
int container_set_deadline(struct runtime *rt, const char *id, int64_t boot_ms, struct err *err);

/* Send @signal (0: its stop signal) to its first process. ERR_NOTFOUND when it does not run. One
 * that is paused goes on when it is to end (0, SIGTERM, SIGKILL); any other signal waits there. */
int container_signal(struct runtime *rt, const char *id, int signal, struct err *err);

/* What becomes of a stop signal. */
struct container_stop {
    char signal[16]; /* "SIGTERM"; "" is not known */
    bool unheard;    /* its first process has no handler, so the kernel gives it no such signal */
};

/* Send its stop signal to a container that is to be killed at @due_ms (boot time), and note that:
 * as long as the run lasts its state has it. ERR_NOTFOUND when it does not run. */
int container_stop(struct runtime *rt, const char *id, int64_t due_ms, struct container_stop *ret,
                   struct err *err);

/* SIGKILL everything in its cgroup, paused or not, and wait up to 10 s for the end. Fine when it
 * does not run. */
int container_kill(struct runtime *rt, const char *id, struct err *err);

/* How it is, now. */
int container_state(struct runtime *rt, const char *id, struct container_state *ret_state,
                    struct err *err);

/* The path of file @name among the durable files of container @id, which are removed with it. The
 * caller frees it. */
char *container_file_path(const struct runtime *rt, const char *id, const char *name);

/* Ids of all containers on this machine, in order; free with image_strings_free(). */
int container_list(struct runtime *rt, char ***ret_ids, struct err *err);

enum {
    CONTAINER_EXEC_OUTPUT_MAX = 4096,
};

/* Run @argv inside a running container and wait at most @timeout_ms. Its output (both streams, up
 * to CONTAINER_EXEC_OUTPUT_MAX bytes) is appended to @output. ERR_TIMEOUT kills it. */
int container_exec(struct runtime *rt, const char *id, const char *const *argv, int64_t timeout_ms,
                   struct buf *output, int *ret_exit_code, struct err *err);

/* The same with the container's user and groups. container_exec() leaves those to the OCI runtime,
 * and crun 1.8 chooses root. */
int container_exec_as_user(struct runtime *rt, const char *id, const char *const *argv,
                           int64_t timeout_ms, struct buf *output, int *ret_exit_code,
                           struct err *err);

/* Kill it if it runs, unmount, delete its cgroups, logs and files. Fine when it does not exist. */
int container_remove(struct runtime *rt, const char *id, struct err *err);

/* A folder in which a file named ID changes whenever a run of container ID ends: to be watched with
 * inotify so that an end is noticed at once. A killed shim cannot write there: look at the states
 * every few seconds too. Borrowed. */
const char *container_exits_dir(const struct runtime *rt);

#endif
