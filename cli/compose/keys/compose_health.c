/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/compose_reader.h"

#include "base/base.h"
#include "cli/compose/keys/compose_probe.h"

enum {
    RETRIES_MAX = 10000,
    DEPENDS_MAX = 256,
};

/* --- healthcheck --------------------------------------------------------------------------- */

static void shell_test(struct health_spec *health, const char *command)
{
    compose_strings_add(&health->test, &health->test_n, str_copy("/bin/sh"));
    compose_strings_add(&health->test, &health->test_n, str_copy("-c"));
    compose_strings_add(&health->test, &health->test_n, str_copy(command));
}

/* ["CMD", ...], ["CMD-SHELL", "..."] or ["NONE"]. */
static void read_test_list(struct reader *r, const struct yaml *value, struct compose_draft *draft)
{
    struct health_spec *health = &draft->service->spec.health;
    cleanup_free char *kind = value->n > 0 ? compose_text(r, value->items[0]) : str_copy("");
    if (!kind)
        return;
    bool shell = strcmp(kind, "CMD-SHELL") == 0;
    if (strcmp(kind, "NONE") == 0) {
        draft->health_disabled = true;
    } else if (!shell && strcmp(kind, "CMD") != 0) {
        compose_error(r, value, "a list must start with CMD, CMD-SHELL or NONE");
    } else if (value->n < 2 || value->n > COMPOSE_WORDS_MAX) {
        compose_error(r, value,
                      shell ? "CMD-SHELL requires a single string"
                            : "CMD requires a program and its arguments");
    } else {
        if (shell && value->n > 2)
            compose_warn(r, value->items[2],
                         "the shell runs only the first string after CMD-SHELL; write the command "
                         "as one string");
        for (size_t i = 1; i < value->n; i++) {
            cleanup_free char *text = compose_text(r, value->items[i]);
            if (text && shell && i == 1)
                shell_test(health, text);
            else if (text)
                compose_strings_add(&health->test, &health->test_n, steal(&text));
        }
    }
}

static void read_test(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_draft *draft = object;
    if (value->kind == YAML_SCALAR) {
        cleanup_free char *text = compose_text(r, value);
        if (text && !*text)
            compose_error(r, value,
                          "the test is empty; to turn off the health check, set disable: true");
        else if (text)
            shell_test(&draft->service->spec.health, text);
        return;
    }
    if (compose_is_list(r, value, "a string or a list") && value->n > 0)
        read_test_list(r, value, draft);
}

static struct health_spec *health_of(void *object)
{
    return &((struct compose_draft *)object)->service->spec.health;
}

/* A duration of 0 is "the default" in a file as in a spec. */
static const struct compose_key health_keys[] = {
    {"test", .read = read_test},
    {"interval", IN_SPEC(health.interval_ms, VALUE_DURATION)},
    {"timeout", IN_SPEC(health.timeout_ms, VALUE_DURATION)},
    {"retries", IN_SPEC(health.retries, VALUE_NUMBER), .min = 0, .max = RETRIES_MAX},
    {"start_period", IN_SPEC(health.start_period_ms, VALUE_DURATION)},
    {"start_interval", IN_SPEC(health.start_interval_ms, VALUE_DURATION)},
    {"disable", IN(struct compose_draft, health_disabled, VALUE_BOOL)},
};

void compose_read_health(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_draft *draft = object;
    struct health_spec *health = health_of(draft);
    compose_section(r, value, health_keys, ARRAY_SIZE(health_keys), draft);
    if (draft->health_disabled) {
        record_release(&health_spec_type, health);
        *health = (struct health_spec){0};
    }
}

void compose_settle_health(struct reader *r, struct compose_draft *draft)
{
    struct health_spec *health = &draft->service->spec.health;
    const struct yaml *section = yaml_get(draft->node, "healthcheck");
    const struct yaml *action = yaml_get(yaml_get(draft->node, "x-wherry"), "on-unhealthy");
    if (draft->probe && (health->test_n > 0 || draft->health_disabled))
        compose_error(r, draft->probe, "healthcheck and probe cannot be used together");
    compose_probe_settle_readiness(r, draft);
    if (health_is_checked(health))
        return;
    if (draft->health_disabled) {
        health->image_check = IMAGE_CHECK_OFF;
    } else if (section && section->n > 0) {
        health->image_check = IMAGE_CHECK_ON;
        if (!action)
            health->on_unhealthy = UNHEALTHY_KEEP;
    } else if (action && health->on_unhealthy == UNHEALTHY_RESTART) {
        compose_warn(r, action,
                     "on-unhealthy requires a health check; set 'healthcheck: {disable: false}' to "
                     "use the image's");
    }
}

/* --- depends_on ---------------------------------------------------------------------------- */

static void read_required(struct reader *r, const struct yaml *value, void *object)
{
    bool required = true;
    compose_read_bool(r, value, &required);
    ((struct depends_spec *)object)->optional = !required;
}

static const struct compose_key depends_keys[] = {
    {"condition", IN(struct depends_spec, condition, VALUE_CHOICE),
     .names = depends_condition_names},
    {"restart", IN(struct depends_spec, restart, VALUE_BOOL)},
    {"required", .read = read_required},
};

static void add_dependency(struct reader *r, struct compose_draft *draft, const struct yaml *at,
                           const struct depends_spec *depends)
{
    struct spec *spec = &draft->service->spec;
    size_t n = spec->depends_on_n;
    for (size_t i = 0; i < n; i++)
        if (strcmp(spec->depends_on[i].service, depends->service) == 0)
            return;
    if (n == DEPENDS_MAX) {
        compose_limit_error(r, at, "too many dependencies (limit %d)", DEPENDS_MAX);
        return;
    }
    spec->depends_on = mem_resize(spec->depends_on, n + 1, sizeof(*spec->depends_on));
    draft->depends_at = mem_resize(draft->depends_at, n + 1, sizeof(struct yaml *));
    spec->depends_on[n] = *depends;
    spec->depends_on[n].service = str_copy(depends->service);
    draft->depends_at[n] = at;
    spec->depends_on_n++;
}

void compose_imply_dependency(struct reader *r, struct compose_draft *draft, const struct yaml *at,
                              const char *service)
{
    cleanup_free char *name = str_copy(service);
    add_dependency(r, draft, at, &(struct depends_spec){.service = name});
}

void compose_read_depends(struct reader *r, const struct yaml *value, void *object)
{
    if (value->kind == YAML_NULL)
        return;
    if (value->kind == YAML_MAP) {
        for (size_t i = 0; i < value->n; i++) {
            const struct yaml_pair *pair = &value->pairs[i];
            struct depends_spec depends = {.service = pair->key->text};
            size_t before = compose_enter(r, pair->key->text);
            compose_section(r, pair->value, depends_keys, ARRAY_SIZE(depends_keys), &depends);
            add_dependency(r, object, pair->key, &depends);
            compose_leave(r, before);
        }
        return;
    }
    if (!compose_is_list(r, value, "a list or a mapping of services"))
        return;
    for (size_t i = 0; i < value->n; i++) {
        cleanup_free char *text = compose_text(r, value->items[i]);
        if (text)
            compose_imply_dependency(r, object, value->items[i], text);
    }
}
