/* SPDX-License-Identifier: Apache-2.0 */
/* Adds and removes image names on all nodes: `docker tag`, `rmi` and `image prune`. */
#include "node/frontend/docker/common/docker_event.h"
#include "node/frontend/docker/common/docker_filter.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/image/docker_images.h"
#include "node/security/auth/visible_rows.h"
#include "runtime/image/image.h"
#include "store/pushed.h"

static void tagged(struct docker_request *q)
{
    const struct docker_catalog *c = q->state;
    docker_event_image(q, "tag", c->transfer.digest, docker_catalog_name_at(c, 0));
    docker_request_answer(q, 201, NULL);
}

static void on_tag(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    (void)reply;
    (void)arg;
    if (err)
        docker_request_fail(q, err);
    else
        docker_catalog_spread(q, tagged);
}

static void tag_found(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    struct docker_transfer *t = &c->transfer;
    const struct image_copy *copy = docker_catalog_find(q, q->name);
    if (!copy)
        return;
    str_fill(t->node, sizeof(t->node), copy->node->name);
    str_fill(t->digest, sizeof(t->digest), copy->info.digest);
    docker_request_call(
        q, "image.tag",
        &(struct image_tag_request){t->digest, docker_catalog_name_at(c, 0), t->node}, on_tag,
        NULL);
}

static void tag(struct docker_request *q)
{
    docker_catalog_new(q);
    if (docker_catalog_name(q, docker_request_query(q, "repo"), docker_request_query(q, "tag")))
        docker_catalog_list(q, tag_found);
}

/* True when a copy of image @digest is not chosen: any, or only @of_tag. */
static bool stays(const struct docker_catalog *c, const char *digest, bool of_tag)
{
    for (size_t i = 0; i < c->copies_n; i++) {
        const struct image_copy *copy = &c->copies[i];
        if (!copy->chosen && str_equal(copy->info.digest, digest) &&
            (!of_tag || docker_catalog_is_tag(copy)))
            return true;
    }
    return false;
}

static void choose_image(struct docker_catalog *c, const char *digest)
{
    for (size_t i = 0; i < c->copies_n; i++)
        c->copies[i].chosen |= str_equal(c->copies[i].info.digest, digest);
}

static bool report_once(struct docker_catalog *c, const char *key, const char *text)
{
    for (size_t i = 0; i < json_array_size(c->result); i++)
        if (str_equal(docker_json_string(json_array_get(c->result, i), key), text))
            return false;
    return json_array_append_new(c->result, json_pack("{so}", key, docker_json_text(text))) == 0;
}

/* The layers that only removed images had, each counted once. */
static json_int_t reclaimed_bytes(const struct docker_catalog *c)
{
    json_auto_t *seen = json_object();
    json_int_t bytes = 0;
    for (int removed = 0; removed < 2; removed++) {
        for (size_t i = 0; i < c->copies_n; i++) {
            const struct image_record *r = &c->copies[i].details;
            for (size_t k = 0; c->copies[i].chosen == removed && k < r->layers_n; k++) {
                if (removed && !json_object_get(seen, r->layers[k].digest))
                    bytes += r->layers[k].size_bytes + r->layers[k].unpacked_bytes;
                json_object_set_new(seen, r->layers[k].digest, json_true());
            }
        }
    }
    return bytes;
}

static void report(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    for (size_t i = 0; i < c->copies_n; i++) {
        const struct image_copy *copy = &c->copies[i];
        if (copy->chosen && docker_catalog_is_tag(copy) &&
            report_once(c, "Untagged", docker_catalog_familiar(copy->info.name)))
            docker_event_image(q, "untag", copy->info.digest, copy->info.name);
    }
    for (size_t i = 0; i < c->copies_n; i++) {
        const char *digest = c->copies[i].info.digest;
        if (!stays(c, digest, false) && docker_catalog_users(c, digest) == 0 &&
            report_once(c, "Deleted", digest))
            docker_event_image(q, "delete", digest, digest);
    }
    docker_request_answer(q, 200,
                          q->name ? json_incref(c->result)
                                  : json_pack("{sO sI}", "ImagesDeleted", c->result,
                                              "SpaceReclaimed", reclaimed_bytes(c)));
}

