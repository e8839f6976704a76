/* SPDX-License-Identifier: Apache-2.0 */
/* Limits and weights of a container's block devices, which are its node's. */
#include "cli/compose/keys/compose_container.h"

#include "base/cleanup.h"
#include "base/list.h"
#include "base/mem.h"

/* --- lists --------------------------------------------------------------------------------- */

static const struct compose_key bytes_keys[] = {
    {"path", IN(struct io_spec, path, VALUE_FORM), .form = OPTION_PATH},
    {"rate", IN(struct io_spec, value, VALUE_SIZE)},
};

static const struct compose_key operations_keys[] = {
    {"path", IN(struct io_spec, path, VALUE_FORM), .form = OPTION_PATH},
    {"rate", IN(struct io_spec, value, VALUE_NUMBER), .min = 1, .max = INT32_MAX},
};

static const struct compose_key weight_keys[] = {
    {"path", IN(struct io_spec, path, VALUE_FORM), .form = OPTION_PATH},
    {"weight", IN(struct io_spec, value, VALUE_NUMBER), .min = OPTIONS_IO_WEIGHT_MIN,
     .max = OPTIONS_IO_WEIGHT_MAX},
};

/* @keys are two: the path, and what it has. */
static void read_list(struct reader *r, const struct yaml *value, const struct compose_key keys[2],
                      struct io_spec **list, size_t *n)
{
    if (value->kind == YAML_NULL || !compose_is_list(r, value, "a list of devices"))
        return;
    for (size_t i = 0; i < value->n && compose_has_room(r, value, *n, OPTIONS_IO_MAX); i++) {
        struct io_spec io = {0};
        size_t errors = r->errs->n;
        if (!compose_is_map(r, value->items[i], "a mapping"))
            continue;
        compose_section(r, value->items[i], keys, 2, &io);
        if (r->errs->n == errors && (!io.path || io.value <= 0))
            compose_error(r, value->items[i], "a device requires path: and %s: (greater than 0)",
                          keys[1].name);
        ARRAY_ADD(*list, *n) = io;
    }
}

static void read_weights(struct reader *r, const struct yaml *value, void *object)
{
    struct blkio_spec *b = &compose_options_of(object)->blkio;
    read_list(r, value, weight_keys, &b->weights, &b->weights_n);
}

static void read_read_bps(struct reader *r, const struct yaml *value, void *object)
{
    struct blkio_spec *b = &compose_options_of(object)->blkio;
    read_list(r, value, bytes_keys, &b->read_bps, &b->read_bps_n);
}

static void read_write_bps(struct reader *r, const struct yaml *value, void *object)
{
    struct blkio_spec *b = &compose_options_of(object)->blkio;
    read_list(r, value, bytes_keys, &b->write_bps, &b->write_bps_n);
}

static void read_read_iops(struct reader *r, const struct yaml *value, void *object)
{
    struct blkio_spec *b = &compose_options_of(object)->blkio;
    read_list(r, value, operations_keys, &b->read_iops, &b->read_iops_n);
}

static void read_write_iops(struct reader *r, const struct yaml *value, void *object)
{
    struct blkio_spec *b = &compose_options_of(object)->blkio;
    read_list(r, value, operations_keys, &b->write_iops, &b->write_iops_n);
}

static const struct compose_key blkio_keys[] = {
    {"weight", IN_SPEC(options.blkio.weight, VALUE_NUMBER), .min = OPTIONS_IO_WEIGHT_MIN,
     .max = OPTIONS_IO_WEIGHT_MAX},
    {"weight_device", .read = read_weights},
    {"device_read_bps", .read = read_read_bps},
    {"device_write_bps", .read = read_write_bps},
    {"device_read_iops", .read = read_read_iops},
    {"device_write_iops", .read = read_write_iops},
};

void compose_read_blkio_config(struct reader *r, const struct yaml *value, void *object)
{
    compose_section(r, value, blkio_keys, ARRAY_SIZE(blkio_keys), object);
}
