/* SPDX-License-Identifier: Apache-2.0 */
/* Listing snapshots, and the files in one. */
#include "runtime/restic/restic_run.h"

#include "base/base.h"
#include "base/reason.h"
#include "runtime/restic/restic_layout.h"

#include <jansson.h>
#include <sys/stat.h>
#include <time.h>

enum {
    ENTRIES_MAX = 1000000,
};

static const char *text_of(const json_t *object, const char *key)
{
    return str_or_empty(json_string_value(json_object_get(object, key)));
}

/* RFC 3339 with any offset, or 0. */
static int64_t parse_time_ms(const char *text)
{
    struct tm tm = {0}, zone = {0};
    int64_t ms = 0;
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);
    if (rest && *rest == '.')
        for (int64_t unit = 100; *++rest >= '0' && *rest <= '9'; unit /= 10)
            ms += (*rest - '0') * unit;
    if (!rest || !strptime(rest, "%z", &zone))
        return 0;
    return ((int64_t)timegm(&tm) - zone.tm_gmtoff) * 1000 + ms;
}

static bool read_snapshot(const json_t *json, const char *wanted, struct restic_snapshot *ret)
{
    const json_t *paths = json_object_get(json, "paths");
    const json_t *tags = json_object_get(json, "tags");
    const char *path = json_string_value(json_array_get(paths, 0));
    if (json_array_size(paths) != 1 || !restic_layout_is_valid(path) ||
        !restic_is_id(text_of(json, "id")) || (wanted && !str_equal(path, wanted)))
        return false;
    *ret = (struct restic_snapshot){.id = str_copy(text_of(json, "id")),
                                    .path = str_copy(path),
                                    .cluster = str_copy(text_of(json, "hostname")),
                                    .time_ms = parse_time_ms(text_of(json, "time"))};
    ret->bytes = json_integer_value(
        json_object_get(json_object_get(json, "summary"), "total_bytes_processed"));
    for (size_t i = 0; i < json_array_size(tags); i++)
        LIST_ADD(ret->tags) = str_copy(str_or_empty(json_string_value(json_array_get(tags, i))));
    return true;
}

static int compare_times(const void *left, const void *right)
{
    const struct restic_snapshot *a = left, *b = right;
    return a->time_ms == b->time_ms ? strcmp(a->id, b->id) : a->time_ms < b->time_ms ? -1 : 1;
}

/* One that is damaged, or was forgotten just now, must not hide the others. */
static bool on_unusable(void *arg, const char *line)
{
    enum restic_fault fault = restic_fault_of(line);
    (void)arg;
    return fault == RESTIC_FAULT_DAMAGED || fault == RESTIC_FAULT_NO_SNAPSHOT;
}

static int list(const struct restic *r, const char *path, restic_line_cb on_error,
                struct restic_snapshot **ret, size_t *ret_n, struct err *err)
{
    cleanup_restic_run struct restic_run run;
    struct restic_snapshot *snapshots = NULL, snapshot;
    size_t snapshots_n = 0;
    restic_run_init(&run, r, RESTIC_READS | RESTIC_BRIEF | RESTIC_STRICT, "snapshots", "--json",
                    NULL);
    run.on_error = on_error;
    if (path)
        restic_run_add(&run, "--path=%s", path);
    int rv = restic_run(&run, err);
    if (rv < 0)
        return rv;
    /* One by one: a tree of the whole array would take ten times its size. */
    const char *rest = str_or_empty(run.out.data);
    while ((*rest == '[' || *rest == ',') && rest[1] == '{') {
        json_error_t parsed;
        json_t *json = json_loads(rest + 1, JSON_DISABLE_EOF_CHECK, &parsed);
        if (!json)
            break;
        if (read_snapshot(json, path, &snapshot))
            LIST_ADD(snapshots) = snapshot;
        json_decref(json);
        rest += 1 + parsed.position;
    }
    if (*rest != ']' && !str_starts(rest, "[]") && !str_starts(rest, "null")) {
        record_free_list(&restic_snapshot_type, snapshots, snapshots_n);
        return err_set(err, ERR_FAILED,
                       "cannot list the backups: restic printed an invalid list of snapshots");
    }
    if (snapshots)
        qsort(snapshots, snapshots_n, sizeof(*snapshots), compare_times);
    *ret = snapshots;
    *ret_n = snapshots_n;
    return 0;
}

