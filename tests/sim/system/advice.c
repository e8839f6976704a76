/* SPDX-License-Identifier: Apache-2.0 */
/* A user who does what "wherry status" suggests, if that is one of the commands in commands.c. */
#include "coordinator.h"

/* Fill in @step so that its command is @advice. Returns false if there is no such command. */
static bool find_step(const char *advice, struct step *step)
{
    cleanup_buf struct buf text = BUF_INIT;
    for (step->action = commands; step->action->text; step->action++) {
        if (strncmp(step->action->text, advice, strcspn(advice, " ")) != 0 ||
            step->action->effects & WITH_FILE)
            continue;
        for (int i = 0; i < STACKS * SERVICES * NODES; i++) {
            step->about = (struct placeholders){i % STACKS, i / STACKS % SERVICES,
                                                i / STACKS / SERVICES, 0, false};
            buf_reset(&text);
            placeholders_fill(step->action->text, &step->about, &text);
            if (str_starts(text.data, advice) &&
                (text.len == strlen(advice) ||
                 str_starts(text.data + strlen(advice), " --timeout")))
                return true;
        }
    }
    return false;
}

static void take_advice(const struct step *asked)
{
    static const char mark[] = "'wherry ";
    if (!world->machines[asked->machine].powered)
        return;
    struct user_command *status = play_command(asked->machine, "status");
    bool found = false;
    struct step step = {.machine = asked->machine, .waits = true, .is_blind = true};
    for (char *at = status->output; !found && (at = strstr(at, mark));) {
        at += strlen(mark);
        cleanup_free char *advice = str_printf("%.*s", (int)strcspn(at, "'"), at);
        found = find_step(advice, &step) && step.action->group != INSPECTING;
    }
    user_command_free(status);
    if (found)
        play_step(&step);
}

const struct action taking_advice = {.group = INSPECTING, .text = "", .begin = take_advice};
