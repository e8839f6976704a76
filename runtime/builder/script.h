/* SPDX-License-Identifier: Apache-2.0 */
/*
 * script - the state and helpers with which build_script() rewrites the user's
 * Dockerfile into the one that buildah runs (the "script").
 *
 * Errors of these functions do not name the Dockerfile's line: generate_dockerfile.c adds it.
 *
 * A "step" is one instruction of that Dockerfile. A "salt" is a digest that is written before a
 * step, so that buildah's cache misses when something changes that buildah itself would overlook.
 */
#ifndef WHERRY_RUNTIME_BUILDER_SCRIPT_H
#define WHERRY_RUNTIME_BUILDER_SCRIPT_H

#include "runtime/builder/build_internal.h"

/* The working directory is stored with the variables, under this name, which no variable can have.
 */
#define SCRIPT_WORKDIR "."

/* What a stage passes on to the stages that start from it. */
struct script_stage {
    struct build_scope scope; /* all variables */
    struct build_scope args;  /* the variables that ARG declared */
    struct build_scope ports, volumes;
    char *shell;    /* the SHELL as a JSON array; NULL for the default */
    bool has_user;  /* the stage or its base image sets USER */
    bool has_layer; /* the stage has at least one file system layer */
};

struct script {
    struct build *build;
    struct buf text;
    struct buf generation; /* the time of the last build with --no-cache, which is used as a salt */
    size_t index;          /* the index of the current stage in the user's Dockerfile */
    size_t written;        /* the number of stages written so far */
    size_t offset;         /* where the current stage begins in @text */
    /* The number of salts in this stage. Each salt gets a number, because buildah ignores their
     * order. */
    size_t salts;
    size_t values; /* the number of ARG steps that script_simplify() has added to this stage */
    size_t files;  /* the number of files prepared for COPY and ADD so far, which is limited */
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

/* Return the image or additional context that @name refers to. Returns NULL if @name is a stage or
 * "scratch". */
const struct build_base *script_base(const struct script *s, const char *name);

/* Append to @out the name by which buildah knows the stage, image or context @name. */
void script_put_name(const struct script *s, const char *name, struct buf *out);

/* Append @text in double quotes, so that buildah expands nothing in it. */
void script_put_quoted(const char *text, struct buf *out);

/* Append @text to @out, and replace each form of ${...} that buildah does not know with a plain
 * variable. This may add ARG steps that define those variables. */
void script_simplify(struct script *s, const char *text, struct buf *out);

/* Return @path as an absolute path, resolved against the working directory. The caller frees it. */
char *script_absolute(const struct script *s, const char *path);

/* --- generate_settings.c --- */

/* Start the current stage with the settings of the stage or image @base, after its FROM. */
void script_inherit(struct script *s, const char *base);

/* Append "NAME=VALUE" for each name that @step, an ARG, declares, with the values of @scope. */
void script_put_args(const struct instruction *step, const struct build_scope *scope,
                     struct buf *out);

/* Record the effect of @step on the variables and settings of the current stage. */
int script_note(struct script *s, const struct instruction *step, struct err *err);

/* Append the arguments of @step, a CMD or an ENTRYPOINT. */
void script_put_command(const struct script *s, const struct instruction *step, struct buf *out);

/* Add the ports, volumes and labels of the image, at the end of the last stage. */
void script_add_settings(struct script *s);

/* --- generate_run.c --- */

/* Append to @salt what the files at @source depend on. @from names their stage, image or context;
 * if it is NULL, they are in the main context. */
void script_salt_source(const struct script *s, const char *source, const char *from,
                        struct buf *salt);

/* Append the options and the command of @step, a RUN, to @out, and to @salt what it depends on. */
int script_put_run(struct script *s, const struct instruction *step, struct buf *out,
                   struct buf *salt, struct err *err);

/* --- generate_copy.c --- */

/* Append the keyword, options and arguments of @step, a COPY or an ADD, to @out. Nothing is
 * appended if its wildcards match no file. */
int script_put_copy(struct script *s, const struct instruction *step, struct buf *out,
                    struct err *err);

#endif
