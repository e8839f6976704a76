/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/database/clone_container.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "runtime/bundle/container_record.h"
#include "runtime/container/container.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/net/netns.h"
#include "runtime/net/network.h"
#include "runtime/volume/volume.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    SMALL_BYTES = 256 << 20,
    SMALL_ENTRIES = 2000,
    LOW_CPU_SHARES = 102, /* a tenth of a service's */
    SNMP_MAX_BYTES = 64 << 10,
    NO_ROUTES_COLUMN = 12, /* OutNoRoutes, in the line "Ip:" of /proc/net/snmp */
};

/* What follows @dir in @path, or NULL if @path is not in it. */
static const char *path_after(const char *path, const char *dir)
{
    const char *rest = dir && str_starts(path, dir) ? path + strlen(dir) : NULL;
    return rest && (!*rest || *rest == '/') ? rest : NULL;
}

/* The directory is in use, so a copy that fails halfway has to do. */
static int make_stand_in(const struct clone_container *s, const char *from, const struct stat *st,
                         const char *to, struct err *err)
{
    cleanup_free char *path = str_copy(from);
    struct volume_state size = {.path = path};
    struct volume_capture copy = s->data;
    copy.from = from;
    copy.to = to;
    volume_measure(&size, &(int64_t){SMALL_ENTRIES});
    if (!size.size_cut && size.size_bytes < SMALL_BYTES)
        volume_capture_copy(&copy, &(struct err){0});
    if (file_mkdirs(to, 0700, err) < 0)
        return err->code;
    return chown(to, st->st_uid, st->st_gid) < 0 || chmod(to, st->st_mode & 07777) < 0
               ? err_errno(err, errno, "set the owner of %s", to)
               : 0;
}

/* A service may have replaced a subpath by a link out of its volume, so that is not followed. */
static int add_other_mount(const struct clone_container *s, const struct container_mount *m,
                           struct container_spec *spec, struct err *err)
{
    const char *subpath = *str_or_empty(m->base) ? path_after(m->source, m->base) : NULL;
    char *top = subpath ? m->base : m->source;
    cleanup_free char *copy = str_printf("%s/mount-%zu", s->dir, spec->mounts_n);
    cleanup_free char *source = str_printf("%s%s", copy, str_or_empty(subpath));
    struct container_mount twin = {.source = top, .target = m->target, .read_only = true};
    struct stat st;
    if (mount_probe(top, err) < 0)
        return err->code;
    if (stat(top, &st) < 0 || (!S_ISDIR(st.st_mode) && !S_ISREG(st.st_mode)))
        return 0;
    if (S_ISDIR(st.st_mode)) {
        if (make_stand_in(s, top, &st, copy, err) < 0)
            return err->code;
        twin.source = source;
        twin.base = subpath ? copy : NULL;
        twin.read_only = m->read_only;
    }
    if (file_exists(twin.source))
        record_copy(&container_mount_type, &twin, &LIST_ADD(spec->mounts));
    return 0;
}

static int add_mounts(const struct clone_container *s, const struct container_spec *original,
                      struct container_spec *spec, struct err *err)
{
    cleanup_free char *volume = volume_folder(s->rt, s->data.volume);
    bool has_data = false;
    for (size_t i = 0; i < original->mounts_n; i++) {
        const struct container_mount *m = &original->mounts[i];
        const char *rest = path_after(m->source, volume);
        rest = rest ? rest : path_after(m->source, s->data.from);
        has_data |= rest != NULL;
        if (rest)
            LIST_ADD(spec->mounts) =
                (struct container_mount){.source = str_printf("%s%s", s->data.to, rest),
                                         .base = str_copy(*rest ? s->data.to : ""),
                                         .target = str_copy(m->target),
                                         .read_only = m->read_only,
                                         .fill = m->fill};
        else if (add_other_mount(s, m, spec, err) < 0)
            return err->code;
    }
    return has_data ? 0
                    : err_set(err, ERR_UNSUPPORTED,
                              "cannot clone the task's container, because it does not mount the "
                              "database's volume");
}

