/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_tree - read a Compose document that was built in memory, as cli/kube does.
 *
 * The `source` field of each YAML node must point to a struct compose_file whose name is set, so
 * that messages can name the original file that the node was made from.
 */
#ifndef WHERRY_CLI_COMPOSE_COMPOSE_TREE_H
#define WHERRY_CLI_COMPOSE_COMPOSE_TREE_H

#include "base/buf.h"
#include "cli/compose/compose.h"

struct yaml;

enum {
    COMPOSE_MEMORY_MIN = 6 << 20, /* bytes; a lower memory limit is refused */
};

/* The file of a config or secret, held in memory instead of on disk. */
struct compose_tree_file {
    char *path; /* as written in the document */
    struct buf data;
    bool secret;
};

struct compose_tree {
    /* The document. It must not use include: or extends:, and its only relative paths must be the
     * paths of @files. */
    const struct yaml *root;
    const char *path; /* the absolute path that the document would have as a file */
    const struct compose_tree_file *files;
    size_t files_n;
    /* Append @message, which is about the node @at of @root or has a NULL @at, to @out in the terms
     * of the file that the user wrote. */
    void (*reword)(const struct yaml *at, const char *message, struct buf *out);
};

/* Read @tree into the project @ret, as compose_parse() reads a file. Only the file name and the
 * selected services of @options are used: no variables are defined, and no inputs are recorded. */
int compose_tree_read(const struct compose_options *options, const struct compose_tree *tree,
                      struct compose_project *ret, struct compose_errors *errs);

/* Add a message to @errs: an error if @error is set, otherwise a warning. The message starts with
 * the file position of @at, and then @subject unless that is NULL. */
void compose_tree_report(struct compose_errors *errs, bool error, const struct yaml *at,
                         const char *subject, const char *fmt, va_list args)
    __attribute__((format(printf, 5, 0)));

/* Turn @text into a stack name: convert it to lower case, and drop the characters that a stack name
 * cannot have. The caller frees the result. */
char *compose_tree_plain_name(const char *text);

/* Free a list of @n files. */
void compose_tree_files_free(struct compose_tree_file *files, size_t n);

#endif
