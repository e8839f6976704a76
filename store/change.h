/* SPDX-License-Identifier: Apache-2.0 */
/*
 * change - one step of the replicated state, and the batch that carries steps through raft.
 *
 * A change is a kind and a body (a record). It carries everything apply needs: times, random
 * values and the modified_index of the rows it was planned from; apply reads no clock. A batch is
 * the payload of one raft entry:
 *
 *     u32 magic "WHB1" | u32 version | i64 now_ms | msgpack array of changes,
 *     each an array [kind, request, body]; request: nil, the 16 bytes of its id, or these and the
 *     u64 index at which it began. With an author (author.h): [kind, request, author, body]
 *
 * A kind's number never changes its meaning; new ones are added at the end, and wait until all
 * members know them (level.h).
 */
#ifndef WHERRY_STORE_CHANGE_H
#define WHERRY_STORE_CHANGE_H

#include "store/audit_trail.h"
#include "store/deploy/deploy_record.h"
#include "store/git/git_source.h"
#include "store/model.h"
#include "store/network/certificate.h"
#include "store/network/egress_policy.h"
#include "store/notifier.h"
#include "store/offsite/offsite.h"
#include "store/pushed.h"
#include "store/quota/disk_report.h"
#include "store/quota/stack_quota.h"
#include "store/spec/docker_run.h"
#include "store/storage/host_path.h"
#include "store/storage/storage_mark.h"

#include "base/err.h"
#include "store/storage/slot_data.h"
#include "store/storage/written_file.h"

