/* SPDX-License-Identifier: Apache-2.0 */
/* A deploy gives advice about the services that it changes, and a plan about all. */
#include "stage.h"

static const char *run_with(const char *command, const char *web_keys, const char *cache_keys)
{
    compose("app",
            "services:\n"
            "  web: {image: web, expose: [80], x-wherry: {sleep: 1h}, %s}\n"
            "  cache: {image: db, volumes: [/data], %s}\n"
            "  db: {image: db, volumes: ['data:/d'],"
            " deploy: {update_config: {order: start-first}}}\n"
            "volumes: {data: {}}",
            web_keys, cache_keys);
    return succeeds(N1, "%s -f app/compose.yaml", command);
}

STAGED_RUN(advice_is_not_repeated_for_a_service_that_stays_as_it_is)
{
    form_cluster_of(3);
    succeeds(N1, "backup target set /server/backups --key-out /server/key");
    const char *output = run_with("deploy", "", "");
    expect(lines(output, "anonymous volume") && lines(output, "When app.web sleeps"));
    run_with("deploy", "cpus: 1", "");
    output = run_with("deploy", "cpus: 1", "");
    expect(!lines(output, "anonymous volume|sleeps") && lines(output, "both write"));
    expect(lines(run_with("plan", "cpus: 1", ""), "anonymous volume"));
    output = run_with("deploy", "cpus: 1", "environment: {A: b}");
    expect(lines(output, "anonymous volume") && !lines(output, "sleeps"));
}

STAGED_RUN(a_migration_gets_no_advice_about_its_anonymous_volume)
{
    form_cluster_of(3);
    compose(
        "app",
        "services:\n"
        "  migrate: {image: db, volumes: [/data], environment: {DOES: once}}\n"
        "  web: {image: web, depends_on: {migrate: {condition: service_completed_successfully}}}");
    expect(!lines(succeeds(N1, "deploy -f app/compose.yaml"), "anonymous volume"));
    expect(!lines(succeeds(N1, "plan -f app/compose.yaml"), "anonymous volume"));
}
