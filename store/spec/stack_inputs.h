/* SPDX-License-Identifier: Apache-2.0 */
/* stack_inputs - record the directory, variables and env files that a stack was deployed with, so
 * that its next deploy can be checked against them. */
#ifndef WHERRY_STORE_SPEC_STACK_INPUTS_H
#define WHERRY_STORE_SPEC_STACK_INPUTS_H

#include "base/record/record.h"

enum {
    STACK_INPUTS_LEVEL = 11,     /* the cluster feature level that this record requires */
    STACK_INPUTS_MAX = 1000,     /* entries in stack_inputs.names */
    STACK_INPUT_BYTES_MAX = 400, /* bytes of one name, or of the directory */
};

struct stack_inputs {
    bool is_known; /* the client sent its inputs; if false, the stack keeps its recorded inputs */
    /* Identifies the directory that the stack is named after, as "HOST INODE BIRTH_TIME", which
     * stays the same if the directory is renamed. If a deploy sends no directory, the stack keeps
     * the recorded one. */
    char *directory;
    /* The names of the variables that had a value, and of the env files that existed. Only the
     * names of files contain a slash. */
    char **names;
    size_t names_n;
} RECORD(stack_inputs);

#endif
