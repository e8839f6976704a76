/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/stored_update.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "cli/common/cli.h"
#include "cli/compose/compose_inputs.h"
#include "cli/compose/compose_reader.h"
#include "cli/compose/compose_source.h"
#include "cli/service/compose_compat.h"
#include "cli/service/data_keys.h"
#include "cli/service/deployed_files.h"
#include "cli/service/project.h"

#include <errno.h>
#include <unistd.h>

struct stored_update {
    const struct pasted_order *order;
    struct stored_project stored;
    char *directory;
    struct arg_texts files;        /* the named Compose files; borrowed from @stored */
    struct compose_env variables;  /* that the edit sets */
    struct compose_project before; /* without the edit */
    struct buf json;
};

static const char *lookup(void *data, const char *name)
{
    const struct stored_update *u = data;
    const char *value = compose_env_get(&u->variables, name);
    return value ? value : compose_inputs_find_variable(&u->stored, name);
}

/* A new value of a secret variable is a secret too. */
static bool is_secret(void *data, const char *name)
{
    const struct stored_update *u = data;
    for (size_t i = 0; i < u->stored.secret_names_n; i++)
        if (str_equal(u->stored.secret_names[i], name))
            return true;
    return compose_env_is_secret(&u->variables, name);
}

/* Say what to do about @err, which only the command line can get past. */
static int refer_to_command_line(const struct stored_update *u, struct err *err)
{
    cli_warn("%s", err->msg);
    return err_set(err, ERR_UNSUPPORTED,
                   "the web UI cannot make this update: run 'wherry deploy' in %.150s",
                   str_or_empty(u->order->project));
}

static int write_file(const char *path, const void *data, size_t len, struct err *err)
{
    cleanup_free char *parent = compose_source_path(path, "..");
    if (file_mkdirs(parent, 0755, err) < 0)
        return err->code;
    return file_write_fast(path, data, len, 0644, err);
}

static int put_stored(struct stored_update *u, struct err *err)
{
    const struct stored_project *stored = &u->stored;
    u->directory = compose_source_path(stored->files[0].path, "..");
    u->files.items = mem_alloc(stored->files_n, sizeof(*u->files.items));
    for (size_t i = 0; i < stored->files_n; i++) {
        const struct stored_file *file = &stored->files[i];
        const char *name = stored_file_name(stored, file);
        if (write_file(file->path, file->data.data, file->data.len, err) < 0)
            return err->code;
        if (file->kind == STORED_NAMED) /* "-" would be standard input again */
            u->files.items[u->files.n++] = str_equal(name, "-") ? file->path : name;
    }
    if (stored->home)
        setenv("HOME", stored->home, 1);
    return chdir(u->directory) < 0 ? err_errno(err, errno, "enter %.150s", u->directory) : 0;
}

/* This catches whatever the recording missed, and a reader that differs from the command line's. */
static int read_before(struct stored_update *u, struct cli *cli, struct err *err)
{
    cleanup_data_keys struct data_keys keys = {.cli = cli};
    const struct stored_project *stored = &u->stored;
    const struct compose_options options = {.file = u->files.items[0],
                                            .over = u->files.items + 1,
                                            .over_n = u->files.n - 1,
                                            .stack = u->order->request.stack,
                                            .profiles = (const char *const *)stored->profiles,
                                            .profiles_n = stored->profiles_n,
                                            .services = (const char *const *)stored->services,
                                            .services_n = stored->services_n,
                                            .no_deps = stored->no_deps,
                                            .lookup = lookup,
                                            .lookup_is_secret = is_secret,
                                            .lookup_data = u,
                                            .unwrap = data_keys_unwrap,
                                            .unwrap_data = &keys};
    struct compose_errors errors = {0};
    int rv = compose_load(&options, &u->before, &errors);
    if (rv < 0)
        err_set(err, rv,
                "cannot edit this stack, because the node cannot load its saved Compose files: %s",
                errors.items[0].text);
    compose_errors_release(&errors);
    if (rv < 0)
        return rv;
    cleanup_free char *digest = compose_inputs_digest(&u->before);
    if (str_equal(digest, stored->digest))
        return 0;
    return err_set(err, ERR_CONFLICT,
                   "the stored files do not give the same result on the node as on the command "
                   "line, possibly because their Wherry versions differ");
}

static char *path_of(const struct stored_update *u, const char *name)
{
    cleanup_free char *path = str_printf("%s/%s", *name == '/' ? "" : u->directory, name);
    return compose_source_path("/", path);
}

