/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/common/docker_task_images.h"

#include "base/list.h"
#include "node/frontend/docker/common/docker_internal.h"

enum {
    ANSWER_MS = 3000, /* then the list goes without the images that are missing */
    UNUSED_MAX = 16,  /* images beyond the number of containers */
};

struct task_image {
    char *key;
    struct image_record record;
};

/* With a digest wherever the deploy could find one; NULL: @c needs no image. */
static const char *key_of(const struct docker_container *c)
{
    if (!c->task.id || spec_is_standalone(&c->spec))
        return NULL;
    return *str_or_empty(c->spec.image_digest) ? c->spec.image_digest : c->id;
}

const struct image_record *docker_task_images_find(const struct docker_request *q,
                                                   const struct docker_container *c)
{
    const char *key = key_of(c);
    for (size_t i = 0; key && i < q->docker->images_n; i++)
        if (str_equal(q->docker->images[i].key, key))
            return &q->docker->images[i].record;
    return NULL;
}

void docker_task_images_release(struct docker *docker)
{
    for (size_t i = 0; i < docker->images_n; i++) {
        free(docker->images[i].key);
        record_release(&image_record_type, &docker->images[i].record);
    }
    free(steal(&docker->images));
    docker->images_n = 0;
}

static void finish(struct docker_request *q);

static void on_image(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    if (!err && !docker_task_images_find(q, arg)) {
        struct task_image *image = &LIST_ADD(q->docker->images);
        image->key = str_copy(key_of(arg));
        record_copy(&image_record_type, reply, &image->record);
    }
    if (--q->search->asked == 0)
        finish(q);
}

static void finish(struct docker_request *q)
{
    struct docker_search *s = q->search;
    docker_waits_drop(q, on_image, finish);
    s->asked = 0;
    s->listed(q, s->all, s->n);
}

/* True for the first container with an unknown image among those that their nodes have listed. */
static bool is_to_ask(const struct docker_request *q, const struct docker_container *c)
{
    if (!key_of(c) || !c->info.id || docker_task_images_find(q, c))
        return false;
    for (const struct docker_container *before = q->search->all; before < c; before++)
        if (before->info.id && str_equal(key_of(before), key_of(c)))
            return false;
    return true;
}

void docker_task_images_load(struct docker_request *q, docker_list_cb cb)
{
    struct docker_search *s = q->search;
    if (q->docker->images_n > s->n + UNUSED_MAX)
        docker_task_images_release(q->docker);
    s->listed = cb;
    for (struct docker_container *c = s->all; c < s->all + s->n; c++) {
        if (!is_to_ask(q, c))
            continue;
        s->asked++;
        docker_request_call(q, "image.inspect", &(struct image_request){c->info.image, c->node},
                            on_image, c);
    }
    if (s->asked > 0)
        docker_request_after(q, 0, ANSWER_MS, finish);
    else
        cb(q, s->all, s->n);
}
