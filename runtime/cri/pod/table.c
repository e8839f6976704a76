/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/pod/table.h"

#include "base/base.h"
#include "base/net/netip.h"

#include <sys/random.h>

pthread_mutex_t *scoped_lock(pthread_mutex_t *mutex)
{
    pthread_mutex_lock(mutex);
    return mutex;
}

void scoped_unlock(pthread_mutex_t **mutex)
{
    pthread_mutex_unlock(*mutex);
}

/* --- entries ---------------------------------------------------------------------------------- */

struct sandbox_entry *sandbox_entry_of(const struct cri_sandbox *sandbox)
{
    return (struct sandbox_entry *)(uintptr_t)sandbox;
}

struct container_entry *container_entry_of(const struct cri_container *container)
{
    return (struct container_entry *)(uintptr_t)container;
}

bool table_id_is_valid(const char *id)
{
    return strlen(id) == CRI_ID_LENGTH && strspn(id, "0123456789abcdef") == CRI_ID_LENGTH;
}

static void set_id(char out[CRI_ID_LENGTH + 1], const char *id)
{
    unsigned char bytes[CRI_ID_LENGTH / 2];
    if (id) {
        check(table_id_is_valid(id));
        str_fill(out, CRI_ID_LENGTH + 1, id);
        return;
    }
    check(getrandom(bytes, sizeof(bytes), 0) == sizeof(bytes));
    for (size_t i = 0; i < sizeof(bytes); i++)
        snprintf(out + 2 * i, 3, "%02x", bytes[i]);
}

struct sandbox_entry *sandbox_entry_new(struct cri_pods *pods, const char *id)
{
    struct sandbox_entry *entry = mem_alloc(1, sizeof(*entry));
    set_id(entry->sandbox.id, id);
    entry->pods = pods;
    entry->references = 1;
    entry->dir = arena_printf(&entry->arena, "%s/%s", pods->run_dir, entry->sandbox.id);
    pthread_mutex_init(&entry->busy, NULL);
    return entry;
}

struct container_entry *container_entry_new(struct sandbox_entry *sandbox, const char *id)
{
    struct container_entry *entry = mem_alloc(1, sizeof(*entry));
    set_id(entry->container.id, id);
    memcpy(entry->container.core_id, entry->container.id, CRI_CORE_ID_LENGTH);
    entry->container.sandbox = &sandbox->sandbox;
    entry->sandbox = sandbox;
    sandbox->references++;
    entry->references = 1;
    entry->status.state = CRI_CREATED;
    pthread_mutex_init(&entry->syncing, NULL);
    return entry;
}

void cri_sandbox_put(struct cri_sandbox **sandbox)
{
    struct sandbox_entry *entry = sandbox_entry_of(steal(sandbox));
    if (!entry || --entry->references > 0)
        return;
    pthread_mutex_destroy(&entry->busy);
    json_decref(entry->network);
    arena_release(&entry->arena);
    free(entry);
}

void cri_container_put(struct cri_container **container)
{
    struct container_entry *entry = container_entry_of(steal(container));
    if (!entry || --entry->references > 0)
        return;
    cri_sandbox_put(&entry->container.sandbox);
    pthread_mutex_destroy(&entry->syncing);
    arena_release(&entry->resources_arena);
    arena_release(&entry->arena);
    free(entry);
}

enum sandbox_phase sandbox_phase(const struct sandbox_entry *entry)
{
    SCOPED_LOCK(&entry->pods->lock);
    return entry->phase;
}

void sandbox_set_phase(struct sandbox_entry *entry, enum sandbox_phase phase)
{
    SCOPED_LOCK(&entry->pods->lock);
    entry->phase = phase;
}

bool cri_sandbox_address(const struct cri_sandbox *sandbox, struct in6_addr *ret_address)
{
    const struct sandbox_entry *entry = sandbox_entry_of(sandbox);
    SCOPED_LOCK(&entry->pods->lock);
    return entry->addresses.n > 0 && netip_parse(entry->addresses.text[0], ret_address);
}

bool cri_sandbox_is_ready(const struct cri_sandbox *sandbox)
{
    return sandbox_phase(sandbox_entry_of(sandbox)) == SANDBOX_READY;
}