static int apply_edit(struct stored_update *u, struct err *err)
{
    const struct pasted_request *r = &u->order->request;
    const struct compose_scope scope = {.get = lookup, .data = u, .is_secret = is_secret};
    const char *text = str_or_empty(r->text);
    int line = 0;
    if (compose_env_parse(str_or_empty(r->variables), &scope, &u->variables, &line, err) < 0)
        return err_wrap(err, "variables, line %d", line);
    for (size_t i = 0; i < r->files_n; i++) {
        cleanup_free char *path = path_of(u, str_or_empty(r->files[i].name));
        if (write_file(path, r->files[i].data.data, r->files[i].data.len, err) < 0)
            return err->code;
    }
    return write_file(u->stored.files[0].path, text, strlen(text), err);
}

int stored_update_new(const struct pasted_order *order, struct stored_update **ret, struct err *err)
{
    struct stored_update *u = mem_alloc(1, sizeof(*u));
    u->order = order;
    if (stored_project_decode(order->stored.data, order->stored.len, &u->stored, err) == 0 &&
        put_stored(u, err) == 0) {
        *ret = u;
        return 0;
    }
    int rv = refer_to_command_line(u, err);
    stored_update_free(u);
    return rv;
}

void stored_update_free(struct stored_update *u)
{
    if (!u)
        return;
    record_release(&stored_project_type, &u->stored);
    compose_project_release(&u->before);
    compose_env_release(&u->variables);
    buf_release(&u->json);
    free(u->files.items);
    free(u->directory);
    free(u);
}

/* A file or variable that nothing reads would look deployed, and have no effect. */
static int check_all_used(const struct stored_update *u, const struct stored_project *used,
                          struct err *err)
{
    const struct pasted_request *r = &u->order->request;
    if (used->too_large)
        return err_set(err, ERR_TOOBIG,
                       "the edited project's files are too large to store (limit %d KiB in total)",
                       STORED_PROJECT_MAX >> 10);
    for (size_t i = 0; i < r->files_n; i++) {
        cleanup_free char *path = path_of(u, str_or_empty(r->files[i].name));
        if (!compose_inputs_find_file(used, path))
            return err_set(err, ERR_INVALID,
                           "%.80s would have no effect: only Compose files, env_file, configs and "
                           "secrets can be replaced here, not mounted files or build contexts",
                           str_or_empty(r->files[i].name));
    }
    for (size_t i = 0; i < u->variables.n; i++)
        if (!compose_inputs_find_variable(used, u->variables.pairs[i].key))
            return err_set(err, ERR_INVALID,
                           "variable %.80s would have no effect: no Compose file uses it. To give "
                           "it to a service, add it under environment:",
                           u->variables.pairs[i].key);
    return 0;
}

static int keep_rest(struct stored_update *u, struct cli *cli, struct compose_project *project,
                     struct err *err)
{
    cleanup_of(service_list_reply) struct service_list_reply deployed = {0};
    if (compose_compat_check(cli, project, err) < 0 ||
        cli_call(cli, "service.list", &(struct filter_request){.name = project->name}, &deployed,
                 err) < 0)
        return err->code;
    if (deployed_files_reuse(project, &u->before, &deployed, err) < 0)
        return refer_to_command_line(u, err);
    const struct compose_project shown = {
        .name = project->name, .services = project->services, .services_n = project->services_n};
    buf_reset(&u->json);
    record_json(&compose_project_type, &shown, -1, &u->json);
    return 0;
}

int stored_update_load(struct stored_update *u, struct cli *cli, struct compose_project *ret,
                       struct buf *ret_stored, struct err *err)
{
    struct compose_inputs inputs = {.replay = true};
    const struct project_options options = {
        .files = u->files,
        .profiles = {(const char **)(uintptr_t)u->stored.profiles, u->stored.profiles_n},
        .services = {(const char **)(uintptr_t)u->stored.services, u->stored.services_n},
        .no_deps = u->stored.no_deps,
        .lookup = lookup,
        .lookup_is_secret = is_secret,
        .lookup_data = u,
        .inputs = &inputs};
    if (read_before(u, cli, err) < 0)
        return refer_to_command_line(u, err);
    if (apply_edit(u, err) < 0)
        return err->code;
    int rv = project_load(cli, &options, u->order->request.stack, ret, err);
    if (rv == 0) {
        compose_inputs_encode(&inputs, ret, ret_stored);
        rv = check_all_used(u, &inputs.stored, err);
        if (rv == 0)
            rv = keep_rest(u, cli, ret, err);
        if (rv < 0)
            compose_project_release(ret);
    }
    compose_inputs_release(&inputs);
    return rv;
}

void stored_update_amend(const struct stored_update *u, struct deploy_request *request)
{
    free(request->project);
    request->project = str_copy(u->order->project);
    request->is_edit = true;
    request->next_revision = u->order->request.revision + 1;
}

const char *stored_update_json(const struct stored_update *u)
{
    return str_or_empty(u->json.data);
}
