/* SPDX-License-Identifier: Apache-2.0 */
/* Placement by host paths, devices, ties and volumes, from the deploy to the task. */
#include "tests/unit/node/placement.h"

#include "node/plan/stackplan.h"
#include "scheduler/explain/why.h"
#include "store/apply/refound/refound.h"
#include "store/offsite/data_operation.h"
#include "store/storage/datasets.h"
#include "store/storage/storage_mark.h"

#define DL           "/srv/dl"
#define MEDIA        "/mnt/media"
#define DIGEST       "sha256:0000000000000000000000000000000000000000000000000000000000000000"
#define HOST_NETWORK .options.network_host = true
#define PROJECT_FILE(ro)                                                                           \
    {                                                                                              \
        .kind = MOUNT_BIND, .source = "./conf.json", .target = "/c", .digest = DIGEST,             \
        .read_only = (ro)                                                                          \
    }

/* What 'wherry why' has about waiting slots, and about each node for @service, must have @text. */
static void assert_why(const char *service, const char *text)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct plan plan = {0};
    struct view view;
    view_read(lab.store, store_time_ms(lab.store), &view);
    scheduler_plan(&view, &plan);
    for (size_t i = 0; i < plan.unplaced_n; i++)
        unplaced_explain(&plan.unplaced[i], &out);
    for (size_t i = 0; i < view.services_n; i++)
        for (size_t k = 0; k < view.nodes_n && str_equal(view.services[i].name, service); k++) {
            buf_printf(&out, "\n%s: ", view.nodes[k].name);
            scheduler_why(&view, &view.services[i], &view.nodes[k], &out);
        }
    plan_release(&plan);
    view_release(&view);
    if (!strstr(str_or_empty(out.data), text))
        fail_msg("no '%s' in: %s", text, out.data);
}

/* What the leader would do after a long quiet time, when it also balances. */
static size_t steps_later(void)
{
    struct plan plan = {0};
    struct view view;
    view_read(lab.store, store_time_ms(lab.store) + 3600000, &view);
    scheduler_plan(&view, &plan);
    size_t n = plan.steps_n;
    plan_release(&plan);
    view_release(&view);
    return n;
}

static void join(char *name, int64_t id)
{
    change(CHANGE_TOKEN_ADD, &(struct change_token_add){{.kind = TOKEN_JOIN, .hash = HASH_B}});
    change(CHANGE_NODE_ADD, &(struct change_node_add){.node = {.name = name,
                                                               .address = "10.0.2.1:7400",
                                                               .level = LEVEL_KNOWN,
                                                               .public_key = BYTES("new key")},
                                                      .token_hash = HASH_B});
    describe_node(id);
    settle();
}

static void set_home(char *path, char *node)
{
    change(CHANGE_PATH_HOME, &(struct change_path_home){path, node});
    settle();
}

/* --- where paths exist ------------------------------------------------------------------------ */

static void tasks_and_their_new_volumes_go_to_the_node_with_the_path(void **state)
{
    (void)state;
    put(MEDIA, "--D");
    DEPLOY("app", SERVICE("a", MOUNTS(VOLUME("app_a"), RW(MEDIA))),
           SERVICE("b", MOUNTS(VOLUME("app_b"), RO(MEDIA "//"))),
           REPLICAS("c", 2, MOUNTS(RO(MEDIA))));
    assert_on("a", "3");
    assert_on("b", "3");
    assert_on("c", "33");
    assert_why("c", "n1: does not have " MEDIA);
}

static void data_wins_over_an_empty_directory_even_while_its_node_is_down(void **state)
{
    (void)state;
    put(MEDIA, "eDe");
    DEPLOY("app", REPLICAS("a", 2, MOUNTS(RO(MEDIA))));
    assert_on("a", "22");
    set_status(2, NODE_DOWN);
    assert_on("a", "");
    assert_why("a", "n3: has no data in " MEDIA ", unlike n2");
    set_home(MEDIA, "");
    assert_on("a", "13");
}

static void a_task_waits_for_its_device_and_starts_on_a_node_that_joins_with_it(void **state)
{
    (void)state;
    DEPLOY("app", SERVICE("a", .options.devices = &(struct device_spec){.source = "/dev/ttyUSB0"},
                          .options.devices_n = 1));
    assert_on("a", "");
    assert_why("a", "3 lack a host path or device; /dev/ttyUSB0 is missing");
    put("/dev/ttyUSB0", "---s");
    join("n4", 4);
    assert_on("a", "4");
}

static void a_task_avoids_a_node_where_its_path_hangs(void **state)
{
    (void)state;
    put(MEDIA, "?DD")->network = true;
    DEPLOY("app", REPLICAS("a", 2, MOUNTS(RW(MEDIA))));
    assert_on("a", "23");
    assert_why("a", "n1: cannot access " MEDIA);
}

static void placement_waits_a_limited_time_for_every_node_to_report(void **state)
{
    (void)state;
    struct deploy_service a = SERVICE("a", MOUNTS(RO(MEDIA)));
    struct change_stack_deploy deploy = deploy_change("app", &a, 1);
    put(MEDIA, "eeD");
    lab.silent_node = 3;
    change(CHANGE_STACK_DEPLOY, &deploy);
    report_paths();
    assert_why("a", "waits for n3 to check " MEDIA);
    settle();
    assert_on("a", "1");
}

