/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/dump.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/task/secret_mask.h"
#include "runtime/container/exec/attach.h"
#include "runtime/container/exec/exec.h"
#include "runtime/container/lifecycle/idle_sleep.h"
#include "runtime/volume/volume_capture.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

enum {
    POLL_MS = 200,
    ROOM_CHECK_BYTES = 1 << 20,
    STDERR_BYTES = 150,
    STREAM_STDOUT = 1,
};

/* --- the command ------------------------------------------------------------------------------ */

/* Debian 12's dash has no pipefail. The script is $1. */
#define WITH_PIPEFAIL                                                                              \
    "if (set -o pipefail) 2>/dev/null; then set -e -o pipefail; eval \"$1\"; exit; fi; "

static const char without_pipe[] = WITH_PIPEFAIL "set -e; eval \"$1\"";
static const char with_pipe[] = WITH_PIPEFAIL
    "if command -v bash >/dev/null; then exec bash -e -o pipefail -c \"$1\"; fi; "
    "echo 'this image has no shell that detects a failure in a pipe: remove the pipe (backups are "
    "compressed anyway)' >&2; exit 2";

static bool is_shell(const char *program)
{
    const char *slash = strrchr(program, '/');
    const char *name = slash ? slash + 1 : program;
    return str_equal(name, "sh") || str_equal(name, "bash") || str_equal(name, "ash") ||
           str_equal(name, "dash");
}

static bool has_pipe(const char *script)
{
    char quote = '\0';
    for (const char *c = script; *c; c++) {
        if ((*c == '\\' && quote != '\'' && c[1]) || (*c == '|' && c[1] == '|'))
            c++;
        else if (!quote && (*c == '\'' || *c == '"'))
            quote = *c;
        else if (*c == quote)
            quote = '\0';
        else if (!quote && *c == '|')
            return true;
    }
    return false;
}

const char **dump_arguments(char *const *command, size_t n)
{
    const char **argv = mem_alloc(n + 3, sizeof(*argv));
    for (size_t i = 0; i < n; i++)
        argv[i] = str_or_empty(command[i]);
    if (n == 3 && is_shell(argv[0]) && str_equal(argv[1], "-c")) {
        argv[4] = argv[2];
        argv[3] = argv[0];
        argv[2] = has_pipe(argv[4]) ? with_pipe : without_pipe;
    }
    return argv;
}

/* --- its output ------------------------------------------------------------------------------- */

struct output {
    const struct dump *dump;
    int shim;
    int file;
    char *dir;
    struct shim_frames frames;
    int64_t check_bytes; /* the free space is checked when the file has this size */
    int64_t written_ms;
    uint64_t unacknowledged; /* an offset; 0: none */
    struct secret_line line; /* of stderr */
    struct buf complaint;    /* the end of its earlier lines, masked and on one line */
};

static int write_piece(struct output *o, const unsigned char *piece, size_t len, struct err *err)
{
    if (o->dump->max_bytes > 0 && *o->dump->bytes + (int64_t)len > o->dump->max_bytes)
        return err_set(err, ERR_NOSPACE,
                       "its output is more than twice its stack's disk quota: raise the quota");
    if (*o->dump->bytes >= o->check_bytes) {
        o->check_bytes += ROOM_CHECK_BYTES;
        if (volume_capture_room(o->dir, o->dump->reserve_bytes) < ROOM_CHECK_BYTES)
            return err_set(err, ERR_NOSPACE,
                           "its output would fill this node's disk (%" PRId64
                           " MiB written so far): free some space",
                           *o->dump->bytes >> 20);
    }
    int rv = fd_write_all(o->file, piece, len);
    if (rv < 0)
        return err_errno(err, -rv, "write %s", o->dump->path);
    *o->dump->bytes += (int64_t)len;
    o->written_ms = clock_boot_ms();
    return 0;
}

static void note_line(struct output *o)
{
    cleanup_free char *text = secret_mask_line(o->dump->mask, &o->line);
    buf_printf(&o->complaint, "%s ", text);
    if (o->complaint.len > STDERR_BYTES)
        buf_consume(&o->complaint, o->complaint.len - STDERR_BYTES);
}

