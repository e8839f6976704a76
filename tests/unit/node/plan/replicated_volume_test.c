/* SPDX-License-Identifier: Apache-2.0 */
/* Replicated volumes from the deploy to the task: the real store and scheduler, with the changes
 * that the nodes would make. */
#include "tests/unit/node/replicated.h"

#include "base/reason.h"
#include "node/monitor/notify/alerts.h"
#include "node/monitor/status/diagnose_copies.h"
#include "node/plan/impact.h"
#include "node/plan/stackplan.h"
#include "scheduler/storage/replication.h"
#include "store/replication/replication_text.h"
#include "store/storage/volume_operation.h"

/* app_a and app_b get @a and @b copies; 0 is not to say. */
static int try_deploy(struct deploy_service service, int64_t a, int64_t b, struct err *err)
{
    struct deploy_volume volumes[] = {{.name = "app_a", .copies = a},
                                      {.name = "app_b", .copies = b}};
    struct change_stack_deploy deploy = deploy_change("app", &service, 1);
    deploy.volumes_n = 0;
    deploy.own_volumes = volumes;
    deploy.own_volumes_n = ARRAY_SIZE(volumes);
    return try_change(CHANGE_STACK_DEPLOY, &deploy, err);
}

static void deploy(struct deploy_service service, int64_t a, int64_t b)
{
    struct err err;
    if (try_deploy(service, a, b, &err) < 0)
        fail_msg("%s", err.msg);
    settle();
}

static void assert_refused(struct deploy_service service, int64_t copies, const char *text)
{
    struct err err = {0};
    assert_true(try_deploy(service, copies, 0, &err) < 0);
    if (!strstr(err.msg, text))
        fail_msg("no '%s' in: %s", text, err.msg);
}

#define DB        ((struct deploy_service)SERVICE("db", MOUNTS(VOLUME("app_a"))))
#define DB_OF_TWO ((struct deploy_service)SERVICE("db", MOUNTS(VOLUME("app_a"), VOLUME("app_b"))))

static void deploy_active(void)
{
    deploy(DB, 2, 0);
    activate("app_a");
    assert_on("db", "1");
    assert_int_equal(read_row("app_a")->second_node_id, 2);
}

static void let_time_pass(int64_t ms)
{
    struct err err;
    foresee_apply(lab.store, store_time_ms(lab.store) + ms, CHANGE_CLUSTER_SET,
                  &(struct change_cluster_set){0}, &err);
    settle();
}

/* The reason of the first finding; "" for none. */
static const char *finding(void)
{
    cleanup_of(health_reply) struct health_reply reply = {0};
    struct view view;
    view_read(lab.store, store_time_ms(lab.store), &view);
    diagnose_copies(&view, NULL, NULL, &reply);
    view_release(&view);
    return reply.findings_n > 0 ? reason_name(reason_parse(reply.findings[0].reason)) : "";
}

/* The advice for the only service must contain @part. */
static void assert_advice(const char *part)
{
    cleanup_of(health_reply) struct health_reply reply = {0};
    struct plan plan = {0};
    struct view view;
    view_read(lab.store, store_time_ms(lab.store), &view);
    scheduler_plan(&view, &plan);
    diagnose_service(&view, &plan, &view.services[0], &reply);
    plan_release(&plan);
    view_release(&view);
    assert_int_equal(reply.findings_n, 1);
    if (!strstr(reply.findings[0].advice, part))
        fail_msg("%s -> %s", reply.findings[0].text, reply.findings[0].advice);
}

/* --- deploys ---------------------------------------------------------------------------------- */

static void the_second_copy_goes_to_another_zone(void **state)
{
    (void)state;
    label_node(3, true, "b");
    deploy(DB, 2, 0);
    assert_on("db", "1");
    assert_int_equal(read_row("app_a")->second_node_id, 3);
}

static void copies_go_only_to_nodes_with_drbd(void **state)
{
    (void)state;
    label_node(1, false, "b");
    deploy(DB_OF_TWO, 2, 2);
    assert_on("db", "2");
    assert_int_equal(read_row("app_b")->second_node_id, 3);
    assert_int_equal(row.replication.minor, 1);
}