static void a_path_that_is_to_be_created_is_created_once_for_all_who_share_it(void **state)
{
    (void)state;
    struct mount_spec made = {MOUNT_BIND, DL, "/d", .create_source = true};
    put(MEDIA, "-D-");
    DEPLOY("app", SERVICE("a", MOUNTS(made)), SERVICE("b", MOUNTS(made, RO(MEDIA))));
    assert_on("a", "2");
    assert_on("b", "2");
}

static void the_host_of_a_shared_network_goes_where_its_companion_has_its_path(void **state)
{
    (void)state;
    put(MEDIA, "eeD");
    DEPLOY("app", SERVICE("vpn", .hostname = "vpn"),
           SERVICE("app", .network_of = "vpn", MOUNTS(RW(MEDIA))));
    assert_on("vpn", "3");
    assert_on("app", "3");
}

/* --- homes ------------------------------------------------------------------------------------ */

static void deploy_writer_and_reader(void)
{
    put(DL, "eee");
    DEPLOY("app", SERVICE("writer", MOUNTS(RW(DL))), SERVICE("reader", MOUNTS(RO(DL))));
    assert_on("writer", "1");
    assert_on("reader", "1");
    put(DL, "Dee");
}

static void tasks_wait_for_their_data_while_its_node_drains_and_say_what_to_do(void **state)
{
    (void)state;
    deploy_writer_and_reader();
    put(DL, "DDD");
    set_availability(1, AVAILABLE_DRAIN);
    assert_on("writer", "");
    assert_on("reader", "");
    assert_why("writer", "the data in " DL " is on n1: make that node available, or copy the data "
                         "and run 'wherry volume path set-home " DL " NODE'");
    set_availability(1, AVAILABLE_ACTIVE);
    assert_on("writer", "1");
    assert_on("reader", "1");
}

static void a_node_that_fails_before_it_reported_data_is_still_waited_for(void **state)
{
    (void)state;
    deploy_writer_and_reader();
    set_status(1, NODE_DOWN);
    assert_on("writer", "");
    assert_on("reader", "");
    set_home(DL "/", "n3");
    assert_on("writer", "3");
    assert_on("reader", "3");
    set_status(1, NODE_UP);
    restart("writer");
    assert_on("writer", "3");
}

static void a_directory_that_stayed_empty_lets_its_tasks_leave_together(void **state)
{
    (void)state;
    deploy_writer_and_reader();
    put(DL, "eee");
    set_availability(1, AVAILABLE_DRAIN);
    assert_on("writer", "2");
    assert_on("reader", "2");
}

static void a_preview_of_a_drain_lets_tasks_leave_an_empty_directory(void **state)
{
    (void)state;
    cleanup_of(plan_reply) struct plan_reply reply = {0};
    deploy_writer_and_reader();
    change(CHANGE_NODE_UPDATE, &(struct change_node_update){.node_id = 1,
                                                            .set_availability = true,
                                                            .node.availability = AVAILABLE_DRAIN});
    assert_true(foresee_tasks(lab.store, lab.store, NULL, &reply));
    assert_on("writer", "2");
    assert_on("reader", "2");
}

static void mark_held(int64_t node_id)
{
    change(CHANGE_STORAGE_MARK,
           &(struct change_storage_mark){.node_id = node_id, .held = (char *[]){DL}, .held_n = 1});
}

/* The power fails before the first write is reported. After the reboot the disk is absent, and the
 * node reports that before it tells what its own records say. */
static void a_home_is_kept_when_its_path_goes_missing_before_data_was_reported(void **state)
{
    (void)state;
    deploy_writer_and_reader();
    put(DL, "-ee");
    set_stopped("writer", true);
    set_stopped("reader", true);
    change(CHANGE_PATH_REPORT,
           &(struct change_path_report){
               1, &(struct path_observation){.path = DL, .state = PATH_MISSING}, 1});
    mark_held(1);
    set_stopped("writer", false);
    assert_on("writer", "");
    put(DL, "Dee");
    settle();
    assert_on("writer", "1");
}

static void a_home_is_kept_when_a_bare_mount_point_replaces_unreported_data(void **state)
{
    (void)state;
    mark_held(1);
    deploy_writer_and_reader();
    put(DL, "eee");
    set_availability(1, AVAILABLE_DRAIN);
    assert_on("writer", "");
}

static void a_new_home_must_have_the_data_of_the_old_one(void **state)
{
    (void)state;
    deploy_writer_and_reader();
    set_stopped("writer", true);
    set_stopped("reader", true);
    set_home("/srv", "n2");
    assert_true(storage_mark_exists(lab.store, "n2", DL));
}

static void a_home_whose_disk_is_away_is_not_replaced_by_another_node(void **state)
{
    (void)state;
    deploy_writer_and_reader();
    set_stopped("writer", true);
    put(DL, "-DD");
    set_stopped("writer", false);
    assert_on("writer", "");
    assert_why("writer", DL " is missing");
}

static void a_home_outlasts_its_stack_and_its_node(void **state)
{
    (void)state;
    deploy_writer_and_reader();
    settle();
    change(CHANGE_STACK_REMOVE, &(struct change_stack_remove){"app"});
    settle();
    change(CHANGE_NODE_REMOVE, &(struct change_node_remove){.node_id = 1, .force = true});
    DEPLOY("renamed", SERVICE("again", MOUNTS(RW(DL))));
    assert_on("again", "");
    assert_why("again", "n2: its data in " DL " is on n1");
    set_home(DL, "");
    assert_on("again", "2");
}

