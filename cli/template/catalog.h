/* SPDX-License-Identifier: Apache-2.0 */
/*
 * catalog - a directory or git repository of templates, in Dokploy's or Coolify's format.
 *
 * A catalog is untrusted: no symbolic link in it is followed, and only regular files of limited
 * size are read. Blocking; one thread.
 */
#ifndef WHERRY_CLI_TEMPLATE_CATALOG_H
#define WHERRY_CLI_TEMPLATE_CATALOG_H

#include "store/model.h"

#define CATALOG_DEFAULT "https://github.com/Dokploy/templates.git"

struct buf;
struct err;
struct app_template;

/* This is what 'wherry template search' lists. */
struct catalog_entry {
    char *name;
    char *description;
    char *website;
    char **tags;
    size_t tags_n;
} RECORD(catalog_entry);

struct catalog {
    const struct catalog_format *format;
    int fd;   /* the format's directory */
    int lock; /* the descriptor that locks the cached git clone, or -1 */
};

/* How to read one catalog format. @file is the name of a template's entry in @directory. */
struct catalog_format {
    const char *directory;   /* a catalog that contains this directory has this format */
    const char *suffixes[3]; /* removed from a file's name to get the template's name */
    /* Fill in @entry, except for its name. Returns false if the template should not be listed. */
    bool (*describe)(const struct catalog *catalog, const char *file, struct catalog_entry *entry);
    /* Give @app its Compose file, variables, sites and files, or set app->failure. */
    void (*read)(const struct catalog *catalog, const char *file, struct app_template *app);
};

extern const struct catalog_format dokploy_format, coolify_format;

/* Return true if @location is a git URL, and false if it is a directory. */
bool catalog_is_url(const char *location);

/* Open the directory or git URL @location, and detect its format. End with catalog_close(). */
int catalog_open(const char *location, struct catalog *ret, struct err *err);

/* Close the directory of @catalog, and release the lock on its cached clone. */
void catalog_close(struct catalog *catalog);

/* List the templates whose name, description or tags contain each of the @n @words, ignoring case.
 * Templates with the first word in their name come first. Free the list with record_free_list(). */
void catalog_search(const struct catalog *catalog, char *const *words, size_t n,
                    struct catalog_entry **ret, size_t *ret_n);

/* Read the template @name into @app. Returns ERR_NOTFOUND if there is no such template. */
int catalog_read(const struct catalog *catalog, const char *name, struct app_template *app,
                 struct err *err);

/* Append the file @path, which is relative to the format's directory, to @out as plain UTF-8. This
 * is a helper for the callbacks of struct catalog_format.
 * @out->data is not NULL afterwards. */
int catalog_read_file(const struct catalog *catalog, const char *path, struct buf *out,
                      struct err *err);

#endif