static void a_deploy_that_cannot_get_its_copies_changes_nothing(void **state)
{
    (void)state;
    assert_refused(DB, 3, "must be 1 or 2");
    assert_refused(
        (struct deploy_service)SERVICE("db", .mode = MODE_GLOBAL, MOUNTS(VOLUME("app_a"))), 2,
        "global service app.db");
    label_node(2, false, "a");
    label_node(3, false, "a");
    assert_refused(DB, 2, "only one has it");
    change(CHANGE_NODE_REMOVE, &(struct change_node_remove){.node_id = 3, .force = true});
    assert_refused(DB, 2, "three nodes");
    assert_int_equal(store_count(lab.store, TABLE_VOLUME), 0);
}

static void the_default_applies_to_new_volumes_only(void **state)
{
    (void)state;
    DEPLOY("app", SERVICE("db", MOUNTS(VOLUME("app_a"))));
    change(CHANGE_VOLUME_REMOVE, &(struct change_volume_remove){.name = "app_b"});
    change(CHANGE_CLUSTER_SET, &(struct change_cluster_set){.copies = 2});
    deploy(DB, 0, 0);
    assert_int_equal(read_row("app_a")->phase, REPLICATION_OFF);
    assert_int_equal(read_row("app_b")->phase, REPLICATION_CREATING);
    change(CHANGE_CLUSTER_SET, &(struct change_cluster_set){.copies = 1});
    deploy(DB, 0, 0);
    assert_int_equal(read_row("app_b")->phase, REPLICATION_CREATING);
}

static void a_conversion_stops_the_tasks_only_while_files_are_copied(void **state)
{
    (void)state;
    deploy(DB, 0, 0);
    deploy(DB, 2, 0);
    assert_on("db", "1");
    PRIMARY_SAYS("app_a", COPY_OP_BEGIN_FILL);
    assert_on("db", "");
    activate("app_a");
    assert_on("db", "1");
    deploy(DB, 1, 0);
    assert_on("db", "1");
    PRIMARY_SAYS("app_a", COPY_OP_COPIED_AHEAD);
    assert_on("db", "");
    PRIMARY_SAYS("app_a", COPY_OP_COPY_AGAIN);
    assert_on("db", "1");
    PRIMARY_SAYS("app_a", COPY_OP_COPIED_AHEAD);
    PRIMARY_SAYS("app_a", COPY_OP_COPIED);
    assert_on("db", "");
    PRIMARY_SAYS("app_a", COPY_OP_DROPPED);
    assert_on("db", "1");
    SECOND_SAYS("app_a", COPY_OP_DROPPED);
    assert_int_equal(read_row("app_a")->phase, REPLICATION_OFF);
}

/* The only operation must have this @status. NULL: there must be none. */
static void assert_operation(const char *status)
{
    cleanup_of(change_offsite_restore) struct change_offsite_restore all = {0};
    volume_operations_list(lab.store, &all.restores, &all.restores_n);
    assert_int_equal(all.restores_n, status != NULL);
    if (!status)
        return;
    cleanup_free char *actual = data_operation_status(lab.store, all.restores);
    assert_string_equal(actual, status);
}

static void a_conversion_is_an_operation_with_progress(void **state)
{
    (void)state;
    deploy_active();
    assert_operation(NULL);
    deploy(DB, 1, 0);
    PRIMARY_SAYS("app_a", COPY_OP_REPORT, .report.copied_percent = 42);
    assert_operation("copying to an ordinary volume, 42%");
    PRIMARY_SAYS("app_a", COPY_OP_GIVE_UP, .report.error = "no space left");
    assert_operation("failed");
    deploy(DB, 1, 0);
    PRIMARY_SAYS("app_a", COPY_OP_COPIED_AHEAD);
    assert_operation("stopping its tasks, and copying the last changes to an ordinary volume");
    assert_true(volume_is_converting(lab.store, "app_a"));
    PRIMARY_SAYS("app_a", COPY_OP_COPIED);
    assert_operation("replacing the files");
    assert_false(volume_is_converting(lab.store, "app_a"));
    PRIMARY_SAYS("app_a", COPY_OP_DROPPED);
    assert_operation(NULL);
}

static void below_level_11_a_conversion_stops_the_tasks_at_once(void **state)
{
    (void)state;
    deploy_active();
    read_row("app_a");
    row.copies = 1;
    replication_follow_copies(&row, 10);
    assert_int_equal(row.replication.phase, REPLICATION_EMPTYING);
    row.replication.phase = REPLICATION_PREPARING;
    replication_follow_copies(&row, 10);
    assert_true(row.replication.phase == REPLICATION_CLEANUP && !row.replication.unfilled);
}