static void a_restored_cluster_waits_for_the_node_that_had_the_data(void **state)
{
    (void)state;
    struct refound refound = {.cluster = {.uuid = "ffffffffffffffffffffffffffffffff",
                                          .ca = "PEM",
                                          .vxlan_id = 9,
                                          .level = LEVEL_KNOWN},
                              .founder = {.name = "fresh",
                                          .address = "10.0.3.1:7400",
                                          .level = LEVEL_KNOWN,
                                          .public_key = BYTES("founder")}};
    struct refound_result result;
    struct err err;
    deploy_writer_and_reader();
    settle();
    assert_int_equal(store_refound(lab.store, &refound, &result, &err), 0);
    refound_result_release(&result);
    put(DL, "eD");
    settle();
    assert_on("writer", "");
    assert_on("reader", "");
    join("n1", 2);
    assert_on("writer", "2");
    assert_on("reader", "2");
}

static void the_home_is_not_changed_under_a_running_task(void **state)
{
    (void)state;
    struct err err;
    deploy_writer_and_reader();
    assert_int_equal(try_change(CHANGE_PATH_HOME, &(struct change_path_home){"/srv", "n2"}, &err),
                     ERR_CONFLICT);
    assert_int_equal(try_change(CHANGE_PATH_HOME, &(struct change_path_home){"/x", "n2"}, &err),
                     ERR_NOTFOUND);
    assert_int_equal(try_change(CHANGE_PATH_HOME, &(struct change_path_home){"srv", "n2"}, &err),
                     ERR_INVALID);
    set_stopped("writer", true);
    set_stopped("reader", true);
    set_home("/srv", "n2");
    set_stopped("reader", false);
    set_stopped("writer", false);
    assert_on("writer", "2");
    assert_on("reader", "2");
}

static void a_new_constraint_moves_a_task_once_its_data_is_there(void **state)
{
    (void)state;
    put(DL, "Dee");
    DEPLOY("app", SERVICE("a", MOUNTS(RW(DL)), ON("n1")));
    DEPLOY("app", SERVICE("a", MOUNTS(RW(DL)), ON("n2")));
    assert_on("a", "1");
    put(DL, "DDe");
    restart("a"); /* the rollout has timed out meanwhile */
    assert_on("a", "2");
    DEPLOY("app", SERVICE("a", MOUNTS(RW(DL))));
    set_stopped("a", true);
    set_stopped("a", false);
    assert_on("a", "2");
}

/* --- what binds nobody ------------------------------------------------------------------------ */

static void shared_and_system_paths_and_an_opt_out_bind_nobody(void **state)
{
    (void)state;
    put(MEDIA, "DDD")->network = true;
    put("/etc/localtime", "DDD");
    put("/srv/agent.ctl", "sss");
    put(DL, "Dee");
    struct deploy_service services[] = {SERVICE("a", .no_affinity = false),
                                        SERVICE("b", .no_affinity = false),
                                        SERVICE("c", MOUNTS(RW(DL)), .no_affinity = true)};
    struct mount_spec mounts[] = {RW(MEDIA), RW("/etc/localtime"), RW("/srv/agent.ctl"),
                                  RW("/var/run/docker.sock")};
    services[0].spec.mounts = services[1].spec.mounts = mounts;
    services[0].spec.mounts_n = services[1].spec.mounts_n = ARRAY_SIZE(mounts);
    deploy_all("app", services, 3);
    assert_on("a", "1");
    assert_on("b", "2");
    assert_on("c", "3");
    set_status(1, NODE_DOWN);
    set_status(3, NODE_DOWN);
    assert_on("a", "2");
    assert_on("c", "2");
}

static void a_global_service_runs_wherever_its_path_exists_and_binds_nobody(void **state)
{
    (void)state;
    put(DL, "eD-");
    DEPLOY("app", REPLICAS("all", 0, .mode = MODE_GLOBAL, MOUNTS(RW(DL))));
    assert_on("all", "12");
    assert_why("all", DL " is missing: create it, or exclude the node");
    put(DL, "eDe");
    settle();
    assert_on("all", "123");
}

static void constraints_keep_services_with_the_same_path_apart(void **state)
{
    (void)state;
    put(DL, "Dee");
    DEPLOY("app", SERVICE("a", MOUNTS(RW(DL)), ON("n1")), SERVICE("b", MOUNTS(RW(DL)), ON("n2")));
    restart("b");
    assert_on("a", "1");
    assert_on("b", "2");
}

static void replicas_of_a_lone_writer_spread_and_fail_over_among_their_homes(void **state)
{
    (void)state;
    put(DL, "eeee");
    DEPLOY("app", REPLICAS("a", 3, MOUNTS(RW(DL))));
    assert_on("a", "123");
    put(DL, "DDDe");
    join("n4", 4);
    set_status(2, NODE_DOWN);
    assert_on("a", "113");
}

static void replicas_that_need_a_node_each_get_one_but_no_empty_one_later(void **state)
{
    (void)state;
    struct port_spec port = {.published = 80, .target = 80, .mode = PORT_HOST};
    put(DL, "eDe");
    DEPLOY("app", REPLICAS("a", 2, MOUNTS(RW(DL)), .ports = &port, .ports_n = 1));
    assert_on("a", "12");
    restart("a");
    assert_on("a", "12");
    set_status(1, NODE_DOWN);
    assert_on("a", "2");
}

