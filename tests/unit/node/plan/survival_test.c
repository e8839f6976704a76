/* SPDX-License-Identifier: Apache-2.0 */
/* What a plan says about the loss of a node: the real store and scheduler, with the nodes' answers
 * given. */
#include "tests/unit/node/replicated.h"

#include "node/plan/plan_facts.h"
#include "node/plan/stackplan.h"

#define LINE "'x-wherry: {copies: 2}'"

/* What the nodes answer, and the last plan. */
struct scene {
    const char *has_image; /* the ids of those nodes */
    char *image_volume;
    size_t voters_to_spare;
    bool disks_are_full;
    struct deploy_volume volumes[2];
    struct plan_reply plan;
};

static struct scene scene;

static int begin(void **state)
{
    scene = (struct scene){.has_image = "123",
                           .voters_to_spare = 1,
                           .volumes = {{.name = "app_a"}, {.name = "app_b"}}};
    return setup(state);
}

static int end(void **state)
{
    record_release(&plan_reply_type, &scene.plan);
    return teardown(state);
}

static struct change_stack_deploy change_of(struct deploy_service *services, size_t n)
{
    struct change_stack_deploy deploy = deploy_change("app", services, n);
    deploy.volumes_n = 0;
    deploy.own_volumes = scene.volumes;
    deploy.own_volumes_n = ARRAY_SIZE(scene.volumes);
    return deploy;
}

static void plan_all(struct deploy_service *services, size_t n)
{
    struct change_stack_deploy deploy = change_of(services, n);
    struct plan_facts facts = {.voters = {3, 2 + scene.voters_to_spare, 2, scene.voters_to_spare}};
    struct err err;
    for (int id = 1; id <= 3; id++) {
        struct survey_reply survey = {.free_bytes = scene.disks_are_full ? GIB : 100LL * GIB,
                                      .no_copies = str_copy("install drbd-utils")};
        if (strchr(scene.has_image, '0' + id))
            LIST_ADD(survey.images) = (struct surveyed_image){.name = str_copy("i")};
        if (survey.images && scene.image_volume)
            LIST_ADD(survey.images->volumes) = str_copy(scene.image_volume);
        plan_facts_add(&facts, id, &survey);
    }
    record_release(&plan_reply_type, &scene.plan);
    scene.plan = (struct plan_reply){0};
    if (stack_plan_request(lab.store, &(struct plan_order){&deploy, .facts = &facts}, &scene.plan,
                           &err) < 0)
        fail_msg("%s", err.msg);
    plan_facts_release(&facts);
}

static void apply_all(struct deploy_service *services, size_t n)
{
    struct change_stack_deploy deploy = change_of(services, n);
    change(CHANGE_STACK_DEPLOY, &deploy);
    settle();
}

#define SERVICES(...)                                                                              \
    (struct deploy_service[]){__VA_ARGS__}, COUNT(struct deploy_service, __VA_ARGS__)
#define PLAN(...)  plan_all(SERVICES(__VA_ARGS__))
#define APPLY(...) apply_all(SERVICES(__VA_ARGS__))
#define DB         SERVICE("db", MOUNTS(VOLUME("app_a")))

/* The verdict and the advice as "ACTION: DETAIL", a line each. */
static const char *said(void)
{
    static char text[2000];
    size_t len = 0;
    for (size_t i = 0; i < scene.plan.items_n; i++) {
        const struct plan_item *item = &scene.plan.items[i];
        if (str_equal(item->object, "app"))
            len += (size_t)snprintf(text + len, sizeof(text) - len, "%s: %s\n", item->action,
                                    item->detail);
    }
    return text;
}

static void assert_survives(void)
{
    assert_string_equal(said(), "survives: Stack app survives the loss of any one node.\n");
}

static void assert_at_risk(const char *cause)
{
    assert_contains(said(), "at-risk: Stack app does not survive the loss of a node: ");
    assert_contains(said(), cause);
}

/* --- data ------------------------------------------------------------------------------------- */

static void a_stack_without_data_survives(void **state)
{
    (void)state;
    PLAN(SERVICE("web"), SERVICE("lock", .single = true), SERVICE("agent", .mode = MODE_GLOBAL));
    assert_survives();
    assert_on("web", "");
}

static void the_advised_line_makes_a_stack_with_volumes_survive(void **state)
{
    (void)state;
    PLAN(SERVICE("db", MOUNTS(VOLUME("app_a"), VOLUME("app_b"))));
    assert_string_equal(said(),
                        "at-risk: Stack app does not survive the loss of a node: only n1 has "
                        "volume app_a and volume app_b.\n"
                        "advice: To change that: add " LINE " under volume a and volume b.\n");
    scene.volumes[0].copies = 2;
    PLAN(SERVICE("db", MOUNTS(VOLUME("app_a"), VOLUME("app_b"))));
    assert_at_risk("only n1 has volume app_b.");
    scene.volumes[1].copies = 2;
    PLAN(SERVICE("db", MOUNTS(VOLUME("app_a"), VOLUME("app_b"))));
    assert_survives();
}

