/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/swarm_file.h"

#include "base/base.h"
#include "base/text/json_path.h"
#include "cli/import/docker.h"
#include "cluster/api/swarm_fields.h"

enum form {
    FORM_SAME,
    FORM_NANOSECONDS,
    FORM_NANOCPUS,
    FORM_OCTAL,
    FORM_LABELS, /* without Docker's own */
    FORM_HOSTS,  /* lines of /etc/hosts */
    FORM_ULIMITS,
};

/* A field of the Engine API and its key in Compose. With @items it is a list of objects. */
struct key {
    const char *from;
    const char *to;
    enum form form;
    const struct key *items;
};

#define KEY(key)            .to = (key)
#define KEY_AS(key, as)     .to = (key), .form = FORM_##as
#define ITEMS(key, kind)    .to = (key), .items = kind##_keys
#define NO_KEY              .to = NULL
#define ROW(path, key, ...) {path, key},

static const struct key mount_keys[] = {
    {"Type", KEY("type")},
    {"Source", KEY("source")},
    {"Target", KEY("target")},
    {"ReadOnly", KEY("read_only")},
    {"BindOptions.Propagation", KEY("bind/propagation")},
    {"VolumeOptions.NoCopy", KEY("volume/nocopy")},
    {"VolumeOptions.Subpath", KEY("volume/subpath")},
    {"TmpfsOptions.SizeBytes", KEY("tmpfs/size")},
    {"TmpfsOptions.Mode", KEY_AS("tmpfs/mode", OCTAL)},
    {0},
};

static const struct key config_keys[] = {
    {"ConfigName", KEY("source")}, {"File.Name", KEY("target")},         {"File.UID", KEY("uid")},
    {"File.GID", KEY("gid")},      {"File.Mode", KEY_AS("mode", OCTAL)}, {0},
};

static const struct key secret_keys[] = {
    {"SecretName", KEY("source")}, {"File.Name", KEY("target")},         {"File.UID", KEY("uid")},
    {"File.GID", KEY("gid")},      {"File.Mode", KEY_AS("mode", OCTAL)}, {0},
};

static const struct key resource_keys[] = {
    {"DiscreteResourceSpec.Kind", KEY("discrete_resource_spec/kind")},
    {"DiscreteResourceSpec.Value", KEY("discrete_resource_spec/value")},
    {0},
};

static const struct key preference_keys[] = {{"Spread.SpreadDescriptor", KEY("spread")}, {0}};

static const struct key port_keys[] = {
    {"TargetPort", KEY("target")},
    {"PublishedPort", KEY("published")},
    {"Protocol", KEY("protocol")},
    {"PublishMode", KEY("mode")},
    {0},
};

/* clang-format off */
static const struct key service_keys[] = {
    SWARM_CONTAINER_FIELDS(ROW)
    SWARM_MOUNT_FIELDS(ROW)
    SWARM_NETWORK_FIELDS(ROW)
    SWARM_SCHEDULING_FIELDS(ROW)
    {0},
};
/* clang-format on */

static const struct key volume_keys[] = {
    {"Source", KEY("name")},
    {"VolumeOptions.DriverConfig.Name", KEY("driver")},
    {"VolumeOptions.DriverConfig.Options", KEY("driver_opts")},
    {0},
};

static const struct key network_keys[] = {
    {"Name", KEY("name")},
    {"Internal", KEY("internal")},
    {"Attachable", KEY("attachable")},
    {"EnableIPv6", KEY("enable_ipv6")},
    {"Labels", KEY_AS("labels", LABELS)},
    {0},
};

/* The mapping @key of @object, made if it is missing. */
static json_t *section(json_t *object, const char *key)
{
    if (!json_object_get(object, key))
        json_object_set_new(object, key, json_object());
    return json_object_get(object, key);
}

static bool is_set(const json_t *value)
{
    return json_is_true(value) || json_number_value(value) != 0 || json_string_length(value) ||
           json_array_size(value) || json_object_size(value);
}

/* Put @value, which is taken, at @path. Docker's empty values mean "not set", and are left out. */
static void put(json_t *object, const char *path, json_t *value)
{
    size_t len = strcspn(path, "/");
    cleanup_free char *key = str_printf("%.*s", (int)len, path);
    if (!is_set(value))
        json_decref(value);
    else if (path[len])
        put(section(object, key), path + len + 1, value);
    else
        json_object_set_new(object, key, value);
}

