/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/moment/moment.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "base/tree/block_hasher.h"
#include "base/tree/tree_passes.h"
#include "runtime/common/tree_copy.h"
#include "runtime/moment/shadow.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <search.h>
#include <sys/param.h>
#include <unistd.h>

enum {
    SETTLED_MS = 1000,            /* a newer file could change again and keep its change time */
    DIRECT_MAX_BYTES = 256 << 20, /* that are copied without a draft */
    /* A draft remembers the blocks of large files that are in use. */
    LARGE_BYTES = 4 << 20,
    IN_USE_MS = 7 * 24 * 3600 * 1000,
    SHADOWED_MAX_GIB = 128, /* each takes about 1 MiB of memory */
    BLOCKS_PER_ROOM_CHECK = 1024,
    OBSTACLE_TRIES = 50,
    OUTSIDER_TRIES = 3,
    RETRY_MS = 20,
};

#define NO_ROOM "this node has no room for a copy of it"

/* A file that has a shadow, under whatever names. */
struct held_file {
    dev_t device;
    uint64_t inode;
    char *path; /* of the shadow's own file */
    struct shadow *shadow;
    char *draft_path; /* its name in the draft, if the shadow has blocks there */
    char *failure;    /* why it has lost its shadow */
    int substitute_fd;
    int64_t size, changed_ns; /* of the version that the shadow has */
    int64_t largest_size;     /* for which the shadow has taken memory */
    int64_t took_ms;          /* to compare the file with the shadow */
    int64_t pass;             /* the last one that came to it */
    bool is_current;          /* that version is in the listing of that pass */
    bool is_settled;          /* the next change will show in the change time */
};

struct moment {
    struct moment_request request;
    struct listing *listing;
    int64_t synced_ms, listed_ms; /* wall times before the last sync and the last listing */
    char **kept;
    size_t kept_n;
    void *held; /* for tsearch(3) */
    int64_t held_n, pass, shadowed_bytes;
    struct block_hasher hasher;
    bool is_drafting, uses_draft;
    bool is_still; /* the listing and the current shadows are of one moment */
    char *flaw;
};

/* One call of moment_take(). */
struct taking {
    struct moment *const *moments;
    size_t n;
    struct tree_guard guard;
    /* Counted here, because btrfs reports late what is written. */
    int64_t room_bytes, blocks;
    int64_t pause_left_ms;
    int64_t deadline_ms; /* the boot time at which the pause must end; 0 outside a pause */
    int tries, outsider_tries;
};

__attribute__((format(printf, 2, 3))) static void add_flaw(struct moment *m, const char *fmt, ...)
{
    struct buf text = BUF_INIT;
    va_list args;
    if (m->flaw)
        return;
    va_start(args, fmt);
    buf_vprintf(&text, fmt, args);
    va_end(args);
    m->flaw = buf_take(&text);
}

static void add_flaw_at(struct moment *m, const struct listing_entry *entry, const char *what,
                        const char *detail)
{
    cleanup_free char *path = m->flaw ? NULL : listing_path(m->listing, entry);
    if (path)
        add_flaw(m, "./%.150s %s%s", path, what, detail);
}

/* --- files ------------------------------------------------------------------------------------ */

static int64_t changed_ms_of(const struct listing_entry *entry)
{
    return entry->changed_ns / 1000000;
}

/* True if @entry has not changed since @synced_ms, and its next change will show. */
static bool is_settled_at(const struct moment *m, const struct listing_entry *entry,
                          int64_t synced_ms)
{
    return changed_ms_of(entry) < synced_ms - SETTLED_MS &&
           (!S_ISREG(entry->mode) || m->listing->disks[entry->disk].tracks_writes);
}

static bool has_changed_since_backup(const struct moment *m, const struct listing_entry *entry)
{
    const int64_t since_ms = m->request.since_ms;
    return S_ISREG(entry->mode) && since_ms != MOMENT_ONLY_KEPT &&
           !is_settled_at(m, entry, MIN(since_ms, m->synced_ms));
}

static int compare_held(const void *a, const void *b)
{
    const struct held_file *x = a, *y = b;
    if (x->device != y->device)
        return x->device < y->device ? -1 : 1;
    return (x->inode > y->inode) - (x->inode < y->inode);
}

static struct held_file *find_held(const struct moment *m, const struct listing_entry *entry)
{
    const struct held_file key = {.device = m->listing->disks[entry->disk].device,
                                  .inode = entry->inode};
    struct held_file **found = tfind(&key, &m->held, compare_held);
    return found ? *found : NULL;
}

