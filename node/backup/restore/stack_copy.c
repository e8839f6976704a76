/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/restore/stack_copy.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/security/trust/contents.h"
#include "node/security/trust/project_encryption.h"
#include "store/deploy/deploy_history.h"
#include "store/network/route.h"
#include "store/spec/docker_access.h"
#include "store/storage/storage.h"

struct copying {
    struct store *state;
    const struct seal_key *key;
    struct stack stack;
    const char *as;
    bool is_renamed;
    const char *service; /* the one that is being copied */
    struct stack_copy *out;
};

char *stack_copy_rename(const char *stack, const char *as, const char *name)
{
    const size_t len = strlen(stack);
    if (str_equal(stack, as))
        return str_copy(name);
    return str_printf("%s_%s", as,
                      str_starts(name, stack) && name[len] == '_' ? name + len + 1 : name);
}

static void rename_in_place(const struct copying *c, char **name)
{
    cleanup_free char *old = *name;
    *name = stack_copy_rename(c->stack.name, c->as, str_or_empty(old));
}

static void leave_out(struct copying *c, const char *what, const char *name)
{
    LIST_ADD(c->out->notes) =
        str_printf("%s: left out %s%s%s", c->service, what, *name ? " " : "", name);
}

/* Remove element @i of a list of records of @type. */
static void drop(const struct record_type *type, void *list, size_t *n, size_t i)
{
    char *element = (char *)list + i * type->size;
    record_release(type, element);
    memmove(element, element + type->size, (--*n - i) * type->size);
}

/* --- networks and volumes --------------------------------------------------------------------- */

static void copy_network(struct copying *c, const struct network *network)
{
    const bool keeps_ranges = !c->is_renamed;
    const size_t len = strlen(c->stack.name);
    const bool is_short = str_starts(network->name, c->stack.name) && network->name[len] == '_';
    cleanup_free char *name = stack_copy_rename(c->stack.name, c->as, network->name);
    if (c->is_renamed && network->lan.on)
        return;
    const struct deploy_network given = {
        .name = is_short ? network->name + len + 1 : name,
        .full = !is_short,
        .prefix = keeps_ranges && network->own_range ? network->prefix : NULL,
        .ipv6 = *str_or_empty(network->prefix6) != '\0',
        .prefix6 = keeps_ranges && network->own_range6 ? network->prefix6 : NULL,
        .ip_range = keeps_ranges ? network->ip_range : NULL,
        .internal = network->internal,
        .attachable = network->attachable,
        .lan = network->lan,
        .labels = network->labels,
        .labels_n = keeps_ranges || !network->own_range ? network->labels_n : 0};
    record_copy(&deploy_network_type, &given, &LIST_ADD(c->out->deploy.own_networks));
}

/* A copy of a volume that is a host directory or a device is an ordinary one. */
static void copy_volume(struct copying *c, const struct volume *volume)
{
    cleanup_free char *name = stack_copy_rename(c->stack.name, c->as, volume->name);
    const enum storage_class class = storage_of_volume(volume);
    const bool is_mounted = pair_get(volume->options, volume->options_n, "type") != NULL;
    if (c->is_renamed && class == STORAGE_REMOTE)
        return;
    const struct deploy_volume given = {
        .name = name,
        .options = volume->options,
        .options_n = c->is_renamed && is_mounted && class == STORAGE_VOLUME ? 0 : volume->options_n,
        .labels = volume->labels,
        .labels_n = volume->labels_n,
        .files = volume->files,
        .checkout = volume->checkout,
        .source = c->is_renamed ? NULL : volume->source,
        .moved_from = c->is_renamed ? NULL : volume->moved_from,
        .copies = volume->copies_given && !c->is_renamed ? volume->copies : 0,
        .min_bytes = volume->min_bytes,
        .backup = volume->backup};
    record_copy(&deploy_volume_type, &given, &LIST_ADD(c->out->deploy.own_volumes));
}

static void copy_resources(struct copying *c)
{
    struct network *networks;
    struct volume *volumes;
    size_t n;
    store_list(c->state, TABLE_NETWORK, BY_STACK_ID, c->stack.id, &networks, &n);
    for (size_t i = 0; i < n; i++)
        copy_network(c, &networks[i]);
    record_free_list(&network_type, networks, n);
    store_list(c->state, TABLE_VOLUME, BY_STACK_ID, c->stack.id, &volumes, &n);
    for (size_t i = 0; i < n; i++)
        copy_volume(c, &volumes[i]);
    record_free_list(&volume_type, volumes, n);
}

/* --- configs and secrets ---------------------------------------------------------------------- */

static bool is_listed(const struct content *list, size_t n, const struct content *content)
{
    for (size_t i = 0; i < n; i++)
        if (list[i].kind == content->kind && str_equal(list[i].base, content->base))
            return true;
    return false;
}

