/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a ServiceSpec that say how many tasks run, where, and how they are replaced. */
#include "base/base.h"
#include "base/container/device_request.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/swarm/swarm_spec_setting.h"

enum {
    ALL_AT_ONCE = 10000, /* as the Compose reader stores a parallelism of 0 */
};

static json_t *show_name(const struct swarm_scope *scope, const struct spec *spec)
{
    (void)spec;
    return json_sprintf("%s_%s", scope->stack, scope->service);
}

/* A Compose file's labels and deploy.labels are one list here, so tools find them in both places.
 */
static json_t *show_labels(const struct swarm_scope *scope, const struct spec *spec)
{
    json_t *labels = docker_json_pairs(spec->labels, spec->labels_n);
    json_object_set_new(labels, SWARM_STACK_LABEL, json_string(scope->stack));
    return labels;
}

static void check_labels(struct swarm_reading *r, json_t *value)
{
    cleanup_of(spec) struct spec scratch = {0};
    swarm_json_pairs(value, "", &scratch.labels, &scratch.labels_n, r->err);
}

/* --- mode ------------------------------------------------------------------------------------- */

static const char *const modes[] = {[MODE_REPLICATED] = "Replicated",
                                    [MODE_GLOBAL] = "Global",
                                    [MODE_REPLICATED_JOB] = "ReplicatedJob",
                                    [MODE_GLOBAL_JOB] = "GlobalJob"};

static int64_t at_once(const struct spec *spec)
{
    return spec->job.parallelism ? spec->job.parallelism : spec->replicas;
}

static json_t *show_mode(const struct swarm_scope *scope, const struct spec *spec)
{
    json_t *mode = json_object();
    (void)scope;
    if (spec->mode == MODE_REPLICATED)
        swarm_json_put(mode, "Replicas", json_integer(spec->replicas));
    if (spec->mode == MODE_REPLICATED_JOB) {
        swarm_json_put(mode, "MaxConcurrent", json_integer(at_once(spec)));
        swarm_json_put(mode, "TotalCompletions", json_integer(spec->replicas));
    }
    return json_pack("{so}", modes[spec->mode], mode);
}

static int64_t number_or(struct swarm_reading *r, json_t *json, const char *path, int64_t absent)
{
    return swarm_json_at(json, path, r->err) ? swarm_json_number(json, path, r->err) : absent;
}

static void take_mode(struct swarm_reading *r, json_t *value)
{
    struct spec *spec = r->spec;
    spec->mode = MODE_REPLICATED;
    for (size_t i = 0; i < ARRAY_SIZE(modes); i++)
        if (swarm_json_at(value, modes[i], r->err))
            spec->mode = (enum service_mode)i;
    if (r->stored->image && spec->mode != r->stored->mode)
        swarm_json_refuse(r->err, "service mode change is not allowed: remove the service first");
    if (spec->mode == MODE_REPLICATED)
        spec->replicas = number_or(r, value, "Replicated.Replicas", 1);
    if (spec->mode == MODE_REPLICATED_JOB) {
        int64_t most = number_or(r, value, "ReplicatedJob.MaxConcurrent", 1);
        spec->replicas = number_or(r, value, "ReplicatedJob.TotalCompletions", most);
        if (most != at_once(spec))
            spec->job.parallelism = most;
    }
}

/* --- placement -------------------------------------------------------------------------------- */

static json_t *show_constraints(const struct swarm_scope *scope, const struct spec *spec)
{
    json_t *list = json_array();
    (void)scope;
    for (size_t i = 0; i < spec->constraints_n; i++) {
        const struct constraint *c = &spec->constraints[i];
        json_array_append_new(list, json_sprintf("%s %s %s", c->key,
                                                 c->negated ? "!=" : "==", str_or_empty(c->value)));
    }
    return list;
}

static char *trim(char *text)
{
    for (size_t len = strlen(text); len > 0 && strchr(" \t", text[len - 1]);)
        text[--len] = '\0';
    return text + strspn(text, " \t");
}

static const char *arch_name(const char *given)
{
    return str_equal(given, "x86_64") ? "amd64" : str_equal(given, "aarch64") ? "arm64" : given;
}

static void take_constraint(struct swarm_reading *r, const char *given)
{
    cleanup_free char *text = str_copy(given);
    cleanup_of(node) struct node node = {0};
    char *sign = text + strcspn(text, "=!");
    if (!*sign || sign[1] != '=') {
        swarm_json_refuse(
            r->err, "invalid constraint '%.80s': expected == or !=, such as node.labels.zone==a",
            given);
        return;
    }
    const bool negated = *sign == '!';
    *sign = '\0';
    const char *key = trim(text), *value = trim(sign + 2);
    if (str_equal(key, "node.role")) {
        if (str_equal(value, "manager") == negated)
            swarm_warn(
                r, "constraint %s is ignored: every node is a manager; use a node label instead",
                given);
        return;
    }
    if (str_equal(key, "node.platform.arch"))
        value = arch_name(value);
    const bool by_id = str_equal(key, "node.id") && strlen(value) == SWARM_ID_LEN &&
                       swarm_find(r->scope->daemon, TABLE_NODE, value, &node, NULL) == 0;
    r->spec->constraints[r->spec->constraints_n++] = (struct constraint){
        .key = str_starts(key, "engine.labels.") ? str_printf("node%s", strchr(key, '.'))
                                                 : str_copy(key),
        .negated = negated,
        .value = by_id ? str_printf("%" PRId64, node.id) : str_copy(value)};
}

