/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/bundle/apparmor.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/os/user_namespace.h"
#include "runtime/bundle/capability.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/common/internal.h"
#include "runtime/common/oci_json.h"

#include <glob.h>
#include <linux/capability.h>
#include <pthread.h>

#define SECURITYFS "/sys/kernel/security/apparmor"

enum {
    FILE_MAX = 4 << 20,
    PARSER_MS = 60000,
    PARSER_OUTPUT_MAX = 1024,
};

/* A second barrier behind the seccomp filter and the read-only mounts. Whatever it takes away must
 * have a line in needs_more(). It has no rule for mounting, so that is denied.
 *
 * Signals are left to the PID namespace. Rules for them would have to name every sender, and those
 * vary: since AppArmor 4, crun and runc have profiles of their own. With no-new-privileges, crun
 * also stacks its profile with ours, as "crun//&wherry-default", hence the pattern for ptrace. */
static const char profile_text[] =
    "profile " APPARMOR_DEFAULT " flags=(attach_disconnected, mediate_deleted) {\n"
    "  capability, file, network, unix, dbus, signal, umount,\n"
    "  ptrace (readby, tracedby),\n"
    "  ptrace (read, trace) peer=**" APPARMOR_DEFAULT "**,\n"
    "  audit deny /proc/[^0-9]** w,\n"
    "  audit deny /sys/{block,bus,class,dev,devices,hypervisor,kernel,module,power}/** w,\n"
    "  audit deny /sys/fs/{[^c],c[^g]}** w,\n"
    "  deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** rw,\n"
    "}\n";

/* This denies nothing. But the programs of a container without any profile would get those that the
 * node has for the same paths, which do not fit the image. "file" makes them inherit this one. */
static const char permissive_text[] =
    "profile " APPARMOR_PERMISSIVE " flags=(attach_disconnected, mediate_deleted) {\n"
    "  capability, file, network, unix, dbus, signal, ptrace,\n"
    "  mount, remount, umount, pivot_root,\n"
    "  change_profile,\n"
    "}\n";

static struct own_profile {
    const char *name;
    const char *text;
    bool is_current; /* one that this process has not loaded may be that of another version */
} own_profiles[] = {{.name = APPARMOR_DEFAULT, .text = profile_text},
                    {.name = APPARMOR_PERMISSIVE, .text = permissive_text}};

static struct own_profile *find_own_profile(const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(own_profiles); i++)
        if (str_equal(name, own_profiles[i].name))
            return &own_profiles[i];
    return NULL;
}

/* --- the choice ------------------------------------------------------------------------------- */

static bool is_within(const char *path, const char *dir)
{
    return str_starts(str_or_empty(path), dir) && strchr("/", path[strlen(dir)]);
}

/* The profile goes by the paths inside. The node's /proc, wherever it is, shows its processes. */
static bool mounts_kernel_files(const struct container_spec *spec)
{
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct container_mount *m = &spec->mounts[i];
        if (is_within(m->target, "/proc") || is_within(m->target, "/sys") ||
            is_within(m->source, "/proc") || str_equal(m->source, "/"))
            return true;
    }
    for (size_t i = 0; i < spec->options.tmpfs_n; i++)
        if (is_within(spec->options.tmpfs[i].target, "/sys"))
            return true;
    return false;
}

static bool needs_more(const struct container_spec *spec, const struct apparmor_host *host)
{
    uint64_t capabilities = 0;
    capability_set(spec, UINT64_MAX, &capabilities, &(struct err){0});
    /* Another filter may let it create a user namespace, and mount there. */
    const bool may_mount = (capabilities & UINT64_C(1) << CAP_SYS_ADMIN) ||
                           *str_or_empty(spec->options.seccomp) || host->has_own_seccomp;
    const bool sees_others = str_equal(spec->options.pid, "host") || *str_or_empty(spec->pid_of) ||
                             *str_or_empty(spec->pod.pid_holder);
    return may_mount || sees_others || mounts_kernel_files(spec);
}

const char *apparmor_choose(const struct container_spec *spec, const struct apparmor_host *host)
{
    const char *named = str_or_empty(spec->options.apparmor);
    if (!host->enabled || str_equal(named, APPARMOR_UNCONFINED))
        return NULL;
    if (str_equal(named, APPARMOR_DOCKER) && !host->has_docker_profile)
        return APPARMOR_DEFAULT;
    if (*named)
        return named;
    /* A privileged container may manage the node, whose profiles trust only unconfined peers. */
    if (host->isolates || spec->options.privileged)
        return NULL;
    return needs_more(spec, host) ? APPARMOR_PERMISSIVE : APPARMOR_DEFAULT;
}

/* --- the kernel ------------------------------------------------------------------------------- */

bool apparmor_is_enabled(void)
{
    cleanup_buf struct buf text = BUF_INIT;
    return file_read("/sys/module/apparmor/parameters/enabled", 16, &text, NULL) == 0 &&
           str_starts(str_or_empty(text.data), "Y");
}

static bool is_loaded(const char *name)
{
    cleanup_buf struct buf list = BUF_INIT;
    cleanup_free char *line = str_printf("\n%s (", name);
    return file_read(SECURITYFS "/profiles", FILE_MAX, &list, NULL) == 0 && list.len > 0 &&
           (str_starts(list.data, line + 1) || strstr(list.data, line));
}

