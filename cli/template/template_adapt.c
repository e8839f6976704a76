/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/template/template_adapt.h"

#include "base/base.h"
#include "cli/template/template.h"
#include "cli/template/yaml_edit.h"

#include <ctype.h>

/* --- files that the client reads -------------------------------------------------------------- */

static void refuse_key(struct app_template *app, const struct yaml *map, const char *key)
{
    if (yaml_get(map, key))
        template_fail(app, ERR_CORRUPT, "it uses '%s', which could read your own files", key);
}

/* A variable could stand for any path, so none is allowed. */
static void confine_path(struct app_template *app, struct yaml *node)
{
    const char *path = yaml_edit_text(node);
    if (!path || str_equal(path, ".env") || str_equal(path, "./.env"))
        return;
    cleanup_free char *inside =
        strchr("/~", *path) || strchr(path, '$') ? NULL : template_file_path(path);
    cleanup_free char *text = str_printf("./%s", str_or_empty(inside));
    if (inside)
        yaml_edit_set_text(node, text);
    else
        template_fail(app, ERR_CORRUPT,
                      "it would read '%.100s', which is outside the new directory", path);
}

/* @node is a path, or a list of paths and of mappings with one. */
static void confine_paths(struct app_template *app, struct yaml *node)
{
    confine_path(app, node);
    confine_path(app, yaml_edit_find(node, "path"));
    for (size_t i = 0; i < yaml_edit_items(node); i++)
        confine_paths(app, node->items[i]);
}

static void confine_build(struct app_template *app, const char *service, struct yaml *build)
{
    struct yaml *context = yaml_edit_text(build) ? build : yaml_edit_find(build, "context");
    const char *dockerfile = str_or_empty(yaml_edit_text(yaml_get(build, "dockerfile")));
    cleanup_free char *inside =
        *dockerfile == '/' || strchr(dockerfile, '$') ? NULL : template_file_path(dockerfile);
    refuse_key(app, build, "ssh");
    refuse_key(app, build, "additional_contexts");
    if (!inside || *dockerfile == '~')
        template_fail(app, ERR_CORRUPT,
                      "it would read '%.100s', which is outside the new directory", dockerfile);
    if (build->kind == YAML_MAP && !yaml_edit_text(context)) {
        context = yaml_edit_ensure(&app->document, build, "context", YAML_SCALAR);
        yaml_edit_set_text(context, ".");
    }
    if (str_starts(str_or_empty(yaml_edit_text(context)), "https://"))
        TEMPLATE_REPORT(
            app, risks,
            "service %.63s is built from %.150s, which 'wherry deploy' downloads with your git",
            service, context->text);
    else
        confine_path(app, context);
}

static void on_security_option(void *data, struct yaml *scalar)
{
    const char *text = scalar->text;
    if (strchr(text, '$') || (strstr(text, "seccomp") && !str_equal(text, "seccomp:unconfined") &&
                              !str_equal(text, "seccomp=unconfined")))
        template_fail(data, ERR_CORRUPT, "its security_opt '%.100s' could read your own files",
                      text);
}

/* The keys below these are names, such as that of a service called "build". */
static bool has_free_keys(const char *key)
{
    static const char *const keys[] = {"environment", "labels", "depends_on", "networks", "build"};
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
        if (str_equal(key, keys[i]))
            return true;
    return false;
}

/* Init containers have some of the keys of a service, so this looks at every level. */
static void confine_service(struct app_template *app, const char *service, struct yaml *node)
{
    refuse_key(app, yaml_get(node, "extends"), "file");
    confine_paths(app, yaml_edit_find(node, "env_file"));
    confine_paths(app, yaml_edit_find(node, "label_file"));
    yaml_edit_each_scalar(yaml_edit_find(node, "security_opt"), on_security_option, app);
    if (yaml_get(node, "build"))
        confine_build(app, service, yaml_edit_find(node, "build"));
    for (size_t i = 0; i < node->n; i++) {
        if (node->kind == YAML_LIST || !has_free_keys(node->pairs[i].key->text))
            confine_service(app, service,
                            node->kind == YAML_MAP ? node->pairs[i].value : node->items[i]);
    }
}

/* --- mounts and ports ------------------------------------------------------------------------- */

