/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Several files, include and extends: the examples of the Compose specification, whose folder and
 * variables count, and every refusal with the place in the right file.
 */
#include "cli/compose/compose.h"

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/err.h"
#include "base/fs/file.h"
#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "compose_forms.h"

enum {
    FILES = 6,
};

struct scene {
    const char *files[FILES][2]; /* path, text; the first is the one that is read, and "+path" is
                                    merged over those before it */
    const char *want[4]; /* found in the project's JSON, but not "!this"; or how the first error
                            begins */
};

static void write_text(const char *path, const char *text)
{
    cleanup_free char *folder = str_copy(path);
    char *slash = strrchr(folder, '/');
    if (slash) {
        *slash = '\0';
        mkdir(folder, 0755);
    }
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
}

static int load(const struct scene *scene, struct compose_project *project,
                struct compose_errors *errors)
{
    const char *over[FILES];
    struct compose_options options = {
        .file = scene->files[0][0], .over = over, .stack = "app", .lookup = lookup};
    for (size_t i = 0; i < FILES && scene->files[i][0]; i++) {
        const char *path = scene->files[i][0];
        if (*path == '+')
            over[options.over_n++] = ++path;
        write_text(path, scene->files[i][1]);
    }
    return compose_load(&options, project, errors);
}

static void check_scenes(const struct scene *scenes, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        struct compose_project project;
        struct compose_errors errors = {0};
        cleanup_buf struct buf json = BUF_INIT;
        if (load(&scenes[i], &project, &errors) < 0)
            fail_msg("%s\nis refused: %s", scenes[i].files[0][1], errors.items[0].text);
        record_json(&compose_project_type, &project, -1, &json);
        for (size_t k = 0; k < 4 && scenes[i].want[k]; k++) {
            const char *want = scenes[i].want[k];
            bool absent = *want == '!';
            if (!strstr(json.data, want + absent) != absent)
                fail_msg("%s\n%s\n%s %s\nin %s", scenes[i].files[0][1],
                         str_or_empty(scenes[i].files[1][1]), absent ? "has" : "lacks",
                         want + absent, json.data);
        }
        compose_project_release(&project);
        compose_errors_release(&errors);
    }
}

static void check_refused(const struct scene *scenes, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        struct compose_project project = {.name = NULL};
        struct compose_errors errors = {0};
        if (load(&scenes[i], &project, &errors) == 0)
            fail_msg("%s\nloads", scenes[i].files[0][1]);
        if (!str_starts(errors.items[0].text, scenes[i].want[0]))
            fail_msg("%s\ngives %s\nnot   %s", scenes[i].files[0][1], errors.items[0].text,
                     scenes[i].want[0]);
        compose_errors_release(&errors);
    }
}

/* --- extends --------------------------------------------------------------------------------- */

#define EXTENDS(base, own, ...)                                                                    \
    {                                                                                              \
        {{"c.yaml", "services:\n  common: {image: busybox, " base "}\n"                            \
                    "  cli: {extends: {service: common}, " own "}\n"}},                            \
        {                                                                                          \
            __VA_ARGS__                                                                            \
        }                                                                                          \
    }