static void an_upgrade_moves_no_task_and_makes_each_node_its_tasks_home(void **state)
{
    (void)state;
    put(DL, "DDe");
    DEPLOY("app", SERVICE("a", MOUNTS(RW(DL))), SERVICE("b", MOUNTS(RW(DL))),
           SERVICE("c", MOUNTS(RW(DL))));
    raise_level();
    assert_int_equal(steps_later(), 0);
    settle();
    assert_int_equal(steps_later(), 0);
    restart("c");
    set_stopped("b", true);
    set_stopped("b", false);
    assert_on("a", "1");
    assert_on("b", "2");
    assert_on("c", "3");
    set_status(2, NODE_DOWN);
    assert_on("b", "");
}

static void rebalancing_leaves_writers_where_they_are(void **state)
{
    (void)state;
    put(DL, "D--");
    DEPLOY("app", REPLICAS("a", 4, MOUNTS(RW(DL))));
    put(DL, "DDD");
    settle();
    assert_int_equal(steps_later(), 0);
    DEPLOY("app", REPLICAS("a", 4, MOUNTS(RW(DL)), .no_affinity = true));
    assert_int_equal(steps_later(), 1);
}

/* --- ties ------------------------------------------------------------------------------------- */

static void nested_paths_tie_services_across_stacks(void **state)
{
    (void)state;
    put(DL, "eee");
    put(DL "/done", "eee");
    put(DL "2", "eee");
    DEPLOY("one", SERVICE("writer", MOUNTS(RW(DL))));
    DEPLOY("two", SERVICE("reader", MOUNTS(RO(DL "/done"))), SERVICE("other", MOUNTS(RW(DL "2"))));
    assert_on("writer", "1");
    assert_on("reader", "1");
    assert_on("other", "2");
}

static void the_reader_of_a_parent_joins_the_writer_even_if_nodes_share_the_parent(void **state)
{
    for (int i = 0; i < 4; i++) {
        struct deploy_service pair[] = {SERVICE("scanner", MOUNTS(RW(DL "/inbox"))),
                                        SERVICE("archive", MOUNTS(RO(DL)))};
        cluster_teardown(state);
        cluster_setup(state);
        put(DL, "DDD")->network = i >= 2;
        put(DL "/inbox", "eee");
        DEPLOY("app", pair[i % 2], pair[1 - i % 2]);
        assert_on("scanner", "1");
        assert_on("archive", "1");
    }
}

static void a_service_that_gains_a_shared_path_joins_the_other(void **state)
{
    (void)state;
    put(DL, "eee");
    DEPLOY("app", SERVICE("a", MOUNTS(RW(DL))), SERVICE("b", .hostname = "b"));
    assert_on("b", "2");
    DEPLOY("app", SERVICE("a", MOUNTS(RW(DL))), SERVICE("b", MOUNTS(RO(DL))));
    assert_on("b", "1");
}

static void tied_services_without_lasting_data_drain_and_fail_over_together(void **state)
{
    const struct spec ties[] = {{HOST_NETWORK},
                                {MOUNTS(VOLUME("app_cache"))},
                                {MOUNTS(PROJECT_FILE(false))},
                                {MOUNTS(RW("/run/php"))}};
    for (size_t i = 0; i < ARRAY_SIZE(ties); i++) {
        struct deploy_service pair[] = {{"a", ties[i]}, {"b", ties[i]}};
        cluster_teardown(state);
        cluster_setup(state);
        put("/run/php", "eee");
        pair[0].spec.image = pair[1].spec.image = "i";
        pair[0].spec.replicas = pair[1].spec.replicas = 1;
        deploy_all("app", pair, 2);
        assert_on("b", "1");
        set_availability(1, AVAILABLE_DRAIN);
        assert_on("a", "2");
        assert_on("b", "2");
        set_status(2, NODE_DOWN);
        assert_on("a", "3");
        assert_on("b", "3");
    }
}

static void read_only_files_other_stacks_and_clashing_ports_do_not_tie(void **state)
{
    (void)state;
    DEPLOY("app",
           SERVICE("a", MOUNTS(PROJECT_FILE(true)), HOST_NETWORK,
                   .health = {.probe = PROBE_TCP, .port = 80}),
           SERVICE("b", MOUNTS(PROJECT_FILE(true)), HOST_NETWORK,
                   .health = {.probe = PROBE_TCP, .port = 80}));
    DEPLOY("other", SERVICE("c", MOUNTS(PROJECT_FILE(false)), HOST_NETWORK));
    assert_on("a", "1");
    assert_on("b", "2");
    assert_on("c", "3");
}

static void replicas_on_the_host_network_still_get_a_node_each(void **state)
{
    (void)state;
    DEPLOY("app", SERVICE("db", HOST_NETWORK), REPLICAS("web", 3, HOST_NETWORK));
    assert_on("web", "123");
}

static void the_first_of_a_group_chooses_a_node_that_fits_all(void **state)
{
    (void)state;
    DEPLOY("other", SERVICE("big", .reservations.memory_bytes = 2LL * GIB, ON("n1")),
           REPLICAS("busy", 1, .reservations.cpu_milli = 3000, ON("n2")),
           REPLICAS("busier", 1, .reservations.cpu_milli = 3500, ON("n3")));
    DEPLOY("app", SERVICE("a", HOST_NETWORK),
           SERVICE("b", HOST_NETWORK, .reservations.memory_bytes = 3LL * GIB));
    assert_on("a", "2");
    assert_on("b", "2");
}

