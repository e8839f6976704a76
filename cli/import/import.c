/* SPDX-License-Identifier: Apache-2.0 */
/* The command: find the Compose file, show the plan, ask. */
#include "cli/import/import.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/import/external_commands.h"
#include "cli/import/swarm_to_compose.h"
#include "cli/service/project.h"
#include "cli/text/confirm.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

struct import_options {
    struct project_options project;
    bool dry_run;
    bool yes;
    bool force;
    bool replace;
    int64_t timeout_ms;
};

static void print_table(struct table *table)
{
    cleanup_buf struct buf out = BUF_INIT;
    table_print(table, &out);
    table_release(table);
    fputs(str_or_empty(out.data), stdout);
    fflush(stdout);
}

static bool is_stack(const struct docker *docker, const char *name)
{
    return *name && inspected_find(docker->services, "Spec/Labels/" LABEL_STACK, name);
}

static void list_offers(struct cli *cli, const struct docker *docker)
{
    json_t *running = json_object(), *item; /* containers, by project */
    const char *name;
    struct table table;
    size_t n = 0;
    JSON_EACH (item, docker->services)
        json_object_set_new(running, inspected_text(item, "Spec/Labels/" LABEL_STACK),
                            json_integer(0));
    JSON_EACH (item, docker->containers) {
        name = docker_project_of(item);
        json_int_t before = json_integer_value(json_object_get(running, name));
        if (is_stack(docker, name) || !inspected_get(item, "Config/Labels/" LABEL_STACK))
            json_object_set_new(running, name, json_integer(before + docker_runs(item)));
    }
    json_object_del(running, "");
    struct import_offer *offers = mem_alloc(json_object_size(running), sizeof(*offers));
    json_object_foreach (running, name, item) {
        offers[n++] = (struct import_offer){str_copy(name),
                                            str_copy(is_stack(docker, name) ? "swarm" : "compose"),
                                            json_integer_value(item)};
    }
    json_decref(running);
    if (cli->json) {
        cli_print_json(cli, &import_offer_type, offers, n);
    } else if (n == 0) {
        puts("Docker has no Compose projects on this machine. To list Swarm stacks, run this on a "
             "manager.");
    } else {
        table_init(&table, (const char *[]){"NAME", "KIND", "RUNNING HERE", NULL});
        for (size_t i = 0; i < n; i++) {
            table_add(&table, offers[i].name);
            table_add(&table, offers[i].kind);
            table_addf(&table, "%" PRId64, offers[i].running);
        }
        print_table(&table);
        puts("\n"
             "Run 'wherry import NAME' to review the plan and confirm the import.");
    }
    record_free_list(&import_offer_type, offers, n);
}

/* --- the Compose file ------------------------------------------------------------------------- */

/* Append the files that @container was made from to @paths, each with its 0 byte. */
static int find_files(const json_t *container, struct buf *paths, struct err *err)
{
    const char *folder = inspected_text(container, "Config/Labels/" LABEL_PROJECT ".working_dir");
    cleanup_free char *list =
        str_copy(inspected_text(container, "Config/Labels/" LABEL_PROJECT ".config_files"));
    for (char *rest = list, *file; (file = strsep(&rest, ","));) {
        cleanup_free char *path = *file == '/' ? str_copy(file) : str_printf("%s/%s", folder, file);
        if (!*file || !file_exists(path))
            return err_set(
                err, ERR_NOTFOUND,
                "the project's Compose file '%s' no longer exists: specify the file with -f",
                *file ? path : "");
        buf_append(paths, path, strlen(path) + 1);
    }
    return 0;
}

static int write_file(struct import *im, struct buf *paths, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_buf struct buf lost = BUF_INIT;
    cleanup_buf struct buf old = BUF_INIT;
    cleanup_free char *path = str_printf("%s.compose.yaml", im->name);
    swarm_file_write(&im->docker, im->name, &text, &lost);
    for (char *rest = lost.data, *line; (line = strsep(&rest, "\n")) && *line;)
        import_remark(im, true, "%s", line);
    import_remark(im, false, "the stack was written to %s; use that file for future deploys", path);
    buf_append(paths, path, strlen(path) + 1);
    if (!file_exists(path)) /* its variables may be passwords */
        return file_write(path, text.data, text.len, 0600, err);
    if (file_read(path, COMPOSE_FILE_MAX, &old, err) == 0 && str_equal(old.data, text.data))
        return 0;
    return err_set(err, ERR_EXISTS,
                   "%s already exists and differs from the stack running in the Swarm: import that "
                   "file with -f, or move it elsewhere",
                   path);
}