static json_t *convert(enum form form, json_t *value)
{
    json_int_t ms = (json_integer_value(value) + 999999) / 1000000;
    json_t *result = NULL, *item;
    const char *name;
    switch (form) {
    case FORM_SAME:
        return json_incref(value);
    case FORM_NANOSECONDS:
        return ms % 1000 ? json_sprintf("%lldms", ms) : json_sprintf("%llds", ms / 1000);
    case FORM_NANOCPUS:
        return json_sprintf("%g", json_number_value(value) / 1e9);
    case FORM_OCTAL:
        return json_sprintf("0%o", (unsigned)json_integer_value(value) & 07777);
    case FORM_LABELS:
        result = json_object();
        json_object_foreach (value, name, item) {
            if (!str_starts(name, "com.docker."))
                json_object_set(result, name, item);
        }
        break;
    case FORM_HOSTS:
        result = json_array();
        JSON_EACH (item, value) {
            cleanup_free char *line = str_copy(json_string_value(item));
            char *rest = line, *address = strsep(&rest, " ");
            while ((name = strsep(&rest, " ")))
                json_array_append_new(result, json_sprintf("%s=%s", name, address));
        }
        break;
    case FORM_ULIMITS:
        result = json_object();
        JSON_EACH (item, value) {
            json_t *limit = section(result, inspected_text(item, "Name"));
            json_object_set(limit, "soft", inspected_get(item, "Soft"));
            json_object_set(limit, "hard", inspected_get(item, "Hard"));
        }
        break;
    }
    return result;
}

/* Returns @to. */
static json_t *translate(const struct key *keys, const json_t *from, json_t *to)
{
    for (const struct key *key = keys; key && key->from; key++) {
        json_t *value = json_path_get(from, key->from, 0, NULL), *item;
        if (!key->to || !is_set(value))
            continue;
        json_t *result = key->items ? json_array() : convert(key->form, value);
        JSON_EACH (item, key->items ? value : NULL)
            json_array_append_new(result, translate(key->items, item, json_object()));
        put(to, key->to, result);
    }
    return to;
}

struct writer {
    const struct docker *docker;
    const char *stack;
    struct buf *lost;
    json_t *file;
    const json_t *spec; /* of the service that is being written, in Docker … */
    json_t *service;    /* … and in the file */
};

static void lose(struct writer *w, const char *what, const char *which)
{
    buf_printf(w->lost, "%s: %s %s has no equivalent in Wherry\n", inspected_text(w->spec, "Name"),
               what, which);
}

static void add_mode(struct writer *w)
{
    static const char *const updates[][2] = {{"UpdateConfig", "update_config"},
                                             {"RollbackConfig", "rollback_config"}};
    json_t *deploy = section(w->service, "deploy");
    json_object_set(deploy, "replicas", inspected_get(w->spec, "Mode/Replicated/Replicas"));
    if (inspected_get(w->spec, "Mode/Global"))
        put(deploy, "mode", json_string("global"));
    for (size_t i = 0; i < ARRAY_SIZE(updates); i++) {
        json_t *parallelism = inspected_get(inspected_get(w->spec, updates[i][0]), "Parallelism");
        if (parallelism) /* 0 means all, so it counts as set */
            json_object_set(section(deploy, updates[i][1]), "parallelism", parallelism);
    }
}

static void add_constraints(struct writer *w)
{
    json_t *kept = json_array(), *item;
    JSON_EACH (item, inspected_get(w->spec, "TaskTemplate/Placement/Constraints")) {
        const char *text = str_or_empty(json_string_value(item));
        if (str_starts(text, "node.id") || str_starts(text, "engine."))
            lose(w, "the constraint", text);
        else if (!str_starts(text, "node.role")) /* every node has both roles */
            json_array_append(kept, item);
    }
    put(w->service, "deploy/placement/constraints", kept);
}

