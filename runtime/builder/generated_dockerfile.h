/* SPDX-License-Identifier: Apache-2.0 */
/*
 * generated_dockerfile - the Dockerfile that buildah gets, while build_script() writes it.
 *
 * Errors of these functions do not name the Dockerfile's line: generate_dockerfile.c adds it.
 *
 * A "step" is one instruction of that Dockerfile. A "salt" is a digest that is written before a
 * step, so that buildah's cache misses when something changes that buildah itself would overlook.
 */
#ifndef WHERRY_RUNTIME_BUILDER_GENERATED_DOCKERFILE_H
#define WHERRY_RUNTIME_BUILDER_GENERATED_DOCKERFILE_H

#include "runtime/builder/build_internal.h"

/* The working directory is kept among the variables, under a name that none can have. */
#define SCRIPT_WORKDIR "."

/* What a stage passes on to the stages that start from it. */
struct script_stage {
    struct build_scope scope; /* all variables */
    struct build_scope args;  /* those that ARG declared */
    struct build_scope ports, volumes;
    char *shell; /* a JSON array; NULL: the default */
    bool has_user;
    bool has_layer;
};

struct script {
    struct build *build;
    struct buf text;
    struct buf generation;
    size_t index;   /* of the current stage in the Dockerfile */
    size_t written; /* stages */
    size_t offset;  /* of the current stage in @text */
    size_t salts;   /* of this stage: buildah sees them as a set, so they are numbered */
    size_t values;  /* of this stage: see script_simplify() */
    size_t files;   /* staged so far, for the limit */
    struct script_stage *stages;
    struct script_stage *stage; /* the current one */
};

/* --- generate_dockerfile.c --- */

/* Append a step. @shown is the user's instruction that it stands for, or NULL. */
void script_add(struct script *s, const struct instruction *shown, const char *keyword,
                const char *text);

/* Append a step that copies nothing, but makes buildah commit a layer. */
void script_add_layer(struct script *s, const struct instruction *shown);

/* Insert a stage @name before the current one. It starts empty, and runs @command for @shown. */
void script_add_stage(struct script *s, const struct instruction *shown, const char *name,
                      const char *command);

/* The image or context that the input @name refers to. NULL for a stage, and for scratch. */
const struct build_base *script_base(const struct script *s, const char *name);

/* Append what buildah calls the stage, image or context @name. */
void script_put_name(const struct script *s, const char *name, struct buf *out);

/* Append @text in double quotes, so that buildah expands nothing in it. */
void script_put_quoted(const char *text, struct buf *out);

/* Append @text with only the variable forms that buildah knows. May add ARG steps. */
void script_simplify(struct script *s, const char *text, struct buf *out);

/* @path below the working directory, unless it is absolute. The caller frees it. */
char *script_absolute(const struct script *s, const char *path);

/* --- generate_settings.c --- */

/* Start the current stage with the settings of the stage or image @base, after its FROM. */
void script_inherit(struct script *s, const char *base);

/* Append "NAME=VALUE" for each name that @step, an ARG, declares, with the values of @scope. */
void script_put_args(const struct instruction *step, const struct build_scope *scope,
                     struct buf *out);

/* Note the effect of @step on the current stage. */
int script_note(struct script *s, const struct instruction *step, struct err *err);

/* Append the arguments of @step, a CMD or an ENTRYPOINT. */
void script_put_command(const struct script *s, const struct instruction *step, struct buf *out);

/* Add the ports, volumes and labels of the image, at the end of the last stage. */
void script_add_settings(struct script *s);

/* --- generate_run.c --- */

/* Append to @salt what the files at @source depend on. @from names their stage, image or context;
 * NULL: the main context. */
void script_salt_source(const struct script *s, const char *source, const char *from,
                        struct buf *salt);

/* Append the options and the command of @step, a RUN, to @out, and to @salt what it depends on. */
int script_put_run(struct script *s, const struct instruction *step, struct buf *out,
                   struct buf *salt, struct err *err);

/* --- generate_copy.c --- */

/* Append the keyword, options and arguments of @step, a COPY or an ADD, to @out: nothing if its
 * wildcards match no file. */
int script_put_copy(struct script *s, const struct instruction *step, struct buf *out,
                    struct err *err);

#endif
