/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/transfer/transfer.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "base/tree/tree_passes.h"
#include "base/tree/tree_writer.h"
#include "node/cluster/peers/exchange.h"
#include "node/storage/transfer/volume_sender.h"
#include "runtime/volume/volume_replace.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/param.h>
#include <unistd.h>

enum {
    PIECE_CALL_MS = 30000,
    ANSWER_POLL_MS = 200,
    ASK_AGAIN_MS = 20,
    UNREACHABLE_MS = 10000,
    STALLED_MS = 5 * 60 * 1000, /* the source may have much to sync or to count */
};

struct transfer {
    struct runtime *rt;
    struct exchange *exchange;
    int64_t node_id;
    struct transfer_request request;
    int fd;
    struct tree_writer *writer;
    int64_t asked, written; /* pieces */
    struct exchange_answer *answers[TRANSFER_WINDOW];
    int64_t bytes, total_bytes;
};

static void ask_piece(struct transfer *t, int64_t piece)
{
    t->request.piece = piece;
    exchange_ask(t->exchange, t->node_id, (uint64_t)piece, TRANSFER_METHOD, &transfer_request_type,
                 &t->request, PIECE_CALL_MS);
}

static bool may_ask_again(const struct err *err, int64_t waited_ms)
{
    if (err->code == ERR_UNAVAILABLE)
        return err->reason != REASON_STORAGE_MISSING && waited_ms < UNREACHABLE_MS;
    return (err->code == ERR_TIMEOUT || err->code == ERR_UNKNOWN || err->code == ERR_BUSY) &&
           waited_ms < STALLED_MS;
}

/* Wait until the next piece to be written has arrived. */
static int await_piece(struct transfer *t, const struct transfer_watch *watch, struct err *err)
{
    const int64_t began_ms = clock_boot_ms();
    while (!t->answers[t->written % TRANSFER_WINDOW]) {
        if (!watch->on_progress(watch->arg, MIN(99, t->bytes / (t->total_bytes / 100 + 1))))
            return err_set(err, ERR_CANCELED,
                           "copying the volume was canceled: the copy is no longer needed");
        struct exchange_answer *answer = exchange_next(t->exchange, ANSWER_POLL_MS);
        if (!answer)
            continue;
        const int64_t piece = (int64_t)answer->tag;
        const struct err why = answer->err;
        if (why.code == 0) {
            t->answers[piece % TRANSFER_WINDOW] = answer;
            continue;
        }
        exchange_answer_free(answer);
        if (!may_ask_again(&why, clock_boot_ms() - began_ms))
            return err_set_from(err, &why, why.code == ERR_CANCELED ? ERR_UNAVAILABLE : why.code,
                                "%s", why.msg);
        poll(NULL, 0, ASK_AGAIN_MS);
        ask_piece(t, piece);
    }
    return 0;
}

static int write_piece(struct transfer *t, bool *ret_ends_pass, struct err *err)
{
    cleanup_of(transfer_piece) struct transfer_piece piece = {0};
    struct exchange_answer *answer = steal(&t->answers[t->written % TRANSFER_WINDOW]);
    mem_reuse();
    const int rv = record_decode(&transfer_piece_type, answer->body.data, answer->body.len, false,
                                 &piece, err);
    const int64_t len = (int64_t)piece.items.len;
    exchange_answer_free(answer);
    if (rv < 0 || volume_check_room(t->rt, t->written == 0 ? piece.total_bytes : len, err) < 0)
        return err->code;
    t->written++;
    t->bytes += len;
    t->total_bytes = MAX(piece.total_bytes, 0);
    *ret_ends_pass = piece.ends_pass;
    return tree_writer_put_encoded(t->writer, piece.items.data, piece.items.len, err);
}

/* The first piece is asked for alone, so that only it can open the transfer at the source. */
static int run_pass(struct transfer *t, const struct transfer_watch *watch, struct err *err)
{
    t->request.pass++;
    for (bool is_over = false; !is_over || t->written < t->asked;) {
        while (!is_over && t->asked < t->written + (t->written ? TRANSFER_WINDOW : 1))
            ask_piece(t, t->asked++);
        if (await_piece(t, watch, err) < 0 || write_piece(t, &is_over, err) < 0)
            return err->code;
    }
    if (t->request.is_last && tree_writer_finish(t->writer, err) < 0)
        return err->code;
    return syncfs(t->fd) < 0 ? err_errno(err, errno, "sync the copy") : 0;
}

int transfer_catch_up(struct transfer *t, const struct transfer_watch *watch, struct err *err)
{
    for (struct tree_passes passes = {0};;) {
        const int64_t began_ms = clock_boot_ms(), bytes = t->bytes;
        if (run_pass(t, watch, err) < 0)
            return err->code;
        if (tree_passes_have_caught_up(&passes, clock_boot_ms() - began_ms, t->bytes - bytes))
            return 0;
    }
}

int transfer_finish(struct transfer *t, int64_t operation_id, const struct transfer_watch *watch,
                    struct err *err)
{
    t->request.is_last = true;
    t->request.operation_id = operation_id;
    return run_pass(t, watch, err);
}

int transfer_new(struct runtime *rt, struct exchanges *exchanges, int64_t node_id,
                 const char *volume, const char *path, struct transfer **ret, struct err *err)
{
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return err_errno(err, errno, "open %s", path);
    struct transfer *t = mem_alloc(1, sizeof(*t));
    *t = (struct transfer){.rt = rt,
                           .exchange = exchange_open(exchanges),
                           .node_id = node_id,
                           .request.volume = str_copy(volume),
                           .fd = fd,
                           .writer = tree_writer_new(fd, true)};
    random_bytes(&t->request.id, sizeof(t->request.id));
    *ret = t;
    return 0;
}

void transfer_expect_old_data(struct transfer *t)
{
    t->request.is_old_data = true;
}

void transfer_expect_checkpoint(struct transfer *t, int64_t live_move, int part)
{
    t->request.live_move = live_move;
    t->request.part = part;
}

void transfer_free(struct transfer *t, bool tells_source)
{
    if (!t)
        return;
    t->request.closes = true;
    if (tells_source)
        ask_piece(t, 0);
    for (size_t i = 0; i < TRANSFER_WINDOW; i++)
        exchange_answer_free(t->answers[i]);
    exchange_close(t->exchange);
    tree_writer_free(t->writer);
    close(t->fd);
    free(t->request.volume);
    free(t);
}
