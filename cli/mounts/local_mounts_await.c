/* SPDX-License-Identifier: Apache-2.0 */
/* Waits for the files that a node writes only after it has stopped a volume's writers. */
#include "cli/mounts/local_mounts.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"

#include <unistd.h>

enum {
    CONFLICT_POLL_US = 500000,
};

static bool has_found_conflict(const struct compose_project *project)
{
    for (size_t i = 0; i < project->read.findings_n; i++)
        if (reason_parse(project->read.findings[i].reason) == REASON_FILE_CONFLICT)
            return true;
    return false;
}

static bool has_reloading_user(const struct compose_project *project, const char *volume)
{
    for (size_t i = 0; i < project->services_n; i++) {
        const struct spec *spec = &project->services[i].spec;
        for (size_t k = 0; k < spec->mounts_n && *str_or_empty(spec->on_change); k++)
            if (str_equal(spec->mounts[k].source, volume))
                return true;
    }
    return false;
}

/* Return ERR_TIMEOUT, as for a wait that ends now, if a node still has a conflict in @volume. */
static int check_merged(struct cli *cli, const struct compose_project *project,
                        const struct files_look_reply *look, const struct files_volume *volume,
                        struct err *err)
{
    for (size_t i = 0; i < look->members_n; i++) {
        cleanup_of(files_compare_reply) struct files_compare_reply reply = {0};
        const struct files_compare_request request = {.node = look->members[i],
                                                      .stack = project->name,
                                                      .volume = volume->name,
                                                      .digest = volume->files};
        if (*str_or_empty(volume->home) && !str_equal(volume->home, request.node))
            continue;
        if (cli_call(cli, "files.compare", &request, &reply, err) < 0)
            return err->code;
        if (reply.conflicts.first_n > 0)
            return err_set(err, ERR_TIMEOUT,
                           "%.60s in volume %.60s has not been replaced yet; see 'wherry ps' and "
                           "the log of node %.40s",
                           str_or_empty(reply.conflicts.first[0]), volume->name, request.node);
    }
    return 0;
}

static int check_all_merged(struct cli *cli, const struct compose_project *project, struct err *err)
{
    cleanup_of(files_look_reply) struct files_look_reply look = {0};
    const struct files_look_request request = {.stack = project->name, .folder = project->file};
    int rv = cli_call(cli, "files.look", &request, &look, err);
    for (size_t i = 0; i < look.volumes_n && rv == 0; i++)
        if (*str_or_empty(look.volumes[i].files) &&
            has_reloading_user(project, look.volumes[i].name))
            rv = check_merged(cli, project, &look, &look.volumes[i], err);
    return rv;
}

int local_mounts_await(struct cli *cli, const struct compose_project *project, int64_t timeout_ms,
                       struct err *err)
{
    const int64_t end_ms = clock_boot_ms() + timeout_ms;
    struct err why;
    while (has_found_conflict(project) && check_all_merged(cli, project, &why) < 0) {
        if (clock_boot_ms() >= end_ms || (why.code != ERR_TIMEOUT && !cli_may_retry(why.code)))
            return err_set_from(err, &why, why.code, "%s", why.msg);
        usleep(CONFLICT_POLL_US);
    }
    return 0;
}
