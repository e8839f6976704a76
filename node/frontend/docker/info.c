/* SPDX-License-Identifier: Apache-2.0 */
/* This node and its cluster: `docker info`, `docker swarm`. */
#include "base/net/netip.h"
#include "node/frontend/docker/common/docker_container.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/common/swarm_json.h"
#include "node/frontend/docker/image/docker_catalog.h"
#include "node/security/auth/visible_rows.h"
#include "runtime/runtime.h"
#include "scheduler/placement/filter.h"

#include <sys/utsname.h>

enum {
    COUNT_MS = 2000, /* many commands begin with this request: a silent node must not hold them */
};

static json_t *cluster_json(struct daemon *d)
{
    cleanup_of(cluster) struct cluster c = {0};
    store_get(d->store, TABLE_CLUSTER, 1, &c);
    json_t *json = swarm_object(str_or_empty(c.uuid), c.modified_index, c.created_ms, 0);
    json_object_update_new(
        json, json_pack("{s{ss s{} s{si} s{} s{} s{} s{} s{sb}} s{so} sb s[o]}", "Spec", "Name",
                        "default", "Labels", "Orchestration", "TaskHistoryRetentionLimit", 0,
                        "Raft", "Dispatcher", "CAConfig", "TaskDefaults", "EncryptionConfig",
                        "AutoLockManagers", c.keys.locked, "TLSInfo", "TrustRoot",
                        docker_json_text(c.ca), "RootRotationInProgress", *str_or_empty(c.ca_old),
                        "DefaultAddrPool", docker_json_text(c.pool)));
    return json;
}

static json_t *swarm_json(struct daemon *d)
{
    json_t *managers = json_array();
    const struct in6_addr ip = daemon_ip(d);
    char address[INET6_ADDRSTRLEN];
    struct node *nodes;
    size_t n;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        json_array_append_new(managers, json_pack("{ss ss}", "NodeID",
                                                  swarm_id(d, TABLE_NODE, nodes[i].id).text, "Addr",
                                                  nodes[i].address));
    record_free_list(&node_type, nodes, n);
    return json_pack("{ss ss ss sb ss so si si so}", "NodeID", swarm_id(d, TABLE_NODE, d->id).text,
                     "NodeAddr", netip_text(&ip, address), "LocalNodeState", "active",
                     "ControlAvailable", true, "Error", "", "RemoteManagers", managers, "Nodes",
                     (int)n, "Managers", (int)n, "Cluster", cluster_json(d));
}

static json_t *machine_json(struct daemon *d)
{
    static const char *const abilities[] = {
        "MemoryLimit",    "SwapLimit",        "CpuCfsPeriod",      "CpuCfsQuota",
        "CPUShares",      "CPUSet",           "PidsLimit",         "OomKillDisable",
        "IPv4Forwarding", "BridgeNfIptables", "BridgeNfIp6tables", "LiveRestoreEnabled"};
    cleanup_of(node) struct node self = {0};
    struct utsname machine;
    json_t *labels = json_array();
    uname(&machine);
    daemon_describe(d, &self);
    for (size_t i = 0; i < d->labels_n; i++)
        json_array_append_new(labels, json_sprintf("%s=%s", d->labels[i].key, d->labels[i].value));
    json_t *json = json_pack(
        "{ss ss ss so ss ss ss sI sI so so so ss}", "ID", swarm_id(d, TABLE_NODE, d->id).text,
        "Name", d->name, "ServerVersion", DOCKER_ENGINE_VERSION, "OperatingSystem",
        json_sprintf("Wherry %s on Linux", self.version), "OSType", "linux", "Architecture",
        machine.machine, "KernelVersion", machine.release, "NCPU",
        (json_int_t)(self.cpu_milli + 999) / 1000, "MemTotal", (json_int_t)self.memory_bytes,
        "Labels", labels, "DockerRootDir", docker_json_text(d->data_dir), "SystemTime",
        docker_json_time(daemon_now_ms(d)), "CgroupVersion",
        d->runtime && strchr(runtime_cgroup_mode(d->runtime), '2') ? "2" : "1");
    json_object_update_new(
        json,
        json_pack("{ss s[] ss ss s{s[s] s[sssss] s[] s[s]} ss s{s{} s[] s[]} s[s] sb sb s[] s{}}",
                  "Driver", "overlay2", "DriverStatus", "LoggingDriver", "json-file",
                  "CgroupDriver", "cgroupfs", "Plugins", "Volume", "local", "Network", "bridge",
                  "host", "macvlan", "null", "overlay", "Authorization", "Log", "json-file",
                  "IndexServerAddress", "https://index.docker.io/v1/", "RegistryConfig",
                  "IndexConfigs", "InsecureRegistryCIDRs", "Mirrors", "SecurityOptions",
                  "name=seccomp,profile=default", "Debug", false, "ExperimentalBuild", false,
                  "Warnings", "Runtimes"));
    for (size_t i = 0; i < ARRAY_SIZE(abilities); i++)
        json_object_set_new(json, abilities[i], json_boolean(d->runtime));
    cleanup_free char *runtimes =
        str_copy(str_or_empty(pair_get(self.labels, self.labels_n, NODE_LABEL_RUNTIMES)));
    for (char *rest, *name = strtok_r(runtimes, ", ", &rest); name;
         name = strtok_r(NULL, ", ", &rest))
        json_object_set_new(docker_json_get(json, "Runtimes"), name, json_object());
    return json;
}

