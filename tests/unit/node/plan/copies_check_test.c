/* SPDX-License-Identifier: Apache-2.0 */
/* Deploys that cannot get their copies: the real store and scheduler, with the nodes' answers
 * given. */
#include "tests/unit/node/replicated.h"

#include "node/plan/copies_check.h"

/* What the nodes answer, the deploy's volumes, and what became of the last deploy. */
struct scene {
    int64_t free_gib[NODES];
    int64_t used_bytes; /* by app_a on n1 */
    struct deploy_volume volumes[2];
    struct copies_outcome outcome;
    struct err err;
};

static struct scene scene;

static int begin(void **state)
{
    scene = (struct scene){.free_gib = {0, 100, 100, 100},
                           .volumes = {{.name = "app_a"}, {.name = "app_b"}}};
    return setup(state);
}

static int end(void **state)
{
    record_release(&copies_outcome_type, &scene.outcome);
    return teardown(state);
}

static void set_free_gib(int64_t n1, int64_t n2, int64_t n3)
{
    memcpy(scene.free_gib, (int64_t[]){0, n1, n2, n3}, sizeof(scene.free_gib));
}

static struct plan_facts survey(void)
{
    struct plan_facts facts = {0};
    for (int id = 1; id < NODES; id++) {
        struct survey_reply reply = {
            .free_bytes = scene.free_gib[id] * GIB,
            .no_copies = str_copy(id == 2 ? "another program uses DRBD" : "no module")};
        if (id == 1 && scene.used_bytes > 0)
            LIST_ADD(reply.volumes) = (struct surveyed_volume){str_copy("app_a"), scene.used_bytes};
        plan_facts_add(&facts, id, &reply);
    }
    return facts;
}

/* As the API does it. */
static int deploy_checked(struct deploy_service *services, size_t n)
{
    struct change_stack_deploy deploy = deploy_change("app", services, n);
    struct deploy_volume volumes[] = {scene.volumes[0], scene.volumes[1]};
    struct deploy_request request = {.own_volumes = volumes, .own_volumes_n = ARRAY_SIZE(volumes)};
    struct plan_facts facts = survey();
    deploy.volumes_n = 0;
    deploy.own_volumes = volumes;
    deploy.own_volumes_n = ARRAY_SIZE(volumes);
    record_release(&copies_outcome_type, &scene.outcome);
    scene.outcome = (struct copies_outcome){0};
    int rv = 0;
    if (copies_check_is_needed(lab.store, &request))
        rv = copies_check(lab.store, &deploy, &facts, &scene.outcome, &scene.err);
    copies_check_amend(&scene.outcome, &request);
    if (rv == 0)
        rv = try_change(CHANGE_STACK_DEPLOY, &deploy, &scene.err);
    assert_true(foresee_rest(lab.store, &facts));
    plan_facts_release(&facts);
    return rv;
}

#define TRY(...)                                                                                   \
    deploy_checked((struct deploy_service[]){__VA_ARGS__},                                         \
                   COUNT(struct deploy_service, __VA_ARGS__))
#define DB    SERVICE("db", MOUNTS(VOLUME("app_a")))
#define CACHE SERVICE("cache", MOUNTS(VOLUME("app_b")))
#define BOTH  SERVICE("db", MOUNTS(VOLUME("app_a"), VOLUME("app_b")))

static void assert_accepted(int rv)
{
    if (rv < 0)
        fail_msg("%s", scene.err.msg);
}

static void assert_refused(int rv, const char *text)
{
    assert_true(rv < 0);
    assert_contains(scene.err.msg, text);
}

static void assert_copies_on(const char *name, int64_t primary, int64_t second)
{
    assert_int_equal(read_row(name)->second_node_id, second);
    assert_int_equal(row.home_node_id, primary);
}

/* --- the file asks for two copies ------------------------------------------------------------- */

static void copies_go_to_the_nodes_that_have_room(void **state)
{
    (void)state;
    scene.volumes[0].copies = 2;
    set_free_gib(2, 3, 3);
    assert_accepted(TRY(DB));
    assert_copies_on("app_a", 2, 3);
}

static void a_deploy_is_refused_unless_two_nodes_have_room(void **state)
{
    (void)state;
    struct pair size = {"size", "1073741824"};
    scene.volumes[0].copies = 2;
    set_free_gib(100, 2, 2);
    assert_refused(
        TRY(DB),
        "volume app_a: not enough disk space: each copy needs 2048 MiB, but n2 has 1520 MiB");
    assert_int_equal(scene.err.code, ERR_NOSPACE);
    set_free_gib(2, 2, 2);
    assert_refused(TRY(DB), "n1 has 1520 MiB");
    assert_int_equal(store_count(lab.store, TABLE_VOLUME), 0);
    scene.volumes[0].options = &size;
    scene.volumes[0].options_n = 1;
    assert_accepted(TRY(DB));
}

static void the_volumes_of_one_deploy_share_the_room(void **state)
{
    (void)state;
    scene.volumes[0].copies = scene.volumes[1].copies = 2;
    set_free_gib(3, 3, 3);
    assert_refused(TRY(BOTH), "volume app_b: not enough disk space");
    assert_refused(TRY(DB, CACHE), "not enough disk space");
    set_free_gib(3, 3, 5);
    assert_accepted(TRY(DB, CACHE));
}

