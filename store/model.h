/* SPDX-License-Identifier: Apache-2.0 */
/*
 * model - the nouns of a cluster: the rows of the replicated state. A service's spec is in spec.h.
 *
 * Each is a record (record.h) with a struct record_type. Ids are given out by apply from one
 * counter and never used again. Times are wall-clock milliseconds put in by the proposer, durations
 * are milliseconds, sizes bytes, CPU thousandths of a core. An int64_t of 0 and an empty string
 * mean "not given" wherever the comment names no default.
 *
 * created_index and modified_index are the raft index of the change that made or last changed the
 * row: a change planned from a row carries the modified_index it saw.
 */
#ifndef WHERRY_STORE_MODEL_H
#define WHERRY_STORE_MODEL_H

#include "base/container/written_files.h"
#include "base/net/address_use.h"
#include "store/author.h"
#include "store/node/node_os_image.h"
#include "store/node/node_swap.h"
#include "store/replication/replication_state.h"
#include "store/spec/spec.h"
#include "store/spec/stack_inputs.h"
#include "store/task/live_move.h"

/* A value encrypted by a key that the state does not hold (cluster/pki/seal.h). */
struct sealed {
    int64_t generation; /* of the cluster key; 0: by another */
    struct bytes data;
} RECORD(sealed);

/* What the state says of the cluster key, which it does not hold itself: members that are no
 * witnesses do. Generation 0: there is none yet. */
struct cluster_keys {
    int64_t generation;   /* of the cluster key in use, from 1 */
    struct bytes check;   /* its check value, 32 bytes */
    struct sealed ca_key; /* the CA's private key, PEM */
    bool locked;          /* members keep the key in memory only */
    struct sealed wrap;   /* locked: the cluster key by the unlock key */
    struct sealed unlock; /* locked: the unlock key's text by the cluster key */
    int64_t revision;     /* counts changes of keys and CA: a change names the one it saw */
} RECORD_AS(cluster_keys, "keys");

/* When members write backups by themselves. */
struct backup_policy {
    char *schedule; /* as crontab(5) writes it (base/time/cron.h), or "off"; "": BACKUP_SCHEDULE */
    char *zone;     /* its time zone; "": UTC */
    int64_t keep;   /* the newest of each member; 0: BACKUP_KEEP */
    char *folder;   /* on each member; "": "backups" in its data folder */
} RECORD(backup_policy);

#define BACKUP_SCHEDULE "@daily"

enum {
    BACKUP_KEEP = 7,
    BACKUP_KEEP_MAX = 1000,
};

/* Which pairs of nodes encrypt their traffic. A pair that has no direct IPv4 path always does. */
enum encryption {
    ENCRYPTION_UNSET, /* the cluster is older than the setting: as off, with a note in status */
    ENCRYPTION_AUTO,  /* those whose kernels have WireGuard, from their first handshake on */
    ENCRYPTION_ON,    /* all */
    ENCRYPTION_WAN,   /* all that do not share a link */
    ENCRYPTION_OFF,
} WORDS(encryption);

/* The assigned labels of a node that was in the backup that the cluster was restored from. */
struct saved_labels {
    char *node;
    struct pair *labels;
    size_t labels_n;
} RECORD(saved_labels);

/* Addresses that are in use outside the cluster (store/network/outside_use.h). */
struct outside_use {
    enum use_kind kind;
    char *range; /* "10.212.128.0/20" */
    char *node;  /* the name of the node that needs them; empty in a report */
} RECORD(outside_use);

/* The cluster itself: one row, id 1. */
struct cluster {
    int64_t id;
    char *uuid;     /* 32 hexadecimal digits */
    char *ca;       /* its certificate, PEM */
    char *ca_old;   /* while the CA is changed: the one before */
    char *ca_cross; /* … and the new one's key, certified by the one before */
    struct cluster_keys keys;
    char *pool;        /* range of all networks, "10.192.0.0/10" */
    int64_t vxlan_id;  /* drawn at init, so that two clusters on one link do not mix */
    char *spread;      /* the node label whose values voters are spread over; "": none */
    int64_t level;     /* of changes that may be used (level.h); 0 is the first */
    bool no_rebalance; /* tasks stay where they are when there is more room elsewhere */
    struct backup_policy backup;
    struct ingress_settings ingress FIELD(.since = 9);
    char **isolate FIELD(.since = 9); /* who gets virtual machines: "token:ROLE", "stack:NAME" */
    size_t isolate_n;
    bool docker_viewer FIELD(.since = 10); /* a mounted docker.sock is read-only by default */
    int64_t copies FIELD(.since = 10);     /* of new volumes; 0: one */
    enum encryption encryption FIELD(.since = 10);
    int64_t encryption_ms FIELD(.since = 10); /* when it was set, always rising; 0: at creation */
    struct saved_labels *saved_labels FIELD(.since = 10); /* until a node of that name joins */
    size_t saved_labels_n;
    /* The percentage of its reservations that a task which may sleep counts at; 0: the default. */
    int64_t sleep_reservation FIELD(.since = 10);
    /* What each node may keep of the logs of earlier tasks; 0: the default; -1: nothing. */
    int64_t log_history_bytes FIELD(.since = 11);
    bool require_post FIELD(.since = 11);           /* the HTTP API refuses changes by GET */
    struct outside_use *outside FIELD(.since = 12); /* the parts of @pool that networks avoid */
    size_t outside_n;
    bool safe_deploys FIELD(.since = 12);      /* see node/plan/safe_defaults.h */
    bool no_usage_history FIELD(.since = 12);  /* see node/monitor/usage/usage_recorder.h */
    struct route_spec ui FIELD(.since = 12);   /* see store/network/ui_site.h; no host: none */
    char **former_ui_hosts FIELD(.since = 12); /* the names that it had before, oldest first */
    size_t former_ui_hosts_n;
    /* How often it was recovered from a lost quorum. */
    int64_t epoch;
    int64_t created_ms;
    int64_t created_index;
    int64_t modified_index;
} RECORD(cluster);

