/* SPDX-License-Identifier: Apache-2.0 */
/* Which paths a project mounts, and what becomes of each. */
#include "base/base.h"
#include "base/fs/sqlite_header.h"
#include "cli/mounts/local_mounts_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    NAME_SHOWN_MAX = 48, /* bytes of a path in the name of its volume */
};

struct source *local_mounts_source(const struct local_mounts *b, const char *name)
{
    for (size_t i = 0; i < b->n; i++)
        if (str_equal(b->sources[i].name, name))
            return &b->sources[i];
    return NULL;
}

const char *local_mounts_inside(const struct source *inner, const struct source *outer)
{
    const char *part = fileset_below(inner->path, outer->path);
    if (inner == outer || !part || outer->kind == SOURCE_FILE ||
        (*inner->name == '/') != (*outer->name == '/'))
        return NULL;
    return str_equal(part, fileset_below(inner->real, outer->real)) ? part : NULL;
}

/* --- volumes that the cluster has ------------------------------------------------------------- */

/* "./public/system" of the stack shop is "shop_dir.public.system". A path that cannot be spelled
 * like that without ambiguity gets a hash too. Users' data is found by these names for ever. */
static char *volume_name(const char *stack, const char *name, bool file)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-/";
    const char *rest = name + strspn(name, "./~");
    cleanup_buf struct buf out = BUF_INIT;
    char digest[DIGEST_TEXT];
    buf_printf(&out, "%s_%s.", stack, file ? "file" : "dir");
    for (size_t i = 0; rest[i] && i < NAME_SHOWN_MAX; i++)
        buf_append(&out, rest[i] != '/' && strchr(plain, rest[i]) ? &rest[i] : ".", 1);
    fileset_digest(name, strlen(name), digest);
    if (!str_starts(name, "./") || rest != name + 2 || rest[strspn(rest, plain)] ||
        strlen(rest) > NAME_SHOWN_MAX)
        buf_printf(&out, "%s%.8s", *rest ? "." : "", digest + strlen("sha256:"));
    return buf_take(&out);
}

const struct files_volume *local_mounts_known(const struct local_mounts *b, const char *name,
                                              bool file)
{
    cleanup_free char *volume = volume_name(b->project->name, name, file);
    for (size_t i = 0; i < b->look.volumes_n; i++)
        if (str_equal(b->look.volumes[i].name, volume))
            return &b->look.volumes[i];
    return NULL;
}

const struct mount_spec *local_mounts_deployed(const struct local_mounts *b, const char *service,
                                               const char *target)
{
    for (size_t i = 0; i < b->look.services_n; i++) {
        const struct files_service *s = &b->look.services[i];
        for (size_t k = 0; k < s->mounts_n && str_equal(s->name, service); k++)
            if (str_equal(s->mounts[k].target, target))
                return &s->mounts[k];
    }
    return NULL;
}

/* By a service that this deploy leaves alone, such as one of another profile. */
static bool is_written_by_others(const struct local_mounts *b, const char *volume)
{
    for (size_t i = 0; i < b->look.services_n; i++) {
        const struct files_service *service = &b->look.services[i];
        bool ours = false;
        for (size_t k = 0; k < b->project->services_n; k++)
            ours |= str_equal(b->project->services[k].name, service->name);
        for (size_t k = 0; k < service->mounts_n && !ours; k++)
            if (!service->mounts[k].read_only && str_equal(service->mounts[k].source, volume))
                return true;
    }
    return false;
}

/* --- the disk --------------------------------------------------------------------------------- */

bool local_mounts_is_like_file(const char *path)
{
    const char *name = strrchr(path, '/') + 1;
    return (*name && strchr(name + 1, '.') && !str_ends(name, ".d")) || str_ends(name, "file");
}

char *local_mounts_resolve(const char *path)
{
    char *real = realpath(path, NULL);
    const char *slash = strrchr(path, '/');
    if (real || !slash || slash == path)
        return real ? real : str_copy(path);
    cleanup_free char *parent = str_printf("%.*s", (int)(slash - path), path);
    cleanup_free char *above = local_mounts_resolve(parent);
    return str_printf("%s%s", above, slash);
}

