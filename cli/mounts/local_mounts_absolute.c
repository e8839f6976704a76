/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Handles bind mounts of absolute paths that no node has, whose tasks would otherwise wait forever:
 *
 *     a path in the project's folder ("${PWD}/conf")   is treated like the relative path
 *     a path that Docker Compose would create          becomes a volume on the called node, or else
 *                                                      is created on the node that runs the task
 *
 * A mount in Compose's long syntax can only become a volume. A volume keeps all tasks with the
 * data, whereas a mount that creates its source gives a task on another node an empty directory.
 *
 * A path that any node has, or that is deployed as a bind mount, stays a bind mount.
 */
#include "base/base.h"
#include "base/container/device_request.h"
#include "base/fs/file.h"
#include "cli/common/cli.h"
#include "cli/mounts/local_mounts_internal.h"

/* An empty directory in place of one of these would only break the container, or the node. */
static bool is_never_created(const char *path)
{
    static const char *const trees[] = {"/dev", "/proc", "/sys", "/etc/localtime", "/etc/timezone"};
    for (size_t i = 0; i < ARRAY_SIZE(trees); i++)
        if (fileset_below(path, trees[i]))
            return true;
    return str_ends(path, ".sock") || str_ends(path, ".socket");
}

static bool may_become_volume(const struct mount_spec *mount)
{
    static const char *const own[] = {"/dev",     "/proc",          "/sys",
                                      "/run",     "/var/run",       "/lib",
                                      "/usr/lib", "/etc/localtime", "/etc/timezone"};
    if (mount->kind != MOUNT_BIND || mount->create_source)
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(own); i++)
        if (fileset_below(mount->source, own[i]))
            return false;
    return true;
}

bool local_mounts_may_claim(const struct mount_spec *mount)
{
    return may_become_volume(mount) ||
           (mount->kind == MOUNT_BIND && !mount->create_source && !is_never_created(mount->source));
}

/* In doubt it is not: an empty folder must not stand in for data on a node that is down. */
static bool is_nowhere(const struct local_mounts *b, const char *path)
{
    bool nowhere = (int64_t)b->look.members_n == b->look.members_all;
    for (size_t i = 0; i < b->look.members_n && nowhere; i++) {
        const struct files_path_request request = {.node = b->look.members[i],
                                                   .path = (char *)(uintptr_t)path};
        struct files_path_reply reply;
        struct err why;
        nowhere = cli_call(b->cli, "files.path", &request, &reply, &why) == 0 && reply.missing;
    }
    return nowhere;
}

static bool is_listed(char *const *folders, size_t n, const struct mount_spec *m)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(folders[i], m->source))
            return true;
    return false;
}

static bool has_short_syntax(const struct local_mounts *b, const struct mount_spec *m)
{
    return is_listed(b->project->host_folders, b->project->host_folders_n, m);
}

static bool compose_creates(const struct local_mounts *b, const struct mount_spec *m)
{
    return has_short_syntax(b, m) ||
           is_listed(b->project->long_host_folders, b->project->long_host_folders_n, m);
}

/* True when data was written there that no node shows now: its disk is away. */
static bool is_away(const struct path_list_reply *known, const char *path)
{
    for (size_t i = 0; i < known->paths_n; i++) {
        const struct path_info *info = &known->paths[i];
        bool shown = false;
        for (size_t k = 0; k < info->nodes_n; k++)
            shown |= info->nodes[k].state == PATH_DATA;
        if (info->held_data && !shown && host_paths_overlap(info->path, path))
            return true;
    }
    return false;
}

static bool needs_other_path(const struct local_mounts *b, const struct spec *spec)
{
    cleanup_path_uses struct path_uses uses = path_uses_of(spec);
    bool needs = spec->options.devices_n > 0 || options_request_devices(&spec->options);
    for (size_t i = 0; i < uses.n && !needs; i++) {
        const char *path = uses.list[i].path;
        if (uses.list[i].kind == PATH_KIND_SYSTEM)
            needs = fileset_below(path, "/dev") != NULL;
        else
            needs = !is_nowhere(b, path);
    }
    return needs && !mode_is_global(spec->mode);
}

/* A volume on the called node would keep services from the node that has their other paths. */
static bool needs_other_paths(const struct local_mounts *b)
{
    for (size_t i = 0; i < b->project->services_n; i++)
        if (needs_other_path(b, &b->project->services[i].spec))
            return true;
    return false;
}

static bool may_create(const struct local_mounts *b, const struct spec *spec,
                       const struct mount_spec *m)
{
    bool listed = !m->read_only && compose_creates(b, m), runs_tasks = false;
    for (size_t i = 0; i < b->look.members_n; i++)
        runs_tasks |= str_equal(b->look.members[i], b->look.node);
    return listed && runs_tasks && spec->constraints_n == 0 && !mode_is_global(spec->mode) &&
           !local_mounts_is_like_file(m->source);
}

