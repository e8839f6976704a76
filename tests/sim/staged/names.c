/* SPDX-License-Identifier: Apache-2.0 */
/* What a word means when it is the name of a stack, and also of something else. */
#include "stage.h"

#define BOTH "the stack api or the service store.api"

static void deploy_twice(const char *stack, const char *first, const char *second)
{
    for (int release = 1; release <= 2; release++) {
        compose(
            stack,
            "services: {%s: {image: 'web:%d'}, %s: {image: 'web:%d', volumes: ['data:/data']}}\n"
            "volumes: {data: {}}",
            first, release, second, release);
        succeeds(N1, "deploy -f %s/compose.yaml", stack);
    }
}

STAGED_RUN(a_stacks_name_never_changes_a_service_of_another_stack)
{
    static const struct {
        const char *command;
        int status;
        const char *output;
    } rows[] = {
        {"ls api", 0, "api.web"},
        {"ps api", 0, "api.web.1"},
        {"why api", 0, NULL},
        {"service inspect api", 0, "api.web"},
        {"image outdated api", 0, "api.web"},
        {"cluster events api", 0, "api.web"},
        {"rollback api", 0, "revision 3 of api.web"},
        {"restart api", 0, "api.web"},
        {"stop api", 0, "api.web"},
        {"start api", 0, "api.web"},
        {"service kill api", 0, NULL},
        {"volume move api n1", 2, "api has no named volumes on nodes other"},
        {"service history api", 0, "using the service store.api, not the stack api"},
        {"rollback api 1", 2, "api is as after deploy 1"},
        {"scale api=2", 2, BOTH},
        {"exec api true", 2, BOTH},
        {"service attach api", 2, BOTH},
        {"service port-forward api 80", 2, BOTH},
        {"job run api", 2, BOTH},
        {"job stop api", 2, BOTH},
        {"job rm api", 2, BOTH},
        {"ingress weight api=50", 2, BOTH},
        {"ingress promote api", 2, BOTH},
        {"rm api", 0, "Stack api removed"},
    };
    form_cluster_of(1);
    deploy_twice("api", "web", "db");
    deploy_twice("store", "api", "db");
    pass_time(30000);
    const char *before = succeeds(N1, "cluster events --format {id} store");
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const char *output = exits(rows[i].status, N1, "%s", rows[i].command);
        expect(rows[i].output ? lines(output, "%s", rows[i].output) : !lines(output, "store"));
        expect(str_equal(succeeds(N1, "cluster events --format {id} store"), before));
    }
}

STAGED_RUN(a_stacks_name_means_a_service_only_where_that_is_clear)
{
    form_cluster_of(1);
    deploy_twice("gitea", "gitea", "runner");
    expect(lines(succeeds(N1, "rollback gitea"), "Created revision 3") == 2);
    expect(lines(succeeds(N1, "scale gitea=2"), "gitea.gitea"));

    compose(".", "{name: mirror, services: {gitea: {image: web}}}");
    succeeds(N1, "deploy");
    expect(lines(succeeds(N1, "scale gitea=3"), "using the service mirror.gitea, not the stack"));
    succeeds(N1, "volume create gitea");
    expect(
        lines(wherry(N1, "volume move gitea n1")->output, "using the volume gitea, not the stack"));
}

STAGED_RUN(a_stacks_name_after_backup_is_a_file_and_the_user_is_told)
{
    static const char *const rows[][2] = {
        {"shop.db", "the service shop.db.*'wherry backup now shop'"},
        {"--json db", "the service db.*'wherry backup now shop'"},
        {"shop_data", "the volume shop_data.*'wherry backup now shop_data'"},
        {"create", "not a backup command.*'wherry backup now'"},
        {"state.backup", "only the cluster state.*'wherry backup now'"},
    };
    form_cluster_of(1);
    deploy_twice("shop", "web", "db");
    /* The project's directory is in the way of this file. */
    expect(lines(exits(2, N1, "backup shop"), "the stack shop.*'wherry backup now shop'"));
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        expect(lines(succeeds(N1, "backup %s", rows[i][0]), "no volume was saved.*%s", rows[i][1]));
        succeeds(N1, "cluster backup inspect %s", rows[i][0]);
    }
}
