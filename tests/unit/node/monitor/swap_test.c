/* SPDX-License-Identifier: Apache-2.0 */
/* What is read of a node's swap, and what status and plans say of it. None is turned on. */
#include "tests/unit/store/world.h"

#include "base/fs/file.h"
#include "node/monitor/status/diagnose.h"
#include "node/monitor/status/diagnose_swap.h"
#include "node/plan/sleep_plan.h"
#include "node/plan/stackplan.h"
#include "runtime/common/internal.h"
#include "runtime/swap/swap_areas.h"
#include "runtime/swap/swap_limits.h"

#include <stdlib.h>

#define MIB (INT64_C(1) << 20)

static void areas_are_summed_and_found_by_path(void **state)
{
    cleanup_swap_areas struct swap_areas areas;
    (void)state;
    swap_areas_parse("Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n"
                     "/my\\040data/swap/2m    file\t\t2048\t\t1024\t\t-2\n"
                     "/dev/zram0  partition\t1024\t0\t100\n"
                     "/short file 1\n"
                     "/huge file 99999999999999999999 0 0\n",
                     &areas);
    assert_int_equal(areas.list_n, 2);
    assert_int_equal(areas.bytes, 3 * MIB);
    assert_int_equal(areas.used_bytes, MIB);
    assert_int_equal(areas.zram_bytes, MIB);
    assert_ptr_equal(swap_areas_find(&areas, "/my data/swap/2m"), &areas.list[0]);
    assert_null(swap_areas_find(&areas, "/short"));
}

static void put(const char *dir, const char *name, const char *text)
{
    cleanup_free char *path = str_printf("%s/%s", dir, name);
    assert_int_equal(file_write_fast(path, text, strlen(text), 0644, NULL), 0);
}

static void the_lowest_cgroup_limit_counts(void **state)
{
    char dir[] = "/tmp/wherry-swap.XXXXXX";
    struct err err;
    (void)state;
    assert_non_null(mkdtemp(dir));
    cleanup_free char *leaf = str_printf("%s/a/b/container", dir);
    struct runtime rt = {.cgroup_parent = "/a/b",
                         .cgroup_mode = CGROUP_V2,
                         .cgroup_mounts = {{.path = dir, .controllers = ",memory,", .v2 = true}},
                         .cgroup_mounts_n = 1};
    assert_int_equal(file_mkdirs(leaf, 0755, &err), 0);
    struct swap_limits limits = swap_limits_read(&rt);
    assert_int_equal(limits.memory_bytes, INT64_MAX);
    assert_false(limits.accounted);
    assert_non_null(strstr(limits.unusable, "5.19"));
    put(dir, "a/memory.max", "1000\n");
    put(dir, "a/b/memory.max", "max\n");
    put(dir, "a/b/memory.swap.max", "0\n");
    put(leaf, "memory.swap.max", "max\n");
    put(leaf, "memory.reclaim", "");
    limits = swap_limits_read(&rt);
    assert_int_equal(limits.memory_bytes, 1000);
    assert_int_equal(limits.swap_bytes, 0);
    assert_true(limits.accounted);
    assert_null(strstr(str_or_empty(limits.unusable), "5.19"));
    rt.cgroup_mode = CGROUP_V1;
    put(dir, "memory.limit_in_bytes", "9223372036854771712\n");
    assert_int_equal(swap_limits_read(&rt).memory_bytes, INT64_MAX);
    put(dir, "a/memory.limit_in_bytes", "1000\n");
    put(dir, "a/memory.memsw.limit_in_bytes", "1500\n");
    assert_int_equal(swap_limits_read(&rt).swap_bytes, 500);
    assert_null(swap_limits_read(&rt).unusable);
    put(leaf, "memory.swappiness", "0\n");
    assert_string_equal(swap_limits_read(&rt).unusable, "vm.swappiness is 0");
    assert_int_equal(file_remove_tree(dir, &err), 0);
}

static void status_warns_from_nine_tenths(void **state)
{
    cleanup_of(health_reply) struct health_reply reply = {0};
    struct swap_facts facts = {.node = "n1"};
    (void)state;
    diagnose_swap(&facts, &reply);
    facts.bytes = 1000 * MIB;
    facts.used_bytes = 899 * MIB;
    diagnose_swap(&facts, &reply);
    assert_int_equal(reply.findings_n, 0);
    facts.used_bytes = 900 * MIB;
    diagnose_swap(&facts, &reply);
    assert_int_equal(reply.findings_n, 1);
    assert_string_equal(reply.findings[0].reason, "swap_low");
    assert_string_equal(reply.findings[0].level, FINDING_WARNING);
}

static void report_swap(struct world *w, int64_t id, struct node_swap swap)
{
    cleanup_of(node) struct node node = {0};
    assert_int_equal(store_get(w->store, TABLE_NODE, id, &node), 0);
    struct change_node_update change = {.node_id = id, .set_self = true, .node = node};
    change.node.swap = swap;
    must(w, CHANGE_NODE_UPDATE, &change);
}

static void assert_planned(struct world *w, struct deploy_service *service, const char *expected)
{
    cleanup_of(plan_reply) struct plan_reply reply = {0};
    const struct change_stack_deploy deploy = {
        .name = "app", .project = "p1", .services = service, .services_n = 1};
    struct err err;
    const char *said = "";
    assert_int_equal(stack_plan(w->store, &deploy, false, &reply, &err), 0);
    for (size_t i = 0; i < reply.items_n; i++)
        if (str_equal(reply.items[i].action, "sleep"))
            said = reply.items[i].detail;
    assert_string_equal(said, expected);
}

static void plan_and_deploy_say_what_a_sleeper_gets(void **state)
{
    struct world *w = *state;
    struct deploy_service web = {.name = "web", .spec = {.image = "i", .replicas = 1}};
    init_three(w);
    assert_planned(w, &web, "");
    web.spec.sleep = (struct sleep_spec){.after_ms = 60000, .mode = SLEEP_STOP};
    assert_planned(w, &web, "stopped");
    web.spec.sleep.mode = SLEEP_FREEZE;
    assert_planned(w, &web,
                   "only frozen: n1 has no swap (use 'wherry node run --swap', or mode: stop)");
    report_swap(w, 1, (struct node_swap){.bytes = MIB, .unusable = "it is old"});
    assert_planned(w, &web,
                   "only frozen: n1 cannot swap it out, because it is old (use mode: stop)");
    report_swap(w, 1, (struct node_swap){0});
    report_swap(w, 3, (struct node_swap){.bytes = MIB});
    assert_planned(w, &web, "frozen and swapped out");

    cleanup_of(deploy_reply) struct deploy_reply reply = {0};
    deploy_app(w, &web, 1, false);
    sleep_plan_note(w->store, "app", &reply);
    assert_int_equal(reply.notes_n, 1);
    assert_string_equal(
        reply.notes[0],
        "When app.web sleeps, it is frozen and swapped out where there is swap, "
        "else only frozen: n1, n2 have no swap (use 'wherry node run --swap', or mode: "
        "stop).");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(areas_are_summed_and_found_by_path),
        cmocka_unit_test(the_lowest_cgroup_limit_counts),
        cmocka_unit_test(status_warns_from_nine_tenths),
        cmocka_unit_test_setup_teardown(plan_and_deploy_say_what_a_sleeper_gets, world_setup,
                                        world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
