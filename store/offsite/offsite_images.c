/* SPDX-License-Identifier: Apache-2.0 */
#include "store/offsite/offsite_images.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "store/pushed.h"
#include "store/spec/pre_start.h"
#include "store/store.h"

/* An image or file set, and one spec or volume that needs it. */
struct use {
    struct offsite_image image;
    bool in_registry;
    bool is_tag; /* in the cluster's registry, not in a spec */
};

struct uses {
    struct store *store;
    const char *stack; /* NULL: all */
    struct use *list;
    size_t list_n;
    struct pushed *pushed;
    size_t pushed_n;
};

/* The valid digest at the end of @reference, or NULL. */
static const char *digest_in(const char *reference)
{
    const char *at = strrchr(str_or_empty(reference), '@');
    const char *digest = at ? at + 1 : reference;
    return fileset_is_digest(digest) ? digest : NULL;
}

static const char *pushed_name(const struct uses *u, const char *digest)
{
    for (size_t i = 0; i < u->pushed_n; i++)
        if (str_equal(digest_in(u->pushed[i].name), digest))
            return u->pushed[i].name;
    return NULL;
}

static struct use *add(struct uses *u, const char *item, const char *stack, const char *service)
{
    struct use *use = &LIST_ADD(u->list);
    *use = (struct use){.image = {.item = str_copy(item), .stack = str_copy(str_or_empty(stack))}};
    if (service)
        LIST_ADD(use->image.services) = str_printf("%s.%s", stack, service);
    return use;
}

static void add_files(struct uses *u, const char *digest, const char *stack, const char *service)
{
    if (!fileset_is_digest(digest))
        return;
    struct offsite_image *image = &add(u, digest, stack, service)->image;
    image->reference = str_printf(FILESET_NAME "@%s", digest);
    image->is_files = image->is_unique = true;
}

static void add_tagged(struct uses *u, const char *name, const char *stack, const char *service)
{
    char item[DIGEST_TEXT];
    fileset_digest(name, strlen(name), item);
    struct offsite_image *image = &add(u, item, stack, service)->image;
    image->reference = str_copy(name);
    image->by_tag = true;
}

/* @service is NULL for a kept revision. */
static void add_image(struct uses *u, const struct spec *spec, const char *stack,
                      const char *service)
{
    const char *name = str_or_empty(spec->image);
    if (!*name)
        return;
    const char *pinned = digest_in(spec->image_digest) ? spec->image_digest : name;
    const char *digest = digest_in(pinned);
    if (!digest) {
        add_tagged(u, name, stack, service);
        return;
    }
    const char *pushed = pushed_name(u, digest);
    bool built = *str_or_empty(spec->built.source);
    struct use *use = add(u, digest, stack, service);
    use->image.reference = pushed             ? str_copy(pushed)
                           : pinned == digest ? str_printf("untagged@%s", digest)
                                              : str_copy(pinned);
    use->image.is_unique = built || pushed;
    /* A deploy gets the architectures only from a registry; `docker run` from the node's copy. */
    use->in_registry = *str_or_empty(spec->image_architectures) && !spec_is_standalone(spec) &&
                       spec->pull_policy != PULL_NEVER;
    if (service && !use->image.is_unique && !digest_in(name))
        use->image.tag = str_copy(name);
}

static void add_spec(struct uses *u, const struct spec *spec, const char *stack,
                     const char *service)
{
    for (size_t step = 0; step <= spec->pre_start_n; step++) {
        const struct spec used = pre_start_image(spec, step);
        add_image(u, &used, stack, service);
    }
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (mount_travels(&spec->mounts[i]))
            add_files(u, spec->mounts[i].digest, stack, service);
}

static void add_volumes(struct uses *u, const struct service *service)
{
    for (size_t i = 0; i < service->spec.mounts_n; i++) {
        const struct mount_spec *mount = &service->spec.mounts[i];
        cleanup_of(volume) struct volume volume = {0};
        if (mount->kind == MOUNT_VOLUME &&
            store_find(u->store, TABLE_VOLUME, str_or_empty(mount->source), &volume) == 0)
            add_files(u, volume.files, service->stack, service->name);
    }
}

