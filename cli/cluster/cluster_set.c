/* SPDX-License-Identifier: Apache-2.0 */
/* cluster inspect and set: what holds for the cluster as a whole. */
#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/log_history.h"
#include "cli/common/swap_options.h"
#include "cli/text/units.h"
#include "store/spec/docker_access.h"

static int run_inspect(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    struct cluster_info info;
    (void)options;
    (void)words_n;
    (void)words;
    if (cli_call(cli, "cluster.inspect", &(struct empty){0}, &info, err) < 0)
        return err->code;
    cli_print_json_one(cli, &cluster_info_type, &info);
    record_release(&cluster_info_type, &info);
    return 0;
}

const struct command command_cluster_inspect = {
    .name = "inspect",
    .usage = "[--stale]",
    .summary = "show the cluster settings as JSON",
    .examples = "  wherry cluster inspect\n",
    .json = true,
    .stale = true,
    .run = run_inspect,
};

static bool is_setting(const char *word, size_t len, const char *name)
{
    return len == strlen(name) && strncmp(word, name, len) == 0;
}

static int parse_switch(const char *name, const char *value, bool *ret_set, bool *ret_on,
                        struct err *err)
{
    if (!str_equal(value, "on") && !str_equal(value, "off"))
        return err_set(err, ERR_INVALID, "invalid %s value '%.40s': expected on or off", name,
                       value);
    *ret_set = true;
    *ret_on = str_equal(value, "on");
    return 0;
}

/* Read "spread=zone" or "rebalance=off" into @request. */
static int parse(const char *word, struct cluster_set_request *request, struct err *err)
{
    const char *equals = strchr(word, '=');
    size_t len = equals ? (size_t)(equals - word) : 0;
    if (!equals)
        return err_set(err, ERR_INVALID,
                       "invalid setting '%.60s': expected SETTING=VALUE, such as spread=zone",
                       word);
    if (is_setting(word, len, "spread")) {
        request->set_spread = true;
        request->spread = (char *)(uintptr_t)(equals + 1);
        return 0;
    }
    if (is_setting(word, len, "docker"))
        return docker_access_parse(equals + 1, &request->docker, err);
    if (is_setting(word, len, "copies")) {
        request->copies = str_equal(equals + 1, "1") ? 1 : str_equal(equals + 1, "2") ? 2 : 0;
        return request->copies
                   ? 0
                   : err_set(err, ERR_INVALID, "invalid copies value '%.40s': expected 1 or 2",
                             equals + 1);
    }
    if (is_setting(word, len, "sleep_reservation"))
        return swap_options_parse_reservation(equals + 1, &request->sleep_reservation, err);
    if (is_setting(word, len, "log_history"))
        return log_history_parse(equals + 1, &request->log_history_bytes, err);
    if (is_setting(word, len, "encryption") || is_setting(word, len, "encrypt"))
        return err_set(err, ERR_INVALID,
                       "to set the encryption, run 'wherry network encrypt %.10s'", equals + 1);
    if (is_setting(word, len, "rebalance"))
        return parse_switch("rebalance", equals + 1, &request->set_rebalance, &request->rebalance,
                            err);
    if (is_setting(word, len, "require_post"))
        return parse_switch("require_post", equals + 1, &request->set_require_post,
                            &request->require_post, err);
    if (is_setting(word, len, "safe_deploys"))
        return parse_switch("safe_deploys", equals + 1, &request->set_safe_deploys,
                            &request->safe_deploys, err);
    if (is_setting(word, len, "usage_history"))
        return parse_switch("usage_history", equals + 1, &request->set_usage_history,
                            &request->usage_history, err);
    return err_set(err, ERR_INVALID,
                   "unknown setting '%.*s': expected spread, rebalance, copies, docker, "
                   "log_history, require_post, safe_deploys, sleep_reservation or usage_history",
                   (int)len, word);
}

struct set_options {
    struct arg_texts isolate;
};

/* An older member skips the fields that it does not know, and reports success. */
static int check_taken(struct cli *cli, const struct cluster_set_request *request, struct err *err)
{
    cleanup_of(cluster_info) struct cluster_info info = {0};
    if (request->isolate_n == 0 && !request->require_post)
        return 0;
    if (cli_call(cli, "cluster.inspect", &(struct empty){0}, &info, err) < 0)
        return err->code;
    const char *skipped = request->isolate_n > 0 && info.isolate_n == 0 ? "--isolate"
                          : request->require_post && !info.require_post ? "require_post"
                                                                        : NULL;
    return skipped ? err_set(err, ERR_UNSUPPORTED,
                             "this cluster is too old for %s: upgrade all nodes", skipped)
                   : 0;
}

static int check_new_settings(struct cli *cli, struct err *err)
{
    cleanup_of(cluster_info) struct cluster_info info = {0};
    if (cli_call(cli, "cluster.inspect", &(struct empty){0}, &info, err) < 0)
        return err->code;
    return *str_or_empty(info.docker)
               ? 0
               : err_set(err, ERR_UNSUPPORTED,
                         "this cluster is too old for this setting: upgrade all nodes");
}

