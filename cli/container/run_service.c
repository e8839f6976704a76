/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/container/run_service.h"

#include "base/base.h"
#include "cli/builds/project_build.h"
#include "cli/common/cli.h"
#include "cli/common/current_project.h"
#include "cli/compose/compose_reader.h"
#include "cli/mounts/local_mounts.h"
#include "cli/service/compose_compat.h"
#include "cli/service/project.h"
#include "store/spec/one_off.h"
#include "store/spec/pre_start.h"

#include <fcntl.h>
#include <unistd.h>

/* --- image or service ------------------------------------------------------------------------- */

/* A plan asks the nodes and the registry. It warns when neither could tell. */
static bool image_exists(struct cli *cli, const char *image)
{
    char name[] = "run", project[] = "wherry run";
    struct deploy_spec service = {.name = name, .spec = {.image = (char *)image, .replicas = 1}};
    struct deploy_request request = {
        .name = name, .project = project, .brief = true, .services = &service, .services_n = 1};
    cleanup_of(plan_reply) struct plan_reply plan = {0};
    struct err err;
    int rv = cli_call(cli, "stack.plan", &request, &plan, &err);
    return rv == 0 ? plan.warnings_n == 0 : rv != ERR_NOTFOUND && rv != ERR_DENIED;
}

/* "bitnami/redis:7" is called "redis". */
static bool is_called(const char *image, const char *word)
{
    const char *slash = strrchr(image, '/');
    const char *base = slash ? slash + 1 : image;
    return strcspn(base, ":@") == strlen(word) && str_starts(base, word);
}

bool run_service_is_meant(struct cli *cli, const char *word)
{
    cleanup_free char *image = NULL;
    cleanup_free char *stack = strpbrk(word, "/:@") ? NULL : current_project_stack(word, &image);
    if (!stack)
        return false;
    /* While its registry is unreachable, the service's own image must not look like no image. */
    bool is_own = is_called(str_or_empty(image), word) && !strchr(str_or_empty(image), '/');
    if (!is_own && !image_exists(cli, word))
        return true;
    cli_warn("running the image %s, not the Compose service of that name; add --service to run the "
             "service %s.%s",
             word, stack, word);
    return false;
}

/* --- the job ---------------------------------------------------------------------------------- */

/* What belongs to the service as a server, and not to one more container like its own. */
static void make_one_off(struct spec *spec)
{
    static const char *const dropped[] = {"ports",      "routes",   "health",      "restart",
                                          "update",     "rollback", "auto_update", "job",
                                          "single",     "lease_ms", "on_change",   "max_per_node",
                                          "post_start", "pre_stop", "autoscale",   "hostname",
                                          "stateful",   "liveness", "startup",     "lifecycle"};
    for (size_t i = 0; i < spec_type.fields_n; i++)
        for (size_t k = 0; k < ARRAY_SIZE(dropped); k++)
            if (str_equal(spec_type.fields[i].name, dropped[k]))
                record_field_clear(&spec_type.fields[i], spec);
    for (size_t i = 0; i < spec->networks_n; i++) {
        struct attachment *a = &spec->networks[i];
        struct attachment plain = {.network = steal(&a->network), .full = a->full};
        record_release(&attachment_type, a);
        *a = plain;
    }
    for (size_t i = 0; i < spec->mounts_n; i++) /* it is no replica, so these are anonymous */
        free(steal(&spec->mounts[i].per_replica));
    for (size_t i = 0; i < spec->depends_on_n; i++)
        spec->depends_on[i].restart = false;
    pre_start_drop(spec);
    spec->wants_rebalance = false; /* no job is rebalanced, and older nodes refuse the field */
    spec->mode = MODE_REPLICATED_JOB;
    spec->replicas = 1;
    spec->restart.condition = RESTART_NONE;
}

/* Labels are sorted by their keys. */
static void label_one_off(struct spec *spec, const char *service)
{
    if (one_off_applies(spec))
        return;
    size_t at = spec->labels_n;
    LIST_ADD(spec->labels) = (struct pair){0};
    for (; at > 0 && strcmp(spec->labels[at - 1].key, ONE_OFF_LABEL) > 0; at--)
        spec->labels[at] = spec->labels[at - 1];
    spec->labels[at] = (struct pair){.key = str_copy(ONE_OFF_LABEL), .value = str_copy(service)};
}

static void take_text(char **to, char **from)
{
    if (!*str_or_empty(*from))
        return;
    free(*to);
    *to = steal(from);
}

static void exchange_words(char ***a, size_t *a_n, char ***b, size_t *b_n)
{
    char **words = *a;
    size_t n = *a_n;
    *a = *b;
    *a_n = *b_n;
    *b = words;
    *b_n = n;
}

