/* SPDX-License-Identifier: Apache-2.0 */
/* Backup targets and their jobs in the state, and what that says about restic's locks. */
#include "tests/unit/store/offsite_world.h"

#include "node/backup/offsite/lock_holder.h"

static const struct offsite_job_key volume_a = {OFFSITE_VOLUME, "a"};
static const struct offsite_job_key prune = {OFFSITE_PRUNE, ""};

static void a_job_runs_once_at_a_time_and_a_prune_runs_alone(void **state)
{
    struct world *w = *state;
    struct change_offsite_end end = claim(w, 1, OFFSITE_VOLUME, "a");
    assert_int_equal(try_claim(w, 2, volume_a).err.code, ERR_BUSY);
    assert_int_equal(try_claim(w, 2, prune).err.code, ERR_BUSY);
    run_job(w, 2, OFFSITE_VOLUME, "b", "");
    must(w, CHANGE_OFFSITE_END, &end);
    claim(w, 2, OFFSITE_PRUNE, "");
    assert_int_equal(try_claim(w, 1, volume_a).err.code, ERR_BUSY);
}

static void a_claim_takes_all_of_its_jobs_or_none(void **state)
{
    struct world *w = *state;
    struct offsite_job_key keys[] = {{OFFSITE_VOLUME, "b"}, volume_a};
    struct change_offsite_begin begin = {
        .target = "main", .jobs = keys, .jobs_n = 2, .node_id = 2, .seen_index = w->index};
    run_job(w, 1, OFFSITE_VOLUME, "a", "");
    refused(w, CHANGE_OFFSITE_BEGIN, &begin, ERR_CONFLICT, "has run meanwhile");
    assert_int_equal(get_job(w, OFFSITE_VOLUME, "b").id, 0);
}

static void the_late_report_of_a_node_that_was_down_only_rejects_its_snapshot(void **state)
{
    struct world *w = *state;
    struct change_offsite_end late = claim(w, 1, OFFSITE_VOLUME, "a");
    set_status(w, 1, NODE_DOWN);
    claim(w, 2, OFFSITE_VOLUME, "a");
    late.rejected = "bad1";
    late.found_damage = true;
    must(w, CHANGE_OFFSITE_END, &late);
    cleanup_of(offsite_job) struct offsite_job job = get_job(w, OFFSITE_VOLUME, "a");
    cleanup_of(offsite_target) struct offsite_target target = get_target(w);
    assert_int_equal(job.running.node_id, 2);
    assert_int_equal(job.good.index, 0);
    assert_string_equal(job.failed.error, "node n1 went down during the run");
    assert_false(target.damaged);
    assert_false(offsite_snapshot_counts(&target, CLUSTER, "bad1", CLUSTER, 1));
    assert_true(offsite_snapshot_counts(&target, CLUSTER, "good", CLUSTER, 1));
}

static void a_failure_keeps_the_last_good_run(void **state)
{
    struct world *w = *state;
    run_job(w, 1, OFFSITE_VOLUME, "a", "");
    run_job(w, 1, OFFSITE_VOLUME, "a", "no luck");
    cleanup_of(offsite_job) struct offsite_job failing = get_job(w, OFFSITE_VOLUME, "a");
    assert_string_equal(failing.good.snapshot, "abcd");
    assert_int_equal(failing.failures, 1);
    run_job(w, 1, OFFSITE_VOLUME, "a", "");
    cleanup_of(offsite_job) struct offsite_job well = get_job(w, OFFSITE_VOLUME, "a");
    assert_int_equal(well.failures + well.failed.index, 0);
}

static void a_run_that_began_before_a_request_does_not_answer_it(void **state)
{
    struct world *w = *state;
    struct change_offsite_end end = claim(w, 1, OFFSITE_VOLUME, "a");
    request(w, volume_a);
    must(w, CHANGE_OFFSITE_END, &end);
    cleanup_of(offsite_job) struct offsite_job waiting = get_job(w, OFFSITE_VOLUME, "a");
    assert_true(offsite_job_is_requested(&waiting));
    run_job(w, 1, OFFSITE_VOLUME, "a", "no luck");
    cleanup_of(offsite_job) struct offsite_job answered = get_job(w, OFFSITE_VOLUME, "a");
    assert_false(offsite_job_is_requested(&answered));
}

