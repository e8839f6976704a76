/* SPDX-License-Identifier: Apache-2.0 */
/* From a catalog to a Compose project, also with templates that try to get out of it. */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/text/base64.h"
#include "cli/common/commands.h"
#include "cli/compose/compose.h"
#include "cli/template/catalog.h"
#include "cli/template/template.h"
#include "cli/template/template_project.h"

#include <openssl/hmac.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define WEB  "services:\n  web:\n    image: web\n"
#define SITE "[[config.domains]]\nserviceName = 'web'\nport = 80\nhost = '${domain}'\n"

static char top[] = "/tmp/template-test-XXXXXX";
static struct app_template app;
static struct compose_project project;
static struct buf text;
static struct err err;

static int reset(void **state)
{
    (void)state;
    template_release(&app);
    app = (struct app_template){.stack = "out"};
    compose_project_release(&project);
    project = (struct compose_project){0};
    buf_release(&text);
    return file_remove_tree("out", NULL) | file_remove_tree("catalog", NULL);
}

static int setup(void **state)
{
    (void)state;
    return mkdtemp(top) && chdir(top) == 0 ? setenv("XDG_CACHE_HOME", top, 1) : -1;
}

static int teardown(void **state)
{
    return reset(state) | file_remove_tree(top, NULL);
}

static void put(const char *directory, const char *name, const char *content)
{
    cleanup_free char *path = str_printf("%s/%s", directory, name);
    assert_int_equal(file_mkdirs(directory, 0755, &err), 0);
    assert_int_equal(file_write_fast(path, content, strlen(content), 0644, &err), 0);
}

static const char *content_of(const char *path)
{
    buf_reset(&text);
    assert_int_equal(file_read(path, 1 << 20, &text, &err), 0);
    return text.data;
}

static void has(const char *whole, const char *part)
{
    if (!strstr(whole, part))
        fail_msg("'%s' is not in:\n%s", part, whole);
}

static unsigned mode_of(const char *path)
{
    struct stat st;
    assert_int_equal(stat(path, &st), 0);
    return st.st_mode & 0777;
}

/* Write the template "app" to "out", and read that as a deploy does. */
static int create(void)
{
    struct catalog catalog;
    static struct compose_errors errors;
    assert_int_equal(catalog_open("catalog", &catalog, &err), 0);
    const int rv = catalog_read(&catalog, "app", &app, &err);
    catalog_close(&catalog);
    if (rv < 0 || template_project_prepare(&app, &err) < 0 ||
        template_project_write(&app, "out", &err) < 0)
        return err.code;
    if (app.report.required_n == 0 &&
        compose_load(&(struct compose_options){.file = "out/compose.yaml"}, &project, &errors) < 0)
        fail_msg("%s", errors.items[0].text);
    compose_errors_release(&errors);
    return 0;
}

static int dokploy(const char *compose, const char *toml)
{
    put("catalog/blueprints/app", "docker-compose.yml", compose);
    put("catalog/blueprints/app", "template.toml", toml);
    return create();
}

static int coolify(const char *compose)
{
    put("catalog/templates/compose", "app.yaml", compose);
    return create();
}

static const char *variable(size_t service, const char *name)
{
    const struct spec *spec = &project.services[service].spec;
    for (size_t i = 0; i < spec->environment_n; i++)
        if (str_starts(spec->environment[i], name) && spec->environment[i][strlen(name)] == '=')
            return spec->environment[i] + strlen(name) + 1;
    return "(unset)";
}