static void a_conversion_counts_as_done_and_its_reversal_too(void **state)
{
    (void)state;
    APPLY(DB);
    scene.volumes[0].copies = 2;
    PLAN(DB);
    assert_survives();
    APPLY(DB);
    PLAN(DB);
    assert_at_risk("its copy on n2 is not complete yet");
    PRIMARY_SAYS("app_a", COPY_OP_BEGIN_FILL);
    activate("app_a");
    scene.volumes[0].copies = 1;
    PLAN(DB);
    assert_at_risk("only n1 has volume app_a");
}

static void a_volume_survives_only_while_its_second_copy_is_current(void **state)
{
    (void)state;
    scene.volumes[0].copies = 2;
    APPLY(DB);
    activate("app_a");
    PLAN(DB);
    assert_survives();
    set_status(2, NODE_DOWN);
    PLAN(DB);
    assert_at_risk("volume app_a (n2 is down)");
    set_status(2, NODE_UP);
    PRIMARY_SAYS("app_a", COPY_OP_ALONE);
    PRIMARY_SAYS("app_a", COPY_OP_REPORT, .number = 61);
    PLAN(DB);
    assert_at_risk("its copy on n2 is behind since ");
    assert_at_risk("catching up (61%)");
}

static void nfs_and_tmpfs_volumes_survive(void **state)
{
    (void)state;
    struct pair nfs[] = {{"device", ":/srv"}, {"o", "addr=192.0.2.9"}, {"type", "nfs"}};
    struct pair tmpfs[] = {{"device", "tmpfs"}, {"type", "tmpfs"}};
    scene.volumes[0] = (struct deploy_volume){"app_a", .options = nfs, .options_n = 3};
    scene.volumes[1] = (struct deploy_volume){"app_b", .options = tmpfs, .options_n = 2};
    PLAN(SERVICE("db", MOUNTS(VOLUME("app_a"), VOLUME("app_b"))));
    assert_survives();
}

static void anonymous_volumes_do_not_survive(void **state)
{
    (void)state;
    PLAN(SERVICE("db", MOUNTS({.kind = MOUNT_VOLUME, .target = "/data"})));
    assert_at_risk("only n1 has the anonymous volume /data of app.db");
    assert_at_risk("use a named volume with " LINE " for /data of app.db");
    scene.image_volume = "/app_a/pg/";
    PLAN(SERVICE("db"));
    assert_at_risk("the anonymous volume /app_a/pg of app.db");
    scene.volumes[0].copies = 2;
    PLAN(DB);
    assert_survives();
}

static void a_writable_project_directory_does_not_survive(void **state)
{
    (void)state;
    scene.volumes[0] = (struct deploy_volume){"app_a", .folder = "/home/me/app/data", .home = "n2"};
    PLAN(DB);
    assert_at_risk("only n2 has the project directory at /app_a of app.db");
    assert_at_risk("use a named volume");
}

static void a_writable_host_path_survives_only_on_a_network_file_system(void **state)
{
    (void)state;
    put("/srv/local", "DDD");
    put("/srv/nas", "DDD")->network = true;
    APPLY(SERVICE("a", MOUNTS(RO("/srv/local"), RW("/srv/nas"))));
    PLAN(SERVICE("a", MOUNTS(RW("/srv/local"), RW("/srv/nas"))));
    assert_at_risk("has the data in /srv/local.");
    PLAN(SERVICE("a", MOUNTS(RO("/srv/local"), RW("/srv/nas"))));
    assert_survives();
}

/* --- images ----------------------------------------------------------------------------------- */

static void an_image_that_no_node_has_leaves_the_answer_open(void **state)
{
    (void)state;
    scene.has_image = "";
    PLAN(SERVICE("web"));
    assert_contains(said(), "unchecked: ");
    assert_contains(said(), "VOLUME");
}

static void an_image_on_one_node_must_be_pulled_again(void **state)
{
    (void)state;
    scene.has_image = "1";
    PLAN(SERVICE("web"));
    assert_contains(said(), "any one node, as long as another node can pull i.");
    PLAN(SERVICE("web", .pull_policy = PULL_NEVER));
    assert_at_risk("only n1 has the image i");
}

/* --- nodes ------------------------------------------------------------------------------------ */

static void a_service_that_one_node_alone_can_run_does_not_survive(void **state)
{
    (void)state;
    put("/dev/zigbee", "--s");
    APPLY(SERVICE("a", ON("n2")), SERVICE("b", MOUNTS(RO("/dev/zigbee"))));
    PLAN(SERVICE("a", ON("n2")), SERVICE("b", MOUNTS(RO("/dev/zigbee"))));
    assert_at_risk("only n2 can run app.a");
    assert_at_risk("only n3 can run app.b");
}

