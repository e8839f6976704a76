/* SPDX-License-Identifier: Apache-2.0 */
/*
 * secret_mask - hides a container's secrets in text that comes out of it.
 *
 * A status, an event or an error is stored unencrypted, and viewers, notifiers and support bundles
 * get it. So all text from a container passes through here before it is cleaned, cut or kept. Only
 * logs and exec sessions do not. tests/container_text.sh lists the readers of such text.
 *
 *     struct secret_mask *mask = secret_mask_new(d, &agent->spec);     on the loop
 *     secret_mask_exec(mask, rt, id, ...);                             on a worker
 *     secret_mask_free(mask);
 *
 * Each line of a secret becomes asterisks, also if it is URL-encoded or escaped with backslashes.
 * That guards against accidents: a program can always print a secret in some other form. Only
 * secret_mask_new() needs the loop thread.
 */
#ifndef WHERRY_NODE_TASK_SECRET_MASK_H
#define WHERRY_NODE_TASK_SECRET_MASK_H

#include <stddef.h>
#include <stdint.h>

struct buf;
struct container_process;
struct daemon;
struct err;
struct runtime;
struct secret_mask;
struct spec;

enum {
    SECRET_LINE_MAX = 4096, /* the most bytes that struct secret_line keeps of a line */
};

/* Create the mask for a container of @spec. If @spec is NULL, or one of its secrets cannot be
 * decrypted, the mask makes every text empty. */
struct secret_mask *secret_mask_new(struct daemon *d, const struct spec *spec);

/* Create a mask for a single secret, which is the @len bytes at @value. */
struct secret_mask *secret_mask_of(const char *value, size_t len);

/* Wipe and free @mask. NULL is fine. */
void secret_mask_free(struct secret_mask *mask);

/* Mask @text in place. Lines of a secret that are shorter than four bytes are not masked. Set
 * @is_cut if @text was truncated. The beginning of a secret at the end of @text is then masked too.
 */
void secret_mask_text(const struct secret_mask *mask, char *text, bool is_cut);

/* Mask the message of @err, which may quote the container's variables or arguments. */
void secret_mask_error(const struct secret_mask *mask, struct err *err);

/* --- commands and processes ------------------------------------------------------------------- */

/* Run a command in container @id with container_exec(), or with container_exec_as_user() if
 * @as_user is set. @output must be empty, and gets the masked output. Blocks. */
int secret_mask_exec(const struct secret_mask *mask, struct runtime *rt, const char *id,
                     const char *const *argv, bool as_user, int64_t timeout_ms, struct buf *output,
                     int *ret_exit_code, struct err *err);

/* List the processes of container @id as container_processes() does, but with the secrets in their
 * command lines masked. Blocks. */
int secret_mask_processes(const struct secret_mask *mask, struct runtime *rt, const char *id,
                          struct container_process **ret, size_t *ret_n, struct err *err);

/* --- streams ---------------------------------------------------------------------------------- */

/* Collects a stream into whole lines, because a piece of the stream may end in the middle of a
 * secret. It starts zeroed. */
struct secret_line {
    char text[SECRET_LINE_MAX + 1]; /* not masked: code may test it, but must never show it */
    size_t len;
    bool is_cut;      /* the line is longer than SECRET_LINE_MAX, and the rest was dropped */
    bool is_complete; /* the end of the line has arrived */
};

/* Consume the *@len bytes at *@piece up to the end of a line that is not blank. Returns true if
 * @line is then complete. @line keeps its text until the next line that is not blank begins. */
bool secret_line_take(struct secret_line *line, const unsigned char **piece, size_t *len);

/* Return the masked text of @line, complete or not, in printable ASCII. The caller frees it. */
char *secret_mask_line(const struct secret_mask *mask, const struct secret_line *line);

#endif
