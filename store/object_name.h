/* SPDX-License-Identifier: Apache-2.0 */
/* object_name - the name of a stack, a service or a task, as users write it. Pure. */
#ifndef WHERRY_STORE_OBJECT_NAME_H
#define WHERRY_STORE_OBJECT_NAME_H

#include "base/err.h"

#include <stdint.h>

/* The parts of "stack", "stack.service" or "stack.service.3". A part that is not given is NULL, or
 * 0 for @slot, the replica's number. */
struct object_name {
    char *stack;
    char *service;
    int64_t slot;
};

/* Split @text into *@ret, which the caller releases. Fails with ERR_INVALID and a message that
 * shows the expected form. */
int object_name_parse(const char *text, struct object_name *ret, struct err *err);

/* Free the parts of @name, and zero it. */
void object_name_release(struct object_name *name);

#endif
