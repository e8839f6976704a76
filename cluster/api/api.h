/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api - the verbs of a member: what each is asked and what it answers.
 *
 * One table (methods.h) serves every carrier. A verb is a name, the record of its request and the
 * record of its reply. Any member takes any verb: what changes the state goes on to the leader and
 * is answered once this member has applied it too; what belongs to another machine (logs, commands)
 * goes on to that one.
 *
 * To follow something, ask again: cluster.wait answers when the state has moved past an index,
 * logs.read and image.progress when there is more or wait_ms is over.
 */
#ifndef WHERRY_CLUSTER_API_API_H
#define WHERRY_CLUSTER_API_API_H

#include "cluster/api/api_build.h"
#include "cluster/api/api_builtin_registry.h"
#include "cluster/api/api_cancel.h"
#include "cluster/api/api_container.h"
#include "cluster/api/api_content.h"
#include "cluster/api/api_deploy.h"
#include "cluster/api/api_discover_machines.h"
#include "cluster/api/api_docker_access.h"
#include "cluster/api/api_egress.h"
#include "cluster/api/api_event.h"
#include "cluster/api/api_exec.h"
#include "cluster/api/api_git.h"
#include "cluster/api/api_health.h"
#include "cluster/api/api_host.h"
#include "cluster/api/api_host_path.h"
#include "cluster/api/api_image.h"
#include "cluster/api/api_ingress.h"
#include "cluster/api/api_network.h"
#include "cluster/api/api_network_check.h"
#include "cluster/api/api_notify.h"
#include "cluster/api/api_port.h"
#include "cluster/api/api_project_files.h"
#include "cluster/api/api_registry.h"
#include "cluster/api/api_replica_volumes.h"
#include "cluster/api/api_service.h"
#include "cluster/api/api_site_certs.h"
#include "cluster/api/api_stack.h"
#include "cluster/api/api_standalone.h"
#include "cluster/api/api_storage.h"
#include "cluster/api/api_ui.h"
#include "cluster/api/api_usage.h"
#include "cluster/api/api_user.h"
#include "cluster/api/methods.h"
#include "store/model.h"

struct empty {
    int64_t unused;
} RECORD(empty);

struct name_request {
    char *name FIELD(.scope = SCOPE_BY_METHOD);
} RECORD(name_request);

/* "" for all, "stack", "stack.service" or "stack.service.slot". A part is compared whole. */
struct filter_request {
    char *name FIELD(.scope = SCOPE_BY_METHOD);
} RECORD(filter_request);

/* --- cluster ------------------------------------------------------------------------------ */

struct init_request {
    char *pool;                 /* range for all networks; "" for 10.192.0.0/10 */
    enum encryption encryption; /* unset: auto */
} RECORD(init_request);

struct init_reply {
    char *cluster;    /* its uuid */
    char *address;    /* where others join */
    char *join_token; /* good for a day */
    char *address6;   /* the same for IPv6, if the node has both families */
} RECORD(init_reply);

struct join_request {
    char *address; /* of any node; "": find one on the link */
    char *token;
    bool replace; /* in the place of a member of this machine's name that is down */
} RECORD(join_request);

struct join_reply {
    char *cluster;
    int64_t node_id;
} RECORD(join_reply);

struct status_reply {
    char *cluster; /* "" when not a member of one */
    char *version;
    char *node; /* name of the member that answers */
    int64_t node_id;
    char *leader; /* "" when there is none now */
    int64_t term;
    int64_t index;
    int64_t behind;     /* entries this member's copy lacks, as far as it knows */
    bool cut_off;       /* the cluster was recovered without this member: it must join anew */
    int64_t contact_ms; /* since a leader last told it; 0 on the leader */
    int64_t level;      /* of changes that all members know (store/level.h) */
    int64_t voters;
    int64_t voters_up;
    int64_t quorum;
    int64_t losable; /* further voters that may be lost before writes stop */
    int64_t nodes;
    int64_t nodes_up;
    int64_t services;
    int64_t tasks;
    int64_t tasks_running;
    int64_t tasks_waiting; /* desired to run and not running, and slots without a task */
    char *lock;            /* "off"; "on"; "locked": on, and this member has not been opened */
    char *key;       /* of the cluster, here: "held", "locked", "missing", "witness", "none" */
    char **warnings; /* what somebody should look after, a sentence each */
    size_t warnings_n;
    char *oci_runtime;
    char *cgroups;
} RECORD(status_reply);

