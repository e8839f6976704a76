/* SPDX-License-Identifier: Apache-2.0 */
/* Which tasks wait for a restore (offsite_restores.h). */
#include "store/offsite/offsite_restores.h"

#include "base/base.h"
#include "store/offsite/offsite_images.h"
#include "store/storage/per_replica.h"
#include "store/store.h"

struct names {
    char **list;
    size_t list_n;
};

struct wait {
    struct offsite_restore row;
    int64_t node_id;       /* of a global service's volume; -1: that node is gone; 0: any */
    struct names services; /* that need the image */
    /* Of the service that will load a dump. */
    char *stack;
    struct names networks;
};

struct restore_waits {
    struct wait *list;
    size_t list_n;
    struct names exempt; /* the services that load dumps, and what they depend on */
};

static bool names_have(const struct names *names, const char *name)
{
    for (size_t i = 0; i < names->list_n; i++)
        if (str_equal(names->list[i], name))
            return true;
    return false;
}

static void names_release(struct names *names)
{
    for (size_t i = 0; i < names->list_n; i++)
        free(names->list[i]);
    free(names->list);
}

static void exempt(struct store *store, struct names *names, const char *stack, const char *name)
{
    cleanup_of(service) struct service service = {0};
    cleanup_free char *title = str_printf("%s.%s", stack, str_or_empty(name));
    if (names_have(names, title) || store_find(store, TABLE_SERVICE, title, &service) < 0)
        return;
    const struct spec *spec = &service.spec;
    LIST_ADD(names->list) = steal(&title);
    for (size_t i = 0; i < spec->depends_on_n; i++)
        exempt(store, names, stack, spec->depends_on[i].service);
    exempt(store, names, spec_network_stack(spec, stack), spec_beside(spec));
}

static void read_loader(struct store *store, struct restore_waits *waits, struct wait *wait)
{
    cleanup_of(service) struct service loader = {0};
    if (store_find(store, TABLE_SERVICE, str_or_empty(wait->row.service), &loader) < 0)
        return;
    exempt(store, &waits->exempt, loader.stack, loader.name);
    if (loader.removed || loader.stopped || offsite_restore_waits_for_user(store, &wait->row))
        return;
    wait->stack = str_copy(loader.stack);
    for (size_t i = 0; i < loader.spec.networks_n; i++)
        LIST_ADD(wait->networks.list) = attachment_network(loader.stack, &loader.spec.networks[i]);
}

static void read_images(struct store *store, struct restore_waits *waits)
{
    struct offsite_image *images;
    size_t n;
    offsite_images_list(store, NULL, &images, &n);
    for (struct wait *w = waits->list; w && w < waits->list + waits->list_n; w++)
        for (size_t i = 0; i < n && w->row.kind == OFFSITE_IMAGE; i++)
            if (str_equal(images[i].item, w->row.destination)) {
                w->services = (struct names){steal(&images[i].services), images[i].services_n};
                images[i].services_n = 0;
            }
    record_free_list(&offsite_image_type, images, n);
}

static int64_t node_of(struct store *store, const struct offsite_restore *row)
{
    cleanup_of(node) struct node node = {0};
    const char *name = offsite_restore_node_name(row);
    if (!name)
        return 0;
    return store_find(store, TABLE_NODE, name, &node) == 0 ? node.id : -1;
}

static void add_row(void *arg, const void *row)
{
    struct restore_waits *waits = arg;
    if (!offsite_restore_data_is_incomplete(row))
        return;
    struct wait *wait = &LIST_ADD(waits->list);
    *wait = (struct wait){0};
    record_copy(&offsite_restore_type, row, &wait->row);
}

struct restore_waits *restore_waits_read(struct store *store)
{
    struct restore_waits waits = {0};
    bool has_images = false;
    store_each(store, TABLE_OFFSITE_RESTORE, add_row, &waits);
    if (waits.list_n == 0)
        return NULL;
    for (size_t i = 0; i < waits.list_n; i++) {
        has_images |= waits.list[i].row.kind == OFFSITE_IMAGE;
        waits.list[i].node_id = node_of(store, &waits.list[i].row);
        read_loader(store, &waits, &waits.list[i]);
    }
    if (has_images)
        read_images(store, &waits);
    return mem_copy(&waits, sizeof(waits));
}

void restore_waits_free(struct restore_waits *waits)
{
    if (!waits)
        return;
    for (size_t i = 0; i < waits->list_n; i++) {
        record_release(&offsite_restore_type, &waits->list[i].row);
        names_release(&waits->list[i].services);
        names_release(&waits->list[i].networks);
        free(waits->list[i].stack);
    }
    names_release(&waits->exempt);
    free(waits->list);
    free(waits);
}

static bool mounts(const struct wait *wait, const struct task *task, const struct spec *spec)
{
    const struct offsite_restore *row = &wait->row;
    return (wait->node_id == 0 || wait->node_id == task->node_id) &&
           (offsite_restore_is_mounted(row, task->stack, task->service, task->slot, spec) ||
            (per_replica_is_borrowed(spec) &&
             offsite_restore_is_mounted(row, task->stack, spec->network_of, task->slot, spec)));
}

/* Other stacks that use the image of a restored stack have it already. */
static bool needs_image(const struct wait *wait, const char *title, const struct task *task)
{
    return names_have(&wait->services, title) &&
           (!*str_or_empty(wait->row.stack) || str_equal(wait->row.stack, task->stack));
}

static bool may_reach_loader(const struct wait *wait, const struct task *task,
                             const struct spec *spec)
{
    if (!wait->stack || spec_is_solo(spec))
        return false;
    bool reaches = str_equal(wait->stack, task->stack);
    for (size_t i = 0; i < spec->networks_n && !reaches; i++) {
        cleanup_free char *network = attachment_network(task->stack, &spec->networks[i]);
        reaches = names_have(&wait->networks, network);
    }
    return reaches;
}

const struct offsite_restore *restore_waits_find(const struct restore_waits *waits, int64_t id,
                                                 const struct task *task, const struct spec *spec,
                                                 enum restore_stage stage)
{
    const struct offsite_restore *found = NULL;
    if (!waits)
        return NULL;
    cleanup_free char *title =
        str_printf("%s.%s", str_or_empty(task->stack), str_or_empty(task->service));
    const bool is_exempt = names_have(&waits->exempt, title);
    for (const struct wait *w = waits->list; w && w < waits->list + waits->list_n; w++) {
        if ((id != 0 && w->row.id != id) || (is_exempt && w->row.phase == RESTORE_LOADING))
            continue;
        if (mounts(w, task, spec) || (stage == RESTORE_BEFORE_FETCH && needs_image(w, title, task)))
            return &w->row;
        const bool holds_others =
            stage == RESTORE_BEFORE_START ||
            (stage == RESTORE_WHILE_RUNNING && w->row.phase > RESTORE_FETCHING);
        if (!found && holds_others && !is_exempt && may_reach_loader(w, task, spec))
            found = &w->row;
    }
    return found;
}

bool restore_waits_is_loader(const struct restore_waits *waits, const struct task *task,
                             const struct spec *spec)
{
    for (size_t i = 0; waits && i < waits->list_n; i++)
        if (*str_or_empty(waits->list[i].row.service) && mounts(&waits->list[i], task, spec))
            return true;
    return false;
}
