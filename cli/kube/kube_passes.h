/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kube_passes - the first and last passes of the Kubernetes reader, and the node type of its YAML
 * trees. kube_reader.h has the passes in between.
 */
#ifndef WHERRY_CLI_KUBE_KUBE_PASSES_H
#define WHERRY_CLI_KUBE_KUBE_PASSES_H

#include "cli/kube/kube_input.h"
#include "cli/kube/kube_reader.h"

enum kube_mark {
    KUBE_UNREAD,
    KUBE_READ,     /* but not what it contains */
    KUBE_ACCEPTED, /* with all that it contains */
};

/* Each struct yaml of a manifest or of the Compose document is one of these. */
struct kube_node {
    struct yaml yaml;
    struct kube_node *next;         /* of all nodes, to free them */
    const struct kube_node *origin; /* in the Compose document: the manifest's node, or NULL */
    const struct kube_node *parent; /* in a manifest; NULL: it is the root of its object */
    const struct yaml *key;         /* in @parent; NULL: that is a list */
    size_t index;
    const struct kube_object *object;
    enum kube_mark mark;
    const char *meant; /* a missing field that a pass asked for, and that @key misspells */
};

/* Return the node that @yaml is embedded in. */
static inline struct kube_node *kube_node_of(const struct yaml *yaml)
{
    return (struct kube_node *)(uintptr_t)yaml;
}

/* kube_yaml_node.c: a node at the place of @like, with that @text or none. */
struct kube_node *kube_node_new(struct kube *k, enum yaml_kind kind, const struct yaml *like,
                                const char *text);

/* Free all that @k owns. */
void kube_release(struct kube *k);

/* kube_documents.c: add the objects of all files of @input, which must outlast @k. Returns the name
 * of the file in which a limit stopped it, or NULL. */
const char *kube_objects_read(struct kube *k, const struct kube_input *input);

/* kube_objects.c: give each object its namespace, and refuse those that are defined twice. */
void kube_objects_settle(struct kube *k);

/* kube_kinds.c: leave out the objects that no pass is to see, and report those that are refused. */
void kube_sort_kinds(struct kube *k);

/* True if --skip names the object @name of @kind. With a NULL @name it must name the whole kind. */
bool kube_is_skipped(const struct kube *k, const char *kind, const char *name);

/* kube_roles.c: refuse pods that have rights in the Kubernetes API. Call it when k->pods is full.
 */
void kube_judge_roles(struct kube *k);

/* kube_configmaps_secrets.c: decode all ConfigMaps and Secrets. */
void kube_read_data(struct kube *k);

/* Name those that nothing uses. */
void kube_report_unused_data(struct kube *k);

/* kube_managed_secrets.c: the keys that a SealedSecret or ExternalSecret gives the Secret @name, as
 * a list that the caller frees. NULL if there is none, or if it does not name them all. */
const struct yaml **kube_managed_keys(const struct kube *k, const char *namespace, const char *name,
                                      size_t *ret_n);

/* kube_unread_fields.c: true if @word looks like a typo for @name. */
bool kube_is_typo(const char *word, const char *name);

/* A pass has asked for @key, which @map lacks. Remember which of its keys may have meant that. */
void kube_note_missing(struct kube *k, const struct yaml *map, const char *key);

/* Report each field that no pass has read. It is an error if it is a typo, or may open access. */
void kube_report_unread(struct kube *k);

/* kube_report.c: the one warning about all that has no effect. */
void kube_report_no_effect(struct kube *k);

#endif
