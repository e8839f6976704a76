/* SPDX-License-Identifier: Apache-2.0 */
/*
 * run - start a container: one run of it.
 *
 *     leftovers of the run before go → root mounted, user and folders looked up in it → etc files,
 *     config.json → run file → shim → its answer (state.c says how it is meanwhile)
 *
 * Until the run file is written a failure leaves the container as it was; after that the run has
 * happened and has an exit.
 */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/os/user_namespace.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "runtime/bundle/apparmor.h"
#include "runtime/bundle/bundle.h"
#include "runtime/bundle/capability.h"
#include "runtime/bundle/container_check.h"
#include "runtime/bundle/container_record.h"
#include "runtime/bundle/idmap.h"
#include "runtime/bundle/machine.h"
#include "runtime/bundle/mount_target.h"
#include "runtime/bundle/rootfs.h"
#include "runtime/bundle/seccomp.h"
#include "runtime/bundle/seccomp_bpf.h"
#include "runtime/bundle/shebang.h"
#include "runtime/cdi/cdi_edits.h"
#include "runtime/common/cgroup_warmup.h"
#include "runtime/common/internal.h"
#include "runtime/common/quota.h"
#include "runtime/common/systemd.h"
#include "runtime/common/vm_frame.h"
#include "runtime/container/container.h"
#include "runtime/container/container_devices.h"
#include "runtime/container/container_variables.h"
#include "runtime/container/exec/exec.h"
#include "runtime/container/inspect/pod_log.h"
#include "runtime/container/joined.h"
#include "runtime/container/lifecycle/checkpoint.h"
#include "runtime/container/lifecycle/freeze.h"
#include "runtime/container/lifecycle/idle_sleep.h"
#include "runtime/container/lifecycle/init_step.h"
#include "runtime/container/lifecycle/live_checkpoint.h"
#include "runtime/container/lifecycle/shim_answer.h"
#include "runtime/container/lifecycle/start_memory.h"
#include "runtime/container/lifecycle/state.h"
#include "runtime/container/mounts/container_root.h"
#include "runtime/container/mounts/mount_owner.h"
#include "runtime/container/mounts/mount_points.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/container/mounts/shared_mounts.h"
#include "runtime/container/mounts/snapshot.h"
#include "runtime/container/mounts/subpath.h"
#include "runtime/container/mounts/userns.h"
#include "runtime/container/mounts/volume_fill.h"
#include "runtime/container/oci/oci.h"
#include "runtime/container/oci/pod_guest.h"
#include "runtime/container/oci/vm_guest.h"
#include "runtime/image/image.h"
#include "runtime/shim/protocol.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <linux/capability.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    LEFTOVERS_MS = 10000,
    LOG_BYTES_DEFAULT = 10 << 20,
    LOG_BYTES_MIN = 4096,
    LOG_RUNS_KEPT = 5,
    RESOLV_CONF_MAX = 65536,
};

/* One start under way. */
struct start {
    struct runtime *rt;
    const char *id;
    int64_t run;
    int64_t step; /* init_step.h; then @record, @image and @layer_dir are the step's */
    struct container_state before;
    const struct oci_runtime *oci;
    struct container_record record;
    struct image image;
    char *data_dir;
    char *layer_dir; /* has upper/ and etc/ */
    char *state_dir;
    char *rootfs;
    char *group;
    int mount_fd;  /* what the shim attaches at rootfs */
    int root_fd;   /* the container's root: the same, unless it has a user namespace */
    uint32_t base; /* its first id, 0 without one */
    struct joined joined;
    const char *checkpoint; /* the directory that is restored, or NULL */
};

/* A boot and a restore may take minutes. */
static bool is_slow(const struct start *s)
{
    return s->oci->vm || s->checkpoint;
}

static void start_release(struct start *s)
{
    joined_release(&s->joined);
    container_record_release(&s->record);
    image_release(&s->image);
    free(s->data_dir);
    free(s->layer_dir);
    free(s->state_dir);
    free(s->rootfs);
    free(s->group);
    if (s->root_fd >= 0 && s->root_fd != s->mount_fd)
        close(s->root_fd);
    if (s->mount_fd >= 0)
        close(s->mount_fd);
}

