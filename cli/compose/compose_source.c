/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/compose_source.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "cli/compose/compose_files.h"

/* Take the last name off an absolute path; the root is "". */
static void go_up(char *path)
{
    char *slash = strrchr(path, '/');
    if (slash)
        *slash = '\0';
}

/* Join by text alone, as Docker Compose does: without ".", ".." and spare slashes. */
static char *join(const char *folder, const char *path)
{
    cleanup_free char *both = str_printf("/%s/%s", folder, path);
    size_t size = strlen(both) + 1, len = 0;
    char *clean = mem_alloc(1, size);
    for (char *rest = both, *name; (name = strsep(&rest, "/"));) {
        if (strcmp(name, "..") == 0) {
            while (len > 0 && clean[--len] != '/')
                ;
            clean[len] = '\0';
        } else if (*name && strcmp(name, ".") != 0) {
            len += (size_t)snprintf(clean + len, size - len, "/%s", name);
        }
    }
    return clean;
}

static char *seen_from(const char *folder, const char *path)
{
    cleanup_free char *base = join(folder, ""), *full = join(path, "");
    cleanup_buf struct buf name = BUF_INIT;
    for (; !fileset_below(full, base); go_up(base))
        buf_puts(&name, name.len ? "/.." : "..");
    buf_printf(&name, "%s%s", name.len ? "" : ".", full + strlen(base));
    return buf_take(&name);
}

char *compose_source_name(struct reader *r, const struct yaml *at, const char *path)
{
    cleanup_free char *text = str_copy(path);
    if (text[strspn(text, ".~")] == '\\') /* written on Windows */
        for (char *c = text; (c = strchr(c, '\\'));)
            *c = '/';
    if (*text == '~') {
        cleanup_free char *rest = join("", text + 1);
        return strstr(text, "/..") ? steal(&text) : str_printf("~%s", rest);
    }
    cleanup_free char *full = compose_path(r, at, text);
    return seen_from(r->directory, full);
}

char *compose_source_path(const char *folder, const char *name)
{
    const char *base = *name == '~' ? getenv("HOME") : *name == '/' ? "/" : folder;
    if (!*str_or_empty(base))
        return NULL;
    cleanup_free char *path = join(base, name + (*name == '~'));
    return str_copy(*path ? path : "/");
}

static void bind_mounts(struct reader *r, const struct compose_volume *def, struct spec *spec)
{
    const struct deploy_volume *v = &def->volume;
    cleanup_free char *o =
        str_printf(",%s,", str_or_empty(pair_get(v->options, v->options_n, "o")));
    for (size_t i = 0; i < spec->mounts_n; i++) {
        struct mount_spec *m = &spec->mounts[i];
        if (m->kind != MOUNT_VOLUME || !str_equal(m->source, def->key))
            continue;
        cleanup_free char *path = str_printf("%s/%s", def->source, str_or_empty(m->subpath));
        free(m->source);
        free(steal(&m->subpath));
        m->kind = MOUNT_FILES;
        m->source = compose_source_name(r, NULL, path);
        m->read_only |= strstr(o, ",ro,") != NULL;
        m->create_source = true;
    }
}

void compose_source_settle(struct reader *r)
{
    for (size_t i = 0; i < r->volume_defs_n; i++) {
        const struct compose_volume *def = &r->volume_defs[i];
        if (!def->source || def->external)
            continue;
        for (size_t k = 0; k < r->project.services_n; k++)
            bind_mounts(r, def, &r->project.services[k].spec);
    }
}
