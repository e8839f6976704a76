/* SPDX-License-Identifier: Apache-2.0 */
/* The command: find the Compose file, show the plan, ask. */
#include "cli/import/import.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/import/deploy_trial.h"
#include "cli/import/import_command.h"
#include "cli/import/swarm_file.h"
#include "cli/service/project.h"
#include "cli/text/confirm.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

#include <fcntl.h>
#include <sys/stat.h>

enum {
    IMPORT_TIMEOUT_MS = 300000,
};

struct import_options {
    struct project_options project;
    bool all;
    bool no_verify;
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
             "Run 'wherry import NAME...' or 'wherry import --all' to review the plan and confirm "
             "the import.");
    }
    record_free_list(&import_offer_type, offers, n);
}

/* --- the Compose file ------------------------------------------------------------------------- */

/* Add the files that @container was made from to @p. */
static int find_files(const json_t *container, struct import_project *p, struct err *err)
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
        LIST_ADD(p->files) = steal(&path);
    }
    return 0;
}

static void find_env_files(const json_t *container, struct import_project *p)
{
    cleanup_free char *list =
        str_copy(inspected_text(container, "Config/Labels/" LABEL_PROJECT ".environment_file"));
    for (char *rest = list, *file; (file = strsep(&rest, ","));)
        if (*file == '/' && file_exists(file))
            LIST_ADD(p->env_files) = str_copy(file);
}

static int write_file(struct import *im, struct import_project *p, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_buf struct buf lost = BUF_INIT;
    cleanup_buf struct buf old = BUF_INIT;
    cleanup_free char *path = str_printf("%s.compose.yaml", p->name);
    swarm_file_write(&im->docker, p->name, &text, &lost);
    for (char *rest = lost.data, *line; (line = strsep(&rest, "\n")) && *line;)
        import_remark(im, true, "%s", line);
    import_remark(im, false, "the stack was written to %s; use that file for future deploys", path);
    LIST_ADD(p->files) = str_copy(path);
    if (!file_exists(path)) /* its variables may be passwords */
        return file_write(path, text.data, text.len, 0600, err);
    if (file_read(path, COMPOSE_FILE_MAX, &old, err) == 0 && str_equal(old.data, text.data))
        return 0;
    return err_set(err, ERR_EXISTS,
                   "%s already exists and differs from the stack running in the Swarm: import that "
                   "file with -f, or move it elsewhere",
                   path);
}

static int choose_files(struct import *im, const struct import_options *o, struct import_project *p,
                        struct err *err)
{
    json_t *container;
    JSON_EACH (container, im->docker.containers)
        if (*p->name && str_equal(docker_project_of(container), p->name))
            break;
    if (!p->swarm && !container)
        return err_set(err, ERR_NOTFOUND,
                       "Docker has no project or stack '%.80s'; run 'wherry import' to list them",
                       p->name);
    if (!p->swarm && inspected_get(container, "Config/Labels/" LABEL_STACK))
        return err_set(
            err, ERR_INVALID,
            "cannot import the Swarm stack %s on this machine: run the import on a Swarm manager",
            p->name);
    for (size_t i = 0; i < o->project.files.n; i++)
        LIST_ADD(p->files) = str_copy(o->project.files.items[i]);
    for (size_t i = 0; i < o->project.env_files.n; i++)
        LIST_ADD(p->env_files) = str_copy(o->project.env_files.items[i]);
    if (o->project.files.n > 0)
        return 0;
    if (p->env_files_n == 0)
        find_env_files(container, p);
    return p->swarm ? write_file(im, p, err) : find_files(container, p, err);
}

static void write_deploy_command(struct import_project *p, const struct project_options *o)
{
    import_command_add(&p->deploy, STEP("wherry", "deploy", "--no-build", "--detach", "--imported",
                                        p->compose.name));
    for (size_t i = 0; i < o->files.n; i++)
        import_command_add(&p->deploy, STEP("-f", o->files.items[i]));
    for (size_t i = 0; i < o->profiles.n; i++)
        import_command_add(&p->deploy, STEP("--profile", o->profiles.items[i]));
    for (size_t i = 0; i < o->env_files.n; i++)
        import_command_add(&p->deploy, STEP("--env-file", o->env_files.items[i]));
    for (size_t i = 0; i < o->services.n; i++)
        import_command_add(&p->deploy, STEP("--service", o->services.items[i]));
}

