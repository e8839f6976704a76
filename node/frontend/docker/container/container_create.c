/* SPDX-License-Identifier: Apache-2.0 */
/* POST /containers/create: find the image on some node, make a spec, have it placed. */
#include "base/container/container_signal.h"
#include "base/list.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/container/container_check.h"
#include "node/frontend/docker/container/container_internal.h"
#include "node/frontend/docker/container/docker_mac.h"
#include "node/frontend/docker/swarm/swarm_spec.h"
#include "node/plan/pin_rules.h"

struct creating {
    size_t asked; /* nodes that have not answered */
    bool found;
    json_t *warnings;
    json_t *volumes; /* still to be created: see docker_mounts_read() */
    struct change_solo_act change;
};

static void create_rest(struct docker_request *q);

static void release(struct docker_request *q)
{
    struct creating *w = q->state;
    json_decref(w->warnings);
    json_decref(w->volumes);
    record_release(&change_solo_act_type, &w->change);
}

/* The object at @key of @body, which is made if it is missing. */
static json_t *object_at(json_t *body, const char *key)
{
    if (!docker_json_get(body, key))
        json_object_set_new(body, key, json_object());
    return docker_json_get(body, key);
}

/* Lists show these without asking for the image. */
static void inherit(json_t *body, const struct image_record *image)
{
    json_t *labels = object_at(body, "Labels"), *exposed = object_at(body, "ExposedPorts");
    for (size_t i = 0; i < image->labels_n; i++) {
        const char *text = str_or_empty(image->labels[i]);
        size_t len = strcspn(text, "=");
        if (text[len] && !json_object_getn(labels, text, len) && !str_starts(text, "wherry."))
            json_object_setn_new(labels, text, len, docker_json_text(text + len + 1));
    }
    for (size_t i = 0; i < image->exposed_n; i++)
        json_object_set_new(exposed, image->exposed[i], json_object());
    if (!docker_json_get(body, "StopSignal") &&
        container_signal_number(str_or_empty(image->stop_signal)))
        json_object_set_new(body, "StopSignal", docker_json_text(image->stop_signal));
}

/* An entrypoint drops the image's command; [""] is no entrypoint. */
static int settle_command(const json_t *body, const struct image_record *image, struct spec *spec,
                          struct err *err)
{
    if (spec->entrypoint_n == 0 && spec->command_n == 0)
        for (size_t i = 0; i < image->cmd_n; i++)
            LIST_ADD(spec->command) = str_copy(image->cmd[i]);
    if (spec->entrypoint_n == 1 && !*spec->entrypoint[0])
        free(spec->entrypoint[--spec->entrypoint_n]);
    if (!docker_json_get(body, "Entrypoint"))
        for (size_t i = 0; i < image->entrypoint_n; i++)
            LIST_ADD(spec->entrypoint) = str_copy(image->entrypoint[i]);
    spec->entrypoint_set = spec->command_set = true;
    return spec->entrypoint_n + spec->command_n > 0
               ? 0
               : err_set(err, ERR_INVALID, "no command specified");
}

/* Other nodes fetch an image by name and digest, so an id will not do. */
static int settle_image(const struct image_record *image, struct spec *spec, struct err *err)
{
    const char *digest = str_or_empty(image->digest);
    cleanup_free char *as_id = str_printf("sha256:%s", spec->image);
    if (str_starts(spec->image, "sha256:") || str_starts(digest, as_id)) {
        free(spec->image);
        spec->image =
            image->names_n > 0 ? str_copy(image->names[0]) : str_printf("unnamed@%s", digest);
    }
    spec->pull_policy = PULL_NEVER;
    spec->image_architectures = str_copy(image->architecture);
    return pin_name(spec->image, digest, &spec->image_digest, err);
}

/* Clients send a hundred empty values, which the state need not hold. */
static void drop_empty(json_t *object)
{
    for (void *at = json_object_iter(object), *next; at; at = next) {
        const json_t *v = json_object_iter_value(at);
        next = json_object_iter_next(object, at);
        if (!json_is_true(v) && !json_integer_value(v) &&
            json_string_length(v) + json_array_size(v) + json_object_size(v) == 0)
            json_object_del(object, json_object_iter_key(at));
    }
}

