/* SPDX-License-Identifier: Apache-2.0 */
/* config and secret: files that services have from the cluster. */
#include "base/base.h"
#include "base/text/text_file.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/labels.h"
#include "cli/compose/sops/sops.h"
#include "cli/resource/secret_sops_key.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

struct content_options {
    struct arg_texts labels;
};

/* --- create and update -------------------------------------------------------------------------
 */

static void print_set(const struct cli *cli, const char *name,
                      const struct content_set_reply *reply)
{
    if (cli->quiet)
        return;
    if (reply->same)
        printf("%s is unchanged.\n", name);
    else
        printf("%s, version %" PRId64 "\n", name, reply->version);
    for (size_t i = 0; i < reply->services_n; i++)
        printf("  updating %s\n", reply->services[i]);
}

static int set(struct cli *cli, const struct content_options *o, enum content_kind kind,
               bool update, char **words, struct err *err)
{
    cleanup_buf struct buf data = BUF_INIT;
    struct content_set_request request = {.kind = kind, .name = words[0], .update = update};
    struct content_set_reply reply;
    int rv = text_file_read_bytes(words[1], CONTENT_BYTES_MAX, &data, err);
    if (rv == 0)
        rv = labels_read(&o->labels, &request.labels, &request.labels_n, err);
    if (rv == 0) {
        request.data = (struct bytes){(unsigned char *)data.data, data.len};
        rv = cli_call(cli, "content.set", &request, &reply, err);
    }
    if (rv == 0 && sops_is_encrypted(data.data, data.len))
        fputs("warning: the file is encrypted with sops, and is stored as it is; to store its "
              "plain text, pipe 'sops decrypt FILE' into this command\n",
              stderr);
    record_free_list(&pair_type, request.labels, request.labels_n);
    if (data.data)
        explicit_bzero(data.data, data.len);
    if (rv < 0)
        return rv;
    print_set(cli, words[0], &reply);
    record_release(&content_set_reply_type, &reply);
    return 0;
}

/* --- ls, inspect, rm ---------------------------------------------------------------------------
 */

static void add_row(struct table *table, const struct content_info *info)
{
    char text[UNITS_TEXT];
    cleanup_buf struct buf services = BUF_INIT;
    for (size_t i = 0; i < info->services_n; i++)
        buf_printf(&services, "%s%s", i ? ", " : "", info->services[i]);
    table_add(table, info->name);
    table_addf(table, "%" PRId64, info->version);
    table_add(table,
              str_equal(info->state, "due") ? "lost in restore" : units_size(info->size, text));
    table_add(table, *str_or_empty(info->stack) ? info->stack : "-");
    table_add(table, services.len ? services.data : "-");
    table_add(table, units_ago(info->created_ms, clock_wall_ms(), text));
}