static void answer_info(struct docker_request *q, int containers, int running, int paused)
{
    const struct docker_catalog *c = q->state;
    json_auto_t *images = json_object();
    json_t *json = machine_json(q->daemon);
    for (size_t i = 0; i < c->copies_n; i++)
        json_object_set_new(images, c->copies[i].info.digest, json_true());
    json_object_update_new(json, json_pack("{si si si si si so}", "Containers", containers,
                                           "ContainersRunning", running, "ContainersPaused", paused,
                                           "ContainersStopped", containers - running - paused,
                                           "Images", (int)json_object_size(images), "Swarm",
                                           swarm_json(q->daemon)));
    docker_request_answer(q, 200, json);
}

static void on_containers(struct docker_request *q, const struct docker_container *all, size_t n)
{
    int running = 0, paused = 0;
    for (size_t i = 0; i < n; i++) {
        running += str_equal(all[i].info.state, "running") ||
                   docker_container_sleeps(&all[i], all[i].info.state);
        paused += str_equal(all[i].info.state, "paused");
    }
    answer_info(q, (int)n, running, paused);
}

static void on_images(struct docker_request *q)
{
    docker_container_list_all(q, on_containers);
}

static void count_from_state(struct docker_request *q)
{
    struct task *tasks;
    size_t n;
    int running = 0;
    visible_rows_list(q->daemon->store, &q->caller, TABLE_TASK, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        running += tasks[i].state == TASK_RUNNING;
    record_free_list(&task_type, tasks, n);
    answer_info(q, (int)n, running, 0);
}

static void info(struct docker_request *q)
{
    docker_catalog_new(q);
    docker_request_after(q, 0, COUNT_MS, count_from_state);
    if (q->caller.token.stacks_n > 0) /* such a token sees no images */
        on_images(q);
    else
        docker_catalog_list(q, on_images);
}

/* The state has only the hashes of tokens. Clients print this text in their place. */
static void swarm(struct docker_request *q)
{
    static const char advice[] = "(none: see 'wherry token --help' and 'wherry node join --help')";
    json_t *json = cluster_json(q->daemon);
    swarm_json_put(json, "JoinTokens", json_pack("{ss ss}", "Worker", advice, "Manager", advice));
    docker_request_answer(q, 200, json);
}

static void membership(struct docker_request *q)
{
    static const char *const commands[][2] = {
        {"init", "cluster init"},  {"join", "node join"},     {"leave", "node leave"},
        {"update", "cluster set"}, {"unlock", "node unlock"}, {"unlockkey", "cluster lock"}};
    if (q->daemon->waiters && (str_equal(q->name, "init") || str_equal(q->name, "join"))) {
        docker_request_refuse(
            q, 503, "This node is already part of a swarm: it belongs to a Wherry cluster");
        return;
    }
    for (size_t i = 0; i < ARRAY_SIZE(commands); i++)
        if (str_equal(q->name, commands[i][0])) {
            docker_request_refuse(
                q, 501, "the cluster cannot be managed through the Docker API: use 'wherry %s'",
                commands[i][1]);
            return;
        }
    docker_request_refuse(q, 404, "page not found");
}

const struct docker_route docker_info_routes[] = {
    {"GET", "/info", info, "cluster.status", 0},
    {"GET", "/swarm", swarm, "cluster.inspect", 0},
    {NULL, "/swarm/{}", membership, "cluster.status", DOCKER_ANYTIME},
    {0},
};
