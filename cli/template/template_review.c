/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/template/template_review.h"

#include "base/base.h"
#include "cli/compose/compose.h"
#include "cli/template/template.h"
#include "cli/template/yaml_edit.h"
#include "store/offsite/offsite_advice.h"
#include "store/offsite/offsite_database.h"
#include "store/spec/privilege.h"

/* --- variables -------------------------------------------------------------------------------- */

static void on_required_text(void *data, struct yaml *scalar)
{
    struct app_template *app = data;
    struct variable_use use;
    for (const char *text = scalar->text; variable_use_next(&text, &use);)
        if (use.sign == '?' && !*str_or_empty(template_get(app, use.name))) {
            TEMPLATE_REPORT(app, required, "%s", use.name);
            template_set(app, use.name, "");
        }
}

void template_review_find_required(struct app_template *app)
{
    yaml_edit_each_scalar(app->compose, on_required_text, app);
}

struct empty_variables {
    struct app_template *app;
    char **names;
    size_t names_n;
};

static void on_text_with_empty(void *data, struct yaml *scalar)
{
    struct empty_variables *empty = data;
    const struct template_report *report = &empty->app->report;
    struct variable_use use;
    for (const char *text = scalar->text; variable_use_next(&text, &use);) {
        bool is_known = use.sign != 0 || *str_or_empty(template_get(empty->app, use.name));
        for (size_t i = 0; i < report->required_n; i++)
            is_known |= str_equal(report->required[i], use.name);
        if (!is_known)
            template_list_add(&empty->names, &empty->names_n, "%s", use.name);
    }
}

/* A template does not say whether its application works without them. */
static void warn_of_empty_variables(struct app_template *app)
{
    struct empty_variables empty = {.app = app};
    cleanup_buf struct buf names = BUF_INIT;
    yaml_edit_each_scalar(app->compose, on_text_with_empty, &empty);
    for (size_t i = 0; i < empty.names_n; i++) {
        buf_printf(&names, "%s%s", i ? ", " : "", empty.names[i]);
        free(empty.names[i]);
    }
    free(empty.names);
    if (names.len > 0)
        TEMPLATE_REPORT(app, warnings,
                        "these variables are empty, so set those that you need in .env: %.400s",
                        names.data);
}

/* At a deploy, the user's environment counts before .env. */
static void check_environment(struct app_template *app, const char *name)
{
    const char *own = getenv(name);
    if (own && !str_equal(own, template_get(app, name)) && !str_equal(name, "TZ"))
        TEMPLATE_REPORT(app, risks,
                        "'wherry deploy' would give it the variable %.60s of your shell", name);
}

/* The reader skips a variable in a default that does not apply today. */
static void on_any_text(void *data, struct yaml *scalar)
{
    struct variable_use use;
    for (const char *text = scalar->text; variable_use_next(&text, &use);)
        check_environment(data, use.name);
}

static const char *on_lookup(void *data, const char *name)
{
    struct app_template *app = data;
    check_environment(app, name);
    for (size_t i = 0; i < app->report.required_n; i++)
        if (str_equal(app->report.required[i], name))
            return "1"; /* passes for a text, a port and a switch */
    const char *value = template_get(app, name);
    return value ? value : getenv(name);
}

/* --- services --------------------------------------------------------------------------------- */

static void review_access(struct app_template *app, const struct compose_service *service)
{
    const struct spec *spec = &service->spec;
    struct err why;
    if (privilege_check(spec, service->name, &why) < 0)
        TEMPLATE_REPORT(app, risks, "%s", why.msg);
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *mount = &spec->mounts[i];
        if (privilege_check_mount(mount, service->name, &why) < 0)
            TEMPLATE_REPORT(app, risks, "%s", why.msg);
        else if (mount->kind == MOUNT_FILES && !str_equal(mount->source, "./" TEMPLATE_FILES) &&
                 !str_starts(mount->source, "./" TEMPLATE_FILES "/"))
            TEMPLATE_REPORT(
                app, risks,
                "service %s mounts %.100s, so 'wherry deploy' would upload your files there",
                service->name, mount->source);
    }
    for (size_t i = 0; i < spec->ports_n; i++) {
        const struct port_spec *port = &spec->ports[i];
        if (port->published)
            TEMPLATE_REPORT(app, ports, "%s %" PRId64 "/%s", service->name, port->published,
                            protocol_names[port->protocol]);
        else
            TEMPLATE_REPORT(app, ports, "%s random/%s", service->name,
                            protocol_names[port->protocol]);
    }
}

