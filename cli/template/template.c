/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/template/template.h"

#include "base/base.h"
#include "base/container/system_mount.h"
#include "cli/compose/compose_reader.h"
#include "cli/text/table.h"

#include <ctype.h>
#include <strings.h>

static void free_strings(char **strings, size_t n)
{
    for (size_t i = 0; i < n; i++)
        free(strings[i]);
    free(strings);
}

void template_release(struct app_template *app)
{
    free(app->description);
    free(app->website);
    yaml_release(&app->document);
    compose_env_release(&(struct compose_env){.pairs = app->variables, .n = app->variables_n});
    for (size_t i = 0; i < app->files_n; i++) {
        free(app->files[i].path);
        free(app->files[i].text);
    }
    free(app->files);
    free_strings(app->hosts, app->hosts_n);
    free_strings(app->secrets, app->secrets_n);
    record_release(&template_report_type, &app->report);
}

/* --- failures and limits ---------------------------------------------------------------------- */

void template_fail(struct app_template *app, int code, const char *fmt, ...)
{
    cleanup_buf struct buf text = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&text, fmt, args);
    va_end(args);
    if (app->failure.code == 0)
        err_set(&app->failure, code, "%s", text.data);
}

int template_result(const struct app_template *app, struct err *err)
{
    if (app->failure.code < 0)
        *err = app->failure;
    return app->failure.code;
}

bool template_spend(struct app_template *app, size_t bytes)
{
    app->bytes += bytes;
    if (app->bytes > TEMPLATE_BYTES_MAX)
        template_fail(app, ERR_TOOBIG, "it is too large when expanded (limit %d MiB)",
                      TEMPLATE_BYTES_MAX >> 20);
    return app->failure.code == 0;
}

static bool has_room(struct app_template *app, size_t n, const char *what)
{
    if (n >= TEMPLATE_ITEMS_MAX)
        template_fail(app, ERR_TOOBIG, "it has too many %s (limit %d)", what, TEMPLATE_ITEMS_MAX);
    return app->failure.code == 0;
}

void template_list_add(char ***list, size_t *n, const char *fmt, ...)
{
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_buf struct buf clean = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&text, fmt, args);
    va_end(args);
    text_clean(str_or_empty(text.data), &clean);
    for (size_t i = 0; i < *n; i++)
        if (str_equal((*list)[i], clean.data))
            return;
    if (*n < TEMPLATE_ITEMS_MAX)
        ARRAY_ADD(*list, *n) = buf_take(&clean);
}

/* --- the Compose file ------------------------------------------------------------------------- */

static struct yaml *copy_node(struct app_template *app, const struct yaml *node)
{
    struct yaml *copy = yaml_new(&app->document, node->kind, node);
    const bool fits = template_spend(app, 16 + strlen(str_or_empty(node->text)));
    copy->text = str_copy(fits ? node->text : "");
    /* A plain scalar is written as it is, where a line break would begin another key. */
    copy->plain = node->plain && !strchr(str_or_empty(copy->text), '\n');
    for (size_t i = 0; fits && i < node->n; i++) {
        if (node->kind == YAML_LIST) {
            yaml_add_item(copy, copy_node(app, node->items[i]));
            continue;
        }
        struct yaml *key = copy_node(app, node->pairs[i].key);
        yaml_add_pair(copy, key, copy_node(app, node->pairs[i].value));
    }
    return copy;
}

bool template_set_compose(struct app_template *app, const char *text)
{
    struct yaml_document parsed;
    struct yaml_error error;
    if (yaml_parse(text, strlen(text), &parsed, &error) < 0) {
        template_fail(app, ERR_INVALID, "line %d of its Compose file: %s", error.line, error.msg);
        return false;
    }
    const struct yaml *services = yaml_get(parsed.root, "services");
    bool valid = services && services->kind == YAML_MAP && services->n <= COMPOSE_SERVICES_MAX &&
                 !parsed.later;
    for (size_t i = 0; valid && i < services->n; i++)
        valid = services->pairs[i].value->kind == YAML_MAP;
    if (valid)
        app->compose = copy_node(app, parsed.root);
    else
        template_fail(app, ERR_INVALID,
                      "its Compose file must be one document with a mapping of services");
    yaml_release(&parsed);
    return app->failure.code == 0;
}

/* --- variables -------------------------------------------------------------------------------- */

const char *template_get(const struct app_template *app, const char *name)
{
    for (size_t i = 0; i < app->variables_n; i++)
        if (str_equal(app->variables[i].key, name))
            return app->variables[i].value;
    return NULL;
}

void template_set(struct app_template *app, const char *name, const char *value)
{
    size_t len = 0, at = 0;
    while (isalnum((unsigned char)name[len]) || (name[len] && strchr("_.-", name[len])))
        len++;
    if (len == 0 || name[len])
        template_fail(app, ERR_INVALID, "invalid variable name '%.60s'", name);
    while (at < app->variables_n && !str_equal(app->variables[at].key, name))
        at++;
    if (at < app->given_n || !template_spend(app, len + strlen(value)) ||
        !has_room(app, at, "variables"))
        return;
    char *copy = str_copy(value);
    if (at == app->variables_n)
        LIST_ADD(app->variables) = (struct pair){str_copy(name), NULL};
    free(app->variables[at].value);
    app->variables[at].value = copy;
}