static struct held_file *find_current(const struct moment *m, const struct listing_entry *entry)
{
    struct held_file *held = find_held(m, entry);
    return held && held->pass == m->pass && held->is_current ? held : NULL;
}

static struct held_file *add_held(struct moment *m, const struct listing_entry *entry)
{
    struct held_file *held = mem_alloc(1, sizeof(*held));
    held->device = m->listing->disks[entry->disk].device;
    held->inode = entry->inode;
    held->path = str_printf("%s/%" PRId64, m->request.capture.to, m->held_n++);
    held->shadow = shadow_new(held->path, &m->hasher);
    held->substitute_fd = -1;
    check(tsearch(held, &m->held, compare_held));
    return held;
}

/* Returns false if the shadows would then be larger than @most_gib. */
static bool reserve_memory(struct moment *m, struct held_file *held, int64_t size, int64_t most_gib)
{
    const int64_t growth = MAX(size - held->largest_size, 0);
    if (growth > (most_gib << 30) - m->shadowed_bytes)
        return false;
    m->shadowed_bytes += growth;
    held->largest_size += growth;
    return true;
}

static void free_held(void *arg)
{
    struct held_file *held = arg;
    shadow_free(held->shadow);
    free(held->path);
    free(held->draft_path);
    free(held->failure);
    free(held);
}

/* --- surveys and drafts ----------------------------------------------------------------------- */

struct moment *moment_new(const struct moment_request *request)
{
    struct moment *m = mem_alloc(1, sizeof(*m));
    m->request = *request;
    return m;
}

void moment_free(struct moment *m)
{
    if (!m)
        return;
    tdestroy(m->held, free_held);
    for (size_t i = 0; i < m->kept_n; i++)
        free(m->kept[i]);
    free(m->kept);
    listing_free(m->listing);
    block_hasher_release(&m->hasher);
    free(m->flaw);
    free(m);
}

static int list_tree(struct moment *m, bool is_survey, const struct tree_guard *guard,
                     struct err *err)
{
    const int64_t began_ms = clock_wall_ms();
    const struct listing_request request = {.path = m->request.capture.from,
                                            .only = m->request.only,
                                            .only_n = m->request.only_n,
                                            .syncs = true,
                                            .earlier = is_survey ? NULL : m->listing,
                                            .settled_ms = m->listed_ms - SETTLED_MS,
                                            .guard = guard};
    struct listing *listing;
    if (listing_read(&request, &listing, err) < 0)
        return err->code;
    listing_free(m->listing);
    m->listing = listing;
    m->listed_ms = began_ms;
    m->synced_ms = is_survey ? began_ms : m->synced_ms;
    m->is_still = false;
    m->pass++;
    return 0;
}

static int check_canceled(const void *capture, bool writes, struct err *err)
{
    (void)writes;
    return volume_capture_check(capture, false, err);
}

int moment_survey(struct moment *m, struct err *err)
{
    const struct tree_guard guard = {.ask = check_canceled, .arg = &m->request.capture};
    free(steal(&m->flaw));
    return list_tree(m, true, &guard, err);
}

struct listing *moment_listing(const struct moment *m)
{
    return m->listing;
}

void moment_keep(struct moment *m, const char *path)
{
    LIST_ADD(m->kept) = str_copy(path);
}

static int64_t room_of(const struct moment *m)
{
    const struct volume_capture *capture = &m->request.capture;
    file_mkdirs(capture->to, 0700, &(struct err){0});
    return volume_capture_room(capture->to, capture->reserve_bytes);
}

bool moment_needs_draft(const struct moment *m)
{
    int64_t left_bytes = MIN(DIRECT_MAX_BYTES, MAX(room_of(m) / 2, 0));
    for (size_t i = 0; i < m->listing->entries_n && left_bytes >= 0; i++)
        if (has_changed_since_backup(m, &m->listing->entries[i]))
            left_bytes -= MAX(m->listing->entries[i].stored_bytes, SHADOW_BLOCK_BYTES);
    return left_bytes < 0;
}

void moment_begin_draft(struct moment *m)
{
    tdestroy(steal(&m->held), free_held);
    m->shadowed_bytes = 0;
    m->is_drafting = true;
}

void moment_end_draft(struct moment *m)
{
    m->is_drafting = false;
    m->request.since_ms = m->synced_ms;
}