static void a_conversion_that_fails_lets_the_tasks_go_on_until_the_next_deploy(void **state)
{
    (void)state;
    deploy_active();
    deploy(DB, 1, 0);
    PRIMARY_SAYS("app_a", COPY_OP_GIVE_UP, .report.error = "no space left");
    assert_on("db", "1");
    assert_string_equal(finding(), "copy_failed");
    deploy(DB, 1, 0);
    PRIMARY_SAYS("app_a", COPY_OP_COPIED_AHEAD);
    assert_int_equal(read_row("app_a")->phase, REPLICATION_EMPTYING);
    PRIMARY_SAYS("app_a", COPY_OP_GIVE_UP, .report.error = "no space left");
    assert_on("db", "1");
}

static void files_copied_out_before_a_canceled_conversion_do_not_count(void **state)
{
    (void)state;
    struct err err;
    deploy_active();
    deploy(DB, 1, 0);
    PRIMARY_SAYS("app_a", COPY_OP_COPIED_AHEAD);
    const struct replication *r = read_row("app_a");
    const struct change_copy late = {.volume_id = row.id,
                                     .operation = COPY_OP_COPIED,
                                     .node_id = 1,
                                     .copy_id = r->primary.id,
                                     .generation = r->phase_generation};
    deploy(DB, 2, 0);
    deploy(DB, 1, 0);
    PRIMARY_SAYS("app_a", COPY_OP_COPIED_AHEAD);
    assert_int_equal(try_change(CHANGE_COPY, &late, &err), ERR_CONFLICT);
}

/* --- losses ----------------------------------------------------------------------------------- */

static void the_task_follows_a_failover(void **state)
{
    (void)state;
    deploy_active();
    assert_string_equal(finding(), "");
    set_status(1, NODE_DOWN);
    assert_int_equal(read_row("app_a")->handover, HANDOVER_FAILOVER);
    assert_on("db", "");
    SECOND_SAYS("app_a", COPY_OP_PROMOTE);
    assert_on("db", "2");
    assert_string_equal(finding(), "copy_behind");
    set_status(1, NODE_UP);
    assert_on("db", "2");
}

static void a_daemon_that_returns_in_time_keeps_its_task(void **state)
{
    (void)state;
    deploy_active();
    int64_t tasks = store_count(lab.store, TABLE_TASK);
    set_status(1, NODE_DOWN);
    set_status(1, NODE_UP);
    assert_int_equal(read_row("app_a")->handover, HANDOVER_NONE);
    assert_on("db", "1");
    assert_int_equal(store_count(lab.store, TABLE_TASK), tasks);
}

static void a_stale_copy_is_neither_promoted_nor_replaced_while_the_primary_is_down(void **state)
{
    (void)state;
    deploy_active();
    PRIMARY_SAYS("app_a", COPY_OP_ALONE);
    set_status(1, NODE_DOWN);
    let_time_pass(2 * (int64_t)COPY_REPLACE_MS);
    const struct replication *r = read_row("app_a");
    assert_int_equal(r->handover, HANDOVER_NONE);
    assert_int_equal(r->second_node_id, 2);
    assert_string_equal(finding(), "volume_unavailable");
    int64_t old_primary = r->primary.id;
    SECOND_SAYS("app_a", COPY_OP_FORCE, .number = GIB);
    assert_on("db", "2");
    assert_int_not_equal(read_row("app_a")->second.id, old_primary);
}

static void a_service_with_only_a_stale_copy_is_advised_to_promote_it(void **state)
{
    (void)state;
    deploy_active();
    PRIMARY_SAYS("app_a", COPY_OP_ALONE);
    set_status(1, NODE_DOWN);
    assert_advice("run 'wherry volume promote app_a n2'");
}

static void a_service_with_both_copies_down_is_advised_to_bring_either_back(void **state)
{
    (void)state;
    deploy_active();
    change(CHANGE_NODE_STATUS, &(struct change_node_status){.node_id = 2, .status = NODE_DOWN});
    set_status(1, NODE_DOWN);
    assert_advice("when n1 or n2 is back");
}

static void a_deleted_second_copy_is_not_offered_for_promotion(void **state)
{
    (void)state;
    deploy_active();
    SECOND_SAYS("app_a", COPY_OP_STALE);
    assert_true(read_row("app_a")->behind_ms > 0);
    SECOND_SAYS("app_a", COPY_OP_STALE, .number = 1);
    assert_int_equal(read_row("app_a")->behind_ms, 0);
    assert_null(diagnose_copies_way_out(&row, &(struct node){.name = "n2"}));
}