bool apparmor_lacks_profile(const char *name)
{
    cleanup_buf struct buf list = BUF_INIT;
    return file_read(SECURITYFS "/profiles", FILE_MAX, &list, NULL) == 0 && !is_loaded(name);
}

static int run_parser(const struct own_profile *profile, struct err *err)
{
    static const char *const argv[] = {"apparmor_parser", "--replace", "--skip-cache", "--quiet",
                                       NULL};
    cleanup_buf struct buf text = BUF_INIT, out = BUF_INIT;
    /* Later ABIs deny more kinds of things unless a rule allows them. AppArmor 2 has no ABIs. */
    if (file_exists("/etc/apparmor.d/abi/3.0"))
        buf_puts(&text, "abi <abi/3.0>,\n");
    buf_puts(&text, profile->text);
    const struct process_io io = {
        .input = &text, .out = &out, .errors = &out, .max_bytes = PARSER_OUTPUT_MAX};
    const int status = process_communicate(&(struct process){.argv = argv}, &io,
                                           &(struct process_limits){.timeout_ms = PARSER_MS}, err);
    if (status == ERR_NOTFOUND)
        return err_set(err, ERR_UNSUPPORTED,
                       "apparmor_parser is not installed: install it ('apt install apparmor')");
    if (status <= 0)
        return status;
    const char *said = str_or_empty(out.data);
    return err_set(err, ERR_FAILED, "cannot load the AppArmor profile %s: %.*s", profile->name,
                   (int)strcspn(said, "\n"), said);
}

static int load_profile(struct own_profile *profile, struct err *err)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    if (user_namespace_is_nested())
        return err_set(err, ERR_UNSUPPORTED,
                       "cannot load an AppArmor profile while Wherry runs in an unprivileged "
                       "container: use a virtual machine if you need AppArmor");
    if (!file_exists(SECURITYFS))
        return err_set(err, ERR_UNSUPPORTED,
                       "cannot load the AppArmor profile, because AppArmor's kernel files are "
                       "missing: mount securityfs on /sys/kernel/security");
    pthread_mutex_lock(&lock);
    const int rv = profile->is_current && is_loaded(profile->name) ? 0 : run_parser(profile, err);
    profile->is_current = rv == 0;
    pthread_mutex_unlock(&lock);
    return rv;
}

int apparmor_load(struct err *err)
{
    return load_profile(&own_profiles[0], err);
}

static bool is_in_use(const char *name)
{
    glob_t labels = {0};
    bool found = false;
    glob("/proc/[0-9]*/attr/current", GLOB_NOSORT, NULL, &labels);
    for (size_t i = 0; i < labels.gl_pathc && !found; i++) {
        cleanup_buf struct buf label = BUF_INIT;
        found = file_read(labels.gl_pathv[i], FILE_MAX, &label, NULL) == 0 &&
                strstr(str_or_empty(label.data), name);
    }
    globfree(&labels);
    return found;
}

int apparmor_unload(struct err *err)
{
    for (size_t i = 0; i < ARRAY_SIZE(own_profiles); i++) {
        const char *name = own_profiles[i].name;
        if (is_loaded(name) && !is_in_use(name) &&
            file_write_kernel(SECURITYFS "/.remove", name, err) < 0)
            return err->code;
    }
    return 0;
}

/* --- containers ------------------------------------------------------------------------------- */

int apparmor_prepare(const struct runtime *rt, const struct container_spec *spec, bool isolates,
                     const char **ret_profile, struct err *err)
{
    const bool named = *str_or_empty(spec->options.apparmor) != '\0';
    const struct apparmor_host host = {.enabled = apparmor_is_enabled(),
                                       .has_docker_profile = named && is_loaded(APPARMOR_DOCKER),
                                       .has_own_seccomp = rt->seccomp != NULL,
                                       .isolates = isolates};
    const char *profile = apparmor_choose(spec, &host);
    struct own_profile *own = find_own_profile(profile);
    struct err why;
    if (own && load_profile(own, &why) < 0) {
        if (named)
            return err_set_from(err, &why, why.code, "%s", why.msg);
        profile = NULL;
    }
    *ret_profile = profile;
    return 0;
}

char *apparmor_profile_of(const struct runtime *rt, const char *id)
{
    cleanup_free char *dir = container_state_dir(rt, id);
    cleanup_free char *path = str_printf("%s/config.json", dir);
    cleanup_buf struct buf text = BUF_INIT;
    if (!apparmor_is_enabled() || file_read(path, FILE_MAX, &text, NULL) < 0)
        return str_copy("");
    json_auto_t *config = oci_json_parse(text.data);
    const char *profile = oci_json_string(config, "process.apparmorProfile");
    return str_copy(*profile ? profile : APPARMOR_UNCONFINED);
}

int apparmor_prepare_exec(const struct runtime *rt, const char *id, struct err *err)
{
    cleanup_free char *profile = apparmor_profile_of(rt, id);
    struct own_profile *own = find_own_profile(profile);
    return own ? load_profile(own, err) : 0;
}