/* Only what is known to be harmless is taken over. The result borrows. */
static struct container_options harmless_options(const struct container_options *o)
{
    return (struct container_options){.group_add = o->group_add,
                                      .group_add_n = o->group_add_n,
                                      .tmpfs = o->tmpfs,
                                      .tmpfs_n = o->tmpfs_n,
                                      .shm_bytes = o->shm_bytes,
                                      .cap_add = o->cap_add,
                                      .cap_add_n = o->cap_add_n,
                                      .cap_drop = o->cap_drop,
                                      .cap_drop_n = o->cap_drop_n,
                                      .no_new_privileges = o->no_new_privileges,
                                      .seccomp = o->seccomp,
                                      .apparmor = o->apparmor,
                                      .ulimits = o->ulimits,
                                      .ulimits_n = o->ulimits_n,
                                      .init = o->init,
                                      .stdin_open = o->stdin_open,
                                      .tty = o->tty,
                                      .userns = o->userns,
                                      .runtime = o->runtime,
                                      .unset_env = o->unset_env,
                                      .unset_env_n = o->unset_env_n,
                                      .cpu_shares = LOW_CPU_SHARES,
                                      .oom_score_adj = OPTIONS_OOM_SCORE_MAX};
}

static void make_twin_spec(const struct clone_container *s, const struct container_record *original,
                           struct container_spec *ret)
{
    struct container_spec view = original->spec; /* borrows */
    view.id = view.netns = view.hosts = view.resolv_conf = view.pid_of = view.ipc_of = NULL;
    view.mounts_n = view.labels_n = 0;
    view.image = original->image_digest;
    view.options = harmless_options(&original->spec.options);
    view.pod = (struct pod_options){0};
    record_copy(&container_spec_type, &view, ret);
    ret->id = str_copy(s->id);
    ret->netns = str_copy(s->netns);
    ret->hosts =
        str_printf("127.0.0.1\tlocalhost %s %s\n", s->service, str_or_empty(view.hostname));
    ret->resolv_conf = str_copy("nameserver " NETWORK_GATEWAY "\n");
}

int clone_container_start(const struct clone_container *s, struct err *err)
{
    cleanup_record struct container_record original = {0};
    cleanup_of(container_spec) struct container_spec spec = {0};
    if (container_record_load(s->rt, s->original, &original, err) < 0)
        return err->code;
    if (str_equal(original.spec.options.runtime, "vm"))
        return err_set(err, ERR_UNSUPPORTED,
                       "cannot clone the task's container, because it runs in a virtual machine");
    make_twin_spec(s, &original, &spec);
    if (add_mounts(s, &original.spec, &spec, err) < 0 || container_create(s->rt, &spec, err) < 0 ||
        network_netns_create(s->netns, err) < 0 ||
        container_set_deadline(s->rt, s->id, clock_boot_ms() + s->lifetime_ms, err) < 0)
        return err->code;
    return container_start(s->rt, s->id, 1, err);
}

bool clone_container_missed_network(const struct clone_container *s)
{
    cleanup_buf struct buf snmp = BUF_INIT;
    struct err ignored;
    int home;
    if (netns_enter(s->netns, &home, &ignored) < 0)
        return false;
    file_read("/proc/thread-self/net/snmp", SNMP_MAX_BYTES, &snmp, &ignored);
    netns_leave(home);
    const char *at = strchr(str_or_empty(snmp.data), '\n');
    for (int i = 0; i < NO_ROUTES_COLUMN && at; i++)
        at = strchr(at + 1, ' ');
    return at && strtoll(at, NULL, 10) > 0;
}

void clone_container_remove(const struct clone_container *s)
{
    struct err err;
    if (container_remove(s->rt, s->id, &err) < 0 || network_netns_remove(s->netns, &err) < 0)
        log_warn("backup", "remove container %s: %s", s->id, err.msg);
}
