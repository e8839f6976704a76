/* SPDX-License-Identifier: Apache-2.0 */
/* Mounts a read-only path directly, instead of copying it, if another service writes to it. A copy
 * would soon be out of date. */
#include "base/base.h"
#include "base/fs/open_inside.h"
#include "base/list.h"
#include "cli/mounts/local_mounts_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <unistd.h>

static bool overlap(const char *a, const char *b)
{
    return fileset_below(a, b) || fileset_below(b, a);
}

static bool is_copied(const struct source *s)
{
    return s->fate == FATE_TRAVELS && !s->writable && !s->known;
}

/* --- a writer in this project ----------------------------------------------------------------- */

/* True when the links in @part lead to the same file wherever the directory @outer is. */
static bool has_relative_links(const struct source *outer, const char *part)
{
    struct open_how how = {.flags = O_PATH | O_CLOEXEC, .resolve = RESOLVE_BENEATH};
    cleanup_close int root = open(outer->path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    cleanup_close int fd = root < 0 ? -1 : open_resolved(root, part, &how);
    return fd >= 0 || errno == EAGAIN; /* if in doubt, the node checks where it leads */
}

/* A link in the volume is left for the node to follow: certbot points it at each new certificate.
 */
static void join_linked_volume(const struct local_mounts *b, struct source *s)
{
    struct source *outer = NULL;
    for (struct source *other = b->sources; other < b->sources + b->n; other++)
        if (other->fate == FATE_VOLUME && *other->name != '/' &&
            fileset_below(s->real, other->real) &&
            (!outer || strlen(other->real) > strlen(outer->real)))
            outer = other;
    if (!outer)
        return;
    const char *named = fileset_below(s->path, outer->path);
    s->fate = FATE_PART;
    s->root = outer;
    outer->elsewhere |= s->elsewhere;
    if (*outer->part)
        s->part = outer->part;
    else if (named && b->look.level >= FILES_CHECKOUT_LEVEL && has_relative_links(outer, named))
        s->part = named;
    else
        s->part = fileset_below(s->real, outer->real);
}

static void warn_linked_content(struct local_mounts *b, const struct source *s)
{
    for (const struct source *inner = b->sources; inner < b->sources + b->n; inner++)
        if (inner->fate == FATE_VOLUME && *inner->name != '/' &&
            fileset_below(inner->real, s->real) && !local_mounts_inside(inner, s))
            buf_printf(&b->warnings,
                       "%s is mounted as a copy, which does not show what is written to %s; mount "
                       "both by paths without symbolic links\n",
                       s->name, inner->name);
}

/* --- other writers ---------------------------------------------------------------------------- */

/* What this deploy's own services mount is in the project, and is about to change. */
static void replace_own_uses(struct local_mounts *b)
{
    struct files_look_reply *look = &b->look;
    for (size_t i = 0; i < b->project->services_n; i++) {
        const struct compose_service *service = &b->project->services[i];
        cleanup_free char *title = str_printf("%s.%s", b->project->name, service->name);
        for (size_t k = look->uses_n; k > 0; k--) {
            if (!str_equal(look->uses[k - 1].service, title))
                continue;
            record_release(&files_use_type, &look->uses[k - 1]);
            look->uses[k - 1] = look->uses[--look->uses_n];
        }
        for (size_t k = 0; k < service->spec.mounts_n && look->here; k++) {
            const struct mount_spec *m = &service->spec.mounts[k];
            if (!m->read_only && *str_or_empty(m->source) == '/')
                LIST_ADD(look->uses) = (struct files_use){.service = str_copy(title),
                                                          .node = str_copy(look->node),
                                                          .path = str_copy(m->source),
                                                          .writes = true};
        }
    }
}

static bool is_on_this_node(const struct local_mounts *b, const struct files_use *use)
{
    return b->look.here && str_equal(use->node, b->look.node);
}

/* A service that can write to a whole project, such as an editor, does not produce its files. */
static bool writes_to(const struct local_mounts *b, const struct files_use *use,
                      const struct source *s)
{
    if (!use->writes || (!is_on_this_node(b, use) && !str_equal(use->host, b->host)))
        return false;
    cleanup_free char *written = local_mounts_resolve(str_or_empty(use->path));
    cleanup_free char *project = local_mounts_resolve(b->folder);
    return !str_equal(written, "/") && !fileset_below(project, written) &&
           overlap(s->real, written);
}

/* The live path that a deploy on the node itself gave to the mounts of @s, or NULL. */
static const char *deployed_path(const struct local_mounts *b, const struct source *s)
{
    for (size_t i = 0; i < b->project->services_n; i++) {
        const struct compose_service *service = &b->project->services[i];
        for (size_t k = 0; k < service->spec.mounts_n; k++) {
            const struct mount_spec *m = &service->spec.mounts[k];
            const struct mount_spec *old = local_mounts_deployed(b, service->name, m->target);
            if (str_equal(m->source, s->name) && old && old->kind == MOUNT_BIND && old->read_only &&
                *str_or_empty(old->source) == '/' && str_ends(old->source, strrchr(s->path, '/')))
                return old->source;
        }
    }
    return NULL;
}

static bool stay_live(const struct local_mounts *b, struct source *s)
{
    const char *path = b->look.here ? NULL : deployed_path(b, s);
    for (size_t i = 0; path && i < b->look.uses_n; i++) {
        const struct files_use *use = &b->look.uses[i];
        if (!use->writes || !*str_or_empty(use->node) || !overlap(path, str_or_empty(use->path)))
            continue;
        free(s->path);
        s->path = str_copy(path);
        s->part = "";
        s->fate = FATE_MACHINE;
        s->live_node = use->node;
        return true;
    }
    return false;
}

static void follow_writer(struct local_mounts *b, struct source *s)
{
    const struct files_use *writer = NULL;
    for (size_t i = 0; i < b->look.uses_n; i++)
        if (writes_to(b, &b->look.uses[i], s) && (!writer || !is_on_this_node(b, writer)))
            writer = &b->look.uses[i];
    if (writer && is_on_this_node(b, writer) && !s->elsewhere) {
        s->fate = FATE_MACHINE;
        s->live_node = writer->node;
    } else if (!stay_live(b, s) && writer) {
        buf_printf(&b->warnings,
                   "%s is mounted as a copy, which does not show what %s writes to it; use a named "
                   "volume in both services\n",
                   s->name, writer->service);
    }
}

static void warn_readers(struct local_mounts *b, const struct source *s)
{
    for (size_t i = 0; i < b->look.uses_n; i++) {
        const struct files_use *use = &b->look.uses[i];
        if (use->writes || !str_equal(use->host, b->host))
            continue;
        cleanup_free char *copied = local_mounts_resolve(str_or_empty(use->path));
        if (overlap(copied, s->real) && !fileset_below(str_or_empty(use->project), s->real))
            buf_printf(&b->warnings,
                       "%s has a copy of %s, which does not show what is written to %s; %s\n",
                       use->service, copied, s->name,
                       b->look.here ? "deploy its stack again to mount the directory itself"
                                    : "use a named volume in both services");
    }
}

void local_mounts_keep_live(struct local_mounts *b)
{
    replace_own_uses(b);
    for (struct source *s = b->sources; s && s < b->sources + b->n; s++) {
        if (s->fate == FATE_VOLUME && s->writable && (*s->name != '/' || b->look.here))
            warn_readers(b, s);
        if (is_copied(s))
            join_linked_volume(b, s);
        if (is_copied(s))
            follow_writer(b, s);
        if (is_copied(s))
            warn_linked_content(b, s);
    }
}
