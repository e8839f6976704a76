/* SPDX-License-Identifier: Apache-2.0 */
/* git ls, inspect and log. */
#include "base/base.h"
#include "base/time/clock.h"
#include "cli/git/git.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

static const char *state_word(const struct git_stack_info *stack, const char *state)
{
    if (str_equal(state, "failed"))
        return stack->canceled       ? "canceled"
               : stack->held         ? "held"
               : stack->awaits_image ? "waiting"
                                     : state;
    return stack->rolled_back && str_equal(state, "deployed") ? "rolled back" : state;
}

static void add_row(struct table *table, const struct git_source_info *source,
                    const struct git_stack_info *stack)
{
    const bool own = stack == &source->stack;
    const struct git_settings *s = &source->settings;
    const char *error = str_or_empty(own ? source->error : stack->error);
    char ago[UNITS_TEXT];
    table_add(table, stack->name);
    table_add(table, own ? s->url : stack->lacks_site ? "(no site)" : stack->host);
    table_add(table, stack->branch ?: s->branch ?: s->tag);
    table_addf(table, "%.7s", str_or_empty(stack->deployed));
    const char *state = own ? source->state : git_state_names[stack->state];
    table_add(table, state_word(stack, state));
    table_add(table, units_ago(stack->since_ms, clock_wall_ms(), ago));
    table_add(table, own ? source->rights ?: source->owner ?: "admin" : "preview");
    if (*str_or_empty(stack->progress) && !str_equal(state, "error"))
        table_add(table, stack->progress);
    else if (*error && stack->state == GIT_FAILED && str_equal(error, stack->error))
        table_addf(table, "%.7s: %s", str_or_empty(stack->commit), error);
    else if (!*error && stack->rolled_back)
        table_addf(table, "instead of %.7s", str_or_empty(stack->commit));
    else
        table_add(table, *error ? error : stack->subject);
}

static void add_warnings(const struct git_stack_info *stack, struct buf *out)
{
    if (stack->warnings_n > 0)
        buf_printf(out, "\nWarnings of the last deploy of %s:\n", stack->name);
    for (size_t i = 0; i < stack->warnings_n; i++) {
        buf_puts(out, "  ");
        text_clean(str_or_empty(stack->warnings[i]), out);
        buf_puts(out, "\n");
    }
}

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    cleanup_of(git_list_reply) struct git_list_reply list = {0};
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    (void)options;
    if (cli_call(cli, "git.list", &(struct name_request){words_n ? words[0] : NULL}, &list, err) <
        0)
        return err->code;
    if (cli->json)
        cli_print_json(cli, &git_source_info_type, list.sources, list.sources_n);
    for (size_t i = 0; i < list.sources_n && cli->quiet && !cli->json; i++)
        puts(list.sources[i].name);
    if (cli->json || cli->quiet)
        return 0;
    table_init(&table, (const char *[]){"STACK", "URL", "REF", "COMMIT", "STATE", "SINCE", "RIGHTS",
                                        "", NULL});
    for (size_t i = 0; i < list.sources_n; i++) {
        const struct git_source_info *source = &list.sources[i];
        add_row(&table, source, &source->stack);
        for (size_t k = 0; k < source->previews_n; k++)
            add_row(&table, source, &source->previews[k]);
    }
    table_print(&table, &out);
    table_release(&table);
    for (size_t i = 0; i < list.sources_n; i++) {
        add_warnings(&list.sources[i].stack, &out);
        for (size_t k = 0; k < list.sources[i].previews_n; k++)
            add_warnings(&list.sources[i].previews[k], &out);
    }
    fputs(out.data, stdout);
    return 0;
}

const struct command git_ls = {
    .name = "ls",
    .usage = "[--json] [-q] [--stale] [NAME]",
    .summary = "list git sources and previews, with their commits and errors",
    .examples = "  wherry git ls\n",
    .words_max = 1,
    .json = true,
    .quiet = true,
    .stale = true,
    .run = run_ls,
};

static int run_inspect(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    cleanup_of(git_list_reply) struct git_list_reply all = {0};
    (void)options;
    for (int i = 0; i < words_n; i++) {
        struct git_source_info source;
        if (git_get(cli, words[i], &source, err) < 0)
            return err->code;
        LIST_ADD(all.sources) = source;
    }
    cli_print_json(cli, &git_source_info_type, all.sources, all.sources_n);
    return 0;
}

const struct command git_inspect = {
    .name = "inspect",
    .usage = "[--format TEMPLATE] NAME...",
    .summary = "show the settings and state of git sources, as JSON",
    .examples = "  wherry git inspect shop | jq -r '.[0].public_key'\n",
    .words_min = 1,
    .words_max = -1,
    .json = true,
    .run = run_inspect,
};

static const struct git_stack_info *find_stack(const struct git_source_info *source,
                                               const char *name)
{
    for (size_t i = 0; i < source->previews_n; i++)
        if (str_equal(source->previews[i].name, name))
            return &source->previews[i];
    return str_equal(source->name, name) ? &source->stack : NULL;
}

static int run_log(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    cleanup_of(git_list_reply) struct git_list_reply list = {0};
    cleanup_of(git_source_info) struct git_source_info source = {0};
    const char *name = words[0];
    (void)options, (void)words_n;
    if (cli_call(cli, "git.list", &(struct name_request){0}, &list, err) < 0)
        return err->code;
    for (size_t i = 0; i < list.sources_n; i++)
        if (find_stack(&list.sources[i], words[0]))
            name = list.sources[i].name;
    if (git_get(cli, name, &source, err) < 0)
        return err->code;
    const struct git_stack_info *stack = find_stack(&source, words[0]);
    if (stack && stack->state == GIT_DEPLOYING) {
        printf("Deploying commit %.7s; its output so far:\n%s", str_or_empty(stack->commit),
               str_or_empty(stack->output));
        return 0;
    }
    if (stack)
        fputs(str_or_empty(stack->log), stdout);
    if (stack && *str_or_empty(stack->error))
        printf("error: %s\n", stack->error);
    return 0;
}

const struct command git_log = {
    .name = "log",
    .usage = "STACK",
    .summary = "show the end of the output of the current or last deploy",
    .examples = "  wherry git log shop\n"
                "  wherry git log shop-new-cart\n",
    .words_min = 1,
    .words_max = 1,
    .run = run_log,
};
