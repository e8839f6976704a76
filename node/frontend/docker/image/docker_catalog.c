/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/image/docker_catalog.h"

#include "base/fs/fileset.h"
#include "base/list.h"
#include "runtime/image/image.h"

enum {
    DESCRIBED_AT_ONCE = 4, /* those threads also start containers */
    ID_DIGITS_MIN = 4,
};

static void forget_copies(struct docker_catalog *c)
{
    for (size_t i = 0; i < c->copies_n; i++) {
        image_info_cleanup(&c->copies[i].info);
        image_record_cleanup(&c->copies[i].details);
    }
    free(steal(&c->copies));
    c->copies_n = 0;
}

static void release(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    struct image_save_request save = {.node = c->transfer.node, .id = c->save, .done = true};
    struct build_read_request build = {.node = c->transfer.node, .id = c->build, .cancel = true};
    if (*c->save)
        docker_request_call(q, "image.save", &save, NULL, NULL);
    if (*c->build)
        docker_request_call(q, "build.read", &build, NULL, NULL);
    docker_transfer_release(q);
    forget_copies(c);
    record_free_list(&node_type, c->nodes, c->nodes_n);
    json_decref(c->names);
    json_decref(c->result);
}

struct docker_catalog *docker_catalog_new(struct docker_request *q)
{
    struct docker_catalog *c = docker_request_state(q, sizeof(*c), release);
    size_t n;
    c->names = json_array();
    c->result = json_array();
    store_list(q->daemon->store, TABLE_NODE, BY_NONE, 0, &c->nodes, &n);
    for (size_t i = 0; i < n; i++) {
        struct node node = c->nodes[i];
        bool self = node.id == q->daemon->id;
        if (node.witness || (!self && node.status != NODE_UP)) {
            node_cleanup(&node);
            continue;
        }
        c->nodes[c->nodes_n] = c->nodes[0];
        c->nodes[self ? 0 : c->nodes_n] = node;
        c->nodes_n++;
    }
    str_fill(c->transfer.node, sizeof(c->transfer.node), c->nodes_n ? c->nodes[0].name : "");
    return c;
}

static void on_list(struct docker_request *q, const struct err *err, const void *reply, void *node)
{
    const struct image_list_reply *list = reply;
    struct docker_catalog *c = q->state;
    if (err && (node == c->nodes || !docker_stream_may_pass(err)))
        return docker_catalog_fail(q, err);
    for (size_t i = 0; !err && i < list->images_n; i++) {
        const struct image_info *info = &list->images[i];
        if (!fileset_is_digest(info->digest) || str_starts(str_or_empty(info->name), FILESET_NAME))
            continue;
        struct image_copy copy = {.node = node, .info = *info};
        copy.info.name = str_copy(str_or_empty(info->name));
        copy.info.digest = str_copy(info->digest);
        copy.info.config_digest = str_copy(info->config_digest);
        LIST_ADD(c->copies) = copy;
    }
    if (--c->asked == 0)
        c->then(q);
}

void docker_catalog_list(struct docker_request *q, docker_step_cb then)
{
    struct docker_catalog *c = q->state;
    forget_copies(c);
    c->then = then;
    c->asked = c->nodes_n;
    for (size_t i = 0; i < c->nodes_n; i++)
        docker_request_call(q, "image.list", &(struct image_list_request){c->nodes[i].name},
                            on_list, &c->nodes[i]);
    if (c->nodes_n == 0)
        then(q);
}

/* True when no earlier copy is of the same image: on any node, or only @on_node. */
static bool is_first(const struct docker_catalog *c, const struct image_copy *copy, bool on_node)
{
    for (const struct image_copy *other = c->copies; other < copy; other++)
        if (str_equal(other->info.digest, copy->info.digest) &&
            (!on_node || other->node == copy->node))
            return false;
    return true;
}

static void describe_more(struct docker_request *q);

static void on_details(struct docker_request *q, const struct err *err, const void *reply,
                       void *details)
{
    struct docker_catalog *c = q->state;
    if (!err)
        record_copy(&image_record_type, reply, details);
    c->asked--;
    describe_more(q);
}

static void describe_more(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    while (c->next < c->copies_n && c->asked < DESCRIBED_AT_ONCE) {
        struct image_copy *copy = &c->copies[c->next++];
        struct image_request request = {copy->info.digest, copy->node->name};
        if (!is_first(c, copy, false))
            continue;
        c->asked++;
        docker_request_call(q, "image.inspect", &request, on_details, &copy->details);
    }
    if (c->asked == 0)
        c->then(q);
}

void docker_catalog_describe(struct docker_request *q, docker_step_cb then)
{
    struct docker_catalog *c = q->state;
    c->then = then;
    c->next = 0;
    describe_more(q);
}

/* Our own architecture first, then the name that was given last, then the nearest copy. */
static bool is_better(const struct docker_catalog *c, const struct image_copy *a,
                      const struct image_copy *b)
{
    if (!b)
        return true;
    if (str_equal(a->info.digest, b->info.digest))
        return a->node < b->node;
    if (!str_equal(a->node->arch, b->node->arch))
        return str_equal(a->node->arch, c->nodes[0].arch);
    return a->info.created_ms > b->info.created_ms;
}

/* Docker's classic store uses the digest of the config as the id, and its archives and buildx
 * pass that on. NULL if no image matches, or several do. */
static struct image_copy *find_by_config(const struct docker_catalog *c, const char *digits)
{
    cleanup_free char *prefix = str_printf("sha256:%s", digits);
    struct image_copy *found = NULL;
    for (size_t i = 0; i < c->copies_n && strlen(digits) >= ID_DIGITS_MIN; i++) {
        struct image_copy *copy = &c->copies[i];
        if (!str_starts(str_or_empty(copy->info.config_digest), prefix))
            continue;
        if (found && !str_equal(found->info.config_digest, copy->info.config_digest))
            return NULL;
        if (is_better(c, copy, found))
            found = copy;
    }
    return found;
}

