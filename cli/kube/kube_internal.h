/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kube_internal - the types and helpers shared by the files of the Kubernetes reader.
 *
 * The reader translates manifests into a Compose document. Its passes (kube.c) run in this order:
 *
 *     kube_objects_read()    the documents of all files become objects
 *     kube_sort_kinds()      kinds without effect are left out, and unsupported kinds refused
 *     kube_objects_settle()  objects get their namespaces, and duplicates are refused
 *     kube_read_data()       ConfigMaps and Secrets are decoded
 *     kube_read_workloads()  each container becomes a Compose service, each workload a kube_pod
 *     kube_read_services()   Services, routes and network policies are applied to those pods
 *     kube_judge_roles()     pods that need the Kubernetes API are refused
 *     kube_report_unread()   each field that no pass has read gets a warning
 *
 * A pass reports errors to k->errs and continues, so that one run shows all mistakes. A "node" here
 * is a YAML node. Every getter accepts a NULL node, and treats a null field as missing. Getters
 * mark the fields that they return as read, for kube_report_unread(). All nodes and strings belong
 * to the struct kube. Each node records its file, line, object and path, which are added to
 * messages automatically. A field or parameter called @at is the node that a message points to.
 * "The input" is all manifests that are translated together.
 */
#ifndef WHERRY_CLI_KUBE_KUBE_INTERNAL_H
#define WHERRY_CLI_KUBE_KUBE_INTERNAL_H

#include "cli/compose/yaml/yaml.h"
#include "cli/kube/kube.h"

#include <stddef.h>
#include <stdint.h>

struct kube_data;
struct kube_node;

struct kube_object {
    const char *group; /* the API group in apiVersion, such as "apps"; "" for the core group */
    const char *kind;
    const char *name;
    const char *namespace; /* never NULL */
    const struct yaml *root;
    bool rendered;          /* the object is Helm output, judging by the comment before it */
    bool left_out;          /* skipped, refused or without effect: lookups do not find it */
    struct kube_data *data; /* the entries, if the object is a ConfigMap or Secret */
};

/* A port that a container declares. */
struct kube_port {
    const char *name; /* NULL if the port has no name */
    int64_t number;
    const char *protocol; /* "tcp", "udp" or "sctp" */
    const struct yaml *at;
};

/* The pods of one workload, for Services and policies to select. */
struct kube_pod {
    const struct kube_object *object; /* the workload, which gives the kind and the namespace */
    const struct yaml *spec;          /* the pod's spec in the manifest */
    const struct yaml *labels;        /* the pod's labels in the manifest, or NULL */
    const char *name;                 /* the Compose service that owns the pod's network */
    struct yaml *service;             /* that service's mapping in the Compose document */
    struct yaml **sidecars;           /* the mappings of the services that share that network */
    size_t sidecars_n;
    struct kube_port *ports; /* the ports of all the pod's containers */
    size_t ports_n;
    const char *subdomain; /* a StatefulSet's serviceName, or the pod's subdomain; or NULL */
    int64_t replicas;      /* the replica count; always 0 for a DaemonSet */
    bool host_network;
    /* Its other containers are services like any other, and no sidecars. That is so with
     * @host_network, unless they share a volume that only a pod can have. */
    bool is_loose;
};

/* The state of one translation. */
struct kube {
    const struct kube_options *options;
    const char *stack; /* the name of the stack */
    struct compose_errors *errs;
    struct kube_object **objects; /* in the order of the input */
    size_t objects_n;
    struct kube_pod **pods;
    size_t pods_n;
    struct yaml *compose;            /* the root of the Compose document */
    struct compose_tree_file *files; /* the config and secret files that the document refers to */
    size_t files_n;
    /* Private: */
    struct kube_object ***sorted; /* the places in @objects, by name, kind and namespace */
    size_t values_n;              /* the keys and values read so far, limited by KUBE_VALUES_MAX */
    size_t bytes;                 /* the total size of their text */
    size_t inline_bytes;     /* the size of the configs written inline in the Compose document */
    struct kube_node *nodes; /* a linked list of all YAML nodes, used to free them */
    void **owned;            /* the memory given to kube_own() */
    size_t owned_n;
    const char **no_effect; /* the names for the warning about fields and kinds without effect */
    size_t no_effect_n;
};

/* --- objects (kube_objects.c) ---------------------------------------------------------------- */

/* Return the object with this @kind, @namespace and @name, or NULL. Call it only after
 * kube_objects_settle(). */