/* Without settle(), which would finish the handover, and skip any wait. */
static void begin_handover_and_stay(void)
{
    const struct replication *r = read_row("app_a");
    change(CHANGE_COPY, &(struct change_copy){.volume_id = row.id,
                                              .operation = COPY_OP_HANDOVER,
                                              .generation = r->generation,
                                              .number = HANDOVER_PLANNED});
    change(CHANGE_COPY, &(struct change_copy){.volume_id = row.id,
                                              .operation = COPY_OP_STAY,
                                              .node_id = row.home_node_id,
                                              .copy_id = r->primary.id,
                                              .report.error = "process 7 (sh) has it open"});
}

static void a_volume_that_is_held_open_stays_and_a_drain_tries_again(void **state)
{
    (void)state;
    deploy_active();
    change(CHANGE_VOLUME_HOME, &(struct change_volume_home){.name = "app_a", .to_node_id = 2});
    begin_handover_and_stay();
    assert_string_equal(finding(), "copy_failed");
    let_time_pass(COPY_RETRY_MS);
    assert_on("db", "1");
    assert_string_equal(finding(), "");

    begin_handover_and_stay();
    change(CHANGE_NODE_UPDATE, &(struct change_node_update){.node_id = 1,
                                                            .set_availability = true,
                                                            .node.availability = AVAILABLE_DRAIN});
    struct view view;
    struct plan plan = {0};
    view_read(lab.store, read_row("app_a")->handover_error_ms + COPY_RETRY_MS - 1, &view);
    scheduler_plan(&view, &plan);
    for (size_t i = 0; i < plan.steps_n; i++)
        assert_int_not_equal(plan.steps[i].kind, STEP_COPY);
    plan_release(&plan);
    view_release(&view);
    let_time_pass(COPY_RETRY_MS);
    assert_on("db", "2");
}

static void a_conversion_is_a_change_in_the_plan(void **state)
{
    (void)state;
    struct deploy_service service = DB;
    struct deploy_volume volume = {.name = "app_a", .copies = 2};
    cleanup_of(plan_reply) struct plan_reply reply = {0};
    struct err err;
    deploy(DB, 0, 0);
    struct change_stack_deploy again = deploy_change("app", &service, 1);
    again.volumes_n = 0;
    again.own_volumes = &volume;
    again.own_volumes_n = 1;
    assert_int_equal(stack_plan(lab.store, &again, true, &reply, &err), 0);
    assert_true(reply.changes);
    assert_string_equal(reply.items[reply.items_n - 1].action, "convert");
}

static void a_lost_second_copy_is_replaced(void **state)
{
    (void)state;
    deploy_active();
    PRIMARY_SAYS("app_a", COPY_OP_ALONE);
    change(CHANGE_NODE_STATUS, &(struct change_node_status){.node_id = 2, .status = NODE_DOWN});
    struct view view;
    struct plan plan = {0};
    view_read(lab.store, store_time_ms(lab.store) + COPY_REPLACE_MS - 1, &view);
    scheduler_plan(&view, &plan);
    assert_int_equal(plan.steps_n, 0);
    plan_release(&plan);
    view_release(&view);
    let_time_pass(COPY_REPLACE_MS);
    assert_int_equal(read_row("app_a")->second_node_id, 3);
}

static void volumes_of_one_service_fail_over_together_or_not_at_all(void **state)
{
    (void)state;
    deploy(DB_OF_TWO, 2, 2);
    activate("app_a");
    activate("app_b");
    assert_int_equal(read_row("app_b")->second_node_id, 2);
    PRIMARY_SAYS("app_b", COPY_OP_ALONE);
    set_status(1, NODE_DOWN);
    assert_int_equal(read_row("app_a")->handover, HANDOVER_NONE);
    set_status(1, NODE_UP);
    catch_up("app_b");
    set_status(1, NODE_DOWN);
    SECOND_SAYS("app_b", COPY_OP_PROMOTE);
    assert_on("db", "");
    SECOND_SAYS("app_a", COPY_OP_PROMOTE);
    assert_on("db", "2");
}

static void status_says_when_an_ordinary_volume_prevents_a_failover(void **state)
{
    (void)state;
    deploy(DB_OF_TWO, 2, 0);
    activate("app_a");
    assert_string_equal(finding(), "no_failover");
    set_status(1, NODE_DOWN);
    assert_int_equal(read_row("app_a")->handover, HANDOVER_NONE);
}