static int check_startable(struct start *s, struct err *err)
{
    struct container_state state;
    int rv = container_state(s->rt, s->id, &state, err);
    if (rv < 0)
        return rv;
    if (state.status == CONTAINER_RUNNING)
        return err_set(err, ERR_BUSY, "container %s is already running", s->id);
    s->before = state;
    bool goes_on = s->run == state.run && state.step != 0 && state.steps_done == state.step;
    if (s->run <= state.run && !goes_on && !idle_sleep_has_stop_note(s->rt, s->id, s->run, NULL))
        return err_set(err, ERR_INVALID,
                       "run %lld of container %s is not newer than its last run, %lld",
                       (long long)s->run, s->id, (long long)state.run);
    if (!container_wait_shim(s->rt, s->id, LEFTOVERS_MS))
        return err_set(err, ERR_BUSY, "the shim of container %s has not exited yet", s->id);
    for (size_t i = 0; i < s->record.spec.mounts_n; i++) {
        if ((rv = mount_probe(s->record.spec.mounts[i].source, err)) < 0)
            return rv;
        cleanup_close int source = subpath_open(&s->record.spec.mounts[i], err);
        if (source < 0)
            return source;
    }
    if (*str_or_empty(s->record.spec.netns) && access(s->record.spec.netns, F_OK) < 0)
        return err_errno(err, errno, "network namespace %s", s->record.spec.netns);
    return 0;
}

static int clear_leftovers(struct start *s, struct err *err)
{
    int rv = cgroup_clear(s->rt, s->group, LEFTOVERS_MS, err);
    if (rv < 0)
        return rv;
    oci_forget(s->rt, s->id);
    exec_sweep(s->rt, s->id);
    cleanup_free char *guest = vm_guest_dir(s->rt, s->id);
    if (guest && (rv = file_remove_tree(guest, err)) < 0)
        return rv;
    if ((rv = file_mkdirs(s->rootfs, 0700, err)) < 0)
        return rv;
    /* Through here the OCI runtime comes as the user namespace's root, and nobody else. */
    if (chmod(s->state_dir, options_have_userns(&s->record.spec.options) ? 0711 : 0700) < 0)
        return err_errno(err, errno, "chmod %s", s->state_dir);
    /* ".pid": runc makes it before it renames it, and fails when a killed one left it. */
    static const char *const stale[] = {SHIM_FILE_PID,     "." SHIM_FILE_PID, SHIM_FILE_OCI_LOG,
                                        SHIM_FILE_STARTED, SHIM_FILE_ASLEEP,  STATE_FILE_STOPPING,
                                        SHIM_FILE_CGROUP};
    for (size_t i = 0; i < ARRAY_SIZE(stale); i++) {
        cleanup_free char *path = str_printf("%s/%s", s->state_dir, stale[i]);
        unlink(path);
    }
    return 0;
}

/* Log files of all but the newest runs go. */
static void prune_logs(struct start *s)
{
    cleanup_free char *path = str_printf("%s/" SHIM_DIR_LOG, s->data_dir);
    int64_t runs[LOG_RUNS_KEPT - 1] = {0}; /* the newest seen, descending */
    DIR *dir = opendir(path);
    if (!dir)
        return;
    for (struct dirent *e; (e = readdir(dir));) {
        int64_t run = strtoll(e->d_name, NULL, 10);
        for (size_t i = 0; i < ARRAY_SIZE(runs) && run > 0 && run != runs[i]; i++) {
            if (run < runs[i])
                continue;
            memmove(&runs[i + 1], &runs[i], (ARRAY_SIZE(runs) - 1 - i) * sizeof(runs[0]));
            runs[i] = run;
            break;
        }
    }
    rewinddir(dir);
    /* The run that starts now is the last of those kept. */
    for (struct dirent *e; (e = readdir(dir));) {
        int64_t run = strtoll(e->d_name, NULL, 10);
        if (run > 0 && run < runs[ARRAY_SIZE(runs) - 1])
            unlinkat(dirfd(dir), e->d_name, 0);
    }
    closedir(dir);
}

