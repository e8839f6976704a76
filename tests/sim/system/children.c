/* SPDX-License-Identifier: Apache-2.0 */
/* The processes that daemons start (spawn.c). They run like commands, and end with their daemon. */
#include "coordinator.h"

static struct user_command *running[CHILDREN];

static void step_child(struct child *child, struct user_command **command)
{
    const struct sim_process *daemon = &world->processes[child->machine];
    const bool orphaned = !daemon->pid || daemon->life != child->life;
    if (child->state == CHILD_WANTED && !orphaned && user_command_has_room()) {
        *command = user_command_start(child->machine, child->directory, child->command);
        child->process = (*command)->process;
        child->state = CHILD_RUNNING;
    }
    if (*command && (*command)->process && (orphaned || child->state == CHILD_CANCELED))
        (*command)->dies_ms = world->now_ms;
    if (*command && !(*command)->process) {
        child->status = (*command)->status;
        child->state = CHILD_ENDED;
        user_command_free(steal(command));
    }
    if (orphaned && !*command)
        child->state = CHILD_NONE;
}

void children_step(void)
{
    if (!world->children_changed)
        return;
    world->children_changed = false;
    for (int i = 0; i < CHILDREN; i++)
        if (world->children[i].state != CHILD_NONE)
            step_child(&world->children[i], &running[i]);
}
