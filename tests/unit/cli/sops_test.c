/* SPDX-License-Identifier: Apache-2.0 */
/* Files that the real sops has encrypted, and secrets as variables, in the Compose reader. */
#include "cli/compose/compose.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "store/secret/secret_variable.h"
#include "store/spec/spec_change.h"

#include <setjmp.h>

#include <cmocka.h>

#include "compose_forms.h"
#include "sops_key.h"

#define FILES    "tests/fuzz/corpus/sops/"
#define PASSWORD "correct-horse"

/* Decrypt the file @name after replacing each @from by @to. */
static int decrypt_edited(const char *name, const char *from, const char *to, struct sops_file *ret,
                          struct err *err)
{
    cleanup_free char *path = str_printf(FILES "%s", name);
    cleanup_buf struct buf text = BUF_INIT, edited = BUF_INIT;
    assert_int_equal(file_read(path, COMPOSE_FILE_MAX, &text, err), 0);
    const char *rest = text.data;
    assert_true(!from || strstr(rest, from));
    for (const char *at; from && (at = strstr(rest, from)); rest = at + strlen(from))
        buf_printf(&edited, "%.*s%s", (int)(at - rest), rest, to);
    buf_puts(&edited, rest);
    assert_true(sops_is_encrypted(edited.data, edited.len));
    return sops_decrypt(sops_format_by_name(name), edited.data, edited.len, test_unwrap, NULL, ret,
                        err);
}

static void the_recipient_is_the_one_of_age_keygen(void **state)
{
    (void)state;
    unsigned char key[AGE_KEY_BYTES];
    assert_true(hex_decode(TEST_KEY_HEX, key, sizeof(key)));
    cleanup_free char *recipient = age_recipient(key);
    assert_string_equal(recipient, TEST_RECIPIENT);
}

static void each_format_is_decrypted(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"app.env", "PASSWORD=" PASSWORD "\nQUOTED=\"two words\" # a comment\n"
                    "export LITERAL='pa$$word'\nPEM=\"line 1\\nline 2\\n\"\n"
                    "URL=db://${PASSWORD}@host\nEMPTY=\nTAG_unencrypted=1.28\n"},
        {"windows.env", "FIRST=one\r\nSECOND=two\r\n"},
        {"flat.yaml", "PASSWORD: \"pa$$ \\\"word\\\"\"\nPORT: 5432\nDEBUG: true\nTAG: \"1.28\"\n"},
        {"nested.yaml",
         "user: \"it's \\\"me\\\"\"\nport: 5432\nratio: 0.25\ndebug: true\n"
         "since: 2024-01-02T03:04:05Z\nnothing: null\nempty: \"\"\nnone: {}\n"
         "hosts:\n  - \"a\"\n  -\n    name: \"b\"\n    tags:\n      - \"x\"\n"
         "text: \"two\\nlines\\n\"\nopen_unencrypted:\n  \"on\": false\n  big: 1.5e+10\n"
         "  \"n\": 7\n  word: \"true\"\n  day: 2024-01-02T00:00:00Z\n---\nsecond: \"document\"\n"},
        {"nested.json", "{\n  \"user\": \"<é😀>\",\n  \"n\": 3,\n  \"ok\": false,\n"
                        "  \"list\": [\n    1.5,\n    null,\n    {}\n  ],\n"
                        "  \"open_unencrypted\": [\n    true,\n    1e+21,\n    \"x\"\n  ]\n}\n"},
        {"merge.yaml", "default:\n  user: \"app\"\nproduction:\n  <<:\n    user: \"app\"\n"
                       "  password: \"x\"\ntest:\n  <<:\n    -\n      user: \"app\"\n"},
        {"numbers.yaml", "a:\n  - .inf\n  - -.inf\n  - .nan\n  - \"+Inf\"\nb_unencrypted:\n"
                         "  - .inf\n  - -.inf\n  - .nan\n  - 1e+30\n  - -1.5e-09\n"
                         "  - 1.234567895e+08\n  - 5e-324\n  - 1e+3x\n"},
        {"numbers.json", "{\n  \"a\": \"x\",\n  \"x_unencrypted\": [\n    1e+30,\n    1e-7,\n"
                         "    1.2345678901234569e+23\n  ]\n}\n"},
    };
    struct err err;
    for (size_t i = 0; i < 2 * ARRAY_SIZE(rows); i++) {
        cleanup_sops_file struct sops_file file = {0};
        /* git on Windows checks them out with CR LF. */
        if (decrypt_edited(rows[i / 2][0], "\n", i % 2 ? "\r\n" : "\n", &file, &err) < 0)
            fail_msg("%s: %s", rows[i / 2][0], err.msg);
        assert_string_equal(file.plain.data, rows[i / 2][1]);
    }
    cleanup_sops_file struct sops_file file = {0};
    assert_int_equal(decrypt_edited("bytes.enc", NULL, NULL, &file, &err), 0);
    assert_int_equal(file.plain.len, 9);
    assert_memory_equal(file.plain.data, "\0\xff\r\nbytes", 9);
}

