/* SPDX-License-Identifier: Apache-2.0 */
/* Shows the cluster's nodes as Swarm nodes. Every node accepts every call, so each is shown as a
 * manager. */
#include "base/net/hostport.h"
#include "cluster/raft/consensus.h"
#include "node/frontend/docker/common/docker_filter.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/swarm/swarm_spec.h"

static json_t *describe(struct daemon *d, const struct node *n)
{
    const bool up = n->status == NODE_UP;
    char host[HOSTPORT_HOST_MAX];
    const char *arch = docker_names_architecture(n->arch);
    json_t *json = swarm_object(swarm_id(d, TABLE_NODE, n->id).text, n->modified_index,
                                n->joined_ms, n->status_ms);
    json_t *own = docker_json_pairs(n->labels, n->labels_n);
    for (size_t i = 0; i < n->assigned_n; i++)
        json_object_del(own, n->assigned[i].key);
    swarm_json_put(json, "Spec",
                   json_pack("{so ss ss}", "Labels", docker_json_pairs(n->assigned, n->assigned_n),
                             "Role", "manager", "Availability",
                             availability_names[n->witness ? AVAILABLE_DRAIN : n->availability]));
    swarm_json_put(
        json, "Description",
        json_pack("{ss s{so so} s{sI sI so} s{so so s[]}}", "Hostname", n->name, "Platform",
                  "Architecture", docker_json_text(arch), "OS", docker_json_text(n->os),
                  "Resources", "NanoCPUs", (json_int_t)n->cpu_milli * 1000000, "MemoryBytes",
                  (json_int_t)n->memory_bytes, "GenericResources",
                  swarm_resources(n->resources, n->resources_n), "Engine", "EngineVersion",
                  docker_json_text(n->version), "Labels", own, "Plugins"));
    swarm_json_put(json, "Status",
                   json_pack("{ss ss}", "State", up ? "ready" : "down", "Addr",
                             hostport_host(n->address, host)));
    swarm_json_put(json, "ManagerStatus",
                   json_pack("{sb ss ss}", "Leader", consensus_leader(d->consensus) == n->id,
                             "Reachability", up ? "reachable" : "unreachable", "Addr", n->address));
    return json;
}

static void list(struct docker_request *q)
{
    if (!swarm_filters_known(
            q, "id name label node.label membership=accepted|pending role=manager|worker"))
        return;
    const json_t *f = q->filters;
    json_auto_t *by_label = json_pack("{sO*}", "label", json_object_get(f, "node.label"));
    json_t *all = json_array();
    struct node *rows;
    size_t n;
    store_list(q->daemon->store, TABLE_NODE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        json_auto_t *json = describe(q->daemon, &rows[i]);
        json_auto_t *labels = docker_json_pairs(rows[i].labels, rows[i].labels_n);
        if (docker_filter(f, "id", DOCKER_PREFIX, docker_json_string(json, "ID")) &&
            docker_filter(f, "name", DOCKER_PREFIX, rows[i].name) &&
            docker_filter(f, "role", DOCKER_EXACT, "manager") &&
            docker_filter(f, "membership", DOCKER_EXACT, "accepted") &&
            docker_filter_labels(f, labels) && docker_filter_labels(by_label, labels))
            json_array_append(all, json);
    }
    record_free_list(&node_type, rows, n);
    docker_request_answer(q, 200, all);
}

static void inspect(struct docker_request *q)
{
    cleanup_of(node) struct node row = {0};
    if (swarm_get(q, TABLE_NODE, &row))
        docker_request_answer(q, 200, describe(q->daemon, &row));
}

static void on_changed(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    const struct node_change_reply *change = reply;
    (void)arg;
    if (err)
        docker_request_fail(q, err);
    else if (!change->done)
        docker_request_refuse(q, 409,
                              "%s\n"
                              "To remove it anyway, use 'wherry node rm --yes'",
                              str_or_empty(change->warning));
    else
        docker_request_answer(q, 200, NULL);
}

static void update(struct docker_request *q)
{
    cleanup_of(node) struct node row = {0};
    struct err err = {0};
    if (!swarm_get(q, TABLE_NODE, &row) || !swarm_in_sequence(q, row.modified_index))
        return;
    const char *availability = swarm_json_text(q->body, "Availability", &err);
    cleanup_of(node_set_request) struct node_set_request r = {
        .name = str_copy(row.name),
        .yes = true,
        .availability = str_copy(
            *availability && !row.witness ? availability : availability_names[row.availability])};
    swarm_json_pairs(q->body, "Labels", &r.labels, &r.labels_n, &err);
    r.set_labels = r.labels_n + row.assigned_n > 0;
    for (size_t i = 0; i < r.labels_n; i++) {
        const char *key = r.labels[i].key;
        if (!label_key_is_valid(key))
            swarm_json_refuse(
                &err,
                "invalid label '%.80s': use at most 63 printable characters, without spaces or '='",
                key);
        if (pair_get(row.labels, row.labels_n, key) && !pair_get(row.assigned, row.assigned_n, key))
            swarm_json_refuse(
                &err,
                "cannot change label %s, because it is set by the daemon of %s: change "
                "that daemon's --label option",
                key, row.name);
    }
    if (str_equal(swarm_json_text(q->body, "Role", &err), "worker"))
        swarm_json_refuse(&err, "cannot demote a node to worker: every node is a manager, and the "
                                "cluster chooses its voting nodes automatically");
    if (err.code)
        docker_request_fail(q, &err);
    else
        docker_request_call(q, "node.set", &r, on_changed, NULL);
}

static void remove_one(struct docker_request *q)
{
    cleanup_of(node) struct node row = {0};
    if (swarm_get(q, TABLE_NODE, &row))
        docker_request_call(q, "node.remove",
                            &(struct node_remove_request){.name = row.name,
                                                          .force = docker_request_flag(q, "force")},
                            on_changed, NULL);
}

const struct docker_route docker_nodes_routes[] = {
    {"GET", "/nodes", list, "node.list", 0},
    {"GET", "/nodes/{}", inspect, "node.inspect", 0},
    {"POST", "/nodes/{}/update", update, "node.set", 0},
    {"DELETE", "/nodes/{}", remove_one, "node.remove", 0},
    {0},
};