struct cluster_info {
    char *cluster; /* its uuid */
    char *pool;
    char *spread;                /* the node label that voters are spread over, "" for none */
    bool rebalance;              /* tasks move to where there is more room */
    struct backup_policy backup; /* as it holds: nothing is left to defaults but the folder */
    int64_t vxlan_id;
    int64_t created_ms;
    char **isolate; /* as in struct cluster */
    size_t isolate_n;
    char *docker;   /* what a mounted docker.sock allows by default: "admin" or "viewer" */
    int64_t copies; /* of new volumes */
    enum encryption encryption;
    int64_t sleep_reservation; /* percent of its reservations that a task with sleep counts at */
    int64_t log_history_bytes; /* for the logs of earlier tasks on each node; -1: none are kept */
    bool require_post;         /* the HTTP API refuses changes by GET */
    bool safe_deploys;         /* as in struct cluster */
    bool no_usage_history;     /* likewise */
} RECORD(cluster_info);

struct leave_request {
    bool yes; /* do it; else only say what it would cost */
} RECORD(leave_request);

struct cluster_set_request {
    bool set_spread;
    char *spread;
    bool set_rebalance;
    bool rebalance;
    struct backup_policy backup; /* as in struct change_cluster_set */
    bool set_isolate;
    char **isolate;
    size_t isolate_n;
    enum docker_role docker;    /* as in struct change_cluster_set */
    int64_t copies;             /* likewise */
    enum encryption encryption; /* likewise */
    int64_t sleep_reservation;  /* likewise */
    int64_t log_history_bytes;  /* likewise */
    bool set_require_post;
    bool require_post;
    bool set_safe_deploys;
    bool safe_deploys;
    bool set_usage_history;
    bool usage_history;
} RECORD(cluster_set_request);

struct wait_request {
    int64_t after;
    int64_t wait_ms; /* at most 30000 */
} RECORD(wait_request);

struct wait_reply {
    int64_t index;
} RECORD(wait_reply);

/* What the member knows of its caller, and where the others take calls. */
struct session_reply {
    char *cluster; /* its uuid */
    char *node;    /* name of the member that answers */
    char *name;    /* of the token; "" when it has none */
    char *role;    /* "admin", "deployer", "viewer" */
    char **stacks; /* the only ones it may see; none: all */
    size_t stacks_n;
    int64_t expires_ms; /* 0: never */
    char **addresses;   /* "10.0.0.1:7401", of all members, by node id */
    size_t addresses_n;
    bool is_login; /* the token is a login of the user @name */
} RECORD(session_reply);

/* Dial a member where its address in our book is of no use any more. */
struct connect_request {
    char *address;
} RECORD(connect_request);

struct connect_reply {
    int64_t node_id; /* who answered */
    char *name;
} RECORD(connect_reply);

/* --- tokens ------------------------------------------------------------------------------- */

struct token_request {
    enum token_kind kind;
    int64_t ttl_ms; /* 0: a day for join, for ever for call */
    char *name;     /* may be "" */
    enum token_role role;
    char **stacks;
    size_t stacks_n;
    bool witness;
    bool once;      /* a join token for only one node */
    char **domains; /* as in struct token */
    size_t domains_n;
} RECORD(token_request);

struct token_reply {
    char *token;
    char *address; /* where to use it */
    int64_t expires_ms;
    int64_t id;
    char *name;
    enum token_kind kind;
    enum token_role role;
    char **stacks;
    size_t stacks_n;
    char *address6; /* the same for IPv6, if the node has both families */
    bool once;      /* as requested; nodes before 0.10.0 ignore that request */
} RECORD(token_reply);

/* All of a token but its secret, which only its holder knows. */
struct token_info {
    int64_t id;
    char *name;
    char *kind;    /* "join", "call" */
    char *role;    /* "admin", "deployer", "viewer"; of join tokens "member", "witness" */
    char **stacks; /* its scope; none: all */
    size_t stacks_n;
    char *created_by;
    int64_t created_ms;
    int64_t expires_ms; /* 0: never */
    bool expired;
    bool once;      /* a join token for only one node */
    bool used;      /* that node has joined */
    char **domains; /* as in struct token */
    size_t domains_n;
} RECORD(token_info);

struct token_list_reply {
    struct token_info *tokens;
    size_t tokens_n;
} RECORD(token_list_reply);

