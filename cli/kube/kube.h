/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kube - read Kubernetes manifests into a struct compose_project, as if they were a Compose file.
 *
 * The manifests are translated into a Compose document whose YAML nodes remember their original
 * files and lines, and the Compose reader then reads that document. So everything that a manifest
 * can do can also be written in a Compose file, and the daemon knows nothing of Kubernetes.
 * kube_internal.h describes the translation.
 *
 * The input is untrusted, so its size and its numbers of files, objects and values are
 * capped.
 */
#ifndef WHERRY_CLI_KUBE_KUBE_H
#define WHERRY_CLI_KUBE_KUBE_H

#include "base/buf.h"
#include "cli/compose/compose.h"
#include "cli/compose/compose_tree.h"

enum {
    KUBE_INPUT_MAX = 16 << 20, /* bytes of all files */
    KUBE_FILES_MAX = 1000,
    KUBE_FOLDER_DEPTH_MAX = 8,
    KUBE_OBJECTS_MAX = 2000,
    KUBE_KEYS_MAX = 1000,     /* keys in one ConfigMap or Secret */
    KUBE_VALUES_MAX = 300000, /* keys and values of all objects, with aliases expanded */
};

/* The Compose project that manifests were translated into. */
struct kube_converted {
    struct buf text; /* the Compose file; empty if the input was already Compose */
    /* The files that @text refers to: secrets, and large or binary configs. */
    struct compose_tree_file *files;
    size_t files_n;
};

struct kube_options {
    /* The options of the Compose reader. Each file name may also name a folder of manifests. For
     * manifests, only the file names, the stack, the services and `inputs` are used. `inputs`
     * records the translated Compose project, not the manifests. */
    struct compose_options compose;
    /* The namespace for objects that have none. If this is NULL, they get the namespace that all
     * other objects agree on, or else "default". */
    const char *namespace;
    /* The objects to leave out. Each string is a comma-separated list of KIND or KIND/NAME. */
    const char *const *skip;
    size_t skip_n;
    struct kube_converted *converted; /* is filled on success; may be NULL */
};

/* Load the files that @options names into the project @ret. If the first file holds manifests or is
 * a folder, the manifests are translated. Otherwise this works like compose_load(). */
int kube_load(const struct kube_options *options, struct compose_project *ret,
              struct compose_errors *errs);

/* Like kube_load(), for the @len bytes of manifests at @text. Messages use options->compose.file as
 * the file name. */
int kube_parse(const struct kube_options *options, const char *text, size_t len,
               struct compose_project *ret, struct compose_errors *errs);

/* True if the @len bytes of a file are meant as manifests, even if they are invalid. */
bool kube_is_manifest(const char *text, size_t len);

/* Free what @converted owns. */
void kube_converted_release(struct kube_converted *converted);

#endif
