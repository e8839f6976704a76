/* SPDX-License-Identifier: Apache-2.0 */
/* Which backups a check of a target reports as affected. */
#include "node/offsite/damage.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const struct restic_snapshot snapshots[] = {{.id = "a1", .path = "/volumes/db"},
                                                   {.id = "a2", .path = "/state"}};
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
    view = (struct damage_view){.target = &target,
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

static void a_damaged_backup_that_a_repair_has_removed_is_not_missing(void **state)
{
    struct offsite_affected known = {.snapshot = "b1", .name = "db"};
    (void)state;
    target.damage = (struct offsite_damage){.backups = &known, .backups_n = 1};
    assert_names(NULL, 0, "none");
    target = (struct offsite_target){.name = "main", .repaired_index = 6};
    assert_names(NULL, 0, "none");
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
        cmocka_unit_test_setup(a_damaged_backup_that_a_repair_has_removed_is_not_missing, setup),
        cmocka_unit_test_setup(a_restored_cluster_does_not_miss_what_its_ancestor_has_pruned,
                               setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
