/* SPDX-License-Identifier: Apache-2.0 */
/* GET /containers/json. Rows and filters are made from what inspect shows. */
#include "node/frontend/docker/common/docker_filter.h"
#include "node/frontend/docker/common/docker_task_images.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/container/compose_client.h"
#include "node/frontend/docker/container/container_internal.h"
#include "node/frontend/docker/container/task_inspect.h"

static int64_t created_ms(const struct docker_container *c)
{
    return c->task.created_ms ? c->task.created_ms : c->info.started_ms;
}

static char *age(int64_t ms)
{
    static const struct {
        int64_t seconds;
        const char *name;
    } units[] = {{2592000, "months"}, {604800, "weeks"}, {86400, "days"},
                 {3600, "hours"},     {60, "minutes"},   {1, "seconds"}};
    for (size_t i = 0; i < ARRAY_SIZE(units); i++)
        if (ms / 1000 >= 2 * units[i].seconds)
            return str_printf("%" PRId64 " %s", ms / 1000 / units[i].seconds, units[i].name);
    return str_copy("1 second");
}

static json_t *status_text(struct daemon *d, const struct docker_container *c, const json_t *state)
{
    const char *status = docker_json_string(state, "Status"),
               *health = docker_json_string(state, "Health.Status");
    bool up = str_equal(status, "running") || str_equal(status, "paused");
    int64_t at_ms = up ? c->info.started_ms : c->info.finished_ms;
    cleanup_free char *since = age(daemon_now_ms(d) - (at_ms ? at_ms : c->task.state_ms));
    if (str_equal(status, "created"))
        return json_string("Created");
    if (str_equal(status, "dead"))
        return json_sprintf("Dead (%s is down)", c->node);
    if (!up)
        return json_sprintf("%s (%" PRId64 ") %s ago",
                            str_equal(status, "exited") ? "Exited" : "Restarting",
                            docker_json_int(state, "ExitCode"), since);
    const char *note = str_equal(status, "paused")     ? "Paused"
                       : str_equal(health, "starting") ? "health: starting"
                                                       : health;
    return *note ? json_sprintf("Up %s (%s)", since, note) : json_sprintf("Up %s", since);
}

static json_t *ports_of(json_t *map)
{
    json_t *list = json_array();
    for (void *at = json_object_iter(map); at; at = json_object_iter_next(map, at)) {
        const char *key = json_object_iter_key(at), *type = str_ends(key, "/udp") ? "udp" : "tcp";
        const json_t *item, *bound = json_object_iter_value(at);
        int port = (uint16_t)strtol(key, NULL, 10);
        if (json_array_size(bound) == 0)
            json_array_append_new(list, json_pack("{si ss}", "PrivatePort", port, "Type", type));
        JSON_EACH (item, bound)
            json_array_append_new(
                list, json_pack("{ss si si ss}", "IP", docker_json_string(item, "HostIp"),
                                "PrivatePort", port, "PublicPort",
                                (int)strtol(docker_json_string(item, "HostPort"), NULL, 10), "Type",
                                type));
    }
    return list;
}

static json_t *row_of(struct daemon *d, const struct docker_container *c, const json_t *all)
{
    cleanup_buf struct buf command = BUF_INIT;
    const json_t *item;
    buf_puts(&command, docker_json_string(all, "Path"));
    JSON_EACH (item, docker_json_get(all, "Args")) {
        const char *word = docker_json_string(item, "");
        buf_printf(&command, strchr(word, ' ') ? " '%s'" : " %s", word);
    }
    json_t *row = json_pack(
        "{ss s[s] ss ss so sI so sO ss so s{ss} s{sO} sO}", "Id", c->id, "Names",
        docker_json_string(all, "Name"), "Image", docker_json_string(all, "Config.Image"),
        "ImageID", docker_json_string(all, "Image"), "Command", docker_json_text(command.data),
        "Created", (json_int_t)(created_ms(c) / 1000), "Ports",
        ports_of(docker_json_get(all, "NetworkSettings.Ports")), "Labels",
        docker_json_get(all, "Config.Labels"), "State", docker_json_string(all, "State.Status"),
        "Status", status_text(d, c, docker_json_get(all, "State")), "HostConfig", "NetworkMode",
        docker_json_string(all, "HostConfig.NetworkMode"), "NetworkSettings", "Networks",
        docker_json_get(all, "NetworkSettings.Networks"), "Mounts", docker_json_get(all, "Mounts"));
    if (docker_container_alias(c))
        json_array_insert_new(docker_json_get(row, "Names"), 0,
                              json_sprintf("/%s", docker_container_alias(c)));
    docker_size_show(c, row);
    return row;
}

