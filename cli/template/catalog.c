/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/template/catalog.h"

#include "base/base.h"
#include "base/fs/open_inside.h"
#include "base/text/text_decode.h"
#include "cli/compose/compose.h"
#include "cli/template/catalog_cache.h"
#include "cli/template/template.h"
#include "cli/text/table.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    CATALOG_ENTRIES_MAX = 20000,
    CATALOG_TEXT_MAX = 1000, /* bytes of a description or a website */
    CATALOG_TAGS_MAX = 32,
};

static int open_without_links(int top, const char *path, int flags)
{
    const struct open_how how = {.flags = (unsigned)(flags | O_RDONLY | O_NONBLOCK | O_CLOEXEC),
                                 .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
    return open_resolved(top, path, &how);
}

/* This is how git tells a URL, or HOST:PATH, from a path. */
bool catalog_is_url(const char *location)
{
    return location[strcspn(location, ":/")] == ':';
}

int catalog_open(const char *location, struct catalog *ret, struct err *err)
{
    static const struct catalog_format *const formats[] = {&dokploy_format, &coolify_format};
    cleanup_free char *clone = NULL;
    cleanup_close int lock = -1;
    if (catalog_is_url(location) && catalog_cache_get(location, &clone, &lock, err) < 0)
        return err->code;
    cleanup_close int top = open(clone ? clone : location, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (top < 0)
        return err_errno(err, errno, "open the catalog %.150s", clone ? clone : location);
    for (size_t i = 0; i < ARRAY_SIZE(formats); i++) {
        const int fd = open_without_links(top, formats[i]->directory, O_DIRECTORY);
        if (fd >= 0) {
            *ret = (struct catalog){formats[i], fd, steal_fd(&lock)};
            return 0;
        }
    }
    return err_set(err, ERR_INVALID,
                   "not a template catalog: it has no directory 'blueprints' (Dokploy) or "
                   "'templates/compose' (Coolify)");
}

void catalog_close(struct catalog *catalog)
{
    close(catalog->fd);
    if (catalog->lock >= 0)
        close(catalog->lock);
}

int catalog_read_file(const struct catalog *catalog, const char *path, struct buf *out,
                      struct err *err)
{
    cleanup_close int fd = open_without_links(catalog->fd, path, 0);
    struct stat st;
    if (fd < 0 && errno != ELOOP)
        return err_errno(err, errno, "%.150s", path);
    if (fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode))
        return err_set(err, ERR_CORRUPT,
                       "%.150s is a link or a special file, but a template must be a regular file",
                       path);
    if (st.st_size > COMPOSE_FILE_MAX)
        return err_set(err, ERR_TOOBIG, "%.150s is too large (limit %d MiB)", path,
                       COMPOSE_FILE_MAX >> 20);
    cleanup_free char *bytes = mem_alloc((size_t)st.st_size + 1, 1);
    const ssize_t len = read(fd, bytes, (size_t)st.st_size);
    if (len != st.st_size)
        return err_errno(err, len < 0 ? errno : EIO, "read %.150s", path);
    text_decode(bytes, (size_t)len, out);
    buf_puts(out, "");
    if (strlen(str_or_empty(out->data)) != out->len)
        return err_set(err, ERR_INVALID, "%.150s has a NUL byte", path);
    return 0;
}

/* --- entries ---------------------------------------------------------------------------------- */

/* Returns the name of the template in @file, or NULL if that cannot be one. */
static char *name_of_file(const struct catalog_format *format, const char *file)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-+";
    if (file[strspn(file, plain)] || strchr(".-", *file))
        return NULL;
    for (const char *const *suffix = format->suffixes; *suffix; suffix++)
        if (str_ends(file, *suffix))
            return str_printf("%.*s", (int)(strlen(file) - strlen(*suffix)), file);
    return NULL;
}

