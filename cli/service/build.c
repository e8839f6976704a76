/* SPDX-License-Identifier: Apache-2.0 */
/* image build: build the images of a Compose file without deploying it. */
#include "base/base.h"
#include "cli/builds/project_build.h"
#include "cli/common/commands.h"
#include "cli/service/plan.h"
#include "cli/service/project.h"

struct options {
    struct project_options project;
    const char *stack;
    struct build_options builds;
};

static int run_build(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    const struct options *o = options;
    struct build_options builds = o->builds;
    cleanup_of(compose_project) struct compose_project project = {0};
    cleanup_of(plan_reply) struct plan_reply report = {0};
    if (words_n > 0 && (*words[0] == '.' || strchr(words[0], '/')))
        return err_set(
            err, ERR_INVALID,
            "this command builds Compose services, not a directory: add 'build: %.60s' to "
            "a service, then run 'wherry image build'",
            words[0]);
    builds.build = true;
    builds.services = words;
    builds.services_n = (size_t)words_n;
    if (project_load(cli, &o->project, o->stack, &project, err) < 0 ||
        project_build(cli, &project, &builds, &report, err) < 0)
        return err->code;
    report.changes = report.items_n > 0;
    if (cli->json)
        cli_print_json(cli, &plan_item_type, report.items, report.items_n);
    else
        plan_print(&report, "Nothing to build: no service has a build: section.");
    return 0;
}

const struct command command_build = {
    .name = "build",
    .usage = "[-f FILE]... [--pull] [--no-cache] [--node NAME] [--json] [SERVICE...]",
    .summary = "build the images of a Compose file",
    .details = "Build the services that have a build: section, unless their source is unchanged.\n"
               "The build runs on a node with buildah: this machine if it is such a node,\n"
               "otherwise the node with the build cache or the most memory. The next\n"
               "'wherry deploy' runs the new images. It also builds automatically when a source\n"
               "has changed.",
    .examples = "  wherry image build\n"
                "  wherry image build --pull web\n"
                "  wherry image build --no-cache --node n2 && wherry deploy\n",
    .options =
        (const struct arg_option[]){
            PROJECT_OPTIONS(struct options),
            ARG_OPTION(struct options, ARG_TEXT, stack, 0, "stack", "STACK",
                       "stack name (default: name: in the file, or the directory name)"),
            ARG_OPTION(struct options, ARG_TEXTS, builds.args, 0, "build-arg", "NAME=VALUE",
                       "set a Dockerfile ARG; pass the same value to deploy"),
            ARG_OPTION(struct options, ARG_FLAG, builds.pull, 0, "pull", NULL,
                       "rebuild with the latest base images"),
            ARG_OPTION(struct options, ARG_FLAG, builds.no_cache, 0, "no-cache", NULL,
                       "do not use the build cache"),
            ARG_OPTION(struct options, ARG_TEXT, builds.node, 0, "node", "NAME",
                       "build on this node"),
            ARG_END,
        },
    .options_size = sizeof(struct options),
    .words_max = -1,
    .json = true,
    .run = run_build,
};
