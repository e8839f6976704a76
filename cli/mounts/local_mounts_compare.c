/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out what uploading a mounted path would change in the cluster, and what the user has to
 * confirm. */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "base/text/plural.h"
#include "cli/common/cli.h"
#include "cli/common/files_send.h"
#include "cli/mounts/local_mounts_internal.h"

enum {
    LIST_INLINE_MAX = 512 << 10, /* bytes; for a longer list the set is sent first */
};

static void change_all(struct local_mounts *b, const struct source *root)
{
    for (size_t i = 0; i < b->n; i++)
        b->sources[i].changed |= b->sources[i].root == root;
}

/* Takes over @message. If @lines is not NULL, it is shown among those. */
static void add_danger(struct local_mounts *b, struct buf *lines, int reason, char *message)
{
    LIST_ADD(b->project->read.findings) =
        (struct deploy_finding){.level = DEPLOY_DANGEROUS,
                                .reason = str_copy(reason_name(reason)),
                                .object = str_copy(b->project->name),
                                .message = message};
    if (lines)
        buf_printf(lines, "%s\n", message);
}

static void list_paths(struct local_mounts *b, const struct files_paths *paths)
{
    for (size_t i = 0; i < paths->first_n; i++)
        buf_printf(&b->questions, "  %s\n", str_or_empty(paths->first[i]));
    if (paths->count > (int64_t)paths->first_n)
        buf_printf(&b->questions, "  and %lld more\n",
                   (long long)paths->count - (long long)paths->first_n);
}

static int ask(struct local_mounts *b, const struct source *s,
               struct files_compare_request *request, struct files_compare_reply *ret,
               struct err *err)
{
    request->stack = b->project->name;
    request->bytes = s->scan.bytes;
    return cli_call_within(b->cli, "files.compare", request, ret, files_timeout_ms(&s->scan), err);
}

static void doubt(struct local_mounts *b, const struct source *s, const char *node,
                  const struct err *why)
{
    buf_printf(&b->questions,
               "%s has changed, and %s cannot check whether a container also changed it: %s\n",
               s->name, node, why->msg);
}

/* --- volumes ---------------------------------------------------------------------------------- */

/* True if @s was last deployed as a directory on its node, and a restore has made it a volume. */
static bool was_directory(const struct local_mounts *b, const struct source *s)
{
    for (size_t i = 0; i < b->look.services_n && !local_mounts_is_folder(s); i++)
        for (size_t k = 0; k < b->look.services[i].mounts_n; k++) {
            const struct mount_spec *m = &b->look.services[i].mounts[k];
            if (m->in_place && str_equal(m->source, s->volume))
                return true;
        }
    return false;
}

static void take_answer(struct local_mounts *b, struct source *s, const char *node,
                        const struct files_compare_reply *reply)
{
    int64_t updated = reply->written.count + reply->deleted.count + reply->conflicts.count;
    s->updated = updated > s->updated ? updated : s->updated;
    for (size_t i = 0; i < b->n; i++)
        for (size_t k = 0; k < reply->parts_n && b->sources[i].root == s; k++)
            b->sources[i].changed |= str_equal(b->sources[i].part, str_or_empty(reply->parts[k]));
    if (reply->kept.first_n > 0)
        buf_printf(&b->warnings,
                   "%s: keeping %lld file%s on %s that another checkout deployed, such as %s; "
                   "--mirror deletes such files\n",
                   s->name, (long long)reply->kept.count, plural(reply->kept.count), node,
                   str_or_empty(reply->kept.first[0]));
    if (reply->conflicts.count > 0)
        buf_printf(
            &b->questions,
            "%s: changed both locally and on %s, whose version would be renamed to NAME.kept-N:\n",
            s->name, node);
    list_paths(b, &reply->conflicts);
    if (reply->conflicts.count > 0)
        buf_printf(&b->questions, "The services that can write to %s would restart.\n", s->name);
    const bool is_doubtful = reply->written.count > 0 && was_directory(b, s);
    if (is_doubtful) {
        buf_printf(&b->questions,
                   "%s may be outdated, because volume %s has replaced it; these files would be "
                   "written on %s:\n",
                   s->name, s->volume, node);
        list_paths(b, &reply->written);
    }
    if (reply->deleted.count > 0)
        buf_printf(&b->questions, "%s: deleted locally, and would be deleted on %s:\n", s->name,
                   node);
    list_paths(b, &reply->deleted);
    if ((is_doubtful || reply->conflicts.count + reply->deleted.count > 0) && !b->options.yes)
        buf_puts(&b->questions, "Use --keep-data to leave the volume unchanged.\n");
}