enum {
    LOG_HISTORY_DEFAULT_BYTES = 512 << 20,
    STACK_SOURCE_MAX = 64 << 10,
    STORED_PROJECT_MAX = 128 << 10,
};

/* What the command line read for a stack's last deploy (cluster/api/stored_project.h). */
struct sealed_project {
    struct sealed data; /* by @key */
    struct sealed key;  /* by the cluster key */
    bool for_admins;    /* one of its services reaches the host */
} RECORD(sealed_project);

/* A deployed Compose project. */
struct stack {
    int64_t id;
    char *name;
    char *project;    /* identity of the project it came from */
    int64_t revision; /* counts deploys; a deploy names the one it was planned from */
    /* From feature level 12, the records of its deploys have these two instead. */
    struct bytes source FIELD(.since = 9); /* what the web page deployed, to edit it again */
    struct sealed_project stored FIELD(.since = 10);
    bool by_deployer FIELD(.since = 10); /* a deployer has deployed it (egress.h) */
    int64_t created_ms;
    int64_t updated_ms;
    int64_t created_index;
    int64_t modified_index;
    struct stack_inputs inputs FIELD(.since = 11);
    bool by_tenant FIELD(.since = 12); /* see stack_is_of_tenant(); never cleared */
} RECORD(stack);

/* Where the replacement of tasks by those of service.revision is. */
enum rollout_state {
    ROLLOUT_NONE, /* the first revision, or one before there were states */
    ROLLOUT_UPDATING,
    ROLLOUT_PAUSED, /* rollout_message says why; goes on when told to */
    ROLLOUT_DONE,
    ROLLOUT_ROLLING_BACK WORD("rolling back"), /* the revision is a copy of an earlier one */
    ROLLOUT_ROLLBACK_PAUSED WORD("rollback paused"),
    ROLLOUT_ROLLED_BACK WORD("rolled back"),
} WORDS(rollout_state);

struct task_address {
    int64_t network_id;
    char *address;  /* "10.192.16.5" */
    char *address6; /* "fd00::5"; "": its network has no IPv6 */
} RECORD_AS(task_address, "address");

/* The address that one of spec.names has for itself in one network. */
struct name_address {
    char *name;
    struct task_address address;
} RECORD(name_address);

/* What a user's own action stores as a cause or rollout_message. A stored value that code compares,
 * also in released nodes: it must not be reworded. */
#define CAUSE_MANUAL "by hand"

/* The cause of a revision that a deploy made. Stored and compared too. */
#define CAUSE_DEPLOYED "deployed"

/* That of a restart, and how that of a restart with another service begins. */
#define CAUSE_RESTARTED "restarted"

/* That of a rollback, which is followed by the number of the revision that it copied, or by
 * "deploy" and a number if the service has been removed since. */
#define CAUSE_ROLLED_BACK "rolled back to "

/* A slot whose task was stopped with `docker stop`. */
struct stopped_slot {
    int64_t slot;
} RECORD(stopped_slot);

/* The modification time of all files in the copies of a file set (base/fs/fileset.h). */
struct files_time {
    char *digest;
    int64_t modified_ms; /* a whole second */
} RECORD(files_time);

/* Who has stopped a service, and why. All but the first are stops that Wherry has made. */
enum stop_cause {
    STOP_MANUAL,       /* a person asked for it, or the release that stopped it did not say */
    STOP_NO_BACKUP,    /* a cluster restore found no backup of its anonymous volumes */
    STOP_NO_NODE_DATA, /* it is global, and a cluster restore has no volumes for one of the nodes */
    STOP_YIELDED,      /* it belongs to a preview that has made room for production */
} WORDS(stop_cause);

/* Whether a revision has shown that it works (store/apply/task/evidence.h). */
enum proof {
    PROOF_GIVEN,   /* a task of it has worked; or it is a job's, or from an earlier release */
    PROOF_UNTRIED, /* no task of it has been placed */
    PROOF_PENDING,
} WORDS(proof);

