/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Coolify's format. Each file in templates/compose is a Compose file, described by comments at its
 * top. The name of a variable says what to generate: SERVICE_PASSWORD_DB is a password, and
 * SERVICE_URL_WEB_3000 under "environment" asks for a site. The generators are those of
 * generateEnvValue() in Coolify's source.
 */
#include "base/base.h"
#include "base/text/text_file.h"
#include "cli/compose/compose_reader.h"
#include "cli/template/catalog.h"
#include "cli/template/generate.h"
#include "cli/template/template.h"
#include "cli/template/yaml_edit.h"

#define COOLIFY_URL  "SERVICE_URL_"
#define COOLIFY_FQDN "SERVICE_FQDN_"

/* Returns the value of the comment "# @key: VALUE" before the first line of YAML, or "". */
static char *header_of(const char *text, const char *key)
{
    while (*(text += strspn(text, " \t\n")) == '#' || str_starts(text, "---")) {
        const int len = (int)strcspn(text, "\n");
        cleanup_free char *line = str_printf("%.*s", len - 1, text + 1);
        char *value = line;
        if (str_equal(text_trim(strsep(&value, ":")), key) && value)
            return str_copy(text_trim(value));
        text += len;
    }
    return str_copy("");
}

/* --- variables -------------------------------------------------------------------------------- */

/* Returns NAME of SERVICE_URL_NAME[_PORT] or SERVICE_FQDN_NAME[_PORT], or NULL for other variables.
 */
static char *site_name_of(const char *variable, int64_t *ret_port)
{
    if (!str_starts(variable, COOLIFY_URL) && !str_starts(variable, COOLIFY_FQDN))
        return NULL;
    char *name = str_copy(strchr(variable + strlen("SERVICE_"), '_') + 1);
    for (char *dash = name; (dash = strchr(dash, '-'));)
        *dash = '_';
    char *last = strrchr(name, '_');
    *ret_port = 0;
    if (last && last[1] && !last[1 + strspn(last + 1, "0123456789")]) {
        *ret_port = strtol(last + 1, NULL, 10);
        *last = '\0';
    }
    return name;
}

/* All variables of one site have one host, which SERVICE_FQDN_NAME holds. */
static const char *host_of(struct app_template *app, const char *site)
{
    cleanup_free char *variable = str_printf(COOLIFY_FQDN "%s", site);
    if (!template_get(app, variable))
        template_set(app, variable, template_next_host(app, site));
    return str_or_empty(template_get(app, variable));
}

static void define(struct app_template *app, const char *name);

static char *supabase_token(struct app_template *app, const char *role)
{
    cleanup_free char *claims = str_printf("{\"iss\":\"supabase\",\"role\":\"%s\"}", role);
    define(app, "SERVICE_PASSWORD_JWT");
    return generate_token(str_or_empty(template_get(app, "SERVICE_PASSWORD_JWT")), claims);
}

/* A password that must have symbols gets one of each class, and none that a shell or URL minds. */
static char *password_with_symbols(size_t len)
{
    char *password = generate_word(len);
    memcpy(password + len - 4, "-X_7", 4); /* NOLINT(bugprone-not-null-terminated-result) */
    return password;
}

static char *secret_for(struct app_template *app, const char *name)
{
    static const struct {
        const char *prefix;
        char *(*generate)(size_t len);
        size_t len;
    } kinds[] = {
        {"SERVICE_PASSWORD_", generate_word, 32},
        {"SERVICE_PASSWORDWITHSYMBOLS_", password_with_symbols, 32},
        {"SERVICE_BASE64_", generate_word, 32}, /* despite its name */
        {"SERVICE_REALBASE64_", generate_base64, 32},
        {"SERVICE_HEX_", generate_hex, 32},
        {"SERVICE_USER_", generate_word, 16},
        {"SERVICE_LOWERCASEUSER_", generate_word, 16},
    };
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        if (!str_starts(name, kinds[i].prefix))
            continue;
        const long len = strtol(name + strlen(kinds[i].prefix), NULL, 10);
        return kinds[i].generate(len == 32 || len == 64 || len == 128 ? (size_t)len : kinds[i].len);
    }
    if (str_starts(name, "SERVICE_SUPABASEANON_"))
        return supabase_token(app, "anon");
    return str_starts(name, "SERVICE_SUPABASESERVICE_") ? supabase_token(app, "service_role")
                                                        : NULL;
}

