/* SPDX-License-Identifier: Apache-2.0 */
/* Decides what happens to volumes, changed files, host paths and images when a cluster is restored
 * after all its nodes were lost. */
#include "store/apply/refound/refounding.h"

#include "base/base.h"
#include "store/apply/storage/host_paths.h"
#include "store/apply/storage/storage_marks.h"
#include "store/offsite/data_operation.h"
#include "store/offsite/offsite_images.h"
#include "store/offsite/offsite_items.h"
#include "store/offsite/restored_cluster.h"
#include "store/replication/replication.h"
#include "store/storage/storage.h"
#include "store/storage/volume_users.h"

#define VOLUMES "/volumes/" /* offsite_path() */

struct plan {
    struct refounding *r;
    struct store *store;
    int64_t state_ms; /* when the state was backed up */
    struct offsite_item *items;
    size_t items_n;
    struct service *services;
    size_t services_n;
    struct name_list excluded, waiting, waiting_files, waiting_slots, stopped, directories,
        one_copy, per_node, unknown, unowned, newer, lost_paths, saved_paths, needed_paths,
        lost_images;
};

static const struct offsite_item *find_item(const struct plan *p, enum offsite_kind kind,
                                            const char *name)
{
    for (size_t i = 0; i < p->items_n; i++)
        if (p->items[i].kind == kind && str_equal(p->items[i].item, name))
            return &p->items[i];
    return NULL;
}

static bool is_excluded(const struct offsite_item *item)
{
    return item && str_equal(item->schedule, OFFSITE_OFF);
}

/* A backup of something that the state does not list is of data that was removed, unless the state
 * could not know of it yet. */
static bool is_current(const struct plan *p, const struct offsite_item *item,
                       const struct refound_backup *backup)
{
    return item || backup->snapshot.snapshot_ms >= p->state_ms ||
           name_list_has(&p->r->unfinished, backup->path);
}

static void restore(struct plan *p, const struct refound_backup *backup, enum offsite_kind kind,
                    const char *source, const char *destination)
{
    refounding_add_restore(p->r, backup, kind, source, destination, true);
    if (backup->has_newer)
        name_list_add(&p->newer, source);
}

static void delete_marks(struct plan *p, const char *key)
{
    if (key)
        storage_marks_delete(p->r->apply, key);
}

/* --- named volumes ---------------------------------------------------------------------------- */

static char *home_of(const struct plan *p, const struct volume *volume)
{
    for (size_t i = 0; i < p->r->nodes_n; i++)
        if (p->r->nodes[i].id == volume->home_node_id)
            return str_copy(p->r->nodes[i].name);
    return str_copy(str_or_empty(volume->home_name));
}

/* It becomes an ordinary volume that has no home yet. */
static void unsettle(struct plan *p, struct volume *volume)
{
    int64_t generation = volume->replication.generation;
    if (*str_or_empty(volume->folder))
        name_list_add(&p->directories, volume->name);
    record_release(&replication_type, &volume->replication);
    volume->replication.generation = generation + (generation > 0);
    free(steal(&volume->folder));
    free(steal(&volume->home_name));
    volume->home_node_id = 0;
    volume->files_sent_ms = volume->files_ms ?: volume->files_sent_ms;
    volume->files_ms = 0;
}

/* No task chooses a node for it. All such volumes go to one, since a service that is deployed
 * later may need several of them. */
static void settle_if_unused(const struct plan *p, struct volume *volume)
{
    struct service *users;
    size_t n;
    volume_users_list(p->store, volume->name, &users, &n);
    record_free_list(&service_type, users, n);
    if (n == 0)
        volume->home_name = str_copy(p->r->refound->founder.name);
}