struct cri_container_status cri_container_status(const struct cri_container *container)
{
    const struct container_entry *entry = container_entry_of(container);
    SCOPED_LOCK(&entry->sandbox->pods->lock);
    return entry->status;
}

/* --- the arrays, oldest first ----------------------------------------------------------------- */

static void insert_sandbox(struct cri_pods *pods, struct sandbox_entry *entry)
{
    size_t at = pods->sandboxes_n;
    LIST_ADD(pods->sandboxes) = NULL;
    for (; at > 0 && pods->sandboxes[at - 1]->sandbox.created_ns > entry->sandbox.created_ns; at--)
        pods->sandboxes[at] = pods->sandboxes[at - 1];
    pods->sandboxes[at] = entry;
    entry->references++;
}

void table_add_sandbox(struct sandbox_entry *entry)
{
    SCOPED_LOCK(&entry->pods->lock);
    insert_sandbox(entry->pods, entry);
}

int table_reserve_sandbox(struct sandbox_entry *entry, struct err *err)
{
    struct cri_pods *pods = entry->pods;
    const CRI(PodSandboxMetadata) *wanted = entry->sandbox.config->metadata;
    SCOPED_LOCK(&pods->lock);
    for (size_t i = 0; i < pods->sandboxes_n; i++) {
        const struct sandbox_entry *other = pods->sandboxes[i];
        const CRI(PodSandboxMetadata) *name = other->sandbox.config->metadata;
        if (other->phase != SANDBOX_ABANDONED && name->attempt == wanted->attempt &&
            str_equal(name->uid, wanted->uid) && str_equal(name->name, wanted->name) &&
            str_equal(name->namespace_, wanted->namespace_))
            return err_set(err, ERR_EXISTS,
                           "attempt %u of pod %.60s/%.60s already exists, with sandbox ID %s",
                           name->attempt, name->namespace_, name->name, other->sandbox.id);
    }
    insert_sandbox(pods, entry);
    return 0;
}

void table_remove_sandbox(struct sandbox_entry *entry)
{
    struct cri_pods *pods = entry->pods;
    cleanup_sandbox struct cri_sandbox *reference = NULL;
    SCOPED_LOCK(&pods->lock);
    size_t kept = 0;
    for (size_t i = 0; i < pods->sandboxes_n; i++)
        if (pods->sandboxes[i] == entry)
            reference = &entry->sandbox;
        else
            pods->sandboxes[kept++] = pods->sandboxes[i];
    pods->sandboxes_n = kept;
    entry->phase = SANDBOX_REMOVED;
    (void)reference;
}

void table_add_container(struct container_entry *entry)
{
    struct cri_pods *pods = entry->sandbox->pods;
    int64_t created_ns = entry->container.created_ns;
    SCOPED_LOCK(&pods->lock);
    size_t at = pods->containers_n;
    LIST_ADD(pods->containers) = NULL;
    for (; at > 0 && pods->containers[at - 1]->container.created_ns > created_ns; at--)
        pods->containers[at] = pods->containers[at - 1];
    pods->containers[at] = entry;
    entry->references++;
}

void table_remove_container(struct container_entry *entry)
{
    struct cri_pods *pods = entry->sandbox->pods;
    cleanup_container struct cri_container *reference = NULL;
    SCOPED_LOCK(&pods->lock);
    size_t kept = 0;
    for (size_t i = 0; i < pods->containers_n; i++)
        if (pods->containers[i] == entry)
            reference = &entry->container;
        else
            pods->containers[kept++] = pods->containers[i];
    pods->containers_n = kept;
    entry->removed = true;
    pthread_cond_broadcast(&pods->exited);
    (void)reference;
}

bool table_shares_cgroup(const struct sandbox_entry *entry, bool owned)
{
    struct cri_pods *pods = entry->pods;
    SCOPED_LOCK(&pods->lock);
    for (size_t i = 0; i < pods->sandboxes_n; i++) {
        const struct sandbox_entry *other = pods->sandboxes[i];
        if (other != entry && (other->owns_cgroup || !owned) &&
            str_equal(other->sandbox.cgroup, entry->sandbox.cgroup))
            return true;
    }
    return false;
}