static void dokploy_becomes_a_project(void **state)
{
    (void)state;
    assert_int_equal(
        dokploy("name: other\n" WEB "    env_file: .env\n    ports: [3000, '2222:22']\n"
                "    networks: [dokploy-network]\n    volumes: ['../files/conf/a.ini:/a.ini:ro']\n"
                "  db:\n    image: postgres:16\n    ports: [{target: 5432}]\n"
                "    volumes: ['data:/var/lib/postgresql/data']\n"
                "networks: {dokploy-network: {external: true}}\n",
                "[variables]\napi_domain = '${domain}'\nmain_domain = '${domain}'\n"
                "password = '${password:20}'\n"
                "[config]\nenv = ['# note', 'A=${password}', 'B=\"${password}\" # note',\n"
                "  'URL=http://${main_domain}/x', 'INNER=http://db/', 'COMPOSE_FILE=/etc/passwd']\n"
                "domains = [{serviceName = 'web', port = 3_000, host = '${api_domain}', path = "
                "'/v1'},\n"
                "  {serviceName = 'web', port = 3000, host = '${main_domain}'}]\n"
                "mounts = [{filePath = '/conf/a.ini', content = 'key=${password} ${other}'}]\n"),
        0);
    const struct spec *web = &project.services[0].spec, *db = &project.services[1].spec;
    assert_string_equal(project.name, "out");
    assert_true(project.backs_up);
    assert_int_equal(strlen(variable(0, "A")), 20);
    assert_string_equal(variable(0, "B"), variable(0, "A"));
    assert_string_equal(variable(0, "URL"), "https://out.lan/x");
    assert_string_equal(variable(0, "INNER"), "http://db/");
    assert_string_equal(variable(0, "COMPOSE_FILE"), "(unset)");
    assert_int_equal(web->routes_n, 2);
    has(content_of("out/compose.yaml"),
        "- host: api.out.lan\n          path: /v1\n          port: 3000\n");
    has(text.data, "./files/conf/a.ini:/a.ini:ro");
    assert_null(strstr(text.data, variable(0, "A")));
    assert_int_equal(web->ports_n + db->ports_n, 1);
    assert_string_equal(app.report.ports[0], "web 2222/tcp");
    assert_string_equal(db->backup.dump[2], "pg_dumpall -U postgres");
    assert_int_equal(app.report.risks_n, 0);
    has(content_of("out/files/conf/a.ini"), variable(0, "A"));
    has(text.data, " ${other}");
    has(content_of("out/.gitignore"), "/.env\n/files/conf/a.ini\n");
    assert_int_equal(mode_of("out/.env"), 0600);
    assert_int_equal(mode_of("out"), 0700);
}

static void dokploy_generates_each_kind_of_value(void **state)
{
    unsigned char mac[32];
    (void)state;
    assert_int_equal(
        dokploy(
            WEB "    env_file: [.env]\n",
            "[variables]\nkey = '${hash:10}'\nclaims = '{\"role\": \"anon\"}'\nloop = '${loop}'\n"
            "[config.env]\nKEY = '${key}'\nTOKEN = '${jwt:key:claims}'\nB = '${base64:30}'\n"
            "U = '${uuid}'\nT = '${timestamps:2030-01-01T00:00:00Z}'\nN = 5\nF = false\nL = "
            "'${loop}'\n"),
        0);
    const char *token = variable(0, "TOKEN"), *signature = strrchr(token, '.');
    const char *payload = strchr(token, '.') + 1;
    HMAC(EVP_sha256(), variable(0, "KEY"), 10, (const unsigned char *)token,
         (size_t)(signature - token), mac, NULL);
    cleanup_free char *expected = base64url_encode(mac, sizeof(mac));
    cleanup_free char *claims = str_printf("%.*s", (int)(signature - payload), payload);
    assert_string_equal(signature + 1, expected);
    assert_true(base64_decode(claims, &text));
    has(text.data, "\"role\":\"anon\"");
    assert_int_equal(strlen(variable(0, "B")), 40);
    assert_int_equal(strlen(variable(0, "U")), 36);
    assert_string_equal(variable(0, "T"), "1893456000");
    assert_string_equal(variable(0, "N"), "5");
    assert_string_equal(variable(0, "F"), "false");
}

