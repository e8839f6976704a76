/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/template/commands.h"

#include "base/base.h"
#include "base/fs/path_name.h"
#include "cli/compose/compose_tree.h"
#include "cli/template/catalog.h"
#include "cli/template/template.h"
#include "cli/template/template_project.h"
#include "cli/text/confirm.h"
#include "cli/text/table.h"

enum {
    DESCRIPTION_COLUMNS = 72,
};

struct template_options {
    const char *catalog;
    struct arg_texts domains;
    struct arg_texts variables;
    bool yes;
};

/* The commands call no node. They are not marked as local, so that the settings file applies. */
#define CATALOG_OPTION                                                                             \
    ARG_OPTION(struct template_options, ARG_TEXT, catalog, 0, "catalog", "URL|DIR",                \
               "a git URL or a directory of templates (default: Dokploy's)")

static int open_chosen(const struct template_options *o, struct catalog *ret, struct err *err)
{
    return catalog_open(o->catalog ? o->catalog : CATALOG_DEFAULT, ret, err);
}

/* --- search ----------------------------------------------------------------------------------- */

static void print_entries(const struct catalog_entry *entries, size_t n)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    table_init(&table, (const char *[]){"NAME", "DESCRIPTION", NULL});
    for (size_t i = 0; i < n; i++) {
        const char *text = entries[i].description;
        size_t len = strnlen(text, DESCRIPTION_COLUMNS);
        while (len > 0 && text[len] && text[len] != ' ')
            len--;
        table_add(&table, entries[i].name);
        table_addf(&table, "%.*s%s", (int)len, text, text[len] ? " ..." : "");
    }
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
}

static int run_search(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    struct catalog catalog;
    struct catalog_entry *entries;
    size_t n;
    if (open_chosen(options, &catalog, err) < 0)
        return err->code;
    catalog_search(&catalog, words, (size_t)words_n, &entries, &n);
    catalog_close(&catalog);
    if (cli->json)
        cli_print_json(cli, &catalog_entry_type, entries, n);
    else if (n == 0)
        cli_warn("no template matches; try fewer words, or another --catalog");
    else if (!cli->quiet)
        print_entries(entries, n);
    for (size_t i = 0; cli->quiet && !cli->json && i < n; i++)
        puts(entries[i].name);
    record_free_list(&catalog_entry_type, entries, n);
    return 0;
}

static const struct command template_search = {
    .name = "search",
    .usage = "[--catalog URL|DIR] [--json] [-q] [WORD]...",
    .summary = "find templates by their name, description or tags",
    .examples = "  wherry template search wiki\n"
                "  wherry template search --catalog https://github.com/coollabsio/coolify.git\n",
    .options = (const struct arg_option[]){CATALOG_OPTION, ARG_END},
    .options_size = sizeof(struct template_options),
    .words_max = -1,
    .json = true,
    .quiet = true,
    .run = run_search,
};

/* --- new -------------------------------------------------------------------------------------- */

static int ask_about_risks(const struct template_report *report, bool yes, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (report->risks_n == 0)
        return 0;
    buf_printf(&text, "Template %s reaches beyond its own containers:\n", report->name);
    for (size_t i = 0; i < report->risks_n; i++)
        buf_printf(&text, "  %s\n", report->risks[i]);
    if (!yes)
        return confirm(text.data, "write the project", err);
    fputs(text.data, stderr);
    return 0;
}

static void add_names(struct table *table, const char *heading, char *const *names, size_t n)
{
    enum {
        SHOWN_MAX = 6
    };
    cleanup_buf struct buf line = BUF_INIT;
    for (size_t i = 0; i < n && i < SHOWN_MAX; i++)
        buf_printf(&line, "%s%s", i ? ", " : "", names[i]);
    if (n > SHOWN_MAX)
        buf_printf(&line, " and %zu more", n - SHOWN_MAX);
    if (n > 0) {
        table_add(table, heading);
        table_add(table, line.data);
    }
}

static void put_next_steps(const struct app_template *app, struct buf *out)
{
    const struct template_report *report = &app->report;
    cleanup_buf struct buf clean = BUF_INIT;
    text_clean(report->directory, &clean);
    const char *directory = clean.data, *quote = strpbrk(directory, " $&()*;<>?[]`|\"") ? "'" : "";
    buf_putc(out, '\n');
    if (report->generated_n > 0)
        buf_printf(out, "The generated passwords are in %s/.env, which git ignores. Keep a copy.\n",
                   directory);
    if (report->sites_n > 0 && app->domains_n == 0)
        buf_puts(out, "Without --domain, the site has a private name: point it at a node in your "
                      "DNS or /etc/hosts.\n");
    if (report->required_n > 0)
        buf_printf(out, "Before you deploy, set these variables in %s/.env:\n", directory);
    for (size_t i = 0; i < report->required_n; i++)
        buf_printf(out, "  %s\n", report->required[i]);
    if (str_equal(directory, "."))
        buf_puts(out, "Read compose.yaml, and then run: wherry deploy\n");
    else
        buf_printf(out, "Read compose.yaml, and then run: cd %s%s%s && wherry deploy\n", quote,
                   directory, quote);
}

