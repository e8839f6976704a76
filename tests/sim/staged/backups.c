/* SPDX-License-Identifier: Apache-2.0 */
/* What backups do about data that a fault has left behind. */
#include "stage.h"

STAGED_RUN(a_slot_that_started_empty_is_backed_up_once_that_is_accepted)
{
    form_cluster_of(3);
    compose("app", "services: {db: {image: db, environment: {SERVICE: shop.db},"
                   " volumes: [/anonymous], x-wherry: {failover: 5s}}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    succeeds(N1, "backup target set /server/backups --key-out /server/key");
    pass_time(5000);
    const int home = next_running("shop.db", NULL)->machine, asked = (home + 1) % 3;
    machine_cut_power(home);
    within(60, serving("shop.db") == 1);
    machine_start(home);
    within(30, lines(wherry(asked, "node ls --format {status}")->output, "^up$") == 3);

    expect(lines(exits(1, asked, "backup now"), "started without its data, which is on n%d",
                 home + 1));
    succeeds(asked, "volume recover --dismiss app.db");
    succeeds(asked, "backup now");
}
