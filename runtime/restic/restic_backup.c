/* SPDX-License-Identifier: Apache-2.0 */
/* Saving a snapshot, and making sure that it is complete and on the target. */
#include "runtime/restic/restic_run.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/text/json_path.h"
#include "base/time/clock.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/moment/moment.h"
#include "runtime/moment/view.h"
#include "runtime/restic/restic_cache.h"
#include "runtime/restic/restic_layout.h"
#include "runtime/restic/restic_parent.h"
#include "runtime/restic/restic_stream.h"
#include "runtime/volume/annex.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <linux/capability.h>
#include <sys/stat.h>

enum {
    EXIT_INCOMPLETE = 3,
    NONCE_BYTES = 16,
    SHORT_ID_LEN = 8,
    DRAFT_STALL_MS = 3600 * 1000, /* restic waits while the unneeded parts of a draft download */
};

struct saving {
    const struct restic_backup *backup;
    int64_t started_ms;
    struct restic_saved saved; /* restic 0.14 tells only the start of the ID */
    int64_t vanished;
    int64_t unreadable;
    char first_unreadable[200];
    /* For a moment. */
    const struct restic *r;
    struct view *view;
    struct restic_snapshot draft;
    atomic_bool has_ended;
};

static char *make_marker(const struct restic_backup *backup)
{
    unsigned char nonce[NONCE_BYTES];
    char text[64];
    struct buf marker = BUF_INIT;
    buf_puts(&marker, "{\"format\": 1, \"program\": \"wherry\", \"path\": ");
    buf_put_json(&marker, backup->path);
    buf_puts(&marker, ", \"cluster\": ");
    buf_put_json(&marker, backup->cluster);
    clock_format(backup->time_ms, text, sizeof(text));
    buf_printf(&marker, ", \"time\": \"%s\", \"tags\": [", text);
    for (size_t i = 0; backup->tags && backup->tags[i]; i++) {
        buf_puts(&marker, i > 0 ? ", " : "");
        buf_put_json(&marker, backup->tags[i]);
    }
    random_bytes(nonce, sizeof(nonce));
    hex_encode(nonce, sizeof(nonce), text);
    buf_printf(&marker, "], \"nonce\": \"%s\"}\n", text);
    return buf_take(&marker);
}

/* restic skips a missing path, and still exits with 0. */
static int check_sources(const struct restic_backup *backup, struct err *err)
{
    for (size_t i = 0; i < backup->sources_n; i++) {
        const char *path = backup->sources[i].path;
        struct stat st;
        int rv = mount_probe(path, err);
        if (rv < 0)
            return rv;
        if (stat(path, &st) < 0)
            return err_errno(err, errno, "cannot back up %s", path);
        if (!S_ISDIR(st.st_mode) && !S_ISREG(st.st_mode))
            return err_set(err, ERR_INVALID,
                           "cannot back up %s: it is neither a directory nor a file", path);
    }
    return 0;
}

static int check_request(const struct restic_backup *backup, struct err *err)
{
    if (!restic_layout_is_valid(backup->path) || backup->sources_n == 0)
        return err_set(
            err, ERR_INVALID,
            "invalid backup of '%.150s': the path is invalid, or there is nothing to save",
            str_or_empty(backup->path));
    for (size_t i = 0; backup->tags && backup->tags[i]; i++)
        if (strchr(backup->tags[i], ','))
            return err_set(err, ERR_INVALID, "invalid backup tag '%.150s'", backup->tags[i]);
    return check_sources(backup, err);
}

static bool on_summary(void *arg, const char *line)
{
    struct restic_saved *saved = &((struct saving *)arg)->saved;
    json_t *json = json_loads(line, 0, NULL);
    const char *id = json_string_value(json_object_get(json, "snapshot_id"));
    if (id && strlen(id) >= SHORT_ID_LEN && !id[strspn(id, "0123456789abcdef")]) {
        str_fill(saved->id, sizeof(saved->id), id);
        saved->files = json_integer_value(json_object_get(json, "total_files_processed"));
        saved->bytes = json_integer_value(json_object_get(json, "total_bytes_processed"));
        saved->added_bytes = json_integer_value(json_object_get(json, "data_added"));
    }
    json_decref(json);
    return true;
}

/* The path on this machine of the snapshot's @item, or NULL. */
static char *locate(const struct restic_backup *backup, const char *item)
{
    for (size_t i = 0; i < backup->sources_n; i++) {
        cleanup_free char *top = str_printf("%s/%s/", backup->path, backup->sources[i].name);
        if (str_starts(item, top))
            return str_printf("%s/%s", backup->sources[i].path, item + strlen(top));
    }
    return NULL;
}

/* restic 0.14 gives an errno for some errors and nothing at all for others. */
static bool has_vanished(const struct saving *s, const char *item, int errnum, const char *text)
{
    cleanup_free char *path = locate(s->backup, item);
    struct statx st;
    if (!path)
        return false;
    if (errnum != 0)
        return errnum == ENOENT || errnum == ENOTDIR;
    if (text && str_ends(text, "no such file or directory"))
        return true;
    if (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_BTIME | STATX_CTIME, &st) < 0)
        return errno == ENOENT || errno == ENOTDIR;
    /* It may have been created again. */
    struct statx_timestamp born = st.stx_mask & STATX_BTIME ? st.stx_btime : st.stx_ctime;
    return !text && born.tv_sec * 1000 + born.tv_nsec / 1000000 >= s->started_ms;
}