static void a_primary_whose_copy_is_missing_hands_over(void **state)
{
    (void)state;
    deploy_active();
    PRIMARY_SAYS("app_a", COPY_OP_REPORT, .report = {.failed = true, .error = "missing"});
    assert_on("db", "2");
}

static void a_recovered_cluster_uses_no_copy_until_a_user_chooses(void **state)
{
    (void)state;
    deploy_active();
    change(CHANGE_RECOVERED, &(struct change_recovered){.epoch = 1, .node_id = 1});
    settle();
    assert_on("db", "");
    assert_string_equal(replication_text_state(read_row("app_a")), COPIES_UNDECIDED);
    change(CHANGE_COPY, &(struct change_copy){.volume_id = row.id,
                                              .operation = COPY_OP_FORCE,
                                              .node_id = 1,
                                              .copy_id = 7,
                                              .generation = row.replication.generation,
                                              .number = GIB});
    settle();
    assert_on("db", "1");
}

/* --- planned changes -------------------------------------------------------------------------- */

static void a_drain_switches_to_the_second_copy(void **state)
{
    (void)state;
    deploy_active();
    set_availability(1, AVAILABLE_DRAIN);
    assert_on("db", "2");
    assert_int_equal(read_row("app_a")->second_node_id, 1);
}

static void a_move_to_a_third_node_copies_before_it_stops_the_task(void **state)
{
    (void)state;
    deploy_active();
    change(CHANGE_VOLUME_HOME, &(struct change_volume_home){.name = "app_a", .to_node_id = 3});
    settle();
    assert_int_equal(read_row("app_a")->second_node_id, 3);
    assert_on("db", "1");
    catch_up("app_a");
    assert_on("db", "3");
    assert_int_equal(read_row("app_a")->move_to, 0);
}

static void a_volume_grows_once_both_nodes_have_reserved_the_space(void **state)
{
    (void)state;
    deploy_active();
    PRIMARY_SAYS("app_a", COPY_OP_GROW, .number = 2LL * GIB);
    PRIMARY_SAYS("app_a", COPY_OP_REPORT, .report.reserved_bytes = 2LL * GIB);
    assert_int_equal(read_row("app_a")->size_bytes, GIB);
    SECOND_SAYS("app_a", COPY_OP_REPORT, .report.reserved_bytes = 2LL * GIB);
    assert_int_equal(read_row("app_a")->size_bytes, 2LL * GIB);
    assert_int_equal(row.replication.second_state, COPY_BEHIND);
}

static void a_removed_volume_stays_until_its_copies_are_deleted(void **state)
{
    (void)state;
    deploy_active();
    change(CHANGE_STACK_REMOVE, &(struct change_stack_remove){"app"});
    settle();
    change(CHANGE_VOLUME_REMOVE, &(struct change_volume_remove){"app_a", 1});
    assert_refused(DB, 2, "being removed");
    PRIMARY_SAYS("app_a", COPY_OP_DROPPED);
    set_status(2, NODE_DOWN);
    record_release(&volume_type, &row);
    assert_int_equal(store_find(lab.store, TABLE_VOLUME, "app_a", &row), ERR_NOTFOUND);
}

/* --- a node is lost in the middle of a change ------------------------------------------------- */

static void remove_node(int64_t id)
{
    change(CHANGE_NODE_REMOVE, &(struct change_node_remove){.node_id = id, .force = true});
    settle();
}

static void a_move_is_given_up_when_its_copy_fails(void **state)
{
    (void)state;
    deploy_active();
    change(CHANGE_VOLUME_HOME, &(struct change_volume_home){.name = "app_a", .to_node_id = 3});
    settle();
    SECOND_SAYS("app_a", COPY_OP_REPORT, .report = {.failed = true, .error = "no space"});
    let_time_pass(COPY_RETRY_MS);
    assert_int_equal(read_row("app_a")->move_to, 0);
    assert_int_equal(row.replication.second_node_id, 2);
    assert_on("db", "1");
}

