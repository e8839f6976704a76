/* SPDX-License-Identifier: Apache-2.0 */
/* Translate the user, capabilities and security profiles of a CRI container (container_config.h).
 */
#include "base/base.h"
#include "base/container/option_syntax.h"
#include "base/fs/file.h"
#include "base/text/text_decode.h"
#include "runtime/bundle/apparmor.h"
#include "runtime/bundle/capability.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/container/oci/oci.h"
#include "runtime/cri/container/container_config.h"
#include "runtime/cri/pod/sandbox_config.h"

#include <errno.h>
#include <strings.h>
#include <sys/stat.h>

#define PROFILE(Type) RUNTIME__V1__SECURITY_PROFILE__PROFILE_TYPE__##Type
#define LOCALHOST     "localhost/"

static int check_id(const char *field, int64_t id, struct err *err)
{
    if (id < 0 || id > INT32_MAX)
        return err_set(err, ERR_INVALID, "%s: %" PRId64 " is out of range", field, id);
    return 0;
}

static int set_user(const struct spec_draft *d, const CRI(LinuxContainerSecurityContext) *s,
                    struct err *err)
{
    char *user = s->run_as_username;
    if (s->run_as_user && *user)
        return err_set(err, ERR_INVALID, "run_as_user and run_as_username cannot both be set");
    if (s->run_as_group && !s->run_as_user && !*user)
        return err_set(err, ERR_INVALID, "run_as_group requires run_as_user or run_as_username");
    if (strchr(user, ':'))
        return err_set(err, ERR_INVALID, "invalid run_as_username '%.60s'", user);
    if ((s->run_as_user && check_id("run_as_user", s->run_as_user->value, err) < 0) ||
        (s->run_as_group && check_id("run_as_group", s->run_as_group->value, err) < 0))
        return ERR_INVALID;
    if (s->run_as_user)
        user = arena_printf(d->arena, "%" PRId64, s->run_as_user->value);
    d->spec->user = s->run_as_group
                        ? arena_printf(d->arena, "%s:%" PRId64, user, s->run_as_group->value)
                        : user;
    return 0;
}

static int set_groups(const struct spec_draft *d, const CRI(LinuxContainerSecurityContext) *s,
                      struct err *err)
{
    struct container_options *o = &d->spec->options;
    if ((unsigned)s->supplemental_groups_policy > CRI_ENUM(SUPPLEMENTAL_GROUPS_POLICY, Strict))
        return err_set(err, ERR_UNSUPPORTED, "unknown supplemental groups policy %d",
                       (int)s->supplemental_groups_policy);
    d->spec->pod.strict_groups =
        s->supplemental_groups_policy == CRI_ENUM(SUPPLEMENTAL_GROUPS_POLICY, Strict);
    o->group_add = arena_alloc(d->arena, (s->n_supplemental_groups + 1) * sizeof(*o->group_add));
    for (size_t i = 0; i < s->n_supplemental_groups; i++) {
        if (check_id("supplemental_groups", s->supplemental_groups[i], err) < 0)
            return ERR_INVALID;
        o->group_add[o->group_add_n++] =
            arena_printf(d->arena, "%" PRId64, s->supplemental_groups[i]);
    }
    return 0;
}

/* --- capabilities ----------------------------------------------------------------------------- */

struct capability_list {
    bool all;
    uint64_t named;
};

/* As in containerd, an unknown name neither adds nor takes anything. */
static struct capability_list read_capabilities(char *const *names, size_t n)
{
    struct capability_list list = {0};
    for (size_t i = 0; i < n; i++) {
        int number = capability_number(names[i]);
        if (strcasecmp(names[i], "ALL") == 0 || strcasecmp(names[i], "CAP_ALL") == 0)
            list.all = true;
        else if (number >= 0)
            list.named |= UINT64_C(1) << number;
    }
    return list;
}

static char **name_capabilities(struct arena *arena, struct capability_list list, size_t *ret_n)
{
    char **names = arena_alloc(arena, (CAPABILITY_LAST + 2) * sizeof(*names));
    size_t n = 0;
    if (list.all)
        names[n++] = arena_string(arena, "ALL");
    for (int number = 0; number <= CAPABILITY_LAST; number++)
        if (list.named >> number & 1)
            names[n++] = arena_string(arena, capability_names[number] + strlen("CAP_"));
    *ret_n = n;
    return names;
}

