/* SPDX-License-Identifier: Apache-2.0 */
#include "base/err.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/container/session.h"

#include <unistd.h>

struct attach_options {
    bool no_stdin;
    bool close_stdin;
    bool kept;
    const char *node;
};

static int run_attach(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct attach_options *o = options;
    (void)words_n;
    struct attach_request request = {.place = o->kept ? ATTACH_FROM_KEPT : ATTACH_FROM_NOW,
                                     .node = (char *)(uintptr_t)o->node};
    struct session_started started;
    struct session_target target;
    int rv = session_target_find(cli, words[0], o->node, &target, err);
    request.task_id = target.task_id;
    request.container = target.container;
    if (rv == 0)
        rv = cli_call(cli, "attach.start", &request, &started, err);
    if (rv < 0) {
        session_target_release(&target);
        return rv;
    }
    bool input = started.has_input && !o->no_stdin;
    bool terminal = input && isatty(STDIN_FILENO);
    struct session_options session = {.raw = terminal && started.tty,
                                      .input = input,
                                      .close_input = o->close_stdin,
                                      .detach_keys = terminal,
                                      .attach = &request};
    enum session_end end;
    int code;
    rv = session_run(cli, &started, &session, &end, &code, err);
    record_release(&session_started_type, &started);
    session_target_release(&target);
    if (rv < 0)
        return rv;
    if (end == SESSION_SIGNAL)
        cli->exit_status = 128 + code;
    else if (end == SESSION_OVER && code >= 0)
        cli->exit_status = code;
    return 0;
}

const struct command command_attach = {
    .name = "attach",
    .usage = "[--no-stdin] [--node NAME] TASK | SERVICE | CONTAINER",
    .summary = "attach to a task's input and output",
    .details = "Show the live output of a task on any node. If its service sets stdin_open, your\n"
               "input is sent to the task; with tty, it runs in a terminal. Press ctrl-p ctrl-q\n"
               "to detach. The task keeps running if you detach or stop this command. Several\n"
               "clients can be attached at once. When the container exits, this command exits\n"
               "with the same status.",
    .examples = "  wherry service attach shop.console\n"
                "  echo reload | wherry service attach shop.game.1\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct attach_options, ARG_FLAG, no_stdin, 0, "no-stdin", NULL,
                       "do not attach standard input"),
            ARG_OPTION(struct attach_options, ARG_FLAG, close_stdin, 0, "close-stdin", NULL,
                       "close the task's standard input when yours ends"),
            ARG_OPTION(struct attach_options, ARG_FLAG, kept, 0, "recent", NULL,
                       "show recent output first (up to 64 KiB)"),
            ARG_OPTION(struct attach_options, ARG_TEXT, node, 0, "node", "NAME",
                       "node that has the container"),
            ARG_END,
        },
    .options_size = sizeof(struct attach_options),
    .words_min = 1,
    .words_max = 1,
    .run = run_attach,
};