static bool is_volume_name(const char *text)
{
    const char *c = text;
    while (isalnum((unsigned char)*c) || (c > text && *c && strchr("_.-", *c)))
        c++;
    return c > text && !*c;
}

/* A path that leads elsewhere stays as it is, and the review points it out. */
static void adapt_mount(struct app_template *app, struct yaml *mount)
{
    const bool is_short = mount->kind == YAML_SCALAR;
    struct yaml *node = is_short ? mount : yaml_edit_find(mount, "source");
    if (!yaml_edit_text(node))
        return;
    cleanup_free char *source = template_interpolate(app, node->text);
    char *rest = source;
    strsep(&rest, is_short ? ":" : "");
    const bool is_bind = str_equal(yaml_edit_text(yaml_get(mount, "type")), "bind");
    if (is_short && !rest)
        return;
    if (!is_bind && is_volume_name(source)) {
        struct yaml *volumes = yaml_edit_ensure(&app->document, app->compose, "volumes", YAML_MAP);
        yaml_edit_ensure(&app->document, volumes, source, YAML_MAP);
        return;
    }
    const bool is_relative = *node->text == '.' || (is_bind && isalnum((unsigned char)*node->text));
    cleanup_free char *written =
        str_printf("%.*s", (int)strcspn(node->text, is_short ? ":" : ""), node->text);
    cleanup_free char *inside = is_relative ? template_file_path(written) : NULL;
    if (!inside)
        return;
    cleanup_free char *text = str_printf("./%s%s", inside, node->text + strlen(written));
    if (is_bind && !strchr(written, '$'))
        template_add_file(app, written, NULL); /* the long syntax does not create it */
    yaml_edit_set_text(node, text);
}

/* "ports: [3000]" would open a random port on every node, beside the ingress. */
static void adapt_ports(struct app_template *app, struct yaml *service)
{
    struct yaml *ports = yaml_edit_find(service, "ports");
    for (size_t i = 0; i < yaml_edit_items(ports);) {
        struct yaml *port = ports->items[i];
        if (port->kind == YAML_MAP && !yaml_get(port, "published"))
            port = yaml_edit_find(port, "target");
        cleanup_free char *text = template_interpolate(app, str_or_empty(yaml_edit_text(port)));
        if (!yaml_edit_text(port) || strchr(text, ':')) {
            i++;
            continue;
        }
        struct yaml *expose = yaml_edit_ensure(&app->document, service, "expose", YAML_LIST);
        bool listed = !*text;
        for (size_t k = 0; k < expose->n && template_spend(app, 1); k++)
            listed |= str_equal(yaml_edit_text(expose->items[k]), port->text);
        if (!listed)
            yaml_add_item(expose, port);
        yaml_edit_remove_at(ports, i);
    }
    if (ports && ports->kind == YAML_LIST && ports->n == 0)
        yaml_edit_remove(service, "ports");
}

/* --- sites ------------------------------------------------------------------------------------ */

static void add_route(struct app_template *app, const struct template_site *site)
{
    struct yaml_document *document = &app->document;
    struct yaml *service = yaml_edit_find(yaml_get(app->compose, "services"), site->service);
    struct yaml *own = yaml_edit_ensure(document, service, "x-wherry", YAML_MAP);
    struct yaml *routes = yaml_edit_ensure(document, own, "ingress", YAML_LIST);
    cleanup_free char *port = str_printf("%" PRId64, site->port);
    cleanup_free char *address = str_printf("%s:%s", site->host, port);
    if (!*site->path) {
        yaml_add_item(routes, yaml_edit_scalar(document, address));
        return;
    }
    struct yaml *route = yaml_new(document, YAML_MAP, routes),
                *number = yaml_edit_scalar(document, port);
    number->plain = true;
    yaml_add_pair(route, yaml_edit_scalar(document, "host"),
                  yaml_edit_scalar(document, site->host));
    yaml_add_pair(route, yaml_edit_scalar(document, "path"),
                  yaml_edit_scalar(document, site->path));
    yaml_add_pair(route, yaml_edit_scalar(document, "port"), number);
    yaml_add_item(routes, route);
}

