/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Dokploy's format. Each directory in blueprints/ has docker-compose.yml, meta.json and
 * template.toml. The last has [variables], and under [config] the lines of .env, the domains and
 * the files. The generators are those of packages/server/src/templates in Dokploy's source.
 */
#include "base/base.h"
#include "base/os/process.h"
#include "base/time/clock.h"
#include "cli/common/moment.h"
#include "cli/compose/compose_reader.h"
#include "cli/template/catalog.h"
#include "cli/template/generate.h"
#include "cli/template/template.h"
#include "cli/template/yaml_edit.h"

#include <jansson.h>

enum {
    TOML_TIMEOUT_MS = 60000,
    TOML_JSON_MAX = 8 << 20,
    TOML_STATUS_INVALID = 65,
};

/* Before Python 3.11, tomllib was the package tomli. The Python 3.9 of macOS has it inside pip. */
static const char toml_script[] =
    "import importlib, json, sys\n"
    "for name in 'tomllib', 'tomli', 'pip._vendor.tomli':\n"
    "    try:\n"
    "        toml = importlib.import_module(name)\n"
    "        break\n"
    "    except ImportError:\n"
    "        pass\n"
    "else:\n"
    "    sys.exit(1)\n"
    "try:\n"
    "    print(json.dumps(toml.loads(sys.stdin.buffer.read().decode()), default=str))\n"
    "except (ValueError, RecursionError) as error:\n"
    "    print(str(error).encode('ascii', 'replace').decode())\n"
    "    sys.exit(65)\n";

/* Parse @text into *@ret, which the caller frees with json_decref(). Dates become strings. Returns
 * ERR_INVALID with the line number of a syntax error, or ERR_UNSUPPORTED if there is no suitable
 * python3 on PATH.
 *
 * Debian packages TOML libraries for C++, but none for C. The daemon is the same binary as the
 * client, so with a C++ library every node would load libstdc++ for a command that runs once on a
 * laptop. */
static int toml_parse(const char *text, json_t **ret, struct err *err)
{
    cleanup_buf struct buf input = BUF_INIT;
    cleanup_buf struct buf out = BUF_INIT;
    buf_puts(&input, text);
    /* With -I it imports nothing from the working directory, which may be a catalog. */
    const struct process python = {
        .argv = (const char *[]){"python3", "-I", "-c", toml_script, NULL}, .foreground = true};
    const int status = process_communicate(
        &python, &(struct process_io){.input = &input, .out = &out, .max_bytes = TOML_JSON_MAX},
        &(struct process_limits){.timeout_ms = TOML_TIMEOUT_MS}, err);
    const char *printed = str_or_empty(out.data);
    if (status == TOML_STATUS_INVALID)
        return err_set(err, ERR_INVALID, "invalid TOML: %.*s", (int)strcspn(printed, "\n"),
                       printed);
    if (status > 0 || status == ERR_NOTFOUND)
        return err_set(err, ERR_UNSUPPORTED,
                       "reading TOML requires python3, version 3.11 or later: install it");
    if (status < 0)
        return err_wrap(err, "python3");
    json_t *root = json_loads(printed, 0, NULL);
    if (!root)
        return err_set(err, ERR_INVALID,
                       "the TOML file has a NUL character, or a value that is too large");
    *ret = root;
    return 0;
}

#define DOKPLOY_NETWORK "dokploy-network"
#define DOKPLOY_FILES   "../files"

/* While text is expanded and parsed, a value that the user has given is only its number between two
 * of these, so that none of its characters gets a meaning. */
#define GIVEN_MARK '\x1f'

enum {
    DOKPLOY_DEPTH_MAX = 32, /* of variables that use variables */
};

struct blueprint {
    struct app_template *app;
    json_t *variables; /* as they are written */
    json_t *values;    /* of those that have been used */
    int depth;
};

static const char *text_at(const json_t *object, const char *key)
{
    return str_or_empty(json_string_value(json_object_get(object, key)));
}

static char *text_of_value(const json_t *value)
{
    if (!value || json_is_string(value))
        return str_copy(str_or_empty(json_string_value(value)));
    return json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT | JSON_REAL_PRECISION(15));
}

/* --- variables and generators ----------------------------------------------------------------- */

static char *expand_text(struct blueprint *b, const char *text, const char *label);

/* Return @text with the user's values in place of their marks, as a new string. */
static char *with_given_values(struct blueprint *b, const char *text)
{
    struct buf out = BUF_INIT;
    while (*text) {
        char *end = NULL;
        const size_t i = *text == GIVEN_MARK ? strtoul(text + 1, &end, 10) : SIZE_MAX;
        if (i >= b->app->given_n || *end != GIVEN_MARK) {
            buf_putc(&out, *text++);
            continue;
        }
        if (template_spend(b->app, strlen(b->app->variables[i].value)))
            buf_puts(&out, b->app->variables[i].value);
        text = end + 1;
    }
    return buf_take(&out);
}

