/* SPDX-License-Identifier: Apache-2.0 */
/* post_start and pre_stop. */
#include "cli/compose/keys/compose_container.h"

#include "base/base.h"

static void read_command(struct reader *r, const struct yaml *value, void *object)
{
    struct hook_spec *hook = object;
    compose_read_words(r, value, &hook->command, &hook->command_n);
}

static void read_environment(struct reader *r, const struct yaml *value, void *object)
{
    struct hook_spec *hook = object;
    struct compose_draft scratch = {0};
    struct compose_env *env = &scratch.environment;
    compose_read_environment(r, value, &scratch);
    compose_env_settle(env);
    for (size_t i = 0; i < env->n; i++)
        if (env->pairs[i].value)
            compose_strings_add(&hook->environment, &hook->environment_n,
                                str_printf("%s=%s", env->pairs[i].key, env->pairs[i].value));
    compose_env_release(env);
}

static const struct compose_key hook_keys[] = {
    {"command", .read = read_command},
    {"environment", .read = read_environment},
    {"user", IN(struct hook_spec, user, VALUE_TEXT)},
    {"working_dir", IN(struct hook_spec, working_dir, VALUE_FORM), .form = OPTION_PATH},
    {"privileged", IN(struct hook_spec, privileged, VALUE_BOOL)},
};

static void read_hooks(struct reader *r, const struct yaml *value, struct hook_spec **list,
                       size_t *n)
{
    if (value->kind == YAML_NULL || !compose_is_list(r, value, "a list of commands"))
        return;
    for (size_t i = 0; i < value->n && compose_has_room(r, value->items[i], *n, HOOKS_MAX); i++) {
        struct hook_spec hook = {0};
        compose_section(r, value->items[i], hook_keys, ARRAY_SIZE(hook_keys), &hook);
        if (hook.command_n == 0)
            compose_error(r, value->items[i], "requires command:");
        ARRAY_ADD(*list, *n) = hook;
    }
}

void compose_read_post_start(struct reader *r, const struct yaml *value, void *object)
{
    struct spec *spec = &((struct compose_draft *)object)->service->spec;
    read_hooks(r, value, &spec->post_start, &spec->post_start_n);
}

void compose_read_pre_stop(struct reader *r, const struct yaml *value, void *object)
{
    struct spec *spec = &((struct compose_draft *)object)->service->spec;
    read_hooks(r, value, &spec->pre_stop, &spec->pre_stop_n);
}