static char *keep_given(const json_t *body)
{
    static const char *const kept[] = {
        "Image",       "HostConfig",  "ExposedPorts", "Volumes",      "Healthcheck", "StopSignal",
        "StopTimeout", "AttachStdin", "AttachStdout", "AttachStderr", "MacAddress"};
    json_auto_t *given = json_object();
    for (size_t i = 0; i < ARRAY_SIZE(kept); i++)
        json_object_set(given, kept[i], docker_json_get(body, kept[i]));
    drop_empty(docker_json_get(given, "HostConfig.LogConfig"));
    drop_empty(docker_json_get(given, "HostConfig.RestartPolicy"));
    drop_empty(docker_json_get(given, "HostConfig"));
    return json_dumps(given, JSON_COMPACT);
}

static void on_created(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    const struct container_create_reply *made = reply;
    const struct creating *w = q->state;
    cleanup_of(service) struct service s = {0};
    (void)arg;
    if (err)
        docker_request_fail(q, err);
    else if (docker_run_find(q->daemon->store, str_or_empty(made->name), &s) < 0)
        docker_request_refuse(q, 409, "the container was created, but was removed in the meantime");
    else
        docker_request_answer(q, 201,
                              json_pack("{ss sO}", "Id", s.spec.solo.id, "Warnings", w->warnings));
}

/* Create the next volume that has options, or else the container. One that exists is left alone. */
static void create_next(struct docker_request *q, const struct err *err, const void *reply,
                        void *arg)
{
    struct creating *w = q->state;
    void *next = json_object_iter(w->volumes);
    struct err invalid = {0};
    (void)reply;
    (void)arg;
    if (err && err->code != ERR_EXISTS)
        return docker_request_fail(q, err);
    if (!next)
        return docker_request_call(q, "container.act", &w->change, on_created, NULL);
    json_t *options = json_object_iter_value(next);
    cleanup_of(volume_request) struct volume_request r = {
        .volume = str_copy(json_object_iter_key(next)), .row_only = true};
    cleanup_of(volume) struct volume row = {0};
    swarm_volume_options(options, "DriverConfig.Name", "DriverConfig.Options", &r.options,
                         &r.options_n, &invalid);
    swarm_json_pairs(options, "Labels", &r.labels, &r.labels_n, &invalid);
    json_object_del(w->volumes, r.volume);
    if (store_find(q->daemon->store, TABLE_VOLUME, r.volume, &row) == 0)
        docker_request_after(q, 0, 0, create_rest);
    else if (invalid.code)
        docker_request_fail(q, &invalid);
    else
        docker_request_call(q, "volume.create", &r, create_next, NULL);
}

static void create_rest(struct docker_request *q)
{
    create_next(q, NULL, NULL, NULL);
}

static void warn_of_networks(struct daemon *d, const json_t *body, const struct spec *spec,
                             json_t *warnings)
{
    json_t *endpoints = docker_json_get(body, "NetworkingConfig.EndpointsConfig");
    for (void *at = json_object_iter(endpoints); at; at = json_object_iter_next(endpoints, at)) {
        docker_endpoint_warn(json_object_iter_value(at), warnings);
        docker_mac_warn(d, json_object_iter_value(at), spec, warnings);
    }
    docker_mac_warn(d, body, spec, warnings);
    if (spec->networks_n == 0 && json_object_size(docker_json_get(body, "HostConfig.PortBindings")))
        json_array_append_new(warnings,
                              json_string("ports are not published in this network mode"));
}

static void create_from(struct docker_request *q, const struct image_record *image)
{
    struct creating *w = q->state;
    struct spec *spec = &w->change.spec;
    const char *name = docker_request_query(q, "name");
    struct err err = {0};
    w->found = true;
    inherit(q->body, image);
    if (docker_config_read(q->body, spec, w->warnings, &err) < 0 ||
        settle_command(q->body, image, spec, &err) < 0 || settle_image(image, spec, &err) < 0 ||
        docker_mounts_read(q, image, spec, w->volumes, w->warnings, &err) < 0 ||
        docker_networks_read(q, spec, &err) < 0 || docker_shared_read(q, spec, &err) < 0 ||
        container_check_request(q, spec, w->warnings, &err) < 0 || err.code) {
        /* At 404 the client would pull the image. */
        docker_request_refuse(q, 400, "%s", err.msg);
        return;
    }
    warn_of_networks(q->daemon, q->body, spec, w->warnings);
    spec->solo.name = str_copy(name + (*name == '/'));
    spec->solo.given = keep_given(q->body);
    create_rest(q);
}

