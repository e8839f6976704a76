/* SPDX-License-Identifier: Apache-2.0 */
/* The client without the daemon. It has all commands but those that only a daemon starts. */
#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "node/node.h"

#include <sys/resource.h>

enum {
    FILES_WANTED =
        10240, /* macOS allows 256 at first, and port-forward needs one for each connection */
};

/* Hidden, and without a use here. */
const struct command command_pasted = {.name = "pasted", .usage = ""};
const struct command command_template_job = {.name = "template-job", .usage = ""};
const struct command command_git_job = {.name = "git-job", .usage = ""};

static int run_daemon(const struct daemon_options *options, struct err *err)
{
    (void)options;
    return err_set(err, ERR_UNSUPPORTED,
                   "a node requires Linux: set one up with 'wherry machine add HOST'");
}

int main(int argc, char **argv)
{
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur < FILES_WANTED) {
        files.rlim_cur = files.rlim_max < FILES_WANTED ? files.rlim_max : FILES_WANTED;
        setrlimit(RLIMIT_NOFILE, &files);
    }
    return cli_main(&(struct program){.version = WHERRY_VERSION,
                                      .commands = all_commands,
                                      .help = command_overview,
                                      .old_spellings = old_spellings,
                                      .run_daemon = run_daemon},
                    argc, argv);
}