static void the_second_copy_takes_over_from_a_primary_that_is_lost_while_it_copies_out(void **state)
{
    (void)state;
    struct view view;
    struct plan plan = {0};
    deploy_active();
    deploy(DB, 1, 0);
    PRIMARY_SAYS("app_a", COPY_OP_COPIED_AHEAD);
    change(CHANGE_NODE_STATUS, &(struct change_node_status){.node_id = 1, .status = NODE_DOWN});
    view_read(lab.store, store_time_ms(lab.store) + COPY_RETRY_MS - 1, &view);
    scheduler_plan(&view, &plan);
    assert_int_equal(plan.steps_n, 0);
    plan_release(&plan);
    view_release(&view);
    let_time_pass(COPY_RETRY_MS);
    SECOND_SAYS("app_a", COPY_OP_PROMOTE);
    assert_on("db", "2");
    assert_string_equal(finding(), "copy_failed");
}

static void
the_second_copy_takes_over_from_a_primary_that_is_removed_before_it_installs_the_files(void **state)
{
    (void)state;
    deploy_active();
    deploy(DB, 1, 0);
    PRIMARY_SAYS("app_a", COPY_OP_COPIED_AHEAD);
    PRIMARY_SAYS("app_a", COPY_OP_COPIED);
    set_status(1, NODE_DOWN);
    set_status(2, NODE_DOWN);
    set_status(2, NODE_UP);
    remove_node(1);
    SECOND_SAYS("app_a", COPY_OP_PROMOTE);
    assert_on("db", "2");
}

static void a_copy_that_was_never_filled_does_not_take_over(void **state)
{
    (void)state;
    deploy(DB, 0, 0);
    deploy(DB, 2, 0);
    catch_up("app_a");
    deploy(DB, 1, 0);
    remove_node(1);
    assert_int_equal(read_row("app_a")->phase, REPLICATION_OFF);
    assert_string_equal(row.home_name, "n1");
    assert_on("db", "");
}

static void a_new_volume_is_created_again_when_its_node_is_removed(void **state)
{
    (void)state;
    deploy(DB, 2, 0);
    remove_node(1);
    activate("app_a");
    assert_on("db", "2");
    assert_int_equal(read_row("app_a")->second_node_id, 3);
}

static void a_volume_that_loses_its_node_in_a_conversion_can_start_empty(void **state)
{
    (void)state;
    deploy(DB, 0, 0);
    deploy(DB, 2, 0);
    remove_node(1);
    deploy(DB, 2, 0);
    assert_on("db", "");
    change(CHANGE_VOLUME_HOME, &(struct change_volume_home){.name = "app_a"});
    settle();
    assert_on("db", "2");
}

static void a_resync_is_no_longer_shown_once_the_primary_is_down(void **state)
{
    (void)state;
    deploy_active();
    PRIMARY_SAYS("app_a", COPY_OP_ALONE);
    PRIMARY_SAYS("app_a", COPY_OP_REPORT, .number = 61, .report.reserved_bytes = GIB);
    set_status(1, NODE_DOWN);
    assert_string_equal(replication_text_state(read_row("app_a")), COPIES_BEHIND);
    assert_int_equal(row.replication.primary.reserved_bytes, GIB);
}

/* --- what users see --------------------------------------------------------------------------- */

static bool is_of_stack(const void *arg, const struct service *service)
{
    return str_equal(service->stack, arg);
}

/* As a token that is limited to @stack sees it. */
static struct health_reply health_of(const char *stack)
{
    struct health_reply reply = {0};
    struct view view;
    view_read(lab.store, store_time_ms(lab.store), &view);
    diagnose_copies(&view, is_of_stack, stack, &reply);
    diagnose_end(&reply);
    view_release(&view);
    return reply;
}

static void assert_unwell(const char *text)
{
    cleanup_of(health_reply) struct health_reply health = health_of("app");
    assert_string_not_equal(health.health, "well");
    assert_contains(health.findings[0].text, text);
}

static void assert_well(const char *stack)
{
    cleanup_of(health_reply) struct health_reply health = health_of(stack);
    assert_string_equal(health.health, "well");
}

static void the_cluster_is_not_well_while_a_volume_has_one_good_copy(void **state)
{
    (void)state;
    label_node(3, false, "a"); /* so that no copy is replaced */
    deploy(DB, 2, 0);
    assert_unwell("its copy on n2 is not complete yet");
    activate("app_a");
    assert_well("app");
    set_status(2, NODE_DOWN);
    assert_unwell("n2, which has the second copy, is down");
    PRIMARY_SAYS("app_a", COPY_OP_ALONE);
    assert_unwell("its copy on n2 is behind since ");
    assert_well("other");
    set_status(2, NODE_UP);
    PRIMARY_SAYS("app_a", COPY_OP_REPORT, .number = 61);
    assert_unwell("UTC, and catching up (61%)");
    assert_string_equal(replication_text_state(read_row("app_a")), COPIES_CATCHING_UP);
    catch_up("app_a");
    assert_well("app");
}

