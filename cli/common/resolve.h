/* SPDX-License-Identifier: Apache-2.0 */
/*
 * resolve - which stack, service or task a word on the command line means.
 *
 * A word with a dot is a full name, except that "web.2" is a task of the service web. A stack's
 * name means the stack in every command that takes stacks. Any other word is the short name of a
 * service: of the only one that has it, or else of the one in the Compose file here.
 *
 * These functions block, and run on the command's thread.
 */
#ifndef WHERRY_CLI_COMMON_RESOLVE_H
#define WHERRY_CLI_COMMON_RESOLVE_H

#include <stddef.h>

struct cli;
struct err;

/* What a command takes. It matters when a stack and a service of another stack have one name. */
enum resolve_use {
    RESOLVE_STACK_OR_SERVICE,  /* the word means the stack */
    RESOLVE_SERVICE_TO_READ,   /* it means the service, and a warning says so */
    RESOLVE_SERVICE_TO_CHANGE, /* likewise beside the service's Compose file; elsewhere refused */
};

/* Set *@ret_name to the full name for @word, which the caller frees. Returns ERR_INVALID if the
 * word is ambiguous, and ERR_NOTFOUND if it means nothing. A full name is not checked. */
int resolve_name(struct cli *cli, const char *word, enum resolve_use use, char **ret_name,
                 struct err *err);

/* Set *@ret_name to the stack or service that the first of the @n @words means, and *@ret_used
 * to 1. If there is none, or it is a number that names nothing, the stack is that of the Compose
 * project in the working directory, and *@ret_used is 0. The caller frees the name. */
int resolve_subject(struct cli *cli, int n, char *const *words, char **ret_name, int *ret_used,
                    struct err *err);

/* Do what resolve_name() does for a short name such as "web" or "web.2", but choose only among the
 * @n @services. Those are full names, and may repeat. */
int resolve_among(struct cli *cli, const char *word, enum resolve_use use,
                  const char *const *services, size_t n, char **ret_name, struct err *err);

/* Return true if the node says that a stack is called @name. */
bool resolve_is_stack(struct cli *cli, const char *name);

#endif
