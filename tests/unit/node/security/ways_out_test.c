/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Roles x ways out: each option that leads out of a container, against each check that a deployer
 * passes on the way to it. tests/e2e/security/ways_out.sh does the same through the entry points.
 *
 * A new field of a spec, a volume or a network needs a row in ways_out[] or stack_ways_out[], or
 * its name in harmless[].
 */
#include "tests/unit/store/world.h"

#include "base/base.h"
#include "cluster/api/api.h"
#include "node/security/auth/rights.h"
#include "node/security/auth/shared_access.h"
#include "store/spec/privilege.h"

#define OPTIONS(json) "{'options': {" json "}}"
#define MOUNT(json)   "{'mounts': [{" json "}]}"
#define STEP(json)    "{'pre_start': [{'command': ['x']}, {'command': ['x'], " json "}]}"

struct way_out {
    const char *fields; /* that it classifies */
    const char *json;   /* with ' for " */
    const char *error;  /* part of the refusal */
};

/* Each is a spec. */
static const struct way_out ways_out[] = {
    {"options.privileged", OPTIONS("'privileged': true"), "privileged: true"},
    {"options.cap_add", OPTIONS("'cap_add': ['SYS_ADMIN']"), "cap_add"},
    {"options.cap_add", OPTIONS("'cap_add': ['ALL']"), "cap_add"},
    {"options.devices", OPTIONS("'devices': [{'source': '/dev/null'}]"), "devices"},
    {"options.device_requests", OPTIONS("'device_requests': [{'count': -1}]"), "a GPU"},
    {"options.runtime", OPTIONS("'runtime': 'nvidia'"), "runtime: nvidia"},
    {"options.device_rules", OPTIONS("'device_rules': ['c 1:3 r']"), "device_cgroup_rules"},
    {"options.seccomp", OPTIONS("'seccomp': 'unconfined'"), "seccomp"},
    {"options.apparmor", OPTIONS("'apparmor': 'unconfined'"), "apparmor"},
    {"options.network_host", OPTIONS("'network_host': true"), "network_mode: host"},
    {"options.pid", OPTIONS("'pid': 'host'"), "pid: host"},
    {"options.ipc", OPTIONS("'ipc': 'host'"), "ipc: host"},
    {"spec.network_stack", "{'network_of': 'vpn', 'network_stack': 'other'}", "another stack's"},
    {"spec.pid_of", "{'network_of': 'vpn', 'network_stack': 'other', 'pid_of': 'network'}",
     "PID namespace"},
    {"spec.ipc_of", "{'network_of': 'vpn', 'network_stack': 'other', 'ipc_of': 'network'}",
     "IPC namespace"},
    {"spec.partner", "{'partner': 'idle', 'pid_of': 'partner'}", "PID namespace"},
    {"spec.partner", "{'partner': 'idle', 'ipc_of': 'partner'}", "IPC namespace"},
    {"options.uts", OPTIONS("'uts': 'host'"), "uts: host"},
    {"options.cgroup", OPTIONS("'cgroup': 'host'"), "cgroup: host"},
    {"ulimit.name", OPTIONS("'ulimits': [{'name': 'rtprio'}]"), "ulimits"},
    {"ulimit.name", OPTIONS("'ulimits': [{'name': 'nice'}]"), "ulimits"},
    {"options.oom_score_adj", OPTIONS("'oom_score_adj': -1"), "oom_score_adj"},
    {"options.oom_kill_disable", OPTIONS("'oom_kill_disable': true"), "oom_kill_disable"},
    {"options.annotations", OPTIONS("'annotations': [{'key': 'a', 'value': 'b'}]"), "annotations"},
    {"hook.privileged", "{'post_start': [{'command': ['x'], 'privileged': true}]}", "post_start"},
    {"hook.privileged", "{'pre_stop': [{'command': ['x'], 'privileged': true}]}", "pre_stop"},
    {"pre_start.privileged", STEP("'privileged': true"), "privileged: true"},
    {"pre_start.cap_add", STEP("'separate': true, 'cap_add': ['SYS_ADMIN']"), "cap_add"},
    {"pre_start.seccomp", STEP("'seccomp': 'unconfined'"), "seccomp"},
    {"pre_start.apparmor", STEP("'apparmor': 'unconfined'"), "apparmor"},
    {"mount.step",
     "{'pre_start': [{'command': ['x']}], "
     "'mounts': [{'kind': 'bind', 'source': '/srv', 'target': '/x', 'step': 1}]}",
     "host path"},
    {"scratch.target", "{'scratch': [{'name': 'a', 'target': '/proc/sys'}]}",
     "/proc, /sys or /dev"},
    {"mount.kind", MOUNT("'kind': 'bind', 'source': '/srv', 'target': '/x'"), "host path"},
    {"mount.in_place", MOUNT("'source': 'shop_spare', 'target': '/x', 'in_place': true"),
     "host path"},
    {"mount.source", MOUNT("'source': 'shop_photos', 'target': '/x', 'read_only': true"),
     "driver_opts"},
    {"mount.source", MOUNT("'source': 'shop_folder', 'target': '/x'"), "host directory"},
    {"spec.docker",
     "{'docker': 'viewer', 'mounts': [{'kind': 'bind', 'source': '/docker.sock', 'target': '/x'}]}",
     "host path"},
    {"mount.target", MOUNT("'target': '/proc/sys'"), "/proc, /sys or /dev"},
    {"mount.target", MOUNT("'target': '/dev/shm/../mine'"), "/proc, /sys or /dev"},
    {"mount.target", MOUNT("'target': '/srv/.././sys'"), "/proc, /sys or /dev"},
    {"tmpfs.target", OPTIONS("'tmpfs': [{'target': '/sys/fs'}]"), "/proc, /sys or /dev"},
    {"content.target", "{'configs': [{'source': 'own@1', 'target': '/sys/fs/cgroup/x'}]}",
     "/proc, /sys or /dev"},
    {"content.target", "{'configs': [{'source': 'own@1', 'target': '/./dev/mine'}]}",
     "/proc, /sys or /dev"},
    {"content.target", "{'secrets': [{'source': 'own@1', 'target': '/dev/mine'}]}",
     "/proc, /sys or /dev"},
};