static bool is_quiet_since(const struct moment *m, int64_t synced_ms)
{
    bool is_quiet = !m->listing->is_disturbed;
    for (size_t i = 0; i < m->listing->entries_n && is_quiet; i++)
        is_quiet = is_settled_at(m, &m->listing->entries[i], synced_ms);
    return is_quiet;
}

bool moment_has_changed(struct moment *m)
{
    const int64_t synced_ms = m->synced_ms;
    return moment_survey(m, &(struct err){0}) < 0 || !is_quiet_since(m, synced_ms);
}

/* --- shadows ---------------------------------------------------------------------------------- */

static int check_taking(const void *arg, bool writes, struct err *err)
{
    struct taking *t = *(struct taking *const *)arg;
    const struct volume_capture *capture = &t->moments[0]->request.capture;
    if (volume_capture_check(capture, false, err) < 0)
        return err->code;
    if (t->deadline_ms != 0 && clock_boot_ms() > t->deadline_ms)
        return err_set(err, ERR_TIMEOUT, "it cannot be read in a pause of %d s",
                       VOLUME_CAPTURE_PAUSE_MAX_MS / 1000);
    if (++t->blocks % BLOCKS_PER_ROOM_CHECK == 0 && writes)
        t->room_bytes = MIN(t->room_bytes, room_of(t->moments[0]));
    if (writes && t->room_bytes < SHADOW_BLOCK_BYTES)
        return err_set(err, ERR_NOSPACE, NO_ROOM);
    t->room_bytes -= writes ? SHADOW_BLOCK_BYTES : 0;
    return 0;
}

static void give_up(struct taking *t, struct held_file *held, const char *why)
{
    t->room_bytes += shadow_bytes(held->shadow);
    shadow_free(steal(&held->shadow));
    unlink(held->path);
    held->failure = str_copy(why);
}

/* A whole copy spares the download of the draft's file, so it is made if there is ample room. */
static int prepare_shadow(const struct taking *t, struct moment *m, struct held_file *held,
                          const struct listing_entry *entry, struct err *err)
{
    if (held->pass == 0 && held->draft_path && entry->stored_bytes <= t->room_bytes / 2) {
        shadow_free(held->shadow);
        held->shadow = shadow_new(held->path, &m->hasher);
        free(steal(&held->draft_path));
    }
    m->uses_draft |= held->draft_path != NULL;
    if (!held->draft_path && entry->stored_bytes - shadow_bytes(held->shadow) > t->room_bytes)
        return err_set(err, ERR_NOSPACE, NO_ROOM);
    if (!reserve_memory(m, held, entry->size, SHADOWED_MAX_GIB))
        return err_set(err, ERR_TOOBIG, "more than %d GiB of files have changed", SHADOWED_MAX_GIB);
    if (t->deadline_ms != 0 && clock_boot_ms() + held->took_ms > t->deadline_ms)
        return err_set(err, ERR_TIMEOUT, "it takes %" PRId64 " s to read, too long for a pause",
                       held->took_ms / 1000);
    return 0;
}

static void update_shadow(struct taking *t, struct moment *m, struct held_file *held,
                          const struct listing_entry *entry)
{
    const unsigned whole_sync =
        SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    const int64_t now_ms = clock_wall_ms();
    struct err err;
    cleanup_close int fd = listing_open(m->listing, entry);
    if (fd < 0 && errno == ENOENT)
        return;
    /* A write through mmap(2) sets the change time only if the page was clean. */
    const bool is_settled = is_settled_at(m, entry, m->synced_ms) ||
                            (t->deadline_ms == 0 && is_settled_at(m, entry, now_ms) &&
                             sync_file_range(fd, 0, 0, whole_sync) == 0);
    const int64_t began_ms = clock_boot_ms();
    const bool is_first = held->pass == 0;
    int rv = fd < 0 ? err_errno(&err, errno, "open it") : prepare_shadow(t, m, held, entry, &err);
    if (rv == 0)
        rv = shadow_update(held->shadow, fd, entry->size, &t->guard, &err);
    if (rv < 0) {
        give_up(t, held, err.msg);
        return;
    }
    held->took_ms = is_first ? 0 : clock_boot_ms() - began_ms; /* the first time it also writes */
    held->size = entry->size;
    held->changed_ns = entry->changed_ns;
    held->is_current = listing_matches(entry, fd);
    held->is_settled = held->is_current && is_settled;
}

