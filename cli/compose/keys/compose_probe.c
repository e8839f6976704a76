/* SPDX-License-Identifier: Apache-2.0 */
/* Unless it says otherwise, the object of each function here is a struct health_spec. */
#include "cli/compose/keys/compose_probe.h"

#include "base/base.h"
#include "store/spec/health_checks.h"

enum {
    RETRIES_MAX = 10000,
    /* Of readiness, liveness and startup checks, as in Kubernetes. */
    INTERVAL_DEFAULT_MS = 10000,
    TIMEOUT_DEFAULT_MS = 1000,
};

#define IN_CHECK(member, kind) IN(struct health_spec, member, kind)

static void read_text(struct reader *r, const struct yaml *value, char **text, size_t max)
{
    free(*text);
    *text = compose_text(r, value);
    for (const char *c = str_or_empty(*text); *c; c++)
        if (*c <= ' ' || *c > '~') {
            compose_error(r, value, "must contain only printable characters and no spaces");
            return;
        }
    if (strlen(str_or_empty(*text)) > max)
        compose_error(r, value, "is too long (limit %zu characters)", max);
}

static void read_path(struct reader *r, const struct yaml *value, void *object)
{
    struct health_spec *health = object;
    read_text(r, value, &health->path, PROBE_PATH_MAX);
    if (health->path && *health->path != '/')
        compose_error(r, value, "'%.60s' must start with '/'", health->path);
}

static void read_host(struct reader *r, const struct yaml *value, void *object)
{
    read_text(r, value, &((struct health_spec *)object)->host, PROBE_NAME_MAX);
}

static void read_service(struct reader *r, const struct yaml *value, void *object)
{
    read_text(r, value, &((struct health_spec *)object)->service, PROBE_NAME_MAX);
}

static void read_scheme(struct reader *r, const struct yaml *value, void *object)
{
    static const char *const schemes[] = {"http", "https", NULL};
    ((struct health_spec *)object)->https = compose_read_choice(r, value, schemes) == 1;
}

static void read_headers(struct reader *r, const struct yaml *value, void *object)
{
    struct health_spec *health = object;
    if (value->kind == YAML_NULL || !compose_is_map(r, value, "a mapping of headers"))
        return;
    if (value->n > PROBE_HEADERS_MAX) {
        compose_error(r, value, "too many headers (limit %d)", PROBE_HEADERS_MAX);
        return;
    }
    for (size_t i = 0; i < value->n; i++) {
        const struct yaml_pair *pair = &value->pairs[i];
        const struct pair header = {str_copy(pair->key->text), compose_text(r, pair->value)};
        struct err err;
        LIST_ADD(health->headers) = header;
        if (health_checks_validate_header(&header, &err) < 0)
            compose_error(r, pair->key, "%s", err.msg);
    }
}

static const struct compose_key http_keys[] = {
    {"port", IN_CHECK(port, VALUE_NUMBER), .min = 1, .max = 65535},
    {"path", .read = read_path},
    {"host", .read = read_host},
    {"scheme", .read = read_scheme},
    {"headers", .read = read_headers},
};
static const struct compose_key tcp_keys[] = {
    {"port", IN_CHECK(port, VALUE_NUMBER), .min = 1, .max = 65535},
};
static const struct compose_key grpc_keys[] = {
    {"port", IN_CHECK(port, VALUE_NUMBER), .min = 1, .max = 65535},
    {"service", .read = read_service},
};

static void read_kind(struct reader *r, const struct yaml *value, struct health_spec *health,
                      enum probe_kind kind, const struct compose_key *keys, size_t n)
{
    if (health->probe != PROBE_COMMAND) {
        compose_error(r, value, "a probe can have only one of http, tcp and grpc");
        return;
    }
    health->probe = kind;
    compose_section(r, value, keys, n, health);
    if (health->port == 0)
        compose_error(r, value, "requires a port");
}

static void read_http(struct reader *r, const struct yaml *value, void *object)
{
    read_kind(r, value, object, PROBE_HTTP, http_keys, ARRAY_SIZE(http_keys));
}

static void read_tcp(struct reader *r, const struct yaml *value, void *object)
{
    read_kind(r, value, object, PROBE_TCP, tcp_keys, ARRAY_SIZE(tcp_keys));
}

static void read_grpc(struct reader *r, const struct yaml *value, void *object)
{
    read_kind(r, value, object, PROBE_GRPC, grpc_keys, ARRAY_SIZE(grpc_keys));
}

/* --- probe ------------------------------------------------------------------------------------ */

