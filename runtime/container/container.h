/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container - create, start, stop and remove containers on this machine.
 *
 * A container is made once and may run many times. Its writable layer lives until it is removed;
 * each run has a number, a process, a shim and a log file of its own.
 *
 *     create → start(1) → RUNNING → EXITED → start(2) → … → remove
 *
 * The shim (runtime/shim/) owns a run's stdio, log and exit status and outlives this process. A
 * lock that it holds and the machine's boot ID show whether it is alive; its pid is never used for
 * that. So container_state() is correct after any crash of the daemon. A run that ended meanwhile
 * has an exit file. A run whose shim was killed is SHIM_LOST, and its processes are then killed
 * through the cgroup.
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
    CONTAINER_EXITED,    /* exit_code is valid */
    CONTAINER_SHIM_LOST, /* its shim was killed or the machine rebooted under it; no exit code */
};

struct container_state {
    enum container_status status;
    bool rebooted;       /* SHIM_LOST: lost in a reboot. EXITED: stopped by a shutdown */
    int64_t run;         /* of the latest start, 0: none */
    int64_t stop_due_ms; /* running, after its stop signal: when it is killed (boot time) */
    pid_t pid;           /* of its first process, when running */
    bool paused;         /* running, and frozen (freeze.h) */
    bool asleep;         /* running, and frozen because it is idle (sleep.h); then not paused */
    int64_t held_for;    /* paused or ended: the move that holds it (live_checkpoint.h), or 0 */
    int exit_code;       /* 0..255; 128 + signal */
    bool oom_killed;
    int64_t oom_kills;   /* processes of this run that the kernel killed for lack of memory */
    int64_t started_ms;  /* wall clock, 0: unknown */
    int64_t finished_ms; /* likewise */
    /* For a container with init containers ("steps", init_step.h): */
    int64_t step;       /* the step that the fields above describe; 0: the main program */
    int64_t steps_done; /* those up to this one need not run again before the next boot */
    bool past_steps;    /* its own program has been started, also in an earlier boot */
};

/* Make the container's folders, durably. ERR_EXISTS if the id is taken, ERR_NOTFOUND if the image
 * is not here, ERR_INVALID with the field's name for what cannot be honoured. */
int container_create(struct runtime *rt, const struct container_spec *spec, struct err *err);

/* True when container @id exists but cannot start, because a power cut damaged its files. It can
 * only be removed. */
bool container_is_damaged(struct runtime *rt, const char *id);

/* Mount the root, write the bundle, and start the shim for run number @run. @run must be greater
 * than any earlier one, unless it resumes a container that was stopped as idle (sleep.h). Returns
 * once the program has been executed. If that fails, ERR_FAILED has the OCI runtime's message
 * ("exec: \"foo\": not found"). */
int container_start(struct runtime *rt, const char *id, int64_t run, struct err *err);

/* Like container_start(), but continue the processes of the checkpoint that the container has
 * received (live_checkpoint.h). The checkpoint is deleted, whatever the result. After a failure,
 * no process of the container is left. */
int container_restore(struct runtime *rt, const char *id, int64_t run, struct err *err);

/* Have the shim kill the run at @boot_ms (CLOCK_BOOTTIME), even if this process dies. A later call
 * can postpone the deadline; 0 means none. Set it before the start. This writes a small file in the
 * run directory. Any thread. */
int container_set_deadline(struct runtime *rt, const char *id, int64_t boot_ms, struct err *err);

/* Send @signal (0: its stop signal) to its first process. ERR_NOTFOUND when it does not run. A
 * paused container is resumed for 0, SIGTERM and SIGKILL; any other signal stays pending. One that
 * a move holds is killed by those three. */
int container_signal(struct runtime *rt, const char *id, int signal, struct err *err);

/* The result of sending a stop signal. */
struct container_stop {
    char signal[16]; /* "SIGTERM"; "" is not known */
    bool unheard;    /* its first process has no handler, so the kernel drops the signal */
};

/* Send the stop signal, and record that the container is to be killed at @due_ms (boot time). Its
 * state shows that as stop_due_ms until the run ends. ERR_NOTFOUND when it does not run. */
int container_stop(struct runtime *rt, const char *id, int64_t due_ms, struct container_stop *ret,
                   struct err *err);

/* SIGKILL everything in its cgroup, paused or not, and wait up to 10 s for the end. Fine when it
 * does not run. */
int container_kill(struct runtime *rt, const char *id, struct err *err);

/* Read the container's current state. */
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

/* The directory in which a file named ID changes whenever a run of container ID ends. Watch it with
 * inotify to notice exits at once. A killed shim cannot write there, so also poll the states every
 * few seconds. Borrowed. */
const char *container_exits_dir(const struct runtime *rt);

#endif
