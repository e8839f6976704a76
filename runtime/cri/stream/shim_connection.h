/* SPDX-License-Identifier: Apache-2.0 */
/*
 * shim_connection - a connection to a shim, to run a new command or to attach to a container.
 *
 *     command_exec(&c, ...) or command_attach(&c, ...)
 *     poll(command_poll(&c, true)); command_receive(&c, on_output, arg); command_send(&c); ...
 *     command_release(&c)
 *
 * Nothing is lost in either direction: a process whose output is not received has to wait. A
 * command does not outlive this connection, so it also ends when wherry-cri is killed. The
 * exception is runsc, which passes no signals to a command without a terminal. One thread at a
 * time.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_SHIM_CONNECTION_H
#define WHERRY_RUNTIME_CRI_STREAM_SHIM_CONNECTION_H

#include "base/buf.h"
#include "runtime/container/exec/exec.h"
#include "runtime/shim/message.h"

#include <poll.h>

enum command_state {
    COMMAND_NONE,
    COMMAND_RUNNING,
    COMMAND_EXITED, /* all output was received, and exit_code is set */
    COMMAND_LOST,   /* the shim is gone, or has refused us */
};

struct command {
    enum command_state state;
    int exit_code;
    bool welcome;   /* the shim has answered */
    bool has_input; /* and said that standard input is open */

    /* The caller sets these, also before the start; command_send() clears what it has sent. */
    struct buf input;
    bool close_input; /* after all of @input */
    bool resize;
    uint16_t rows, columns;

    int fd;
    char name[EXEC_NAME_LEN + 1]; /* "": attached to the container itself */
    struct shim_frames frames;
    uint64_t received, acknowledged; /* places in the output */
    uint64_t taken;                  /* bytes of input that the shim has confirmed */
    size_t confirmed;                /* those of them that are still at the start of @input */
    bool input_under_way;
    bool blocked;
};

/* @len bytes of stdout (@stream 1) or stderr (2). */
typedef void command_output_cb(void *arg, int stream, const unsigned char *data, size_t len);

/* Start @spec in container @id of the core. @command is in COMMAND_NONE, as a zeroed one is.
 * Blocks, and fails as exec_start() does. */
int command_exec(struct command *command, struct runtime *rt, const char *id,
                 const struct exec_spec *spec, struct err *err);

/* Likewise, attach to the first process of container @id, for its output from now on. */
int command_attach(struct command *command, struct runtime *rt, const char *id, struct err *err);

/* Disconnect. A command that still runs gets SIGHUP, and SIGKILL two seconds later. */
void command_release(struct command *command);

/* What to wait for. Without @wants_output, the caller must not call command_receive(). */
struct pollfd command_poll(const struct command *command, bool wants_output);

/* Take what the shim has sent, with at most 64 KiB of output. Does not block. */
void command_receive(struct command *command, command_output_cb *on_output, void *arg);

/* Send what is due. Does not block. */
void command_send(struct command *command);

/* How many bytes of input the process has not taken yet. */
size_t command_input_pending(const struct command *command);

/* True when the shim has confirmed all input, and its end if that was asked for. */
bool command_input_delivered(const struct command *command);

#endif
