/* SPDX-License-Identifier: Apache-2.0 */
/* ConfigMaps and Secrets. */
#include "kube_fixture.h"

#include "cli/compose/compose_inputs.h"
#include "cli/compose/yaml/yaml.h"
#include "cli/compose/yaml/yaml_write.h"

#define DATA(kind, metadata, body)                                                                 \
    "---\napiVersion: v1\nkind: " kind "\nmetadata: {name: " metadata "}\n" body "\n"
#define POD(container, spec)                                                                       \
    "---\napiVersion: v1\nkind: Pod\nmetadata: {name: web}\n"                                      \
    "spec: {containers: [{name: web, image: nginx, " container "}], " spec "}\n"
#define MOUNTS(source)                                                                             \
    POD("volumeMounts: [{name: v, mountPath: /v}]", "volumes: [{name: v, " source "}]")
#define CONFIG(body) MOUNTS("configMap: {name: c}") DATA("ConfigMap", "c", body)
#define SECRET(body) MOUNTS("secret: {secretName: s}") DATA("Secret", "s", body)
#define VARIABLE     POD("env: [{name: PW, valueFrom: {secretKeyRef: {name: s, key: pw}}}]", "")
#define CHART(body)                                                                                \
    MOUNTS("secret: {secretName: s}") DATA("Secret", "s, labels: {helm.sh/chart: a-1}", body)

static void check_content(const char *manifests, const char *base, const char *want, size_t len)
{
    struct translated t;
    translate(manifests, &t);
    assert_string_equal(t.errors, "");
    assert_int_equal(t.project.contents_n, 1);
    assert_string_equal(t.project.contents[0].base, base);
    assert_int_equal(t.project.contents[0].data.len, len);
    assert_memory_equal(str_or_empty((char *)t.project.contents[0].data.data), want, len);
    translated_release(&t);
}

static void values_arrive_as_they_are(void **state)
{
    (void)state;
    check_content(CONFIG("data: {a.conf: '${HOME} $$ $x'}"), "app_c.a.conf", "${HOME} $$ $x", 13);
    check_content(CONFIG("data: {a: }"), "app_c.a", "", 0);
    check_content(CONFIG("binaryData: {.a: AP8=}"), "app_c..a", "\0\xff", 2);
    check_content(SECRET("data: {a: \"YW\\nJj\\n\"}"), "app_s.a", "abc", 3);
    check_content(SECRET("data: {a: YWJj}\nstringData: {a: $b}"), "app_s.a", "$b", 2);
}

static void mistakes_are_reported_without_values(void **state)
{
    static const struct kube_case errors[] = {
        {SECRET("data: {a: hunter2}"),
         "m.yaml:10:11: Secret s: data.a: is not valid base64; put plain text under stringData:\n"},
        {SECRET("stringData: {../a: b}"), "invalid key"},
        {SECRET("stringData: {a: [b]}"), "must be a single value, but is a list"},
        {VARIABLE DATA("Secret", "s", "stringData: {a: b}"), "Secret s has no key 'pw'"},
        {MOUNTS("configMap: {name: c}"), "ConfigMap c is not in the input"},
        {MOUNTS("configMap: {name: c}") DATA("ConfigMap", "c, namespace: a", "")
             DATA("ConfigMap", "c, namespace: b", ""),
         "ConfigMap c is not in the input"},
    };
    (void)state;
    check_error(errors, ARRAY_SIZE(errors));
}

static void a_key_of_a_missing_secret_comes_from_the_cluster(void **state)
{
    (void)state;
    check_compose((&(struct kube_case){VARIABLE, "s.pw:\nexternal: true"}), 1);
    check_warning((&(struct kube_case){VARIABLE, "wherry secret create s.pw FILE"}), 1);
}

#define MANAGED(version, kind, spec)                                                               \
    MOUNTS("secret: {secretName: s}")                                                              \
    "---\n{apiVersion: " version ", kind: " kind ", spec: {" spec "}, metadata: {name: s}}\n"
#define EXTERNAL(spec) MANAGED("external-secrets.io/v1", "ExternalSecret", spec)

static void a_sealed_or_external_secret_names_the_files(void **state)
{
    static const struct kube_case listed[] = {
        {MANAGED("bitnami.com/v1alpha1", "SealedSecret", "encryptedData: {a: AgB}"),
         "secrets:\ns.a:\nexternal: true\n"},
        {EXTERNAL("data: [{secretKey: a}]"), "secrets:\ns.a:\nexternal: true\n"},
        {EXTERNAL("data: [{secretKey: a}], target: {template: {data: {b: x}}}"),
         "secrets:\ns.b:\nexternal: true\n"},
    };
    static const struct kube_case unknown[] = {
        {EXTERNAL("data: [{secretKey: a}], dataFrom: [{extract: {key: b}}]"),
         "s is not in the input"},
        {EXTERNAL("data: [{secretKey: a}], target: {name: other}"), "s is not in the input"},
    };
    (void)state;
    check_compose(listed, ARRAY_SIZE(listed));
    check_error(unknown, ARRAY_SIZE(unknown));
}