/* Returns true if @text begins with the host of a site, and no port follows. */
static bool starts_with_site(const struct app_template *app, const char *text)
{
    cleanup_free char *start = str_printf("%.300s", text);
    start[strcspn(start, "/, \"'\n")] = '\0';
    cleanup_free char *host = template_interpolate(app, start);
    for (size_t i = 0; i < app->report.sites_n; i++)
        if (str_equal(host, app->report.sites[i].host))
            return true;
    return false;
}

/* The ingress serves HTTPS. An application that links to itself by http:// would break. */
static char *with_https(const struct app_template *app, const char *text)
{
    struct buf out = BUF_INIT;
    for (const char *url; (url = strstr(text, "http://")); text = url + strlen("http://")) {
        buf_append(&out, text, (size_t)(url - text));
        buf_puts(&out, starts_with_site(app, url + strlen("http://")) ? "https://" : "http://");
    }
    buf_puts(&out, text);
    return buf_take(&out);
}

static void on_environment_text(void *data, struct yaml *scalar)
{
    cleanup_free char *text = with_https(data, scalar->text);
    if (!str_equal(text, scalar->text))
        yaml_edit_set_text(scalar, text);
}

/* --- the whole -------------------------------------------------------------------------------- */

static void adapt_variables(struct app_template *app)
{
    size_t kept = app->given_n;
    for (size_t i = kept; i < app->variables_n; i++) {
        struct pair variable = app->variables[i];
        /* These choose the files that a deploy reads, and the stack that it replaces. */
        if (str_starts(variable.key, "COMPOSE_") || str_starts(variable.key, "WHERRY_")) {
            TEMPLATE_REPORT(app, warnings, "the template's variable %.60s was left out",
                            variable.key);
            free(variable.key);
            free(variable.value);
        } else {
            app->variables[kept++] = variable;
        }
    }
    app->variables_n = kept;
    for (size_t i = app->given_n; i < kept; i++) {
        cleanup_free char *before = app->variables[i].value;
        app->variables[i].value = with_https(app, before);
    }
}

static void adapt_top_level(struct app_template *app)
{
    static const char *const contents[] = {"configs", "secrets"};
    struct yaml *compose = app->compose;
    refuse_key(app, compose, "include");
    for (size_t i = compose->n; i-- > 0;) {
        const char *key = compose->pairs[i].key->text;
        /* The directory names the stack, and the anchors of x- keys have been expanded. */
        if (str_equal(key, "name") || str_equal(key, "version") ||
            compose->pairs[i].value->n == 0 ||
            (str_starts(key, "x-") && !str_equal(key, "x-wherry")))
            yaml_edit_remove_at(compose, i);
    }
    for (size_t i = 0; i < ARRAY_SIZE(contents); i++) {
        const struct yaml *section = yaml_get(compose, contents[i]);
        for (size_t k = 0; section && section->kind == YAML_MAP && k < section->n; k++)
            confine_path(app, yaml_edit_find(section->pairs[k].value, "file"));
    }
}

/* An upgrade of a catalog's application usually migrates its data. */
static void add_backup_key(struct app_template *app)
{
    struct yaml_document *document = &app->document;
    struct yaml *own = yaml_edit_ensure(document, app->compose, "x-wherry", YAML_MAP);
    if (yaml_get(own, "backup-before-deploy"))
        return;
    struct yaml *value = yaml_edit_scalar(document, "true");
    value->plain = true;
    yaml_add_pair(own, yaml_edit_scalar(document, "backup-before-deploy"), value);
}

void template_adapt(struct app_template *app)
{
    const struct yaml *services = yaml_get(app->compose, "services");
    adapt_top_level(app);
    adapt_variables(app);
    for (size_t i = 0; i < services->n; i++) {
        struct yaml *service = services->pairs[i].value;
        const struct yaml *volumes = yaml_get(service, "volumes");
        confine_service(app, services->pairs[i].key->text, service);
        for (size_t k = 0; k < yaml_edit_items(volumes); k++)
            adapt_mount(app, volumes->items[k]);
        adapt_ports(app, service);
        yaml_edit_each_scalar(yaml_edit_find(service, "environment"), on_environment_text, app);
    }
    for (size_t i = 0; i < app->report.sites_n; i++)
        add_route(app, &app->report.sites[i]);
    add_backup_key(app);
}