struct service {
    int64_t id;
    int64_t stack_id;
    char *stack;      /* the stack's name */
    char *name;       /* short name, "web"; users say "stack.web" */
    int64_t revision; /* of its spec, from 1; a deploy that changes nothing keeps it */
    bool removed;     /* going away: its tasks are being ended */
    bool stopped;     /* it is to have no tasks until it is started; see @stop_cause */
    struct spec spec;
    char *cause;         /* of the revision: "deployed", "rolled back to 3", "restarted" */
    int64_t revision_ms; /* when it was made */
    enum rollout_state rollout;
    int64_t rollout_ms;    /* since when */
    char *rollout_message; /* why it is paused or went back */
    int64_t
        stable_revision;  /* the last before it that was rolled out whole; a rollback goes there */
    int64_t scheduled_ms; /* of a job with a schedule: the last time that was dealt with */
    int64_t runs;         /* of a job: begun so far */
    struct task_address *addresses; /* that stand for its healthy tasks, one a network */
    size_t addresses_n;
    struct task_address *reserved; /* what its attachments' @address keep for it */
    size_t reserved_n;
    struct pair *paused FIELD(.since = 9); /* hosts under maintenance, each with its message */
    size_t paused_n;
    struct route_weight *weights FIELD(.since = 10); /* set by hand; see route_weight_of() */
    size_t weights_n;
    struct auto_update_state auto_update FIELD(.since = 9);
    int64_t created_ms;
    int64_t updated_ms;
    int64_t created_index;
    int64_t modified_index;
    /* Tasks in these slots stay stopped until they are started, or a revision replaces them. */
    struct stopped_slot *stopped_slots FIELD(.since = 10);
    size_t stopped_slots_n;
    struct files_time *files_times FIELD(.since = 10); /* of this revision and the one before */
    size_t files_times_n;
    struct autoscale_state autoscale FIELD(.since = 10);
    struct author author FIELD(.since = 10); /* of the revision */
    enum stop_cause stop_cause FIELD(.since = 11);
    /* Its release came from a rollback. Unlike @cause, this outlasts a restart. */
    bool rolled_back FIELD(.since = 11);
    enum proof proof FIELD(.since = 11); /* of its revision */
    /* Its release had not started when a migration that it waited for was rolled back. */
    bool lacks_migration FIELD(.since = 11);
    /* Each of spec.names that has ports has one in every network of @addresses. */
    struct name_address *name_addresses FIELD(.since = 11);
    size_t name_addresses_n;
    /* Its macvlan interfaces are called ethN. Those of an older service stay lanN, because the
     * files in its volumes may name them. */
    bool eth_names FIELD(.since = 12);
    char **heirs FIELD(.since = 12); /* see store/apply/storage/heir.h */
    size_t heirs_n;
    /* Its deploy was undone, so it gets no new task or run until it is deployed or restarted. */
    bool withdrawn FIELD(.since = 12);
    /* It is withdrawn, and a restore has undone what it did, so the next deploy runs it again. */
    bool is_reverted FIELD(.since = 12);
    /* The revision of a restart that deletes what the older tasks wrote (task_layer.h), or 0. */
    int64_t freeing_revision FIELD(.since = 12);
} RECORD(service);

enum {
    REVISIONS_KEPT = 10, /* of a service, besides its newest and those that tasks run */
};

/* A spec that a service had before. */
struct revision {
    int64_t id;
    int64_t service_id;
    int64_t revision;
    struct spec spec;
    char *cause; /* as in struct service */
    int64_t revision_ms;
    int64_t created_index;
    int64_t modified_index;
    struct author author FIELD(.since = 10);
    /* How it stood when it was replaced: */
    bool unfinished FIELD(.since = 11); /* it had never worked, or its rollout had not ended */
    bool untried FIELD(.since = 11);    /* no task of it had been placed */
    bool completed FIELD(.since = 11);  /* all of its tasks had completed */
    bool removed FIELD(.since = 12);    /* its service was being removed */
} RECORD(revision);

enum job_state {
    JOB_RUNNING,
    JOB_SUCCEEDED, /* all its tasks completed */
    JOB_FAILED,    /* a task gave up, or it took too long */
    JOB_CANCELED,  /* by hand, by a newer run, or its service was stopped or changed */
    JOB_SKIPPED,   /* due, but not begun: the one before still ran, or nobody was there to begin */
} WORDS(job_state);

/* One run of a service that is a job. */
struct job_run {
    int64_t id;
    int64_t service_id;
    int64_t number;       /* counts the service's runs, from 1 */
    int64_t revision;     /* of the spec it began with */
    int64_t scheduled_ms; /* when it was due; 0: it follows no schedule */
    int64_t started_ms;
    int64_t ended_ms; /* 0: it runs */
    enum job_state state;
    char *cause;   /* "schedule", "deployed", "by hand" */
    char *message; /* why it ended as it did */
    int64_t created_index;
    int64_t modified_index;
    bool seen FIELD(.since = 10); /* its user watched it end, so a failure needs no report */
} RECORD(job_run);

