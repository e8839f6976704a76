/* SPDX-License-Identifier: Apache-2.0 */
/* Events say what has happened, in order and once each, on every node and after any restart. */
#include "stage.h"

#include <inttypes.h>
#include <signal.h>

#define EVENTS "events --format '{kind} {object} {text}'"

/* Deploy shop, which runs, and blog, which fails. */
static void deploy_two_stacks(void)
{
    compose("shop", "services: {web: {image: web, deploy: {replicas: 2}}}");
    compose("blog", "services: {web: {image: web, environment: {DOES: fail, EXIT: 3},"
                    " deploy: {restart_policy: {condition: none}}}}");
    succeeds(N1, "deploy -f shop/compose.yaml");
    succeeds(N1, "deploy -d -f blog/compose.yaml");
    within(20, lines(succeeds(N2, "events blog"), "task .*blog\\.web\\.1 .*failed with status 3"));
}

/* True if @text has lines, and all of them match @pattern. */
static bool has_only(const char *text, const char *pattern)
{
    return *text && lines(text, "%s", pattern) == lines(text, "^");
}

static bool are_alike_on_all_nodes(void)
{
    const char *events = succeeds(N1, EVENTS);
    return str_equal(succeeds(N2, EVENTS), events) && str_equal(succeeds(N3, EVENTS), events);
}

STAGED_RUN(events_are_in_order_and_the_same_on_every_node)
{
    form_cluster_of(3);
    deploy_two_stacks();
    const char *events = succeeds(N3, EVENTS);
    expect(lines(events, "^stack shop deployed, revision 1") == 1);
    expect(lines(events, "^service shop.web created") == 1);
    expect(lines(events, "^task shop.web.1 assigned to n[123]") == 1);
    expect(lines(events, "^task shop.web.1 running on n[123]") == 1);
    expect(lines(events, "^node n3 joined") == 1);
    within(10, are_alike_on_all_nodes());

    long long last = 0;
    for (const char *at = succeeds(N2, "events --format {id}"); *at; at = strchr(at, '\n') + 1) {
        expect(strtoll(at, NULL, 10) > last);
        last = strtoll(at, NULL, 10);
    }
    expect(last >= lines(events, "^"));
}

STAGED_RUN(events_are_selected_by_name_and_kind)
{
    form_cluster_of(3);
    deploy_two_stacks();
    expect(has_only(succeeds(N2, EVENTS " shop"), "^[a-z]+ shop"));
    expect(has_only(succeeds(N2, EVENTS " shop.web"), "^(service|task) shop.web"));
    expect(has_only(succeeds(N2, EVENTS " --filter kind=node"), "^node "));
    const char *two = succeeds(N2, EVENTS " --filter kind=node --filter kind=stack");
    expect(has_only(two, "^(node|stack) ") && lines(two, "^node ") && lines(two, "^stack "));
    expect(lines(exits(2, N1, "events --filter kind=cat"),
                 "invalid --filter 'kind=cat': expected by=WHO, name=NAME, or kind="));
}

STAGED_RUN(events_are_selected_by_time_and_number)
{
    form_cluster_of(3);
    const int64_t start = (EPOCH_MS + world->now_ms) / 1000 + 1;
    pass_time(1100);
    deploy_two_stacks();
    const char *since = succeeds(N1, EVENTS " --since %" PRId64, start);
    const char *until = succeeds(N1, EVENTS " --until %" PRId64, start);
    expect(lines(since, "^stack") && !lines(since, "^cluster"));
    expect(lines(until, "^cluster") && !lines(until, "^stack"));
    expect(
        lines(exits(2, N1, "events --since never"), "option --since requires a time such as 10m"));

    expect(lines(succeeds(N1, "events --json -n 3"), "^") == 3);
    expect(has_only(succeeds(N1, "events -n 1 --filter kind=stack"),
                    "^20[0-9-]+ [0-9:.]+  stack    blog +  deployed"));
}

STAGED_RUN(events_of_other_stacks_are_hidden_from_a_viewer_of_one)
{
    form_cluster_of(3);
    deploy_two_stacks();
    const char *token = succeeds(N1, "token create -q --role viewer --stack shop --ttl 1h");
    const char *objects = succeeds(N2, "events -H 10.0.0.1 --token %.*s --format {object}",
                                   (int)strcspn(token, "\n"), token);
    expect(lines(objects, "^shop.web") && lines(objects, "^n1") && !lines(objects, "^blog"));
}

STAGED_RUN(events_are_followed_without_a_gap_when_the_leader_dies)
{
    form_cluster_of(3);
    deploy_two_stacks();
    const int leader = leading_machine(N1), other = (leader + 1) % 3;
    struct user_command *follower = wherry_start(other, "events -f --json");
    succeeds(other, "scale shop.web=3");
    daemon_signal(leader, SIGKILL);
    pass_time(3000);
    daemon_start(leader);
    leading_machine(other);
    succeeds(other, "scale shop.web=1");
    pass_time(2000);

    expect(follower->process);
    follower->dies_ms = world->now_ms;
    const char *followed = wherry_await(follower)->output;
    expect(lines(followed, "\"scaled from 2 to 3\"") && lines(followed, "\"scaled from 3 to 1\""));
    expect(strstr(succeeds(other, "events --json"), followed));
}

STAGED_RUN(events_are_kept_when_all_daemons_are_killed)
{
    form_cluster_of(3);
    deploy_two_stacks();
    succeeds(N2, "key rotate");
    const char *before = succeeds(N1, "events --format '{id} {text}'");
    expect(str_starts(before, "1 "));
    for (int machine = N1; machine <= N3; machine++)
        daemon_signal(machine, SIGKILL);
    for (int machine = N1; machine <= N3; machine++)
        daemon_start(machine);
    leading_machine(N2);
    expect(str_starts(succeeds(N2, "events --format '{id} {text}'"), before));
}

STAGED_RUN(events_call_a_node_a_node)
{
    form_cluster_of(2);
    const char *events = succeeds(N1, "cluster events");
    expect(lines(events, "let a node join") && !lines(events, "member"));
}
