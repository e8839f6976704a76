/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/placement/colocation.h"

#include "scheduler/placement/companion.h"

#include "base/base.h"
#include "store/storage/storage.h"

bool colocation_path_is_local(const struct lookup *lookup, const struct path_use *use)
{
    const struct host_path *row = data_index_path(lookup->data, use->path);
    return use->kind != PATH_KIND_SYSTEM && !host_path_is_special(row) &&
           host_path_shared_identity(row) == 0;
}

/* --- what a single mount can tie -------------------------------------------------------------- */

static enum tie_kind kind_of_mount(const struct lookup *lookup, const struct mount_spec *mount)
{
    enum storage_class class = storage_of_mount(mount, NULL);
    if (class == STORAGE_COPY)
        return TIE_PROJECT_FILE;
    const struct volume_home *volume =
        class == STORAGE_VOLUME ? lookup_volume(lookup, mount->source) : NULL;
    if (!volume)
        return TIE_NONE;
    if (volume->anywhere)
        return volume->in_memory ? TIE_TMPFS : TIE_NONE;
    return volume->node_id == 0 ? TIE_NEW_VOLUME : TIE_NONE;
}

bool resident_has_new_volume(const struct resident *resident)
{
    const struct spec *spec = &resident->service->spec;
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (kind_of_mount(resident->lookup, &spec->mounts[i]) == TIE_NEW_VOLUME)
            return true;
    return false;
}

bool colocation_uses_gateway(const struct spec *spec)
{
    for (size_t i = 0; i < spec->options.extra_hosts_n; i++)
        if (str_ends(spec->options.extra_hosts[i], " host-gateway"))
            return true;
    return false;
}

/* True when @spec can reach what listens on its own node, and only there. */
static bool uses_host_network(const struct spec *spec)
{
    return spec->options.network_host || colocation_uses_gateway(spec);
}

static bool may_be_tied(const struct resident *resident)
{
    const struct service *service = resident->service;
    const struct spec *spec = &service->spec;
    if (service->removed || mode_is_global(spec->mode) || spec_is_standalone(spec))
        return false;
    bool may = uses_host_network(spec) || service_is_companion(service);
    for (size_t i = 0; i < resident->uses.n && !may; i++)
        may = resident->uses.list[i].kind != PATH_KIND_SYSTEM;
    for (size_t i = 0; i < spec->mounts_n && !may; i++)
        may = kind_of_mount(resident->lookup, &spec->mounts[i]) != TIE_NONE;
    for (size_t i = 0; i < resident->lookup->companions_n && !may; i++)
        may = companion_is_with(resident->lookup->companions[i], service);
    return may;
}

/* --- residents -------------------------------------------------------------------------------- */

struct resident *resident_at(const struct lookup *lookup, size_t at)
{
    struct residents *residents = lookup->residents;
    if (!residents->list)
        residents->list = mem_alloc(lookup->view->services_n, sizeof(*residents->list));
    struct resident *resident = &residents->list[at];
    if (resident->service)
        return resident;
    resident->lookup = lookup;
    resident->tasks = &lookup->services[at];
    resident->service = resident->tasks->service;
    if (lookup->view->paths_reported)
        resident->uses = path_uses_of(&resident->service->spec);
    if (resident->service->spec.mounts_n > 0)
        resident->data = datasets_of(lookup->data, resident->service, &resident->service->spec,
                                     mode_is_global(resident->service->spec.mode) ? 0 : 1);
    resident->may_be_tied = may_be_tied(resident);
    return resident;
}

static int compare_id(const void *key, const void *element)
{
    int64_t id = *(const int64_t *)key;
    const struct service *service = element;
    return (id > service->id) - (id < service->id);
}

struct resident *resident_of(const struct lookup *lookup, const struct service *service)
{
    const struct view *view = lookup->view;
    if (view->services_n == 0)
        return NULL;
    const struct service *found =
        bsearch(&service->id, view->services, view->services_n, sizeof(*found), compare_id);
    return found ? resident_at(lookup, (size_t)(found - view->services)) : NULL;
}

void residents_free(struct residents *residents, const struct view *view)
{
    for (size_t i = 0; residents->list && i < view->services_n; i++) {
        struct resident *resident = &residents->list[i];
        struct resident **group = resident->group;
        for (size_t k = 0; group && k < resident->group_n; k++)
            group[k]->group = NULL;
        free(group);
        path_uses_release(&resident->uses);
        datasets_release(&resident->data);
        free(resident->planned);
        free(resident->own);
        free(resident->verdicts);
    }
    free(residents->list);
    free(residents);
}

/* --- ties ------------------------------------------------------------------------------------- */

static const char *shared_path(const struct resident *a, const struct resident *b)
{
    for (size_t i = 0; i < a->uses.n; i++)
        for (size_t k = 0; k < b->uses.n; k++) {
            const struct path_use *x = &a->uses.list[i], *y = &b->uses.list[k];
            const struct path_use *inner = strlen(x->path) > strlen(y->path) ? x : y;
            if ((x->writable || y->writable) && host_paths_overlap(x->path, y->path) &&
                x->kind != PATH_KIND_SYSTEM && y->kind != PATH_KIND_SYSTEM &&
                colocation_path_is_local(a->lookup, inner))
                return inner->path;
        }
    return NULL;
}