static void plan_volume(struct plan *p, struct volume *volume)
{
    const struct refound_backup *backup = refounding_backup(p->r, OFFSITE_VOLUME, volume->name);
    bool excluded = is_excluded(find_item(p, OFFSITE_VOLUME, volume->name));
    cleanup_free char *home = home_of(p, volume);
    cleanup_free char *old_key = storage_key_of_volume(volume);
    bool held_data = *home && (!old_key || volume_waits_for_data(p->store, volume, home)) &&
                     volume->replication.phase != REPLICATION_CREATING;
    struct volume former = *volume; /* borrows */
    former.home_name = home;
    record_copy(&volume_type, &former, &LIST_ADD(p->r->survey.volumes));
    unsettle(p, volume);
    cleanup_free char *key = storage_key_of_volume(volume);
    if (backup || excluded || *home) {
        delete_marks(p, old_key);
        delete_marks(p, key);
    }
    if (backup && !excluded) {
        settle_if_unused(p, volume);
        restore(p, backup, OFFSITE_VOLUME, volume->name, volume->name);
        return;
    }
    if (volume->copies == REPLICATION_COPIES)
        name_list_add(&p->one_copy, volume->name);
    volume->copies = 0;
    if (held_data && excluded) {
        name_list_add(&p->excluded, volume->name);
    } else if (held_data) {
        name_list_add(&p->waiting, volume->name);
        storage_marks_add(p->r->apply, home, key);
        volume->home_name = steal(&home);
    }
}

