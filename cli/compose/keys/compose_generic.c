/* SPDX-License-Identifier: Apache-2.0 */
/* Generic resources that a service reserves: deploy.resources.reservations.generic_resources. */
#include "cli/compose/compose_reader.h"

#include "base/base.h"

static void read_kind(struct reader *r, const struct yaml *value, void *object)
{
    struct resource *resource = object;
    free(resource->name);
    resource->name = compose_text(r, value);
    if (resource->name && !node_name_is_valid(resource->name))
        compose_error(r, value, "invalid resource name '%.64s'", resource->name);
}

static const struct compose_key discrete_keys[] = {
    {"kind", .read = read_kind},
    {"value", IN(struct resource, count, VALUE_NUMBER), .min = 1, .max = RESOURCE_COUNT_MAX},
};

static const struct compose_key generic_keys[] = {
    {"discrete_resource_spec", SECTION(discrete_keys)},
};

/* Kept in the order of their names. */
static void add_resource(struct reader *r, const struct yaml *at, struct spec *spec,
                         struct resource *resource)
{
    size_t place = 0;
    if (!resource->name || resource->count == 0) {
        compose_error(r, at, "requires a discrete_resource_spec with kind and value");
        free(resource->name);
        return;
    }
    while (place < spec->resources_n && strcmp(spec->resources[place].name, resource->name) < 0)
        place++;
    if (place < spec->resources_n && strcmp(spec->resources[place].name, resource->name) == 0) {
        compose_error(r, at, "'%.64s' is reserved twice", resource->name);
        free(resource->name);
        return;
    }
    spec->resources = mem_resize(spec->resources, spec->resources_n + 1, sizeof(*spec->resources));
    memmove(&spec->resources[place + 1], &spec->resources[place],
            (spec->resources_n - place) * sizeof(*spec->resources));
    spec->resources[place] = *resource;
    spec->resources_n++;
}

void compose_read_generic(struct reader *r, const struct yaml *value, struct spec *spec)
{
    if (!compose_is_list(r, value, "a list of resources"))
        return;
    for (size_t i = 0; i < value->n; i++) {
        struct resource resource = {0};
        compose_section(r, value->items[i], generic_keys, ARRAY_SIZE(generic_keys), &resource);
        if (spec->resources_n < RESOURCES_MAX) {
            add_resource(r, value->items[i], spec, &resource);
            continue;
        }
        compose_error(r, value->items[i], "too many resource kinds (limit %d)", RESOURCES_MAX);
        free(resource.name);
        return;
    }
}