/* kind, number, body: CHANGE_NODE_ADD has the body struct change_node_add … */
#define CHANGE_KINDS(X)                                                                            \
    X(CLUSTER_INIT, 1, cluster_init)                                                               \
    X(NODE_ADD, 2, node_add)                                                                       \
    X(NODE_UPDATE, 3, node_update)                                                                 \
    X(NODE_STATUS, 4, node_status)                                                                 \
    X(NODE_REMOVE, 5, node_remove)                                                                 \
    X(TOKEN_ADD, 6, token_add)                                                                     \
    X(TOKEN_REMOVE, 7, token_remove)                                                               \
    X(STACK_DEPLOY, 8, stack_deploy)                                                               \
    X(STACK_REMOVE, 9, stack_remove)                                                               \
    X(SERVICE_SCALE, 10, service_scale)                                                            \
    X(TASK_CREATE, 11, task_create)                                                                \
    X(TASK_END, 12, task_end)                                                                      \
    X(TASK_REMOVE, 13, task_remove)                                                                \
    X(TASK_REPORT, 14, task_report)                                                                \
    X(SERVICE_REMOVE, 15, service_remove)                                                          \
    X(CLUSTER_SET, 16, cluster_set)                                                                \
    X(KEY_SET, 20, key_set)                                                                        \
    X(CA_ROTATE, 21, ca_rotate)                                                                    \
    X(CA_FINISH, 22, ca_finish)                                                                    \
    X(LEVEL_RAISE, 25, level_raise)                                                                \
    X(RECOVERED, 26, recovered)                                                                    \
    X(NODE_ROLLED_BACK, 180, node_rolled_back)                                                     \
    X(NODE_RENEW, 30, node_renew)                                                                  \
    X(TOKEN_CREATE, 35, token_create)                                                              \
    X(TOKEN_ROTATE, 36, token_rotate)                                                              \
    X(TOKEN_DELETE, 37, token_delete)                                                              \
    X(QUOTA_SET, 155, quota_set)                                                                   \
    X(QUOTA_REMOVE, 156, quota_remove)                                                             \
    X(QUOTA_CLAIM, 157, quota_claim)                                                               \
    X(PUSHED_ADD, 68, pushed_add)                                                                  \
    X(PUSHED_REMOVE, 69, pushed_remove)                                                            \
    X(NOTIFIER_ADD, 90, notifier_add)                                                              \
    X(NOTIFIER_REMOVE, 91, notifier_remove)                                                        \
    X(NOTIFIER_MARK, 92, notifier_mark)                                                            \
    X(GIT_SET, 140, git_set)                                                                       \
    X(GIT_ACT, 141, git_act)                                                                       \
    X(GIT_REPORT, 142, git_report)                                                                 \
    X(GIT_BEGIN, 143, git_begin)                                                                   \
    X(GIT_END, 144, git_end)                                                                       \
    X(GIT_PREVIEW, 145, git_preview)                                                               \
    X(REGISTRY_SET, 40, registry_set)                                                              \
    X(REGISTRY_REMOVE, 41, registry_remove)                                                        \
    X(ISSUER_SET, 82, issuer_set)                                                                  \
    X(CERTIFICATE_SET, 83, certificate_set)                                                        \
    X(CERTIFICATE_RENEW, 84, certificate_renew)                                                    \
    X(SERVICE_STOP, 42, service_stop)                                                              \
    X(SERVICE_ROLLBACK, 43, service_rollback)                                                      \
    X(SERVICE_RESTART, 44, service_restart)                                                        \
    X(SERVICE_RETIRE, 45, service_retire)                                                          \
    X(INGRESS_SET, 76, ingress_set)                                                                \
    X(INGRESS_PAUSE, 77, ingress_pause)                                                            \
    X(INGRESS_WEIGHT, 78, ingress_weight)                                                          \
    X(AUTO_UPDATE, 93, auto_update)                                                                \
    X(AUTOSCALE, 150, autoscale)                                                                   \
    X(SLOT_CLAIM, 100, slot_claim)                                                                 \
    X(SLOT_FORGET, 101, slot_forget)                                                               \
    X(SLOT_ACT, 102, slot_act)                                                                     \
    X(ROLLOUT_SET, 46, rollout_set)                                                                \
    X(TASK_STOP, 115, task_stop)                                                                   \
    X(TASK_MOVE, 47, task_move)                                                                    \
    X(SOLO_ACT, 60, solo_act)                                                                      \
    X(TASK_RELEASE, 48, task_release)                                                              \
    X(PATH_REPORT, 110, path_report)                                                               \
    X(PATH_HOME, 111, path_home)                                                                   \
    X(FILE_WRITTEN, 112, file_written)                                                             \
    X(JOB_START, 49, job_start)                                                                    \
    X(JOB_END, 50, job_end)                                                                        \
    X(CONTENT_ADD, 51, content_add)                                                                \
    X(CONTENT_REMOVE, 52, content_remove)                                                          \
    X(NETWORK_CREATE, 53, network_create)                                                          \
    X(NETWORK_REMOVE, 54, network_remove)                                                          \
    X(EGRESS_SET, 165, egress_set)                                                                 \
    X(VOLUME_CREATE, 55, volume_create)                                                            \
    X(VOLUME_REMOVE, 56, volume_remove)                                                            \
    X(VOLUME_HOME, 57, volume_home)                                                                \
    X(VOLUME_MOVE, 170, volume_move)                                                               \
    X(COPY, 106, copy)                                                                             \
    X(STORAGE_MARK, 105, storage_mark)                                                             \
    X(DISK_REPORT, 160, disk_report)                                                               \
    X(OFFSITE_SET, 120, offsite_set)                                                               \
    X(OFFSITE_REMOVE, 121, offsite_remove)                                                         \
    X(OFFSITE_REQUEST, 122, offsite_request)                                                       \
    X(OFFSITE_BEGIN, 123, offsite_begin)                                                           \
    X(OFFSITE_END, 124, offsite_end)                                                               \
    X(OFFSITE_CANCEL, 193, offsite_cancel)                                                         \
    X(OFFSITE_RESTORE, 125, offsite_restore)                                                       \
    X(DATA_FOUND, 185, data_found)                                                                 \
    X(LIVE_MOVE, 194, live_move)                                                                   \
    X(POOL_REPORT, 195, pool_report)                                                               \
    X(TASK_LAYERS, 196, task_layers)                                                               \
    X(USER_INVITE, 197, user_invite)                                                               \
    X(USER_LOGIN, 198, user_login)                                                                 \
    X(USER_LOGOUT, 199, user_logout)                                                               \
    X(UI_SET, 200, ui_set)                                                                         \
    X(USER_SET, 201, user_set)                                                                     \
    X(AUDIT_REPORT, 210, audit_report)                                                             \
    X(NODE_HOLD, 186, node_hold)                                                                   \
    X(DNS_SET, 58, dns_set)                                                                        \
    X(DNS_REMOVE, 59, dns_remove)