enum {
    JOB_HISTORY_DEFAULT = 5, /* ended runs of a service that are kept */
    JOB_HISTORY_MAX = 100,
    JOB_ACTIVE_MAX = 16, /* runs of one service at once */
    CATCH_UP_DEFAULT_MS = 60000,
    LEASE_DEFAULT_MS = 15000,
    LEASE_MIN_MS = 5000,
    LEASE_MAX_MS = 600000,
    SCHEDULE_MAX = 200, /* bytes of a schedule */
    TIME_ZONE_MAX = 64,
};

enum task_desired {
    DESIRED_RUN,
    DESIRED_END,   /* stop it; then the leader removes the task */
    DESIRED_READY, /* get the image, make the container and wait (TASK_WAITING) to be released */
} WORDS(task_desired);

/* What the task's own node says of it. Within a run it only moves down this list, except that
 * waiting may also follow starting and running: the run is over, the next one comes. */
enum task_state {
    TASK_NEW,      /* placed; the node has said nothing yet */
    TASK_FETCHING, /* waiting for its image */
    TASK_CREATING, /* files, network */
    TASK_WAITING,  /* next run comes after a delay, or a dependency is not there yet */
    TASK_STARTING,
    TASK_RUNNING,
    TASK_COMPLETE, /* exited with 0 and is not to run again */
    TASK_FAILED,   /* gave up: exit_code and message say why */
    TASK_ENDED,    /* stopped as desired; nothing of it is left on the node */
} WORDS(task_state);

enum task_health {
    HEALTH_NONE, /* the spec has no check: running is healthy */
    HEALTH_STARTING,
    HEALTH_HEALTHY,
    HEALTH_UNHEALTHY,
} WORDS(task_health);

/* What is wrong with a task although it may be running. Its node sets and clears it, by its own
 * clock (node/task/agent/agent_problem.c). */
struct task_problem {
    char *reason;        /* base/reason.h; "": there is no problem */
    char *message;       /* of a crash loop: how the last run ended */
    int64_t crashes;     /* in the crash loop; 0: it is another problem */
    int64_t interval_ms; /* the longest time that it ran between two of them */
    int64_t port;        /* that nothing listens on */
    bool partial;        /* it still serves: on its other ports, or with its other processes */
} RECORD(task_problem);

/* How many of its published and ingress ports a task has opened in this run. Both are 0 if it has
 * a health check, or if its node cannot see its sockets (task_serving.h). */
struct task_ports {
    int64_t open;
    int64_t closed;
    bool awaited FIELD(.since = 12); /* it is still expected to open task.inherited_ports */
} RECORD(task_ports);

/* The run with which the latest series of failures of a task began. */
struct failed_run {
    int64_t task_id; /* an earlier task's, if the replica has moved since; 0: none has failed */
    int64_t run;
    int64_t index; /* of the change that reported it */
    char *message;
} RECORD(failed_run);

/* One placement of one slot of a service on one node. */
struct task {
    int64_t id;
    int64_t service_id;
    char *stack;
    char *service; /* short name */
    int64_t slot;  /* from 1; the user sees stack.service.slot; of a global service the node's id */
    int64_t node_id;
    int64_t revision; /* of the spec it runs */
    enum task_desired desired;
    enum task_state state;
    enum task_health health;
    int64_t run;          /* starts so far on its node */
    int64_t sequence;     /* of the node's report: (run, sequence) never goes back */
    int64_t exit_code;    /* of the last run that ended */
    int64_t attempts;     /* restarts, and tries to make it, since it last ran for long enough */
    int64_t hops;         /* how often its slot had left a member because it failed there */
    bool ready;           /* DESIRED_READY: all is there, it waits to be released */
    char *message;        /* why it waits or failed */
    int64_t move_to;      /* a node to go to, -1: any other than its own; 0: it stays */
    char *move_reason;    /* "by hand", "n4 has more room" */
    int64_t job_id;       /* of the run that it belongs to */
    int64_t network_task; /* whose network it is in (spec.network_of); 0: its own */
    struct task_address *addresses;
    size_t addresses_n;
    int64_t created_ms;
    int64_t state_ms; /* when the state was last reported */
    int64_t created_index;
    int64_t modified_index;
    char *reason FIELD(.since = 10); /* of @message (base/reason.h) */
    struct task_problem problem FIELD(.since = 10);
    bool stopped FIELD(.since = 10); /* keep the container, but do not run it (stopped_slot) */
    int64_t stop_grace_ms FIELD(.since = 10); /* of that stop; 0: the spec's; -1: kill at once */
    /* Of its slot volumes (slot_data.h), and whether they start without the slot's
     * data. */
    int64_t volume_generation FIELD(.since = 10);
    bool renews_volumes FIELD(.since = 10);
    int64_t partner_task FIELD(.since = 10); /* that it runs beside (spec.partner); 0: none */
    char *last_failure FIELD(.since = 11);   /* why a run failed; kept until it has recovered */
    struct task_ports ports FIELD(.since = 11);
    bool move_is_optional FIELD(.since = 11); /* nobody waits for @move_to, as in rebalancing */
    bool move_is_live FIELD(.since = 11);     /* it is to take its memory to @move_to */
    struct live_move live FIELD(.since = 11);
    int64_t move_group FIELD(.since = 11); /* of the named volumes that go with its live move */
    /* The next three fields are about its writable layer (store/task/task_layer.h). */
    struct written_files written FIELD(.since = 12);
    bool move_awaits_check FIELD(.since = 12); /* its node has yet to look, for an optional move */
    bool keeps_written FIELD(.since = 12);     /* it had to leave, so no deploy drops them */
    /* Where a task without a health check listens, such as "53/udp 80/tcp", and where the task that
     * it replaces did (node/task/health/inherited_ports.h). */
    char *listening FIELD(.since = 12);
    char *inherited_ports FIELD(.since = 12);
    struct failed_run failed_run FIELD(.since = 12);
} RECORD(task);

