/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/project.h"

#include "cli/common/args.h"

#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/compose/ingress/traefik.h"
#include "cli/kube/kube_input.h"
#include "cli/service/data_keys.h"
#include "cli/service/replace_secrets.h"
#include "cli/service/shown_warnings.h"
#include "cli/text/table.h"
#include "cluster/rpc/client.h"
#include "store/network/service_names.h"
#include "store/network/task_network.h"
#include "store/spec/lifecycle.h"
#include "store/spec/swarm_template.h"

#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

/* What stands in a file may be anything, and the user looks at it on a terminal. */
static void print_note(const char *kind, const char *text)
{
    cleanup_buf struct buf clean = BUF_INIT;
    text_clean(text, &clean);
    fprintf(stderr, "%s: %s\n", kind, str_or_empty(clean.data));
    cli_note_warning(str_or_empty(clean.data));
}

static void print_notes(const struct compose_errors *errors)
{
    for (size_t i = 0; i < errors->warnings_n; i++)
        if (shown_warnings_admit(errors->warnings[i].text))
            print_note("warning", errors->warnings[i].text);
    if (errors->warnings_more)
        fprintf(stderr, "warning: %zu more like these not shown\n", errors->warnings_more);
    for (size_t i = 0; i < errors->n; i++)
        print_note("error", errors->items[i].text);
    if (errors->more)
        fprintf(stderr, "error: %zu more errors not shown\n", errors->more);
}

/* Is the word that should name a stack a file? */
static bool is_file(const char *word)
{
    return word && (strchr(word, '/') || str_ends(word, ".yaml") || str_ends(word, ".yml"));
}

bool project_is_piped(const struct project_options *o)
{
    for (size_t i = 0; i < o->files.n; i++)
        if (!kube_input_is_stored(o->files.items[i]))
            return true;
    return false;
}

/* Standard input has brought a file, so questions are answered on the terminal. */
static void turn_to_terminal(const struct arg_texts *files)
{
    for (size_t i = 0; i < files->n && isatty(STDERR_FILENO); i++) {
        if (!str_equal(files->items[i], "-") && !str_equal(files->items[i], "/dev/stdin"))
            continue;
        cleanup_close int terminal = open("/dev/tty", O_RDONLY | O_CLOEXEC);
        if (terminal >= 0)
            dup2(terminal, STDIN_FILENO);
    }
}

struct traefik_search {
    struct cli *cli;
    bool is_expected;
};

static bool has_traefik(void *data)
{
    const struct traefik_search *search = data;
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    bool found = search->is_expected;
    if (!found && search->cli)
        cli_brief(search->cli, "service.list", &(struct filter_request){0}, &list,
                  &(struct err){0});
    for (size_t i = 0; i < list.services_n; i++)
        found |= traefik_is_image(str_or_empty(list.services[i].image));
    return found;
}

int project_load(struct cli *cli, const struct project_options *o, const char *stack,
                 struct compose_project *ret, struct err *err)
{
    const struct arg_texts *files = &o->files;
    struct compose_errors errors = {0};
    cleanup_data_keys struct data_keys keys = {.cli = cli};
    struct traefik_search search = {cli, o->expects_traefik};
    if (o->no_deps && o->services.n == 0)
        return err_set(err, ERR_INVALID, "--no-deps requires --service");
    if (is_file(stack))
        return err_set(err, ERR_INVALID,
                       "invalid stack name '%.80s'; to specify a file, use -f %.80s", stack, stack);
    const struct compose_options compose = {.file = files->n ? files->items[0] : NULL,
                                            .over = files->n ? files->items + 1 : NULL,
                                            .over_n = files->n ? files->n - 1 : 0,
                                            .stack = stack,
                                            .profiles = o->profiles.items,
                                            .profiles_n = o->profiles.n,
                                            .env_files = o->env_files.items,
                                            .env_files_n = o->env_files.n,
                                            .services = o->services.items,
                                            .services_n = o->services.n,
                                            .no_deps = o->no_deps,
                                            .unwrap = cli ? data_keys_unwrap : NULL,
                                            .unwrap_data = &keys,
                                            .lookup = o->lookup,
                                            .lookup_is_secret = o->lookup_is_secret,
                                            .lookup_data = o->lookup_data,
                                            .has_traefik = has_traefik,
                                            .traefik_data = &search,
                                            .on_secret_file = o->on_secret_file,
                                            .secret_file_data = o->secret_file_data,
                                            .inputs = o->inputs};
    int rv = kube_load(&(struct kube_options){.compose = compose,
                                              .namespace = o->namespace,
                                              .skip = o->skip.items,
                                              .skip_n = o->skip.n,
                                              .converted = o->converted},
                       ret, &errors);
    size_t n = errors.n + errors.more;
    const char *outcome = o->converted ? "" : "; nothing was sent to the cluster";
    turn_to_terminal(files);
    if (rv < 0 && n == 1 && errors.manifests && strlen(errors.items[0].text) >= sizeof(err->msg)) {
        err_set(err, rv, "1 error in the manifests%s", outcome);
    } else if (rv < 0 && n == 1) {
        /* One mistake needs no summary. */
        err_set(err, rv, "%s", errors.items[0].text);
        errors.n = 0;
    } else if (rv < 0) {
        err_set(err, rv, "%zu errors in %.100s%s", n,
                errors.manifests ? "the manifests"
                : files->n == 1  ? files->items[0]
                : files->n       ? "the Compose files"
                                 : "the Compose file",
                outcome);
    }
    if (rv == 0 && ret->found)
        fprintf(stderr, "Also using %s, found next to the Compose file; pass -f FILE to skip it.\n",
                ret->found);
    print_notes(&errors);
    if (rv < 0 && n == 1)
        errors.n = 1;
    compose_errors_release(&errors);
    return rv;
}