/* What a deployer may do, each close to a row above. */
static const char *const twins[] = {
    "{}",
    OPTIONS("'cap_add': ['CHOWN'], 'ipc': 'private', 'cgroup': 'private', 'oom_score_adj': 1"),
    OPTIONS("'ulimits': [{'name': 'nofile', 'soft': 9, 'hard': 9}], 'tmpfs': [{'target': '/tmp'}]"),
    "{'post_start': [{'command': ['x']}], 'pre_stop': [{'command': ['x']}]}",
    STEP("'cap_add': ['CHOWN'], 'user': '0'"),
    "{'scratch': [{'name': 'a', 'target': '/tmp', 'memory': true}]}",
    "{'service_ports': [{'port': 80, 'target': 8080}], 'names': [{'name': 'db.shop.test'}], "
    "'domains': ['shop.test']}",
    MOUNT("'source': 'shop_spare', 'target': '/dev/shm/x'"),
    MOUNT("'source': 'shop_nas', 'target': '/srv/dev'"),
    "{'configs': [{'source': 'own@1', 'target': '/devices/x'}]}",
};

#define VOLUME(json)  "{'own_volumes': [{" json "}]}"
#define NETWORK(json) "{'own_networks': [{'name': 'net', " json "}]}"

/* Each is a deploy. */
static const struct way_out stack_ways_out[] = {
    {"deploy_volume.options",
     VOLUME("'name': 'shop_new', 'options': [{'key': 'type', 'value': 'tmpfs'}], "
            "'labels': [{'key': 'wherry.shared', 'value': 'true'}]"),
     "driver_opts"},
    {"deploy_volume.labels",
     VOLUME("'name': 'shop_photos', 'labels': [{'key': 'wherry.shared', 'value': 'true'}]"),
     "driver_opts"},
    {"deploy_volume.name", "{'volumes': ['shop_photos']}", "driver_opts"},
    {"deploy_volume.folder", VOLUME("'name': 'shop_new', 'folder': '/srv'"), "host directory"},
    {"lan.on", NETWORK("'prefix': '192.168.9.0/24', 'lan': {'on': true}"), "macvlan"},
    {"deploy_network.prefix", NETWORK("'prefix': '198.51.100.0/24'"), "not a private range"},
    {"deploy_network.prefix", NETWORK("'prefix': '172.0.0.0/8'"), "not a private range"},
    {"deploy_network.prefix", NETWORK("'prefix': '100.64.0.0/24'"), "not a private range"},
    {"deploy_network.prefix6", NETWORK("'ipv6': true, 'prefix6': '2001:db8::/64'"),
     "not a private range"},
};

static const char *const stack_twins[] = {
    VOLUME("'name': 'shop_new', 'options': [{'key': 'size', 'value': '2000000'}]"),
    NETWORK("'prefix': '172.31.0.0/16', 'ipv6': true, 'prefix6': 'fd00:1::/64'"),
};

/* Fields that lead out only through another object. The named test covers them. */
static const char indirect[] =
    "spec.image spec.network_of content.source " /* ..._through_what_it_shares */
    "pre_start.image "
    "route_rules.auth route_rules.page route.certificate "
    "deploy_volume.files "
    "route_rules.forward_auth forward_auth.service " /* a_scoped_token_cannot_ask_... */
    "route.host ";                                   /* a_scoped_token_cannot_overlap_... */

/* Fields that stay inside the container and its stack. "*" stands for all fields of a record that
 * cannot grow into anything else. */
