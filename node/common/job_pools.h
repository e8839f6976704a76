/* SPDX-License-Identifier: Apache-2.0 */
/*
 * job_pools - the daemon's threads for each kind of blocking work (job.h).
 *
 * Each kind has its own pool, so that slow work holds up only work of the same kind. A pool is
 * created by its first job. Loop thread.
 */
#ifndef WHERRY_NODE_COMMON_JOB_POOLS_H
#define WHERRY_NODE_COMMON_JOB_POOLS_H

#include "node/common/job.h"
#include "store/quota/fair_share.h"

struct daemon;

/* Pools stop in this order, so a job's completion callback may start a new job only in a later
 * pool. */
enum job_pool {
    POOL_OFFSITE,     /* off-site backups with restic, restores, and moves of data */
    POOL_NOTIFY,      /* notifications */
    POOL_UPDATES,     /* searches for newer images */
    POOL_GIT,         /* polls of git sources, and their deploys */
    POOL_ACME,        /* orders of certificates */
    POOL_GENERAL,     /* short work for containers and the local index (a few seconds) */
    POOL_BOOTS,       /* starts of virtual machines */
    POOL_SLEEP,       /* freezing idle containers, and thawing them */
    POOL_SWAP,        /* moving the memory of frozen containers to swap */
    POOL_CALLS,       /* work for API calls, which clients may repeat without limit */
    POOL_PULLS,       /* pulls of the images of tasks */
    POOL_IMAGES,      /* other pulls, and loads of images */
    POOL_BUILDS,      /* builds */
    POOL_COPIES,      /* copies and commits of containers */
    POOL_CHECKS,      /* health checks and checks of storage */
    POOL_POLLS,       /* polls of containers, one at a time */
    POOL_REGISTRIES,  /* queries to image registries */
    POOL_PUSHES,      /* requests of the clients of our registry */
    POOL_BLOBS,       /* reading this node's image blobs for other nodes */
    POOL_NETWORK,     /* changes of the network, one at a time */
    POOL_INGRESS,     /* changes of HAProxy, one at a time */
    POOL_FLOATING_IP, /* changes of the floating IP, one at a time */
    POOL_VOLUMES,     /* operations on replicated volumes */
    JOB_POOLS,
};

enum {
    POOL_ACME_THREADS = 8,
    POOL_GIT_THREADS = 72,
    POOL_BUILDS_THREADS = 4,
};

struct job_pools {
    struct jobs *jobs[JOB_POOLS];
    struct fair_share shares[JOB_POOLS]; /* the threads that daemon_job_for() has given out */
    struct tenant_job *waiting;          /* the jobs that it has given none yet, the oldest first */
    void (*on_stopped)(struct daemon *d);
    bool stopped;
};

/* Create the pools that every node needs. Call it before the loop's priority is raised, because
 * workers get the priority that the process has now. */
void job_pools_start(struct daemon *d);

/* Run a job in @pool, as jobs_run() does. */
void daemon_job(struct daemon *d, enum job_pool pool, job_work_cb work, job_done_cb done,
                void *arg);

/* As daemon_job(), but the job waits while @tenant has its share of the threads of @pool. Use this
 * for work whose length a tenant can choose. */
void daemon_job_for(struct daemon *d, const struct tenant *tenant, enum job_pool pool,
                    job_work_cb work, job_done_cb done, void *arg);

/* Finish all jobs, and then call @on_stopped. No job may be started after that. */
void job_pools_stop(struct daemon *d, void (*on_stopped)(struct daemon *d));

#endif
