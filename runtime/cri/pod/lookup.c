/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base.h"
#include "runtime/cri/pod/table.h"

static const struct cri_filter everything;

static struct cri_sandbox **select_sandboxes(struct cri_pods *pods, const struct cri_filter *filter,
                                             unsigned phases)
{
    SCOPED_LOCK(&pods->lock);
    struct cri_sandbox **list = mem_alloc(pods->sandboxes_n + 1, sizeof(struct cri_sandbox *));
    for (size_t i = 0, n = 0; i < pods->sandboxes_n; i++) {
        struct sandbox_entry *entry = pods->sandboxes[i];
        const CRI(PodSandboxConfig) *config = entry->sandbox.config;
        if (phases & 1U << entry->phase &&
            str_starts(entry->sandbox.id, str_or_empty(filter->id)) &&
            cri_map_contains(config->labels, config->n_labels, filter->labels, filter->labels_n)) {
            entry->references++;
            list[n++] = &entry->sandbox;
        }
    }
    return list;
}

struct cri_sandbox **cri_sandbox_list(struct cri_pods *pods, const struct cri_filter *filter)
{
    return select_sandboxes(pods, filter ? filter : &everything,
                            1U << SANDBOX_READY | 1U << SANDBOX_NOT_READY);
}

struct cri_sandbox **table_sandboxes_in(struct cri_pods *pods, enum sandbox_phase phase)
{
    return select_sandboxes(pods, &everything, 1U << phase);
}

struct cri_container **cri_container_list(struct cri_pods *pods, const struct cri_filter *filter)
{
    filter = filter ? filter : &everything;
    SCOPED_LOCK(&pods->lock);
    struct cri_container **list = mem_alloc(pods->containers_n + 1, sizeof(struct cri_container *));
    for (size_t i = 0, n = 0; i < pods->containers_n; i++) {
        struct container_entry *entry = pods->containers[i];
        const CRI(ContainerConfig) *config = entry->container.config;
        if (str_starts(entry->container.id, str_or_empty(filter->id)) &&
            str_starts(entry->sandbox->sandbox.id, str_or_empty(filter->sandbox_id)) &&
            cri_map_contains(config->labels, config->n_labels, filter->labels, filter->labels_n)) {
            entry->references++;
            list[n++] = &entry->container;
        }
    }
    return list;
}

struct cri_container **table_containers_of(const struct sandbox_entry *sandbox)
{
    return cri_container_list(sandbox->pods,
                              &(struct cri_filter){.sandbox_id = sandbox->sandbox.id});
}

void cri_sandbox_list_free(struct cri_sandbox **list)
{
    for (size_t i = 0; list && list[i]; i++)
        cri_sandbox_put(&list[i]);
    free(list);
}

void cri_container_list_free(struct cri_container **list)
{
    for (size_t i = 0; list && list[i]; i++)
        cri_container_put(&list[i]);
    free(list);
}

static int check_match(const char *kind, const char *id, bool found, bool several, struct err *err)
{
    if (!*id)
        return err_set(err, ERR_INVALID, "missing %s ID", kind);
    if (!found)
        return err_set(err, ERR_NOTFOUND, "no such %s: %.80s", kind, id);
    if (several)
        return err_set(err, ERR_INVALID, "more than one %s ID starts with %s", kind, id);
    return 0;
}

int cri_sandbox_find(struct cri_pods *pods, const char *id, struct cri_sandbox **ret_sandbox,
                     struct err *err)
{
    struct cri_sandbox **list = cri_sandbox_list(pods, &(struct cri_filter){.id = id});
    int rv = check_match("sandbox", id, list[0], list[0] && list[1], err);
    if (rv == 0)
        *ret_sandbox = steal(&list[0]);
    cri_sandbox_list_free(list);
    return rv;
}

int cri_container_find(struct cri_pods *pods, const char *id, struct cri_container **ret_container,
                       struct err *err)
{
    struct cri_container **list = cri_container_list(pods, &(struct cri_filter){.id = id});
    int rv = check_match("container", id, list[0], list[0] && list[1], err);
    if (rv == 0)
        *ret_container = steal(&list[0]);
    cri_container_list_free(list);
    return rv;
}
