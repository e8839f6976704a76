/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kube_input - read the files that the user names into memory, including the Kubernetes manifests
 * in any named folder.
 */
#ifndef WHERRY_CLI_KUBE_KUBE_INPUT_H
#define WHERRY_CLI_KUBE_KUBE_INPUT_H

#include "cli/kube/kube.h"

struct kube_source {
    char *name;      /* the file's name, for messages */
    struct buf text; /* the content, converted to UTF-8 with LF line endings */
    bool found;      /* the file was found in a folder, so it may not be a manifest */
    bool cut;        /* @text is truncated, because the input is too large */
};

struct kube_input {
    struct kube_source *sources;
    size_t sources_n;
    size_t bytes;   /* the total size read so far, at most KUBE_INPUT_MAX */
    size_t visited; /* the number of files and folders visited so far */
};

/* Add the file @name to @input. The name "-" means standard input. If @name is a folder, add the
 * manifests in and below it, sorted by name. A Helm chart or a kustomization is refused. Returns 0,
 * or an error code after adding a message to @errs.
 */
int kube_input_read(struct kube_input *input, const char *name, struct compose_errors *errs);

/* Add the @len bytes at @text to @input as a file called @name, and return the new entry. */
struct kube_source *kube_input_add(struct kube_input *input, const char *name, const char *text,
                                   size_t len);

/* True if @text, which is plain UTF-8, has the top-level @key at the start of a line. */
bool kube_text_has_key(const char *text, const char *key);

/* True if @text has nothing but whitespace, comments and YAML document separators. */
bool kube_text_is_blank(const char *text);

/* True if @folder has a Compose file with one of the usual names. */
bool kube_input_has_compose_file(const char *folder);

/* True if @folder has no Compose file, but manifests, a chart or a kustomization directly in it. */
bool kube_input_is_folder_of_manifests(const char *folder);

/* True if @name is a file or a folder that can be read again, unlike a pipe. */
bool kube_input_is_stored(const char *name);

/* Report an error if input from a pipe is empty, or is Helm output that ends in the middle of a
 * line. Either means that the command writing to the pipe has failed. Returns 0, or an error code
 * after adding a message to @errs. */
int kube_input_check_pipes(const struct kube_input *input, struct compose_errors *errs);

/* Free what @input owns. */
void kube_input_release(struct kube_input *input);

#endif
