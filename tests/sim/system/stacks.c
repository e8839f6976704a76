/* SPDX-License-Identifier: Apache-2.0 */
#include "stacks.h"

#include "world.h"

const char *const stack_names[STACKS] = {"shop", "wiki", "tenant"};
const char *const service_names[SERVICES] = {"db",   "migrate", "app",    "worker",
                                             "heir", "job",     "sidecar"};
const char *const storage_targets[STORAGE_KINDS] = {
    "", "/named", "/host", "/anonymous", "/pinned", "/shared", "/per-replica", "/project"};

/* The mapping that a feature's key belongs to. */
enum section {
    SERVICE,
    WHERRY,
    DEPLOY,
    UPDATE,
    PLACEMENT,
    SECTIONS
};

/* Who may have a feature. Without one of these: the services that keep running. */
enum {
    ADMIN = 1 << 0,
    STATELESS = 1 << 1,
    WITH_DATA = 1 << 2,
    MOVABLE = 1 << 3, /* its storage lets it start elsewhere */
    WITH_PORT = 1 << 4,
    NOT_AUTOSCALED = 1 << 5,
    NOT_SINGLE = 1 << 6,
    JOBS = 1 << 7, /* only the job */
};

/* Of features with the same key, a service has one at most. <n> is the release. */
static const struct feature_row {
    int percent;
    unsigned only;
    enum section section;
    const char *text;
    const char *top; /* what it needs at the top of the file */
} features[] = {
    [HEALTH_CHECK] = {50, 0, SERVICE,
                      "healthcheck: {test: [CMD, ready], interval: 3s, start_period: 15s}", NULL},
    [PUBLISHES] = {55, ADMIN, SERVICE, "ports: [\"<port>:80\"]", NULL},
    [DEAF] = {25, 0, SERVICE, "stop_grace_period: 5s", NULL},
    [AUTOSCALES] = {50, STATELESS, WHERRY,
                    "autoscale: {max: 3, cpu: 50, up-delay: 2s, down-delay: 8s, warm-up: 1s}",
                    NULL},
    [DUMPS] = {40, WITH_DATA, WHERRY, "backup: {dump: [dump], restore: [load]}", NULL},
    [START_FIRST] = {70, STATELESS, UPDATE, "order: start-first", NULL},
    [WRITES_LAYER] = {30, NOT_AUTOSCALED, SERVICE, "labels: {writes: outside-volumes}", NULL},
    [SINGLE] = {40, NOT_AUTOSCALED, WHERRY, "single: true", NULL},
    [GLOBAL] = {12, STATELESS | NOT_SINGLE | NOT_AUTOSCALED, DEPLOY, "mode: global", NULL},
    {60, STATELESS, UPDATE, "order: stop-first", NULL},
    {30, MOVABLE, WHERRY, "failover: 10s", NULL},
    {25, 0, UPDATE, "failure_action: rollback", NULL},
    {15, 0, UPDATE, "failure_action: continue", NULL},
    {25, 0, UPDATE, "parallelism: 2", NULL},
    {25, 0, UPDATE, "delay: 2s", NULL},
    {25, 0, WHERRY, "rollout-deadline: 25s", NULL},
    {25, 0, DEPLOY, "restart_policy: {condition: on-failure, max_attempts: 2}", NULL},
    {35, 0, DEPLOY, "resources: {reservations: {memory: 3g}}", NULL},
    {35, 0, DEPLOY, "resources: {limits: {memory: 256m, cpus: \"1\", pids: 50}}", NULL},
    {3, ADMIN, DEPLOY, "resources: {reservations: {devices: [{capabilities: [gpu], count: 1}]}}",
     NULL},
    {25, 0, PLACEMENT, "constraints: [node.labels.zone == z1]", NULL},
    {25, 0, PLACEMENT, "constraints: [node.hostname != n1]", NULL},
    {30, 0, PLACEMENT, "preferences: [{spread: node.labels.zone}]", NULL},
    {30, 0, PLACEMENT, "max_replicas_per_node: 1", NULL},
    {20, 0, WHERRY, "rebalance: false", NULL},
    {20, 0, WHERRY, "rebalance: true", NULL},
    {20, 0, WHERRY, "on-unhealthy: keep", NULL},
    {25, 0, WHERRY, "liveness: {command: [ready], interval: 5s, delay: 15s}", NULL},
    {25, 0, WHERRY, "startup: {command: [ready], interval: 2s, retries: 10}", NULL},
    {40, WITH_PORT, WHERRY, "sleep: 8s", NULL},
    {60, WITH_PORT, WHERRY, "sleep: {after: 8s, mode: stop}", NULL},
    {40, WITH_PORT, WHERRY, "ingress: {host: <name>.<stack>.test, port: 80, certificate: cluster}",
     NULL},
    {40, WITH_PORT, WHERRY, "ingress: \"http://<name>.<stack>.test:80\"", NULL},
    {25, 0, WHERRY, "egress: [api.example.com:443, 10.9.0.0/24]", NULL},
    {25, 0, WHERRY, "service-ports: [\"8080:80\"]", NULL},
    {25, 0, WHERRY, "names: [<name>.<stack>.internal]", NULL},
    {25, 0, WHERRY, "expand: true", NULL},
    {25, 0, WHERRY, "scratch: [{name: work, target: /work}]", NULL},
    {25, 0, WHERRY, "update: {schedule: \"@every 60s\"}", NULL},
    {30, 0, WHERRY, "on-change: signal HUP", NULL},
    {50, WITH_DATA, WHERRY, "backup: {stop: true}", NULL},
    {30, 0, SERVICE, "pre_start: [{command: [prepare]}]", NULL},
    {25, 0, SERVICE, "post_start: [{command: [hook]}]", NULL},
    {25, 0, SERVICE, "pre_stop: [{command: [hook]}]", NULL},
    {15, STATELESS, SERVICE, IMAGE_VOLUME " /cache", NULL},
    {10, ADMIN, SERVICE, "devices: [/dev/null:/dev/stick]", NULL},
    {35, 0, SERVICE, "configs: [settings]", "configs: {settings: {content: release <n>}}"},
    {35, 0, SERVICE, "secrets: [password]",
     "secrets: {password: {name: <stack>_password, x-wherry: {generate: 16}}}"},
    {35, 0, SERVICE, "networks: [default, back]",
     "networks: {back: {name: <stack>_back, enable_ipv6: true, internal: <internal>}}"},
    {90, JOBS, WHERRY, "schedule: \"@every 30s\"", NULL},
    {30, JOBS, WHERRY, "concurrency: replace", NULL},
    {30, JOBS, WHERRY, "deadline: 10s", NULL},
    {30, JOBS, WHERRY, "history: 2", NULL},
    {30, JOBS, WHERRY, "parallelism: 1", NULL},
};