/* Give the variable @name its value, if its name asks for one. */
static void define(struct app_template *app, const char *name)
{
    int64_t port;
    if (app->failure.code < 0 || template_get(app, name))
        return;
    cleanup_free char *site = site_name_of(name, &port);
    char *secret = secret_for(app, name);
    if (secret) {
        template_set(app, name, template_keep_secret(app, secret));
    } else if (site) {
        cleanup_free char *value =
            str_printf("%s%s", str_starts(name, COOLIFY_URL) ? "https://" : "", host_of(app, site));
        template_set(app, name, value);
    }
}

/* In Coolify, a default counts for every use of its variable. "${NAME:?word}" has one too. */
static void on_coolify_text(void *data, struct yaml *scalar)
{
    struct app_template *app = data;
    struct variable_use use;
    for (const char *text = scalar->text; variable_use_next(&text, &use);) {
        define(app, use.name);
        const bool has_default = use.sign == '-' || (use.sign == '?' && !strchr(use.word, ' '));
        if (has_default && *use.word && !template_get(app, use.name))
            template_set(app, use.name, use.word);
    }
}

/* --- services --------------------------------------------------------------------------------- */

/* Returns the name of entry @i of @environment, and sets *@ret_value to its value or NULL. */
static char *entry_of(const struct yaml *environment, size_t i, const char **ret_value)
{
    if (environment->kind == YAML_MAP) {
        *ret_value = yaml_edit_text(environment->pairs[i].value);
        return str_copy(environment->pairs[i].key->text);
    }
    const char *text = str_or_empty(yaml_edit_text(environment->items[i]));
    const char *equals = strchr(text, '=');
    *ret_value = equals ? equals + 1 : NULL;
    return str_printf("%.*s", (int)strcspn(text, "="), text);
}

static int64_t usual_port(const struct yaml *service, int64_t header_port)
{
    const struct yaml *expose = yaml_get(service, "expose");
    if (yaml_edit_items(expose) == 1)
        return strtol(str_or_empty(yaml_edit_text(expose->items[0])), NULL, 10);
    return header_port > 0 ? header_port : 80;
}

/* An entry without a value, or with a path, asks for a site. It then passes the address. */
static void read_environment(struct app_template *app, const struct yaml_pair *service,
                             int64_t header_port)
{
    const struct yaml *environment = yaml_get(service->value, "environment");
    for (size_t i = 0; environment && i < environment->n; i++) {
        const char *value;
        int64_t port;
        cleanup_free char *name = entry_of(environment, i, &value);
        cleanup_free char *site = site_name_of(name, &port);
        if (!site && !value)
            define(app, name);
        if (!site || !strchr("/$", *str_or_empty(value)))
            continue;
        template_add_site(app, service->key->text, host_of(app, site),
                          value && *value == '/' ? value : NULL,
                          port ? port : usual_port(service->value, header_port));
        define(app, name);
        if (environment->kind == YAML_LIST)
            yaml_edit_set_text(environment->items[i], name);
        else
            environment->pairs[i].value->kind = YAML_NULL;
    }
}

/* A bind mount may have the text of its file. Scripts there expect the generated variables. */
static void read_contents(struct app_template *app, struct yaml *service)
{
    const struct yaml *volumes = yaml_get(service, "volumes");
    for (size_t i = 0; i < yaml_edit_items(volumes); i++) {
        struct yaml *mount = volumes->items[i];
        const char *source = str_or_empty(yaml_edit_text(yaml_get(mount, "source")));
        const struct yaml *content = yaml_edit_remove(mount, "content");
        const char *text = str_or_empty(yaml_edit_text(content));
        struct variable_use use;
        yaml_edit_remove(mount, "is_directory");
        yaml_edit_remove(mount, "isDirectory");
        yaml_edit_remove(mount, "mode");
        if (!content)
            continue;
        cleanup_free char *path = str_printf("%s%s", str_starts(source, "./") ? "" : "./", source);
        template_add_file(app, source, text);
        yaml_edit_set_text(yaml_edit_ensure(&app->document, mount, "source", YAML_SCALAR), path);
        while (variable_use_next(&text, &use)) {
            define(app, use.name);
            if (str_starts(use.name, "SERVICE_") && !yaml_get(service, "env_file"))
                yaml_edit_set_text(
                    yaml_edit_ensure(&app->document, service, "env_file", YAML_SCALAR), ".env");
        }
    }
}

