/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/keys/compose_sleep.h"

#include "base/base.h"
#include "base/list.h"

#include <inttypes.h>
#include <strings.h>

/* An empty text is that of a variable that is not set. */
static bool means_never(const char *text)
{
    static const char *const words[] = {"", "false", "no", "off", "never", "0", "0s"};
    for (size_t i = 0; i < ARRAY_SIZE(words); i++)
        if (strcasecmp(text, words[i]) == 0)
            return true;
    return false;
}

static void read_after(struct reader *r, const struct yaml *value, void *object)
{
    struct sleep_spec *sleep = object;
    cleanup_free char *text = value->kind == YAML_NULL ? NULL : compose_text(r, value);
    if (!text || means_never(text))
        return;
    if (!compose_duration(text, &sleep->after_ms))
        compose_error(r, value, "'%.64s' must be a time without traffic, such as 10m, or false",
                      text);
    else if (sleep->after_ms < SLEEP_AFTER_MIN_MS)
        compose_error(r, value, "must be at least %dms", SLEEP_AFTER_MIN_MS);
}

static void read_ignored_ports(struct reader *r, const struct yaml *value, void *object)
{
    struct sleep_spec *sleep = object;
    const bool is_list = value->kind == YAML_LIST;
    const size_t n = is_list ? value->n : value->kind != YAML_NULL;
    if (n > SLEEP_IGNORED_PORTS_MAX) {
        compose_error(r, value, "has too many ports (limit %d)", SLEEP_IGNORED_PORTS_MAX);
        return;
    }
    for (size_t i = 0; i < n; i++) {
        int64_t port;
        if (compose_read_number(r, is_list ? value->items[i] : value, 1, UINT16_MAX, &port))
            LIST_ADD(sleep->ignored) = (struct sleep_port){port};
    }
}

static const struct compose_key keys[] = {
    {"after", .read = read_after},
    {"mode", IN(struct sleep_spec, mode, VALUE_CHOICE), .names = sleep_mode_names},
    {"ignore-ports", .read = read_ignored_ports},
};

static void read_value(struct reader *r, const struct yaml *value, struct sleep_spec *sleep)
{
    if (value->kind != YAML_MAP) {
        read_after(r, value, sleep);
        return;
    }
    compose_section(r, value, keys, ARRAY_SIZE(keys), sleep);
    if (!yaml_get(value, "after"))
        compose_error(
            r, value,
            "requires the key 'after' with the time without traffic, such as 'after: 10m'");
    if (sleep->after_ms == 0) {
        record_release(&sleep_spec_type, sleep);
        *sleep = (struct sleep_spec){0};
    }
}

static const struct yaml *key_of(const struct yaml *map)
{
    return yaml_get(yaml_get(map, "x-wherry"), "sleep");
}

/* The container port that @spec publishes as @port, or 0 if @port is itself one. */
static int64_t target_behind(const struct spec *spec, int64_t port)
{
    int64_t target = 0;
    for (size_t i = 0; i < spec->ports_n; i++) {
        if (spec->ports[i].target == port)
            return 0;
        if (spec->ports[i].published == port)
            target = spec->ports[i].target;
    }
    return target;
}

static void warn_of_published_ports(struct reader *r, const struct yaml *at,
                                    const struct spec *spec)
{
    for (size_t i = 0; i < spec->sleep.ignored_n; i++) {
        const int64_t port = spec->sleep.ignored[i].port, target = target_behind(spec, port);
        if (target)
            compose_warn(r, at,
                         "ignore-ports takes container ports; to ignore the published port %" PRId64
                         ", list %" PRId64,
                         port, target);
    }
}

static void read_service(struct reader *r, const struct compose_draft *draft)
{
    const struct yaml *value = key_of(draft->node);
    struct spec *spec = &draft->service->spec;
    const char *obstacle = sleep_obstacle(spec);
    const size_t before = compose_enter(r, "services");
    compose_enter(r, draft->key->text);
    compose_enter(r, "x-wherry.sleep");
    read_value(r, value, &spec->sleep);
    if (spec->sleep.after_ms && obstacle)
        compose_error(r, value, "%s cannot sleep; remove this key", obstacle);
    warn_of_published_ports(r, value, spec);
    compose_leave(r, before);
}

void compose_sleep_read(struct reader *r, const struct yaml *root)
{
    cleanup_of(sleep_spec) struct sleep_spec common = {0};
    if (key_of(root)) {
        const size_t before = compose_enter(r, "x-wherry.sleep");
        read_value(r, key_of(root), &common);
        compose_leave(r, before);
    }
    for (size_t i = 0; i < r->drafts_n; i++) {
        struct spec *spec = &r->drafts[i].service->spec;
        if (key_of(r->drafts[i].node))
            read_service(r, &r->drafts[i]);
        else if (common.after_ms && !sleep_obstacle(spec))
            record_copy(&sleep_spec_type, &common, &spec->sleep);
    }
}
