/* SPDX-License-Identifier: Apache-2.0 */
/* Manifests as people save them, the kinds in them, and the limits. */
#include "kube_fixture.h"

#include "base/fs/file.h"

#include <unistd.h>

#define OBJECT(version, kind, name)                                                                \
    "---\napiVersion: " version "\nkind: " kind "\nmetadata: {name: " name "}\n"
#define POD_WITH(more)                                                                             \
    OBJECT("v1", "Pod", "web") "spec:\n  containers: [{name: web, image: nginx}]\n" more
#define POD POD_WITH("")
#define JSON_POD                                                                                   \
    "{\n\t\"apiVersion\": \"v1\",\n\t\"kind\": \"Pod\",\n\t\"metadata\": {\"name\": \"web\"},\n"   \
    "\t\"spec\": {\"containers\": [{\"name\":\"web\",\"image\":\"ngin\\u0078\"}]}\n}"
#define RBAC        "rbac.authorization.k8s.io/v1"
#define ROLE(rules) OBJECT(RBAC, "Role", "r") "rules: " rules "\n"
#define BINDING(kind, role, account)                                                               \
    OBJECT(RBAC, "RoleBinding", "b")                                                               \
    "roleRef: {kind: " kind ", name: " role "}\n"                                                  \
    "subjects: [{kind: ServiceAccount, name: " account "}]\n"
#define READS_PODS ROLE("[{apiGroups: [''], resources: [pods], verbs: [list]}]")
#define CRD(name)                                                                                  \
    "---\napiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\nmetadata:\n  "      \
    "name: " name "\n"

static void all_ways_to_save_a_manifest_give_the_same_result(void **state)
{
    static const char *const saved[] = {
        "\xef\xbb\xbf"
        "apiVersion: v1\r\nkind: Pod\r\nmetadata: {name: web}\r\nspec:\r\n  containers:\r\n"
        "  - name: web\r\n    image: nginx",
        "# only a comment\n---\n---\n{}\n--- # another\nnull\n" POD "...\n---\n# the end",
        "%YAML 1.1\n" POD,
        POD POD,
        POD "\xef\xbb\xbf" POD,
        "Pulled: example.com/a:1\nDigest: sha256:00\n" POD,
        JSON_POD,
        "[" JSON_POD "]",
        JSON_POD "\n" JSON_POD,
        "{\"apiVersion\": \"v1\", \"kind\": \"List\", \"items\": [" JSON_POD "]}",
        OBJECT("v1", "Pod", "web") "spec: {containers: [{name: web, image: a, image: nginx}]}\n",
        "apiVersion: v1\nitems:\n- apiVersion: v1\n  kind: Pod\n  metadata:\n    name: web\n"
        "    namespace: default\n    uid: 1a\n    creationTimestamp: '2024-01-01T00:00:00Z'\n"
        "    managedFields: [{fieldsV1: {'f:spec': {.: {}}}, manager: kubectl}]\n"
        "  spec:\n    containers:\n    - {name: web, image: nginx, resources: {},\n"
        "       terminationMessagePath: /dev/termination-log, terminationMessagePolicy: File}\n"
        "    dnsPolicy: ClusterFirst\n    schedulerName: default-scheduler\n    securityContext: "
        "{}\n"
        "  status: {phase: Running}\n"
        "- {apiVersion: v1, kind: ConfigMap, metadata: {name: kube-root-ca.crt}, data: {a: b}}\n"
        "- {apiVersion: v1, kind: Service, metadata: {name: kubernetes}, spec: {ports: [{port: "
        "443}]}}\n"
        "- {apiVersion: v1, kind: Pod, metadata: {name: x, ownerReferences: [{kind: Pod, name: "
        "web}]}}\n"
        "kind: List\nmetadata: {resourceVersion: ''}\n",
    };
    struct translated clean, t;
    (void)state;
    translate(POD, &clean);
    assert_non_null(strstr(clean.compose, "image: nginx"));
    for (size_t i = 0; i < ARRAY_SIZE(saved); i++) {
        assert_true(kube_is_manifest(saved[i], strlen(saved[i])));
        translate(saved[i], &t);
        assert_string_equal(t.errors, "");
        assert_string_equal(t.warnings, "");
        assert_string_equal(t.compose, clean.compose);
        translated_release(&t);
    }
    translated_release(&clean);
}

