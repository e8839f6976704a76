/* SPDX-License-Identifier: Apache-2.0 */
/*
 * settings - defaults for the options of commands, from files:
 *
 *     # for all commands
 *     context = home
 *
 *     [deploy]
 *     timeout = 15m
 *
 *     [volume ls]
 *     node = n2
 *
 * /etc/wherry/config is read first, then $XDG_CONFIG_HOME/wherry/config (~/.config/wherry/config),
 * whose values count before those of the first; WHERRY_CONFIG names another file instead of both.
 * Keys are long options without the dashes, flags are true or false. All of a file is checked each
 * time, whichever command runs.
 */
#ifndef WHERRY_CLI_SETTINGS_H
#define WHERRY_CLI_SETTINGS_H

#include <stddef.h>

struct cli;
struct command;
struct err;

/* The texts that what was read borrows. */
struct settings {
    char **texts;
    size_t n;
};

/* Read the files that there are: what they say for @command into @options, its options' struct, and
 * what options of all commands say into the zeroed *@ret_cli. ERR_INVALID with file, line and
 * column. settings_release() in any case, when nothing of it is used any more. */
int settings_read(const struct cli *cli, const struct command *command, void *options,
                  struct cli *ret_cli, struct settings *ret, struct err *err);

/* Before the command line is read into @cli, and after it: have what was read (@from) stand where
 * neither it nor the environment says something else. Whom to call is one question with several
 * options, and in what form to print is another: who answers it answers all of it. */
void settings_begin(struct cli *cli, const struct cli *from);
void settings_end(struct cli *cli, const struct cli *from);

/* Free the texts. */
void settings_release(struct settings *settings);

#endif
