/* SPDX-License-Identifier: Apache-2.0 */
#include "node/common/waiters.h"

#include "base/mem.h"
#include "base/time/clock.h"
#include "node/common/controller.h"

#include <stdlib.h>

struct waiter {
    struct waiter *next;
    int64_t deadline_ms;
    waiter_poll poll;
    void *arg;
};

struct waiters {
    struct controller *controller;
    struct waiter *list;
    int count;
};

enum {
    POLL_MS = 100,
};

static void ask_all(struct waiters *w, bool last)
{
    /* A poll may add waiters: work on a list of our own. */
    struct waiter *list = w->list;
    w->list = NULL;
    int64_t now = clock_boot_ms();
    for (struct waiter *next; list; list = next) {
        next = list->next;
        if (list->poll(list->arg, last || now >= list->deadline_ms)) {
            free(list);
            w->count--;
        } else {
            list->next = w->list;
            w->list = list;
        }
    }
    if (w->list)
        controller_wake_in(w->controller, POLL_MS);
    else
        controller_rest(w->controller);
}

static void step(void *self)
{
    ask_all(self, false);
}

static void stop(void *self)
{
    struct waiters *w = self;
    while (w->list)
        ask_all(w, true);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_STOPS_LAST,
    .step = step,
    .stop = stop,
    .release = free,
};

struct waiters *waiters_new(struct daemon *d)
{
    struct waiters *w = mem_alloc(1, sizeof(*w));
    w->controller = controller_new(d, &ops, w);
    return w;
}

void waiters_add(struct waiters *w, int64_t wait_ms, waiter_poll poll, void *arg)
{
    if (poll(arg, wait_ms <= 0))
        return;
    struct waiter *waiter = mem_alloc(1, sizeof(*waiter));
    waiter->deadline_ms = clock_boot_ms() + (wait_ms < WAIT_MAX_MS ? wait_ms : WAIT_MAX_MS);
    waiter->poll = poll;
    waiter->arg = arg;
    waiter->next = w->list;
    w->list = waiter;
    w->count++;
    controller_wake_in(w->controller, POLL_MS);
}

int waiters_count(const struct waiters *w)
{
    return w->count;
}

void waiters_wake(struct waiters *w)
{
    if (w->list)
        ask_all(w, false);
}