int restic_snapshots(const struct restic *r, const char *path, struct restic_snapshot **ret,
                     size_t *ret_n, struct err *err)
{
    return list(r, path, on_unusable, ret, ret_n, err);
}

int restic_snapshots_strict(const struct restic *r, struct restic_snapshot **ret, size_t *ret_n,
                            struct err *err)
{
    return list(r, NULL, NULL, ret, ret_n, err);
}

const char *restic_snapshot_tag(const struct restic_snapshot *snapshot, const char *key)
{
    for (size_t i = 0; i < snapshot->tags_n; i++)
        if (str_starts(snapshot->tags[i], key) && snapshot->tags[i][strlen(key)] == '=')
            return snapshot->tags[i] + strlen(key) + 1;
    return "";
}

struct entry_list {
    const char *path;
    bool is_top;
    bool has_snapshot, has_entry;
    struct restic_entry *entries;
    size_t entries_n;
};

/* Paths are compared by depth, since JSON alters names that are not UTF-8. */
static size_t depth_of(const char *path)
{
    size_t depth = 0;
    for (; *path; path++)
        depth += *path == '/';
    return depth;
}

/* @go_mode is an os.FileMode. */
static int64_t mode_of(int64_t go_mode)
{
    return (go_mode & 0777) | (go_mode & 1 << 23 ? S_ISUID : 0) |
           (go_mode & 1 << 22 ? S_ISGID : 0) | (go_mode & 1 << 20 ? S_ISVTX : 0);
}

static bool on_node(void *arg, const char *line)
{
    struct entry_list *l = arg;
    json_t *json = json_loads(line, 0, NULL);
    const char *name = text_of(json, "name"), *type = text_of(json, "type");
    size_t depth = depth_of(text_of(json, "path"));
    bool is_entry = depth == depth_of(l->path);
    bool is_child =
        depth == depth_of(l->path) + 1 && !(l->is_top && str_equal(name, RESTIC_MARKER));
    l->has_snapshot = l->has_snapshot || *text_of(json, "tree");
    l->has_entry = l->has_entry || is_entry;
    if ((is_child || (is_entry && !str_equal(type, "dir"))) && l->entries_n <= ENTRIES_MAX)
        LIST_ADD(l->entries) = (struct restic_entry){
            .name = str_copy(name),
            .type = str_copy(type),
            .size_bytes = json_integer_value(json_object_get(json, "size")),
            .modified_ms = parse_time_ms(text_of(json, "mtime")),
            .uid = json_integer_value(json_object_get(json, "uid")),
            .gid = json_integer_value(json_object_get(json, "gid")),
            .mode = mode_of(json_integer_value(json_object_get(json, "mode")))};
    json_decref(json);
    return true;
}

int restic_list(const struct restic *r, const struct restic_snapshot *snapshot, const char *entry,
                struct restic_entry **ret, size_t *ret_n, struct err *err)
{
    cleanup_free char *path = restic_layout_path(snapshot, entry, err);
    if (!path)
        return ERR_INVALID;
    struct entry_list listing = {.path = path, .is_top = str_equal(path, snapshot->path)};
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_READS | RESTIC_BRIEF | RESTIC_STRICT, "ls", "--json",
                    snapshot->id, path, NULL);
    run.on_output = on_node;
    run.arg = &listing;
    int rv = restic_run(&run, err);
    if (rv == 0 && !listing.has_snapshot)
        rv = err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_BACKUP, NULL, "no such backup: %.8s",
                            snapshot->id);
    if (rv == 0 && !listing.has_entry)
        rv = restic_layout_no_entry(entry, err);
    if (rv == 0 && listing.entries_n > ENTRIES_MAX)
        rv = err_set(err, ERR_TOOBIG, "the directory in the backup has too many files to list");
    if (rv < 0) {
        record_free_list(&restic_entry_type, listing.entries, listing.entries_n);
        return rv;
    }
    *ret = listing.entries;
    *ret_n = listing.entries_n;
    return 0;
}