/* --- nodes -------------------------------------------------------------------------------- */

struct node_info {
    int64_t id;
    char *name;
    char *address;
    char *status;       /* "up", "down" */
    char *availability; /* "active", "pause", "drain" */
    char *role;         /* "voter", "standby", "witness", "joining" */
    bool votes;
    bool leader;
    struct pair *labels;
    size_t labels_n;
    int64_t cpu_milli;
    int64_t memory_bytes;
    int64_t cpu_reserved_milli;
    int64_t memory_reserved_bytes;
    struct resource_info {
        char *name;
        int64_t count;
        int64_t reserved;
    } * resources;
    size_t resources_n;
    int64_t tasks; /* running */
    char *version;
    char *os;
    char *arch;
    int64_t joined_ms;
    int64_t status_ms;
    int64_t clock_offset_ms; /* from the right time, by the member that answers; 0: near */
    bool disk_full;          /* it takes no changes until there is room */
    int64_t disk_free_bytes; /* where its log is; 0: not known here */
    struct node_device *devices;
    size_t devices_n;
    char **cdi_errors;
    size_t cdi_errors_n;
    char *address6;               /* its IPv6 address, if it has both families */
    struct pair *assigned_labels; /* those of @labels that were set with node.label */
    size_t assigned_labels_n;
    struct node_swap swap;
    int64_t swap_reserved_bytes; /* what memory_reserved_bytes leaves out for sleeping tasks */
    struct node_os_image os_image;
} RECORD(node_info);

struct node_list_reply {
    struct node_info *nodes;
    size_t nodes_n;
} RECORD(node_list_reply);

struct node_remove_request {
    char *name;
    bool force;   /* also when it is up */
    bool yes;     /* whatever it costs */
    bool dry_run; /* only say what it would cost */
} RECORD(node_remove_request);

struct node_set_request {
    char *name;
    char *availability; /* "active", "pause", "drain" */
    bool yes;           /* whatever it costs */
    bool set_labels;
    struct pair *labels; /* besides those of its daemon's options */
    size_t labels_n;
    bool live; /* for "drain": the tasks take their memory along */
    bool
        interactive; /* a user can be asked, so a drain also waits for `yes` if files stay behind */
} RECORD(node_set_request);

/* The fields are those of struct change_node_hold. */
struct node_hold_request {
    char *name;
    int64_t duration_ms;
    bool pause;
} RECORD(node_hold_request);

struct node_label_request {
    char *name;
    struct pair *add; /* or replace */
    size_t add_n;
    char **remove; /* keys */
    size_t remove_n;
} RECORD(node_label_request);

struct node_label_reply {
    char **warnings; /* about tasks whose constraints the node no longer meets */
    size_t warnings_n;
} RECORD(node_label_reply);

/* A change that would cost more than the member it is about is made only with `yes`; else the
 * answer says what it would cost, one thing a line, and nothing is done. */
struct node_change_reply {
    bool done;
    char *warning; /* why it is not done, or what is worth knowing although it is */
} RECORD(node_change_reply);

/* --- keys --------------------------------------------------------------------------------- */

struct lock_set_request {
    char *to; /* "on", "off"; "rotate": on, with another unlock key */
} RECORD(lock_set_request);

struct lock_reply {
    char *unlock_key; /* "" for off */
} RECORD(lock_reply);

struct lock_open_request {
    char *unlock_key FIELD(.secret = true);
} RECORD(lock_open_request);

/* A member's certificate. */
struct ca_member {
    char *name;
    char *status;
    bool current;     /* it is of the CA of now */
    int64_t until_ms; /* 0: not known */
} RECORD(ca_member);

struct ca_info {
    char *ca; /* SHA-256 of the CA's certificate, as tokens have it */
    int64_t until_ms;
    char *before;           /* while the CA is changed: of the one before; "" else */
    int64_t tokens_before;  /* … and tokens that name it */
    int64_t members_before; /* … and members whose certificate is of it */
    struct ca_member *members;
    size_t members_n;
} RECORD(ca_info);

/* --- stacks and services ------------------------------------------------------------------ */

struct deploy_spec {
    char *name; /* short name */
    struct spec spec;
    /* The file itself asks for these defaults, so safe ones do not replace them. */
    bool asks_to_pause;
    bool rolls_back_stop_first;
} RECORD(deploy_spec);

