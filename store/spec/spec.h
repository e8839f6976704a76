/* SPDX-License-Identifier: Apache-2.0 */
/*
 * spec - the definition of a service, which corresponds to one entry under "services" in a Compose
 * file.
 *
 * These are records, with the units and defaults that model.h describes.
 *
 * A task is one container of a service. A slot is one replica's position in its service, and stays
 * when the task is replaced. A revision is one version of a spec.
 */
#ifndef WHERRY_STORE_SPEC_SPEC_H
#define WHERRY_STORE_SPEC_SPEC_H

#include "base/container/container_options.h"
#include "base/record/pair.h"
#include "base/record/record.h"
#include "store/network/route_spec.h"
#include "store/network/service_name_spec.h"
#include "store/spec/auto_update.h"
#include "store/spec/autoscale.h"
#include "store/spec/lifecycle_spec.h"
#include "store/spec/pod_spec.h"
#include "store/spec/sleep_spec.h"
#include "store/spec/stateful.h"

enum port_mode {
    PORT_INGRESS, /* every node accepts connections and forwards them to a healthy task */
    PORT_HOST,    /* only the task's own node does */
} WORDS(port_mode);

/* A published port: port @published of the nodes leads to port @target of a task. */
struct port_spec {
    enum protocol protocol;
    int64_t published;
    int64_t target;
    enum port_mode mode;
    /* Listen only on this address, which is in its shortest form. "" means all addresses. */
    char *host_ip FIELD(.since = 9);
    /* If the Compose file gave no port number, @published is picked from this range, and is 0 until
     * then. */
    int64_t pick_from FIELD(.since = 9);
    int64_t pick_to FIELD(.since = 9);
    int64_t slot FIELD(.since = 12); /* the only replica that it leads to; 0: any */
} RECORD_AS(port_spec, "port");

/* A network that the tasks are in. */
struct attachment {
    /* The short name of a network of the same stack, such as "default". If @full is set, this is
     * the network's full name. */
    char *network;
    char **aliases; /* more names in that network's DNS */
    size_t aliases_n;
    bool full;      /* @network is a full name */
    char *address;  /* a fixed IPv4 address for the service's only task; "": one is assigned */
    char *address6; /* a fixed IPv6 address; "": one is assigned */
    char *mac FIELD(.since = 10);       /* "02:42:ac:11:00:02"; "": one is generated */
    char *interface FIELD(.since = 12); /* its name in the container; "": eth0, eth1 and so on */
} RECORD(attachment);

/* How off-site backups treat the volumes that a service writes to. */
struct backup_spec {
    /* The cron schedule (base/time/cron.h) or "off", for volumes that have no schedule of their
     * own. If it is "", the backup target's schedule applies. */
    char *schedule;
    /* Commands that run in a task's container. @dump writes a database dump to stdout, and @restore
     * reads the dump from stdin. A string in the Compose file becomes "/bin/sh", "-c" and that
     * string. */
    char **dump;
    size_t dump_n;
    char **restore;
    size_t restore_n;
    bool stop; /* the service's tasks stop while the files are copied */
} RECORD(backup_spec);

enum mount_kind {
    MOUNT_VOLUME, /* a named volume; source is its full name, "stack_data"; "" is anonymous */
    /* An absolute path on the task's node, or project files that are copied to the node
     * (mount_travels()). */
    MOUNT_BIND,
    MOUNT_FILES, /* a relative path that the Compose reader has not resolved; never stored */
} WORDS(mount_kind);

struct mount_spec {
    enum mount_kind kind FIELD(.newer = MOUNT_FILES, .newer_since = 9);
    char *source;
    char *target; /* absolute path in the container */
    bool read_only;
    char *propagation;  /* for a bind mount: "rshared", "rslave" and so on; "": rprivate */
    bool create_source; /* for a bind mount: create the directory on the node if it is missing */
    char *subpath;      /* for a volume: mount only this subdirectory; "": the whole volume */
    /* Used instead of @source: the name of a per-replica volume (stateful.h) of this task, or of
     * the replica whose network this task shares. */
    char *per_replica FIELD(.since = 10);
    bool no_copy; /* an empty volume is not filled with what the image has at @target */
    /* The owner and mode to give a volume's directory (runtime/container/mounts/mount_owner.h). ""
     * and 0 leave them unchanged. */
    char *uid FIELD(.since = 10);
    char *gid FIELD(.since = 10);
    int64_t mode FIELD(.since = 10);
    /* The number of the init container that has this mount (pod_spec.h); 0 means the main
     * container. */
    int64_t step FIELD(.since = 10);
    /* For project files that are copied to the node, the digest of those files (base/fs/fileset.h).
     * For a volume, a value that changes when a deploy changes files in the volume. */
    char *digest FIELD(.since = 9);
    bool in_place FIELD(.since = 9); /* the volume is a user's own directory (volume.folder) */
} RECORD_AS(mount_spec, "mount");