static int set_capabilities(const struct spec_draft *d, const CRI(Capability) *wanted,
                            struct err *err)
{
    struct container_options *o = &d->spec->options;
    if (!wanted)
        return 0;
    if (wanted->n_add_ambient_capabilities > 0)
        return err_set(err, ERR_UNSUPPORTED, "ambient capabilities are not supported");
    struct capability_list add =
        read_capabilities(wanted->add_capabilities, wanted->n_add_capabilities);
    struct capability_list drop =
        read_capabilities(wanted->drop_capabilities, wanted->n_drop_capabilities);
    /* Under Kubernetes dropping wins; the core follows Docker, where adding does. */
    add.all = add.all && !drop.all;
    add.named &= ~drop.named;
    o->cap_add = name_capabilities(d->arena, add, &o->cap_add_n);
    o->cap_drop = name_capabilities(d->arena, drop, &o->cap_drop_n);
    return 0;
}

/* --- seccomp and AppArmor --------------------------------------------------------------------- */

struct profile {
    bool given;
    CRI(SecurityProfile__ProfileType) type;
    const char *name; /* of a Localhost one */
};

/* From the message @new, or else from the deprecated string @old. */
static int read_profile(const char *kind, const CRI(SecurityProfile) *new, const char *old,
                        struct profile *ret, struct err *err)
{
    struct profile p = {.given = new || *old, .type = PROFILE(Unconfined), .name = ""};
    if (new) {
        p.type = new->profile_type;
        p.name = new->localhost_ref;
    } else if (str_starts(old, LOCALHOST)) {
        p.type = PROFILE(Localhost);
        p.name = old + strlen(LOCALHOST);
    } else if (str_equal(old, "runtime/default") || str_equal(old, "docker/default")) {
        p.type = PROFILE(RuntimeDefault);
    } else if (*old && !str_equal(old, "unconfined")) {
        return err_set(err, ERR_INVALID, "invalid %s profile '%.80s'", kind, old);
    }
    if ((unsigned)p.type > PROFILE(Localhost))
        return err_set(err, ERR_UNSUPPORTED, "unknown %s profile type %d", kind, (int)p.type);
    if ((p.type == PROFILE(Localhost)) != (*p.name != '\0'))
        return err_set(err, ERR_INVALID,
                       "invalid %s profile: expected a profile name for type Localhost, and none "
                       "for other types",
                       kind);
    *ret = p;
    return 0;
}

static int read_seccomp_file(const struct spec_draft *d, const char *path, struct err *err)
{
    cleanup_buf struct buf raw = BUF_INIT, text = BUF_INIT;
    struct stat st;
    if (*path != '/')
        return err_set(err, ERR_INVALID, "seccomp profile '%.80s' is not an absolute path", path);
    if (mount_probe(path, err) < 0)
        return err->code;
    if (stat(path, &st) < 0)
        return err_set(err, ERR_INVALID, "seccomp profile %.160s: %s", path, strerror(errno));
    if (!S_ISREG(st.st_mode))
        return err_set(err, ERR_INVALID, "seccomp profile %.160s is not a file", path);
    if (file_read(path, OPTIONS_SECCOMP_BYTES_MAX, &raw, err) < 0)
        return err->code;
    text_decode(raw.data, raw.len, &text);
    const char *start = str_or_empty(text.data);
    start += strspn(start, " \t\n");
    /* To the core, other texts are the names of its own profiles. */
    if (*start != '{')
        return err_set(err, ERR_INVALID, "seccomp profile %.160s is not a JSON object", path);
    d->spec->options.seccomp = arena_string(d->arena, start);
    return 0;
}

static int set_seccomp(const struct spec_draft *d, const struct profile *p, struct err *err)
{
    if (p->type == PROFILE(Unconfined))
        d->spec->options.seccomp = arena_string(d->arena, "unconfined");
    if (p->type != PROFILE(Localhost))
        return 0;
    if (d->isolated && !d->oci->vm)
        return err_set(err, ERR_UNSUPPORTED,
                       "runtime class %s does not apply seccomp profiles of the type Localhost",
                       d->oci->name);
    return read_seccomp_file(d, p->name, err);
}

