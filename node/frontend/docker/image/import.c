/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/image/import.h"

#include "node/frontend/docker/common/events.h"
#include "node/frontend/docker/image/cluster_images.h"
#include "node/frontend/docker/image/commit_change_option.h"

static void answer(struct docker_request *q)
{
    const char *name = docker_catalog_name_at(q->state, 0);
    const struct image_copy *copy = docker_catalog_find(q, name);
    if (!copy)
        return;
    docker_catalog_say(q, json_pack("{ss}", "status", copy->info.digest));
    docker_image_event(q, "import", copy->info.digest, name);
    docker_end(q);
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
    const char *message = docker_query(q, "message");
    const bool uploaded = str_equal(docker_query(q, "fromSrc"), "-");
    cleanup_of(image_load_request) struct image_load_request request = {
        .upload = str_copy(c->transfer.upload),
        .name = str_copy(docker_catalog_name_at(c, 0)),
        .config = json_dumps(json_array_get(c->result, 0), JSON_COMPACT),
        .message = str_copy(*message   ? message
                            : uploaded ? "Imported from -"
                                       : "Imported from a URL"),
        .url = uploaded ? NULL : str_copy(docker_query(q, "fromSrc")),
        .platform = str_copy(docker_query(q, "platform"))};
    docker_catalog_job(q, c->transfer.node, "image.load", &request, on_imported);
}

void docker_import(struct docker_request *q)
{
    struct docker_catalog *c = docker_catalog_new(q);
    const char *repository = docker_query(q, "repo");
    json_t *config = json_object();
    struct err err;
    json_array_append_new(c->result, config);
    if (docker_apply_changes(q, config, &err) < 0)
        return docker_fail(q, &err);
    if (!docker_catalog_name(q, *repository ? repository : NULL, docker_query(q, "tag")))
        return;
    if (str_equal(docker_query(q, "fromSrc"), "-"))
        docker_receive(q, on_received);
    else if (docker_watch(q, NULL))
        on_received(q);
}