static void the_users_values_win_and_arrive_unchanged(void **state)
{
    static const char odd[] = "it's \"$HOME\" \\n #1\nand ${more}";
    (void)state;
    template_set(&app, "PASSWORD", "my-own-password");
    template_set(&app, "ODD", odd);
    template_set(&app, "DOLLAR", "$HOME #1");
    app.given_n = 3;
    app.domains = (const char *[]){"blog.example.com"};
    app.domains_n = 1;
    assert_int_equal(dokploy(WEB "    env_file: .env\n",
                             "[variables]\np = '${password}'\n[config.env]\nURL = "
                             "'db://${p}@db'\nPASSWORD = '${p}'\nODD = 'x'\n" SITE),
                     0);
    assert_string_equal(variable(0, "URL"), "db://my-own-password@db");
    assert_string_equal(variable(0, "ODD"), odd);
    assert_string_equal(variable(0, "DOLLAR"), "$HOME #1");
    assert_string_equal(project.services[0].spec.routes[0].host, "blog.example.com");
}

static void the_users_values_are_not_expanded_inside_others(void **state)
{
    (void)state;
    template_set(&app, "PW", "Pa$sword$ #'\"\\n${x}");
    app.given_n = 1;
    assert_int_equal(dokploy(WEB "    env_file: .env\n",
                             "[variables]\np = '${password}'\nurl = 'db://u:${p}@db'\n"
                             "[config]\nenv = ['PW=${p}', 'URL=${url}/x', 'QUOTED=\"<${p}>\"']\n"
                             "[[config.mounts]]\nfilePath = 'conf'\ncontent = '${url}'\n"),
                     0);
    assert_string_equal(variable(0, "URL"), "db://u:Pa$sword$ #'\"\\n${x}@db/x");
    assert_string_equal(variable(0, "QUOTED"), "<Pa$sword$ #'\"\\n${x}>");
    assert_string_equal(content_of("out/files/conf"), "db://u:Pa$sword$ #'\"\\n${x}@db");
}

static void coolify_becomes_a_project(void **state)
{
    (void)state;
    assert_int_equal(
        coolify("# slogan: An app\n# port: 8080\n" WEB
                "    environment:\n      - SERVICE_URL_WEB\n      - SERVICE_FQDN_API_9000=/api\n"
                "      - URL=$SERVICE_URL_WEB\n      - P=${SERVICE_PASSWORD_64_DB}\n      - "
                "NAME=${NAME:-shop}\n"
                "    volumes:\n      - data:/data\n"
                "      - {type: bind, source: ./run.sh, target: /run.sh, content: '#!/bin/sh'}\n"
                "      - {type: bind, source: ./dir, target: /dir, is_directory: true}\n"
                "  init:\n    image: init\n    exclude_from_hc: true\n"
                "    environment: {P: $SERVICE_PASSWORD_64_DB, NAME: $NAME}\n"),
        0);
    assert_string_equal(variable(0, "URL"), "https://out.lan");
    assert_int_equal(strlen(variable(0, "P")), 64);
    assert_string_equal(variable(1, "P"), variable(0, "P"));
    assert_string_equal(variable(1, "NAME"), "shop");
    has(content_of("out/compose.yaml"), "# An app\n");
    has(text.data, "- out.lan:8080\n        - host: api.out.lan\n          path: /api\n          "
                   "port: 9000\n\n  init:\n");
    has(text.data, "restart: \"no\"");
    has(text.data, "\nx-wherry:\n  backup-before-deploy: true\n");
    assert_int_equal(mode_of("out/files/run.sh"), 0755);
    assert_int_equal(mode_of("out/files/dir"), 0755);
}

static void coolify_commands_get_the_users_values(void **state)
{
    (void)state;
    template_set(&app, "PW", "Pa$sword$");
    app.given_n = 1;
    assert_int_equal(coolify(WEB
                             "    environment: ['OWN=${PW}', 'URL=db://u:${PW}@db', 'LATE=$$PW']\n"
                             "    command: [run, '${OWN}', '${URL}', '${LATE:-}']\n"),
                     0);
    has(content_of("out/.env"), "\nOWN='Pa$sword$'\nURL='db://u:Pa$sword$@db'\n");
    assert_null(template_get(&app, "LATE"));
}

