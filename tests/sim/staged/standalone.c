/* SPDX-License-Identifier: Apache-2.0 */
/* Standalone containers follow the rules of the agent, also on a machine that is in no cluster. */
#include "stage.h"

#include "base/fs/file.h"

#include <signal.h>

static int box_starts, published_starts;

static void count_box_starts(struct box *box)
{
    box_starts += str_equal(box->does.service, "box");
    published_starts += str_equal(box->does.service, "published");
}

static void start_lone_machine(void)
{
    machine_start(N1);
    pass_time(3000);
    programs_on_start = count_box_starts;
}

static void run_box(const char *options)
{
    succeeds(N1, "container run -d --name box -e SERVICE=box %s tool:1 x", options);
}

static void restart_lone_daemon(void)
{
    daemon_signal(N1, SIGKILL);
    pass_time(500);
    start_lone_machine();
}

STAGED_RUN(standalone_restarts_have_the_same_delays_with_and_without_a_port)
{
    form_cluster_of(1);
    programs_on_start = count_box_starts;
    succeeds(N1, "container run -d --restart always -p 8099:80 -e SERVICE=published -e DOES=fail "
                 "tool:1 x");
    run_box("--restart always -e DOES=fail");
    pass_time(13000);
    expect(box_starts == 4 && published_starts == 4);
    expect(lines(wherry(N1, "status")->output, "box.*exited with code 1"));
    succeeds(N1, "container start box");
    expect(box_starts == 5);
    succeeds(N1, "container stop box");
    pass_time(60000);
    expect(box_starts == 5);
}

STAGED_RUN(standalone_retries_end_for_good)
{
    start_lone_machine();
    run_box("--restart on-failure:2 -e DOES=fail");
    pass_time(30000);
    restart_lone_daemon();
    pass_time(30000);
    expect(box_starts == 3);
    succeeds(N1, "container rm box");
}

STAGED_RUN(standalone_stop_keeps_its_timeout_when_the_daemon_dies)
{
    start_lone_machine();
    run_box("--restart always -e DOES=deaf");
    wherry_start(N1, "container stop -t 40 box");
    pass_time(1000);
    restart_lone_daemon();
    pass_time(30000);
    expect(running("box") == 1);
    within(10, running("box") == 0);
    machine_cut_power(N1);
    start_lone_machine();
    pass_time(10000);
    expect(box_starts == 1);
}

STAGED_RUN(standalone_restart_goes_on_when_the_daemon_dies)
{
    start_lone_machine();
    run_box("-e DOES=deaf");
    wherry_start(N1, "container restart box");
    pass_time(1000);
    restart_lone_daemon();
    within(15, box_starts == 2);
}

STAGED_RUN(standalone_stop_is_shortened_by_a_second_one)
{
    start_lone_machine();
    run_box("-e DOES=deaf");
    struct user_command *first = wherry_start(N1, "container stop -t 300 box");
    pass_time(1000);
    wherry_start(N1, "container stop -t 2 box");
    within(4, running("box") == 0);
    expect(wherry_await(first)->status == 0);
}

STAGED_RUN(standalone_container_with_rm_survives_a_restart_but_not_a_power_cut)
{
    start_lone_machine();
    run_box("--rm");
    succeeds(N1, "container restart box");
    expect(box_starts == 2 && running("box") == 1);
    machine_cut_power(N1);
    start_lone_machine();
    within(10, !lines(succeeds(N1, "container ls"), "box"));
    expect(box_starts == 2);
}

/* A file in the place of the records' directory makes each save fail. */
static void block_records(bool blocked)
{
    cleanup_free char *records = machine_path(N1, DATA_DIR "/standalone");
    cleanup_free char *aside = machine_path(N1, DATA_DIR "/standalone.aside");
    if (blocked)
        expect(rename(records, aside) == 0 && file_write(records, "", 0, 0600, NULL) == 0);
    else
        expect(remove(records) == 0 && rename(aside, records) == 0);
}

STAGED_RUN(standalone_start_that_cannot_be_saved_fails)
{
    start_lone_machine();
    run_box("--restart always");
    succeeds(N1, "container stop box");
    block_records(true);
    const struct user_command *start = wherry(N1, "container start box");
    expect(start->status != 0 && lines(start->output, "/standalone"));
    block_records(false);
    pass_time(10000);
    expect(box_starts == 1);
    succeeds(N1, "container start box");
    expect(box_starts == 2);
}

STAGED_RUN(standalone_stop_that_cannot_be_saved_goes_on_and_is_saved_later)
{
    start_lone_machine();
    run_box("--restart always");
    block_records(true);
    succeeds(N1, "container stop box");
    expect(running("box") == 0 && lines(transcript(), "save the desired state"));
    block_records(false);
    pass_time(5000);
    machine_cut_power(N1);
    start_lone_machine();
    pass_time(10000);
    expect(box_starts == 1);
}

STAGED_RUN(standalone_containers_are_warned_of_a_volume_whose_home_is_another_node)
{
    form_cluster_of(2);
    compose("app", "services: {db: {image: db, volumes: ['data:/data'],"
                   " deploy: {placement: {constraints: [node.hostname == n1]}}}}\n"
                   "volumes: {data: {}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    const char *warning = "volume app_data is on n1, .* on n2; .*--node n1";
    expect(lines(succeeds(N2, "container run -d -v app_data:/x tool:1 x"), "%s", warning));
    expect(
        lines(succeeds(N1, "container create --node n2 -v app_data:/x tool:1 x"), "%s", warning));
    expect(!lines(succeeds(N1, "container run -d -v app_data:/x tool:1 x"), "is on"));
    expect(!lines(succeeds(N2, "container run -d --node n1 -v app_data:/x tool:1 x"), "is on"));
    expect(!lines(succeeds(N2, "container run -d -p 8099:80 -v app_data:/x tool:1 x"), "is on"));
    expect(!lines(succeeds(N2, "container run -d -v own:/x tool:1 x"), "is on"));

    /* The warning needs no leader. */
    machine_cut_power(N1);
    pass_time(20000);
    expect(lines(succeeds(N2, "container run -d -v app_data:/x tool:1 x"), "%s", warning));
}