static int set_apparmor(const struct spec_draft *d, const struct profile *p, struct err *err)
{
    if (p->given && p->type == PROFILE(Unconfined))
        d->spec->options.apparmor = arena_string(d->arena, APPARMOR_UNCONFINED);
    if (p->given ? p->type == PROFILE(Unconfined) : d->isolated || !d->apparmor_profile)
        return 0;
    if (d->isolated)
        return err_set(err, ERR_UNSUPPORTED, "runtime class %s does not support AppArmor",
                       d->oci->name);
    const char *name = *p->name ? p->name : d->apparmor_profile ?: APPARMOR_DEFAULT;
    name += str_starts(name, LOCALHOST) ? strlen(LOCALHOST) : 0;
    /* The default profile is loaded at the start, and also stands in for Docker's. */
    if (*p->name && !apparmor_name_is_default(name) && apparmor_lacks_profile(name))
        return err_set(err, ERR_INVALID,
                       "the AppArmor profile %.100s is not loaded on this node; load it with "
                       "apparmor_parser",
                       name);
    d->spec->options.apparmor = arena_string(d->arena, name);
    return 0;
}

static int set_profiles(const struct spec_draft *d, const CRI(LinuxContainerSecurityContext) *s,
                        struct err *err)
{
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
    const char *old_seccomp = s->seccomp_profile_path, *old_apparmor = s->apparmor_profile;
#pragma GCC diagnostic pop
    struct profile seccomp = {0}, apparmor = {0};
    if (str_equal(old_apparmor, "runtime/default")) /* which api.proto defines as not given */
        old_apparmor = "";
    if (read_profile("seccomp", s->seccomp, old_seccomp, &seccomp, err) < 0 ||
        read_profile("AppArmor", s->apparmor, old_apparmor, &apparmor, err) < 0 ||
        set_seccomp(d, &seccomp, err) < 0 || set_apparmor(d, &apparmor, err) < 0)
        return err->code;
    return config_check_selinux(s->selinux_options, err);
}

/* runsc ignores masked and read-only paths. Its /proc and /sys show nothing of the host anyway. */
static int check_protected(const struct spec_draft *d, char *const *paths, size_t n,
                           struct err *err)
{
    for (size_t i = 0; d->isolated && !d->oci->vm && i < n; i++)
        if (!str_starts(paths[i], "/proc/") && !str_starts(paths[i], "/sys/"))
            return err_set(err, ERR_UNSUPPORTED,
                           "runtime class %s cannot mask the path %.80s or make it read-only",
                           d->oci->name, paths[i]);
    return 0;
}

/* In a user namespace, "privileged" lifts all limits inside it, but gives no devices of the node.
 */
static void set_privileged_user(const struct spec_draft *d)
{
    struct container_options *o = &d->spec->options;
    o->cap_add = name_capabilities(d->arena, (struct capability_list){.all = true}, &o->cap_add_n);
    o->seccomp = arena_string(d->arena, "unconfined");
    o->apparmor = arena_string(d->arena, APPARMOR_UNCONFINED);
}

int container_config_security(const struct spec_draft *d, struct err *err)
{
    const CRI(LinuxContainerSecurityContext) *s = d->config->linux_->security_context;
    struct container_spec *spec = d->spec;
    if (s->privileged && !d->may_be_privileged)
        return err_set(err, ERR_INVALID, "a privileged container requires a privileged sandbox");
    spec->read_only = s->readonly_rootfs;
    spec->options.privileged = s->privileged && !d->ids;
    if (s->privileged && d->ids)
        set_privileged_user(d);
    spec->options.no_new_privileges = s->no_new_privs;
    if (set_user(d, s, err) < 0 || set_groups(d, s, err) < 0)
        return err->code;
    if (s->privileged) /* api.proto says that it overrides the rest */
        return 0;
    spec->pod.masked_paths = s->masked_paths;
    spec->pod.masked_paths_n = s->n_masked_paths;
    spec->pod.readonly_paths = s->readonly_paths;
    spec->pod.readonly_paths_n = s->n_readonly_paths;
    if (check_protected(d, s->masked_paths, s->n_masked_paths, err) < 0 ||
        check_protected(d, s->readonly_paths, s->n_readonly_paths, err) < 0 ||
        set_capabilities(d, s->capabilities, err) < 0)
        return err->code;
    return set_profiles(d, s, err);
}
