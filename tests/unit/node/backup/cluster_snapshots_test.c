/* SPDX-License-Identifier: Apache-2.0 */
/* Which cluster of a repository is restored, and from which snapshots. */
#include "node/backup/restore/cluster_snapshots.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define AT(second, owner, where)                                                                   \
    {                                                                                              \
        .id = #second, .path = (where), .cluster = (owner), .time_ms = (second)*1000LL             \
    }
#define CHOICE(list)                                                                               \
    ((struct cluster_snapshots){.snapshots = (list), .snapshots_n = ARRAY_SIZE(list)})

static const struct restic_snapshot in_turn[] = {
    AT(10, "old", "/state"),     AT(11, "old", "/volumes/a"), AT(12, "old", "/volumes/b"),
    AT(20, "new", "/state"),     AT(21, "new", "/volumes/a"), AT(30, "new", "/state"),
    AT(31, "new", "/volumes/a"), AT(32, "new", "/images/f"),  AT(700000, "new", "/images/f")};

static void assert_state(struct cluster_snapshots choice, const char *id)
{
    struct err err;
    const struct restic_snapshot *state = cluster_snapshots_state(&choice, &err);
    if (!state)
        fail_msg("%s", err.msg);
    else
        assert_string_equal(state->id, id);
}

static void assert_refused(struct cluster_snapshots choice, int code, const char *text)
{
    struct err err = {0};
    assert_null(cluster_snapshots_state(&choice, &err));
    if (err.code != code || !strstr(err.msg, text))
        fail_msg("%s: %s", err_name(err.code), err.msg);
}

static void a_cluster_that_followed_another_is_chosen_unless_the_time_is_earlier(void **state)
{
    struct cluster_snapshots choice = CHOICE(in_turn);
    (void)state;
    assert_state(choice, "30");
    choice.at_ms = 19000;
    assert_state(choice, "10");
    choice.at_ms = 9000;
    assert_refused(choice, ERR_NOTFOUND, "the oldest is from 1970-01-01T00:00:10Z");
}

static void clusters_that_ran_side_by_side_need_a_choice(void **state)
{
    const struct restic_snapshot snapshots[] = {AT(10, "real", "/state"), AT(20, "trial", "/state"),
                                                AT(25, "real", "/volumes/a")};
    struct cluster_snapshots choice = CHOICE(snapshots);
    (void)state;
    assert_refused(choice, ERR_INVALID, "--cluster ID");
    choice.cluster = "re";
    assert_state(choice, "10");
    choice.cluster = "other";
    assert_refused(choice, ERR_NOTFOUND, "no backup of cluster other");
}

static void assert_backups(const struct cluster_snapshots *choice, const char *expected)
{
    struct offsite_ancestor ancestor = {"old", 15000};
    struct refound_offsite offsite = {.target = {.ancestors = &ancestor, .ancestors_n = 1}};
    cleanup_buf struct buf found = BUF_INIT;
    struct err err;
    cluster_snapshots_backups(choice, cluster_snapshots_state(choice, &err), &offsite);
    for (size_t i = 0; i < offsite.backups_n; i++) {
        struct refound_backup *backup = &offsite.backups[i];
        buf_printf(&found, "%s=%s ", backup->path, backup->snapshot.snapshot);
        free(backup->path);
        free(backup->version);
        record_release(&data_operation_type, &backup->snapshot);
    }
    free(offsite.backups);
    assert_string_equal(found.data, expected);
}

static void each_item_comes_from_its_newest_snapshot_also_of_an_ancestor(void **state)
{
    struct cluster_snapshots choice = CHOICE(in_turn);
    (void)state;
    assert_backups(&choice, "/state=30 /volumes/a=31 /volumes/b=12 /images/f=700000 ");
    choice.state = "20";
    assert_backups(&choice, "/state=20 /volumes/a=31 /volumes/b=12 /images/f=700000 ");
    choice.state = NULL;
    choice.at_ms = 29000;
    assert_backups(&choice, "/state=20 /volumes/a=21 /volumes/b=12 /images/f=700000 ");
}

static void a_short_lived_successor_may_be_a_rehearsal(void **state)
{
    const struct restic_snapshot snapshots[] = {AT(10, "real", "/state"), AT(20, "trial", "/state"),
                                                AT(90000, "trial", "/state")};
    struct cluster_snapshots choice = CHOICE(snapshots);
    (void)state;
    assert_refused(choice, ERR_INVALID,
                   "may have been only a trial restore; choose one with --cluster");
    choice.at_ms = 15000;
    assert_state(choice, "10");
    choice.at_ms = 0;
    choice.cluster = "real";
    assert_state(choice, "10");
    choice.cluster = "trial";
    assert_state(choice, "90000");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_cluster_that_followed_another_is_chosen_unless_the_time_is_earlier),
        cmocka_unit_test(clusters_that_ran_side_by_side_need_a_choice),
        cmocka_unit_test(each_item_comes_from_its_newest_snapshot_also_of_an_ancestor),
        cmocka_unit_test(a_short_lived_successor_may_be_a_rehearsal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
