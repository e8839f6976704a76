/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/stored_project_access.h"

#include "base/base.h"
#include "base/reason.h"
#include "cluster/api/stored_project.h"
#include "node/common/daemon.h"
#include "node/security/auth/host_access.h"
#include "node/security/auth/takeover_risks.h"
#include "node/security/trust/project_encryption.h"

static bool has_admins_volume(const struct deploy_request *r)
{
    for (size_t i = 0; i < r->own_volumes_n; i++) {
        const struct deploy_volume *v = &r->own_volumes[i];
        if (*str_or_empty(v->folder) ||
            host_access_by_type(v->options, v->options_n, v->labels, v->labels_n))
            return true;
    }
    return false;
}

static bool reaches_host(struct store *store, const char *stack, const char *service,
                         const struct spec *spec)
{
    return host_access_check(store, spec, service, NULL) < 0 ||
           shared_access_check_spec(store, stack, service, spec, NULL) < 0;
}

void stored_files_seal(struct daemon *d, const struct deploy_request *r, struct sealed_project *ret)
{
    if (*str_or_empty(r->commit) || r->stored.len > STORED_PROJECT_MAX)
        return;
    stored_projects_seal(d, str_or_empty(r->name), &r->stored, ret);
    if (ret->key.data.len == 0)
        return;
    ret->for_admins = has_admins_volume(r);
    for (size_t i = 0; i < r->services_n && !ret->for_admins; i++)
        ret->for_admins =
            reaches_host(d->store, r->name, r->services[i].name, &r->services[i].spec);
}

static int open_for(struct api_call *c, const struct stack *stack, struct buf *out, struct err *err)
{
    if (stack->stored.for_admins && caller_is_deployer(&c->caller))
        return err_set(err, ERR_DENIED,
                       "reading the stack's files requires the admin role, because one of its "
                       "services has access to the host");
    return stored_projects_open(c->daemon, stack, out, err);
}

static void describe(const struct stored_project *project, struct pasted_source *source)
{
    const struct bytes *text = &project->files[0].data;
    source->file = str_copy(stored_file_name(project, &project->files[0]));
    source->text = str_printf("%.*s", (int)text->len, text->len ? (const char *)text->data : "");
    for (size_t i = 1; i < project->files_n; i++) {
        const struct stored_file *file = &project->files[i];
        struct pasted_file shown = {.name = str_copy(stored_file_name(project, file))};
        if (file->kind == STORED_PRIVATE) {
            LIST_ADD(source->kept_files) = shown.name;
            continue;
        }
        bytes_set(&shown.data, file->data.data, file->data.len);
        LIST_ADD(source->files) = shown;
    }
    for (size_t i = 0; i < project->variables_n; i++)
        LIST_ADD(source->kept_variables) = str_copy(project->variables[i].key);
    for (size_t i = 0; i < project->profiles_n; i++)
        LIST_ADD(source->options) = str_printf("--profile %s", str_or_empty(project->profiles[i]));
    for (size_t i = 0; i < project->services_n; i++)
        LIST_ADD(source->options) = str_printf("--service %s", str_or_empty(project->services[i]));
}

void stored_files_describe(struct api_call *c, const struct stack *stack,
                           struct pasted_source *source)
{
    cleanup_secret struct buf plain = BUF_INIT;
    cleanup_of(stored_project) struct stored_project project = {0};
    struct err err;
    if (open_for(c, stack, &plain, &err) < 0 ||
        stored_project_decode(plain.data, plain.len, &project, &err) < 0) {
        source->problem = str_copy(err.msg);
        return;
    }
    source->revision = stack->revision;
    describe(&project, source);
}

int stored_files_open(struct api_call *c, struct pasted_order *order, struct err *err)
{
    const char *name = str_or_empty(order->request.stack);
    cleanup_of(stack) struct stack stack = {0};
    cleanup_secret struct buf plain = BUF_INIT;
    if (!caller_sees(&c->caller, name) ||
        store_find(c->daemon->store, TABLE_STACK, name, &stack) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_STACK, name, "no such stack: %.63s",
                              name);
    if (stack.revision != order->request.revision)
        return err_set(err, ERR_CONFLICT,
                       "stack %.63s was deployed again since you opened its files: copy your "
                       "changes, and open them again",
                       name);
    if (open_for(c, &stack, &plain, err) < 0)
        return err_wrap(err, "cannot update stack %.63s", name);
    bytes_set(&order->stored, plain.data, plain.len);
    order->project = steal(&stack.project);
    return 0;
}
