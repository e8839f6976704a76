/* SPDX-License-Identifier: Apache-2.0 */
/* The HTTP calls that the web UI makes. */
#include "stage.h"

#define ACT(service, action) " {\"name\":\"app." service "\",\"action\":\"" action "\"}"

static const char *sign_in(const char *rights)
{
    return must_succeed(user_command_run(N1, "token create -q %s", rights));
}

static void deploy_two_services(int release)
{
    compose("app",
            "services: {web: {image: web, environment: {SERVICE: web, RELEASE: %d}},"
            " api: {image: api, environment: {SERVICE: api}}}",
            release);
    succeeds(N1, "deploy -f app/compose.yaml");
}

STAGED_RUN(a_browser_changes_services_through_any_node)
{
    form_cluster_of(2);
    const char *token = sign_in("--role admin");
    deploy_two_services(1);
    deploy_two_services(2);
    succeeds(N2, "browser %s service.act" ACT("web", "back"), token);
    within(30, running("web") == 1 && next_running("web", NULL)->does.release == 1);
    succeeds(N1, "browser %s service.scale {\"name\":\"app.web\",\"replicas\":3}", token);
    within(30, serving("web") == 3);
    expect(lines(succeeds(N2, "browser %s task.list {}", token), "^\\{.*\"app.web.3\".*\\}$"));
    succeeds(N2, "browser %s service.act" ACT("web", "stop") ACT("api", "stop"), token);
    within(30, running("web") + running("api") == 0);
}

STAGED_RUN(a_browser_has_only_the_rights_of_its_token)
{
    form_cluster_of(1);
    const char *viewer = sign_in("--role viewer"), *other = sign_in("--role deployer --stack blog");
    deploy_two_services(1);
    exits(err_exit_status(ERR_DENIED), N1, "browser %s service.act" ACT("web", "stop"), viewer);
    exits(err_exit_status(ERR_DENIED), N1, "browser no-token service.act" ACT("web", "stop"));
    exits(err_exit_status(ERR_NOTFOUND), N1, "browser %s service.act" ACT("web", "stop"), other);
    exits(err_exit_status(ERR_INVALID), N1, "browser %s task.list {\"nome\":1}", viewer);
    pass_time(5000);
    expect(serving("web") == 1);
}
