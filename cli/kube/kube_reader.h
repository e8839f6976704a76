/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kube_reader - the types and helpers shared by the files of the Kubernetes reader.
 *
 * The reader translates manifests into a Compose document. Its passes (kube.c) run in this order:
 *
 *     kube_objects_read()    the documents of all files become objects
 *     kube_sort_kinds()      kinds without meaning here are left out, misleading ones refused
 *     kube_read_data()       ConfigMaps and Secrets
 *     kube_read_workloads()  a Compose service for each container, and a struct kube_pod
 *     kube_read_services()   Services, routes and network policies, for those pods
 *     kube_judge_roles()     pods that need the Kubernetes API are refused
 *     kube_report_unread()   a warning for each field that no pass has read
 *
 * A pass reports what is wrong and goes on, so that one run shows all mistakes. Every getter takes
 * a NULL node, and treats a field that is null like one that is missing. All nodes and texts belong
 * to the struct kube. Nodes know their file, line, object and path, so messages need not say them.
 */
#ifndef WHERRY_CLI_KUBE_KUBE_READER_H
#define WHERRY_CLI_KUBE_KUBE_READER_H

#include "cli/compose/yaml/yaml.h"
#include "cli/kube/kube.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct kube_data;
struct kube_node;

struct kube_object {
    const char *group; /* of its apiVersion: "apps"; "" for the core group */
    const char *kind;
    const char *name;
    const char *namespace; /* never NULL */
    const struct yaml *root;
    bool rendered;          /* it has the comment that Helm puts before each document */
    bool left_out;          /* skipped, refused or without effect: lookups do not find it */
    struct kube_data *data; /* of a ConfigMap or Secret */
};

/* A port that a container declares. */
struct kube_port {
    const char *name; /* NULL: it has none */
    int64_t number;
    const char *protocol; /* "tcp", "udp" or "sctp" */
    const struct yaml *at;
};

/* The pods of one workload, for Services and policies to select. */
struct kube_pod {
    const struct kube_object *object; /* the workload, which gives the kind and the namespace */
    const struct yaml *spec;          /* the pod's spec in the manifest */
    const struct yaml *labels;        /* the pod's labels in the manifest, or NULL */
    const char *name;                 /* of the Compose service that owns the pod's network */
    struct yaml *service;             /* its mapping */
    struct yaml **sidecars;           /* those of the services that share its network */
    size_t sidecars_n;
    struct kube_port *ports; /* of all its containers */
    size_t ports_n;
    const char *subdomain; /* a StatefulSet's serviceName, or the pod's subdomain; or NULL */
    int64_t replicas;      /* 0 also for a DaemonSet */
    bool host_network;
};

struct kube {
    const struct kube_options *options;
    const char *stack; /* its name */
    struct compose_errors *errs;
    struct kube_object **objects; /* in the order of the input */
    size_t objects_n;
    struct kube_pod **pods;
    size_t pods_n;
    struct yaml *compose;            /* the root of the Compose document */
    struct compose_tree_file *files; /* that the document names */
    size_t files_n;
    /* Private: */
    size_t values_n;     /* of KUBE_VALUES_MAX */
    size_t bytes;        /* of their texts */
    size_t inline_bytes; /* of the configs in the Compose document */
    struct kube_node *nodes;
    void **owned;
    size_t owned_n;
    const char **no_effect;
    size_t no_effect_n;
};

/* --- objects (kube_objects.c) ---------------------------------------------------------------- */

/* The object of that kind, namespace and name, or NULL. */
const struct kube_object *kube_find(const struct kube *k, const char *kind, const char *namespace,
                                    const char *name);

/* The next object of @kind (NULL: of any) from index *@cursor on, or NULL. */
const struct kube_object *kube_next(const struct kube *k, const char *kind, size_t *cursor);