/* What a node has found in the writable layer of one of its tasks. */
struct task_layer {
    int64_t task_id;
    struct written_files written;
    bool is_for_move; /* it looked after it had seen task.move_awaits_check */
} RECORD(task_layer);

/* Return true if a live move of @task, or of the task that it replaces, has begun to copy data. */
static inline bool task_moves_live(const struct task *task)
{
    return live_move_is_under_way(&task->live) || task->move_group != 0;
}

/* The task that @task runs beside, for its network or other namespaces; 0: none. */
static inline int64_t task_beside(const struct task *task)
{
    return task->network_task ?: task->partner_task;
}

enum availability {
    AVAILABLE_ACTIVE,
    AVAILABLE_PAUSE, /* keeps its tasks, gets no new ones */
    AVAILABLE_DRAIN, /* its tasks go elsewhere */
} WORDS(availability);

enum node_status {
    NODE_UP,
    NODE_DOWN, /* the leader has heard nothing for the time to live */
} WORDS(node_status);

enum {
    NODE_HOLD_LEVEL = 11,
    NODE_HOLD_MAX_MS = 7 * 24 * 3600 * 1000,
};

/* A member. Its id is never used again. */
struct node {
    int64_t id;
    char *name;
    char *address;           /* "10.0.0.1:7400": where its bus listens */
    int64_t call_port;       /* for remote CLIs */
    struct bytes public_key; /* SubjectPublicKeyInfo, DER: who it is */
    struct pair *labels;     /* sorted by key */
    size_t labels_n;
    struct pair *assigned FIELD(.since = 9); /* the labels that an operator added */
    size_t assigned_n;
    int64_t cpu_milli;          /* capacity */
    int64_t memory_bytes;       /* capacity */
    struct resource *resources; /* further ones, sorted by name */
    size_t resources_n;
    char *version;
    /* Of changes that it knows (level.h); 0 is the first. */
    int64_t level;
    /* The cluster was recovered without it: its log contradicts the others'. */
    bool cut_off;
    /* Of its log, in raft; 0: its id. A log that was lost is never spoken for again: the one that
     * takes its place has another. */
    int64_t raft_id;
    char *os;              /* "linux" */
    char *arch;            /* "amd64" */
    bool witness;          /* it votes and does nothing else: since it joined, for good */
    struct bytes cert_ca;  /* SHA-256 of the CA that signed its certificate */
    int64_t cert_until_ms; /* … which is good until then */
    char *backup_error;    /* why it has no new backup of its own; "": it has all it is to have */
    enum availability availability;
    enum node_status status;
    int64_t status_ms;
    int64_t joined_ms;
    int64_t created_index;
    int64_t modified_index;
    char *lan FIELD(.since = 10); /* the subnet of its address, "10.0.0.0/24"; "": unknown */
    bool planned_stop FIELD(.since = 10); /* it is down, and its daemon said that it would stop */
    struct device_inventory inventory FIELD(.since = 10);
    struct node_swap swap FIELD(.since = 10);
    char *address6 FIELD(.since = 10); /* "[fd00::1]:7400", if @address is IPv4 and it has both */
    struct node_os_image os_image FIELD(.since = 10);
    bool unreachable FIELD(.since = 11); /* container traffic of no other node gets to it */
    /* Until then it is being restarted on purpose, and its data does not fail over; 0: it is not.
     */
    int64_t hold_until_ms FIELD(.since = 11);
    bool paused_by_hold FIELD(.since = 11);
    bool
        drain_is_live FIELD(.since = 11); /* it is drained, and its tasks take their memory along */
} RECORD(node);

/* A network that is a link of the machines, where tasks are as machines of their own (macvlan). */
struct lan_spec {
    bool on;       /* it is one; the rest is empty otherwise */
    char *parent;  /* the machines' link, "eth0.20"; "": the one that has the member's address */
    char *gateway; /* of the link, by which its tasks reach all else; "": as without it */
} RECORD_AS(lan_spec, "lan");