enum change_kind {
#define X(kind, number, body) CHANGE_##kind = (number),
    CHANGE_KINDS(X)
#undef X
};

/* The first change of a cluster: its row and its first member. */
struct change_cluster_init {
    struct cluster cluster; /* without id and indexes */
    struct node node;       /* likewise; it becomes node 1 */
} RECORD(change_cluster_init);

/* An operator sets what holds for the whole cluster. Only the given parts change. */
struct change_cluster_set {
    bool set_spread;
    char *spread; /* key of a node label, "" for none */
    bool set_rebalance;
    bool no_rebalance;
    /* What is not empty is set; folder "default": that of the member's data again. */
    struct backup_policy backup;
    bool set_isolate FIELD(.since = 9);
    char **isolate FIELD(.since = 9);
    size_t isolate_n;
    enum docker_role docker FIELD(.since = 10);    /* the new default; 0: unchanged */
    int64_t copies FIELD(.since = 10);             /* likewise */
    enum encryption encryption FIELD(.since = 10); /* likewise */
    int64_t sleep_reservation FIELD(.since = 10);  /* likewise */
    int64_t log_history_bytes FIELD(.since = 11);  /* likewise */
    bool set_require_post FIELD(.since = 11);
    bool require_post FIELD(.since = 11);
    bool set_safe_deploys FIELD(.since = 12);
    bool safe_deploys FIELD(.since = 12);
    bool set_usage_history FIELD(.since = 12);
    bool usage_history FIELD(.since = 12);
} RECORD(change_cluster_set);

/* A machine joins. Refused (ERR_EXISTS) when a member has its name or key, (ERR_DENIED) when no
 * join token has the hash, it has expired at the batch's time, or it lets witnesses join only.
 * Result id: the node's. */
struct change_node_add {
    struct node node;
    struct bytes token_hash;
    bool replace; /* a member of its name that is down is taken out for it */
    struct outside_use *uses FIELD(.since = 12); /* as in struct change_pool_report */
    size_t uses_n;
} RECORD(change_node_add);

/* A node says which addresses it needs outside the cluster (store/network/outside_use.h). */
struct change_pool_report {
    int64_t node_id;
    struct outside_use *uses;
    size_t uses_n;
} RECORD(change_pool_report);

/* A member says what it is (address, labels, capacity, version) or an operator changes its
 * availability. Only the given parts change. */
struct change_node_update {
    int64_t node_id;
    bool set_self; /* address, call_port, labels, capacity, version, os, arch… of @node */
    bool set_availability;
    bool set_assigned FIELD(.since = 9);
    struct node node;
    /* Unlike @set_assigned, these leave the other assigned labels as they are. */
    struct pair *add_labels FIELD(.since = 10);
    size_t add_labels_n;
    char **remove_labels FIELD(.since = 10);
    size_t remove_labels_n;
} RECORD(change_node_update);

/* Set node.hold_until_ms, or end the hold if @duration_ms is 0. */
struct change_node_hold {
    int64_t node_id;
    int64_t duration_ms;
    bool pause;         /* an active node is also paused until the hold ends */
    int64_t expired_ms; /* if set, nothing changes unless the hold lasts until just this time */
} RECORD(change_node_hold);

/* The leader says up or down. */
struct change_node_status {
    int64_t node_id;
    enum node_status status;
    bool planned_stop FIELD(.since = 10);
    bool unreachable FIELD(.since = 11);
} RECORD(change_node_status);

/* A node has come back with a shorter log than it had acknowledged. This only adds an event. */
struct change_node_rolled_back {
    int64_t node_id;
} RECORD(change_node_rolled_back);

/* A member is taken out; its tasks are removed with it. Refused while it is up, unless forced. */
struct change_node_remove {
    int64_t node_id;
    bool force;
} RECORD(change_node_remove);

/* A token of before there were names and roles: those fields are empty. */
struct change_token_add {
    struct token token;
} RECORD(change_token_add);

/* A token. Refused when a part of it is not as model.h says, (ERR_EXISTS) when there is one of its
 * name. Tokens that have expired are deleted. Result id: the token's. */
struct change_token_create {
    struct token token; /* without id and indexes */
} RECORD(change_token_create);

/* Another secret for a token, whose rights stay as they are. ERR_DENIED when it has expired. Result
 * id: the token's. */