struct deploy_request {
    char *name;
    char *project; /* identity of where the file is */
    bool adopt;
    bool prune;
    bool pull;             /* ask registries what the images' names stand for now */
    bool brief;            /* of a plan: services only, not what becomes of each task */
    int64_t next_revision; /* ERR_CONFLICT unless the stack would get this one; 0: any */
    struct deploy_spec *services;
    size_t services_n;
    char **networks; /* short names */
    size_t networks_n;
    char **volumes; /* full names */
    size_t volumes_n;
    struct deploy_network *own_networks; /* as in struct change_stack_deploy */
    size_t own_networks_n;
    struct deploy_volume *own_volumes;
    size_t own_volumes_n;
    /* What its configs and secrets are: kind, base, data, labels. Specs have them by base, as they
     * have those that are in the cluster already. */
    struct content *contents;
    size_t contents_n;
    struct bytes source; /* an encoded struct pasted_source to keep with the stack, or none */
    bool renew_volumes;  /* its services get new slot volumes */
    /* An encoded struct stored_project to keep with the stack, encrypted; or none. */
    struct bytes stored FIELD(.secret = true);
    char **keep; /* services that @prune spares, although they are not in @services */
    size_t keep_n;
    char *commit; /* full hash of the git commit that is deployed, for events and history */
    /* Secrets among @contents, by base, whose stored value wins
     * (node/security/trust/kept_secrets.h). */
    char **kept_secrets;
    size_t kept_secrets_n;
    /* A user has marked the kept secrets, so none of them may be a setting of a chart. It only
     * matters for names with a dot, and release 0.10.0 refuses it. */
    bool kept_by_user;
    enum on_danger on_danger;
    struct deploy_files files;
    enum deploy_when when;
    bool pulls_latest; /* as in git_spec_follows_tag() */
    struct deploy_import import;
    bool safe_defaults; /* as if the cluster had safe_deploys */
    bool is_edit;       /* the web UI has changed the stored files */
    /* plan_reply.index of the plan that was confirmed. If the stack has changed since, the deploy
     * fails with REASON_STACK_CHANGED. 0: there was no such plan. */
    int64_t planned_index;
    /* If this changes a stack that has data, the volumes of plan_reply.backup must have been backed
     * up after the Raft index @backup_index. Otherwise it fails with REASON_BACKUP_REQUIRED. */
    bool backs_up;
    int64_t backup_index; /* offsite_run_reply.index */
} RECORD(deploy_request);

/* The revision that a deploy has left a service at. It may have a newer one already. */
struct deployed_service {
    char *name; /* "app.web" */
    int64_t revision;
} RECORD(deployed_service);

struct deploy_reply {
    int64_t revision;
    int64_t index;
    char **left; /* services of the stack that are not in the file and stay */
    size_t left_n;
    char **warnings;
    size_t warnings_n;
    char **notes; /* worth knowing, but no cause for concern */
    size_t notes_n;
    struct deployed_service *services; /* of the request; none from a release before 0.11.0 */
    size_t services_n;
    struct deploy_finding *findings; /* the messages of the node's own are among @warnings too */
    size_t findings_n;
    int64_t number; /* of the stack's deploy that is current now; 0 from a release before 0.12.0 */
} RECORD(deploy_reply);

/* One line of a plan: action "create", "update", "scale", "keep", "remove", "leave" for a service;
 * "place", "replace", "move", "stop" and "wait" for what becomes of a slot; "serve" and "withdraw"
 * for a web address. */
struct plan_item {
    char *action;
    char *object;       /* "app.web" or "app.web.2" */
    char *node;         /* where the slot's task is in the end, or for "stop" was */
    char *detail;       /* what changes, or why it waits */
    bool settings_only; /* an update of settings that restart nothing; @detail names no field */
    char *reason;       /* of the actions "data" and "dangerous", which are findings */
} RECORD(plan_item);

/* A line that a service's Compose settings gain or lose. Passwords in it are masked. */
struct setting_change {
    char *object; /* "app.web" */
    bool is_added;
    char *key; /* these two as in struct service_setting */
    char *value;
} RECORD(setting_change);

