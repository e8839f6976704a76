/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Acknowledged rows stay, have one writer, and are never deleted unasked. A row is
 * "STACK.SERVICE SLOT NUMBER". If a permit lets a program find other rows than it had, those are
 * the ones that it must have from then on, and the former ones must be kept as old data.
 */
#include "tests/sim/system/data.h"

#include "base/fs/file.h"
#include "runtime/container/container.h"
#include "tests/sim/system/census.h"
#include "tests/sim/system/outage.h"
#include "tests/sim/system/releases.h"

#include <ftw.h>

enum {
    SLOTS = 8,
    DEPTH_MAX = 8,
    OLD_MAX = 64,
    ROW_SIZE = 80,
    SET_WORDS = 128,
};

/* A set of row numbers. Those that are too high for it are not followed. */
struct row_set {
    uint64_t words[SET_WORDS];
};

static const struct row_set no_rows;

/* The data of a service, or of one of its replicas. */
static struct followed_data {
    char name[64];    /* what its rows begin with; "": it has had no program yet */
    char source[160]; /* of its mount at the last start */
    struct permit_object object;
    int64_t next_row;
    struct row_set rows;          /* that it must have */
    struct row_set floor;         /* that it must have despite its permits */
    struct row_set saved[MEDIA];  /* that each kind of copy has for sure */
    struct row_set saving[MEDIA]; /* that it had when such a copy was begun */
    int64_t tree_row;             /* with which its tree was written; 0: it may have any */
    int64_t edited_release;       /* the last whose program has edited its notes */
    int version;                  /* counts how often it has lost rows */
    int machine;                  /* of the last write, or start with all rows */
    int lost_disks;               /* since its last write */
    enum storage_kind kind;
    bool mirrored;
    bool awaits_dump;     /* it has less than its floor until a dump is loaded */
    bool has_failed_over; /* and nobody has dealt with that yet */
} entries[STACKS * SERVICES * SLOTS];

/* The version of the data that each container has. */
static struct {
    char id[33];
    int version;
} seen[BOXES];

/* The last rows of data that a program has gone on without. */
static struct old_data {
    char row[ROW_SIZE];
    const struct followed_data *of;
    int machine; /* ANY: it had two copies */
} old[OLD_MAX];
static size_t old_n;

/* Returns the highest number that @a has and @b lacks, or -1. */
static int64_t last_missing(const struct row_set *a, const struct row_set *b)
{
    for (int64_t i = SET_WORDS; i-- > 0;)
        if (a->words[i] & ~b->words[i])
            return 64 * i + 63 - __builtin_clzll(a->words[i] & ~b->words[i]);
    return -1;
}

static void add_row(struct row_set *set, int64_t number)
{
    if (number / 64 < SET_WORDS)
        set->words[number / 64] |= UINT64_C(1) << number % 64;
}

static void intersect(struct row_set *set, const struct row_set *with)
{
    for (int i = 0; i < SET_WORDS; i++)
        set->words[i] &= with->words[i];
}

/* The next one after @d that has had a program, or NULL. */
static struct followed_data *next_entry(struct followed_data *d)
{
    for (d = d ? d + 1 : entries; d < entries + ARRAY_SIZE(entries); d++)
        if (*d->name)
            return d;
    return NULL;
}

static struct followed_data *entry_at(int stack, int role, int slot)
{
    struct followed_data *d = &entries[(stack * SERVICES + role) * SLOTS + slot];
    d->object = (struct permit_object){stack, role, slot, ANY};
    return d;
}

static struct followed_data *entry_of(const struct box *b)
{
    int stack, role;
    enum storage_kind kind = NAMED;
    while (!str_equal(b->mount.target, storage_targets[kind]))
        kind++;
    const int slot = storage_is_per_slot(kind) ? (int)(b->slot % SLOTS) : 0;
    check(service_parse(b->does.service, &stack, &role));
    struct followed_data *d = entry_at(stack, data_role(role), slot);
    if (!*d->name) {
        d->kind = kind;
        snprintf(d->name, sizeof(d->name), "%s %d ", role_title(stack, d->object.role), slot);
    }
    return d;
}

/* The next running container after @after that uses @d, or NULL. */
static const struct box *next_user(const struct followed_data *d, const struct box *after)
{
    for (const struct box *b = after ? after + 1 : world->boxes; b < world->boxes + world->boxes_n;
         b++)
        if (*b->id && b->status == CONTAINER_RUNNING && *b->mount.source && !b->fresh &&
            entry_of(b) == d)
            return b;
    return NULL;
}