/* In these the JSON of cli comes after that of common. */
static void services_are_merged(void **state)
{
    (void)state;
    static const struct scene scenes[] = {
        EXTENDS("environment: {TZ: utc, PORT: 80}", "environment: {PORT: 8080}",
                "\"environment\": [\"PORT=8080\", \"TZ=utc\"]"),
        EXTENDS("environment: [TZ=utc, PORT=80]", "environment: {PORT: 8080, A$: $$}",
                "\"environment\": [\"A$=$\", \"PORT=8080\", \"TZ=utc\"]"),
        EXTENDS("environment: {TZ: utc, SET: 1}", "environment: [SET]",
                "\"environment\": [\"SET=value\", \"TZ=utc\"]"),
        EXTENDS("environment: {SET: 1}", "environment: {SET: }",
                "\"environment\": [\"SET=value\"]"),
        EXTENDS("command: [a, b]", "command: [c]", "\"command\": [\"c\"]"),
        EXTENDS("command: [a, b]", "user: x", "\"command\": [\"a\", \"b\"], \"command_set\": true"),
        EXTENDS("user: root", "image: other", "\"image\": \"other\"", "\"user\": \"root\""),
        EXTENDS("cap_drop: [CHOWN, KILL]", "cap_drop: [KILL, MKNOD]",
                "[\"CHOWN\", \"KILL\", \"MKNOD\"]"),
        EXTENDS("dns: 1.1.1.1", "dns: [8.8.8.8]", "[\"1.1.1.1\", \"8.8.8.8\"]"),
        EXTENDS("labels: [a=1, b=2]", "labels: {b: 3}",
                "[{\"key\": \"a\", \"value\": \"1\"}, {\"key\": \"b\", \"value\": \"3\"}]"),
        EXTENDS("healthcheck: {test: [CMD, a], interval: 3s}", "healthcheck: {test: [CMD, b]}",
                "\"test\": [\"b\"], \"interval_ms\": 3000"),
        EXTENDS("healthcheck: {test: [CMD, a]}", "healthcheck: {disable: true}", "\"cli\""),
        EXTENDS("deploy: {replicas: 2, labels: {a: b}}", "deploy: {replicas: 3}",
                "\"replicas\": 3"),
    };
    check_scenes(scenes, ARRAY_SIZE(scenes));
}

static void volumes_are_one_a_place(void **state)
{
    (void)state;
    static const struct scene scenes[] = {
        {{{"c.yaml", "volumes: {common-volume: , cli-volume: , both: }\nservices:\n"
                     "  common: {image: busybox, volumes: ['common-volume:/var/lib/data:rw', "
                     "both:/both]}\n"
                     "  cli: {extends: common, volumes: ['cli-volume:/var/lib/data:ro']}\n"}},
         {"\"target\": \"/both\"", "\"source\": \"app_cli-volume\""}},
    };
    struct compose_project project;
    struct compose_errors errors = {0};
    assert_int_equal(load(&scenes[0], &project, &errors), 0);
    const struct spec *cli = &project.services[1].spec;
    assert_int_equal(cli->mounts_n, 2);
    assert_string_equal(cli->mounts[0].target, "/both");
    assert_string_equal(cli->mounts[1].target, "/var/lib/data");
    assert_true(cli->mounts[1].read_only);
    compose_project_release(&project);
    compose_errors_release(&errors);
}

static void services_extend_those_of_other_files(void **state)
{
    (void)state;
    static const struct scene scenes[] = {
        /* Each takes over from the one before: folders and names are those of its file. */
        {{{"c.yaml", "services: {cli: {extends: {file: common/web.yaml, service: web}, "
                     "environment: {A: '${NONE:-a}'}}}\n"},
          {"common/web.yaml", "services:\n  base: {image: 'i:${PORT}', user: root}\n"
                              "  web: {extends: {service: base}, env_file: web.env}\n"},
          {"common/web.env", "B=b\n"}},
         {"\"image\": \"i:8080\"", "\"user\": \"root\"", "\"environment\": [\"A=a\", \"B=b\"]"}},
        {{{"c.yaml", "services: {web: {extends: {file: other.yaml, service: web}}}\n"},
          {"other.yaml", "services: {web: {image: other}}\n"}},
         {"\"image\": \"other\""}},
        /* A port in another form is the same port. */
        {{{"c.yaml", "services: {web: {extends: {file: other.yaml, service: web}, ports: "
                     "[{target: 80, published: 8080}]}}\n"},
          {"other.yaml", "services: {web: {image: other, ports: ['8080:80', '81:81/udp']}}\n"}},
         {"\"published\": 81, \"target\": 81, \"mode\": \"ingress\", \"host_ip\": \"\", "
          "\"pick_from\": 0, \"pick_to\": 0, \"slot\": 0}, {\"protocol\": \"tcp\", "
          "\"published\": 8080, \"target\": 80, \"mode\": \"ingress\", \"host_ip\": \"\", "
          "\"pick_from\": 0, \"pick_to\": 0, \"slot\": 0}]"}},
    };
    check_scenes(scenes, ARRAY_SIZE(scenes));
}

