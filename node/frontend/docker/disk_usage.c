/* SPDX-License-Identifier: Apache-2.0 */
/* `docker system df`, of all nodes that are up. An image counts once, however many have it. */
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/common/swarm_json.h"
#include "node/frontend/docker/container/container_internal.h"
#include "node/frontend/docker/image/docker_images.h"
#include "node/frontend/docker/swarm/docker_volumes.h"

/* In the catalog, @result has the volumes, and @at counts the nodes that still measure theirs. */

static void on_containers(struct docker_request *q, const struct docker_container *all, size_t n)
{
    struct docker_catalog *c = q->state;
    json_t *images = docker_images_of(q);
    if (!images)
        return;
    json_t *containers = json_array();
    json_int_t bytes = 0;
    for (size_t i = 0; i < n; i++) {
        const char *status = docker_container_status(q->daemon, &all[i]);
        json_array_append_new(containers,
                              json_pack("{ss s[s+] so sI ss ss so}", "Id", all[i].id, "Names", "/",
                                        all[i].name, "Image", docker_json_text(all[i].spec.image),
                                        "Created", (json_int_t)all[i].task.created_ms / 1000,
                                        "State", status, "Status", status, "Labels",
                                        docker_container_labels(q->daemon, &all[i])));
        docker_size_show(&all[i], json_array_get(containers, i));
    }
    for (size_t i = 0; i < json_array_size(images); i++) {
        json_t *image = json_array_get(images, i);
        bytes += docker_json_int(image, "Size");
        swarm_json_put(image, "SharedSize", json_integer(0)); /* each is counted whole */
    }
    docker_request_answer(q, 200,
                          json_pack("{sI so so sO s[]}", "LayersSize", bytes, "Images", images,
                                    "Containers", containers, "Volumes", c->result, "BuildCache"));
}

static void answered(struct docker_request *q)
{
    if (--((struct docker_catalog *)q->state)->at == 0)
        docker_container_list_measured(q, on_containers);
}

static void set_usage(json_t *volume, int64_t bytes, size_t users)
{
    swarm_json_put(volume, "UsageData",
                   json_pack("{sI si}", "Size", (json_int_t)bytes, "RefCount", (int)users));
}

static void on_volumes(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    const struct volume_list_reply *list = reply;
    struct docker_catalog *c = q->state;
    (void)arg;
    for (size_t k = 0; !err && k < json_array_size(c->result); k++) {
        json_t *json = json_array_get(c->result, k);
        const char *name = docker_json_string(json, "Name");
        for (size_t i = 0; i < list->volumes_n; i++) {
            const struct volume_info *v = &list->volumes[i];
            if (v->home && str_equal(v->name, name))
                set_usage(json, v->size_bytes, v->users_n ? v->users_n : v->services_n);
        }
    }
    answered(q);
}

static void measure_volumes(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    json_auto_t *volumes = docker_volumes(q);
    json_array_extend(c->result, volumes);
    for (size_t i = 0; i < json_array_size(volumes); i++) {
        json_t *json = json_array_get(volumes, i);
        set_usage(json, *docker_json_string(json, "Status.Node") ? -1 : 0, 0); /* -1: not known */
    }
    c->at = c->nodes_n + 1;
    for (size_t i = 0; i < c->nodes_n; i++)
        docker_request_call(q, "volume.list", &(struct volume_request){.node = c->nodes[i].name},
                            on_volumes, NULL);
    answered(q);
}

static void on_listed(struct docker_request *q)
{
    docker_catalog_describe(q, measure_volumes);
}

static void usage(struct docker_request *q)
{
    docker_catalog_new(q);
    docker_catalog_list(q, on_listed);
}

const struct docker_route docker_disk_usage_routes[] = {
    /* It is about the whole cluster, so it requires admin. */
    {"GET", "/system/df", usage, "volume.prune", 0},
    {0},
};