static int choose_files(struct import *im, const struct import_options *o, struct buf *paths,
                        struct err *err)
{
    json_t *container;
    JSON_EACH (container, im->docker.containers)
        if (*im->name && str_equal(docker_project_of(container), im->name))
            break;
    if (!im->swarm && !container)
        return err_set(err, ERR_NOTFOUND,
                       "Docker has no project or stack '%.80s'; run 'wherry import' to list them",
                       im->name);
    if (!im->swarm && inspected_get(container, "Config/Labels/" LABEL_STACK))
        return err_set(
            err, ERR_INVALID,
            "cannot import the Swarm stack %s on this machine: run the import on a Swarm manager",
            im->name);
    for (size_t i = 0; i < o->project.files.n; i++)
        buf_append(paths, o->project.files.items[i], strlen(o->project.files.items[i]) + 1);
    if (o->project.files.n > 0)
        return 0;
    return im->swarm ? write_file(im, paths, err) : find_files(container, paths, err);
}

/* --- the plan --------------------------------------------------------------------------------- */

static void print_plan(const struct import_plan *plan)
{
    char text[UNITS_TEXT];
    struct table table;
    table_init(&table, (const char *[]){"", "", "", NULL});
    for (enum import_kind kind = IMPORT_IMAGE; kind <= IMPORT_SERVICE; kind++) {
        for (size_t i = 0; i < plan->items_n; i++) {
            const struct import_item *item = &plan->items[i];
            if (item->kind != kind)
                continue;
            table_add(&table, import_kind_names[kind]);
            table_add(&table, item->name);
            if (kind == IMPORT_SERVICE)
                table_addf(&table, "down for about %s, plus its startup time",
                           units_duration(item->away_ms, text));
            else if (kind == IMPORT_NETWORK || (kind == IMPORT_IMAGE && !item->source))
                table_add(&table, kind == IMPORT_NETWORK ? "create" : "pull");
            else
                table_addf(&table, "copy %s%s", units_size(item->size_bytes, text),
                           item->replaces ? ", overwriting the cluster's copy" : "");
        }
    }
    print_table(&table);
    for (size_t i = 0; i < plan->notes_n; i++)
        cli_warn("note: %s", plan->notes[i]);
    for (size_t i = 0; i < plan->losses_n; i++)
        cli_warn("not imported: %s", plan->losses[i]);
}

static int get_consent(const struct import_plan *plan, const struct import_options *o,
                       struct err *err)
{
    for (size_t i = 0; i < plan->items_n; i++)
        if (plan->items[i].replaces && !o->replace)
            return err_set(err, ERR_EXISTS,
                           "nothing was changed: volume %s already exists in the cluster; use "
                           "--replace-volumes to overwrite its data",
                           plan->items[i].name);
    if (plan->losses_n > 0 && !o->force)
        return err_set(err, ERR_CANCELED,
                       "nothing was changed: some items cannot be imported; fix them, or use "
                       "--force to continue without them");
    return o->yes
               ? 0
               : confirm("The services will be stopped in Docker before they start in the cluster.",
                         "import them", err);
}

static int carry_out(struct import *im, const struct import_options *o,
                     const struct arg_texts *files, struct err *err)
{
    const char *const target[][2] = {{"WHERRY_HOST", im->cli->host},
                                     {"WHERRY_TOKEN", im->cli->token},
                                     {"WHERRY_CONTEXT", im->cli->context}};
    cleanup_free char *timeout = str_printf("--timeout=%" PRId64 "ms", o->timeout_ms);
    struct step deploy = {0};
    /* The steps call the same node; a token does not belong on a command line. */
    for (size_t i = 0; i < ARRAY_SIZE(target); i++) {
        if (target[i][1])
            setenv(target[i][0], target[i][1], 1);
        else if (!str_equal(target[i][0], "WHERRY_TOKEN") && (im->cli->host || im->cli->context))
            unsetenv(target[i][0]);
    }
    import_command_add(&deploy, STEP("wherry", "deploy", "--no-build", im->project.name,
                                     o->timeout_ms ? timeout : NULL));
    for (size_t i = 0; i < files->n; i++)
        import_command_add(&deploy, STEP("-f", files->items[i]));
    for (size_t i = 0; i < o->project.profiles.n; i++)
        import_command_add(&deploy, STEP("--profile", o->project.profiles.items[i]));
    for (size_t i = 0; i < o->project.env_files.n; i++)
        import_command_add(&deploy, STEP("--env-file", o->project.env_files.items[i]));
    for (size_t i = 0; i < o->project.services.n; i++)
        import_command_add(&deploy, STEP("--service", o->project.services.items[i]));
    int rv = import_cutover(im, deploy.words, err);
    free(deploy.words);
    return rv;
}