static const struct compose_key probe_keys[] = {
    {"http", .read = read_http},
    {"tcp", .read = read_tcp},
    {"grpc", .read = read_grpc},
    {"interval", IN_CHECK(interval_ms, VALUE_DURATION)},
    {"timeout", IN_CHECK(timeout_ms, VALUE_DURATION)},
    {"retries", IN_CHECK(retries, VALUE_NUMBER), .min = 0, .max = RETRIES_MAX},
    {"start_period", IN_CHECK(start_period_ms, VALUE_DURATION)},
    {"start_interval", IN_CHECK(start_interval_ms, VALUE_DURATION)},
};

void compose_probe_read(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_draft *draft = object;
    struct health_spec *health = &draft->service->spec.health;
    draft->probe = value;
    compose_section(r, value, probe_keys, ARRAY_SIZE(probe_keys), health);
    if (value->kind == YAML_MAP && health->probe == PROBE_COMMAND)
        compose_error(r, value, "requires one of http, tcp or grpc");
}

/* --- readiness, liveness and startup ---------------------------------------------------------- */

static void read_command(struct reader *r, const struct yaml *value, void *object)
{
    struct health_spec *health = object;
    const bool is_text = value->kind == YAML_SCALAR;
    if (!is_text && !compose_is_list(r, value, "a string or a list"))
        return;
    if (!is_text && value->n > COMPOSE_WORDS_MAX) {
        compose_error(r, value, "has too many arguments (limit %d)", COMPOSE_WORDS_MAX);
        return;
    }
    if (is_text) {
        LIST_ADD(health->test) = str_copy("/bin/sh");
        LIST_ADD(health->test) = str_copy("-c");
    }
    for (size_t i = 0; i < (is_text ? 1 : value->n); i++) {
        char *word = compose_text(r, is_text ? value : value->items[i]);
        if (word && !*word && i == 0)
            compose_error(r, value, "the command is empty");
        LIST_ADD(health->test) = word ? word : str_copy("");
    }
}

static const struct compose_key check_keys[] = {
    {"command", .read = read_command},
    {"http", .read = read_http},
    {"tcp", .read = read_tcp},
    {"grpc", .read = read_grpc},
    {"interval", IN_CHECK(interval_ms, VALUE_DURATION), .zero = INTERVAL_DEFAULT_MS},
    {"timeout", IN_CHECK(timeout_ms, VALUE_DURATION), .zero = TIMEOUT_DEFAULT_MS},
    {"retries", IN_CHECK(retries, VALUE_NUMBER), .min = 1, .max = RETRIES_MAX},
    {"successes", IN_CHECK(successes, VALUE_NUMBER), .min = 1, .max = RETRIES_MAX},
    {"delay", IN_CHECK(delay_ms, VALUE_DURATION)},
};

static void read_check(struct reader *r, const struct yaml *value, struct health_spec *health)
{
    if (!compose_is_map(r, value, "a mapping with one of command, http, tcp or grpc"))
        return;
    health->interval_ms = INTERVAL_DEFAULT_MS;
    health->timeout_ms = TIMEOUT_DEFAULT_MS;
    compose_section(r, value, check_keys, ARRAY_SIZE(check_keys), health);
    if ((health->test_n > 0) == (health->probe != PROBE_COMMAND))
        compose_error(r, value, "requires exactly one of command, http, tcp or grpc");
    if (health->successes > 1 && !health->readiness)
        compose_error(r, yaml_get(value, "successes"), "successes applies only to readiness");
}

void compose_probe_read_liveness(struct reader *r, const struct yaml *value, void *object)
{
    read_check(r, value, &((struct compose_draft *)object)->service->spec.liveness);
}

void compose_probe_read_startup(struct reader *r, const struct yaml *value, void *object)
{
    read_check(r, value, &((struct compose_draft *)object)->service->spec.startup);
}

void compose_probe_settle_readiness(struct reader *r, struct compose_draft *draft)
{
    const struct yaml *wherry = yaml_get(draft->node, "x-wherry");
    const struct yaml *value = yaml_get(wherry, "readiness");
    struct health_spec *health = &draft->service->spec.health;
    if (!value)
        return;
    const size_t before = compose_enter(r, "x-wherry.readiness");
    if (health_is_checked(health) || yaml_get(wherry, "on-unhealthy") ||
        (yaml_get(draft->node, "healthcheck") && !draft->health_disabled))
        compose_error(r, value,
                      "cannot be combined with healthcheck, probe or on-unhealthy; use liveness "
                      "for a check that restarts the task");
    record_release(&health_spec_type, health);
    *health = (struct health_spec){.readiness = true, .on_unhealthy = UNHEALTHY_KEEP};
    read_check(r, value, health);
    compose_leave(r, before);
}
