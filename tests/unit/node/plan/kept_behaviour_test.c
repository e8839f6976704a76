/* SPDX-License-Identifier: Apache-2.0 */
/* Manifests that release 0.10.0 has deployed, and that are deployed again. */
#include "tests/unit/store/world.h"

#include "cluster/api/api.h"
#include "node/plan/legacy_defaults.h"
#include "node/plan/stackplan.h"
#include "store/spec/lifecycle.h"

static void data_in_the_volume_of_an_image_is_kept_until_it_is_renewed(void **state)
{
    struct world *w = *state;
    const struct spec old = {.image = "i", .replicas = 1};
    init_three(w);
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){LIFECYCLE_LEVEL});
    deploy_app(w, (struct deploy_service[]){{"db", old}, {"web", old}}, 2, false);
    const struct change_slot_claim claim = {
        .task_id = place(w, "app.db", 1, 1).id, .targets = (char *[]){"/data"}, .targets_n = 1};
    must(w, CHANGE_SLOT_CLAIM, &claim);
    for (int renews = 0; renews <= 1; renews++) {
        const struct spec spec = {.lifecycle = {.fresh_volumes = true, .unique_names = true}};
        struct deploy_spec services[] = {{"db", spec, false, false}, {"web", spec, false, false}};
        struct deploy_request request = {
            .name = "app", .services = services, .services_n = 2, .renew_volumes = renews};
        cleanup_of(deploy_reply) struct deploy_reply reply = {0};
        legacy_defaults_apply(w->store, &request, &reply);
        assert_int_equal(services[0].spec.lifecycle.fresh_volumes, renews);
        assert_int_equal(services[0].spec.lifecycle.unique_names, renews);
        assert_true(record_equal(&spec_type, &services[1].spec, &spec));
        assert_int_equal(reply.warnings_n, !renews);
    }
}

static void a_service_whose_only_data_is_in_the_volume_of_its_image_keeps_its_names(void **state)
{
    struct world *w = *state;
    init_three(w);
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){LIFECYCLE_LEVEL});
    deploy_app(w, &(struct deploy_service){"db", {.image = "i", .replicas = 2}}, 1, false);
    const struct change_slot_claim claim = {
        .task_id = place(w, "app.db", 2, 1).id, .targets = (char *[]){"/data"}, .targets_n = 1};
    must(w, CHANGE_SLOT_CLAIM, &claim);
    struct deploy_spec db = {"db", {.lifecycle.unique_names = true}, false, false};
    struct deploy_request request = {.name = "app", .services = &db, .services_n = 1};
    cleanup_of(deploy_reply) struct deploy_reply reply = {0};
    legacy_defaults_apply(w->store, &request, &reply);
    assert_false(db.spec.lifecycle.unique_names);
}

static void an_unchanged_chart_is_no_update(void **state)
{
    struct world *w = *state;
    struct depends_spec on_hook = {.service = "hook", .condition = DEPENDS_COMPLETED};
    struct deploy_service services[] = {
        {"hook",
         {.image = "i",
          .replicas = 1,
          .mode = MODE_REPLICATED_JOB,
          .restart = {.delay_ms = 10000, .max_delay_ms = 360000},
          .lifecycle.hook = {.pre_install = true, .pre_upgrade = true}}},
        {"web",
         {.image = "i",
          .replicas = 1,
          .depends_on = &on_hook,
          .depends_on_n = 1,
          .lifecycle = {.patient = true, .fresh_volumes = true, .unique_names = true}}},
    };
    struct deploy_service old[] = {services[0], services[1]};
    const struct change_stack_deploy again = {.name = "app",
                                              .project = "p1",
                                              .expected_revision = 1,
                                              .services = services,
                                              .services_n = 2};
    cleanup_of(plan_reply) struct plan_reply plan = {0};
    struct err err;
    assert_true(lifecycle_drop(&old[0].spec) && lifecycle_drop(&old[1].spec));
    init_three(w);
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){LIFECYCLE_LEVEL});
    deploy_app(w, old, 2, false);
    assert_int_equal(stack_plan(w->store, &again, true, &plan, &err), 0);
    assert_false(plan.changes);

    services[1].spec.image = "j";
    deploy_app(w, services, 2, false);
    cleanup_of(service) struct service hook = get_service(w, "app.hook");
    assert_int_equal(hook.spec.lifecycle.hook.turn, TURN_PRE_UPGRADE);
    assert_int_equal(hook.revision, 2);
}

static void an_older_cluster_leaves_out_names_with_ports(void **state)
{
    struct world *w = *state;
    struct service_name names[] = {
        {.name = "a", .ports = &(struct service_port){.port = 80, .target = 81}, .ports_n = 1},
        {.name = "b"}};
    cleanup_of(deploy_spec) struct deploy_spec web = {0};
    struct deploy_request request = {.name = "app", .services = &web, .services_n = 1};
    cleanup_of(deploy_reply) struct deploy_reply reply = {0};
    record_copy(&spec_type, &(struct spec){.names = names, .names_n = 2}, &web.spec);
    init_three(w);
    legacy_defaults_apply(w->store, &request, &reply);
    assert_int_equal(web.spec.names_n, 1);
    assert_string_equal(web.spec.names[0].name, "b");
    assert_int_equal(reply.warnings_n, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(data_in_the_volume_of_an_image_is_kept_until_it_is_renewed),
        TEST(a_service_whose_only_data_is_in_the_volume_of_its_image_keeps_its_names),
        TEST(an_unchanged_chart_is_no_update),
        TEST(an_older_cluster_leaves_out_names_with_ports),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
