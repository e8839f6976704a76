/* SPDX-License-Identifier: Apache-2.0 */
/* Which service variables the containers of a pod get. */
#include "tests/unit/store/world.h"

#include "node/task/agent/kubelet.h"
#include "store/spec/spec_change.h"

static struct service_port ports[] = {
    {.name = "sql-in", .port = 5432, .target = 5432},
    {.protocol = PROTOCOL_UDP, .port = 53, .target = 53},
};
static struct pod_service my_db = {.name = "my-db", .ports = ports, .ports_n = ARRAY_SIZE(ports)};
static struct pod_service far = {.name = "far", .ports = ports, .ports_n = 1};

static struct spec pod_in(char *namespace, struct pod_service *service)
{
    return (struct spec){
        .image = "i",
        .replicas = 1,
        .lifecycle.pod = {.namespace = namespace, .services = service, .services_n = !!service}};
}

static int setup(void **state)
{
    world_setup(state);
    init_cluster(*state);
    must(*state, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = LEVEL_KNOWN});
    deploy_app(
        *state,
        (struct deploy_service[]){{"db", pod_in("ns", &my_db)}, {"x", pod_in("other", &far)}}, 2,
        false);
    return 0;
}

/* The variables of the main container or else the first step, with a blank after each. */
static char *variables(struct world *w, const char *stack, struct spec given)
{
    cleanup_of(spec) struct spec spec = {0};
    struct buf out = BUF_INIT;
    record_copy(&spec_type, &given, &spec);
    kubelet_add_service_variables(w->store, stack, &spec);
    const struct pre_start *step = spec.pre_start;
    for (size_t i = 0; i < (step ? step->environment_n : spec.environment_n); i++)
        buf_printf(&out, "%s ", step ? step->environment[i] : spec.environment[i]);
    return buf_take(&out);
}

static void the_services_of_its_stack_and_namespace_count(void **state)
{
    struct spec spec = pod_in("ns", NULL);
    cleanup_free char *all = variables(*state, "app", spec);
    assert_string_equal(all, "MY_DB_SERVICE_HOST=my-db MY_DB_SERVICE_PORT=5432 "
                             "MY_DB_SERVICE_PORT_SQL_IN=5432 MY_DB_PORT_5432_TCP=tcp://my-db:5432 "
                             "MY_DB_PORT_5432_TCP_PROTO=tcp MY_DB_PORT_5432_TCP_PORT=5432 "
                             "MY_DB_PORT_5432_TCP_ADDR=my-db MY_DB_PORT_53_UDP=udp://my-db:53 "
                             "MY_DB_PORT_53_UDP_PROTO=udp MY_DB_PORT_53_UDP_PORT=53 "
                             "MY_DB_PORT_53_UDP_ADDR=my-db ");
    cleanup_free char *elsewhere = variables(*state, "shop", spec);
    assert_string_equal(elsewhere, "");
    spec.pre_start = &(struct pre_start){.separate = true};
    spec.pre_start_n = 1;
    cleanup_free char *of_step = variables(*state, "app", spec);
    assert_string_equal(of_step, all);
    spec.lifecycle.pod.no_service_variables = true;
    cleanup_free char *off = variables(*state, "app", spec);
    assert_string_equal(off, "");
}

static void a_containers_own_variables_and_secrets_win(void **state)
{
    struct spec spec = pod_in("ns", NULL);
    spec.environment = (char *[]){"MY_DB_SERVICE_HOST=mine"};
    spec.environment_n = 1;
    spec.secrets =
        (struct content_ref[]){{.variable = "MY_DB_SERVICE_PORT"}, {.variable = "MY_DB_PORT_*"}};
    spec.secrets_n = 2;
    cleanup_free char *all = variables(*state, "app", spec);
    assert_string_equal(all, "MY_DB_SERVICE_HOST=mine MY_DB_SERVICE_PORT_SQL_IN=5432 ");
}

static void a_new_service_replaces_no_task(void **state)
{
    (void)state;
    const struct spec plain = {.image = "i", .replicas = 1}, pod = pod_in("ns", &my_db);
    assert_int_equal(spec_change(&plain, &pod), SPEC_SCALED);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(the_services_of_its_stack_and_namespace_count),
        TEST(a_containers_own_variables_and_secrets_win),
        cmocka_unit_test(a_new_service_replaces_no_task),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
