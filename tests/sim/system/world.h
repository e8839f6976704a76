/* SPDX-License-Identifier: Apache-2.0 */
/*
 * world - a whole cluster, simulated: real daemons and real commands on modelled machines.
 *
 * Each daemon and each command is a process that runs the product's main(). Only one process runs
 * at a time, and the clock moves only when all of them wait, so a seed gives the same run every
 * time. This header has what they share, in memory that is mapped into all of them.
 *
 * In the product's processes, these files are linked in place of what they replace:
 *
 *   fiber.c       threads, and every call that waits
 *   heap.c        malloc(), which spoils what is freed
 *   libc.c        clocks, random numbers and asynchronous I/O
 *   disk_calls.c  the calls that change files, for disks that lose them or are slow or full
 *   bus.c, rpc.c  connections between nodes, and from commands to nodes
 *   containers.c  runtime/container: what needs an OCI runtime
 *   execs.c       commands in containers
 *   sleepers.c    frozen containers, and the traffic that wakes them
 *   images.c      runtime/image: what needs a registry or layers
 *   drbd.c        runtime/drbd
 *   restic.c      runtime/restic
 *   spawn.c       the start of a daemon's children, and their sandboxes
 *   git.c         git
 *   kernel.c      networks, HAProxy, cgroups and mounts
 *
 * Everything else is real, including Raft's log and the volumes: each machine has a root directory
 * of its own in memory. The coordinator is described in coordinator.h.
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_WORLD_H
#define WHERRY_TESTS_SIM_SYSTEM_WORLD_H

#include "base/base.h"
#include "runtime/drbd/drbd_copy.h"
#include "tests/sim/drbd_model.h"

#include <stdatomic.h>
#include <stdint.h>
#include <sys/types.h>

#define NEVER             INT64_MAX
#define DATA_DIR          "/var/lib/wherry"
#define RUN_DIR           "/run/wherry"
#define WITH_VOLUME       "-volume"              /* ends the tag of an image that has a VOLUME */
#define WITH_OTHER_VOLUME "-moved"               /* likewise, but at /data instead of /cache */
#define EPOCH_MS          INT64_C(3800000000000) /* the time of day at which a run begins */

enum {
    MACHINES = 5,
    PROCESSES = MACHINES + 12, /* the daemons, then the commands */
    BOXES = 256,
    COPIES = 64,
    CHILDREN = 8,
    ROWS_MAX = 1 << 20,  /* the bytes of a program's data */
    BOOTED_MS = 1000000, /* the machines' uptime at which a run begins */
    EXIT_AGAIN = 77,     /* of a daemon that would execute itself again */
    SIZE_CLASSES = 32,
    CGROUPS_MAX = 8,     /* the cgroups for quotas on one machine */
    FIRST_PORT = 8000,   /* that the stacks publish */
    CRASH_POINT_MS = 10, /* for which a thread stands still there */
};

enum message_kind {
    MESSAGE_BUS,       /* @number: its enum bus_kind */
    MESSAGE_PEER_UP,   /* @number: the peer's node id */
    MESSAGE_PEER_DOWN, /* likewise */
    MESSAGE_UNKNOWN,   /* A node that is not a peer calls. @number: its id; the data: its key */
    MESSAGE_JOIN,      /* @number: the length of the public key that the data begins with */
    MESSAGE_WELCOME,
    MESSAGE_CALL, /* @number: new for each call, and odd over the node's socket */
    MESSAGE_REPLY,
    MESSAGE_HANG_UP,
};

struct message {
    struct message *next;
    int size_class;
    enum message_kind kind;
    int from;     /* a process */
    int64_t life; /* of that process */
    int64_t number;
    int64_t due_ms;
    size_t len;
    char data[];
};

struct queue {
    struct message *first, *last;
};

struct sim_process {
    pid_t pid;    /* 0: it does not run */
    int64_t life; /* differs for each process that has had this place */
    int machine;
    atomic_int turn;
    int64_t wake_ms;
    bool poked; /* something that it may wait for has happened */
    bool exited;
    struct queue inbox;
    char freezes_after[24]; /* a command stands still for a minute after this API method */
};

