/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/transfer/volume_sender.h"

#include "base/base.h"
#include "base/fs/open_inside.h"
#include "base/time/clock.h"
#include "base/tree/tree_reader.h"
#include "cluster/rpc/wire.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/reserve.h"
#include "node/cluster/member/space.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/common/storage_use.h"
#include "runtime/common/tree_size.h"
#include "runtime/container/lifecycle/live_checkpoint.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/database/database_scan.h"
#include "runtime/drbd/old_copy.h"
#include "runtime/volume/old_data.h"
#include "runtime/volume/storage_identity.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_replace.h"
#include "store/storage/file_volume.h"
#include "store/storage/storage.h"
#include "store/storage/storage_mark.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>

enum {
    PIECE_BYTES = 512 << 10,
    PIECE_MS = 1000,
    HELD_POLL_MS = 20,
    RELIEF_TICK_MS = 5000,
    HEARD_MS = 1500,      /* in which a heartbeat tells a full node what it has missed */
    FULL_WAIT_MS = 20000, /* for a full node to get ready for a pass */
    FORGET_MS = 10 * 60 * 1000,
    SOURCES_MAX = 256,
};

/* A place in the window. */
struct piece_place {
    struct transfer_request request; /* without its volume */
    transfer_reply_cb cb;            /* NULL: nobody waits for it */
    void *arg;
    struct buf body; /* of the last piece that was read for this place */
};

struct volume_source {
    struct volume_source *next;
    struct daemon *daemon;
    struct controller *controller;
    transfer_held_cb is_held;
    int64_t node_id, id;
    int64_t next_piece, asked_ms;
    struct piece_place places[TRANSFER_WINDOW];
    struct err failure;
    bool is_reading;
    bool is_move;       /* it needs this node to follow the log, also if the disk is full */
    bool has_stopped;   /* the move has stopped the volume's tasks */
    bool has_released;  /* space_allow_stop() was called after that */
    int64_t waiting_ms; /* since when the next pass has waited on a full disk; 0: it does not */
    /* The job's, while it is reading. */
    char *name;
    char *folder; /* the user's directory that serves as the volume, or NULL */
    char *entry;  /* the only file in @folder that belongs to the volume, or NULL */
    struct storage_use volume;
    struct transfer_request request;
    char *node; /* the name of @node_id */
    int fd, files_fd;
    struct tree_reader *reader;
    int64_t pass, total_bytes;
    bool is_in_pass, is_last;
    struct buf items, body;
    struct err err;
};

static struct volume_source *volume_sources; /* a process has one daemon */

/* --- the job ---------------------------------------------------------------------------------- */

/* A container that mounts a directory around it may have made a link. */
static int open_users_directory(const char *path, struct err *err)
{
    struct open_how how = {.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC,
                           .resolve = RESOLVE_NO_SYMLINKS};
    if (mount_probe(path, err) < 0)
        return err->code;
    const int fd = open_resolved(AT_FDCWD, path, &how);
    if (fd < 0 && errno == ELOOP)
        return err_set(err, ERR_DENIED,
                       "cannot copy %.150s, because that path now passes through a symlink", path);
    return fd < 0 ? err_errno(err, errno, "open %.150s", path) : fd;
}

static bool is_part_of_file(const void *arg, const char *name)
{
    const char *entry = str_or_empty(((const struct volume_source *)arg)->entry);
    for (size_t i = 0; i < SQLITE_FILES && str_starts(name, entry); i++)
        if (str_equal(name + strlen(entry), sqlite_suffixes[i]))
            return true;
    return false;
}

static int open_files(struct volume_source *s, bool is_old_data)
{
    struct runtime *rt = s->daemon->runtime;
    if (s->request.live_move != 0)
        return live_checkpoint_open(rt, s->name, s->request.live_move,
                                    (enum checkpoint_part)s->request.part, &s->err);
    if (s->folder)
        return open_users_directory(s->folder, &s->err);
    return (is_old_data ? old_copy_open : volume_open)(rt, s->name, &s->err);
}

