/* SPDX-License-Identifier: Apache-2.0 */
/* `docker load` and `docker save`. */
#include "node/frontend/docker/common/docker_event.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/image/docker_catalog.h"

static void loaded(struct docker_request *q)
{
    const struct docker_catalog *c = q->state;
    for (size_t i = 0; i < json_array_size(c->names); i++) {
        const struct image_copy *copy = docker_catalog_find(q, docker_catalog_name_at(c, i));
        if (!copy)
            return;
        json_t *line =
            docker_catalog_is_tag(copy)
                ? json_sprintf("Loaded image: %s\n", docker_catalog_familiar(copy->info.name))
                : json_sprintf("Loaded image ID: %s\n", copy->info.digest);
        docker_catalog_say(q, json_pack("{so}", "stream", line));
        docker_event_image(q, "load", copy->info.digest, copy->info.name);
    }
    docker_request_end(q);
}

static void on_load(struct docker_request *q, const struct err *err,
                    const struct job_progress *done)
{
    struct docker_catalog *c = q->state;
    if (!err || err->code == ERR_CORRUPT) /* clients expect a bad archive in the progress */
        docker_catalog_say(q, NULL);
    if (err)
        return docker_catalog_fail(q, err);
    json_decref(c->names);
    c->names = docker_json_strings(done->names, done->names_n);
    docker_catalog_spread(q, loaded);
}

static void load_received(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    struct image_load_request request = {.upload = c->transfer.upload};
    docker_catalog_job(q, c->transfer.node, "image.load", &request, on_load);
}

static void load(struct docker_request *q)
{
    docker_catalog_new(q)->shows_progress =
        http_query(q->http, "quiet") && !docker_request_flag(q, "quiet");

    docker_transfer_receive(q, load_received);
}

static void ask_piece(void *arg);

static void on_piece(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct image_save_reply *r = reply;
    struct docker_catalog *c = arg;
    if (err)
        return *c->save ? docker_request_abort(q) : docker_request_fail(q, err);
    if (!*c->save) {
        str_fill(c->save, sizeof(c->save), str_or_empty(r->id));
        if (!docker_request_watch(q, &(struct http_events){.on_room = ask_piece}))
            return;
        http_stream(q->http, 200, "application/x-tar");
    }
    c->bytes += (int64_t)r->data.len;
    if (r->data.len == 0)
        docker_request_end(q);
    else if (http_write(q->http, r->data.data, r->data.len))
        ask_piece(q);
}

static void ask_piece(void *arg)
{
    struct docker_request *q = arg;
    struct docker_catalog *c = q->state;
    cleanup_of(image_save_request) struct image_save_request request = {
        .node = str_copy(c->transfer.node), .id = str_copy(c->save), .offset = c->bytes};
    docker_json_read_strings(c->names, &request.names, &request.names_n);
    mem_reuse();
    docker_request_call(q, "image.save", &request, on_piece, c);
}

static void gather(struct docker_request *q);

static void on_gathered(struct docker_request *q, const struct err *err,
                        const struct job_progress *done)
{
    if (done)
        gather(q);
    else
        docker_request_fail(q, err);
}

static bool is_on(const struct docker_catalog *c, const struct image_info *info, const char *node)
{
    for (size_t i = 0; i < c->copies_n; i++)
        if (str_equal(c->copies[i].node->name, node) &&
            str_equal(c->copies[i].info.name, info->name) &&
            str_equal(c->copies[i].info.digest, info->digest))
            return true;
    return false;
}

/* The node that has the first image writes the archive, and fetches the others for it. */
static void gather(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    while (c->at < json_array_size(c->names)) {
        const struct image_copy *copy = docker_catalog_find(q, docker_catalog_name_at(c, c->at));
        if (!copy)
            return;
        if (c->at++ == 0)
            str_fill(c->transfer.node, sizeof(c->transfer.node), copy->node->name);
        struct image_pull_request request = {
            .name = copy->info.name, .node = c->transfer.node, .members_only = true};
        if (!is_on(c, &copy->info, request.node))
            return docker_catalog_job(q, request.node, "image.pull", &request, on_gathered);
    }
    ask_piece(q);
}

static void add_name(struct docker_catalog *c, const char *text)
{
    if (!docker_catalog_name_tags(c, text))
        json_array_append_new(c->names, docker_json_text(text));
}

static void save_listed(struct docker_request *q)
{
    const char *key, *value;
    if (http_query_at(q->http, HTTP_QUERY_MAX - 1, &value))
        return docker_request_refuse(q, 400, "too many images: save fewer than %d at once",
                                     HTTP_QUERY_MAX);
    if (q->name)
        add_name(q->state, q->name);
    for (size_t i = 0; (key = http_query_at(q->http, i, &value)); i++)
        if (str_equal(key, "names"))
            add_name(q->state, value);
    gather(q);
}

static void save(struct docker_request *q)
{
    docker_catalog_new(q);
    docker_catalog_list(q, save_listed);
}

const struct docker_route docker_image_archives_routes[] = {
    {"POST", "/images/load", load, "image.load", DOCKER_UPLOAD},
    {"GET", "/images/get", save, "image.save", 0},
    {"GET", "/images/{}/get", save, "image.save", 0},
    {0},
};
