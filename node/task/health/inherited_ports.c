/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/health/inherited_ports.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "node/task/agent/agent_view.h"
#include "node/task/health/listening.h"
#include "node/task/health/port_list.h"
#include "node/task/sleep/sleep.h"

enum {
    LEARN_MS = 300000, /* a port that opens later is not part of a start */
    SILENT_PART = 5,   /* of the time that it has run: the pause between two reads */
    LISTENING_PART = 2,
};

static bool can_have_successor(const struct agent_view *a)
{
    return (a->task.addresses_n > 0 || a->task.network_task != 0) && !mode_is_job(a->spec.mode) &&
           !spec_is_standalone(&a->spec);
}

static void set_listening(struct health *h, const char *ports)
{
    h->listening_changed |= !str_equal(str_or_empty(h->listening), str_or_empty(ports));
    free(h->listening);
    h->listening = ports ? str_copy(ports) : NULL;
}

void inherited_ports_begin(struct health *h)
{
    set_listening(h, NULL);
    h->listening_read_ms = 0;
    h->ports.awaited = can_have_successor(h->of) && *str_or_empty(h->of->task.inherited_ports);
}

struct task_sockets *inherited_ports_question(const struct health *h)
{
    const int64_t now = clock_boot_ms(), ran_ms = now - h->of->started_ms;
    const int64_t pause_ms = ran_ms / (h->listening ? LISTENING_PART : SILENT_PART);
    if (h->of->phase != AGENT_RUN || h->view.status != HEALTH_NONE || !can_have_successor(h->of) ||
        sleep_is_resting(h->of) || sleep_is_hidden(h->of))
        return NULL;
    const bool is_due = ran_ms < LEARN_MS && now - h->listening_read_ms >= pause_ms;
    return h->ports.awaited || is_due ? task_sockets_new(h->of, false) : NULL;
}

static bool is_awaited(const struct health *h, int64_t ran_ms)
{
    const char *inherited = h->of->task.inherited_ports;
    if (port_list_covers(h->listening, inherited))
        return false;
    if (port_list_covers(inherited, h->listening))
        return ran_ms < SILENT_PORT_MS;
    /* It has a port that its predecessor did not have, perhaps in place of the others. */
    const bool serves_published = h->ports.open > 0 && h->ports.closed == 0;
    return !serves_published && ran_ms < WRONG_PORT_MS;
}

void inherited_ports_on_read(struct health *h, const struct task_sockets *sockets)
{
    h->listening_read_ms = clock_boot_ms();
    if (sockets->open) /* otherwise it may be reloading */
        set_listening(h, sockets->open);
    h->ports.awaited &=
        sockets->is_visible && is_awaited(h, h->listening_read_ms - h->of->started_ms);
    if (h->ports.awaited)
        listening_poll_soon(h);
}

void inherited_ports_on_reported(struct health *h)
{
    h->listening_changed = false;
}
