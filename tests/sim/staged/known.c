/* SPDX-License-Identifier: Apache-2.0 */
/* The violations of system/known.h. When one of these runs fails, its fault is fixed. */
#include "stage.h"

#define DEPLOY "deploy --yes -f app/compose.yaml"

STAGED_RUN(known_the_first_anonymous_volume_of_a_lost_node_is_not_reported)
{
    form_cluster_of(3);
    data_permit_failovers();
    succeeds(N1, "node pause n1");
    succeeds(N1, "node pause n3");
    compose("app",
            "services: {db: {image: db, volumes: [/anonymous], environment: {SERVICE: shop.db}}}");
    succeeds(N1, DEPLOY " --detach");
    world->registry_away = true;
    pass_time(1000);
    expect(!running("shop.db"));
    wires_cut_off(N2, true);
    world->registry_away = false;
    within(10, serving("shop.db") == 1);
    succeeds(N1, "node activate n1");
    within(30, serving("shop.db") == 2);
    wires_cut_off(N2, false);
    pass_time(20000);
    expect(data_is_on_a_disk("shop.db 1 0\n"));
    expect(!lines(wherry(N1, "status --json")->output, "started_without_data"));
}
