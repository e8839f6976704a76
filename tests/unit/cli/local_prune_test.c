/* SPDX-License-Identifier: Apache-2.0 */
/* What a prune from the laptop keeps, whatever the cluster says. */
#include "cli/backup/local_prune.h"

#include "base/base.h"

#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void add_snapshot(json_t *list, char digit, const char *path, int day, const char *tag)
{
    cleanup_free char *id = str_printf("%c%063d", digit, 0);
    cleanup_free char *time = str_printf("1970-01-%02dT00:00:00Z", day);
    json_array_append_new(
        list, json_pack("{ss ss s[s] s[s]}", "id", id, "time", time, "paths", path, "tags", tag));
}

static void test_a_cluster_cannot_have_everything_deleted(void **state)
{
    char *expired[] = {"1", "2", "3", "4", "5", "6", "7"};
    const struct offsite_target_info target = {.expired = expired,
                                               .expired_n = ARRAY_SIZE(expired)};
    json_t *list = json_array();
    size_t n;
    (void)state;
    add_snapshot(list, '0', "/state", 1, ""); /* has not expired */
    add_snapshot(list, '1', "/state", 2, "image=old");
    add_snapshot(list, '2', "/state", 3, "image=used"); /* the last old one */
    add_snapshot(list, '3', "/state", 20, "");
    add_snapshot(list, '4', "/state", 21, "");
    add_snapshot(list, '5', "/volumes/only", 1, "");
    add_snapshot(list, '6', "/images/used", 1, "");
    add_snapshot(list, '7', "/images/old", 1, "");
    cleanup_free const char **ids = local_prune_choose(list, &target, 10LL * 24 * 3600000, &n);
    assert_int_equal(n, 2);
    assert_int_equal(*ids[0], '1');
    assert_int_equal(*ids[1], '7');
    json_decref(list);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_cluster_cannot_have_everything_deleted)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