struct own_variables {
    struct app_template *app;
    const struct yaml *environment;
};

static const char *on_masked_variable(void *data, const char *name)
{
    const struct app_template *app = data;
    for (size_t i = 0; i < app->given_n; i++)
        if (str_equal(app->variables[i].key, name) && *app->variables[i].value)
            return "given";
    return template_get(app, name);
}

/* True if the template leaves a '$' in @text for later. One in a user's value is a character. */
static bool is_expanded_later(struct app_template *app, const char *text)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct err ignored;
    const struct compose_scope scope = {.get = on_masked_variable, .data = app};
    return compose_interpolate(text, &scope, &out, &ignored) < 0 ||
           strchr(str_or_empty(out.data), '$');
}

/* Health checks and commands use the service's own variables as if they were in .env. */
static void on_command_text(void *data, struct yaml *scalar)
{
    const struct own_variables *own = data;
    struct variable_use use;
    for (const char *text = scalar->text; variable_use_next(&text, &use);)
        for (size_t i = 0; i < own->environment->n && template_spend(own->app, 1) &&
                           !template_get(own->app, use.name);
             i++) {
            const char *value;
            cleanup_free char *name = entry_of(own->environment, i, &value);
            cleanup_free char *expanded =
                value && str_equal(name, use.name) ? template_interpolate(own->app, value) : NULL;
            if (expanded && *expanded && !is_expanded_later(own->app, value))
                template_set(own->app, name, expanded);
        }
}

static void coolify_read(const struct catalog *catalog, const char *file, struct app_template *app)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (catalog_read_file(catalog, file, &text, &app->failure) < 0 ||
        !template_set_compose(app, text.data))
        return;
    cleanup_free char *port = header_of(text.data, "port");
    struct yaml *services = yaml_edit_find(app->compose, "services");
    for (size_t i = 0; i < services->n; i++)
        read_environment(app, &services->pairs[i], strtol(port, NULL, 10));
    for (size_t i = 0; i < services->n; i++) {
        struct yaml *service = services->pairs[i].value;
        read_contents(app, service);
        /* It marks a service that is meant to exit. */
        if (str_equal(yaml_edit_text(yaml_edit_remove(service, "exclude_from_hc")), "true") &&
            !yaml_get(service, "restart"))
            yaml_edit_set_text(yaml_edit_ensure(&app->document, service, "restart", YAML_SCALAR),
                               "no");
    }
    yaml_edit_each_scalar(services, on_coolify_text, app);
    for (size_t i = 0; i < services->n; i++) {
        struct own_variables own = {app, yaml_get(services->pairs[i].value, "environment")};
        if (own.environment)
            yaml_edit_each_scalar(services->pairs[i].value, on_command_text, &own);
    }
}

static bool coolify_describe(const struct catalog *catalog, const char *file,
                             struct catalog_entry *entry)
{
    cleanup_buf struct buf text = BUF_INIT;
    struct err ignored;
    if (catalog_read_file(catalog, file, &text, &ignored) < 0)
        return false;
    cleanup_free char *tags = header_of(text.data, "tags");
    cleanup_free char *ignore = header_of(text.data, "ignore");
    entry->description = header_of(text.data, "slogan");
    entry->website = header_of(text.data, "documentation");
    for (char *rest = tags, *tag; (tag = strsep(&rest, ","));)
        if (*(tag = text_trim(tag)))
            LIST_ADD(entry->tags) = str_copy(tag);
    return !str_equal(ignore, "true");
}

const struct catalog_format coolify_format = {
    "templates/compose", {".yaml", ".yml"}, coolify_describe, coolify_read};