static void take_environment(struct spec *spec, const struct spec *given)
{
    struct compose_env env = {0};
    const struct spec *both[] = {spec, given};
    for (size_t i = 0; i < ARRAY_SIZE(both); i++)
        for (size_t k = 0; k < both[i]->environment_n; k++) {
            cleanup_free char *name = str_copy(both[i]->environment[k]);
            char *value = name;
            strsep(&value, "=");
            compose_env_add(&env, name, value);
        }
    compose_env_settle(&env);
    while (spec->environment_n > 0)
        free(spec->environment[--spec->environment_n]);
    for (size_t i = 0; i < env.n; i++)
        LIST_ADD(spec->environment) = str_printf("%s=%s", env.pairs[i].key, env.pairs[i].value);
    compose_env_release(&env);
}

static void take_mount(struct compose_project *project, struct spec *spec,
                       const struct mount_spec *mount)
{
    size_t at = 0;
    while (at < spec->mounts_n && !str_equal(spec->mounts[at].target, mount->target))
        at++;
    if (at == spec->mounts_n)
        LIST_ADD(spec->mounts) = (struct mount_spec){0};
    record_release(&mount_spec_type, &spec->mounts[at]);
    record_copy(&mount_spec_type, mount, &spec->mounts[at]);
    if (mount->kind == MOUNT_VOLUME && *str_or_empty(mount->source))
        LIST_ADD(project->volumes) = str_copy(mount->source);
}

static void take_given(struct compose_project *project, struct spec *spec, struct spec *given)
{
    if (given->entrypoint_set)
        exchange_words(&spec->entrypoint, &spec->entrypoint_n, &given->entrypoint,
                       &given->entrypoint_n);
    if (given->command_set)
        exchange_words(&spec->command, &spec->command_n, &given->command, &given->command_n);
    spec->entrypoint_set |= given->entrypoint_set;
    spec->command_set |= given->command_set;
    spec->options.tty = given->options.tty;
    spec->options.stdin_open = given->options.stdin_open;
    take_text(&spec->user, &given->user);
    take_text(&spec->working_dir, &given->working_dir);
    take_environment(spec, given);
    for (size_t i = 0; i < given->mounts_n; i++)
        take_mount(project, spec, &given->mounts[i]);
    for (size_t i = 0; i < given->constraints_n; i++)
        record_copy(&constraint_type, &given->constraints[i], &LIST_ADD(spec->constraints));
}

/* True when @given has nothing that take_given() would leave behind. */
static bool is_supported(const struct spec *given)
{
    struct spec rest = *given; /* shallow */
    rest.image = rest.user = rest.working_dir = NULL;
    rest.entrypoint_n = rest.command_n = rest.environment_n = 0;
    rest.mounts_n = rest.constraints_n = 0;
    rest.entrypoint_set = rest.command_set = false;
    rest.options.tty = rest.options.stdin_open = false;
    return record_equal(&spec_type, &rest, &(struct spec){0});
}

/* Its dependencies were read with it, but are left as they are deployed. */
static void keep_only(struct compose_project *project, const char *service)
{
    size_t kept = 0;
    for (size_t i = 0; i < project->services_n; i++) {
        struct compose_service *s = &project->services[i];
        if (str_equal(s->written ? s->written : s->name, service))
            project->services[kept++] = *s;
        else
            record_release(&compose_service_type, s);
    }
    project->services_n = kept;
    check(kept == 1);
    project->services[0].lacks_restart = false; /* make_one_off() gives it a policy */
}

/* Standard output is the command's alone, so progress goes to standard error. */
static int prepare(struct cli *cli, struct compose_project *project, const char *service,
                   struct err *err)
{
    cleanup_close int output = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
    if (output >= 0)
        dup2(STDERR_FILENO, STDOUT_FILENO);
    int rv = compose_compat_check(cli, project, err);
    if (rv == 0)
        rv = project_build(cli, project, &(struct build_options){0}, NULL, err);
    keep_only(project, service);
    if (rv == 0)
        rv = local_mounts_prepare(cli, project, &(struct local_mounts_options){0}, err);
    fflush(stdout);
    if (output >= 0)
        dup2(output, STDOUT_FILENO);
    return rv;
}

int run_service_load(struct cli *cli, const char *service, const char *name, struct spec *given,
                     struct compose_project *ret, struct err *err)
{
    struct project_options options = {.services = {.items = &service, .n = 1}};
    struct compose_project project;
    if (!is_supported(given))
        return err_set(err, ERR_INVALID,
                       "unsupported option: running a service accepts only -e, --env-file, -i, -t, "
                       "-u, -v, -w, "
                       "--entrypoint, --name and --node; set anything else in the Compose file");
    if (project_load(cli, &options, NULL, &project, err) < 0)
        return err->code;
    if (prepare(cli, &project, service, err) < 0) {
        compose_project_release(&project);
        return err->code;
    }
    struct compose_service *job = &project.services[0];
    make_one_off(&job->spec);
    label_one_off(&job->spec, service);
    take_given(&project, &job->spec, given);
    free(job->name);
    job->name = str_copy(name);
    *ret = project;
    return 0;
}
