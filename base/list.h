/* SPDX-License-Identifier: Apache-2.0 */
/*
 * list - append to an array on the heap that has a length and no spare capacity.
 *
 *     LIST_ADD(spec->environment) = str_copy("A=1");      // the length is spec->environment_n
 *     struct rule *rule = &ARRAY_ADD(rules->items, rules->n);
 *
 * The array may move. Arguments are evaluated more than once, and the value that is assigned must
 * not read the array or its length.
 */
#ifndef WHERRY_BASE_LIST_H
#define WHERRY_BASE_LIST_H

#include "base/mem.h"

/* Add an element to @items, whose length is @n. Evaluates to the new element, which the caller must
 * set. */
#define ARRAY_ADD(items, n)                                                                        \
    (*((items) = mem_resize(items, (n) + 1, sizeof(typeof(*(items)))), &(items)[(n)++]))

/* Like ARRAY_ADD(), for an array whose length is in a variable or field named like the array plus
 * "_n". */
#define LIST_ADD(list) ARRAY_ADD(list, list##_n)

#endif
