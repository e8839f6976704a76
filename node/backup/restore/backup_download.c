/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/restore/backup_download.h"

#include "base/base.h"
#include "base/digest.h"
#include "node/cluster/call/call.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/task/daemon_state_for_tasks.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>
#include <utlist.h>

enum {
    DOWNLOADS_MAX = 4,
    ID_BYTES = 16,
    PIECE_BYTES = 1 << 20,
    WAIT_MS = 5000,  /* for data, until a call gets an empty piece */
    IDLE_MS = 60000, /* without a call */
};

struct backup_download {
    struct backup_download *next;
    struct daemon *daemon;
    char id[2 * ID_BYTES + 1];
    struct backup_search search;
    char *entry;
    int read_fd, write_fd;
    struct controller *controller;
    bool written;
    struct err err; /* the job's until @written */
    struct api_call *call;
    struct buf piece; /* the last one that was sent */
    int64_t piece_offset;
};

static void release(void *self)
{
    struct backup_download *dl = self;
    backup_search_release(&dl->search);
    buf_release(&dl->piece);
    free(dl->entry);
    free(dl);
}

static void give_up(void *self)
{
    struct backup_download *dl = self;
    if (dl->call)
        api_fail_with(steal(&dl->call), ERR_CANCELED, "the download was canceled");
    LL_DELETE(dl->daemon->task->downloads, dl);
    atomic_store(&dl->search.repository->cancel, true);
    controller_end(dl->controller);
    close(dl->read_fd);
}

/* --- pieces ----------------------------------------------------------------------------------- */

static void answer(struct backup_download *dl, bool end)
{
    const struct backup_piece_reply reply = {
        .data = {(unsigned char *)dl->piece.data, dl->piece.len}, .end = end};
    controller_unwatch_fd(dl->controller, dl->read_fd);
    controller_rest(dl->controller);
    controller_wake_in(dl->controller, IDLE_MS);
    if (end && dl->err.code != 0)
        api_fail(steal(&dl->call), &dl->err);
    else
        api_reply(steal(&dl->call), &reply);
    if (end)
        give_up(dl);
}

static void step(void *self)
{
    struct backup_download *dl = self;
    if (dl->call)
        answer(dl, false);
    else
        give_up(dl);
}

/* The write end is closed only once the job's result is known. */
static void on_readable(void *arg)
{
    struct backup_download *dl = arg;
    const ssize_t n = read(dl->read_fd, buf_reserve(&dl->piece, PIECE_BYTES), PIECE_BYTES);
    if (n < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (n < 0 || (n == 0 && !dl->written)) {
        give_up(dl);
        return;
    }
    dl->piece.len = (size_t)n;
    dl->piece.data[n] = '\0';
    answer(dl, n == 0);
}

void backup_download_read(struct api_call *c, const struct backup_piece_request *request)
{
    struct backup_download *dl = c->daemon->task->downloads;
    while (dl && !str_equal(dl->id, request->id))
        dl = dl->next;
    if (!dl) {
        api_fail_with(c, ERR_NOTFOUND, "the download was interrupted: start it again");
    } else if (request->close) {
        give_up(dl);
        api_reply(c, &(struct backup_piece_reply){0});
    } else if (dl->call || (request->offset != dl->piece_offset &&
                            request->offset != dl->piece_offset + (int64_t)dl->piece.len)) {
        api_fail_with(c, dl->call ? ERR_BUSY : ERR_INVALID,
                      "a download has to be read in order, one piece at a time");
    } else if (request->offset == dl->piece_offset && dl->piece.len > 0) {
        dl->call = c;
        answer(dl, false);
    } else {
        dl->call = c;
        dl->piece_offset = request->offset;
        buf_reset(&dl->piece);
        controller_watch_fd(dl->controller, dl->read_fd, on_readable, dl);
        controller_wake_in(dl->controller, WAIT_MS);
    }
}

/* --- the job ---------------------------------------------------------------------------------- */

static void work_dump(void *arg)
{
    struct backup_download *dl = arg;
    restic_dump(&dl->search.repository->restic, dl->search.found, dl->entry, dl->write_fd,
                &dl->err);
}

static void done_dump(void *arg)
{
    struct backup_download *dl = arg;
    dl->written = true;
    close(dl->write_fd);
}

static const struct controller_ops ops = {
    .step = step,
    .stop = give_up,
    .release = release,
};

int backup_download_start(struct daemon *d, struct backup_search *search, const char *entry,
                          char **ret_id, struct err *err)
{
    unsigned char random[ID_BYTES];
    struct backup_download *dl;
    int fds[2], running;
    LL_COUNT(d->task->downloads, dl, running);
    if (d->stopping || running >= DOWNLOADS_MAX)
        return err_set(err, ERR_BUSY, "%s cannot start another download now: try again in a minute",
                       d->name);
    if (pipe2(fds, O_CLOEXEC) < 0)
        return err_errno(err, errno, "create a pipe");
    fcntl(fds[0], F_SETPIPE_SZ, PIECE_BYTES); /* a piece is what the pipe holds */
    dl = mem_alloc(1, sizeof(*dl));
    *dl = (struct backup_download){.daemon = d,
                                   .search = *search,
                                   .entry = str_copy(entry),
                                   .read_fd = fds[0],
                                   .write_fd = fds[1]};
    *search = (struct backup_search){0};
    random_bytes(random, sizeof(random));
    hex_encode(random, sizeof(random), dl->id);
    dl->controller = controller_new(d, &ops, dl);
    controller_wake_in(dl->controller, IDLE_MS);
    LL_APPEND(d->task->downloads, dl);
    controller_job(dl->controller, POOL_OFFSITE, work_dump, done_dump, dl);
    *ret_id = str_copy(dl->id);
    return 0;
}