static int write_etc(struct start *s, struct err *err)
{
    const struct container_spec *spec = &s->record.spec;
    cleanup_free char *hostname_path = str_printf("%s/etc/hostname", s->layer_dir);
    cleanup_free char *hosts_path = str_printf("%s/etc/hosts", s->layer_dir);
    cleanup_free char *resolv_path = str_printf("%s/etc/resolv.conf", s->layer_dir);
    cleanup_buf struct buf text = BUF_INIT;
    buf_printf(&text, "%s\n", *str_or_empty(spec->hostname) ? spec->hostname : "localhost");
    int rv = file_write_fast(hostname_path, text.data, text.len, 0644, err);
    buf_reset(&text);
    if (*str_or_empty(spec->hosts))
        buf_puts(&text, spec->hosts);
    else
        buf_printf(&text, "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost\n");
    if (!*str_or_empty(spec->hosts) && *str_or_empty(spec->hostname))
        buf_printf(&text, "127.0.1.1\t%s\n", spec->hostname);
    if (rv == 0)
        rv = file_write_fast(hosts_path, str_or_empty(text.data), text.len, 0644, err);
    buf_reset(&text);
    if (*str_or_empty(spec->resolv_conf))
        buf_puts(&text, spec->resolv_conf);
    else if (file_read("/etc/resolv.conf", RESOLV_CONF_MAX, &text, NULL) < 0)
        buf_reset(&text);
    if (rv == 0)
        rv = file_write_fast(resolv_path, str_or_empty(text.data), text.len, 0644, err);
    return rv;
}

/* True if its writable layer or one of its volumes is in the project of a stack's disk quota. */
static bool writes_under_quota(const struct start *s)
{
    cleanup_free char *upper = str_printf("%s/upper", s->layer_dir);
    bool any = disk_project_is_shared(upper);
    for (size_t i = 0; i < s->record.spec.mounts_n && !any; i++) {
        const char *source = str_or_empty(s->record.spec.mounts[i].source);
        any = str_starts(source, s->rt->data_dir) && disk_project_is_shared(source);
    }
    return any;
}

/* The filter of its system calls, NULL for none, and where it is known already its program. */
static int make_seccomp(const struct start *s, const struct machine *machine, struct bundle *bundle,
                        struct err *err)
{
    const struct container_spec *spec = &s->record.spec;
    uint64_t capabilities;
    struct seccomp_profile *own = NULL;
    const char *asked = str_or_empty(spec->options.seccomp);
    if (strcmp(asked, "unconfined") == 0 || (spec->options.privileged && !*asked))
        return 0;
    int rv = capability_set(spec, machine->capabilities, &capabilities, err);
    if (rv == 0 && *asked)
        rv = seccomp_profile_parse(asked, strlen(asked), &own, err);
    if (rv < 0)
        return rv;
    const struct seccomp_profile *profile = own              ? own
                                            : s->rt->seccomp ? s->rt->seccomp
                                                             : seccomp_default();
    if (!(capabilities & UINT64_C(1) << CAP_SYS_ADMIN) && writes_under_quota(s))
        capabilities |= SECCOMP_PROJECT_QUOTAS;
    bundle->seccomp = seccomp_json(profile, capabilities, seccomp_kernel());
    if (!own && (s->oci->vm || str_starts(s->oci->version, "crun ")))
        bundle->seccomp_program =
            seccomp_program(s->rt->seccomp_cache, profile, capabilities, seccomp_kernel());
    seccomp_profile_free(own);
    return 0;
}

static int read_env_files(const struct container_spec *spec, struct buf *out, struct err *err)
{
    enum {
        VARIABLE_MAX = 128 << 10, /* MAX_ARG_STRLEN of Linux */
    };
    for (size_t i = 0; i < spec->env_files_n; i++) {
        cleanup_buf struct buf entry = BUF_INIT;
        if (file_read(spec->env_files[i], VARIABLE_MAX, &entry, err) < 0)
            return err->code;
        buf_append(out, entry.data, entry.len);
        buf_putc(out, '\0');
    }
    return 0;
}