static const struct {
    const char *type, *fields;
} harmless[] = {
    {"spec",
     "entrypoint entrypoint_set command command_set environment labels swarm user "
     "working_dir hostname stop_signal stop_grace_ms read_only ports routes networks links "
     "service_ports names domains "
     "mounts restart depends_on health mode replicas autoscale constraints max_per_node "
     "stateful liveness startup expand sidecar "
     "reservations limits update image_digest image_architectures built pull_policy "
     "platform options rollback auto_update job post_start pre_stop resources spread egress "
     "endpoint_mode single lease_ms failover_ms drain_ms rollout_deadline_ms no_rebalance "
     "sleep restarts configs secrets on_change solo container_name no_affinity prefer_site "
     "exposed backup stops_first wants_rebalance"},
    {"spec", "lifecycle templates"},
    {"spec", "shares_host_network"}, /* only together with options.network_host */
    {"lifecycle",
     "patient fresh_volumes unique_names early_sidecars ready_with hook awaited_hooks pod"},
    {"kubernetes_pod", "namespace no_namespace_file no_service_variables services"},
    {"pod_service", "name ports"},
    {"early_sidecar", "service after_steps"},
    {"deploy_hook", "*"},
    {"stateful", "on start first volumes"},
    {"sleep_spec", "after_ms mode ignored"},
    {"sleep_port", "port"},
    {"service_port", "name protocol port target"},
    {"service_name",
     "name answer cname ports slot"},              /* dns_egress.c judges a cname by its target */
    {"backup_spec", "schedule dump restore stop"}, /* commands run as with exec */
    {"options", "group_add domainname extra_hosts dns dns_search dns_opt tmpfs shm_bytes cap_drop "
                "no_new_privileges sysctls ulimits init stdin_open tty userns "
                "memswap_bytes swappiness_set reserved_bytes cpuset cpu_shares blkio logging "
                "storage_bytes unset_env"},
    {"mount", "read_only propagation create_source subpath no_copy digest per_replica"},
    {"content", "uid gid mode variable format"},
    {"spec", "pre_start scratch"},
    {"pre_start", "name image_digest entrypoint entrypoint_set command environment user "
                  "working_dir per_replica separate cap_drop group_add no_new_privileges "
                  "read_only cpu_milli memory_bytes"},
    {"scratch", "name subpath read_only memory size_bytes gid step links"},
    {"mount", "uid gid mode"}, /* only through a mount that can write anyway */
    {"content", "step"},
    {"hook", "command environment user working_dir"},
    {"tmpfs", "size_bytes mode options"},
    {"ulimit", "soft hard"},
    {"port", "protocol published target mode host_ip pick_from pick_to slot"},
    {"attachment", "network aliases full address address6 mac interface"},
    {"route", "path exact redirect port protocol proxy_protocol weight tls rules"},
    {"route_rules", "strip allow_http compress sticky hsts users allow timeout_ms max_body_bytes "
                    "rate_limit strip_auth add_slash remove_headers"},
    {"forward_auth", "port path callback headers exempt"},
    {"healthcheck",
     "test interval_ms timeout_ms retries start_period_ms start_interval_ms probe "
     "port path host service on_unhealthy image_check https headers delay_ms successes readiness"},
    {"logging", "driver options"},
    {"built_image", "source at_ms whole_context"},
    {"deploy_volume", "home checkout source copies backup min_bytes moved_from"},
    {"deploy_network", "name full ipv6 ip_range internal attachable lan labels"},
    {"lan", "parent gateway"},
    {"pair", "*"},
    {"restart", "*"},
    {"depends_on", "*"},
    {"constraint", "*"},
    {"resources", "*"},
    {"resource", "*"},
    {"update", "*"},
    {"auto_update", "*"},
    {"autoscale", "*"},
    {"job", "*"},
    {"blkio", "*"},
    {"io", "*"},
    {"device_request", "*"},
    {"device", "*"}, /* any device is refused */
    {"solo", "*"},   /* so is any standalone container */
};

/* --- every field is classified ---------------------------------------------------------------- */

static bool has_word(const char *list, const char *word)
{
    cleanup_free char *padded = str_printf(" %s ", list);
    cleanup_free char *wanted = str_printf(" %s ", word);
    return strstr(padded, wanted) != NULL;
}

static bool is_classified(const char *type, const char *field)
{
    cleanup_free char *name = str_printf("%s.%s", type, field);
    bool found = has_word(indirect, name);
    for (size_t i = 0; i < ARRAY_SIZE(ways_out); i++)
        found |= has_word(ways_out[i].fields, name);
    for (size_t i = 0; i < ARRAY_SIZE(stack_ways_out); i++)
        found |= has_word(stack_ways_out[i].fields, name);
    for (size_t i = 0; i < ARRAY_SIZE(harmless); i++)
        found |= str_equal(harmless[i].type, type) &&
                 (str_equal(harmless[i].fields, "*") || has_word(harmless[i].fields, field));
    return found;
}

static void find_unclassified(const struct record_type *type, struct buf *out)
{
    for (size_t i = 0; i < type->fields_n; i++) {
        if (!is_classified(type->name, type->fields[i].name))
            buf_printf(out, " %s.%s", type->name, type->fields[i].name);
        if (type->fields[i].type)
            find_unclassified(type->fields[i].type, out);
    }
}

static void every_field_is_classified(void **state)
{
    cleanup_buf struct buf missing = BUF_INIT;
    (void)state;
    find_unclassified(&spec_type, &missing);
    find_unclassified(&deploy_volume_type, &missing);
    find_unclassified(&deploy_network_type, &missing);
    if (missing.len > 0)
        fail_msg("decide whether a deployer may set these, and add them to this file:%s",
                 missing.data);
}

/* --- a cluster to try it in ------------------------------------------------------------------- */

static char *shop[] = {"shop"};
static const struct caller admin = {.token = {.role = TOKEN_ADMIN}};
static const struct caller deployer = {.token = {.role = TOKEN_DEPLOYER}};
static const struct caller scoped = {
    .token = {.role = TOKEN_DEPLOYER, .stacks = shop, .stacks_n = 1}};

