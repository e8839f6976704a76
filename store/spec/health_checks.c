/* SPDX-License-Identifier: Apache-2.0 */
#include "store/spec/health_checks.h"

#include "base/base.h"

#include <ctype.h>

/* A product of the two still fits. */
#define CHECK_DURATION_MAX_MS (INT64_C(100) * 366 * 24 * 3600 * 1000)
#define CHECK_COUNT_MAX       INT64_C(10000)

/* Printable text without blanks, which cannot end a line of the request. */
static bool is_plain(const char *text)
{
    for (; *text; text++)
        if (*text <= ' ' || *text > '~')
            return false;
    return true;
}

/* RFC 9110, section 5. */
int health_checks_validate_header(const struct pair *header, struct err *err)
{
    const char *name = str_or_empty(header->key), *value = str_or_empty(header->value);
    if (!*name || strlen(name) > PROBE_NAME_MAX || !is_plain(name) ||
        strpbrk(name, "\"(),/:;<=>?@[\\]{}"))
        return err_set(err, ERR_INVALID, "invalid header name '%.64s'", name);
    if (strlen(value) > PROBE_HEADER_MAX)
        return err_set(err, ERR_INVALID, "header %.64s is too long (limit %d bytes)", name,
                       PROBE_HEADER_MAX);
    for (; *value; value++)
        if (iscntrl((unsigned char)*value) && *value != '\t')
            return err_set(err, ERR_INVALID, "header %.64s cannot contain control characters",
                           name);
    return 0;
}

static int check_probe(const struct health_spec *health, struct err *err)
{
    const char *path = str_or_empty(health->path), *host = str_or_empty(health->host);
    const char *service = str_or_empty(health->service);
    if (health->port < 1 || health->port > 65535)
        return err_set(err, ERR_INVALID, "port %" PRId64 " is out of range: expected 1 to 65535",
                       health->port);
    if (strlen(path) > PROBE_PATH_MAX || strlen(host) > PROBE_NAME_MAX ||
        strlen(service) > PROBE_NAME_MAX)
        return err_set(err, ERR_INVALID, "the probe's path, host or service is too long");
    if (!is_plain(path) || !is_plain(host) || !is_plain(service) || (*path && *path != '/'))
        return err_set(err, ERR_INVALID,
                       "path must start with '/', and path, host and service cannot contain "
                       "spaces or control characters");
    if (health->headers_n > PROBE_HEADERS_MAX)
        return err_set(err, ERR_TOOBIG, "too many headers (limit %d)", PROBE_HEADERS_MAX);
    for (size_t i = 0; i < health->headers_n; i++)
        if (health_checks_validate_header(&health->headers[i], err) < 0)
            return err->code;
    return 0;
}

static bool is_within(int64_t value, int64_t max)
{
    return value >= 0 && value <= max;
}

/* The older numbers of spec.health have wider limits, which spec_validate() checks. */
static bool has_valid_numbers(const struct health_spec *health, bool is_health)
{
    return is_within(health->delay_ms, CHECK_DURATION_MAX_MS) &&
           is_within(health->successes, CHECK_COUNT_MAX) &&
           (is_health || (is_within(health->interval_ms, CHECK_DURATION_MAX_MS) &&
                          is_within(health->timeout_ms, CHECK_DURATION_MAX_MS) &&
                          is_within(health->retries, CHECK_COUNT_MAX)));
}

int health_checks_validate(const struct spec *spec, const char *object, struct err *err)
{
    const struct {
        const char *name;
        const struct health_spec *check;
    } all[] = {{spec->health.readiness ? "readiness" : "probe", &spec->health},
               {"liveness", &spec->liveness},
               {"startup", &spec->startup}};
    for (size_t i = 0; i < ARRAY_SIZE(all); i++) {
        const struct health_spec *health = all[i].check;
        if (!has_valid_numbers(health, health == &spec->health))
            return err_set(err, ERR_INVALID,
                           "%s: %s: an interval, timeout or retry count is out of range", object,
                           all[i].name);
        if (health->probe == PROBE_COMMAND)
            continue;
        if (health->test_n > 0)
            return err_set(err, ERR_INVALID,
                           "%s: a healthcheck test cannot be combined with a probe", object);
        if (check_probe(health, err) < 0)
            return err_wrap(err, "%s: %s", object, all[i].name);
    }
    return 0;
}

bool health_checks_run_commands(const struct spec *spec)
{
    return spec->health.test_n + spec->liveness.test_n + spec->startup.test_n > 0;
}