static int write_config(struct start *s, const struct rootfs_user *user, struct err *err)
{
    struct machine machine;
    struct device_set devices = {0};
    cleanup_buf struct buf file_env = BUF_INIT;
    for (size_t i = 0; i < user->groups_n; i++)
        if (user_namespace_check_ids(user->uid, user->groups[i], "the container's user is", err) <
            0)
            return err->code;
    if (read_env_files(&s->record.spec, &file_env, err) < 0)
        return err->code;
    cleanup_of(container_spec) struct container_spec expanded = {0};
    if (s->record.spec.expand && container_variables_expand(&s->record.spec, &s->image, &file_env,
                                                            s->state_dir, &expanded, err) < 0)
        return err->code;
    machine_read(s->rt, &machine);
    int rv = container_devices_find(s->rt, &s->record.spec, &s->image, s->oci, &devices, err);
    if (rv < 0)
        return rv;
    cleanup_free char *etc = str_printf("%s/etc", s->layer_dir);
    cleanup_free char *init = str_printf("%s/wherry-shim", s->rt->program_dir);
    struct bundle bundle = {
        .spec = s->record.spec.expand ? &expanded : &s->record.spec,
        .image = &s->image,
        .user = user,
        .machine = &machine,
        .devices = &devices,
        .rootfs = s->rootfs,
        .state_dir = s->state_dir,
        .etc_dir = etc,
        .init = init,
        .userns_base = s->base,
        .cgroup = s->group,
        .rro = s->oci->rro,
        .pid_namespace = s->joined.pid_namespace,
        .ipc_namespace = s->joined.ipc_namespace,
        .shm_dir = s->joined.shm_dir,
        .file_env = &file_env,
    };
    cleanup_buf struct buf json = BUF_INIT;
    rv = make_seccomp(s, &machine, &bundle, err);
    if (rv == 0)
        rv = apparmor_prepare(s->rt, bundle.spec, oci_isolates(s->oci), &bundle.apparmor_profile,
                              err);
    if (rv == 0)
        rv = bundle_write(&bundle, &json, err);
    if (rv == 0)
        rv = shebang_check(&bundle, s->root_fd, err);
    if (rv == 0 && cdi_edits_have_hook(devices.cdi, "poststop"))
        rv = oci_note_poststop(s->rt, s->id, err);
    device_set_release(&devices);
    json_decref(bundle.seccomp);
    if (rv < 0)
        return rv;
    cleanup_free char *path = str_printf("%s/config.json", s->state_dir);
    return file_write_fast(path, json.data, json.len, 0600, err);
}

static int mount_root(struct start *s, struct err *err)
{
    const char *const *layers = (const char *const *)s->image.layer_dirs;
    if (!options_have_userns(&s->record.spec.options)) {
        int rv = snapshot_mount(s->layer_dir, layers, s->rootfs, &s->mount_fd, err);
        s->root_fd = s->mount_fd;
        return rv;
    }
    cleanup_free char *init = str_printf("%s/wherry-shim", s->rt->program_dir);
    /* runc, which is not in the shim's namespace for an exec, wants to see the folder. */
    cleanup_free char *root = str_printf("%s/root", s->rootfs);
    int rv = file_mkdirs(root, 0700, err);
    const bool is_own = container_owns_userns(&s->record.spec);
    s->base = (uint32_t)s->record.spec.pod.first_id;
    if (rv == 0 && is_own)
        rv = idmap_base(s->rt, s->id, &s->base, err);
    if (rv == 0 && is_own && *str_or_empty(s->record.spec.netns))
        rv = userns_set_network(&s->record.spec, err);
    struct userns_tree tree = {.spec = &s->record.spec,
                               .data_dir = s->layer_dir,
                               .layer_dirs = layers,
                               .init = init,
                               .scratch = s->rootfs,
                               .base = s->base};
    return rv == 0 ? userns_mount(&tree, &s->mount_fd, &s->root_fd, err) : rv;
}