static void hold_file(struct taking *t, struct moment *m, const struct listing_entry *entry)
{
    struct held_file *held = find_held(m, entry) ?: add_held(m, entry);
    if (held->pass == m->pass)
        return;
    held->substitute_fd = -1;
    held->is_settled &= held->size == entry->size && held->changed_ns == entry->changed_ns;
    held->is_current = held->is_settled;
    if (!held->is_current && held->shadow)
        update_shadow(t, m, held, entry);
    held->pass = m->pass;
}

static int compare_sizes(const void *a, const void *b)
{
    const struct listing_entry *const *x = a, *const *y = b;
    if ((*x)->stored_bytes != (*y)->stored_bytes)
        return (*x)->stored_bytes < (*y)->stored_bytes ? -1 : 1;
    return (*x > *y) - (*x < *y);
}

/* The smallest come first, so that lack of room or time spoils as few as possible. */
static size_t list_wanted(const struct moment *m, const struct listing_entry ***ret)
{
    const struct listing_entry **wanted =
        mem_alloc(m->listing->entries_n + m->kept_n, sizeof(const struct listing_entry *));
    size_t n = 0;
    for (size_t i = 0; i < m->kept_n; i++) {
        wanted[n] = listing_find(m->listing, m->kept[i]);
        n += wanted[n] && S_ISREG(wanted[n]->mode);
    }
    for (size_t i = 0; i < m->listing->entries_n; i++)
        if (has_changed_since_backup(m, &m->listing->entries[i]))
            wanted[n++] = &m->listing->entries[i];
    qsort(wanted, n, sizeof(const struct listing_entry *), compare_sizes);
    *ret = wanted;
    return n;
}

/* Returns a file that has changed since it was listed, or NULL. A file that has no shadow but is at
 * rest is no flaw yet: it may stay so until it has been read. */
static const struct listing_entry *hold_files(struct taking *t, struct moment *m)
{
    cleanup_free const struct listing_entry **wanted = NULL;
    const struct listing_entry *changed = NULL;
    const size_t n = list_wanted(m, &wanted);
    for (size_t i = 0; i < n; i++) {
        hold_file(t, m, wanted[i]);
        const struct held_file *held = find_held(m, wanted[i]);
        if (held->shadow && !held->is_current)
            changed = wanted[i];
        if (!held->shadow && t->deadline_ms != 0 && !is_settled_at(m, wanted[i], m->synced_ms))
            add_flaw_at(m, wanted[i], "is in use, and ", held->failure);
    }
    return changed;
}

/* --- the pause -------------------------------------------------------------------------------- */

static bool are_kept_files_quiet(const struct moment *m, int64_t synced_ms)
{
    bool is_quiet = true;
    for (size_t i = 0; i < m->kept_n && is_quiet; i++) {
        const struct listing_entry *entry = listing_find(m->listing, m->kept[i]);
        is_quiet = !entry || is_settled_at(m, entry, synced_ms);
    }
    return is_quiet;
}

/* Returns true if the surveys are of one moment already, because nothing changed during them. */
static bool catch_up(struct taking *t)
{
    struct tree_passes passes = {0};
    int64_t synced_ms = INT64_MAX;
    for (size_t i = 0; i < t->n; i++)
        synced_ms = MIN(synced_ms, t->moments[i]->synced_ms);
    for (bool is_first = true;; is_first = false) {
        const int64_t began_ms = clock_boot_ms(), blocks = t->blocks;
        bool is_quiet = is_first;
        for (size_t i = 0; i < t->n; i++) {
            struct moment *m = t->moments[i];
            if (!is_first && list_tree(m, false, &t->guard, &(struct err){0}) < 0)
                return false;
            is_quiet &= !hold_files(t, m);
            is_quiet &= m->request.since_ms == MOMENT_ONLY_KEPT ? are_kept_files_quiet(m, synced_ms)
                                                                : is_quiet_since(m, synced_ms);
        }
        if (is_quiet || tree_passes_have_caught_up(&passes, clock_boot_ms() - began_ms,
                                                   (t->blocks - blocks) * SHADOW_BLOCK_BYTES))
            return is_quiet;
    }
}

/* Returns an entry that has changed since @frozen_ms, or NULL. It loses its shadow for this pass.
 */