static int list(struct cli *cli, enum content_kind kind, struct err *err)
{
    struct content_list_reply reply;
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    if (cli_call(cli, "content.list", &(struct content_request){.kind = kind}, &reply, err) < 0 ||
        cli_filter(cli, "content.list", &reply, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json(cli, &content_info_type, reply.contents, reply.contents_n);
    for (size_t i = 0; cli->quiet && !cli->json && i < reply.contents_n; i++)
        puts(reply.contents[i].name);
    if (!cli->json && !cli->quiet) {
        table_init(&table, (const char *[]){"NAME", "VERSION", "SIZE", "STACK", "SERVICES",
                                            "CHANGED", NULL});
        for (size_t i = 0; i < reply.contents_n; i++)
            add_row(&table, &reply.contents[i]);
        table_print(&table, &out);
        table_release(&table);
        fputs(out.data, stdout);
    }
    record_release(&content_list_reply_type, &reply);
    return 0;
}

static int inspect(struct cli *cli, enum content_kind kind, int words_n, char **words,
                   struct err *err)
{
    struct content_info *all = mem_alloc((size_t)words_n, sizeof(*all));
    size_t n = 0;
    int rv = 0;
    for (int i = 0; i < words_n && rv == 0; i++) {
        struct content_list_reply reply;
        rv = cli_call(cli, "content.list",
                      &(struct content_request){.kind = kind, .name = words[i]}, &reply, err);
        if (rv < 0)
            break;
        all[n++] = reply.contents[0];
        reply.contents[0] = (struct content_info){0};
        record_release(&content_list_reply_type, &reply);
    }
    if (rv == 0)
        cli_print_json(cli, &content_info_type, all, n);
    record_free_list(&content_info_type, all, n);
    return rv;
}

static int remove_all(struct cli *cli, enum content_kind kind, int words_n, char **words,
                      struct err *err)
{
    struct empty reply;
    for (int i = 0; i < words_n; i++) {
        struct content_request request = {.kind = kind, .name = words[i]};
        if (cli_call(cli, "content.remove", &request, &reply, err) == 0)
            puts(words[i]);
        else if (cli_next(cli, words_n, err) < 0)
            return err->code;
    }
    return 0;
}

/* --- the two nouns -----------------------------------------------------------------------------
 */

/* The commands of a noun differ in words only. */
#define NOUN(noun, kind)                                                                           \
    static int run_##noun##_create(struct cli *cli, const void *o, int n, char **words,            \
                                   struct err *err)                                                \
    {                                                                                              \
        (void)n;                                                                                   \
        return set(cli, o, kind, false, words, err);                                               \
    }                                                                                              \
    static int run_##noun##_update(struct cli *cli, const void *o, int n, char **words,            \
                                   struct err *err)                                                \
    {                                                                                              \
        (void)n;                                                                                   \
        return set(cli, o, kind, true, words, err);                                                \
    }                                                                                              \
    static int run_##noun##_ls(struct cli *cli, const void *o, int n, char **words,                \
                               struct err *err)                                                    \
    {                                                                                              \
        (void)o, (void)n, (void)words;                                                             \
        return list(cli, kind, err);                                                               \
    }                                                                                              \
    static int run_##noun##_inspect(struct cli *cli, const void *o, int n, char **words,           \
                                    struct err *err)                                               \
    {                                                                                              \
        (void)o;                                                                                   \
        return inspect(cli, kind, n, words, err);                                                  \
    }                                                                                              \
    static int run_##noun##_rm(struct cli *cli, const void *o, int n, char **words,                \
                               struct err *err)                                                    \
    {                                                                                              \
        (void)o;                                                                                   \
        return remove_all(cli, kind, n, words, err);                                               \
    }

NOUN(config, CONTENT_CONFIG)
NOUN(secret, CONTENT_SECRET)

static const struct arg_option set_options[] = {
    ARG_OPTION(struct content_options, ARG_TEXTS, labels, 'l', "label", "KEY=VALUE",
               "set a label (repeatable)"),
    ARG_END,
};

