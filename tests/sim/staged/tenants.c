/* SPDX-License-Identifier: Apache-2.0 */
/* What one stack cannot do to the others: take the ports of a node, or hold up their backups. */
#include "stage.h"

static void compose_port(int port, const char *keys)
{
    compose("app",
            "services: {web: {image: web, environment: {SERVICE: web},"
            " ports: [{target: 80, published: %d, %s}]}}",
            port, keys);
}

static bool is_refused(const char *text)
{
    const struct user_command *deploy = wherry(N1, "deploy -f app/compose.yaml");
    return deploy->status != 0 && lines(deploy->output, "%s", text) > 0;
}

STAGED_RUN(the_ports_of_the_cluster_are_reserved_in_every_mode)
{
    form_cluster_of(1);
    compose_port(7400, "mode: host");
    expect(is_refused("7400/tcp is reserved"));
    compose_port(7401, "mode: host");
    expect(is_refused("7401/tcp is reserved"));
    compose_port(7400, "mode: host, protocol: udp");
    expect(is_refused("7400/udp is reserved"));
    compose_port(17655, "mode: ingress");
    expect(is_refused("17655/tcp is reserved"));
    compose_port(17656, "mode: ingress");
    succeeds(N1, "deploy -f app/compose.yaml");
}

/* The backup of blog_data begins and does not end, and that of bank_data gets past it. */
static void overtake(const char *keys)
{
    form_cluster_of(1);
    compose("bank", "{services: {db: {image: db, environment: {SERVICE: bank},"
                    " volumes: ['data:/named']}}, volumes: {data: {}}}");
    compose("blog",
            "{services: {db: {image: db, environment: {SERVICE: shop.db, DOES: deaf},"
            " volumes: ['data:/named'], %s}}, volumes: {data: {}}}",
            keys);
    succeeds(N1, "deploy -f bank/compose.yaml");
    succeeds(N1, "deploy -f blog/compose.yaml");
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off");
    pass_time(5000);
    succeeds(N1, "backup now -d blog_data");
    within(10, lines(succeeds(N1, "backup ls"), "^blog_data .* running"));
    expect(lines(succeeds(N1, "backup now --timeout 1m bank_data"),
                 "waiting for the backup of blog_data"));
    expect(lines(succeeds(N1, "backup ls"), "^blog_data .* running"));
}

STAGED_RUN(a_slow_stop_for_a_backup_holds_up_only_its_own_stack)
{
    overtake("stop_grace_period: 2m, x-wherry: {backup: {stop: true}}");
    within(150, lines(succeeds(N1, "backup ls"), "^blog_data .* stop .* ok$"));
}

STAGED_RUN(an_endless_dump_holds_up_only_its_own_stack_until_it_is_canceled)
{
    overtake("x-wherry: {backup: {dump: [stall]}}");
    expect(lines(succeeds(N1, "backup cancel blog"), "Canceled the backup job"));
    within(10, lines(succeeds(N1, "backup ls"),
                     "^blog_data .* failed: an admin canceled the backup job"));
    pass_time(60000);
    expect(wherry(N1, "backup cancel blog_data")->status != 0);
}

static void compose_schedule(const char *schedule)
{
    compose("blog",
            "{services: {db: {image: db, volumes: ['data:/named']}},"
            " volumes: {data: {x-wherry: {backup: '%s'}}}}",
            schedule);
}

STAGED_RUN(a_limited_token_cannot_schedule_frequent_backups)
{
    form_cluster_of(1);
    const char *token = succeeds(N1, "token create -q --role deployer --stack blog");
    cleanup_free char *deploy =
        str_printf("deploy -d -f blog/compose.yaml -H 10.0.0.1 --token %.*s",
                   (int)strcspn(token, "\n"), token);
    compose_schedule("@every 15m");
    succeeds(N1, "%s", deploy);
    compose_schedule("@every 1s");
    expect(wherry(N1, "%s", deploy)->status != 0 && lines(transcript(), "15 minutes apart"));
    succeeds(N1, "deploy -d -f blog/compose.yaml");
    succeeds(N1, "%s", deploy);
}

STAGED_RUN(a_dump_may_have_twice_the_disk_quota)
{
    form_cluster_of(1);
    compose("blog", "{services: {db: {image: db, volumes: ['data:/named'],"
                    " x-wherry: {backup: {dump: [flood]}}}}, volumes: {data: {}}}");
    succeeds(N1, "deploy -f blog/compose.yaml");
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off");
    succeeds(N1, "quota set blog disk=1m");
    expect(
        lines(wherry(N1, "backup now --timeout 1m blog_data")->output, "twice its stack's disk"));
}
