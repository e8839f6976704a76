/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/refound/surviving_data.h"

#include "base/base.h"
#include "store/apply/refound/refounding.h"
#include "store/apply/storage/apply_replication.h"
#include "store/apply/storage/storage_marks.h"
#include "store/level.h"
#include "store/offsite/data_operation.h"
#include "store/offsite/restored_cluster.h"
#include "store/replication/replication.h"
#include "store/replication/replication_check.h"

#include <sys/param.h>

enum {
    REPORTS_MAX = 10000,
    DIRECTORY_STAYS_LEVEL = 12,
};

struct candidate {
    const struct found_data *data;
    const struct node *node;
    int64_t disk_ms; /* the last change of any volume on that node */
};

struct choice {
    const struct candidate *best;
    bool is_expected;
    int64_t rank_ms;
    bool needs_backup; /* only its place is used, and the backup is restored there */
};

struct decision {
    struct apply *apply;
    struct store *store;
    struct disk_survey *survey;
    int64_t state_ms; /* when the state was backed up */
    struct candidate *found;
    size_t found_n;
    struct service *services;
    size_t services_n;
    struct name_list settled; /* the names about which the restore's notes are wrong now */
    struct name_list used, undecided, in_place;
};

/* --- the rule --------------------------------------------------------------------------------- */

static bool find_restore(const struct decision *d, enum found_kind kind, const char *item,
                         struct data_operation *ret)
{
    cleanup_free char *name =
        data_operation_name(kind == FOUND_FILE ? OFFSITE_FILE : OFFSITE_VOLUME, item);
    return store_find(d->store, TABLE_OFFSITE_RESTORE, name, ret) == 0;
}

static bool has_missed(const struct candidate *c, const struct data_operation *row)
{
    return c->data->confirmed_ms != 0 && c->data->confirmed_ms < row->snapshot_ms;
}

/* A copy that has diverged counts too, because it is where the user's choice takes effect. */
static bool beats_backup(const struct decision *d, const struct candidate *c, const char *item,
                         bool is_expected)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    if (!find_restore(d, c->data->kind, item, &row))
        return is_expected || c->data->changed_ms >= d->state_ms;
    const bool trusts_disk = is_expected && c->data->kind == FOUND_VOLUME && !has_missed(c, &row);
    return d->survey->wanted && row.phase == RESTORE_HELD &&
           (trusts_disk ? c->disk_ms : c->data->changed_ms) >= row.snapshot_ms;
}

static void consider(const struct decision *d, struct choice *choice, const struct candidate *c,
                     const char *item, bool is_expected)
{
    const int64_t rank_ms = MAX(c->data->changed_ms, is_expected ? d->state_ms : 0);
    if ((!choice->best || rank_ms + is_expected > choice->rank_ms) &&
        beats_backup(d, c, item, is_expected))
        *choice = (struct choice){.best = c, .is_expected = is_expected, .rank_ms = rank_ms};
}

/* Returns false if a user has to choose between @c and the backup. */
static bool use(struct decision *d, const struct candidate *c, const char *item)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    const bool is_held = find_restore(d, c->data->kind, item, &row) && row.phase == RESTORE_HELD;
    name_list_add(&d->settled, item);
    row.diverged = is_held && has_missed(c, &row);
    if (row.diverged) {
        apply_event(d->apply, "volume", item, "has other changes on %s than in its backup",
                    c->node->name);
    } else {
        name_list_add(c->data->kind == FOUND_COPY ? &d->undecided : &d->used, item);
        apply_event(d->apply, "volume", item, "keeps the data that %s still had", c->node->name);
    }
    if (!is_held)
        return true;
    row.fresh |= row.diverged;
    row.phase = row.diverged ? RESTORE_HELD : RESTORE_DONE;
    row.survived = !row.diverged;
    row.node_id = c->node->id;
    row.updated_ms = d->apply->now_ms;
    apply_put(d->apply, TABLE_OFFSITE_RESTORE, &row);
    return !row.diverged;
}

/* --- named volumes ---------------------------------------------------------------------------- */

static bool has_global_user(const struct decision *d, struct volume *volume)
{
    const struct data_operation row = {.kind = OFFSITE_VOLUME, .destination = volume->name};
    for (const struct service *s = d->services; s && s < d->services + d->services_n; s++)
        if (mode_is_global(s->spec.mode) &&
            data_operation_is_mounted(&row, s->stack, s->name, 0, &s->spec))
            return true;
    return false;
}

