/* SPDX-License-Identifier: Apache-2.0 */
/* `docker build`, in the protocol from before BuildKit, on the node that suits best. */
#include "node/frontend/docker/common/docker_event.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/image/buildkit.h"
#include "node/frontend/docker/image/docker_catalog.h"
#include "node/frontend/docker/image/docker_logins.h"
#include "node/frontend/docker/swarm/docker_network.h"
#include "store/level.h"

#define STACK "docker" /* whose cache all these builds share */

enum {
    NETWORK_LEVEL = 10,
};

static void no_buildkit(struct docker_request *q)
{
    docker_request_refuse(q, 501, DOCKER_NO_BUILDKIT);
}

static json_t *json_query(const struct docker_request *q, const char *name)
{
    const char *text = docker_request_query(q, name);
    return json_loads(*text ? text : "null", JSON_DECODE_ANY, NULL);
}

static void read_all(const struct docker_request *q, const char *name, char ***ret, size_t *ret_n)
{
    json_auto_t *list = json_array();
    const char *key, *value;
    for (size_t i = 0; (key = http_query_at(q->http, i, &value)); i++)
        if (str_equal(key, name) && *value)
            json_array_append_new(list, docker_json_text(value));
    docker_json_read_strings(list, ret, ret_n);
}

/* An argument that is null keeps the Dockerfile's default. */
static bool read_map(const struct docker_request *q, const char *name, struct pair **pairs,
                     size_t *n)
{
    json_auto_t *map = json_query(q, name);
    const char *key;
    json_t *value;
    json_object_foreach (map, key, value)
        if (json_is_string(value))
            recipe_set(pairs, n, key, json_string_value(value));
    return json_is_object(map) || json_is_null(map);
}

/* A build in the default network reaches no container. */
static int read_network(const struct docker_request *q, const char *text, struct build_order *order,
                        struct err *err)
{
    const char *builtin = docker_network_builtin(q->daemon, text);
    cleanup_of(network) struct network network = {0};
    order->recipe.no_network = str_equal(builtin, "none");
    if (!*text || str_equal(text, "default") || builtin)
        return 0;
    if (str_starts(text, "container:"))
        return err_set(err, ERR_UNSUPPORTED,
                       "a build cannot share a container's network: name one of its networks");
    if (store_level(q->daemon->store) < NETWORK_LEVEL)
        return err_set(err, ERR_UNSUPPORTED,
                       "building with --network NAME requires Wherry version 0.10 on all nodes");
    if (swarm_find(q->daemon, TABLE_NETWORK, text, &network, err) < 0)
        return err->code;
    order->recipe.network = steal(&network.name);
    return 0;
}

static int read_order(const struct docker_request *q, struct build_order *order, struct err *err)
{
    const struct docker_catalog *c = q->state;
    const char *file = docker_request_query(q, "dockerfile"),
               *network = docker_request_query(q, "networkmode");
    json_auto_t *cache_from = json_query(q, "cachefrom");
    json_auto_t *outputs = json_query(q, "outputs");
    struct recipe *recipe = &order->recipe;
    *order = (struct build_order){
        .stack = str_copy(STACK),
        .image = str_copy(docker_catalog_name_at(c, 0)),
        .archive = str_copy(c->transfer.upload),
        .dockerfile_name = str_copy(*file ? file : "Dockerfile"),
        .recipe = {.whole_context = true, .target = str_copy(docker_request_query(q, "target"))},
        .no_cache = docker_request_flag(q, "nocache"),
        .pull = docker_request_flag(q, "pull"),
        .shm_bytes = strtoll(docker_request_query(q, "shmsize"), NULL, 10),
        .limits.memory_bytes = strtoll(docker_request_query(q, "memory"), NULL, 10)};
    docker_json_read_strings(c->names, &order->tags, &order->tags_n);
    docker_json_read_strings(cache_from, &order->cache_from, &order->cache_from_n);
    docker_logins_read(q, &order->logins, &order->logins_n);
    read_all(q, "platform", &recipe->platforms, &recipe->platforms_n);
    read_all(q, "extrahosts", &recipe->extra_hosts, &recipe->extra_hosts_n);
    if (!read_map(q, "buildargs", &recipe->args, &recipe->args_n) ||
        !read_map(q, "labels", &recipe->labels, &recipe->labels_n))
        return err_set(err, ERR_INVALID, "buildargs and labels must be JSON objects");
    if (*docker_request_query(q, "remote"))
        return err_set(err, ERR_UNSUPPORTED,
                       "remote build contexts are not supported: download the context and build "
                       "from the directory");
    if (read_network(q, network, order, err) < 0)
        return err->code;
    if (json_array_size(outputs) > 0)
        return err_set(err, ERR_UNSUPPORTED,
                       "--output is not supported: build an image, then use 'docker cp'");
    if (docker_request_flag(q, "squash"))
        return err_set(err, ERR_UNSUPPORTED,
                       "--squash is not supported: copy the files into a final build stage");
    return 0;
}