static char *expand_fully(struct blueprint *b, const char *text, const char *label)
{
    cleanup_free char *marked = expand_text(b, text, label);
    return with_given_values(b, marked);
}

/* Variables are evaluated at their first use, so that the first site gets the first domain. */
static const char *value_of(struct blueprint *b, const char *name)
{
    const json_t *written = json_object_get(b->variables, name);
    if (written && !json_object_get(b->values, name)) {
        cleanup_free char *text = text_of_value(written);
        const size_t suffix = str_ends(name, "_domain") ? strlen("_domain") : 0;
        cleanup_free char *label = str_printf("%.*s", (int)(strlen(name) - suffix), name);
        /* One that uses itself keeps that use as it is, for .env to resolve. */
        json_object_set_new(b->values, name, json_null());
        cleanup_free char *value = expand_text(b, text, label);
        json_object_set_new(b->values, name, json_string_nocheck(value));
    }
    return json_string_value(json_object_get(b->values, name));
}

static size_t length_of(struct blueprint *b, const char *argument, size_t fallback, size_t max)
{
    const long len = strtol(argument, NULL, 10);
    if (len > (long)max)
        template_fail(b->app, ERR_TOOBIG,
                      "it asks for a password or other random value that is too long (limit %zu)",
                      max);
    return len > 0 && len <= (long)max ? (size_t)len : fallback;
}

/* The @argument is a number of random bytes, or KEY[:CLAIMS], which name variables. */
static char *jwt_of(struct blueprint *b, const char *argument)
{
    if (*argument && !argument[strspn(argument, "0123456789")])
        return generate_hex(2 * length_of(b, argument, 32, GENERATED_LENGTH_MAX / 2));
    cleanup_free char *key_name = *argument ? str_copy(argument) : generate_hex(64);
    char *claims_name = key_name;
    strsep(&claims_name, ":");
    cleanup_free char *key = with_given_values(b, value_of(b, key_name) ?: key_name);
    cleanup_free char *claims =
        with_given_values(b, claims_name ? str_or_empty(value_of(b, claims_name)) : "");
    return generate_token(key, claims);
}

static char *secret_of(struct blueprint *b, const char *kind, const char *argument)
{
    if (str_equal(kind, "password"))
        return generate_word(length_of(b, argument, 16, GENERATED_LENGTH_MAX));
    if (str_equal(kind, "base64"))
        return generate_base64(length_of(b, argument, 32, GENERATED_LENGTH_MAX));
    if (str_equal(kind, "hash"))
        return generate_hex(length_of(b, argument, 8, GENERATED_LENGTH_MAX));
    if (str_equal(kind, "uuid"))
        return generate_uuid();
    if (str_equal(kind, "username"))
        return generate_word(12);
    return str_equal(kind, "jwt") ? jwt_of(b, argument) : NULL;
}

/* Append the value of "${@call}". Returns false if that is neither a generator nor a variable. */
static bool put_call(struct blueprint *b, const char *call, const char *label, struct buf *out)
{
    struct app_template *app = b->app;
    cleanup_free char *kind = str_printf("%.*s", (int)strcspn(call, ":"), call);
    const char *argument = call + strlen(kind) + (call[strlen(kind)] == ':');
    /* A variable such as password = "${password}" has one value, wherever it is used. */
    const char *value = value_of(b, call);
    char *secret = value ? NULL : secret_of(b, kind, argument);
    if (value || secret) {
        buf_puts(out, value ? value : template_keep_secret(app, secret));
    } else if (str_equal(call, "domain")) {
        buf_puts(out, template_next_host(app, label));
    } else if (str_equal(call, "email")) {
        buf_printf(out, "admin@%s", app->hosts_n ? app->hosts[0] : "example.com");
    } else if (str_equal(call, "randomPort")) {
        cleanup_free char *digits = generate_hex(4);
        buf_printf(out, "%ld", 10000 + strtol(digits, NULL, 16) % 20000);
    } else if (str_equal(kind, "timestamp") || str_equal(kind, "timestampms") ||
               str_equal(kind, "timestamps")) {
        int64_t ms = clock_wall_ms();
        struct err why;
        if (*argument && moment_parse(kind, argument, ms, &ms, &why) < 0)
            template_fail(app, ERR_INVALID, "invalid time in the template's variable '${%.60s}'",
                          call);
        buf_printf(out, "%" PRId64, str_equal(kind, "timestamps") ? ms / 1000 : ms);
    } else {
        /* In a file, which has no label, "${name:16}" may be a script's. */
        if (*label && *argument && !argument[strspn(argument, "0123456789")])
            TEMPLATE_REPORT(app, warnings,
                            "the generator '${%.60s}' is unknown, so .env has that as text", call);
        return false;
    }
    return true;
}

