/* SPDX-License-Identifier: Apache-2.0 */
/*
 * command - a connection to a shim (the process that supervises a container or a command),
 * to run a new command or to attach to a container.
 *
 *     command_exec(&c, ...) or command_attach(&c, ...)
 *     poll(command_poll(&c, true)); command_receive(&c, on_output, arg); command_send(&c); ...
 *     command_release(&c)
 *
 * Nothing is lost in either direction: the process blocks if the caller does not receive its
 * output. A command does not outlive this connection, so it also ends when wherry-cri is killed.
 * The exception is gVisor's runsc, which passes no signals to a command without a terminal. One
 * thread at a time.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_COMMAND_H
#define WHERRY_RUNTIME_CRI_STREAM_COMMAND_H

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

/* The connection, and the process at its other end: a new command, or the container's first
 * process. */
struct command {
    enum command_state state;
    int exit_code;
    bool welcome;   /* the shim has accepted this connection */
    bool has_input; /* the shim reported that the process's stdin is open */

    /* The caller sets the fields from @input to @columns, and may do so before the start.
     * command_send() clears what it has sent. */
    struct buf input;
    bool close_input; /* close stdin once all of @input has been sent */
    bool resize;      /* resize the terminal to @rows and @columns */
    uint16_t rows, columns;

    int fd;
    char name[EXEC_NAME_LEN + 1]; /* the name of the exec; "" when attached to the container */
    struct shim_frames frames;
    /* offsets in the output: received from the shim, and acknowledged to it */
    uint64_t received, acknowledged;
    uint64_t taken;       /* bytes of input that the shim has confirmed */
    size_t confirmed;     /* confirmed bytes that are still at the start of @input */
    bool input_under_way; /* input was sent, and the shim has not confirmed it yet */
    bool blocked;         /* the socket was full at the last command_send() */
};

/* Receive @len bytes of output. @stream is 1 for stdout and 2 for stderr. */
typedef void command_output_cb(void *arg, int stream, const unsigned char *data, size_t len);

/* Start the command @spec in the container whose ID in Wherry's runtime is @id. @command must be in
 * the state COMMAND_NONE, as a zeroed struct is. Blocks, and fails as exec_start() does. */
int command_exec(struct command *command, struct runtime *rt, const char *id,
                 const struct exec_spec *spec, struct err *err);

/* Attach to the first process of container @id, to receive its output from now on. @command must be
 * in the state COMMAND_NONE. Blocks. */
int command_attach(struct command *command, struct runtime *rt, const char *id, struct err *err);

/* Disconnect. A command that still runs gets SIGHUP, and SIGKILL two seconds later. */
void command_release(struct command *command);

/* Return the descriptor and the events to pass to poll(2). If @wants_output is false, the caller
 * must not call command_receive(). */
struct pollfd command_poll(const struct command *command, bool wants_output);

/* Process the messages that the shim has sent, and pass up to 64 KiB of output to @on_output. Does
 * not block. */
void command_receive(struct command *command, command_output_cb *on_output, void *arg);

/* Send pending input, terminal sizes and acknowledgments to the shim. Does not block. */
void command_send(struct command *command);

/* How many bytes of input the process has not taken yet. */
size_t command_input_pending(const struct command *command);

/* Return true if the shim has confirmed all input, and has also confirmed the end of input if
 * @close_input was set. */
bool command_input_delivered(const struct command *command);

#endif