/* --- a stack's volumes ------------------------------------------------------------------------ */

static void the_new_volumes_of_a_stack_get_one_home(void **state)
{
    (void)state;
    put(MEDIA, "-D-");
    DEPLOY("app", SERVICE("a", MOUNTS(VOLUME("app_a"))),
           SERVICE("b", MOUNTS(VOLUME("app_b"), RO(MEDIA))), SERVICE("c", .hostname = "c"));
    assert_on("a", "2");
    assert_on("b", "2");
    assert_on("c", "1");
    DEPLOY("app", SERVICE("c", MOUNTS(VOLUME("app_c"))));
    assert_on("c", "2");
}

static void a_volume_gets_another_home_if_it_does_not_fit_or_opts_out(void **state)
{
    (void)state;
    DEPLOY("app", SERVICE("a", MOUNTS(VOLUME("app_a")), .reservations.memory_bytes = 3LL * GIB),
           SERVICE("b", MOUNTS(VOLUME("app_b")), .reservations.memory_bytes = 3LL * GIB),
           SERVICE("c", MOUNTS(VOLUME("app_c")), .no_affinity = true));
    assert_on("a", "1");
    assert_on("b", "2");
    assert_on("c", "3");
}

static void volumes_with_different_constraints_get_different_homes(void **state)
{
    (void)state;
    DEPLOY("app", SERVICE("a", MOUNTS(VOLUME("app_a")), ON("n2")),
           SERVICE("b", MOUNTS(VOLUME("app_b")), ON("n3")), SERVICE("c", MOUNTS(VOLUME("app_c"))));
    assert_on("a", "2");
    assert_on("b", "3");
    assert_on("c", "2");
}

/* --- the plan --------------------------------------------------------------------------------- */

static void the_plan_shows_paths_homes_and_ties_and_warns_of_a_split(void **state)
{
    (void)state;
    struct deploy_service services[] = {
        SERVICE("a", MOUNTS(VOLUME("app_a"), RW(DL))), SERVICE("b", MOUNTS(RO(DL))),
        SERVICE("c", MOUNTS(RO(DL)), ON("n2")), REPLICAS("d", 2, MOUNTS(RW("/srv/logs"))),
        SERVICE("e", MOUNTS(RO(MEDIA)))};
    static const char *const expected[] = {
        "path app.a n3 " DL ": has data on n3; empty on n2; missing on n1; its tasks stay on n3\n",
        "home app_a n3 ",
        "together app.b n3 with app.a: both use " DL "\n",
        "apart app.c n2 from app.a: both use " DL "\n",
        "app.c runs on n2, where " DL " is empty",
        "the replicas of app.d run on n1,n2, and each node has its own /srv/logs",
        "app.e needs " MEDIA ", which no available node has: it will not start until you create"};
    struct change_stack_deploy deploy = deploy_change("app", services, ARRAY_SIZE(services));
    cleanup_of(plan_reply) struct plan_reply reply = {0};
    cleanup_buf struct buf text = BUF_INIT;
    struct err err;
    put(DL, "-eD");
    put("/srv/logs", "ee-");
    for (int64_t id = 1; id < NODES; id++) {
        struct path_observation seen[] = {look_at(DL, id), look_at(MEDIA, id),
                                          look_at("/srv/logs", id)};
        change(CHANGE_PATH_REPORT, &(struct change_path_report){id, seen, ARRAY_SIZE(seen)});
    }
    assert_int_equal(stack_plan(lab.store, &deploy, false, &reply, &err), 0);
    for (const struct plan_item *item = reply.items; item < reply.items + reply.items_n; item++)
        buf_printf(&text, "%s %s %s %s\n", item->action, item->object, item->node, item->detail);
    for (size_t i = 0; i < reply.warnings_n; i++)
        buf_printf(&text, "%s\n", reply.warnings[i]);
    for (size_t i = 0; i < ARRAY_SIZE(expected); i++)
        if (!strstr(str_or_empty(text.data), expected[i]))
            fail_msg("no '%s' in:\n%s", expected[i], text.data);
}

static void the_plan_warns_of_a_path_that_the_os_image_keeps_in_memory(void **state)
{
    (void)state;
    struct deploy_service services[] = {
        SERVICE("a", MOUNTS(RW("/etc/a"), RO("/etc/ro"), RW(DL)), ON("n2")),
        SERVICE("b", MOUNTS(RW("/etc/b")), ON("n3"))};
    struct change_stack_deploy deploy = deploy_change("app", services, ARRAY_SIZE(services));
    cleanup_of(change_node_update) struct change_node_update update = {.node_id = 2,
                                                                       .set_self = true};
    cleanup_of(plan_reply) struct plan_reply reply = {0};
    struct err err;
    assert_int_equal(store_get(lab.store, TABLE_NODE, 2, &update.node), 0);
    update.node.os_image.version = str_copy("v1");
    change(CHANGE_NODE_UPDATE, &update);
    put("/etc/a", "-e-");
    put("/etc/ro", "-D-");
    put(DL, "-e-");
    put("/etc/b", "--e");
    for (int64_t id = 1; id < NODES; id++) {
        struct path_observation seen[] = {look_at("/etc/a", id), look_at("/etc/ro", id),
                                          look_at(DL, id), look_at("/etc/b", id)};
        change(CHANGE_PATH_REPORT, &(struct change_path_report){id, seen, ARRAY_SIZE(seen)});
    }
    assert_int_equal(stack_plan(lab.store, &deploy, false, &reply, &err), 0);
    assert_int_equal(reply.warnings_n, 1);
    assert_non_null(strstr(reply.warnings[0], "app.a can write to /etc/a, which n2 loses"));
}

