/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/deploy_findings.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/compose/compose.h"
#include "cli/text/confirm.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

enum deployer deployer_of(bool strict, bool yes)
{
    if (strict)
        return DEPLOYER_STRICT;
    return !yes && confirm_is_possible() ? DEPLOYER_PERSON : DEPLOYER_SCRIPT;
}

/* Without a time of birth, a new directory might have the inode of a deleted one. */
static char *identify_directory(const char *file)
{
    char host[HOST_NAME_MAX + 1] = "";
    cleanup_free char *path = str_printf("%.*s/", (int)(strrchr(file, '/') - file), file);
    const int64_t born_ms = file_born_ms(AT_FDCWD, path);
    struct stat st;
    gethostname(host, sizeof(host) - 1);
    return born_ms > 0 && stat(path, &st) == 0
               ? str_printf("%s %" PRId64 " %" PRId64, host, (int64_t)st.st_ino, born_ms)
               : NULL;
}

void deploy_findings_prepare(struct compose_project *project, enum deployer who,
                             struct deploy_request *request)
{
    struct stack_inputs *inputs = &project->read.inputs;
    if (project->unnamed && !inputs->directory && *str_or_empty(project->file) == '/')
        inputs->directory = identify_directory(project->file);
    request->files = project->read;
    request->files.is_whole = request->files.inputs.is_known = true;
    request->files.is_unnamed = project->unnamed;
    request->on_danger = who == DEPLOYER_SCRIPT      ? DANGER_WARN
                         : who == DEPLOYER_CONFIRMED ? DANGER_ACCEPT
                                                     : DANGER_REFUSE;
}

int deploy_findings_judge(const struct plan_reply *plan, size_t shown, enum deployer who,
                          const char *what, struct err *err)
{
    const struct deploy_finding *first = NULL;
    for (size_t i = 0; i < plan->findings_n; i++) {
        const struct deploy_finding *f = &plan->findings[i];
        if (f->level != DEPLOY_DANGEROUS || f->is_confirmed)
            continue;
        first = first ?: f;
        if (i >= shown && !(f == first && who == DEPLOYER_STRICT)) /* that one is the error */
            cli_warn("%s", str_or_empty(f->message));
    }
    if (first && who == DEPLOYER_STRICT)
        return err_set_reason(err, ERR_DANGEROUS, reason_parse(first->reason), first->object, "%s",
                              str_or_empty(first->message));
    if (!first || who != DEPLOYER_PERSON)
        return 0;
    return confirm("", what, err) < 0 ? err->code : 1;
}

bool deploy_findings_has(const struct plan_reply *plan, const char *text)
{
    for (size_t i = 0; i < plan->findings_n; i++)
        if (plan->findings[i].level == DEPLOY_DANGEROUS &&
            str_equal(plan->findings[i].message, text))
            return true;
    return false;
}

bool deploy_findings_is_item(const struct plan_reply *plan, const char *text)
{
    for (size_t i = 0; i < plan->items_n; i++) {
        const struct plan_item *item = &plan->items[i];
        cleanup_free char *line = str_equal(item->action, "data")
                                      ? str_printf("%s: %s", item->object, item->detail)
                                      : NULL;
        if (line && str_equal(line, text))
            return true;
    }
    return false;
}

void deploy_findings_add_items(struct plan_reply *plan)
{
    for (size_t i = 0; i < plan->findings_n; i++) {
        const struct deploy_finding *f = &plan->findings[i];
        if (f->level == DEPLOY_DANGEROUS && !deploy_findings_is_item(plan, f->message))
            LIST_ADD(plan->items) = (struct plan_item){.action = str_copy("dangerous"),
                                                       .object = str_copy(f->object),
                                                       .node = str_copy(""),
                                                       .detail = str_copy(f->message),
                                                       .reason = str_copy(f->reason)};
    }
}