struct network {
    int64_t id;
    int64_t stack_id; /* 0: made by hand, it stays until it is removed by hand */
    char *name;       /* full name, "stack_default" */
    char *prefix;     /* "10.192.16.0/20", given out by apply, or as it was asked for */
    bool own_range;   /* … the latter: it lies outside the cluster's pool */
    char *prefix6;    /* of IPv6, "fd6b:12:9::ac0:1000/116"; "": it has none */
    bool own_range6;  /* … as it was asked for */
    char *ip_range;   /* part of @prefix that addresses are given out of; "": all of it */
    bool internal;    /* no way from it to anything outside */
    bool attachable;  /* other stacks may be in it */
    struct lan_spec lan;
    struct pair *labels; /* sorted by key */
    size_t labels_n;
    int64_t created_index;
    int64_t modified_index;
    char *former_stack FIELD(.since = 11); /* see owner.h */
} RECORD(network);

struct volume {
    int64_t id;
    int64_t stack_id;
    char *name;           /* full name, "stack_data" */
    int64_t home_node_id; /* where its content is; 0 until a task of it was placed */
    char *home_name;      /* after a restore: the member that had it and has not come back yet */
    /* As of Docker's driver "local": type, device and o. Empty: a folder of the home. */
    struct pair *options;
    size_t options_n;
    struct pair *labels; /* sorted by key */
    size_t labels_n;
    char *folder FIELD(.since = 9); /* its content is this folder of the home, which is a user's */
    char *
        files FIELD(.since = 9); /* the set (base/fs/fileset.h) that the last deploy sent for it */
    /* When that was. 0 once the content was moved or restored: the set then only fills an empty
     * one. */
    int64_t files_ms FIELD(.since = 9);
    int64_t created_index;
    int64_t modified_index;
    char *checkout FIELD(.since = 10); /* that sent @files (runtime/volume/files_checkout.h) */
    char *source FIELD(.since = 10);   /* "HOST:PATH" of the directory that it was deployed from */
    int64_t copies FIELD(.since = 10); /* that it is to have; 0: one */
    bool copies_given FIELD(.since = 10); /* by its Compose file, not by the cluster's default */
    struct replication replication FIELD(.since = 10);
    char *backup FIELD(.since = 10);      /* its schedule, as backup_spec.schedule */
    int64_t min_bytes FIELD(.since = 11); /* the least size of each of two copies */
    /* When @files was sent, which outlasts a move or a restore; 0: only @files_ms may say. */
    int64_t files_sent_ms FIELD(.since = 11);
    /* When it was last restored to content that may be from before that; 0: never. */
    int64_t files_restored_ms FIELD(.since = 11);
    /* The node that became its home by taking the old one's name, until a task has run there. */
    int64_t namesake_id FIELD(.since = 11);
    char *former_stack FIELD(.since = 11); /* see owner.h */
    /* "NODE:PATH" of the @folder that a move has left behind. No deploy sends files for it then. */
    char *moved_from FIELD(.since = 12);
} RECORD(volume);

enum {
    FILES_RESTORED_LEVEL = 11,
};

/* True when a restore may have undone the last deploy's files, so the next one has to compare. */
static inline bool volume_lacks_deploy(const struct volume *volume)
{
    return volume->files_restored_ms > volume->files_sent_ms;
}

enum token_kind {
    TOKEN_JOIN, /* lets a machine join */
    TOKEN_CALL, /* lets a remote CLI call, as admin */
} WORDS(token_kind);

/* What whoever shows a call token may do. */
enum token_role {
    TOKEN_ADMIN,    /* everything but what only a machine's own socket takes */
    TOKEN_DEPLOYER, /* reads; deploys, scales and removes stacks; images */
    TOKEN_VIEWER,   /* reads */
} WORDS(token_role);

enum {
    TOKENS_MAX = 1000,       /* that have not expired */
    TOKEN_STACKS_MAX = 64,   /* of one token */
    TOKEN_MAKER_MAX = 200,   /* bytes of created_by */
    USER_LOGINS_MAX = 10,    /* of one user; one more replaces the oldest */
    USER_IDENTITY_MAX = 254, /* bytes */
};

/* What somebody who comes from outside shows. Only its hash is kept. */
struct token {
    int64_t id;
    char *name; /* as node names, but not digits alone; "" or one that no other token has */
    enum token_kind kind;
    enum token_role role; /* of a call token */
    char **stacks;        /* of a deployer or viewer: the stacks it is for; none: all */
    size_t stacks_n;
    bool witness;       /* of a join token: the machine becomes a witness, else a full member */
    char *created_by;   /* "n1" (its own socket), or "n1, token ci" */
    struct bytes hash;  /* SHA-256 of the secret */
    struct bytes ca;    /* SHA-256 of the CA certificate it names; empty: the cluster's first */
    int64_t expires_ms; /* 0: never; see token_end_ms() */
    int64_t created_ms; /* by the state's time */
    int64_t created_index;
    int64_t modified_index;
    char *login_of FIELD(.since = 12);  /* of a LOGIN_TOKEN_PREFIX token: the author who made it */
    bool once FIELD(.since = 10);       /* a join token that admits only one node */
    int64_t used_by FIELD(.since = 10); /* that node's ID */
    char **domains FIELD(.since = 11); /* in which its stacks may have sites; none: any free name */
    size_t domains_n;
    /* A user has rights, but nobody knows its secret. Its logins and its invitation are tokens that
     * have a secret, and no rights of their own. */
    bool is_user FIELD(.since = 12);
    char *identity FIELD(.since = 12);  /* of a user: what single sign-on calls it; "": none */
    int64_t user_id FIELD(.since = 12); /* of a login or an invitation */
    bool is_invitation FIELD(.since = 12);
} RECORD(token);

