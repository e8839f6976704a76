/* SPDX-License-Identifier: Apache-2.0 */
/* Which backups a check of a target reports as affected. */
#include "node/backup/offsite/damage.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const struct restic_snapshot snapshots[] = {{.id = "a1", .path = "/volumes/db"},
                                                   {.id = "a2", .path = "/state"}};
static const struct restic_snapshot shared[] = {
    {.id = "cccccccc01", .cluster = "own", .time_ms = 200},
    {.id = "aaaaaaaa01", .cluster = "own", .time_ms = 300},
    {.id = "bbbbbbbb01", .cluster = "old", .time_ms = 100},
    {.id = "dddddddd01", .cluster = "other", .time_ms = 300},
    {.id = "eeeeeeee01", .cluster = "old", .time_ms = 400}};
static struct offsite_target target;
static struct offsite_job job;
static struct damage_view view;

static int setup(void **state)
{
    (void)state;
    target = (struct offsite_target){.name = "main"};
    job = (struct offsite_job){.target = "main",
                               .kind = OFFSITE_VOLUME,
                               .item = "db",
                               .good = {.index = 5, .started_ms = 100, .snapshot = "b1"}};
    view = (struct damage_view){.cluster = "own",
                                .target = &target,
                                .jobs = &job,
                                .jobs_n = 1,
                                .snapshots = snapshots,
                                .snapshots_n = ARRAY_SIZE(snapshots)};
    return 0;
}

static void assert_names(char **ids, size_t n, const char *expected)
{
    cleanup_of(offsite_damage) struct offsite_damage damage = {0};
    damage_list(&view, &(struct restic_affected){.ids = ids, .ids_n = n}, &damage);
    damage.searched = true;
    cleanup_free char *names = offsite_damage_names(&damage, 3);
    assert_string_equal(names, expected);
}

static void missing_backups_come_first_and_then_the_newest(void **state)
{
    (void)state;
    assert_names((char *[]){"a1", "a2", "c1"}, 3, "db b1, state a2, db a1 and 1 more");
}

static void a_backup_stays_missing_until_it_is_back_or_given_up(void **state)
{
    struct offsite_affected known[] = {{.snapshot = "b1", .name = "db", .missing = true},
                                       {.snapshot = "a2", .name = "state", .missing = true}};
    (void)state;
    target.damage = (struct offsite_damage){.backups = known, .backups_n = ARRAY_SIZE(known)};
    job.good.snapshot = "a1";
    assert_names(NULL, 0, "db b1");
    view.accept_loss = true;
    assert_names(NULL, 0, "none");
}

static void a_damaged_backup_that_disappears_is_missing_until_it_is_given_up(void **state)
{
    struct offsite_affected known = {.snapshot = "b1", .name = "db"};
    (void)state;
    target.damage = (struct offsite_damage){.backups = &known, .backups_n = 1};
    assert_names(NULL, 0, "db b1");
    target = (struct offsite_target){.name = "main", .repaired_index = 6};
    assert_names(NULL, 0, "none");
}

static void list_shared(size_t first, size_t n)
{
    view.jobs_n = 0;
    view.snapshots = shared + first;
    view.snapshots_n = n;
}

static void update_ledger(void)
{
    cleanup_of(offsite_ledger_update) struct offsite_ledger_update update = {0};
    damage_ledger_update(&view, &update);
    offsite_ledger_apply(&target.ledger, &update);
}

static void an_older_backup_is_missing_until_it_is_back_or_leaves_the_ledger(void **state)
{
    (void)state;
    list_shared(0, 4);
    update_ledger();
    list_shared(0, 2); /* other clusters have pruned */
    assert_names(NULL, 0, "none");
    list_shared(1, 3);
    assert_names(NULL, 0, "cccccccc");
    update_ledger();
    assert_names(NULL, 0, "none");
    record_release(&offsite_ledger_type, &target.ledger);
}

static void an_ancestors_backup_is_missing_unless_that_cluster_goes_on(void **state)
{
    struct offsite_ancestor ancestor = {.cluster = "old", .until_ms = 100};
    (void)state;
    target.ancestors = &ancestor;
    target.ancestors_n = 1;
    list_shared(2, 2);
    update_ledger();
    list_shared(3, 1);
    assert_names(NULL, 0, "bbbbbbbb");
    list_shared(3, 2);
    assert_names(NULL, 0, "none");
    record_release(&offsite_ledger_type, &target.ledger);
}

static void a_restored_cluster_does_not_miss_what_its_ancestor_has_pruned(void **state)
{
    struct offsite_ancestor ancestor = {.cluster = "old", .until_ms = 100};
    (void)state;
    target.ancestors = &ancestor;
    target.ancestors_n = 1;
    assert_names(NULL, 0, "none");
    job.good.started_ms++;
    assert_names(NULL, 0, "db b1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(missing_backups_come_first_and_then_the_newest, setup),
        cmocka_unit_test_setup(a_backup_stays_missing_until_it_is_back_or_given_up, setup),
        cmocka_unit_test_setup(a_damaged_backup_that_disappears_is_missing_until_it_is_given_up,
                               setup),
        cmocka_unit_test_setup(an_older_backup_is_missing_until_it_is_back_or_leaves_the_ledger,
                               setup),
        cmocka_unit_test_setup(an_ancestors_backup_is_missing_unless_that_cluster_goes_on, setup),
        cmocka_unit_test_setup(a_restored_cluster_does_not_miss_what_its_ancestor_has_pruned,
                               setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
