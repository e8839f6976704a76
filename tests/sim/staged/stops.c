/* SPDX-License-Identifier: Apache-2.0 */
/* A stop that Wherry has made is a problem until the service runs again. A person's is not. */
#include "stage.h"

/* Returns the number of a node that does not have the volume. */
static int deploy_database(void)
{
    form_cluster_of(3);
    compose("app", "services: {db: {image: db, environment: {SERVICE: db, DOES: deaf},"
                   " volumes: ['data:/data']}}\n"
                   "volumes: {data: {}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    return (next_running("db", NULL)->machine + 1) % 3 + 1;
}

static void interrupt_move(void)
{
    struct user_command *move = wherry_start(N1, "volume move app_data n%d", deploy_database());
    move->dies_ms = world->now_ms + 2000;
    wherry_await(move);
    within(20, running("db") == 0);
    const char *status = exits(1, N1, "status");
    expect(lines(status, "app.db .*Wherry stopped it to move") &&
           lines(status, "'wherry start app.db'"));
}

STAGED_RUN(a_service_that_an_interrupted_move_left_stopped_is_a_problem_until_it_is_started)
{
    interrupt_move();
    const char *why = wherry(N1, "why app.db")->output;
    expect(lines(why, "Wherry stopped it") == 1 && !lines(why, "by hand"));
    succeeds(N1, "start app.db");
    succeeds(N1, "status");
}

STAGED_RUN(a_person_can_take_over_a_stop_that_wherry_has_made)
{
    interrupt_move();
    succeeds(N1, "stop app.db");
    expect(lines(succeeds(N1, "status"), "app.db +stopped manually"));
}

STAGED_RUN(a_move_leaves_a_manual_stop_as_it_is)
{
    const int node = deploy_database();
    succeeds(N1, "stop app.db");
    succeeds(N1, "volume move app_data n%d", node);
    expect(lines(succeeds(N1, "status"), "app.db +stopped manually"));
}
