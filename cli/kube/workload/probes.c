/* SPDX-License-Identifier: Apache-2.0 */
/* A container's probes and lifecycle hooks. */
#include "cli/kube/workload/workload.h"

#include "base/base.h"
#include "cli/kube/workload/variables.h"

enum {
    PORT_MAX = 65535,
    THRESHOLD_MAX = 10000,
    WORDS_MAX = 4096,
};

/* A number, or the name of one of the container's ports. */
static void translate_port(struct kube_container *c, const struct yaml *action, struct yaml *to)
{
    struct kube *k = c->k;
    const char *text = kube_required(k, action, "port");
    const struct yaml *at = kube_get(k, action, "port");
    if (!text)
        return;
    const struct yaml *named = workload_named(yaml_get(c->spec, "ports"), text);
    if (named || strspn(text, "0123456789") == strlen(text))
        kube_put_int(k, to, "port", at,
                     kube_int(k, named ? named : at, named ? "containerPort" : "", 1, PORT_MAX, 1));
    else
        kube_error(k, at, "container '%.63s' has no port named '%.63s'", c->name, text);
}

static void check_host(struct kube_container *c, const struct yaml *action)
{
    const struct yaml *host = kube_accept(c->k, action, "host");
    if (!kube_is_empty(host))
        kube_warn(c->k, host, "is ignored: a probe goes to the pod's own address");
}

/* The kubelet accepts a path without the first slash, and escapes what a URL cannot have. */
static const char *request_path(struct kube *k, const char *path)
{
    struct buf out = BUF_INIT;
    if (*path != '/')
        buf_putc(&out, '/');
    for (const unsigned char *p = (const unsigned char *)path; *p; p++)
        if (*p <= ' ' || *p > '~')
            buf_printf(&out, "%%%02X", *p);
        else
            buf_putc(&out, (char)*p);
    return kube_own(k, buf_take(&out));
}

static void translate_http(struct kube_container *c, const struct yaml *get, struct yaml *http)
{
    static const char *const schemes[] = {"HTTP", "HTTPS", NULL};
    struct kube *k = c->k;
    const struct yaml *headers = workload_list(k, get, "httpHeaders", POD_LIST_MAX);
    translate_port(c, get, http);
    kube_put_text(k, http, "path", kube_get(k, get, "path"),
                  request_path(k, str_or_empty(kube_text(k, get, "path"))));
    if (kube_choice(k, get, "scheme", schemes, 0) == 1)
        kube_put_text(k, http, "scheme", NULL, "https");
    for (size_t i = 0; i < kube_count(headers); i++) {
        const struct yaml *item = workload_item(k, headers, i);
        const char *name = kube_required(k, item, "name"), *value = kube_text(k, item, "value");
        if (name && value && *value)
            kube_put_key_text(k, kube_put_map(k, http, "headers", headers), name, item, value);
    }
    check_host(c, get);
}

static void translate_command(struct kube_container *c, const struct yaml *exec, struct yaml *to,
                              bool expand)
{
    struct kube *k = c->k;
    const struct yaml *words = workload_list(k, exec, "command", WORDS_MAX);
    struct yaml *list = kube_put_list(k, to, "command", exec);
    if (kube_count(words) == 0)
        kube_error(k, exec, "an exec action requires a command");
    for (size_t i = 0; i < kube_count(words); i++) {
        const struct yaml *word = words->items[i];
        const char *text = str_or_empty(kube_text(k, word, ""));
        kube_add_text(k, list, word, expand ? variables_expand_for_probe(c, word, text) : text);
    }
}

static void translate_action(struct kube_container *c, const struct yaml *probe, struct yaml *to)
{
    struct kube *k = c->k;
    const struct yaml *exec = kube_map(k, probe, "exec"), *get = kube_map(k, probe, "httpGet");
    const struct yaml *tcp = kube_map(k, probe, "tcpSocket"), *grpc = kube_map(k, probe, "grpc");
    if (!!exec + !!get + !!tcp + !!grpc != 1) {
        kube_error(k, probe, "requires exactly one of exec, httpGet, tcpSocket and grpc");
        kube_accept(k, probe, "");
    } else if (exec) {
        translate_command(c, exec, to, true);
    } else if (get) {
        translate_http(c, get, kube_put_map(k, to, "http", get));
    } else if (tcp) {
        translate_port(c, tcp, kube_put_map(k, to, "tcp", tcp));
        check_host(c, tcp);
    } else {
        const char *service = kube_text(k, grpc, "service");
        translate_port(c, grpc, kube_put_map(k, to, "grpc", grpc));
        kube_put_text(k, to, "grpc.service", NULL, service && *service ? service : NULL);
    }
}

static void translate_probe(struct kube_container *c, const char *field, const char *path)
{
    /* The defaults are the same here, and 0 means the default. */
    static const struct {
        const char *field, *key;
        int64_t usual;
        bool seconds;
    } numbers[] = {
        {"initialDelaySeconds", "delay", 0, true},   {"periodSeconds", "interval", 10, true},
        {"timeoutSeconds", "timeout", 1, true},      {"failureThreshold", "retries", 3, false},
        {"successThreshold", "successes", 1, false},
    };
    struct kube *k = c->k;
    const struct yaml *probe = kube_map(k, c->spec, field);
    if (kube_is_empty(probe))
        return;
    struct yaml *to = kube_put_map(k, c->service, path, probe);
    translate_action(c, probe, to);
    for (size_t i = 0; i < ARRAY_SIZE(numbers); i++) {
        const struct yaml *at = kube_get(k, probe, numbers[i].field);
        const int64_t n = kube_int(k, at, "", 0, INT32_MAX, 0);
        if (n == 0 || n == numbers[i].usual)
            continue;
        if (numbers[i].seconds)
            workload_put_seconds(k, to, numbers[i].key, at, n);
        else
            kube_put_int(k, to, numbers[i].key, at, n < THRESHOLD_MAX ? n : THRESHOLD_MAX);
    }
}

/* --- hooks ----------------------------------------------------------------------------------- */

static void translate_hook(struct kube_container *c, const char *path, const char *key)
{
    struct kube *k = c->k;
    const struct yaml *hook = kube_map(k, c->spec, path), *exec = kube_map(k, hook, "exec");
    const struct yaml *sleep = str_equal(key, "pre_stop") ? kube_map(k, hook, "sleep") : NULL;
    if (exec)
        translate_command(c, exec, kube_add_map(k, kube_put_list(k, c->service, key, hook), hook),
                          false);
    else if (sleep) /* it is there to let connections finish */
        workload_put_seconds(k, c->service, "x-wherry.drain", sleep,
                             kube_int(k, sleep, "seconds", 0, WORKLOAD_SECONDS_MAX, 0));
    else if (!kube_is_empty(hook))
        kube_warn(k, kube_accept(k, hook, ""), "is ignored: a hook can only run a command");
}

void probes_translate(struct kube_container *c)
{
    struct kube *k = c->k;
    /* Kubernetes does not run an image's HEALTHCHECK. */
    kube_put_bool(k, c->service, "healthcheck.disable", NULL, true);
    translate_probe(c, "startupProbe", "x-wherry.startup");
    translate_probe(c, "readinessProbe", "x-wherry.readiness");
    translate_probe(c, "livenessProbe", "x-wherry.liveness");
    translate_hook(c, "lifecycle.postStart", "post_start");
    translate_hook(c, "lifecycle.preStop", "pre_stop");
    kube_put_text(k, c->service, "stop_signal", kube_get(k, c->spec, "lifecycle.stopSignal"),
                  kube_text(k, c->spec, "lifecycle.stopSignal"));
}