static int run_set(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct arg_texts *rules = &((const struct set_options *)options)->isolate;
    bool none = rules->n == 1 && str_equal(rules->items[0], "none");
    struct cluster_set_request request = {.set_isolate = rules->n > 0,
                                          .isolate = (char **)(uintptr_t)rules->items,
                                          .isolate_n = none ? 0 : rules->n};
    struct empty reply;
    char size[UNITS_TEXT];
    if (words_n == 0 && !request.set_isolate)
        return err_set(err, ERR_INVALID,
                       "specify SETTING=VALUE, such as spread=zone, or --isolate");
    for (int i = 0; i < words_n; i++)
        if (parse(words[i], &request, err) < 0)
            return err->code;
    if (((request.docker != DOCKER_ROLE_DEFAULT || request.copies || request.sleep_reservation) &&
         check_new_settings(cli, err) < 0) ||
        cli_call(cli, "cluster.set", &request, &reply, err) < 0 ||
        check_taken(cli, &request, err) < 0)
        return err->code;
    if (request.set_spread && *request.spread)
        printf("Voters are spread over the values of label %s.\n", request.spread);
    else if (request.set_spread)
        printf("Voters are not spread over any label.\n");
    if (request.set_rebalance)
        printf(request.rebalance ? "Tasks are rebalanced to nodes with more free capacity.\n"
                                 : "Tasks are not rebalanced.\n");
    if (request.set_safe_deploys)
        printf("From their next deploy, services %s.\n",
               request.safe_deploys
                   ? "start first where that is safe, and a failed deploy is rolled back"
                   : "stop first and pause when they fail, unless their file says otherwise");
    if (request.set_usage_history)
        printf(request.usage_history
                   ? "Nodes record their usage.\n"
                   : "Nodes no longer record their usage. What they have stays.\n");
    if (request.set_require_post)
        printf("The HTTP API %s changes by GET.\n", request.require_post ? "refuses" : "accepts");
    if (request.copies)
        printf("New named volumes get %s. Existing volumes are not changed.\n",
               request.copies == 1 ? "one copy" : "two copies");
    if (request.sleep_reservation)
        printf("Services with sleep count at %" PRId64
               "%% of their reservations, unless they can only be frozen.\n",
               request.sleep_reservation);
    if (request.log_history_bytes > 0)
        printf("Each node keeps up to %s of the logs of earlier tasks.\n",
               units_memory(request.log_history_bytes, size));
    else if (request.log_history_bytes < 0)
        printf("The logs of earlier tasks are deleted, except those of stopped services.\n");
    if (request.docker != DOCKER_ROLE_DEFAULT)
        printf("Services that mount docker.sock get %s access by default. Those that exist keep "
               "their access until their next deploy.\n",
               docker_role_names[request.docker]);
    for (size_t i = 0; i < request.isolate_n; i++)
        printf("Services of %s will run in virtual machines after their next deploy.\n",
               request.isolate[i]);
    if (request.set_isolate)
        printf("%s run in a virtual machine only with 'runtime: vm'.\n",
               none ? "Services" : "Others");
    return 0;
}

const struct command command_cluster_set = {
    .name = "set",
    .usage = "[--isolate RULE]... [SETTING=VALUE...]",
    .summary = "change cluster settings",
    .details = "Change cluster settings:\n\n"
               "  spread=LABEL      spread voters over the values of this node label, so that\n"
               "                    losing a zone or rack costs as few voters as possible;\n"
               "                    'spread=' turns this off\n"
               "  rebalance=on|off  move tasks to nodes that join or come back (default on)\n"
               "  copies=1|2        how many copies a stack's new named volumes get (default 1)\n"
               "  docker=ROLE       what a mounted docker.sock allows unless its service says\n"
               "                    otherwise: admin (the default) or viewer\n"
               "  log_history=SIZE  how much each node keeps of the logs of earlier tasks, or\n"
               "                    off (default 512m)\n"
               "  require_post=on|off\n"
               "                    make the HTTP API refuse GET for methods that change\n"
               "                    something (on in new clusters)\n"
               "  safe_deploys=on|off\n"
               "                    unless a file says otherwise, start new tasks first where\n"
               "                    that is safe, and roll a failed deploy back (default off)\n"
               "  sleep_reservation=PERCENT\n"
               "                    how much of their CPU and memory reservations services with\n"
               "                    sleep count at when they are placed (default 20%)\n"
               "  usage_history=on|off\n"
               "                    keep 30 days of what nodes, services and sites have used,\n"
               "                    on each node's disk (default on)\n\n"
               "To configure automatic backups, see 'wherry cluster backup schedule'.",
    .examples = "  wherry cluster set spread=zone\n"
                "  wherry cluster set rebalance=off\n"
                "  wherry cluster set --isolate token:deployer --isolate stack:shop\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct set_options, ARG_TEXTS, isolate, 0, "isolate", "RULE",
                       "deploy token:ROLE or stack:NAME into virtual machines, or none; replaces "
                       "the existing rules (repeatable)"),
            {0},
        },
    .options_size = sizeof(struct set_options),
    .words_max = -1,
    .run = run_set,
};
