/* SPDX-License-Identifier: Apache-2.0 */
/* A task that waits for its update keeps its sidecar. */
#include "tests/sim/system/census.h"
#include "tests/sim/system/guarantees.h"
#include "tests/sim/system/outage.h"

enum {
    STOP_MAX_MS = 15000, /* for which a task may outlive its sidecar when both are stopped */
};

/* What has become of the sidecar of each container. */
static struct pod {
    int64_t memory;     /* identifies the container's run; 0: it has no sidecar */
    int64_t stopped_ms; /* when the sidecar was stopped; 0: it was not */
} pods[BOXES];

static const struct box *find_partner(const struct box *sidecar, int stack)
{
    const struct box *b = NULL;
    while ((b = next_running(role_title(stack, APP), b)))
        if (b->machine == sidecar->machine && str_equal(b->netns, sidecar->netns))
            break;
    return b;
}

static void on_pod_start(const struct box *b, struct permit_object who)
{
    const struct box *partner = who.role == SIDECAR ? find_partner(b, who.stack) : NULL;
    if (partner)
        pods[partner - world->boxes] = (struct pod){.memory = partner->memory};
}

static void on_pod_exit(const struct box *b, struct permit_object who, int exit_code)
{
    const struct box *partner = who.role == SIDECAR ? find_partner(b, who.stack) : NULL;
    (void)exit_code;
    if (partner && b->signal && !b->does.fails)
        pods[partner - world->boxes].stopped_ms = world->now_ms;
}

static void judge_pod(const struct box *b, int stack)
{
    struct pod *pod = &pods[b - world->boxes];
    const bool is_old = b->does.release != census_release(stack, APP);
    /* The sidecar of a current task may be removed or replaced by itself. */
    if (pod->stopped_ms && (!is_old || faults_are_on() || outage_is_on(ANY)))
        pod->memory = 0;
    if (pod->memory == b->memory && is_old && b->serves &&
        violates(CHECK_SIDECAR_KEPT,
                 !pod->stopped_ms || world->now_ms - pod->stopped_ms < STOP_MAX_MS, NULL))
        violation("old-task-loses-sidecar", "%s of %s goes on without its sidecar", b->id,
                  b->does.service);
}

static void judge_pods(void)
{
    for (int stack = 0; stack < STACKS; stack++)
        for (const struct box *b = NULL; (b = next_running(role_title(stack, APP), b));)
            judge_pod(b, stack);
}

const struct watcher pod_watcher = {
    .on_census = judge_pods, .on_start = on_pod_start, .on_exit = on_pod_exit};