static void room_that_other_copies_have_yet_to_reserve_is_taken(void **state)
{
    (void)state;
    scene.volumes[0].copies = 2;
    assert_accepted(TRY(DB));
    scene.volumes[1].copies = 2;
    set_free_gib(3, 3, 3);
    assert_refused(TRY(DB, CACHE), "volume app_b: not enough disk space");
    PRIMARY_SAYS("app_a", COPY_OP_REPORT, .report.reserved_bytes = 2LL * GIB);
    assert_accepted(TRY(DB, CACHE));
    assert_copies_on("app_b", 1, 3);
}

static void a_conversion_needs_room_for_the_files(void **state)
{
    (void)state;
    assert_accepted(TRY(DB));
    scene.volumes[0].copies = 2;
    scene.used_bytes = 8LL * GIB;
    set_free_gib(10, 100, 100);
    assert_refused(TRY(DB), "each copy needs 12288 MiB, but n1 has");
    assert_int_equal(read_row("app_a")->phase, REPLICATION_OFF);
    set_free_gib(100, 10, 100);
    assert_accepted(TRY(DB));
    assert_copies_on("app_a", 1, 2);
    PRIMARY_SAYS("app_a", COPY_OP_GROW, .number = 12LL * GIB);
    SECOND_SAYS("app_a", COPY_OP_REPORT, .report.error = "not enough disk space");
    assert_accepted(TRY(DB));
    assert_copies_on("app_a", 1, 3);
}

static void a_service_that_waits_needs_room_all_the_same(void **state)
{
    (void)state;
    scene.volumes[0].copies = 2;
    set_free_gib(100, 1, 1);
    assert_refused(TRY(SERVICE("db", ON("moon"), MOUNTS(VOLUME("app_a")))),
                   "not enough disk space");
}

static void a_refusal_says_what_each_node_lacks(void **state)
{
    (void)state;
    scene.volumes[0].copies = 2;
    label_node(2, false, "a");
    assert_refused(TRY(SERVICE("db", ON("n2"), MOUNTS(VOLUME("app_a")))),
                   "the nodes that can run app.db lack DRBD");
    set_status(3, NODE_DOWN);
    assert_refused(TRY(DB), "up and active");
    label_node(3, false, "a");
    assert_refused(TRY(DB), "two nodes with DRBD; n2: another program uses DRBD; n3: no module");
}

static void only_a_plain_volume_can_have_two_copies(void **state)
{
    (void)state;
    struct pair nfs[] = {{"device", ":/srv"}, {"o", "addr=192.0.2.9"}, {"type", "nfs"}};
    struct pair bind[] = {{"device", "/srv"}, {"o", "bind"}, {"type", "none"}};
    scene.volumes[0] = (struct deploy_volume){"app_a", .options = nfs, .options_n = 3, .copies = 2};
    assert_refused(TRY(DB), "only a plain named volume");
    scene.volumes[0].options = bind;
    assert_refused(TRY(DB), "only a plain named volume");
}

static void a_file_without_the_line_keeps_the_copies_and_warns(void **state)
{
    (void)state;
    const struct deploy_request request = {
        .name = "app", .volumes = (char *[]){"app_a", "app_b"}, .volumes_n = 2};
    cleanup_of(deploy_reply) struct deploy_reply reply = {0};
    scene.volumes[0].copies = 2;
    assert_accepted(TRY(DB));
    activate("app_a");
    scene.volumes[0].copies = 0;
    assert_accepted(TRY(DB));
    assert_int_equal(read_row("app_a")->phase, REPLICATION_ACTIVE);
    copies_check_warn_of_kept(lab.store, &request, &reply);
    assert_int_equal(reply.warnings_n, 1);
    assert_contains(reply.warnings[0], "volume app_a keeps its two copies");
}

static void a_current_copy_is_not_given_up_for_a_node_without_room(void **state)
{
    (void)state;
    scene.volumes[0].copies = 2;
    assert_accepted(TRY(DB));
    activate("app_a");
    set_free_gib(100, 100, 1);
    struct plan_facts facts = survey();
    assert_refused(copies_check_move(lab.store, "app_a", 3, &facts, &scene.err),
                   "n3 needs 528 MiB more");
    change(CHANGE_VOLUME_HOME, &(struct change_volume_home){.name = "app_a", .to_node_id = 3});
    assert_true(foresee_rest(lab.store, &facts));
    assert_copies_on("app_a", 1, 2);
    plan_facts_release(&facts);
}

/* --- the cluster's default asks for them ------------------------------------------------------ */

static void set_default(void)
{
    change(CHANGE_CLUSTER_SET, &(struct change_cluster_set){.copies = 2});
}

static void assert_one_copy(const char *name, const char *why)
{
    cleanup_free char *start = str_printf("volume %s gets one copy", name);
    size_t at = 0;
    while (at < scene.outcome.warnings_n && !str_starts(scene.outcome.warnings[at], start))
        at++;
    assert_contains(at < scene.outcome.warnings_n ? scene.outcome.warnings[at] : "", why);
    assert_int_equal(read_row(name)->phase, REPLICATION_OFF);
    assert_string_not_equal(where("db"), "");
}

