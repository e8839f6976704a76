/* SPDX-License-Identifier: Apache-2.0 */
/* Which egress policy applies to a stack, and what is refused because it would bypass one. */
#include "world.h"

#include "store/apply/refound/refound.h"
#include "store/level.h"
#include "store/network/egress.h"

static void init(struct world *w)
{
    init_cluster(w);
    must(w, CHANGE_NODE_UPDATE,
         &(struct change_node_update){.node_id = 1,
                                      .set_self = true,
                                      .node = {.address = "10.0.0.1:7400", .level = EGRESS_LEVEL}});
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){EGRESS_LEVEL});
}

/* With NULL for @entry, remove it. */
static int set_policy(struct world *w, char *name, char *entry)
{
    return submit(w, CHANGE_EGRESS_SET, &(struct change_egress_set){name, &entry, entry != NULL})
        .err.code;
}

static int deploy_shop(struct world *w, struct spec spec, bool by_deployer)
{
    cleanup_of(stack) struct stack stack = {0};
    store_find(w->store, TABLE_STACK, "shop", &stack);
    spec.image = "web";
    return submit(w, CHANGE_STACK_DEPLOY,
                  &(struct change_stack_deploy){.name = "shop",
                                                .expected_revision = stack.revision,
                                                .services = &(struct deploy_service){"web", spec},
                                                .services_n = 1,
                                                .by_deployer = by_deployer})
        .err.code;
}

static void assert_policy(struct store *store, const char *stack, const char *name)
{
    cleanup_egress_rules struct egress_rules rules;
    egress_rules_init(&rules, store, stack, NULL, false);
    assert_string_equal(str_or_empty(rules.policy), name);
}

static void the_role_covers_what_a_deployer_has_ever_deployed(void **state)
{
    struct world *w = *state;
    init(w);
    assert_int_equal(set_policy(w, EGRESS_FOR_DEPLOYERS, "internet"), 0);
    assert_int_equal(deploy_shop(w, (struct spec){0}, false), 0);
    assert_policy(w->store, "shop", "");
    assert_int_equal(deploy_shop(w, (struct spec){0}, true), 0);
    assert_int_equal(deploy_shop(w, (struct spec){0}, false), 0);
    assert_policy(w->store, "shop", EGRESS_FOR_DEPLOYERS);
    assert_int_equal(set_policy(w, "stack:shop", "any"), 0);
    assert_policy(w->store, "shop", "stack:shop");
}

static void a_preview_is_under_the_policy_of_its_source(void **state)
{
    struct world *w = *state;
    char commit[] = "1111111111111111111111111111111111111111";
    init(w);
    const int64_t source =
        must(w, CHANGE_GIT_SET,
             &(struct change_git_set){.source = {.name = "shop",
                                                 .settings = {.url = "https://h/a",
                                                              .branch = "main",
                                                              .previews = "*",
                                                              .preview_domain = "p.test"}}});
    cleanup_of(git_source) struct git_source row = {0};
    assert_int_equal(store_get(w->store, TABLE_GIT_SOURCE, source, &row), 0);
    must(w, CHANGE_GIT_REPORT,
         &(struct change_git_report){.source_id = source,
                                     .expected_reports = row.reports,
                                     .listing = "1",
                                     .ref = {"refs/heads/main", commit},
                                     .branches = &(struct git_ref){"refs/heads/cart", commit},
                                     .branches_n = 1});
    assert_int_equal(set_policy(w, "stack:shop", "none"), 0);
    assert_policy(w->store, "shop-cart", "stack:shop");
    assert_policy(w->store, "shop-other", "");
}

