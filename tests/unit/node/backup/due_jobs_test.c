/* SPDX-License-Identifier: Apache-2.0 */
/* Which off-site backup jobs a node claims, and when. */
#include "tests/unit/store/offsite_world.h"

#include "node/backup/offsite/due_jobs.h"
#include "store/storage/storage_mark.h"

enum {
    HOUR_MS = 3600000,
    DAY_MS = 24 * HOUR_MS,
};

static struct due_query extra;

/* "KIND/ITEM ..." of what @node_id claims now, or "+MS" until it looks again, or "never". */
static const char *due(struct world *w, int64_t node_id)
{
    static char text[200];
    cleanup_of(offsite_target) struct offsite_target target = get_target(w);
    cleanup_of(due_jobs) struct due_jobs found = {0};
    cleanup_buf struct buf out = BUF_INIT;
    struct due_query query = extra;
    query.store = w->store;
    query.target = &target;
    query.node_id = node_id;
    query.now_ms = w->now_ms;
    due_jobs_find(&query, &found);
    for (size_t i = 0; i < found.items_n; i++)
        buf_printf(&out, "%s%s/%s", i ? " " : "", offsite_kind_names[found.items[i].kind],
                   str_or_empty(found.items[i].item));
    if (found.items_n == 0 && found.wake_ms != INT64_MAX)
        buf_printf(&out, "+%lld", (long long)(found.wake_ms - w->now_ms));
    str_fill(text, sizeof(text), out.len > 0 ? out.data : "never");
    return text;
}

static void set_schedule(struct world *w, char *schedule)
{
    struct change_offsite_set set = {.target = main_target()};
    set.target.settings.schedule = schedule;
    must(w, CHANGE_OFFSITE_SET, &set);
}

/* On n2, app.web writes to app_a and app_b, and app.db to app_c. Backups are hourly. */
static int setup(void **state)
{
    struct mount_spec mounts[] = {{.source = "app_a", .target = "/a"},
                                  {.source = "app_b", .target = "/b"},
                                  {.source = "app_c", .target = "/c"}};
    struct deploy_service services[] = {
        {.name = "web", .spec = {.image = "i", .replicas = 1, .mounts = mounts, .mounts_n = 2}},
        {.name = "db", .spec = {.image = "i", .replicas = 1, .mounts = mounts + 2, .mounts_n = 1}}};
    struct deploy_volume volumes[] = {{.name = "app_a"}, {.name = "app_c"}, {.name = "app_b"}};
    offsite_setup(state);
    extra = (struct due_query){0};
    set_schedule(*state, "@every 1h");
    deploy_with(*state, services, 2, volumes, 3);
    start_task(*state, "app.web", 1, 2);
    start_task(*state, "app.db", 1, 2);
    return 0;
}

static void save_all(struct world *w)
{
    run_job(w, 1, OFFSITE_STATE, "", "");
    run_job(w, 2, OFFSITE_VOLUME, "app_a", "");
    run_job(w, 2, OFFSITE_VOLUME, "app_b", "");
    run_job(w, 2, OFFSITE_VOLUME, "app_c", "");
}

static void volumes_that_share_a_writer_are_claimed_together(void **state)
{
    struct world *w = *state;
    assert_string_equal(due(w, 1), "state/");
    assert_string_equal(due(w, 2), "volume/app_a volume/app_b");
    assert_string_equal(due(w, 3), "never");
    save_all(w);
    assert_string_equal(due(w, 2), "+3600000");
}

static void a_request_comes_first_and_needs_no_schedule(void **state)
{
    struct world *w = *state;
    request(w, (struct offsite_job_key){OFFSITE_VOLUME, "app_c"});
    assert_string_equal(due(w, 2), "volume/app_c");
    set_schedule(w, OFFSITE_OFF);
    assert_string_equal(due(w, 2), "volume/app_c");
    run_job(w, 2, OFFSITE_VOLUME, "app_c", "no luck");
    assert_string_equal(due(w, 2), "+10000");
    request(w, (struct offsite_job_key){OFFSITE_VOLUME, "removed"});
    assert_string_equal(due(w, 1), "volume/removed");
}

static void stacks_take_turns_however_often_one_of_them_asks(void **state)
{
    struct world *w = *state;
    struct mount_spec mount = {.source = "bank_a", .target = "/a"};
    struct deploy_service db = {
        .name = "db", .spec = {.image = "i", .replicas = 1, .mounts = &mount, .mounts_n = 1}};
    must(w, CHANGE_STACK_DEPLOY,
         &(struct change_stack_deploy){.name = "bank",
                                       .project = "p2",
                                       .services = &db,
                                       .services_n = 1,
                                       .own_volumes = &(struct deploy_volume){.name = "bank_a"},
                                       .own_volumes_n = 1});
    start_task(w, "bank.db", 1, 2);
    request(w, (struct offsite_job_key){OFFSITE_VOLUME, "app_c"});
    assert_string_equal(due(w, 2), "volume/app_c");
    run_job(w, 2, OFFSITE_VOLUME, "app_c", "");
    request(w, (struct offsite_job_key){OFFSITE_VOLUME, "app_c"});
    assert_string_equal(due(w, 2), "volume/bank_a");
    run_job(w, 2, OFFSITE_VOLUME, "bank_a", "");
    assert_string_equal(due(w, 2), "volume/app_c");
    claim(w, 2, OFFSITE_VOLUME, "app_c");
    assert_string_equal(due(w, 2), "+3600000");
}