/* People make an empty file for a program to fill; these two are what such files mostly become. */
static void inspect_file(struct source *s, const struct stat *st)
{
    char head[SQLITE_HEADER_BYTES];
    cleanup_close int fd = open(s->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    const bool is_database =
        fd >= 0 && read(fd, head, sizeof(head)) == sizeof(head) && sqlite_header_is_valid(head);
    s->is_data = st->st_size == 0 || str_ends(s->path, "/acme.json") || is_database;
    s->is_wal = is_database && sqlite_header_is_wal(head);
}

static int add_source(struct local_mounts *b, const char *name, struct err *err)
{
    struct stat st = {0};
    if (local_mounts_source(b, name))
        return 0;
    char *path = compose_source_path(b->folder, name);
    if (!path)
        return err_set(err, ERR_INVALID, "cannot expand %.150s: the HOME variable is not set",
                       name);
    struct source *s = &ARRAY_ADD(b->sources, b->n);
    bool ours = *name != '/';
    *s = (struct source){.name = str_copy(name),
                         .path = path,
                         .real = ours ? local_mounts_resolve(path) : str_copy(path)};
    if (ours && stat(path, &st) == 0)
        s->kind = S_ISDIR(st.st_mode)   ? SOURCE_FOLDER
                  : S_ISREG(st.st_mode) ? SOURCE_FILE
                                        : SOURCE_SPECIAL;
    else if (ours && errno != ENOENT)
        return err_errno(err, errno, "%.150s", path);
    bool file =
        s->kind == SOURCE_FILE || (s->kind == SOURCE_MISSING && local_mounts_known(b, name, true));
    if (s->kind == SOURCE_FILE)
        inspect_file(s, &st);
    s->part = file ? strrchr(path, '/') + 1 : "";
    s->volume = volume_name(b->project->name, name, file);
    s->known = local_mounts_known(b, name, file);
    return 0;
}

/* --- the project ------------------------------------------------------------------------------ */

static bool runs_elsewhere(const struct spec *spec, const char *node)
{
    for (size_t i = 0; i < spec->constraints_n; i++) {
        const struct constraint *c = &spec->constraints[i];
        if (str_equal(c->key, "node.hostname") && str_equal(c->value, node) == c->negated)
            return true;
    }
    return mode_is_global(spec->mode);
}

static int add_mount(struct local_mounts *b, const struct compose_service *service,
                     const struct mount_spec *mount, struct err *err)
{
    int rv = add_source(b, mount->source, err);
    struct source *s = local_mounts_source(b, mount->source);
    if (rv < 0 || !s)
        return rv;
    s->writable |= !mount->read_only;
    s->replicated |= service->spec.replicas > 1 || service->spec.autoscale.max > 1 ||
                     mode_is_global(service->spec.mode);
    s->elsewhere |= runs_elsewhere(&service->spec, b->look.node);
    if (s->is_wal && !mount->read_only)
        buf_printf(&b->warnings,
                   "%s is an SQLite database in WAL mode, so %s loses its latest commits when a "
                   "task is replaced, and backups lack them; mount its directory instead\n",
                   s->name, service->name);
    if (s->kind == SOURCE_MISSING && !mount->create_source && !s->known)
        return err_set(err, ERR_NOTFOUND,
                       "service %.63s mounts %.80s, which does not exist; create it, or add "
                       "'bind: {create_host_path: true}'",
                       service->name, s->name);
    return 0;
}

/* When "./data" was mounted before and "./data/db" is now, the database is in the old volume. */
static int add_former_folder(struct local_mounts *b, const struct source *s, struct err *err)
{
    cleanup_free char *name = str_copy(s->name);
    if (!s->writable || s->known || (s->kind == SOURCE_FILE && !s->is_data))
        return 0;
    for (char *slash; (slash = strrchr(name, '/')) && !str_equal(slash, "/..");) {
        *slash = '\0';
        if (!local_mounts_known(b, name, false))
            continue;
        int rv = add_source(b, name, err);
        struct source *former = local_mounts_source(b, name);
        if (former)
            former->writable = true;
        return rv;
    }
    return 0;
}

static bool needs_volume(const struct local_mounts *b, const struct source *s)
{
    if (s->known)
        return s->writable || s->kind == SOURCE_MISSING || is_written_by_others(b, s->volume);
    if (*s->name == '/')
        return true;
    return s->writable && (s->kind != SOURCE_FILE || (s->is_data && !s->replicated));
}

/* Whatever lies in a folder that is written to must be seen as it is written. */
static void decide(struct local_mounts *b, struct source *s)
{
    struct source *outer = NULL;
    for (struct source *other = b->sources; other < s; other++)
        if (other->fate == FATE_VOLUME && local_mounts_inside(s, other))
            outer = other;
    if (s->kind == SOURCE_SPECIAL) {
        s->fate = FATE_MACHINE;
    } else if (needs_volume(b, s) && (s->known || !outer)) {
        s->fate = FATE_VOLUME;
        s->root = s;
    } else if (outer) {
        s->fate = FATE_PART;
        s->root = outer;
        s->part = local_mounts_inside(s, outer);
        outer->elsewhere |= s->elsewhere;
    }
}

static int compare_paths(const void *a, const void *b)
{
    const struct source *x = a, *y = b;
    int order = strcmp(x->path, y->path);
    return order ? order : strcmp(x->name, y->name);
}

int local_mounts_find(struct local_mounts *b, struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < b->project->services_n; i++) {
        const struct compose_service *service = &b->project->services[i];
        for (size_t k = 0; k < service->spec.mounts_n && rv == 0; k++)
            if (service->spec.mounts[k].kind == MOUNT_FILES)
                rv = add_mount(b, service, &service->spec.mounts[k], err);
    }
    for (size_t i = 0; i < b->n && rv == 0; i++)
        rv = add_former_folder(b, &b->sources[i], err);
    if (rv < 0 || b->n == 0)
        return rv;
    qsort(b->sources, b->n, sizeof(*b->sources), compare_paths);
    for (size_t i = 0; i < b->n; i++)
        decide(b, &b->sources[i]);
    return 0;
}

void local_mounts_release(struct local_mounts *b)
{
    for (size_t i = 0; i < b->n; i++) {
        free(b->sources[i].name);
        free(b->sources[i].path);
        free(b->sources[i].real);
        free(b->sources[i].volume);
        files_scan_release(&b->sources[i].scan);
    }
    free(b->sources);
    free(b->folder);
    free(b->host);
    free(b->checkout);
    record_release(&files_look_reply_type, &b->look);
    buf_release(&b->questions);
    buf_release(&b->warnings);
}