static void the_old_copy_is_kept_and_offered_while_the_new_primary_does_not_mount(void **state)
{
    (void)state;
    deploy_active();
    int64_t good = read_row("app_a")->primary.id;
    set_status(1, NODE_DOWN);
    let_time_pass(2 * (int64_t)COPY_REPLACE_MS);
    const struct replication *r = read_row("app_a");
    /* Without settle(), which would skip the wait for the new primary's report. */
    change(CHANGE_COPY, &(struct change_copy){.volume_id = row.id,
                                              .operation = COPY_OP_PROMOTE,
                                              .node_id = 2,
                                              .copy_id = r->second.id,
                                              .generation = r->generation});
    struct view view;
    struct plan plan = {0};
    view_read(lab.store, store_time_ms(lab.store), &view);
    scheduler_plan(&view, &plan);
    for (size_t i = 0; i < plan.steps_n; i++)
        assert_int_not_equal(plan.steps[i].kind, STEP_COPY);
    plan_release(&plan);
    view_release(&view);
    PRIMARY_SAYS("app_a", COPY_OP_REPORT, .report = {.failed = true, .error = "cannot mount"});
    let_time_pass(2 * (int64_t)COPY_REPLACE_MS);
    set_status(1, NODE_UP);
    assert_int_equal(read_row("app_a")->second.id, good);
    cleanup_of(health_reply) struct health_reply health = health_of("app");
    assert_string_equal(finding(), "volume_unavailable");
    assert_contains(health.findings[0].text, "its primary copy on n2 failed: cannot mount");
    assert_contains(health.findings[0].advice, "other copy with 'wherry volume promote app_a n1'");
    SECOND_SAYS("app_a", COPY_OP_FORCE, .number = GIB);
    assert_int_equal(read_row("app_a")->primary.id, good);
    assert_on("db", "1");
}

static void a_planned_switch_is_not_reported_as_a_failover(void **state)
{
    (void)state;
    deploy_active();
    set_availability(1, AVAILABLE_DRAIN);
    cleanup_of(health_reply) struct health_reply health = health_of("app");
    assert_null(strstr(health.findings[0].text, "failed over"));
}

struct inbox {
    struct notifier notifier;
    struct sightings sightings;
    int64_t now_ms;
    struct notice last;
};

/* Look for a while, and return how many messages went out. */
static int watch(struct inbox *inbox)
{
    int sent = 0;
    for (int i = 0; i < 4; i++) {
        cleanup_of(health_reply) struct health_reply health = health_of("app");
        struct notice notice = {0};
        struct delivery open = {0};
        inbox->now_ms += inbox->notifier.rules.after_ms / 2;
        alerts_judge(&inbox->notifier, &health, inbox->now_ms, false, &inbox->sightings, &notice,
                     &open);
        record_release(&delivery_type, &inbox->notifier.delivery);
        inbox->notifier.delivery = open;
        if (notice.problems_n + notice.resolved_n == 0)
            continue;
        record_release(&notice_type, &inbox->last);
        inbox->last = notice;
        sent++;
    }
    return sent;
}

static void a_notifier_of_the_stack_hears_once_of_a_failover_and_once_of_its_end(void **state)
{
    (void)state;
    label_node(3, false, "a"); /* so that no copy is replaced */
    struct inbox inbox = {
        .notifier = {.name = "ops",
                     .rules = {.after_ms = 60000, .stacks = (char *[]){"app"}, .stacks_n = 1}},
        .now_ms = 1000000};
    deploy_active();
    assert_int_equal(watch(&inbox), 0);
    set_status(1, NODE_DOWN);
    SECOND_SAYS("app_a", COPY_OP_PROMOTE);
    assert_int_equal(watch(&inbox), 1);
    assert_contains(inbox.last.problems[0].text, "its copy on n1 is behind since ");
    assert_contains(inbox.last.problems[0].text, "; it failed over to n2 at ");
    set_status(1, NODE_UP);
    PRIMARY_SAYS("app_a", COPY_OP_REPORT, .number = 40);
    assert_int_equal(watch(&inbox), 0);
    catch_up("app_a");
    assert_int_equal(watch(&inbox), 1);
    assert_int_equal(inbox.last.resolved_n, 1);
    PRIMARY_SAYS("app_a", COPY_OP_ALONE);
    assert_int_equal(watch(&inbox), 1);
    assert_null(strstr(inbox.last.problems[0].text, "failed over"));
    record_release(&delivery_type, &inbox.notifier.delivery);
    record_release(&sightings_type, &inbox.sightings);
    record_release(&notice_type, &inbox.last);
}