static void read_only_data_on_one_node_does_not_survive(void **state)
{
    (void)state;
    put("/srv/media", "eDe");
    APPLY(SERVICE("web", MOUNTS(RO("/srv/media"))));
    PLAN(SERVICE("web", MOUNTS(RO("/srv/media"))));
    assert_at_risk("without n2, nothing runs app.web");
}

#define TAKES_GIB(n) .reservations.memory_bytes = ((int64_t)(n)*GIB)

static void a_task_needs_room_on_another_node(void **state)
{
    (void)state;
    PLAN(SERVICE("web", TAKES_GIB(3)));
    assert_survives();
    PLAN(REPLICAS("web", 3, TAKES_GIB(3)));
    assert_contains(said(), "any one node, with fewer replicas of app.web.");
    DEPLOY("other", REPLICAS("big", 2, TAKES_GIB(3)));
    PLAN(SERVICE("web", TAKES_GIB(3)));
    assert_at_risk("without n3, nothing runs app.web (");
    assert_at_risk("insufficient memory");
}

static void a_database_needs_room_beside_its_second_copy(void **state)
{
    (void)state;
    scene.volumes[0].copies = 2;
    APPLY(SERVICE("db", TAKES_GIB(3), MOUNTS(VOLUME("app_a"))));
    activate("app_a");
    DEPLOY("other", SERVICE("big", TAKES_GIB(3), ON("n2")));
    PLAN(SERVICE("db", TAKES_GIB(3), MOUNTS(VOLUME("app_a"))));
    assert_at_risk("n2, which has the second copy, has insufficient memory");
}

static void a_service_that_never_fails_over_does_not_survive(void **state)
{
    (void)state;
    PLAN(SERVICE("web", .failover_ms = 600000));
    assert_survives();
    PLAN(SERVICE("web", .failover_ms = -1));
    assert_at_risk("its failover setting");
}

static void a_service_that_cannot_be_placed_leaves_the_answer_open(void **state)
{
    (void)state;
    PLAN(SERVICE("web", ON("moon")));
    assert_contains(said(), "unchecked: ");
    assert_contains(said(), "no node runs app.web");
}

static void without_a_voter_to_spare_nothing_survives(void **state)
{
    (void)state;
    scene.voters_to_spare = 0;
    PLAN(SERVICE("web"));
    assert_at_risk("no voter to spare");
    change(CHANGE_NODE_REMOVE, &(struct change_node_remove){.node_id = 3, .force = true});
    PLAN(DB);
    assert_at_risk("add a third node");
    assert_null(strstr(said(), LINE));
    change(CHANGE_NODE_REMOVE, &(struct change_node_remove){.node_id = 2, .force = true});
    PLAN(DB);
    assert_at_risk("only one node runs tasks");
}

static void no_line_is_advised_that_would_be_refused(void **state)
{
    (void)state;
    APPLY(DB);
    scene.disks_are_full = true;
    PLAN(DB);
    assert_at_risk("free enough disk space for two copies of volume app_a.");
    label_node(1, false, "a");
    PLAN(DB);
    assert_at_risk("once n1 has DRBD (n1: install drbd-utils)");
    label_node(2, false, "a");
    PLAN(DB);
    assert_at_risk("once two nodes have DRBD (n1, n2: install drbd-utils)");
    assert_null(strstr(said(), LINE));
    label_node(1, true, "a");
    PLAN(SERVICE("db", .mode = MODE_GLOBAL, MOUNTS(VOLUME("app_a"))));
    assert_at_risk("volume app_a");
    assert_null(strstr(said(), LINE));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_stack_without_data_survives),
        TEST(the_advised_line_makes_a_stack_with_volumes_survive),
        TEST(a_conversion_counts_as_done_and_its_reversal_too),
        TEST(a_volume_survives_only_while_its_second_copy_is_current),
        TEST(nfs_and_tmpfs_volumes_survive),
        TEST(anonymous_volumes_do_not_survive),
        TEST(a_writable_project_directory_does_not_survive),
        TEST(a_writable_host_path_survives_only_on_a_network_file_system),
        TEST(an_image_that_no_node_has_leaves_the_answer_open),
        TEST(an_image_on_one_node_must_be_pulled_again),
        TEST(a_service_that_one_node_alone_can_run_does_not_survive),
        TEST(read_only_data_on_one_node_does_not_survive),
        TEST(a_task_needs_room_on_another_node),
        TEST(a_database_needs_room_beside_its_second_copy),
        TEST(a_service_that_never_fails_over_does_not_survive),
        TEST(a_service_that_cannot_be_placed_leaves_the_answer_open),
        TEST(without_a_voter_to_spare_nothing_survives),
        TEST(no_line_is_advised_that_would_be_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
