/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/compose_compat.h"

#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/compose/compose.h"
#include "cluster/api/api.h"

static bool has_mount(const struct spec *spec, const struct mount_spec *mount)
{
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *m = &spec->mounts[i];
        if (str_equal(str_or_empty(m->source), str_or_empty(mount->source)) &&
            str_equal(str_or_empty(m->subpath), str_or_empty(mount->subpath)))
            return true;
    }
    return false;
}

static bool has_variable(const struct spec *spec, const char *pair)
{
    for (size_t i = 0; i < spec->environment_n; i++)
        if (str_equal(spec->environment[i], pair))
            return true;
    return false;
}

static int check_service(struct cli *cli, const char *title, const struct spec *now,
                         const struct spec *former, struct err *err)
{
    cleanup_of(service_info) struct service_info deployed = {0};
    cleanup_of(name_request) struct name_request request = {.name = str_copy(title)};
    struct err failed;
    int rv = cli_call(cli, "service.inspect", &request, &deployed, &failed);
    if (rv < 0 && rv != ERR_NOTFOUND) {
        *err = failed;
        return rv;
    }
    for (size_t i = 0; i < former->mounts_n; i++) {
        const struct mount_spec *m = &former->mounts[i];
        const char *subpath = str_or_empty(m->subpath);
        if (has_mount(now, m))
            continue;
        cleanup_free char *place = str_printf("%s%s%s", m->source, *subpath ? "/" : "", subpath);
        if (has_mount(&deployed.spec, m))
            return err_set(
                err, ERR_INVALID,
                "%.50s would lose access to its data, because COMPOSE_PROJECT_NAME is "
                "now the stack name; to keep the data, mount '%.80s' without using that variable",
                title, place);
        if (rv == ERR_NOTFOUND)
            cli_warn("%s may not find its data: if it ran under Wherry 0.8.0, which did not set "
                     "COMPOSE_PROJECT_NAME, the data is in '%s'; mount that location to use it",
                     title, place);
    }
    for (size_t i = 0; i < former->environment_n; i++) {
        const char *pair = former->environment[i];
        if (!has_variable(now, pair) && has_variable(&deployed.spec, pair))
            cli_warn("%s: environment variable %.*s will change, because COMPOSE_PROJECT_NAME is "
                     "now the stack name",
                     title, (int)strcspn(pair, "="), pair);
    }
    return 0;
}

/* Append @rest to @words if that gives @deployed. */
static bool restore_rest(char ***words, size_t *n, char *const *rest, size_t rest_n,
                         char *const *deployed, size_t deployed_n)
{
    if (rest_n == 0 || *n + rest_n != deployed_n)
        return false;
    for (size_t i = 0; i < deployed_n; i++)
        if (!str_equal(deployed[i], i < *n ? (*words)[i] : rest[i - *n]))
            return false;
    for (size_t i = 0; i < rest_n; i++)
        ARRAY_ADD(*words, *n) = str_copy(rest[i]);
    return true;
}

static int keep_command(struct cli *cli, const char *stack, struct compose_service *s,
                        struct err *err)
{
    cleanup_of(service_info) struct service_info deployed = {0};
    cleanup_of(name_request) struct name_request request = {str_printf("%s.%s", stack, s->name)};
    struct err failed;
    int rv = cli_call(cli, "service.inspect", &request, &deployed, &failed);
    if (rv < 0 && rv != ERR_NOTFOUND) {
        *err = failed;
        return rv;
    }
    if (rv < 0 || deployed.removed || str_equal(deployed.state, "failing") ||
        str_equal(deployed.state, "failed"))
        return 0;
    bool kept = restore_rest(&s->spec.command, &s->spec.command_n, s->command_rest,
                             s->command_rest_n, deployed.spec.command, deployed.spec.command_n);
    kept |=
        restore_rest(&s->spec.entrypoint, &s->spec.entrypoint_n, s->entrypoint_rest,
                     s->entrypoint_rest_n, deployed.spec.entrypoint, deployed.spec.entrypoint_n);
    if (kept)
        cli_warn(
            "%s still gets the shell operator (such as &&) in its command, and the words after it, "
            "as plain arguments, because it is deployed that way; quote the operator or remove it",
            request.name);
    return 0;
}

int compose_compat_check(struct cli *cli, struct compose_project *project, struct err *err)
{
    for (size_t i = 0; i < project->services_n; i++) {
        struct compose_service *s = &project->services[i];
        if (s->command_rest_n + s->entrypoint_rest_n > 0 &&
            keep_command(cli, project->name, s, err) < 0)
            return err->code;
    }
    for (size_t i = 0; i < project->former_n; i++)
        for (size_t k = 0; k < project->services_n; k++) {
            const struct compose_service *former = &project->former[i],
                                         *now = &project->services[k];
            if (!str_equal(former->name, now->name) ||
                record_equal(&spec_type, &former->spec, &now->spec))
                continue;
            cleanup_free char *title = str_printf("%s.%s", project->name, now->name);
            if (check_service(cli, title, &now->spec, &former->spec, err) < 0)
                return err->code;
        }
    return 0;
}
