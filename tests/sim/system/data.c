/* SPDX-License-Identifier: Apache-2.0 */
/* The guarantees about data. A row is "STACK.SERVICE SLOT NUMBER". */
#include "guarantees.h"

#include "base/fs/file.h"

#include <ftw.h>
#include <sys/param.h>

enum {
    SLOTS = 8,
    DEPTH_MAX = 8,
    ORPHANS_MAX = 64,
    ROW_SIZE = 80,
};

/* The data of a service, or of one of its replicas. Its rows are numbered without gaps. */
static struct dataset {
    char name[64]; /* what its rows begin with; "": it has had no program yet */
    char service[48];
    char source[160]; /* of its mount at the last start */
    int stack, role;
    const char *target;
    int64_t first_row, next_row;
    int64_t backed_up, backing_up; /* next_row when a backup began */
    int64_t needed;                /* rows from this one on may be gone; NEVER: none may */
    int machine;                   /* of the last write, or start with all rows */
    int lost_disks;                /* since its last write */
    bool mirrored;
    bool left_rows; /* a fault has made it start without its rows */
    bool promised;  /* a command has promised it old data */
} datasets[STACKS * SERVICES * SLOTS];

/* The last rows of data that a task had to start without. */
static struct orphan {
    char row[ROW_SIZE];
    const char *target;
    int machine;
} orphans[ORPHANS_MAX];
static size_t orphans_n;

/* The next one after @d that has had a program, or NULL. */
static struct dataset *next_dataset(struct dataset *d)
{
    for (d = d ? d + 1 : datasets; d < datasets + ARRAY_SIZE(datasets); d++)
        if (*d->name)
            return d;
    return NULL;
}

static enum storage_kind kind_of(const char *target)
{
    int kind = NAMED;
    while (!str_equal(target, storage_targets[kind]))
        kind++;
    return (enum storage_kind)kind;
}

static struct dataset *dataset_of(const struct box *b)
{
    int stack, service;
    const enum storage_kind kind = kind_of(b->mount.target);
    const int slot = storage_is_per_slot(kind) ? (int)(b->slot % SLOTS) : 0;
    check(service_parse(b->does.service, &stack, &service));
    struct dataset *d = &datasets[(stack * SERVICES + service) * SLOTS + slot];
    if (!*d->name) {
        *d = (struct dataset){
            .stack = stack, .role = service, .target = storage_targets[kind], .needed = NEVER};
        str_fill(d->service, sizeof(d->service), b->does.service);
        snprintf(d->name, sizeof(d->name), "%s %d ", b->does.service, slot);
    }
    return d;
}

/* The next running container after @after that uses @d, or NULL. */
static const struct box *next_user(const struct dataset *d, const struct box *after)
{
    while ((after = next_running(d->service, after)) &&
           (!*after->mount.source || dataset_of(after) != d))
        continue;
    return after;
}

static void write_row(const struct dataset *d, int64_t number, char out[ROW_SIZE])
{
    snprintf(out, ROW_SIZE, "%.50s%lld\n", d->name, (long long)number);
}

static void report(const char *what, const char *target, const char *who, const char *text)
{
    cleanup_free char *kind = str_printf("%s-%s", what, target + 1);
    violation(kind, "%s %s", who, text);
}

/* --- what programs do ------------------------------------------------------------------------- */

/* How many rows of @d below @end are in @rows. */
static int64_t count_rows(const struct dataset *d, const char *rows, int64_t end)
{
    const size_t len = strlen(d->name);
    int64_t n = 0;
    for (const char *row = rows; *row; row = strchr(row, '\n') + 1) {
        const int64_t number = strncmp(row, d->name, len) == 0 ? strtoll(row + len, NULL, 10) : -1;
        if (strncmp(row, d->name, strcspn(row, ".") + 1) != 0)
            violation("stack-reads-another", "%s reads what %.*s wrote", d->service,
                      (int)strcspn(row, " "), row);
        n += number >= d->first_row && number < end;
    }
    return n;
}

static bool lacks_rows(const struct dataset *d, const char *rows, int64_t end)
{
    return count_rows(d, rows, end) < MIN(end, d->next_row) - d->first_row;
}

static void begin_anew(struct dataset *d)
{
    d->first_row = d->next_row;
    d->promised = d->mirrored = false;
}