const int features_n = ARRAY_SIZE(features);
static_assert(ARRAY_SIZE(features) <= 64, "a service has one bit for each");

/* The keys of a service, and what it needs at the top of the file. */
static const char *const guesses[][2] = {
    {NULL, NULL},
    {"volumes: ['v:/named']", "volumes: {v: {name: shop_db}}"},
    {"volumes: ['v:/named']", "volumes: {v: {name: shop_db, external: true}}"},
    {"volumes: ['v:/named']", "volumes: {v: {name: shop-try-it_db}}"},
    {"secrets: [s]", "secrets: {s: {name: shop_password, x-wherry: {generate: 16}}}"},
    {"secrets: [s]", "secrets: {s: {name: shop_password, external: true}}"},
    {"configs: [c]", "configs: {c: {name: shop_settings, content: mine}}"},
    {"networks: [n]", "networks: {n: {name: shop_default}}"},
    {"networks: [n]", "networks: {n: {name: shop_default, external: true}}"},
    {"x-wherry: {ingress: 'http://app.shop.test:80'}", ""},
    {"x-wherry: {ingress: 'http://*.test:80'}", ""},
    {"network_mode: 'container:shop.app.1'", ""},
    {"ports: ['9000-9300:9000-9300']", ""},
};

const int guesses_n = ARRAY_SIZE(guesses);

