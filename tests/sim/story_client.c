/* SPDX-License-Identifier: Apache-2.0 */
/* The clients "docker" and "wrong-calls" of the simulation (system/world.h), for real daemons. */
#include "system/world.h"

#include <unistd.h>

void fiber_sleep(int64_t ms)
{
    usleep((useconds_t)ms * 1000);
}

int main(int argc, char **argv)
{
    check(argc > 1);
    world_create(0);
    me = world->processes;
    return (str_equal(argv[1], "docker") ? docker_main : wrong_calls_main)(argc - 1, argv + 1);
}
