/* SPDX-License-Identifier: Apache-2.0 */
/* Which snapshot a restore uses, what follows a failure, and what counts as a database. */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "node/backup/offsite/dump_load.h"
#include "node/backup/restore/backup_search.h"
#include "node/backup/restore/restore_run.h"
#include "node/backup/state/snapshot_selection.h"

#include <setjmp.h>
#include <stdarg.h>
#include <unistd.h>

#include <cmocka.h>

static const char *choose(int64_t at_ms, const char *id, struct err *err)
{
    static const struct restic_snapshot snapshots[] = {
        {.id = "a1", .path = "/volumes/v", .cluster = "old", .time_ms = 1000},
        {.id = "b1", .path = "/volumes/v", .cluster = "own", .time_ms = 2500},
        {.id = "c1", .path = "/volumes/v", .cluster = "own", .time_ms = 4000},
        {.id = "d1", .path = "/volumes/v", .cluster = "old", .time_ms = 5000},
        {.id = "e1", .path = "/volumes/v", .cluster = "other", .time_ms = 6000},
        {.id = "f1", .path = "/volumes/v", .cluster = "own", .time_ms = 7000},
        {.id = "01", .path = "/volumes/w", .cluster = "own", .time_ms = 8000},
    };
    const struct offsite_target target = {.ancestors = &(struct offsite_ancestor){"old", 1500},
                                          .ancestors_n = 1,
                                          .rejected = (char *[]){"f1"},
                                          .rejected_n = 1};
    const struct snapshot_selection choice = {&target, "own", "/volumes/v", id, at_ms};
    const struct restic_snapshot *found =
        snapshot_selection_choose(&choice, snapshots, ARRAY_SIZE(snapshots), err);
    return found ? found->id : "none";
}

static void test_the_newest_snapshot_of_this_cluster_up_to_the_time_is_chosen(void **state)
{
    struct err err = {0};
    (void)state;
    assert_string_equal(choose(0, NULL, &err), "c1");
    assert_string_equal(choose(3999, NULL, &err), "b1");
    assert_string_equal(choose(2000, NULL, &err), "b1");
    assert_string_equal(choose(1999, NULL, &err), "a1");
    assert_string_equal(choose(0, "b", &err), "b1");
    assert_string_equal(choose(0, "f", &err), "none");
    assert_string_equal(choose(999, NULL, &err), "none");
    assert_int_equal(err.reason, REASON_NO_SUCH_BACKUP);
    assert_non_null(strstr(err.msg, "1970-01-01 00:00:01"));
}

static void test_a_slot_volume_is_found_under_any_generation(void **state)
{
    enum offsite_kind kind;
    cleanup_free char *slot = backup_search_item("_a.db.1.data-0123456789ab.42", &kind);
    cleanup_free char *named = backup_search_item("a_data-1.42", &kind);
    (void)state;
    assert_string_equal(slot, "_a.db.1.data-0123456789ab");
    assert_string_equal(named, "a_data-1.42");
}

static void test_only_a_restore_with_old_data_is_given_up(void **state)
{
    static const struct {
        enum offsite_restore_phase phase, next;
        int code, failures;
        bool fresh, undoing;
    } cases[] = {
        {RESTORE_FETCHING, RESTORE_FETCHING, ERR_TIMEOUT, 1, false, false},
        {RESTORE_FETCHING, RESTORE_FAILED, ERR_TIMEOUT, 2, false, false},
        {RESTORE_FETCHING, RESTORE_FAILED, ERR_NOSPACE, 0, false, false},
        {RESTORE_FETCHING, RESTORE_FETCHING, ERR_NOSPACE, 99, true, false},
        {RESTORE_EXCHANGING, RESTORE_EXCHANGING, ERR_NOSPACE, 0, false, false},
        {RESTORE_EXCHANGING, RESTORE_EXCHANGING, ERR_NOSPACE, 2, false, true},
        {RESTORE_LOADING, RESTORE_EXCHANGING, ERR_FAILED, 0, false, false},
        {RESTORE_LOADING, RESTORE_EXCHANGING, ERR_FAILED, 1, false, true},
        {RESTORE_LOADING, RESTORE_EXCHANGING, ERR_FAILED, 99, true, false},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_of(data_operation) struct data_operation row = {
            .phase = cases[i].phase, .failures = cases[i].failures, .fresh = cases[i].fresh};
        restore_run_apply_failure(&row, &(struct err){.code = cases[i].code, .msg = "no"});
        assert_int_equal(row.phase, cases[i].next);
        assert_int_equal(row.undoing, cases[i].undoing);
        assert_int_equal(strstr(row.error, "--files-only") != NULL,
                         cases[i].phase == RESTORE_LOADING);
    }
}

static void test_psql_may_only_complain_about_what_the_first_start_created(void **state)
{
    (void)state;
    assert_false(dump_load_is_error("psql:<stdin>:14: ERROR:  role \"shop\" already exists"));
    assert_false(dump_load_is_error("ERROR:  database \"shop\" already exists"));
    assert_false(dump_load_is_error("NOTICE:  table \"a\" does not exist, skipping"));
    assert_true(dump_load_is_error("ERROR:  relation \"orders\" already exists"));
    assert_true(dump_load_is_error("ERROR:  role \"clerk\" does not exist"));
}

static size_t count_after_creating(const char *top, const char *dir, const char *file, char **ret)
{
    cleanup_free char *parent = str_printf("%s/%s", top, dir);
    cleanup_free char *path = str_printf("%s/%s", parent, file);
    assert_int_equal(file_mkdirs(parent, 0700, NULL) | file_write_fast(path, "", 0, 0600, NULL), 0);
    free(*ret);
    return dump_load_find_databases(top, ret);
}

static void test_data_directories_are_found_up_to_two_levels_down(void **state)
{
    char top[] = "/tmp/wherry-restore-XXXXXX";
    cleanup_free char *found = NULL;
    (void)state;
    assert_non_null(mkdtemp(top));
    cleanup_free char *link = str_printf("%s/link", top);
    assert_int_equal(symlink("18", link), 0);
    assert_int_equal(count_after_creating(top, "a/b/c", "PG_VERSION", &found), 0);
    assert_int_equal(count_after_creating(top, "18/docker", "PG_VERSION", &found), 1);
    assert_string_equal(found, "./18/docker");
    assert_int_equal(count_after_creating(top, "mysql", "ibdata1", &found), 2);
    assert_int_equal(count_after_creating(top, ".", "WiredTiger", &found), 1);
    assert_string_equal(found, ".");
    assert_int_equal(file_remove_tree(top, NULL), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_newest_snapshot_of_this_cluster_up_to_the_time_is_chosen),
        cmocka_unit_test(test_a_slot_volume_is_found_under_any_generation),
        cmocka_unit_test(test_only_a_restore_with_old_data_is_given_up),
        cmocka_unit_test(test_psql_may_only_complain_about_what_the_first_start_created),
        cmocka_unit_test(test_data_directories_are_found_up_to_two_levels_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