static int take_output(struct output *o, struct shim_message *m, struct err *err)
{
    const unsigned char *piece;
    size_t len;
    int stream;
    o->unacknowledged = m->offset + m->len;
    while ((stream = shim_frames_next(&o->frames, &m->data, &m->len, &piece, &len)) > 0) {
        if (stream == STREAM_STDOUT && write_piece(o, piece, len, err) < 0)
            return err->code;
        while (stream != STREAM_STDOUT && secret_line_take(&o->line, &piece, &len))
            note_line(o);
    }
    return stream < 0
               ? err_set(err, ERR_CORRUPT, "its output was garbled on the way from the container")
               : 0;
}

static int check_time(const struct output *o, int64_t started_ms, struct err *err)
{
    const struct dump *dump = o->dump;
    if (*dump->cancel)
        return err_set(err, ERR_CANCELED, "canceled");
    if (clock_boot_ms() - started_ms > dump->deadline_ms)
        return err_set(err, ERR_TIMEOUT, "it did not finish within %" PRId64 " minutes",
                       dump->deadline_ms / 60000);
    if (clock_boot_ms() - o->written_ms > dump->silence_ms)
        return err_set(err, ERR_TIMEOUT, "it wrote nothing for %" PRId64 " minutes",
                       dump->silence_ms / 60000);
    return 0;
}

static int follow(struct output *o, struct err *err)
{
    unsigned char packet[SHIM_MESSAGE_MAX + 1];
    int64_t started_ms = o->written_ms = clock_boot_ms();
    while (check_time(o, started_ms, err) == 0) {
        struct shim_message m, ack = {.kind = SHIM_ACK, .offset = o->unacknowledged};
        if (o->unacknowledged && attach_send(o->shim, &ack) != 1)
            o->unacknowledged = 0;
        int rv = attach_receive(o->shim, packet, &m);
        if (rv < 0)
            return err_set(err, ERR_FAILED, "it was killed");
        if (rv == 0) {
            struct pollfd fd = {.fd = o->shim,
                                .events = POLLIN | (o->unacknowledged ? POLLOUT : 0)};
            poll(&fd, 1, POLL_MS);
        } else if (m.kind == SHIM_OUTPUT && take_output(o, &m, err) < 0) {
            break;
        } else if (m.kind == SHIM_EXITED && m.code != 0) {
            return err_set(err, ERR_FAILED, "it exited with code %d", m.code);
        } else if (m.kind == SHIM_EXITED) {
            return *o->dump->bytes > 0 ? 0 : err_set(err, ERR_FAILED, "it wrote nothing to stdout");
        }
    }
    return err->code;
}

static int run(struct output *o, struct err *err)
{
    const struct dump *dump = o->dump;
    cleanup_free const char **argv = dump_arguments(dump->command, dump->command_n);
    char name[EXEC_NAME_LEN + 1];
    exec_name_new(name);
    cleanup_close int file = open(dump->path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (file < 0)
        return err_errno(err, errno, "create %s", dump->path);
    o->file = file;
    if (idle_sleep_use(dump->rt, dump->container, err) < 0 ||
        exec_start(dump->rt, dump->container, name, &(struct exec_spec){.argv = argv}, err) < 0 ||
        exec_attach(dump->rt, dump->container, name, 0, &o->shim, err) < 0)
        return err->code;
    int rv = follow(o, err);
    attach_send(o->shim, &(struct shim_message){.kind = SHIM_END});
    close(o->shim);
    return rv;
}

int dump_run(const struct dump *dump, struct err *err)
{
    cleanup_free char *dir = str_copy(dump->path);
    char *slash = strrchr(dir, '/');
    check(slash);
    *slash = '\0';
    struct output o = {.dump = dump, .dir = dir};
    struct err why;
    *dump->bytes = 0;
    int rv = run(&o, &why);
    if (!o.line.is_complete)
        note_line(&o);
    while (o.complaint.len > 0 && o.complaint.data[o.complaint.len - 1] == ' ')
        o.complaint.data[--o.complaint.len] = '\0';
    if (rv == ERR_CANCELED)
        *err = why;
    else if (rv < 0)
        err_set_reason(err, rv, REASON_DUMP_FAILED, NULL, "the dump command failed: %s%s%s",
                       why.msg, o.complaint.len > 0 ? ": " : "", str_or_empty(o.complaint.data));
    buf_release(&o.complaint);
    if (rv < 0)
        unlink(dump->path);
    return rv;
}