static void remove_chosen(struct docker_request *q);

static void on_removed(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    struct image_copy *copy = arg;
    (void)reply;
    copy->chosen = !err || err->code == ERR_NOTFOUND; /* names by digest go with the last tag */
    if (err && !copy->chosen && (q->name || err->code != ERR_BUSY))
        docker_request_refuse(q, err->code == ERR_BUSY ? 409 : http_status_of(err->code), "%s: %s",
                              copy->node->name, err->msg);
    else
        remove_chosen(q);
}

static void remove_name(struct docker_request *q, const struct err *err, const void *reply,
                        void *arg)
{
    struct image_copy *copy = arg;
    (void)reply;
    if (err)
        docker_request_fail(q, err);
    else
        docker_request_call(q, "image.remove",
                            &(struct image_request){copy->info.name, copy->node->name}, on_removed,
                            copy);
}

static void remove_chosen(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    while (c->at < c->copies_n) {
        struct image_copy *copy = &c->copies[c->at++];
        bool used = copy->info.containers > 0;
        copy->chosen &= used ? docker_catalog_is_tag(copy) : *copy->info.name != '\0';
        if (!copy->chosen)
            continue;
        if (!used)
            return remove_name(q, NULL, NULL, copy);
        /* A node does not give up the last name of an image that is in use. */
        cleanup_free char *spare =
            str_printf(DOCKER_UNTAGGED "%.16s", copy->info.digest + strlen("sha256:"));
        struct image_tag_request request = {copy->info.digest, spare, copy->node->name};
        return docker_request_call(q, "image.tag", &request, remove_name, copy);
    }
    report(q);
}

/* True when the cluster's registry lists the name of @copy. Clients clean up after a push, and must
 * not delete what they pushed. */
static bool is_pushed(const struct docker_request *q, const struct image_copy *copy)
{
    cleanup_of(pushed) struct pushed row = {0};
    return !q->daemon->waiters ||
           store_find(q->daemon->store, TABLE_PUSHED, copy->info.name, &row) == 0;
}

/* The title of a service that runs image @digest or can roll back to it, as a new string; NULL if
 * none is known to. */
static char *find_keeper(struct docker_request *q, const char *digest)
{
    struct service *services;
    size_t n;
    char *title = NULL;
    visible_rows_list(q->daemon->store, &q->caller, TABLE_SERVICE, &services, &n);
    for (const struct service *s = services; s < services + n && !title; s++) {
        struct revision *revisions;
        size_t revisions_n;
        bool keeps = str_ends(str_or_empty(s->spec.image_digest), digest);
        store_list(q->daemon->store, TABLE_REVISION, BY_SERVICE_ID, s->id, &revisions,
                   &revisions_n);
        for (size_t i = 0; i < revisions_n; i++)
            keeps |= str_ends(str_or_empty(revisions[i].spec.image_digest), digest);
        record_free_list(&revision_type, revisions, revisions_n);
        if (keeps)
            title = str_printf("%s.%s", s->stack, s->name);
    }
    record_free_list(&service_type, services, n);
    return title;
}

/* True when the chosen copies have no name to remove, and stay because a service needs them. */
static bool is_only_kept(const struct docker_catalog *c)
{
    bool kept = false, named = false;
    for (size_t i = 0; i < c->copies_n; i++) {
        kept |= c->copies[i].chosen && c->copies[i].info.kept;
        named |= c->copies[i].chosen && *c->copies[i].info.name;
    }
    return kept && !named;
}