static void failures_are_retried_later_and_later_but_at_once_with_new_credentials(void **state)
{
    struct world *w = *state;
    save_all(w);
    run_job(w, 2, OFFSITE_VOLUME, "app_c", "no luck");
    assert_string_equal(due(w, 2), "+10000");
    run_job(w, 2, OFFSITE_VOLUME, "app_c", "no luck");
    assert_string_equal(due(w, 2), "+20000");
    extra.retry_index = w->index;
    assert_string_equal(due(w, 2), "volume/app_c");
}

static void a_failed_run_that_stopped_a_service_is_retried_much_later(void **state)
{
    struct world *w = *state;
    save_all(w);
    struct change_offsite_end end = claim(w, 2, OFFSITE_VOLUME, "app_c");
    end.run.error = "full";
    end.run.method = OFFSITE_STOP;
    must(w, CHANGE_OFFSITE_END, &end);
    assert_string_equal(due(w, 2), "+900000");
}

static void a_backup_from_the_future_does_not_count(void **state)
{
    struct world *w = *state;
    save_all(w);
    struct change_offsite_end end = claim(w, 2, OFFSITE_VOLUME, "app_c");
    end.run.started_ms = w->now_ms + DAY_MS;
    must(w, CHANGE_OFFSITE_END, &end);
    assert_string_equal(due(w, 2), "volume/app_c");
}

static void the_state_is_saved_soon_after_a_deploy(void **state)
{
    struct world *w = *state;
    save_all(w);
    int64_t saved_index = w->index;
    assert_true(due_jobs_state_index(w->store) < saved_index);
    deploy_with(w, &(struct deploy_service){.name = "new", .spec.image = "i"}, 1, NULL, 0);
    assert_true(due_jobs_state_index(w->store) > saved_index);
    extra.state_changed_ms = w->now_ms;
    assert_string_equal(due(w, 1), "+120000");
}

static void nothing_that_waits_for_its_restore_is_backed_up(void **state)
{
    struct world *w = *state;
    struct data_operation row = {.kind = OFFSITE_VOLUME,
                                 .destination = "app_a",
                                 .source = "app_a",
                                 .target = "main",
                                 .snapshot = "abcd",
                                 .fresh = true,
                                 .phase = RESTORE_HELD};
    must(w, CHANGE_OFFSITE_RESTORE,
         &(struct change_offsite_restore){.restores = &row, .restores_n = 1});
    assert_string_equal(due(w, 1), "never");
    assert_string_equal(due(w, 2), "volume/app_c");
}

static void the_state_is_not_backed_up_while_an_image_is_being_restored(void **state)
{
    struct world *w = *state;
    struct data_operation row = {.kind = OFFSITE_IMAGE,
                                 .destination = "sha256:ab",
                                 .source = "sha256:ab",
                                 .target = "main",
                                 .snapshot = "abcd",
                                 .phase = RESTORE_FETCHING};
    assert_string_equal(due(w, 1), "state/");
    must(w, CHANGE_OFFSITE_RESTORE,
         &(struct change_offsite_restore){.restores = &row, .restores_n = 1});
    assert_string_equal(due(w, 1), "never");
}

static void the_drill_runs_on_another_node_soon_and_then_weekly(void **state)
{
    struct world *w = *state;
    set_schedule(w, OFFSITE_OFF);
    save_all(w);
    assert_string_equal(due(w, 1), "+600000");
    assert_string_equal(due(w, 2), "never");
    run_job(w, 1, OFFSITE_DRILL, "", "");
    assert_string_equal(due(w, 3), "+604800000");
}

static void a_prune_waits_for_running_jobs_and_for_new_backups(void **state)
{
    struct world *w = *state;
    set_schedule(w, OFFSITE_OFF);
    save_all(w);
    run_job(w, 1, OFFSITE_DRILL, "", "");
    w->now_ms += DAY_MS;
    struct change_offsite_end end = claim(w, 2, OFFSITE_VOLUME, "app_a");
    assert_string_equal(due(w, 1), "never");
    must(w, CHANGE_OFFSITE_END, &end);
    assert_string_equal(due(w, 1), "prune/");
    end = claim(w, 1, OFFSITE_PRUNE, "");
    request(w, (struct offsite_job_key){OFFSITE_VOLUME, "app_c"});
    assert_string_equal(due(w, 2), "never");
    must(w, CHANGE_OFFSITE_END, &end);
    assert_string_equal(due(w, 1), "never");
}

