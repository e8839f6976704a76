/* SPDX-License-Identifier: Apache-2.0 */
#include "store/spec/privilege.h"

#include "base/base.h"
#include "base/container/apparmor_name.h"
#include "base/container/device_request.h"
#include "base/container/option_syntax.h"
#include "base/container/system_mount.h"
#include "store/spec/docker_access.h"
#include "store/spec/pre_start.h"

/* A capability that containers do not have anyway. */
static bool adds_capability(const struct container_options *o)
{
    for (size_t i = 0; i < o->cap_add_n; i++)
        if (!option_capability_is_default(str_or_empty(o->cap_add[i])))
            return true;
    return false;
}

/* Priority over the machine's own processes. */
static bool has_priority(const struct container_options *o)
{
    for (size_t i = 0; i < o->ulimits_n; i++)
        if (str_equal(o->ulimits[i].name, "rtprio") || str_equal(o->ulimits[i].name, "nice"))
            return true;
    return false;
}

/* Something of its own where the OCI runtime relies on what it has mounted there. */
static bool covers_system(const struct spec *spec)
{
    bool found = false;
    for (size_t i = 0; i < spec->mounts_n; i++)
        found |= mount_target_is_system(str_or_empty(spec->mounts[i].target));
    for (size_t i = 0; i < spec->options.tmpfs_n; i++)
        found |= mount_target_is_system(str_or_empty(spec->options.tmpfs[i].target));
    for (size_t i = 0; i < spec->scratch_n; i++)
        found |= mount_target_is_system(str_or_empty(spec->scratch[i].target));
    for (size_t i = 0; i < spec->configs_n; i++)
        found |= mount_target_is_system(str_or_empty(spec->configs[i].target));
    for (size_t i = 0; i < spec->secrets_n; i++)
        found |= mount_target_is_system(str_or_empty(spec->secrets[i].target));
    return found;
}

static bool has_privileged(const struct hook_spec *hooks, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (hooks[i].privileged)
            return true;
    return false;
}

static int check_container(const struct spec *spec, const char *service, bool is_step,
                           struct err *err)
{
    const struct container_options *o = &spec->options;
    const struct {
        bool asks;
        const char *what;
    } asks[] = {
        {o->privileged, "privileged: true"},
        {has_privileged(spec->post_start, spec->post_start_n), "a privileged post_start hook"},
        {has_privileged(spec->pre_stop, spec->pre_stop_n), "a privileged pre_stop hook"},
        {adds_capability(o), "cap_add: with a non-default capability"},
        {o->devices_n > 0, "devices:"},
        {o->device_requests_n > 0, "a GPU or CDI device"},
        {str_equal(o->runtime, NVIDIA_RUNTIME), "runtime: nvidia"},
        {o->device_rules_n > 0, "device_cgroup_rules:"},
        {*str_or_empty(o->seccomp) != '\0', "a custom seccomp profile"},
        /* Not other profiles: deployers own services to which release 0.10.0 let them give one. */
        {str_equal(o->apparmor, APPARMOR_UNCONFINED), "apparmor=unconfined"},
        {o->network_host, "network_mode: host"},
        {str_equal(o->pid, "host"), "pid: host"},
        {str_equal(o->ipc, "host"), "ipc: host"},
        {str_equal(o->uts, "host"), "uts: host"},
        {str_equal(o->cgroup, "host"), "cgroup: host"},
        {has_priority(o), "ulimits: with rtprio or nice"},
        {o->oom_score_adj < 0, "a negative oom_score_adj"},
        {o->oom_kill_disable, "oom_kill_disable: true"},
        {covers_system(spec), "a mount over /proc, /sys or /dev"},
        /* Some OCI runtimes run programs of the machine for one. */
        {o->annotations_n > 0, "annotations:"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(asks); i++)
        if (asks[i].asks)
            return err_set(err, ERR_DENIED,
                           "service %.63s has %s%s, which gives it extra access to the host: "
                           "deploying it requires the admin role",
                           str_or_empty(service), asks[i].what, is_step ? " in pre_start" : "");
    return 0;
}

/* It would reach whatever the other container may reach. */
static int check_joined(const struct spec *spec, const char *service, struct err *err)
{
    const char *what = *str_or_empty(spec->pid_of)   ? "another container's PID namespace"
                       : *str_or_empty(spec->ipc_of) ? "another container's IPC namespace"
                       : *str_or_empty(spec->network_stack)
                           ? "the network of another stack's container"
                           : NULL;
    return what ? err_set(err, ERR_DENIED,
                          "service %.63s joins %s: deploying it requires the admin role",
                          str_or_empty(service), what)
                : 0;
}

int privilege_check(const struct spec *spec, const char *service, struct err *err)
{
    int rv = check_container(spec, service, false, err);
    for (size_t i = 0; i < spec->pre_start_n && rv == 0; i++) {
        cleanup_of(spec) struct spec step = {0};
        pre_start_spec(spec, (int64_t)i + 1, &step);
        rv = check_container(&step, service, true, err);
    }
    return rv < 0 ? rv : check_joined(spec, service, err);
}

int privilege_check_mount(const struct mount_spec *mount, const char *service, struct err *err)
{
    const char *source = str_or_empty(mount->source);
    if (mount_is_docker_socket(mount))
        return err_set(
            err, ERR_DENIED,
            "service %.63s mounts the Docker socket, a host path that reaches all stacks even "
            "with 'docker: viewer': deploying it requires the admin role",
            str_or_empty(service));
    if (mount->in_place || (mount->kind == MOUNT_BIND && !mount_travels(mount)))
        return err_set(err, ERR_DENIED,
                       "service %.63s mounts host path %.80s, which can give it full access to "
                       "the host: deploying it requires the admin role; use a volume instead",
                       str_or_empty(service), source);
    return 0;
}

/* Any profile of a node may allow more than the default does. */
static bool drop_profile(char **profile)
{
    if (!*str_or_empty(*profile) || apparmor_name_is_default(*profile))
        return false;
    free(steal(profile));
    return true;
}

char *privilege_leave_out(struct spec *spec, const char *service)
{
    bool dropped = drop_profile(&spec->options.apparmor);
    for (size_t i = 0; i < spec->pre_start_n; i++)
        dropped |= drop_profile(&spec->pre_start[i].apparmor);
    return dropped ? str_printf("%s: 'apparmor' in security_opt is ignored: replacing the default "
                                "profile requires the admin role",
                                str_or_empty(service))
                   : NULL;
}