/* A deploy asks before it replaces a file that a program has changed, and users say --yes.
 * Until the old task stops, it appends its later rows to the new file, which now has @current. */
static bool was_set_aside(const struct dataset *d, const struct box *b, const char *current)
{
    cleanup_free char *directory = machine_path(b->machine, b->mount.source);
    for (int version = 1; guarantees_effects() & DEPLOYS; version++) {
        cleanup_free char *path = str_printf("%s/rows.kept-%d", directory, version);
        cleanup_buf struct buf rows = BUF_INIT;
        if (file_read(path, ROWS_MAX, &rows, NULL) < 0)
            break;
        const int64_t kept_end = d->first_row + count_rows(d, str_or_empty(rows.data), NEVER);
        const int64_t later = count_rows(d, current, NEVER) - count_rows(d, current, kept_end);
        if (!lacks_rows(d, str_or_empty(rows.data), kept_end) && kept_end + later >= d->next_row)
            return true;
    }
    return false;
}

void data_on_start(const struct box *b, const char *rows)
{
    struct dataset *d = dataset_of(b);
    str_fill(d->source, sizeof(d->source), b->mount.source);
    if (d->promised && d->left_rows && !*rows && !(guarantees_effects() & FAULT))
        report("recovers-nothing", d->target, d->service,
               "starts empty after 'volume old restore'");
    /* A node that is cut off may restart a task on its frozen copy, to which nothing is written. */
    const struct copy *copy = mirror_below(b);
    if (copy && copy->device.status.frozen)
        return;
    if (!lacks_rows(d, rows, NEVER)) {
        d->machine = b->machine; /* the data may have been moved */
        return;
    }
    /* An anonymous volume does not wait for a node that seems lost. */
    const bool failed_over = kind_of(d->target) == ANONYMOUS && guarantees_effects() & FAULT;
    if (lacks_rows(d, rows, d->needed) && !failed_over && !d->promised &&
        !was_set_aside(d, b, rows))
        report("loses-writes", d->target, d->service,
               *rows ? "lacks acknowledged rows" : "starts empty");
    else if (d->needed == NEVER && orphans_n < ORPHANS_MAX) {
        orphans[orphans_n] = (struct orphan){.target = d->target, .machine = d->machine};
        write_row(d, d->next_row - 1, orphans[orphans_n++].row);
    }
    d->left_rows = (guarantees_effects() & FAULT) != 0;
    begin_anew(d);
}

const char *data_next_row(const struct box *b)
{
    static char row[ROW_SIZE];
    write_row(dataset_of(b), dataset_of(b)->next_row, row);
    return row;
}

void data_on_write(const struct box *b, bool mirrored)
{
    struct dataset *d = dataset_of(b);
    const enum storage_kind kind = kind_of(d->target);
    /* A node that seems lost may still run its old task. */
    const bool excused = guarantees_effects() & FAULT && (kind == ANONYMOUS || kind == SHARED);
    for (const struct box *other = NULL; (other = next_user(d, other));) {
        const struct copy *copy = mirror_below(other);
        if (other->machine == b->machine && other->does.is_renamed != b->does.is_renamed)
            violation("two-writers-renamed", "%s writes under its old and its new name",
                      d->service);
        if (other->machine == b->machine || other->fresh || other->was_copied ||
            (copy && !mirror_takes_writes(copy)))
            continue;
        if (!excused && other->serves)
            report("two-writers", d->target, d->service, "writes on two nodes at once");
        if (kind != SHARED)
            d->needed = 0; /* each has only some of the rows */
    }
    d->machine = b->machine;
    d->mirrored = mirrored;
    d->lost_disks = 0;
    d->next_row++;
}

/* --- what people do, and what happens to them ------------------------------------------------- */

static void allow_loss(struct dataset *d, int64_t from_row)
{
    d->needed = MIN(d->needed, from_row);
}

static bool is_about(const struct dataset *d, const struct step *step)
{
    return d->stack == step->about.stack &&
           (strstr(step->action->text, "<stack>") || d->role == step->about.service);
}