struct change_token_rotate {
    int64_t token_id;
    struct bytes hash;
    struct bytes ca; /* as in struct token */
} RECORD(change_token_rotate);

struct change_token_remove {
    int64_t token_id;
} RECORD(change_token_remove);

/* As TOKEN_REMOVE, and an event says so. A user's logins and invitation go with it. */
struct change_token_delete {
    int64_t token_id;
} RECORD(change_token_delete);

/* Create a user, or with only its name find it. Its invitation, if it has no identity, replaces the
 * earlier one. Result id: the user's. */
struct change_user_invite {
    struct token user;
    bool is_new;
    struct token invitation; /* its hash, CA, expiry and maker */
} RECORD(change_user_invite);

/* Give a user a login, which uses up the invitation. Without one, the user must have an identity.
 * Result id: the login's. */
struct change_user_login {
    int64_t invitation_id;
    struct token login; /* its user, hash, CA, expiry and maker */
} RECORD(change_user_login);

/* Revoke one login of a user, or with 0 all of them and its invitation. */
struct change_user_logout {
    int64_t user_id;
    int64_t login_id;
} RECORD(change_user_logout);

/* Give the user @user.id the role, stacks, domains and identity of @user. Fails with ERR_CONFLICT
 * if it has changed since @user.modified_index. */
struct change_user_set {
    struct token user;
} RECORD(change_user_set);

/* Publish the web UI as @site, or without a host stop that. Users are logged out if that strands
 * their logins (store/network/ui_site.h). */
struct change_ui_set {
    struct route_spec site;
} RECORD(change_ui_set);

/* Short name and spec of one service of a deploy. */
struct deploy_service {
    char *name;
    struct spec spec;
} RECORD(deploy_service);

/* The revision that a rollback has copied for one service. */
struct restored_revision {
    char *service;
    int64_t revision; /* 0: the service was removed since, and its revisions with it */
} RECORD(restored_revision);

/* What makes a deploy a rollback (store/deploy/rollback.h). */
struct deploy_rollback {
    bool on;
    int64_t
        restores;  /* the number of the deploy that it returns to; 0: only some services go back */
    char *message; /* CAUSE_MANUAL, or the failure that it answers */
    struct restored_revision *revisions;
    size_t revisions_n;
    char **withdrawn; /* the services that get service.withdrawn */
    size_t withdrawn_n;
    bool with_data; /* the volumes go back in the same change (store/deploy/data_rollback.h) */
} RECORD(deploy_rollback);

/* A whole Compose project at once. Refused (ERR_CONFLICT) unless the stack's revision is
 * @expected_revision (0: it must not exist), (ERR_EXISTS) when the stack came from another project
 * and @adopt is not set. Services that are not named stay unless @prune. Result id: the stack's. */
struct change_stack_deploy {
    char *name;
    char *project;
    int64_t expected_revision;
    bool adopt;
    bool prune;
    struct deploy_service *services;
    size_t services_n;
    char **networks; /* short names that must exist */
    size_t networks_n;
    char **volumes; /* full names that must exist */
    size_t volumes_n;
    struct deploy_network *own_networks; /* besides @networks */
    size_t own_networks_n;
    struct deploy_volume *own_volumes; /* besides @volumes */
    size_t own_volumes_n;
    struct bytes source FIELD(.since = 9); /* replaces the stack's, also when empty */
    bool renew_volumes FIELD(.since = 10); /* its services get new slot volumes */
    bool by_deployer FIELD(.since = 10);   /* sets that of the stack, which is never cleared */
    char **keep FIELD(.since = 10);        /* services that @prune spares */
    size_t keep_n;
    struct sealed_project stored FIELD(.since = 10); /* like @source */
    struct stack_inputs inputs FIELD(.since = 11);   /* replace the stack's, if they are known */
    bool by_tenant FIELD(.since = 11);               /* its token is limited to stacks */
    struct deploy_rollback rollback FIELD(.since = 12);
    bool is_edit FIELD(.since = 12);                /* the web UI has changed the stored files */
    bool is_atomic FIELD(.since = 12);              /* as in struct deploy_record */
    struct deploy_backup backup FIELD(.since = 12); /* likewise */
} RECORD(change_stack_deploy);

