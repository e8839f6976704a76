/* SPDX-License-Identifier: Apache-2.0 */
/*
 * template - an application from a template catalog, while it is converted into a Compose project.
 *
 *     struct app_template app = {.stack = "blog"};
 *     catalog_read(catalog, "wordpress", &app, err);    one reader for each format (catalog.h)
 *     template_project_prepare(&app, err);              (template_project.h)
 *     template_project_write(&app, "blog", err);
 *     template_release(&app);
 *
 * Everything from a catalog is untrusted. The functions that add to a template return no error.
 * Instead, the first error is kept in app->failure, and the steps above return it. A "site" is a
 * host name and path whose HTTP requests go to a service. Use a template from one thread only.
 */
#ifndef WHERRY_CLI_TEMPLATE_TEMPLATE_H
#define WHERRY_CLI_TEMPLATE_TEMPLATE_H

#include "base/err.h"
#include "cli/compose/yaml/yaml.h"
#include "cluster/api/api_ui.h"
#include "store/model.h"

/* The files of a template stay in this directory of the project. Next to compose.yaml, a file such
 * as compose.override.yaml or .envrc would be loaded automatically. */
#define TEMPLATE_FILES "files"

enum {
    TEMPLATE_BYTES_MAX = 4 << 20, /* total size, with YAML aliases and variables expanded */
    TEMPLATE_ITEMS_MAX = 1000,    /* limit for variables, files, sites and generated values each */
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
    char **dumps; /* the services that got a command to dump their database for backups */
    size_t dumps_n;
    char **ports; /* "web 8080/tcp": these are published on the nodes */
    size_t ports_n;
    char **risks; /* settings that reach outside the project, and need the user's consent */
    size_t risks_n;
    char **warnings;
    size_t warnings_n;
} RECORD(template_report);

/* This is what template.start gives the web UI for one template. */
struct template_project {
    struct template_report report;
    char *text;
    struct pasted_file *files;
    size_t files_n;
} RECORD(template_project);

struct template_file {
    char *path; /* relative to the project, without "." or ".." */
    char *text; /* NULL: it is a directory */
    unsigned mode;
};

struct app_template {
    /* The caller sets these, and they are borrowed. */
    const char *stack;
    const char *const *domains; /* the user's host names for the sites, in order */
    size_t domains_n;

    char *description;
    char *website;
    struct yaml_document document; /* owns the YAML nodes */
    struct yaml *compose;          /* has no aliases, so each node can be changed by itself */
    struct pair *variables;        /* for .env */
    size_t variables_n;
    size_t given_n; /* the first @given_n variables were set by the user */
    struct template_file *files;
    size_t files_n;
    char **hosts; /* the host names that template_next_host() has returned */
    size_t hosts_n;
    char **secrets; /* the generated values */
    size_t secrets_n;
    size_t bytes; /* the total that template_spend() has counted */
    struct template_report report;
    struct err failure; /* the first error; its code is 0 if there was none */
};

/* Free all that @app owns. */
void template_release(struct app_template *app);

/* Record an error in app->failure, unless an error is already recorded. */
void template_fail(struct app_template *app, int code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Return 0 if @app has not failed. Otherwise copy app->failure to @err and return its code. */
int template_result(const struct app_template *app, struct err *err);

/* Count @bytes against TEMPLATE_BYTES_MAX. Returns false if @app has failed, now or before. */
bool template_spend(struct app_template *app, size_t bytes);

/* Parse @text as the template's Compose file. Returns false on failure. On success, app->compose
 * has a mapping of services, and each service is a mapping. */
bool template_set_compose(struct app_template *app, const char *text);

/* Return the value of the variable @name, or NULL. It is borrowed. */
const char *template_get(const struct app_template *app, const char *name);

/* Set the variable @name, unless the user has given it a value. */
void template_set(struct app_template *app, const char *name, const char *value);

/* Give @app the user's @domains, which are borrowed, and @variables, each "KEY=VALUE". Call it
 * before catalog_read(). Fails with ERR_INVALID if one of them is malformed. */
int template_take_choices(struct app_template *app, const char *const *domains, size_t domains_n,
                          const char *const *variables, size_t variables_n, struct err *err);

/* Return @text with the template's variables replaced as Compose does, or unchanged if that fails.
 * The caller frees it. */
char *template_interpolate(const struct app_template *app, const char *text);

/* Take ownership of the generated @value and return it. The value lives as long as @app. */
const char *template_keep_secret(struct app_template *app, char *value);

/* Return true if @text contains a generated value. */
bool template_has_secret(const struct app_template *app, const char *text);

/* Return the host name for the next site. The string lives as long as @app. It is the next unused
 * entry of app->domains, if there is one. Otherwise the first site gets "STACK.lan", and each later
 * site gets @label, a dot, and the first site's host name. */
const char *template_next_host(struct app_template *app, const char *label);

/* Add a site, unless a site has that host and path already. @path may be NULL. */
void template_add_site(struct app_template *app, const char *service, const char *host,
                       const char *path, int64_t port);

/* Return "files/PATH" for a relative @path of a template, which the caller frees. Returns NULL if
 * @path contains "..", a control character or a name that git would act on. */
char *template_file_path(const char *path);

/* Add a file with @text, or a directory if @text is NULL, at template_file_path(@path). */
void template_add_file(struct app_template *app, const char *path, const char *text);

/* Append the formatted text to *@list, which has *@n strings. Does nothing if the list already
 * contains the text or is full. */
void template_list_add(char ***list, size_t *n, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
#define TEMPLATE_REPORT(app, list, ...)                                                            \
    template_list_add(&(app)->report.list, &(app)->report.list##_n, __VA_ARGS__)

#endif
