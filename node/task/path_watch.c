/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/path_watch.h"

#include "base/base.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/member/controller_propose.h"
#include "node/task/path_check.h"
#include "store/level.h"
#include "store/path_writers.h"

enum {
    GATHER_MS = 10,
    SCAN_GAP_MS = 100, /* between two readings of all services */
    EAGER_MS = 5000,
    SETTLED_MS = 30000,
    HUNG_MS = 4000,  /* a check that takes longer is reported as unresponsive */
    RETRY_MS = 1000, /* the least time between two checks of a path */
};

struct entry {
    struct path_watch *watch;
    struct path_observation seen; /* the last result */
    struct path_observation job;  /* the worker's while @checking; its path is that of @seen */
    bool mounted;                 /* by a service */
    bool checking;
    bool recheck; /* services have changed since the last check began */
    bool unsent;  /* @seen has not been compared with the state yet */
    int64_t began_ms;
};

struct path_watch {
    struct daemon *daemon;
    struct controller *controller;
    struct entry **entries; /* by path */
    size_t entries_n;
    bool rescan;
    int64_t scanned_ms;
    bool reporting;
};

static void entry_free(struct entry *entry)
{
    free(entry->seen.path);
    free(entry);
}

static void wake(struct path_watch *w)
{
    int64_t gap_ms = w->rescan ? w->scanned_ms + SCAN_GAP_MS - clock_boot_ms() : 0;
    controller_wake_in(w->controller, gap_ms > GATHER_MS ? gap_ms : GATHER_MS);
}

/* --- which paths ------------------------------------------------------------------------------ */

static struct entry *entry_for(struct path_watch *w, const char *path)
{
    size_t low = 0, high = w->entries_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = strcmp(w->entries[middle]->seen.path, path);
        if (order == 0)
            return w->entries[middle];
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    struct entry *entry = mem_alloc(1, sizeof(*entry));
    *entry = (struct entry){.watch = w, .seen.path = str_copy(path)};
    w->entries = mem_resize(w->entries, w->entries_n + 1, sizeof(struct entry *));
    memmove(&w->entries[low + 1], &w->entries[low],
            (w->entries_n++ - low) * sizeof(struct entry *));
    w->entries[low] = entry;
    return entry;
}

static void on_service(void *arg, const void *row)
{
    const struct service *service = row;
    cleanup_path_uses struct path_uses uses = path_uses_of(&service->spec);
    for (size_t i = 0; i < uses.n; i++) {
        struct entry *entry = entry_for(arg, uses.list[i].path);
        entry->mounted = entry->recheck = true;
    }
}

/* What this node once reported has to be withdrawn, even after a restart. */
static void on_row(void *arg, const void *row)
{
    struct path_watch *w = arg;
    const struct host_path *path = row;
    if (host_path_status(path, w->daemon->id).state != PATH_UNKNOWN)
        entry_for(w, path->path);
}

static void scan(struct path_watch *w)
{
    w->rescan = false;
    w->scanned_ms = clock_boot_ms();
    for (size_t i = 0; i < w->entries_n; i++)
        w->entries[i]->mounted = false;
    store_each(w->daemon->store, TABLE_SERVICE, on_service, w);
    store_each(w->daemon->store, TABLE_HOST_PATH, on_row, w);
}

/* --- checks ----------------------------------------------------------------------------------- */

static void work_check(void *arg)
{
    struct entry *entry = arg;
    path_check(&entry->job);
}

static void done_check(void *arg)
{
    struct entry *entry = arg;
    struct path_watch *w = entry->watch;
    entry->checking = false;
    entry->seen = entry->job;
    entry->unsent = true;
    wake(w);
}

/* One pass over the entries. */
struct pass {
    struct path_watch *watch;
    int64_t now_ms;
    bool has_writers;
    struct path_writers writers;
    struct change_path_report report; /* borrows its paths */
    int64_t next_ms;                  /* the longest that the next pass may wait */
};

static bool is_in_use(struct pass *p, const char *path)
{
    if (host_path_kind(path) != PATH_KIND_DATA)
        return false;
    if (!p->has_writers)
        p->writers = path_writers_of(p->watch->daemon->store, p->watch->daemon->id);
    p->has_writers = true;
    return path_writers_have(&p->writers, path);
}

static void begin_check(struct pass *p, struct entry *entry)
{
    const char *path = entry->seen.path;
    entry->job = (struct path_observation){.path = entry->seen.path, .in_use = is_in_use(p, path)};
    entry->checking = true;
    entry->recheck = false;
    entry->began_ms = p->now_ms;
    controller_job(p->watch->controller, POOL_CALLS, work_check, done_check, entry);
}

static void wait_at_most(struct pass *p, int64_t ms)
{
    p->next_ms = ms < p->next_ms ? ms : p->next_ms;
}