static void parse(const struct record_type *type, const char *json, void *ret)
{
    cleanup_free char *text = str_copy(json);
    struct err err;
    for (char *c = text; (c = strchr(c, '\''));)
        *c = '"';
    if (record_from_json(type, text, strlen(text), ret, &err) < 0)
        fail_msg("%s: %s", json, err.msg);
}

static void parse_spec(const char *json, struct spec *ret)
{
    parse(&spec_type, json, ret);
    ret->image = str_copy("web:1");
    ret->replicas = 1;
}

static void apply_deploy(struct world *w, struct change_stack_deploy change)
{
    cleanup_of(stack) struct stack stack = {0};
    store_find(w->store, TABLE_STACK, change.name, &stack);
    change.expected_revision = stack.revision;
    must(w, CHANGE_STACK_DEPLOY, &change);
}

static void deploy_json(struct world *w, const char *json)
{
    cleanup_of(change_stack_deploy) struct change_stack_deploy change = {0};
    parse(&change_stack_deploy_type, json, &change);
    apply_deploy(w, change);
}

static void deploy_spec(struct world *w, char *stack, char *service, const struct spec *spec)
{
    apply_deploy(w,
                 (struct change_stack_deploy){.name = stack,
                                              .services = &(struct deploy_service){service, *spec},
                                              .services_n = 1});
}

static struct change_content_add new_content(enum content_kind kind, char *base, char *stack)
{
    return (struct change_content_add){
        .content = {
            .kind = kind, .base = base, .version = 1, .stack = stack, .key.data = BYTES("k")}};
}

static void add_content(struct world *w, enum content_kind kind, char *base, char *stack)
{
    const struct change_content_add add = new_content(kind, base, stack);
    must(w, CHANGE_CONTENT_ADD, &add);
}

static int setup(void **state)
{
    world_setup(state);
    struct world *w = *state;
    init_cluster(w);
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = LEVEL_KNOWN});
    deploy_json(w, "{'name': 'shop', 'volumes': ['shop_spare', 'shop_data'], 'services': ["
                   " {'name': 'idle', 'spec': {'image': 'idle'}}], 'own_volumes': ["
                   " {'name': 'shop_folder', 'folder': '/srv', 'home': 'n1'},"
                   " {'name': 'shop_photos', 'options': [{'key': 'type', 'value': 'none'}]},"
                   " {'name': 'shop_nas', 'options': [{'key': 'type', 'value': 'nfs'}],"
                   "  'labels': [{'key': 'wherry.shared', 'value': 'true'}]}]}");
    return 0;
}

/* Add it just before a deploy that uses it: a deploy drops its stack's unused versions. */
static void add_own_contents(struct world *w)
{
    add_content(w, CONTENT_CONFIG, "own", "shop");
    add_content(w, CONTENT_SECRET, "own", "shop");
    add_content(w, CONTENT_CONFIG, "job", "");
    add_content(w, CONTENT_SECRET, "key", "shop");
}

static void reset(void **state)
{
    world_teardown(state);
    setup(state);
}

/* --- the checks ------------------------------------------------------------------------------- */

static int may_deploy(struct world *w, const struct caller *caller, char *stack,
                      const struct spec *spec, struct err *err)
{
    struct change_stack_deploy change = {.services = &(struct deploy_service){"new", *spec},
                                         .services_n = 1};
    change.name = stack;
    return rights_check_change(w->store, caller, CHANGE_STACK_DEPLOY, &change, err);
}

static int may_deploy_json(struct world *w, const struct caller *caller, char *stack,
                           const char *json, struct err *err)
{
    cleanup_of(spec) struct spec spec = {0};
    parse_spec(json, &spec);
    return may_deploy(w, caller, stack, &spec, err);
}

static int may_enter(struct world *w, const struct caller *caller, char *stack, char *name,
                     struct err *err)
{
    cleanup_of(service) struct service service = {0};
    assert_int_equal(store_find_service(w->store, stack, name, &service), 0);
    const struct task task = {.stack = stack, .service = name};
    return rights_check_enter(w->store, caller, &task, &service.spec, false, err);
}

/* Each is about the service shop.target. */
typedef int (*attempt_cb)(struct world *w, const struct caller *caller, struct err *err);

static int deploy_again(struct world *w, const struct caller *caller, struct err *err)
{
    cleanup_of(service) struct service service = get_service(w, "shop.target");
    return may_deploy(w, caller, "shop", &service.spec, err);
}

static int roll_back(struct world *w, const struct caller *caller, struct err *err)
{
    const struct change_service_rollback back = {
        .stack = "shop", .service = "target", .revision = 1};
    return rights_check_change(w->store, caller, CHANGE_SERVICE_ROLLBACK, &back, err);
}

/* If that rollout fails, the leader brings the admin's revision back. */
static int replace_with_rollback(struct world *w, const struct caller *caller, struct err *err)
{
    struct deploy_service service = {"target", {.image = "x", .update.failure = FAILURE_ROLLBACK}};
    const struct change_stack_deploy change = {
        .name = "shop", .services = &service, .services_n = 1};
    return rights_check_change(w->store, caller, CHANGE_STACK_DEPLOY, &change, err);
}

