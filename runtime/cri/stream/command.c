/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/stream/command.h"

#include "base/base.h"
#include "runtime/container/exec/attach.h"

#include <unistd.h>

enum {
    MESSAGES_PER_CALL = 4,
    COMPACT_BYTES = 64 << 10,
};

int command_exec(struct command *command, struct runtime *rt, const char *id,
                 const struct exec_spec *spec, struct err *err)
{
    struct exec_spec tied = *spec;
    tied.tied = true;
    exec_name_new(command->name);
    int rv = exec_start(rt, id, command->name, &tied, err);
    if (rv < 0)
        return rv;
    if ((rv = exec_attach(rt, id, command->name, 0, &command->fd, err)) < 0) {
        exec_kill(rt, id, command->name);
        return rv;
    }
    command->state = COMMAND_RUNNING;
    return 0;
}

int command_attach(struct command *command, struct runtime *rt, const char *id, struct err *err)
{
    char name[EXEC_NAME_LEN + 1];
    cleanup_free char *awaits_next_run = NULL;
    cleanup_close int fd = -1;
    exec_name_new(name);
    int rv = container_attach_lossless(rt, id, name, SHIM_FROM_NOW, &fd, &awaits_next_run, err);
    if (rv < 0)
        return rv;
    if (awaits_next_run) {
        unlink(awaits_next_run);
        return err_set(err, ERR_NOTFOUND, "container %s is not running", id);
    }
    command->fd = steal_fd(&fd);
    command->state = COMMAND_RUNNING;
    return 0;
}

void command_release(struct command *command)
{
    if (command->state != COMMAND_NONE)
        close(command->fd);
    buf_release(&command->input);
    *command = (struct command){0};
}

struct pollfd command_poll(const struct command *command, bool wants_output)
{
    /* A shim that has gone would be reported again and again to a caller that cannot read yet. */
    if (command->state != COMMAND_RUNNING || !wants_output)
        return (struct pollfd){.fd = -1};
    return (struct pollfd){.fd = command->fd,
                           .events = (short)(POLLIN | (command->blocked ? POLLOUT : 0))};
}

size_t command_input_pending(const struct command *command)
{
    return command->input.len - command->confirmed;
}

bool command_input_delivered(const struct command *command)
{
    return command_input_pending(command) == 0 && !command->close_input &&
           !command->input_under_way;
}

/* --- from the shim ---------------------------------------------------------------------------- */

static bool on_taken(struct command *command, uint64_t taken)
{
    if (taken < command->taken || taken - command->taken > command_input_pending(command))
        return false;
    command->confirmed += (size_t)(taken - command->taken);
    command->taken = taken;
    command->input_under_way = false;
    if (command->confirmed == command->input.len || command->confirmed >= COMPACT_BYTES) {
        buf_consume(&command->input, command->confirmed);
        command->confirmed = 0;
    }
    return true;
}

static bool on_frames(struct command *command, struct shim_message *m, command_output_cb *on_output,
                      void *arg)
{
    if (m->offset != command->received)
        return false;
    command->received += m->len;
    const unsigned char *piece;
    size_t len;
    int stream;
    while ((stream = shim_frames_next(&command->frames, &m->data, &m->len, &piece, &len)) > 0)
        on_output(arg, stream, piece, len);
    return stream == 0;
}

static bool on_message(struct command *command, struct shim_message *m,
                       command_output_cb *on_output, void *arg)
{
    switch (m->kind) {
    case SHIM_WELCOME:
        command->welcome = true;
        command->has_input = m->flags & SHIM_HAS_INPUT;
        command->received = command->acknowledged = m->offset;
        command->taken = m->other;
        return true;
    case SHIM_OUTPUT:
        return on_frames(command, m, on_output, arg);
    case SHIM_TAKEN:
        return on_taken(command, m->offset);
    case SHIM_EXITED:
        command->state = COMMAND_EXITED;
        command->exit_code = m->code;
        return true;
    case SHIM_HELLO:
    case SHIM_INPUT:
    case SHIM_CLOSE_INPUT:
    case SHIM_RESIZE:
    case SHIM_ACK:
    case SHIM_END:
        break;
    }
    return false;
}

void command_receive(struct command *command, command_output_cb *on_output, void *arg)
{
    unsigned char packet[SHIM_MESSAGE_MAX + 1];
    for (int i = 0; i < MESSAGES_PER_CALL && command->state == COMMAND_RUNNING; i++) {
        struct shim_message m;
        int rv = attach_receive(command->fd, packet, &m);
        if (rv == 0)
            return;
        if (rv < 0 || !on_message(command, &m, on_output, arg))
            command->state = COMMAND_LOST;
    }
}

/* --- to the shim ------------------------------------------------------------------------------ */

/* A shim that is gone is left for command_receive() to find, after its last output. */
static bool tell(struct command *command, struct shim_message m)
{
    int rv = attach_send(command->fd, &m);
    command->blocked = command->blocked || rv > 0;
    return rv == 0;
}

void command_send(struct command *command)
{
    if (command->state != COMMAND_RUNNING || !command->welcome)
        return;
    command->blocked = false;
    if (*command->name && command->acknowledged != command->received &&
        tell(command, (struct shim_message){.kind = SHIM_ACK, .offset = command->received}))
        command->acknowledged = command->received;
    if (command->resize)
        command->resize = !tell(command, (struct shim_message){.kind = SHIM_RESIZE,
                                                               .rows = command->rows,
                                                               .columns = command->columns});
    if (command->input_under_way)
        return;
    size_t pending = command_input_pending(command);
    struct shim_message input = {.kind = SHIM_INPUT, .offset = command->taken};
    if (pending > 0) {
        input.data = (const unsigned char *)command->input.data + command->confirmed;
        input.len = pending < SHIM_DATA_MAX ? pending : SHIM_DATA_MAX;
        command->input_under_way = tell(command, input);
    } else if (command->close_input &&
               tell(command, (struct shim_message){.kind = SHIM_CLOSE_INPUT})) {
        /* The shim confirms empty input too, and so the message before it. */
        command->input_under_way = tell(command, input);
        command->close_input = !command->input_under_way;
    }
}