static void format_row(const struct followed_data *d, int64_t number, char out[ROW_SIZE])
{
    snprintf(out, ROW_SIZE, "%.50s%lld\n", d->name, (long long)number);
}

static void report(const char *what, const struct followed_data *d, const char *text)
{
    cleanup_free char *kind = str_printf("%s-%s", what, storage_targets[d->kind] + 1);
    violation(kind, "%s%s", d->name, text);
}

/* --- what programs do ------------------------------------------------------------------------- */

static struct row_set parse_rows(const struct followed_data *d, const char *rows)
{
    struct row_set set = {0};
    for (const char *row = rows, *end; (end = strchr(row, '\n')); row = end + 1)
        if (str_starts(row, d->name))
            add_row(&set, strtoll(row + strlen(d->name), NULL, 10));
        else if (strncmp(row, d->name, strcspn(row, ".") + 1) != 0)
            violation("stack-reads-another", "%sreads what %.*s wrote", d->name,
                      (int)strcspn(row, " "), row);
    return set;
}

static struct permit *permit_on(unsigned kinds, const struct followed_data *d, int machine)
{
    const struct permit_object o = d->object;
    return permit_find(kinds, ON_MACHINE(o.stack, o.role, machine))
               ?: o.role == DB ? permit_find(kinds, ON_MACHINE(o.stack, HEIR, machine))
                               : NULL;
}

static bool has_dumps(const struct followed_data *d)
{
    return releases_any(d->object.stack, d->object.role)->features & FEATURE(DUMPS) ||
           (d->object.role == DB && releases_any(d->object.stack, HEIR)->features & FEATURE(DUMPS));
}

static bool may_be_gone(const struct followed_data *d)
{
    return permit_find(PERMIT(DELETED) | PERMIT(LOST_DISK), d->object);
}

/* @d has the rows @found from now on, and lacks the row @missing among others. */
static void go_on_with(struct followed_data *d, const struct row_set *found, int64_t missing)
{
    if (!may_be_gone(d) && !d->awaits_dump && old_n < OLD_MAX) {
        old[old_n] = (struct old_data){.of = d, .machine = d->mirrored ? ANY : d->machine};
        format_row(d, missing, old[old_n++].row);
    }
    /* A later backup may be of these rows. */
    intersect(&d->saved[IN_BACKUP], found);
    for (int medium = 0; medium < MEDIA; medium++)
        intersect(&d->saving[medium], found);
    d->version++;
    d->tree_row = 0;
    d->mirrored = false;
}

static void judge_loss(struct followed_data *d, const struct row_set *found, bool is_failover)
{
    const bool is_short = last_missing(&d->floor, found) >= 0;

    const bool is_asked = permit_find(PERMITS_TO_LOSE, d->object);
    /* A second failover may go back to the first node. */
    d->saved[IN_OLD_DATA] = !is_asked && d->version == 1 ? d->rows : no_rows;
    d->has_failed_over = !is_asked && d->version == 1;
    if (is_failover)
        d->floor = no_rows;
    d->awaits_dump = has_dumps(d) && !is_failover;
    if (!d->awaits_dump && last_missing(&d->floor, &no_rows) >= 0 &&
        violates(CHECK_ROWS_RESTORED, !is_short, NULL))
        report("loses-writes-restored", d, "lacks rows that were saved");
}

/* A lost node may restart a task that has been replaced, on the data that it has left. */
static bool is_replaced(const struct followed_data *d, const struct box *b)
{
    return str_equal(seen[b - world->boxes].id, b->id) &&
           seen[b - world->boxes].version != d->version && b->machine != d->machine &&
           (d->kind == ANONYMOUS ? permit_on(PERMIT(FAILOVER), d, b->machine)
                                 : permit_on(PERMIT(CUT_OFF), d, b->machine));
}

void data_on_read(const struct box *b, const char *rows, bool at_start)
{
    struct followed_data *d = entry_of(b);
    if (is_replaced(d, b))
        return;
    const struct row_set found = parse_rows(d, rows);
    const int64_t missing = last_missing(&d->rows, &found);
    const struct permit *failover =
        d->kind == ANONYMOUS && at_start ? permit_on(PERMIT(FAILOVER), d, d->machine) : NULL;
    const struct permit *permit = failover ?: permit_find(PERMITS_TO_LOSE, d->object);
    if (d->next_row > 0 && violates(CHECK_ROWS_FOUND, missing < 0, permit))
        report("loses-writes", d, *rows ? "lacks acknowledged rows" : "starts empty");
    if (missing >= 0 && permit) {
        /* Clients are kept out while a dump is loaded, but these programs write without any. */
        d->awaits_dump |= has_dumps(d) && !at_start;
        go_on_with(d, &found, missing);
        judge_loss(d, &found, failover);
    }
    d->rows = found;
    d->machine = b->machine;
    str_fill(d->source, sizeof(d->source), b->mount.source);
    str_fill(seen[b - world->boxes].id, sizeof(seen[0].id), b->id);
    seen[b - world->boxes].version = d->version;
}