/* A domain that is drawn in @text is named after @label. */
static char *expand_text(struct blueprint *b, const char *text, const char *label)
{
    struct buf out = BUF_INIT;
    const char *start, *end;
    if (++b->depth > DOKPLOY_DEPTH_MAX)
        template_fail(b->app, ERR_TOOBIG, "its variables are nested too deeply");
    while (b->app->failure.code == 0 && (start = strstr(text, "${")) &&
           (end = strchr(start, '}'))) {
        cleanup_free char *call = str_printf("%.*s", (int)(end - start - 2), start + 2);
        const size_t before = out.len;
        buf_append(&out, text, (size_t)(start - text));
        if (!put_call(b, call, label, &out))
            buf_printf(&out, "${%s}", call);
        template_spend(b->app, out.len - before);
        text = end + 1;
    }
    buf_puts(&out, text);
    b->depth--;
    return buf_take(&out);
}

/* --- the lines of .env ------------------------------------------------------------------------ */

static void add_lines(json_t *table, json_t *lines)
{
    const char *name;
    json_t *value;
    json_object_foreach (table, name, value) {
        cleanup_free char *text = text_of_value(value);
        json_array_append_new(lines, json_sprintf("%s=%s", name, text));
    }
}

/* The key "env" is a table, or a list of lines and tables. Returns a list of lines. */
static json_t *lines_of(json_t *env)
{
    json_t *lines = json_array();
    add_lines(env, lines);
    for (size_t i = 0; i < json_array_size(env); i++) {
        json_t *item = json_array_get(env, i);
        if (json_is_string(item))
            json_array_append(lines, item);
        add_lines(item, lines);
    }
    return lines;
}

/* With the line KEY=${name}, the user's value for KEY also counts wherever else "name" is used. */
static void take_given_values(struct blueprint *b, const json_t *lines)
{
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *line = json_string_value(json_array_get(lines, i));
        const char *use = strstr(line, "=${");
        if (!use || !str_ends(use, "}"))
            continue;
        cleanup_free char *key = str_printf("%.*s", (int)(use - line), line);
        cleanup_free char *name =
            str_printf("%.*s", (int)(strlen(use) - strlen("=${}")), use + strlen("=${"));
        for (size_t k = 0; k < b->app->given_n; k++)
            if (str_equal(b->app->variables[k].key, key) && json_object_get(b->variables, name))
                json_object_set_new(b->values, name,
                                    json_sprintf("%c%zu%c", GIVEN_MARK, k, GIVEN_MARK));
    }
}

static const char *on_variable(void *data, const char *name)
{
    return template_get(data, name);
}

static void set_variable(struct blueprint *b, const char *name, const char *marked)
{
    cleanup_free char *value = with_given_values(b, marked);
    template_set(b->app, name, value);
}

static void read_env_line(struct blueprint *b, const char *written)
{
    const struct compose_scope scope = {.get = on_variable, .data = b->app};
    cleanup_free char *name = str_printf("%.*s", (int)strcspn(written, "="), written);
    if (!strchr(written, '=') || written[strspn(written, " \t")] == '#')
        return;
    cleanup_free char *line = expand_text(b, written, name);
    struct compose_env env = {0};
    struct err ignored;
    int at;
    /* What has several lines or is no valid line is taken as it stands. */
    if (strchr(line, '\n') || compose_env_parse(line, &scope, &env, &at, &ignored) < 0)
        set_variable(b, name, str_starts(line, name) ? line + strlen(name) + 1 : "");
    for (size_t i = 0; i < env.n; i++)
        set_variable(b, env.pairs[i].key, env.pairs[i].value);
    compose_env_release(&env);
}

/* --- the rest --------------------------------------------------------------------------------- */

static void read_domains(struct blueprint *b, const json_t *domains)
{
    if (json_array_size(domains) > 0)
        value_of(b, "main_domain");
    for (size_t i = 0; i < json_array_size(domains) && b->app->failure.code == 0; i++) {
        const json_t *domain = json_array_get(domains, i);
        const char *service = text_at(domain, "serviceName"), *written = text_at(domain, "host");
        /* A fixed name is a placeholder, or somebody else's. */
        cleanup_free char *host =
            expand_fully(b, strstr(written, "${") ? written : "${domain}", service);
        cleanup_free char *path = expand_fully(b, text_at(domain, "path"), service);
        cleanup_free char *port_text = text_of_value(json_object_get(domain, "port"));
        cleanup_free char *port = expand_fully(b, port_text, service);
        template_add_site(b->app, service, host, path, strtol(port, NULL, 10));
    }
}

