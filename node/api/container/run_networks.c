/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/container/run_networks.h"

#include "base/base.h"
#include "base/list.h"
#include "base/reason.h"
#include "node/api/container/docker_run.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"

#include <jansson.h>

struct reconnecting {
    struct api_call *call;
    struct change_solo_act start;
    char *container, *network;
};

static void on_step(void *arg, const struct change_result *result)
{
    struct reconnecting *w = arg;
    struct err err = result->err;
    if (err.reason == REASON_NO_SUCH_NETWORK)
        err_set_from(&err, &err, err.code,
                     "network %.50s not found: create it again, or run 'docker network disconnect "
                     "%.50s %.50s'",
                     w->network, w->network, w->container);
    if (err.code != 0)
        api_fail(w->call, &err);
    else if (w->call->daemon->stopping)
        api_fail_with(w->call, ERR_UNAVAILABLE, "this node is shutting down");
    else
        docker_run_act(w->call, &w->start);
    record_release(&change_solo_act_type, &w->start);
    free(w->container);
    free(w->network);
    free(w);
}

static bool is_connected(const struct spec *spec, const char *network)
{
    for (size_t i = 0; i < spec->networks_n; i++)
        if (str_equal(spec->networks[i].network, network))
            return true;
    return false;
}

static void read_endpoint(const char *network, const json_t *endpoint, struct spec *spec)
{
    const json_t *fixed = json_object_get(endpoint, "IPAMConfig");
    const json_t *aliases = json_object_get(endpoint, "Aliases");
    struct attachment a = {
        .network = str_copy(network),
        .full = true,
        .address = str_copy(json_string_value(json_object_get(fixed, "IPv4Address"))),
        .address6 = str_copy(json_string_value(json_object_get(fixed, "IPv6Address")))};
    for (size_t i = 0; i < json_array_size(aliases); i++)
        LIST_ADD(a.aliases) = str_copy(json_string_value(json_array_get(aliases, i)));
    LIST_ADD(spec->networks) = a;
}

/* The endpoint is forgotten last, so that a failure in between loses nothing. */
bool run_networks_reconnect(struct api_call *c, const struct change_solo_act *change,
                            const struct service *service)
{
    if (change->action != SOLO_START && change->action != SOLO_RESTART)
        return false;
    json_auto_t *given = json_loads(str_or_empty(service->spec.solo.given), 0, NULL);
    json_t *removed = json_object_get(given, REMOVED_NETWORKS);
    void *first = json_object_iter(removed);
    if (!first)
        return false;
    cleanup_of(change_solo_act) struct change_solo_act step = {.service_id = service->id};
    struct reconnecting *w = mem_alloc(1, sizeof(*w));
    w->call = c;
    w->container = str_copy(service->spec.solo.name);
    w->network = str_copy(json_object_iter_key(first));
    record_copy(&change_solo_act_type, change, &w->start);
    if (is_connected(&service->spec, w->network)) {
        step.action = SOLO_UPDATE;
        record_copy(&spec_type, &service->spec, &step.spec);
        json_object_del(removed, w->network);
        free(step.spec.solo.given);
        step.spec.solo.given = json_dumps(given, JSON_COMPACT);
    } else {
        step.action = SOLO_CONNECT;
        read_endpoint(w->network, json_object_iter_value(first), &step.spec);
    }
    propose_request(c->daemon->member->propose, &c->caller, CHANGE_SOLO_ACT, &step, NULL, c->begin,
                    PROPOSE_TIMEOUT_MS, on_step, w);
    return true;
}