const struct kube_object *kube_find(const struct kube *k, const char *kind, const char *namespace,
                                    const char *name);

/* Return the next object of @kind, starting at index *@cursor, and advance the cursor. A NULL @kind
 * matches any kind. Returns NULL after the last object. */
const struct kube_object *kube_next(const struct kube *k, const char *kind, size_t *cursor);

/* Loop over the objects of a kind: KUBE_EACH(k, "Service", service) { ... } */
#define KUBE_EACH(k, kind, object)                                                                 \
    for (size_t object##_cursor = 0, object##_once = 1; object##_once; object##_once = 0)          \
        for (const struct kube_object *object; (object = kube_next(k, kind, &object##_cursor));)

/* Mark all standard Kubernetes fields in the mapping @metadata as read. @metadata may be NULL. */
void kube_accept_metadata(struct kube *k, const struct yaml *metadata);

/* --- fields (kube_fields.c) ------------------------------------------------------------------ */

/* Return the value at @path ("spec.template.spec") below @node, or NULL. The value is marked as
 * read, but the fields inside it are not. The path "" means @node itself. */
const struct yaml *kube_get(struct kube *k, const struct yaml *node, const char *path);

/* Like kube_get(), for a single @key that may contain dots, such as an annotation. */
const struct yaml *kube_key(struct kube *k, const struct yaml *map, const char *key);

/* Like kube_get(), for a mapping, a list, a string or a boolean. A value of the wrong type is
 * reported as an error and treated as missing. For a missing value they return NULL or @fallback.
 */
const struct yaml *kube_map(struct kube *k, const struct yaml *node, const char *path);
const struct yaml *kube_list(struct kube *k, const struct yaml *node, const char *path);
const char *kube_text(struct kube *k, const struct yaml *node, const char *path);
bool kube_bool(struct kube *k, const struct yaml *node, const char *path, bool fallback);

/* Return the integer at @path, which must be from @min to @max. Returns @fallback if the value is
 * missing or invalid. As in Kubernetes, 0644 and 0o644 are octal. */
int64_t kube_int(struct kube *k, const struct yaml *node, const char *path, int64_t min,
                 int64_t max, int64_t fallback);

/* Return the index in @names (NULL-terminated) of the string at @path. Returns @fallback if the
 * string is missing or is not in @names. */
int kube_choice(struct kube *k, const struct yaml *node, const char *path, const char *const *names,
                int fallback);

/* Like kube_text(), but a missing or empty string is reported as an error, unless @node is NULL. */
const char *kube_required(struct kube *k, const struct yaml *node, const char *path);

/* Return the mapping of strings at @path, such as labels, and mark all its entries as read. A null
 * value in the mapping reads as "". */
const struct yaml *kube_texts(struct kube *k, const struct yaml *node, const char *path);

/* Return the number of items or pairs of @node, which may be NULL. */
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

/* True if @labels match the label @selector (matchLabels, matchExpressions). An empty selector
 * matches everything, and a NULL selector matches nothing. */
bool kube_selects(struct kube *k, const struct yaml *selector, const struct yaml *labels);

/* --- messages (kube_report.c) ---------------------------------------------------------------- */

/* Add an error or a warning to k->errs, in the form "FILE:LINE:COLUMN: Deployment web:
 * spec.replicas: MESSAGE". @at is a node of a manifest or of the Compose document. For a node of
 * the Compose document, the message points to the manifest node that it was made from. Never quote
 * a Secret's value. */
void kube_error(struct kube *k, const struct yaml *at, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void kube_warn(struct kube *k, const struct yaml *at, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Like kube_accept(), for a field that has no effect in Wherry. Unless the field is empty, the last
 * key of @path is added to the single warning that lists all fields and kinds without effect. */
void kube_no_effect(struct kube *k, const struct yaml *node, const char *path);

/* Add the name @what to the warning about fields and kinds without effect, and mark everything at
 * and below @at as read. @at may be NULL. */
void kube_no_effect_named(struct kube *k, const struct yaml *at, const char *what);

/* --- the Compose document (kube_compose_tree.c) ----------------------------------------------- */

/* These functions build the Compose document. Each new node gets the file position of @at, or the
 * position of its parent if @at is NULL. Values are literal:
 * '$' is escaped, so that the Compose reader substitutes nothing. A @path has dots between its
 * keys, and the mappings on the way are created. A value that is there already is replaced. */

/* Return the mapping or the list at @path below @map, and create it if it is missing. It remains in
 * the document even if nothing is added to it. */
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

/* Return the node of the Compose document at @path below @map, or NULL. Any '$' in the node's text
 * is already escaped. */
struct yaml *kube_peek(const struct yaml *map, const char *path);

/* Return a Compose key for the object @name of @namespace. The key is a valid name in the cluster,
 * and is not yet used in the top-level @section ("services", "volumes"). It is @name itself if
 * possible. */
const char *kube_free_name(struct kube *k, const char *section, const char *namespace,
                           const char *name);

/* Add a pod of @object to k->pods, for the caller to fill. Its lists are freed with @k. */
struct kube_pod *kube_add_pod(struct kube *k, const struct kube_object *object);

/* --- memory (kube_yaml_node.c) ---------------------------------------------------------------- */

/* Format a string that stays valid as long as @k. */
const char *kube_printf(struct kube *k, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Make @k the owner of @memory, which is then freed together with @k. Returns @memory. */
void *kube_own(struct kube *k, void *memory);

/* --- ConfigMaps and Secrets (kube_configmaps_secrets.c) --------------------------------------- */

/* One key of a ConfigMap or Secret, with its value. */
struct kube_entry {
    const char *key;
    const char *value; /* decoded and NUL-terminated; NULL if only the cluster has the value */
    size_t len;
    const struct yaml *at;
    struct kube_data *data;
    const char *source; /* private: its key under configs: or secrets:, once it is used */
};

/* The content of a ConfigMap or Secret. */
struct kube_data {
    bool secret;
    const char *name;
    const struct kube_object *object; /* NULL if the input has no manifest for it */
    struct kube_entry **entries;      /* sorted by key */
    size_t entries_n;
    /* The Compose secrets that were made from this Secret for routes: a TLS certificate, and a list
     * of users for basic authentication. Each is NULL until a route needs it. */
    const char *as_certificate, *as_users;
    bool used, in_chart; /* private */
};

/* Return the content of the Secret (if @secret) or ConfigMap @name, or NULL if it is not in the
 * input. The entries of a SealedSecret or ExternalSecret have no values. */
const struct kube_data *kube_data_find(struct kube *k, bool secret, const char *namespace,
                                       const char *name);

/* Like kube_data_find(), but report a missing object at @at, the node that refers to it: as an
 * error unless it is @optional, and as a warning if it is an optional Secret. */
const struct kube_data *kube_data_all(struct kube *k, const struct yaml *at, bool secret,
                                      const char *namespace, const char *name, bool optional);

/* Return the entry @key of the Secret or ConfigMap @name. If the entry is missing, returns NULL,
 * and reports an error unless @optional. Exception: if a required Secret is not in the input,
 * returns an entry without a value, which refers to the cluster's secret "NAME.KEY". */
struct kube_entry *kube_data_entry(struct kube *k, const struct yaml *at, bool secret,
                                   const char *namespace, const char *name, const char *key,
                                   bool optional);

/* Return the key that @entry has under the top-level configs: or secrets: of the Compose document.
 * The first call adds the entry there. Use the key as the `source` of an item in a service's
 * configs: or secrets:. */
const char *kube_entry_source(struct kube *k, struct kube_entry *entry);

/* Add a secret named after @name to the Compose document, and return its key. @text is its content,
 * built from the values of several Secrets. If the cluster keeps the earlier value of one of those
 * Secrets (x-wherry.keep), it keeps that value in this secret too. */
const char *kube_derived_secret(struct kube *k, const struct yaml *at, const char *name,
                                const char *text);

/* Add a config named after @name, with the content @text, to the Compose document, and return its
 * key. */
const char *kube_derived_config(struct kube *k, const struct yaml *at, const char *name,
                                const char *text);

/* --- service accounts (kube_refuse_api_access.c) ---------------------------------------------- */

/* Return true if Kubernetes would mount the files of a service account in @pod without being asked
 * to. */
bool kube_mounts_account(struct kube *k, const struct kube_pod *pod);

/* --- the passes ------------------------------------------------------------------------------ */

/* Translate the workloads and their storage (kube_workloads.c): Deployment, StatefulSet, DaemonSet,
 * ReplicaSet, Job, CronJob, Pod, HorizontalPodAutoscaler, PersistentVolumeClaim and
 * PersistentVolume. */
void kube_read_workloads(struct kube *k);

/* Translate the networking objects (kube_networking.c): Service, Endpoints, EndpointSlice, Ingress,
 * HTTPRoute, IngressRoute, Middleware and NetworkPolicy. */
void kube_read_services(struct kube *k);

#endif
