/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kube_passes_internal - the first and last passes of the Kubernetes reader, and the node
 * type of its YAML trees. kube_internal.h has the passes in between.
 */
#ifndef WHERRY_CLI_KUBE_KUBE_PASSES_INTERNAL_H
#define WHERRY_CLI_KUBE_KUBE_PASSES_INTERNAL_H

#include "cli/kube/kube_input.h"
#include "cli/kube/kube_internal.h"

/* Whether a pass has used a node of a manifest. kube_report_unread() reports unused fields. */
enum kube_mark {
    KUBE_UNREAD,
    KUBE_READ,     /* the node was read, but its children have marks of their own */
    KUBE_ACCEPTED, /* the node and everything in it count as read */
};

/* Each struct yaml of a manifest or of the Compose document is embedded in a kube_node. */
struct kube_node {
    struct yaml yaml;
    struct kube_node *next; /* the next in the list of all nodes, used to free them */
    /* For a node of the Compose document: the manifest node that it was made from, or NULL. */
    const struct kube_node *origin;
    const struct kube_node *parent; /* the parent in the manifest; NULL for an object's root */
    const struct yaml *key;         /* this node's key in @parent; NULL if @parent is a list */
    size_t index;                   /* this node's position in @parent */
    const struct kube_object *object;
    enum kube_mark mark;
    const char *meant; /* if @key looks like a typo: the missing field that a pass asked for */
};

/* Return the node that @yaml is embedded in. */
static inline struct kube_node *kube_node_of(const struct yaml *yaml)
{
    return (struct kube_node *)(uintptr_t)yaml;
}

/* Create a node that has the file position of @like and a copy of @text, which may be NULL
 * (kube_yaml_node.c). */
struct kube_node *kube_node_new(struct kube *k, enum yaml_kind kind, const struct yaml *like,
                                const char *text);

/* Free all that @k owns. */
void kube_release(struct kube *k);

/* Parse all files of @input and add their objects to @k (kube_documents.c). @input must outlive @k.
 * If a size limit is exceeded, returns the name of the file where reading stopped. Otherwise
 * returns NULL. */
const char *kube_objects_read(struct kube *k, const struct kube_input *input);

/* Give each object its namespace, and report an error for objects that are defined twice
 * (kube_objects.c). */
void kube_objects_settle(struct kube *k);

/* Set `left_out` on the objects that later passes must ignore, and report an error for objects of
 * unsupported kinds (kube_kinds.c). */
void kube_sort_kinds(struct kube *k);

/* True if --skip names the object @name of @kind. If @name is NULL, true only if --skip names the
 * whole kind. */
bool kube_is_skipped(const struct kube *k, const char *kind, const char *name);

/* Report an error for each pod that a role gives rights in the Kubernetes API, which Wherry does
 * not have (kube_refuse_api_access.c). Call this after all pods have been added to k->pods.
 */
void kube_judge_roles(struct kube *k);

/* Decode all ConfigMaps and Secrets (kube_configmaps_secrets.c). */
void kube_read_data(struct kube *k);

/* Add the unused ConfigMaps and Secrets to the warning of kube_report_no_effect(). */
void kube_report_unused_data(struct kube *k);

/* Return the keys that a SealedSecret or ExternalSecret defines for the Secret @name, as an array
 * that the caller frees (kube_sealed_external_secrets.c). Returns NULL if there is no such object,
 * or if the object does not list all the keys. */
const struct yaml **kube_managed_keys(const struct kube *k, const char *namespace, const char *name,
                                      size_t *ret_n);

/* True if @word looks like a typo for @name (kube_unread_fields.c). */
bool kube_is_typo(const char *word, const char *name);

/* Record that a pass asked for @key, which @map lacks: set `meant` on each unread field of @map
 * whose name looks like a typo for @key. */
void kube_note_missing(struct kube *k, const struct yaml *map, const char *key);

/* Add a warning to k->errs for each field that no pass has read. Add an error instead if the field
 * looks like a typo, or may be meant to restrict access. */
void kube_report_unread(struct kube *k);

/* Add a single warning to k->errs that lists all fields and kinds that have no effect in Wherry
 * (kube_report.c). */
void kube_report_no_effect(struct kube *k);

/* Append the Compose reader's @message about @at, which may be NULL, to @out. It names the field of
 * the manifest that @at was made from, in place of the keys of the Compose document. */
void kube_report_reword(const struct yaml *at, const char *message, struct buf *out);

#endif
