/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base.h"
#include "base/container/option_syntax.h"
#include "runtime/bundle/bundle_parts.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/bundle/device.h"
#include "runtime/bundle/machine.h"
#include "runtime/bundle/rootfs.h"
#include "runtime/image/image.h"
#include "runtime/shim/protocol.h"

#include <ctype.h>
#include <sys/resource.h>

enum {
    NOFILE_SOFT = 1024, /* select(2) goes no further; a program that can raises it itself */
    NOFILE_HARD = 524288,
    TTY_ROWS = 24, /* until somebody attaches */
    TTY_COLUMNS = 80,
};

#define DEFAULT_PATH "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* A list of an image's. */
static void append_all(json_t *array, char *const *list)
{
    for (; list && *list; list++)
        json_array_append_new(array, json_string(*list));
}

/* Entrypoint, then command. An entrypoint of the spec's own leaves the image's cmd out. */
json_t *bundle_args(const struct bundle *b)
{
    const struct container_spec *spec = b->spec;
    json_t *args = json_array();
    if (spec->entrypoint_set)
        bundle_append(args, spec->entrypoint, spec->entrypoint_n);
    else
        append_all(args, b->image->entrypoint);
    if (spec->command_set)
        bundle_append(args, spec->command, spec->command_n);
    else if (!spec->entrypoint_set)
        append_all(args, b->image->cmd);
    if (spec->options.init == INIT_YES && json_array_size(args) > 0) {
        json_array_insert_new(args, 0, json_string(SHIM_INIT_PATH));
        json_array_insert_new(args, 1, json_string(SHIM_MODE_INIT));
        json_array_insert_new(args, 2, json_string("--"));
    }
    return args;
}

void bundle_set_env(json_t *env, const char *entry)
{
    size_t key = strcspn(entry, "=") + 1, i;
    json_t *old;
    json_array_foreach (env, i, old) {
        if (strncmp(json_string_value(old), entry, key) == 0) {
            json_array_set_new(env, i, json_string(entry));
            return;
        }
    }
    json_array_append_new(env, json_string(entry));
}

static void unset_env(json_t *env, const char *name)
{
    cleanup_free char *prefix = str_printf("%s=", name);
    for (size_t i = json_array_size(env); i-- > 0;)
        if (str_starts(json_string_value(json_array_get(env, i)), prefix))
            json_array_remove(env, i);
}

static json_t *env_json(const struct bundle *b)
{
    json_t *env = json_array();
    cleanup_free char *home = str_printf("HOME=%s", b->user->home);
    bundle_set_env(env, DEFAULT_PATH);
    bundle_set_env(env, home);
    if (b->spec->options.tty)
        bundle_set_env(env, "TERM=xterm");
    if (*str_or_empty(b->spec->hostname)) {
        cleanup_free char *hostname = str_printf("HOSTNAME=%s", b->spec->hostname);
        bundle_set_env(env, hostname);
    }
    for (char *const *e = b->image->env; e && *e; e++) {
        if (strchr(*e, '='))
            bundle_set_env(env, *e);
    }
    for (size_t i = 0; i < b->spec->options.unset_env_n; i++)
        unset_env(env, str_or_empty(b->spec->options.unset_env[i]));
    for (size_t at = 0; b->file_env && at < b->file_env->len;
         at += strlen(b->file_env->data + at) + 1)
        bundle_set_env(env, b->file_env->data + at);
    for (size_t i = 0; i < b->spec->env_n; i++)
        bundle_set_env(env, b->spec->env[i]);
    return env;
}

static json_t *capabilities_json(uint64_t set)
{
    json_t *caps = json_object();
    /* Like Docker none are inheritable or ambient: a plain user starts without any. */
    static const char *const sets[] = {"bounding", "effective", "permitted"};
    for (size_t i = 0; i < ARRAY_SIZE(sets); i++) {
        json_t *names = json_array();
        for (int c = 0; c <= CAPABILITY_LAST; c++) {
            if (set & (UINT64_C(1) << c))
                json_array_append_new(names, json_string(capability_names[c]));
        }
        json_object_set_new(caps, sets[i], names);
    }
    return caps;
}

static json_t *limit_json(int64_t value)
{
    return json_integer(value < 0 ? BUNDLE_UNLIMITED : value);
}

static void add_limit(json_t *limits, const char *oci_name, int64_t soft, int64_t hard)
{
    json_array_append_new(limits, json_pack("{s:s, s:o, s:o}", "type", oci_name, "hard",
                                            limit_json(hard), "soft", limit_json(soft)));
}

static json_t *limits_json(const struct bundle *b)
{
    json_t *limits = json_array();
    bool nofile = false;
    for (size_t i = 0; i < b->spec->options.ulimits_n; i++) {
        const struct ulimit_spec *u = &b->spec->options.ulimits[i];
        nofile |= strcmp(u->name, "nofile") == 0;
        cleanup_free char *type = str_printf("RLIMIT_%s", u->name);
        for (char *c = type; *c; c++)
            *c = (char)toupper((unsigned char)*c);
        if (strcmp(u->name, "nofile") == 0)
            add_limit(limits, type, machine_nofile(b->machine, u->soft),
                      machine_nofile(b->machine, u->hard));
        else
            add_limit(limits, type, u->soft, u->hard);
    }
    int64_t own = b->machine->hard[RLIMIT_NOFILE];
    int64_t hard = own >= 0 && own < NOFILE_HARD ? own : NOFILE_HARD;
    if (!nofile)
        add_limit(limits, "RLIMIT_NOFILE", hard < NOFILE_SOFT ? hard : NOFILE_SOFT, hard);
    return limits;
}

static json_t *user_json(const struct bundle *b)
{
    json_t *user = rootfs_user_json(b->user);
    for (size_t i = 0; b->devices && i < b->devices->groups_n; i++)
        rootfs_user_json_add_group(user, b->devices->groups[i]);
    return user;
}

json_t *bundle_process(const struct bundle *b, json_t *args, uint64_t capabilities)
{
    const struct container_spec *spec = b->spec;
    json_t *process = json_pack(
        "{s:b, s:o, s:o, s:o, s:s, s:o, s:b, s:i, s:o}", "terminal", spec->options.tty, "user",
        user_json(b), "args", args, "env", env_json(b), "cwd", bundle_working_dir(spec, b->image),
        "capabilities", capabilities_json(capabilities), "noNewPrivileges",
        spec->options.no_new_privileges, "oomScoreAdj",
        machine_oom_score(b->machine, (int)spec->options.oom_score_adj), "rlimits", limits_json(b));
    if (process && spec->options.tty)
        json_object_set_new(process, "consoleSize",
                            json_pack("{s:i, s:i}", "height", TTY_ROWS, "width", TTY_COLUMNS));
    if (process && b->apparmor_profile)
        json_object_set_new(process, "apparmorProfile", json_string(b->apparmor_profile));
    return process;
}
