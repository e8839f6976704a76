/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage/host_path.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "store/storage/storage.h"

char *host_path_clean(const char *path)
{
    cleanup_buf struct buf out = BUF_INIT;
    for (const char *at = str_or_empty(path); *(at += strspn(at, "/"));) {
        size_t len = strcspn(at, "/");
        if (len != 1 || *at != '.')
            buf_printf(&out, "/%.*s", (int)len, at);
        at += len;
    }
    return out.len > 0 ? buf_take(&out) : str_copy("/");
}

static bool is_inside_any(const char *path, const char *const *trees, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (fileset_below(path, trees[i]))
            return true;
    return false;
}

/* @path is relative to /run. */
static enum path_kind kind_below_run(const char *path)
{
    static const char *const system[] = {
        "avahi-daemon", "containerd", "dbus", "docker", "libvirt", "lock",   "log",         "netns",
        "podman",       "systemd",    "udev", "user",   "utmp",    "wherry", "xtables.lock"};
    if (!*path || is_inside_any(path, system, ARRAY_SIZE(system)))
        return PATH_KIND_SYSTEM;
    return fileset_below(path, "media") ? PATH_KIND_DATA : PATH_KIND_RUNTIME;
}

enum path_kind host_path_kind(const char *path)
{
    /* Only these themselves: /etc/myapp and /var/log/myapp are a service's own. */
    static const char *const exact[] = {"/",    "/etc",     "/etc/ssl", "/tmp",    "/usr",
                                        "/var", "/var/lib", "/var/log", "/var/tmp"};
    static const char *const trees[] = {"/bin",
                                        "/boot",
                                        "/dev",
                                        "/lib",
                                        "/lib64",
                                        "/proc",
                                        "/sbin",
                                        "/sys",
                                        "/etc/ca-certificates",
                                        "/etc/group",
                                        "/etc/hostname",
                                        "/etc/hosts",
                                        "/etc/localtime",
                                        "/etc/machine-id",
                                        "/etc/os-release",
                                        "/etc/passwd",
                                        "/etc/pki",
                                        "/etc/resolv.conf",
                                        "/etc/shadow",
                                        "/etc/ssl/certs",
                                        "/etc/timezone",
                                        "/etc/TZ",
                                        "/tmp/.X11-unix",
                                        "/usr/bin",
                                        "/usr/lib",
                                        "/usr/lib64",
                                        "/usr/local/bin",
                                        "/usr/sbin",
                                        "/usr/share/ca-certificates",
                                        "/usr/share/fonts",
                                        "/usr/share/zoneinfo",
                                        "/usr/src",
                                        "/var/lib/dbus",
                                        "/var/lib/docker/containers",
                                        "/var/log/journal"};
    const char *in_run = fileset_below(path, "/run");
    if (in_run || (in_run = fileset_below(path, "/var/run")))
        return kind_below_run(in_run);
    bool system = is_inside_any(path, trees, ARRAY_SIZE(trees)) ||
                  str_equal(path, "/var/lib/docker") || str_equal(path, "/var/lib/docker/volumes");
    for (size_t i = 0; i < ARRAY_SIZE(exact); i++)
        system |= str_equal(path, exact[i]);
    return system ? PATH_KIND_SYSTEM : PATH_KIND_DATA;
}

bool host_paths_overlap(const char *a, const char *b)
{
    return fileset_below(a, b) || fileset_below(b, a);
}

static void add_use(struct path_uses *uses, const char *source, struct path_use use)
{
    cleanup_free char *path = host_path_clean(source);
    for (size_t i = 0; i < uses->n; i++) {
        if (!str_equal(uses->list[i].path, path))
            continue;
        uses->list[i].writable |= use.writable;
        uses->list[i].create |= use.create;
        return;
    }
    if (use.kind != PATH_KIND_SYSTEM)
        use.kind = host_path_kind(path);
    use.path = steal(&path);
    ARRAY_ADD(uses->list, uses->n) = use;
}