/* KUBE_EACH(k, "Service", service) { ... } */
#define KUBE_EACH(k, kind, object)                                                                 \
    for (size_t object##_cursor = 0, object##_once = 1; object##_once; object##_once = 0)          \
        for (const struct kube_object *object; (object = kube_next(k, kind, &object##_cursor));)

/* All fields that Kubernetes has in the mapping @metadata, which may be NULL, count as read. */
void kube_accept_metadata(struct kube *k, const struct yaml *metadata);

/* --- fields (kube_fields.c) ------------------------------------------------------------------ */

/* The value at @path ("spec.template.spec") below @node, or NULL. It counts as read, but the fields
 * of a mapping do not, nor those of the mappings in a list. The path "" is @node itself. */
const struct yaml *kube_get(struct kube *k, const struct yaml *node, const char *path);

/* The same for one @key that may contain dots, such as an annotation. */
const struct yaml *kube_key(struct kube *k, const struct yaml *map, const char *key);

/* As kube_get() for a value of that type. One of another type is reported, and counts as missing.
 */
const struct yaml *kube_map(struct kube *k, const struct yaml *node, const char *path);
const struct yaml *kube_list(struct kube *k, const struct yaml *node, const char *path);
const char *kube_text(struct kube *k, const struct yaml *node, const char *path);
bool kube_bool(struct kube *k, const struct yaml *node, const char *path, bool fallback);

/* An integer from @min to @max. As in Kubernetes, 0644 and 0o644 are octal. */
int64_t kube_int(struct kube *k, const struct yaml *node, const char *path, int64_t min,
                 int64_t max, int64_t fallback);

/* The index of the text among @names (NULL-terminated). */
int kube_choice(struct kube *k, const struct yaml *node, const char *path, const char *const *names,
                int fallback);

/* As kube_text(), and a missing or empty text is reported unless @node is NULL. */
const char *kube_required(struct kube *k, const struct yaml *node, const char *path);

/* A mapping of texts, such as labels, all of which count as read. A null in it has the text "". */
const struct yaml *kube_texts(struct kube *k, const struct yaml *node, const char *path);

/* The number of items or pairs of @node, which may be NULL. */
static inline size_t kube_count(const struct yaml *node)
{
    return node ? node->n : 0;
}

/* True if @node is NULL, null, "", or a list or mapping with nothing but such values. */
bool kube_is_empty(const struct yaml *node);

/* Mark everything at and below @path as read, because it makes no difference in Wherry or was
 * reported as a whole. Returns that value, or NULL. */
const struct yaml *kube_accept(struct kube *k, const struct yaml *node, const char *path);

/* True if the @labels of a pod, which may be NULL, have all pairs of @wanted. */
bool kube_labels_match(const struct yaml *labels, const struct yaml *wanted);

/* True if @labels match the label @selector (matchLabels, matchExpressions). An empty one matches
 * all, and NULL nothing. */
bool kube_selects(struct kube *k, const struct yaml *selector, const struct yaml *labels);

/* --- messages (kube_report.c) ---------------------------------------------------------------- */

/* Report "FILE:LINE:COLUMN: Deployment web: spec.replicas: MESSAGE". @at is a node of a manifest,
 * or one of the Compose document, which stands for the node that it was made from. Never quote a
 * Secret's value. */
void kube_error(struct kube *k, const struct yaml *at, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void kube_warn(struct kube *k, const struct yaml *at, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* As kube_accept() for a field that has no meaning here. Unless it is empty, the last name of @path
 * is added to the one warning that lists all such fields and kinds. */
void kube_no_effect(struct kube *k, const struct yaml *node, const char *path);

/* Add @what to that warning. All at and below @at, which may be NULL, counts as read. */
void kube_no_effect_named(struct kube *k, const struct yaml *at, const char *what);

/* --- the Compose document (kube_compose_tree.c)
 * ------------------------------------------------------ */

/* Each new node has the place of @at, or with a NULL @at that of its parent. Values are literal:
 * '$' is escaped, so that the Compose reader substitutes nothing. A @path has dots between its
 * keys, and the mappings on the way are created. A value that is there already is replaced. */

/* The mapping or the list at @path below @map, which is created if it is missing. One that stays
 * empty is kept. */
struct yaml *kube_put_map(struct kube *k, struct yaml *map, const char *path,
                          const struct yaml *at);
struct yaml *kube_put_list(struct kube *k, struct yaml *map, const char *path,
                           const struct yaml *at);

/* Set a value. A NULL @text sets nothing. */
void kube_put_text(struct kube *k, struct yaml *map, const char *path, const struct yaml *at,
                   const char *text);
void kube_put_int(struct kube *k, struct yaml *map, const char *path, const struct yaml *at,
                  int64_t value);
void kube_put_bool(struct kube *k, struct yaml *map, const char *path, const struct yaml *at,
                   bool value);

/* As kube_put_map() and kube_put_text() for one @key that may contain dots: a variable, a label, or
 * the name of a service or volume. */
struct yaml *kube_put_key_map(struct kube *k, struct yaml *map, const char *key,
                              const struct yaml *at);
void kube_put_key_text(struct kube *k, struct yaml *map, const char *key, const struct yaml *at,
                       const char *text);

/* Append to a list. kube_add_unique() does nothing if the list has that text already. */
struct yaml *kube_add_map(struct kube *k, struct yaml *list, const struct yaml *at);
void kube_add_text(struct kube *k, struct yaml *list, const struct yaml *at, const char *text);
void kube_add_unique(struct kube *k, struct yaml *list, const struct yaml *at, const char *text);
void kube_add_int(struct kube *k, struct yaml *list, const struct yaml *at, int64_t value);

/* What was put at @path below @map, or NULL. Its text is escaped. */
struct yaml *kube_peek(const struct yaml *map, const char *path);

/* Remove @key from @map, if it is there. */
void kube_remove(struct yaml *map, const char *key);

/* A key for @name of @namespace that the top-level @section ("services", "volumes") does not have
 * yet, and that is a valid name in the cluster: @name itself if it can be. */
const char *kube_free_name(struct kube *k, const char *section, const char *namespace,
                           const char *name);

/* Add a pod of @object to k->pods, for the caller to fill. Its lists are freed with @k. */
struct kube_pod *kube_add_pod(struct kube *k, const struct kube_object *object);

/* --- memory (kube_yaml_node.c)
 * -------------------------------------------------------------------- */

/* A text that lasts as long as @k. */
const char *kube_printf(struct kube *k, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Have @k free @memory at its end. Returns @memory. */
void *kube_own(struct kube *k, void *memory);

/* --- ConfigMaps and Secrets (kube_configmaps_secrets.c)
 * ---------------------------------------------------- */

struct kube_entry {
    const char *key;
    const char *value; /* decoded, with a 0 byte after it; NULL: it is stored in the cluster */
    size_t len;
    const struct yaml *at;
    struct kube_data *data;
    const char *source; /* private: its key under configs: or secrets:, once it is used */
};

struct kube_data {
    bool secret;
    const char *name;
    const struct kube_object *object; /* NULL: it is not in the input */
    struct kube_entry **entries;      /* sorted by key */
    size_t entries_n;
    const char *as_certificate, *as_users; /* secrets that routes have derived from it, or NULL */
    bool used;                             /* private */
};

/* All of the Secret or ConfigMap @name, to which @at refers. NULL if it is not in the input, which
 * is reported unless it is @optional. The entries of a SealedSecret or ExternalSecret have no
 * values. */
const struct kube_data *kube_data_all(struct kube *k, const struct yaml *at, bool secret,
                                      const char *namespace, const char *name, bool optional);

/* Its entry @key. NULL if that is missing, which is reported unless it is @optional. A required key
 * of a Secret that is not in the input is the cluster's secret "NAME.KEY", and has no value. */
struct kube_entry *kube_data_entry(struct kube *k, const struct yaml *at, bool secret,
                                   const char *namespace, const char *name, const char *key,
                                   bool optional);

/* The key of @entry under the top-level configs: or secrets:, where it is added at its first use.
 * It is the `source` of an item in a service's configs: or secrets:. */
const char *kube_entry_source(struct kube *k, struct kube_entry *entry);

/* The same for a new secret named after @name, whose @text is built from the values of several
 * Secrets. If the cluster keeps an earlier value of one of those, it keeps that value in this
 * secret too. */
const char *kube_derived_secret(struct kube *k, const struct yaml *at, const char *name,
                                const char *text);

/* The same for a new config with that @text. */
const char *kube_derived_config(struct kube *k, const struct yaml *at, const char *name,
                                const char *text);

/* --- the passes ------------------------------------------------------------------------------ */

/* kube_workloads.c: Deployment, StatefulSet, DaemonSet, ReplicaSet, Job, CronJob, Pod,
 * HorizontalPodAutoscaler, PersistentVolumeClaim and PersistentVolume. */
void kube_read_workloads(struct kube *k);

/* kube_services.c: Service, Endpoints, EndpointSlice, Ingress, HTTPRoute, IngressRoute, Middleware
 * and NetworkPolicy. */
void kube_read_services(struct kube *k);

#endif
