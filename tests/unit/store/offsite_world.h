/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_world - a cluster of three nodes with the backup target "main", and its jobs.
 */
#ifndef WHERRY_TESTS_OFFSITE_WORLD_H
#define WHERRY_TESTS_OFFSITE_WORLD_H

#include "tests/unit/store/world.h"

#include "store/offsite/offsite.h"

#define CLUSTER "0123456789abcdef0123456789abcdef"

static inline struct offsite_target main_target(void)
{
    return (struct offsite_target){.name = "main",
                                   .url = "/backups",
                                   .repository_id = "r1",
                                   .access.data = BYTES("sealed"),
                                   .settings.keep = OFFSITE_RETENTION};
}

static inline int offsite_setup(void **state)
{
    world_setup(state);
    struct world *w = *state;
    init_three(w);
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = OFFSITE_LEVEL});
    must(w, CHANGE_OFFSITE_SET, &(struct change_offsite_set){.target = main_target()});
    return 0;
}

#define OFFSITE_TEST(name) cmocka_unit_test_setup_teardown(name, offsite_setup, world_teardown)

static inline struct offsite_target get_target(struct world *w)
{
    struct offsite_target target;
    assert_int_equal(store_find(w->store, TABLE_OFFSITE_TARGET, "main", &target), 0);
    return target;
}

/* Zeroed if there is none. */
static inline struct offsite_job get_job(struct world *w, enum offsite_kind kind, const char *item)
{
    struct offsite_job job = {0};
    offsite_job_find(w->store, "main", kind, item, &job);
    return job;
}

static inline struct change_result try_claim(struct world *w, int64_t node_id,
                                             struct offsite_job_key key)
{
    return submit(w, CHANGE_OFFSITE_BEGIN,
                  &(struct change_offsite_begin){.target = "main",
                                                 .jobs = &key,
                                                 .jobs_n = 1,
                                                 .node_id = node_id,
                                                 .seen_index = w->index});
}

/* Returns the report of its success. */
static inline struct change_offsite_end claim(struct world *w, int64_t node_id,
                                              enum offsite_kind kind, char *item)
{
    struct offsite_job_key key = {.kind = kind};
    key.item = item;
    assert_int_equal(try_claim(w, node_id, key).err.code, 0);
    return (struct change_offsite_end){.target = "main",
                                       .job = key,
                                       .run = {.index = w->index,
                                               .node_id = node_id,
                                               .snapshot = kind < OFFSITE_PRUNE ? "abcd" : ""}};
}

/* A whole run. With an @error, it fails. */
static inline void run_job(struct world *w, int64_t node_id, enum offsite_kind kind, char *item,
                           char *error)
{
    struct change_offsite_end end = claim(w, node_id, kind, item);
    end.run.error = error;
    must(w, CHANGE_OFFSITE_END, &end);
}

static inline void request(struct world *w, struct offsite_job_key key)
{
    must(w, CHANGE_OFFSITE_REQUEST,
         &(struct change_offsite_request){.target = "main", .jobs = &key, .jobs_n = 1});
}

static inline void set_status(struct world *w, int64_t node_id, enum node_status status)
{
    must(w, CHANGE_NODE_STATUS, &(struct change_node_status){.node_id = node_id, .status = status});
}

/* Deploy stack "app", with these services and volumes. */
static inline void deploy_with(struct world *w, struct deploy_service *services, size_t services_n,
                               struct deploy_volume *volumes, size_t volumes_n)
{
    cleanup_of(stack) struct stack stack = {0};
    store_find(w->store, TABLE_STACK, "app", &stack);
    must(w, CHANGE_STACK_DEPLOY,
         &(struct change_stack_deploy){.name = "app",
                                       .project = "p1",
                                       .expected_revision = stack.revision,
                                       .prune = true,
                                       .services = services,
                                       .services_n = services_n,
                                       .own_volumes = volumes,
                                       .own_volumes_n = volumes_n});
}

/* Place slot @slot of @service on @node_id, and have it run. Returns the task. */
static inline int64_t start_task(struct world *w, const char *service, int64_t slot,
                                 int64_t node_id)
{
    struct change_result result = place(w, service, slot, node_id);
    assert_int_equal(result.err.code, 0);
    report(w, node_id,
           (struct task_observation){
               .task_id = result.id, .state = TASK_RUNNING, .run = 1, .sequence = 1});
    return result.id;
}

#endif