static void a_prune_follows_a_backup_that_has_filled_the_disk(void **state)
{
    struct world *w = *state;
    save_all(w);
    struct change_offsite_end end = claim(w, 1, OFFSITE_STATE, "");
    end.run.error = "no room";
    end.run.reason = "disk_full";
    must(w, CHANGE_OFFSITE_END, &end);
    assert_string_equal(due(w, 1), "prune/");
    run_job(w, 1, OFFSITE_PRUNE, "", "");
    assert_string_equal(due(w, 1), "+10000");
}

static void a_failed_runs_snapshot_hastens_the_prune_but_a_draft_does_not(void **state)
{
    struct world *w = *state;
    set_schedule(w, OFFSITE_OFF);
    save_all(w);
    run_job(w, 1, OFFSITE_DRILL, "", "");
    w->now_ms += DAY_MS / 2;
    struct change_offsite_end end = claim(w, 2, OFFSITE_VOLUME, "app_a");
    end.rejected = "d1";
    must(w, CHANGE_OFFSITE_END, &end);
    assert_string_equal(due(w, 1), "+43200000");
    end = claim(w, 2, OFFSITE_VOLUME, "app_a");
    end.run.error = "incomplete";
    end.rejected = "f1";
    must(w, CHANGE_OFFSITE_END, &end);
    assert_string_equal(due(w, 1), "prune/");
}

static void find_damage(struct world *w, int64_t node_id, enum offsite_kind kind)
{
    struct change_offsite_end end = claim(w, node_id, kind, "");
    end.run.error = "damaged";
    end.run.reason = "backup_damaged";
    end.found_damage = true;
    must(w, CHANGE_OFFSITE_END, &end);
}

static void damage_stops_the_prune_until_a_drill_passes(void **state)
{
    struct world *w = *state;
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = OFFSITE_DAMAGE_LEVEL});
    save_all(w);
    w->now_ms += DAY_MS;
    save_all(w);
    find_damage(w, 1, OFFSITE_PRUNE);
    assert_string_equal(due(w, 2), "volume/app_a volume/app_b");
    save_all(w);
    assert_string_equal(due(w, 1), "drill/");
    find_damage(w, 1, OFFSITE_DRILL);
    assert_string_equal(due(w, 1), "+3600000");
    assert_string_equal(due(w, 3), "+30000");
    find_damage(w, 3, OFFSITE_DRILL);
    assert_string_equal(due(w, 1), "+240000");
    struct change_offsite_end end = claim(w, 1, OFFSITE_DRILL, "");
    end.repaired = true;
    must(w, CHANGE_OFFSITE_END, &end);
    assert_string_equal(due(w, 2), "volume/app_a volume/app_b");
    save_all(w);
    assert_string_equal(due(w, 1), "prune/");
}

static void damage_stops_the_prune_during_an_upgrade_too(void **state)
{
    struct world *w = *state;
    save_all(w);
    w->now_ms += DAY_MS;
    save_all(w);
    find_damage(w, 3, OFFSITE_DRILL);
    cleanup_of(offsite_target) struct offsite_target target = get_target(w);
    assert_int_equal(target.damage.index, 0);
    assert_string_equal(due(w, 1), "+3600000");
}

static void an_empty_volume_is_backed_up_as_soon_as_it_has_data(void **state)
{
    struct world *w = *state;
    save_all(w);
    struct change_offsite_end end = claim(w, 2, OFFSITE_VOLUME, "app_c");
    end.run.snapshot = "";
    must(w, CHANGE_OFFSITE_END, &end);
    assert_string_equal(due(w, 2), "+3600000");
    must(w, CHANGE_STORAGE_MARK,
         &(struct change_storage_mark){.node_id = 2, .held = (char *[]){"app_c"}, .held_n = 1});
    assert_string_equal(due(w, 2), "volume/app_c");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(volumes_that_share_a_writer_are_claimed_together),
        TEST(a_request_comes_first_and_needs_no_schedule),
        TEST(failures_are_retried_later_and_later_but_at_once_with_new_credentials),
        TEST(a_failed_run_that_stopped_a_service_is_retried_much_later),
        TEST(an_empty_volume_is_backed_up_as_soon_as_it_has_data),
        TEST(stacks_take_turns_however_often_one_of_them_asks),
        TEST(a_backup_from_the_future_does_not_count),
        TEST(the_state_is_saved_soon_after_a_deploy),
        TEST(nothing_that_waits_for_its_restore_is_backed_up),
        TEST(the_state_is_not_backed_up_while_an_image_is_being_restored),
        TEST(the_drill_runs_on_another_node_soon_and_then_weekly),
        TEST(a_prune_waits_for_running_jobs_and_for_new_backups),
        TEST(a_prune_follows_a_backup_that_has_filled_the_disk),
        TEST(a_failed_runs_snapshot_hastens_the_prune_but_a_draft_does_not),
        TEST(damage_stops_the_prune_until_a_drill_passes),
        TEST(damage_stops_the_prune_during_an_upgrade_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