static void assert_removal_says(int64_t node_id, const char *text)
{
    cleanup_of(node) struct node node = {0};
    cleanup_buf struct buf said = BUF_INIT;
    read_row("app_a");
    store_get(lab.store, TABLE_NODE, node_id, &node);
    buf_puts(&said, ">");
    impact_on_copies(lab.store, &row, &node, &said);
    assert_contains(said.data, text);
}

static void removing_a_node_says_when_it_has_the_last_good_copy(void **state)
{
    (void)state;
    label_node(3, false, "a"); /* so that no copy is replaced */
    deploy_active();
    assert_removal_says(1, "would lose one of its two copies");
    assert_removal_says(2, "would lose one of its two copies");
    set_status(2, NODE_DOWN);
    assert_removal_says(1, "its other copy is not available");
    PRIMARY_SAYS("app_a", COPY_OP_ALONE);
    assert_removal_says(1, "The only current copy of volume app_a is on n1");
    set_status(1, NODE_DOWN);
    assert_removal_says(2, "its other copy is not available");
    change(CHANGE_RECOVERED, &(struct change_recovered){.epoch = 1, .node_id = 3});
    assert_removal_says(2, "may have the newest copy");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_second_copy_goes_to_another_zone),
        TEST(copies_go_only_to_nodes_with_drbd),
        TEST(a_deploy_that_cannot_get_its_copies_changes_nothing),
        TEST(the_default_applies_to_new_volumes_only),
        TEST(a_conversion_stops_the_tasks_only_while_files_are_copied),
        TEST(a_conversion_is_an_operation_with_progress),
        TEST(below_level_11_a_conversion_stops_the_tasks_at_once),
        TEST(a_conversion_that_fails_lets_the_tasks_go_on_until_the_next_deploy),
        TEST(files_copied_out_before_a_canceled_conversion_do_not_count),
        TEST(the_task_follows_a_failover),
        TEST(a_daemon_that_returns_in_time_keeps_its_task),
        TEST(a_stale_copy_is_neither_promoted_nor_replaced_while_the_primary_is_down),
        TEST(a_service_with_only_a_stale_copy_is_advised_to_promote_it),
        TEST(a_service_with_both_copies_down_is_advised_to_bring_either_back),
        TEST(a_deleted_second_copy_is_not_offered_for_promotion),
        TEST(a_volume_that_is_held_open_stays_and_a_drain_tries_again),
        TEST(a_conversion_is_a_change_in_the_plan),
        TEST(a_lost_second_copy_is_replaced),
        TEST(volumes_of_one_service_fail_over_together_or_not_at_all),
        TEST(status_says_when_an_ordinary_volume_prevents_a_failover),
        TEST(a_primary_whose_copy_is_missing_hands_over),
        TEST(a_recovered_cluster_uses_no_copy_until_a_user_chooses),
        TEST(a_drain_switches_to_the_second_copy),
        TEST(a_move_to_a_third_node_copies_before_it_stops_the_task),
        TEST(a_volume_grows_once_both_nodes_have_reserved_the_space),
        TEST(a_removed_volume_stays_until_its_copies_are_deleted),
        TEST(a_move_is_given_up_when_its_copy_fails),
        TEST(the_second_copy_takes_over_from_a_primary_that_is_lost_while_it_copies_out),
        TEST(
            the_second_copy_takes_over_from_a_primary_that_is_removed_before_it_installs_the_files),
        TEST(a_copy_that_was_never_filled_does_not_take_over),
        TEST(a_new_volume_is_created_again_when_its_node_is_removed),
        TEST(a_volume_that_loses_its_node_in_a_conversion_can_start_empty),
        TEST(a_resync_is_no_longer_shown_once_the_primary_is_down),
        TEST(the_cluster_is_not_well_while_a_volume_has_one_good_copy),
        TEST(the_old_copy_is_kept_and_offered_while_the_new_primary_does_not_mount),
        TEST(a_planned_switch_is_not_reported_as_a_failover),
        TEST(a_notifier_of_the_stack_hears_once_of_a_failover_and_once_of_its_end),
        TEST(removing_a_node_says_when_it_has_the_last_good_copy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
