/* SPDX-License-Identifier: Apache-2.0 */
/* What a stack keeps when it is restored under its own name, and under another. */
#include "tests/unit/store/offsite_world.h"

#include "node/backup/restore/stack_copy.h"

#define cleanup_copy __attribute__((cleanup(stack_copy_wipe)))

static void deploy_original(struct world *w)
{
    struct pair nfs[] = {{"device", ":/x"}, {"o", "addr=192.0.2.1"}, {"type", "nfs"}};
    struct pair bind[] = {{"device", "/srv/x"}, {"o", "bind"}, {"type", "none"}};
    struct deploy_volume volumes[] = {{.name = "app_data"},
                                      {.name = "fixed", .options = bind, .options_n = 3},
                                      {.name = "app_nfs", .options = nfs, .options_n = 3}};
    struct deploy_network networks[] = {{.name = "back", .prefix = "172.30.0.0/24"}};
    struct mount_spec mounts[] = {
        {.source = "app_data", .target = "/a"},
        {.source = "fixed", .target = "/b"},
        {.source = "app_nfs", .target = "/c"},
        {.source = "shared", .target = "/d"},
        {.kind = MOUNT_BIND, .source = "/srv/media", .target = "/e", .read_only = true},
        {.kind = MOUNT_BIND, .source = "/var/run/docker.sock", .target = "/f", .read_only = true},
        {.kind = MOUNT_BIND, .source = "/etc/localtime", .target = "/g", .read_only = true}};
    struct attachment attachments[] = {{.network = "back", .address = "172.30.0.9"},
                                       {.network = "proxy", .full = true}};
    struct deploy_service services[] = {
        {"web",
         {.image = "web",
          .replicas = 1,
          .mounts = mounts,
          .mounts_n = ARRAY_SIZE(mounts),
          .networks = attachments,
          .networks_n = ARRAY_SIZE(attachments),
          .ports = &(struct port_spec){.published = 8080, .target = 80},
          .ports_n = 1,
          .labels = &(struct pair){"traefik.enable", "true"},
          .labels_n = 1,
          .configs = &(struct content_ref){.source = "app_site@1", .target = "/site"},
          .configs_n = 1}},
        {"agent", {.image = "agent", .replicas = 1, .options.network_host = true}},
        {"report",
         {.image = "job", .replicas = 1, .mode = MODE_REPLICATED_JOB, .job.schedule = "@daily"}}};
    must(w, CHANGE_VOLUME_CREATE, &(struct change_volume_create){.volume.name = "shared"});
    must(w, CHANGE_NETWORK_CREATE, &(struct change_network_create){.network.name = "proxy"});
    must(w, CHANGE_CONTENT_ADD,
         &(struct change_content_add){
             .content = {
                 .base = "app_site", .version = 1, .stack = "app", .data = BYTES("x"), .size = 1}});
    must(w, CHANGE_STACK_DEPLOY,
         &(struct change_stack_deploy){.name = "app",
                                       .project = "p1",
                                       .services = services,
                                       .services_n = ARRAY_SIZE(services),
                                       .own_networks = networks,
                                       .own_networks_n = ARRAY_SIZE(networks),
                                       .own_volumes = volumes,
                                       .own_volumes_n = ARRAY_SIZE(volumes)});
    must(w, CHANGE_SERVICE_STOP, &(struct change_service_stop){.stack = "app", .service = "agent"});
}

static void read_copy(struct world *w, const char *as, bool with_jobs, struct stack_copy *ret)
{
    struct err err = {0};
    if (stack_copy_read(w->store, NULL, "app", as, with_jobs, ret, &err) < 0)
        fail_msg("%s", err.msg);
}

static void test_under_its_own_name_a_stack_keeps_everything(void **state)
{
    struct world *w = *state;
    cleanup_copy struct stack_copy copy = {0};
    deploy_original(w);
    read_copy(w, "app", false, &copy);
    cleanup_of(service) struct service web = get_service(w, "app.web");
    web.spec.configs[0].source[strlen("app_site")] = '\0';
    assert_true(record_equal(&spec_type, &web.spec, &copy.deploy.services[0].spec));
    assert_int_equal(copy.deploy.services_n, 3);
    assert_int_equal(copy.notes_n, 0);
    assert_string_equal(copy.deploy.project, "p1");
    assert_string_equal(copy.deploy.own_networks[0].prefix, "172.30.0.0/24");
    assert_int_equal(copy.deploy.own_volumes[1].options_n, 3);
    assert_string_equal(copy.stopped[0], "agent");
}