/* What was read counts only if it is still the volume, and nothing could write to it. */
static int check_source(struct volume_source *s)
{
    struct runtime *rt = s->daemon->runtime;
    struct stat before, now;
    cleanup_free char *file = s->entry ? str_printf("%s/%s", s->folder, s->entry) : NULL;
    cleanup_close int fd = open_files(s, false);
    if (fd < 0 || (s->request.live_move == 0 &&
                   ((s->volume.key && storage_identity_check(rt, &s->volume, &s->err) < 0) ||
                    volume_check_idle(rt, s->name, file ?: s->folder, !s->is_last, &s->err) < 0)))
        return s->err.code;
    if (s->fd < 0)
        s->fd = steal_fd(&fd);
    else if (fstat(s->fd, &before) < 0 || fstat(fd, &now) < 0 || before.st_ino != now.st_ino ||
             before.st_dev != now.st_dev)
        return err_set(
            &s->err, ERR_CONFLICT,
            "the volume was replaced while it was being copied, so the copy was stopped");
    return 0;
}

static int begin_pass(struct volume_source *s)
{
    if (s->is_in_pass || s->is_last)
        return err_set(&s->err, ERR_INVALID,
                       "cannot start another pass of the volume copy: one is in progress, or the "
                       "final one has run");
    s->pass = s->request.pass;
    s->is_last = s->request.is_last;
    if (check_source(s) < 0)
        return s->err.code;
    if (!s->reader) {
        s->files_fd = open_files(s, s->request.is_old_data);
        if (s->files_fd < 0)
            return s->err.code;
        cleanup_free char *path = str_printf("/proc/self/fd/%d/%s", s->files_fd, s->entry ?: ".");
        struct tree_size size = {0};
        tree_size_add(path, &s->daemon->giving_up, &size);
        s->total_bytes = size.bytes;
        s->reader = tree_reader_new(s->files_fd);
        if (s->entry)
            tree_reader_filter(s->reader, is_part_of_file, s);
    }
    tree_reader_begin(s->reader, s->is_last);
    s->is_in_pass = true;
    return 0;
}

/* The note only explains, so a full disk must not keep the volume from leaving. */
static int end_last_pass(struct volume_source *s)
{
    struct runtime *rt = s->daemon->runtime;
    cleanup_free char *reason = str_printf("copied to %s", s->node);
    if (!s->request.is_old_data && s->request.live_move == 0) {
        if (!s->folder &&
            old_data_note(rt, s->name, s->name, reason, &(struct err){0}) == ERR_NOSPACE &&
            reserve_release_step())
            old_data_note(rt, s->name, s->name, reason, &(struct err){0});
        if (s->volume.key && !s->entry) /* a file has the key of its whole directory */
            storage_identity_set_moved(rt, &s->volume, s->node);
    }
    return check_source(s);
}

static void work_piece(void *arg)
{
    struct volume_source *s = arg;
    const int64_t until_ms = clock_boot_ms() + PIECE_MS;
    struct tree_item item;
    mem_reuse();
    buf_reset(&s->items);
    if (s->request.pass != s->pass && begin_pass(s) < 0)
        return;
    while (s->is_in_pass && s->items.len < PIECE_BYTES && clock_boot_ms() < until_ms) {
        if (tree_reader_next(s->reader, &item, &s->err) < 0)
            return;
        s->is_in_pass = item.kind != TREE_END;
        if (s->is_in_pass)
            tree_item_encode(&item, &s->items);
        else if (s->is_last && end_last_pass(s) < 0)
            return;
    }
    const struct transfer_piece piece = {.items = {(unsigned char *)s->items.data, s->items.len},
                                         .ends_pass = !s->is_in_pass,
                                         .total_bytes = s->total_bytes};
    buf_reset(&s->body);
    record_encode(&transfer_piece_type, &piece, &s->body);
}

/* --- the loop --------------------------------------------------------------------------------- */