static void remove_found(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    const struct image_copy *found = docker_catalog_find(q, q->name);
    cleanup_free char *name = NULL;
    struct err ignored;
    if (!found)
        return;
    json_auto_t *tags = docker_catalog_names(c, found->info.digest, true);
    bool named =
        image_name_parse(q->name, &name, &ignored) == 0 && str_equal(name, found->info.name);
    bool force = docker_request_flag(q, "force");
    if (!named && !force && json_array_size(tags) > 1)
        return docker_request_refuse(
            q, 409, "conflict: unable to delete %s (must be forced) - image has several names",
            q->name);
    for (size_t i = 0; i < c->copies_n; i++)
        c->copies[i].chosen = named && str_equal(c->copies[i].info.name, name);
    if (!named || !stays(c, found->info.digest, true))
        choose_image(c, found->info.digest);
    bool any = false;
    for (size_t i = 0; i < c->copies_n; i++) {
        c->copies[i].chosen = c->copies[i].chosen && !is_pushed(q, &c->copies[i]);
        any |= c->copies[i].chosen;
    }
    if (!any || (named && !found->chosen))
        return docker_request_refuse(
            q, 409,
            "conflict: %s is in the cluster's registry: remove it with 'wherry image rm --pushed'",
            q->name);
    bool may_force = json_array_size(tags) > 0;
    for (size_t i = 0; i < c->copies_n && !(force && may_force); i++) {
        const struct image_copy *copy = &c->copies[i];
        if (copy->chosen && copy->info.containers > 0 && !stays(c, copy->info.digest, true))
            return docker_request_refuse(
                q, 409,
                "conflict: unable to delete %s (%s be forced) - image is being "
                "used by a container on %s",
                q->name, may_force ? "must" : "cannot", copy->node->name);
    }
    if (!is_only_kept(c))
        return remove_chosen(q);
    cleanup_free char *keeper = find_keeper(q, found->info.digest);
    docker_request_refuse(
        q, 409,
        "conflict: unable to delete %s (cannot be forced) - image is kept for %s%s, which "
        "runs it or can roll back to it",
        q->name, keeper ? "service " : "a service", str_or_empty(keeper));
}

static void remove_image(struct docker_request *q)
{
    docker_catalog_new(q);
    docker_catalog_list(q, remove_found);
}

static bool is_needed(const struct docker_request *q, const char *digest)
{
    const struct docker_catalog *c = q->state;
    for (size_t i = 0; i < c->copies_n; i++) {
        const struct image_info *info = &c->copies[i].info;
        if (str_equal(info->digest, digest) &&
            (info->kept || info->containers > 0 || is_pushed(q, &c->copies[i])))
            return true;
    }
    return false;
}

static void prune_described(struct docker_request *q)
{
    json_auto_t *images = docker_images_of(q);
    if (!images)
        return;
    for (size_t i = 0; i < json_array_size(images); i++) {
        const char *digest = docker_json_string(json_array_get(images, i), "Id");
        if (!is_needed(q, digest))
            choose_image(q->state, digest);
    }
    remove_chosen(q);
}

static void prune_listed(struct docker_request *q)
{
    docker_catalog_describe(q, prune_described);
}

static void prune(struct docker_request *q)
{
    const char *dangling =
        json_string_value(json_array_get(json_object_get(q->filters, "dangling"), 0));
    struct err err;
    if (docker_filter_check(q->filters, "dangling=BOOL label label! until=ONE", &err) < 0)
        return docker_request_fail(q, &err);
    if (str_equal(dangling, "false") || str_equal(dangling, "0")) /* here it means: not only */
        json_object_del(q->filters, "dangling");
    else
        json_object_set_new(q->filters, "dangling", json_pack("[s]", "true"));
    docker_catalog_new(q);
    docker_catalog_list(q, prune_listed);
}

const struct docker_route docker_image_names_routes[] = {
    {"POST", "/images/prune", prune, "image.prune", 0},
    {"POST", "/images/{}/tag", tag, "image.tag", 0},
    {"DELETE", "/images/{}", remove_image, "image.remove", 0},
    {0},
};
