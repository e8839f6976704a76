/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/session/container_work.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "node/cluster/call/call.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/common/waiters.h"
#include "node/frontend/session/daemon_state_for_sessions.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "node/task/secret_mask.h"
#include "node/task/standalone/standalone.h"

#include <stdlib.h>

enum {
    FORWARD_MS = 30000,       /* for the reply of another member */
    FORWARD_EXTRA_MS = 10000, /* … beyond what that one waits itself */
    LOOK_MS = 100,            /* between two runs for one caller */
    LOOK_EACH_MS = 5,         /* … or so long for each caller, when many wait */
    LOOK_MAX_MS = 500,
};

/* A call that waits for something. */
struct wait {
    struct container_work work;
    struct daemon *daemon;
    bool running; /* a job is under way */
    bool fresh;   /* … has ended since we last looked */
    bool over;    /* the caller was answered */
    int64_t looked_ms;
    int64_t looked_index; /* of the state */
};

static bool init_work(struct container_work *w, struct api_call *c, const void *request,
                      int64_t forward_ms, void (*run)(struct container_work *w))
{
    if (!container_route(c, request, forward_ms, &w->target))
        return false;
    w->call = c;
    w->verb = c->verb;
    w->runtime = c->daemon->runtime;
    w->request = mem_alloc(1, c->verb->request->size);
    record_copy(c->verb->request, request, w->request);
    w->reply = mem_alloc(1, c->verb->reply->size);
    w->run = run;
    return true;
}

static void release_work(struct container_work *w)
{
    record_release(w->verb->reply, w->reply);
    record_release(w->verb->request, w->request);
    free(w->reply);
    free(w->request);
    secret_mask_free(w->mask);
}

static void answer(struct container_work *w)
{
    if (w->err.code != 0)
        api_fail(w->call, &w->err);
    else
        api_reply(w->call, w->reply);
}

static void on_work(void *arg)
{
    struct container_work *w = arg;
    w->run(w);
}

static void on_done(void *arg)
{
    answer(arg);
    release_work(arg);
    free(arg);
}

/* A standalone container has no secrets. Those of any other without an agent are not known. */
static struct secret_mask *mask_of(struct daemon *d, const char *id)
{
    const struct agent_view *a = d->task->reconcile && *id == 't'
                                     ? reconcile_find(d->task->reconcile, strtoll(id + 1, NULL, 10))
                                     : NULL;
    return secret_mask_new(d, a ? &a->spec : standalone_is_id(id) ? &(struct spec){0} : NULL);
}

static void begin(struct api_call *c, const void *request, bool is_masked,
                  void (*run)(struct container_work *w))
{
    struct container_work *w = mem_alloc(1, sizeof(*w));
    if (!init_work(w, c, request, FORWARD_MS, run)) {
        free(w);
        return;
    }
    if (is_masked)
        w->mask = mask_of(c->daemon, w->target.id);
    daemon_job(c->daemon, POOL_CALLS, on_work, on_done, w);
}

void container_work_begin(struct api_call *c, const void *request,
                          void (*run)(struct container_work *w))
{
    begin(c, request, false, run);
}

void container_work_begin_masked(struct api_call *c, const void *request,
                                 void (*run)(struct container_work *w))
{
    begin(c, request, true, run);
}

static void on_look(void *arg)
{
    struct wait *w = arg;
    w->work.run(&w->work);
}

static void on_looked(void *arg)
{
    struct wait *w = arg;
    w->running = false;
    w->fresh = true;
    if (w->over) {
        release_work(&w->work);
        free(w);
    } else
        waiters_wake(w->daemon->session->asking);
}

static int64_t index_of(const struct daemon *d)
{
    return d->store ? store_index(d->store) : 0;
}

/* A change of the state may be the container's end, and its log is removed soon after. */
static int64_t pause_ms(const struct wait *w)
{
    const struct daemon *d = w->daemon;
    if (!d->session->asking || index_of(d) != w->looked_index)
        return LOOK_MS;
    int64_t ms = (int64_t)waiters_count(d->session->asking) * LOOK_EACH_MS;
    return ms < LOOK_MS ? LOOK_MS : ms < LOOK_MAX_MS ? ms : LOOK_MAX_MS;
}

static bool poll_wait(void *arg, bool last)
{
    struct wait *w = arg;
    if (w->daemon->stopping && !w->fresh) {
        /* No job may be started any more, and none is waited for. */
        api_fail_with(w->work.call, ERR_UNAVAILABLE, "this node is shutting down");
        w->over = true;
        if (!w->running)
            on_looked(w);
        return true;
    }
    if (!w->fresh) {
        if (!w->running && (last || clock_boot_ms() >= w->looked_ms + pause_ms(w))) {
            w->running = true;
            w->looked_ms = clock_boot_ms();
            w->looked_index = index_of(w->daemon);
            daemon_job(w->daemon, POOL_CALLS, on_look, on_looked, w);
        }
        return false; /* asked again when it has looked */
    }
    if (!w->work.ready && w->work.err.code == 0 && !last) {
        w->fresh = false;
        return false;
    }
    answer(&w->work);
    release_work(&w->work);
    free(w);
    return true;
}

void container_work_wait(struct api_call *c, const void *request, int64_t wait_ms,
                         void (*run)(struct container_work *w))
{
    struct wait *w = mem_alloc(1, sizeof(*w));
    int64_t wait = wait_ms < WAIT_MAX_MS ? wait_ms : WAIT_MAX_MS;
    w->daemon = c->daemon;
    if (init_work(&w->work, c, request, (wait > 0 ? wait : 0) + FORWARD_EXTRA_MS, run))
        waiters_add(c->daemon->session->asking, wait > 1 ? wait : 1, poll_wait,
                    w); /* at least one look */
    else
        free(w);
}