static int enter(struct world *w, const struct caller *caller, struct err *err)
{
    return may_enter(w, caller, "shop", "target", err);
}

static int update_config(struct world *w, const struct caller *caller, struct err *err)
{
    const struct change_content_add add = new_content(CONTENT_CONFIG, "job", "");
    return rights_check_change(w->store, caller, CHANGE_CONTENT_ADD, &add, err);
}

static int update_secret(struct world *w, const struct caller *caller, struct err *err)
{
    const struct change_content_add add = new_content(CONTENT_SECRET, "key", "shop");
    return rights_check_change(w->store, caller, CHANGE_CONTENT_ADD, &add, err);
}

static int push_image(struct world *w, const struct caller *caller, struct err *err)
{
    const struct change_pushed_add add = {.manifest.name = "docker.io/library/web:2"};
    return rights_check_change(w->store, caller, CHANGE_PUSHED_ADD, &add, err);
}

static int name_image(struct world *w, const struct caller *caller, struct err *err)
{
    return rights_check_image_name(w->store, caller, "library/web:1", err);
}

static int mount_volume(struct world *w, const struct caller *caller, struct err *err)
{
    return may_deploy_json(w, caller, "shop", MOUNT("'source': 'shop_data', 'target': '/d'"), err);
}

static int mount_from_other_stack(struct world *w, const struct caller *caller, struct err *err)
{
    return may_deploy_json(w, caller, "blog",
                           MOUNT("'source': 'shop_data', 'target': '/d', 'read_only': true"), err);
}

static int send_files(struct world *w, const struct caller *caller, struct err *err)
{
    struct deploy_volume volume = {.name = "shop_data", .files = "sha256:0"};
    const struct change_stack_deploy change = {
        .name = "shop", .own_volumes = &volume, .own_volumes_n = 1};
    return rights_check_change(w->store, caller, CHANGE_STACK_DEPLOY, &change, err);
}

static int join_network(struct world *w, const struct caller *caller, struct err *err)
{
    return may_deploy_json(w, caller, "shop", "{'network_of': 'target'}", err);
}

static int enter_neighbour(struct world *w, const struct caller *caller, struct err *err)
{
    return may_enter(w, caller, "shop", "neighbour", err);
}

static const struct {
    const char *name;
    attempt_cb attempt;
    const char *error; /* NULL: that of the way out */
    bool cluster_wide; /* a token with --stack is refused anyway */
} attempts[] = {
    {"deploy", deploy_again, NULL, false},
    {"rollback", roll_back, NULL, false},
    {"automatic rollback", replace_with_rollback, "failure_action: rollback", false},
    {"enter", enter, NULL, false},
    {"config update", update_config, "config job is used by", true},
    {"secret of the stack", update_secret, "secret key is used by", false},
    {"push", push_image, "uses this image", true},
    {"tag, load, commit or build", name_image, "uses image", true},
    {"mount its volume", mount_volume, "also mounted by service target", false},
    {"mount it from another stack", mount_from_other_stack, "also mounted by another", true},
    {"send files to it", send_files, "also mounted by service target", false},
    {"join its network namespace", join_network, "network namespace with target", false},
    {"enter a service with its volume", enter_neighbour, "also mounted by service target", false},
};

/* With @error NULL it must be allowed. */
static void expect(int rv, const struct err *err, const char *error, const char *what,
                   const char *json)
{
    if (error ? rv != ERR_DENIED || !strstr(err->msg, error) : rv != 0)
        fail_msg("%s, %s: got '%s', expected '%s'", what, json, rv ? err->msg : "allowed",
                 error ? error : "allowed");
}

/* Deploy shop.target as @json says, with one of everything that can be shared. */
static void deploy_target(struct world *w, const char *json, bool neighbour_first)
{
    static const char neighbour[] =
        "{'name': 'shop', 'services': [{'name': 'neighbour', 'spec': {'image': 'other', "
        "'mounts': [{'source': 'shop_data', 'target': '/d'}]}}]}";
    cleanup_of(spec) struct spec spec = {0};
    parse_spec(json, &spec);
    LIST_ADD(spec.mounts) =
        (struct mount_spec){.source = str_copy("shop_data"), .target = str_copy("/data")};
    LIST_ADD(spec.configs) =
        (struct content_ref){.source = str_copy("job@1"), .target = str_copy("/job")};
    LIST_ADD(spec.secrets) =
        (struct content_ref){.source = str_copy("key@1"), .target = str_copy("/key")};
    if (neighbour_first)
        deploy_json(w, neighbour);
    add_own_contents(w);
    deploy_spec(w, "shop", "target", &spec);
    if (!neighbour_first)
        deploy_json(w, neighbour);
}

/* @error is NULL for a twin. */
static void try_everything(void **state, const char *json, const char *error)
{
    for (int neighbour_first = 0; neighbour_first < 2; neighbour_first++) {
        reset(state);
        struct world *w = *state;
        deploy_target(w, json, neighbour_first);
        for (size_t i = 0; i < ARRAY_SIZE(attempts); i++) {
            const char *name = attempts[i].name;
            const char *wanted = error && attempts[i].error ? attempts[i].error : error;
            struct err err = {0};
            expect(attempts[i].attempt(w, &admin, &err), &err, NULL, name, json);
            expect(attempts[i].attempt(w, &deployer, &err), &err, wanted, name, json);
            if (!attempts[i].cluster_wide)
                expect(attempts[i].attempt(w, &scoped, &err), &err, wanted, name, json);
        }
    }
}

