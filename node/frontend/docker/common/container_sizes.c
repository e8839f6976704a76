/* SPDX-License-Identifier: Apache-2.0 */
/* The sizes of containers. They are measured one by one, since each keeps a node's thread busy. */
#include "node/frontend/docker/common/docker_internal.h"

static void measure_from(struct docker_request *q, struct docker_container *c);

static void on_image(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct image_record *image = reply;
    struct docker_container *c = arg;
    if (!err)
        c->image_bytes = image->unpacked_bytes ? image->unpacked_bytes : image->size_bytes;
    measure_from(q, c + 1);
}

static void on_diff(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct container_diff_reply *diff = reply;
    struct docker_container *c = arg;
    c->measured = !err;
    c->size_bytes = err ? 0 : diff->size_bytes;
    docker_request_call(q, "image.inspect", &(struct image_request){c->info.image, c->node},
                        on_image, c);
}

static void measure_from(struct docker_request *q, struct docker_container *c)
{
    const struct docker_search *s = q->search;
    while (c < s->all + s->n && !c->info.id) /* its node did not list it */
        c++;
    if (c < s->all + s->n)
        docker_request_call(q, "container.diff", &(struct container_request){c->node, c->local},
                            on_diff, c);
    else
        s->measured(q, s->all, s->n);
}

static void on_listed(struct docker_request *q, const struct docker_container *all, size_t n)
{
    (void)all;
    if (n == 0)
        q->search->measured(q, NULL, 0);
    else
        measure_from(q, q->search->all);
}

void docker_container_list_measured(struct docker_request *q, docker_list_cb cb)
{
    docker_container_list_all(q, on_listed); /* which calls back later */
    q->search->measured = cb;
}