/* True when the state differs from what was last seen. */
static bool is_outdated(const struct pass *p, const struct entry *entry)
{
    const struct daemon *d = p->watch->daemon;
    cleanup_of(host_path) struct host_path row = {0};
    bool found = store_find(d->store, TABLE_HOST_PATH, entry->seen.path, &row) == 0;
    return host_path_is_outdated(found ? &row : NULL, d->id, d->name, &entry->seen);
}

/* Report the last result if it is news. Returns true when the state is not as it says yet. */
static bool send_result(struct pass *p, struct entry *entry)
{
    bool outdated = is_outdated(p, entry);
    if (outdated && (p->watch->reporting || p->report.observations_n == PATH_REPORT_MAX))
        return true;
    if (outdated && entry->unsent)
        LIST_ADD(p->report.observations) = entry->seen;
    entry->unsent = false;
    return outdated;
}

static void step_mounted(struct pass *p, struct entry *entry)
{
    int64_t age_ms = p->now_ms - entry->began_ms;
    if (entry->checking && age_ms >= HUNG_MS) {
        entry->seen.state = PATH_UNRESPONSIVE;
        entry->seen.identity = 0;
        entry->unsent = true;
    }
    /* A result is only sent once. If the state differs later, the path is checked again. */
    bool outdated = entry->seen.state == PATH_UNKNOWN || send_result(p, entry);
    bool settled = entry->seen.state == PATH_DATA || entry->seen.state == PATH_SPECIAL;
    int64_t period_ms = entry->recheck || outdated ? RETRY_MS : settled ? SETTLED_MS : EAGER_MS;
    if (entry->checking)
        period_ms = age_ms < HUNG_MS ? RETRY_MS : EAGER_MS;
    else if (!entry->unsent && (entry->began_ms == 0 || age_ms >= period_ms * 3 / 4))
        begin_check(p, entry);
    wait_at_most(p, entry->checking && age_ms < HUNG_MS ? RETRY_MS : period_ms);
}

/* Returns false when the entry is no longer needed. */
static bool step_unmounted(struct pass *p, struct entry *entry)
{
    if (entry->checking)
        return true;
    entry->seen = (struct path_observation){.path = entry->seen.path};
    entry->unsent = p->now_ms - entry->began_ms >= RETRY_MS * 3 / 4;
    bool sends = entry->unsent;
    if (!send_result(p, entry))
        return false;
    if (sends)
        entry->began_ms = p->now_ms;
    entry->unsent = false;
    wait_at_most(p, RETRY_MS);
    return true;
}

static void on_reported(void *arg, const struct change_result *result)
{
    struct path_watch *w = arg;
    w->reporting = false;
    if (result->err.code != 0)
        log_debug("node", "cannot report host paths: %s", result->err.msg);
    if (result->err.code == 0)
        wake(w);
}

static void step(void *self)
{
    struct path_watch *w = self;
    struct daemon *d = w->daemon;
    struct pass p = {
        .watch = w, .now_ms = clock_boot_ms(), .report.node_id = d->id, .next_ms = SETTLED_MS};
    size_t kept = 0;
    if (store_level(d->store) < HOST_PATH_LEVEL)
        return;
    if (w->rescan)
        scan(w);
    for (size_t i = 0; i < w->entries_n; i++) {
        struct entry *entry = w->entries[i];
        if (entry->mounted)
            step_mounted(&p, entry);
        if (entry->mounted || step_unmounted(&p, entry))
            w->entries[kept++] = entry;
        else
            entry_free(entry);
    }
    w->entries_n = kept;
    if (p.report.observations_n > 0) {
        w->reporting = true;
        controller_propose(w->controller, CHANGE_PATH_REPORT, &p.report, on_reported, w);
    }
    if (w->entries_n > 0)
        controller_tick(w->controller, p.next_ms);
    free(p.report.observations);
    path_writers_release(&p.writers);
}

static void on_change(void *self, uint64_t tables)
{
    struct path_watch *w = self;
    w->rescan |= (tables & (TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_CLUSTER))) != 0;
    wake(w);
}

static void release(void *self)
{
    struct path_watch *w = self;
    for (size_t i = 0; i < w->entries_n; i++)
        entry_free(w->entries[i]);
    free(w->entries);
    free(w);
}

static const struct controller_ops ops = {
    .tables = TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_CLUSTER) | TABLE_BIT(TABLE_HOST_PATH),
    .step = step,
    .on_change = on_change,
    .release = release,
};

void path_watch_start(struct daemon *d)
{
    struct path_watch *w = mem_alloc(1, sizeof(*w));
    *w = (struct path_watch){.daemon = d, .rescan = true};
    w->controller = controller_new(d, &ops, w);
    wake(w);
}
