/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage/slot_data.h"

#include "base/base.h"
#include "base/digest.h"

#include <ctype.h>

enum {
    PART_MAX = 32, /* of the names of its stack and its service, in that of a volume */
    HASH_BYTES = 6,
    HASH_DIGITS = 2 * HASH_BYTES,
    LABEL_MAX = 20,
};

#define DIGITS "0123456789"

char *slot_data_name(const char *stack, const char *service, int64_t slot, const char *node)
{
    return slot == 0 ? str_printf("%s.%s@%s", stack, service, str_or_empty(node))
                     : str_printf("%s.%s.%" PRId64, stack, service, slot);
}

bool slot_data_is_used(const struct slot_data *data)
{
    return !data->unused && data->current.targets_n > 0;
}

bool slot_data_predates(const struct slot_data *data, int64_t generation)
{
    return data->unknown_first > 0 && generation >= data->unknown_first &&
           generation <= data->unknown_last;
}

bool slot_copy_is(const struct slot_copy *copy, const char *node, int64_t generation)
{
    return copy->generation == generation && str_equal(copy->node, node);
}

bool slot_copy_has(const struct slot_copy *copy, const char *target)
{
    for (size_t i = 0; i < copy->targets_n; i++)
        if (str_equal(copy->targets[i], target))
            return true;
    return false;
}

static char *prefix_of(const char *stack, const char *service)
{
    return str_printf("_%.*s.%.*s.", PART_MAX, stack, PART_MAX, service);
}

char *slot_volume_name(const char *stack, const char *service, int64_t slot, int64_t generation,
                       const char *target)
{
    unsigned char hash[DIGEST_BYTES];
    char hex[HASH_DIGITS + 1];
    char label[LABEL_MAX + 1];
    char suffix[24] = "";
    cleanup_free char *prefix = prefix_of(stack, service);
    cleanup_free char *whole = str_printf("%s.%s:%s", stack, service, target);
    digest_of(whole, strlen(whole), hash);
    hex_encode(hash, HASH_BYTES, hex);
    const char *slash = strrchr(target, '/');
    snprintf(label, sizeof(label), "%s", slash ? slash + 1 : target);
    for (char *c = label; *c; c++)
        if (!isascii((unsigned char)*c) || !isalnum((unsigned char)*c))
            *c = '_';
    if (generation != 0)
        snprintf(suffix, sizeof(suffix), ".%" PRId64, generation);
    return str_printf("%s%" PRId64 ".%s-%s%s", prefix, slot, label, hex, suffix);
}

bool slot_volume_is_name(const char *name)
{
    const char *dash = strrchr(name, '-');
    if (*name != '_' || !dash || strspn(dash + 1, DIGITS "abcdef") != HASH_DIGITS)
        return false;
    const char *rest = dash + 1 + HASH_DIGITS;
    return *rest == '\0' || *rest == '.';
}

char *slot_volume_stack(const char *name)
{
    if (!slot_volume_is_name(name))
        return NULL;
    const size_t len = strcspn(name + 1, ".");
    return len > 0 && len < PART_MAX ? str_printf("%.*s", (int)len, name + 1) : NULL;
}

int64_t slot_volume_slot(const char *name, const char *stack, const char *service)
{
    cleanup_free char *prefix = prefix_of(stack, service);
    if (!slot_volume_is_name(name) || !str_starts(name, prefix))
        return -1;
    const char *digits = name + strlen(prefix);
    size_t n = strspn(digits, DIGITS);
    return n > 0 && digits[n] == '.' ? strtoll(digits, NULL, 10) : -1;
}

const char *slot_copy_target(const struct slot_data *data, const struct slot_copy *copy,
                             const char *name)
{
    if (slot_volume_slot(name, data->stack, data->service) != data->slot)
        return NULL;
    for (size_t i = 0; i < copy->targets_n; i++) {
        cleanup_free char *own = slot_volume_name(data->stack, data->service, data->slot,
                                                  copy->generation, copy->targets[i]);
        if (str_equal(own, name))
            return copy->targets[i];
    }
    return NULL;
}