/* The state may have missed a failover, so a user chooses the copy. */
static bool leave_undecided(const struct decision *d, struct volume *volume)
{
    const int64_t minor = replication_free_minor(d->store);
    if (minor < 0 || volume_is_replicated(volume))
        return false;
    volume->copies = REPLICATION_COPIES;
    replication_begin(volume, minor, d->apply->now_ms);
    replication_distrust(volume);
    return true;
}

static void settle_volume(struct decision *d, struct volume *volume, const struct volume *former,
                          const struct choice *choice)
{
    const struct candidate *c = choice->best;
    struct err ignored;
    storage_marks_leave_home(d->apply, volume);
    free(steal(&volume->home_name));
    volume->home_node_id = c->node->id;
    volume->copies = former->copies;
    if (c->data->kind == FOUND_COPY && !leave_undecided(d, volume))
        return;
    if (c->data->kind == FOUND_DIRECTORY) {
        free(volume->folder);
        volume->folder = str_copy(former->folder);
    }
    if (choice->needs_backup) {
        apply_put(d->apply, TABLE_VOLUME, volume);
        name_list_add(&d->settled, volume->name);
        name_list_add(&d->in_place, volume->name);
        return;
    }
    if (choice->is_expected && volume->files_ms == 0)
        volume->files_ms = former->files_ms;
    apply_put(d->apply, TABLE_VOLUME, volume);
    if (use(d, c, volume->name))
        apply_replication_resume(d->apply, volume->name, &ignored);
}

static bool awaits_backup(const struct decision *d, const struct volume *volume)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    return find_restore(d, FOUND_VOLUME, volume->name, &row) && row.phase == RESTORE_HELD;
}

static void decide_volume(struct decision *d, struct volume *volume, const struct volume *former)
{
    const bool is_global = has_global_user(d, volume);
    struct choice directory = {0}, copy = {0}, place = {.needs_backup = true};
    for (struct candidate *c = d->found; c && c < d->found + d->found_n; c++) {
        if (c->data->kind == FOUND_FILE || !str_equal(c->data->name, volume->name))
            continue;
        cleanup_free char *own = joined(volume->name, '@', c->node->name);
        cleanup_of(data_operation) struct data_operation row = {0};
        const bool is_home = str_equal(c->node->name, former->home_name);
        if (is_home && c->data->kind == FOUND_DIRECTORY && *str_or_empty(former->folder))
            place.best = c;
        if (c->data->kind == FOUND_COPY)
            consider(d, &copy, c, volume->name, volume_is_replicated(former));
        else if (is_home || !(is_global || find_restore(d, FOUND_VOLUME, own, &row)))
            consider(d, &directory, c, volume->name, is_home && replication_uses_directory(former));
        else if (beats_backup(d, c, own, true))
            use(d, c, own);
    }
    if (copy.best || directory.best)
        settle_volume(d, volume, former, copy.best ? &copy : &directory);
    else if (place.best && store_level(d->store) >= DIRECTORY_STAYS_LEVEL &&
             awaits_backup(d, volume))
        settle_volume(d, volume, former, &place);
}