/* In a user namespace the image's owners are others than on the disk. And after a step, a fill
 * would undo what that did to an empty volume. */
static int fill_volumes(struct start *s, struct err *err)
{
    const struct container_spec *spec = &s->record.spec;
    bool fills = !options_have_userns(&spec->options) && s->step == 0 && s->before.steps_done == 0;
    int rv = 0;
    for (size_t i = 0; i < spec->mounts_n && rv == 0; i++) {
        const struct container_mount *m = &spec->mounts[i];
        bool fresh =
            fills && m->fill && mount_owner_is_wanted(m) && mount_owner_is_empty(m->source);
        if (fills && m->fill)
            rv = volume_fill(s->root_fd, m->target, m->source, err);
        if (rv == 0)
            rv = mount_owner_apply(m, strlen(*str_or_empty(m->base) ? m->base : m->source), fresh,
                                   err);
    }
    return rv;
}

static enum rootfs_groups groups_of(const struct pod_options *pod)
{
    if (!pod->enabled)
        return ROOTFS_GROUPS_UNLESS_GIVEN;
    return pod->strict_groups ? ROOTFS_GROUPS_NEVER : ROOTFS_GROUPS_ALWAYS;
}

static int prepare(struct start *s, struct err *err)
{
    struct rootfs_user user;
    subpath_keep_hierarchy(s->oci->hide, &s->record.spec);
    /* A user namespace's tree has these files in it. */
    int rv = write_etc(s, err);
    if (rv == 0)
        rv = mount_root(s, err);
    if (rv == 0)
        rv = mount_target_check(&s->record.spec, s->root_fd, err);
    if (rv == 0)
        rv = fill_volumes(s, err);
    if (rv == 0)
        rv = mount_points_make(&s->record.spec, err);
    if (rv < 0)
        return rv;
    rootfs_add_markers(s->root_fd, s->base);
    const struct container_options *options = &s->record.spec.options;
    const char *who =
        *str_or_empty(s->record.spec.user) ? s->record.spec.user : str_or_empty(s->image.user);
    if ((rv = rootfs_user_with(s->root_fd, who, groups_of(&s->record.spec.pod), &user, err)) == 0)
        rv = rootfs_groups(s->root_fd, options->group_add, options->group_add_n, &user, err);
    if (rv == ERR_NOTFOUND) /* unlike a missing image, this does not change with a retry */
        err->reason = REASON_START_FAILED;
    if (rv < 0 ||
        (rv = rootfs_mkdirs(s->root_fd, bundle_working_dir(&s->record.spec, &s->image), user.uid,
                            user.gid, s->base, err)) < 0 ||
        (rv = write_config(s, &user, err)) < 0 || (rv = oci_note(s->rt, s->id, s->oci, err)) < 0 ||
        (rv = pod_guest_prepare(s->rt, &s->record.spec, err)) < 0 ||
        (rv = container_root_note(s->rt, s->id, s->root_fd, err)) < 0 ||
        (rv = subpath_write_list(&s->record.spec, s->state_dir, err)) < 0 ||
        (rv = pod_log_prepare(&s->record.spec, s->state_dir, err)) < 0 ||
        (rv = joined_note_cgroup(s->rt, &s->record.spec, s->group, s->state_dir, err)) < 0 ||
        (rv = shared_mounts_write(&s->record.spec, s->state_dir, err)) < 0)
        return rv;
    prune_logs(s);
    return 0;
}