/* All services of the stack are marked removed; the stack goes with the last task. Volumes stay. */
struct change_stack_remove {
    char *name;
} RECORD(change_stack_remove);

/* Replicas of one service. Refused for global services. */
struct change_service_scale {
    char *stack;
    char *service;
    int64_t replicas;
} RECORD(change_service_scale);

/* Settings of the ingress. Only the given parts change. */
struct change_ingress_set {
    bool set_trust;
    bool set_proxy_protocol;
    bool set_syslog;
    struct ingress_settings settings;
} RECORD(change_ingress_set);

/* A host of @stack shows its maintenance page, or is served again. */
struct change_ingress_pause {
    char *stack;
    char *host;
    char *message;
    bool resume;
} RECORD(change_ingress_pause);

struct service_weight {
    char *service; /* short name */
    int64_t percent;
} RECORD(service_weight);

/* Weights at every address that these services share. Others at such an address get the rest. */
struct change_ingress_weight {
    char *stack;
    struct service_weight *weights;
    size_t weights_n;
} RECORD(change_ingress_weight);

/* The leader: a service that is marked removed and has no task is gone. */
struct change_service_remove {
    int64_t service_id;
} RECORD(change_service_remove);

/* The leader places a slot. Refused (ERR_CONFLICT) when the service's modified_index is not
 * @service_index, it is removed, the node is gone or not up, or the slot already has a task that is
 * desired to run; with @beside, unless it is the only one. Such a one is ended before another is
 * released. Addresses are given out here. Result id: the task's. */
struct change_task_create {
    int64_t service_id;
    int64_t service_index;
    int64_t slot;
    int64_t node_id;
    bool beside;
    bool hold; /* it is to get ready only: DESIRED_READY */
    /* Of a job, from level 4 on: the run, which must not have ended. Tasks of other runs may be in
     * the slot. */
    int64_t job_id;
    int64_t network_task; /* of the service spec_beside(): in the same slot, on @node_id */
    int64_t revision FIELD(.since = 11); /* an earlier one, which must be kept; 0: the service's */
} RECORD(change_task_create);

/* The leader wants a task ended. Fine when it already does; ERR_NOTFOUND when it is gone. With
 * @unless_working it is ERR_CONFLICT if the task's program may have started (run_once.h). */
struct change_task_end {
    int64_t task_id;
    char *reason; /* for the event: "node n3 is down", "update" */
    bool unless_working FIELD(.since = 11);
} RECORD(change_task_end);

/* The leader removes a task that is desired to end and observed terminal, or whose node is down or
 * gone with @lost set. Refused otherwise. Frees its addresses. */
struct change_task_remove {
    int64_t task_id;
    bool lost;
} RECORD(change_task_remove);

/* What a node says of one task of its own. */
struct task_observation {
    int64_t task_id;
    enum task_state state;
    enum task_health health;
    int64_t run;
    int64_t sequence;
    int64_t exit_code;
    char *message;
    int64_t state_ms;
    int64_t attempts;
    bool ready;
    char *reason FIELD(.since = 10); /* of @message (base/reason.h) */
    struct task_problem problem FIELD(.since = 10);
    char *last_failure FIELD(.since = 11);
    struct task_ports ports FIELD(.since = 11);
    char *listening FIELD(.since = 12);
} RECORD_AS(task_observation, "observation");

/* A batch of observations by one node. Those of tasks that are gone, are not its own, or do not
 * come after what is known, (run, sequence), are skipped. */
struct change_task_report {
    int64_t node_id;
    struct task_observation *observations;
    size_t observations_n;
} RECORD(change_task_report);

/* Set task.written for tasks of one node. Data cancels an optional move. Tasks that are gone or not
 * its own are skipped. */
struct change_task_layers {
    int64_t node_id;
    struct task_layer *layers;
    size_t layers_n;
    struct pair *kept; /* events about files that it has kept: a task's name, and the text */
    size_t kept_n;
} RECORD(change_task_layers);

/* The leader: every voter and every member that is up knows @level. Refused unless it is above the
 * active one. */
struct change_level_raise {
    int64_t level;
} RECORD(change_level_raise);

/* A member whose log was damaged or cut off starts with an empty one, as a new member to raft: it
 * gets a raft id that was never used. Refused (ERR_DENIED) unless @public_key is the member's.
 * Result id: the raft id. */