/* The user may not remember them, because Docker's labels had them. */
static void remark_options(struct import *im, const struct import_project *p)
{
    cleanup_buf struct buf options = BUF_INIT;
    for (size_t i = 0; i < p->files_n; i++)
        buf_printf(&options, " -f %s", p->files[i]);
    for (size_t i = 0; i < p->env_files_n; i++)
        buf_printf(&options, " --env-file %s", p->env_files[i]);
    if (p->files_n + p->env_files_n > 1)
        import_remark(im, false, "later deploys of %s need the same files:%s", p->name,
                      options.data);
}

static int load_project(struct import *im, const struct import_options *o, struct import_project *p,
                        struct err *err)
{
    struct project_options found = o->project;
    json_t *container;
    if (choose_files(im, o, p, err) < 0)
        return err->code;
    found.files = (struct arg_texts){(const char **)p->files, p->files_n};
    found.env_files = (struct arg_texts){(const char **)p->env_files, p->env_files_n};
    JSON_EACH (container, im->docker.containers)
        found.expects_traefik |= docker_runs_traefik(container);
    if (project_load(im->cli, &found, p->name, &p->compose, err) < 0)
        return err->code;
    write_deploy_command(p, &found);
    remark_options(im, p);
    return 0;
}

static void release_project(struct import_project *p)
{
    while (p->files_n > 0)
        free(p->files[--p->files_n]);
    while (p->env_files_n > 0)
        free(p->env_files[--p->env_files_n]);
    free(p->files);
    free(p->env_files);
    free(p->deploy.words);
    compose_project_release(&p->compose);
}

/* --- the plan --------------------------------------------------------------------------------- */

static void print_plan(const struct import_plan *plan, bool names_stacks)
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
            if (item->stack && names_stacks)
                table_addf(&table, "%s.%s", item->stack, item->name);
            else
                table_add(&table, item->name);
            if (kind == IMPORT_SERVICE)
                table_addf(&table, "down for about %s, plus its startup time",
                           units_duration(item->away_ms, text));
            else if (item->subnet)
                table_addf(&table, "create with subnet %s", item->subnet);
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

static int check_allowed(const struct import_plan *plan, const struct import_options *o,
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
    return 0;
}

static int carry_out(struct import *im, struct err *err)
{
    const char *const target[][2] = {{"WHERRY_HOST", im->cli->host},
                                     {"WHERRY_TOKEN", im->cli->token},
                                     {"WHERRY_CONTEXT", im->cli->context}};
    /* The steps call the same node; a token does not belong on a command line. */
    for (size_t i = 0; i < ARRAY_SIZE(target); i++) {
        if (target[i][1])
            setenv(target[i][0], target[i][1], 1);
        else if (!str_equal(target[i][0], "WHERRY_TOKEN") && (im->cli->host || im->cli->context))
            unsetenv(target[i][0]);
    }
    return import_cutover(im, err);
}

/* The node is on this machine if it sees the same Compose file. */
static bool is_on_node(struct cli *cli, const struct compose_project *project)
{
    cleanup_of(files_look_reply) struct files_look_reply reply = {0};
    struct stat st;
    if (stat(project->file, &st) < 0)
        return false;
    const struct files_look_request request = {.stack = project->name,
                                               .folder = project->file,
                                               .device = (int64_t)st.st_dev,
                                               .inode = (int64_t)st.st_ino,
                                               .born_ms = file_born_ms(AT_FDCWD, project->file)};
    return cli_call(cli, "files.look", &request, &reply, &(struct err){0}) == 0 && reply.here;
}

static int import_chosen(struct import *im, const struct import_options *o, struct err *err)
{
    struct import_project *p;
    if (im->projects_n == 0)
        return err_set(err, ERR_NOTFOUND, "Docker runs no project or stack on this machine");
    if (im->projects_n > 1 && o->project.files.n + o->project.services.n > 0)
        return err_set(err, ERR_INVALID, "--file and --service apply to a single project");
    IMPORT_EACH (p, im)
        if (load_project(im, o, p, err) < 0)
            return im->projects_n > 1 ? err_wrap(err, "%.60s", p->name) : err->code;
    im->is_on_node = is_on_node(im->cli, &im->projects[0].compose);
    im->verifies = im->is_on_node && !o->no_verify;
    if (!im->is_on_node)
        import_remark(im, false,
                      "the ports are not checked afterwards, because the node is not called on its "
                      "own machine");
    if (import_plan(im, err) < 0)
        return err->code;
    const int rv = deploy_trial_run(im, err);
    if (im->cli->json)
        cli_print_json_one(im->cli, &import_plan_type, &im->plan);
    else
        print_plan(&im->plan, im->projects_n > 1);
    if (rv < 0 || check_allowed(&im->plan, o, err) < 0)
        return err->code;
    if (o->dry_run)
        return 0;
    if (!o->yes &&
        confirm("The services will be stopped in Docker before they start in the cluster.",
                "import them", err) < 0)
        return err->code;
    return carry_out(im, err);
}

