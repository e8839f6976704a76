/* SPDX-License-Identifier: Apache-2.0 */
/* `docker commit`. */
#include "base/dockerfile/dockerfile.h"
#include "node/docker/common/find.h"
#include "node/docker/common/routes.h"
#include "node/docker/image/catalog.h"

static void add_pairs(json_t *config, const char *key, const struct build_scope *scope)
{
    for (size_t i = 0; i < scope->pairs_n; i++)
        json_array_append_new(
            json_object_get(config, key),
            json_sprintf("%s=%s", scope->pairs[i].key, str_or_empty(scope->pairs[i].value)));
}

static int apply_step(const struct dockerfile *file, const struct instruction *step, json_t *config,
                      struct err *err)
{
    const char *word = step->keyword;
    if (str_equal(word, "CMD") || str_equal(word, "ENTRYPOINT")) {
        json_auto_t *list = json_loads(step->rest, 0, NULL);
        json_object_set_new(config, word,
                            json_is_array(list)
                                ? json_incref(list)
                                : json_pack("[sso]", "/bin/sh", "-c", docker_text(step->rest)));
    } else if (str_equal(word, "USER") || str_equal(word, "WORKDIR")) {
        json_object_set_new(config, word, docker_text(step->rest));
    } else if ((str_equal(word, "ENV") || str_equal(word, "LABEL")) && !strchr(step->rest, '$')) {
        cleanup_of(build_scope) struct build_scope scope = {0};
        dockerfile_declare(file, &(struct recipe){0}, step, &scope);
        add_pairs(config, word, &scope);
    } else {
        return err_set(err, ERR_UNSUPPORTED,
                       "commit can only change CMD, ENTRYPOINT, USER, WORKDIR, and ENV and LABEL "
                       "without variables: use a Dockerfile for %s",
                       word);
    }
    return 0;
}

static int apply_changes(const struct docker_request *q, json_t *config, struct err *err)
{
    cleanup_of(dockerfile) struct dockerfile file = {0};
    cleanup_buf struct buf text = BUF_INIT;
    const char *key, *value;
    for (size_t i = 0; (key = http_query_at(q->http, i, &value)); i++)
        if (str_equal(key, "changes") && *value)
            buf_printf(&text, "%s\n", value);
    int rv = text.len ? dockerfile_parse("--change", text.data, &file, err) : 0;
    for (size_t i = 0; rv == 0 && i < file.steps_n; i++)
        rv = apply_step(&file, &file.steps[i], config, err);
    return rv;
}

/* The container's own settings, then those of the request's body, by a Dockerfile's keywords. */
static json_t *config_of(const struct docker_request *q)
{
    static const char *const keys[][2] = {
        {"CMD", "Cmd"}, {"ENTRYPOINT", "Entrypoint"}, {"USER", "User"}, {"WORKDIR", "WorkingDir"}};
    const struct spec *spec = &q->container->spec;
    cleanup_of(build_scope) struct build_scope labels = {0};
    json_t *config = json_pack(
        "{so s[] so so}", "ENV", docker_strings(spec->environment, spec->environment_n), "LABEL",
        "USER", docker_text(spec->user), "WORKDIR", docker_text(spec->working_dir));
    if (spec->entrypoint_n > 0)
        json_object_set_new(config, "ENTRYPOINT",
                            docker_strings(spec->entrypoint, spec->entrypoint_n));
    if (spec->command_n > 0 || spec->entrypoint_n > 0)
        json_object_set_new(config, "CMD", docker_strings(spec->command, spec->command_n));
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
        json_t *value = docker_get(q->body, keys[i][1]);
        if (json_is_array(value) || json_string_length(value) > 0)
            json_object_set(config, keys[i][0], value);
    }
    json_array_extend(json_object_get(config, "ENV"), docker_get(q->body, "Env"));
    docker_read_pairs(docker_get(q->body, "Labels"), &labels.pairs, &labels.pairs_n);
    add_pairs(config, "LABEL", &labels);
    return config;
}

static void answer(struct docker_request *q)
{
    const struct docker_catalog *c = q->state;
    docker_answer(q, 201, json_pack("{ss}", "Id", c->transfer.digest));
}

static void committed(struct docker_request *q)
{
    docker_catalog_spread(q, answer);
}

static void commit_found(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    json_auto_t *config = config_of(q);
    struct err err;
    if (apply_changes(q, config, &err) < 0)
        return docker_fail(q, &err);
    cleanup_of(container_commit_request) struct container_commit_request r = {
        .node = str_copy(q->container->node),
        .container = str_copy(q->container->local),
        .name = str_copy(docker_catalog_name_at(c, 0)),
        .author = str_copy(docker_query(q, "author")),
        .message = str_copy(docker_query(q, "comment")),
        .no_pause = *docker_query(q, "pause") && !docker_flag(q, "pause"),
        .entrypoint_set = docker_get(config, "ENTRYPOINT") != NULL,
        .command_set = docker_get(config, "CMD") != NULL,
        .working_dir = str_copy(docker_string(config, "WORKDIR")),
        .user = str_copy(docker_string(config, "USER"))};
    docker_read_strings(docker_get(config, "ENTRYPOINT"), &r.entrypoint, &r.entrypoint_n);
    docker_read_strings(docker_get(config, "CMD"), &r.command, &r.command_n);
    docker_read_strings(docker_get(config, "ENV"), &r.env, &r.env_n);
    docker_read_strings(docker_get(config, "LABEL"), &r.labels, &r.labels_n);
    str_fill(c->transfer.node, sizeof(c->transfer.node), r.node);
    docker_container_job(q, "container.commit", &r, committed);
}

static void commit(struct docker_request *q)
{
    const char *repository = docker_query(q, "repo");
    docker_catalog_new(q);
    if (docker_catalog_name(q, *repository ? repository : NULL, docker_query(q, "tag")))
        docker_find(q, docker_query(q, "container"), commit_found);
}

const struct docker_route docker_commit_routes[] = {
    {"POST", "/commit", commit, "container.commit", 0},
    {0},
};
