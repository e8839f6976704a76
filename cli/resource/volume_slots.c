/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/resource/volume_slots.h"

#include "base/base.h"
#include "cli/common/commands.h"

struct recover_options {
    bool dismiss;
};

bool volume_slots_is_service(struct cli *cli, const char *name)
{
    cleanup_of(service_info) struct service_info info = {0};
    const char *dot = strchr(name, '.');
    struct err ignored;
    if (!dot)
        return false;
    const int len = (int)(dot + 1 - name) + (int)strcspn(dot + 1, ".");
    cleanup_free char *service = str_printf("%.*s", len, name);
    return cli_call(cli, "service.inspect", &(struct name_request){service}, &info, &ignored) == 0;
}

int volume_slots_act(struct cli *cli, const char *action, const char *name, struct err *err)
{
    const struct slot_act_request request = {.name = (char *)(uintptr_t)name,
                                             .action = (char *)(uintptr_t)action};
    return cli_call(cli, "slot.act", &request, &(struct empty){0}, err);
}

int volume_slots_restore(struct cli *cli, const char *name, struct err *err)
{
    if (volume_slots_act(cli, "recover", name, err) < 0)
        return err->code;
    printf("%s is restarting with its old data; run 'wherry ps' to check progress.\n", name);
    return 0;
}

static int run_recover(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    const struct recover_options *o = options;
    (void)words_n;
    if (!o->dismiss)
        return volume_slots_restore(cli, words[0], err);
    if (volume_slots_act(cli, "dismiss", words[0], err) < 0)
        return err->code;
    printf("%s keeps its current data.\n", words[0]);
    return 0;
}

const struct command command_volume_recover = {
    .name = "recover",
    .usage = "[--dismiss] STACK.SERVICE[.SLOT]",
    .summary = "give a task its old anonymous volumes back",
    .details = "Replace a task that started without its anonymous volumes, because their node was\n"
               "lost or they were renewed, with one that has the old data. That node must be up.\n"
               "The newer data is kept until it is pruned: recover the task again to go back to\n"
               "it. For a service, this applies to all tasks that lost their data.\n\n"
               "The current spelling of --dismiss is 'wherry volume abandon'.",
    .examples = "  wherry volume old restore shop.db\n"
                "  wherry volume abandon shop.cache\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct recover_options, ARG_FLAG, dismiss, 0, "dismiss", NULL,
                       "keep the current data, and stop reporting the loss"),
            ARG_END,
        },
    .options_size = sizeof(struct recover_options),
    .words_min = 1,
    .words_max = 1,
    .run = run_recover,
};

static int run_renew(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    (void)options;
    (void)words_n;
    if (volume_slots_act(cli, "renew", words[0], err) < 0)
        return err->code;
    printf("%s is restarting with new volumes; run 'wherry ps' to check progress.\n", words[0]);
    return 0;
}

const struct command command_volume_renew = {
    .name = "renew",
    .usage = "STACK.SERVICE[.SLOT]",
    .summary = "restart tasks with new anonymous volumes",
    .details = "Replace the tasks with ones whose anonymous volumes, including the VOLUMEs of the\n"
               "image, are filled from the image again. The old data is kept until it is pruned,\n"
               "and 'wherry volume old restore STACK.SERVICE.SLOT' brings it back. Per-replica\n"
               "volumes are renewed too. Other named volumes are not affected.\n\n"
               "For tasks that wait for lost data, use 'wherry volume abandon'.",
    .examples = "  wherry volume renew shop.cache\n",
    .words_min = 1,
    .words_max = 1,
    .run = run_renew,
};