static void wrong_extends_are_refused(void **state)
{
    (void)state;
    static const struct scene scenes[] = {
        {{{"c.yaml", "services:\n  a: {extends: b}\n  b: {extends: {service: a}}\n"}},
         {"c.yaml:3:16: services.b.extends: a service cannot extend itself: a → b → a"}},
        {{{"c.yaml", "services:\n  a: {image: i, extends: a}\n"}},
         {"c.yaml:2:26: services.a.extends: a service cannot extend itself: a → a"}},
        {{{"c.yaml", "services:\n  a: {extends: {file: x/d.yaml, service: b}}\n"},
          {"x/d.yaml", "services:\n  b:\n    extends: {file: ../c.yaml, service: a}\n"}},
         {"c.yaml:2:16: services.a.extends: a service cannot extend itself: b (x/d.yaml) → "
          "a (c.yaml) → b (x/d.yaml)"}},
        {{{"c.yaml", "services:\n  a: {extends: b}\n"}},
         {"c.yaml:2:16: services.a.extends: service 'b' not found in this file"}},
        {{{"c.yaml", "services:\n  a: {extends: {file: d.yaml, service: b}}\n"},
          {"d.yaml", "services: {c: {image: i}}"}},
         {"c.yaml:2:40: services.a.extends: service 'b' not found in d.yaml"}},
        {{{"c.yaml", "services:\n  a: {extends: {file: nowhere.yaml, service: b}}\n"}},
         {"c.yaml:2:23: services.a.extends: 'nowhere.yaml': no such file"}},
        {{{"c.yaml", "services:\n  a: {extends: {file: d.yaml}}\n"}},
         {"c.yaml:2:16: services.a.extends: requires service:"}},
        {{{"c.yaml", "services:\n  a: {extends: {service: b, fil: d}}\n  b: {image: i}\n"}},
         {"c.yaml:2:29: services.a.extends: unknown key 'fil' (did you mean 'file'?)"}},
        {{{"c.yaml", "services:\n  a: {extends: {file: d.yaml, service: b}}\n"},
          {"d.yaml", "services:\n  b: {image: i, user: '${A'}\n"}},
         {"d.yaml:2:23: services.a.user: '${A' has no closing '}'"}},
        {{{"c.yaml", "services:\n  a: {extends: {file: d.yaml, service: b}}\n"},
          {"d.yaml", "a: [\n"}},
         {"d.yaml:"}},
        {{{"c.yaml", "services:\n  a: {extends: {file: /dev/zero, service: b}}\n"}},
         {"c.yaml:2:23: services.a.extends: '/dev/zero' is not a regular file"}},
    };
    check_refused(scenes, ARRAY_SIZE(scenes));
}

/* --- files that are named together ------------------------------------------------------------ */

#define OVER(base, own, ...)                                                                       \
    {                                                                                              \
        {{"c.yaml", "services:\n  foo: {image: i, " base "}\n"},                                   \
         {"+d.yaml", "services:\n  foo: {" own "}\n"}},                                            \
        {                                                                                          \
            __VA_ARGS__                                                                            \
        }                                                                                          \
    }

