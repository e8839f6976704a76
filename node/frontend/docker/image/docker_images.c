/* SPDX-License-Identifier: Apache-2.0 */
/* Looking at images: `docker images`, `inspect` and `history`. */
#include "node/frontend/docker/image/docker_images.h"

#include "node/frontend/docker/common/docker_filter.h"
#include "node/frontend/docker/common/routes.h"

#include <fnmatch.h>

static int64_t created_ns(const char *text)
{
    int64_t ns = 0;
    docker_stream_parse_time(str_or_empty(text), &ns);
    return ns;
}

static json_int_t size_of(const struct image_record *r)
{
    return r->unpacked_bytes ? r->unpacked_bytes : r->size_bytes;
}

static json_t *labels_of(const struct image_record *r)
{
    json_t *labels = json_object();
    for (size_t i = 0; i < r->labels_n; i++) {
        cleanup_free char *key = str_copy(str_or_empty(r->labels[i]));
        char *value = key;
        strsep(&value, "=");
        json_object_set_new(labels, key, docker_json_text(value));
    }
    return labels;
}

/* Keep the @names that match one of @patterns, with their tag or without. */
static void keep_matching(json_t *names, const json_t *patterns)
{
    for (size_t i = json_array_size(names); patterns && i-- > 0;) {
        const char *name = json_string_value(json_array_get(names, i)), *last = basename(name);
        cleanup_free char *repository =
            str_printf("%.*s", (int)(last - name) + (int)strcspn(last, ":@"), name);
        bool matches = false;
        for (size_t k = 0; k < json_array_size(patterns); k++) {
            const char *pattern =
                docker_catalog_familiar(json_string_value(json_array_get(patterns, k)));
            matches |= fnmatch(pattern, name, FNM_PATHNAME) == 0 ||
                       fnmatch(pattern, repository, FNM_PATHNAME) == 0;
        }
        if (!matches)
            json_array_remove(names, i);
    }
}

/* NULL: the filters leave it out. */
static json_t *summary_of(const struct docker_request *q, const struct image_record *r)
{
    const json_t *patterns = json_object_get(q->filters, "reference");
    json_auto_t *tags = docker_catalog_names(q->state, r->digest, true);
    json_auto_t *digests = docker_catalog_names(q->state, r->digest, false);
    json_auto_t *labels = labels_of(r);
    bool dangling = json_array_size(tags) == 0;
    keep_matching(tags, patterns);
    keep_matching(digests, patterns);
    bool nameless = json_array_size(tags) + json_array_size(digests) == 0;
    if ((patterns && nameless) || !docker_filter_labels(q->filters, labels) ||
        !(docker_filter(q->filters, "dangling", DOCKER_EXACT, dangling ? "true" : "false") ||
          docker_filter(q->filters, "dangling", DOCKER_EXACT, dangling ? "1" : "0")))
        return NULL;
    if (nameless && q->version < 43) {
        json_array_append_new(tags, json_string("<none>:<none>"));
        json_array_append_new(digests, json_string("<none>@<none>"));
    }
    return json_pack("{ss ss sO sO sI sI sI si sO sI}", "Id", r->digest, "ParentId", "", "RepoTags",
                     tags, "RepoDigests", digests, "Created",
                     created_ns(r->created) / DOCKER_SECOND_NS, "Size", size_of(r), "VirtualSize",
                     size_of(r), "SharedSize", -1, "Labels", labels, "Containers",
                     (json_int_t)docker_catalog_users(q->state, r->digest));
}

static const char *filter_value(const struct docker_request *q, const char *key)
{
    return json_string_value(json_array_get(json_object_get(q->filters, key), 0));
}

/* When the image was made that the filter @key names, if any. False: @q was refused. */
static bool read_bound(struct docker_request *q, const char *key, int64_t *ret_ns)
{
    const struct docker_catalog *c = q->state;
    const char *name = filter_value(q, key);
    const struct image_copy *copy = name ? docker_catalog_find(q, name) : NULL;
    for (size_t i = 0; copy && i < c->copies_n; i++)
        if (str_equal(c->copies[i].details.digest, copy->info.digest))
            *ret_ns = created_ns(c->copies[i].details.created);
    return !name || copy;
}

json_t *docker_images_of(struct docker_request *q)
{
    const struct docker_catalog *c = q->state;
    int64_t since_ns = -1, before_ns = INT64_MAX, until_ms;
    struct err err;
    if (!read_bound(q, "since", &since_ns) || !read_bound(q, "before", &before_ns))
        return NULL;
    if (docker_filter_until(q->filters, clock_wall_ms(), &until_ms, &err) < 0) {
        docker_request_fail(q, &err);
        return NULL;
    }
    json_t *list = json_array();
    for (size_t i = 0; i < c->copies_n; i++) {
        const struct image_record *r = &c->copies[i].details;
        int64_t ns = created_ns(r->created);
        json_t *one = r->os && ns > since_ns && ns < before_ns && ns / 1000000 < until_ms
                          ? summary_of(q, r)
                          : NULL;
        size_t at = 0;
        if (!one)
            continue;
        while (at < json_array_size(list) &&
               docker_json_int(json_array_get(list, at), "Created") >= ns / DOCKER_SECOND_NS)
            at++;
        json_array_insert_new(list, at, one);
    }
    return list;
}

static void answer_list(struct docker_request *q)
{
    json_t *list = docker_images_of(q);
    if (list)
        docker_request_answer(q, 200, list);
}

static void describe_all(struct docker_request *q)
{
    docker_catalog_describe(q, answer_list);
}

