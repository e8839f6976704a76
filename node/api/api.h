/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api - what this member does when it is called.
 *
 * One table of verbs (cluster/api/api.h) behind every carrier: the local socket, nng and the bus. A
 * handler gets its decoded request, borrowed for the time of the call, and answers now or later,
 * exactly once, with api_reply() or api_fail(). Handlers are grouped by noun in api_*.c. Loop
 * thread.
 */
#ifndef WHERRY_NODE_API_API_H
#define WHERRY_NODE_API_API_H

#include "node/call/call.h"

struct daemon;
struct server_call;

/* The carriers' entrances. */
void api_on_call(void *arg, struct server_call *handle, const struct call *call, bool local);
void api_on_member_call(struct daemon *d, int64_t from, const void *data, size_t len);

/* Serve @c, which a carrier made with all it knows of it; @call is borrowed for the time of the
 * function. */
void api_begin(struct api_call *c, const struct call *call);

/* A verb by its name; NULL: there is none. */
const struct verb *api_verb(const char *name);

/* Serve @call, whose caller is known. */
void api_dispatch(struct api_call *c, const struct call *call);

/* All verbs. */
const struct verb *api_verbs(size_t *ret_n);

/* Answer with an error now; whoever serves @c answers later all the same, which goes nowhere. */
void api_cut(struct api_call *c, const struct err *err);

/* Close the caller's connection without an answer and free @c. */
void api_hang_up(struct api_call *c);

/* Propose a change for @c; when it is applied, answer with an empty record, or with the refusal. */
void api_propose(struct api_call *c, int kind, const void *body);

/* May the caller of @c have this change made? False: @c was answered with why not. */
bool api_may_change(struct api_call *c, int kind, const void *body);

/* Make a token of a kind with rights as in @request, on behalf of @c, and say so: the reply has
 * everything but the address, or an error; both are borrowed. False: @err says why not. */
typedef void (*token_made_cb)(struct api_call *c, const struct err *err,
                              const struct token_reply *reply);
bool api_token_make(struct api_call *c, const struct token_request *request, token_made_cb cb,
                    struct err *err);

/* False after @c failed: what is mounted at volume @name by its options is not in its folder. */
bool api_volume_is_folder(struct api_call *c, const char *name);

/* Fill @info with what is known of @node, whose labels become its own. */
void api_node_describe(struct daemon *d, struct node *node, struct node_info *info);

/* Delete what uploads of an earlier process left. */
void api_clean_uploads(struct daemon *d);

/* --- handlers by noun ------------------------------------------------------------------------- */

/* One for each verb of cluster/api/api.h, which says what is asked and answered. */
/* clang-format off */
#define API_HANDLERS(X)                                          \
    X(init) X(join) X(status) X(wait) X(session) X(connect)     \
    X(health)                                                    \
    X(leave) X(cluster_inspect) X(cluster_set) X(stalls)         \
    X(token) X(token_list) X(token_remove) X(token_rotate)       \
    X(key_rotate) X(lock_set) X(lock_key) X(lock_open)           \
    X(ca_inspect) X(ca_rotate) X(ca_finish)                      \
    X(node_list) X(node_inspect) X(node_set) X(node_remove)      \
    X(node_repair)                                               \
    X(deploy) X(plan) X(stack_remove)                            \
    X(service_list) X(service_inspect) X(scale) X(task_list)     \
    X(service_act) X(service_history) X(service_why) X(task_move) \
    X(job_list) X(service_foresee) X(event_list)                 \
    X(service_halt) X(logs_kept)                                 \
    X(page_link) X(page_rights) X(usage_list)                    \
    X(compose_start) X(compose_progress) X(compose_inspect)      \
    X(notify_add) X(notify_list) X(notify_test) X(notify_remove) \
    X(logs) X(exec) X(attach)                                    \
    X(session_read) X(session_write) X(session_end)              \
    X(port_connect) X(port_read) X(port_write) X(port_end)       \
    X(files_look) X(files_offer) X(files_put)                    \
    X(files_fetch) X(files_compare) X(files_path)                \
    X(upload) X(image_load) X(image_pull) X(image_push)          \
    X(image_progress) X(image_outdated)                          \
    X(image_list) X(image_remove) X(image_tag) X(image_inspect)  \
    X(image_save) X(image_prune) X(image_check)                  \
    X(issuer_inspect) X(issuer_set) X(issuer_key)                \
    X(ingress_address)                                           \
    X(issuer_rotate) X(site_inspect) X(site_renew)               \
    X(registry_set) X(registry_list) X(registry_remove)          \
    X(content_set) X(content_list) X(content_remove)             \
    X(network_create) X(network_list) X(network_remove)          \
    X(network_status) X(network_ports)                           \
    X(ingress_list) X(ingress_inspect) X(ingress_set)            \
    X(ingress_pause) X(ingress_weight) X(ingress_log)            \
    X(dns_set) X(dns_list) X(dns_remove)                         \
    X(backup_read) X(backup_list) X(restore)                     \
    X(container_list) X(container_inspect) X(container_signal)   \
    X(container_pause) X(container_resume) X(container_update)   \
    X(container_wait) X(container_stats) X(container_top)        \
    X(container_logs) X(container_diff) X(container_look)        \
    X(container_upload) X(container_read)                        \
    X(container_copy_out) X(container_copy_in)                   \
    X(container_commit) X(container_checkpoint) X(container_job) \
    X(container_create) X(container_start) X(container_stop)     \
    X(container_remove) X(container_idle) X(container_act)       \
    X(docker_link) X(docker_inspect)                             \
    X(volume_list) X(volume_inspect) X(volume_create)            \
    X(volume_remove) X(volume_prune)                             \
    X(volume_pack) X(volume_unpack) X(volume_home)               \
    X(snapshot_create) X(snapshot_list) X(snapshot_remove)       \
    X(snapshot_restore)
/* clang-format on */

#define X(noun) void api_##noun(struct api_call *c, const void *request);
API_HANDLERS(X)
#undef X

#endif