struct change_node_renew {
    int64_t node_id;
    struct bytes public_key;
} RECORD(change_node_renew);

/* The leader, after this cluster lost its quorum and was recovered on one member
 * (node/storage/disk/recover.h): members other than @node_id are cut off and down. Refused
 * (ERR_EXISTS) unless @epoch is above the cluster's. */
struct change_recovered {
    int64_t epoch;
    int64_t node_id;
} RECORD(change_recovered);

/* The password of a registry, sealed anew. */
struct resealed {
    int64_t registry_id;
    int64_t expected_index; /* modified_index of the row it was in */
    struct sealed password;
} RECORD(resealed);

/* The key of a secret, sealed anew. */
struct content_key {
    int64_t content_id;
    struct sealed key;
} RECORD(content_key);

/* The key of a stack's stored project, sealed again. */
struct project_key {
    int64_t stack_id;
    int64_t revision; /* of the stack that it was taken from */
    struct sealed key;
} RECORD(project_key);

/* The key of the files of a recorded deploy, sealed again. */
struct record_key {
    struct sealed before; /* a rollback gives it to another record too */
    struct sealed key;    /* empty if @before cannot be decrypted */
} RECORD(record_key);

/* The cluster key is made, replaced (its generation is the next one) or locked or unlocked. Refused
 * (ERR_CONFLICT) unless the keys' revision is @expected_revision; that of @keys is given by apply.
 * A new key comes with all that was sealed by the one before: also refused (ERR_CONFLICT) when the
 * password of a registry is not in @registries, or is another by now, or a secret not in
 * @contents. */
struct change_key_set {
    int64_t expected_revision;
    struct cluster_keys keys;
    struct resealed *registries;
    size_t registries_n;
    struct content_key *contents; /* of all secrets */
    size_t contents_n;
    struct project_key *projects FIELD(.since = 10); /* stored projects that it lacks are dropped */
    size_t projects_n;
    struct sealed site_key FIELD(.since = 9);
    int64_t issuer_index FIELD(.since = 9); /* of the row that it was taken from */
    struct notifier_resealed *notifiers FIELD(.since = 9);
    size_t notifiers_n;
    struct git_resealed *git_sources FIELD(.since = 10);
    size_t git_sources_n;
    struct offsite_resealed *targets FIELD(.since = 10);
    size_t targets_n;
    struct record_key *records FIELD(.since = 12); /* as @projects */
    size_t records_n;
} RECORD(change_key_set);

/* A new CA takes over; the one before stays beside it. Refused (ERR_CONFLICT) as above, or while an
 * earlier change of the CA is not finished. */
struct change_ca_rotate {
    int64_t expected_revision;
    char *ca;             /* its certificate, PEM */
    char *cross;          /* its key certified by the CA before, PEM */
    struct sealed ca_key; /* its private key */
} RECORD(change_ca_rotate);

/* The CA before is forgotten, and tokens that do not name the present one go. Refused
 * (ERR_CONFLICT) as above, (ERR_NOTFOUND) when there is no CA before. */
struct change_ca_finish {
    int64_t expected_revision;
    struct bytes ca_hash; /* of the present CA */
} RECORD(change_ca_finish);

/* How a registry is reached, as a whole. Refused when a part of it is not as model.h says,
 * (ERR_CONFLICT) unless the modified_index of the row of its name is @expected_index (0: there must
 * be none), or when the password was sealed by another key than the cluster's. Result id: the
 * registry's. */
struct change_registry_set {
    struct registry registry; /* without id, times and indexes */
    int64_t expected_index;
} RECORD(change_registry_set);

/* It is forgotten, with the login. Refused (ERR_NOTFOUND) when it is not there, (ERR_CONFLICT)
 * unless its modified_index is @expected_index. */
struct change_registry_remove {
    int64_t registry_id;
    int64_t expected_index;
} RECORD(change_registry_remove);

/* All tasks of a service end and none is placed until it is started again; replicas and revision
 * stay. Fine when it is so already. */
struct change_service_stop {
    char *stack;
    char *service;
    bool start;
    enum stop_cause cause FIELD(.since = 11);
    char **others FIELD(.since = 12); /* more services of @stack */
    size_t others_n;
} RECORD(change_service_stop);

