/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/join/repair.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/bus/bus.h"
#include "cluster/log/acknowledged.h"
#include "cluster/pki/identity.h"
#include "cluster/raft/consensus.h"
#include "node/cluster/join/daemon_state_for_join.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/peers/admission.h"
#include "node/cluster/peers/book.h"
#include "node/cluster/peers/node_label.h"
#include "node/cluster/peers/peers.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/storage/disk/copy.h"
#include "node/storage/disk/log_state.h"

enum {
    ASK_MS = 500,
    FAILED_MS = 2000, /* after all of them were asked in vain */
    SAY_MS = 30000,
    ASKED_MAX = 4, /* at once: one that is off is waited for for long */
};

struct repair {
    struct daemon *daemon;
    struct controller *controller;
    struct peers peers;
    size_t next;
    size_t asking;
    int64_t pause_ms;                           /* between two questions */
    unsigned char request_id[REQUEST_ID_BYTES]; /* one for all: only one new id is given out */
    int64_t said_ms;
    struct err why;     /* what is wrong with the log */
    struct err waiting; /* why there is no new one yet */
    char text[600];
};

/* --- the member that asks --------------------------------------------------------------------- */

static void set_waiting(struct repair *r, const struct err *err)
{
    r->waiting = *err;
    snprintf(r->text, sizeof(r->text),
             "this node cannot use its Raft log and is requesting a new one from the other nodes: "
             "%s (%s)",
             r->waiting.msg, r->why.msg);
    if (r->said_ms && clock_boot_ms() - r->said_ms < SAY_MS)
        return;
    r->said_ms = clock_boot_ms();
    log_warn("repair", "%s", r->text);
}

static void end(void *self)
{
    struct repair *r = self;
    r->daemon->join->repair = NULL;
    controller_end(r->controller);
}

/* In this order: a crash in between finds the new id, and sets aside what is not its log. */
static int replace_log(struct daemon *d, int64_t raft_id, struct err *err)
{
    cleanup_free char *aside = NULL;
    if (log_state_save(d->data_dir, d->identity, raft_id, LOG_NEW, err) < 0 ||
        log_state_set_aside(d->data_dir, &aside, err) < 0)
        return err->code;
    if (aside)
        log_warn("repair",
                 "moved the corrupt Raft log to %s (the last two are kept; delete them when no "
                 "longer needed)",
                 aside);
    log_info("repair", "starting with an empty log as Raft server %" PRId64, raft_id);
    return daemon_start_member(d, false, err);
}

static void on_answer(void *arg, const struct err *failed, const void *data, size_t len)
{
    struct daemon *d = arg;
    struct err err = *failed;
    struct welcome w = {0};
    struct repair *r = d->join->repair;
    if (d->stopping || !r)
        return;
    r->asking--;
    if (err.code == 0 && record_decode(&welcome_type, data, len, false, &w, &err) == 0) {
        if (w.code != 0)
            err_set(&err, err_from_wire((long)w.code), "%.200s", str_or_empty(w.message));
        else if (w.raft_id <= 0)
            err_set(&err, ERR_UNSUPPORTED,
                    "the contacted node does not support log repair: upgrade it");
    }
    if (err.code != 0) {
        set_waiting(r, &err);
    } else {
        end(r);
        if (replace_log(d, w.raft_id, &err) < 0)
            daemon_stop(d, err.code, &err);
    }
    record_release(&welcome_type, &w);
}

static void step(void *self)
{
    struct repair *r = self;
    struct daemon *d = r->daemon;
    unsigned char ca_hash[32];
    struct err err;
    controller_wake_in(r->controller, r->pause_ms);
    if (r->asking >= ASKED_MAX || r->asking >= r->peers.members_n)
        return;
    if (!identity_ca_hash(d->identity, ca_hash)) {
        err_set(&err, ERR_CORRUPT, "the cluster's CA is unknown");
        set_waiting(r, &err);
        return;
    }
    const struct known_peer *peer = &r->peers.members[r->next++ % r->peers.members_n];
    r->pause_ms = r->next % r->peers.members_n == 0 ? FAILED_MS : ASK_MS;
    struct admission question = {.renew = {r->request_id, sizeof(r->request_id)},
                                 .node = {.id = identity_node_id(d->identity)}};
    cleanup_buf struct buf message = BUF_INIT;
    record_encode(&admission_type, &question, &message);
    r->asking++;
    cleanup_free char *address = book_best_address(peer, daemon_has_only_ipv6(d));
    bus_join(d->bus, str_or_empty(address), ca_hash, message.data, message.len, on_answer, d);
}

static void release(void *self)
{
    struct repair *r = self;
    record_release(&peers_type, &r->peers);
    free(r);
}

static const struct controller_ops ops = {
    .step = step,
    .stop = end,
    .release = release,
};

