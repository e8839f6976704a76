/* SPDX-License-Identifier: Apache-2.0 */
/*
 * build_internal - the state of a running build, shared by the files of runtime/builder.
 */
#ifndef WHERRY_RUNTIME_BUILDER_BUILD_INTERNAL_H
#define WHERRY_RUNTIME_BUILDER_BUILD_INTERNAL_H

#include "base/buf.h"
#include "base/dockerfile/dockerfile.h"
#include "runtime/builder/builder.h"
#include "runtime/builder/sandbox.h"
#include "runtime/image/image.h"

/* The additional context with the files that we prepare, and an empty directory in it. */
#define BUILD_FILES "wherry-files"
#define BUILD_EMPTY "empty"

/* In the sandbox: the OCI runtime for steps that wherry-image adjusts. */
#define BUILD_RUNTIME "/etc/step-runtime"

/* With cache_from, these labels enclose the last stage; see build_inputs.c. */
#define BUILD_MARK_BEGIN "wherry.cache=begin"
#define BUILD_MARK_END   "wherry.cache=inline"

struct build_words {
    char **items; /* NULL-terminated */
    size_t n;
};

/* The image or additional context that one of the Dockerfile's inputs refers to. */
struct build_base {
    char id[DIGEST_TEXT]; /* what buildah calls it */
    struct image image;   /* zeroed for a folder */
    const char *folder;   /* the digest of an additional context, or NULL */
    char *shell;          /* the image's SHELL as JSON, or NULL */
};

/* A step as buildah counts them. */
struct build_step {
    size_t stage;                    /* from 1 */
    const struct instruction *shown; /* NULL: we added it */
};

/* A file of ADD --checksum. */
struct build_download {
    const struct instruction *step;
    char directory[24]; /* in BUILD_FILES; DIRECTORY.Dockerfile downloads the file */
    char digest[DIGEST_TEXT];
};

struct build {
    struct runtime *rt;
    const struct build_order *order;
    const struct build_host *host;
    struct build_limits limits;
    struct dockerfile file;
    char *platform;
    char *root, *cache, *layers, *run, *secrets, *netns, *group; /* see build_init() */
    char *unpacked; /* the order's archive, until the sandbox is there */
    char archive_digest[DIGEST_TEXT];
    struct build_sandbox box;
    bool new_cache;
    struct build_base *bases;   /* one for each of file.inputs */
    struct build_words imports; /* ids of the images in /work/images, for buildah to take */
    struct build_step *steps;
    size_t steps_n;
    struct build_download *downloads;
    size_t downloads_n;
    bool adjusts_steps;  /* a step needs BUILD_RUNTIME */
    bool last_step_seen; /* buildah has read the whole script */
    const struct instruction *current;
    char complaint[512]; /* buildah's last */
    int64_t deadline_ms;
    int64_t told_ms;    /* when the progress of a transfer was last shown */
    int64_t room_alarm; /* with less free space than this, the build's files are measured */
    int agent_fds[2];   /* listening, and connected; -1: none */
    struct buf agent_input;
    struct sandbox_dns *dns; /* NULL while the build has no network */
};

/* --- buildah_run.c --- */

/* Append a word to @words. Free its items with image_strings_free(). */
void build_word(struct build_words *words, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Make the control group with the build's limits, and start its clock. */
int build_limit(struct build *b, struct err *err);

/* Run buildah with the NULL-terminated @arguments in the sandbox, within the limits. With @cleanup
 * it runs even after a cancel or a timeout. ERR_FAILED: it ended by itself, or for lack of memory.
 */
int build_command(struct build *b, char *const *arguments, bool cleanup, struct err *err);

/* --- build_output.c --- */

/* Show a line. */
void build_say(struct build *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* An image_progress_cb for the build @arg. */
bool build_on_progress(void *arg, const char *text);

/* Show a @line of buildah's, which may be changed, in the terms of the user's Dockerfile. */
void build_hear(struct build *b, char *line);

/* Put the place of the current step, if any, before the message of @err. Returns its code. */
int build_blame(const struct build *b, struct err *err);

/* --- build_inputs.c --- */

/* Put contexts and images below /work, and fill in b->bases and b->imports. */
int build_gather(struct build *b, struct err *err);

/* Have buildah take b->imports into the cache. */
int build_import(struct build *b, struct err *err);

/* --- build_archive.c --- */

/* Open the regular file @path for reading, as if the directory @top were the root. -1 on failure.
 */
int build_open_file(int top, const char *path);

/* Unpack the order's archive to b->unpacked, delete it, and append its Dockerfile to @dockerfile.
 */
int build_unpack(struct build *b, struct buf *dockerfile, struct err *err);

/* Make b->unpacked the sandbox's context. */
int build_place_unpacked(const struct build *b, struct err *err);

/* --- generate_dockerfile.c --- */

/* Write /work/Dockerfile, and fill in b->steps. */
int build_script(struct build *b, struct err *err);

/* --- build_downloads.c --- */

/* Download and check b->downloads. */
int build_download(struct build *b, struct err *err);

/* --- build_secrets.c --- */

/* Fill /secrets, and append the options that tell buildah. */
int build_secrets(struct build *b, struct build_words *options, struct err *err);

/* Serve what waits at b->agent_fds. */
void build_serve_agent(struct build *b);

/* --- build_cache.c --- */

/* Wait for other builds, then set the paths of @b for @stack. */
void build_init(struct build *b, struct runtime *rt, const char *stack);

/* Remove all of the build but its cache, free what @b owns, and let the next one begin. */
void build_release(struct build *b);

/* Make the cache ready. Unless build_cache_close() follows with @sound, it is never used again. */
int build_cache_open(struct build *b, struct err *err);
void build_cache_close(struct build *b, bool sound);

/* Append the time of the image's last build without the cache, which may be this one, if any. */
int build_generation(const struct build *b, struct buf *out, struct err *err);

/* Bytes that @path and all below it take on the disk. */
int64_t build_measure(const char *path);

/* Note @result for builder_last(), durably. */
int build_remember(const struct build *b, const struct build_result *result, struct err *err);

#endif
