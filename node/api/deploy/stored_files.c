/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/stored_files.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cluster/api/stored_project.h"
#include "node/common/daemon.h"
#include "node/security/auth/host_access.h"
#include "node/security/auth/shared_access.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"
#include "node/security/trust/project_encryption.h"
#include "store/deploy/deploy_history.h"
#include "store/level.h"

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

static void seal_for(struct daemon *d, const struct deploy_request *r, const struct bytes *plain,
                     struct sealed_project *ret)
{
    if (plain->len > STORED_PROJECT_MAX)
        return;
    project_encryption_seal(d, str_or_empty(r->name), plain, ret);
    if (ret->key.data.len == 0)
        return;
    ret->for_admins = has_admins_volume(r);
    for (size_t i = 0; i < r->services_n && !ret->for_admins; i++)
        ret->for_admins =
            reaches_host(d->store, r->name, r->services[i].name, &r->services[i].spec);
}

/* Encode @pasted with only the names of its added files, which may have secrets. */
static void strip_pasted(const struct bytes *pasted, struct buf *out)
{
    cleanup_of(pasted_source) struct pasted_source source = {0};
    record_decode(&pasted_source_type, pasted->data, pasted->len, false, &source, NULL);
    for (size_t i = 0; i < source.files_n; i++)
        LIST_ADD(source.missing) = str_copy(source.files[i].name);
    record_encode(&pasted_source_type,
                  &(struct pasted_source){.text = source.text,
                                          .missing = source.missing,
                                          .missing_n = source.missing_n},
                  out);
}

void stored_files_attach(struct daemon *d, const struct deploy_request *r, struct buf *text,
                         struct change_stack_deploy *change)
{
    cleanup_secret struct buf project = BUF_INIT;
    if (*str_or_empty(r->commit))
        return;
    if (r->source.len == 0 || r->source.len > STACK_SOURCE_MAX ||
        store_level(d->store) < DEPLOY_RECORD_LEVEL) {
        seal_for(d, r, &r->stored, &change->stored);
        return;
    }
    record_encode(&stored_project_type, &(struct stored_project){.pasted = r->source}, &project);
    seal_for(d, r, &(struct bytes){(unsigned char *)project.data, project.len}, &change->stored);
    if (change->stored.key.data.len == 0) /* the Compose file may be the only copy */
        strip_pasted(&r->source, text);
    change->source = (struct bytes){(unsigned char *)text->data, text->len};
}

/* Decrypt the files of @record, which may be NULL, into the empty @plain and @ret. */
static int open_for(struct api_call *c, const struct deploy_record *record, struct buf *plain,
                    struct stored_project *ret, struct err *err)
{
    const struct seal_key *key;
    if (!record || !deploy_record_has_files(record))
        return err_set(err, ERR_NOTFOUND, "the stack's files are not stored in the cluster");
    const struct recorded_files *files = &record->files;
    if (files->source.len > 0) {
        bytes_set(&ret->pasted, files->source.data, files->source.len);
        return 0;
    }
    if (files->stored.for_admins && caller_is_deployer(&c->caller))
        return err_set(err, ERR_DENIED,
                       "reading the stack's files requires the admin role, because one of its "
                       "services has access to the host");
    if (keys_current(c->daemon->trust->keys, &key, err) < 0 ||
        project_encryption_open(key, record->stack, &files->stored, plain, err) < 0)
        return err->code;
    return stored_project_decode(plain->data, plain->len, ret, err);
}

static int open_current(struct api_call *c, const struct stack *stack, struct buf *plain,
                        struct stored_project *ret, struct err *err)
{
    cleanup_history struct deploy_history history =
        deploy_history_read(c->daemon->store, stack, clock_wall_ms());
    return open_for(c, deploy_history_last(&history), plain, ret, err);
}

/* Any deployer could have sent these bytes, so unreadable ones count as none. */
static void decode_pasted(const struct stored_project *project, struct pasted_source *ret)
{
    record_decode(&pasted_source_type, project->pasted.data, project->pasted.len, false, ret, NULL);
}

static void list_options(const struct stored_project *project, char ***options, size_t *n)
{
    for (size_t i = 0; i < project->profiles_n; i++)
        ARRAY_ADD(*options, *n) = str_printf("--profile %s", str_or_empty(project->profiles[i]));
    for (size_t i = 0; i < project->services_n; i++)
        ARRAY_ADD(*options, *n) = str_printf("--service %s", str_or_empty(project->services[i]));
    if (project->no_deps)
        ARRAY_ADD(*options, *n) = str_copy("--no-deps");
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
    list_options(project, &source->options, &source->options_n);
}

