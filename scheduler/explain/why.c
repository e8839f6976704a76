/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/explain/why.h"

#include "scheduler/explain/affinity_explain.h"
#include "scheduler/placement/filter.h"
#include "scheduler/placement/sleep_share.h"

#include "base/base.h"
#include "base/container/vm_options.h"
#include "store/node/node_fit.h"

enum {
    MIB = 1 << 20,
};

static const char *home_name(const struct view *view, int64_t home)
{
    for (size_t i = 0; i < view->nodes_n; i++)
        if (view->nodes[i].id == home)
            return str_or_empty(view->nodes[i].name);
    return "elsewhere";
}

/* The first constraint of @spec that @node does not meet. */
static void say_constraint(const struct spec *spec, const struct node *node, struct buf *out)
{
    cleanup_free char *text = node_fit_unmet_constraint(spec, node);
    buf_puts(out, str_or_empty(text));
}

/* The first resource of which too few are left. */
static void say_resource(const struct spec *spec, const struct node_ledger *page, struct buf *out)
{
    for (size_t i = 0; i < spec->resources_n; i++) {
        const char *name = str_or_empty(spec->resources[i].name);
        int64_t left = ledger_resource_left(page, name);
        if (left >= spec->resources[i].count)
            continue;
        buf_printf(out, "%" PRId64 " of resource %.63s available, %" PRId64 " requested", left,
                   name, spec->resources[i].count);
        return;
    }
}

static void say_runtime(const struct spec *spec, const struct node *node, struct buf *out)
{
    const char *reason = pair_get(node->labels, node->labels_n, NODE_LABEL_NO_VM);
    if (vm_options_are_set(&spec->options))
        buf_printf(out, "cannot run virtual machines: %s",
                   reason ? reason : "run 'wherry-vm setup' on that node, then restart its daemon");
    else
        buf_printf(out, "has no working OCI runtime %s, only %s",
                   str_or_empty(spec->options.runtime),
                   str_or_empty(pair_get(node->labels, node->labels_n, NODE_LABEL_RUNTIMES)));
}

static int64_t at_least_zero(int64_t n)
{
    return n > 0 ? n : 0;
}

static int64_t mib_up(int64_t bytes)
{
    return bytes / MIB + (bytes % MIB > 0);
}

/* How sleep bears on what was said to be requested. */
static void say_sleep(const struct spec *spec, const struct node_ledger *page, struct buf *out)
{
    const int64_t percent = sleep_percent(page->sleep_reservation);
    if (percent == 100 || sleep_outcome(spec, page->node) == SLEEP_OUTCOME_NONE)
        return;
    if (sleep_outcome(spec, page->node) == SLEEP_OUTCOME_FROZEN)
        buf_printf(out, "; with swap, it would count at %" PRId64 "%% because it sleeps", percent);
    else
        buf_printf(out, " (%" PRId64 "%% of its reservation, because it sleeps)", percent);
}

static void say_cpu(const struct spec *spec, const struct node_ledger *page, struct buf *out)
{
    const struct sleep_share needs = sleep_share(spec, page->node, page->sleep_reservation);
    if (needs.reduced && spec->reservations.cpu_milli > page->node->cpu_milli) {
        buf_printf(out, "has %" PRId64 " millicores of CPU, but the task needs %" PRId64 " awake",
                   page->node->cpu_milli, spec->reservations.cpu_milli);
        return;
    }
    buf_printf(out, "%" PRId64 " millicores of CPU unreserved, %" PRId64 " requested",
               at_least_zero(page->cpu_left), needs.cpu_milli);
    say_sleep(spec, page, out);
}