static void the_default_cannot_be_set_without_three_nodes_and_drbd(void **state)
{
    (void)state;
    const struct change_cluster_set set = {.copies = 2};
    label_node(2, false, "a");
    label_node(3, false, "a");
    assert_refused(try_change(CHANGE_CLUSTER_SET, &set, &scene.err), "only one has it");
    change(CHANGE_NODE_REMOVE, &(struct change_node_remove){.node_id = 3, .force = true});
    assert_refused(try_change(CHANGE_CLUSTER_SET, &set, &scene.err), "three nodes");
}

static void the_default_gives_one_copy_and_warns_when_a_node_has_left(void **state)
{
    (void)state;
    set_default();
    change(CHANGE_NODE_REMOVE, &(struct change_node_remove){.node_id = 3, .force = true});
    assert_accepted(TRY(DB));
    assert_one_copy("app_a", "three nodes");
}

static void the_default_gives_one_copy_and_warns_when_drbd_is_gone(void **state)
{
    (void)state;
    set_default();
    label_node(2, false, "a");
    label_node(3, false, "a");
    assert_accepted(TRY(DB));
    assert_one_copy("app_a", "n2: another program uses DRBD");
}

static void the_default_gives_one_copy_and_warns_on_a_node_without_drbd(void **state)
{
    (void)state;
    set_default();
    label_node(2, false, "a");
    assert_accepted(TRY(SERVICE("db", ON("n2"), MOUNTS(VOLUME("app_a"))), CACHE));
    assert_one_copy("app_a", "lack DRBD");
    assert_int_equal(read_row("app_b")->phase, REPLICATION_CREATING);
}

static void the_default_gives_one_copy_and_warns_without_room(void **state)
{
    (void)state;
    set_default();
    set_free_gib(3, 3, 3);
    assert_accepted(TRY(BOTH));
    assert_one_copy("app_a", "not enough disk space");
    assert_one_copy("app_b", "not enough disk space");
    set_free_gib(100, 100, 100);
    for (int again = 0; again < 2; again++) {
        assert_accepted(TRY(BOTH));
        assert_int_equal(read_row("app_a")->phase, REPLICATION_OFF);
    }
}

static void the_default_warns_of_a_bind_mount_but_not_of_nfs(void **state)
{
    (void)state;
    struct pair nfs[] = {{"device", ":/srv"}, {"o", "addr=192.0.2.9"}, {"type", "nfs"}};
    struct pair bind[] = {{"device", "/srv"}, {"o", "bind"}, {"type", "none"}};
    scene.volumes[0] = (struct deploy_volume){"app_a", .options = bind, .options_n = 3};
    scene.volumes[1] = (struct deploy_volume){"app_b", .options = nfs, .options_n = 3};
    set_default();
    assert_accepted(TRY(BOTH));
    assert_one_copy("app_a", "only a plain named volume");
    assert_int_equal(scene.outcome.warnings_n, 1);
}

static void a_volume_without_options_can_be_amended_too(void **state)
{
    (void)state;
    cleanup_of(deploy_request) struct deploy_request request = {0};
    LIST_ADD(request.volumes) = str_copy("app_a");
    LIST_ADD(request.volumes) = str_copy("app_b");
    assert_false(copies_check_is_needed(lab.store, &request));
    set_default();
    assert_true(copies_check_is_needed(lab.store, &request));
    copies_check_amend(&(struct copies_outcome){.single = (char *[]){"app_a"}, .single_n = 1},
                       &request);
    assert_int_equal(request.volumes_n, 1);
    assert_string_equal(request.volumes[0], "app_b");
    assert_string_equal(request.own_volumes[0].name, "app_a");
    assert_int_equal(request.own_volumes[0].copies, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(copies_go_to_the_nodes_that_have_room),
        TEST(a_deploy_is_refused_unless_two_nodes_have_room),
        TEST(the_volumes_of_one_deploy_share_the_room),
        TEST(room_that_other_copies_have_yet_to_reserve_is_taken),
        TEST(a_conversion_needs_room_for_the_files),
        TEST(a_service_that_waits_needs_room_all_the_same),
        TEST(a_refusal_says_what_each_node_lacks),
        TEST(only_a_plain_volume_can_have_two_copies),
        TEST(a_file_without_the_line_keeps_the_copies_and_warns),
        TEST(a_current_copy_is_not_given_up_for_a_node_without_room),
        TEST(the_default_cannot_be_set_without_three_nodes_and_drbd),
        TEST(the_default_gives_one_copy_and_warns_when_a_node_has_left),
        TEST(the_default_gives_one_copy_and_warns_when_drbd_is_gone),
        TEST(the_default_gives_one_copy_and_warns_on_a_node_without_drbd),
        TEST(the_default_gives_one_copy_and_warns_without_room),
        TEST(the_default_warns_of_a_bind_mount_but_not_of_nfs),
        TEST(a_volume_without_options_can_be_amended_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