static int copy_content(struct copying *c, enum content_kind kind, char **source, struct err *err)
{
    cleanup_free char *name = content_row_name(kind, str_or_empty(*source));
    cleanup_of(content) struct content row = {0};
    cleanup_secret struct buf data = BUF_INIT;
    if (store_find(c->state, TABLE_CONTENT, name, &row) < 0)
        return err_set(err, ERR_CORRUPT,
                       "cannot restore the stack: %.150s is missing from the backup", name);
    if (content_open(c->key, &row, &data, err) < 0)
        return err->code;
    const bool is_own = *str_or_empty(row.stack);
    struct content **list = is_own ? &c->out->deploy.contents : &c->out->shared;
    size_t *n = is_own ? &c->out->deploy.contents_n : &c->out->shared_n;
    if (is_own)
        rename_in_place(c, &row.base);
    free(*source);
    *source = str_copy(row.base);
    const struct content given = {.kind = kind,
                                  .base = row.base,
                                  .generate = row.generate,
                                  .data = {(unsigned char *)data.data, data.len},
                                  .labels = row.labels,
                                  .labels_n = row.labels_n};
    if (!is_listed(*list, *n, &given))
        record_copy(&content_type, &given, &ARRAY_ADD(*list, *n));
    return 0;
}

static int copy_contents(struct copying *c, struct spec *spec, struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < spec->configs_n && rv == 0; i++)
        rv = copy_content(c, CONTENT_CONFIG, &spec->configs[i].source, err);
    for (size_t i = 0; i < spec->secrets_n && rv == 0; i++)
        rv = copy_content(c, CONTENT_SECRET, &spec->secrets[i].source, err);
    for (enum content_kind kind = CONTENT_CONFIG; kind <= CONTENT_SECRET; kind++) {
        cleanup_free char ***sources = route_contents(spec, kind);
        for (size_t i = 0; sources[i] && rv == 0; i++)
            rv = copy_content(c, kind, sources[i], err);
    }
    return rv;
}

void stack_copy_wipe(struct stack_copy *copy)
{
    struct content *lists[] = {copy->deploy.contents, copy->shared};
    const size_t lengths[] = {copy->deploy.contents_n, copy->shared_n};
    for (size_t k = 0; k < ARRAY_SIZE(lists); k++)
        for (size_t i = 0; i < lengths[k]; i++)
            if (lists[k][i].data.len > 0)
                explicit_bzero(lists[k][i].data.data, lists[k][i].data.len);
    if (copy->deploy.stored.len > 0)
        explicit_bzero(copy->deploy.stored.data, copy->deploy.stored.len);
    record_release(&stack_copy_type, copy);
}

/* --- what a renamed service does not get ------------------------------------------------------ */

static bool keep_mount(struct copying *c, struct mount_spec *m)
{
    cleanup_of(volume) struct volume volume = {0};
    const enum storage_class class = storage_of_mount(m, NULL);
    if (class == STORAGE_COPY || class == STORAGE_SLOT)
        return true;
    if (class == STORAGE_HOST) {
        cleanup_free char *path = host_path_clean(m->source);
        if (m->read_only && host_path_kind(path) == PATH_KIND_SYSTEM && !mount_is_docker_socket(m))
            return true;
        leave_out(c, "host path", m->source);
        return false;
    }
    store_find(c->state, TABLE_VOLUME, m->source, &volume);
    if (volume.stack_id != c->stack.id || storage_of_volume(&volume) == STORAGE_REMOTE) {
        leave_out(c, volume.stack_id == c->stack.id ? "network volume" : "external volume",
                  m->source);
        return false;
    }
    rename_in_place(c, &m->source);
    m->in_place = false;
    return true;
}

static bool keep_attachment(struct copying *c, struct attachment *a)
{
    cleanup_free char *name = attachment_network(c->stack.name, a);
    cleanup_of(network) struct network network = {0};
    store_find(c->state, TABLE_NETWORK, name, &network);
    if (network.stack_id != c->stack.id || network.lan.on) {
        leave_out(c, "network", name);
        return false;
    }
    char **fixed[] = {&a->address, &a->address6, &a->mac};
    for (size_t i = 0; i < ARRAY_SIZE(fixed); i++) {
        if (*str_or_empty(*fixed[i]))
            leave_out(c, "address", *fixed[i]);
        free(steal(fixed[i]));
    }
    if (a->full)
        rename_in_place(c, &a->network);
    return true;
}

static void drop_endpoints(struct copying *c, struct spec *spec)
{
    bool has_proxy_labels = false;
    while (spec->ports_n > 0) {
        cleanup_free char *port = str_printf("%" PRId64, spec->ports[0].published);
        leave_out(c, "published port", port);
        drop(&port_spec_type, spec->ports, &spec->ports_n, 0);
    }
    while (spec->routes_n > 0) {
        cleanup_free char *url = route_url(&spec->routes[0]);
        leave_out(c, "site", url);
        drop(&route_spec_type, spec->routes, &spec->routes_n, 0);
    }
    for (size_t i = spec->labels_n; i-- > 0;) {
        const char *key = str_or_empty(spec->labels[i].key);
        if (!str_starts(key, "traefik.") && !str_starts(key, "caddy"))
            continue;
        has_proxy_labels = true;
        drop(&pair_type, spec->labels, &spec->labels_n, i);
    }
    if (has_proxy_labels)
        leave_out(c, "its labels for a reverse proxy", "");
    if (*str_or_empty(spec->container_name))
        leave_out(c, "container name", spec->container_name);
    free(steal(&spec->container_name));
}