bool storage_is_per_slot(enum storage_kind kind)
{
    return kind == ANONYMOUS || kind == PINNED || kind == PER_REPLICA;
}

static bool has_key_of(const struct service_file *s, const struct feature_row *row)
{
    for (int i = 0; i < features_n; i++)
        if (s->features & FEATURE(i) && features[i].section == row->section &&
            strncmp(features[i].text, row->text, strcspn(row->text, ":") + 1) == 0)
            return true;
    return false;
}

bool service_file_has(const struct service_file *service, const char *text)
{
    for (int i = 0; i < features_n; i++)
        if (service->features & FEATURE(i) && str_starts(features[i].text, text))
            return true;
    return false;
}

int feature_percent(const struct stack_file *file, int role, int feature)
{
    const struct service_file *s = &file->services[role];
    const struct feature_row *row = &features[feature];
    const unsigned is = (file->stack != TENANT ? ADMIN : 0) |
                        (s->storage == NO_STORAGE ? STATELESS | MOVABLE : WITH_DATA) |
                        (s->storage == ANONYMOUS || s->storage == SHARED ? MOVABLE : 0) |
                        (s->features & FEATURE(PUBLISHES) ? WITH_PORT : 0) |
                        (s->features & FEATURE(AUTOSCALES) ? 0 : NOT_AUTOSCALED) |
                        (s->features & FEATURE(SINGLE) ? 0 : NOT_SINGLE);
    if (role == MIGRATE || role == SIDECAR || has_key_of(s, row) ||
        (str_starts(row->text, "concurrency:") && !service_file_has(s, "schedule:")))
        return 0;
    return (role == JOB ? row->only == JOBS : (row->only & ~is) == 0) ? row->percent : 0;
}

/* --- names ------------------------------------------------------------------------------------ */

int stack_port(int stack, int service)
{
    return FIRST_PORT + 10 * stack + service;
}

const char *role_title(int stack, int role)
{
    static char titles[STACKS][SERVICES][24];
    if (!*titles[stack][role])
        snprintf(titles[stack][role], sizeof(titles[0][0]), "%s.%s", stack_names[stack],
                 service_names[role]);
    return titles[stack][role];
}

int data_role(int role)
{
    return role == HEIR ? DB : role;
}

bool service_parse(const char *name, int *ret_stack, int *ret_service)
{
    for (int stack = 0; stack < STACKS; stack++)
        for (int service = 0; service < SERVICES; service++) {
            const size_t len = strlen(stack_names[stack]);
            if (!str_starts(name, stack_names[stack]) || name[len] != '.' ||
                !str_equal(name + len + 1, service_names[service]))
                continue;
            *ret_stack = stack;
            *ret_service = service;
            return true;
        }
    return false;
}

static void fill_one(const char *at, const struct placeholders *v, struct buf *out)
{
    const char *stack = stack_names[v->stack], *name = service_names[v->service];
    if (str_starts(at, "<stack>"))
        buf_puts(out, stack);
    else if (str_starts(at, "<name>"))
        buf_puts(out, name);
    else if (str_starts(at, "<service>"))
        buf_printf(out, "%s.%s", stack, name);
    else if (str_starts(at, "<volume>"))
        buf_printf(out, "%s_%s", stack, service_names[data_role(v->service)]);
    else if (str_starts(at, "<data>"))
        buf_puts(out, service_names[data_role(v->service)]);
    else if (str_starts(at, "<tasks>"))
        buf_printf(out, "%d", 3 + v->number);
    else if (str_starts(at, "<mib>"))
        buf_printf(out, "%d", 512 << v->number);
    else if (str_starts(at, "<port>"))
        buf_printf(out, "%d", stack_port(v->stack, v->service));
    else if (str_starts(at, "<internal>"))
        buf_puts(out, v->is_open ? "false" : "true");
    else if (str_starts(at, "<node>"))
        buf_printf(out, "n%d", v->node + 1);
    else
        buf_printf(out, "%d", v->number);
}

