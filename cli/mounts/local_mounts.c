/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/mounts/local_mounts.h"

#include "base/base.h"
#include "base/fs/any_checkout_name.h"
#include "base/fs/file.h"
#include "cli/common/cli.h"
#include "cli/common/files_send.h"
#include "cli/mounts/local_mounts_internal.h"
#include "cli/text/confirm.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#define cleanup_beside __attribute__((cleanup(local_mounts_release)))

static bool is_relative(const struct mount_spec *mount)
{
    return mount->kind == MOUNT_FILES;
}

static bool has_mount(const struct compose_project *project, bool (*is)(const struct mount_spec *))
{
    for (size_t i = 0; i < project->services_n; i++)
        for (size_t k = 0; k < project->services[i].spec.mounts_n; k++)
            if (is(&project->services[i].spec.mounts[k]))
                return true;
    return false;
}

static int look(struct local_mounts *b, bool sends, struct err *err)
{
    struct stat st;
    b->folder = compose_source_path(b->project->file, "..");
    if (stat(b->folder, &st) < 0)
        return err_errno(err, errno, "%.150s", b->folder);
    cleanup_free struct spec *specs = local_mounts_requirements(b->project);
    const struct files_look_request request = {.specs = specs,
                                               .specs_n = b->project->services_n,
                                               .stack = b->project->name,
                                               .folder = b->folder,
                                               .sends = sends,
                                               .device = (int64_t)st.st_dev,
                                               .inode = (int64_t)st.st_ino,
                                               .born_ms = file_born_ms(AT_FDCWD, b->folder)};
    int rv = cli_call(b->cli, "files.look", &request, &b->look, err);
    if (rv == ERR_UNSUPPORTED)
        return err_set(err, rv,
                       "mounts with a relative path require all nodes to be upgraded; see 'wherry "
                       "node ls' for their versions");
    char host[HOST_NAME_MAX + 1] = "";
    gethostname(host, sizeof(host) - 1);
    b->host = str_copy(host);
    /* A new clone at the same path is another checkout, and a renamed one is the same. */
    if (b->options.checkout)
        b->checkout = str_copy(b->options.checkout);
    else if (rv == 0 && b->look.level >= FILES_CHECKOUT_LEVEL)
        b->checkout = b->options.mirror ? str_copy(FILES_ANY_CHECKOUT)
                                        : str_printf("%s %" PRId64 " %" PRId64, host, request.inode,
                                                     request.born_ms);
    return rv;
}

/* Find out all there is to know before anything changes. */
static int survey(struct local_mounts *b, struct err *err)
{
    bool relative = has_mount(b->project, is_relative);
    if (!relative && !has_mount(b->project, local_mounts_may_claim))
        return 0;
    int rv = look(b, relative, err);
    if (rv == ERR_UNSUPPORTED && !relative) { /* older nodes know bind mounts */
        *err = (struct err){0};
        return 0;
    }
    if (rv < 0)
        return rv;
    local_mounts_claim(b);
    if ((rv = local_mounts_find(b, err)) < 0)
        return rv;
    local_mounts_follow_services(b);
    local_mounts_keep_live(b);
    rv = local_mounts_scan(b, err);
    local_mounts_warn_of_placement(b);
    for (size_t i = 0; i < b->n && rv == 0; i++)
        rv = local_mounts_compare(b, &b->sources[i], err);
    return rv;
}

static const char *home_of(const struct local_mounts *b, const struct source *s)
{
    if (s->live_node)
        return s->live_node;
    if (s->root && s->root->in_place)
        return b->look.node;
    return s->root && s->root->known ? str_or_empty(s->root->known->home) : "";
}

static void describe(const struct local_mounts *b, const struct source *s, struct buf *out)
{
    char size[UNITS_TEXT];
    if (s->live_node)
        buf_printf(out, "%s on %s itself, because another service writes to it", s->path,
                   s->live_node);
    else if (s->fate == FATE_MACHINE)
        buf_printf(out, "%s on the task's node", s->path);
    else if (s->fate == FATE_TRAVELS)
        buf_puts(out, "uploaded with the deploy");
    else
        buf_printf(out, "%svolume %s", s->fate == FATE_PART ? "part of " : "", s->root->volume);
    if (s->fate == FATE_VOLUME && local_mounts_is_folder(s))
        buf_printf(out, ", which is %s on %s",
                   s->known && !s->in_place ? s->known->folder : s->real, home_of(b, s));
    else if (s->fate == FATE_VOLUME && !s->known)
        buf_puts(out, s->scan.files > 0 ? ", initialized from local files" : ", initially empty");
    if (s->scan.files > 0)
        buf_printf(out, "; %lld file%s, %s", (long long)s->scan.files,
                   s->scan.files == 1 ? "" : "s", units_size(s->scan.bytes, size));
    if (s->updated > 0)
        buf_printf(out, "; %lld changed", (long long)s->updated);
    if (s->scan.files > 0 || s->in_place)
        buf_printf(out, "; %s %s", s->sent_bytes > 0 ? units_size(s->sent_bytes, size) : "nothing",
                   b->dry_run ? "to send" : "sent");
}