static char *identity_of(const char *file)
{
    char host[HOST_NAME_MAX + 1] = "";
    cleanup_free char *real = realpath(file, NULL);
    const char *path = real ? real : file;
    const char *slash = strrchr(path, '/');
    gethostname(host, sizeof(host) - 1);
    return str_printf("%s:%.*s", host, slash && slash > path ? (int)(slash - path) : 1,
                      slash ? path : ".");
}

void project_request(const struct compose_project *project, struct deploy_request *ret)
{
    *ret = (struct deploy_request){
        .name = project->name,
        .project = identity_of(project->file),
        .services = mem_alloc(project->services_n, sizeof(struct deploy_spec)),
        .services_n = project->services_n,
        .networks = project->networks,
        .networks_n = project->networks_n,
        .volumes = project->volumes,
        .volumes_n = project->volumes_n,
        .own_networks = project->own_networks,
        .own_networks_n = project->own_networks_n,
        .own_volumes = project->own_volumes,
        .own_volumes_n = project->own_volumes_n,
        .contents = project->contents,
        .contents_n = project->contents_n,
        .backs_up = project->backs_up,
        .kept_by_user = !project->manifests && replace_secrets_look_like_keys(project),
    };
    for (size_t i = 0; i < project->services_n; i++) {
        ret->services[i] = (struct deploy_spec){.name = project->services[i].name,
                                                .spec = project->services[i].spec,
                                                .asks_to_pause = project->services[i].asks_to_pause,
                                                .rolls_back_stop_first =
                                                    project->services[i].rolls_back_stop_first};
        ret->services[i].spec.restart.implicit |= project->services[i].lacks_restart;
    }
    replace_secrets_fill(NULL, ret);
}

void project_request_release(struct deploy_request *request)
{
    free(request->project);
    free(request->services);
    free(request->kept_secrets);
    *request = (struct deploy_request){0};
}

void project_check_storage(struct cli *cli, const struct deploy_request *request)
{
    size_t mounts = 0;
    struct err ignored; /* an old node, or one that is slow: the deploy goes by what is known */
    for (size_t i = 0; i < request->services_n; i++)
        mounts += request->services[i].spec.mounts_n;
    if (mounts > 0)
        cli_call(cli, "storage.check", &(struct name_request){request->name}, &(struct empty){0},
                 &ignored);
}

/* Release 0.9.0 has container names only as network aliases, and stores neither exposed ports nor
 * MAC addresses. False: there are none. */
static bool drop_descriptions(struct deploy_request *request)
{
    bool any = false;
    for (size_t i = 0; i < request->services_n; i++) {
        struct spec *spec = &request->services[i].spec;
        any |= spec->container_name != NULL || spec->exposed_n > 0;
        free(steal(&spec->container_name));
        while (spec->exposed_n > 0)
            free(spec->exposed[--spec->exposed_n]);
        for (size_t k = 0; k < spec->networks_n; k++) {
            cleanup_free char *mac = steal(&spec->networks[k].mac);
            if (mac)
                cli_warn("%s: 'mac_address' is ignored: it requires version 0.10 on all nodes",
                         request->services[i].name);
            any |= mac != NULL;
        }
    }
    return any;
}