void placeholders_fill(const char *text, const struct placeholders *values, struct buf *out)
{
    for (const char *at; (at = strchr(text, '<')); text = strchr(at, '>') + 1) {
        buf_append(out, text, (size_t)(at - text));
        fill_one(at, values, out);
    }
    buf_puts(out, text);
}

char *placeholders_text(const char *text, const struct placeholders *values)
{
    struct buf out = BUF_INIT;
    placeholders_fill(text, values, &out);
    return buf_take(&out);
}

/* --- the text --------------------------------------------------------------------------------- */

/* The entries of each section of one service. */
struct draft {
    struct placeholders values;
    struct buf sections[SECTIONS];
};

static void add(struct draft *d, enum section section, const char *text)
{
    struct buf *to = &d->sections[section];
    buf_puts(to, section == SERVICE ? "    " : to->len > 0 ? ", " : "");
    placeholders_fill(text, &d->values, to);
    buf_puts(to, section == SERVICE ? "\n" : "");
}

/* Make @section the value of @key in @parent. */
static void nest(struct draft *d, enum section section, enum section parent, const char *key)
{
    cleanup_free char *text = str_printf("%s: {%s}", key, str_or_empty(d->sections[section].data));
    if (d->sections[section].len > 0)
        add(d, parent, text);
    buf_release(&d->sections[section]);
}

/* What its program does (world.h). */
static void add_environment(struct draft *d, const struct service_file *s, int role)
{
    static const char *const defects[] = {[WORKS] = "", [CRASHES] = "-fail", [HANGS] = "-hang"};
    cleanup_buf struct buf text = BUF_INIT;
    buf_printf(
        &text,
        "environment: {SERVICE: \"${COMPOSE_PROJECT_NAME}.<name>\", RELEASE: <n>, STARTS_MS: %d",
        s->starts_ms);
    if (s->features & FEATURE(PUBLISHES))
        buf_puts(&text, ", PORT: 80");
    if (role == APP)
        buf_puts(&text, ", FOR: \"${FOR:-}\"");
    if (s->needs >= 0)
        buf_printf(&text, ", NEEDS: <stack>.%s", service_names[s->needs]);
    buf_printf(&text, ", DOES: %s%s%s%s}",
               role == MIGRATE ? "migrate-once"
               : role == JOB   ? "once"
                               : "serve",
               defects[s->defect], s->features & FEATURE(DEAF) ? "-deaf" : "",
               s->renamed ? "-renamed" : "");
    add(d, SERVICE, text.data);
    add(d, SERVICE, "env_file: [{path: .env, required: false}, {path: own.env, required: false}]");
}

static void add_storage(struct draft *d, enum storage_kind kind)
{
    static const char *const sources[STORAGE_KINDS] = {[NAMED] = "<data>:",
                                                       [SHARED] = "<data>:",
                                                       [PER_REPLICA] = "<name>:",
                                                       [HOST_PATH] = "/srv/<volume>:",
                                                       [PROJECT] = "./<name>:"};
    cleanup_free char *text =
        str_printf("volumes: [\"%s%s\"]", str_or_empty(sources[kind]), storage_targets[kind]);
    if (kind != NO_STORAGE)
        add(d, SERVICE, text);
    if (kind == PINNED || kind == PER_REPLICA)
        add(d, WHERRY, kind == PINNED ? "failover: never" : "stateful: true");
}