struct plan_reply {
    bool changes; /* false: a deploy would do nothing */
    struct plan_item *items;
    size_t items_n;
    char **warnings;
    size_t warnings_n;
    struct deploy_finding *findings; /* as in struct deploy_reply */
    size_t findings_n;
    int64_t index;    /* of the state that a deploy or rollback was planned from */
    int64_t restores; /* the deploy that a rollback returns to; 0: only some services go back */
    /* What a deploy has to back up first, or what a rollback with data restores. */
    struct deploy_backup backup;
    struct setting_change *settings; /* a brief plan of a deploy has none */
    size_t settings_n;
} RECORD(plan_reply);

/* One deploy in the history of a stack. */
struct deploy_info {
    int64_t number;
    bool current;
    int64_t made_ms;
    enum deploy_kind kind;
    int64_t restores; /* as in struct deploy_record */
    char *by;         /* these two as in struct event_info */
    char *commit;
    char *project; /* where it was deployed from */
    char *outcome; /* "deploying", "done", "failed", or "replaced" before it had ended */
    bool undone;   /* a rollback came next */
    bool has_files;
    struct plan_item *changes; /* from the deploy before, if that is kept */
    size_t changes_n;
    struct deploy_backup backup; /* these two as in struct deploy_record */
    bool with_data;
} RECORD(deploy_info);

/* The newest last. */
struct stack_history_reply {
    char *name;
    struct deploy_info *deploys;
    size_t deploys_n;
} RECORD(stack_history_reply);

struct service_info {
    int64_t id;
    char *name; /* "app.web" */
    char *stack FIELD(.scope = SCOPE_STACK);
    char *mode;
    char *image;
    int64_t replicas; /* wanted; of global services the nodes that fit */
    int64_t running;
    int64_t healthy;
    int64_t sleeping; /* of those that are running */
    int64_t complete; /* of jobs */
    int64_t updated;  /* running the newest revision */
    int64_t revision;
    bool removed;
    char *state; /* "running", "starting", "updating", "waiting", "failed", "complete", "removing",
                    "stopped", "paused", "rolling back", "failing" */
    char *message; /* why not running */
    char **ports;  /* "8080->80/tcp" */
    size_t ports_n;
    bool stopped;
    char *cause;           /* of its revision */
    char *rollout;         /* as rollout_state_names */
    char *rollout_message; /* why it is paused or went back */
    struct spec spec;
    int64_t created_ms;
    int64_t updated_ms;
    /* As in the worst finding of `wherry status` about it. Without one, only @condition is set. */
    char *condition; /* to show: @state, or "failing", "degraded", "rolled back", "complete" */
    char *problem;
    char *advice;
    char *reason;
    char *severity;   /* the finding's level */
    char *git_commit; /* that its stack last got from its git source */
    char *git_error;  /* the last error of that source */
    struct autoscale_state autoscale;
    bool migration;    /* another service or a deploy waits for it to complete */
    bool withdrawn;    /* it is a migration whose release was rolled back */
    bool left_stopped; /* a cluster restore has stopped it, because it lacks its data */
    /* What a drain does to its tasks, by their data: "move", "copy", "switch" or "wait". It is
     * empty in a brief answer, and in that of release 0.10.0 or earlier. */
    char *on_drain;
} RECORD(service_info);

/* In a brief answer (struct call) specs have only what tables and rollouts need. A caller of
 * release 0.8.0, which takes no answer in parts, gets them so as well when all is too long for it.
 */
struct service_list_reply {
    struct service_info *services;
    size_t services_n;
} RECORD(service_list_reply);

struct scale_request {
    char *name; /* "app.web" */
    int64_t replicas;
} RECORD(scale_request);

struct task_info {
    int64_t id;                                /* 0: a slot that has no task yet */
    char *name;                                /* "app.web.2" */
    char *service FIELD(.scope = SCOPE_STACK); /* "app.web" */
    int64_t slot;
    char *node; /* its name */
    char *image;
    char *desired;
    char *state; /* as task_state_names, or "pending" for a slot without task */
    char *health;
    int64_t run;
    int64_t restarts;
    int64_t exit_code;
    char *message;
    char **addresses;
    size_t addresses_n;
    char *network_of; /* the task whose network it shares, "app.vpn.1"; "": it has its own */
    int64_t revision;
    int64_t created_ms;
    int64_t state_ms;
    char *moves_to;        /* a member's name, "another member"; "": it stays */
    char *move_reason;     /* why it moves, or why it did not */
    int64_t restored_from; /* the ID of the task whose memory it has taken over; 0: none */
    bool away;             /* its node is down: all this is what that last said */
    char *reason;          /* of @message (base/reason.h) */
    bool failing;          /* `wherry status` reports it, even if it is running right now */
    bool sleeping;         /* it is running, as far as @state goes, and the next request wakes it */
    int64_t sleeping_ms;   /* since when */
    char *last_failure;    /* why a run failed, until the task has recovered; "": none has */
    char *summary;         /* @message and @last_failure in one line, for people */
    char *standing;        /* as task_standing_names; "": the node's release is older than 0.11.0 */
    int64_t job_run;       /* the number of its job's run; 0: it belongs to none */
    bool earlier;          /* it is from its node's history (logs.kept), and ended at @state_ms */
    struct failed_run recovered_from; /* set if it has failed, and is now healthy or complete */
    struct written_files written;     /* its data outside volumes, as its node last saw it */
} RECORD(task_info);