static void drop_shared_namespaces(struct copying *c, struct spec *spec)
{
    const char *stack = spec_network_stack(spec, c->stack.name);
    if (spec->options.network_host)
        leave_out(c, "the host's network", "");
    spec->options.network_host = false;
    if (*str_or_empty(spec->network_of) && !str_equal(stack, c->stack.name)) {
        leave_out(c, "the network of stack", stack);
        free(steal(&spec->network_of));
        free(steal(&spec->pid_of));
        free(steal(&spec->ipc_of));
    }
    free(steal(&spec->network_stack));
}

static void isolate(struct copying *c, struct spec *spec)
{
    struct container_options *options = &spec->options;
    drop_endpoints(c, spec);
    drop_shared_namespaces(c, spec);
    for (size_t i = 0; i < spec->mounts_n;)
        if (keep_mount(c, &spec->mounts[i]))
            i++;
        else
            drop(&mount_spec_type, spec->mounts, &spec->mounts_n, i);
    for (size_t i = 0; i < spec->networks_n;)
        if (keep_attachment(c, &spec->networks[i]))
            i++;
        else
            drop(&attachment_type, spec->networks, &spec->networks_n, i);
    if (options->devices_n > 0)
        leave_out(c, "its devices", "");
    while (options->devices_n > 0)
        drop(&device_spec_type, options->devices, &options->devices_n, 0);
}

/* --- services --------------------------------------------------------------------------------- */

static int copy_service(struct copying *c, const struct service *service, bool with_jobs,
                        struct err *err)
{
    c->service = service->name;
    if (c->is_renamed && !with_jobs && *str_or_empty(service->spec.job.schedule)) {
        leave_out(c, "this scheduled job; --with-jobs includes it", "");
        return 0;
    }
    struct deploy_spec *copy = &LIST_ADD(c->out->deploy.services);
    copy->name = str_copy(service->name);
    record_copy(&spec_type, &service->spec, &copy->spec);
    if (service->stopped)
        LIST_ADD(c->out->stopped) = str_copy(service->name);
    if (c->is_renamed)
        isolate(c, &copy->spec);
    return copy_contents(c, &copy->spec, err);
}

static void drop_missing_dependencies(struct deploy_request *deploy, struct spec *spec)
{
    for (size_t i = spec->depends_on_n; i-- > 0;) {
        bool exists = false;
        for (size_t k = 0; k < deploy->services_n; k++)
            exists |= str_equal(deploy->services[k].name, spec->depends_on[i].service);
        if (!exists)
            drop(&depends_spec_type, spec->depends_on, &spec->depends_on_n, i);
    }
}

/* The stack can run without its files, so unreadable ones only get a note. */
static void copy_files(struct copying *c)
{
    cleanup_history struct deploy_history history =
        deploy_history_read(c->state, &c->stack, store_time_ms(c->state));
    const struct deploy_record *last = deploy_history_last(&history);
    cleanup_secret struct buf plain = BUF_INIT;
    struct err why;
    if (!last)
        return;
    bytes_set(&c->out->deploy.source, last->files.source.data, last->files.source.len);
    if (last->files.stored.key.data.len > 0 &&
        project_encryption_open(c->key, c->stack.name, &last->files.stored, &plain, &why) < 0)
        LIST_ADD(c->out->notes) = str_copy(why.msg);
    bytes_set(&c->out->deploy.stored, plain.data, plain.len);
}

int stack_copy_read(struct store *state, const struct seal_key *key, const char *name,
                    const char *as, bool with_jobs, struct stack_copy *ret, struct err *err)
{
    struct copying c = {
        .state = state, .key = key, .as = as, .is_renamed = !str_equal(name, as), .out = ret};
    struct deploy_request *deploy = &ret->deploy;
    struct service *services;
    size_t n;
    int rv = 0;
    store_find(state, TABLE_STACK, name, &c.stack);
    store_list(state, TABLE_SERVICE, BY_STACK_ID, c.stack.id, &services, &n);
    for (size_t i = 0; i < n && rv == 0 && c.stack.id != 0; i++)
        if (!services[i].removed)
            rv = copy_service(&c, &services[i], with_jobs, err);
    record_free_list(&service_type, services, n);
    if (rv == 0 && deploy->services_n + ret->notes_n == 0)
        rv = err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_STACK, name,
                            "the backup has no stack %.64s", name);
    if (rv == 0) {
        deploy->name = str_copy(as);
        deploy->project =
            c.is_renamed ? str_printf("restored from %s", name) : str_copy(c.stack.project);
        if (!c.is_renamed)
            copy_files(&c);
        for (size_t i = 0; i < deploy->services_n; i++)
            drop_missing_dependencies(deploy, &deploy->services[i].spec);
        ret->by_deployer = c.stack.by_deployer;
        copy_resources(&c);
    }
    record_release(&stack_type, &c.stack);
    return rv;
}