static void a_compose_file_with_a_manifest_in_it_is_no_manifest(void **state)
{
    static const char text[] = "services: {a: {image: b}}\nconfigs:\n  c:\n    content: |\n"
                               "      apiVersion: v1\n      kind: Pod\n";
    (void)state;
    assert_false(kube_is_manifest(text, strlen(text)));
}

static void mistakes_are_reported_with_their_lines(void **state)
{
    static const struct kube_case errors[] = {
        {"# nothing\n", "m.yaml: the input contains no Kubernetes manifests"},
        {OBJECT("v1", "Namespace", "a"), "there is nothing to run"},
        {POD "---\na: [\n---\nkind: Pod\n", "m.yaml:10:1: expected a Kubernetes object"},
        {POD "---\nservices: {}\n", "m.yaml:8:1: this is a Compose file"},
        {POD POD_WITH("  hostname: a\n"),
         "m.yaml:8:1: Pod web: is defined twice; the other definition is at m.yaml:2"},
        {POD "---\napiVersion: v1\nkind: Secret\n",
         "m.yaml:8:1: Secret: 'metadata.name' is required"},
        {POD OBJECT("v1", "Secret", "../A"), "invalid name"},
        {POD OBJECT("v1", "Secret", "a, namespace: A.b"), "invalid namespace 'A.b'"},
        {POD OBJECT("v1", "Secret", "a") "sops: {version: 3}\n", "sops decrypt FILE"},
        {"apiVersion: v1\nkind: Pod\nmetadata:\n  name: {{ .Release.Name }}\n",
         "m.yaml:4:1: this is a template"},
        {"{{- if .Values.on }}\napiVersion: v1\nkind: Pod\n{{- end }}\n",
         "m.yaml:1:1: this is a template"},
        {"apiVersion: v2\nname: a\nversion: 1.0.0\n", "this is a Helm chart"},
        {"apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n", "kubectl kustomize"},
        {OBJECT("v1", "Deployment", "a"), "wrong apiVersion; expected apps/v1"},
        {OBJECT("apps/v1", "Deploymnet", "a"), "Deploymnet a: unknown kind"},
        {OBJECT("serving.knative.dev/v1", "Service", "a"),
         "custom resource of serving.knative.dev"},
    };
    (void)state;
    check_error(errors, ARRAY_SIZE(errors));
}

static void what_has_no_effect_is_named(void **state)
{
    static const struct kube_case warnings[] = {
        {POD OBJECT("v1", "Namespace", "a") OBJECT("policy/v1", "PodDisruptionBudget", "a")
             OBJECT("v1", "Namespace", "b") OBJECT("v1", "ServiceAccount", "a"),
         "without Kubernetes: Namespace, PodDisruptionBudget, ServiceAccount\n"},
        {POD_WITH("  colour: red\n"),
         "m.yaml:7:11: Pod web: spec.colour: is unknown or not supported"},
        {POD OBJECT("v1", "Pod", "t, annotations: {helm.sh/hook: test}"), "Helm tests"},
        {POD OBJECT("v1", "Secret", "s") "stringData: {a: b}\n", "unused Secret s"},
        {POD OBJECT("v1", "Secret", "s") OBJECT("bitnami.com/v1alpha1", "SealedSecret", "s"),
         "SealedSecret"},
    };
    (void)state;
    check_warning(warnings, ARRAY_SIZE(warnings));
}