static DIR *open_listing(const struct catalog *catalog)
{
    const int fd = openat(catalog->fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 ? NULL : fdopendir(fd);
}

/* Cuts *@text between two characters, and replaces its control characters. */
static void limit_text(char **text)
{
    const char *whole = str_or_empty(*text);
    size_t len = strnlen(whole, CATALOG_TEXT_MAX);
    while (len > 0 && ((unsigned char)whole[len] & 0xc0) == 0x80)
        len--;
    cleanup_free char *cut = str_printf("%.*s", (int)len, whole);
    struct buf clean = BUF_INIT;
    text_clean(cut, &clean);
    free(*text);
    *text = buf_take(&clean);
}

static bool describe_entry(const struct catalog *catalog, const char *file,
                           struct catalog_entry *entry)
{
    const bool listed = catalog->format->describe(catalog, file, entry);
    limit_text(&entry->description);
    limit_text(&entry->website);
    while (entry->tags_n > CATALOG_TAGS_MAX)
        free(entry->tags[--entry->tags_n]);
    for (size_t i = 0; i < entry->tags_n; i++)
        limit_text(&entry->tags[i]);
    return listed;
}

static bool entry_has_word(const struct catalog_entry *entry, const char *word)
{
    for (size_t i = 0; i < entry->tags_n; i++)
        if (strcasestr(entry->tags[i], word))
            return true;
    return strcasestr(entry->name, word) || strcasestr(entry->description, word);
}

static int compare_entries(const void *a, const void *b)
{
    return strcasecmp(((const struct catalog_entry *)a)->name,
                      ((const struct catalog_entry *)b)->name);
}

void catalog_search(const struct catalog *catalog, char *const *words, size_t n,
                    struct catalog_entry **ret, size_t *ret_n)
{
    struct catalog_entry *found = NULL;
    size_t found_n = 0, named_n = 0;
    DIR *listing = open_listing(catalog);
    for (const struct dirent *d;
         listing && found_n < CATALOG_ENTRIES_MAX && (d = readdir(listing));) {
        struct catalog_entry entry = {.name = name_of_file(catalog->format, d->d_name)};
        bool matches = entry.name && describe_entry(catalog, d->d_name, &entry);
        for (size_t i = 0; i < n && matches; i++)
            matches = entry_has_word(&entry, words[i]);
        if (!matches) {
            record_release(&catalog_entry_type, &entry);
            continue;
        }
        LIST_ADD(found) = entry;
        if (n > 0 && strcasestr(entry.name, words[0])) {
            found[found_n - 1] = found[named_n];
            found[named_n++] = entry;
        }
    }
    if (listing)
        closedir(listing);
    if (found) {
        qsort(found, named_n, sizeof(*found), compare_entries);
        qsort(found + named_n, found_n - named_n, sizeof(*found), compare_entries);
    }
    *ret = found;
    *ret_n = found_n;
}

int catalog_read(const struct catalog *catalog, const char *name, struct app_template *app,
                 struct err *err)
{
    cleanup_of(catalog_entry) struct catalog_entry entry = {0};
    cleanup_free char *file = NULL;
    DIR *listing = open_listing(catalog);
    for (const struct dirent *d; listing && !file && (d = readdir(listing));) {
        cleanup_free char *other = name_of_file(catalog->format, d->d_name);
        if (other && strcasecmp(other, name) == 0)
            file = str_copy(d->d_name);
    }
    if (listing)
        closedir(listing);
    if (!file)
        return err_set(err, ERR_NOTFOUND,
                       "no such template: %.60s; find one with 'wherry template search WORD'",
                       name);
    if (!describe_entry(catalog, file, &entry))
        TEMPLATE_REPORT(app, warnings,
                        "the catalog does not list this template, so it may not work");
    app->report.name = name_of_file(catalog->format, file);
    app->description = steal(&entry.description);
    app->website = steal(&entry.website);
    catalog->format->read(catalog, file, app);
    return template_result(app, err) < 0 ? err_wrap(err, "template %.60s", name) : 0;
}
