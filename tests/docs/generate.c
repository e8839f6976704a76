/* SPDX-License-Identifier: Apache-2.0 */
/*
 * generate - print one generated section of docs/reference as Markdown, from the code's own tables.
 *
 *     generate commands | api-methods | docker-routes | cluster-keys | topic NAME
 *
 * The last cell of a table row is left empty. reference.sh fills it with the page's description.
 */
#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/machine/cluster_file.h"
#include "cli/topics.h"
#include "node/api/api.h"
#include "node/frontend/docker/common/routes.h"
#include "node/security/auth/rights.h"
#include "runtime/net/claims.h"

/* --- commands --------------------------------------------------------------------------------- */

static void cut(struct buf *text, const char *part)
{
    char *at = strstr(text->data, part);
    if (at)
        memmove(at, at + strlen(part), strlen(at + strlen(part)) + 1);
}

/* The page lists the global options once, so they are cut from each command's help. */
static void print_command(const struct command *command, const char *path, bool nested)
{
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_buf struct buf global = BUF_INIT;
    const struct arg_option *tables[COMMAND_TABLES];
    if (!command->summary)
        return;
    command_describe(command, path, NULL, &text);
    command_tables(command, tables);
    args_describe(tables[COMMAND_TABLES - 1], command->bare_is_old ? NULL : command->options,
                  &global);
    cut(&text, global.data);
    if (str_ends(text.data, "\nOptions:\n") || strstr(text.data, "\nOptions:\n\n"))
        cut(&text, "\nOptions:\n");
    printf("\n%s wherry %s\n```text\n%s```\n", nested ? "###" : "##", path, text.data);
    for (const struct command *const *sub = command->subcommands; sub && *sub; sub++) {
        cleanup_free char *longer = str_printf("%s %s", path, (*sub)->name);
        print_command(*sub, longer, true);
    }
}

static void print_commands(void)
{
    cleanup_buf struct buf global = BUF_INIT;
    args_describe(global_options, NULL, &global);
    printf("```text\n%s```\n\n| Command | Purpose |\n| --- | --- |\n", global.data);
    for (const struct command *const *c = all_commands; *c; c++)
        if ((*c)->summary)
            printf("| [`%s`](#wherry-%s) | %s |\n", (*c)->name, (*c)->name, (*c)->summary);
    for (const struct command *const *c = all_commands; *c; c++)
        print_command(*c, (*c)->name, false);
}

/* --- APIs ------------------------------------------------------------------------------------- */

static const char *role_of(const struct verb *verb)
{
    if (verb->flags & VERB_LOCAL)
        return "local";
    if (verb->flags & VERB_VIEWER)
        return "viewer";
    return verb->flags & VERB_DEPLOYER ? "deployer" : "admin";
}

static int compare_texts(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Frees the rows. */
static void print_sorted(char **rows, size_t n)
{
    check(rows);
    qsort(rows, n, sizeof(*rows), compare_texts);
    for (size_t i = 0; i < n; i++) {
        puts(rows[i]);
        free(rows[i]);
    }
    free(rows);
}

static void print_api_methods(void)
{
    size_t n;
    const struct verb *verbs = api_verbs(&n);
    char **rows = mem_alloc(n, sizeof(*rows));
    for (size_t i = 0; i < n; i++)
        rows[i] = str_printf("| `%s` | %s | %s | %s | |", verbs[i].name, role_of(&verbs[i]),
                             verbs[i].flags & VERB_SCOPED ? "yes" : "no",
                             verb_only_reads(&verbs[i]) ? "yes" : "no");
    printf("| Method | Role | `--stack` | GET | Purpose |\n| --- | --- | --- | --- | --- |\n");
    print_sorted(rows, n);
}

static void print_docker_routes(void)
{
#define X(name) docker_##name##_routes,
    static const struct docker_route *const tables[] = {DOCKER_TABLES(X)};
#undef X
    char **rows = NULL;
    size_t n = 0;
    for (size_t i = 0; i < ARRAY_SIZE(tables); i++)
        for (const struct docker_route *route = tables[i]; route->path; route++) {
            const char *hole = strstr(route->path, "{}");
            const int before = (int)(hole ? (size_t)(hole - route->path) : strlen(route->path));
            ARRAY_ADD(rows, n) =
                str_printf("| `%.*s%s%s` %s | %s | |", before, route->path, hole ? "{name}" : "",
                           hole ? hole + 2 : "", route->method ? route->method : "any",
                           role_of(api_verb(route->verb)));
        }
    printf("| Endpoint | Role | Support |\n| --- | --- | --- |\n");
    print_sorted(rows, n);
}

/* --- cluster.yaml ----------------------------------------------------------------------------- */

/* As cluster_file.c reads them: a list of records is a mapping by their first field, the name. */
static void print_keys(const struct record_type *type, const char *prefix, size_t first)
{
    for (size_t i = first; i < type->fields_n; i++) {
        const struct field *field = &type->fields[i];
        const bool named = field->kind == FIELD_KIND_LIST && field->type != &pair_type;
        cleanup_free char *below = str_printf("%s%s.%s", prefix, field->name, named ? "NAME." : "");
        /* Pools have a subset of the keys of machines, which the page explains in words. */
        if ((named || field->kind == FIELD_KIND_RECORD) && !str_equal(field->name, "pools"))
            print_keys(field->type, below, named ? 1 : 0);
        else
            printf("| `%s%s` | |\n", prefix, field->name);
    }
}

static void print_cluster_keys(void)
{
    printf("| Key | Meaning |\n| --- | --- |\n");
    print_keys(&definition_type, "", 0);
}

/* --- claims ----------------------------------------------------------------------------------- */

static void print_claim(const char *kind, const char *value, const char *when, bool stays,
                        const char *purpose)
{
    printf("| %s | %s | %s | %s%s |\n", kind, value, when, purpose,
           stays ? " **It stays after an uninstall**, until the next boot." : "");
}

static void print_claims(void)
{
    printf("| Kind | Value | When | Purpose |\n| --- | --- | --- | --- |\n");
#define X(...) print_claim(__VA_ARGS__);
    CLAIMS(X)
#undef X
}

int main(int argc, char **argv)
{
    const char *section = argc > 1 ? argv[1] : "";
    const struct topic *topic = argc > 2 ? topic_find(argv[2]) : NULL;
    if (str_equal(section, "commands")) {
        print_commands();
    } else if (str_equal(section, "api-methods")) {
        print_api_methods();
    } else if (str_equal(section, "docker-routes")) {
        print_docker_routes();
    } else if (str_equal(section, "cluster-keys")) {
        print_cluster_keys();
    } else if (str_equal(section, "claims")) {
        print_claims();
    } else if (str_equal(section, "topic") && topic) {
        printf("```text\n%s```\n", topic->text);
    } else {
        fprintf(stderr, "generate: unknown section '%s'\n", section);
        return 2;
    }
    return 0;
}