static int compare_on(struct local_mounts *b, struct source *s, const char *node, struct err *err)
{
    const struct buf *list = &s->scan.documents[FILES_BLOB_LIST];
    cleanup_of(files_compare_reply) struct files_compare_reply reply = {0};
    cleanup_free char **parts = mem_alloc(b->n, sizeof(*parts));
    struct files_compare_request request = {.node = (char *)(uintptr_t)node,
                                            .volume = s->volume,
                                            .digest = s->scan.digest,
                                            .checkout = b->checkout,
                                            .parts = parts};
    struct err why = {0};
    if (list->len <= LIST_INLINE_MAX)
        request.list = (struct bytes){(unsigned char *)list->data, list->len};
    for (size_t i = 0; i < b->n; i++)
        if (b->sources[i].root == s)
            parts[request.parts_n++] = (char *)(uintptr_t)b->sources[i].part;
    int rv = ask(b, s, &request, &reply, &why);
    if (rv == ERR_DENIED && !b->dry_run)
        return err_set_from(err, &why, rv, "%s", why.msg);
    /* The files would be replaced unseen when that node returns. */
    if (b->options.keep_changed && cli_may_retry(rv) && *str_or_empty(s->known->home))
        return err_set(err, ERR_UNAVAILABLE, "cannot compare %.40s with its volume on %.63s: %.90s",
                       s->name, node, why.msg);
    if (rv == 0 && reply.conflicts.first_n > 0)
        add_danger(b, NULL, REASON_FILE_CONFLICT,
                   str_printf("%s: the deploy would replace %s, which a container has changed",
                              s->name, str_or_empty(reply.conflicts.first[0])));
    if (rv == 0) {
        take_answer(b, s, node, &reply);
    } else {
        doubt(b, s, node, &why);
        change_all(b, s);
    }
    return 0;
}

static int compare_volume(struct local_mounts *b, struct source *s, struct err *err)
{
    bool long_list = s->scan.documents[FILES_BLOB_LIST].len > LIST_INLINE_MAX;
    if (!*s->scan.digest || (str_equal(s->scan.digest, s->known->files) && !b->options.mirror))
        return 0;
    if (long_list && b->dry_run) {
        buf_printf(&b->warnings,
                   "%s has too many files to compare in a plan; the deploy will compare them\n",
                   s->name);
        change_all(b, s);
        return 0;
    }
    int rv = long_list ? files_send(b->cli, &s->scan, s->name, &s->sent_bytes, err) : 0;
    if (rv == 0 && *str_or_empty(s->known->home))
        return compare_on(b, s, s->known->home, err);
    /* A global service has its volume on every node. */
    for (size_t i = 0; i < b->look.members_n && rv == 0; i++)
        rv = compare_on(b, s, b->look.members[i], err);
    return rv;
}

/* The project was moved or copied on its node. */
static void compare_place(struct local_mounts *b, struct source *s)
{
    cleanup_free char *place = local_mounts_place(s);
    const char *before = str_or_empty(s->known->folder);
    if (!*before || str_equal(before, place))
        return;
    change_all(b, s);
    if (file_exists(before) || s->kind == SOURCE_MISSING)
        add_danger(
            b, &b->questions, REASON_STORAGE_CHANGED,
            str_printf("%s would change from %s to %s; no data is moved.", s->name, before, place));
}