static int import_one(struct import *im, const struct import_options *o, struct err *err)
{
    cleanup_buf struct buf paths = BUF_INIT;
    im->swarm = is_stack(&im->docker, im->name);
    if (choose_files(im, o, &paths, err) < 0)
        return err->code;
    cleanup_free const char **items = mem_alloc(paths.len, sizeof(*items));
    struct arg_texts files = {items, 0};
    for (size_t at = 0; at < paths.len; at += strlen(paths.data + at) + 1)
        items[files.n++] = paths.data + at;
    struct project_options found = o->project;
    found.files = files;
    if (project_load(im->cli, &found, im->name, &im->project, err) < 0 || import_plan(im, err) < 0)
        return err->code;
    if (im->cli->json)
        cli_print_json_one(im->cli, &import_plan_type, &im->plan);
    else
        print_plan(&im->plan);
    if (o->dry_run)
        return 0;
    return get_consent(&im->plan, o, err) < 0 ? err->code : carry_out(im, o, &files, err);
}

static int run_import(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct import_options *o = options;
    struct import im = {.cli = cli, .name = words_n ? words[0] : NULL};
    if (im.name && cli->json && !o->dry_run)
        return err_set(err, ERR_INVALID, "--json requires --dry-run");
    int rv = docker_read(&im.docker, err);
    if (rv == 0 && im.name)
        rv = import_one(&im, o, err);
    else if (rv == 0)
        list_offers(cli, &im.docker);
    record_release(&import_plan_type, &im.plan);
    compose_project_release(&im.project);
    docker_release(&im.docker);
    return rv;
}

#define OPTION(...) ARG_OPTION(struct import_options, __VA_ARGS__)

const struct command command_import = {
    .name = "import",
    .usage = "[-f FILE]... [--dry-run | --yes] [--force] [--replace-volumes] [NAME]",
    .summary = "import a Compose project or Swarm stack from Docker",
    .details = "Without NAME, list the projects and stacks in Docker on this machine. With NAME,\n"
               "show the plan and ask for confirmation, then copy the images, stop the services\n"
               "in Docker, copy their volumes to the connected node, and deploy. If the import\n"
               "fails or is interrupted, the services are restarted in Docker. Nothing is\n"
               "removed from Docker.\n\n"
               "A project is read from the Compose files that it was started with. A Swarm stack\n"
               "is written to NAME.compose.yaml in the current directory, even with --dry-run;\n"
               "you can edit that file and pass it with -f. Its secrets and volumes can only be\n"
               "read if a task on this machine uses them.",
    .examples = "  wherry import\n"
                "  wherry import --dry-run shop\n"
                "  wherry import --yes shop\n",
    .options =
        (const struct arg_option[]){
            PROJECT_OPTIONS(struct import_options),
            OPTION(ARG_FLAG, dry_run, 0, "dry-run", NULL, "only show the plan"),
            OPTION(ARG_FLAG, yes, 'y', "yes", NULL, "do not prompt for confirmation"),
            OPTION(ARG_FLAG, force, 0, "force", NULL,
                   "continue even if some items cannot be imported"),
            OPTION(ARG_FLAG, replace, 0, "replace-volumes", NULL,
                   "overwrite cluster volumes that have the same names"),
            OPTION(ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",
                   "how long to wait for the deploy (default 5m)"),
            ARG_END,
        },
    .options_size = sizeof(struct import_options),
    .words_max = 1,
    .json = true,
    .run = run_import,
};