int template_take_choices(struct app_template *app, const char *const *domains, size_t domains_n,
                          const char *const *variables, size_t variables_n, struct err *err)
{
    for (size_t i = 0; i < domains_n; i++) {
        const char *domain = str_or_empty(domains[i]);
        if (!*domain || domain[strspn(domain, "abcdefghijklmnopqrstuvwxyz0123456789.-")])
            return err_set(err, ERR_INVALID,
                           "invalid domain '%.100s': expected a host name in lower case, such as "
                           "blog.example.com",
                           domain);
    }
    for (size_t i = 0; i < variables_n; i++) {
        cleanup_free char *name = str_copy(str_or_empty(variables[i]));
        char *value = name;
        strsep(&value, "=");
        if (!value)
            return err_set(err, ERR_INVALID, "--env %.60s has no value: expected KEY=VALUE", name);
        template_set(app, name, value);
    }
    app->given_n = app->variables_n;
    app->domains = domains;
    app->domains_n = domains_n;
    return template_result(app, err);
}

static const char *on_get(void *data, const char *name)
{
    return template_get(*(const struct app_template **)data, name);
}

char *template_interpolate(const struct app_template *app, const char *text)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct err ignored;
    const struct compose_scope scope = {.get = on_get, .data = &app};
    return compose_interpolate(text, &scope, &out, &ignored) < 0 ? str_copy(text) : buf_take(&out);
}

const char *template_keep_secret(struct app_template *app, char *value)
{
    (void)has_room(app, app->secrets_n, "generated values");
    return LIST_ADD(app->secrets) = value;
}

bool template_has_secret(const struct app_template *app, const char *text)
{
    for (size_t i = 0; i < app->secrets_n; i++)
        if (strstr(text, app->secrets[i]))
            return true;
    return false;
}

/* --- sites ------------------------------------------------------------------------------------ */

static char *dns_label(const char *text)
{
    struct buf label = BUF_INIT;
    for (; *text && label.len < 50; text++)
        if (isalnum((unsigned char)*text))
            buf_putc(&label, (char)tolower((unsigned char)*text));
        else if (label.len > 0 && isalnum((unsigned char)text[1]) && label.len < 49)
            buf_putc(&label, '-');
    if (label.len == 0)
        buf_puts(&label, "app");
    return buf_take(&label);
}

const char *template_next_host(struct app_template *app, const char *label)
{
    const size_t n = app->hosts_n;
    cleanup_free char *name = dns_label(n == 0 ? app->stack : label);
    char *host = n < app->domains_n ? str_copy(app->domains[n])
                                    : str_printf("%s.%s", name, n == 0 ? "lan" : app->hosts[0]);
    for (size_t i = 0; has_room(app, n, "sites") && i < n && n >= app->domains_n; i++)
        if (str_equal(app->hosts[i], host)) {
            free(host);
            host = str_printf("%s-%zu.%s", name, n + 1, app->hosts[0]);
        }
    return LIST_ADD(app->hosts) = host;
}

void template_add_site(struct app_template *app, const char *service, const char *host,
                       const char *path, int64_t port)
{
    struct template_report *report = &app->report;
    path = str_equal(path, "/") ? "" : str_or_empty(path);
    if (!yaml_get(yaml_get(app->compose, "services"), service)) {
        TEMPLATE_REPORT(app, warnings,
                        "a site was left out, because the template has no service '%.60s'",
                        service);
        return;
    }
    for (size_t i = 0; i < report->sites_n; i++)
        if (str_equal(report->sites[i].host, host) && str_equal(report->sites[i].path, path))
            return;
    if (has_room(app, report->sites_n, "sites") && template_spend(app, strlen(host) + strlen(path)))
        LIST_ADD(report->sites) =
            (struct template_site){str_copy(service), str_copy(host), str_copy(path), port};
}

/* --- files ------------------------------------------------------------------------------------ */

char *template_file_path(const char *path)
{
    cleanup_buf struct buf out = BUF_INIT;
    cleanup_buf struct buf clean = BUF_INIT;
    const char *part;
    text_clean(path, &clean);
    if (path_goes_up(path) || strchr(path, '\\') || !str_equal(path, str_or_empty(clean.data)))
        return NULL;
    buf_puts(&out, TEMPLATE_FILES);
    for (size_t len; (len = path_next_part(&path, &part)) > 0;) {
        if (strncasecmp(part, ".git", strlen(".git")) == 0 && !str_equal(part, ".gitkeep"))
            return NULL;
        if (len > 1 || *part != '.')
            buf_printf(&out, "/%.*s", (int)len, part);
    }
    return buf_take(&out);
}

void template_add_file(struct app_template *app, const char *path, const char *text)
{
    cleanup_free char *inside = template_file_path(path);
    if (!inside)
        template_fail(app, ERR_CORRUPT, "it has a file with the unsafe path '%.100s'", path);
    if (!template_spend(app, strlen(path) + strlen(str_or_empty(text))) ||
        !has_room(app, app->files_n, "files"))
        return;
    /* Several services may mount one file, and only one of them has its text. */
    for (size_t i = 0; i < app->files_n; i++) {
        struct template_file *file = &app->files[i];
        if (!str_equal(file->path, inside))
            continue;
        if (!text || *str_or_empty(file->text))
            return;
        free(file->path);
        free(file->text);
        *file = app->files[--app->files_n];
        break;
    }
    const unsigned mode = !text || str_starts(text, "#!") ? 0755 : 0644;
    LIST_ADD(app->files) = (struct template_file){steal(&inside), str_copy(text), mode};
}
