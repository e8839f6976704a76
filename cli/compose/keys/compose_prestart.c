/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/keys/compose_prestart.h"

#include "base/base.h"
#include "base/fs/path_normalize.h"
#include "cli/compose/keys/compose_container.h"

enum {
    ID_MAX = 999999999,
};

static void read_id(struct reader *r, const struct yaml *value, char **ret)
{
    int64_t number;
    if (!compose_read_number(r, value, 0, ID_MAX, &number))
        return;
    free(*ret);
    *ret = str_printf("%" PRId64, number);
}

/* --- the owner of a volume -------------------------------------------------------------------- */

static void read_uid(struct reader *r, const struct yaml *value, void *object)
{
    read_id(r, value, &((struct compose_owner *)object)->uid);
}

static void read_gid(struct reader *r, const struct yaml *value, void *object)
{
    read_id(r, value, &((struct compose_owner *)object)->gid);
}

static const struct compose_key owner_keys[] = {
    {"uid", .read = read_uid},
    {"gid", .read = read_gid},
    {"mode", IN(struct compose_owner, mode, VALUE_MODE)},
};

void compose_prestart_read_owner(struct reader *r, const struct yaml *value,
                                 struct compose_owner *ret)
{
    ret->at = value;
    compose_section(r, value, owner_keys, ARRAY_SIZE(owner_keys), ret);
}

/* --- scratch directories ---------------------------------------------------------------------- */

static void read_target(struct reader *r, const struct yaml *value, void *object)
{
    char **target = &((struct scratch_mount *)object)->target;
    compose_read_text(r, value, target);
    path_normalize(*target);
    for (size_t len = strlen(str_or_empty(*target)); len > 1 && (*target)[len - 1] == '/'; len--)
        (*target)[len - 1] = '\0';
}

static void read_group(struct reader *r, const struct yaml *value, void *object)
{
    read_id(r, value, &((struct scratch_mount *)object)->gid);
}

static const struct compose_key scratch_keys[] = {
    {"name", IN(struct scratch_mount, name, VALUE_TEXT)},
    {"target", .read = read_target},
    {"subpath", IN(struct scratch_mount, subpath, VALUE_TEXT)},
    {"read_only", IN(struct scratch_mount, read_only, VALUE_BOOL)},
    {"memory", IN(struct scratch_mount, memory, VALUE_BOOL)},
    {"size", IN(struct scratch_mount, size_bytes, VALUE_SIZE)},
    {"gid", .read = read_group},
    {"links", IN(struct scratch_mount, links, VALUE_BOOL)},
};

void compose_prestart_read_scratch(struct reader *r, const struct yaml *value, void *object)
{
    struct spec *spec = &((struct compose_draft *)object)->service->spec;
    if (value->kind == YAML_NULL || !compose_is_list(r, value, "a list of scratch directories"))
        return;
    for (size_t i = 0; i < value->n && compose_has_room(r, value->items[i], i, SCRATCH_MOUNTS_MAX);
         i++) {
        struct scratch_mount mount = {0};
        compose_section(r, value->items[i], scratch_keys, ARRAY_SIZE(scratch_keys), &mount);
        if (!mount.name || !mount.target)
            compose_error(r, value->items[i], "requires name: and target:");
        LIST_ADD(spec->scratch) = mount;
    }
}