static void on_image(struct docker_request *q, const struct err *err, const void *reply, void *arg);

static void ask(struct docker_request *q, char *node)
{
    cleanup_free char *name = str_copy(docker_json_string(q->body, "Image"));
    ((struct creating *)q->state)->asked++;
    docker_request_call(q, "image.inspect", &(struct image_request){name, node}, on_image,
                        node ? NULL : q);
}

/* An image of another platform counts as missing, so the client pulls the right one. @platform is
 * "[OS/]ARCHITECTURE[/VARIANT]", or "OS". */
static bool fits_platform(const char *platform, const struct image_record *image)
{
    static const struct {
        const char *name, *meaning;
    } aliases[] = {{"aarch64", "arm64"}, {"x86_64", "amd64"}, {"x86-64", "amd64"},
                   {"i386", "386"},      {"armhf", "arm"},    {"armel", "arm"}};
    cleanup_free char *copy = str_copy(platform);
    char *rest = copy;
    const char *architecture = strsep(&rest, "/"), *variant = str_or_empty(image->variant);
    if (strcasecmp(architecture, "linux") == 0)
        architecture = str_or_empty(strsep(&rest, "/"));
    for (size_t i = 0; i < ARRAY_SIZE(aliases); i++)
        if (strcasecmp(architecture, aliases[i].name) == 0)
            architecture = aliases[i].meaning;
    if (*architecture && strcasecmp(architecture, str_or_empty(image->architecture)) != 0)
        return false;
    return !rest || !*rest || !*variant ||
           str_equal(rest + (*rest == 'v'), variant + (*variant == 'v'));
}

/* Tools recreate a container from its own inspect, where the node's label was only a report. */
static void drop_reported_node(json_t *labels)
{
    if (json_equal(json_object_get(labels, DOCKER_SCHEDULED_LABEL),
                   json_object_get(labels, SOLO_NODE_LABEL)))
        json_object_del(labels, SOLO_NODE_LABEL);
    json_object_del(labels, DOCKER_SCHEDULED_LABEL);
}

/* @arg is set for this node, which is asked before the others. */
static void on_image(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    struct creating *w = q->state;
    struct node *nodes = NULL;
    size_t n = 0;
    if (w->found)
        return;
    if (!err && fits_platform(docker_request_query(q, "platform"), reply)) {
        create_from(q, reply);
        return;
    }
    if (arg)
        store_list(q->daemon->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        if (nodes[i].id != q->daemon->id && nodes[i].status == NODE_UP && !nodes[i].witness)
            ask(q, nodes[i].name);
    record_free_list(&node_type, nodes, n);
    if (--w->asked == 0)
        docker_request_refuse(q, 404, "No such image: %s", docker_json_string(q->body, "Image"));
}

static void create(struct docker_request *q)
{
    static const char *const objects[] = {"HostConfig", "ExposedPorts", "Volumes", "Healthcheck",
                                          "NetworkingConfig"};
    struct creating *w = docker_request_state(q, sizeof(*w), release);
    w->warnings = json_array();
    w->volumes = json_object();
    w->change.action = SOLO_CREATE;
    drop_reported_node(docker_json_get(q->body, "Labels"));
    for (size_t i = 0; i < ARRAY_SIZE(objects); i++) {
        const json_t *value = docker_json_get(q->body, objects[i]);
        if (value && !json_is_object(value)) {
            docker_request_refuse(q, 400, "invalid JSON: %s must be an object", objects[i]);
            return;
        }
    }
    if (json_object_get(docker_json_get(q->body, "Labels"), "com.docker.swarm.task.id"))
        docker_request_refuse(
            q, 400,
            "cannot create a copy of a service's task (label com.docker.swarm.task.id); to "
            "update the service's image automatically, add 'x-wherry: {update: true}' to it");
    else if (*docker_json_string(q->body, "Image"))
        ask(q, NULL);
    else
        docker_request_refuse(q, 400, "the container configuration requires an Image");
}

const struct docker_route docker_container_create_routes[] = {
    {"POST", "/containers/create", create, "container.act", 0},
    {0},
};