/* The spec of an earlier revision becomes a new revision of the service. Refused (ERR_NOTFOUND)
 * when it is not kept any more, (ERR_CONFLICT) when the service's revision is not
 * @expected_revision. Replicas stay as they are. Result id: the service's. */
struct change_service_rollback {
    char *stack;
    char *service;
    int64_t expected_revision;
    int64_t revision; /* 0: the last stable one before the present */
} RECORD(change_service_rollback);

/* All its tasks are replaced, as a rollout. Result id: the service's. */
struct change_service_restart {
    char *stack;
    char *service;
    char **others FIELD(.since = 12); /* more services of @stack */
    size_t others_n;
} RECORD(change_service_restart);

/* One service of a stack is marked removed; the stack goes with its last one. */
struct change_service_retire {
    char *stack;
    char *service;
} RECORD(change_service_retire);

/* The leader, as the rollout goes, or an operator, who pauses it or has it go on. Refused
 * (ERR_CONFLICT) when the service's revision is not @revision. ROLLOUT_ROLLING_BACK makes the spec
 * of stable_revision a new revision. */
struct change_rollout_set {
    int64_t service_id;
    int64_t revision;
    enum rollout_state state;
    char *message; /* why */
} RECORD(change_rollout_set);

/* A task is to go to another node: its successor is made ready there first. @node_id as
 * task.move_to. Refused when the task is to end or (ERR_INVALID) is of a global service. */
struct change_task_move {
    int64_t task_id;
    int64_t node_id;
    char *reason;
    bool is_optional FIELD(.since = 11);
    bool is_live FIELD(.since = 11);
} RECORD(change_task_move);

/* Stop a task and keep its slot stopped, or start it again. ERR_CONFLICT: the task has ended, or is
 * about to. ERR_INVALID: it belongs to a job or is a single container. */
struct change_task_stop {
    int64_t task_id;
    bool start;
    int64_t grace_ms; /* as task.stop_grace_ms */
} RECORD(change_task_stop);

/* The leader: a task that was held (DESIRED_READY) starts. Refused (ERR_CONFLICT) while another of
 * its slot is meant to run. */
struct change_task_release {
    int64_t task_id;
} RECORD(change_task_release);

/* A run of a job begins, or is skipped. Refused (ERR_INVALID) when the service is none,
 * (ERR_CONFLICT) when its modified_index is not @service_index, it is removed or stopped, or as
 * many runs as may be are under way. The first run takes the tasks that were there before there
 * were runs. Result id: the run's. */
struct change_job_start {
    int64_t service_id;
    int64_t service_index;
    int64_t scheduled_ms; /* the time that it is for; 0: none */
    char *cause;
    bool skip;     /* only note that it was due */
    char *message; /* why it is skipped */
} RECORD(change_job_start);

/* A run ends as @state, which is not JOB_RUNNING. Fine when it has ended; ERR_NOTFOUND when it is
 * gone. */
struct change_job_end {
    int64_t job_id;
    enum job_state state;
    char *message;
    bool seen FIELD(.since = 10); /* instead: only set job_run.seen */
} RECORD(change_job_end);

/* A version of a config or secret. Refused (ERR_CONFLICT) unless it is the one after the newest of
 * its kind and name, or when its key was sealed by another than the cluster's; (ERR_EXISTS) when
 * that one belongs to another stack. One made by hand: services that have the version before get
 * this one, as a new revision. Result id: its. */
struct change_content_add {
    struct content content;          /* without id, time and indexes */
    bool by_hand FIELD(.since = 10); /* of a stack's: no deploy follows, so update its services */
} RECORD(change_content_add);

/* All versions of one made by hand go. Refused (ERR_CONFLICT) while a service has it,
 * (ERR_NOTFOUND) when it is not there, (ERR_DENIED) when it came with a stack and was not
 * generated. */
struct change_content_remove {
    enum content_kind kind;
    char *base;
} RECORD(change_content_remove);

/* A network of no stack. Refused (ERR_EXISTS) when there is one of its name, or its range meets
 * another's. Result id: the network's. */
struct change_network_create {
    struct network network; /* without id, stack and indexes; prefix may be empty */
    bool ipv6;              /* it has IPv6 too; network.prefix6 may be empty */
} RECORD(change_network_create);

