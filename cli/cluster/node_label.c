/* SPDX-License-Identifier: Apache-2.0 */
/* node label: list, set and remove the labels of a node. */
#include "base/base.h"
#include "cli/cluster/node_set.h"
#include "cli/common/cli.h"
#include "cli/text/table.h"

struct label_options {
    struct arg_texts remove;
};

static const char *source_of(const struct node_info *node, const char *key)
{
    if (pair_get(node->assigned_labels, node->assigned_labels_n, key))
        return "node label";
    return str_starts(key, "wherry.") ? "detected" : "--label";
}

static int list_labels(struct cli *cli, char *name, struct err *err)
{
    cleanup_of(node_info) struct node_info node = {0};
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    if (cli_call(cli, "node.inspect", &(struct name_request){.name = name}, &node, err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json(cli, &pair_type, node.labels, node.labels_n);
        return 0;
    }
    table_init(&table, (const char *[]){"KEY", "VALUE", "SET BY", NULL});
    for (size_t i = 0; i < node.labels_n; i++) {
        const char *key = str_or_empty(node.labels[i].key);
        table_add(&table, key);
        table_add(&table, str_or_empty(node.labels[i].value));
        table_add(&table, source_of(&node, key));
    }
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
    return 0;
}

static int read_request(const struct label_options *o, int words_n, char **words,
                        struct node_label_request *request, struct err *err)
{
    if (strchr(words[0], '='))
        return err_set(
            err, ERR_INVALID,
            "the node's name is missing before the label: use 'wherry node label NODE %.80s'",
            words[0]);
    request->name = str_copy(words[0]);
    for (int i = 1; i < words_n; i++) {
        const char *equals = strchr(words[i], '=');
        if (!equals || equals == words[i])
            return err_set(err, ERR_INVALID,
                           "invalid label '%.80s': expected KEY=VALUE, or --rm KEY to remove one",
                           words[i]);
        LIST_ADD(request->add) =
            (struct pair){.key = str_printf("%.*s", (int)(equals - words[i]), words[i]),
                          .value = str_copy(equals + 1)};
    }
    for (size_t i = 0; i < o->remove.n; i++)
        LIST_ADD(request->remove) = str_copy(o->remove.items[i]);
    return 0;
}

static int run_label(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    cleanup_of(node_label_request) struct node_label_request request = {0};
    cleanup_of(node_label_reply) struct node_label_reply reply = {0};
    if (read_request(options, words_n, words, &request, err) < 0)
        return err->code;
    if (request.add_n + request.remove_n == 0)
        return list_labels(cli, words[0], err);
    if (cli_call(cli, "node.label", &request, &reply, err) < 0)
        return err->code;
    for (size_t i = 0; i < reply.warnings_n; i++)
        cli_warn("%s", reply.warnings[i]);
    if (cli->json)
        return list_labels(cli, words[0], err);
    for (size_t i = 0; i < request.add_n; i++)
        printf("Set %s=%s on %s.\n", request.add[i].key, request.add[i].value, words[0]);
    for (size_t i = 0; i < request.remove_n; i++)
        printf("Removed %s from %s.\n", request.remove[i], words[0]);
    return 0;
}

const struct command node_label_command = {
    .name = "label",
    .usage = "[--rm KEY]... [--json] NODE [KEY=VALUE]...",
    .summary = "list, set or remove the labels of a node",
    .details = "Set or remove labels without restarting the daemon. With only a node's name, list\n"
               "its labels. The label 'site' says where a node is.\n\n"
               "Tasks whose constraints the node no longer meets move to other nodes, unless\n"
               "their data is on it. Labels from the daemon's --label option cannot be changed\n"
               "here.",
    .examples = "  wherry node label n3 site=home disk=ssd\n"
                "  wherry node label --rm disk n3\n"
                "  wherry node label n3\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct label_options, ARG_TEXTS, remove, 0, "rm", "KEY",
                       "remove this label (repeatable)"),
            ARG_END,
        },
    .options_size = sizeof(struct label_options),
    .words_min = 1,
    .words_max = -1,
    .json = true,
    .run = run_label,
};