static void files_go_over_each_other(void **state)
{
    (void)state;
    static const struct scene scenes[] = {
        OVER("user: a, hostname: b", "hostname: c, working_dir: /d", "\"user\": \"a\"",
             "\"hostname\": \"c\"", "\"/d\""),
        OVER("dns: [1.1.1.1]", "dns: [8.8.8.8]", "[\"1.1.1.1\", \"8.8.8.8\"]"),
        OVER("command: [echo, foo]", "command: [echo, bar]", "[\"echo\", \"bar\"]"),
        OVER("volumes: ['/foo:/work']", "volumes: ['/bar:/work']", "/bar", "!/foo"),
        /* "Reset value": a key, a variable in either form, a service. */
        OVER("ports: ['8080:80']", "ports: !reset []", "!8080"),
        OVER("ports: ['8080:80'], user: me", "ports: !reset , user: !reset x", "!8080", "!\"me\""),
        OVER("environment: {FOO: BAR, A: b}", "environment: {FOO: !reset null}", "!FOO", "A=b"),
        OVER("environment: [FOO=BAR, A=b]", "environment: {FOO: !reset null}", "!FOO", "A=b"),
        OVER("user: a}\n  other: {image: o", "user: b}\n  other: !reset {", "!other", "\"foo\""),
        OVER("user: a", "tmpfs: !reset [/nothing-there]", "!nothing"),
        /* "Replace value" */
        OVER("ports: ['8080:80']", "ports: !override ['8443:443']", "!8080", "8443"),
        OVER("deploy: {replicas: 7}", "deploy: !override {labels: {a: b}}", "!\"replicas\": 7"),
        /* A key of the file's own x-wherry is changed, or kept beside another. */
        {{{"c.yaml", "x-wherry: {backup-before-deploy: true}\nservices: {a: {image: i}}"},
          {"+d.yaml", "x-wherry: {backup-before-deploy: false}"}},
         {"\"backs_up\": false"}},
        {{{"c.yaml", "services: {a: {image: i}}"},
          {"+d.yaml", "x-wherry: {backup-before-deploy: true}"},
          {"+e.yaml", "x-wherry: {uncloud-ports: false}"}},
         {"\"backs_up\": true"}},
        /* Three, of which the last one sets anew what the second took away. */
        {{{"c.yaml", "services: {a: {image: i, dns: [1.1.1.1]}}"},
          {"+d.yaml", "services: {a: {dns: !reset []}}"},
          {"+e.yaml", "services: {a: {dns: [9.9.9.9]}, b: {image: i}}"}},
         {"!1.1.1.1", "[\"9.9.9.9\"]", "\"b\""}},
        /* Paths start at the first one's folder, also those of extends and include. */
        {{{"app/c.yaml", "services: {a: {image: i}}"},
          {"+env/d.yaml", "include: [more.yaml]\n"
                          "services: {a: {env_file: a.env, extends: {file: b.yaml, service: x}}}"},
          {"app/a.env", "HERE=1"},
          {"app/b.yaml", "services: {x: {user: '77'}}"},
          {"app/more.yaml", "services: {more: {image: more}}"}},
         {"HERE=1", "\"77\"", "\"more\"", "/app/c.yaml\""}},
        /* What the first one includes can be changed. */
        {{{"c.yaml", "include: [db.yaml]"},
          {"+d.yaml", "services: {db: {user: '5'}}"},
          {"db.yaml", "services: {db: {image: db}}"}},
         {"\"image\": \"db\"", "\"user\": \"5\""}},
    };
    check_scenes(scenes, ARRAY_SIZE(scenes));
}

static void the_wrong_file_is_named(void **state)
{
    (void)state;
    static const struct scene scenes[] = {
        {{{"c.yaml", "services: {a: {image: i}}"}, {"+env/d.yaml", "services:\n  a: {usr: i}\n"}},
         {"env/d.yaml:2:7: services.a: unknown key 'usr' (did you mean 'user'?)"}},
        {{{"c.yaml", "services:\n  a: {image: i, usr: i}\n"},
          {"+d.yaml", "services: {a: {user: i}}"}},
         {"c.yaml:2:17: services.a: unknown key 'usr'"}},
        {{{"c.yaml", "services: {a: {image: i}}"}, {"+d.yaml", "a: [\n"}}, {"d.yaml:"}},
        {{{"c.yaml", "services: {a: {image: i}}"}, {"+d.yaml", "[a]\n"}},
         {"d.yaml:1:1: must be a mapping"}},
        {{{"c.yaml", "[a]"}, {"+d.yaml", "services: {a: {image: i}}"}},
         {"c.yaml:1:1: must be a mapping"}},
        {{{"app/c.yaml", "services: {a: {image: i}}"},
          {"+env/d.yaml", "include: [more.yaml]"},
          {"app/more.yaml", "services: {b: {image: i, usr: i}}"}},
         {"app/more.yaml:1:26: services.b: unknown key 'usr'"}},
    };
    check_refused(scenes, ARRAY_SIZE(scenes));
    struct compose_project project;
    struct compose_errors errors = {0};
    const char *over[] = {"nowhere.yaml", "env"};
    struct compose_options options = {
        .file = "c.yaml", .over = over, .over_n = 2, .stack = "app", .lookup = lookup};
    write_text("c.yaml", "services: {a: {image: i}}");
    assert_int_equal(compose_load(&options, &project, &errors), ERR_INVALID);
    assert_int_equal(errors.n, 2);
    assert_string_equal(errors.items[0].text, "nowhere.yaml: no such file");
    assert_string_equal(errors.items[1].text, "env: is a directory; specify a file in it");
    compose_errors_release(&errors);
}

