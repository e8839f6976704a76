/* SPDX-License-Identifier: Apache-2.0 */
/*
 * template - an application from a template catalog, while it is converted into a Compose project.
 *
 *     struct app_template app = {.stack = "blog"};
 *     catalog_read(catalog, "wordpress", &app, err);    one reader for each format (catalog.h)
 *     template_prepare(&app, err);                      (write_project.h)
 *     template_write(&app, "blog", err);
 *     template_release(&app);
 *
 * All that comes from a catalog is hostile. The functions that add to a template return no error:
 * the first one is kept in its field "failure", which the steps above return. One thread.
 */
#ifndef WHERRY_CLI_TEMPLATE_TEMPLATE_H
#define WHERRY_CLI_TEMPLATE_TEMPLATE_H

#include "base/err.h"
#include "cli/compose/yaml/yaml.h"
#include "store/model.h"

/* The files of a template stay in this directory of the project. Beside compose.yaml, a name such
 * as compose.override.yaml or .envrc would have a meaning. */
#define TEMPLATE_FILES "files"

enum {
    TEMPLATE_BYTES_MAX = 4 << 20, /* of all texts, with aliases and variables expanded */
    TEMPLATE_ITEMS_MAX = 1000,    /* of variables, of files, of sites and of generated values */
};

struct template_site {
    char *service;
    char *host;
    char *path; /* "": all paths */
    int64_t port;
} RECORD(template_site);

/* This is what 'wherry template new' reports. */
struct template_report {
    char *name; /* of the template */
    char *directory;
    char **files; /* relative to the directory */
    size_t files_n;
    struct template_site *sites;
    size_t sites_n;
    char **generated; /* the variables of .env that have a random value */
    size_t generated_n;
    char **required; /* the variables that must get a value before a deploy */
    size_t required_n;
    char **dumps; /* the services that got a dump command */
    size_t dumps_n;
    char **ports; /* "web 8080/tcp": these are published on the nodes */
    size_t ports_n;
    char **risks; /* what reaches beyond the project, and needs the user's consent */
    size_t risks_n;
    char **warnings;
    size_t warnings_n;
} RECORD(template_report);

struct template_file {
    char *path; /* relative to the project, without "." or ".." */
    char *text; /* NULL: it is a directory */
    unsigned mode;
};

struct app_template {
    /* The caller sets these, and they are borrowed. */
    const char *stack;
    const char *const *domains; /* for the sites, in their order */
    size_t domains_n;

    char *description;
    char *website;
    struct yaml_document document; /* owns the nodes */
    struct yaml *compose;          /* has no aliases, so each node can be changed by itself */
    struct pair *variables;        /* for .env */
    size_t variables_n;
    size_t given_n; /* so many of the first variables are the user's */
    struct template_file *files;
    size_t files_n;
    char **hosts; /* that template_next_host() has returned */
    size_t hosts_n;
    char **secrets; /* the generated values */
    size_t secrets_n;
    size_t bytes;
    struct template_report report;
    struct err failure;
};

/* Free all that @app owns. */
void template_release(struct app_template *app);

/* Note why @app cannot be used, unless it has failed already. */
void template_fail(struct app_template *app, int code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Return 0, or the code of the failure, which is then copied to @err. */
int template_result(const struct app_template *app, struct err *err);

/* Count @bytes against TEMPLATE_BYTES_MAX. Returns false if @app has failed, now or before. */
bool template_spend(struct app_template *app, size_t bytes);

/* Parse @text as the template's Compose file. It has a mapping of services afterwards, each of
 * which is a mapping, unless false is returned. */
bool template_set_compose(struct app_template *app, const char *text);

/* Return the value of the variable @name, or NULL. It is borrowed. */
const char *template_get(const struct app_template *app, const char *name);

/* Set the variable @name, unless the user has given it a value. */
void template_set(struct app_template *app, const char *name, const char *value);

/* Return @text with the template's variables replaced as Compose does, or unchanged if that fails.
 * The caller frees it. */
char *template_interpolate(const struct app_template *app, const char *text);

/* Take over the generated @value and return it. It lives as long as @app. */
const char *template_keep_secret(struct app_template *app, char *value);

/* Return true if @text contains a generated value. */
bool template_has_secret(const struct app_template *app, const char *text);

/* Return the host name for one more site, which lives as long as @app. It is the user's next
 * domain if there is one. Otherwise the first is STACK.lan, and the others are LABEL.FIRST. */
const char *template_next_host(struct app_template *app, const char *label);

/* Add a site, unless one has that host and path already. @path may be NULL. */
void template_add_site(struct app_template *app, const char *service, const char *host,
                       const char *path, int64_t port);

/* Return "files/PATH" for a relative @path of a template, which the caller frees. Returns NULL if
 * it has "..", a control character or a name that git would act on. */
char *template_file_path(const char *path);

/* Add a file with @text, or a directory if that is NULL, at template_file_path(@path). */
void template_add_file(struct app_template *app, const char *path, const char *text);

/* Add the formatted text to the @n strings of a list, unless it is there or the list is full. */
void template_list_add(char ***list, size_t *n, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
#define TEMPLATE_REPORT(app, list, ...)                                                            \
    template_list_add(&(app)->report.list, &(app)->report.list##_n, __VA_ARGS__)

#endif