static void a_deployer_reaches_no_way_out_directly_or_through_what_it_shares(void **state)
{
    for (size_t i = 0; i < ARRAY_SIZE(ways_out); i++)
        try_everything(state, ways_out[i].json, ways_out[i].error);
}

static void a_deployer_may_do_all_of_that_to_a_harmless_service(void **state)
{
    for (size_t i = 0; i < ARRAY_SIZE(twins); i++)
        try_everything(state, twins[i], NULL);
}

static void try_stack(struct world *w, const char *json, const char *error)
{
    cleanup_of(change_stack_deploy) struct change_stack_deploy change = {0};
    const struct caller *const callers[] = {&admin, &deployer, &scoped};
    parse(&change_stack_deploy_type, json, &change);
    change.name = str_copy("shop");
    for (size_t i = 0; i < ARRAY_SIZE(callers); i++) {
        struct err err = {0};
        expect(rights_check_change(w->store, callers[i], CHANGE_STACK_DEPLOY, &change, &err), &err,
               callers[i] == &admin ? NULL : error, "deploy", json);
    }
}

static void a_deployer_cannot_declare_a_volume_or_network_that_leads_out(void **state)
{
    for (size_t i = 0; i < ARRAY_SIZE(stack_ways_out); i++)
        try_stack(*state, stack_ways_out[i].json, stack_ways_out[i].error);
    for (size_t i = 0; i < ARRAY_SIZE(stack_twins); i++)
        try_stack(*state, stack_twins[i], NULL);
}

static void a_public_subnet_that_an_admin_deployed_stays_deployable(void **state)
{
    deploy_json(*state,
                "{'name': 'shop', 'own_networks': [{'name': 'net', 'prefix': '198.51.100.0/24'}]}");
    try_stack(*state, NETWORK("'prefix': '198.51.100.0/24'"), NULL);
    try_stack(*state, NETWORK("'prefix': '203.0.113.0/24'"), "not a private range");
}

/* --- order in time ---------------------------------------------------------------------------- */

#define SERVICE(stack, name, json)                                                                 \
    "{'name': '" stack "', 'services': [{'name': '" name "', 'spec': {'image': 'x', " json "}}]}"
#define DATA       "'mounts': [{'source': 'shop_data', 'target': '/d'}]"
#define PRIVILEGED "'options': {'privileged': true}"
#define SHARED     "'labels': [{'key': 'wherry.shared', 'value': 'true'}]"

static size_t count_warnings(struct world *w, const char *json)
{
    cleanup_of(deploy_request) struct deploy_request request = {0};
    cleanup_of(deploy_reply) struct deploy_reply reply = {0};
    parse(&deploy_request_type, json, &request);
    shared_access_warn(w->store, &request, &reply.warnings, &reply.warnings_n);
    return reply.warnings_n;
}

static void a_stack_keeps_its_volume_when_an_admin_backs_it_up_and_is_warned(void **state)
{
    static const char backup[] = SERVICE("ops", "backup", DATA ", " PRIVILEGED);
    struct world *w = *state;
    struct err err;
    deploy_json(w, SERVICE("shop", "db", DATA));
    assert_int_equal(count_warnings(w, backup), 0); /* there are no deployers yet */
    must(w, CHANGE_TOKEN_CREATE,
         &(struct change_token_create){
             {.kind = TOKEN_CALL, .role = TOKEN_DEPLOYER, .hash = HASH_B}});
    assert_int_equal(count_warnings(w, backup), 1);
    assert_int_equal(count_warnings(w, SERVICE("ops", "backup", DATA)), 0);
    assert_int_equal(count_warnings(w, SERVICE("ops", "backup", DATA ", " PRIVILEGED ", " SHARED)),
                     0);
    deploy_json(w, backup);
    assert_int_equal(mount_volume(w, &scoped, &err), 0);
    assert_int_equal(may_enter(w, &scoped, "shop", "db", &err), 0);
    assert_int_equal(mount_from_other_stack(w, &deployer, &err), ERR_DENIED);
}

static void the_shared_label_opens_a_services_volumes_but_not_the_service(void **state)
{
    struct world *w = *state;
    struct err err;
    deploy_json(w, SERVICE("shop", "target", DATA ", " PRIVILEGED ", " SHARED));
    assert_int_equal(mount_volume(w, &scoped, &err), 0);
    assert_int_equal(join_network(w, &scoped, &err), 0);
    assert_int_equal(enter(w, &scoped, &err), ERR_DENIED);
}

static int check_new_types(struct world *w, const char *json)
{
    cleanup_of(deploy_request) struct deploy_request request = {0};
    parse(&deploy_request_type, json, &request);
    return shared_access_check_new_types(w->store, &request, NULL);
}