/* Remove what release 0.11.0 does not know, and does unasked. Returns false if there is nothing. */
static bool drop_level_12(struct deploy_request *request)
{
    bool any = request->import.on || request->files.knows_shared || request->backs_up;
    if (request->backs_up)
        cli_warn("backup-before-deploy is ignored: it requires version 0.12 on all nodes");
    request->import.on = request->files.knows_shared = request->backs_up = false;
    while (request->files.shared_n > 0)
        record_release(&shared_mount_type, &request->files.shared[--request->files.shared_n]);
    for (size_t i = 0; i < request->services_n; i++) {
        struct deploy_spec *service = &request->services[i];
        any |= service->spec.wants_rebalance || service->asks_to_pause ||
               service->rolls_back_stop_first;
        service->spec.wants_rebalance = service->asks_to_pause = service->rolls_back_stop_first =
            false;
        char *warnings[] = {
            task_network_drop_names(request->services[i].name, &request->services[i].spec),
            swarm_template_drop(&request->services[i].spec, request->services[i].name)};
        for (size_t k = 0; k < ARRAY_SIZE(warnings); k++) {
            if (warnings[k])
                cli_warn("%s", warnings[k]);
            any |= warnings[k] != NULL;
            free(warnings[k]);
        }
    }
    return any;
}

/* Remove what release 0.10.0 does not know, and deployed the same file without. It keeps every
 * marked secret, and need not be told to. False: there is nothing of that. */
static bool drop_level_11(struct deploy_request *request)
{
    bool any = request->kept_by_user || request->files.is_whole;
    record_release(&deploy_files_type, &request->files);
    request->files = (struct deploy_files){0};
    request->on_danger = DANGER_WARN;
    request->kept_by_user = false;
    for (size_t i = 0; i < request->services_n; i++) {
        struct spec *spec = &request->services[i].spec;
        any |= lifecycle_drop(spec) || spec->stops_first;
        spec->stops_first = false;
        for (char *warning; (warning = service_names_drop_one(spec)); any = true) {
            cli_warn("%s", warning);
            free(warning);
        }
    }
    return any;
}

/* The client would refuse such a request too, but cannot say what makes it so large. */
static int check_size(const struct deploy_request *request, struct err *err)
{
    const struct content *largest = NULL;
    size_t total = 0;
    for (size_t i = 0; i < request->contents_n; i++) {
        total += request->contents[i].data.len;
        if (!largest || request->contents[i].data.len > largest->data.len)
            largest = &request->contents[i];
    }
    if (!largest || total < CLIENT_BODY_MAX / 2)
        return 0;
    struct buf body = BUF_INIT;
    record_encode(&deploy_request_type, request, &body);
    const size_t len = body.len;
    explicit_bzero(body.data, body.len);
    buf_release(&body);
    if (len <= CLIENT_BODY_MAX)
        return 0;
    return err_set(
        err, ERR_TOOBIG,
        "the configs and secrets are too large for one deploy (%zu KiB, limit 4 MiB with "
        "the stack); put large ones such as %.64s (%zu KiB) in an image or a volume",
        total >> 10, str_or_empty(largest->base), largest->data.len >> 10);
}

int project_call(struct cli *cli, const char *verb, const struct deploy_request *request,
                 void *ret_reply, struct err *err)
{
    struct deploy_request bare = *request;
    bare.stored = (struct bytes){0};
    if (check_size(&bare, err) < 0)
        return err->code;
    int rv = cli_call(cli, verb, request, ret_reply, err);
    cleanup_of(deploy_request) struct deploy_request untold = {0};
    if (rv < 0 && err->reason == REASON_UNKNOWN_FIELD)
        record_copy(&deploy_request_type, request, &untold);
    if (drop_level_12(&untold)) {
        request = &untold;
        rv = cli_call(cli, verb, request, ret_reply, err);
    }
    if (rv < 0 && err->reason == REASON_UNKNOWN_FIELD && drop_level_11(&untold)) {
        request = &untold;
        rv = cli_call(cli, verb, request, ret_reply, err);
    }
    /* The stored files only serve the web UI, and must not keep a deploy from working. */
    bare = *request;
    bare.stored = (struct bytes){0};
    if (rv < 0 && request->stored.len > 0 &&
        (rv == ERR_TOOBIG || err->reason == REASON_UNKNOWN_FIELD)) {
        request = &bare;
        rv = cli_call(cli, verb, request, ret_reply, err);
    }
    if (rv == 0 || err->reason != REASON_UNKNOWN_FIELD)
        return rv;
    cleanup_of(deploy_request) struct deploy_request older;
    record_copy(&deploy_request_type, request, &older);
    if (drop_descriptions(&older)) {
        rv = cli_call(cli, verb, &older, ret_reply, err);
        if (rv == 0 || err->reason != REASON_UNKNOWN_FIELD)
            return rv;
    }
    /* Release 0.8.0 runs no check of an image, and need not be told not to. */
    for (size_t i = 0; i < older.services_n; i++)
        if (older.services[i].spec.health.image_check == IMAGE_CHECK_OFF)
            older.services[i].spec.health.image_check = IMAGE_CHECK_UNSET;
    rv = cli_call(cli, verb, &older, ret_reply, err);
    return rv < 0 && err->reason == REASON_UNKNOWN_FIELD
               ? err_wrap(err, "the node is too old for this file; upgrade it")
               : rv;
}
