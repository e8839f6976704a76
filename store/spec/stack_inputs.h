/* SPDX-License-Identifier: Apache-2.0 */
/* stack_inputs - record the directory, variables and env files that a stack was deployed with, so
 * that its next deploy can be checked against them. */
#ifndef WHERRY_STORE_SPEC_STACK_INPUTS_H
#define WHERRY_STORE_SPEC_STACK_INPUTS_H

#include "base/record/record.h"

enum {
    STACK_INPUTS_LEVEL = 11,
    STACK_INPUTS_MAX = 1000,
    STACK_INPUT_BYTES_MAX = 400, /* of a name, or of the directory */
};

struct stack_inputs {
    bool is_known;
    /* The directory that the stack is named after, as "HOST INODE BIRTH", which outlasts a rename.
     * A deploy without one keeps the stack's. */
    char *directory;
    /* The variables that had a value, and the env files that existed, whose names have a slash. */
    char **names;
    size_t names_n;
} RECORD(stack_inputs);

#endif