/* A config or secret as a file of the container, or a secret as one of its variables. */
struct content_ref {
    char *source; /* the name and version of the config or secret, "app_site@3" */
    char *target; /* absolute path in the container */
    char *uid;    /* "": 0 */
    char *gid;    /* "": 0 */
    int64_t mode; /* permission bits; 0: 0444 */
    /* For a variable, these replace @target: the variable's name, and the text around the secret
     * (secret_variable.h). */
    char *variable FIELD(.since = 10);
    char *format FIELD(.since = 10);
    int64_t step FIELD(.since = 10); /* the init container that gets it, as in mount_spec.step */
} RECORD_AS(content_ref, "content");

enum restart_condition {
    RESTART_ANY, /* the default: always restart */
    RESTART_ON_FAILURE,
    RESTART_NONE,
} WORDS(restart_condition);

struct restart_policy {
    enum restart_condition condition;
    int64_t delay_ms;     /* before the first restart; it doubles each time. 0: 1 s */
    int64_t max_attempts; /* 0: no limit */
    int64_t window_ms;    /* a run this long resets the attempts and the delay. 0: 10 s */
    int64_t max_delay_ms FIELD(.since = 11); /* 0: 60 s */
    bool implicit FIELD(.since = 11); /* the Compose file has no restart setting (run_once.h) */
} RECORD_AS(restart_policy, "restart");

enum depends_condition {
    DEPENDS_STARTED WORD("service_started"),
    DEPENDS_HEALTHY WORD("service_healthy"),
    DEPENDS_COMPLETED WORD("service_completed_successfully"),
} WORDS(depends_condition);

struct depends_spec {
    char *service; /* short name, same stack */
    enum depends_condition condition;
    bool restart FIELD(.since = 9); /* restart this service when @service is updated or restarted */
    bool optional FIELD(.since = 9); /* stop waiting if @service has failed */
} RECORD_AS(depends_spec, "depends_on");

enum probe_kind {
    PROBE_COMMAND, /* health_spec.test, in the container */
    PROBE_HTTP,    /* GET answers 200 to 399 */
    PROBE_TCP,     /* a connection is accepted */
    PROBE_GRPC,    /* grpc.health.v1.Health/Check says SERVING */
} WORDS(probe_kind);

enum {
    PROBE_PATH_MAX = 500, /* bytes */
    PROBE_NAME_MAX = 120, /* bytes of a probe's host or service */
};

enum unhealthy_action {
    UNHEALTHY_RESTART, /* the container is restarted, as restart_policy says */
    UNHEALTHY_KEEP,    /* it keeps running, but clients are not sent to it */
} WORDS(unhealthy_action);

/* Whether a service without a check of its own runs the HEALTHCHECK of its image. */
enum image_check_use {
    /* Do not run it; in a deploy request, the receiving node decides
     * (node/plan/stable_order.h). */
    IMAGE_CHECK_UNSET WORD("unset"),
    IMAGE_CHECK_ON WORD("on"),
    IMAGE_CHECK_OFF WORD("off"),
} WORDS(image_check_use);

/* A health check. A PROBE_COMMAND without a test means that there is no check. */
struct health_spec {
    char **test; /* argv to exec in the container */
    size_t test_n;
    int64_t interval_ms;       /* 0: 30 s */
    int64_t timeout_ms;        /* 0: 30 s */
    int64_t retries;           /* 0: 3 */
    int64_t start_period_ms;   /* failures in this period after the start do not count */
    int64_t start_interval_ms; /* between checks until the first success. 0: 1 s */
    enum probe_kind probe;
    int64_t port;  /* for PROBE_HTTP, PROBE_TCP and PROBE_GRPC, at the task's own address */
    char *path;    /* for PROBE_HTTP; "": "/" */
    char *host;    /* for PROBE_HTTP: the Host header; "": the task's address */
    char *service; /* for PROBE_GRPC: the service to ask about; "": the whole server */
    enum unhealthy_action on_unhealthy;
    enum image_check_use image_check FIELD(.since = 9);
    bool https FIELD(.since = 10);           /* for PROBE_HTTP; the certificate is not verified */
    struct pair *headers FIELD(.since = 10); /* for PROBE_HTTP */
    size_t headers_n;
    int64_t delay_ms FIELD(.since = 10);  /* from the start of a run to its first check */
    int64_t successes FIELD(.since = 10); /* passes in a row that make a task healthy; 0: 1 */
    /* A task counts as starting until the check has passed, however long that takes. */
    bool readiness FIELD(.since = 10);
} RECORD_AS(health_spec, "healthcheck");

