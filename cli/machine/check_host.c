/* SPDX-License-Identifier: Apache-2.0 */
/* check-host: has this machine what a member needs? */
#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/machine/daemon_paths.h"
#include "cli/text/table.h"

struct check_options {
    const char *data_dir;
};

static int run_check_host(struct cli *cli, const void *options, int words_n, char **words,
                          struct err *err)
{
    const struct check_options *o = options;
    cleanup_buf struct buf out = BUF_INIT;
    cleanup_daemon_paths struct daemon_paths paths = {0};
    struct host_checks checks;
    struct table table;
    size_t failed = 0, warnings = 0;
    (void)words_n;
    (void)words;
    if (daemon_paths_find(o->data_dir, &paths, err) < 0)
        return err->code;
    cli->program->check_host(paths.data_dir, &checks);
    table_init(&table, (const char *[]){"RESULT", "WHAT", "", NULL});
    for (size_t i = 0; i < checks.checks_n; i++) {
        const struct host_check *c = &checks.checks[i];
        failed += str_equal(c->result, "failed");
        warnings += str_equal(c->result, "warning");
        table_add(&table, c->result);
        table_add(&table, c->what);
        table_add(&table, c->text);
    }
    if (cli->json)
        cli_print_json(cli, &host_check_type, checks.checks, checks.checks_n);
    else
        table_print(&table, &out);
    if (out.len > 0)
        fputs(out.data, stdout);
    table_release(&table);
    record_release(&host_checks_type, &checks);
    if (failed > 0)
        return err_set(err, ERR_FAILED, "this machine cannot be a node: %zu required %s", failed,
                       failed == 1 ? "check failed" : "checks failed");
    if (!cli->json)
        printf("This machine can be a node%s.\n",
               warnings > 0 ? ", but see the warnings above" : "");
    return 0;
}

const struct command command_check_host = {
    .name = "check",
    .usage = "[--data DIR] [--json]",
    .summary = "check whether this machine meets the requirements for a node",
    .details = "Check the kernel, cgroups, network, OCI runtimes, disk, clock, host name,\n"
               "address, ports and firewall. Run a test container, and try the optional\n"
               "programs that are installed. Each problem comes with a fix, and nothing is\n"
               "left behind. The exit status is 1 if a requirement is not met.",
    .examples = "  sudo wherry machine check\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(
                struct check_options, ARG_TEXT, data_dir, 0, "data", "DIR",
                "data directory (default: the one in /etc/default/wherry, or /var/lib/wherry)"),
            ARG_END,
        },
    .options_size = sizeof(struct check_options),
    .json = true,
    .local = true,
    .linux_only = true,
    .run = run_check_host,
};
