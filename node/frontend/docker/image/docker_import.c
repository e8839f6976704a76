/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/image/docker_import.h"

#include "node/frontend/docker/common/docker_event.h"
#include "node/frontend/docker/image/commit_changes.h"
#include "node/frontend/docker/image/docker_catalog.h"

static void answer(struct docker_request *q)
{
    const char *name = docker_catalog_name_at(q->state, 0);
    const struct image_copy *copy = docker_catalog_find(q, name);
    if (!copy)
        return;
    docker_catalog_say(q, json_pack("{ss}", "status", copy->info.digest));
    docker_event_image(q, "import", copy->info.digest, name);
    docker_request_end(q);
}

static void on_imported(struct docker_request *q, const struct err *err,
                        const struct job_progress *done)
{
    if (done)
        docker_catalog_spread(q, answer);
    else
        docker_catalog_fail(q, err);
}

static void on_received(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    const char *message = docker_request_query(q, "message");
    const bool uploaded = str_equal(docker_request_query(q, "fromSrc"), "-");
    cleanup_of(image_load_request) struct image_load_request request = {
        .upload = str_copy(c->transfer.upload),
        .name = str_copy(docker_catalog_name_at(c, 0)),
        .config = json_dumps(json_array_get(c->result, 0), JSON_COMPACT),
        .message = str_copy(*message   ? message
                            : uploaded ? "Imported from -"
                                       : "Imported from a URL"),
        .url = uploaded ? NULL : str_copy(docker_request_query(q, "fromSrc")),
        .platform = str_copy(docker_request_query(q, "platform"))};
    docker_catalog_job(q, c->transfer.node, "image.load", &request, on_imported);
}

void docker_import(struct docker_request *q)
{
    struct docker_catalog *c = docker_catalog_new(q);
    const char *repository = docker_request_query(q, "repo");
    json_t *config = json_object();
    struct err err;
    json_array_append_new(c->result, config);
    if (commit_changes_apply(q, config, &err) < 0)
        return docker_request_fail(q, &err);
    if (!docker_catalog_name(q, *repository ? repository : NULL, docker_request_query(q, "tag")))
        return;
    if (str_equal(docker_request_query(q, "fromSrc"), "-"))
        docker_transfer_receive(q, on_received);
    else if (docker_request_watch(q, NULL))
        on_received(q);
}