void data_on_read_tree(const struct box *b, int64_t number)
{
    const struct followed_data *d = entry_of(b);
    if (d->tree_row > 0 && d->kind != SHARED && !is_replaced(d, b) &&
        !permit_find(PERMITS_TO_LOSE, d->object) &&
        violates(CHECK_TREE_FOUND, number == d->tree_row, NULL))
        report("loses-writes-tree", d, "has all rows, but not the files written with the last");
}

const char *data_next_row(const struct box *b)
{
    static char row[ROW_SIZE];
    format_row(entry_of(b), entry_of(b)->next_row, row);
    return row;
}

static bool are_replicas(const struct box *a, const struct box *b)
{
    return a->machine == b->machine && a->slot != b->slot &&
           str_equal(a->does.service, b->does.service) && a->does.is_renamed == b->does.is_renamed;
}

static void judge_writers(const struct followed_data *d, const struct box *b)
{
    const struct box *other = NULL;
    while ((other = next_user(d, other))) {
        const struct copy *copy = mirror_below(other);
        if (other != b && other->serves && !other->was_copied && !are_replicas(other, b) &&
            (!copy || mirror_takes_writes(copy)))
            break;
    }
    const bool is_near = other && other->machine == b->machine;
    const struct permit *permit = NULL;
    if (!is_near)
        permit = permit_on(PERMIT(CUT_OFF), d, b->machine)
                     ?: permit_on(PERMIT(CUT_OFF), d, other ? other->machine : ANY);
    if (!violates(CHECK_ONE_WRITER, !other, permit))
        return;
    report(is_near ? "two-writers-one-node" : "two-writers", d, "has two writers at once");
}

void data_on_write(const struct box *b, bool mirrored)
{
    struct followed_data *d = entry_of(b);
    const int64_t row = d->next_row++;
    judge_writers(d, b);
    if (is_replaced(d, b))
        return;
    add_row(&d->rows, row);
    d->machine = b->machine;
    d->mirrored = mirrored;
    d->tree_row = mirror_below(b) || permit_find(PERMITS_TO_LOSE, d->object) ? 0 : row;
    d->lost_disks = 0;
}

/* --- what people do --------------------------------------------------------------------------- */

static void permit_loss(struct followed_data *d, enum permit_kind kind, const struct row_set *floor,
                        const struct step *step)
{
    if (!permit_find(PERMITS_TO_LOSE, d->object))
        d->floor = *floor;
    intersect(&d->floor, floor);
    permit_grant(kind, d->object, step);
    d->has_failed_over = false;
    d->tree_row = 0;
    if (kind != PERMIT_RESTORED)
        d->saved[IN_OLD_DATA] = no_rows;
}

/* Either of @of and @machine may leave the choice open. */
static void forget_old_data(const struct followed_data *of, int machine)
{
    for (size_t i = old_n; i-- > 0;)
        if ((!of || old[i].of == of) &&
            (machine == ANY || old[i].machine == ANY || old[i].machine == machine))
            old[i] = old[--old_n];
}

static bool may_be_unused(const struct followed_data *d)
{
    const struct permit_object o = d->object;
    const struct service_info *s = census_service(o.stack, o.role);
    return !s || !guarantees_know_service(o.stack, o.role) || o.slot > s->replicas ||
           !releases_service(o.stack, o.role, census_release(o.stack, o.role))->storage;
}

static void on_deletion(struct followed_data *d, const struct step *step)
{
    const bool is_pruned = !step_names_service(step);
    if (d->kind == HOST_PATH || d->kind == SHARED ||
        (is_pruned && d->has_failed_over && !may_be_unused(d)))
        return;
    forget_old_data(d, is_pruned ? step->about.node : ANY);
    d->saved[IN_OLD_DATA] = no_rows;
    if (may_be_unused(d) || (!is_pruned && !next_user(d, NULL)))
        permit_loss(d, PERMIT_DELETED, &no_rows, step);
}

