/* SPDX-License-Identifier: Apache-2.0 */
/* A bind mount in the long form of a path that the connected node does not have. */
#include "stage.h"

#include "base/fs/file.h"

#define HOST_PATH "/srv/files"

enum {
    DENIED = 6,
};

static void write_stack(const char *mount_keys)
{
    compose("app",
            "services: {web: {image: web, environment: {SERVICE: web},"
            " volumes: [{type: bind, source: " HOST_PATH ", target: /host, %s}]}}",
            mount_keys);
}

static bool has_path(int machine)
{
    return file_exists(machine_path(machine, HOST_PATH));
}

STAGED_RUN(missing_paths_the_long_form_creates_one_on_a_single_node)
{
    form_cluster_of(3);
    write_stack("");
    succeeds(N2, "plan -f app/compose.yaml");
    expect(!has_path(N2));
    succeeds(N2, "deploy -d -f app/compose.yaml");
    within(30, serving("web") == 1);
    succeeds(N1, "scale app.web=3");
    within(30, serving("web") == 3);
    machine_cut_power(N2);
    pass_time(120000);
    expect(running("web") == 0 && !has_path(N1) && has_path(N2) && !has_path(N3));
}

STAGED_RUN(missing_paths_the_long_form_creates_none_that_a_lost_node_may_have)
{
    form_cluster_of(3);
    file_mkdirs(machine_path(N3, HOST_PATH "/data"), 0755, NULL);
    machine_cut_power(N3);
    pass_time(60000);
    write_stack("");
    succeeds(N1, "deploy -d -f app/compose.yaml");
    pass_time(30000);
    expect(running("web") == 0 && !has_path(N1) && !has_path(N2));
}

STAGED_RUN(missing_paths_the_long_form_creates_none_that_would_get_no_home)
{
    static const char *const keys[] = {"read_only: true", "bind: {create_host_path: false}"};
    form_cluster_of(1);
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
        write_stack(keys[i]);
        succeeds(N1, "deploy -d -f app/compose.yaml app%zu", i);
    }
    pass_time(30000);
    expect(running("web") == 0 && !has_path(N1));
}

STAGED_RUN(missing_paths_a_deployer_creates_none)
{
    form_cluster_of(1);
    const char *token = must_succeed(user_command_run(N1, "token create -q --role deployer"));
    write_stack("");
    exits(DENIED, N1, "-H 10.0.0.1 --token %s deploy -f app/compose.yaml", token);
    expect(!has_path(N1));
}