static void add_role(struct draft *d, const struct service_file *s, int role)
{
    cleanup_free char *replicas = str_printf("replicas: %d", s->replicas);
    if (role == MIGRATE)
        add(d, SERVICE, "restart: \"no\"");
    if (role == JOB)
        add(d, DEPLOY, "mode: replicated-job, restart_policy: {max_attempts: 1}");
    if (role == SIDECAR) {
        add(d, SERVICE, "network_mode: service:app");
        add(d, WHERRY, "sidecar: true");
    }
    if (s->replicas > 1 && !(s->features & (FEATURE(GLOBAL) | FEATURE(AUTOSCALES))))
        add(d, DEPLOY, replicas);
    if (s->needs == MIGRATE)
        add(d, SERVICE, "depends_on: {migrate: {condition: service_completed_successfully}}");
    if (s->needs == DB)
        add(d, SERVICE, "depends_on: {db: {condition: service_healthy}}");
}

static void write_service(const struct stack_file *file, int role, struct buf *out)
{
    const struct service_file *s = &file->services[role];
    struct draft d = {.values = {.stack = file->stack, .service = role, .number = s->release}};
    add(&d, SERVICE,
        service_file_has(s, IMAGE_VOLUME) ? "image: example/<name>:<n>" WITH_VOLUME
                                          : "image: example/<name>:<n>");
    add_environment(&d, s, role);
    add_storage(&d, s->storage);
    add_role(&d, s, role);
    for (int i = 0; i < features_n; i++)
        if (s->features & FEATURE(i))
            add(&d, features[i].section, features[i].text);
    nest(&d, UPDATE, DEPLOY, "update_config");
    nest(&d, PLACEMENT, DEPLOY, "placement");
    nest(&d, DEPLOY, SERVICE, "deploy");
    nest(&d, WHERRY, SERVICE, "x-wherry");
    buf_printf(out, "  %s%s:\n%s", service_names[role], s->renamed ? RENAMED : "",
               d.sections[SERVICE].data);
    buf_release(&d.sections[SERVICE]);
}

static void write_volumes(const struct stack_file *file, struct buf *out)
{
    const char *heading = "volumes:\n";
    for (int role = 0; role < SERVICES; role++) {
        const struct service_file *s = &file->services[role];
        const char *name = service_names[data_role(role)];
        if (!s->present ||
            (s->storage != NAMED && s->storage != SHARED && s->storage != PER_REPLICA))
            continue;
        buf_printf(out, "%s  %s: ", heading, name);
        heading = "";
        if (s->storage == SHARED)
            buf_printf(out, "{driver_opts: {type: nfs, o: addr=10.0.0.9, device: \":/%s-%s\"}}\n",
                       stack_names[file->stack], name);
        else if (s->storage == PER_REPLICA)
            buf_puts(out, "{x-wherry: {per-replica: true}}\n");
        else if (s->copies)
            buf_printf(out, "{x-wherry: {copies: %d}}\n", s->copies);
        else if (s->names_volume)
            buf_printf(out, "{name: %s_%s}\n", stack_names[file->stack], name);
        else
            buf_puts(out, "{}\n");
    }
}

void stack_write(const struct stack_file *file, struct buf *out)
{
    uint64_t used = 0;
    buf_printf(out, "name: %s\n%sservices:\n", stack_names[file->stack],
               file->backs_up ? "x-wherry: {backup-before-deploy: true}\n" : "");
    if (file->guess) {
        buf_printf(out,
                   "  guess: {image: example/guess:1, environment: {SERVICE: "
                   "'${COMPOSE_PROJECT_NAME}.guess'}, %s}\n%s\n",
                   guesses[file->guess][0], guesses[file->guess][1]);
        return;
    }
    for (int role = 0; role < SERVICES; role++)
        if (file->services[role].present) {
            write_service(file, role, out);
            used |= file->services[role].features;
        }
    write_volumes(file, out);
    for (int i = 0; i < features_n; i++)
        if (used & FEATURE(i) && features[i].top) {
            const struct placeholders values = {
                .stack = file->stack, .number = file->release, .is_open = file->is_network_open};
            placeholders_fill(features[i].top, &values, out);
            buf_putc(out, '\n');
        }
}
