/* SPDX-License-Identifier: Apache-2.0 */
/* Which Docker socket a spec gets, also while nodes of an older release are in the cluster. */
#include "world.h"

#include "store/spec/docker_access.h"

static struct mount_spec socket_mount = {
    .kind = MOUNT_BIND, .source = "/run/docker.sock", .target = "/s"};

/* The feature level that a deploy of @spec needs once its access is resolved, or an error. */
static int level_needed(struct world *w, struct spec spec)
{
    int rv = docker_access_resolve(w->store, &spec, NULL);
    if (rv < 0)
        return rv;
    struct change_stack_deploy deploy = {.services = &(struct deploy_service){"a", spec},
                                         .services_n = 1};
    return change_level(&(struct change){.kind = CHANGE_STACK_DEPLOY, .body = &deploy});
}

static void the_viewer_socket_waits_until_no_older_node_could_run_the_task(void **state)
{
    struct world *w = *state;
    struct spec spec = {.mounts = &socket_mount, .mounts_n = 1};
    init_cluster(w);
    assert_int_equal(level_needed(w, spec), LEVEL_FIRST);
    spec.docker = DOCKER_ROLE_ADMIN;
    assert_int_equal(level_needed(w, spec), LEVEL_FIRST);
    spec.docker = DOCKER_ROLE_VIEWER;
    assert_int_equal(level_needed(w, spec), ERR_UNSUPPORTED);
    spec.docker = DOCKER_ROLE_DEFAULT;
    spec.labels = &(struct pair){DOCKER_ACCESS_LABEL, "viewer"};
    spec.labels_n = 1;
    assert_int_equal(level_needed(w, spec), ERR_UNSUPPORTED);
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = LEVEL_KNOWN});
    assert_int_equal(level_needed(w, spec), 10);
    assert_true(docker_access_is_viewer(&spec)); /* as an older node would have stored it */
}

static void a_label_that_contradicts_the_key_is_refused(void **state)
{
    struct spec spec = {.mounts = &socket_mount,
                        .mounts_n = 1,
                        .labels = &(struct pair){DOCKER_ACCESS_LABEL, "admin"},
                        .labels_n = 1,
                        .docker = DOCKER_ROLE_VIEWER};
    (void)state;
    assert_int_equal(docker_access_resolve(NULL, &spec, NULL), ERR_INVALID);
}

static void the_default_leaves_services_without_a_socket_unchanged(void **state)
{
    struct world *w = *state;
    struct spec with = {.mounts = &socket_mount, .mounts_n = 1}, without = {0};
    init_cluster(w);
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = LEVEL_KNOWN});
    must(w, CHANGE_CLUSTER_SET, &(struct change_cluster_set){.docker = DOCKER_ROLE_VIEWER});
    assert_int_equal(docker_access_resolve(w->store, &with, NULL), 0);
    assert_int_equal(docker_access_resolve(w->store, &without, NULL), 0);
    assert_int_equal(with.docker, DOCKER_ROLE_VIEWER);
    assert_int_equal(without.docker, DOCKER_ROLE_DEFAULT);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_viewer_socket_waits_until_no_older_node_could_run_the_task),
        cmocka_unit_test(a_label_that_contradicts_the_key_is_refused),
        TEST(the_default_leaves_services_without_a_socket_unchanged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
