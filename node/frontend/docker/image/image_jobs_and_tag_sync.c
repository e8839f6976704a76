/* SPDX-License-Identifier: Apache-2.0 */
/* Long operations on images: reporting progress, following jobs, and moving tags on all nodes. */
#include "base/reason.h"
#include "node/frontend/docker/image/docker_catalog.h"

bool docker_catalog_say(struct docker_request *q, json_t *json)
{
    struct docker_catalog *c = q->state;
    if (!c->streams)
        http_stream(q->http, 200, "application/json");
    c->streams = true;
    return docker_request_write(q, json);
}

void docker_catalog_fail(struct docker_request *q, const struct err *err)
{
    const struct docker_catalog *c = q->state;
    if (!c->streams)
        return docker_request_fail(q, err);
    docker_request_write(q, json_pack("{s{si so} so}", "errorDetail", "code", 1, "message",
                                      docker_json_text(err->msg), "error",
                                      docker_json_text(err->msg)));
    docker_request_end(q);
}

static void ask_progress(struct docker_request *q);

static void on_progress(struct docker_request *q, const struct err *err, const void *reply,
                        void *arg)
{
    const struct job_progress *p = reply;
    struct docker_catalog *c = arg;
    struct err failed;
    if (!err && p->code != 0) {
        err_from_peer(&failed, p->code, p->message, p->reason, p->object);
        err = &failed;
    }
    if (err || p->done)
        return c->on_job(q, err, err ? NULL : p);
    const char *text = str_or_empty(p->text), *news = strstr(text, ": ");
    /* With an id and progressDetail, a terminal shows each line in the place of the last. */
    if (c->shows_progress && news && !str_equal(text, c->seen))
        docker_catalog_say(q, json_pack("{so so s{}}", "id", docker_json_text(c->job_node),
                                        "status", docker_json_text(news + 2), "progressDetail"));
    str_fill(c->seen, sizeof(c->seen), text);
    ask_progress(q);
}

static void ask_progress(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    struct job_request request = {
        .job = c->transfer.job, .seen = c->seen, .wait_ms = DOCKER_WAIT_MS, .node = c->job_node};
    docker_request_call(q, "image.progress", &request, on_progress, c);
}

static void on_begun(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct job_reply *r = reply;
    struct docker_catalog *c = arg;
    if (err)
        return c->on_job(q, err, NULL);
    str_fill(c->transfer.job, sizeof(c->transfer.job), str_or_empty(r->job));
    ask_progress(q);
}

void docker_catalog_job(struct docker_request *q, const char *node, const char *verb,
                        const void *request, docker_job_cb cb)
{
    struct docker_catalog *c = q->state;
    c->on_job = cb;
    str_fill(c->job_node, sizeof(c->job_node), node);
    docker_request_call(q, verb, request, on_begun, c);
}

/* The digest that the name of @old should stand for, or NULL if it stays. */
static char *newer_digest(const struct docker_catalog *c, const struct image_copy *old)
{
    bool given = false;
    for (size_t i = 0; i < json_array_size(c->names); i++)
        given |=
            docker_catalog_is_tag(old) && str_equal(docker_catalog_name_at(c, i), old->info.name);
    for (size_t i = 0; given && i < c->copies_n; i++) {
        const struct image_copy *copy = &c->copies[i];
        if (str_equal(copy->node->name, c->transfer.node) &&
            str_equal(copy->info.name, old->info.name) &&
            str_equal(copy->node->arch, old->node->arch) &&
            !str_equal(copy->info.digest, old->info.digest))
            return copy->info.digest;
    }
    return NULL;
}

static void spread_more(struct docker_request *q);

static void on_moved(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    struct docker_catalog *c = arg;
    const struct image_copy *old = &c->copies[c->next++];
    struct err failed;
    (void)reply;
    if (!err)
        return spread_more(q);
    err_set(&failed, ERR_FAILED,
            "node %s has the new image %s, but updating the older version on node %s failed: %s",
            c->transfer.node, docker_catalog_familiar(old->info.name), old->node->name, err->msg);
    docker_catalog_fail(q, &failed);
}

static void on_fetched(struct docker_request *q, const struct err *err,
                       const struct job_progress *done)
{
    struct docker_catalog *c = q->state;
    const struct image_copy *old = &c->copies[c->next];
    struct image_tag_request request = {newer_digest(c, old), old->info.name, old->node->name};
    if (err)
        on_moved(q, err, done, c);
    else
        docker_request_call(q, "image.tag", &request, on_moved, c);
}

static void spread_more(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    for (; c->next < c->copies_n; c->next++) {
        const struct image_copy *old = &c->copies[c->next];
        const char *digest = newer_digest(c, old);
        if (!digest)
            continue;
        cleanup_free char *name = str_printf("%s@%s", old->info.name, digest);
        struct image_pull_request request = {
            .name = name, .node = old->node->name, .members_only = true};
        return docker_catalog_job(q, request.node, "image.pull", &request, on_fetched);
    }
    c->after_spread(q);
}

void docker_catalog_spread(struct docker_request *q, docker_step_cb then)
{
    struct docker_catalog *c = q->state;
    c->after_spread = then;
    c->next = 0;
    docker_catalog_list(q, spread_more);
}