static void take_constraints(struct swarm_reading *r, json_t *value)
{
    const size_t n = json_array_size(swarm_json_list(value, "", r->err));
    PART_RENEW(constraint, r->spec->constraints, n);
    for (size_t i = 0; i < n; i++)
        take_constraint(r, swarm_json_text(json_array_get(value, i), "", r->err));
}

/* Clients copy this list from the image, which the scheduler follows anyway. */
static void check_platforms(struct swarm_reading *r, json_t *value)
{
    const size_t n = json_array_size(swarm_json_list(value, "", r->err));
    struct node *nodes;
    size_t nodes_n;
    bool fits = true;
    store_list(r->scope->daemon->store, TABLE_NODE, BY_NONE, 0, &nodes, &nodes_n);
    for (size_t i = 0; i < nodes_n && n > 0 && fits; i++) {
        fits = nodes[i].witness;
        for (size_t k = 0; k < n; k++) {
            const char *arch = swarm_json_text(json_array_get(value, k), "Architecture", r->err);
            const char *os = swarm_json_text(json_array_get(value, k), "OS", r->err);
            fits |= (!*arch || str_equal(arch_name(arch), nodes[i].arch)) &&
                    (!*os || str_equal(os, nodes[i].os));
        }
    }
    record_free_list(&node_type, nodes, nodes_n);
    if (!fits)
        swarm_warn(r, "Placement.Platforms is ignored: tasks run on any node that can run the "
                      "image; to restrict them, use a constraint on node.platform.arch");
}

static json_t *show_spread(const struct swarm_scope *scope, const struct spec *spec)
{
    json_t *list = json_array();
    (void)scope;
    for (size_t i = 0; i < spec->spread_n; i++)
        json_array_append_new(list,
                              json_pack("{s{ss}}", "Spread", "SpreadDescriptor", spec->spread[i]));
    return list;
}

static void take_spread(struct swarm_reading *r, json_t *value)
{
    json_auto_t *labels = json_array();
    for (size_t i = 0; i < json_array_size(swarm_json_list(value, "", r->err)); i++) {
        const char *key =
            swarm_json_text(json_array_get(value, i), "Spread.SpreadDescriptor", r->err);
        if (str_starts(key, "node.labels."))
            json_array_append_new(labels, json_string(key));
        else
            swarm_warn(r, "spread=%s is ignored: only spread=node.labels.KEY is supported", key);
    }
    swarm_json_strings(labels, "", &r->spec->spread, &r->spec->spread_n, r->err);
}

json_t *swarm_resources(const struct resource *resources, size_t n)
{
    json_t *list = json_array();
    for (size_t i = 0; i < n; i++)
        json_array_append_new(list, json_pack("{s{ss sI}}", "DiscreteResourceSpec", "Kind",
                                              resources[i].name, "Value",
                                              (json_int_t)resources[i].count));
    return list;
}

static json_t *show_generic(const struct swarm_scope *scope, const struct spec *spec)
{
    (void)scope;
    return swarm_resources(spec->resources, spec->resources_n);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct resource *)a)->name, ((const struct resource *)b)->name);
}

static void take_generic(struct swarm_reading *r, json_t *value)
{
    const size_t n = json_array_size(swarm_json_list(value, "", r->err));
    PART_RENEW(resource, r->spec->resources, n);
    for (size_t i = 0; i < n; i++) {
        json_t *one = swarm_json_at(json_array_get(value, i), "DiscreteResourceSpec", r->err);
        if (!one)
            swarm_json_refuse(r->err, "only discrete resources can be reserved, such as gpu=2");
        r->spec->resources[r->spec->resources_n++] =
            (struct resource){str_copy(swarm_json_text(one, "Kind", r->err)),
                              swarm_json_number(one, "Value", r->err)};
    }
    qsort(r->spec->resources, n, sizeof(struct resource), by_name);
    for (size_t i = 0; i < n; i++)
        if (options_lack_counted_gpu(&r->spec->options, r->spec->resources[i].name))
            swarm_warn(r,
                       "the generic resource '%.64s' is only a count, and gives the container no "
                       "GPU; use 'gpus: all' with 'wherry deploy'",
                       r->spec->resources[i].name);
}

/* Any new number asks for one restart. It is noted unless the count of restarts will show it. */
static void take_force(struct swarm_reading *r, json_t *value)
{
    (void)value;
    r->spec->restarts = r->spec->restarts != 0 && r->stored->image ? r->stored->restarts + 1 : 0;
}

const struct swarm_part swarm_cluster_parts[] = {SWARM_SCHEDULING_FIELDS(SWARM_PART){0}};
