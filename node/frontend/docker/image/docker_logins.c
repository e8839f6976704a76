/* SPDX-License-Identifier: Apache-2.0 */
/* `docker pull`, `push` and `login`. The client's login is used if it sends one, else the
 * cluster's. */
#include "node/frontend/docker/image/docker_logins.h"

#include "base/text/base64.h"
#include "node/common/job_pools.h"
#include "node/frontend/docker/common/docker_event.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/image/docker_catalog.h"
#include "node/frontend/docker/image/docker_import.h"
#include "runtime/common/registry.h"
#include "runtime/image/format/image_name.h"
#include "runtime/image/image.h"

/* As Docker does, take a damaged header for none. */
static json_t *read_header(const struct docker_request *q, const char *name)
{
    cleanup_buf struct buf text = BUF_INIT;
    bool good = base64_decode(str_or_empty(http_header(q->http, name)), &text);
    return good ? json_loadb(text.data, text.len, 0, NULL) : NULL;
}

/* @server is "https://index.docker.io/v1/", "host:5000", or an image's full name. */
static struct registry_login login_of(const json_t *auth, const char *server)
{
    const char *user = docker_json_string(auth, "username"),
               *password = docker_json_string(auth, "password");
    const char *host = strstr(server, "://") ? strstr(server, "://") + 3 : server;
    if (*docker_json_string(auth, "identitytoken")) {
        user = "<token>";
        password = docker_json_string(auth, "identitytoken");
    } else if (*docker_json_string(auth, "registrytoken")) {
        user = NULL;
        password = docker_json_string(auth, "registrytoken");
    }
    if (!*password)
        return (struct registry_login){0};
    cleanup_free char *registry = str_printf("%.*s", (int)strcspn(host, "/"), host);
    bool hub = !*registry || str_equal(registry, "index.docker.io");
    return (struct registry_login){str_copy(hub ? "docker.io" : registry), str_copy(user),
                                   str_copy(password)};
}

static struct registry_login login_for(const struct docker_request *q, const char *image)
{
    json_auto_t *auth = read_header(q, "X-Registry-Auth");
    return login_of(auth, image);
}

void docker_logins_read(const struct docker_request *q, struct registry_login **ret_logins,
                        size_t *ret_n)
{
    json_auto_t *all = read_header(q, "X-Registry-Config");
    const char *server;
    json_t *auth;
    *ret_logins = mem_alloc(json_object_size(all), sizeof(**ret_logins));
    *ret_n = 0;
    json_object_foreach (all, server, auth)
        (*ret_logins)[(*ret_n)++] = login_of(auth, server);
}

static void say_status(struct docker_request *q, json_t *text)
{
    docker_catalog_say(q, json_pack("{so}", "status", text));
}

static void pulled(struct docker_request *q)
{
    const struct docker_catalog *c = q->state;
    const char *name = docker_catalog_name_at(c, 0);
    const struct image_copy *copy = docker_catalog_find(q, name);
    if (!copy)
        return;
    bool same = str_equal(copy->info.digest, c->transfer.digest);
    say_status(q, json_sprintf("Digest: %s", copy->info.digest));
    say_status(q, json_sprintf("Status: %s for %s",
                               same ? "Image is up to date" : "Downloaded newer image",
                               docker_catalog_familiar(name)));
    docker_event_image(q, "pull", docker_catalog_familiar(name), name);
    docker_request_end(q);
}

static void on_pull(struct docker_request *q, const struct err *err,
                    const struct job_progress *done)
{
    if (done)
        docker_catalog_spread(q, pulled);
    else
        docker_catalog_fail(q, err);
}

static void pull_listed(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    const char *name = docker_catalog_name_at(c, 0);
    cleanup_of(image_pull_request) struct image_pull_request request = {
        .name = str_copy(name),
        .node = str_copy(c->transfer.node),
        .platform = str_copy(docker_request_query(q, "platform")),
        .login = login_for(q, name)};
    for (size_t i = 0; i < c->copies_n; i++)
        if (str_equal(c->copies[i].info.name, name) &&
            str_equal(c->copies[i].node->arch, c->nodes[0].arch))
            str_fill(c->transfer.digest, sizeof(c->transfer.digest), c->copies[i].info.digest);
    docker_catalog_job(q, request.node, "image.pull", &request, on_pull);
}

static void pull(struct docker_request *q)
{
    if (*docker_request_query(q, "fromSrc"))
        return docker_import(q);
    docker_catalog_new(q)->shows_progress = true;
    if (docker_catalog_name(q, docker_request_query(q, "fromImage"),
                            docker_request_query(q, "tag")) &&
        docker_request_watch(q, NULL))
        docker_catalog_list(q, pull_listed);
}

static void push_next(struct docker_request *q);