static const struct listing_entry *find_outsider(struct moment *m, int64_t frozen_ms)
{
    const struct listing_entry *found = m->listing->is_disturbed ? m->listing->entries : NULL;
    const int64_t latest_ms = clock_wall_ms() + SETTLED_MS; /* later ones had another clock */
    for (size_t i = 0; i < m->listing->entries_n; i++) {
        const struct listing_entry *entry = &m->listing->entries[i];
        if (changed_ms_of(entry) <= frozen_ms || changed_ms_of(entry) > latest_ms)
            continue;
        struct held_file *held = find_held(m, entry);
        if (held)
            held->is_current = held->is_settled = false;
        found = entry;
    }
    return found;
}

/* Returns ERR_BUSY if another pause should be tried. */
static int take_frozen(void *arg, struct err *err)
{
    struct taking *t = arg;
    const int64_t frozen_ms = clock_wall_ms();
    bool has_outsider = false;
    t->deadline_ms = clock_boot_ms() + t->pause_left_ms;
    for (size_t i = 0; i < t->n; i++) {
        struct moment *m = t->moments[i];
        free(m->flaw);
        m->flaw = m->request.find_obstacle ? m->request.find_obstacle(m->request.arg) : NULL;
        if (m->flaw && ++t->tries < OBSTACLE_TRIES)
            return err_set(err, ERR_BUSY, "%s", m->flaw);
    }
    for (size_t i = 0; i < t->n; i++)
        if (list_tree(t->moments[i], false, &t->guard, err) < 0)
            return err->code;
    for (size_t i = 0; i < t->n; i++) {
        struct moment *m = t->moments[i];
        m->is_still = !m->flaw;
        const struct listing_entry *changed = hold_files(t, m);
        const struct listing_entry *outsider = find_outsider(m, frozen_ms);
        if (!changed && m->request.since_ms != MOMENT_ONLY_KEPT)
            changed = outsider;
        if (changed)
            add_flaw_at(m, changed, "is being changed from outside this node's containers", "");
        has_outsider |= changed != NULL;
    }
    return has_outsider && ++t->outsider_tries < OUTSIDER_TRIES
               ? err_set(err, ERR_BUSY, "it is being changed from outside this node's containers")
               : 0;
}

static int64_t take_in_pause(struct runtime *rt, struct taking *t)
{
    cleanup_free struct volume_capture *captures = mem_alloc(t->n, sizeof(*captures));
    int64_t longest_ms = 0;
    struct err err;
    int rv = ERR_BUSY;
    for (size_t i = 0; i < t->n; i++)
        captures[i] = t->moments[i]->request.capture;
    for (int i = 0; rv == ERR_BUSY && i < OBSTACLE_TRIES + OUTSIDER_TRIES && t->pause_left_ms > 0;
         i++) {
        int64_t paused_ms = 0;
        if (i > 0)
            poll(NULL, 0, RETRY_MS);
        rv = volume_capture_while_frozen(rt, captures, t->n, take_frozen, t, &paused_ms, &err);
        t->pause_left_ms -= paused_ms;
        longest_ms = MAX(longest_ms, paused_ms);
    }
    for (size_t i = 0; i < t->n && rv < 0; i++)
        add_flaw(t->moments[i], "%s", err.msg);
    return longest_ms;
}

int64_t moment_take(struct runtime *rt, struct moment *const *moments, size_t n)
{
    struct taking taking = {
        .moments = moments, .n = n, .pause_left_ms = VOLUME_CAPTURE_PAUSE_MAX_MS};
    struct taking *t = &taking;
    t->guard = (struct tree_guard){.ask = check_taking, .arg = &t};
    for (size_t i = 0; i < n; i++)
        t->room_bytes = room_of(moments[i]);
    if (!catch_up(t))
        return take_in_pause(rt, t);
    for (size_t i = 0; i < n; i++)
        moments[i]->is_still = true;
    return 0;
}

int64_t moment_age_ms(const struct moment *m)
{
    return MAX(clock_wall_ms() - m->listed_ms, 0);
}

const char *moment_flaw(const struct moment *m)
{
    return m->flaw;
}

bool moment_has(const struct moment *m, const struct listing_entry *entry)
{
    return m->is_still && S_ISREG(entry->mode) && find_current(m, entry);
}

void moment_substitute(struct moment *m, const struct listing_entry *entry, int fd)
{
    struct held_file *held = find_current(m, entry);
    check(held && moment_has(m, entry));
    held->substitute_fd = fd;
}

/* --- reading ---------------------------------------------------------------------------------- */