static void stray_blanks_are_ignored(void **state)
{
    (void)state;
    static const char *const edits[][2] = {
        {"]\n", "] \n"}, {"\nsops_", " \nsops_"}, {"\nsops_mac", "\n \t\nsops_mac"}};
    for (size_t i = 0; i < ARRAY_SIZE(edits); i++) {
        cleanup_sops_file struct sops_file file = {0};
        struct err err;
        if (decrypt_edited("windows.env", edits[i][0], edits[i][1], &file, &err) < 0)
            fail_msg("edit %zu: %s", i, err.msg);
    }
}

static void a_changed_file_is_refused(void **state)
{
    (void)state;
    static const char *const rows[][4] = {
        {"app.env", "=1.28", "=1.29", "MAC mismatch"},
        {"app.env", "\nQUOTED=", "\n#QUOTED=", "MAC mismatch"},
        {"app.env", "EMPTY=\n", "EMPTY=\nMORE=1\n", "MAC mismatch"},
        {"app.env", "lastmodified=2", "lastmodified=1", "MAC mismatch"},
        {"app.env", "\nPASSWORD=", "\nOTHER=", "the value of 'OTHER' is damaged"},
        {"app.env", "\nsops_mac=", "\n#", "sops metadata is missing"},
        {"app.env", "\nEMPTY=", "\n<<<<<<< HEAD\nEMPTY=", "line 7: expected NAME=VALUE"},
        {"app.env", "FILE-----\\nYWdl", "FILE-----\\nYWdm", "age key entry is damaged"},
        {"app.env", "sops_version", "sops_key_groups__list_0", "several key groups"},
        {"nested.yaml", "\"on\": false", "\"on\": true", "MAC mismatch"},
        {"nested.yaml", "hosts:", "guests:", "the value of 'guests' is damaged"},
        {"nested.json", "\"x\"", "\"y\"", "MAC mismatch"},
        {"numbers.json", "1e+30", "1e+31", "MAC mismatch"},
        {"flat.yaml", "\nPORT:", "\n#PORT:", "MAC mismatch"},
        {"flat.yaml", "mac_only_encrypted: true", "", "MAC mismatch"},
        {"bytes.enc", "\"sops\": {", "\"sops\": [", "line "},
        {"app.ini", NULL, NULL, "INI format is not supported"},
        {"foreign.env", NULL, NULL, "not for this key"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        cleanup_sops_file struct sops_file file = {0};
        struct err err = {0};
        if (decrypt_edited(rows[i][0], rows[i][1], rows[i][2], &file, &err) == 0 ||
            !strstr(err.msg, rows[i][3]))
            fail_msg("row %zu: '%s'", i, err.msg);
    }
}

/* --- in a project ----------------------------------------------------------------------------- */

/* Read service web with @body, and with app.env as its --env-file. */
static int load(const char *body, sops_unwrap_cb unwrap, struct compose_project *ret,
                struct compose_errors *errors)
{
    static const char *const env_files[] = {FILES "app.env"};
    const struct compose_options options = {.file = FILES "app.env", /* for its directory */
                                            .stack = "app",
                                            .env_files = env_files,
                                            .env_files_n = 1,
                                            .unwrap = unwrap};
    cleanup_free char *text = whole_file(body);
    return compose_parse(&options, text, strlen(text), ret, errors);
}

/* The plain variables of the service and then, after "| ", those that are secrets. */
static char *variables_of(const char *body)
{
    cleanup_of(compose_project) struct compose_project p = {0};
    struct compose_errors errors = {0};
    struct buf out = BUF_INIT;
    struct err err;
    if (load(body, test_unwrap, &p, &errors) < 0) {
        buf_puts(&out, errors.items[0].text);
        compose_errors_release(&errors);
        return buf_take(&out);
    }
    compose_errors_release(&errors);
    const struct spec *spec = &p.services[0].spec;
    for (size_t i = 0; i < spec->environment_n; i++)
        buf_printf(&out, "%s ", spec->environment[i]);
    buf_puts(&out, "|");
    for (size_t i = 0; i < spec->secrets_n; i++)
        for (size_t k = 0; k < p.contents_n; k++) {
            cleanup_buf struct buf entry = BUF_INIT;
            const struct bytes *data = &p.contents[k].data;
            if (!str_equal(p.contents[k].base, spec->secrets[i].source))
                continue;
            assert_int_equal(
                secret_variable_render(&spec->secrets[i], data->data, data->len, &entry, &err), 0);
            buf_printf(&out, " %s", entry.data);
        }
    return buf_take(&out);
}

static void decrypted_variables_become_secrets(void **state)
{
    (void)state;
    static const struct form forms[] = {
        {"env_file: app.env", "EMPTY= TAG_unencrypted=1.28 | LITERAL=pa$$word PASSWORD=" PASSWORD
                              " PEM=line 1\nline 2\n QUOTED=two words URL=db://" PASSWORD "@host"},
        {"env_file: flat.yaml", "TAG=1.28 | DEBUG=true PASSWORD=pa$$ \"word\" PORT=5432"},
        {"env_file: windows.env", "| FIRST=one SECOND=two"},
        {"env_file: env.enc", "| PASSWORD=from\nbinary"},
        {"env_file: derived.env", "PLAIN=1.28 | DERIVED=x" PASSWORD " PASSWORD=" PASSWORD},
        {"env_file: [{path: derived.env, format: raw}]",
         "DERIVED=x${PASSWORD} PLAIN=${TAG_unencrypted} | PASSWORD=" PASSWORD},
        {"env_file: windows.env\n    environment: {FIRST: open}", "FIRST=open | SECOND=two"},
        {"environment: {A: 'x${PASSWORD}', B: $TAG_unencrypted, PASSWORD: }",
         "B=1.28 | A=x" PASSWORD " PASSWORD=" PASSWORD},
        {"environment: ['A=${NONE:-${PASSWORD:?}}', 'B=${PASSWORD:+set}', PASSWORD]",
         "B=set | A=" PASSWORD " PASSWORD=" PASSWORD},
        {"environment: {A: plain}\n"
         "    secrets: [{source: s, x-wherry: {env: A, format: '<{secret}{secret}>'}}]\n"
         "secrets: {s: {environment: PASSWORD}}",
         "| A=<" PASSWORD PASSWORD ">"},
        {"secrets: [{source: s, x-wherry: {env: A}}]\nsecrets: {s: {file: env.enc}}",
         "| A=PASSWORD=\"from\nbinary\""},
    };
    for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
        cleanup_free char *found = variables_of(forms[i].body);
        assert_string_equal(found, forms[i].want);
    }
}

