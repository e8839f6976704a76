/* SPDX-License-Identifier: Apache-2.0 */
/* The files of a container: `docker cp`, `export` and `diff`. */
#include "base/text/base64.h"
#include "node/frontend/docker/common/docker_container.h"
#include "node/frontend/docker/common/docker_event.h"
#include "node/frontend/docker/common/docker_transfer.h"
#include "node/frontend/docker/common/routes.h"
#include "store/level.h"

#include <sys/stat.h>

enum {
    LINKS_MAX = 16,
    USER_OWNS_LEVEL = 10, /* from which all nodes know container_copy_in_request.user_owns */
};

struct copy {
    struct docker_transfer transfer;
    char *path;
    char *target; /* where the link at @path leads in the end; NULL: it is no link */
    int links;
    struct container_path_reply file; /* at @path */
};

static void release(struct docker_request *q)
{
    struct copy *c = q->state;
    docker_transfer_release(q);
    container_path_reply_cleanup(&c->file);
    free(c->path);
    free(c->target);
}

static struct copy *copy_new(struct docker_request *q, const char *path)
{
    struct copy *c = docker_request_state(q, sizeof(*c), release);
    str_fill(c->transfer.node, sizeof(c->transfer.node), q->container->node);
    c->path = str_printf("%s%s", *path == '/' ? "" : "/", path);
    return c;
}

static struct container_path_request request_for(struct docker_request *q, char *path)
{
    return (struct container_path_request){
        .node = q->container->node, .container = q->container->local, .path = path};
}

/* "b" of "/a/b/", "." of "/a/.", "/" of "/". */
static char *last_name(const char *path)
{
    cleanup_free char *copy = str_copy(path);
    for (size_t n = strlen(copy); n > 0 && copy[n - 1] == '/'; n--)
        copy[n - 1] = '\0';
    const char *name = basename(copy);
    return str_copy(!*name ? "/" : str_equal(name, "..") ? "." : name);
}

/* Go's fs.FileMode. */
static json_int_t mode_of(const struct container_path_reply *file)
{
    return (file->mode & 0777) | (file->mode & S_ISUID ? 1 << 23 : 0) |
           (file->mode & S_ISGID ? 1 << 22 : 0) | (file->mode & S_ISVTX ? 1 << 20 : 0) |
           (str_equal(file->kind, "folder") ? 1LL << 31 : 0) |
           (str_equal(file->kind, "link") ? 1 << 27 : 0) |
           (str_equal(file->kind, "other") ? 1 << 19 : 0);
}

static void add_stat(struct docker_request *q, const struct copy *c, const char *name)
{
    int64_t seconds =
        c->file.modified_s > 0 && c->file.modified_s <= UINT32_MAX ? c->file.modified_s : 0;
    json_auto_t *stat =
        json_pack("{so sI sI so so}", "name", docker_json_text(name), "size",
                  (json_int_t)c->file.size, "mode", mode_of(&c->file), "mtime",
                  docker_json_time(seconds * 1000), "linkTarget", docker_json_text(c->target));
    cleanup_free char *text = json_dumps(stat, JSON_COMPACT);
    cleanup_free char *encoded = base64_encode(text, strlen(text));
    http_add_header(q->http, "X-Docker-Container-Path-Stat", encoded);
}

static void record(const struct docker_request *q, const char *action)
{
    json_auto_t *actor = docker_event_actor(q);
    docker_event(q, "container", action, q->container->task.stack, actor);
}

static void done(struct docker_request *q)
{
    if (str_equal(http_method(q->http), "PUT"))
        record(q, "extract-to-dir");
    docker_request_answer(q, 200, NULL);
}

/* Docker keeps the archive's owners, and tools that put secrets in rely on it. */
static void unpack(struct docker_request *q)
{
    struct copy *c = q->state;
    struct container_copy_in_request request = {.node = q->container->node,
                                                .container = q->container->local,
                                                .path = c->target ? c->target : c->path,
                                                .upload = c->transfer.upload,
                                                .owners = true};
    request.user_owns =
        docker_request_flag(q, "copyUIDGID") && store_level(q->daemon->store) >= USER_OWNS_LEVEL;
    docker_transfer_job(q, "container.copy_in", &request, done);
}