/* A connection, one way. */
struct wire {
    struct queue queue;
    bool connected;
    bool cut;
    int64_t cut_ms; /* since when */
    int64_t peer_id;
};

/* Where a machine passes requests on to one of its own containers. */
struct way {
    enum way_kind {
        WAY_PUBLISHED,
        WAY_SERVICE, /* port 80 of a service's address */
        WAY_INGRESS,
    } kind;
    int port, target;
    char task[24]; /* the ID of the container that has the network */
};

struct machine {
    bool powered;
    bool disk_full;
    bool has_volumes_disk;  /* from its next boot on, its volumes are on a mount of their own */
    int volumes_disk_gone;  /* how many faults keep that away */
    bool unreachable;       /* container traffic does not get to it, but its daemon is connected */
    uint64_t hoarded_bytes; /* all else on its disk is too small to count */
    bool listens, takes_calls, takes_remote_calls;
    int64_t skew_ms;
    int64_t sync_ms; /* how long its disk takes for a sync (disk.h) */
    int64_t node_id; /* as its daemon has told the bus */
    uint64_t key;    /* a hash of the following */
    unsigned char public_key[128];
    size_t public_key_len;
    unsigned char ca_hash[32]; /* of the CA that has certified it */
    struct {
        int64_t id;
        uint64_t key;
    } peers[MACHINES * 4];
    size_t peers_n;
    struct wire wires[MACHINES]; /* to each machine */
    const char *options;         /* more of them for its daemon, or NULL */
    size_t backends;             /* that its published ports lead to */
    uint64_t served_ports;       /* the set of those that lead to any, from FIRST_PORT on */
    struct way ways[64];
    size_t ways_n;
    struct quota_cgroup {
        char name[96];
        int64_t memory_bytes;
    } cgroups[CGROUPS_MAX];
    uint16_t taken_port; /* another program listens there and on the next four; 0: none */
};

/* What the program of a container does, from its environment: SERVICE, NEEDS, RELEASE, STARTS_MS,
 * PORT, FOR, and in DOES the words once, migrate, fail, hang, deaf, hoard, setup, renamed and rm.
 */
struct behaviour {
    char service[48];   /* STACK.NAME; "" for standalone and init containers */
    char needs[48];     /* the service that it connects to when it starts */
    char meant_for[16]; /* "production", "preview" or "both": whose variables it has got */
    int64_t release;
    int64_t starts_ms; /* until it serves, or until it is done if it runs once */
    int64_t port;
    int exit_code; /* if it fails; from EXIT, or else 1 */
    bool runs_once, migrates, fails, never_ready, ignores_signals;
    bool initializes; /* until it serves, a temporary server passes its checks */
    bool hoards;      /* it fills its writable layer */
    bool is_renamed;  /* its service has another name in the file than in SERVICE */
    bool only_once;   /* it was started with --rm */
};

/* Where a program keeps its data. */
struct box_mount {
    char source[160], target[24]; /* "": it has none */
    int fd;                       /* the coordinator's, while it runs */
};

/* A container that has been started. */
struct box {
    char id[33]; /* "": this place is free */
    int machine;
    int status; /* enum container_status */
    bool rebooted;
    int64_t run, slot;
    int starts;
    int64_t lost_run;    /* the last one that a power cut has ended */
    int64_t unready_run; /* the last one whose post_start hook has failed */
    int exit_code;
    int64_t started_ms, finished_ms, stop_due_ms, deadline_ms;
    /* Another container of its service, which served when this one got its stop signal. */
    const struct box *relief;
    int64_t relief_run;
    struct behaviour does;
    struct box_mount mount;
    bool has_production_data; /* it mounts storage of one of the stacks of stacks.h */
    char netns[96];
    char quota_group[96];
    int64_t step, steps_done; /* as in struct container_state */
    bool past_steps;
    bool paused, asleep;
    pid_t guard;               /* that thaws it if its daemon dies; 0: none */
    int64_t paused_ms;         /* since when */
    int64_t memory;            /* is new at each start, and a restore keeps it */
    bool was_copied;           /* that memory has run in another container */
    int64_t asleep_run;        /* that was stopped as a sleeper; 0: none */
    bool wanted;               /* idle_sleep_use() waits for it */
    bool busy;                 /* it uses a whole core */
    int64_t cpu_ms, cpu_at_ms; /* what it had used, and when */
    int signal;                /* that the coordinator has yet to deliver */
    bool fresh;                /* the coordinator has yet to start its program */
    bool serves;               /* it listens, and passes its health check */
    int64_t next_ms;           /* when its program next does something */
};

