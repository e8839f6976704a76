/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/health/listening.h"

#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent.h"
#include "node/task/health/inherited_ports.h"
#include "node/task/health/port_check.h"
#include "node/task/sleep/sleep.h"
#include "store/apply/network/auth_users.h"

#include <sys/param.h>

enum {
    OPENING_POLL_MS = 50,
    OPENING_POLL_PART = 8, /* of the time that it has run, if that is longer */
};

static bool has_own_ports(const struct agent_view *a)
{
    return a->task.addresses_n > 0 || (a->task.network_task != 0 && !a->spec.options.network_host);
}

void listening_begin(struct health *h)
{
    if (sleep_is_hidden(h->of)) /* its requests are held until it listens */
        return;
    struct port_check *ports =
        has_own_ports(h->of) ? port_check_new(&h->of->spec, NULL, 0, "") : NULL;
    h->ports = (struct task_ports){.closed = ports ? (int64_t)ports->ports_n : 0};
    port_check_free(ports);
    inherited_ports_begin(h);
}

void listening_poll_soon(struct health *h)
{
    const int64_t now = clock_boot_ms();
    agent_on_port_expected(
        h->agent, now + MAX(OPENING_POLL_MS, (now - h->of->started_ms) / OPENING_POLL_PART));
}

/* While the state is the same, so is the answer, and SQLite's pages can stay unloaded. */
static size_t find_auth_ports(struct health *h, int64_t ports[PORT_CHECK_MAX])
{
    struct store *store = h->of->daemon->store;
    if (h->no_auth_index == store_index(store))
        return 0;
    const size_t n = auth_users_ports(store, h->of->task.service_id, ports, PORT_CHECK_MAX);
    h->no_auth_index = n == 0 ? store_index(store) : 0;
    return n;
}

/* While a health check has not passed, that says more than the ports do. A sleeper's ports cannot
 * change. */
struct port_check *listening_check_new(struct health *h)
{
    const int64_t now = clock_boot_ms();
    const bool is_opening = h->view.status == HEALTH_NONE && h->ports.closed > 0;
    const bool serves = h->view.status == HEALTH_NONE || h->view.status == HEALTH_HEALTHY;
    int64_t auth_ports[PORT_CHECK_MAX];
    if (h->of->phase != AGENT_RUN || !serves || sleep_is_resting(h->of) || !has_own_ports(h->of) ||
        (now < h->problem->ports_due_ms && !is_opening))
        return NULL;
    h->problem->ports_due_ms = now + PORTS_AGAIN_MS;
    const size_t n = find_auth_ports(h, auth_ports);
    struct port_check *ports = port_check_new(&h->of->spec, auth_ports, n, h->of->netns);
    if (!ports) { /* the site that asked for a port may be gone */
        agent_problem_on_ports(h->problem, &(struct task_problem){0}, false, now);
        h->ports.open = h->ports.closed = 0;
    }
    return ports;
}

void listening_on_checked(struct health *h, const struct port_check *ports)
{
    const int64_t now = clock_boot_ms(), all = (int64_t)ports->ports_n;
    if (!ports->done) {
        h->ports = (struct task_ports){0};
        return;
    }
    agent_problem_on_ports(h->problem, &ports->problem, ports->listens, now);
    /* A port that closes again may be a reload, which must not take the task out of service. */
    h->ports.open = MIN(all, MAX(h->ports.open, (int64_t)ports->open_n));
    h->ports.closed = all - h->ports.open;
    if (h->ports.closed > 0 && h->view.status == HEALTH_NONE)
        listening_poll_soon(h);
}