/* --- files that travel ------------------------------------------------------------------------ */

/* A mount of @s as it is deployed, preferably a writable one. */
static const struct mount_spec *deployed_mount(const struct local_mounts *b, const struct source *s)
{
    const struct mount_spec *found = NULL;
    for (size_t i = 0; i < b->look.services_n; i++)
        for (size_t k = 0; k < b->look.services[i].mounts_n; k++) {
            const struct mount_spec *m = &b->look.services[i].mounts[k];
            if (mount_travels(m) && str_equal(m->source, s->name) && (!found || !m->read_only))
                found = m;
        }
    return found;
}

static void compare_copies(struct local_mounts *b, const struct source *s,
                           const struct mount_spec *old, bool changed)
{
    for (size_t i = 0; i < b->look.members_n; i++) {
        cleanup_of(files_compare_reply) struct files_compare_reply reply = {0};
        struct files_compare_request request = {
            .node = b->look.members[i], .source = s->name, .digest = old->digest};
        struct err why;
        if (ask(b, s, &request, &reply, &why) < 0 && changed)
            doubt(b, s, request.node, &why);
        if (reply.conflicts.first_n == 0)
            continue;
        if (changed)
            add_danger(
                b, &b->questions, REASON_FILE_CONFLICT,
                str_printf(
                    "%s: changed both locally and by a container on %s, whose version would be "
                    "left unused in %s",
                    s->name, request.node, str_or_empty(reply.conflicts.first[0])));
        else
            buf_printf(&b->warnings,
                       "%s: a container changed its copy in %s, which exists only on %s; mount a "
                       "directory to keep such changes in a volume\n",
                       s->name, str_or_empty(reply.conflicts.first[0]), request.node);
    }
}

/* True if a service reads something else now where it would get @s. The daemon tells of what it
 * writes to. */
static bool takes_a_place(const struct local_mounts *b, const struct source *s)
{
    for (size_t i = 0; i < b->project->services_n; i++) {
        const struct compose_service *service = &b->project->services[i];
        for (size_t k = 0; k < service->spec.mounts_n; k++) {
            const struct mount_spec *m = &service->spec.mounts[k];
            const struct mount_spec *old = m->kind == MOUNT_FILES && str_equal(m->source, s->name)
                                               ? local_mounts_deployed(b, service->name, m->target)
                                               : NULL;
            if (old && (old->read_only || old->kind == MOUNT_BIND) &&
                !str_equal(old->source, s->name))
                return true;
        }
    }
    return false;
}

int local_mounts_compare(struct local_mounts *b, struct source *s, struct err *err)
{
    const struct mount_spec *old = deployed_mount(b, s);
    bool changed = old && !str_equal(old->digest, s->scan.digest);
    const bool is_new = !old && s->fate == FATE_TRAVELS && !s->known;
    if (s->kind == SOURCE_MISSING && (changed || (is_new && takes_a_place(b, s))))
        add_danger(b, changed ? &b->questions : NULL, REASON_FILE_LOST,
                   str_printf("%s %s locally; its services would get an empty directory.", s->name,
                              changed ? "no longer exists" : "does not exist"));
    else if (changed && s->fate == FATE_TRAVELS && s->kind == SOURCE_FOLDER &&
             local_mounts_is_placeholder(s))
        add_danger(
            b, &b->warnings, REASON_FILE_LOST,
            str_printf("%s has only placeholder files here, and its services get nothing else; "
                       "'wherry rollback' brings the earlier files back",
                       s->name));
    else if (old && !old->read_only)
        compare_copies(b, s, old, changed);
    if (s->fate != FATE_VOLUME || !s->known)
        return 0;
    if (s->in_place)
        compare_place(b, s);
    return compare_volume(b, s, err);
}
