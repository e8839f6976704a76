/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/compose_conflict.h"

#include "base/base.h"
#include "cluster/api/api.h"
#include "store/store.h"

#include <ctype.h>

static const char *label(const struct spec *spec, const char *key)
{
    return str_or_empty(pair_get(spec->labels, spec->labels_n, key));
}

/* The project for which 'docker compose up' created the container @spec, or NULL. An image that
 * Compose built passes on the project's and the service's name, but not "oneoff". */
static const char *project_of(const struct spec *spec)
{
    return str_equal(label(spec, "com.docker.compose.oneoff"), "False")
               ? label(spec, "com.docker.compose.project")
               : NULL;
}

static const char *written_name(const struct spec *spec)
{
    return label(spec, "com.docker.compose.service");
}

/* A stack calls the service "My.App" of its file "my-app". */
static bool is_written_as(const char *written, const char *service)
{
    for (; *written; written++, service++)
        if (*written != *service &&
            (*written == '.' ? '-' : tolower((unsigned char)*written)) != *service)
            return false;
    return *service == '\0';
}

/* The search for the service that a container duplicates. */
struct service_search {
    const char *written;
    const char *stack;
    char *found; /* owned */
};

static void on_service(void *arg, const void *row)
{
    struct service_search *s = arg;
    const struct service *service = row;
    if (!s->found && !service->removed && str_equal(service->stack, s->stack) &&
        is_written_as(s->written, service->name))
        s->found = str_copy(service->name);
}

char *compose_conflict_find_service(struct store *store, const char *stack, const char *written)
{
    struct service_search search = {.written = written, .stack = stack};
    store_each(store, TABLE_SERVICE, on_service, &search);
    return search.found;
}

int compose_conflict_check_container(struct store *store, const struct spec *spec, struct err *err)
{
    const char *project = project_of(spec);
    cleanup_free char *service =
        project ? compose_conflict_find_service(store, project, written_name(spec)) : NULL;
    if (!service)
        return 0;
    return err_set(err, ERR_EXISTS,
                   "cannot create the container: %s.%s is a Wherry service, and a second copy "
                   "would share its volumes; use 'wherry deploy', or run 'wherry rm %s' first",
                   project, service, project);
}

/* The requested service that @container duplicates, or NULL. */
static const char *find_requested(const struct deploy_request *request,
                                  const struct service *container)
{
    const char *project = project_of(&container->spec);
    if (container->removed || !project || !str_equal(project, request->name))
        return NULL;
    for (size_t i = 0; i < request->services_n; i++)
        if (is_written_as(written_name(&container->spec), str_or_empty(request->services[i].name)))
            return str_or_empty(request->services[i].name);
    return NULL;
}

int compose_conflict_check_deploy(struct store *store, const struct deploy_request *request,
                                  struct err *err)
{
    cleanup_of(stack) struct stack solo = {0};
    struct service *containers;
    size_t n;
    int rv = 0;
    if (store_find(store, TABLE_STACK, SOLO_STACK, &solo) < 0)
        return 0;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, solo.id, &containers, &n);
    for (size_t i = 0; i < n && rv == 0; i++) {
        const char *service = find_requested(request, &containers[i]);
        /* Older releases let both exist, and such a service must remain updatable. */
        cleanup_free char *deployed =
            service ? compose_conflict_find_service(store, request->name,
                                                    written_name(&containers[i].spec))
                    : NULL;
        if (service && !deployed)
            rv = err_set(err, ERR_EXISTS,
                         "cannot deploy %s.%s: Docker Compose has a container for it, and a second "
                         "copy would share "
                         "its volumes; run 'docker compose down' first, which keeps named volumes",
                         request->name, service);
    }
    record_free_list(&service_type, containers, n);
    return rv;
}