static void an_override_is_found(void **state)
{
    (void)state;
    struct compose_project project;
    struct compose_errors errors = {0};
    struct compose_options options = {.stack = "app", .lookup = lookup};
    write_text("compose.yaml", "services: {a: {image: i}}");
    write_text("compose.override.yaml", "services: {a: {image: other}}");
    assert_int_equal(compose_load(&options, &project, &errors), 0);
    assert_string_equal(project.services[0].spec.image, "other");
    assert_string_equal(project.found, "compose.override.yaml");
    assert_true(str_ends(project.file, "/compose.yaml"));
    compose_project_release(&project);

    options.file = "compose.yaml";
    assert_int_equal(compose_load(&options, &project, &errors), 0);
    assert_string_equal(project.services[0].spec.image, "i");
    assert_null(project.found);
    compose_project_release(&project);
}

/* --- include --------------------------------------------------------------------------------- */

static void files_are_included(void **state)
{
    (void)state;
    static const struct scene scenes[] = {
        /* The short form: folder, .env and names of its own. */
        {{{"c.yaml", "include: [db/compose.yaml]\n"
                     "services: {web: {image: web, depends_on: [db], networks: [back]}}\n"},
          {"db/compose.yaml", "name: other\nservices: {db: {image: 'db:$TAG', env_file: db.env, "
                              "networks: [back]}}\nnetworks: {back: }\n"},
          {"db/.env", "TAG=7\nSET=hidden\n"},
          {"db/db.env", "PASSWORD=$SET-$TAG\n"}},
         {"\"image\": \"db:7\"", "\"environment\": [\"PASSWORD=value-7\"]", "\"service\": \"db\"",
          "\"name\": \"app\""}},
        /* The long one. */
        {{{"c.yaml", "include:\n  - path: db/two.yaml\n    project_directory: .\n"
                     "    env_file: [one.env, two.env]\n"},
          {"db/two.yaml", "services: {db: {image: 'db:$A$B', env_file: here.env}}\n"},
          {"one.env", "A=1\nB=1\n"},
          {"two.env", "B=2\n"},
          {"here.env", "HERE=1"}},
         {"\"image\": \"db:12\"", "\"HERE=1\""}},
        /* Its egress rule is for its services that have none, and not for the main file's. */
        {{{"c.yaml", "include: [d.yaml]\nx-wherry: {egress: main.test}\nservices: {a: {image: i}}"},
          {"d.yaml", "x-wherry: {egress: [inner.test]}\nservices:\n  b: {image: i}\n"
                     "  c: {image: i, x-wherry: {egress: own.test}}\n"}},
         {"\"egress\": [\"main.test\"]", "\"egress\": [\"inner.test\"]",
          "\"egress\": [\"own.test\"]"}},
        {{{"c.yaml", "include: [d.yaml, d.yaml]\n"},
          {"d.yaml",
           "x-wherry: {egress: []}\nservices: {b: {image: i, x-wherry: {prefer: site}}}"}},
         {"\"egress\": [\"none\"]"}},
        {{{"c.yaml", "include: [d.yaml]\nservices: {a: {image: i}}"},
          {"d.yaml",
           "x-wherry: {egress: inner.test}\nservices: {b: {image: i, network_mode: 'service:a'}}"}},
         {"!inner.test"}},
        /* Several as one. */
        {{{"c.yaml", "include:\n  - path: [db/three.yaml, override.yaml]\n"},
          {"db/three.yaml",
           "services: {db: {image: db, command: [a], user: x}, other: {image: o}}"},
          {"override.yaml", "services: {db: {command: [b]}, more: {image: m}}"}},
         {"\"command\": [\"b\"]", "\"user\": \"x\"", "\"image\": \"o\"", "\"image\": \"m\""}},
        /* What one of them takes away is free for others. */
        {{{"c.yaml", "include: [{path: [db.yaml, less.yaml]}]\nservices: {x: {image: mine}}\n"},
          {"db.yaml", "services: {db: {image: db}, x: {image: theirs}}"},
          {"less.yaml", "services: {x: !reset {}}"}},
         {"\"db\"", "mine", "!theirs"}},
        /* Two that include the same, and have the same network. */
        {{{"c.yaml", "include: [one/a.yaml, two/b.yaml]\nnetworks: {n: {external: true}}\n"},
          {"one/a.yaml", "include: [../both.yaml]\nservices: {a: {image: a, networks: [n]}}\n"
                         "networks: {n: {external: true}}\n"},
          {"two/b.yaml", "include: [../both.yaml]\nservices: {b: {image: b}}\n"
                         "networks: {n: {external: true}}\n"},
          {"both.yaml", "services: {both: {image: both}}\n"}},
         {"\"image\": \"a\"", "\"image\": \"b\"", "\"image\": \"both\""}},
        /* The including file is merged over it, and each path starts at its own file. */
        {{{"c.yaml", "include: [x/d.yaml]\nvolumes: {v: }\nnetworks: {n: {internal: true}}\n"
                     "services: {db: {user: me, volumes: ['./b:/b']}, tool: !reset {}}\n"},
          {"x/d.yaml", "volumes: {v: {name: kept}}\nnetworks: {n: {name: back}}\nservices:\n"
                       "  db: {image: i, user: x, networks: [n], volumes: ['./a:/a', 'v:/v']}\n"
                       "  tool: {image: unwanted}\n"}},
         {"\"user\": \"me\"", "\"source\": \"./x/a\"", "\"source\": \"./b\"", "!unwanted"}},
        {{{"c.yaml", "include: [d.yaml]\nvolumes: {v: }\nnetworks: {n: {internal: true}}\n"},
          {"d.yaml", "volumes: {v: {name: kept}}\nnetworks: {n: {name: back}}\n"
                     "services: {db: {image: i, networks: [n], volumes: ['v:/v']}}\n"}},
         {"\"source\": \"kept\"", "\"name\": \"back\"", "\"internal\": true"}},
        /* That happens once, however often the file is included itself. */
        {{{"c.yaml", "include: [d.yaml, d.yaml]\n"},
          {"d.yaml", "include: [e.yaml]\nservices: {db: {post_start: [{command: two}]}}\n"},
          {"e.yaml", "services: {db: {image: i, post_start: [{command: one}]}}\n"}},
         {"\"one\"", "\"two\""}},
        /* What is included may be extended where it stands, too. */
        {{{"c.yaml", "include: [sub/d.yaml]\nservices: {web: {image: i}}\n"},
          {"sub/d.yaml", "services: {x: {image: x}, y: {extends: x, user: '5'}}\n"}},
         {"\"user\": \"5\""}},
    };
    check_scenes(scenes, ARRAY_SIZE(scenes));
}

