/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/network/netstate_egress.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/network/netstate.h"
#include "store/network/egress.h"

/* The entry of the service of @a, which is added if need be; NULL if it is under no rule. */
static struct egress_service *service_of(struct egress_state *state, struct store *store,
                                         const struct agent_view *a)
{
    cleanup_egress_rules struct egress_rules rules = {0};
    struct egress_service *known = egress_state_find(state, a->task.service_id);
    if (known)
        return known;
    egress_rules_init_task(&rules, store, &a->task, &a->spec);
    if (!egress_rules_restrict(&rules))
        return NULL;
    struct egress_service *service = &LIST_ADD(state->services);
    *service = (struct egress_service){.id = a->task.service_id};
    egress_rule_copy(&rules.admin, &service->rules[EGRESS_ADMIN]);
    egress_rule_copy(&rules.own, &service->rules[EGRESS_OWN]);
    return service;
}

void netstate_egress_add(struct netstate *net, struct daemon *d, const struct agent_view *agents)
{
    struct egress_state *state = &net->egress;
    int64_t unrestricted = 0; /* the last such service: replicas mostly follow each other */
    size_t at = 0;
    for (const struct agent_view *a = agents; a && at < net->state.endpoints_n; a = a->next) {
        if (!str_equal(a->id, net->endpoints[at].id))
            continue;
        struct network_endpoint *endpoint = &net->endpoints[at++];
        struct egress_service *service =
            a->task.service_id == unrestricted ? NULL : service_of(state, d->store, a);
        if (!service) {
            unrestricted = a->task.service_id;
            continue;
        }
        LIST_ADD(service->containers) = str_copy(a->id);
        endpoint->lans_n = 0; /* a task of an older revision may still be in a macvlan network */
    }
    if (state->services_n == 0)
        return;
    state->nodes = egress_node_ranges(d->store, &state->nodes_n);
    state->has_ingress = d->task->has_ingress;
    state->file = str_printf("%s/egress-answers", d->run_dir);
    net->state.egress = state;
}