static void add_networks(struct writer *w)
{
    json_t *item;
    JSON_EACH (item, inspected_get(w->spec, "TaskTemplate/Networks")) {
        json_t *network = inspected_find(w->docker->networks, "Id", inspected_text(item, "Target"));
        const char *name = inspected_text(network, "Name");
        if (!network || str_equal(name, "host")) {
            lose(w, "the host network (use network_mode: host)", inspected_text(item, "Target"));
            continue;
        }
        if (inspected_get(network, "Options/encrypted"))
            lose(w, "the encryption of network", name);
        if (!str_equal(inspected_text(network, "Driver"), "overlay"))
            lose(w, "the driver of network", name);
        bool own = str_equal(inspected_text(network, "Labels/" LABEL_STACK), w->stack);
        const char *key = own ? docker_short_name(w->stack, name) : name;
        json_t *declared = section(section(w->file, "networks"), key);
        if (own)
            translate(network_keys, network, declared);
        else
            put(declared, "external", json_true());
        /* In a Swarm others also find it as STACK_SERVICE. */
        json_t *aliases = json_pack("[s]", inspected_text(w->spec, "Name"));
        json_array_extend(aliases, inspected_get(item, "Aliases"));
        put(section(section(w->service, "networks"), key), "aliases", aliases);
    }
}

static void add_container(struct writer *w)
{
    static const char *const kinds[] = {"configs", "secrets"};
    json_t *container = inspected_get(w->spec, "TaskTemplate/ContainerSpec"), *item;
    const char *name;
    /* Swarm has appended the digest to the name that the user wrote. */
    json_object_set(w->service, "image", inspected_get(w->spec, "Labels/com.docker.stack.image"));
    JSON_EACH (item, inspected_get(container, "Mounts")) {
        name = inspected_text(item, "Source");
        if (*name && str_equal(inspected_text(item, "Type"), "volume"))
            translate(volume_keys, item, section(section(w->file, "volumes"), name));
    }
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
        JSON_EACH (item, inspected_get(w->service, kinds[i]))
            put(section(section(w->file, kinds[i]), inspected_text(item, "source")), "external",
                json_true());
    json_object_foreach (inspected_get(container, "Privileges"), name, item) {
        if (is_set(item) && str_equal(name, "NoNewPrivileges"))
            put(w->service, "security_opt", json_pack("[s]", "no-new-privileges"));
        else if (is_set(item))
            lose(w, "the setting", name);
    }
    cleanup_free char *all = json_dumps(container, 0);
    if (all && (strstr(all, ".Task.") || strstr(all, ".Node.") || strstr(all, ".Service.")) &&
        strstr(all, "{{"))
        lose(w, "a template", "such as {{.Task.Slot}}");
}

/* Mappings in block style, all else as JSON, which is YAML too. */
static void print_yaml(json_t *value, int depth, struct buf *out)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyz0123456789_.-";
    const char *key;
    json_t *item;
    if (depth >= 0 && json_object_size(value) > 0) {
        json_object_foreach (value, key, item) {
            buf_printf(out, "\n%*s", 2 * depth, "");
            if (key[0] >= 'a' && !key[strspn(key, plain)])
                buf_puts(out, key);
            else
                buf_put_json(out, key);
            buf_putc(out, ':');
            print_yaml(item, depth + 1, out);
        }
    } else if (depth >= 0 && json_array_size(value) > 0) {
        JSON_EACH (item, value) {
            buf_printf(out, "\n%*s-", 2 * depth, "");
            print_yaml(item, -1, out);
        }
    } else {
        cleanup_free char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_REAL_PRECISION(3));
        buf_putc(out, ' ');
        for (const char *c = str_or_empty(text); *c; c++)
            buf_printf(out, *c == '$' ? "$%c" : "%c", *c);
    }
}

void swarm_file_write(const struct docker *docker, const char *stack, struct buf *out,
                      struct buf *lost)
{
    struct writer w = {.docker = docker, .stack = stack, .lost = lost, .file = json_object()};
    json_t *service;
    put(w.file, "name", json_string(stack));
    JSON_EACH (service, docker->services) {
        w.spec = inspected_get(service, "Spec");
        if (!str_equal(inspected_text(w.spec, "Labels/" LABEL_STACK), stack))
            continue;
        const char *name = inspected_text(w.spec, "Name");
        if (inspected_get(w.spec, "Mode/ReplicatedJob") ||
            inspected_get(w.spec, "Mode/GlobalJob")) {
            buf_printf(lost, "skipping job %s: deploying it would run it again\n", name);
            continue;
        }
        w.service = section(section(w.file, "services"), docker_short_name(stack, name));
        translate(service_keys, w.spec, w.service);
        add_container(&w);
        add_networks(&w);
        add_mode(&w);
        add_constraints(&w);
    }
    buf_puts(out, "# Generated by 'wherry import' from Swarm services.");
    print_yaml(w.file, 0, out);
    buf_putc(out, '\n');
    json_decref(w.file);
}