static void a_run_has_its_nodes_time_even_if_the_states_is_ahead(void **state)
{
    struct world *w = *state;
    struct change_offsite_end end = claim(w, 1, OFFSITE_STATE, "");
    end.run.started_ms = w->now_ms - 86400000;
    must(w, CHANGE_OFFSITE_END, &end);
    cleanup_of(offsite_job) struct offsite_job job = get_job(w, OFFSITE_STATE, "");
    assert_int_equal(job.good.started_ms, end.run.started_ms);
}

static void a_prune_clears_rejected_snapshots_and_obsolete_rows(void **state)
{
    struct world *w = *state;
    struct offsite_job_key obsolete[] = {volume_a, {OFFSITE_VOLUME, "b"}};
    struct change_offsite_end end = claim(w, 1, OFFSITE_VOLUME, "a");
    end.run.error = "no luck";
    end.rejected = "bad1";
    must(w, CHANGE_OFFSITE_END, &end);
    run_job(w, 1, OFFSITE_VOLUME, "b", "");
    cleanup_of(offsite_target) struct offsite_target before = get_target(w);
    end = claim(w, 1, OFFSITE_PRUNE, "");
    request(w, obsolete[1]);
    end.forgotten = before.rejected;
    end.forgotten_n = before.rejected_n;
    end.obsolete = obsolete;
    end.obsolete_n = 2;
    must(w, CHANGE_OFFSITE_END, &end);
    cleanup_of(offsite_target) struct offsite_target after = get_target(w);
    cleanup_of(offsite_job) struct offsite_job wanted = get_job(w, OFFSITE_VOLUME, "b");
    assert_int_equal(after.rejected_n, 0);
    assert_int_equal(get_job(w, OFFSITE_VOLUME, "a").id, 0);
    assert_true(offsite_job_is_requested(&wanted));
    assert_int_equal(wanted.good.index, 0);
}

static void damage_keeps_the_details_of_its_last_check_until_a_drill_passes(void **state)
{
    struct world *w = *state;
    struct offsite_affected backup = {.snapshot = "abcd", .name = "a"};
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = OFFSITE_DAMAGE_LEVEL});
    struct change_offsite_end end = claim(w, 1, OFFSITE_DRILL, "");
    end.run.error = "damaged";
    end.found_damage = true;
    end.damage = (struct offsite_damage){
        .part = 3, .error = "a pack", .backups = &backup, .backups_n = 1, .backups_total = 1};
    must(w, CHANGE_OFFSITE_END, &end);
    cleanup_of(offsite_target) struct offsite_target found = get_target(w);
    assert_int_equal(found.damage.index, w->index);
    assert_int_equal(found.damage.part, 3);
    end = claim(w, 1, OFFSITE_VOLUME, "a");
    end.run.error = "damaged";
    end.found_damage = true;
    must(w, CHANGE_OFFSITE_END, &end);
    run_job(w, 1, OFFSITE_VOLUME, "a", "");
    must(w, CHANGE_OFFSITE_SET, &(struct change_offsite_set){.target = main_target()});
    cleanup_of(offsite_target) struct offsite_target later = get_target(w);
    assert_true(later.damaged && record_equal(&offsite_damage_type, &found.damage, &later.damage));
    end = claim(w, 2, OFFSITE_DRILL, "");
    end.repaired = true;
    must(w, CHANGE_OFFSITE_END, &end);
    cleanup_of(offsite_target) struct offsite_target intact = get_target(w);
    assert_false(intact.damaged || intact.damage.backups_n > 0);
    assert_int_equal(offsite_resave_index(&intact), w->index);
}

static void the_ledger_follows_the_reports_of_current_runs(void **state)
{
    struct world *w = *state;
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = OFFSITE_DAMAGE_LEVEL});
    struct change_offsite_end backup = claim(w, 1, OFFSITE_VOLUME, "a");
    backup.ledger.added.own = BYTES("aaaabbbb");
    must(w, CHANGE_OFFSITE_END, &backup);
    struct change_offsite_end interim = claim(w, 1, OFFSITE_PRUNE, "");
    interim.interim = true;
    interim.ledger.removed.own = BYTES("aaaa");
    must(w, CHANGE_OFFSITE_END, &interim);
    assert_int_equal(try_claim(w, 2, volume_a).err.code, ERR_BUSY);
    set_status(w, 1, NODE_DOWN);
    claim(w, 2, OFFSITE_VOLUME, "a");
    interim.ledger.removed.own = BYTES("bbbb");
    refused(w, CHANGE_OFFSITE_END, &interim, ERR_CONFLICT, "went on without");
    must(w, CHANGE_OFFSITE_END, &backup);
    cleanup_of(offsite_target) struct offsite_target target = get_target(w);
    assert_int_equal(target.ledger.own.len, SHORT_ID_BYTES);
    assert_memory_equal(target.ledger.own.data, "bbbb", SHORT_ID_BYTES);
}