/* --- other storage at the same place ---------------------------------------------------------- */

#define AT(type, from, to, ...)                                                                    \
    {                                                                                              \
        .kind = (type), .source = (from), .target = (to), __VA_ARGS__                              \
    }

/* The details of the plan's items with @action, a line each. */
static char *planned(const struct change_stack_deploy *deploy, const char *action)
{
    cleanup_of(plan_reply) struct plan_reply reply = {0};
    cleanup_buf struct buf text = BUF_INIT;
    struct err err;
    assert_int_equal(stack_plan(lab.store, deploy, true, &reply, &err), 0);
    for (size_t i = 0; i < reply.items_n; i++)
        if (str_equal(reply.items[i].action, action))
            buf_printf(&text, "%s\n", reply.items[i].detail);
    return str_copy(str_or_empty(text.data));
}

static void the_plan_says_when_a_mount_gets_other_storage(void **state)
{
    (void)state;
    static struct {
        struct mount_spec from, to;
        const char *said; /* NULL: nothing */
    } cases[] = {
        {AT(MOUNT_VOLUME, "app_a", "/db"), AT(MOUNT_VOLUME, "app_b", "/db/"),
         "/db gets volume app_b instead of volume app_a;"},
        {AT(MOUNT_VOLUME, "app_a", "/db"), AT(MOUNT_VOLUME, "app_a", "/db", .subpath = "x"),
         "gets volume app_a/x instead"},
        {AT(MOUNT_VOLUME, "app_a", "/db/data"), AT(MOUNT_VOLUME, "app_b", "/db"),
         "gets volume app_b/data instead"},
        {AT(MOUNT_VOLUME, "app_a", "/db"), AT(MOUNT_VOLUME, "", "/db"),
         "gets an anonymous volume instead"},
        {AT(MOUNT_VOLUME, "app_a", "/c"), PROJECT_FILE(true), "gets a copy of project files"},
        {AT(MOUNT_BIND, DL, "/db"), AT(MOUNT_BIND, MEDIA, "/db"), "gets " MEDIA " instead of " DL},
        {AT(MOUNT_BIND, DL, "/db"), AT(MOUNT_BIND, DL "/", "/db"), NULL},
        {AT(MOUNT_BIND, DL, "/db/dl"), AT(MOUNT_BIND, "/srv", "/db"), NULL},
        {AT(MOUNT_BIND, DL, "/db", .read_only = true), AT(MOUNT_BIND, MEDIA, "/db"), NULL},
        {AT(MOUNT_VOLUME, "app_a", "/db"), AT(MOUNT_VOLUME, "app_a", "/other"),
         "/db gets no volume instead of volume app_a;"},
        {AT(MOUNT_VOLUME, "app_a", "/db"), AT(MOUNT_BIND, MEDIA, "/other"),
         "/db gets no volume instead of volume app_a;"},
        {AT(MOUNT_BIND, DL, "/db"), AT(MOUNT_BIND, MEDIA, "/other"),
         "/db gets no volume instead of " DL},
        {AT(MOUNT_VOLUME, "app_cache", "/db"), AT(MOUNT_VOLUME, "app_b", "/db"), NULL},
    };
    put(DL, "DDD");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct deploy_service service = SERVICE("a", .mounts = &cases[i].from, .mounts_n = 1);
        deploy_all("app", &service, 1);
        service.spec.mounts = &cases[i].to;
        const struct change_stack_deploy deploy = deploy_change("app", &service, 1);
        cleanup_free char *text = planned(&deploy, "data");
        if (cases[i].said ? !strstr(text, cases[i].said) : *text != '\0')
            fail_msg("case %zu: %s", i, text);
    }
}

static void the_plan_says_when_a_global_service_gets_another_volume(void **state)
{
    (void)state;
    struct mount_spec mount = AT(MOUNT_VOLUME, "app_a", "/db");
    struct deploy_service service =
        REPLICAS("a", 0, .mode = MODE_GLOBAL, .mounts = &mount, .mounts_n = 1);
    deploy_all("app", &service, 1);
    mount.source = "app_b";
    const struct change_stack_deploy deploy = deploy_change("app", &service, 1);
    cleanup_free char *text = planned(&deploy, "data");
    assert_non_null(strstr(text, "/db gets volume app_b instead of volume app_a;"));
}

static void the_plan_says_when_a_changed_file_is_left_behind(void **state)
{
    (void)state;
    struct mount_spec mount = PROJECT_FILE(false);
    struct deploy_service service = SERVICE("a", .mounts = &mount, .mounts_n = 1);
    deploy_all("app", &service, 1);
    const struct change_stack_deploy deploy = deploy_change("app", &service, 1);
    mount.source = "./other.json";
    cleanup_free char *unchanged = planned(&deploy, "data");
    assert_string_equal(unchanged, "");
    change(CHANGE_FILE_WRITTEN, &(struct change_file_written){1, "app", "./conf.json", DIGEST});
    cleanup_free char *renamed = planned(&deploy, "data");
    assert_non_null(strstr(renamed, "/c gets a copy of ./other.json instead of the changed copy of "
                                    "./conf.json;"));
    mount.source = "./conf.json";
    cleanup_free char *kept = planned(&deploy, "data");
    assert_string_equal(kept, "");
}