enum service_mode {
    MODE_REPLICATED,
    MODE_GLOBAL,         /* one task on every node that fits */
    MODE_REPLICATED_JOB, /* `replicas` tasks, each runs to success once */
    MODE_GLOBAL_JOB,     /* one task on every node that fits, each runs to success once */
} WORDS(service_mode);

enum endpoint_mode {
    ENDPOINT_DEFAULT,
    ENDPOINT_DNSRR, /* the service's name resolves to the addresses of its tasks */
    ENDPOINT_VIP,   /* the service's name resolves to one virtual IP address */
} WORDS(endpoint_mode);

/* A placement constraint, such as "node.labels.zone == a". */
struct constraint {
    /* "node.id", "node.hostname" (the node's name), "node.platform.os", "node.platform.arch" or
     * "node.labels.KEY" */
    char *key;
    bool negated;
    char *value;
} RECORD(constraint);

struct resources {
    int64_t cpu_milli;
    int64_t memory_bytes;
    int64_t pids;
} RECORD(resources);

enum {
    SPREAD_MAX = 8, /* entries in spec.spread */
};

enum {
    RESOURCES_MAX = 8, /* kinds of resources that a node offers or a task requests */
    RESOURCE_COUNT_MAX = 1000000000,
};

/* A count of a generic resource that a node offers besides CPU and memory, such as GPUs or
 * licenses. */
struct resource {
    char *name;
    int64_t count;
} RECORD(resource);

enum update_failure {
    FAILURE_PAUSE, /* the rollout stops where it is until somebody decides */
    FAILURE_CONTINUE,
    FAILURE_ROLLBACK, /* return to the previous revision; in a rollback: as FAILURE_PAUSE */
} WORDS(update_failure);

enum update_order {
    ORDER_STOP_FIRST,
    ORDER_START_FIRST,
} WORDS(update_order);

/* How the tasks of a new revision replace the old ones. */
struct update_policy {
    int64_t parallelism; /* 0: 1 */
    int64_t delay_ms;    /* the pause between two batches of tasks */
    enum update_failure failure;
    /* A task that fails within this time after it came up counts as a failed update. 0: 5 s. */
    int64_t monitor_ms;
    /* The rollout fails if more than this many thousandths of the slots fail. */
    int64_t max_failure_permille;
    enum update_order order;
    /* The Compose file sets no order, so the new task starts first where that is safe
     * (scheduler/rollout/replace_task.h). */
    bool prefers_start_first FIELD(.since = 11);
} RECORD_AS(update_policy, "update");

enum concurrency {
    CONCURRENCY_FORBID, /* a run that is due while one is under way is skipped */
    CONCURRENCY_ALLOW,
    CONCURRENCY_REPLACE, /* a run that is due ends the run that is under way */
} WORDS(concurrency);

/* The settings for the runs of MODE_REPLICATED_JOB and MODE_GLOBAL_JOB. */
struct job_spec {
    int64_t parallelism; /* tasks of a run at once; 0: all */
    int64_t deadline_ms; /* a run that takes longer has failed; 0: none */
    char *schedule;      /* crontab(5), "0 3 * * *"; "": one run for each revision */
    char *time_zone;     /* "Europe/Berlin"; "": UTC */
    enum concurrency concurrency;
    /* A missed run is still started if it is at most this late. 0: 60 s; -1: never. */
    int64_t catch_up_ms;
    int64_t history; /* how many ended runs are kept; 0: 5 */
} RECORD_AS(job_spec, "job");

enum pull_policy {
    PULL_MISSING, /* pull only if the node does not have the image */
    PULL_ALWAYS,  /* each deploy asks the registry what the name stands for */
    PULL_NEVER,   /* the image must already be on a node */
} WORDS(pull_policy);

enum {
    HOOKS_MAX = 16, /* entries in spec.post_start, and in spec.pre_stop */
};

/* A command that is run in a task's container after its start, or before its stop signal. */
struct hook_spec {
    char **command;
    size_t command_n;
    char **environment; /* "K=V"; these override the container's variables */
    size_t environment_n;
    char *user;        /* "": the container's */
    char *working_dir; /* "": the container's */
    bool privileged;
} RECORD_AS(hook_spec, "hook");

/* Set if the cluster built the service's image itself, so that no registry has the image. */
struct built_image {
    char *source; /* the digest of the build recipe (base/dockerfile/recipe.h) */
    int64_t at_ms;
    bool whole_context; /* a copy of the recipe's field of the same name */
} RECORD(built_image);