/* Is the @path of @m deployed as a bind mount? Its service, target or spelling may be new. */
static bool stays_bound(const struct local_mounts *b, const char *service,
                        const struct mount_spec *m, const char *path)
{
    const struct mount_spec *own = local_mounts_deployed(b, service, m->target);
    if (own && (own->kind != MOUNT_BIND || mount_travels(own)))
        return false;
    for (size_t i = 0; i < b->look.services_n; i++)
        for (size_t k = 0; k < b->look.services[i].mounts_n; k++) {
            const struct mount_spec *old = &b->look.services[i].mounts[k];
            if (old->kind != MOUNT_BIND || mount_travels(old))
                continue;
            cleanup_free char *bound = compose_source_path("/", str_or_empty(old->source));
            if (str_equal(bound, path))
                return true;
        }
    return false;
}

/* Make every new bind mount of @path, or of something in it, a mount of the source @name. */
static void claim(struct local_mounts *b, const char *path, const char *name)
{
    for (size_t i = 0; i < b->project->services_n; i++) {
        struct spec *spec = &b->project->services[i].spec;
        for (size_t k = 0; k < spec->mounts_n; k++) {
            struct mount_spec *m = &spec->mounts[k];
            if (!may_become_volume(m))
                continue;
            cleanup_free char *clean = compose_source_path("/", m->source);
            if (!fileset_below(clean, path) ||
                stays_bound(b, b->project->services[i].name, m, clean))
                continue;
            free(m->source);
            m->source = str_printf("%s%s", name, clean + strlen(path));
            m->kind = MOUNT_FILES;
            m->create_source = m->no_copy = true;
        }
    }
}

static void consider(struct local_mounts *b, const struct compose_service *service,
                     const struct mount_spec *m, const struct path_list_reply *known, bool here)
{
    const struct mount_spec *old = local_mounts_deployed(b, service->name, m->target);
    cleanup_free char *path = compose_source_path("/", m->source);
    bool inside = fileset_below(path, b->folder) != NULL;
    cleanup_free char *name = inside ? str_printf(".%s", path + strlen(b->folder)) : str_copy(path);
    if (stays_bound(b, service->name, m, path))
        return;
    bool before = (old && str_equal(old->source, name)) || local_mounts_known(b, name, false) ||
                  local_mounts_known(b, name, true);
    bool wanted = (inside && file_exists(path)) ||
                  (here && may_create(b, &service->spec, m) && !is_away(known, path));
    if (before || (wanted && is_nowhere(b, path)))
        claim(b, path, name);
}

/* A mount that is deployed stays as it is: its path may be on a disk that is away. */
static void create_if_nowhere(struct local_mounts *b, const char *service, struct mount_spec *m,
                              const struct path_list_reply *known)
{
    const struct mount_spec *old = local_mounts_deployed(b, service, m->target);
    cleanup_free char *path = compose_source_path("/", m->source);
    if (old && old->kind == MOUNT_BIND && str_equal(old->source, m->source)) {
        m->create_source = old->create_source;
        return;
    }
    m->create_source = !is_never_created(path) && !stays_bound(b, service, m, path) &&
                       !is_away(known, path) && is_nowhere(b, path);
    if (m->create_source && (m->read_only || local_mounts_is_like_file(path)))
        buf_printf(&b->warnings, "%s does not exist on any node: it will be an empty directory\n",
                   path);
}

void local_mounts_claim(struct local_mounts *b)
{
    cleanup_of(path_list_reply) struct path_list_reply known = {0};
    struct err why;
    /* Older nodes place a task without looking at its paths. */
    bool places = b->project->host_folders_n + b->project->long_host_folders_n > 0 &&
                  cli_call(b->cli, "path.list", &(struct empty){0}, &known, &why) == 0;
    bool here = !places || !needs_other_paths(b);
    for (size_t i = 0; i < b->project->services_n; i++) {
        const struct compose_service *service = &b->project->services[i];
        for (size_t k = 0; k < service->spec.mounts_n; k++)
            if (may_become_volume(&service->spec.mounts[k]))
                consider(b, service, &service->spec.mounts[k], &known, here);
    }
    for (size_t i = 0; i < b->project->services_n && places; i++) {
        struct compose_service *service = &b->project->services[i];
        for (size_t k = 0; k < service->spec.mounts_n; k++) {
            struct mount_spec *m = &service->spec.mounts[k];
            if (local_mounts_may_claim(m) && has_short_syntax(b, m))
                create_if_nowhere(b, service->name, m, &known);
        }
    }
}
