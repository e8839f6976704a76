/* SPDX-License-Identifier: Apache-2.0 */
/*
 * scheduler - decide what the cluster should run next, and where.
 *
 * One pure function: it reads a view (services, tasks and nodes as of one raft index) and writes a
 * plan (the changes the leader should propose). It does no I/O, reads no clock, draws no random
 * number and keeps nothing between calls, so the same view always gives the same plan. That is
 * what lets any member say why something waits, and a new leader carry on where the old one stopped
 * with nothing handed over.
 *
 * A plan is one step, not the whole journey: start what is missing, replace at most
 * spec.update.parallelism, stop the surplus. The leader proposes it and asks again once it has
 * applied. Every change names the index it was planned at, so one that comes too late is refused by
 * apply rather than half true.
 *
 *     struct view view = {.now_ms = …, .nodes = …};
 *     struct plan plan = {0};
 *     scheduler_plan(&view, &plan);
 *     propose plan.steps …; ask again at plan.wake_ms, or when the store changes
 *     plan_release(&plan);
 */
#ifndef WHERRY_SCHEDULER_SCHEDULER_H
#define WHERRY_SCHEDULER_SCHEDULER_H

#include "store/model.h"
#include "store/node/node_labels.h"
#include "store/storage/host_path.h"

struct buf;
struct quota_room;
struct slot_data;

/* When a job with a schedule is to run: what its schedule makes of the present time. */
struct due {
    int64_t service_id;
    int64_t at_ms;   /* the last time that has come and was not dealt with yet; 0: none */
    int64_t next_ms; /* the first that is to come; INT64_MAX: none */
};

/* A node that is down or gone: it has been getting no leases since then. */
struct outage {
    int64_t node_id;
    int64_t since_ms;
};

/* Free space on a node, for the copies of replicated volumes. */
struct node_disk {
    int64_t node_id;
    int64_t free_bytes;
};

/* A global service whose quota has no room for a task on every node (quota_cap.h). */
struct quota_cap {
    int64_t service_id;
    int64_t tasks;  /* that fit */
    char quota[72]; /* "stack shop" */
};

/* Everything a plan depends on. Arrays are borrowed and sorted by id. */
struct view {
    int64_t now_ms;
    bool no_rebalance;         /* of the cluster */
    const char *spread;        /* likewise: the node label that names zones */
    int64_t sleep_reservation; /* likewise */
    const struct node *nodes;
    size_t nodes_n;
    const struct service *services;
    size_t services_n;
    const struct task *tasks;
    size_t tasks_n;
    const struct revision *revisions; /* specs of tasks that run an older one */
    size_t revisions_n;
    const struct volume *volumes; /* for their homes */
    size_t volumes_n;
    bool paths_reported; /* false: some nodes are too old for that, and host paths are ignored */
    bool upgrading;      /* some nodes are too old to say which tasks have data (patience.h) */
    bool starts_old_revisions; /* all nodes can create a task of an earlier revision */
    bool keeps_left_sidecars;  /* all nodes can create a task of a removed sidecar */
    bool marks_optional_moves; /* all nodes know task.move_is_optional */
    const struct host_path *paths;
    size_t paths_n;
    const struct network *networks; /* no plan depends on them: for node/monitor/status */
    size_t networks_n;
    const struct slot_data *slot_data; /* sorted by name (slot_home.h) */
    size_t slot_data_n;
    const struct job_run *runs; /* of jobs, under way and over */
    size_t runs_n;
    const struct quota_cap *quota_caps;
    size_t quota_caps_n;
    const struct quota_room *quota_rooms; /* in no order */
    size_t quota_rooms_n;
    const struct due *dues; /* by service id; a job that has none is not begun by its schedule */
    size_t dues_n;
    /* Known to the leader only. A node that is down and not listed may hold leases for all one
     * knows. */
    const struct outage *outages;
    size_t outages_n;
    const struct node_disk
        *disks; /* likewise; a node that is not listed has room (copy_disk_space.h) */
    size_t disks_n;
    const int64_t *far_nodes; /* likewise: the ids of those behind a slow link (site_cut.h) */
    size_t far_nodes_n;
};

/* Why a node was turned down for a replica. Filters run in this order and a node is counted once,
 * under the first that refuses it. */