#define SOLO_STACK "docker-run"

/* Set when a service is a standalone container, as `docker run` makes it (docker_run.h). */
struct solo_spec {
    char *name;
    char *id;    /* 64 hexadecimal digits */
    int64_t run; /* the number of the start that was last requested; 0: stay stopped */
    /* The timeout of the last stop request. 0 means spec.stop_grace_ms, and -1 kills the container
     * at once. */
    int64_t grace_ms;
    int64_t remove_ms;       /* remove the container this long after it exits (--rm); 0: keep it */
    struct port_spec *ports; /* spec.ports has these only while the container runs */
    size_t ports_n;
    bool stdin_once; /* Docker's StdinOnce */
    char *given;     /* JSON from the Docker client, kept so that the API can return it */
} RECORD_AS(solo_spec, "solo");

/* What a mounted docker.sock allows (docker_access.h). */
enum docker_role {
    DOCKER_ROLE_DEFAULT WORD("default"), /* the same as admin, but nobody chose it */
    DOCKER_ROLE_VIEWER WORD("viewer"),
    DOCKER_ROLE_ADMIN WORD("admin"),
} WORDS(docker_role);

struct spec {
    char *image;
    char **entrypoint; /* with entrypoint_set: instead of the image's */
    size_t entrypoint_n;
    bool entrypoint_set;
    char **command; /* with command_set: instead of the image's cmd */
    size_t command_n;
    bool command_set;
    char **environment; /* "K=V", sorted by key */
    size_t environment_n;
    struct pair *labels; /* sorted by key */
    size_t labels_n;
    /* What a Docker client sent that no other field can reproduce
     * (node/frontend/docker/swarm/swarm_spec.h). */
    struct pair *swarm FIELD(.since = 9);
    size_t swarm_n;
    char *user;
    char *working_dir;
    char *hostname;
    char *stop_signal;
    int64_t stop_grace_ms; /* 0: 10 s */
    bool read_only;
    struct port_spec *ports;
    size_t ports_n;
    struct route_spec *routes FIELD(.since = 9);
    size_t routes_n;
    struct attachment *networks; /* empty: no network but loopback */
    size_t networks_n;
    /* For this service's tasks, each key is a DNS alias of the name in its value. */
    struct pair *links FIELD(.since = 9);
    size_t links_n;
    struct service_port *service_ports FIELD(.since = 10);
    size_t service_ports_n;
    struct service_name *names FIELD(.since = 10);
    size_t names_n;
    /* DNS search domains that the tasks' lookups try first. */
    char **domains FIELD(.since = 10);
    size_t domains_n;
    struct mount_spec *mounts;
    size_t mounts_n;
    struct restart_policy restart;
    struct depends_spec *depends_on;
    size_t depends_on_n;
    struct health_spec health;
    enum service_mode mode;
    int64_t replicas; /* of replicated services and jobs */
    struct constraint *constraints;
    size_t constraints_n;
    int64_t max_per_node; /* 0: no limit */
    struct resources reservations;
    struct resources limits;
    struct update_policy update;
    /* The digest that the image name resolved to at the deploy, "docker.io/library/web@sha256:…".
     * Every task runs this image. "": it could not be resolved. */
    char *image_digest;
    /* The CPU architectures that this image supports, "amd64,arm64"; "": not known. */
    char *image_architectures FIELD(.since = 9);
    struct built_image built FIELD(.since = 9);
    enum pull_policy pull_policy;
    char *platform; /* "linux/arm64"; "": the node's own */
    struct container_options options;
    struct update_policy rollback;
    struct auto_update auto_update FIELD(.since = 9);
    struct job_spec job;
    struct pre_start *pre_start FIELD(.since = 10);
    size_t pre_start_n;
    struct scratch_mount *scratch FIELD(.since = 10);
    size_t scratch_n;
    struct hook_spec *post_start FIELD(.since = 9);
    size_t post_start_n;
    struct hook_spec *pre_stop FIELD(.since = 9);
    size_t pre_stop_n;
    /* Generic resources, such as GPUs, that each task takes from its node. */
    struct resource *resources;
    size_t resources_n;
    char **spread; /* labels to spread tasks evenly over, in order: "node.labels.zone" */
    size_t spread_n;
    enum endpoint_mode endpoint_mode;
    bool single; /* never run two tasks in one slot at once, even if a node is cut off or frozen */
    /* For @single: how long a task may run without its node renewing its lease. 0: 15 s. */
    int64_t lease_ms;
    /* How long to wait for a lost node before its tasks are replaced. 0: no wait; -1: forever. */
    int64_t failover_ms;
    /* The time between removing a task from DNS and published ports, and sending its stop signal.
     * 0: the default; -1: no wait. */
    int64_t drain_ms;
    int64_t rollout_deadline_ms; /* a rollout fails after this long without progress. 0: 10 min */
    bool no_rebalance;           /* never move a running task to balance the nodes */
    int64_t restarts;            /* counts manual restarts, each of which is a rollout */
    struct content_ref *configs;
    size_t configs_n;
    struct content_ref *secrets;
    size_t secrets_n;
    /* If set ("SIGHUP"), a changed config or secret is replaced in the running container, and the
     * process gets this signal. If "", the tasks are replaced. */
    char *on_change;
    /* If not "", the name of a service of the stack. Each task then runs beside that service's task
     * in the same slot, and joins its network namespace. */
    char *network_of;
    struct solo_spec solo FIELD(.since = 9);
    /* The service is not tied to the node where it wrote to a host path, and is not placed together
     * with other services or their volumes. */
    bool no_affinity FIELD(.since = 10);
    enum docker_role docker FIELD(.since = 10);
    /* Another name for the service's task in Docker's API. */
    char *container_name FIELD(.since = 10);
    /* The stack of @network_of, or "" for the service's own stack. A deploy request may have
     * SPEC_ANY_STACK. */
    char *network_stack FIELD(.since = 10);
    /* The service is a sidecar of the service @network_of, and is scaled and stopped with it
     * (sidecars.h). */
    bool sidecar FIELD(.since = 10);
    /* Where its tasks may connect (base/net/egress_rule.h); empty: anywhere. */
    char **egress FIELD(.since = 10);
    size_t egress_n;
    /* Like @network_of, but each task keeps its own network. The task runs beside the partner's
     * task only to join the namespaces in @pid_of or @ipc_of. */
    char *partner FIELD(.since = 10);
    /* The container whose PID or IPC namespace each task joins. This is a container ID on the node
     * ("t42"), SPEC_NETWORK_TASK, SPEC_PARTNER_TASK, or "" for none. */
    char *pid_of FIELD(.since = 10);
    char *ipc_of FIELD(.since = 10);
    char **exposed FIELD(.since = 10); /* "80/tcp": Compose's expose, for Docker's API */
    size_t exposed_n;
    struct backup_spec backup FIELD(.since = 10);
    struct autoscale autoscale FIELD(.since = 10);
    struct stateful stateful FIELD(.since = 10);
    /* The container is restarted when @liveness or @startup fails. The other checks wait until
     * @startup has passed. */
    struct health_spec liveness FIELD(.since = 10);
    struct health_spec startup FIELD(.since = 10);
    /* The task's node expands $(NAME) in @environment, @entrypoint and @command (task_facts.h).
     */
    bool expand FIELD(.since = 10);
    struct sleep_spec sleep FIELD(.since = 10);
    /* Connections prefer tasks on nodes with the same label "site" as the client's node. */
    bool prefer_site FIELD(.since = 10);
    /* The Compose file sets the order stop-first, which then also applies when a task moves. */
    bool stops_first FIELD(.since = 11);
    struct lifecycle lifecycle FIELD(.since = 11);
    /* The file says 'rebalance: true', so even an only replica may move to balance the nodes. */
    bool wants_rebalance FIELD(.since = 12);
    /* @hostname or @environment has Swarm's templates, which are expanded for each task. */
    bool templates FIELD(.since = 12);
    /* The service @network_of uses its node's network, so options.network_host is set here too. */
    bool shares_host_network FIELD(.since = 12);
} RECORD(spec);

#define SPEC_ANY_STACK    "*"       /* network_of is a container's name, still to be looked up */
#define SPEC_NETWORK_TASK "network" /* the task of spec.network_of in the same slot */
#define SPEC_PARTNER_TASK "partner" /* the task of spec.partner in the same slot */

/* Return the service that the tasks of @spec run beside (network_of or partner), or "". The result
 * is borrowed. */
static inline const char *spec_beside(const struct spec *spec)
{
    return spec->network_of && *spec->network_of ? spec->network_of : spec->partner ?: "";
}

/* Return the stack of spec->network_of, for a service of @own_stack. The result is borrowed. */
static inline const char *spec_network_stack(const struct spec *spec, const char *own_stack)
{
    return spec->network_stack && *spec->network_stack ? spec->network_stack : own_stack;
}

/* True for a standalone container. */
static inline bool spec_is_standalone(const struct spec *spec)
{
    return spec->solo.name && *spec->solo.name;
}

#endif