/* The arguments of enum shim_arg and the OCI runtime's; the last of those is the container's id. */
static const char **shim_argv(struct start *s, char **oci, char *const owned[6])
{
    size_t n = 0;
    while (oci[n])
        n++;
    const char **argv = mem_alloc(SHIM_ARG_OCI + n + 3, sizeof(*argv));
    argv[SHIM_ARG_PROGRAM] = owned[0];
    argv[SHIM_ARG_ID] = s->id;
    argv[SHIM_ARG_RUN] = owned[1];
    argv[SHIM_ARG_STATE_DIR] = s->state_dir;
    argv[SHIM_ARG_DATA_DIR] = s->data_dir;
    argv[SHIM_ARG_EXITS_DIR] = s->rt->exits_dir;
    argv[SHIM_ARG_LOG] = owned[2];
    argv[SHIM_ARG_OOM_FILE] = str_or_empty(owned[3]);
    argv[SHIM_ARG_HIDE] = str_or_empty(s->oci->hide);
    argv[SHIM_ARG_JOIN] = str_or_empty(owned[4]);
    memcpy(&argv[SHIM_ARG_OCI], oci, n * sizeof(*argv));
    if (s->record.spec.options.tty) {
        argv[SHIM_ARG_OCI + n - 1] = "--console-socket";
        argv[SHIM_ARG_OCI + n] = SHIM_CONSOLE; /* in the bundle, where both work */
        argv[SHIM_ARG_OCI + n + 1] = oci[n - 1];
    }
    return argv;
}

/* SHIM_ARG_LOG */
static char *log_argument(const struct runtime *rt, const struct container_spec *spec, bool boots)
{
    const struct container_options *o = &spec->options;
    int64_t bytes = logging_number(&o->logging, "max-size");
    int64_t files = logging_number(&o->logging, "max-file");
    bytes = bytes <= 0 ? LOG_BYTES_DEFAULT : bytes < LOG_BYTES_MIN ? LOG_BYTES_MIN : bytes;
    files = files <= 0 ? SHIM_LOG_FILES : files > SHIM_LOG_FILES_MAX ? SHIM_LOG_FILES_MAX : files;
    return str_printf("%lld %lld -%s%s%s%s%s", (long long)bytes, (long long)files,
                      o->tty ? "t" : "", o->stdin_open ? "i" : "",
                      str_equal(o->logging.driver, "none") ? "n" : "", boots ? "b" : "",
                      !boots && start_memory_is_tight(rt, spec) ? "o" : "");
}

static int launch(struct start *s, int status_fd, struct err *err)
{
    cleanup_free char *program = str_printf("%s/wherry-shim", s->rt->program_dir);
    cleanup_free char *run = str_printf("%lld", (long long)s->run);
    cleanup_free char *log = log_argument(s->rt, &s->record.spec, is_slow(s));
    const char *oom_name = s->rt->cgroup_mode == CGROUP_V2 ? "memory.events" : "memory.oom_control";
    cleanup_free char *gvisor = pod_guest_gvisor_group(s->rt, s->id);
    cleanup_free char *oom = s->oci->vm
                                 ? str_printf("%s/" VM_DIR "/" VM_USAGE, s->state_dir)
                                 : cgroup_file(s->rt, "memory", gvisor ?: s->group, oom_name);
    cleanup_free char *join = NULL;
    if (s->oci->hide && !gvisor) /* whose stand-in must outlive the group */
        join = str_printf("%s%s/cgroup.procs", s->oci->hide, s->group);
    char *const owned[6] = {program, run, log, oom, join};
    /* One group for all shims: a group takes more memory than a shim does. */
    cleanup_free char *shims = str_printf("%s/shim", s->rt->cgroup_parent);
    cleanup_free char *groups = str_copy(s->group);
    if (!join)
        *strrchr(groups, '/') = '\0';
    int rv = cgroup_make(s->rt, shims, err);
    if (rv == 0 && !systemd_is_scope(s->group))
        rv = cgroup_make(s->rt, groups, err);
    char **environment = NULL;
    if (rv == 0 && s->checkpoint)
        rv = checkpoint_configure(s->rt, s->id, s->checkpoint, &environment, err);
    if (rv < 0)
        return rv;
    cgroup_forbid_swap(s->rt, shims);
    int join_fds[CGROUP_MOUNTS_MAX];
    size_t join_n = cgroup_open_procs(s->rt, shims, join_fds);
    char **oci = s->oci->ops->run_argv(s->rt, s->oci, s->id, s->state_dir, s->checkpoint);
    oci = pod_guest_run_argv(s->rt, s->id, oci);
    const char **argv = shim_argv(s, oci, owned);
    const int keep[] = {status_fd, s->mount_fd};
    struct process p = {.argv = argv,
                        .environment = (const char *const *)environment,
                        .keep_fds = keep,
                        .keep_n = ARRAY_SIZE(keep),
                        .join_fds = join_fds,
                        .join_n = join_n};
    rv = process_start(&p, 1, err);
    for (size_t i = 0; i < join_n; i++)
        close(join_fds[i]);
    free(argv);
    image_strings_free(oci);
    image_strings_free(environment);
    return rv;
}