static void jobs_start_again_only_with_another_repository(void **state)
{
    struct world *w = *state;
    struct change_offsite_set set = {.target = main_target()};
    run_job(w, 1, OFFSITE_STATE, "", "");
    set.target.url = "/moved";
    must(w, CHANGE_OFFSITE_SET, &set);
    assert_int_equal(store_count(w->store, TABLE_OFFSITE_JOB), 1);
    set.target.repository_id = "r2";
    must(w, CHANGE_OFFSITE_SET, &set);
    assert_int_equal(store_count(w->store, TABLE_OFFSITE_JOB), 0);
    set.target.name = "second";
    refused(w, CHANGE_OFFSITE_SET, &set, ERR_EXISTS, "already uses this repository");
}

static void a_new_cluster_key_must_reseal_every_target(void **state)
{
    struct world *w = *state;
    cleanup_of(offsite_target) struct offsite_target old = get_target(w);
    struct offsite_resealed resealed = {.target_id = old.id, .access = {1, BYTES("again")}};
    struct change_key_set set = {
        .keys = {.generation = 1, .check = HASH_A, .ca_key = {1, BYTES("sealed")}},
        .targets = &resealed,
        .targets_n = 1};
    refused(w, CHANGE_KEY_SET, &set, ERR_CONFLICT, "backup target main was modified");
    resealed.before = old.access;
    must(w, CHANGE_KEY_SET, &set);
    cleanup_of(offsite_target) struct offsite_target fresh = get_target(w);
    assert_true(record_equal(&sealed_type, &fresh.access, &resealed.access));
    refused(w, CHANGE_OFFSITE_SET, &(struct change_offsite_set){.target = main_target()},
            ERR_CONFLICT, "cluster key was changed");
}

static bool has_ended(struct world *w, const char *cluster, int64_t node_id, int64_t index)
{
    cleanup_of(lock_holders) struct lock_holders holders = {0};
    cleanup_free char *name = lock_holder_name(cluster, node_id, index);
    lock_holders_read(w->store, CLUSTER, &holders);
    return lock_holder_has_ended(&holders, name);
}

static void a_lock_is_stale_once_its_node_has_said_so_or_is_removed(void **state)
{
    struct world *w = *state;
    struct change_offsite_end end = claim(w, 2, OFFSITE_PRUNE, "");
    assert_false(has_ended(w, CLUSTER, 2, end.run.index));
    must(w, CHANGE_OFFSITE_END, &end);
    assert_true(has_ended(w, CLUSTER, 2, end.run.index));
    assert_false(has_ended(w, "another", 2, end.run.index));
    assert_false(has_ended(w, CLUSTER, 2, 0));
    assert_false(has_ended(w, CLUSTER, 2, w->index + 1));
    assert_false(has_ended(w, CLUSTER, 4, 0));
    end = claim(w, 2, OFFSITE_PRUNE, "");
    set_status(w, 2, NODE_DOWN);
    run_job(w, 1, OFFSITE_STATE, "", "");
    assert_false(has_ended(w, CLUSTER, 2, end.run.index));
    must(w, CHANGE_NODE_REMOVE, &(struct change_node_remove){.node_id = 2});
    assert_true(has_ended(w, CLUSTER, 2, end.run.index));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OFFSITE_TEST(a_job_runs_once_at_a_time_and_a_prune_runs_alone),
        OFFSITE_TEST(a_claim_takes_all_of_its_jobs_or_none),
        OFFSITE_TEST(the_late_report_of_a_node_that_was_down_only_rejects_its_snapshot),
        OFFSITE_TEST(a_failure_keeps_the_last_good_run),
        OFFSITE_TEST(a_run_that_began_before_a_request_does_not_answer_it),
        OFFSITE_TEST(a_run_has_its_nodes_time_even_if_the_states_is_ahead),
        OFFSITE_TEST(a_prune_clears_rejected_snapshots_and_obsolete_rows),
        OFFSITE_TEST(damage_keeps_the_details_of_its_last_check_until_a_drill_passes),
        OFFSITE_TEST(the_ledger_follows_the_reports_of_current_runs),
        OFFSITE_TEST(jobs_start_again_only_with_another_repository),
        OFFSITE_TEST(a_new_cluster_key_must_reseal_every_target),
        OFFSITE_TEST(a_lock_is_stale_once_its_node_has_said_so_or_is_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