static void decrypted_variables_go_nowhere_else(void **state)
{
    (void)state;
#define REFUSED "is encrypted, and viewers could read it"
    static const struct form forms[] = {
        {"command: run $PASSWORD", "'PASSWORD' " REFUSED},
        {"labels: {a: '${NONE:-$URL}'}", "'URL' " REFUSED},
        {"label_file: derived.env", "'DERIVED' " REFUSED},
        {"label_file: windows.env", "'FIRST' " REFUSED},
        {"ports: [$PASSWORD]", REFUSED},
        {"healthcheck: {test: 'ping -p$PASSWORD'}", REFUSED},
        {"environment: ['$PASSWORD=1']", REFUSED},
        {"services: {w: {build: {args: [PASSWORD]}}}", REFUSED},
        {"services: {w: {build: {args: {A: $PASSWORD}}}}", REFUSED},
        {"post_start: [{command: x, environment: [PASSWORD]}]", REFUSED},
        {"configs: [c]\nconfigs: {c: {content: $PASSWORD}}", REFUSED},
        {"configs: [c]\nconfigs: {c: {environment: PASSWORD}}", REFUSED},
        {"environment: {A: '${NONE:?$PASSWORD}'}", "cannot substitute its variables"},
        {"env_file: nested.json", "'list' is a list or a mapping"},
        {"env_file: foreign.env", "'foreign.env': cannot decrypt: not for this key"},
        {"secrets: [s]\nsecrets: {s: {file: foreign.env}}", "'foreign.env': cannot decrypt"},
        {"secrets: [{source: s, x-wherry: {env: A}}]\nsecrets: {s: {file: bytes.enc}}",
         "not UTF-8 text"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
        cleanup_free char *found = variables_of(forms[i].body);
        if (!strstr(found, forms[i].want) || strstr(found, PASSWORD))
            fail_msg("%s\n  gives %s", forms[i].body, found);
    }
}

static int no_keys(void *data, const struct pair *keys, size_t n,
                   unsigned char ret_key[SOPS_KEY_BYTES], struct err *err)
{
    (void)data, (void)keys, (void)n;
    memset(ret_key, 0, SOPS_KEY_BYTES);
    return err_set(err, ERR_NOTFOUND, "no keys");
}

/* Under 'sops exec-env', and for a program that decrypts its secret on its own. */
static void what_worked_without_a_key_still_works(void **state)
{
    (void)state;
    static const char *const names[] = {"PASSWORD", "QUOTED", "LITERAL", "PEM", "URL"};
    cleanup_of(compose_project) struct compose_project p = {0};
    struct compose_errors errors = {0};
    assert_int_equal(load("user: a", no_keys, &p, &errors), ERR_NOTFOUND);
    compose_errors_release(&errors);
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        setenv(names[i], "mine", 1);
    int rv = load("user: $PASSWORD\n    secrets: [s]\nsecrets: {s: {file: bytes.enc}}", no_keys, &p,
                  &errors);
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        unsetenv(names[i]);
    assert_int_equal(rv, 0);
    assert_string_equal(p.services[0].spec.user, "mine");
    assert_true(sops_is_encrypted((char *)p.contents[0].data.data, p.contents[0].data.len));
    assert_non_null(strstr(errors.warnings[0].text, "stays encrypted"));
    compose_errors_release(&errors);
}

static void decryption_is_optional_and_works_for_builds(void **state)
{
    (void)state;
    cleanup_of(compose_project) struct compose_project p = {0};
    struct compose_errors errors = {0};
    assert_int_equal(load("secrets: [s]\n    build: {context: ., secrets: [b]}\n"
                          "secrets: {s: {file: bytes.enc, x-wherry: {decrypt: false}},"
                          " b: {file: bytes.enc}}",
                          test_unwrap, &p, &errors),
                     0);
    compose_errors_release(&errors);
    assert_true(sops_is_encrypted((char *)p.contents[0].data.data, p.contents[0].data.len));
    assert_int_equal(p.builds[0].order.secrets[0].data.len, 9);
}

/* sops writes the same for a binary file and for JSON whose only key is "data". */
static void the_format_can_be_stated(void **state)
{
    (void)state;
    static const struct {
        const char *keys, *want;
        bool warns;
    } rows[] = {
        {"binary.json", "{\n  \"data\": \"// mine\\n{\\\"a\\\": 1}\\n\"\n}\n", true},
        {"binary.json, x-wherry: {decrypt: binary}", "// mine\n{\"a\": 1}\n", false},
        {"binary.json, x-wherry: {decrypt: json}", "{\n  \"data\": ", false},
        {"data.conf", "hello", false},
        {"data.conf, x-wherry: {decrypt: json}", "{\n  \"data\": \"hello\"\n}\n", false},
        {"numbers.json", "{\n  \"a\": ", false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        cleanup_of(compose_project) struct compose_project p = {0};
        struct compose_errors errors = {0};
        cleanup_free char *body =
            str_printf("secrets: [s]\nsecrets: {s: {file: %s}}", rows[i].keys);
        assert_int_equal(load(body, test_unwrap, &p, &errors), 0);
        assert_true(p.contents[0].data.len >= strlen(rows[i].want));
        assert_memory_equal(p.contents[0].data.data, rows[i].want, strlen(rows[i].want));
        assert_int_equal(errors.warnings_n, rows[i].warns);
        compose_errors_release(&errors);
    }
}

static void the_keys_of_x_wherry_are_checked(void **state)
{
    (void)state;
#define USES(wherry) "secrets: [{source: s, x-wherry: " wherry "}]\nsecrets: {s: {external: true}}"
#define HAS(keys)    "secrets: [s]\nsecrets: {s: {" keys "}}"
    static const struct form forms[] = {
        {HAS("x-wherry: {generate: 32}"), "\"generate\": 32"},
        {USES("{env: A}"), "\"target\": \"\", \"uid\": \"\", \"gid\": \"\", \"mode\": 0, "
                           "\"variable\": \"A\""},
        {USES("{env: A}, target: t"), "\"target\": \"/run/secrets/t\""},
        {"services: {w: {image: i, secrets: [{source: s, x-wherry: {env: A}}]}}\n"
         "secrets: {s: {external: true}}\n---\nservices: {w: {secrets: [s]}}",
         "\"variable\": \"A\""},
    };
    static const struct form faults[] = {
        {HAS("x-wherry: {generate: 4}"), "must be an integer from 8 to 4096"},
        {HAS("x-wherry: {generate: 32}, environment: SET"), "requires exactly one of"},
        {HAS("x-wherry: {generate: 32}, external: true"), "is external"},
        {"configs: [c]\nconfigs: {c: {content: x, x-wherry: {generate: 32}}}", "'generate'"},
        {USES("{env: 'A=B'}"), "invalid variable name"},
        {USES("{env: ''}"), "invalid variable name"},
        {USES("{format: '{secret}'}"), "format: requires env:"},
        {USES("{env: A, format: x}"), "must contain {secret}"},
        {USES("{env: A}}, {source: s, x-wherry: {env: A}"), "two secrets set variable 'A'"},
    };
    check_forms(forms, ARRAY_SIZE(forms));
    for (size_t i = 0; i < ARRAY_SIZE(faults); i++) {
        cleanup_free char *found = variables_of(faults[i].body);
        if (!strstr(found, faults[i].want))
            fail_msg("%s\n  gives %s", faults[i].body, found);
    }
}

static void a_changed_variable_replaces_tasks_despite_on_change(void **state)
{
    (void)state;
    char one[] = "s@1", two[] = "s@2", name[] = "A", hup[] = "SIGHUP";
    struct content_ref a = {.source = one, .variable = name}, b = {.source = two, .variable = name};
    const struct spec from = {.secrets = &a, .secrets_n = 1, .on_change = hup};
    const struct spec to = {.secrets = &b, .secrets_n = 1, .on_change = hup};
    assert_int_equal(spec_change(&from, &to), SPEC_REPLACE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_recipient_is_the_one_of_age_keygen),
        cmocka_unit_test(each_format_is_decrypted),
        cmocka_unit_test(stray_blanks_are_ignored),
        cmocka_unit_test(a_changed_file_is_refused),
        cmocka_unit_test(decrypted_variables_become_secrets),
        cmocka_unit_test(decrypted_variables_go_nowhere_else),
        cmocka_unit_test(what_worked_without_a_key_still_works),
        cmocka_unit_test(decryption_is_optional_and_works_for_builds),
        cmocka_unit_test(the_format_can_be_stated),
        cmocka_unit_test(the_keys_of_x_wherry_are_checked),
        cmocka_unit_test(a_changed_variable_replaces_tasks_despite_on_change),
    };
    static const char *const names[] = {"PASSWORD", "QUOTED", "LITERAL", "PEM", "URL", "NONE"};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        unsetenv(names[i]); /* it would override the variable of a file */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