/* A run whose shim could not say so itself has ended too. */
static void record_failure(struct start *s)
{
    struct container_state state;
    if (container_state(s->rt, s->id, &state, NULL) == 0 && state.run == s->run &&
        state.status == CONTAINER_SHIM_LOST) {
        cleanup_free char *path = str_printf("%s/" SHIM_FILE_EXIT, s->state_dir);
        cleanup_free char *text =
            str_printf("%lld %d 0 %lld\n", (long long)s->run, (int)SHIM_EXIT_START_FAILED,
                       (long long)clock_wall_ms());
        file_write_fast(path, text, strlen(text), 0600, NULL);
    }
    cgroup_clear(s->rt, s->group, LEFTOVERS_MS, NULL);
    oci_forget(s->rt, s->id);
}

/* A stopped sleeper goes on with the same run, which then has not ended after all. */
static void forget_exit(const struct start *s)
{
    cleanup_free char *path = str_printf("%s/" SHIM_FILE_EXIT, s->state_dir);
    cleanup_free char *copy = str_printf("%s/" SHIM_FILE_EXIT, s->data_dir);
    if (!idle_sleep_has_stop_note(s->rt, s->id, s->run, NULL))
        return;
    unlink(path);
    if (unlink(copy) == 0)
        file_sync_dir(s->data_dir, NULL);
}

static int start_run(struct start *s, struct err *err)
{
    int pipes[2];
    if (pipe2(pipes, O_CLOEXEC) < 0)
        return err_errno(err, errno, "create pipe");
    cleanup_close int answer = pipes[0];
    cleanup_free char *path = str_printf("%s/run", s->state_dir);
    cleanup_free char *text = str_printf("%lld %s\n", (long long)s->run, s->rt->boot_id);
    int starting = container_begin_start(s->rt, s->id, err);
    int rv = starting < 0 ? starting : file_write_fast(path, text, strlen(text), 0600, err);
    if (rv == 0)
        rv = init_step_launch(s->rt, s->id, s->step, &s->before, err);
    if (rv < 0) {
        if (starting >= 0)
            container_end_start(starting);
        close(pipes[1]);
        return rv;
    }
    forget_exit(s);
    rv = launch(s, pipes[1], err);
    close(pipes[1]);
    cleanup_free char *log = str_printf("%s/" SHIM_FILE_OCI_LOG, s->state_dir);
    if (rv == 0)
        rv = shim_answer_read(answer, is_slow(s) ? SHIM_BOOT_MAX_MS : SHIM_START_MAX_MS, log, err);
    container_end_start(starting);
    if (rv < 0)
        record_failure(s);
    return rv;
}

static int start_init(struct start *s, struct runtime *rt, const char *id, struct err *err)
{
    *s = (struct start){.rt = rt, .id = id, .mount_fd = -1, .root_fd = -1};
    int rv = container_record_load(rt, id, &s->record, err);
    if (rv < 0)
        return rv;
    subpath_find_bases(rt, &s->record.spec);
    s->data_dir = container_data_dir(rt, id);
    s->layer_dir = str_copy(s->data_dir);
    s->state_dir = container_state_dir(rt, id);
    s->rootfs = str_printf("%s/" SHIM_DIR_ROOTFS, s->state_dir);
    s->group = container_group(rt, id);
    return 0;
}