static void test_a_copy_shares_nothing_with_the_original_and_says_so(void **state)
{
    struct world *w = *state;
    cleanup_copy struct stack_copy copy = {0};
    cleanup_buf struct buf notes = BUF_INIT;
    deploy_original(w);
    read_copy(w, "old", false, &copy);
    const struct spec *web = &copy.deploy.services[0].spec;
    assert_int_equal(web->mounts_n, 3);
    assert_string_equal(web->mounts[0].source, "old_data");
    assert_string_equal(web->mounts[1].source, "old_fixed");
    assert_string_equal(web->mounts[2].source, "/etc/localtime");
    assert_int_equal(copy.deploy.own_volumes_n, 2);
    assert_int_equal(copy.deploy.own_volumes[1].options_n, 0);
    assert_int_equal(web->networks_n, 1);
    assert_null(web->networks[0].address);
    assert_null(copy.deploy.own_networks[0].prefix);
    assert_int_equal(web->ports_n + web->labels_n, 0);
    assert_string_equal(web->configs[0].source, "old_site");
    assert_string_equal(copy.deploy.contents[0].base, "old_site");
    assert_false(copy.deploy.services[1].spec.options.network_host);
    assert_int_equal(copy.deploy.services_n, 2);
    for (size_t i = 0; i < copy.notes_n; i++)
        buf_printf(&notes, "%s\n", copy.notes[i]);
    const char *const named[] = {"8080",           "reverse proxy", "app_nfs",    "shared",
                                 "/srv/media",     "docker.sock",   "172.30.0.9", "network proxy",
                                 "host's network", "--with-jobs"};
    for (size_t i = 0; i < ARRAY_SIZE(named); i++)
        if (!strstr(str_or_empty(notes.data), named[i]))
            fail_msg("%s is not in:\n%s", named[i], notes.data);
}

static void test_a_copy_gets_scheduled_jobs_on_request(void **state)
{
    struct world *w = *state;
    cleanup_copy struct stack_copy copy = {0};
    deploy_original(w);
    read_copy(w, "old", true, &copy);
    assert_int_equal(copy.deploy.services_n, 3);
}

static void test_a_stack_that_is_being_removed_is_not_in_the_backup(void **state)
{
    struct world *w = *state;
    cleanup_copy struct stack_copy copy = {0};
    deploy_original(w);
    must(w, CHANGE_STACK_REMOVE, &(struct change_stack_remove){"app"});
    assert_int_equal(stack_copy_read(w->store, NULL, "app", "app", false, &copy, &(struct err){0}),
                     ERR_NOTFOUND);
}

static void test_a_restored_volume_still_ignores_the_directory_that_it_left(void **state)
{
    struct world *w = *state;
    cleanup_copy struct stack_copy same = {0}, renamed = {0};
    struct deploy_volume volume = {.name = "app_dir.data", .moved_from = "n1:/srv/app/data"};
    struct mount_spec mount = {.source = volume.name, .target = "/data"};
    struct deploy_service web = {"web",
                                 {.image = "web", .replicas = 1, .mounts = &mount, .mounts_n = 1}};
    must(w, CHANGE_STACK_DEPLOY,
         &(struct change_stack_deploy){.name = "app",
                                       .services = &web,
                                       .services_n = 1,
                                       .own_volumes = &volume,
                                       .own_volumes_n = 1});
    read_copy(w, "app", false, &same);
    assert_string_equal(str_or_empty(same.deploy.own_volumes[0].moved_from), volume.moved_from);
    read_copy(w, "other", false, &renamed);
    assert_string_equal(str_or_empty(renamed.deploy.own_volumes[0].moved_from), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OFFSITE_TEST(test_under_its_own_name_a_stack_keeps_everything),
        OFFSITE_TEST(test_a_copy_shares_nothing_with_the_original_and_says_so),
        OFFSITE_TEST(test_a_restored_volume_still_ignores_the_directory_that_it_left),
        OFFSITE_TEST(test_a_copy_gets_scheduled_jobs_on_request),
        OFFSITE_TEST(test_a_stack_that_is_being_removed_is_not_in_the_backup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
