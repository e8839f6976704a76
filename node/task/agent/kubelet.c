/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent/kubelet.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/fileset.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/container/mounts/scratch.h"
#include "store/secret/secret_variable.h"
#include "store/spec/pre_start.h"
#include "store/store.h"

#include <ctype.h>
#include <errno.h>
#include <sys/stat.h>

#define ACCOUNT_DIR  "/run/secrets/kubernetes.io/serviceaccount" /* below /var, which is a link */
#define SCRATCH_NAME "+account"                                  /* users' names have no '+' */

/* --- service variables ------------------------------------------------------------------------ */

struct variables {
    char **items; /* "K=V" */
    size_t items_n;
};

/* "my-db" as "MY_DB". The caller frees it. */
static char *variable_name(const char *name)
{
    char *copy = str_copy(str_or_empty(name));
    for (char *c = copy; *c; c++)
        *c = (char)(*c == '-' ? '_' : toupper((unsigned char)*c));
    return copy;
}

static void add_port(struct variables *all, const char *prefix, const char *host,
                     const struct service_port *p)
{
    const char *protocol = protocol_names[p->protocol];
    cleanup_free char *name = variable_name(p->name), *upper = variable_name(protocol);
    cleanup_free char *link = str_printf("%s_PORT_%" PRId64 "_%s", prefix, p->port, upper);
    if (*name)
        LIST_ADD(all->items) = str_printf("%s_SERVICE_PORT_%s=%" PRId64, prefix, name, p->port);
    LIST_ADD(all->items) = str_printf("%s=%s://%s:%" PRId64, link, protocol, host, p->port);
    LIST_ADD(all->items) = str_printf("%s_PROTO=%s", link, protocol);
    LIST_ADD(all->items) = str_printf("%s_PORT=%" PRId64, link, p->port);
    LIST_ADD(all->items) = str_printf("%s_ADDR=%s", link, host);
}

static void add_service(struct variables *all, const struct pod_service *service)
{
    enum {
        PER_SERVICE = 2,
        PER_PORT = 5,
    };
    if (service->ports_n == 0 ||
        all->items_n + PER_SERVICE + PER_PORT * service->ports_n > SERVICE_VARIABLES_MAX)
        return;
    cleanup_free char *prefix = variable_name(service->name);
    LIST_ADD(all->items) = str_printf("%s_SERVICE_HOST=%s", prefix, service->name);
    LIST_ADD(all->items) = str_printf("%s_SERVICE_PORT=%" PRId64, prefix, service->ports[0].port);
    for (size_t i = 0; i < service->ports_n; i++)
        add_port(all, prefix, service->name, &service->ports[i]);
}

static struct variables variables_of(struct store *store, const char *stack, const char *namespace)
{
    struct variables all = {0};
    cleanup_of(stack) struct stack row = {0};
    struct service *services;
    size_t n;
    if (store_find(store, TABLE_STACK, stack, &row) < 0)
        return all;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, row.id, &services, &n);
    for (size_t i = 0; i < n; i++) {
        const struct kubernetes_pod *pod = &services[i].spec.lifecycle.pod;
        for (size_t k = 0; k < pod->services_n; k++)
            if (!services[i].removed && str_equal(pod->namespace, namespace))
                add_service(&all, &pod->services[k]);
    }
    record_free_list(&service_type, services, n);
    return all;
}

/* True if a secret may give @step of @spec the variable in @entry. */
static bool may_come_from_secret(const struct spec *spec, int64_t step, const char *entry)
{
    for (size_t i = 0; i < spec->secrets_n; i++) {
        const struct content_ref *ref = &spec->secrets[i];
        if (!content_ref_is_variable(ref) || ref->step != step)
            continue;
        const bool is_list = secret_variable_is_list(ref);
        const size_t len = strlen(ref->variable) - is_list;
        if (strncmp(entry, ref->variable, len) == 0 && (is_list || entry[len] == '='))
            return true;
    }
    return false;
}

static void add_missing(const struct variables *all, const struct spec *spec, int64_t step,
                        char ***environment, size_t *n)
{
    const size_t own_n = *n;
    for (size_t i = 0; i < all->items_n; i++) {
        const char *entry = all->items[i];
        const size_t len = strcspn(entry, "=") + 1;
        bool defined = may_come_from_secret(spec, step, entry);
        for (size_t k = 0; k < own_n && !defined; k++)
            defined = strncmp(str_or_empty((*environment)[k]), entry, len) == 0;
        if (!defined)
            ARRAY_ADD(*environment, *n) = str_copy(entry);
    }
}

void kubelet_add_service_variables(struct store *store, const char *stack, struct spec *spec)
{
    const struct kubernetes_pod *pod = &spec->lifecycle.pod;
    if (!*str_or_empty(pod->namespace) || pod->no_service_variables)
        return;
    const struct variables all = variables_of(store, stack, pod->namespace);
    add_missing(&all, spec, 0, &spec->environment, &spec->environment_n);
    for (size_t i = 0; i < spec->pre_start_n; i++) {
        struct pre_start *step = &spec->pre_start[i];
        if (step->separate) /* the others inherit them */
            add_missing(&all, spec, (int64_t)i + 1, &step->environment, &step->environment_n);
    }
    for (size_t i = 0; i < all.items_n; i++)
        free(all.items[i]);
    free(all.items);
}

/* --- the namespace file ----------------------------------------------------------------------- */

static bool has_namespace_file(const struct spec *spec)
{
    return *str_or_empty(spec->lifecycle.pod.namespace) && !spec->lifecycle.pod.no_namespace_file;
}

/* No mount point can be made inside a read-only mount. */
static bool is_in_the_way(const struct container_mount *mount)
{
    const char *target = str_or_empty(mount->target);
    const char *path = fileset_below(target, "/var") ? target + strlen("/var") : target;
    return fileset_below(path, ACCOUNT_DIR) ||
           (mount->read_only && fileset_below(ACCOUNT_DIR, path));
}

void kubelet_add_namespace_mount(const struct runtime *rt, const char *id, const struct spec *spec,
                                 struct container_spec *to)
{
    if (!has_namespace_file(spec))
        return;
    for (size_t i = 0; i < to->mounts_n; i++)
        if (is_in_the_way(&to->mounts[i]))
            return;
    LIST_ADD(to->mounts) =
        (struct container_mount){.source = scratch_path(rt, id, SCRATCH_NAME, false),
                                 .target = str_copy("/var" ACCOUNT_DIR),
                                 .read_only = true};
}

int kubelet_create_namespace_file(const struct runtime *rt, const char *id, const struct spec *spec,
                                  struct err *err)
{
    if (!has_namespace_file(spec))
        return 0;
    const char *namespace = spec->lifecycle.pod.namespace;
    cleanup_free char *dir = scratch_path(rt, id, SCRATCH_NAME, false);
    cleanup_free char *path = str_printf("%s/namespace", dir);
    struct stat st;
    /* A restart must not need disk space. A power cut may have left the file empty. */
    if (stat(path, &st) == 0 && st.st_size > 0)
        return 0;
    if (scratch_ensure(rt, id, SCRATCH_NAME, false, 0, err) < 0)
        return err->code;
    /* The daemon's umask must not hide it from the container's user. */
    if (chmod(dir, 0755) < 0)
        return err_errno(err, errno, "prepare %s", dir);
    return file_write_fast(path, namespace, strlen(namespace), 0644, err);
}