static void no_change_puts_the_host_network_under_a_rule(void **state)
{
    struct world *w = *state;
    const struct spec host = {.options.network_host = true};
    struct spec own = host;
    own.egress = (char *[]){"internet"};
    own.egress_n = 1;
    init(w);
    assert_int_equal(deploy_shop(w, own, false), ERR_INVALID);
    assert_int_equal(deploy_shop(w, host, true), 0);
    assert_int_equal(set_policy(w, "stack:shop", "internet"), ERR_INVALID);
    assert_int_equal(set_policy(w, EGRESS_FOR_DEPLOYERS, "internet"), ERR_INVALID);
    assert_int_equal(set_policy(w, "stack:shop", "any"), 0);
    assert_int_equal(set_policy(w, EGRESS_FOR_DEPLOYERS, "internet"), 0);
    assert_int_equal(set_policy(w, "stack:shop", NULL), ERR_INVALID);
    assert_int_equal(deploy_shop(w, (struct spec){0}, false), 0);
    assert_int_equal(set_policy(w, "stack:shop", NULL), 0);
    assert_int_equal(deploy_shop(w, host, false), ERR_INVALID);
    const struct change_service_rollback back = {"shop", "web", 2, 1};
    assert_non_null(strstr(submit(w, CHANGE_SERVICE_ROLLBACK, &back).err.msg, "bypasses"));
}

static void invalid_rules_are_refused(void **state)
{
    struct world *w = *state;
    char *entries[] = {"internt"};
    init(w);
    assert_int_equal(set_policy(w, "role:viewer", "none"), ERR_INVALID);
    assert_int_equal(set_policy(w, "stack:Shop!", "none"), ERR_INVALID);
    assert_int_equal(set_policy(w, "stack:shop", "internt"), ERR_INVALID);
    assert_int_equal(set_policy(w, "stack:shop", NULL), ERR_NOTFOUND);
    assert_int_equal(deploy_shop(w, (struct spec){.egress = entries, .egress_n = 1}, false),
                     ERR_INVALID);
}

static void older_nodes_are_never_given_a_rule(void **state)
{
    char *entries[] = {"internet"};
    (void)state;
    assert_int_equal(change_kind_level(CHANGE_EGRESS_SET), EGRESS_LEVEL);
    assert_int_equal(record_level(&spec_type, &(struct spec){.egress = entries, .egress_n = 1}),
                     EGRESS_LEVEL);
}

static void a_task_without_its_service_reaches_nothing(void **state)
{
    struct world *w = *state;
    cleanup_egress_rules struct egress_rules before, after;
    const struct task task = {.service_id = 999};
    init(w);
    egress_rules_init_task(&before, w->store, &task, &(struct spec){0});
    assert_false(egress_rules_restrict(&before));
    assert_int_equal(set_policy(w, EGRESS_FOR_DEPLOYERS, "internet"), 0);
    egress_rules_init_task(&after, w->store, &task, &(struct spec){0});
    assert_true(after.own.restricts && after.own.entries_n == 0);
}

static void a_restore_keeps_the_policies(void **state)
{
    struct world *w = *state;
    cleanup_buf struct buf image = BUF_INIT;
    struct store *store = store_new();
    struct refound_result result;
    struct err err;
    const struct refound refound = {.cluster = {.uuid = "ffffffffffffffffffffffffffffffff",
                                                .ca = "PEM",
                                                .vxlan_id = 9,
                                                .level = EGRESS_LEVEL},
                                    .founder = {.name = "n2",
                                                .address = "10.9.9.9:7400",
                                                .level = EGRESS_LEVEL,
                                                .public_key = BYTES("new")}};
    init(w);
    assert_int_equal(deploy_shop(w, (struct spec){0}, true), 0);
    assert_int_equal(set_policy(w, EGRESS_FOR_DEPLOYERS, "internet"), 0);
    assert_int_equal(set_policy(w, "stack:blog", "none"), 0);
    store_snapshot(w->store, &image);
    assert_int_equal(store_restore(store, image.data, image.len, &err), 0);
    assert_int_equal(store_refound(store, &refound, &result, &err), 0);
    assert_policy(store, "shop", EGRESS_FOR_DEPLOYERS);
    assert_policy(store, "blog", "stack:blog");
    refound_result_release(&result);
    store_free(store);
}

int main(void)
{
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, world_setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(the_role_covers_what_a_deployer_has_ever_deployed),
        TEST(a_preview_is_under_the_policy_of_its_source),
        TEST(no_change_puts_the_host_network_under_a_rule),
        TEST(invalid_rules_are_refused),
        cmocka_unit_test(older_nodes_are_never_given_a_rule),
        TEST(a_task_without_its_service_reaches_nothing),
        TEST(a_restore_keeps_the_policies),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
