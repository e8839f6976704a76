/* SPDX-License-Identifier: Apache-2.0 */
/* pre_start: each step is read as a small service, whose values then move into the real one. */
#include "cli/compose/keys/compose_prestart.h"

#include "base/base.h"
#include "cli/compose/keys/compose_container.h"

struct step_draft {
    struct compose_draft draft; /* first: the service's reading functions take this for it */
    struct compose_service service;
    char *name;
    bool per_replica;
    bool inherit;
};

static void read_image(struct reader *r, const struct yaml *value, void *object)
{
    compose_read_service_key(r, "image", value, object);
}

static void read_working_dir(struct reader *r, const struct yaml *value, void *object)
{
    compose_read_service_key(r, "working_dir", value, object);
}

static const struct compose_key step_wherry_keys[] = {
    {"name", IN(struct step_draft, name, VALUE_TEXT)},
    {"inherit", IN(struct step_draft, inherit, VALUE_BOOL)},
    {"entrypoint", .read = compose_read_entrypoint},
    {"volumes", .read = compose_read_mounts},
    {"configs", .read = compose_read_configs},
    {"secrets", .read = compose_read_secrets},
    {"scratch", .read = compose_prestart_read_scratch},
    {"cap_add", .read = compose_read_cap_add},
    {"cap_drop", .read = compose_read_cap_drop},
    {"group_add", IN_SPEC_LIST(options.group_add), .form = OPTION_GROUP, .max = OPTIONS_GROUPS_MAX},
    {"security_opt", .read = compose_read_security_opt},
    {"read_only", IN_SPEC(read_only, VALUE_BOOL)},
    {"mem_limit", .read = compose_read_mem_limit},
    {"cpus", .read = compose_read_cpus},
};

static const struct compose_key step_keys[] = {
    {"x-wherry", SECTION(step_wherry_keys)},
    {"image", .read = read_image},
    {"command", .read = compose_read_command},
    {"environment", .read = compose_read_environment},
    {"user", IN_SPEC(user, VALUE_TEXT)},
    {"working_dir", .read = read_working_dir},
    {"privileged", IN_SPEC(options.privileged, VALUE_BOOL)},
    {"per_replica", IN(struct step_draft, per_replica, VALUE_BOOL)},
};

static void add_step(struct spec *to, const struct step_draft *s)
{
    const struct spec *from = &s->service.spec;
    const struct container_options *o = &from->options;
    const struct pre_start view = {.name = s->name,
                                   .image = from->image,
                                   .entrypoint = from->entrypoint,
                                   .entrypoint_n = from->entrypoint_n,
                                   .entrypoint_set = from->entrypoint_set,
                                   .command = from->command,
                                   .command_n = from->command_n,
                                   .environment = from->environment,
                                   .environment_n = from->environment_n,
                                   .user = from->user,
                                   .working_dir = from->working_dir,
                                   .per_replica = s->per_replica,
                                   .separate = !s->inherit,
                                   .privileged = o->privileged,
                                   .cap_add = o->cap_add,
                                   .cap_add_n = o->cap_add_n,
                                   .cap_drop = o->cap_drop,
                                   .cap_drop_n = o->cap_drop_n,
                                   .group_add = o->group_add,
                                   .group_add_n = o->group_add_n,
                                   .no_new_privileges = o->no_new_privileges,
                                   .seccomp = o->seccomp,
                                   .apparmor = o->apparmor,
                                   .read_only = from->read_only,
                                   .cpu_milli = s->draft.plain_limits.cpu_milli,
                                   .memory_bytes = s->draft.plain_limits.memory_bytes};
    record_copy(&pre_start_type, &view, &LIST_ADD(to->pre_start));
}

/* Append the mounts, configs and secrets of @from to @to, as those of its last step. */
static void add_mounts(struct spec *to, struct spec *from)
{
    const int64_t step = (int64_t)to->pre_start_n;
    for (size_t i = 0; i < from->mounts_n; i++) {
        from->mounts[i].step = step;
        record_copy(&mount_spec_type, &from->mounts[i], &LIST_ADD(to->mounts));
    }
    for (size_t i = 0; i < from->scratch_n; i++) {
        from->scratch[i].step = step;
        record_copy(&scratch_mount_type, &from->scratch[i], &LIST_ADD(to->scratch));
    }
    for (size_t i = 0; i < from->configs_n; i++) {
        from->configs[i].step = step;
        record_copy(&content_ref_type, &from->configs[i], &LIST_ADD(to->configs));
    }
    for (size_t i = 0; i < from->secrets_n; i++) {
        from->secrets[i].step = step;
        record_copy(&content_ref_type, &from->secrets[i], &LIST_ADD(to->secrets));
    }
}

static void read_step(struct reader *r, const struct yaml *node, struct compose_draft *draft)
{
    struct spec *spec = &draft->service->spec;
    struct step_draft s = {.inherit = true};
    const struct spec *own = &s.service.spec;
    /* Variables from encrypted files become secrets that are named after it. */
    s.service.name = str_printf("%s-pre-start-%zu", draft->service->name, spec->pre_start_n + 1);
    s.draft = (struct compose_draft){&s.service, .index = draft->index, .key = node, .node = node};
    compose_section(r, node, step_keys, ARRAY_SIZE(step_keys), &s);
    compose_settle_environment(r, &s.draft);
    if (own->command_n == 0 && !s.draft.image && !own->entrypoint_set)
        compose_error(r, node, "requires command: or image:");
    if (own->options.tmpfs_n > 0)
        compose_error(r, node,
                      "a pre_start step cannot mount a tmpfs; use scratch: with 'memory: true'");
    if (spec->mounts_n + own->mounts_n > COMPOSE_MOUNTS_MAX)
        compose_limit_error(r, node, "too many mounts (limit %d per service)", COMPOSE_MOUNTS_MAX);
    add_step(spec, &s);
    add_mounts(spec, &s.service.spec);
    compose_env_release(&s.draft.environment);
    compose_env_release(&s.draft.env_files);
    record_release(&compose_service_type, &s.service);
    free(s.name);
}

void compose_prestart_settle(struct reader *r, struct compose_draft *draft)
{
    const struct yaml *list = yaml_get(draft->node, "pre_start");
    if (!list || list->kind == YAML_NULL)
        return;
    size_t before = compose_enter(r, "pre_start");
    if (compose_is_list(r, list, "a list of init containers"))
        for (size_t i = 0; i < list->n && compose_has_room(r, list->items[i], i, PRE_START_MAX);
             i++)
            read_step(r, list->items[i], draft);
    compose_leave(r, before);
}