static void read_mounts(struct blueprint *b, const json_t *mounts)
{
    for (size_t i = 0; i < json_array_size(mounts); i++) {
        const json_t *mount = json_array_get(mounts, i);
        cleanup_free char *path = expand_fully(b, text_at(mount, "filePath"), "");
        cleanup_free char *text = expand_fully(b, text_at(mount, "content"), "");
        if (*path)
            template_add_file(b->app, path, str_ends(path, "/") ? NULL : text);
    }
}

/* Dokploy keeps the files beside the Compose file's directory. Here they are paths like others. */
static void on_dokploy_path(void *data, struct yaml *scalar)
{
    const char *rest =
        scalar->text + (str_starts(scalar->text, DOKPLOY_FILES) ? strlen(DOKPLOY_FILES) : 0);
    (void)data;
    if (rest == scalar->text || !strchr("/:", *rest))
        return;
    cleanup_free char *text = str_printf(".%s", rest);
    yaml_edit_set_text(scalar, text);
}

/* Its proxy reaches services through this network, which the ingress does not need. */
static void leave_proxy_network(struct yaml *compose)
{
    const struct yaml *services = yaml_get(compose, "services");
    yaml_edit_remove(yaml_edit_find(compose, "networks"), DOKPLOY_NETWORK);
    for (size_t i = 0; i < services->n; i++) {
        struct yaml *networks = yaml_edit_find(services->pairs[i].value, "networks"), *proxy = NULL;
        bool has_default = false;
        size_t at = 0;
        for (size_t k = 0; networks && k < networks->n; k++) {
            struct yaml *name =
                networks->kind == YAML_LIST ? networks->items[k] : networks->pairs[k].key;
            has_default |= str_equal(yaml_edit_text(name), "default");
            if (str_equal(yaml_edit_text(name), DOKPLOY_NETWORK))
                proxy = name, at = k;
        }
        if (proxy && has_default)
            yaml_edit_remove_at(networks, at);
        else if (proxy)
            yaml_edit_set_text(proxy, "default");
    }
}

static void dokploy_read(const struct catalog *catalog, const char *file, struct app_template *app)
{
    cleanup_free char *compose_path = str_printf("%s/docker-compose.yml", file);
    cleanup_free char *toml_path = str_printf("%s/template.toml", file);
    cleanup_buf struct buf compose = BUF_INIT;
    cleanup_buf struct buf toml = BUF_INIT;
    json_t *root = NULL;
    if (catalog_read_file(catalog, compose_path, &compose, &app->failure) < 0 ||
        catalog_read_file(catalog, toml_path, &toml, &app->failure) < 0 ||
        !template_set_compose(app, compose.data))
        return;
    if (toml_parse(toml.data, &root, &app->failure) < 0) {
        err_wrap(&app->failure, "template.toml");
        return;
    }
    const json_t *config = json_object_get(root, "config");
    struct blueprint b = {app, json_object_get(root, "variables"), json_object(), 0};
    json_t *lines = lines_of(json_object_get(config, "env"));
    take_given_values(&b, lines);
    read_domains(&b, json_object_get(config, "domains"));
    for (size_t i = 0; i < json_array_size(lines); i++)
        read_env_line(&b, json_string_value(json_array_get(lines, i)));
    read_mounts(&b, json_object_get(config, "mounts"));
    yaml_edit_each_scalar(app->compose, on_dokploy_path, NULL);
    leave_proxy_network(app->compose);
    json_decref(lines);
    json_decref(b.values);
    json_decref(root);
}

static bool dokploy_describe(const struct catalog *catalog, const char *file,
                             struct catalog_entry *entry)
{
    cleanup_free char *path = str_printf("%s/meta.json", file);
    cleanup_free char *toml_path = str_printf("%s/template.toml", file);
    cleanup_buf struct buf text = BUF_INIT;
    struct err ignored;
    if (catalog_read_file(catalog, path, &text, &ignored) < 0)
        return catalog_read_file(catalog, toml_path, &text, &ignored) == 0;
    json_t *meta = json_loads(text.data, 0, NULL);
    const json_t *tags = json_object_get(meta, "tags"), *links = json_object_get(meta, "links");
    entry->description = str_copy(meta ? text_at(meta, "description") : "(meta.json is invalid)");
    entry->website = str_copy(text_at(links, *text_at(links, "docs") ? "docs" : "website"));
    for (size_t i = 0; i < json_array_size(tags); i++)
        LIST_ADD(entry->tags) = text_of_value(json_array_get(tags, i));
    json_decref(meta);
    return true;
}

const struct catalog_format dokploy_format = {"blueprints", {""}, dokploy_describe, dokploy_read};