static void only_the_credentials_of_a_chart_are_kept(void **state)
{
    static const struct kube_case kept[] = {
        {CHART("stringData: {password: changeme}"), "keep: true"},
        {CHART("stringData: {app.ini: 'x = L0JmdfXeR3'}"), "keep: true"},
        {"---\n# Source: a/templates/secret.yaml\napiVersion: v1\nkind: Secret\nmetadata: {name: "
         "s}\n"
         "stringData: {pw: L0JmdfXeR3}\n" VARIABLE,
         "keep: true"},
    };
    static const struct kube_case plain[] = {
        {CHART("stringData: {LOG_LEVEL: debug, password: ''}"), "keep:"},
        {CHART("stringData: {OAUTH_ENABLED: 'true', USE_PASSWORD: 'false'}"), "keep:"},
        {CHART("stringData: {KEYCLOAK_HOSTNAME: id, AUTHENTIK_LOG_LEVEL: notice}"), "keep:"},
        {CHART("stringData: {SMTP_HOST: email-smtp.eu-west-1.example.com}"), "keep:"},
        {SECRET("stringData: {password: L0JmdfXeR3}"), "keep:"},
    };
    (void)state;
    check_compose(kept, ARRAY_SIZE(kept));
    check_no_compose(plain, ARRAY_SIZE(plain));
}

static void a_secret_is_only_in_the_files_that_are_never_shown(void **state)
{
    struct compose_inputs inputs = {0};
    cleanup_buf struct buf spec = BUF_INIT;
    struct translated t;
    (void)state;
    translate_with((struct kube_options){.compose.inputs = &inputs},
                   VARIABLE DATA("Secret", "s", "stringData: {pw: hunter2}"), &t);
    record_json(&spec_type, &t.project.services[0].spec, -1, &spec);
    assert_null(strstr(spec.data, "hunter2"));
    assert_null(strstr(t.compose, "hunter2"));
    assert_int_equal(inputs.stored.files_n, 2);
    assert_memory_equal(inputs.stored.files[0].data.data, t.compose, strlen(t.compose));
    assert_int_equal(inputs.stored.files[1].kind, STORED_PRIVATE);
    assert_true(str_ends(inputs.stored.files[1].path, "/app.secrets/s.pw"));
    compose_inputs_release(&inputs);
    translated_release(&t);
}

static void every_text_is_printed_so_that_it_reads_back(void **state)
{
    static const char *const texts[] = {"",
                                        "a",
                                        "null",
                                        "~",
                                        "0644",
                                        "no",
                                        "a: b",
                                        "a:",
                                        "- a",
                                        "#a",
                                        "a #b",
                                        " a",
                                        "a ",
                                        "\"\\'",
                                        "a\n",
                                        "a\nb",
                                        "a\n\n",
                                        "\na",
                                        " a\nb\n",
                                        "a\n  b\n\n\tc\n",
                                        "a \nb\n",
                                        "a\r\nb",
                                        "\x1b[0m",
                                        "a\n---\n# b\n",
                                        "\xc2\x85\u2028\ufeff\u00e4",
                                        "*a",
                                        "<<",
                                        "{a}",
                                        "|"};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        struct yaml text = {.kind = YAML_SCALAR, .text = (char *)(uintptr_t)texts[i]};
        struct yaml *item = &text, list = {.kind = YAML_LIST, .items = &item, .n = 1};
        struct yaml_pair pair = {&text, &list};
        cleanup_buf struct buf out = BUF_INIT;
        struct yaml_document read;
        struct yaml_error error;
        yaml_write(&(struct yaml){.kind = YAML_MAP, .pairs = &pair, .n = 1}, &out);
        assert_int_equal(yaml_parse(out.data, out.len, &read, &error), 0);
        assert_int_equal(yaml_get(read.root, texts[i])->items[0]->kind, YAML_SCALAR);
        assert_string_equal(yaml_get(read.root, texts[i])->items[0]->text, texts[i]);
        yaml_release(&read);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_arrive_as_they_are),
        cmocka_unit_test(mistakes_are_reported_without_values),
        cmocka_unit_test(a_key_of_a_missing_secret_comes_from_the_cluster),
        cmocka_unit_test(a_sealed_or_external_secret_names_the_files),
        cmocka_unit_test(only_the_credentials_of_a_chart_are_kept),
        cmocka_unit_test(a_secret_is_only_in_the_files_that_are_never_shown),
        cmocka_unit_test(every_text_is_printed_so_that_it_reads_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
