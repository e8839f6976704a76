/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base.h"
#include "base/digest.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/common/cli_print_error.h"
#include "cli/common/commands.h"
#include "cli/container/session.h"
#include "cli/text/terminal.h"

#include <unistd.h>

enum {
    START_MS = 90000,
    STATUS_NOT_FOUND = 127, /* as shells have it */
    STATUS_NOT_STARTED = 126,
};

struct exec_options {
    bool interactive;
    bool tty;
    bool privileged;
    const char *user;
    const char *dir;
    struct arg_texts env;
    const char *node;
};

static void draw_name(char name[SESSION_NAME_LEN + 1])
{
    unsigned char bytes[SESSION_NAME_LEN / 2];
    random_bytes(bytes, sizeof(bytes));
    hex_encode(bytes, sizeof(bytes), name);
}

static bool names(const struct arg_texts *env, const char *key)
{
    size_t len = strlen(key);
    for (size_t i = 0; i < env->n; i++)
        if (strncmp(env->items[i], key, len) == 0 && env->items[i][len] == '=')
            return true;
    return false;
}

/* The command, which is not run: as a shell says it. */
static int not_started(struct cli *cli, const struct err *err)
{
    bool missing = reason_is_missing_command(reason_of_failed_start(err));
    cli_print_error(cli, err);
    cli->exit_status = missing ? STATUS_NOT_FOUND : STATUS_NOT_STARTED;
    return 0;
}

static int start(struct cli *cli, const struct exec_options *o, int words_n, char **words,
                 struct session_started *ret, struct err *err)
{
    char name[SESSION_NAME_LEN + 1];
    struct session_target target;
    cleanup_free char **env = mem_alloc(o->env.n + 1, sizeof(*env));
    cleanup_free char *term = NULL;
    struct exec_request request = {.name = name,
                                   .argv = words + 1,
                                   .argv_n = (size_t)words_n - 1,
                                   .environment = env,
                                   .user = (char *)(uintptr_t)str_or_empty(o->user),
                                   .working_dir = (char *)(uintptr_t)str_or_empty(o->dir),
                                   .node = (char *)(uintptr_t)o->node,
                                   .tty = o->tty,
                                   .stdin_open = o->interactive,
                                   .privileged = o->privileged};
    for (size_t i = 0; i < o->env.n; i++)
        env[request.environment_n++] = (char *)(uintptr_t)o->env.items[i];
    if (o->tty && getenv("TERM") && !names(&o->env, "TERM")) {
        term = str_printf("TERM=%s", getenv("TERM"));
        env[request.environment_n++] = term;
    }
    draw_name(name);
    if (o->tty)
        terminal_size(&request.rows, &request.columns);
    int rv = session_target_find(cli, words[0], o->node, &target, err);
    request.task_id = target.task_id;
    request.container = target.container;
    if (rv == 0)
        rv = cli_call_within(cli, "exec.start", &request, ret, START_MS, err);
    session_target_release(&target);
    return rv;
}

static int run_exec(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct exec_options *o = options;
    struct session_started started;
    if (o->tty && o->interactive && !isatty(STDIN_FILENO))
        return err_set(err, ERR_INVALID,
                       "standard input is not a terminal: omit -t, or run this in a terminal");
    int rv = start(cli, o, words_n, words, &started, err);
    if (rv == ERR_FAILED)
        return not_started(cli, err);
    if (rv < 0)
        return rv;
    struct session_options session = {
        .raw = o->tty && o->interactive, .input = o->interactive, .close_input = !o->tty};
    enum session_end end;
    int code;
    rv = session_run(cli, &started, &session, &end, &code, err);
    record_release(&session_started_type, &started);
    if (rv < 0)
        return rv;
    if (end == SESSION_OVER && code < 0)
        return err_set(err, ERR_UNKNOWN, "the command exited with an unknown status");
    cli->exit_status = end == SESSION_SIGNAL ? 128 + code : code;
    return 0;
}

const struct command command_exec = {
    .name = "exec",
    .usage = "[-it] [-u USER] [-w DIR] [-e KEY=VALUE] [--node NAME] CONTAINER COMMAND...",
    .summary = "run a command in a task's container",
    .details = "Run a command in a task's container on any node, and exit with its status. For a\n"
               "service, the first running task is used. The command is stopped when wherry\n"
               "exits. Everything after the task name, including options, is passed to the\n"
               "command.\n\n"
               "You can also give the name or ID of a standalone container on this node, or on\n"
               "the one given by --node.",
    .examples = "  wherry exec shop.web cat /etc/hosts\n"
                "  wherry exec -it web.2 sh\n"
                "  wherry exec -i -u postgres shop.db psql <dump.sql\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct exec_options, ARG_FLAG, interactive, 'i', "interactive", NULL,
                       "pass standard input to the command"),
            ARG_OPTION(struct exec_options, ARG_FLAG, tty, 't', "tty", NULL,
                       "allocate a pseudo-terminal"),
            ARG_OPTION(struct exec_options, ARG_TEXT, user, 'u', "user", "USER",
                       "run as USER or USER:GROUP (names or IDs)"),
            ARG_OPTION(struct exec_options, ARG_TEXT, dir, 'w', "workdir", "DIR",
                       "working directory in the container"),
            ARG_OPTION(struct exec_options, ARG_TEXTS, env, 'e', "env", "KEY=VALUE",
                       "set an environment variable"),
            ARG_OPTION(struct exec_options, ARG_FLAG, privileged, 0, "privileged", NULL,
                       "grant all capabilities (requires the admin role)"),
            ARG_OPTION(struct exec_options, ARG_TEXT, node, 0, "node", "NAME",
                       "node that has the container"),
            ARG_END,
        },
    .options_size = sizeof(struct exec_options),
    .words_min = 2,
    .words_max = -1,
    .own_words = 1,
    .run = run_exec,
};