struct image_copy *docker_catalog_find(struct docker_request *q, const char *text)
{
    const struct docker_catalog *c = q->state;
    const char *digest = strstr(text, "sha256:"), *pinned = strchr(text, '@');
    const char *digits = digest ? digest + strlen("sha256:") : text;
    struct image_copy *named = NULL, *numbered = NULL;
    cleanup_free char *name = NULL;
    bool several = false;
    struct err err;
    image_name_parse(text, &name, &err);
    for (size_t i = 0; i < c->copies_n; i++) {
        struct image_copy *copy = &c->copies[i];
        if ((pinned ? str_ends(copy->info.name, pinned) : str_equal(copy->info.name, name)) &&
            is_better(c, copy, named))
            named = copy;
        if (strlen(digits) < ID_DIGITS_MIN ||
            !str_starts(copy->info.digest + strlen("sha256:"), digits))
            continue;
        several |= numbered && !str_equal(numbered->info.digest, copy->info.digest);
        if (is_better(c, copy, numbered))
            numbered = copy;
    }
    if (!numbered && !pinned)
        numbered = find_by_config(c, digits);
    if (named || (numbered && !several))
        return named ? named : numbered;
    if (several)
        err_set(&err, ERR_INVALID, "multiple images match %s: use a longer ID prefix", text);
    else
        err_set(&err, ERR_NOTFOUND, "No such image: %s",
                name ? docker_catalog_familiar(name) : text);
    docker_catalog_fail(q, &err);
    return NULL;
}

bool docker_catalog_is_tag(const struct image_copy *copy)
{
    const char *name = copy->info.name;
    return *name && !strchr(name, '@') && !str_starts(name, DOCKER_UNTAGGED);
}

const char *docker_catalog_familiar(const char *name)
{
    if (!str_starts(name, "docker.io/"))
        return name;
    name += strlen("docker.io/");
    bool official = str_starts(name, "library/") && !strchr(name + strlen("library/"), '/');
    return official ? name + strlen("library/") : name;
}

/* A push keeps the digest, so every tag stands for a name by digest as well. */
static char *shown_name(const struct image_copy *copy, bool as_tag)
{
    const char *name = docker_catalog_familiar(copy->info.name);
    if (!docker_catalog_is_tag(copy))
        return !as_tag && *name && !str_starts(name, "wherry.invalid/") ? str_copy(name) : NULL;
    int len = (int)(basename(name) - name) + (int)strcspn(basename(name), ":");
    return as_tag ? str_copy(name) : str_printf("%.*s@%s", len, name, copy->info.digest);
}

json_t *docker_catalog_names(const struct docker_catalog *c, const char *digest, bool tags)
{
    json_t *names = json_array();
    for (size_t i = 0; i < c->copies_n; i++) {
        const struct image_copy *copy = &c->copies[i];
        cleanup_free char *name =
            str_equal(copy->info.digest, digest) ? shown_name(copy, tags) : NULL;
        if (!name)
            continue;
        size_t at = 0;
        while (at < json_array_size(names) &&
               strcmp(json_string_value(json_array_get(names, at)), name) < 0)
            at++;
        if (!str_equal(json_string_value(json_array_get(names, at)), name))
            json_array_insert_new(names, at, docker_json_text(name));
    }
    return names;
}

int64_t docker_catalog_users(const struct docker_catalog *c, const char *digest)
{
    int64_t n = 0;
    for (size_t i = 0; i < c->copies_n; i++)
        if (str_equal(c->copies[i].info.digest, digest) && is_first(c, &c->copies[i], true))
            n += c->copies[i].info.containers;
    return n;
}

bool docker_catalog_name(struct docker_request *q, const char *repository, const char *tag)
{
    struct docker_catalog *c = q->state;
    cleanup_free char *name = NULL;
    struct err err;
    uint64_t number;
    if (!repository) {
        random_bytes(&number, sizeof(number));
        return json_array_append_new(c->names, json_sprintf(DOCKER_UNTAGGED "%" PRIx64, number)) ==
               0;
    }
    const char *last = basename(repository);
    int len = (int)(last - repository) + (int)strcspn(last, ":@");
    cleanup_free char *text =
        *tag ? str_printf("%.*s%c%s", len, repository, strchr(tag, ':') ? '@' : ':', tag)
             : str_copy(repository);
    if (image_name_parse(text, &name, &err) < 0) {
        docker_request_refuse(q, 400, "invalid reference format: %s", err.msg);
        return false;
    }
    json_array_append_new(c->names, docker_json_text(name));
    return true;
}

bool docker_catalog_name_tags(struct docker_catalog *c, const char *repository)
{
    json_auto_t *seen = json_object();
    cleanup_free char *start = str_printf("%s:", docker_catalog_familiar(repository));
    for (size_t i = 0; i < c->copies_n; i++) {
        const char *name = c->copies[i].info.name, *shown = docker_catalog_familiar(name);
        if (!docker_catalog_is_tag(&c->copies[i]) || !str_starts(shown, start) ||
            strchr(shown + strlen(start), '/') || json_object_get(seen, name))
            continue;
        json_object_set_new(seen, name, json_true());
        json_array_append_new(c->names, docker_json_text(name));
    }
    return json_object_size(seen) > 0;
}

char *docker_catalog_name_at(const struct docker_catalog *c, size_t i)
{
    return (char *)(uintptr_t)json_string_value(json_array_get(c->names, i));
}