static void wrong_includes_are_refused(void **state)
{
    (void)state;
    static const struct scene scenes[] = {
        {{{"c.yaml", "include: [d.yaml, e.yaml]\n"},
          {"d.yaml", "services: {a: {image: a}}\nvolumes: {v: {name: v1}}\n"},
          {"e.yaml", "services: {b: {image: a}}\nvolumes: {v: {name: v2}}\n"}},
         {"d.yaml:2:11: volumes: 'v' is also defined in the included file e.yaml:2:11"}},
        {{{"c.yaml", "include: [x/d.yaml]\n"}, {"x/d.yaml", "include:\n  - ../c.yaml\n"}},
         {"x/d.yaml:2:5: include: a file cannot include itself: c.yaml → x/d.yaml → c.yaml"}},
        {{{"c.yaml", "include: [nowhere.yaml]\n"}},
         {"c.yaml:1:11: include: 'nowhere.yaml': no such file"}},
        {{{"c.yaml", "include: [https://example.com/c.yaml]\n"}},
         {"c.yaml:1:11: include: 'https://example.com/c.yaml' is not a local file"}},
        {{{"c.yaml", "include: d.yaml\n"}}, {"c.yaml:1:10: include: must be a list of files"}},
        {{{"c.yaml", "include: [{env_file: a}]\n"}}, {"c.yaml:1:11: include: requires path:"}},
        {{{"c.yaml", "include: [{path: d.yaml, env_file: nowhere}]\n"}, {"d.yaml", "services: {}"}},
         {"c.yaml:1:11: include: open "}},
        {{{"c.yaml", "include: [x/d.yaml]\n"},
          {"x/d.yaml", "services:\n  a: {image: i, usr: i}\n"}},
         {"x/d.yaml:2:17: services.a: unknown key 'usr' (did you mean 'user'?)"}},
    };
    check_refused(scenes, ARRAY_SIZE(scenes));
}