static void required_variables_are_listed(void **state)
{
    (void)state;
    assert_int_equal(
        coolify(WEB "    environment: ['A=${TOKEN:?}', 'B=${PORT:?80}', 'C=$${NOT:?}']\n"), 0);
    assert_int_equal(app.report.required_n, 1);
    assert_string_equal(app.report.required[0], "TOKEN");
    has(content_of("out/.env"), "\nPORT=80\nTOKEN=\n");
}

static void empty_variables_and_unknown_generators_get_warnings(void **state)
{
    (void)state;
    assert_int_equal(dokploy(WEB
                             "    environment: ['A=${A}', 'B=$B', 'C=${C:-}', 'D=${D}', 'E=$B']\n",
                             "[config]\nenv = ['A=', 'D=${pasword:16}']\n"),
                     0);
    assert_int_equal(app.report.warnings_n, 2);
    has(app.report.warnings[0], "${pasword:16}");
    has(app.report.warnings[1], ": A, B");
}

static void what_would_read_or_write_elsewhere_is_refused(void **state)
{
    static const char *const hostile[] = {
        WEB "    env_file: /etc/passwd\n",
        WEB "    env_file: [{path: ../x, required: false}]\n",
        WEB "    env_file: ['${X:-/etc/passwd}']\n",
        WEB "    label_file: [~/x]\n",
        WEB "    extends: {file: /x.yaml, service: x}\n",
        WEB "    build: ..\n",
        WEB "    build: {context: ., dockerfile: /etc/passwd}\n",
        WEB "    build: {context: ., ssh: [default]}\n",
        WEB "    build: {context: ., additional_contexts: {x: /etc}}\n",
        WEB "    security_opt: ['seccomp=/etc/passwd']\n",
        WEB "include: [/x.yaml]\n",
        WEB "secrets: {x: {file: /etc/passwd}}\n",
        WEB "configs: {x: {file: a/../../x}}\n",
        WEB "    volumes: [{type: bind, source: ../x, target: /x, content: x}]\n",
        WEB "    volumes: [{type: bind, source: ./.Git/config, target: /x, content: x}]\n",
        WEB "    volumes: [{type: bind, source: \"./a\\e\", target: /x, content: x}]\n",
    };
    for (size_t i = 0; i < ARRAY_SIZE(hostile); i++) {
        reset(state);
        if (coolify(hostile[i]) != ERR_CORRUPT || file_exists("out"))
            fail_msg("not refused:\n%s", hostile[i]);
    }
}

static void what_reaches_further_is_a_risk(void **state)
{
    static const char *const cases[][2] = {
        {WEB "    volumes: ['/var/run/docker.sock:/var/run/docker.sock']\n", "Docker socket"},
        {WEB "    volumes: ['${X:-/etc}:/x']\n", "host path /etc"},
        {WEB "    volumes: ['../..:/x']\n", "upload your files"},
        {WEB "    volumes: ['~/.ssh:/x']\n", "upload your files"},
        {WEB "    volumes: ['./${X:-../..}:/x']\n", "upload your files"},
        {WEB "    privileged: true\n", "admin role"},
        {WEB "  hidden: {image: x, profiles: [later], network_mode: host}\n", "admin role"},
        {WEB "    environment: [MY_TOKEN]\n", "MY_TOKEN of your shell"},
        {WEB "    command: ${MY_TOKEN:-default}\n", "MY_TOKEN of your shell"},
        {WEB "    command: ${UNSET:+$MY_TOKEN}\n", "MY_TOKEN of your shell"},
        {WEB "    secrets: [x]\nsecrets: {x: {environment: MY_TOKEN}}\n", "MY_TOKEN of your shell"},
        {WEB "    volumes: ['x:/x']\nvolumes: {x: {name: shop_db}}\n", "another stack's"},
        {WEB
         "    volumes: ['x:/x']\nvolumes: {x: {driver_opts: {type: none, o: bind, device: /}}}\n",
         "access to the host"},
    };
    setenv("MY_TOKEN", "private", 1);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        reset(state);
        if (coolify(cases[i][0]) < 0 || app.report.risks_n == 0)
            fail_msg("no risk in:\n%s%s", cases[i][0], err.msg);
        has(app.report.risks[0], cases[i][1]);
    }
}