static bool say(struct docker_request *q, json_t *text)
{
    return docker_catalog_say(q, json_pack("{so}", "stream", text));
}

/* Clients look for these words. */
static void built(struct docker_request *q)
{
    const struct docker_catalog *c = q->state;
    const char *digest = c->transfer.digest, *name;
    bool quiet = docker_request_flag(q, "q");
    docker_catalog_say(q, json_pack("{s{ss}}", "aux", "ID", digest));
    say(q, quiet ? json_sprintf("%s\n", digest)
                 : json_sprintf("Successfully built %.12s\n", digest + strlen("sha256:")));
    for (size_t i = 0; (name = docker_catalog_name_at(c, i)) && !str_starts(name, DOCKER_UNTAGGED);
         i++) {
        if (!quiet)
            say(q, json_sprintf("Successfully tagged %s\n", docker_catalog_familiar(name)));
        docker_event_image(q, "tag", digest, name);
    }
    docker_request_end(q);
}

static void ask_lines(void *arg);

static void on_lines(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct build_read_reply *r = reply;
    struct docker_catalog *c = arg;
    struct err failed;
    if (err)
        return docker_catalog_fail(q, err);
    bool room = !*str_or_empty(r->lines) || docker_request_flag(q, "q") ||
                say(q, docker_json_text(r->lines));
    const char *digest = strchr(str_or_empty(r->result.image), '@');
    c->bytes = r->offset;
    if (!r->done) {
        if (room)
            ask_lines(q);
        return;
    }
    *c->build = '\0';
    if (r->code != 0 || !digest) {
        err_set(&failed, ERR_FAILED, "%s", str_or_empty(r->message));
        return docker_catalog_fail(q, &failed);
    }
    str_fill(c->transfer.digest, sizeof(c->transfer.digest), digest + 1);
    docker_catalog_spread(q, built);
}

static void ask_lines(void *arg)
{
    struct docker_request *q = arg;
    struct docker_catalog *c = q->state;
    struct build_read_request request = {
        .node = c->transfer.node, .id = c->build, .offset = c->bytes};
    if (*c->build)
        docker_request_call(q, "build.read", &request, on_lines, c);
}

static void warn_of_ignored(struct docker_request *q)
{
    static const char *const options[][2] = {{"cpushares", "--cpu-shares"},
                                             {"cpuquota", "--cpu-quota"},
                                             {"cpuperiod", "--cpu-period"},
                                             {"cpusetcpus", "--cpuset-cpus"},
                                             {"cpusetmems", "--cpuset-mems"},
                                             {"memswap", "--memory-swap"},
                                             {"cgroupparent", "--cgroup-parent"},
                                             {"securityopt", "--security-opt"},
                                             {"ulimits", "--ulimit"}};
    for (size_t i = 0; i < ARRAY_SIZE(options); i++) {
        const char *value = docker_request_query(q, options[i][0]);
        if (*value && !str_equal(value, "0") && !str_equal(value, "null") &&
            !str_equal(value, "[]"))
            say(q, json_sprintf("warning: %s is ignored in builds\n", options[i][1]));
    }
}