static void an_ignored_key_of_an_included_file_gets_a_warning(void **state)
{
    (void)state;
    struct compose_project project;
    struct compose_errors errors = {0};
    struct compose_options options = {.file = "c.yaml", .stack = "app", .lookup = lookup};
    write_text("c.yaml", "include: [d.yaml]\nx-wherry: {uncloud-ports: true}\n");
    write_text("d.yaml", "x-wherry: {egres: none, uncloud-ports: true, x-own: 1}\n"
                         "services: {b: {image: i}}\n");
    assert_int_equal(compose_load(&options, &project, &errors), 0);
    assert_int_equal(errors.warnings_n, 1);
    assert_true(str_starts(errors.warnings[0].text, "d.yaml:1:12: 'egres' is ignored"));
    compose_project_release(&project);
    compose_errors_release(&errors);
}

/* --- bounds ------------------------------------------------------------------------------------
 */

static void files_and_chains_are_bounded(void **state)
{
    (void)state;
    struct compose_project project;
    struct compose_errors errors = {0};
    struct compose_options options = {.file = "c.yaml", .stack = "app", .lookup = lookup};
    cleanup_buf struct buf text = BUF_INIT;
    buf_puts(&text, "services:\n  s0: {image: i}\n");
    for (int i = 1; i < 40; i++)
        buf_printf(&text, "  s%d: {extends: s%d}\n", i, i + 1 < 40 ? i + 1 : 0);
    write_text("c.yaml", text.data);
    assert_int_equal(compose_load(&options, &project, &errors), ERR_INVALID);
    assert_non_null(
        strstr(errors.items[0].text, "the extends chain is too long (limit 32 services)"));
    compose_errors_release(&errors);

    buf_reset(&text);
    buf_puts(&text, "include:\n");
    for (int i = 0; i < 260; i++) {
        cleanup_free char *name = str_printf("f%d.yaml", i);
        write_text(name, "services: {}\n");
        buf_printf(&text, "  - %s\n", name);
    }
    write_text("c.yaml", text.data);
    assert_int_equal(compose_load(&options, &project, &errors), ERR_INVALID);
    assert_non_null(
        strstr(errors.items[0].text, "c.yaml:258:5: include: too many files (limit 256)"));
    assert_int_equal(errors.n + errors.more, 1);
    compose_errors_release(&errors);

    buf_reset(&text);
    buf_puts(&text, "services:\n  a:\n    image: i\n    labels:\n");
    for (int i = 0; i < 4200; i++)
        buf_printf(&text, "      l%d: x\n", i);
    write_text("c.yaml", text.data);
    assert_int_equal(compose_load(&options, &project, &errors), ERR_INVALID);
    assert_non_null(strstr(errors.items[0].text, "services.a.labels: too many labels"));
    assert_int_equal(errors.n + errors.more, 1);
    compose_errors_release(&errors);
}

static void growth_is_bounded(void **state)
{
    (void)state;
    struct compose_project project;
    struct compose_errors errors = {0};
    struct compose_options options = {.file = "c.yaml", .stack = "app", .lookup = lookup};
    cleanup_buf struct buf text = BUF_INIT;
    buf_puts(&text, "services:\n  s0: {image: i, x-a: &a {");
    for (int i = 0; i < 20000; i++)
        buf_printf(&text, "k%d: ,", i);
    buf_puts(&text, "}}\n");
    for (int i = 1; i < 900; i++)
        buf_printf(&text, "  s%d: {extends: s%d, x-a: {b: }}\n", i, i - 1);
    write_text("c.yaml", text.data);
    assert_int_equal(compose_load(&options, &project, &errors), ERR_INVALID);
    assert_non_null(strstr(errors.items[0].text, "too large after resolving include and extends"));
    compose_errors_release(&errors);
}