/* One machine's copy of a replicated volume. */
struct copy {
    struct drbd_copy drbd; /* no volume: this place is free */
    int machine;
    int64_t bytes, reserved_bytes;
    struct device device;
    int peer_machine;
    uint64_t secret;
    struct copy *session; /* the other end of a connection that works */
    int64_t since_ms;     /* when that was made, or broke */
    bool has_file_system, mounted;
};

/* A process that a daemon has started. Its directory has a file for each of its descriptors. */
struct child {
    enum {
        CHILD_NONE,
        CHILD_WANTED,
        CHILD_RUNNING,
        CHILD_CANCELED,
        CHILD_ENDED
    } state;
    int machine;
    int64_t life; /* of the daemon */
    char directory[32];
    char command[16]; /* of wherry */
    const struct sim_process *process;
    int64_t alarm_ms; /* when its alarm(2) ends it; 0: never */
    int status;
};

struct world {
    int64_t now_ms;
    uint64_t random;
    uint64_t trace;              /* a hash of what has happened */
    atomic_int turn;             /* the coordinator's */
    int64_t coordinator_ms;      /* when it next has something to do */
    struct sim_process *running; /* that has the turn, or had it last */
    bool verbose;
    bool wires_changed, boxes_changed, copies_changed, children_changed;
    bool has_reflinks;     /* all disks do */
    int crash_points_left; /* until the one that the coordinator waits for; 0: none */
    int crash_machine;     /* that has reached it */
    bool registry_away, target_away, target_damaged;
    int64_t target_busy_ms; /* until then, calls of restic take their time */
    char missing_tag[48];   /* that no image has been pushed under; "": none */
    unsigned char latest_pushes;
    bool downloading;          /* every container is sending a response */
    unsigned failing_permille; /* of the calls that create or start something */
    int64_t lossy_cuts;        /* power cuts that have dropped something */
    struct sim_process processes[PROCESSES];
    struct machine machines[MACHINES];
    struct box boxes[BOXES];
    size_t boxes_n; /* no place beyond these is used */
    struct copy copies[COPIES];
    struct child children[CHILDREN];
    struct message *spare[SIZE_CLASSES];
    char *heap, *heap_end;
};

extern struct world *world;
extern struct sim_process *me; /* NULL in the coordinator */

/* --- world.c ---------------------------------------------------------------------------------- */

/* Map a new world, which processes that are forked from now on share. */
void world_create(uint64_t seed);

/* Advance the generator @state, and return its next number. */
uint64_t random_next(uint64_t *state);

/* A random number from 0 to @n - 1. */
int64_t world_below(int64_t n);

/* A hash of @len bytes, continued from @hash. */
uint64_t hash_bytes(uint64_t hash, const void *data, size_t len);

/* A message from the caller's process, with a copy of @data. */
struct message *message_new(enum message_kind kind, int64_t number, const void *data, size_t len);
void message_free(struct message *message);

void queue_add(struct queue *queue, struct message *message);

/* Remove the first message of @queue and return it, or NULL. */
struct message *queue_take(struct queue *queue);

/* Free all messages of @queue. */
void queue_clear(struct queue *queue);

/* Put @message into the inbox of @process, which runs next. */
void process_post(struct sim_process *process, struct message *message);

/* The machine that has @address, which is "IP" or "IP:PORT"; -1 if there is none. */
int machine_at(const char *address);