static void on_service(void *arg, const void *row)
{
    struct uses *u = arg;
    const struct service *service = row;
    struct revision *revisions;
    size_t n;
    if (service->removed || (u->stack && !str_equal(service->stack, u->stack)))
        return;
    add_spec(u, &service->spec, service->stack, service->name);
    add_volumes(u, service);
    store_list(u->store, TABLE_REVISION, BY_SERVICE_ID, service->id, &revisions, &n);
    for (size_t i = 0; i < n; i++)
        add_spec(u, &revisions[i].spec, service->stack, NULL);
    record_free_list(&revision_type, revisions, n);
}

static void on_record(void *arg, const void *row)
{
    struct uses *u = arg;
    const struct deploy_record *record = row;
    for (size_t i = 0; i < record->services_n; i++)
        if (!record->services[i].removed && (!u->stack || str_equal(record->stack, u->stack)))
            add_spec(u, &record->services[i].spec, record->stack, NULL);
}

/* The cluster's registry may have the only copy of an image that is not deployed yet. */
static void add_pushed_tags(struct uses *u)
{
    for (const struct pushed *tag = u->pushed; tag && tag < u->pushed + u->pushed_n; tag++) {
        const char *colon = strrchr(tag->name, ':');
        if (digest_in(tag->name) || !colon || !fileset_is_digest(tag->digest))
            continue;
        struct use *use = add(u, tag->digest, NULL, NULL);
        use->image.reference =
            str_printf("%.*s@%s", (int)(colon - tag->name), tag->name, tag->digest);
        use->image.is_unique = use->is_tag = true;
    }
}

/* Uses by current services come first, so that theirs is the reference that is kept. */
static int compare_uses(const void *a, const void *b)
{
    const struct offsite_image *x = &((const struct use *)a)->image;
    const struct offsite_image *y = &((const struct use *)b)->image;
    int order = strcmp(x->item, y->item);
    if (order != 0)
        return order;
    if (x->services_n == 0 || y->services_n == 0)
        return x->services_n != y->services_n ? (x->services_n ? -1 : 1)
                                              : strcmp(x->reference, y->reference);
    return strcmp(x->services[0], y->services[0]);
}

static void merge(struct use *into, struct use *from)
{
    struct offsite_image *image = &into->image;
    into->in_registry |= from->in_registry;
    image->is_unique |= from->image.is_unique;
    if (!image->tag)
        image->tag = steal(&from->image.tag);
    if (!from->is_tag && !str_equal(image->stack, from->image.stack))
        *image->stack = '\0';
    if (from->image.services_n > 0 &&
        !str_equal(image->services[image->services_n - 1], from->image.services[0]))
        LIST_ADD(image->services) = steal(&from->image.services[0]);
    record_release(&offsite_image_type, &from->image);
}

void offsite_images_list(struct store *store, const char *stack, struct offsite_image **ret,
                         size_t *ret_n)
{
    struct uses u = {.store = store, .stack = stack};
    pushed_list(store, "", &u.pushed, &u.pushed_n);
    store_each(store, TABLE_SERVICE, on_service, &u);
    store_each(store, TABLE_DEPLOY_RECORD, on_record, &u);
    if (!stack)
        add_pushed_tags(&u);
    record_free_list(&pushed_type, u.pushed, u.pushed_n);
    if (u.list_n > 0)
        qsort(u.list, u.list_n, sizeof(*u.list), compare_uses);
    *ret = NULL;
    *ret_n = 0;
    for (size_t i = 0; i < u.list_n;) {
        struct use *first = &u.list[i];
        while (++i < u.list_n && str_equal(u.list[i].image.item, first->image.item))
            merge(first, &u.list[i]);
        if (first->in_registry && !first->image.is_unique) {
            record_release(&offsite_image_type, &first->image);
            continue;
        }
        if (!first->image.tag)
            first->image.tag = str_copy("");
        ARRAY_ADD(*ret, *ret_n) = first->image;
    }
    free(u.list);
}

int offsite_images_find(struct store *store, const char *item, struct offsite_image *ret)
{
    struct offsite_image *images;
    size_t n;
    int rv = ERR_NOTFOUND;
    offsite_images_list(store, NULL, &images, &n);
    for (size_t i = 0; i < n && rv < 0; i++) {
        if (!str_equal(images[i].item, item))
            continue;
        record_copy(&offsite_image_type, &images[i], ret);
        rv = 0;
    }
    record_free_list(&offsite_image_type, images, n);
    return rv;
}