static void plan_volumes(struct plan *p)
{
    struct volume *volumes;
    size_t n;
    store_list(p->store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (struct volume *v = volumes; n > 0 && v < volumes + n; v++) {
        if (v->replication.phase == REPLICATION_REMOVING) {
            apply_delete(p->r->apply, TABLE_VOLUME, v->id);
            continue;
        }
        if (storage_of_volume(v) == STORAGE_VOLUME)
            plan_volume(p, v);
        else
            unsettle(p, v);
        apply_put(p->r->apply, TABLE_VOLUME, v);
    }
    record_free_list(&volume_type, volumes, n);
}

/* --- slot volumes, and the volumes of global services ----------------------------------------- */

/* The service that the slot volume @name belongs to, or NULL. */
static struct service *slot_owner(const struct plan *p, const char *name)
{
    for (struct service *s = p->services; s && s < p->services + p->services_n; s++) {
        int64_t slot = s->removed ? -1 : slot_volume_slot(name, s->stack, s->name);
        if (mode_is_global(s->spec.mode) ? slot == 0 : slot > 0)
            return s;
    }
    return NULL;
}

/* A service that would start without it now is stopped. A slot that is not in use waits later. */
static void plan_missing_slot(struct plan *p, const struct offsite_item *item)
{
    struct service *service = slot_owner(p, item->item);
    if (!service || item->writers_n == 0)
        return;
    const int64_t slot = slot_volume_slot(item->item, service->stack, service->name);
    if (is_excluded(item)) {
        name_list_add(&p->excluded, item->item);
    } else if (slot > service->spec.replicas ||
               (service->stopped && service->stop_cause == STOP_MANUAL)) {
        cleanup_free char *name = slot_data_name(service->stack, service->name, slot, NULL);
        name_list_add(&p->waiting_slots, name);
    } else if (!service->stopped && !spec_is_standalone(&service->spec)) {
        cleanup_free char *title = service_title(service);
        name_list_add(&p->stopped, title);
        service_mark_stopped(p->r->apply, service, STOP_NO_BACKUP);
    }
}

static bool volume_exists(const struct plan *p, const char *name)
{
    cleanup_of(volume) struct volume volume = {0};
    return store_find(p->store, TABLE_VOLUME, name, &volume) == 0;
}

/* It is newer than the state, so its stack is missing. A deploy takes the volume over, as it does
 * one of a removed stack. */
static void plan_unowned(struct plan *p, const struct refound_backup *backup, const char *name)
{
    cleanup_of(volume) struct volume volume = {.name = str_copy(name)};
    settle_if_unused(p, &volume);
    volume.id = volume.stack_id = apply_next_id(p->r->apply);
    apply_put(p->r->apply, TABLE_VOLUME, &volume);
    restore(p, backup, OFFSITE_VOLUME, name, name);
    name_list_add(&p->unowned, name);
}

static void plan_backup(struct plan *p, const struct refound_backup *backup, const char *source)
{
    const struct offsite_item *item = find_item(p, OFFSITE_VOLUME, source);
    const char *at = strchr(source, '@');
    cleanup_free char *name = str_printf("%.*s", (int)strcspn(source, "@"), source);
    bool is_slot = slot_volume_is_name(name);
    if (is_excluded(item) || !is_current(p, item, backup) ||
        (!is_slot && !at && volume_exists(p, name)))
        return;
    if (!is_slot && !at) {
        plan_unowned(p, backup, name);
        return;
    }
    /* The restore of a slot that has no task waits for one, unless its service is gone. */
    if (is_slot ? slot_owner(p, name) && item && item->writers_n == 0 : !volume_exists(p, name)) {
        name_list_add(&p->unknown, source);
        return;
    }
    const char *node = at ? refounding_successor(p->r, at + 1) : "";
    if (!node) {
        name_list_add(&p->per_node, source);
        node = at + 1;
    }
    cleanup_free char *destination = at ? str_printf("%s@%s", name, node) : str_copy(name);
    if (at)
        delete_marks(p, name);
    restore(p, backup, OFFSITE_VOLUME, source, destination);
}

/* No task chooses a node for the slot of a removed service, and a restore that waits for good
 * keeps its target from being pruned. So its volumes go where unused named volumes do. Returns
 * false if @former is not such a slot, or has nothing to restore. */
static bool settle_slot_if_unused(const struct plan *p, const struct slot_data *former)
{
    cleanup_of(slot_copy) struct slot_copy copy = {.node = str_copy(p->r->refound->founder.name),
                                                   .node_joined_ms = p->r->apply->now_ms,
                                                   .generation = former->current.generation};
    for (size_t i = 0; i < former->current.targets_n; i++) {
        const char *target = former->current.targets[i];
        cleanup_free char *name =
            slot_volume_name(former->stack, former->service, former->slot, 0, target);
        cleanup_of(data_operation) struct data_operation planned = {0};
        if (!slot_owner(p, name) &&
            data_operation_find_active(p->store, OFFSITE_VOLUME, name, &planned))
            LIST_ADD(copy.targets) = str_copy(target);
    }
    if (copy.targets_n == 0)
        return false;
    struct slot_data row = *former; /* borrows */
    row.current = copy;
    row.previous = (struct slot_copy){0};
    row.lost_ms = 0;
    apply_put(p->r->apply, TABLE_SLOT_DATA, &row);
    return true;
}

static void plan_slots(struct plan *p)
{
    const struct refound_offsite *offsite = p->r->offsite;
    struct slot_data *rows;
    size_t n;
    for (size_t i = 0; i < offsite->backups_n; i++)
        if (str_starts(offsite->backups[i].path, VOLUMES))
            plan_backup(p, &offsite->backups[i], offsite->backups[i].path + strlen(VOLUMES));
    for (const struct offsite_item *item = p->items; item && item < p->items + p->items_n; item++)
        if (item->kind == OFFSITE_VOLUME && !strchr(item->item, '@') &&
            slot_volume_is_name(item->item) &&
            (is_excluded(item) || !refounding_backup(p->r, OFFSITE_VOLUME, item->item)))
            plan_missing_slot(p, item);
    store_list(p->store, TABLE_SLOT_DATA, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        rows[i].awaited = true;
        if (name_list_has(&p->waiting_slots, rows[i].name))
            apply_put(p->r->apply, TABLE_SLOT_DATA, &rows[i]);
        else if (!settle_slot_if_unused(p, &rows[i]))
            apply_delete(p->r->apply, TABLE_SLOT_DATA, rows[i].id);
    }
    p->r->survey.slots = rows;
    p->r->survey.slots_n = n;
}

/* --- changed files and host paths ------------------------------------------------------------- */

static void plan_file(struct plan *p, const char *stack, const struct mount_spec *mount)
{
    cleanup_free char *name = written_file_name(stack, mount->source);
    const struct offsite_item *item = find_item(p, OFFSITE_FILE, name);
    const struct refound_backup *backup = refounding_backup(p->r, OFFSITE_FILE, name);
    if (is_excluded(item))
        name_list_add(&p->excluded, name);
    else if (backup && str_equal(backup->version, mount->digest) && is_current(p, item, backup))
        restore(p, backup, OFFSITE_FILE, name, name);
    else if (item)
        name_list_add(&p->waiting_files, name);
}

/* A host path is not restored unasked: its disk may have survived, or may not be mounted yet. */
static void note_home(struct plan *p, const char *path, const char *node)
{
    cleanup_free char *item = str_printf("%s@%s", path, node);
    if (refounding_backup(p->r, OFFSITE_VOLUME, item))
        name_list_add(&p->saved_paths, item);
    else
        name_list_add(&p->lost_paths, path);
}

/* Only the homes stay that tasks are to wait for. */
static void plan_homes(struct plan *p, struct host_path *row)
{
    bool is_file = written_file_is_name(row->path);
    size_t kept = 0;
    for (size_t i = 0; i < row->homes_n; i++)
        if (is_file ? name_list_has(&p->waiting_files, row->path) : row->homes[i].held_data)
            row->homes[kept++] = row->homes[i];
        else
            record_release(&path_home_type, &row->homes[i]);
    row->homes_n = kept;
    if (kept == 0) {
        apply_delete(p->r->apply, TABLE_HOST_PATH, row->id);
        return;
    }
    apply_put(p->r->apply, TABLE_HOST_PATH, row);
    for (size_t i = 0; i < kept && !is_file; i++)
        note_home(p, row->path, row->homes[i].node);
}

static bool is_noted_path(const struct plan *p, const char *path)
{
    cleanup_of(host_path) struct host_path row = {0};
    return store_find(p->store, TABLE_HOST_PATH, path, &row) == 0;
}

static void note_paths(struct plan *p, const struct spec *spec)
{
    cleanup_path_uses struct path_uses uses = path_uses_of(spec);
    for (size_t i = 0; i < uses.n; i++)
        if (uses.list[i].kind == PATH_KIND_DATA && !is_noted_path(p, uses.list[i].path))
            name_list_add(&p->needed_paths, uses.list[i].path);
}

static void plan_paths(struct plan *p)
{
    struct host_path *rows;
    size_t n;
    for (const struct service *s = p->services; s && s < p->services + p->services_n; s++)
        for (size_t i = 0; i < s->spec.mounts_n && !s->removed; i++)
            if (written_file_may_have_home(&s->spec, &s->spec.mounts[i]))
                plan_file(p, s->stack, &s->spec.mounts[i]);
    host_paths_on_restore(p->r->apply, false);
    store_list(p->store, TABLE_HOST_PATH, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        plan_homes(p, &rows[i]);
    record_free_list(&host_path_type, rows, n);
    for (const struct service *s = p->services; s && s < p->services + p->services_n; s++)
        if (!s->removed)
            note_paths(p, &s->spec);
}

/* --- images ----------------------------------------------------------------------------------- */

static void plan_image(struct plan *p, const struct offsite_image *image)
{
    const struct refound_backup *backup = refounding_backup(p->r, OFFSITE_IMAGE, image->item);
    if (backup)
        refounding_add_restore(p->r, backup, OFFSITE_IMAGE, image->item, image->item,
                               image->services_n > 0);
    for (size_t i = 0; !backup && image->is_unique && i < image->services_n; i++)
        name_list_add(&p->lost_images, image->services[i]);
}

static void plan_images(struct plan *p, bool of_revisions)
{
    struct offsite_image *images;
    size_t n;
    offsite_images_list(p->store, NULL, &images, &n);
    for (size_t i = 0; i < n; i++)
        if ((images[i].services_n == 0) == of_revisions)
            plan_image(p, &images[i]);
    record_free_list(&offsite_image_type, images, n);
}

/* --- all of it -------------------------------------------------------------------------------- */

/* The survey gets it too, since what is found on the nodes' disks may prove it wrong. */
static void add_note(struct plan *p, struct name_list *list, const char *before, const char *after)
{
    const struct names_note note = {str_copy(before), list->names, list->names_n, str_copy(after)};
    *list = (struct name_list){0};
    names_note_print(&note, &p->r->notes);
    LIST_ADD(p->r->survey.notes) = note;
}

static void write_notes(struct plan *p)
{
    add_note(p, &p->waiting, "Volumes held data but have no backup, so tasks wait",
             "Run 'wherry volume import VOLUME FILE' if you have a copy, or else "
             "'wherry volume abandon VOLUME'.");
    add_note(p, &p->waiting_files, "Changed files have no backup, so tasks wait",
             "To start with the deployed version, run 'wherry volume abandon NAME'.");
    add_note(p, &p->stopped, "Services are stopped because their anonymous volumes have no backup",
             "To start one without that data, run 'wherry start SERVICE'.");
    add_note(p, &p->waiting_slots,
             "Tasks that do not run now have no backup of their volumes, and will wait",
             "To start one without that data, run 'wherry volume abandon TASK'.");
    add_note(p, &p->lost_paths, "Host paths held data and are not backed up, so tasks wait",
             "Copy the data to a node and run 'wherry volume path set-home PATH NODE', or run "
             "'wherry volume abandon PATH'.");
    add_note(p, &p->saved_paths, "Host paths have a backup, and tasks wait for them",
             "Run 'wherry volume restore PATH@NODE --from PATH@OLD-NODE --at latest' and 'wherry "
             "volume path set-home PATH NODE'.");
    add_note(p, &p->needed_paths, "Services mount host paths, which are not backed up",
             "Make sure that the new nodes have them.");
    add_note(p, &p->lost_images, "The images or deployed files of these services have no backup",
             "Deploy them again.");
    add_note(p, &p->excluded, "These have 'backup: false' and start without their data", "");
    add_note(p, &p->one_copy, "These volumes now have one copy",
             "Deploy them with 'copies: 2' to replicate them again.");
    add_note(p, &p->directories,
             "Project directories that are not found on their old nodes become volumes", "");
    add_note(p, &p->per_node, "These are restored once a node has their old node's name",
             "'wherry machine add NAME=HOST' gives a machine that name.");
    add_note(p, &p->unowned, "These volumes are newer than the backup of the state",
             "Deploy their stacks again, which then get this data.");
    add_note(p, &p->unknown, "Not restored, since no service in this state uses them",
             "'wherry backup get' downloads their files.");
    add_note(p, &p->newer, "These also have backups from after the chosen time",
             "'wherry volume restore VOLUME --at TIME' restores one.");
}

void refounding_plan_data(struct refounding *r)
{
    struct plan p = {.r = r,
                     .store = r->apply->store,
                     .state_ms = refounding_backup(r, OFFSITE_STATE, "")->snapshot.snapshot_ms};
    offsite_items_list(p.store, &p.items, &p.items_n);
    store_list(p.store, TABLE_SERVICE, BY_NONE, 0, &p.services, &p.services_n);
    plan_images(&p, false);
    plan_volumes(&p);
    plan_slots(&p);
    plan_paths(&p);
    plan_images(&p, true); /* last, since no task waits for them */
    write_notes(&p);
    record_free_list(&service_type, p.services, p.services_n);
    record_free_list(&offsite_item_type, p.items, p.items_n);
}