static void list(struct docker_request *q)
{
    const char *old = docker_request_query(q, "filter");
    struct err err;
    if (docker_filter_check(
            q->filters, "before=ONE dangling=BOOL label reference since=ONE until=ONE", &err) < 0)
        return docker_request_fail(q, &err);
    if (*old)
        json_object_set_new(q->filters, "reference", json_pack("[o]", docker_json_text(old)));
    docker_catalog_new(q);
    docker_catalog_list(q, describe_all);
}

static json_t *set_of(char *const *keys, size_t n)
{
    json_t *set = n ? json_object() : json_null();
    for (size_t i = 0; i < n; i++)
        json_object_set_new(set, keys[i], json_object());
    return set;
}

/* To Docker an empty entrypoint is not the same as none. */
static json_t *words_of(char *const *words, size_t n)
{
    return n ? docker_json_strings(words, n) : json_null();
}

json_t *docker_images_healthcheck(const struct image_record *image)
{
    const struct image_health_record *h = &image->health;
    const struct {
        const char *key;
        int64_t value, unit;
    } numbers[] = {{"Interval", h->interval_ms, DOCKER_SECOND_NS / 1000},
                   {"Timeout", h->timeout_ms, DOCKER_SECOND_NS / 1000},
                   {"StartPeriod", h->start_period_ms, DOCKER_SECOND_NS / 1000},
                   {"StartInterval", h->start_interval_ms, DOCKER_SECOND_NS / 1000},
                   {"Retries", h->retries, 1}};
    if (h->test_n == 0)
        return NULL;
    json_t *json = json_pack("{so}", "Test", docker_json_strings(h->test, h->test_n));
    for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
        if (numbers[i].value > 0 && numbers[i].value <= INT64_MAX / numbers[i].unit)
            json_object_set_new(json, numbers[i].key,
                                json_integer(numbers[i].value * numbers[i].unit));
    return json;
}

static json_t *details_of(const struct docker_request *q, const struct image_record *r)
{
    json_t *layers = json_array();
    for (size_t i = 0; i < r->layers_n; i++)
        json_array_append_new(layers, docker_json_text(r->layers[i].diff_id));
    json_t *config = json_pack(
        "{so so so so so so so so ss*}", "User", docker_json_text(r->user), "Env",
        docker_json_strings(r->env, r->env_n), "Cmd", words_of(r->cmd, r->cmd_n), "Entrypoint",
        words_of(r->entrypoint, r->entrypoint_n), "WorkingDir", docker_json_text(r->working_dir),
        "Labels", labels_of(r), "ExposedPorts", set_of(r->exposed, r->exposed_n), "Volumes",
        set_of(r->volumes, r->volumes_n), "StopSignal", r->stop_signal);
    if (r->health.test_n > 0)
        json_object_set_new(config, "Healthcheck", docker_images_healthcheck(r));
    json_t *image = json_pack(
        "{ss so so ss so so so so so ss* so sI sI s{ss s{}} s{ss so} s{so}}", "Id", r->digest,
        "RepoTags", docker_catalog_names(q->state, r->digest, true), "RepoDigests",
        docker_catalog_names(q->state, r->digest, false), "Parent", "", "Comment",
        docker_json_text(r->history_n ? r->history[r->history_n - 1].comment : NULL), "Created",
        r->created ? docker_json_text(r->created) : docker_json_time(0), "Author",
        docker_json_text(r->author), "Config", config, "Architecture",
        docker_json_text(r->architecture), "Variant", r->variant, "Os", docker_json_text(r->os),
        "Size", size_of(r), "VirtualSize", size_of(r), "GraphDriver", "Name", "overlay2", "Data",
        "RootFS", "Type", "layers", "Layers", layers, "Metadata", "LastTagTime",
        docker_json_time(r->pulled_ms));
    /* docker-compose 1 cannot replace a container without it, whatever the API's version. */
    json_object_set(image, "ContainerConfig", json_object_get(image, "Config"));
    return image;
}

static json_t *history_of(const struct docker_request *q, const struct image_record *r)
{
    json_t *steps = json_array();
    for (size_t i = r->history_n; i-- > 0;) {
        const struct image_history_record *h = &r->history[i];
        bool top = i + 1 == r->history_n;
        json_array_append_new(
            steps,
            json_pack("{ss sI so so sI so}", "Id", top ? r->digest : "<missing>", "Created",
                      created_ns(h->created) / DOCKER_SECOND_NS, "CreatedBy",
                      docker_json_text(h->created_by), "Tags",
                      top ? docker_catalog_names(q->state, r->digest, true) : json_array(), "Size",
                      (json_int_t)h->size_bytes, "Comment", docker_json_text(h->comment)));
    }
    return steps;
}

static void on_details(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    (void)arg;
    if (err)
        docker_request_fail(q, err);
    else
        docker_request_answer(q, 200,
                              str_ends(q->route->path, "/history") ? history_of(q, reply)
                                                                   : details_of(q, reply));
}

static void describe_one(struct docker_request *q)
{
    const struct image_copy *copy = docker_catalog_find(q, q->name);
    if (copy)
        docker_request_call(q, "image.inspect",
                            &(struct image_request){copy->info.digest, copy->node->name},
                            on_details, NULL);
}

static void inspect(struct docker_request *q)
{
    docker_catalog_new(q);
    docker_catalog_list(q, describe_one);
}

static void search(struct docker_request *q)
{
    docker_request_refuse(q, 501,
                          "searching registries is not supported: use the registry's website");
}

const struct docker_route docker_images_routes[] = {
    {"GET", "/images/json", list, "image.list", 0},
    {"GET", "/images/search", search, "image.list", 0},
    {"GET", "/images/{}/json", inspect, "image.inspect", 0},
    {"GET", "/images/{}/history", inspect, "image.inspect", 0},
    {0},
};