struct moment_file {
    struct moment *moment;
    const struct listing_entry *entry;
    const struct held_file *held; /* that has its contents, or NULL */
    struct shadow *remembers;     /* what the draft reads, or NULL */
    int fd;                       /* the original, or -1 */
    const struct moment_draft *draft;
    void *draft_reader;
};

struct listing_entry moment_describe(const struct moment *m, const struct listing_entry *entry)
{
    const struct held_file *held = S_ISREG(entry->mode) ? find_current(m, entry) : NULL;
    struct listing_entry seen = *entry;
    struct stat st;
    const bool is_substituted =
        held && held->substitute_fd >= 0 && fstat(held->substitute_fd, &st) == 0;
    const bool is_settled = held ? held->is_settled : is_settled_at(m, entry, m->synced_ms);
    if (is_substituted)
        seen.size = st.st_size;
    if (S_ISREG(entry->mode) && (is_substituted || !is_settled))
        seen.changed_ns = m->listed_ms * 1000000 + m->pass;
    return seen;
}

bool moment_uses_draft(const struct moment *m)
{
    return m->uses_draft;
}

static struct shadow *remember(struct moment *m, const struct listing_entry *entry)
{
    if (entry->size < LARGE_BYTES || changed_ms_of(entry) < m->listed_ms - IN_USE_MS ||
        find_held(m, entry))
        return NULL;
    struct held_file *held = add_held(m, entry);
    if (!reserve_memory(m, held, entry->size, SHADOWED_MAX_GIB / 2))
        return NULL;
    held->draft_path = listing_path(m->listing, entry);
    return held->shadow;
}

static void note_change(struct moment *m, const struct listing_entry *entry)
{
    const struct held_file *held = find_held(m, entry);
    if (m->is_drafting)
        return;
    if (held && held->failure)
        add_flaw_at(m, entry, "changed while it was read, and ", held->failure);
    else
        add_flaw_at(m, entry, "changed while it was read", "");
}

struct moment_file *moment_open(struct moment *m, const struct listing_entry *entry,
                                const struct moment_draft *draft)
{
    struct moment_file file = {
        .moment = m, .entry = entry, .held = find_current(m, entry), .fd = -1, .draft = draft};
    if (!file.held || file.held->draft_path)
        file.fd = listing_open(m->listing, entry);
    const int errnum = errno;
    if (!file.held && (file.fd < 0 ? errnum == ENOENT : !listing_matches(entry, file.fd)))
        note_change(m, entry);
    if (!file.held && file.fd < 0) {
        errno = errnum;
        return NULL;
    }
    file.remembers = m->is_drafting ? remember(m, entry) : NULL;
    return mem_copy(&file, sizeof(file));
}

static int read_from_draft(void *arg, char *ret, size_t len, int64_t offset, struct err *err)
{
    struct moment_file *file = arg;
    if (!file->draft)
        return err_set(err, ERR_UNAVAILABLE, "it has changed, and its draft cannot be read");
    if (!file->draft_reader)
        file->draft_reader = file->draft->open(file->draft->arg, file->held->draft_path);
    return file->draft->read(file->draft_reader, ret, len, offset, err);
}

int64_t moment_read(struct moment_file *file, char *ret, size_t len, int64_t offset,
                    struct err *err)
{
    const struct listing_entry *entry = file->entry;
    const struct held_file *held = file->held;
    const struct shadow_sources sources = {
        .original_fd = file->fd, .read_draft = read_from_draft, .arg = file};
    if (held && held->substitute_fd < 0)
        return shadow_read(held->shadow, &sources, ret, len, offset, err);
    const size_t wanted = held ? len : (size_t)MIN((int64_t)len, MAX(entry->size - offset, 0));
    const ssize_t n =
        wanted == 0
            ? 0
            : TEMP_FAILURE_RETRY(pread(held ? held->substitute_fd : file->fd, ret, wanted, offset));
    if (n < 0)
        return err_errno(err, errno, "read it");
    if (file->remembers)
        shadow_note_draft(file->remembers, ret, (size_t)n, offset, offset + n == entry->size);
    if (!held && wanted > 0 && !listing_matches(entry, file->fd))
        note_change(file->moment, entry);
    return n;
}

void moment_close(struct moment_file *file)
{
    if (!file)
        return;
    if (file->draft_reader)
        file->draft->close(file->draft_reader);
    cleanup_close_fn(&file->fd);
    free(file);
}