static bool is(const json_t *filters, const char *key, const char *text)
{
    return docker_filter(filters, key, DOCKER_EXACT, text);
}

static bool has_port(const json_t *filters, const char *key, const json_t *row, const char *field)
{
    const json_t *item;
    bool found = !json_object_get(filters, key);
    const json_t *value;
    JSON_EACH (value, json_object_get(filters, key)) {
        const char *protocol;
        int first, last;
        if (!docker_filter_port_range(docker_json_string(value, ""), &first, &last, &protocol))
            continue;
        for (size_t i = 0; (item = json_array_get(docker_json_get(row, "Ports"), i)); i++)
            found |= docker_json_get(item, field) && docker_json_int(item, field) >= first &&
                     docker_json_int(item, field) <= last &&
                     str_equal(docker_json_string(item, "Type"), protocol);
    }
    return found;
}

static bool has_parts(const json_t *f, const json_t *row)
{
    json_t *networks = docker_json_get(row, "NetworkSettings.Networks");
    bool network = !json_object_get(f, "network"), volume = !json_object_get(f, "volume");
    const json_t *item;
    for (void *at = json_object_iter(networks); at; at = json_object_iter_next(networks, at))
        network |= is(f, "network", json_object_iter_key(at)) ||
                   docker_filter(f, "network", DOCKER_ID,
                                 docker_json_string(json_object_iter_value(at), "NetworkID"));
    JSON_EACH (item, docker_json_get(row, "Mounts"))
        volume |= is(f, "volume",
                     docker_json_string(item, docker_json_get(item, "Name") ? "Name" : "Source")) ||
                  is(f, "volume", docker_json_string(item, "Destination"));
    return network && volume && has_port(f, "publish", row, "PublicPort") &&
           has_port(f, "expose", row, "PrivatePort");
}

static bool has_image(const json_t *f, const json_t *row)
{
    const char *name = docker_json_string(row, "Image"), *id = docker_json_string(row, "ImageID");
    cleanup_free char *other =
        str_ends(name, ":latest")
            ? str_printf("%.*s", (int)(strlen(name) - strlen(":latest")), name)
            : str_printf("%s:latest", name);
    return is(f, "ancestor", name) || is(f, "ancestor", other) || is(f, "ancestor", id) ||
           (*id && docker_filter(f, "ancestor", DOCKER_ID, id + strlen("sha256:")));
}

static bool has_name(const json_t *f, const json_t *row)
{
    const json_t *item;
    JSON_EACH (item, docker_json_get(row, "Names")) {
        const char *name = docker_json_string(item, "");
        if (docker_filter(f, "name", DOCKER_PATTERN, name) ||
            docker_filter(f, "name", DOCKER_PATTERN, name + 1))
            return true;
    }
    return false;
}