/* Refused (ERR_CONFLICT) while a service is in it, (ERR_DENIED) when it is a stack's. */
struct change_network_remove {
    char *name;
} RECORD(change_network_remove);

/* A volume of no stack. Refused (ERR_EXISTS) when there is one of its name. Result id: its. */
struct change_volume_create {
    struct volume volume; /* without id, stack and indexes */
} RECORD(change_volume_create);

/* It is forgotten; its content is the caller's business. Refused (ERR_CONFLICT) while a service has
 * it, or when its home is not @home_node_id. */
struct change_volume_remove {
    char *name;
    int64_t home_node_id;
} RECORD(change_volume_remove);

/* Its content is on @to_node_id from now on; 0: nowhere, the next task makes it anew. Refused
 * (ERR_CONFLICT) unless its home is @from_node_id, or while a task that is not over has it. */
struct change_volume_home {
    char *name;
    int64_t from_node_id;
    int64_t to_node_id;
} RECORD(change_volume_home);

/* A record of the user's own. One of the same name, type and value gets the time to live given.
 * Result id: the record's. */
struct change_dns_set {
    char *name;
    char *type;
    char *value;
    int64_t ttl;
} RECORD(change_dns_set);

/* All records of a name, of one type, or the one of that value go. ERR_NOTFOUND: there is none. */
struct change_dns_remove {
    char *name;
    char *type;  /* "": all */
    char *value; /* "": all */
} RECORD(change_dns_remove);

enum {
    REQUEST_ID_BYTES = 16,
    BATCH_BYTES_MAX = 1 << 20,
    BATCH_HEADER_BYTES = 16,
    BATCH_SLOW_BYTES = 32 << 10, /* so much takes a few milliseconds to apply */
    BATCH_SLOW_CHANGES = 128,    /* so many may, too */
};

/* A change on its way. */
struct change {
    enum change_kind kind;
    bool has_request_id;
    unsigned char request_id[REQUEST_ID_BYTES];
    int64_t begin; /* with a request id: of the state, when it was first asked for; 0: not known */
    void *body;    /* of change_type(kind), owned */
    struct author author; /* owned */
};

/* What became of a change: equal on every member. */
struct change_result {
    struct err err; /* code 0: done */
    int64_t id;     /* of what it made, if anything */
    int64_t index;  /* where it was applied */
};

/* The record type of a kind's body; NULL for a number this build does not know. */
const struct record_type *change_type(int kind);

/* The name of a kind ("STACK_DEPLOY"), "?" when unknown. */
const char *change_name(int kind);

/* Free the body and the author, and zero. */
void change_release(struct change *change);

/* Append one change in msgpack, as it stands in a batch. */
void change_encode(const struct change *change, struct buf *out);

/* Decode one change. ERR_UNSUPPORTED for an unknown kind, ERR_CORRUPT otherwise. */
int change_decode(const void *data, size_t len, struct change *ret_change, struct err *err);

/* ERR_TOOBIG for a change of @len bytes, which no entry takes: how large it may be, and what to do.
 */
int change_too_big(enum change_kind kind, size_t len, struct err *err);

/* ERR_UNSUPPORTED for a kind that is not known here. */
int change_unknown(uint64_t kind, struct err *err);

/* Append a batch of already encoded changes to @out: header, then the array. */
void batch_encode(int64_t now_ms, const struct buf *changes, size_t n, struct buf *out);

/* Say in the header of @batch, as batch_encode() made it, which level it was proposed at. Members
 * that do not know that level stop at it: applying what they do know would already differ. */
void batch_set_level(struct buf *batch, int level);

/* The level that whoever applies a batch must know, by its header. */
int batch_level(const void *data, size_t len);

/* True when a batch may take long to apply: it is large, or begins with a change of a whole stack.
 * Nothing is decoded; a damaged batch may get either answer. */
bool batch_is_slow(const void *data, size_t len);

/* Decode a batch into an array of changes, which the caller releases and frees. ERR_UNSUPPORTED
 * names an unknown version or kind (that member must stop, never diverge), ERR_CORRUPT the rest. */
int batch_decode(const void *data, size_t len, int64_t *ret_now_ms, struct change **ret_changes,
                 size_t *ret_n, struct err *err);

#endif