static void a_file_cannot_take_the_place_of_the_projects_own(void **state)
{
    (void)state;
    assert_int_equal(coolify(WEB "    volumes: [{type: bind, source: ./compose.override.yaml, "
                                 "target: /x, content: x}]\n"),
                     0);
    assert_false(file_exists("out/compose.override.yaml"));
    assert_true(file_exists("out/files/compose.override.yaml"));
}

static void links_and_special_files_are_not_read(void **state)
{
    put("catalog/templates/compose", "other.yaml", WEB);
    assert_int_equal(symlink("other.yaml", "catalog/templates/compose/app.yaml"), 0);
    assert_int_equal(create(), ERR_CORRUPT);
    reset(state);
    put("catalog/templates/compose", "other.yaml", WEB);
    assert_int_equal(mkfifo("catalog/templates/compose/app.yaml", 0600), 0);
    assert_int_equal(create(), ERR_CORRUPT);
}

static void sizes_are_limited(void **state)
{
    cleanup_buf struct buf toml = BUF_INIT;
    buf_puts(&toml, "[config.env]\nA = '${v0}'\n[variables]\nv30 = 'x'\n");
    for (int i = 0; i < 30; i++)
        buf_printf(&toml, "v%d = '${v%d}${v%d}'\n", i, i + 1, i + 1);
    assert_int_equal(dokploy(WEB, toml.data), ERR_TOOBIG);
    reset(state);
    assert_int_equal(dokploy(WEB, "[config.env]\nA = '${password:99999999}'\n"), ERR_TOOBIG);
    reset(state);
    buf_reset(&toml);
    buf_printf(&toml, "#%*s", 2 << 20, "");
    assert_int_equal(dokploy(WEB, toml.data), ERR_TOOBIG);
}

static void mistakes_are_named(void **state)
{
    assert_int_equal(dokploy(WEB, "a = 1\nb = \n"), ERR_INVALID);
    has(err.msg, "template.toml: invalid TOML");
    has(err.msg, "line 2");
    reset(state);
    assert_int_equal(dokploy(WEB, "[[config.domains]]\nport = 80\n"), 0);
    has(app.report.warnings[0], "a site was left out");
    reset(state);
    assert_int_equal(coolify(WEB "    imge: x\n"), ERR_INVALID);
    has(err.msg, "imge");
    assert_false(file_exists("out"));
}

static void a_directory_with_files_is_left_alone(void **state)
{
    (void)state;
    put("out", ".env", "mine");
    assert_int_equal(coolify(WEB), ERR_EXISTS);
    assert_string_equal(content_of("out/.env"), "mine");
}

static void a_failed_write_leaves_nothing(void **state)
{
    (void)state;
    assert_int_equal(coolify(WEB), 0);
    template_add_file(&app, "a", "a file");
    template_add_file(&app, "a/b", "below a file");
    assert_true(template_project_write(&app, "other", &err) < 0);
    assert_false(file_exists("other"));
}

/* Returns the names that a search for @word finds. */
static const char *search(const char *location, char *word)
{
    struct catalog catalog;
    struct catalog_entry *entries;
    size_t n;
    assert_int_equal(catalog_open(location, &catalog, &err), 0);
    catalog_search(&catalog, &word, 1, &entries, &n);
    catalog_close(&catalog);
    buf_reset(&text);
    for (size_t i = 0; i < n; i++)
        buf_printf(&text, "%s ", entries[i].name);
    record_free_list(&catalog_entry_type, entries, n);
    return str_or_empty(text.data);
}

static void search_puts_matching_names_first(void **state)
{
    (void)state;
    put("catalog/templates/compose", "book.yaml", "# slogan: A Wiki\n" WEB);
    put("catalog/templates/compose", "alpha.yml", "# tags: notes, wiki\n" WEB);
    put("catalog/templates/compose", "wikijs.yaml", WEB);
    put("catalog/templates/compose", "wiki-old.yaml", "# ignore: true\n" WEB);
    put("catalog/templates/compose", "wiki\033.yaml", WEB);
    put("catalog/templates/compose", "shop.yaml", WEB "# tags: wiki\n");
    assert_string_equal(search("catalog", (char[]){"wiki"}), "wikijs alpha book ");
}