static bool on_item_error(void *arg, const char *line)
{
    struct saving *s = arg;
    json_t *json = json_loads(line, 0, NULL);
    const char *item = json_string_value(json_object_get(json, "item"));
    const char *during = json_string_value(json_object_get(json, "during"));
    const char *text = json_string_value(json_path_get(json, "error.message", 0, NULL));
    int errnum = (int)json_integer_value(json_path_get(json, "error.Err", 0, NULL));
    bool is_of_item = item != NULL;
    /* The scan only estimates the size. */
    if (is_of_item && !str_equal(during, "scan")) {
        if (s->backup->is_live && has_vanished(s, item, errnum, text))
            s->vanished++;
        else if (s->unreadable++ == 0)
            snprintf(s->first_unreadable, sizeof(s->first_unreadable), "%s%s%s", text ? text : item,
                     errnum ? ": " : "", errnum ? strerror(errnum) : "");
    }
    json_decref(json);
    return is_of_item;
}

static void add_arguments(struct restic_run *run, const struct restic_backup *backup)
{
    char time[64], parent[RESTIC_ID_SIZE];
    clock_format(backup->time_ms, time, sizeof(time));
    /* In restic's time zone, which is UTC. */
    restic_run_add(run, "--time=%.10s %.12s", time, time + strlen("2006-01-02T"));
    restic_run_add(run, "--host=%s", backup->cluster);
    for (size_t i = 0; backup->tags && backup->tags[i]; i++)
        restic_run_add(run, "--tag=%s", backup->tags[i]);
    if (backup->originals && !backup->force && restic_parent_find(run->r, backup, parent)) {
        restic_run_add(run, "--parent=%s", parent);
        restic_run_add(run, "--ignore-inode"); /* and the change time */
    } else if (backup->originals || backup->force) {
        restic_run_add(run, "--force");
    }
    restic_run_add(run, "%s", backup->path);
}

/* The last pattern that matches decides, so these come before the overrides. */
static void add_selection(struct restic_run *run, const struct restic_backup *backup)
{
    cleanup_free char *path = str_printf("%s/%s", backup->path, backup->sources[0].name);
    cleanup_free char *top = restic_layout_pattern(path);
    if (!backup->moment)
        restic_run_add(run, "--exclude=%s/**/" ANNEXES, top);
    if (backup->only_n > 0)
        restic_run_add(run, "--exclude=%s/*", top);
    for (size_t i = 0; i < backup->only_n; i++) {
        cleanup_free char *name = restic_layout_pattern(backup->only[i]);
        restic_run_add(run, "--exclude=!%s/%s", top, name);
    }
}

static void add_overrides(struct restic_run *run, const struct restic_backup *backup)
{
    for (size_t i = 0; i < backup->overrides_n; i++) {
        const struct restic_override *override = &backup->overrides[i];
        cleanup_free char *path = str_printf("%s/%s", backup->path, override->entry);
        cleanup_free char *pattern = restic_layout_pattern(path);
        if (override->fd < 0)
            restic_run_add(run, "--exclude=%s", pattern);
        else
            sandbox_cover(&run->box, override->fd, path);
    }
}

static int save(const struct restic *r, struct saving *s, const char *marker_path,
                const char *marker, struct err *err)
{
    const struct restic_backup *backup = s->backup;
    cleanup_restic_run struct restic_run run;
    struct err cause;
    restic_run_init(&run, r, RESTIC_GROWS, "backup", "--json", NULL);
    add_arguments(&run, backup);
    sandbox_write(&run.box, marker_path, marker);
    for (size_t i = 0; i < backup->sources_n; i++) {
        cleanup_free char *path = str_printf("%s/%s", backup->path, backup->sources[i].name);
        if (i == 0 && s->view)
            sandbox_attach(&run.box, view_mount_fd(s->view), path,
                           S_ISDIR(moment_listing(backup->moment)->entries->mode));
        else
            sandbox_mount(&run.box, backup->sources[i].path, path, SANDBOX_READ);
    }
    add_selection(&run, backup);
    add_overrides(&run, backup);
    /* Not CAP_DAC_READ_SEARCH: that opens any file of a source's file system by its handle. */
    run.capabilities = 1U << CAP_DAC_OVERRIDE;
    run.on_output = on_summary;
    run.on_error = on_item_error;
    run.arg = s;
    int rv = restic_run(&run, &cause);
    if (s->unreadable > 0 && (rv == 0 || run.status == EXIT_INCOMPLETE))
        return err_set(err, ERR_IO,
                       "the backup is incomplete: %" PRId64
                       " of its files could not be saved, starting with %s",
                       s->unreadable, s->first_unreadable);
    if (rv < 0 && !(run.status == EXIT_INCOMPLETE && s->vanished > 0))
        return err_set_from(err, &cause, rv, "%s", cause.msg);
    return *s->saved.id
               ? 0
               : err_set(err, ERR_FAILED,
                         "restic did not report a snapshot, so the backup counts as failed");
}