/* Services that say nothing of their own repeat what they extend, which is read for each. */
static void repetition_is_bounded(void **state)
{
    (void)state;
    struct compose_project project;
    struct compose_errors errors = {0};
    struct compose_options options = {.file = "c.yaml", .stack = "app", .lookup = lookup};
    cleanup_buf struct buf text = BUF_INIT;
    buf_puts(&text, "services:\n  base:\n    image: i\n    environment:\n");
    for (int i = 0; i < 4000; i++)
        buf_printf(&text, "      V%d: x\n", i);
    for (int i = 1; i < 900; i++)
        buf_printf(&text, "  s%d: {extends: base}\n", i);
    write_text("c.yaml", text.data);
    assert_int_equal(compose_load(&options, &project, &errors), ERR_INVALID);
    assert_non_null(strstr(errors.items[0].text, "too large after resolving include and extends"));
    compose_errors_release(&errors);
}

/* --- a folder of its own ------------------------------------------------------------------------
 */

static int setup(void **state)
{
    char *folder = str_copy("/tmp/compose-files.XXXXXX");
    *state = folder;
    return mkdtemp(folder) && chdir(folder) == 0 ? 0 : -1;
}

static int teardown(void **state)
{
    struct err err;
    int rv = chdir("/") == 0 ? file_remove_tree(*state, &err) : -1;
    free(*state);
    return rv;
}

static void an_empty_file_adds_nothing(void **state)
{
    (void)state;
#define ONE "services: {a: {image: i}}\n"
    static const struct scene scenes[] = {
        {{{"c.yaml", ONE}, {"+d.yaml", "# put your changes here\n"}}, {"\"name\": \"a\""}},
        {{{"c.yaml", ONE}, {"+d.yaml", "---\n"}, {"+e.yaml", "services:\n#  a:\n"}},
         {"\"name\": \"a\""}},
        {{{"c.yaml", ""}, {"+d.yaml", ONE}}, {"\"name\": \"a\""}},
        {{{"c.yaml", ONE "include: [d.yaml]"}, {"d.yaml", ""}}, {"\"name\": \"a\""}},
    };
    check_scenes(scenes, ARRAY_SIZE(scenes));
}

static void each_file_of_a_directory_is_a_secret(void **state)
{
    (void)state;
#define USING(path) "services: {a: {image: i, secrets: [s]}}\nsecrets: {s: {file: " path "}}"
    static const struct scene scenes[] = {
        {{{"c.yaml", USING("certs")}, {"certs/key.pem", "k"}, {"certs/old/my key", "o"}},
         {"\"source\": \"app_s.key.pem\", \"target\": \"/run/secrets/s/key.pem\"",
          "\"target\": \"/run/secrets/s/old/my key\"", "\"base\": \"app_s.key.pem\"",
          "!\"base\": \"app_s\""}},
    };
    static const struct scene refused[] = {
        {{{"c.yaml", USING("empty")}}, {"c.yaml:2:21: empty is an empty directory"}},
        {{{"c.yaml", USING("loop")}}, {"c.yaml:2:21: loop: the directory is too large"}},
    };
    check_scenes(scenes, ARRAY_SIZE(scenes));
    assert_int_equal(mkdir("empty", 0755) | mkdir("loop", 0755) | symlink(".", "loop/again"), 0);
    check_refused(refused, ARRAY_SIZE(refused));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(services_are_merged, setup, teardown),
        cmocka_unit_test_setup_teardown(volumes_are_one_a_place, setup, teardown),
        cmocka_unit_test_setup_teardown(services_extend_those_of_other_files, setup, teardown),
        cmocka_unit_test_setup_teardown(wrong_extends_are_refused, setup, teardown),
        cmocka_unit_test_setup_teardown(files_go_over_each_other, setup, teardown),
        cmocka_unit_test_setup_teardown(the_wrong_file_is_named, setup, teardown),
        cmocka_unit_test_setup_teardown(an_override_is_found, setup, teardown),
        cmocka_unit_test_setup_teardown(files_are_included, setup, teardown),
        cmocka_unit_test_setup_teardown(wrong_includes_are_refused, setup, teardown),
        cmocka_unit_test_setup_teardown(an_ignored_key_of_an_included_file_gets_a_warning, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(files_and_chains_are_bounded, setup, teardown),
        cmocka_unit_test_setup_teardown(growth_is_bounded, setup, teardown),
        cmocka_unit_test_setup_teardown(repetition_is_bounded, setup, teardown),
        cmocka_unit_test_setup_teardown(an_empty_file_adds_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(each_file_of_a_directory_is_a_secret, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