/* Return what messages call @token: "user" or "token". */
static inline const char *token_noun(const struct token *token)
{
    return token->is_user ? "user" : "token";
}

/* True for a user, a login or an invitation. */
static inline bool token_is_of_user(const struct token *token)
{
    return token->is_user || token->user_id != 0;
}

enum {
    REGISTRIES_MAX = 64,
    REGISTRY_NAME_MAX = 255, /* bytes of its host and port */
    REGISTRY_USER_MAX = 256,
    REGISTRY_PASSWORD_MAX = 8192, /* access tokens are long */
    REGISTRY_CA_MAX = 32 << 10,   /* of certificates in PEM */
    REGISTRY_MIRRORS_MAX = 8,
    REGISTRY_MIRROR_MAX = 512, /* bytes of one's URL */
};

/* How one registry of images is reached, by every member. */
struct registry {
    int64_t id;
    char *name;             /* host and perhaps port, "docker.io", "registry.example:5000" */
    char *username;         /* "": nobody has logged in */
    struct sealed password; /* or an access token; none after a restore: a login is due */
    char *ca;               /* PEM of certificates to trust besides the system's */
    char **mirrors;         /* base URLs that are tried before it, in order */
    size_t mirrors_n;
    bool plain_http; /* no TLS */
    int64_t created_ms;
    int64_t modified_ms;
    int64_t created_index;
    int64_t modified_index;
} RECORD(registry);

/* A network of a deploy that says more than its name. */
struct deploy_network {
    char *name;     /* short; with @full that of the row */
    bool full;      /* … "name:" of the file */
    char *prefix;   /* asked for; "": one of the pool's */
    bool ipv6;      /* it has IPv6 too … */
    char *prefix6;  /* … this range; "": one of the cluster's */
    char *ip_range; /* as in struct network */
    bool internal;
    bool attachable;
    struct lan_spec lan;
    struct pair *labels; /* sorted by key */
    size_t labels_n;
} RECORD(deploy_network);

/* A volume of a deploy that says more than its name. */
struct deploy_volume {
    char *name;           /* full */
    struct pair *options; /* as in struct volume */
    size_t options_n;
    struct pair *labels;
    size_t labels_n;
    char *folder FIELD(.since = 9); /* these two as in struct volume; "": unchanged */
    char *files FIELD(.since = 9);
    char *home FIELD(.since = 9);      /* name of the member that has @folder */
    char *checkout FIELD(.since = 10); /* these two as in struct volume */
    char *source FIELD(.since = 10);
    int64_t copies FIELD(.since = 10);    /* 0: not given */
    char *backup FIELD(.since = 10);      /* as in struct volume */
    int64_t min_bytes FIELD(.since = 11); /* likewise */
    char *moved_from FIELD(.since = 12);  /* likewise; set by a restore */
} RECORD(deploy_volume);

enum content_kind {
    CONTENT_CONFIG,
    CONTENT_SECRET,
} WORDS(content_kind);

enum {
    CONTENT_BYTES_MAX = 500 << 10, /* of one, as Docker has it */
    CONTENT_SEALED_MAX = CONTENT_BYTES_MAX + 64,
    CONTENTS_MAX = 10000,          /* versions of all */
    CONTENTS_BYTES_MAX = 64 << 20, /* of all; more is not proposed, and what there is stays */
    CONTENT_NAME_MAX = 120,        /* bytes */
    GENERATE_MIN = 8,              /* characters of a generated secret */
    GENERATE_MAX = 4096,
};

/* One version of a config or secret. It never changes; another content is another version. */
struct content {
    int64_t id;
    enum content_kind kind;
    char *base;      /* what users call it, "app_site" */
    int64_t version; /* of those of @base, from 1 */
    char *stack;     /* the stack whose file it came with; "": made by hand */
    /* The length of a secret that the cluster generates; else 0. It outlives its stack. */
    int64_t generate FIELD(.since = 10);
    char *recipient FIELD(.since = 10);      /* of an age key (age_key.h): its public half */
    struct bytes data FIELD(.secret = true); /* of a secret: sealed by @key */
    struct sealed key;   /* of a secret: the key of its own, sealed by the cluster's */
    int64_t size;        /* bytes of the content itself */
    struct pair *labels; /* sorted by key */
    size_t labels_n;
    int64_t created_ms;
    int64_t created_index;
    int64_t modified_index;
} RECORD(content);