static void begin_saving(struct followed_data *d, enum medium medium)
{
    d->saving[medium] = d->kind == HOST_PATH ? no_rows : d->rows;
    if (permit_find(PERMITS_TO_LOSE, d->object))
        intersect(&d->saving[medium], &d->floor);
    intersect(&d->saved[medium], &d->saving[medium]);
}

static bool is_concerned(const struct step *step, struct permit_object o)
{
    return step_concerns(step, o.stack, o.role) ||
           (o.role == DB && step_concerns(step, o.stack, HEIR));
}

static void on_data_step(const struct step *step)
{
    const struct action *action = step->action;
    const bool renews = action->effects & GIVES_UP && action->effects & DEPLOYS;
    FOR_EACH_SERVICE (stack, role)
        for (int slot = 0; slot <= REPLICAS_MAX; slot++) {
            struct followed_data *d = entry_at(stack, role, slot);
            const enum storage_kind kind = releases_any(stack, role)->storage;
            if (!is_concerned(step, d->object) || (renews ? kind != ANONYMOUS && kind != PINNED
                                                          : !*d->name && !step_names_service(step)))
                continue;
            if (action->effects & SAVES)
                begin_saving(d, action->medium);
            if (action->effects & DELETES)
                on_deletion(d, step);
            else if (action->effects & GIVES_UP)
                permit_loss(d, PERMIT_GIVEN_UP, &no_rows, step);
            if (action->effects & GIVES_UP && outage_is_on(d->machine))
                permit_grant(PERMIT_CUT_OFF, ON_MACHINE(stack, role, d->machine), step);
            if (action->effects & RESTORES)
                permit_loss(d, PERMIT_RESTORED, &d->saved[action->medium], step);
        }
}

static void on_data_command(const struct user_command *c, enum result result)
{
    const struct action *action = c->step->action;
    for (struct followed_data *d = NULL; (d = next_entry(d));)
        if (action->effects & SAVES && result == SUCCEEDED && c->step->waits &&
            is_concerned(c->step, d->object) && next_user(d, NULL))
            d->saved[action->medium] = d->saving[action->medium];
}

void data_on_backup_begun(void)
{
    for (struct followed_data *d = NULL; (d = next_entry(d));)
        begin_saving(d, IN_BACKUP);
}

void data_on_backup_done(void)
{
    for (struct followed_data *d = NULL; (d = next_entry(d));)
        d->saved[IN_BACKUP] = d->saving[IN_BACKUP];
}

void data_give_up_all(void)
{
    for (struct followed_data *d = NULL; (d = next_entry(d));)
        permit_loss(d, PERMIT_DELETED, &no_rows, NULL);
}

void data_permit_failovers(void)
{
    FOR_EACH_SERVICE (stack, role) {
        permit_grant(PERMIT_FAILOVER, OF_SERVICE(stack, role), NULL);
        permit_grant(PERMIT_CUT_OFF, OF_SERVICE(stack, role), NULL);
    }
}

/* --- lost disks ------------------------------------------------------------------------------- */

/* True if the other copy of @d was lost or damaged before, and no new one has been made. */
static bool loses_both_copies(struct followed_data *d, int machine)
{
    const char *volume = strrchr(d->source, '/') + 1;
    bool is_left = false, is_damaged = false;
    for (const struct copy *c = world->copies; c < world->copies + COPIES; c++) {
        if (c->machine == machine || !str_equal(c->drbd.volume, volume))
            continue;
        is_left |= !c->device.unmountable;
        is_damaged |= c->device.unmountable;
    }
    return (++d->lost_disks > 1 || is_damaged) && !is_left;
}

/* Data that no program uses may have been moved since its last write. */
static int home_of(const struct followed_data *d)
{
    const struct volume_info *volume = census_volume(d->object.stack, d->object.role);
    return volume ? census_machine(volume->node) : d->machine;
}

void data_on_lost_disk(int machine)
{
    forget_old_data(NULL, machine);
    for (struct followed_data *d = NULL; (d = next_entry(d));) {
        const bool is_there = d->machine == machine || home_of(d) == machine;
        d->saved[IN_OLD_DATA] = d->saved[IN_SNAPSHOT] = no_rows;
        d->has_failed_over = false;
        if (d->mirrored ? loses_both_copies(d, machine) : is_there && d->kind != SHARED)
            permit_loss(d, PERMIT_LOST_DISK, &no_rows, NULL);
    }
}

void data_on_lost_state(void)
{
    for (struct followed_data *d = NULL; (d = next_entry(d));)
        if (has_dumps(d))
            permit_loss(d, PERMIT_RESTORED, &d->rows, NULL);
}