struct task_list_reply {
    struct task_info *tasks;
    size_t tasks_n;
} RECORD(task_list_reply);

/* --- logs --------------------------------------------------------------------------------- */

/* One task's log after the cursor. The first request of a reader has a cursor of zeros and
 * perhaps tail. */
struct logs_request {
    int64_t task_id;
    int64_t run;
    int64_t file;
    int64_t offset;
    bool has_tail;
    int64_t tail;    /* last lines only, with has_tail on the first request */
    int64_t wait_ms; /* wait for more, at most 30000 */
    char *kept_on;   /* the member whose logs.kept named the task; "" for those of task.list */
    bool only_run;   /* read just the last @tail lines of @run */
    /* Only lines with this text, in this time range (base/container/log_filter.h); "" and 0 set no
     * limit. @tail counts those lines. A reply may have none although there is more. */
    char *grep;
    int64_t since_ms;
    int64_t until_ms;
} RECORD(logs_request);

/* List the earlier tasks whose logs @node still has. */
struct kept_logs_request {
    char *node;
    char *name; /* "stack", "stack.service" or "stack.service.slot" */
    bool all;   /* not only the last tasks of stopped services; then @name may be "" */
} RECORD(kept_logs_request);

struct logs_reply {
    struct bytes lines; /* CRI text format, whole lines */
    int64_t run;
    int64_t file;
    int64_t offset;
    bool more;  /* there is more to read now */
    bool ended; /* the task is gone, or will write nothing more that was asked for */
} RECORD(logs_reply);

/* --- images of one member ------------------------------------------------------------------ */

enum {
    UPLOAD_BEAT_MS = 10000,
};

/* A piece of an archive: id "" starts an upload; the reply names it. */
struct upload_request {
    char *id;
    int64_t offset;
    struct bytes data; /* at most 1 MiB */
    /* Another piece, if need be without data, follows within UPLOAD_BEAT_MS: when none does for
     * some time, the caller is gone. Without it an upload may rest for an hour. */
    bool beats;
} RECORD(upload_request);

struct upload_reply {
    char *id;
    int64_t offset; /* where to go on */
} RECORD(upload_reply);

struct image_load_request {
    char *upload; /* id of a finished upload */
    char *name;   /* for an archive that names nothing */
    char *file;   /* what the archive is called: "app.tar" */
    /* With a config (JSON, as in an image), the archive is a root file system to import. */
    char *config;
    char *url;      /* to download the root file system from, instead of an upload */
    char *message;  /* for the history of an imported image */
    char *platform; /* of an imported image; "": the node's */
} RECORD(image_load_request);

struct image_pull_request {
    char *name;
    char **plain_http; /* registries to speak plain HTTP with */
    size_t plain_http_n;
    char *node;                  /* the member that is to have it; "": the one that is called */
    char *platform;              /* "linux/arm64"; NULL: the member's own */
    bool members_only;           /* ask no registry */
    struct registry_login login; /* instead of the cluster's */
} RECORD(image_pull_request);

struct image_push_request {
    char *name;
    char **plain_http;
    size_t plain_http_n;
    char *node;
    struct registry_login login; /* instead of the cluster's */
} RECORD(image_push_request);

struct job_reply {
    char *job;
} RECORD(job_reply);

struct job_request {
    char *job;
    char *seen; /* the text last seen: answered when it is another */
    int64_t wait_ms;
    char *node; /* the member whose job it is; "": the one that is called */
} RECORD(job_request);

