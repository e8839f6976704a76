/* SPDX-License-Identifier: Apache-2.0 */
/* `docker system df`, of all members that are up. An image counts once, however many have it. */
#include "node/docker/find.h"
#include "node/docker/routes.h"
#include "node/docker/swarm_json.h"
#include "node/docker/volumes.h"

struct usage {
    json_t *images; /* by digest */
    json_t *volumes;
    size_t asked;
};

static void usage_release(struct docker_request *q)
{
    struct usage *u = q->state;
    json_decref(u->images);
    json_decref(u->volumes);
}

static void on_containers(struct docker_request *q, const struct docker_container *all, size_t n)
{
    struct usage *u = q->state;
    json_t *containers = json_array(), *images = json_array(), *image;
    const char *digest;
    json_int_t bytes = 0;
    for (size_t i = 0; i < n; i++)
        json_array_append_new(containers,
                              json_pack("{ss s[s+] so sI so so}", "Id", all[i].id, "Names", "/",
                                        all[i].name, "Image", docker_text(all[i].spec.image),
                                        "Created", (json_int_t)all[i].task.created_ms / 1000,
                                        "State", docker_text(all[i].info.state), "Status",
                                        docker_text(all[i].info.state)));
    json_object_foreach (u->images, digest, image) {
        bytes += docker_int(image, "Size");
        json_array_append(images, image);
    }
    docker_answer(q, 200,
                  json_pack("{sI so so sO s[]}", "LayersSize", bytes, "Images", images,
                            "Containers", containers, "Volumes", u->volumes, "BuildCache"));
}

static void answered(struct docker_request *q)
{
    if (--((struct usage *)q->state)->asked == 0)
        docker_list(q, on_containers);
}

static void on_images(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct image_list_reply *list = reply;
    struct usage *u = q->state;
    json_auto_t *seen = json_object();
    (void)arg;
    for (size_t i = 0; !err && i < list->images_n; i++) {
        const struct image_info *image = &list->images[i];
        const char *name = str_or_empty(image->name);
        if (json_object_get(seen, image->digest))
            continue;
        json_object_set_new(seen, image->digest, json_true());
        if (!json_object_get(u->images, image->digest))
            json_object_set_new(u->images, image->digest,
                                json_pack("{ss s[] s[] sI sI sI si}", "Id", image->digest,
                                          "RepoTags", "RepoDigests", "Created",
                                          (json_int_t)image->created_ms / 1000, "Size",
                                          (json_int_t)image->size_bytes, "VirtualSize",
                                          (json_int_t)image->size_bytes, "SharedSize", 0));
        json_t *json = json_object_get(u->images, image->digest);
        if (*name)
            swarm_put(json, strchr(name, '@') ? "RepoDigests" : "RepoTags", json_pack("[s]", name));
        swarm_put(json, "Containers",
                  json_integer(docker_int(json, "Containers") + image->containers));
    }
    answered(q);
}

static void set_usage(json_t *volume, int64_t bytes, size_t users)
{
    swarm_put(volume, "UsageData",
              json_pack("{sI si}", "Size", (json_int_t)bytes, "RefCount", (int)users));
}

static void on_volumes(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    const struct volume_list_reply *list = reply;
    struct usage *u = q->state;
    (void)arg;
    for (size_t k = 0; !err && k < json_array_size(u->volumes); k++) {
        json_t *json = json_array_get(u->volumes, k);
        const char *name = docker_string(json, "Name");
        for (size_t i = 0; i < list->volumes_n; i++) {
            const struct volume_info *v = &list->volumes[i];
            if (v->home && str_equal(v->name, name))
                set_usage(json, v->size_bytes, v->users_n ? v->users_n : v->services_n);
        }
    }
    answered(q);
}

static void usage(struct docker_request *q)
{
    struct usage *u = docker_state(q, sizeof(*u), usage_release);
    struct node *nodes;
    size_t n;
    *u = (struct usage){.images = json_object(), .volumes = docker_volumes(q), .asked = 1};
    for (size_t i = 0; i < json_array_size(u->volumes); i++) {
        json_t *json = json_array_get(u->volumes, i);
        set_usage(json, *docker_string(json, "Status.Node") ? -1 : 0, 0); /* -1: not known */
    }
    store_list(q->daemon->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++) {
        if (nodes[i].status != NODE_UP || nodes[i].witness)
            continue;
        u->asked += 2;
        docker_call(q, "image.list", &(struct image_list_request){.node = nodes[i].name}, on_images,
                    NULL);
        docker_call(q, "volume.list", &(struct volume_request){.node = nodes[i].name}, on_volumes,
                    NULL);
    }
    record_free_list(&node_type, nodes, n);
    answered(q);
}

const struct docker_route docker_disk_usage_routes[] = {
    {"GET", "/system/df", usage, "volume.list", 0},
    {0},
};
