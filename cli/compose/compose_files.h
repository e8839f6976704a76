/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_files - several Compose files as one tree: those that are named together, include and
 * extends.
 *
 * Each file is parsed on its own, and its nodes know it (struct yaml, source): so messages name it,
 * relative paths start at its folder and variables have its defaults. What several files make
 * together is a tree of nodes of all of them, which the reading functions see as one file. Files
 * are read once, COMPOSE_FILES_MAX of them at most.
 */
#ifndef WHERRY_CLI_COMPOSE_COMPOSE_FILES_H
#define WHERRY_CLI_COMPOSE_COMPOSE_FILES_H

#include "cli/compose/compose_reader.h"

enum {
    COMPOSE_FILES_MAX = 256,         /* beside the first, all in all */
    COMPOSE_CHAIN_MAX = 32,          /* files that include, or services that extend, each other */
    COMPOSE_MERGE_WORK_MAX = 1 << 22 /* comparisons and copies that extends may ask for */
};

/* A file beside the first one. */
struct compose_file {
    char *name;                       /* as messages call it */
    char *path;                       /* without links, to know it again */
    char *directory;                  /* relative paths in it start there */
    const struct compose_file *outer; /* whose variables come before its own; NULL: the first */
    struct compose_env defaults;      /* of variables, where those before have none */
    bool included;                    /* else it is there for extends, or */
    bool named;                       /* with the first, whose folder and variables it has */
    const struct compose_file *by;    /* what includes it; NULL: the first */
    struct yaml_document document;
};

/* The file that @at names as @path, read and parsed; NULL after reporting. Its paths start at
 * @directory, NULL: its own folder. One that was opened so before is the same. */
struct compose_file *compose_file_open(struct reader *r, const struct yaml *at, const char *path,
                                       const char *directory, bool included);

/* Read the file that the user named @name; what is wrong is reported without a place. Returns 0 or
 * a code. */
int compose_read_named(struct compose_errors *errs, const char *name, struct buf *text);

/* The root of the first file, *@root, with each of r->options->over merged over it; reports what is
 * wrong. */
void compose_merge_named(struct reader *r, struct yaml **root);

/* @path as whoever wrote it at @at means it: relative to the folder of its file. The caller frees.
 */
char *compose_path(struct reader *r, const struct yaml *at, const char *path);

/* Merge the later documents of a file over its first. */
void compose_merge_documents(struct reader *r, struct yaml_document *document);

/* Have @root, the first file's, contain all that it includes and extends. Reports what is wrong. */
void compose_gather(struct reader *r, struct yaml *root);

/* False, once reported, when merging becomes too much @work: comparisons, or what is copied. */
bool compose_may_merge(struct reader *r, const struct yaml *at, size_t work);

/* compose_env_parse() for @text, the content of the env file @path that is named at @place. Warns
 * of values with variables that are not set. */
int compose_parse_env_file(struct compose_place *place, const char *path, const char *text,
                           struct compose_env *env, int *ret_line, struct err *err);

/* Add the lines of env file @path, as named at @at, to @env. A file that is not there is an error
 * only if it is @required. Returns 0 or the code of what was reported. */
int compose_read_defaults(struct reader *r, const struct yaml *at, const char *path, bool required,
                          struct compose_env *env);

/* Merge into each of @root's services what it extends (Compose specification, "extends"). */
void compose_extend(struct reader *r, struct yaml *root);

/* The service that @over makes of @base (Compose specification, "merge"); r->path is its own.
 * Either may be shared by the result. */
struct yaml *compose_merge_service(struct reader *r, struct yaml *base, struct yaml *over);

/* The root that two files make together, service by service. */
struct yaml *compose_merge_roots(struct reader *r, struct yaml *base, struct yaml *over);

/* Take the keys away that are tagged "!reset", when all files are merged. */
void compose_drop_reset(struct reader *r, struct yaml_document *first);

/* Free the files of @r. */
void compose_files_release(struct reader *r);

#endif