static void decide_volumes(struct decision *d)
{
    struct volume *volumes;
    size_t n;
    store_list(d->store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (struct volume *volume = volumes; n > 0 && volume < volumes + n; volume++) {
        struct volume former = {0}; /* borrows */
        for (size_t i = 0; i < d->survey->volumes_n; i++)
            if (d->survey->volumes[i].id == volume->id)
                former = d->survey->volumes[i];
        if (!volume_is_anywhere(volume))
            decide_volume(d, volume, &former);
    }
    record_free_list(&volume_type, volumes, n);
}

/* The volume of a stack that is newer than the state gets a row, which a deploy takes over. */
static void add_newer_volume(struct decision *d, const struct found_data *data)
{
    cleanup_of(volume) struct volume volume = {0};
    struct err ignored;
    if (data->kind == FOUND_FILE || data->changed_ms < d->state_ms || !strchr(data->name, '_') ||
        volume_name_check(data->name, &ignored) < 0 ||
        store_find(d->store, TABLE_VOLUME, data->name, &volume) == 0)
        return;
    volume.id = volume.stack_id = apply_next_id(d->apply);
    volume.name = str_copy(data->name);
    apply_put(d->apply, TABLE_VOLUME, &volume);
}

/* --- slot volumes ----------------------------------------------------------------------------- */

/* Returns the generation in which @c is the slot volume @base, or -1. */
static int64_t generation_of(const struct candidate *c, const char *base)
{
    if (c->data->kind != FOUND_VOLUME || !str_starts(c->data->name, base))
        return -1;
    char *rest = c->data->name + strlen(base);
    const int64_t generation = *rest == '.' ? strtoll(rest + 1, &rest, 10) : 0;
    return *rest ? -1 : generation;
}

static char *base_of(const struct slot_data *slot, const char *target)
{
    return slot_volume_name(slot->stack, slot->service, slot->slot, 0, target);
}

static char *item_of(const struct slot_data *slot, const char *target)
{
    cleanup_free char *base = base_of(slot, target);
    return slot->slot == 0 ? joined(base, '@', slot->current.node) : steal(&base);
}

static bool is_slot_of(const struct slot_data *slot, const struct service *s)
{
    return str_equal(slot->stack, s->stack) && str_equal(slot->service, s->name);
}

/* If @c is the volume of @s at @target, make sure that the old state's slots have that. */
static void add_newer_target(struct decision *d, const struct candidate *c, const struct service *s,
                             const char *target)
{
    const int64_t number = slot_volume_slot(c->data->name, s->stack, s->name);
    cleanup_free char *base = slot_volume_name(s->stack, s->name, number, 0, target);
    cleanup_free char *name = slot_data_name(s->stack, s->name, number, c->node->name);
    size_t i = 0;
    if (generation_of(c, base) < 0)
        return;
    while (i < d->survey->slots_n && !str_equal(d->survey->slots[i].name, name))
        i++;
    if (i == d->survey->slots_n)
        LIST_ADD(d->survey->slots) =
            (struct slot_data){.id = apply_next_id(d->apply),
                               .name = steal(&name),
                               .stack = str_copy(s->stack),
                               .service = str_copy(s->name),
                               .slot = number,
                               .current.node = str_copy(number == 0 ? c->node->name : "")};
    if (!slot_copy_has(&d->survey->slots[i].current, target))
        LIST_ADD(d->survey->slots[i].current.targets) = str_copy(target);
}

/* A slot may have had its first task after the state was saved. Its volume's name has only a hash
 * of the path, so the paths that are known of its service are tried. */
static void add_newer_slot(struct decision *d, const struct candidate *c, const struct service *s)
{
    for (size_t i = 0; i < s->spec.mounts_n; i++) {
        cleanup_free char *target = host_path_clean(s->spec.mounts[i].target);
        add_newer_target(d, c, s, target);
    }
    for (size_t i = 0; i < s->spec.stateful.volumes_n; i++)
        add_newer_target(d, c, s, s->spec.stateful.volumes[i]);
    for (size_t i = 0; i < d->survey->slots_n; i++)
        for (size_t k = 0; k < d->survey->slots[i].current.targets_n; k++)
            if (is_slot_of(&d->survey->slots[i], s))
                add_newer_target(d, c, s, d->survey->slots[i].current.targets[k]);
}

/* The volumes of a slot belong together, so all of that generation are used. */
static void settle_slot(struct decision *d, const struct slot_data *former, const struct node *node,
                        int64_t generation)
{
    cleanup_of(slot_copy) struct slot_copy found = {
        .node = str_copy(node->name), .node_joined_ms = node->joined_ms, .generation = generation};
    for (size_t i = 0; i < former->current.targets_n; i++) {
        const char *target = former->current.targets[i];
        cleanup_free char *base = base_of(former, target);
        cleanup_free char *item = item_of(former, target);
        for (struct candidate *c = d->found; c && c < d->found + d->found_n; c++) {
            if (c->node != node || generation_of(c, base) != generation ||
                slot_copy_has(&found, target))
                continue;
            LIST_ADD(found.targets) = str_copy(target);
            use(d, c, item);
        }
    }
    struct slot_data row = *former; /* borrows */
    row.current = found;
    if (generation != former->current.generation)
        row.renew_revision = 0; /* that has happened since */
    apply_put(d->apply, TABLE_SLOT_DATA, &row);
    name_list_add(&d->settled, row.name);
}

static void decide_slot(struct decision *d, const struct slot_data *former)
{
    struct choice choice = {0};
    int64_t chosen = 0;
    for (size_t i = 0; i < former->current.targets_n; i++) {
        cleanup_free char *base = base_of(former, former->current.targets[i]);
        cleanup_free char *item = item_of(former, former->current.targets[i]);
        for (struct candidate *c = d->found; c && c < d->found + d->found_n; c++) {
            const int64_t generation = generation_of(c, base);
            if (generation < 0 ||
                (former->slot == 0 && !str_equal(former->current.node, c->node->name)))
                continue;
            consider(d, &choice, c, item,
                     slot_copy_is(&former->current, c->node->name, generation));
            chosen = choice.best == c ? generation : chosen;
        }
    }
    if (choice.best)
        settle_slot(d, former, choice.best->node, chosen);
}

static bool is_backed_up(const struct decision *d, const struct slot_data *slot)
{
    for (size_t i = 0; i < slot->current.targets_n; i++) {
        cleanup_of(data_operation) struct data_operation row = {0};
        cleanup_free char *item = item_of(slot, slot->current.targets[i]);
        if (!find_restore(d, FOUND_VOLUME, item, &row))
            return false;
    }
    return true;
}

/* @s was stopped because its slot volumes have no backup. */
static void start_if_complete(struct decision *d, struct service *s)
{
    cleanup_free char *title = service_title(s);
    bool has_survivor = false;
    for (size_t i = 0; i < d->survey->slots_n; i++) {
        const struct slot_data *slot = &d->survey->slots[i];
        if (!is_slot_of(slot, s) || slot->slot > s->spec.replicas)
            continue;
        if (name_list_has(&d->settled, slot->name))
            has_survivor = true;
        else if (!is_backed_up(d, slot))
            return;
    }
    if (!has_survivor)
        return;
    s->stopped = false;
    s->stop_cause = STOP_MANUAL;
    apply_put(d->apply, TABLE_SERVICE, s);
    name_list_add(&d->settled, title);
}

/* --- changed files ---------------------------------------------------------------------------- */

static void decide_file(struct decision *d, const struct service *s, const struct mount_spec *mount)
{
    cleanup_free char *name = written_file_name(s->stack, mount->source);
    cleanup_of(host_path) struct host_path row = {0};
    struct choice choice = {0};
    struct err ignored;
    store_find(d->store, TABLE_HOST_PATH, name, &row);
    for (struct candidate *c = d->found; c && c < d->found + d->found_n; c++) {
        if (c->data->kind == FOUND_FILE && str_equal(c->data->name, name) &&
            str_equal(c->data->digest, mount->digest))
            consider(d, &choice, c, name,
                     written_file_has_home(&row, mount->digest, c->node->name));
    }
    if (!choice.best)
        return;
    const struct change_file_written written = {choice.best->node->id, s->stack, mount->source,
                                                mount->digest};
    if (apply_file_written(d->apply, &written, &ignored) == 0)
        use(d, choice.best, name);
}

/* --- all of it -------------------------------------------------------------------------------- */

static void add_candidates(struct decision *d, const struct node *node)
{
    const size_t first = d->found_n;
    int64_t disk_ms = 0;
    for (size_t i = 0; i < d->survey->reports_n; i++) {
        const struct change_data_found *report = &d->survey->reports[i];
        for (size_t k = 0; k < report->found_n && report->node_id == node->id; k++) {
            LIST_ADD(d->found) = (struct candidate){.data = &report->found[k], .node = node};
            if (report->found[k].kind == FOUND_VOLUME)
                disk_ms = MAX(disk_ms, report->found[k].changed_ms);
        }
    }
    for (size_t i = first; i < d->found_n; i++)
        d->found[i].disk_ms = disk_ms;
}

static void decide_all(struct decision *d)
{
    for (struct candidate *c = d->found; c && c < d->found + d->found_n; c++) {
        add_newer_volume(d, c->data);
        for (const struct service *s = d->services; s && s < d->services + d->services_n; s++)
            if (c->data->changed_ms >= d->state_ms &&
                slot_volume_slot(c->data->name, s->stack, s->name) >= 0)
                add_newer_slot(d, c, s);
    }
    decide_volumes(d);
    for (size_t i = 0; i < d->survey->slots_n; i++)
        decide_slot(d, &d->survey->slots[i]);
    for (struct service *s = d->services; s && s < d->services + d->services_n; s++) {
        if (s->stop_cause == STOP_NO_BACKUP)
            start_if_complete(d, s);
        for (size_t i = 0; i < s->spec.mounts_n && !s->removed; i++)
            if (written_file_may_have_home(&s->spec, &s->spec.mounts[i]))
                decide_file(d, s, &s->spec.mounts[i]);
    }
}

static void rewrite_notes(struct decision *d, struct data_operation *state)
{
    struct refounding r = {0};
    cleanup_buf struct buf outdated = BUF_INIT;
    refounding_note_names(
        &r, &d->used, "The nodes still had this data, and no backup is newer, so it is used",
        "To go back to a backup, run 'wherry volume restore VOLUME --at latest'.");
    refounding_note_names(&r, &d->undecided,
                          "The nodes still have copies of these volumes, so tasks wait",
                          "Choose the newest copy with 'wherry volume promote VOLUME NODE'.");
    refounding_note_names(&r, &d->in_place, "These project directories are restored in place",
                          "Their present files become old data.");
    for (size_t i = 0; i < d->survey->notes_n; i++) {
        const struct names_note *note = &d->survey->notes[i];
        struct name_list left = {0};
        names_note_print(note, &outdated);
        for (size_t k = 0; k < note->names_n; k++)
            if (!name_list_has(&d->settled, note->names[k]))
                name_list_add(&left, note->names[k]);
        refounding_note_names(&r, &left, note->before, note->after);
    }
    const char *old = str_or_empty(state->note);
    buf_puts(&r.notes, old + MIN(outdated.len, strlen(old)));
    free(state->note);
    state->note = buf_take(&r.notes);
}

void surviving_data_decide(struct apply *apply)
{
    cleanup_of(data_operation) struct data_operation state = {0};
    if (restored_cluster_find(apply->store, &state) < 0 || !state.survey.begun)
        return;
    cleanup_free char *awaited = restored_cluster_awaited(apply->store, &state);
    if (awaited)
        return;
    struct decision d = {apply, apply->store, &state.survey, .state_ms = state.snapshot_ms};
    struct node *nodes;
    size_t n;
    store_list(d.store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    store_list(d.store, TABLE_SERVICE, BY_NONE, 0, &d.services, &d.services_n);
    for (size_t i = 0; i < n; i++)
        add_candidates(&d, &nodes[i]);
    decide_all(&d);
    rewrite_notes(&d, &state);
    name_list_release(&d.settled);
    free(d.found);
    record_free_list(&service_type, d.services, d.services_n);
    record_free_list(&node_type, nodes, n);
    record_release(&disk_survey_type, &state.survey);
    apply_put(apply, TABLE_OFFSITE_RESTORE, &state);
    apply_offsite_restore(apply, &(struct change_offsite_restore){.operation = RESTORE_OP_RELEASE},
                          &(struct err){0});
}

bool surviving_data_is_sought(const struct disk_survey *survey, int64_t level)
{
    for (size_t i = 0; i < survey->volumes_n && level >= DIRECTORY_STAYS_LEVEL; i++)
        if (*str_or_empty(survey->volumes[i].folder))
            return true;
    return survey->wanted;
}

bool surviving_data_ask(struct apply *apply)
{
    cleanup_of(data_operation) struct data_operation state = {0};
    if (restored_cluster_find(apply->store, &state) < 0 ||
        !surviving_data_is_sought(&state.survey, store_level(apply->store)))
        return false;
    state.survey.begun = true;
    apply_put(apply, TABLE_OFFSITE_RESTORE, &state);
    return true;
}

int apply_data_found(struct apply *apply, const struct change_data_found *change, struct err *err)
{
    cleanup_of(data_operation) struct data_operation state = {0};
    cleanup_of(node) struct node node = {0};
    if (apply_get(apply, TABLE_NODE, change->node_id, &node, err) < 0)
        return err->code;
    if (restored_cluster_find(apply->store, &state) < 0 || !restored_cluster_awaits(&state, &node))
        return err_set(err, ERR_CONFLICT,
                       "the list of volumes on node %s is ignored, because no cluster restore is "
                       "waiting for it",
                       node.name);
    if (state.survey.reports_n >= REPORTS_MAX)
        return err_set(
            err, ERR_TOOBIG,
            "cannot record which volumes the nodes still have: too many reports (limit %d)",
            REPORTS_MAX);
    for (size_t i = 0; i < change->found_n; i++)
        if (!*str_or_empty(change->found[i].name) || change->found[i].changed_ms == INT64_MAX)
            return err_set(err, ERR_INVALID,
                           "node %s sent an invalid list of the volumes that it still has",
                           node.name);
    record_copy(&change_data_found_type, change, &LIST_ADD(state.survey.reports));
    apply_put(apply, TABLE_OFFSITE_RESTORE, &state);
    surviving_data_decide(apply);
    return 0;
}
