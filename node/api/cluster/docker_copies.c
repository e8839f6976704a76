/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/cluster/docker_copies.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/api/deploy/compose_conflict.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/monitor/status/diagnose.h"
#include "node/task/storage/storage_watch.h"
#include "runtime/common/dockerd.h"

#define DOCKER_COPIES_KEY "containers of Docker"

enum {
    DOCKER_READ_MS = 400, /* less than another node waits for our answer */
};

struct docker_copies {
    struct dockerd known;
    struct dockerd reading;          /* the job's while it runs */
    int64_t wanted, begun, finished; /* the numbers of readings */
};

/* --- reading ---------------------------------------------------------------------------------- */

static bool prepare_reading(struct watched *item)
{
    struct docker_copies *copies = item->data;
    copies->begun = copies->wanted;
    return copies->begun > copies->finished;
}

static void read_docker(struct watched *item)
{
    struct docker_copies *copies = item->data;
    dockerd_init(&copies->reading, "");
}

static void keep_reading(struct watched *item)
{
    struct docker_copies *copies = item->data;
    dockerd_release(&copies->known);
    copies->known = copies->reading;
    copies->reading = (struct dockerd){0};
    copies->finished = copies->begun;
    waiters_wake(item->daemon->waiters);
}

static void release_readings(void *data)
{
    struct docker_copies *copies = data;
    dockerd_release(&copies->known);
    dockerd_release(&copies->reading);
}

void docker_copies_start(struct daemon *d)
{
    static const struct watch_kind kind = {
        .data_bytes = sizeof(struct docker_copies),
        .pool = POOL_CHECKS,
        .prepare = prepare_reading,
        .work = read_docker,
        .report = keep_reading,
        .release = release_readings,
    };
    storage_watch_add(d, &kind, DOCKER_COPIES_KEY);
}

/* --- findings --------------------------------------------------------------------------------- */

static void judge_docker_container(struct daemon *d, const struct dockerd_container *c,
                                   struct health_reply *reply)
{
    cleanup_of(stack) struct stack stack = {0};
    if (store_find(d->store, TABLE_STACK, c->project, &stack) < 0)
        return; /* this is cheaper than the search among all services */
    cleanup_free char *service = compose_conflict_find_service(d->store, c->project, c->service);
    if (!service)
        return;
    /* After 'docker stop', a database would write its stale state over that of our copy. Ours
     * restarts to write its own again, which the other's start has replaced. The first command may
     * wake Docker, so even a stopped container needs the second. */
    cleanup_free char *commands = str_printf(
        "run on that node: docker update --restart=no %s && docker kill %s", c->name, c->name);
    cleanup_free char *advice =
        c->running ? str_printf("dump any database, and then %s && wherry restart %s.%s", commands,
                                c->project, service)
                   : str_printf("if Docker is not running, stop %s.%s meanwhile; %s", c->project,
                                service, commands);
    if (c->running)
        diagnose_add(
            reply, REASON_DOCKER_COPY_RUNNING, FINDING_WARNING, "member", d->name, advice,
            "Docker runs a second copy of %s.%s as %s, which can damage data that they share",
            c->project, service, c->name);
    else
        diagnose_add(reply, REASON_DOCKER_COPY_RESTARTS, FINDING_WARNING, "member", d->name, advice,
                     "at its next start, Docker will run a second copy of %s.%s as %s, which can "
                     "damage data that they share",
                     c->project, service, c->name);
}

struct copies_request {
    struct watched *item;
    int64_t reading; /* the first that begins after the call */
    struct health_reply *reply;
    void (*done)(void *arg);
    void *arg;
};

static bool poll_reading(void *arg, bool last)
{
    struct copies_request *request = arg;
    const struct docker_copies *copies = request->item->data;
    struct daemon *d = request->item->daemon;
    if (!last && copies->finished < request->reading)
        return false;
    for (size_t i = 0; i < copies->known.containers_n && !d->stopping; i++)
        judge_docker_container(d, &copies->known.containers[i], request->reply);
    request->done(request->arg);
    free(request);
    return true;
}

void docker_copies_diagnose(struct daemon *d, struct health_reply *reply, void (*done)(void *arg),
                            void *arg)
{
    struct watched *item = d->stopping ? NULL : storage_watch_find(d, DOCKER_COPIES_KEY);
    if (!item) {
        done(arg);
        return;
    }
    struct docker_copies *copies = item->data;
    const struct copies_request request = {item, ++copies->wanted, reply, done, arg};
    storage_watch_check_now(item);
    waiters_add(d->waiters, DOCKER_READ_MS, poll_reading, mem_copy(&request, sizeof(request)));
}