static void copy_out(struct docker_request *q)
{
    struct copy *c = q->state;
    cleanup_free char *name = last_name(c->path);
    struct container_path_request request = request_for(q, c->path);
    request.name = str_equal(name, "/") ? "/." : name; /* the client puts a name before the slash */
    add_stat(q, c, name);
    if (str_equal(http_method(q->http), "HEAD"))
        return done(q);
    record(q, "archive-path");
    docker_transfer_job(q, "container.copy_out", &request, docker_transfer_send_upload);
}

static void on_look(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct container_path_reply *file = reply;
    struct copy *c = arg;
    if (err)
        return docker_request_fail(q, err);
    if (!c->target)
        record_copy(&container_path_reply_type, file, &c->file);
    if (!*str_or_empty(c->file.kind))
        return docker_request_refuse(q, 404, "Could not find the file %s in container %s", c->path,
                                     q->name);
    if (str_equal(file->kind, "link") && c->links++ < LINKS_MAX) {
        cleanup_free char *from = c->target ? c->target : str_copy(c->path);
        const char *to = str_or_empty(file->link);
        c->target = str_printf("%.*s%s", *to == '/' ? 0 : (int)(basename(from) - from), from, to);
        struct container_path_request request = request_for(q, c->target);
        docker_request_call(q, "container.look", &request, on_look, c);
    } else if (!str_equal(http_method(q->http), "PUT")) {
        copy_out(q);
    } else if (!str_equal(file->kind, "folder")) {
        docker_request_refuse(q, 400, "%s is not a directory", c->path);
    } else {
        docker_transfer_receive(q, unpack);
    }
}

static void archive(struct docker_request *q)
{
    if (!*docker_request_query(q, "path"))
        return docker_request_refuse(q, 400, "path cannot be empty");
    struct copy *c = copy_new(q, docker_request_query(q, "path"));
    struct container_path_request request = request_for(q, c->path);
    docker_request_call(q, "container.look", &request, on_look, c);
}

static void export_root(struct docker_request *q)
{
    struct container_path_request request = request_for(q, copy_new(q, "/")->path);
    request.bare = true;
    record(q, "export");
    docker_transfer_job(q, "container.copy_out", &request, docker_transfer_send_upload);
}

static bool is_mount_point(const struct container_change_info *change)
{
    static const char *const paths[] = {"/dev",       "/proc",         "/sys",
                                        "/etc/hosts", "/etc/hostname", "/etc/resolv.conf"};
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
        if (str_equal(change->path, paths[i]))
            return true;
    return false;
}

/* Docker has the mount points of every container in a layer of their own, so they are no changes.
 */
static bool is_own_change(const struct container_diff_reply *r, size_t at)
{
    if (!str_equal(r->changes[at].path, "/etc"))
        return !is_mount_point(&r->changes[at]);
    for (size_t i = 0; i < r->changes_n; i++)
        if (str_starts(str_or_empty(r->changes[i].path), "/etc/") &&
            !is_mount_point(&r->changes[i]))
            return true;
    return false;
}

static void on_changes(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    const struct container_diff_reply *r = reply;
    (void)arg;
    if (err)
        return docker_request_fail(q, err);
    if (r->cut)
        return docker_request_refuse(
            q, 500,
            "the container has too many changed files to list (limit %zu): run "
            "'wherry container diff' to see the first ones",
            r->changes_n);
    json_t *list = json_array();
    for (size_t i = 0; i < r->changes_n; i++) {
        const struct container_change_info *c = &r->changes[i];
        int kind = str_equal(c->kind, "A") ? 1 : str_equal(c->kind, "D") ? 2 : 0;
        if (is_own_change(r, i))
            json_array_append_new(
                list, json_pack("{so si}", "Path", docker_json_text(c->path), "Kind", kind));
    }
    docker_request_answer(q, 200, list);
}

static void changes(struct docker_request *q)
{
    struct container_request request = {q->container->node, q->container->local};
    docker_request_call(q, "container.diff", &request, on_changes, NULL);
}

const struct docker_route docker_files_routes[] = {
    {"HEAD", "/containers/{}/archive", archive, "container.look", DOCKER_CONTAINER},
    {"GET", "/containers/{}/archive", archive, "container.copy_out", DOCKER_CONTAINER},
    {"PUT", "/containers/{}/archive", archive, "container.copy_in",
     DOCKER_CONTAINER | DOCKER_UPLOAD},
    {"GET", "/containers/{}/export", export_root, "container.copy_out", DOCKER_CONTAINER},
    {"GET", "/containers/{}/changes", changes, "container.diff", DOCKER_CONTAINER},
    {0},
};
