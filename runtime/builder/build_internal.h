/* SPDX-License-Identifier: Apache-2.0 */
/*
 * build_internal - the state of a running build, shared by the files of runtime/builder.
 *
 * Images are built by buildah, in a sandbox (build_sandbox.h). Paths such as /work and /secrets are
 * inside the sandbox. A "step" is one instruction of the Dockerfile. The "order" is the request for
 * the build, and the "host" is the code that runs it (builder.h). An "input" is an image or an
 * additional context that the Dockerfile refers to. buildah does not get the user's Dockerfile, but
 * a "generated" one (script.h).
 */
#ifndef WHERRY_RUNTIME_BUILDER_BUILD_INTERNAL_H
#define WHERRY_RUNTIME_BUILDER_BUILD_INTERNAL_H

#include "base/buf.h"
#include "base/dockerfile/dockerfile.h"
#include "runtime/builder/build_sandbox.h"
#include "runtime/builder/builder.h"
#include "runtime/image/image.h"

/* The name of the additional build context with the files that Wherry prepares, and the name of an
 * empty directory in that context. */
#define BUILD_FILES "wherry-files"
#define BUILD_EMPTY "empty"

/* The path in the sandbox of a wrapper around the OCI runtime. It runs the helper wherry-image
 * before and after a RUN step, to provide the features that buildah lacks. */
#define BUILD_RUNTIME "/etc/step-runtime"

/* With cache_from, these image labels are set before and after the last stage, so that a later
 * build can use the image as its cache; see build_inputs.c. */
#define BUILD_MARK_BEGIN "wherry.cache=begin"
#define BUILD_MARK_END   "wherry.cache=inline"

/* A growing list of strings, such as the arguments of a command. */
struct build_words {
    char **items; /* NULL-terminated */
    size_t n;
};

/* The image or additional context that one of the Dockerfile's inputs refers to. */
struct build_base {
    char id[DIGEST_TEXT]; /* the name by which buildah knows it */
    struct image image;   /* zeroed for an additional context */
    const char *folder;   /* the digest of an additional context, or NULL */
    char *shell;          /* the image's SHELL as JSON, or NULL */
};

/* One step of the generated Dockerfile that buildah runs. */
struct build_step {
    size_t stage;                    /* counted from 1 */
    const struct instruction *shown; /* the user's instruction; NULL if Wherry added the step */
};

/* A file that an ADD --checksum downloads. */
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
    size_t lane;
    /* Paths on this machine, from build_init(): the sandbox's root, the stack's build cache,
     * buildah's layers in that cache, the build's run directory, its secrets, its network namespace
     * and its cgroup. */
    char *root, *cache, *layers, *run, *secrets, *netns, *group;
    char *unpacked; /* the directory of the unpacked context archive, until the sandbox exists */
    char archive_digest[DIGEST_TEXT];
    struct build_sandbox box;
    bool new_cache;             /* the stack had no build cache before this build */
    struct build_base *bases;   /* one for each of file.inputs */
    struct build_words imports; /* the IDs of the images in /work/images that buildah must import */
    struct build_step *steps;
    size_t steps_n;
    struct build_download *downloads;
    size_t downloads_n;
    bool adjusts_steps;  /* a step needs BUILD_RUNTIME */
    bool last_step_seen; /* buildah has reached the last step of the generated Dockerfile */
    const struct instruction *current; /* the instruction that is running, or NULL */
    char complaint[512];               /* buildah's last error message */
    int64_t deadline_ms;
    int64_t told_ms;    /* when the progress of a transfer was last shown */
    int64_t room_alarm; /* when the free space falls below this, the build's files are measured */
    int agent_fds[2];   /* the listening and the connected socket for the SSH agent, or -1 */
    struct buf agent_input;
    struct sandbox_dns *dns; /* NULL while the build has no network */
};

/* --- buildah_run.c --- */

/* Append a word to @words. Free its items with image_strings_free(). */
void build_word(struct build_words *words, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Create the cgroup with the build's limits, and set the build's deadline. */
int build_limit(struct build *b, struct err *err);

/* Run buildah with the NULL-terminated @arguments in the sandbox, within the limits. If @cleanup is
 * set, buildah runs even after the build was canceled or has timed out. Returns ERR_FAILED if
 * buildah itself failed or ran out of memory.
 */
int build_command(struct build *b, char *const *arguments, bool cleanup, struct err *err);

/* --- build_output.c --- */

/* Send a line of the build's output to the user. */
void build_say(struct build *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Show the progress @text of a transfer in the output of the build @arg, at a limited rate. Returns
 * false if the build was canceled. This is an image_progress_cb. */
bool build_on_progress(void *arg, const char *text);

/* Translate a @line of buildah's output so that it refers to the user's Dockerfile, and show it.
 * This may modify @line. */
void build_hear(struct build *b, char *line);

/* Prefix the message of @err with the file, line and text of the current step, if there is one.
 * Returns err->code. */
int build_blame(const struct build *b, struct err *err);

/* --- build_inputs.c --- */

/* Put contexts and images below /work, and fill in b->bases and b->imports. */
int build_gather(struct build *b, struct err *err);

/* Have buildah import the images of b->imports into the build cache. */
int build_import(struct build *b, struct err *err);

/* --- build_archive.c --- */

/* Open the regular file @path for reading, as if the directory @top were the root. Returns the
 * descriptor, or -1 on failure.
 */
int build_open_file(int top, const char *path);

/* Unpack the order's archive to b->unpacked, delete it, and append its Dockerfile to @dockerfile.
 */
int build_unpack(struct build *b, struct buf *dockerfile, struct err *err);

/* Move the directory b->unpacked into the sandbox, as the build context. */
int build_place_unpacked(const struct build *b, struct err *err);

/* --- generate_dockerfile.c --- */

/* Write /work/Dockerfile, and fill in b->steps. */
int build_script(struct build *b, struct err *err);

/* --- build_downloads.c --- */

/* Download the files of b->downloads, and verify their checksums. */
int build_download(struct build *b, struct err *err);

/* --- build_secrets.c --- */

/* Write the build's secrets and SSH keys to /secrets, and append buildah's options for them to
 * @options. */
int build_secrets(struct build *b, struct build_words *options, struct err *err);

/* Accept a connection on b->agent_fds, or relay a waiting request to the user's SSH agent. */
void build_serve_agent(struct build *b);

/* --- build_cache.c --- */

/* Wait until a lane is free and no other build of @stack runs, then set the paths of @b. */
void build_init(struct build *b, struct runtime *rt, const char *stack);

/* Remove the build's files except its cache, free what @b owns, and let the next build begin. */
void build_release(struct build *b);

/* Open the stack's build cache, and create it if necessary. The cache is discarded after the build,
 * unless build_cache_close() is called with @sound set, which says that the cache is intact. */
int build_cache_open(struct build *b, struct err *err);
void build_cache_close(struct build *b, bool sound);

/* Append to @out the time at which this image was last built with --no-cache, which may be the
 * current build. Nothing is appended if there was no such build. */
int build_generation(const struct build *b, struct buf *out, struct err *err);

/* Return the number of bytes that @path and all below it take on the disk. */
int64_t build_measure(const char *path);

/* Store @result durably, so that builder_last() can return it. */
int build_remember(const struct build *b, const struct build_result *result, struct err *err);

#endif
