/* SPDX-License-Identifier: Apache-2.0 */
#include "store/object_name.h"

#include "base/base.h"
#include "store/model.h"

enum {
    SLOT_DIGITS_MAX = 18,
};

int object_name_parse(const char *text, struct object_name *ret, struct err *err)
{
    struct object_name name = {0};
    cleanup_free char *copy = str_copy(str_or_empty(text));
    char *dot = strchr(copy, '.');
    if (dot)
        *dot = '\0';
    char *service = dot ? dot + 1 : NULL;
    char *slot = service ? strrchr(service, '.') : NULL;
    if (slot) {
        *slot++ = '\0';
        size_t digits = strspn(slot, "0123456789");
        name.slot = digits <= SLOT_DIGITS_MAX ? strtoll(slot, NULL, 10) : 0;
        if (slot[digits] || name.slot < 1)
            return err_set(err, ERR_INVALID,
                           "invalid task name '%.100s': expected STACK.SERVICE.NUMBER", text);
    }
    if (!name_is_valid(copy) || (service && !name_is_valid(service)))
        return err_set(
            err, ERR_INVALID,
            "invalid name '%.100s': expected STACK, STACK.SERVICE or STACK.SERVICE.NUMBER",
            str_or_empty(text));
    name.stack = str_copy(copy);
    name.service = str_copy(service);
    *ret = name;
    return 0;
}

void object_name_release(struct object_name *name)
{
    free(name->stack);
    free(name->service);
    *name = (struct object_name){0};
}