static void on_push(struct docker_request *q, const struct err *err,
                    const struct job_progress *done)
{
    struct docker_catalog *c = q->state;
    const char *name = docker_catalog_name_at(c, c->at++), *tag = strrchr(name, ':') + 1;
    if (!done)
        return docker_catalog_fail(q, err);
    say_status(q, json_sprintf("%s: digest: %s", tag, c->transfer.digest));
    docker_catalog_say(q, json_pack("{s{} s{ss ss}}", "progressDetail", "aux", "Tag", tag, "Digest",
                                    c->transfer.digest));
    docker_event_image(q, "push", docker_catalog_familiar(name), name);
    push_next(q);
}

static void push_next(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    const char *name = docker_catalog_name_at(c, c->at);
    if (!name)
        return docker_request_end(q);
    const struct image_copy *copy = docker_catalog_find(q, name);
    if (!copy)
        return;
    cleanup_of(image_push_request) struct image_push_request request = {
        .name = str_copy(name), .node = str_copy(copy->node->name), .login = login_for(q, name)};
    str_fill(c->transfer.digest, sizeof(c->transfer.digest), copy->info.digest);
    say_status(q, json_sprintf("Pushing %s from %s", name, request.node));
    docker_catalog_job(q, request.node, "image.push", &request, on_push);
}

static void push_listed(struct docker_request *q)
{
    bool all = !*docker_request_query(q, "tag") && docker_catalog_name_tags(q->state, q->name);
    if (all || docker_catalog_name(q, q->name, docker_request_query(q, "tag")))
        push_next(q);
}

static void push(struct docker_request *q)
{
    docker_catalog_new(q)->shows_progress = true;
    if (docker_request_watch(q, NULL))
        docker_catalog_list(q, push_listed);
}

/* A question to a registry. It belongs to its job, which may outlive the request. */
struct question {
    struct docker_request *request; /* NULL: it is over */
    struct runtime *runtime;
    struct registry_login login;
    char *image; /* NULL: only check the login */
    char digest[IMAGE_DIGEST_SIZE];
    char architectures[IMAGE_ARCHITECTURES_SIZE];
    struct err err;
};

static void work(void *arg)
{
    struct question *w = arg;
    registry_use_logins(&w->login, 1);
    if (!w->image)
        registry_check(w->runtime, w->login.registry, NULL, &w->err);
    else if (image_resolve(w->runtime, w->image, w->digest, &w->err) == 0)
        image_architectures(w->runtime, w->image, w->digest, w->architectures, &w->err);
    registry_use_logins(NULL, 0);
}

static void answer(struct docker_request *q, struct question *w)
{
    if (w->err.code != 0)
        return docker_request_refuse(
            q, w->err.code == ERR_DENIED ? 401 : http_status_of(w->err.code), "%s", w->err.msg);
    if (!w->image)
        return docker_request_answer(
            q, 200, json_pack("{ss ss}", "Status", "Login Succeeded", "IdentityToken", ""));
    json_t *platforms = json_array();
    for (char *rest = w->architectures, *name; (name = strsep(&rest, ",")) && *name;)
        json_array_append_new(platforms, json_pack("{ss ss}", "architecture", name, "os", "linux"));
    docker_request_answer(
        q, 200, json_pack("{s{ss} so}", "Descriptor", "digest", w->digest, "Platforms", platforms));
}

static void on_asked(void *arg)
{
    struct question *w = arg;
    if (w->request)
        answer(w->request, w);
    registry_login_cleanup(&w->login);
    free(w->image);
    free(w);
}

static void release_question(struct docker_request *q)
{
    (*(struct question **)q->state)->request = NULL;
}

static void ask(struct docker_request *q, struct registry_login login, const char *image)
{
    struct question **w = docker_request_state(q, sizeof(struct question *), release_question);
    struct question question = {
        .request = q, .runtime = q->daemon->runtime, .login = login, .image = str_copy(image)};
    *w = mem_copy(&question, sizeof(question));
    if (question.runtime && !q->daemon->stopping)
        return daemon_job(q->daemon, POOL_REGISTRIES, work, on_asked, *w);
    err_set(&(*w)->err, ERR_UNAVAILABLE,
            "node %s cannot contact registries, because it is a witness or is shutting down: use "
            "another node",
            q->daemon->name);
    on_asked(*w);
}

static void auth(struct docker_request *q)
{
    struct registry_login login = login_of(q->body, docker_json_string(q->body, "serveraddress"));
    if (login.registry && registry_name_is_valid(login.registry))
        return ask(q, login, NULL);
    registry_login_cleanup(&login);
    docker_request_refuse(q, 400, "login requires a password, and a registry as HOST or HOST:PORT");
}

static void distribution(struct docker_request *q)
{
    cleanup_free char *name = NULL;
    struct err err;
    if (image_name_parse(q->name, &name, &err) < 0)
        docker_request_fail(q, &err);
    else
        ask(q, login_for(q, name), name);
}

const struct docker_route docker_registries_routes[] = {
    {"POST", "/images/create", pull, "image.pull", DOCKER_UPLOAD},
    {"POST", "/images/{}/push", push, "image.push", 0},
    {"POST", "/auth", auth, "image.pull", 0},
    {"GET", "/distribution/{}/json", distribution, "image.pull", 0},
    {0},
};
