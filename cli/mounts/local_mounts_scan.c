/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which mounted paths stay in place, and scans the others for upload. */
#include "base/base.h"
#include "cli/common/placeholder_files.h"
#include "cli/mounts/local_mounts_internal.h"

#include <fnmatch.h>

enum {
    TRAVELS_MAX = 1 << 30, /* bytes; on a node, a larger source is used where it is */
};

struct scanning {
    const struct local_mounts *beside;
    const struct source *source;
};

static enum files_choice on_entry(void *arg, const char *path, bool folder)
{
    const struct scanning *scanning = arg;
    const struct local_mounts *b = scanning->beside;
    /* With the project's own history, every commit would be an update. */
    if (strcmp(path, ".git") == 0 && fileset_below(b->folder, scanning->source->path))
        return FILES_SKIP;
    for (const struct source *inner = scanning->source + 1; inner < b->sources + b->n; inner++) {
        if (!str_equal(local_mounts_inside(inner, scanning->source), path))
            continue;
        if (inner->fate == FATE_VOLUME) /* it is mounted over this place */
            return FILES_SKIP;
        if (inner->fate == FATE_PART && !folder)
            return FILES_MOUNTED;
    }
    return FILES_TAKE;
}

/* A volume that has content somewhere else stays there. */
static bool may_stay(const struct local_mounts *b, const struct source *s)
{
    const struct files_volume *known = s->known;
    if (!b->look.here && *s->name != '/')
        return false;
    if (known && *str_or_empty(known->home))
        return *str_or_empty(known->folder) && str_equal(known->home, b->look.node);
    return !s->elsewhere;
}

static int scan(const struct local_mounts *b, struct source *s, int64_t max_bytes, struct err *err)
{
    struct scanning scanning = {b, s};
    const struct files_scan_options options = {
        .owners = s->writable ? FILES_OWNERS_ALL : FILES_OWNERS_PRIVATE,
        .filter = on_entry,
        .arg = &scanning,
        .max_bytes = max_bytes,
    };
    return files_scan(s->kind == SOURCE_MISSING ? NULL : s->path, &options, &s->scan, err);
}

bool local_mounts_is_placeholder(const struct source *s)
{
    static const char *const patterns[] = {
        ".gitignore", ".gitkeep",     ".gitattributes", ".hgignore", ".hgkeep", ".keep*",
        ".empty",     ".placeholder", ".dockerignore",  ".DS_Store", "README",  "README.*"};
    for (size_t i = 0; i < s->scan.set.n; i++) {
        const struct fileset_entry *e = &s->scan.set.entries[i];
        const char *slash = strrchr(e->path, '/');
        bool known = e->size == 0;
        for (size_t k = 0; k < ARRAY_SIZE(patterns) && s->kind == SOURCE_FOLDER; k++)
            known |= fnmatch(patterns[k], slash ? slash + 1 : e->path, FNM_CASEFOLD) == 0;
        if (!known)
            return false;
    }
    return true;
}

static int scan_volume(struct local_mounts *b, struct source *s, struct err *err)
{
    if (local_mounts_has_moved(s)) {
        if (s->kind != SOURCE_MISSING)
            buf_printf(&b->warnings,
                       "%s is not used, because its data has moved to volume %s; to deploy files "
                       "that only you change, mount them with :ro\n",
                       s->name, s->volume);
        return 0;
    }
    /* A volume of one file is that file's folder, in which a link would lead nowhere. */
    s->in_place = may_stay(b, s) && (!*s->part || str_equal(strrchr(s->real, '/') + 1, s->part));
    if (s->in_place || s->kind == SOURCE_MISSING || (s->known && b->options.keep_data))
        return 0;
    int rv = scan(b, s, 0, err);
    /* A fresh checkout has no data, which is no wish to empty the volume. */
    if (rv < 0 || !s->known || !local_mounts_is_placeholder(s))
        return rv;
    if (s->scan.bytes > 0 && !str_equal(s->scan.digest, s->known->files))
        buf_printf(&b->warnings, "%s has only placeholder files: its volume is left unchanged\n",
                   s->name);
    files_scan_release(&s->scan);
    return 0;
}

static int scan_traveller(struct local_mounts *b, struct source *s, struct err *err)
{
    bool stays = may_stay(b, s);
    struct err why = {0};
    int rv = scan(b, s, stays || local_mounts_has_moved(s) ? TRAVELS_MAX : 0, &why);
    if ((rv == ERR_TOOBIG && (stays || s->known)) ||
        (rv == 0 && s->known && local_mounts_is_placeholder(s))) {
        files_scan_release(&s->scan);
        s->fate = FATE_VOLUME;
        s->root = s;
        return stays ? scan_volume(b, s, err) : 0;
    }
    return rv < 0 ? err_set_from(err, &why, rv, "%s", why.msg) : 0;
}

/* A data folder is expected to be missing at first; a file or something to read is not. */
static void warn_missing(struct local_mounts *b, const struct source *s)
{
    if (s->kind == SOURCE_MISSING && !s->known && s->fate != FATE_PART && !s->live_node &&
        (local_mounts_is_like_file(s->path) || !s->writable))
        buf_printf(&b->warnings, "%s does not exist: mounting an empty directory instead\n",
                   s->name);
}

static void warn_of_stand_ins(struct local_mounts *b, const struct source *s)
{
    cleanup_free char *what = str_printf("the mount of %s", s->name);
    const char *lfs = placeholder_files_report_lfs(b->project, &s->scan, what);
    const char *encrypted = placeholder_files_find_encrypted(&s->scan);
    if (lfs)
        buf_printf(&b->warnings, "%s\n", lfs);
    if (encrypted)
        buf_printf(&b->warnings,
                   "%s gets %s as sops has encrypted it; to have it decrypted, declare it under "
                   "secrets:\n",
                   what, encrypted);
}

int local_mounts_scan(struct local_mounts *b, struct err *err)
{
    /* Inner ones first: a folder leaves out what became a volume. */
    for (size_t i = b->n; i > 0; i--) {
        struct source *s = &b->sources[i - 1];
        int rv = s->fate == FATE_VOLUME    ? scan_volume(b, s, err)
                 : s->fate == FATE_TRAVELS ? scan_traveller(b, s, err)
                                           : 0;
        if (rv == ERR_TOOBIG)
            return err_wrap(
                err, "%.80s is too large; copy the project to a node and deploy it there", s->name);
        if (rv < 0)
            return rv;
    }
    for (size_t i = 0; i < b->n; i++) {
        warn_missing(b, &b->sources[i]);
        warn_of_stand_ins(b, &b->sources[i]);
    }
    return 0;
}