enum refusal {
    REFUSED_WITNESS,      /* It votes and does nothing else. */
    REFUSED_DOWN,         /* The leader has lost touch with it. */
    REFUSED_PAUSED,       /* An operator wants no new tasks on it. */
    REFUSED_DRAINING,     /* An operator asked for it to be emptied. */
    REFUSED_PLATFORM,     /* Not of spec.platform, or of one that the image is for. */
    REFUSED_RUNTIME,      /* Has no such OCI runtime as spec.options.runtime. */
    REFUSED_CONSTRAINT,   /* Lacks what spec.constraints asks for. */
    REFUSED_VOLUME,       /* The home of one of its volumes is another node. */
    REFUSED_DRBD,         /* Cannot hold a copy of its new replicated volume. */
    REFUSED_PATH,         /* Lacks one of its host paths or devices. */
    REFUSED_PATH_DATA,    /* The data of one of its host paths is on another node. */
    REFUSED_TOGETHER,     /* Does not or cannot run a service that it must stay with. */
    REFUSED_UNREACHABLE,  /* Other nodes cannot reach it, and one of them would do. */
    REFUSED_CPU,          /* Too little CPU left unreserved. */
    REFUSED_MEMORY,       /* Too little memory left unreserved. */
    REFUSED_RESOURCE,     /* Too few of a generic resource left, or it has none. */
    REFUSED_MAX_PER_NODE, /* Has as many tasks of the service as it may. */
    REFUSED_PORT,         /* A task of another service has one of its host-mode ports. */
    REFUSED_MAX,
    NOT_REFUSED = REFUSED_MAX,
};

enum step_kind {
    STEP_CREATE,         /* a task for @slot of @service_id on @node_id */
    STEP_RELEASE,        /* start @task_id, which was held */
    STEP_MOVE,           /* @task_id is to go to @node_id, or anywhere else (-1) */
    STEP_LIVE_MOVE,      /* @task_id is frozen, so that @successor_id can take over its memory */
    STEP_ROLLOUT,        /* the rollout of @revision of @service_id is in state @rollout */
    STEP_END,            /* stop @task_id */
    STEP_REMOVE,         /* forget @task_id, which is over */
    STEP_REMOVE_SERVICE, /* @service_id is marked removed and has no task left */
    STEP_JOB_START,      /* a run of @service_id begins, for @scheduled_ms if that is given */
    STEP_JOB_SKIP,       /* … is due, but does not begin, for @reason */
    STEP_JOB_END,        /* run @job_id is over, as @job_state */
    STEP_COPY,           /* @copy changes a replicated volume */
};

/* One change to propose. */
struct step {
    enum step_kind kind;
    int64_t service_id;
    int64_t service_index; /* the service's modified_index: what it was planned from */
    int64_t slot;
    int64_t node_id;
    int64_t task_id;
    int64_t successor_id;
    bool lost;           /* STEP_REMOVE: its node is gone */
    bool beside;         /* STEP_CREATE: the slot's task runs on for now */
    bool hold;           /* STEP_CREATE: it gets ready, and starts when it is released */
    bool unless_working; /* STEP_END: it was planned for work that runs once and has not begun */
    bool is_optional;    /* STEP_MOVE: see task.move_is_optional */
    int64_t revision;    /* STEP_CREATE: an earlier one; 0: the service's */
    enum rollout_state rollout;
    int64_t job_id;       /* STEP_CREATE: the run it is of */
    int64_t network_task; /* STEP_CREATE: the task that it runs beside; 0: none */
    enum job_state job_state;
    int64_t scheduled_ms;
    struct change_copy copy;
    char reason[160]; /* STEP_END, STEP_MOVE, STEP_ROLLOUT: "node n3 is down" */
};

/* A slot that has to wait. It may have a task: one whose node is down or that should be replaced,
 * which stays as it is until its successor has somewhere to go. */
struct unplaced {
    int64_t service_id;
    int64_t slot;                 /* 0: a global service for which no node will do */
    int64_t refused[REFUSED_MAX]; /* nodes turned down, by reason */
    int64_t nodes;                /* nodes looked at */
    char platform[44];            /* what spec.platform asks for */
    char runtime[64];             /* … and spec.options.runtime */
    char advice[240];             /* what to do about its host paths or ties; else "" */
    char waits_for[272];          /* not for a node: "app.db to be healthy"; else "" */
    bool
        waits_for_successor; /* @waits_for only says that the slot's replacement is not ready yet */
    bool waits_for_data;     /* ... or that a replicated volume is being converted or switched */
    bool waits_for_quota;    /* ... or that its quota has no room */
};

struct plan {
    struct step *steps;
    size_t steps_n;
    struct unplaced *unplaced;
    size_t unplaced_n;
    int64_t wake_ms;         /* ask again then even if nothing changes; 0: no need */
    struct data_index *data; /* of its view, from which it borrows (store/storage/datasets.h) */
};

/* Plan the next step for @view, whose now_ms is the only time there is.
 *
 * Steps are to be proposed in their order: a task is ended before another takes its slot. A task
 * that is over though it is meant to run (it completed, or its node gave up on it) has had its last
 * word until the next revision. Of a service, 65,536 slots are looked at.
 *
 * Cannot fail: a replica with nowhere to go lands in plan->unplaced. @plan must be zeroed on
 * entry. */
void scheduler_plan(const struct view *view, struct plan *plan);

/* Free what @plan holds and zero it. */
void plan_release(struct plan *plan);

/* Append why a slot waits, in one line: "0 of 5 nodes fit: 2 down, 3 short of memory", "no nodes",
 * "waits for app.db to be healthy". */
void unplaced_explain(const struct unplaced *unplaced, struct buf *out);

/* The same as a reason (base/reason.h). */
int unplaced_reason(const struct unplaced *unplaced);

#endif
