/* SPDX-License-Identifier: Apache-2.0 */
/*
 * job - blocking work on threads of our own.
 *
 * libuv's pool is one for the whole process and libraft writes the log there: anything slow goes
 * here instead. A job owns its data: work() runs on a worker and may touch only that; done() runs
 * on the loop afterwards, exactly once. Workers start when there is work and end when there has
 * been none for a while, so a child that asks to die with its parent thread must not outlive its
 * job.
 *
 *     jobs_run(jobs, pull_work, pull_done, pull);
 */
#ifndef WHERRY_NODE_COMMON_JOB_H
#define WHERRY_NODE_COMMON_JOB_H

#include <stddef.h>
#include <stdint.h>

struct jobs;
struct uv_loop_s;

typedef void (*job_work_cb)(void *arg);
typedef void (*job_done_cb)(void *arg);

enum {
    JOBS_IDLE_MS = 4000, /* workers that were not needed for so long end, within twice that */
};

/* Up to @threads workers whose results come to @loop. They get the priority that the caller had at
 * the first call in this process. */
struct jobs *jobs_new(struct uv_loop_s *loop, size_t threads);

/* Before the first job: @idle_ms in place of JOBS_IDLE_MS. */
void jobs_set_idle(struct jobs *jobs, int64_t idle_ms);

/* Before the first job: a job that has run for @patience_ms no longer counts against the number of
 * threads, so that jobs which hang do not block the others. Not for jobs that must run in order. */
void jobs_set_patience(struct jobs *jobs, int64_t patience_ms);

/* Queue a job. Loop thread only. */
void jobs_run(struct jobs *jobs, job_work_cb work, job_done_cb done, void *arg);

/* Finish what runs and what waits, then call @on_stopped on the loop and free @jobs. New jobs may
 * not come any more. */
void jobs_stop(struct jobs *jobs, void (*on_stopped)(void *arg), void *arg);

#endif