static void all_refusals_come_in_one_run_and_can_be_skipped(void **state)
{
    static const char text[] = POD CRD("a.x.io") CRD("b.x.io") OBJECT("x.io/v1", "A", "a")
        OBJECT("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "w")
            READS_PODS BINDING("Role", "r", "default");
    static const char *const skip[] = {"crd,A/a", "validatingwebhookconfiguration", "Role",
                                       "Roles"};
    struct translated t;
    (void)state;
    translate(text, &t);
    assert_non_null(
        strstr(t.errors, "m.yaml:9:1: CustomResourceDefinition a.x.io: this is an operator"));
    assert_non_null(strstr(t.errors, "(and 1 more of this kind)"));
    assert_non_null(strstr(t.errors, "use --skip A\n"));
    assert_non_null(strstr(t.errors, "ValidatingWebhookConfiguration w: "));
    assert_non_null(strstr(t.errors, "Role r: lets Pod web list pods"));
    translated_release(&t);
    translate_with((struct kube_options){.skip = skip, .skip_n = ARRAY_SIZE(skip)}, text, &t);
    assert_string_equal(t.errors, "");
    assert_non_null(strstr(t.warnings, "--skip Roles matches no object"));
    translated_release(&t);
}

static void a_role_is_refused_only_if_a_pod_can_use_it(void **state)
{
    static const struct kube_case harmless[] = {
        {POD ROLE("[]") BINDING("Role", "r", "default"), "Role, RoleBinding"},
        {POD ROLE("[{resources: [podsecuritypolicies], verbs: [use]}]")
             BINDING("Role", "r", "default"),
         "Role"},
        {POD READS_PODS BINDING("Role", "r", "other"), "Role"},
        {POD_WITH("  automountServiceAccountToken: false\n")
             READS_PODS BINDING("Role", "r", "default"),
         "Role"},
        {POD_WITH("  serviceAccountName: a\n") READS_PODS BINDING("Role", "r", "a")
             OBJECT("v1", "ServiceAccount", "a") "automountServiceAccountToken: false\n",
         "Role"},
    };
    static const struct kube_case refused[] = {
        {POD_WITH("  serviceAccountName: a\n  automountServiceAccountToken: true\n")
             READS_PODS BINDING("Role", "r", "a")
                 OBJECT("v1", "ServiceAccount", "a") "automountServiceAccountToken: false\n",
         "use --skip Role\n"},
        {POD BINDING("ClusterRole", "view", "default"), "the role 'view'"},
    };
    (void)state;
    check_warning(harmless, ARRAY_SIZE(harmless));
    check_error(refused, ARRAY_SIZE(refused));
}

static void check_repeated(const char *start, const char *piece, size_t times, const char *want)
{
    cleanup_buf struct buf text = BUF_INIT;
    struct translated t;
    buf_puts(&text, start);
    while (times-- > 0)
        buf_puts(&text, piece);
    translate(text.data, &t);
    assert_non_null(strstr(t.errors, want));
    assert_true((strstr(t.errors, "too large") != NULL) == (strstr(want, "too large") != NULL));
    translated_release(&t);
}

static void too_much_is_refused_and_an_operator_is_called_one(void **state)
{
    static const char line[] =
        "  # a description of the schema, which goes on and on and on and on\n";
    (void)state;
    check_repeated(POD, line, KUBE_INPUT_MAX / 60, "too large (limits: 16 MiB");
    check_repeated(POD, OBJECT("v1", "Namespace", "a"), KUBE_OBJECTS_MAX, "too large");
    check_repeated(POD, "---\n", KUBE_VALUES_MAX, "too large");
    check_repeated(CRD("a.x.io"), line, KUBE_INPUT_MAX / 60, "this is an operator");
}

static void put(const char *folder, const char *name, const char *text)
{
    cleanup_free char *path = str_printf("%s/%s", folder, name);
    cleanup_free char *parent = str_printf("%.*s", (int)(strrchr(path, '/') - path), path);
    struct err err;
    assert_int_equal(file_mkdirs(parent, 0755, &err), 0);
    assert_int_equal(file_write_fast(path, text, strlen(text), 0644, &err), 0);
}

/* The stack's name, its number of services and the warnings; or the errors. */
static void check_load(const char *const *files, size_t n, const char *want)
{
    const struct kube_options options = {
        .compose = {.file = files[0], .over = files + 1, .over_n = n - 1}};
    struct compose_project project = {0};
    struct compose_errors errors = {0};
    const bool loads = kube_load(&options, &project, &errors) == 0;
    cleanup_free char *notes =
        loads ? join_notes(errors.warnings, errors.warnings_n) : join_notes(errors.items, errors.n);
    cleanup_free char *got =
        str_printf("%s %zu %s", str_or_empty(project.name), project.services_n, notes);
    compose_project_release(&project);
    compose_errors_release(&errors);
    if (!strstr(got, want))
        fail_msg("%s lacks %s", got, want);
}

#define LOAD(want, ...)                                                                            \
    check_load((const char *[]){__VA_ARGS__}, ARRAY_SIZE(((const char *[]){__VA_ARGS__})), want)

static void an_empty_file_to_convert_lacks_manifests(void **state)
{
    struct kube_converted converted = {0};
    const struct kube_options options = {.compose = {.file = "/dev/null", .stack = "app"},
                                         .converted = &converted};
    struct compose_project project;
    struct compose_errors errors = {0};
    (void)state;
    assert_int_equal(kube_load(&options, &project, &errors), ERR_INVALID);
    assert_non_null(strstr(errors.items[0].text, "the input contains no Kubernetes manifests"));
    compose_errors_release(&errors);
}

static void folders_and_several_files_are_read_together(void **state)
{
    char top[] = "/tmp/kube-input.XXXXXX";
    struct err err;
    (void)state;
    assert_non_null(mkdtemp(top));
    put(top, "shop/a.yaml", "# nothing yet\n");
    put(top, "shop/db/pod.yml",
        OBJECT("v1", "Pod", "db") "spec: {containers: [{name: a, image: b}]}");
    put(top, "shop/web.JSON", JSON_POD);
    put(top, "shop/values.yaml", "replicas: 2\n");
    put(top, "shop/.hidden/x.yaml", CRD("a"));
    put(top, "shop/README.md", "kind: words");
    put(top, "chart/Chart.yaml", "");
    put(top, "overlay/base/kustomization.yaml", "");
    put(top, "release.yaml",
        OBJECT("v1", "Pod",
               "a, labels: {app.kubernetes.io/instance: blog}") "spec: {containers: [{name: a, "
                                                                "image: b}]}");
    put(top, "compose.yaml", "services: {a: {image: b}}\n");
    assert_int_equal(chdir(top), 0);
    LOAD("shop 2 shop/values.yaml: is not a manifest, and is ignored", "shop");
    LOAD("shop 2 ", "shop/a.yaml", "shop/web.JSON", "shop/db");
    LOAD("blog 1 ", "release.yaml");
    LOAD("chart: is a Helm chart; render it first", "chart");
    LOAD("kubectl kustomize overlay/base", "overlay");
    LOAD("compose.yaml:1:1: this is a Compose file", "release.yaml", "compose.yaml");
    LOAD("this is a Kubernetes manifest", "compose.yaml", "release.yaml");
    LOAD("is a URL; download", "https://example.com/a.yaml");
    LOAD("specify a file in it, since it has a Compose file", ".");
    LOAD("none.yaml: no such file", "release.yaml", "none.yaml");
    assert_int_equal(chdir("/"), 0);
    assert_int_equal(file_remove_tree(top, &err), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_ways_to_save_a_manifest_give_the_same_result),
        cmocka_unit_test(a_compose_file_with_a_manifest_in_it_is_no_manifest),
        cmocka_unit_test(mistakes_are_reported_with_their_lines),
        cmocka_unit_test(what_has_no_effect_is_named),
        cmocka_unit_test(all_refusals_come_in_one_run_and_can_be_skipped),
        cmocka_unit_test(a_role_is_refused_only_if_a_pod_can_use_it),
        cmocka_unit_test(too_much_is_refused_and_an_operator_is_called_one),
        cmocka_unit_test(an_empty_file_to_convert_lacks_manifests),
        cmocka_unit_test(folders_and_several_files_are_read_together),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
