/* SPDX-License-Identifier: Apache-2.0 */
/*
 * commands - all commands, under the headings and in the order of the help.
 */
#ifndef WHERRY_CLI_COMMON_COMMANDS_H
#define WHERRY_CLI_COMMON_COMMANDS_H

struct command;

/* clang-format off */
#define COMMAND_GROUPS(HEADING, X) \
    HEADING("Deploy") \
    X(deploy) X(plan) X(build) X(push) X(rm) \
    X(git) X(import) X(convert) \
    HEADING("Inspect and troubleshoot") \
    X(status) X(ls) X(ps) X(why) X(usage) X(logs) \
    X(events) X(inspect) X(history) X(ui) X(notify) \
    HEADING("Manage services") \
    X(scale) X(stop) X(start) X(restart) X(kill) \
    X(move) X(rollout) X(rollback) X(promote) X(job) \
    HEADING("Work with containers") \
    X(run) X(exec) X(attach) X(port_forward) X(container) \
    X(docker) \
    HEADING("Manage resources") \
    X(image) X(registry) X(volume) X(config) X(secret) \
    X(network) X(ingress) X(egress) X(dns) X(path) \
    HEADING("Set up nodes") \
    X(machine) X(node) X(init) X(join) X(connect) \
    X(leave) X(upgrade) X(bundle) X(os) X(check_host) X(uninstall) \
    HEADING("Access and security") \
    X(login) X(logout) X(context) X(token) X(quota) \
    X(ca) X(key) X(lock) X(unlock) \
    HEADING("Maintain the cluster") \
    X(cluster) X(backup) X(restore) X(recover) X(support) \
    HEADING("Other commands") \
    X(version) X(completion) X(manual) X(help) X(pasted) X(git_job) \
    X(release_copies) X(debug)
/* clang-format on */

#define COMMAND_IGNORE(x)
#define COMMANDS(X) COMMAND_GROUPS(COMMAND_IGNORE, X)

#define X(name) extern const struct command command_##name;
COMMANDS(X)
#undef X

#endif