struct job_progress {
    bool done;
    char *text;    /* for people */
    int64_t code;  /* wire number, 0: well */
    char *message; /* with a code */
    char **names;  /* of the images, when done */
    size_t names_n;
    int64_t bytes;                /* that a prune gave, or would give */
    struct image_checked checked; /* by a check */
    char *reason;                 /* with a code: as in struct err */
    char *object;
} RECORD(job_progress);

struct image_info {
    char *name;
    char *digest;
    int64_t size_bytes;
    int64_t created_ms;
    int64_t used_ms;
    int64_t containers; /* made from it */
    bool kept;          /* a service or an earlier revision of one needs it */
    bool damaged;       /* it cannot be run */
    char *config_digest;
} RECORD(image_info);

struct image_list_reply {
    struct image_info *images;
    size_t images_n;
} RECORD(image_list_reply);

/* --- backup ------------------------------------------------------------------------------- */

/* Id "" takes a copy of the state, which is in the reply's name from then on. A piece of it, or
 * with @done: nobody needs it any more. */
struct backup_read_request {
    char *id;
    int64_t offset;
    bool done;
} RECORD(backup_read_request);

struct backup_read_reply {
    char *id;
    int64_t size;      /* of the whole file, cluster/backup.h */
    struct bytes data; /* from the offset on; none at its end */
} RECORD(backup_read_reply);

struct backup_list_request {
    char *node; /* whose; "": of the called one */
} RECORD(backup_list_request);

struct backup_entry {
    char *node;
    char *path;    /* there */
    char *cluster; /* the first digits of its uuid */
    int64_t at_ms;
    int64_t index; /* of the state in it */
    int64_t size;
} RECORD(backup_entry);

/* Backups that a member wrote by itself, the newest first. */
struct backup_list_reply {
    struct backup_entry *backups;
    size_t backups_n;
} RECORD(backup_list_reply);

struct restore_request {
    char *upload;                         /* id of a finished upload, which is a backup */
    bool forget_homes;                    /* volumes start empty wherever they are needed first */
    bool dry_run;                         /* check everything, do nothing */
    char *site_key FIELD(.secret = true); /* keeps the certificates of sites */
    char *old_key FIELD(.secret = true);  /* keeps the secrets (node/backup/state/old_key.h) */
} RECORD(restore_request);

struct restore_reply {
    char *cluster;    /* uuid of the new one; "" after a dry run */
    char *address;    /* where others join */
    char *join_token; /* good for a day */
    char *from;       /* uuid of the cluster in the backup */
    int64_t from_index;
    int64_t from_ms; /* when the backup was made */
    int64_t stacks;
    int64_t services;
    int64_t tasks;        /* that are not carried over */
    int64_t tokens;       /* likewise */
    int64_t members;      /* likewise */
    int64_t homes_here;   /* volumes whose home had this machine's name */
    int64_t homes_away;   /* volumes that wait for a member of their home's name */
    int64_t homes_forgot; /* volumes that start empty */
    char **logins;        /* registries that need a login again */
    size_t logins_n;
    int64_t secrets;      /* versions of secrets that are to be set again */
    int64_t certificates; /* of sites in the backup */
    int64_t git_sources;  /* that are paused, and have lost their credentials */
} RECORD(restore_reply);

/* The longest times the loop was away, since the last call. */
struct stalls_reply {
    int64_t longest_us;
    int64_t turns;
    int64_t over_20ms;
    int64_t over_100ms;
    int64_t start_us; /* that the daemon took to load what is stored, before its first turn */
} RECORD(stalls_reply);

/* --- recover: what a member whose cluster lost its quorum has; no verb ---------------------- */

struct recover_member {
    int64_t id;
    char *name;
    char *address;
    char *role; /* "voter", "standby", "joining", "none" */
    bool self;
} RECORD(recover_member);

struct recover_report {
    char *cluster;
    char *node; /* name of this member; "" when its state does not have it */
    int64_t node_id;
    char *role;
    bool witness;
    bool cut_off; /* the cluster was recovered without it */
    int64_t term;
    int64_t index;      /* of the last entry of its log */
    int64_t index_term; /* … and that one's term */
    int64_t committed;  /* up to there its log is known to be committed */
    int64_t epoch;
    int64_t heard_ms; /* when it last learned of a commit; 0: not known */
    int64_t voters;
    int64_t services;
    int64_t tasks;
    struct recover_member *members;
    size_t members_n;
} RECORD(recover_report);

#endif