static void on_started(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    const struct build_start_reply *r = reply;
    struct docker_catalog *c = arg;
    if (err)
        return docker_request_fail(q, err);
    str_fill(c->build, sizeof(c->build), str_or_empty(r->id));
    if (!docker_request_watch(q, &(struct http_events){.on_room = ask_lines}))
        return;
    bool host = str_equal(docker_request_query(q, "networkmode"), "host");
    if (!docker_request_flag(q, "q")) {
        say(q, json_sprintf("Building on %s%s\n", c->transfer.node,
                            host ? ", in an isolated network instead of the host network" : ""));
        warn_of_ignored(q);
    }
    ask_lines(q);
}

static void start(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    cleanup_of(build_start_request) struct build_start_request request = {
        .node = str_copy(c->transfer.node)};
    struct err err;
    if (read_order(q, &request.order, &err) < 0) /* its network may have gone during the upload */
        return docker_request_fail(q, &err);
    docker_request_call(q, "build.start", &request, on_started, c);
}

static void on_builder(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    const struct build_find_reply *r = reply;
    struct docker_catalog *c = arg;
    if (err)
        return docker_request_fail(q, err);
    if (r->found_n == 0 || !*str_or_empty(r->found->node))
        return docker_request_refuse(q, 503, "no node can build this image: %s",
                                     r->found_n ? str_or_empty(r->found->problem) : "");
    str_fill(c->transfer.node, sizeof(c->transfer.node), r->found->node);
    docker_transfer_receive(q, start);
}

static void build(struct docker_request *q)
{
    struct docker_catalog *c = docker_catalog_new(q);
    cleanup_of(build_order) struct build_order order = {0};
    const char *key, *value;
    struct err err;
    if (str_equal(docker_request_query(q, "version"), "2"))
        return no_buildkit(q);
    for (size_t i = 0; (key = http_query_at(q->http, i, &value)); i++)
        if (str_equal(key, "t") && *value && !docker_catalog_name(q, value, ""))
            return;
    if (json_array_size(c->names) == 0)
        docker_catalog_name(q, NULL, "");
    if (read_order(q, &order, &err) < 0)
        return docker_request_fail(q, &err);
    struct build_wish wish = {.image = order.image,
                              .platforms = order.recipe.platforms,
                              .platforms_n = order.recipe.platforms_n};
    struct build_find_request request = {.stack = order.stack, .wishes = &wish, .wishes_n = 1};
    docker_request_call(q, "build.find", &request, on_builder, c);
}

static void prune_next(struct docker_request *q, const struct err *err,
                       const struct job_progress *done)
{
    struct docker_catalog *c = q->state;
    if (err)
        return docker_request_fail(q, err);
    c->bytes += done ? done->bytes : 0;
    if (c->at == c->nodes_n)
        return docker_request_answer(
            q, 200, json_pack("{s[] sI}", "CachesDeleted", "SpaceReclaimed", (json_int_t)c->bytes));
    struct image_prune_request request = {.node = c->nodes[c->at++].name, .builds = true};
    docker_catalog_job(q, request.node, "image.prune", &request, prune_next);
}

/* A node's cache goes whole or not at all, so it stays when some of it is to be kept. */
static void prune(struct docker_request *q)
{
    static const char *const limits[] = {"keep-storage", "reserved-space", "max-used-space",
                                         "min-free-space"};
    bool keeps = json_object_size(q->filters) > 0;
    for (size_t i = 0; i < ARRAY_SIZE(limits); i++)
        keeps |= *docker_request_query(q, limits[i]) &&
                 !str_equal(docker_request_query(q, limits[i]), "0");
    struct docker_catalog *c = docker_catalog_new(q);
    c->at = keeps ? c->nodes_n : 0;
    prune_next(q, NULL, NULL);
}

const struct docker_route docker_build_routes[] = {
    {"POST", "/build", build, "image.load", DOCKER_UPLOAD},
    {"POST", "/build/prune", prune, "image.prune", 0},
    {"POST", "/build/cancel", no_buildkit, "cluster.status", 0},
    {"POST", "/session", no_buildkit, "cluster.status", 0},
    {"POST", "/grpc", buildkit_refuse, "cluster.status", 0},
    {0},
};
