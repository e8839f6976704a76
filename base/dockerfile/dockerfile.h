/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dockerfile - parse the instructions and stages of a Dockerfile (Dockerfile reference,
 * syntax 1.4).
 *
 * buildah runs the instructions. We read them to learn which images a build needs, and on which
 * line each step is.
 *
 *     dockerfile_parse(name, text, &file, err);
 *     dockerfile_resolve(&file, recipe, "linux/amd64", err);
 *
 * Pure; any thread.
 */
#ifndef WHERRY_BASE_DOCKERFILE_DOCKERFILE_H
#define WHERRY_BASE_DOCKERFILE_DOCKERFILE_H

#include "base/dockerfile/recipe.h"

enum {
    DOCKERFILE_BYTES_MAX = 512 << 10,
    DOCKERFILE_STEPS_MAX = 2000,
    DOCKERFILE_STAGES_MAX = 128,
    DOCKERFILE_PARTS_MAX = 64,        /* flags, or here-documents, of one instruction */
    DOCKERFILE_VARIABLES_MAX = 1000,  /* variables per stage */
    DOCKERFILE_VALUE_MAX = 256 << 10, /* bytes that variables may add to a text */
};

struct heredoc {
    char *name;
    char *text;
    bool quoted; /* <<'EOF': variables stay as they are */
    bool strip;  /* <<-EOF: leading tabs are not part of the text */
} RECORD(heredoc);

struct instruction {
    int64_t line;
    char *keyword; /* in upper case */
    char **flags;  /* "--from=build" */
    size_t flags_n;
    char *rest; /* the text after the keyword and flags, with continuation lines joined */
    struct heredoc *heredocs;
    size_t heredocs_n;
} RECORD(instruction);

struct build_stage {
    char *name; /* in lower case; NULL if the stage has no name */
    char *base; /* the image or stage that its FROM names */
    char *platform;
    int64_t first; /* the index of its FROM in dockerfile.steps */
    int64_t end;   /* the index after its last step */
    bool needed;   /* the build's target needs this stage */
} RECORD(build_stage);

/* An image or an additional build context that the Dockerfile refers to. */
struct build_input {
    char *name;
    int64_t line;
} RECORD(build_input);

/* Variables, sorted by name. */
struct build_scope {
    struct pair *pairs;
    size_t pairs_n;
} RECORD(build_scope);

struct build_arguments {
    char **words;
    size_t words_n;
} RECORD(build_arguments);

struct dockerfile {
    char *name;
    bool backtick; /* the escape character is a backtick instead of a backslash */
    struct instruction *steps;
    size_t steps_n;
    /* The rest is filled in by dockerfile_resolve(). */
    struct build_scope globals; /* the ARGs before the first FROM, and the platform variables */
    struct build_stage *stages;
    size_t stages_n;
    struct build_input *inputs; /* what the needed stages refer to, without duplicates */
    size_t inputs_n;
} RECORD(dockerfile);

/* Split @text into instructions. Fails with ERR_INVALID and a message that begins with "NAME:LINE".
 */
int dockerfile_parse(const char *name, const char *text, struct dockerfile *ret, struct err *err);

/* Set @err to ERR_INVALID with "NAME:LINE: " before the message, and return that code. */
int dockerfile_error(const struct dockerfile *file, int64_t line, struct err *err, const char *fmt,
                     ...) __attribute__((format(printf, 4, 5)));

/* --- dockerfile_stages.c --- */

/* Find the stages and inputs that the target of @recipe needs, with its arguments, on @platform.
 * The ONBUILD steps of a stage are inserted into the stages that start from it. */
int dockerfile_resolve(struct dockerfile *file, const struct recipe *recipe, const char *platform,
                       struct err *err);

/* Insert the NULL-terminated ONBUILD steps @triggers of the image @base into the stages of the
 * resolved @file that start from it. This may mark more stages as needed, and add to file->inputs.
 */
int dockerfile_add_triggers(struct dockerfile *file, const char *base, const char *const *triggers,
                            struct err *err);

/* Return the index of the stage whose name or number is @name, or -1. Only the stages with an index
 * below @before are searched. */
int dockerfile_stage(const struct dockerfile *file, const char *name, size_t before);

/* Return the value of the option @key in a @flag such as "--mount=type=bind,from=x", or NULL. The
 * caller frees it. */
char *dockerfile_mount_option(const char *flag, const char *key);

/* --- dockerfile_words.c --- */

/* Return the next word of *@text, including its quotes, and advance *@text past it. Returns NULL at
 * the end. The caller frees the word. */
char *dockerfile_word(const char **text);

/* Return a copy of @text with the variables of @scope expanded. The supported forms are $NAME,
 * ${NAME}, ${NAME:-word}, ${NAME:+word}, ${NAME:?message} (also without the colon), ${NAME#glob},
 * ${NAME%glob} and ${NAME/glob/word}. If @unquote is set, quotes work as in a shell, otherwise as
 * in a here-document. The caller frees the result. */
char *dockerfile_expand(const char *text, const struct build_scope *scope, bool unquote);

/* Fail with ERR_INVALID if dockerfile_expand() would not give the right result: ${NAME:?} fails, a
 * substitution is invalid, or a limit is reached. */
int dockerfile_check_variables(const char *text, const struct build_scope *scope, bool unquote,
                               struct err *err);

/* Append @text to @out, replacing its advanced substitutions. A ${…} is advanced if it is or
 * contains any form other than ${NAME}, ${NAME:-word} and ${NAME:+word}. For each of these,
 * @on_value is called with the expanded value, and appends the replacement. */
void dockerfile_simplify(const char *text, const struct build_scope *scope,
                         void (*on_value)(void *arg, const char *value, struct buf *out), void *arg,
                         struct buf *out);

/* Add the variables of @step, an ARG, an ENV or a LABEL, to @scope. Fails like
 * dockerfile_check_variables(); some variables may have been added by then. */
int dockerfile_declare(const struct dockerfile *file, const struct recipe *recipe,
                       const struct instruction *step, struct build_scope *scope, struct err *err);

/* --- instruction_arguments.c --- */

/* Parse @text as the exec form, a JSON array of strings. Returns NULL if @text is in shell form.
 * The caller owns the array. */
struct json_t *dockerfile_exec_form(const char *text);

/* Split @text, a JSON array or a list of words, into arguments, and expand their variables. The
 * caller frees the list with record_release(). */
struct build_arguments dockerfile_arguments(const char *text, const struct build_scope *scope);

/* Add the ports of @step, an EXPOSE, to the keys of @set, in the form "80/tcp". */
int dockerfile_add_ports(const struct instruction *step, const struct build_scope *scope,
                         struct build_scope *set, struct err *err);

/* Add the paths of @step, a VOLUME, to the keys of @set. */
int dockerfile_add_volumes(const struct instruction *step, const struct build_scope *scope,
                           struct build_scope *set, struct err *err);

#endif