static bool passes(const json_t *f, const struct docker_container *c, const json_t *all,
                   const json_t *row)
{
    const char *status = docker_json_string(row, "State"),
               *health = docker_json_string(all, "State.Health.Status");
    cleanup_free char *code = str_printf("%" PRId64, docker_json_int(all, "State.ExitCode"));
    bool task = c->task.id && !spec_is_standalone(&c->spec);
    return docker_filter(f, "id", DOCKER_PREFIX, c->id) && has_name(f, row) &&
           docker_filter_labels(f, docker_json_get(row, "Labels")) && is(f, "status", status) &&
           is(f, "health", *health ? health : "none") &&
           is(f, "exited", str_equal(status, "exited") ? code : "-") &&
           (is(f, "is-task", task ? "true" : "false") || is(f, "is-task", task ? "1" : "0")) &&
           has_image(f, row) && has_parts(f, row);
}

static int newest_first(const void *a, const void *b)
{
    int64_t x = created_ms(*(const struct docker_container *const *)a),
            y = created_ms(*(const struct docker_container *const *)b);
    return (x < y) - (x > y);
}

/* The place of the container that the filter @key names; @n when it names none. */
static size_t place_of(const json_t *f, const char *key, const struct docker_container **all,
                       size_t n)
{
    for (size_t i = 0; i < n && json_object_get(f, key); i++)
        if (is(f, key, all[i]->name))
            return i;
    size_t found = n, matches = 0;
    for (size_t i = 0; i < n && json_object_get(f, key); i++)
        if (docker_filter(f, key, DOCKER_PREFIX, all[i]->id)) {
            found = i;
            matches++;
        }
    return matches == 1 ? found : n;
}

static void answer(struct docker_request *q, const struct docker_container *found, size_t n)
{
    cleanup_free const struct docker_container **sorted = mem_alloc(n, sizeof(void *));
    long limit = strtol(docker_request_query(q, "limit"), NULL, 10);
    bool stopped_too =
        docker_request_flag(q, "all") || limit > 0 || json_object_get(q->filters, "status");
    for (size_t i = 0; i < n; i++)
        sorted[i] = &found[i];
    qsort(sorted, n, sizeof(void *), newest_first);
    size_t before = place_of(q->filters, "before", sorted, n),
           end = place_of(q->filters, "since", sorted, n);
    if ((before == n && json_object_get(q->filters, "before")) ||
        (end == n && json_object_get(q->filters, "since"))) {
        docker_request_refuse(q, 404, "No such container in the filter 'before' or 'since'");
        return;
    }
    json_t *rows = json_array();
    const bool is_for_compose = compose_client_sees_tasks(q, found, n);
    for (size_t i = before < n ? before + 1 : 0;
         i < end && (limit <= 0 || json_array_size(rows) < (size_t)limit); i++) {
        const struct image_record *image = docker_task_images_find(q, sorted[i]);
        json_auto_t *all = docker_container_show(q->daemon, sorted[i], image);
        task_inspect_show(q->daemon, sorted[i], image, all);
        if (is_for_compose)
            compose_client_add_labels(sorted[i], docker_json_get(all, "Config.Labels"));
        json_auto_t *row = row_of(q->daemon, sorted[i], all);
        if ((stopped_too || docker_json_bool(all, "State.Running")) &&
            passes(q->filters, sorted[i], all, row))
            json_array_append(rows, row);
    }
    docker_request_answer(q, 200, rows);
}

static void on_listed(struct docker_request *q, const struct docker_container *found, size_t n)
{
    (void)found;
    (void)n;
    docker_task_images_load(q, answer);
}

static void list(struct docker_request *q)
{
    struct err err;
    if (docker_filter_check(q->filters,
                            "ancestor before=ONE exited=NUMBER expose=PORTS id is-task=BOOL label "
                            "name=REGEX network publish=PORTS since=ONE volume "
                            "health=starting|healthy|unhealthy|none "
                            "status=created|restarting|running|removing|paused|exited|dead",
                            &err) < 0)
        docker_request_fail(q, &err);
    else if (docker_request_flag(q, "size"))
        docker_container_list_measured(q, on_listed);
    else
        docker_container_list_all(q, on_listed);
}

const struct docker_route docker_container_list_routes[] = {
    {"GET", "/containers/json", list, "container.list", 0},
    {0},
};
