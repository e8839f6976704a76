/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/container/container_config.h"

#include "base/base.h"
#include "base/fs/path_normalize.h"
#include "base/text/utf8.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/cri/pod/cgroup_driver.h"
#include "runtime/cri/pod/sandbox_config.h"
#include "runtime/cri/pod/sandbox_files.h"
#include "runtime/cri/pod/table.h"

#include <limits.h>
#include <sys/resource.h>
#include <unistd.h>

#define REPLACEMENT "\xef\xbf\xbd" /* U+FFFD */

enum {
    OPEN_FILES_MAX = 1 << 20, /* with more, programs that close every descriptor seem to hang */
};

void container_config_complete(struct arena *arena, CRI(ContainerConfig) *config)
{
    config->metadata = CRI_OR_EMPTY(arena, config->metadata);
    config->image = CRI_OR_EMPTY(arena, config->image);
    config->linux_ = CRI_OR_EMPTY(arena, config->linux_);
    config->linux_->resources = CRI_OR_EMPTY(arena, config->linux_->resources);
    config->linux_->security_context = CRI_OR_EMPTY(arena, config->linux_->security_context);
}

/* A Secret may have any bytes, but an OCI bundle is JSON. containerd replaces them in the same way.
 */
static char *make_variable(struct arena *arena, const CRI(KeyValue) *variable)
{
    char *given = arena_printf(arena, "%s=%s", variable->key, variable->value);
    char *text = arena_alloc(arena, strlen(REPLACEMENT) * strlen(given) + 1), *end = text;
    for (const char *p = given; *p;) {
        const size_t len = utf8_len((const unsigned char *)p);
        end = len > 0 ? mempcpy(end, p, len) : stpcpy(end, REPLACEMENT);
        p += len ?: 1;
    }
    return text;
}

static int set_process(const struct spec_draft *d, struct err *err)
{
    const CRI(ContainerConfig) *config = d->config;
    struct container_spec *spec = d->spec;
    spec->entrypoint = config->command;
    spec->entrypoint_n = config->n_command;
    spec->entrypoint_set = config->n_command > 0;
    spec->command = config->args;
    spec->command_n = config->n_args;
    spec->command_set = config->n_args > 0;
    spec->working_dir = path_normalize(arena_string(d->arena, config->working_dir));
    spec->options.stdin_open = config->stdin;
    spec->options.tty = config->tty;
    spec->env = arena_alloc(d->arena, (config->n_envs + 1) * sizeof(*spec->env));
    for (size_t i = 0; i < config->n_envs; i++) {
        const CRI(KeyValue) *variable = config->envs[i];
        if (!*variable->key || strchr(variable->key, '='))
            return err_set(err, ERR_INVALID, "invalid environment variable name '%.60s'",
                           variable->key);
        spec->env[spec->env_n++] = make_variable(d->arena, variable);
    }
    return 0;
}

/* A pod cannot ask for a limit, and some programs, such as Envoy, do not raise their soft one. */
static void set_open_files(struct arena *arena, struct container_spec *spec)
{
    struct rlimit own;
    int64_t files = OPEN_FILES_MAX;
    if (getrlimit(RLIMIT_NOFILE, &own) == 0 && own.rlim_max < OPEN_FILES_MAX)
        files = (int64_t)own.rlim_max;
    struct ulimit_spec *limit = arena_alloc(arena, sizeof(*limit));
    *limit = (struct ulimit_spec){arena_string(arena, "nofile"), files, files};
    spec->options.ulimits = limit;
    spec->options.ulimits_n = 1;
}

static int set_log(const struct spec_draft *d, const struct cri_sandbox *sandbox, struct err *err)
{
    const char *dir = sandbox->config->log_directory, *name = d->config->log_path;
    if (config_path_ascends(name))
        return err_set(err, ERR_INVALID,
                       "invalid log_path '%.80s': it must stay inside the pod's log directory",
                       name);
    if (*dir && *name)
        d->spec->pod.log_path = path_normalize(arena_printf(
            d->arena, "%s%s%s", dir, str_ends(dir, "/") ? "" : "/", name + strspn(name, "/")));
    else
        d->spec->options.logging.driver = arena_string(d->arena, "none");
    return 0;
}

static char *sandbox_file(const struct spec_draft *d, const struct sandbox_entry *sandbox,
                          const char *name)
{
    return arena_printf(d->arena, "%s/%s", sandbox->dir, name);
}

static int join_target(const struct spec_draft *d, const struct sandbox_entry *sandbox,
                       const char *id, struct err *err)
{
    cleanup_container struct cri_container *target = NULL;
    if (cri_container_find(sandbox->pods, id, &target, err) < 0)
        return err_wrap(err, "PID namespace target");
    if (target->sandbox != &sandbox->sandbox)
        return err_set(err, ERR_INVALID,
                       "cannot join the PID namespace of container %.12s, which is in another pod",
                       id);
    if (cri_container_status(target).state != CRI_RUNNING)
        return err_set(err, ERR_CONFLICT,
                       "cannot join the PID namespace of container %.12s, which is not running",
                       id);
    d->spec->pid_of = arena_string(d->arena, target->core_id);
    return 0;
}

static int set_user_namespace(const struct spec_draft *d, const struct sandbox_entry *sandbox,
                              const CRI(NamespaceOption) *own, struct err *err)
{
    const CRI(UserNamespace) *asked = own->userns_options;
    if (asked && (d->ids ? !config_maps_as(d->ids, asked->uids, asked->n_uids) : asked->n_uids > 0))
        return err_set(err, ERR_INVALID,
                       "a container must have the user namespace of its pod sandbox");
    if (!d->ids)
        return 0;
    d->spec->options.userns = arena_string(d->arena, "auto");
    d->spec->pod.user_namespace = sandbox_file(d, sandbox, SANDBOX_USER);
    d->spec->pod.first_id = d->ids->host_id;
    d->spec->pod.ids_n = d->ids->length;
    return 0;
}