static void choose_project(struct import *im, const char *name)
{
    for (size_t i = 0; i < im->projects_n; i++)
        if (str_equal(im->projects[i].name, name))
            return;
    LIST_ADD(im->projects) =
        (struct import_project){.name = name, .swarm = is_stack(&im->docker, name)};
}

static void choose_all(struct import *im)
{
    json_t *container;
    JSON_EACH (container, im->docker.containers) {
        if (docker_runs(container) && *docker_project_of(container))
            choose_project(im, docker_project_of(container));
        else if (docker_runs(container))
            import_remark(im, false, "container %s stays in Docker, because it has no Compose file",
                          docker_name_of(container));
    }
}

static int run_import(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct import_options *o = options;
    struct import im = {.cli = cli, .timeout_ms = o->timeout_ms ?: IMPORT_TIMEOUT_MS};
    const bool only_lists = words_n == 0 && !o->all;
    if (!only_lists && cli->json && !o->dry_run)
        return err_set(err, ERR_INVALID, "--json requires --dry-run");
    if (o->all && words_n > 0)
        return err_set(err, ERR_INVALID, "--all and NAME cannot be used together");
    int rv = docker_read(&im.docker, err);
    for (int i = 0; i < words_n; i++)
        choose_project(&im, words[i]);
    if (o->all)
        choose_all(&im);
    if (rv == 0 && only_lists)
        list_offers(cli, &im.docker);
    else if (rv == 0)
        rv = import_chosen(&im, o, err);
    record_release(&import_plan_type, &im.plan);
    for (size_t i = 0; i < im.projects_n; i++)
        release_project(&im.projects[i]);
    free(im.projects);
    docker_release(&im.docker);
    return rv;
}

#define OPTION(...) ARG_OPTION(struct import_options, __VA_ARGS__)

const struct command command_import = {
    .name = "import",
    .usage = "[-f FILE]... [--dry-run | --yes] [--force] [--replace-volumes] [--all | NAME...]",
    .summary = "import Compose projects or Swarm stacks from Docker",
    .details = "Without NAME, list the projects and stacks in Docker on this machine. With NAME,\n"
               "check the deploys, show the plan and ask for confirmation. Then copy the images,\n"
               "stop the services in Docker, copy their volumes to the connected node, deploy,\n"
               "and check that their ports and sites answer as before. If any of that fails or\n"
               "is interrupted, all services are restarted in Docker. Import projects together\n"
               "if they share a network or a proxy.\n\n"
               "Docker keeps its containers, images and volumes. A network is removed from it\n"
               "only at the end, if the cluster has taken over its subnet.\n\n"
               "A project is read from the Compose files that it was started with. A Swarm stack\n"
               "is written to NAME.compose.yaml in the current directory, even with --dry-run;\n"
               "you can edit that file and pass it with -f. Its secrets and volumes can only be\n"
               "read if a task on this machine uses them.",
    .examples = "  wherry import\n"
                "  wherry import --dry-run shop\n"
                "  wherry import --yes proxy shop\n"
                "  wherry import --all\n",
    .options =
        (const struct arg_option[]){
            PROJECT_OPTIONS(struct import_options),
            OPTION(ARG_FLAG, all, 0, "all", NULL, "import all projects and stacks that run here"),
            OPTION(ARG_FLAG, no_verify, 0, "no-verify", NULL,
                   "do not check that ports and sites answer as before"),
            OPTION(ARG_FLAG, dry_run, 0, "dry-run", NULL,
                   "only show the plan; fail if the import would be refused"),
            OPTION(ARG_FLAG, yes, 'y', "yes", NULL, "do not prompt for confirmation"),
            OPTION(ARG_FLAG, force, 0, "force", NULL,
                   "continue even if some items cannot be imported"),
            OPTION(ARG_FLAG, replace, 0, "replace-volumes", NULL,
                   "overwrite cluster volumes that have the same names"),
            OPTION(ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",
                   "how long to wait for services, and for answers (default 5m)"),
            ARG_END,
        },
    .options_size = sizeof(struct import_options),
    .words_max = -1,
    .json = true,
    .run = run_import,
};