static void add_dump(struct app_template *app, const struct compose_service *service)
{
    const struct spec *spec = &service->spec;
    const char *target = NULL;
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (!spec->mounts[i].read_only &&
            offsite_database_rank(spec, spec->mounts[i].target) == DATA_RANK_DATABASE)
            target = spec->mounts[i].target;
    cleanup_free char *dump =
        target ? offsite_advice_dump(offsite_database_at(spec, target, true), spec) : NULL;
    struct yaml *node = yaml_edit_find(yaml_get(app->compose, "services"),
                                       service->written ? service->written : service->name);
    if (!dump || !node || yaml_get(yaml_get(node, "x-wherry"), "backup"))
        return;
    node = yaml_edit_ensure(&app->document, node, "x-wherry", YAML_MAP);
    node = yaml_edit_ensure(&app->document, node, "backup", YAML_MAP);
    yaml_edit_set_text(yaml_edit_ensure(&app->document, node, "dump", YAML_SCALAR), dump);
    TEMPLATE_REPORT(app, dumps, "%s", service->name);
}

/* With these keys, a volume, network, config or secret may be one that is not the stack's own. */
static void review_resources(struct app_template *app)
{
    static const char *const kinds[] = {"volume", "network", "config", "secret"};
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        cleanup_free char *key = str_printf("%ss", kinds[i]);
        const struct yaml *section = yaml_get(app->compose, key);
        for (size_t k = 0; section && section->kind == YAML_MAP && k < section->n; k++) {
            const char *name = section->pairs[k].key->text;
            const struct yaml *entry = section->pairs[k].value,
                              *external = yaml_get(entry, "external");
            const char *driver = str_or_empty(yaml_edit_text(yaml_get(entry, "driver")));
            if (yaml_get(entry, "name") ||
                (external && !str_equal(yaml_edit_text(external), "false")))
                TEMPLATE_REPORT(
                    app, risks,
                    "%s %.63s is external or has a fixed name, so it may be another stack's",
                    kinds[i], name);
            if (yaml_get(entry, "driver_opts") ||
                (*driver && !str_equal(driver, "local") && !str_equal(driver, "bridge") &&
                 !str_equal(driver, "overlay")))
                TEMPLATE_REPORT(
                    app, risks,
                    "%s %.63s has a driver or driver_opts, which can give it access to the host",
                    kinds[i], name);
        }
    }
}

static void review_routes(struct app_template *app, const struct compose_service *service)
{
    for (size_t i = 0; i < service->spec.routes_n; i++) {
        const char *host = service->spec.routes[i].host;
        bool is_own = false;
        for (size_t k = 0; k < app->hosts_n && !is_own; k++) {
            cleanup_free char *below = str_printf(".%s", app->hosts[k]);
            is_own = str_equal(host, app->hosts[k]) || str_ends(host, below);
        }
        if (!is_own)
            TEMPLATE_REPORT(app, warnings,
                            "service %s has the site %s, which is outside your domain",
                            service->name, host);
    }
}

void template_review(struct app_template *app, const char *directory)
{
    cleanup_free char *path = str_printf("%s/compose.yaml", directory);
    cleanup_free struct compose_errors *errors = mem_alloc(1, sizeof(*errors));
    cleanup_of(compose_project) struct compose_project project = {0};
    const struct compose_options options = {.file = path,
                                            .stack = app->stack,
                                            .profiles = (const char *[]){"*"},
                                            .profiles_n = 1,
                                            .lookup = on_lookup,
                                            .lookup_data = app};
    if (compose_load(&options, &project, errors) < 0) {
        /* The place is in a file that the user will never see. */
        const char *text = errors->items[0].text, *message = strstr(text, ": ");
        template_fail(app, ERR_INVALID, "%s", message ? message + strlen(": ") : text);
    }
    compose_errors_release(errors);
    yaml_edit_each_scalar(app->compose, on_any_text, app);
    warn_of_empty_variables(app);
    review_resources(app);
    for (size_t i = 0; i < project.services_n; i++) {
        review_access(app, &project.services[i]);
        review_routes(app, &project.services[i]);
        add_dump(app, &project.services[i]);
    }
}