static void a_volume_gets_no_type_while_another_service_mounts_it(void **state)
{
#define TYPED "'own_volumes': [{'name': 'shop_data', 'options': [{'key': 'type', 'value': 'none'}]"
    struct world *w = *state;
    deploy_json(w, SERVICE("shop", "db", DATA));
    assert_int_equal(check_new_types(w, "{'name': 'shop', " TYPED "}]}"), ERR_INVALID);
    assert_int_equal(check_new_types(w, "{'name': 'shop', 'prune': true, " TYPED "}]}"), 0);
    assert_int_equal(
        check_new_types(w, "{'name': 'shop', 'services': [{'name': 'db'}], " TYPED "}]}"), 0);
    deploy_json(w, SERVICE("blog", "thief", DATA));
    assert_int_equal(check_new_types(w, "{'name': 'shop', 'prune': true, " TYPED "}]}"),
                     ERR_INVALID);
    assert_int_equal(check_new_types(w, "{'name': 'shop', " TYPED ", " SHARED "}]}"), 0);
#undef TYPED
}

static void a_privileged_revision_guards_its_volume_until_it_cannot_run(void **state)
{
    struct world *w = *state;
    struct err err;
    deploy_json(w, SERVICE("shop", "target", "'replicas': 1, " DATA ", " PRIVILEGED));
    const int64_t task = place(w, "shop.target", 1, 1).id;
    deploy_json(w, SERVICE("shop", "target", "'replicas': 1"));
    cleanup_of(service) struct service service = get_service(w, "shop.target");
    assert_int_equal(mount_volume(w, &scoped, &err), ERR_DENIED);
    finish(w, task, 1);
    assert_int_equal(mount_volume(w, &scoped, &err), ERR_DENIED); /* it may be rolled back */
    must(w, CHANGE_ROLLOUT_SET,
         &(struct change_rollout_set){
             .service_id = service.id, .revision = 2, .state = ROLLOUT_DONE});
    assert_int_equal(mount_volume(w, &scoped, &err), 0);
}

static void a_privileged_sidecar_guards_the_service_whose_network_it_joins(void **state)
{
    struct world *w = *state;
    struct err err;
    assert_int_equal(may_enter(w, &scoped, "shop", "idle", &err), 0);
    deploy_json(w, SERVICE("shop", "vpn", "'network_of': 'idle', " PRIVILEGED));
    assert_int_equal(may_enter(w, &scoped, "shop", "idle", &err), ERR_DENIED);
    assert_int_equal(may_deploy_json(w, &scoped, "shop", "{'network_of': 'idle'}", &err),
                     ERR_DENIED);
}

static void a_service_in_the_pid_namespace_of_another_guards_that(void **state)
{
    struct world *w = *state;
    struct err err;
    deploy_json(w, SERVICE("shop", "debug", "'partner': 'idle', 'pid_of': 'partner'"));
    assert_int_equal(may_enter(w, &scoped, "shop", "idle", &err), ERR_DENIED);
    assert_int_equal(may_enter(w, &scoped, "shop", "debug", &err), ERR_DENIED);
}

static void a_rollback_brings_no_privileged_sidecar_back(void **state)
{
#define POD(image, side)                                                                           \
    "{'name': 'shop', 'services': [{'name': 'web', 'spec': {'image': '" image                      \
    "'}}, {'name': 'side', 'spec': {'image': 'x', 'network_of': 'web', 'sidecar': true" side       \
    "}}]}"
    struct world *w = *state;
    struct change_service_rollback back = {.stack = "shop", .service = "web", .revision = 2};
    struct err err;
    deploy_json(w, POD("one", ", " PRIVILEGED));
    deploy_json(w, POD("two", ""));
    deploy_json(w, POD("three", ""));
    assert_int_equal(rights_check_change(w->store, &scoped, CHANGE_SERVICE_ROLLBACK, &back, &err),
                     0);
    back.revision = 1;
    assert_int_equal(rights_check_change(w->store, &scoped, CHANGE_SERVICE_ROLLBACK, &back, &err),
                     ERR_DENIED);
#undef POD
}

static void a_deployers_apparmor_profile_is_left_out_unless_it_is_the_default(void **state)
{
    static const struct {
        const char *json, *left;
    } specs[] = {
        {OPTIONS("'apparmor': 'unconfined'"), "{}"},
        {OPTIONS("'apparmor': 'crun'"), "{}"},
        {STEP("'apparmor': 'unconfined'"), STEP("'apparmor': ''")},
        {OPTIONS("'apparmor': 'docker-default'"), NULL},
        {OPTIONS("'apparmor': 'wherry-default'"), NULL},
        {"{}", NULL},
    };
    for (size_t i = 0; i < ARRAY_SIZE(specs); i++) {
        cleanup_of(spec) struct spec spec = {0}, left = {0};
        parse_spec(specs[i].json, &spec);
        parse_spec(specs[i].left ?: specs[i].json, &left);
        cleanup_free char *warning = privilege_leave_out(&spec, "new");
        assert_int_equal(warning != NULL, specs[i].left != NULL);
        assert_true(record_equal(&spec_type, &spec, &left));
        assert_int_equal(may_deploy(*state, &scoped, "shop", &spec, NULL), 0);
    }
}

static void a_deployer_keeps_a_service_that_release_0_10_0_stored_with_a_profile(void **state)
{
    struct world *w = *state;
    struct err err;
    deploy_json(w, SERVICE("shop", "target", "'options': {'apparmor': 'web'}"));
    assert_int_equal(enter(w, &scoped, &err), 0);
    assert_int_equal(replace_with_rollback(w, &scoped, &err), 0);
}