void data_on_lost_cluster(void)
{
    old_n = 0;
    for (struct followed_data *d = NULL; (d = next_entry(d));)
        if (d->kind != SHARED)
            permit_loss(d, PERMIT_LOST_DISK, &d->saved[IN_BACKUP], NULL);
}

/* --- at rest ---------------------------------------------------------------------------------- */

static struct buf all_rows; /* of all disks */

static int read_rows(const char *path, const struct stat *st, int type, struct FTW *at)
{
    (void)st;
    if (type == FTW_F && str_starts(path + at->base, "rows"))
        file_read(path, ROWS_MAX, &all_rows, NULL);
    return 0;
}

bool data_is_on_a_disk(const char *row)
{
    static const char *const places[] = {DATA_DIR, "/srv", "/root"};
    static int64_t read_ms;
    if (read_ms != world->now_ms) {
        read_ms = world->now_ms;
        buf_reset(&all_rows);
        buf_putc(&all_rows, '\n');
        for (int i = 0; i < NODES * (int)ARRAY_SIZE(places); i++) {
            cleanup_free char *place = machine_path(i % NODES, places[i / NODES]);
            nftw(place, read_rows, DEPTH_MAX, FTW_PHYS);
        }
        FOR_EACH_SERVICE (stack, role) {
            cleanup_free char *share =
                str_printf(ROOTS "/server/%s-%s/rows", stack_names[stack], service_names[role]);
            file_read(share, ROWS_MAX, &all_rows, NULL);
        }
    }
    return memmem(all_rows.data, all_rows.len, row, strlen(row));
}

bool data_is_in_use(struct permit_object object)
{
    const struct followed_data *d = entry_at(object.stack, object.role, object.slot);
    for (const struct box *b = NULL; (b = next_user(d, b));)
        if (b->serves)
            return true;
    return !*d->name;
}

bool data_has_failed_over(int stack, int role)
{
    for (int slot = 0; slot < SLOTS; slot++)
        if (entry_at(stack, role, slot)->has_failed_over)
            return true;
    return false;
}

/* A deploy that brings other notes must keep the program's. */
static void edit_notes(struct followed_data *d)
{
    const struct box *b = next_user(d, NULL);
    if (!b || !b->serves || b->paused || b->does.release == d->edited_release || old_n == OLD_MAX ||
        !guarantees_know_service(d->object.stack, d->object.role) ||
        world->machines[b->machine].disk_full || permit_find(PERMITS_TO_LOSE, d->object))
        return;
    d->edited_release = b->does.release;
    old[old_n] = (struct old_data){.of = d, .machine = ANY};
    snprintf(old[old_n].row, ROW_SIZE, "note of %s at %lld\n", b->id, (long long)world->now_ms);
    old_n += program_edit_notes(b, old[old_n].row);
}

static void on_data_census(void)
{
    for (struct followed_data *d = NULL; (d = next_entry(d));) {
        if (d->kind == PROJECT)
            edit_notes(d);
        if (!d->awaits_dump || permit_find(PERMITS_TO_LOSE, d->object))
            continue;
        d->awaits_dump = false;
        if (violates(CHECK_ROWS_RESTORED, last_missing(&d->floor, &d->rows) < 0, NULL))
            report("loses-writes-restored", d, "lacks the rows of its dump");
    }
}

static void judge_kept_data(void)
{
    char row[ROW_SIZE];
    for (size_t i = 0; i < old_n; i++)
        if (violates(CHECK_COPY_KEPT, data_is_on_a_disk(old[i].row), NULL))
            report("deletes-old-data", old[i].of, "had data that is on no disk any more");
    for (struct followed_data *d = NULL; (d = next_entry(d));) {
        const struct permit_object o = d->object;
        const int64_t last = last_missing(&d->rows, &no_rows);
        format_row(d, last, row);
        if (last >= 0 && !data_is_in_use(o) && !d->awaits_dump &&
            violates(CHECK_COPY_KEPT, data_is_on_a_disk(row),
                     permit_find(PERMIT(DELETED) | PERMIT(LOST_DISK), o)))
            report("deletes-last-copy", d, "had data that is on no disk any more");
        if (d->has_failed_over && data_is_in_use(o) &&
            violates(CHECK_LOSS_REPORTED,
                     census_has_problem(o.stack, o.role, "started_without_data"), NULL))
            violation("hides-loss", "%sruns without its data, and 'wherry status' does not say so",
                      d->name);
    }
}

const struct watcher data_watcher = {.on_step = on_data_step,
                                     .on_command = on_data_command,
                                     .on_census = on_data_census,
                                     .at_rest = judge_kept_data};
