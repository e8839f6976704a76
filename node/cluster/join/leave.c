/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/join/leave.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/raft/consensus.h"
#include "node/cluster/join/daemon_state_for_join.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/propose.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/storage/disk/log_state.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "runtime/net/wireguard/wireguard.h"

#include <errno.h>
#include <unistd.h>

enum {
    POLL_MS = 100,
    LEAVE_MS = 10000, /* until another one leads, or we stay */
};

enum leave_state {
    LEAVE_LEAD,  /* we lead, or do not know who does */
    LEAVE_ASK,   /* our removal is proposed */
    LEAVE_EMPTY, /* we are no member; our containers end */
};

struct leave {
    struct daemon *daemon;
    struct controller *controller;
    enum leave_state state;
    int64_t deadline_ms;
    char author[AUTHOR_NAME_SIZE];
    leave_cb cb; /* NULL once it was called */
    void *arg;
};

static char *left_path(const char *data_dir)
{
    return str_printf("%s/identity/left", data_dir);
}

static void answer(struct leave *l, const struct err *err)
{
    leave_cb cb = l->cb;
    l->cb = NULL;
    if (cb)
        cb(l->arg, err);
}

static void end(struct leave *l)
{
    l->daemon->leave = NULL;
    controller_end(l->controller);
}

static void give_up(struct leave *l, const struct err *err)
{
    log_warn("cluster", "this node remains in the cluster: %s", err->msg);
    answer(l, err);
    end(l);
}

/* From here on there is no way back. */
static void note_left(struct leave *l)
{
    struct err err = {0};
    cleanup_free char *path = left_path(l->daemon->data_dir);
    log_info("cluster", "this node left the cluster; stopping its containers");
    if (file_write(path, "", 0, 0600, &err) < 0)
        log_warn("cluster", "%s", err.msg);
    l->state = LEAVE_EMPTY;
    err.code = 0;
    answer(l, &err);
}

static void on_removed(void *arg, const struct change_result *result)
{
    struct daemon *d = arg;
    struct leave *l = d->leave;
    if (!l || l->state != LEAVE_ASK)
        return; /* it was noticed by itself, or the daemon stops */
    if (result->err.code == 0 || result->err.code == ERR_NOTFOUND || d->removed)
        note_left(l);
    else
        give_up(l, &result->err);
}

static void step(void *self)
{
    struct leave *l = self;
    struct daemon *d = l->daemon;
    struct err err;
    if (d->stopping) {
        err_set(&err, ERR_CANCELED, "the daemon is shutting down");
        answer(l, &err);
        end(l);
        return;
    }
    controller_wake_in(l->controller, POLL_MS);
    if (d->removed && l->state != LEAVE_EMPTY)
        note_left(l); /* the others were quicker than the answer */
    /* What was proposed has its own time: given up earlier it could still be done. */
    if (l->state == LEAVE_LEAD && clock_boot_ms() >= l->deadline_ms) {
        err_set(&err, ERR_TIMEOUT, "no other node took over as leader");
        give_up(l, &err);
        return;
    }
    int64_t leader = consensus_leader(d->consensus);
    switch (l->state) {
    case LEAVE_LEAD:
        if (leader == 0 || leader == d->id || !heartbeat_is_synced(d->member->heartbeat))
            break;
        l->state = LEAVE_ASK;
        struct change_node_remove change = {.node_id = d->id, .force = true};
        propose_change_by(d->member->propose, l->author, CHANGE_NODE_REMOVE, &change,
                          PROPOSE_TIMEOUT_MS, on_removed, d);
        break;
    case LEAVE_ASK:
        break;
    case LEAVE_EMPTY:
        if (leader == d->id || (d->task->reconcile && reconcile_agents(d->task->reconcile)))
            break;
        d->join->left = true;
        end(l);
        daemon_stop(d, 0, NULL);
        break;
    }
}

int leave_check(const struct daemon *d, struct err *err)
{
    if (d->leave)
        return err_set(err, ERR_BUSY, "this node is already leaving the cluster");
    if (store_count(d->store, TABLE_NODE) < 2)
        return err_set(err, ERR_INVALID,
                       "the last node cannot leave the cluster; to delete the cluster, remove its "
                       "stacks, stop the daemon and run 'wherry machine uninstall'");
    return 0;
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_STOPS_LAST,
    .step = step,
    .stop = step,
    .release = free,
};

void leave_begin(struct daemon *d, const char *author, leave_cb cb, void *arg)
{
    struct err err;
    if (leave_check(d, &err) < 0) {
        cb(arg, &err);
        return;
    }
    struct leave *l = mem_alloc(1, sizeof(*l));
    *l = (struct leave){.daemon = d,
                        .state = LEAVE_LEAD,
                        .deadline_ms = clock_boot_ms() + LEAVE_MS,
                        .cb = cb,
                        .arg = arg};
    str_fill(l->author, sizeof(l->author), author);
    d->leave = l;
    l->controller = controller_new(d, &ops, l);
    controller_wake(l->controller);
}

/* --- afterwards --------------------------------------------------------------------------------
 */

/* The log first: an identity without one is what a next start can make up for. */
int leave_forget(const char *data_dir, struct err *err)
{
    cleanup_free char *raft = str_printf("%s/raft", data_dir);
    cleanup_free char *identity = str_printf("%s/identity", data_dir);
    cleanup_free char *going = str_printf("%s/identity.left", data_dir);
    cleanup_free char *stopped = str_printf("%s/stopped", data_dir);
    file_remove_tree(stopped, NULL); /* their numbers mean other services in the next cluster */
    struct err why;
    if (wireguard_remove(NULL, &why) < 0) /* it holds the old key */
        log_warn("network", "%s", why.msg);
    int rv = file_remove_tree(raft, err);
    if (rv == 0)
        rv = log_state_forget(data_dir, err);
    if (rv == 0)
        rv = file_remove_tree(going, err);
    if (rv == 0 && rename(identity, going) < 0 && errno != ENOENT)
        rv = err_errno(err, errno, "rename %s", identity);
    if (rv == 0)
        rv = file_sync_dir(data_dir, err);
    return rv < 0 ? rv : file_remove_tree(going, err);
}

int leave_resume(const char *data_dir, struct err *err)
{
    cleanup_free char *path = left_path(data_dir);
    cleanup_free char *going = str_printf("%s/identity.left", data_dir);
    if (!file_exists(path))
        return file_remove_tree(going, err);
    log_info("cluster", "this node left its cluster: removing the remaining cluster data");
    return leave_forget(data_dir, err);
}