int repair_begin(struct daemon *d, struct err *err)
{
    cleanup_free char *dir = str_printf("%s/identity", d->data_dir);
    struct peers peers = {0};
    struct err none;
    if (!d->join->log_damaged)
        return err->code;
    copy_load(d);
    if (d->is_copy)
        return err->code;
    if (peers_load(dir, &peers, &none) < 0 || peers.members_n == 0) {
        record_release(&peers_type, &peers);
        struct err why = *err;
        return err_set_from(err, &why, why.code,
                            "%.150s; no other node has a copy: run 'wherry cluster restore FILE' "
                            "to restore from a backup",
                            why.msg);
    }
    struct repair *r = mem_alloc(1, sizeof(*r));
    r->daemon = d;
    r->peers = peers;
    r->why = *err;
    random_bytes(r->request_id, sizeof(r->request_id));
    log_error("repair", "%s", err->msg);
    struct err begin;
    err_set(&begin, ERR_UNAVAILABLE, "nodes to contact: %zu", peers.members_n);
    set_waiting(r, &begin);
    r->controller = controller_new(d, &ops, r);
    r->pause_ms = ASK_MS;
    controller_wake(r->controller);
    d->join->repair = r;
    return 0;
}

const char *repair_text(const struct daemon *d)
{
    return d->join->repair ? d->join->repair->text : d->join->awaited;
}

/* --- which log -------------------------------------------------------------------------------- */

/* A new log was promised. What is in the folder may be its beginning, or the old one. */
static int clear_for(struct daemon *d, int64_t raft_id, struct err *err)
{
    cleanup_free char *dir = str_printf("%s/raft", d->data_dir);
    cleanup_free char *aside = NULL;
    struct acknowledged record;
    struct err none;
    if (acknowledged_load(dir, &record, &none) == 0 && record.raft_id == (uint64_t)raft_id)
        return 0;
    if (log_state_set_aside(d->data_dir, &aside, err) < 0)
        return err->code;
    if (aside)
        log_warn("repair", "moved the corrupt Raft log to %s", aside);
    return 0;
}

int repair_log(struct daemon *d, int64_t *ret_raft_id, bool *ret_expected, struct err *err)
{
    struct log_state state;
    if (log_state_load(d->data_dir, d->identity, &state, err) < 0)
        return err->code;
    if (state.kind == LOG_REPAIR) {
        d->join->log_damaged = true;
        return err_set(err, ERR_CORRUPT, "requested by 'wherry node repair'");
    }
    if (state.written && state.kind == LOG_NEW && clear_for(d, state.raft_id, err) < 0)
        return err->code;
    cleanup_free char *cut_off = str_printf("%s/raft/cut-off", d->data_dir);
    if (file_exists(cut_off)) {
        d->join->log_damaged = true;
        return err_set(
            err, ERR_CORRUPT,
            "the cluster was recovered without this node, whose Raft log now conflicts with it");
    }
    *ret_raft_id = state.raft_id;
    *ret_expected = state.kind == LOG_KEPT;
    return 0;
}

int repair_log_started(struct daemon *d, int64_t raft_id, struct err *err)
{
    return log_state_save(d->data_dir, d->identity, raft_id, LOG_KEPT, err);
}

bool repair_again(struct daemon *d)
{
    if (!d->join->repair)
        return false;
    d->join->repair->pause_ms = ASK_MS;
    controller_wake(d->join->repair->controller);
    return true;
}

/* --- the member that is asked ----------------------------------------------------------------- */

static void on_renewed(void *arg, const struct change_result *result)
{
    const struct err *err = &result->err;
    struct welcome w = {.code = -err->code, .raft_id = result->id};
    if (err->code != 0)
        w.message = (char *)(uintptr_t)err->msg;
    admission_answer(arg, &w);
}

void repair_answer(struct daemon *d, struct bus_stranger *stranger, const struct admission *a,
                   const struct bytes *public_key)
{
    struct welcome w = {0};
    struct err err = {0};
    struct node node;
    if (!daemon_is_synced(d)) {
        err_set(&err, ERR_UNAVAILABLE, "%s has no contact with a leader", d->name);
    } else if (bus_is_connected(d->bus, a->node.id)) {
        /* A copied disk with a damaged log must not take the other one's place. */
        err_set(&err, ERR_BUSY, "%s is still running and connected to %s",
                node_label(d, a->node.id).text, d->name);
    } else if (store_get(d->store, TABLE_NODE, a->node.id, &node) < 0) {
        err_set(&err, ERR_NOTFOUND, "node n%" PRId64 " is no longer in the cluster", a->node.id);
    } else {
        struct change_node_renew change = {.node_id = node.id, .public_key = *public_key};
        bool proves = node.public_key.len == public_key->len &&
                      memcmp(node.public_key.data, public_key->data, public_key->len) == 0;
        record_release(&node_type, &node);
        if (proves) {
            propose_change(d->member->propose, CHANGE_NODE_RENEW, &change, a->renew.data,
                           PROPOSE_TIMEOUT_MS / 2, on_renewed, stranger);
            return;
        }
        err_set(&err, ERR_DENIED, "%s has a different key", node_label(d, a->node.id).text);
    }
    w.code = -err.code;
    w.message = err.msg;
    admission_answer(stranger, &w);
}