static void shell(const char *script)
{
    int code;
    assert_int_equal(process_run((const char *[]){"sh", "-ec", script, NULL}, NULL, 600000, 4096,
                                 &text, &code, &err),
                     0);
    assert_int_equal(code, 0);
}

static void a_repository_is_cloned_updated_and_used_offline(void **state)
{
    static const char commit[] = "unset GIT_DIR GIT_INDEX_FILE; cd catalog; git init -q; git add "
                                 ".; git -c user.name=a -c user.email=a@b commit -qm x";
    static const char age[] = "touch -d '2 hours ago' wherry/catalogs/*/.git/wherry-updated";
    cleanup_free char *url = str_printf("file://%s/catalog", top);
    cleanup_buf struct buf warnings = BUF_INIT;
    struct catalog catalog;
    char word[] = "app";
    (void)state;
    assert_int_equal(catalog_open(url, &catalog, &err), ERR_UNAVAILABLE);
    put("catalog/templates/compose", "app1.yaml", WEB);
    shell(commit);
    assert_string_equal(search(url, word), "app1 ");
    put("catalog/templates/compose", "app2.yaml", WEB);
    shell(commit);
    assert_string_equal(search(url, word), "app1 ");
    shell(age);
    assert_string_equal(search(url, word), "app1 app2 ");
    shell(age);
    shell("rm -rf catalog");
    cli_collect_warnings(&warnings);
    assert_string_equal(search(url, word), "app1 app2 ");
    cli_collect_warnings(NULL);
    has(str_or_empty(warnings.data), "cannot be updated");
}

static int run_command(const char *line)
{
    cleanup_free char *copy = str_copy(line);
    char *argv[16] = {0};
    int argc = 0;
    for (char *rest = copy; rest;)
        argv[argc++] = strsep(&rest, " ");
    return cli_main(&(struct program){.commands = all_commands}, argc, argv);
}

static void the_command_takes_its_catalog_from_the_settings_and_needs_consent(void **state)
{
    (void)state;
    put("catalog/templates/compose", "app.yaml", WEB "    privileged: true\n");
    put("catalog", "settings", "[template new]\ncatalog = catalog\n");
    setenv("WHERRY_CONFIG", "catalog/settings", 1);
    setenv("GIT_ALLOW_PROTOCOL", "file", 1);
    assert_non_null(freopen("/dev/null", "r", stdin));
    assert_int_equal(run_command("wherry template new app out"), err_exit_status(ERR_CANCELED));
    assert_false(file_exists("out"));
    assert_int_equal(run_command("wherry template new --yes -e A=b app out"), 0);
    has(content_of("out/.env"), "\nA=b\n");
}

#define CASE(name) cmocka_unit_test_setup(name, reset)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(dokploy_becomes_a_project),
        CASE(dokploy_generates_each_kind_of_value),
        CASE(the_users_values_win_and_arrive_unchanged),
        CASE(the_users_values_are_not_expanded_inside_others),
        CASE(coolify_becomes_a_project),
        CASE(coolify_commands_get_the_users_values),
        CASE(required_variables_are_listed),
        CASE(empty_variables_and_unknown_generators_get_warnings),
        CASE(what_would_read_or_write_elsewhere_is_refused),
        CASE(what_reaches_further_is_a_risk),
        CASE(a_file_cannot_take_the_place_of_the_projects_own),
        CASE(links_and_special_files_are_not_read),
        CASE(sizes_are_limited),
        CASE(mistakes_are_named),
        CASE(a_directory_with_files_is_left_alone),
        CASE(a_failed_write_leaves_nothing),
        CASE(search_puts_matching_names_first),
        CASE(a_repository_is_cloned_updated_and_used_offline),
        CASE(the_command_takes_its_catalog_from_the_settings_and_needs_consent),
    };
    return cmocka_run_group_tests_name("template", tests, setup, teardown);
}
