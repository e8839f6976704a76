/* SPDX-License-Identifier: Apache-2.0 */
/* A node whose disk has gone back to a snapshot catches up with the Raft log. */
#include "stage.h"

STAGED_RUN(old_disk_catches_up_without_another_change)
{
    form_cluster_of(3);
    const int leader = leading_machine(N1), follower = (leader + 1) % 3;
    machine_cut_power(follower);
    machine_save_disk(follower);
    machine_start(follower);
    pass_time(10000);
    for (int i = 0; i < 5; i++)
        succeeds(leader, "network create net%d", i);
    pass_time(3000);
    expect(!lines(succeeds(leader, "events"), "older disk"));
    machine_cut_power(follower);
    machine_roll_back_disk(follower);
    machine_start(follower);
    pass_time(3000);
    expect(lines(succeeds(follower, "network ls"), "^net[0-4] ") == 5);
    expect(lines(succeeds(leader, "events"), "n%d.*older disk", follower + 1) == 1);
}