#define CREATE(noun, text)                                                                         \
    {                                                                                              \
        .name = "create", .usage = "[-l KEY=VALUE] NAME FILE",                                     \
        .summary = "create a " noun " from a file, for use by any stack",                          \
        .details =                                                                                 \
            "Store FILE ('-' for standard input, at most 500 KiB) as the " noun " NAME. To use\n"  \
            "it, declare it with 'external: true' in a Compose file." text,                        \
        .examples = "  wherry " noun " create site ./site.conf\n"                                  \
                    "  printf %s \"$VALUE\" | wherry " noun " create site -\n",                    \
        .options = set_options, .options_size = sizeof(struct content_options), .words_min = 2,    \
        .words_max = 2, .quiet = true
#define UPDATE(noun)                                                                               \
    {                                                                                              \
        .name = "update", .usage = "[-l KEY=VALUE] NAME FILE",                                     \
        .summary = "change the content of a " noun " and update its services",                     \
        .details =                                                                                 \
            "Store FILE ('-' for standard input) as a new version of the " noun " NAME.\n"         \
            "Services that use it get the new version through a rollout that follows their\n"      \
            "update_config, or in place if they set 'x-wherry: {on-change: signal HUP}'. Use\n"    \
            "'wherry rollback' to return to the previous version.",                                \
        .examples = "  wherry " noun " update site ./site.conf\n", .options = set_options,         \
        .options_size = sizeof(struct content_options), .words_min = 2, .words_max = 2,            \
        .quiet = true
#define LS(noun)                                                                                   \
    {                                                                                              \
        .name = "ls", .usage = "[--filter KEY=VALUE] [--json] [-q]", .summary = "list " noun "s",  \
        .examples = "  wherry " noun " ls\n", .json = true, .quiet = true, .filter = true
#define INSPECT(noun, text)                                                                        \
    {                                                                                              \
        .name = "inspect", .usage = "NAME...",                                                     \
        .summary = "show detailed information on " noun "s, as JSON", .details = text,             \
        .examples = "  wherry " noun " inspect site\n", .words_min = 1, .words_max = -1
#define RM(noun, text)                                                                             \
    {                                                                                              \
        .name = "rm", .usage = "NAME...", .summary = "remove " noun "s that no service uses",      \
        .details =                                                                                 \
            "Remove " noun "s that were created manually, with all their versions. Those in use\n" \
            "by a service cannot be removed. Those defined in a stack's Compose file are\n"        \
            "removed with the stack." text,                                                        \
        .examples = "  wherry " noun " rm site\n", .words_min = 1, .words_max = -1

static const struct command config_create = CREATE("config", ""), .run = run_config_create
}
;
static const struct command config_update = UPDATE("config"), .run = run_config_update
}
;
static const struct command config_ls = LS("config"), .run = run_config_ls
}
;
static const struct command config_inspect = INSPECT(
                                "config",
                                "Print a JSON array. It includes the content of text configs."),
                            .run = run_config_inspect
}
;
static const struct command config_rm = RM("config", ""), .run = run_config_rm
}
;

static const struct command
    secret_create =
        CREATE("secret",
               "\n\n"
               "The secret is encrypted with the cluster key, both on disk and in transit. It is\n"
               "decrypted only in memory, on nodes where a task uses it. No command shows its\n"
               "content again."),
    .run = run_secret_create
}
;
static const struct command secret_update = UPDATE("secret"), .run = run_secret_update
}
;
static const struct command secret_ls = LS("secret"), .run = run_secret_ls
}
;
static const struct command secret_inspect = INSPECT(
                                "secret",
                                "Print a JSON array. The content of a secret is never shown."),
                            .run = run_secret_inspect
}
;
static const struct command
    secret_rm = RM(
        "secret",
        "\n\nA generated secret outlives its stack until you remove it. The next deploy "
        "then\ngenerates another value, which does not open data that was written with this one."),
    .run = run_secret_rm
}
;

const struct command command_config = {
    .name = "config",
    .usage = "",
    .summary = "manage configs: files that the cluster provides to services",
    .details = "A config is a file of at most 500 KiB that any node can mount into a container.\n"
               "Configs under 'configs:' in a Compose file are created and removed with the\n"
               "stack. Configs created with this command are available to all stacks.",
    .examples = "  wherry config create site ./site.conf\n"
                "  wherry config ls\n",
    .subcommands = (const struct command *const[]){&config_create, &config_update, &config_ls,
                                                   &config_inspect, &config_rm, NULL},
};

const struct command command_secret = {
    .name = "secret",
    .usage = "",
    .summary = "manage secrets: encrypted configs",
    .details = "A secret is a config that is always stored encrypted with the cluster key.\n"
               "Containers get it in memory, under /run/secrets. Secrets under 'secrets:' in a\n"
               "Compose file are created and removed with the stack, except that generated ones\n"
               "stay. Secrets created with this command are available to all stacks.",
    .examples = "  wherry secret create db_password - <password.txt\n"
                "  wherry secret ls\n",
    .subcommands =
        (const struct command *const[]){&secret_create, &secret_update, &secret_ls, &secret_inspect,
                                        &secret_rm, &command_secret_key, NULL},
};