static void the_plan_names_a_volume_that_is_left_behind_for_a_new_one(void **state)
{
    (void)state;
    static const char said[] = "no service mounts volume app_a, and its data is neither copied to "
                               "the new volume app_new nor deleted\n";
    struct deploy_service old = SERVICE("a", MOUNTS(VOLUME("app_a")));
    struct deploy_service both[] = {SERVICE("b", MOUNTS(VOLUME("app_new"))), old};
    char *volumes[] = {"app_new", "app_a"};
    deploy_all("app", &old, 1);
    for (int removed = 0; removed < 2; removed++) {
        struct change_stack_deploy deploy = deploy_change("app", both, 2);
        deploy.volumes = volumes;
        deploy.volumes_n = 2;
        deploy.prune = true;
        cleanup_free char *added = planned(&deploy, "data");
        assert_string_equal(added, "");
        deploy.services_n = deploy.volumes_n = 1;
        cleanup_free char *renamed = planned(&deploy, "data");
        assert_string_equal(renamed, said);
        if (!removed)
            change(CHANGE_STACK_REMOVE, &(struct change_stack_remove){"app"});
        settle();
    }
    struct change_stack_deploy other = deploy_change("other", both, 1);
    other.volumes = volumes;
    other.volumes_n = 1;
    cleanup_free char *text = planned(&other, "data");
    assert_string_equal(text, "");
}

static void new_driver_options_replace_the_tasks_that_mount_the_volume(void **state)
{
    (void)state;
    struct deploy_service services[] = {SERVICE("a", MOUNTS(VOLUME("app_a"))),
                                        SERVICE("b", MOUNTS(VOLUME("app_b")))};
    struct pair bind[] = {{"device", MEDIA}, {"o", "bind"}, {"type", "none"}};
    deploy_all("app", services, 2);
    struct change_stack_deploy deploy = deploy_change("app", services, 2);
    deploy.volumes = (char *[]){"app_b"};
    deploy.volumes_n = 1;
    deploy.own_volumes = &(struct deploy_volume){.name = "app_a", .options = bind, .options_n = 3};
    cleanup_free char *updates = planned(&deploy, "update"), *data = planned(&deploy, "data");
    assert_string_equal(updates, "driver_opts of volume app_a\n");
    assert_non_null(strstr(data, "gets " MEDIA " instead of volume app_a"));
    change(CHANGE_STACK_DEPLOY, &deploy);
    deploy.expected_revision++;
    cleanup_free char *again = planned(&deploy, "update");
    assert_string_equal(again, "");
}

static void a_one_off_command_keeps_the_options_of_a_removed_stacks_volume(void **state)
{
    (void)state;
    struct deploy_service service = SERVICE("a", MOUNTS(VOLUME("app_cache")));
    deploy_all("app", &service, 1);
    change(CHANGE_STACK_REMOVE, &(struct change_stack_remove){"app"});
    settle();
    struct change_stack_deploy run = deploy_change("run", &service, 1);
    run.project = "wherry run";
    run.volumes = (char *[]){"app_cache"};
    run.volumes_n = 1;
    change(CHANGE_STACK_DEPLOY, &run);
    cleanup_of(volume) struct volume volume = {0};
    assert_int_equal(store_find(lab.store, TABLE_VOLUME, "app_cache", &volume), 0);
    assert_int_equal(volume.options_n, 2);
}

static void a_volume_is_restored_beside_the_host_path_of_its_stopped_service(void **state)
{
    (void)state;
    const struct data_operation row = {.kind = OFFSITE_VOLUME, .destination = "app_a"};
    cleanup_of(restore_place) struct restore_place place = {0};
    put(DL, "-D-");
    DEPLOY("app", SERVICE("a", MOUNTS(RW(DL))));
    DEPLOY("app", REPLICAS("a", 0, MOUNTS(RW(DL), VOLUME("app_a"))));
    data_operation_place(lab.store, &row, &place);
    assert_int_equal(place.node_id, 2);
    assert_false(place.anywhere);
}

/* --- at random -------------------------------------------------------------------------------- */

static void disturb(unsigned *seed)
{
    static char *const names[] = {"writer", "reader", "inner"};
    int64_t node = 1 + rand_r(seed) % 3;
    char *name = names[rand_r(seed) % 3];
    int what = rand_r(seed) % 7;
    if (what < 2)
        set_availability(node, what == 0 ? AVAILABLE_DRAIN : AVAILABLE_ACTIVE);
    else if (what < 4)
        set_status(node, what == 2 ? NODE_DOWN : NODE_UP);
    else if (what < 6)
        set_stopped(name, what == 4);
    else
        restart(name);
}

static void no_sequence_of_operations_separates_tasks_from_their_data(void **state)
{
    for (unsigned run = 1; run <= 12; run++) {
        unsigned seed = run;
        char home[2] = "";
        cluster_teardown(state);
        cluster_setup(state);
        put(DL, "eee");
        put(DL "/in", "eee");
        DEPLOY("app", SERVICE("reader", MOUNTS(RO(DL))), SERVICE("writer", MOUNTS(RW(DL))),
               SERVICE("inner", MOUNTS(RW(DL "/in"))));
        for (int step = 0; step < 30; step++) {
            if (!*home && *where("writer") && rand_r(&seed) % 6 == 0) {
                *home = *where("writer");
                disk(DL)->on[*home - '0'] = PATH_DATA;
            }
            disturb(&seed);
            for (const char *const *name = (const char *[]){"writer", "reader", "inner", NULL};
                 *name && *home; name++)
                if (*where(*name) && !str_equal(where(*name), home))
                    fail_msg("run %u, step %d: %s is on n%s, its data on n%s", run, step, *name,
                             where(*name), home);
        }
    }
}