static struct tie shared_mount(const struct resident *a, const struct resident *b, bool may_follow)
{
    const struct spec *one = &a->service->spec, *other = &b->service->spec;
    bool same_stack = a->service->stack_id == b->service->stack_id;
    struct tie best = {TIE_NONE, NULL};
    for (size_t i = 0; i < one->mounts_n; i++)
        for (size_t k = 0; k < other->mounts_n; k++) {
            const struct mount_spec *x = &one->mounts[i], *y = &other->mounts[k];
            if (x->kind != y->kind || !str_equal(x->source, y->source))
                continue;
            enum tie_kind kind = kind_of_mount(a->lookup, x);
            if (kind == TIE_PROJECT_FILE && (!same_stack || (x->read_only && y->read_only)))
                continue;
            if (kind > best.kind && (may_follow || kind == TIE_NEW_VOLUME))
                best = (struct tie){kind, x->source};
        }
    return best;
}

static bool listens_on(const struct spec *spec, int64_t port)
{
    bool listens = spec->health.port == port;
    for (size_t i = 0; i < spec->routes_n; i++)
        listens |= spec->routes[i].port == port;
    for (size_t i = 0; i < spec->ports_n; i++)
        listens |= spec->ports[i].target == port && spec->ports[i].protocol == PROTOCOL_TCP;
    return port > 0 && listens;
}

/* True when both are known to listen on one TCP port, which they cannot on one host network. */
static bool ports_clash(const struct spec *a, const struct spec *b)
{
    bool clash = listens_on(b, a->health.port);
    for (size_t i = 0; i < a->routes_n; i++)
        clash |= listens_on(b, a->routes[i].port);
    for (size_t i = 0; i < a->ports_n; i++)
        clash |= a->ports[i].protocol == PROTOCOL_TCP && listens_on(b, a->ports[i].target);
    return clash;
}

static bool share_host_network(const struct spec *a, const struct spec *b)
{
    if (a->options.network_host && b->options.network_host)
        return !ports_clash(a, b);
    return (a->options.network_host && uses_host_network(b)) ||
           (b->options.network_host && uses_host_network(a));
}

struct tie tie_between(const struct resident *a, const struct resident *b)
{
    const struct spec *one = &a->service->spec, *other = &b->service->spec;
    if (a == b || !a->may_be_tied || !b->may_be_tied)
        return (struct tie){TIE_NONE, NULL};
    if (companion_is_with(a->service, b->service) || companion_is_with(b->service, a->service))
        return (struct tie){TIE_NETWORK_OF, NULL};
    bool may_follow = spec_has_affinity(one) && spec_has_affinity(other);
    const char *path = may_follow ? shared_path(a, b) : NULL;
    if (path)
        return (struct tie){TIE_HOST_PATH, path};
    if (may_follow && a->service->stack_id == b->service->stack_id &&
        share_host_network(one, other))
        return (struct tie){TIE_HOST_NETWORK, NULL};
    return shared_mount(a, b, may_follow);
}

void resident_find_group(struct resident *resident)
{
    const struct lookup *lookup = resident->lookup;
    size_t services_n = lookup->view->services_n;
    if (resident->group)
        return;
    struct resident **group = mem_alloc(1, sizeof(struct resident *));
    cleanup_free bool *joined = mem_alloc(resident->may_be_tied ? services_n : 0, sizeof(bool));
    size_t n = 1;
    group[0] = resident;
    for (size_t i = 0; i < n && resident->may_be_tied; i++)
        for (size_t k = 0; k < services_n; k++) {
            struct resident *other = resident_at(lookup, k);
            bool known = other == resident || joined[k];
            if (other->group || (known && other->follows && group[i]->follows))
                continue;
            enum tie_kind kind = tie_between(group[i], other).kind;
            if (kind >= TIE_HOST_PATH)
                group[i]->follows = other->follows = true;
            if (kind == TIE_NONE || known)
                continue;
            joined[k] = true;
            group = mem_resize(group, n + 1, sizeof(struct resident *));
            group[n++] = other;
        }
    for (size_t i = 0; i < n; i++) {
        group[i]->group = group;
        group[i]->group_n = n;
    }
}

static bool mounts_source(const struct spec *spec, const struct mount_spec *mount)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind == mount->kind && str_equal(spec->mounts[i].source, mount->source))
            return true;
    return false;
}

bool colocation_are_as_in(const struct resident *resident, const struct spec *old)
{
    const struct spec *spec = &resident->service->spec;
    if (old == spec)
        return true;
    if ((spec->options.network_host && !old->options.network_host) ||
        (uses_host_network(spec) && !uses_host_network(old)))
        return false;
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (!mounts_source(old, &spec->mounts[i]))
            return false;
    return true;
}