void stored_files_describe(struct api_call *c, const struct stack *stack,
                           struct pasted_source *source)
{
    cleanup_secret struct buf plain = BUF_INIT;
    cleanup_of(stored_project) struct stored_project project = {0};
    struct err err;
    if (open_current(c, stack, &plain, &project, &err) < 0) {
        source->problem = str_copy(err.msg);
    } else if (project.files_n == 0) {
        decode_pasted(&project, source);
    } else {
        source->revision = stack->revision;
        describe(&project, source);
    }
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
    cleanup_of(stored_project) struct stored_project project = {0};
    if (open_current(c, &stack, &plain, &project, err) < 0)
        return err_wrap(err, "cannot update stack %.63s", name);
    if (project.files_n == 0)
        return err_set(err, ERR_NOTFOUND,
                       "cannot update stack %.63s: it was pasted, so send its files without a "
                       "revision",
                       name);
    bytes_set(&order->stored, plain.data, plain.len);
    order->project = steal(&stack.project);
    return 0;
}

/* --- for 'wherry checkout' -------------------------------------------------------------------- */

static void export_file(struct stack_files_reply *reply, const char *name, const void *data,
                        size_t len)
{
    struct pasted_file *file = &LIST_ADD(reply->files);
    *file = (struct pasted_file){.name = str_copy(name)};
    bytes_set(&file->data, data, len);
}

static void export_pasted(const struct stored_project *project, struct stack_files_reply *reply)
{
    cleanup_of(pasted_source) struct pasted_source source = {0};
    decode_pasted(project, &source);
    export_file(reply, "compose.yaml", source.text, strlen(str_or_empty(source.text)));
    reply->named = 1;
    for (size_t i = 0; i < source.files_n; i++)
        export_file(reply, source.files[i].name, source.files[i].data.data,
                    source.files[i].data.len);
    for (size_t i = 0; i < source.missing_n; i++)
        LIST_ADD(reply->warnings) =
            str_printf("%s was not stored", str_or_empty(source.missing[i]));
}

static void export_stored(const struct stored_project *project, struct stack_files_reply *reply)
{
    for (int named = 1; named >= 0; named--)
        for (size_t i = 0; i < project->files_n; i++) {
            const struct stored_file *file = &project->files[i];
            if ((file->kind == STORED_NAMED) != named)
                continue;
            export_file(reply, stored_file_name(project, file), file->data.data, file->data.len);
            reply->named += named;
        }
    for (size_t i = 0; i < project->variables_n; i++)
        record_copy(&pair_type, &project->variables[i], &LIST_ADD(reply->variables));
    for (size_t i = 0; i < project->secret_names_n; i++)
        LIST_ADD(reply->warnings) = str_printf("%s came from an encrypted file, and is now in "
                                               "clear; encrypt it again before you deploy",
                                               str_or_empty(project->secret_names[i]));
    list_options(project, &reply->options, &reply->options_n);
}

static void warn_of_unstored(const struct deploy_record *record, struct stack_files_reply *reply)
{
    for (size_t i = 0; i < record->services_n; i++) {
        const struct recorded_service *service = &record->services[i];
        if (*str_or_empty(service->spec.built.source))
            LIST_ADD(reply->warnings) =
                str_printf("the build context of %s is not included", service->name);
        for (size_t k = 0; k < service->spec.mounts_n; k++) {
            const struct mount_spec *mount = &service->spec.mounts[k];
            if (*str_or_empty(mount->digest) || mount->in_place)
                LIST_ADD(reply->warnings) =
                    str_printf("the files that %s mounts at %s are not included; 'wherry container "
                               "cp' copies them from a task",
                               service->name, mount->target);
        }
    }
}

int stored_files_export(struct api_call *c, const struct deploy_record *record,
                        struct stack_files_reply *reply, struct err *err)
{
    cleanup_secret struct buf plain = BUF_INIT;
    cleanup_of(stored_project) struct stored_project project = {0};
    if (!deploy_record_has_files(record) && *str_or_empty(record->author.commit))
        return err_set(err, ERR_NOTFOUND, "deploy %" PRId64 " came from git: check out commit %s",
                       record->number, record->author.commit);
    if (open_for(c, record, &plain, &project, err) < 0)
        return err_wrap(err, "deploy %" PRId64, record->number);
    reply->number = record->number;
    if (project.files_n == 0) {
        export_pasted(&project, reply);
    } else {
        export_stored(&project, reply);
        warn_of_unstored(record, reply);
    }
    if (record->files.are_outdated)
        LIST_ADD(reply->warnings) = str_printf(
            "these files lack the changes of %s %" PRId64 ", which had none of its own; see "
            "'wherry history %s'",
            deploy_record_is_rollback(record) ? "the partial rollback" : "deploy", record->number,
            record->stack);
    if (deploy_record_outcome(record) == TRIAL_FAILED)
        LIST_ADD(reply->warnings) = str_printf("deploy %" PRId64 " has failed", record->number);
    return 0;
}
