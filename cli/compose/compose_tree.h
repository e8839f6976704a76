/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_tree - read a Compose document that was built in memory, as cli/kube does.
 *
 * The source of each node is a struct compose_file whose name is set, so that messages point to
 * what the node was made from.
 */
#ifndef WHERRY_CLI_COMPOSE_COMPOSE_TREE_H
#define WHERRY_CLI_COMPOSE_COMPOSE_TREE_H

#include "base/buf.h"
#include "cli/compose/compose.h"

struct yaml;

enum {
    COMPOSE_MEMORY_MIN = 6 << 20, /* bytes; a lower memory limit is refused */
};

/* The file of a config or secret, which is not on disk. */
struct compose_tree_file {
    char *path; /* as the document has it */
    struct buf data;
    bool secret;
};

struct compose_tree {
    const struct yaml *root; /* without include:, extends: and relative paths but those of @files */
    const char *path;        /* absolute: where it would be as a file */
    const struct compose_tree_file *files;
    size_t files_n;
};

/* As compose_parse() for @tree. Of @options only the file's name and the services count: no
 * variable is set, and nothing is recorded. */
int compose_read_tree(const struct compose_options *options, const struct compose_tree *tree,
                      struct compose_project *ret, struct compose_errors *errs);

/* Add an @error or a warning about @subject, which may be NULL, at the place of @at. */
void compose_tree_report(struct compose_errors *errs, bool error, const struct yaml *at,
                         const char *subject, const char *fmt, va_list args)
    __attribute__((format(printf, 5, 0)));

/* @text as a stack's name: in lower case, and without other bytes. The caller frees it. */
char *compose_plain_name(const char *text);

/* Free a list of @n files. */
void compose_tree_files_free(struct compose_tree_file *files, size_t n);

#endif