struct path_uses path_uses_of(const struct spec *spec)
{
    struct path_uses uses = {0};
    if (spec_is_standalone(spec))
        return uses;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *m = &spec->mounts[i];
        if (storage_of_mount(m, NULL) == STORAGE_HOST &&
            !str_ends(str_or_empty(m->source), "/docker.sock"))
            add_use(&uses, m->source,
                    (struct path_use){.writable = !m->read_only, .create = m->create_source});
    }
    for (size_t i = 0; i < spec->options.devices_n; i++)
        add_use(&uses, spec->options.devices[i].source,
                (struct path_use){.kind = PATH_KIND_SYSTEM});
    return uses;
}

void path_uses_release(struct path_uses *uses)
{
    for (size_t i = 0; i < uses->n; i++)
        free(uses->list[i].path);
    free(uses->list);
    *uses = (struct path_uses){0};
}

const struct path_use *path_uses_find(const struct path_uses *uses, const char *path)
{
    for (size_t i = 0; i < uses->n; i++)
        if (str_equal(uses->list[i].path, path))
            return &uses->list[i];
    return NULL;
}

bool spec_has_affinity(const struct spec *spec)
{
    return !mode_is_global(spec->mode) && !spec_is_standalone(spec) && !spec->no_affinity;
}

bool path_use_is_in_memory(const struct path_use *use, const struct node *node)
{
    return *str_or_empty(node->os_image.version) && use->writable && use->kind == PATH_KIND_DATA &&
           (str_starts(use->path, "/etc/") || str_starts(use->path, "/tmp/"));
}

bool path_use_gives_home(const struct spec *spec, const struct path_use *use)
{
    return use && use->writable && use->kind == PATH_KIND_DATA && spec_has_affinity(spec);
}

struct path_status host_path_status(const struct host_path *row, int64_t node_id)
{
    for (size_t i = 0; row && i < row->statuses_n; i++)
        if (row->statuses[i].node_id == node_id)
            return row->statuses[i];
    return (struct path_status){.node_id = node_id};
}

bool host_path_is_special(const struct host_path *row)
{
    for (size_t i = 0; row && i < row->statuses_n; i++)
        if (row->statuses[i].state == PATH_SPECIAL)
            return true;
    return false;
}

bool path_home_is_on(const struct path_home *home, const struct node *node)
{
    return str_equal(home->node, node->name) &&
           (home->node_joined_ms == 0 || home->node_joined_ms == node->joined_ms);
}

bool path_home_belongs_to(const struct path_home *home, const struct service *service)
{
    const char *title = str_or_empty(home->service), *stack = str_or_empty(service->stack);
    return str_starts(title, stack) && title[strlen(stack)] == '.' &&
           str_equal(title + strlen(stack) + 1, service->name);
}

int64_t host_path_shared_identity(const struct host_path *row)
{
    enum path_state best = PATH_EMPTY;
    int64_t identity = 0;
    size_t nodes = 0;
    for (size_t i = 0; row && i < row->statuses_n; i++)
        if (row->statuses[i].state == PATH_DATA)
            best = PATH_DATA;
    for (size_t i = 0; row && i < row->statuses_n; i++)
        if (row->statuses[i].state == best) {
            if (row->statuses[i].identity == 0 ||
                (identity != 0 && identity != row->statuses[i].identity))
                return 0;
            identity = row->statuses[i].identity;
        }
    /* An empty directory where there was data is a mount point that lost its disk. */
    for (size_t i = 0; row && i < row->homes_n; i++)
        if (best == PATH_EMPTY && identity != PATH_IDENTITY_NETWORK && row->homes[i].held_data)
            return 0;
    /* Whatever their state: nodes notice the first file at different times. */
    for (size_t i = 0; row && i < row->statuses_n; i++)
        nodes += row->statuses[i].identity == identity;
    return nodes > 1 ? identity : 0;
}

bool host_path_is_outdated(const struct host_path *row, int64_t node_id, const char *node_name,
                           const struct path_observation *seen)
{
    struct path_status status = host_path_status(row, node_id);
    if (status.state != seen->state || status.identity != seen->identity)
        return true;
    if (!row || seen->state == PATH_UNRESPONSIVE)
        return false;
    for (size_t i = 0; i < row->homes_n; i++)
        if (!row->homes[i].held_data && str_equal(row->homes[i].node, node_name) &&
            (seen->state == PATH_DATA || (seen->state != PATH_MISSING && !seen->in_use)))
            return true;
    return seen->in_use && row->homes_n == 0;
}