static void answer_place(struct piece_place *place, const struct err *err)
{
    const transfer_reply_cb cb = place->cb;
    struct reply reply = {0};
    place->cb = NULL;
    if (!cb)
        return;
    if (!err) {
        reply.body = (struct bytes){(unsigned char *)place->body.data, place->body.len};
        cb(place->arg, &reply, true);
        return;
    }
    reply_set_err(&reply, err);
    cb(place->arg, &reply, false);
    record_release(&reply_type, &reply);
}

static void refuse_place(struct piece_place *place, int code, const char *why)
{
    struct err err;
    err_set(&err, code, "%s", why);
    answer_place(place, &err);
}

static void end_source(void *self)
{
    struct volume_source *s = self, **link = &volume_sources;
    for (size_t i = 0; i < TRANSFER_WINDOW; i++)
        refuse_place(&s->places[i], ERR_UNAVAILABLE,
                     "the copy was interrupted before the volume reached its new node");
    while (*link != s)
        link = &(*link)->next;
    *link = s->next;
    controller_end(s->controller);
}

/* A deploy may give the volume another directory between two passes, which check_source() sees. */
static void locate_source(struct volume_source *s)
{
    struct daemon *d = s->daemon;
    cleanup_of(volume) struct volume row = {0};
    if (s->request.is_old_data || s->request.live_move != 0 ||
        store_find(d->store, TABLE_VOLUME, s->name, &row) < 0 || row.home_node_id != d->id ||
        !*str_or_empty(row.folder))
        return;
    if (file_volume_is_in_place(&row) && !s->entry)
        s->entry = file_volume_entry(d->store, &row) ?: str_copy("");
    free(s->volume.key);
    s->volume = storage_use_of(d, storage_key_of_volume(&row));
    free(s->folder);
    s->folder = steal(&row.folder);
}

static void done_piece(void *arg);

/* A full node takes no changes, so it would not learn that it must stop the tasks, nor end them. */
static void keep_following(struct volume_source *s)
{
    space_allow_relief(s->daemon);
    controller_wake_in(s->controller, RELIEF_TICK_MS);
    if (!s->has_stopped || s->has_released || !space_is_short(s->daemon))
        return;
    s->has_released = true;
    space_allow_stop(s->daemon);
}

/* Whether a full node can catch up shows before the first pass, while the tasks still run. */
static bool is_ready_for_pass(struct volume_source *s, const struct transfer_request *request)
{
    struct daemon *d = s->daemon;
    if (request->operation_id != 0)
        return s->is_held(d, request->operation_id);
    return !s->is_move || s->next_piece > 0 || !space_is_short(d) ||
           (s->waiting_ms != 0 && clock_boot_ms() - s->waiting_ms >= HEARD_MS &&
            !space_refuses_changes(d) && heartbeat_behind(d->member->heartbeat) == 0);
}

static void wait_for_pass(struct volume_source *s)
{
    struct err full;
    controller_wake_in(s->controller, HELD_POLL_MS);
    if (space_check_own(s->daemon, &full) == 0) {
        s->waiting_ms = 0;
    } else if (s->waiting_ms == 0) {
        s->waiting_ms = clock_boot_ms();
    } else if (clock_boot_ms() - s->waiting_ms >= FULL_WAIT_MS) {
        err_set(&s->failure, ERR_NOSPACE,
                "%s, and its reserve is not enough for a move: stop the service that fills it, or "
                "free space there",
                full.msg);
    }
}

static void step_source(void *self)
{
    struct volume_source *s = self;
    const struct piece_place *place = &s->places[s->next_piece % TRANSFER_WINDOW];
    const struct transfer_request *request = &place->request;
    if (clock_boot_ms() - s->asked_ms >= FORGET_MS) {
        end_source(s);
        return;
    }
    s->has_stopped |= request->operation_id != 0;
    if (s->is_move && s->failure.code == 0)
        keep_following(s);
    else
        controller_wake_in(s->controller, FORGET_MS);
    for (size_t i = 0; i < TRANSFER_WINDOW && s->failure.code != 0; i++)
        answer_place(&s->places[i], &s->failure);
    if (s->is_reading || !place->cb)
        return;
    if (request->pass != s->pass && !is_ready_for_pass(s, request)) {
        wait_for_pass(s);
        return;
    }
    s->waiting_ms = 0;
    s->request = *request;
    if (request->pass != s->pass)
        locate_source(s);
    s->is_reading = true;
    controller_job(s->controller, POOL_VOLUMES, work_piece, done_piece, s);
}