static void print_report(const struct app_template *app)
{
    const struct template_report *report = &app->report;
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    table_init(&table, (const char *[]){"", "", NULL});
    add_names(&table, "wrote", report->files, report->files_n);
    for (size_t i = 0; i < report->sites_n; i++) {
        const struct template_site *site = &report->sites[i];
        table_add(&table, "site");
        table_addf(&table, "https://%s%s (%s:%" PRId64 ")", site->host, site->path, site->service,
                   site->port);
    }
    add_names(&table, "open on the nodes", report->ports, report->ports_n);
    add_names(&table, "generated", report->generated, report->generated_n);
    add_names(&table, "dump command", report->dumps, report->dumps_n);
    table_print(&table, &out);
    table_release(&table);
    put_next_steps(app, &out);
    fputs(out.data, stdout);
}

static int create_project(const struct template_options *o, const char *name, const char *directory,
                          struct app_template *app, struct err *err)
{
    struct catalog catalog;
    if (template_take_choices(app, o->domains.items, o->domains.n, o->variables.items,
                              o->variables.n, err) < 0 ||
        template_project_check_directory(directory, err) < 0 || open_chosen(o, &catalog, err) < 0)
        return err->code;
    const int rv = catalog_read(&catalog, name, app, err);
    catalog_close(&catalog);
    if (rv < 0 || template_project_prepare(app, err) < 0)
        return err->code;
    for (size_t i = 0; i < app->report.warnings_n; i++)
        cli_warn("%s", app->report.warnings[i]);
    if (ask_about_risks(&app->report, o->yes, err) < 0)
        return err->code;
    return template_project_write(app, directory, err);
}

static int run_new(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    cleanup_free char *directory = str_copy(words[words_n - 1]);
    while (strlen(directory) > 1 && str_ends(directory, "/"))
        directory[strlen(directory) - 1] = '\0';
    cleanup_free char *real = realpath(directory, NULL);
    cleanup_free char *stack = compose_tree_plain_name(path_name(real ? real : directory));
    struct app_template app = {.stack = stack};
    if (!name_is_valid(stack))
        return err_set(
            err, ERR_INVALID,
            "cannot name the stack after directory '%.100s': the name must have a letter or digit",
            directory);
    const int rv = create_project(options, words[0], directory, &app, err);
    if (rv == 0 && cli->json)
        cli_print_json_one(cli, &template_report_type, &app.report);
    else if (rv == 0)
        print_report(&app);
    template_release(&app);
    return rv;
}

static const struct command template_new = {
    .name = "new",
    .usage = "[--catalog URL|DIR] [--domain HOST]... [-e KEY=VALUE]... [-y] [--json] NAME [DIR]",
    .summary = "write a template into a new directory, as a Compose project",
    .details = "Write compose.yaml, the template's files, and .env with new passwords. DIR must\n"
               "be missing or empty, and is NAME by default. No cluster is needed.\n\n"
               "The first site gets --domain, or else the private name DIR.lan. Further sites\n"
               "get the next --domain, or else a subdomain of the first.\n\n"
               "If the template needs the admin role, or would use your files or the variables\n"
               "of your shell, the command says so and asks first.",
    .examples = "  wherry template new wordpress blog --domain blog.example.com\n",
    .options =
        (const struct arg_option[]){
            CATALOG_OPTION,
            ARG_OPTION(struct template_options, ARG_TEXTS, domains, 0, "domain", "HOST",
                       "the host name of its site (repeatable)"),
            ARG_OPTION(struct template_options, ARG_TEXTS, variables, 'e', "env", "KEY=VALUE",
                       "set a variable in .env (repeatable)"),
            ARG_OPTION(struct template_options, ARG_FLAG, yes, 'y', "yes", NULL,
                       "do not ask about what reaches beyond its containers"),
            ARG_END,
        },
    .options_size = sizeof(struct template_options),
    .words_min = 1,
    .words_max = 2,
    .json = true,
    .run = run_new,
};

const struct command command_template = {
    .name = "template",
    .usage = "COMMAND",
    .summary = "start a project from a catalog of applications",
    .details = "A catalog is a git repository or a directory, in the format of Dokploy or\n"
               "Coolify. The default is " CATALOG_DEFAULT ".\n"
               "A repository is cloned with your git into ~/.cache/wherry/catalogs, and updated\n"
               "when that copy is an hour old. Dokploy's format requires python3.",
    .examples = "  wherry template search wordpress\n"
                "  wherry template new wordpress blog --domain blog.example.com\n",
    .subcommands = (const struct command *const[]){&template_search, &template_new, NULL},
};