/* --- deploy ----------------------------------------------------------------------------------- */

/* The deploy must survive the loss of the called node from the moment it is acknowledged, so one
 * more node gets the set now. The other keepers fetch it by themselves. */
static void spread(struct local_mounts *b, const struct source *s)
{
    struct err why = {.msg = "no other node is up"};
    for (size_t i = 0; i < b->look.members_n && i < FILES_KEEPERS; i++)
        if (!str_equal(b->look.members[i], b->look.node) &&
            files_spread(b->cli, &s->scan, b->look.members[i], &why) == 0)
            return;
    if (b->look.members_all > 1)
        cli_warn("only node %s has the files of %s for now, because the upload to a second node "
                 "failed: %s",
                 b->look.node, s->name, why.msg);
}

static int send_source(struct local_mounts *b, struct source *s, struct err *err)
{
    cleanup_buf struct buf line = BUF_INIT, clean = BUF_INIT;
    int64_t bytes = 0;
    if (*s->scan.digest) {
        if (files_send(b->cli, &s->scan, s->name, &bytes, err) < 0)
            return err_wrap(err, "send %.80s", s->name);
        spread(b, s);
    }
    s->sent_bytes += bytes;
    if (s->sent_bytes == 0 && s->updated == 0 && (s->fate != FATE_VOLUME || s->known) &&
        !s->live_node)
        return 0;
    buf_printf(&line, "%s: ", s->name);
    describe(b, s, &line);
    text_clean(line.data, &clean);
    puts(str_or_empty(clean.data));
    fflush(stdout);
    return 0;
}

static void warn_lines(struct buf *text)
{
    for (char *rest = text->data, *line; (line = strsep(&rest, "\n"));)
        if (*line)
            cli_warn("%s", line);
}

int local_mounts_prepare(struct cli *cli, struct compose_project *project,
                         const struct local_mounts_options *options, struct err *err)
{
    cleanup_beside struct local_mounts b = {.cli = cli, .project = project, .options = *options};
    const size_t first = project->read.findings_n;
    int rv = survey(&b, err);
    if (rv < 0)
        return rv;
    warn_lines(&b.warnings);
    if (options->yes || (options->strict && project->read.findings_n > first)) {
        warn_lines(&b.questions);
    } else if (b.questions.len > 0) {
        rv = confirm(b.questions.data, "deploy", err);
        for (size_t i = first; i < project->read.findings_n; i++)
            project->read.findings[i].is_confirmed = true;
    }
    for (size_t i = 0; i < b.n && rv == 0; i++)
        rv = send_source(&b, &b.sources[i], err);
    return rv < 0 ? rv : local_mounts_rewrite(&b, err);
}

/* --- plan ------------------------------------------------------------------------------------- */

static void add_item(struct plan_reply *plan, const struct plan_item *item)
{
    record_copy(&plan_item_type, item, &LIST_ADD(plan->items));
}

static void add_warning(struct plan_reply *plan, const char *text)
{
    LIST_ADD(plan->warnings) = str_copy(text);
}

static void note_mounts(const struct local_mounts *b, const struct compose_service *service,
                        struct plan_reply *notes)
{
    cleanup_free char *object = str_printf("%s.%s", b->project->name, service->name);
    for (size_t i = 0; i < service->spec.mounts_n; i++) {
        const struct mount_spec *m = &service->spec.mounts[i];
        const struct source *s = m->kind == MOUNT_FILES ? local_mounts_source(b, m->source) : NULL;
        cleanup_buf struct buf detail = BUF_INIT;
        if (!s)
            continue;
        buf_printf(&detail, "%s at %s: ", s->name, m->target);
        describe(b, s, &detail);
        add_item(notes, &(struct plan_item){.action = (char *)(uintptr_t) "mount",
                                            .object = object,
                                            .node = (char *)(uintptr_t)home_of(b, s),
                                            .detail = detail.data});
    }
}

int local_mounts_dry_run(struct cli *cli, struct compose_project *project,
                         const struct local_mounts_options *options, struct plan_reply *notes,
                         struct err *err)
{
    cleanup_beside struct local_mounts b = {
        .cli = cli, .project = project, .options = *options, .dry_run = true};
    int rv = survey(&b, err);
    for (size_t i = 0; i < b.n && rv == 0; i++)
        if (*b.sources[i].scan.digest)
            rv = files_missing(cli, &b.sources[i].scan, &b.sources[i].sent_bytes, err);
    if (rv < 0)
        return rv;
    for (size_t i = 0; i < project->services_n; i++)
        note_mounts(&b, &project->services[i], notes);
    buf_puts(&b.warnings, str_or_empty(b.questions.data));
    for (char *rest = b.warnings.data, *line; (line = strsep(&rest, "\n"));)
        if (*line)
            add_warning(notes, line);
    return local_mounts_rewrite(&b, err);
}

void local_mounts_add_notes(struct plan_reply *plan, const struct plan_reply *notes)
{
    for (size_t i = 0; i < notes->items_n; i++)
        add_item(plan, &notes->items[i]);
    for (size_t i = 0; i < notes->warnings_n; i++)
        add_warning(plan, notes->warnings[i]);
}
