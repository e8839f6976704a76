/* SPDX-License-Identifier: Apache-2.0 */
/* Which snapshots and job rows a prune of off-site backups drops. */
#include "node/backup/offsite/prune_choice.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static char *needs_aa[] = {"image=aa"};
static const struct offsite_item items[] = {{.kind = OFFSITE_STATE, .item = ""},
                                            {.kind = OFFSITE_VOLUME, .item = "db"},
                                            {.kind = OFFSITE_IMAGE, .item = "sha256:bb"}};

static struct prune_view view_of(const struct restic_snapshot *snapshots, size_t n)
{
    return (struct prune_view){.cluster = "own",
                               .items = items,
                               .items_n = ARRAY_SIZE(items),
                               .snapshots = snapshots,
                               .snapshots_n = n};
}

static void an_image_stays_while_a_service_or_a_state_of_any_cluster_needs_it(void **state)
{
    const struct restic_snapshot all[] = {
        {"1", "/images/aa", "own", 1, 0, NULL, 0},    {"2", "/images/bb", "own", 1, 0, NULL, 0},
        {"3", "/images/cc", "own", 1, 0, NULL, 0},    {"4", "/images/dd", "other", 1, 0, NULL, 0},
        {"5", "/volumes/gone", "own", 1, 0, NULL, 0}, {"6", "/state", "other", 2, 0, needs_aa, 1}};
    const struct prune_view view = view_of(all, ARRAY_SIZE(all));
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(all); i++)
        assert_int_equal(prune_choice_is_unused_image(&view, &all[i]), i == 2);
}

static void a_state_keeps_the_version_of_an_image_from_its_own_time(void **state)
{
    const struct restic_snapshot all[] = {{"1", "/images/aa", "own", 1, 0, NULL, 0},
                                          {"2", "/images/aa", "own", 2, 0, NULL, 0},
                                          {"3", "/state", "own", 2, 0, needs_aa, 1},
                                          {"4", "/images/aa", "own", 3, 0, NULL, 0}};
    const struct prune_view view = view_of(all, ARRAY_SIZE(all));
    (void)state;
    assert_true(prune_choice_is_unused_image(&view, &all[0]));
    assert_false(prune_choice_is_unused_image(&view, &all[1]));
}

static void a_row_goes_with_its_item_or_its_snapshot(void **state)
{
    const struct restic_snapshot all[] = {{"1", "/volumes/db", "own", 1, 0, NULL, 0}};
    struct prune_view view = view_of(all, 1);
    struct offsite_job job = {.kind = OFFSITE_VOLUME, .item = "db", .good.snapshot = "1"};
    (void)state;
    assert_false(prune_choice_is_obsolete(&view, &job));
    assert_true(prune_choice_is_obsolete(
        &view, &(struct offsite_job){.kind = OFFSITE_VOLUME, .item = "x"}));
    assert_false(prune_choice_is_obsolete(&view, &(struct offsite_job){.kind = OFFSITE_DRILL}));
    job.good.snapshot = "2";
    assert_true(prune_choice_is_obsolete(&view, &job));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_image_stays_while_a_service_or_a_state_of_any_cluster_needs_it),
        cmocka_unit_test(a_state_keeps_the_version_of_an_image_from_its_own_time),
        cmocka_unit_test(a_row_goes_with_its_item_or_its_snapshot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