/* For a container, the mode POD means whatever its sandbox has. */
static int set_namespaces(const struct spec_draft *d, const struct sandbox_entry *sandbox,
                          struct err *err)
{
    const CRI(NamespaceOption) *of_pod = sandbox_config_namespaces(sandbox->sandbox.config);
    const CRI(NamespaceOption) *own =
        CRI_OR_EMPTY(d->arena, d->config->linux_->security_context->namespace_options);
    CRI(NamespaceMode) pid = own->pid == CRI_MODE(POD) ? of_pod->pid : own->pid;
    CRI(NamespaceMode) ipc = own->ipc == CRI_MODE(POD) ? of_pod->ipc : own->ipc;
    struct container_spec *spec = d->spec;
    char *host = arena_string(d->arena, "host");
    if (config_check_namespaces(own, err) < 0 || set_user_namespace(d, sandbox, own, err) < 0)
        return err->code;
    if (own->network == CRI_MODE(NODE) && of_pod->network != CRI_MODE(NODE))
        return err_set(err, ERR_INVALID,
                       "a container can use the host's network only if its pod sandbox does "
                       "(hostNetwork: true)");
    if (d->isolated && (pid == CRI_MODE(NODE) || pid == CRI_MODE(TARGET) || ipc == CRI_MODE(NODE)))
        return err_set(err, ERR_UNSUPPORTED,
                       "a container of runtime class %s cannot join the PID or IPC namespace of "
                       "the host or of another container",
                       sandbox->runtime);
    if (!*spec->netns)
        spec->options.uts = host;
    else if (sandbox_shares_uts(sandbox))
        spec->pod.uts_namespace = sandbox_file(d, sandbox, SANDBOX_UTS);
    if (ipc == CRI_MODE(NODE))
        spec->options.ipc = host;
    if (ipc == CRI_MODE(POD) && sandbox_shares_ipc(sandbox)) {
        spec->pod.ipc_namespace = sandbox_file(d, sandbox, SANDBOX_IPC);
        spec->pod.shm_dir = sandbox_file(d, sandbox, SANDBOX_SHM);
    }
    if (pid == CRI_MODE(NODE))
        spec->options.pid = host;
    if (pid == CRI_MODE(POD) && sandbox_shares_pid(sandbox))
        spec->pod.pid_holder = sandbox_file(d, sandbox, SANDBOX_PID_HOLDER);
    spec->pod.shares_guest_pids = pid == CRI_MODE(POD) && sandbox->guest;
    return pid == CRI_MODE(TARGET) ? join_target(d, sandbox, own->target_id, err) : 0;
}

void container_config_of_pod(struct arena *arena, const struct sandbox_entry *entry,
                             struct container_spec *spec)
{
    const struct cri_sandbox *sandbox = &entry->sandbox;
    char own[HOST_NAME_MAX + 1] = "";
    spec->options.runtime = entry->runtime;
    spec->netns = sandbox->netns;
    spec->pod.enabled = true;
    spec->pod.guest = entry->guest;
    if (*sandbox->netns && *sandbox->config->hostname)
        spec->hostname = sandbox->config->hostname;
    else if (gethostname(own, sizeof(own)) == 0)
        spec->hostname = arena_string(arena, own);
    set_open_files(arena, spec);
}

/* A guest's kernel does not see what was set in the sandbox's namespaces. */
static void pass_sysctls(const struct spec_draft *d, const CRI(LinuxPodSandboxConfig) *config)
{
    struct container_options *options = &d->spec->options;
    options->sysctls = arena_alloc(d->arena, (config->n_sysctls + 1) * sizeof(*options->sysctls));
    for (size_t i = 0; i < config->n_sysctls; i++)
        options->sysctls[options->sysctls_n++] =
            (struct pair){config->sysctls[i]->key, config->sysctls[i]->value};
}

int container_config_translate(const struct spec_draft *d, const struct container_entry *entry,
                               struct err *err)
{
    const struct cri_sandbox *sandbox = entry->container.sandbox;
    struct container_spec *spec = d->spec;
    cleanup_free char *resolv_conf = sandbox_resolv_conf(entry->sandbox);
    if (d->config->windows)
        return err_set(err, ERR_INVALID, "a Linux node cannot run a Windows container");
    spec->id = arena_string(d->arena, entry->container.core_id);
    spec->image = entry->container.image_id;
    container_config_of_pod(d->arena, entry->sandbox, spec);
    /* With a guest, its cgroup has only a stand-in. If the kubelet found that in the pod's cgroup,
     * it would report the stand-in's usage as the container's. */
    if (!entry->sandbox->guest) {
        spec->pod.cgroup_parent = sandbox->cgroup;
        spec->pod.cgroup_name = cgroup_driver_container_name(d->arena, &entry->container);
    }
    if (d->isolated)
        pass_sysctls(d, sandbox->config->linux_);
    container_config_resources(d->arena, d->config->linux_->resources, spec);
    if (set_process(d, err) < 0 || set_log(d, sandbox, err) < 0 ||
        set_namespaces(d, entry->sandbox, err) < 0 || container_config_security(d, err) < 0)
        return err->code;
    return container_config_mounts(d, resolv_conf, err);
}
