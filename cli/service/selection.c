/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/selection.h"

#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/common/current_project.h"
#include "cli/compose/compose.h"
#include "cli/text/confirm.h"
#include "store/spec/one_off.h"
#include "store/spec/sidecars.h"

bool selection_skips(const struct compose_project *project, const char *service)
{
    for (size_t i = 0; i < project->skipped_n; i++)
        if (str_equal(project->skipped[i], service))
            return true;
    return false;
}

/* The services that the caller may see, of all stacks. */
static int list_services(struct cli *cli, struct service_list_reply *ret, struct err *err)
{
    return cli_call(cli, "service.list", &(struct filter_request){0}, ret, err);
}

/* True if @list has @service of @stack, or with NULL any of its services. */
static bool is_deployed(const struct service_list_reply *list, const char *stack,
                        const char *service)
{
    cleanup_free char *title = service ? str_printf("%s.%s", stack, service) : NULL;
    for (size_t i = 0; i < list->services_n; i++) {
        const struct service_info *info = &list->services[i];
        if (!info->removed &&
            (title ? str_equal(info->name, title) : str_equal(info->stack, stack)))
            return true;
    }
    return false;
}

int selection_find_deployed(struct cli *cli, struct compose_project *project, struct err *err)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    size_t kept = 0;
    if (project->skipped_n > 0 && list_services(cli, &list, err) < 0)
        return err->code;
    for (size_t i = 0; i < project->skipped_n; i++) {
        if (is_deployed(&list, project->name, project->skipped[i]))
            project->skipped[kept++] = project->skipped[i];
        else
            free(project->skipped[i]);
    }
    project->skipped_n = kept;
    return 0;
}

static bool has_service(const struct compose_project *project, const char *name)
{
    for (size_t i = 0; i < project->services_n; i++)
        if (str_equal(project->services[i].name, name))
            return true;
    return selection_skips(project, name);
}

static bool is_selected(const struct compose_project *project, const char *name)
{
    return has_service(project, name) && !selection_skips(project, name);
}

void selection_spared_release(struct selection_spared *spared)
{
    for (size_t i = 0; i < spared->names_n; i++)
        free(spared->names[i]);
    free(spared->names);
    free(spared->left);
}

static void spare(struct selection_spared *spared, const char *name, bool is_left)
{
    LIST_ADD(spared->names) = str_copy(name);
    if (is_left)
        LIST_ADD(spared->left) = spared->names[spared->names_n - 1];
}

void selection_drop_sidecars(struct cli *cli, const struct compose_project *project,
                             struct deploy_request *request, struct selection_spared *spared)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    struct err ignored; /* the stack is new, or the deploy itself reports it */
    cleanup_of(status_reply) struct status_reply status = {0};
    if (cli_call(cli, "cluster.status", &(struct empty){0}, &status, &ignored) < 0 ||
        status.level >= POD_LEVEL ||
        cli_call(cli, "service.list", &(struct filter_request){project->name}, &list, &ignored) < 0)
        return;
    for (size_t i = 0; i < list.services_n; i++) {
        const struct service_info *info = &list.services[i];
        const char *dot = strchr(str_or_empty(info->name), '.');
        if (!dot || info->removed || !str_equal(info->stack, project->name) ||
            is_selected(project, dot + 1))
            continue;
        if (info->spec.sidecar && !has_service(project, dot + 1) &&
            is_selected(project, info->spec.network_of))
            request->prune = true;
        else
            spare(spared, dot + 1, !one_off_applies(&info->spec));
    }
    if (request->prune) {
        request->keep = spared->names;
        request->keep_n = spared->names_n;
    }
}

int selection_confirm_prune(struct cli *cli, const struct compose_project *project, struct err *err)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    cleanup_buf struct buf text = BUF_INIT;
    if (list_services(cli, &list, err) < 0)
        return err->code;
    for (size_t i = 0; i < list.services_n; i++) {
        const struct service_info *info = &list.services[i];
        const char *dot = strchr(str_or_empty(info->name), '.');
        if (dot && !info->removed && str_equal(info->stack, project->name) &&
            !has_service(project, dot + 1) && !one_off_applies(&info->spec))
            buf_printf(&text, "%s is not in the manifests, and would be removed.\n", info->name);
    }
    if (text.len == 0)
        return 0;
    buf_puts(&text, "They came through a pipe, so they may be incomplete if a command failed.");
    return confirm(text.data, "deploy", err);
}

void selection_describe(const struct compose_project *project, struct plan_reply *plan)
{
    for (size_t i = 0; i < plan->items_n; i++) {
        struct plan_item *item = &plan->items[i];
        const char *dot = strchr(str_or_empty(item->object), '.');
        if (!str_equal(item->action, "leave") || !dot || !selection_skips(project, dot + 1))
            continue;
        free(item->detail);
        item->detail = str_copy("not selected by --profile or --service");
    }
}

int selection_check_stack_name(struct cli *cli, const char *stack, struct err *err)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    cleanup_free char *usual = current_project_stack(stack, NULL);
    struct err ignored; /* the deploy itself reports a cluster that does not answer */
    if (!usual || list_services(cli, &list, &ignored) < 0 || is_deployed(&list, stack, NULL) ||
        !is_deployed(&list, usual, stack))
        return 0;
    return err_set(err, ERR_INVALID,
                   "'%s' is a service of stack %s; use --service %s to select it, or set "
                   "COMPOSE_PROJECT_NAME=%s to create a second stack",
                   stack, usual, stack, stack);
}
