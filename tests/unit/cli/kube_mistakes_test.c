/* SPDX-License-Identifier: Apache-2.0 */
/* Mistakes that people make in manifests: none passes silently, and none prints a password. */
#include "kube_network_fixture.h"

#define RENDERED "---\n# Source: chart/templates/a.yaml\n"
#define BARE_POD(name, container)                                                                  \
    "apiVersion: v1\nkind: Pod\nmetadata: {name: " name                                            \
    "}\nspec: {containers: [{name: c, image: i, " container "}]}\n"
#define SECRET(data) "---\napiVersion: v1\nkind: Secret\nmetadata: {name: s}\n" data "\n"
#define USES(data)                                                                                 \
    BARE_POD("a", "env: [{name: A, valueFrom: {secretKeyRef: {name: s, key: password}}}]")         \
    SECRET(data)
#define RULES(port)                                                                                \
    "rules: [{host: a.test, http: {paths: [{backend: {service: {name: web, port: {" port "}}}}]}}" \
    "]"
#define INGRESS(metadata, spec)                                                                    \
    APP("web") OBJECT("networking.k8s.io/v1", "Ingress", "i" metadata, "", spec)
#define POLICY(spec) APP("web") OBJECT("networking.k8s.io/v1", "NetworkPolicy", "n", "", spec)

static void a_missing_separator_drops_no_object_silently(void **state)
{
    static const struct kube_case errors[] = {
        {BARE_POD("a", "") BARE_POD("b", ""), "m.yaml:5:1: a second object starts here"},
    };
    static const struct kube_case warnings[] = {
        {RENDERED BARE_POD("a", "") BARE_POD("b", ""), "before it, or the first is ignored"},
    };
    static const struct kube_case quiet[] = {
        {"kind: Pod\n" BARE_POD("a", ""), NULL},
        {BARE_POD("a", "") "...\n" BARE_POD("b", ""), NULL},
    };
    (void)state;
    check_error(errors, ARRAY_SIZE(errors));
    check_warning(warnings, ARRAY_SIZE(warnings));
    check_quiet(quiet, ARRAY_SIZE(quiet));
}

static void a_mistake_does_not_open_access(void **state)
{
    static const struct kube_case errors[] = {
        {INGRESS(", nginx.ingress.kubernetes.io/auth-url: u", RULES("number: 80")),
         "metadata.nginx.ingress.kubernetes.io/auth-url: is unknown, and may be meant to restrict"},
        {INGRESS(", annotation: {a: b}", RULES("number: 80")), "metadata.annotation: is unknown"},
        {INGRESS("", RULES("number: 80")) "annotations: {a: b}\n", "i: annotations: is unknown"},
        {POLICY("podSelector: {}, ingress: [{form: [{podSelector: {}}]}]"),
         "form: is unknown (did you mean 'from'?)"},
        {POLICY("podSelector: {}, ingress: [{from: [{podSelector: {app: a}}]}]"),
         "podSelector.app: is unknown"},
    };
    static const struct kube_case warnings[] = {
        {INGRESS("", "tls: [{hosts: [b.test]}], " RULES("number: 80")),
         "does not list the host a.test, so that host is served without HTTPS"},
    };
    (void)state;
    check_error(errors, ARRAY_SIZE(errors));
    check_warning(warnings, ARRAY_SIZE(warnings));
}

static void messages_say_what_was_meant(void **state)
{
    static const struct kube_case errors[] = {
        {BARE_POD("a", "volumeMount: [{name: v}]"), "is unknown (did you mean 'volumeMounts'?)"},
        {BARE_POD("a, nameSpace: b", ""), "did you mean 'namespace'?"},
        {OBJECT("apps/v1", "deployment", "a", "", ""), "unknown kind (did you mean 'Deployment'?)"},
        {"apiVersion: v1\nKind: Pod\n", "kind: is missing or misspelled"},
        {"NAME: a\nLAST DEPLOYED: today\n" POD("a"), "use the output of 'helm template'"},
        {USES("stringData: {Password: a}"), "no key 'password' (did you mean 'Password'?)"},
        {USES("stringdata: {password: a}"), "it has nothing under data: or stringData:"},
        {INGRESS("", RULES("name: http")), "has no TCP port 'http'; it has 80 (www)"},
        {POD("a") "---\na: b\n  c: d\n",
         "m.yaml:8:3: wrong indentation: 'c:' is indented more than line 7,"},
    };
    static const struct kube_case warnings[] = {
        {RENDERED BARE_POD("a", "volumeMount: [{name: v}]"),
         "ignored (did you mean 'volumeMounts'?)"},
        {BARE_POD("a, app: b", ""), "metadata.app: is unknown or not supported"},
        {POD("a") SERVICE("a", "selector: {app: a}, ports: [{port: 80, nodePort: 30080}]"),
         "nodePort: is ignored; to publish the port, set the Service's type to NodePort"},
        {USES("stringData:\n  password: #hunter2"), "stringData.password: is empty"},
    };
    (void)state;
    check_error(errors, ARRAY_SIZE(errors));
    check_warning(warnings, ARRAY_SIZE(warnings));
}

/* A git deploy puts its error into the events and the status, which viewers can read. */
static void a_password_without_quotes_is_not_printed(void **state)
{
    static const char *const texts[] = {
        USES("stringData:\n  password: *hunter2"), USES("stringData:\n  password: *.hunter2"),
        USES("stringData:\n  password: !hunter2"), USES("stringData: {password:hunter2}"),
        USES("stringData: {password=hunter2}"),
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        struct translated t;
        translate(texts[i], &t);
        assert_true(t.rc < 0);
        assert_null(strstr(t.errors, "hunter2"));
        assert_null(strstr(t.warnings, "hunter2"));
        translated_release(&t);
    }
}

/* As from `echo key | base64`. Data that was encrypted with that key needs all of it. */
static void a_variable_keeps_the_line_ending_of_its_secret(void **state)
{
    static const struct kube_case kept[] = {
        {USES("data: {password: a2V5Cg==}"), "\"{secret}\\n\""},
        {USES("stringData: {password: \"key\\r\\n\"}"), "\"{secret}\\u000d\\n\""},
    };
    static const struct kube_case plain[] = {{USES("stringData: {password: key}"), "format"}};
    (void)state;
    check_project(kept, ARRAY_SIZE(kept));
    check_no_compose(plain, ARRAY_SIZE(plain));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_missing_separator_drops_no_object_silently),
        cmocka_unit_test(a_mistake_does_not_open_access),
        cmocka_unit_test(messages_say_what_was_meant),
        cmocka_unit_test(a_password_without_quotes_is_not_printed),
        cmocka_unit_test(a_variable_keeps_the_line_ending_of_its_secret),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