void data_on_step(const struct step *step)
{
    const unsigned effects = step->action->group == DISASTERS ? 0 : step->action->effects;
    if (effects & BACKS_UP)
        data_on_backup_begun();
    if (effects & DELETES)
        orphans_n = 0;
    for (struct dataset *d = NULL; (d = next_dataset(d));) {
        if ((effects & DELETES && !next_running(d->service, NULL)) ||
            (effects & GIVES_UP && is_about(d, step)))
            allow_loss(d, 0);
        d->left_rows &= !(effects & (GIVES_UP | DELETES));
        if (effects & RESTORES && is_about(d, step))
            allow_loss(d, d->backed_up);
    }
}

void data_on_command(const struct step *step, int status)
{
    if (step->action->effects & BACKS_UP && status == 0 && step->waits)
        data_on_backup_done();
    if (step->action->effects & (DELETES | GIVES_UP))
        data_on_step(step);
    for (struct dataset *d = NULL; (d = next_dataset(d));)
        d->promised |= step->action->effects & RECOVERS && status == 0 && is_about(d, step);
}

void data_on_backup_begun(void)
{
    for (struct dataset *d = NULL; (d = next_dataset(d));)
        d->backing_up = d->needed == NEVER ? d->next_row : 0;
}

void data_on_backup_done(void)
{
    for (struct dataset *d = NULL; (d = next_dataset(d));)
        d->backed_up = kind_of(d->target) == HOST_PATH ? 0 : d->backing_up;
}

static bool is_on_server(const struct dataset *d)
{
    return kind_of(d->target) == SHARED;
}

/* True if the other copy of @d was lost or damaged before, and no new one has been made. */
static bool loses_both_copies(struct dataset *d, int machine)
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

void data_on_lost_disk(int machine)
{
    for (size_t i = orphans_n; i-- > 0;)
        if (orphans[i].machine == machine)
            orphans[i] = orphans[--orphans_n];
    for (struct dataset *d = NULL; (d = next_dataset(d));)
        if (d->mirrored ? loses_both_copies(d, machine) : d->machine == machine && !is_on_server(d))
            allow_loss(d, 0);
}

void data_give_up_all(void)
{
    for (struct dataset *d = NULL; (d = next_dataset(d));)
        allow_loss(d, 0);
}

void data_on_lost_cluster(void)
{
    orphans_n = 0;
    for (struct dataset *d = NULL; (d = next_dataset(d));)
        if (!is_on_server(d))
            allow_loss(d, d->backed_up);
}

void data_on_dump_restore(int stack)
{
    for (struct dataset *d = NULL; (d = next_dataset(d));)
        if (d->stack == stack)
            allow_loss(d, d->next_row);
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

static void check_kept(const char *row, const char *target)
{
    static const char *const places[] = {DATA_DIR "/volumes", "/srv", "/root"};
    if (all_rows.len == 0) {
        buf_putc(&all_rows, '\n');
        nftw(ROOTS "/server", read_rows, DEPTH_MAX, FTW_PHYS);
        for (int i = 0; i < NODES * (int)ARRAY_SIZE(places); i++) {
            cleanup_free char *place = machine_path(i % NODES, places[i / NODES]);
            nftw(place, read_rows, DEPTH_MAX, FTW_PHYS);
        }
    }
    cleanup_free char *who = str_printf("%.*s", (int)strcspn(row, " "), row);
    if (!strstr(all_rows.data, row))
        report("deletes-last-copy", target, who, "had data that is on no disk any more");
}

static bool is_in_use(const struct dataset *d)
{
    for (const struct box *b = NULL; (b = next_user(d, b));)
        if (b->serves)
            return true;
    return false;
}

void data_at_rest(void)
{
    char row[ROW_SIZE];
    buf_reset(&all_rows);
    for (size_t i = 0; i < orphans_n; i++)
        check_kept(orphans[i].row, orphans[i].target);
    for (struct dataset *d = NULL; (d = next_dataset(d));) {
        write_row(d, d->next_row - 1, row);
        if (!is_in_use(d) && d->needed == NEVER && d->next_row > d->first_row)
            check_kept(row, d->target);
    }
}

void data_on_calm(int stack)
{
    for (struct dataset *d = NULL; (d = next_dataset(d));) {
        if (d->stack != stack || !is_in_use(d))
            continue;
        if (d->needed != NEVER)
            begin_anew(d);
        d->needed = NEVER;
        d->promised = false;
    }
}