enum {
    DNS_RECORDS_MAX = 10000,
    DNS_NAME_MAX = 253,
    DNS_VALUE_MAX = 1024,
    DNS_TTL_DEFAULT = 60,
};

/* A name of the user's own that members answer for: in no zone, as it stands. */
struct dns_record {
    int64_t id;
    char *name;  /* in lower case, without the last dot */
    char *type;  /* "A", "AAAA", "CNAME", "TXT", "SRV", "MX" */
    char *value; /* as in a zone file (RFC 1035, section 5) */
    int64_t ttl; /* seconds */
    int64_t created_ms;
    int64_t created_index;
    int64_t modified_index;
} RECORD(dns_record);

/* Every value of event.kind. Only the audit trail has "container" and "image". */
#define EVENT_KINDS                                                                                \
    "certificate", "cluster", "config", "container", "dns", "image", "job", "network", "node",     \
        "registry", "secret", "service", "stack", "task", "token", "user", "volume"

enum event_severity {
    EVENT_INFO,
    EVENT_WARNING, /* the cluster works around a problem */
    EVENT_ERROR,   /* something has failed */
} WORDS(event_severity);

/* What a change did. The newest EVENTS_KEPT are kept. */
struct event {
    int64_t id; /* counts up without gaps */
    int64_t at_ms;
    char *kind;   /* one of EVENT_KINDS */
    char *object; /* "app.web.2", "n3" */
    char *text;   /* "placed on n2" */
    int64_t created_index;
    int64_t modified_index;
    struct author author FIELD(.since = 10); /* of the change */
    enum event_severity severity FIELD(.since = 10);
} RECORD(event);

enum {
    EVENTS_KEPT = 4096,
};

/* True when something tells whether a task is healthy. */
bool health_is_checked(const struct health_spec *health);

/* True when both need the same port of a member: number, protocol, and an address in common. */
bool ports_collide(const struct port_spec *a, const struct port_spec *b);

/* True for files that came with the deploy: a bind mount with a relative source, "./html", and a
 * digest. They have no kind of their own, since the command line of 0.8.0 could not list it. */
bool mount_travels(const struct mount_spec *mount);

/* How long a lease of a single service is good. */
int64_t spec_lease_ms(const struct spec *spec);

/* When a token ends by the present clock; 0: never. The state's time never goes back: where a clock
 * was ahead once, it stands still until that day, and tokens seen to end by it would be over when
 * they are made. So those get an expires_ms that no state reaches, from which this takes the end:
 * token_expiry_ms() makes it, of the end wanted and the state's time. */
int64_t token_end_ms(const struct token *token);
int64_t token_expiry_ms(int64_t end_ms, int64_t now_ms, int64_t state_ms);

/* True for services whose tasks run to their end. */
bool mode_is_job(enum service_mode mode);

/* True for services that have a task on each node that fits. */
bool mode_is_global(enum service_mode mode);

/* True for the states after which a task never runs again. */
bool task_is_terminal(enum task_state state);

/* The revision that a rollback with this @cause has copied, or 0 for any other cause. */
int64_t cause_rollback_target(const char *cause);

/* True if @cause is that of a rollback, even if it has copied no revision of the service. */
bool cause_is_rollback(const char *cause);

/* True when no rollout is under way or paused in this state. */
bool rollout_is_settled(enum rollout_state rollout);

/* True when the task serves: running, and healthy if it has a check. */
bool task_is_healthy(const struct task *task);

/* True for volumes whose content is not on a member: nfs, cifs and the like, and tmpfs. */
bool volume_is_anywhere(const struct volume *volume);

/* The row's name of the network that @attachment of a service of @stack means, as a new string. */
char *attachment_network(const char *stack, const struct attachment *attachment);

/* The row's name of a version: "config app_site@3", as a new string. */
char *content_row_name(enum content_kind kind, const char *source);

/* "app_site@3" of a version, as a new string. */
char *content_source(const struct content *content);

/* Names of configs and secrets: letters, digits, '_', '.' and '-', at most CONTENT_NAME_MAX. */
bool content_name_is_valid(const char *name);

/* Names that users give: [a-z0-9] first, then [a-z0-9_-], at most 63 bytes. Stacks, services and
 * nodes (nodes may also have dots and upper case). */
bool name_is_valid(const char *name);
bool node_name_is_valid(const char *name);

/* Keys of labels: 1 to 63 printable characters of ASCII, no blank, no '='. */
bool label_key_is_valid(const char *key);

/* What a node lends, or a task takes: at most RESOURCES_MAX, in order and once each by name, of 1
 * to RESOURCE_COUNT_MAX. Names are as those of stacks, in upper case too. */
bool resources_are_valid(const struct resource *resources, size_t n);

/* Tokens: as nodes, but not digits alone, which are an id. */
bool token_name_is_valid(const char *name);

/* Registries, as they stand in the names of images: a host of letters, digits, '.' and '-', or an
 * IPv6 address in brackets, in lower case, and perhaps a port. */
bool registry_name_is_valid(const char *name);

#endif