static void done_piece(void *arg)
{
    struct volume_source *s = arg;
    struct piece_place *place = &s->places[s->next_piece++ % TRANSFER_WINDOW];
    const struct buf spare = place->body;
    place->body = s->body;
    s->body = spare;
    s->failure = s->err;
    s->is_reading = false;
    if (controller_is_stopped(s->controller))
        return;
    step_source(s); /* the next piece is read while this one is sent */
    answer_place(place, NULL);
}

static void release_source(void *self)
{
    struct volume_source *s = self;
    for (size_t i = 0; i < TRANSFER_WINDOW; i++)
        buf_release(&s->places[i].body);
    tree_reader_free(s->reader);
    cleanup_close_fn(&s->fd);
    cleanup_close_fn(&s->files_fd);
    free(s->node);
    buf_release(&s->items);
    buf_release(&s->body);
    free(s->name);
    free(s->folder);
    free(s->entry);
    free(s->volume.key);
    free(s);
}

static struct volume_source *get_source(struct daemon *d, int64_t from,
                                        const struct transfer_request *r)
{
    static const struct controller_ops ops = {
        .step = step_source, .stop = end_source, .release = release_source};
    struct volume_source *s = volume_sources;
    size_t n = 0;
    for (; s && (s->id != r->id || s->node_id != from); s = s->next)
        n++;
    if (s || r->closes || r->piece != 0 || n >= SOURCES_MAX || d->stopping || !d->runtime)
        return s;
    s = mem_alloc(1, sizeof(*s));
    *s = (struct volume_source){.next = volume_sources,
                                .daemon = d,
                                .node_id = from,
                                .id = r->id,
                                .is_move = !r->is_old_data && r->live_move == 0,
                                .fd = -1,
                                .files_fd = -1};
    cleanup_of(node) struct node to = {0};
    store_get(d->store, TABLE_NODE, from, &to);
    s->node = str_copy(str_or_empty(to.name));
    s->name = str_copy(str_or_empty(r->volume));
    s->volume = storage_use_of(d, str_copy(s->name));
    if (r->is_old_data)
        s->volume.cluster[0] = '\0';
    s->controller = controller_new(d, &ops, s);
    volume_sources = s;
    return s;
}

bool volume_sender_on_call(struct daemon *d, int64_t from, const struct call *call,
                           transfer_held_cb is_held, transfer_reply_cb cb, void *arg)
{
    cleanup_of(transfer_request) struct transfer_request r = {0};
    struct err err;
    if (!str_equal(call->verb, TRANSFER_METHOD) || *str_or_empty(call->token))
        return false;
    const bool is_valid = record_decode(&transfer_request_type, call->body.data, call->body.len,
                                        false, &r, &err) == 0 &&
                          r.piece >= 0;
    struct volume_source *s = is_valid ? get_source(d, from, &r) : NULL;
    if (s && r.closes)
        end_source(steal(&s));
    if (!s || r.piece < s->next_piece - TRANSFER_WINDOW ||
        r.piece >= s->next_piece + TRANSFER_WINDOW) {
        refuse_place(&(struct piece_place){.cb = cb, .arg = arg}, ERR_CANCELED,
                     "the copy was interrupted before the volume reached its new node");
        return true;
    }
    struct piece_place *place = &s->places[r.piece % TRANSFER_WINDOW];
    refuse_place(place, ERR_BUSY, "the piece was asked for again");
    place->request = r;
    place->request.volume = NULL;
    place->cb = cb;
    place->arg = arg;
    s->is_held = is_held;
    s->asked_ms = clock_boot_ms();
    if (r.piece < s->next_piece && s->failure.code == 0)
        answer_place(place, NULL);
    step_source(s);
    return true;
}