static void say_memory(const struct spec *spec, const struct node_ledger *page, struct buf *out)
{
    const struct sleep_share needs = sleep_share(spec, page->node, page->sleep_reservation);
    if (needs.reduced && ledger_memory_of(spec) > page->node->memory_bytes) {
        buf_printf(out, "has %" PRId64 " MiB of memory, but the task needs %" PRId64 " MiB awake",
                   page->node->memory_bytes / MIB, mib_up(ledger_memory_of(spec)));
        return;
    }
    if (needs.memory_bytes <= page->memory_left) {
        buf_printf(out,
                   "%" PRId64 " MiB of memory and swap together unreserved, %" PRId64
                   " MiB requested: add swap with 'wherry node run --swap'",
                   at_least_zero(ledger_memory_and_swap_left(page)) / MIB,
                   mib_up(needs.memory_bytes + needs.swap_bytes));
        return;
    }
    buf_printf(out, "%" PRId64 " MiB of memory unreserved, %" PRId64 " MiB requested",
               at_least_zero(page->memory_left) / MIB, mib_up(needs.memory_bytes));
    if (vm_options_are_set(&spec->options))
        buf_puts(out, ", including its virtual machine");
    say_sleep(spec, page, out);
}

static void say(const struct view *view, const struct demand *demand,
                const struct node_ledger *page, enum refusal refusal, struct buf *out)
{
    switch (refusal) {
    case REFUSED_WITNESS:
    case REFUSED_DOWN:
    case REFUSED_PAUSED:
    case REFUSED_DRAINING:
        buf_puts(out, refusal_text(refusal));
        break;
    case REFUSED_PLATFORM:
        if (!*str_or_empty(demand->spec->platform))
            buf_printf(out, "is %s, but the image is only for %s", str_or_empty(page->node->arch),
                       str_or_empty(demand->spec->image_architectures));
        else
            buf_printf(out, "is %s/%s, not %s", str_or_empty(page->node->os),
                       str_or_empty(page->node->arch), str_or_empty(demand->spec->platform));
        break;
    case REFUSED_DRBD:
        buf_puts(out, "lacks DRBD, which its volume needs: run 'wherry machine check' there");
        break;
    case REFUSED_RUNTIME:
        say_runtime(demand->spec, page->node, out);
        break;
    case REFUSED_CONSTRAINT:
        say_constraint(demand->spec, page->node, out);
        break;
    case REFUSED_VOLUME:
        if (demand->home == HOME_NONE)
            buf_puts(out, "its volumes are on different nodes");
        else
            buf_printf(out, "its volume is on %s", home_name(view, demand->home));
        break;
    case REFUSED_PATH:
    case REFUSED_PATH_DATA:
    case REFUSED_TOGETHER:
        affinity_explain_node(demand->resident, page->node, out);
        break;
    case REFUSED_UNREACHABLE:
        buf_puts(out, "other nodes cannot reach its containers: see 'wherry status'");
        break;
    case REFUSED_CPU:
        say_cpu(demand->spec, page, out);
        break;
    case REFUSED_MEMORY:
        say_memory(demand->spec, page, out);
        break;
    case REFUSED_RESOURCE:
        say_resource(demand->spec, page, out);
        break;
    case REFUSED_MAX_PER_NODE:
        buf_printf(out, "already has %" PRId64 " of its tasks (limit %" PRId64 " per node)",
                   page->own, demand->max_per_node);
        break;
    case REFUSED_PORT:
        buf_puts(out, refusal_text_of_one(REFUSED_PORT));
        break;
    case REFUSED_MAX:
        buf_puts(out, "has capacity");
        break;
    }
}

void scheduler_why(const struct view *view, const struct service *service, const struct node *node,
                   struct buf *out)
{
    struct lookup lookup;
    struct ledger ledger;
    struct demand demand;
    size_t place;
    lookup_init(&lookup, view);
    ledger_init(&ledger, &lookup);
    for (size_t i = 0; i < view->services_n; i++)
        if (view->services[i].id == service->id)
            ledger_focus(&ledger, &lookup, &lookup.services[i]);
    demand_init(&demand, &lookup, service, &service->spec);
    if (lookup_node(&lookup, node->id, &place)) {
        const struct node_ledger *page = &ledger.nodes[place];
        say(view, &demand, page, filter_node(&demand, page), out);
    }
    ledger_release(&ledger);
    lookup_release(&lookup);
}