/* The first step finds the volumes as the container's own program would. */
static int fill_for_steps(struct runtime *rt, const char *id, struct err *err)
{
    struct start own;
    int rv = start_init(&own, rt, id, err);
    if (rv < 0)
        return rv;
    if (!options_have_userns(&own.record.spec.options) &&
        (rv = image_find(rt, own.record.image_digest, &own.image, err)) == 0)
        rv = mount_root(&own, err);
    if (rv == 0)
        rv = fill_volumes(&own, err);
    start_release(&own);
    return rv;
}

static int find_image(struct start *s, struct err *err)
{
    if (!*str_or_empty(s->record.spec.image)) /* it holds a pod's guest */
        return 0;
    if (s->step == 0)
        return image_find(s->rt, s->record.image_digest, &s->image, err);
    free(steal(&s->layer_dir));
    return init_step_create(s->rt, s->id, s->record.spec.image, &s->image, &s->layer_dir, err);
}

static int start_container(struct runtime *rt, const char *id, int64_t run, int64_t step,
                           const struct container_spec *spec, const char *checkpoint,
                           struct err *err)
{
    struct start s;
    int rv = step != 0 ? container_check(spec, err) : 0;
    if (rv < 0 || (rv = start_init(&s, rt, id, err)) < 0)
        return rv;
    cgroup_warmup_run(rt);
    s.run = run;
    s.step = step;
    s.checkpoint = checkpoint;
    if (step != 0) {
        record_release(&container_spec_type, &s.record.spec);
        record_copy(&container_spec_type, spec, &s.record.spec);
        subpath_find_bases(rt, &s.record.spec);
    }
    if ((rv = check_startable(&s, err)) == 0 &&
        (rv = init_step_announce(rt, id, step, &s.before, err)) == 0 &&
        (rv = find_image(&s, err)) == 0 &&
        (rv = oci_find(rt, s.record.spec.options.runtime, &s.oci, err)) == 0 &&
        (rv = clear_leftovers(&s, err)) == 0 &&
        (step == 0 || s.before.steps_done > 0 || (rv = fill_for_steps(rt, id, err)) == 0) &&
        (rv = joined_init(&s.joined, rt, &s.record.spec, err)) == 0 && (rv = prepare(&s, err)) == 0)
        rv = start_run(&s, err);
    if (rv < 0 && !checkpoint)
        err_wrap(err, "start container %s", id);
    start_release(&s);
    return rv;
}

int init_step_start(struct runtime *rt, const char *id, int64_t run, int64_t step,
                    const struct container_spec *spec, struct err *err)
{
    return start_container(rt, id, run, step, spec, NULL, err);
}

int container_restore(struct runtime *rt, const char *id, int64_t run, struct err *err)
{
    cleanup_free char *dir = live_checkpoint_dir(rt, id);
    cleanup_free char *group = container_group(rt, id);
    int rv = start_container(rt, id, run, 0, NULL, dir, err);
    cleanup_free char *cause = rv < 0 ? checkpoint_read_error(dir, "restore.log") : NULL;
    if (cause)
        err_set(err, rv, "CRIU: %s", cause);
    if (rv == 0) /* CRIU may restore the state of the freezer too */
        freeze_thaw(rt, group);
    file_remove_tree(dir, NULL);
    return rv;
}

int container_start(struct runtime *rt, const char *id, int64_t run, struct err *err)
{
    return init_step_start(rt, id, run, 0, NULL, err);
}

int container_set_deadline(struct runtime *rt, const char *id, int64_t boot_ms, struct err *err)
{
    cleanup_free char *dir = container_state_dir(rt, id);
    cleanup_free char *path = str_printf("%s/" SHIM_FILE_DEADLINE, dir);
    char text[24];
    if (boot_ms == 0) {
        if (unlink(path) < 0 && errno != ENOENT)
            return err_errno(err, errno, "remove %s", path);
        return 0;
    }
    int rv = file_mkdirs(dir, 0700, err);
    if (rv < 0)
        return rv;
    int len = snprintf(text, sizeof(text), "%lld\n", (long long)boot_ms);
    return file_write_fast(path, text, (size_t)len, 0600, err);
}