static void *open_draft_file(void *arg, const char *path)
{
    const struct saving *s = arg;
    cleanup_free char *entry = str_printf("%s/%s", s->backup->sources[0].name, path);
    return restic_stream_new(s->r, &s->draft, entry, &s->has_ended);
}

static int read_draft_file(void *stream, char *ret, size_t len, int64_t offset, struct err *err)
{
    return restic_stream_read(stream, ret, len, offset, err);
}

static void close_draft_file(void *stream)
{
    restic_stream_free(stream);
}

static int save_moment(const struct restic *r, struct saving *s, const char *marker_path,
                       const char *marker, struct err *err)
{
    const struct moment_draft draft = {open_draft_file, read_draft_file, close_draft_file, s};
    cleanup_free char *id = str_copy(s->backup->draft_id);
    cleanup_free char *path = str_copy(s->backup->path);
    struct restic patient = *r;
    struct err cause;
    if (moment_uses_draft(s->backup->moment))
        patient.stall_ms = DRAFT_STALL_MS;
    s->r = r;
    s->draft = (struct restic_snapshot){.id = id, .path = path};
    if (view_start(s->backup->moment, &draft, &s->view, err) < 0)
        return err->code;
    const int rv = save(&patient, s, marker_path, marker, err);
    s->has_ended = true;
    if (view_stop(s->view, &cause) == 0 || (rv < 0 && cause.code == ERR_CANCELED))
        return rv;
    *err = cause;
    return err->code;
}

/* The cache has a file of that name, which saves starting restic again. */
static int complete_id(const struct restic *r, const char *path, char id[RESTIC_ID_SIZE],
                       struct err *err)
{
    cleanup_free char *name = str_printf("cache/*/snapshots/%.2s/%s*", id, id);
    cleanup_free char *pattern = restic_cache_path(r->rt, r->access->url, name);
    struct restic_snapshot *snapshots;
    size_t n;
    glob_t found = {0};
    if (glob(pattern, 0, NULL, &found) == 0 && found.gl_pathc == 1 &&
        restic_is_id(basename(found.gl_pathv[0])))
        str_fill(id, RESTIC_ID_SIZE, basename(found.gl_pathv[0]));
    globfree(&found);
    if (restic_is_id(id))
        return 0;
    int rv = restic_snapshots(r, path, &snapshots, &n, err);
    if (rv < 0)
        return rv;
    for (size_t i = n; i > 0 && !restic_is_id(id); i--)
        if (str_starts(snapshots[i - 1].id, id))
            str_fill(id, RESTIC_ID_SIZE, snapshots[i - 1].id);
    record_free_list(&restic_snapshot_type, snapshots, n);
    return restic_is_id(id)
               ? 0
               : err_set(err, ERR_CORRUPT, "the backup was saved, but the target does not list it");
}

/* That takes the snapshot, the index, a pack of trees and a pack of data from the target. */
static int read_back(const struct restic *r, const char *id, const char *marker_path,
                     const char *marker, struct err *err)
{
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_READS | RESTIC_UNCACHED, "dump", id, marker_path, NULL);
    int rv = restic_run(&run, err);
    if (rv == 0 && !str_equal(run.out.data, marker))
        rv = err_set(err, ERR_CORRUPT,
                     "the data from the backup target differs from what was saved");
    return rv;
}

/* Not earlier, because a restic that starts meanwhile would inherit the mount, and wait for it. */
static void free_view(struct saving *s)
{
    view_free(s->view);
}

int restic_backup(const struct restic *r, const struct restic_backup *backup,
                  struct restic_saved *ret, struct err *err)
{
    __attribute__((cleanup(free_view))) struct saving s = {.backup = backup,
                                                           .started_ms = clock_wall_ms()};
    *ret = (struct restic_saved){0};
    int rv = check_request(backup, err);
    if (rv < 0)
        return rv;
    cleanup_free char *marker_path = str_printf("%s/" RESTIC_MARKER, backup->path);
    cleanup_free char *marker = make_marker(backup);
    rv = (backup->moment ? save_moment : save)(r, &s, marker_path, marker, err);
    if (!*s.saved.id)
        return rv;
    struct err cause;
    int verified = restic_is_id(s.saved.id) ? 0 : complete_id(r, backup->path, s.saved.id, &cause);
    *ret = s.saved;
    ret->files -= ret->files > 0;
    ret->bytes -= ret->bytes >= (int64_t)strlen(marker) ? (int64_t)strlen(marker) : 0;
    if (rv < 0 || (rv = check_sources(backup, err)) < 0)
        return rv;
    if (verified < 0 || read_back(r, ret->id, marker_path, marker, &cause) < 0)
        return err_set_from(err, &cause, cause.code, "cannot verify the saved backup: %s",
                            cause.msg);
    if (backup->originals)
        restic_parent_keep(r, backup, ret->id);
    return 0;
}