/* The place of container @id on @machine, or NULL. */
struct box *box_find(int machine, const char *id);

/* The CPU time that @box has used so far. Call this before box.busy changes. */
int64_t box_cpu_ms(struct box *box);

/* The devices of @copy and of @peer, which may be NULL, as sides 0 and 1 of the model. */
struct pair_of_devices copies_pair(const struct copy *copy, const struct copy *peer);

/* Keep what the model has made of such a pair. */
void copies_keep(struct copy *copy, struct copy *peer, const struct pair_of_devices *pair);

/* True if a process has changed something that the coordinator must look at now. */
bool world_has_changed(void);

/* Deliver messages and move the clock until a process can run, and return that. Returns NULL if
 * the coordinator comes first. */
struct sim_process *world_next(void);

/* Give the turn to the process that waits for @turn. */
void turn_give(atomic_int *turn);

/* Wait for @turn. Returns false if @timeout_ms of real time pass first; 0 waits for ever. */
bool turn_take(atomic_int *turn, int timeout_ms);

/* --- fiber.c: in the product's processes ------------------------------------------------------ */

/* Let @ms pass. Other threads and processes run meanwhile. */
void fiber_sleep(int64_t ms);

/* Wait until @deadline_ms, or until anything else has happened in or to this process. */
void fiber_await(int64_t deadline_ms);

/* Make the event loop report @fd as readable while the inbox has a message. */
void fiber_report_inbox(int fd);

/* The daemon is about to do something that outlasts it. If the coordinator waits for this crash
 * point, the thread stands still for long enough that a fault can strike first. */
void fiber_reach_crash_point(void);

/* End this process with @status. */
[[noreturn]] void process_exit(int status);

/* --- others in the product's processes -------------------------------------------------------- */

struct uv_loop_s;

/* Let OpenSSL build its tables once, before any process is forked (libc.c). */
void libc_prepare(void);

/* Seed OpenSSL from the world (libc.c). */
void libc_begin(void);

/* Deliver the inbox on @loop until inbox_close() has been called as often as this (rpc.c). */
void inbox_open(struct uv_loop_s *loop);
void inbox_close(void);

/* A message for the bus has arrived (bus.c). */
void bus_on_message(const struct message *message);

/* The call @what at the boundary fails now and then: returns an error then, and otherwise 0
 * (kernel.c). */
int boundary_may_fail(const char *what, struct err *err);

/* The running container @id on this machine, or NULL with ERR_NOTFOUND (containers.c). */
struct box *box_running(const char *id, struct err *err);

/* The box that runs in the network namespace @netns of this machine, or NULL (containers.c). */
struct box *box_in(const char *netns);

/* The product's main() (wherry.c). */
int wherry_main(int argc, char **argv);

/* Send one request to the Docker API, and print the start of the answer. Returns true if it has
 * succeeded within @timeout_ms (docker_client.c). */
bool docker_send(const char *method, const char *path, const char *body, int timeout_ms);

/* The main() of a small client of the Docker API (docker_client.c). */
int docker_main(int argc, char **argv);

/* The main() of a client that calls the API with wrong arguments (wrong_calls.c). */
int wrong_calls_main(int argc, char **argv);

#define HTTP_SOCKET RUN_DIR "/http.sock"

/* Send the HTTP @request to the Unix socket @path, and append the answer to @out, until the daemon
 * closes the connection or @timeout_ms have passed. Returns false if nothing listens (browser.c).
 */
bool browser_exchange(const char *path, const char *request, int timeout_ms, struct buf *out);

/* The main() of a client that makes the web UI's calls, on HTTP_SOCKET (browser.c). */
int browser_main(int argc, char **argv);

enum {
    EXIT_TENANT_READS = 20,   /* something of another stack */
    EXIT_TENANT_CHANGES = 21, /* another stack, or the cluster */
};

/* The main() of a client that calls every API method with the tenant's token and the names of other
 * stacks. It exits with 0 or with one of those statuses (tenant_calls.c). */
int tenant_calls_main(int argc, char **argv);

#endif