/* --- host names ------------------------------------------------------------------------------- */

#define SITE(host)                                                                                 \
    "'networks': [{'network': 'web', 'full': true}], 'routes': [{'host': '" host "', 'port': 80}]"

static void a_scoped_token_cannot_overlap_another_stacks_host_names(void **state)
{
    static const struct {
        const char *json, *error;
    } sites[] = {
        {"{" SITE("login.apps.lan") "}", "overlaps a host name"},
        {"{" SITE("*.blog.lan") "}", "overlaps a host name"},
        {"{" SITE("granted.apps.lan") "}", NULL},
        {"{" SITE("apps.lan") "}", NULL},
        {"{" SITE("two.labels.apps.lan") "}", NULL},
        {"{" SITE("*.deeper.apps.lan") "}", NULL},
        {"{" SITE("new.shop.lan") "}", NULL},
    };
    struct world *w = *state;
    must(w, CHANGE_NETWORK_CREATE, &(struct change_network_create){.network.name = "web"});
    deploy_json(w, SERVICE("apps", "all", SITE("*.apps.lan")));
    deploy_json(w, SERVICE("blog", "www", SITE("www.blog.lan")));
    deploy_json(w, SERVICE("shop", "all", SITE("*.shop.lan")));
    deploy_json(w, SERVICE("shop", "granted", SITE("granted.apps.lan")));
    for (size_t i = 0; i < ARRAY_SIZE(sites); i++) {
        const char *json = sites[i].json;
        struct err err = {0};
        expect(may_deploy_json(w, &deployer, "shop", json, &err), &err, NULL, "deployer", json);
        expect(may_deploy_json(w, &scoped, "shop", json, &err), &err, sites[i].error, "scoped",
               json);
    }
}

#define SIGN_IN(service, path)                                                                     \
    "'networks': [{'network': 'web', 'full': true}], 'routes': [{'host': 'shop.lan', 'port': 80, " \
    "'rules': {'forward_auth': {'service': '" service "', 'port': 80, 'path': '" path "'}}}]"

static void a_scoped_token_cannot_ask_another_stacks_service(void **state)
{
    static const struct {
        const char *json, *error;
    } sites[] = {
        {"{" SIGN_IN("blog.db", "/check") "}", "belongs to another stack"},
        {"{" SIGN_IN("auth.gate", "/admin") "}", "belongs to another stack"},
        {"{" SIGN_IN("auth.gate", "/check") "}", NULL},
        {"{" SIGN_IN("shop.gate", "/any") "}", NULL},
        {"{" SIGN_IN("gate", "/any") "}", NULL},
    };
    struct world *w = *state;
    must(w, CHANGE_NETWORK_CREATE, &(struct change_network_create){.network.name = "web"});
    deploy_json(w, SERVICE("shop", "granted", SIGN_IN("auth.gate", "/check")));
    for (size_t i = 0; i < ARRAY_SIZE(sites); i++) {
        const char *json = sites[i].json;
        struct err err = {0};
        expect(may_deploy_json(w, &deployer, "shop", json, &err), &err, NULL, "deployer", json);
        expect(may_deploy_json(w, &scoped, "shop", json, &err), &err, sites[i].error, "scoped",
               json);
    }
}

static void a_privileged_site_guards_its_auth_service(void **state)
{
    struct world *w = *state;
    struct err err;
    must(w, CHANGE_NETWORK_CREATE, &(struct change_network_create){.network.name = "web"});
    deploy_json(w, SERVICE("panel", "web", SIGN_IN("shop.idle", "/")));
    assert_int_equal(may_enter(w, &scoped, "shop", "idle", &err), 0);
    deploy_json(w, SERVICE("panel", "web", SIGN_IN("shop.idle", "/") ", " PRIVILEGED));
    assert_int_equal(may_enter(w, &scoped, "shop", "idle", &err), ERR_DENIED);
    assert_non_null(strstr(err.msg, "forward-auth"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_field_is_classified),
        TEST(a_deployer_reaches_no_way_out_directly_or_through_what_it_shares),
        TEST(a_deployer_may_do_all_of_that_to_a_harmless_service),
        TEST(a_deployer_cannot_declare_a_volume_or_network_that_leads_out),
        TEST(a_public_subnet_that_an_admin_deployed_stays_deployable),
        TEST(a_stack_keeps_its_volume_when_an_admin_backs_it_up_and_is_warned),
        TEST(the_shared_label_opens_a_services_volumes_but_not_the_service),
        TEST(a_volume_gets_no_type_while_another_service_mounts_it),
        TEST(a_privileged_revision_guards_its_volume_until_it_cannot_run),
        TEST(a_privileged_sidecar_guards_the_service_whose_network_it_joins),
        TEST(a_service_in_the_pid_namespace_of_another_guards_that),
        TEST(a_rollback_brings_no_privileged_sidecar_back),
        TEST(a_deployers_apparmor_profile_is_left_out_unless_it_is_the_default),
        TEST(a_deployer_keeps_a_service_that_release_0_10_0_stored_with_a_profile),
        TEST(a_scoped_token_cannot_ask_another_stacks_service),
        TEST(a_privileged_site_guards_its_auth_service),
        TEST(a_scoped_token_cannot_overlap_another_stacks_host_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