static bool is_home_on_namesake(void)
{
    cleanup_of(service) struct service writer = {0};
    struct data_index *index = data_index_read(lab.store);
    assert_int_equal(store_find_service(lab.store, "app", "writer", &writer), 0);
    cleanup_datasets struct datasets data = datasets_of(index, &writer, &writer.spec, 1);
    const bool is_namesake = data.list->copies->namesake != NULL;
    data_index_free(index);
    return is_namesake;
}

/* The old node has failed between reporting its data and marking it. */
static void a_namesake_takes_a_home_over_once_it_reports_data(void **state)
{
    (void)state;
    deploy_writer_and_reader();
    settle();
    set_stopped("writer", true);
    set_stopped("reader", true);
    change(CHANGE_NODE_REMOVE, &(struct change_node_remove){.node_id = 1, .force = true});
    put(DL, "Deee");
    join("n1", 4);
    assert_true(is_home_on_namesake());
    assert_true(storage_mark_exists(lab.store, "n1", DL));
    put(DL, "DeeD");
    settle();
    assert_false(is_home_on_namesake());
}

int main(void)
{
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, cluster_setup, cluster_teardown)
    const struct CMUnitTest tests[] = {
        TEST(tasks_and_their_new_volumes_go_to_the_node_with_the_path),
        TEST(data_wins_over_an_empty_directory_even_while_its_node_is_down),
        TEST(a_task_waits_for_its_device_and_starts_on_a_node_that_joins_with_it),
        TEST(a_task_avoids_a_node_where_its_path_hangs),
        TEST(placement_waits_a_limited_time_for_every_node_to_report),
        TEST(a_path_that_is_to_be_created_is_created_once_for_all_who_share_it),
        TEST(the_host_of_a_shared_network_goes_where_its_companion_has_its_path),
        TEST(tasks_wait_for_their_data_while_its_node_drains_and_say_what_to_do),
        TEST(a_node_that_fails_before_it_reported_data_is_still_waited_for),
        TEST(a_directory_that_stayed_empty_lets_its_tasks_leave_together),
        TEST(a_preview_of_a_drain_lets_tasks_leave_an_empty_directory),
        TEST(a_home_is_kept_when_its_path_goes_missing_before_data_was_reported),
        TEST(a_home_is_kept_when_a_bare_mount_point_replaces_unreported_data),
        TEST(a_new_home_must_have_the_data_of_the_old_one),
        TEST(a_home_whose_disk_is_away_is_not_replaced_by_another_node),
        TEST(a_home_outlasts_its_stack_and_its_node),
        TEST(a_restored_cluster_waits_for_the_node_that_had_the_data),
        TEST(the_home_is_not_changed_under_a_running_task),
        TEST(a_new_constraint_moves_a_task_once_its_data_is_there),
        TEST(shared_and_system_paths_and_an_opt_out_bind_nobody),
        TEST(a_global_service_runs_wherever_its_path_exists_and_binds_nobody),
        TEST(constraints_keep_services_with_the_same_path_apart),
        TEST(replicas_of_a_lone_writer_spread_and_fail_over_among_their_homes),
        TEST(replicas_that_need_a_node_each_get_one_but_no_empty_one_later),
        cmocka_unit_test_setup_teardown(an_upgrade_moves_no_task_and_makes_each_node_its_tasks_home,
                                        old_cluster_setup, cluster_teardown),
        TEST(rebalancing_leaves_writers_where_they_are),
        TEST(nested_paths_tie_services_across_stacks),
        TEST(the_reader_of_a_parent_joins_the_writer_even_if_nodes_share_the_parent),
        TEST(a_service_that_gains_a_shared_path_joins_the_other),
        TEST(tied_services_without_lasting_data_drain_and_fail_over_together),
        TEST(read_only_files_other_stacks_and_clashing_ports_do_not_tie),
        TEST(replicas_on_the_host_network_still_get_a_node_each),
        TEST(the_first_of_a_group_chooses_a_node_that_fits_all),
        TEST(the_new_volumes_of_a_stack_get_one_home),
        TEST(a_volume_gets_another_home_if_it_does_not_fit_or_opts_out),
        TEST(volumes_with_different_constraints_get_different_homes),
        TEST(the_plan_shows_paths_homes_and_ties_and_warns_of_a_split),
        TEST(the_plan_warns_of_a_path_that_the_os_image_keeps_in_memory),
        TEST(the_plan_says_when_a_mount_gets_other_storage),
        TEST(the_plan_says_when_a_global_service_gets_another_volume),
        TEST(the_plan_says_when_a_changed_file_is_left_behind),
        TEST(a_volume_is_restored_beside_the_host_path_of_its_stopped_service),
        TEST(the_plan_names_a_volume_that_is_left_behind_for_a_new_one),
        TEST(new_driver_options_replace_the_tasks_that_mount_the_volume),
        TEST(a_one_off_command_keeps_the_options_of_a_removed_stacks_volume),
        TEST(no_sequence_of_operations_separates_tasks_from_their_data),
        TEST(a_namesake_takes_a_home_over_once_it_reports_data),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
