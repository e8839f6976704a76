/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/stack_claim.h"

#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/service/project.h"

/* A deploy of nothing can be refused only because of its stack, or its token. */
static int plan_nothing(struct cli *cli, const struct compose_project *project, struct err *err)
{
    cleanup_of(plan_reply) struct plan_reply plan = {0};
    struct deploy_request whole;
    project_request(project, &whole);
    const struct deploy_request empty = {
        .name = whole.name, .project = whole.project, .brief = true};
    int rv = cli_call(cli, "stack.plan", &empty, &plan, err);
    project_request_release(&whole);
    return rv;
}

static bool may_send_files(const struct compose_project *project)
{
    for (size_t i = 0; i < project->services_n; i++)
        for (size_t k = 0; k < project->services[i].spec.mounts_n; k++)
            if (project->services[i].spec.mounts[k].kind == MOUNT_FILES)
                return true;
    return false;
}

int stack_claim_check(struct cli *cli, const struct compose_project *project, struct err *err)
{
    struct err why;
    /* The deploy itself reports other failures. */
    if ((project->builds_n == 0 && !may_send_files(project)) ||
        plan_nothing(cli, project, &why) == 0 || why.reason != REASON_STACK_EXISTS)
        return 0;
    *err = why;
    return err->code;
}

void stack_claim_explain(struct cli *cli, const struct compose_project *project, int code)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    struct err ignored;
    /* The list succeeds for any valid token. */
    if (code == ERR_DENIED && project->unnamed &&
        plan_nothing(cli, project, &ignored) == ERR_DENIED &&
        cli_call(cli, "service.list", &(struct filter_request){0}, &list, &ignored) == 0)
        cli_warn("stack %s is named after its directory; to choose another name, set 'name:' in "
                 "the Compose file",
                 project->name);
}
