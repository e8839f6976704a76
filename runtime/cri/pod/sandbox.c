/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/pod/sandbox.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "runtime/common/cgroup.h"
#include "runtime/common/systemd.h"
#include "runtime/container/oci/oci.h"
#include "runtime/cri/cni/cni.h"
#include "runtime/cri/cni/cni_config.h"
#include "runtime/cri/container/lifecycle.h"
#include "runtime/cri/pod/cgroup_driver.h"
#include "runtime/cri/pod/record_file.h"
#include "runtime/cri/pod/sandbox_config.h"
#include "runtime/cri/pod/sandbox_files.h"
#include "runtime/cri/pod/sandbox_guest.h"
#include "runtime/cri/pod/sandbox_network.h"
#include "runtime/cri/pod/sandbox_record.h"
#include "runtime/cri/pod/table.h"
#include "runtime/net/netns.h"

/* --- stop and remove -------------------------------------------------------------------------- */

static int call_cni(const struct sandbox_entry *entry, bool add, struct err *err)
{
    cleanup_free char *lock = str_printf("%s/" SANDBOX_CNI_LOCK, entry->dir);
    ino_t inode;
    bool exists = netns_inode(entry->sandbox.netns, &inode, NULL) == 0;
    struct cni_target target = {.bin_dirs = entry->pods->options->cni_bin_dirs,
                                .id = entry->sandbox.id,
                                .netns = exists ? entry->sandbox.netns : "",
                                .lock_path = lock};
    if (file_mkdirs(entry->dir, 0700, err) < 0)
        return err->code;
    return add ? cni_add(&target, entry->network, err) : cni_delete(&target, entry->network, err);
}

static int delete_network(struct sandbox_entry *entry, struct err *err)
{
    if (!entry->network || call_cni(entry, false, err) == 0)
        return 0;
    /* Plugins that rejected their configuration in ADD do so in every DEL. Once the kubelet has
     * asked for a second try, insisting would only keep the pod from ever being deleted. */
    if (json_object_get(entry->network, "result") || sandbox_phase(entry) == SANDBOX_ABANDONED)
        return err->code;
    log_warn("cri", "sandbox %.12s never got its network, and is removed although: %s",
             entry->sandbox.id, err->msg);
    return 0;
}

static int for_each_container(const struct sandbox_entry *entry,
                              int (*act)(struct container_entry *, struct err *), struct err *err)
{
    struct cri_container **list = table_containers_of(entry);
    int rv = 0;
    for (size_t i = 0; list[i]; i++) {
        int code = act(container_entry_of(list[i]), err);
        rv = code < 0 ? code : rv;
    }
    cri_container_list_free(list);
    return rv;
}

static int release(struct sandbox_entry *entry, struct err *err)
{
    if (sandbox_files_unmark(entry, err) < 0)
        return err->code;
    if (sandbox_phase(entry) == SANDBOX_READY)
        sandbox_set_phase(entry, SANDBOX_NOT_READY);
    if (sandbox_guest_kill(entry, err) < 0 || for_each_container(entry, lifecycle_end, err) < 0 ||
        sandbox_guest_remove(entry, err) < 0 || delete_network(entry, err) < 0)
        return err->code;
    return sandbox_files_remove(entry, err);
}

static int stop(struct sandbox_entry *entry, struct err *err)
{
    if (release(entry, err) < 0)
        return err->code;
    if (!entry->network)
        return 0;
    json_decref(steal(&entry->network));
    /* The kubelet frees a full disk by stopping pods. Without the write, DEL is only repeated. */
    if (sandbox_record_save(entry, err) < 0)
        log_warn("cri", "sandbox %.12s is stopped, but: %s", entry->sandbox.id, err->msg);
    return 0;
}

static int destroy(struct sandbox_entry *entry, struct err *err)
{
    if (release(entry, err) < 0 || for_each_container(entry, lifecycle_remove, err) < 0)
        return err->code;
    if (entry->owns_cgroup && !table_shares_cgroup(entry, false))
        cgroup_drop(entry->pods->rt, entry->sandbox.cgroup);
    if (sandbox_record_remove(entry, err) < 0)
        return err->code;
    table_remove_sandbox(entry);
    return 0;
}

void sandbox_clean_up(struct sandbox_entry *entry)
{
    struct err err;
    if (destroy(entry, &err) == 0)
        return;
    log_warn("cri", "clean up sandbox %.12s: %s", entry->sandbox.id, err.msg);
    sandbox_set_phase(entry, SANDBOX_NOT_READY);
}

/* Both calls succeed for a sandbox that is gone. */
static int act_on(struct cri_pods *pods, const char *id,
                  int (*act)(struct sandbox_entry *, struct err *), struct err *err)
{
    cleanup_sandbox struct cri_sandbox *sandbox = NULL;
    int rv = cri_sandbox_find(pods, id, &sandbox, err);
    if (rv < 0)
        return rv == ERR_NOTFOUND ? 0 : rv;
    struct sandbox_entry *entry = sandbox_entry_of(sandbox);
    SCOPED_LOCK(&entry->busy);
    return sandbox_phase(entry) == SANDBOX_REMOVED ? 0 : act(entry, err);
}

int cri_stop_pod_sandbox(struct cri_call *call, const CRI(StopPodSandboxRequest) *request,
                         CRI(StopPodSandboxResponse) *response, struct err *err)
{
    (void)response;
    return act_on(call->cri->pods, request->pod_sandbox_id, stop, err);
}

int cri_remove_pod_sandbox(struct cri_call *call, const CRI(RemovePodSandboxRequest) *request,
                           CRI(RemovePodSandboxResponse) *response, struct err *err)
{
    (void)response;
    return act_on(call->cri->pods, request->pod_sandbox_id, destroy, err);
}

/* --- run -------------------------------------------------------------------------------------- */

static int choose_runtime(struct sandbox_entry *entry, struct err *err)
{
    struct cri_sandbox *s = &entry->sandbox;
    const struct oci_runtime *oci;
    if (oci_find(entry->pods->rt, *s->handler ? s->handler : NULL, &oci, err) < 0) {
        err->code = err->code == ERR_NOTFOUND ? ERR_INVALID : err->code;
        return err_wrap(err, "runtime class '%.64s'", s->handler);
    }
    /* By name, so that a restart with another default cannot weaken a running pod. */
    entry->runtime = arena_string(&entry->arena, *s->handler ? s->handler : oci->name);
    s->isolated = oci_isolates(oci);
    if (!s->isolated)
        return 0;
    sandbox_guest_assign(entry);
    return sandbox_config_check_isolated(s->config, entry->runtime, oci->vm, err);
}

static void choose_cgroup(struct sandbox_entry *entry)
{
    struct cri_sandbox *s = &entry->sandbox;
    cleanup_free char *slice = systemd_slice_cgroup(s->config->linux_->cgroup_parent);
    if (slice) { /* systemd creates it if the kubelet has not */
        s->cgroup = arena_string(&entry->arena, slice);
        return;
    }
    s->cgroup = s->config->linux_->cgroup_parent;
    if (!*s->cgroup)
        s->cgroup =
            arena_printf(&entry->arena, "%s/pod-%s", entry->pods->options->cgroup_parent, s->id);
    cleanup_free char *procs = cgroup_file(entry->pods->rt, "cpu", s->cgroup, "cgroup.procs");
    entry->owns_cgroup = (procs && !file_exists(procs)) || table_shares_cgroup(entry, true);
}

static int choose_network(struct sandbox_entry *entry, struct err *err)
{
    const struct cri_options *options = entry->pods->options;
    struct cri_sandbox *s = &entry->sandbox;
    if (sandbox_config_namespaces(s->config)->network == CRI_MODE(NODE)) {
        s->netns = arena_string(&entry->arena, "");
        return 0;
    }
    s->netns = arena_printf(&entry->arena, "%s/cni-%s", entry->pods->netns_dir, s->id);
    json_auto_t *list = cni_config_load(options->cni_conf_dir, options->cni_bin_dirs, err);
    entry->network = list ? sandbox_network_attachment(s, list, err) : NULL;
    return entry->network ? 0 : err->code;
}

void sandbox_guess(struct sandbox_entry *entry)
{
    struct cri_sandbox *s = &entry->sandbox;
    struct err ignored;
    CRI_SET(&entry->arena, s->config);
    sandbox_config_complete(&entry->arena, s->config);
    s->handler = entry->runtime = arena_string(&entry->arena, "");
    s->created_ns = record_file_now_ns();
    choose_cgroup(entry);
    entry->owns_cgroup = true;
    sandbox_guest_assign(entry);
    choose_network(entry, &ignored);
}

static int add_network(struct sandbox_entry *entry, struct err *err)
{
    struct cni_addresses addresses;
    if (call_cni(entry, true, err) < 0 ||
        cni_result_addresses(json_object_get(entry->network, "result"), &addresses, err) < 0)
        return err->code;
    SCOPED_LOCK(&entry->pods->lock);
    entry->addresses = addresses;
    return 0;
}

static int build(struct sandbox_entry *entry, struct err *err)
{
    if (sandbox_files_create(entry, err) < 0 || (entry->network && add_network(entry, err) < 0) ||
        sandbox_guest_start(entry, err) < 0 || sandbox_files_finish(entry, err) < 0)
        return err->code;
    entry->complete = true;
    return sandbox_record_save(entry, err);
}

int cri_run_pod_sandbox(struct cri_call *call, const CRI(RunPodSandboxRequest) *request,
                        CRI(RunPodSandboxResponse) *response, struct err *err)
{
    if (!request->config)
        return err_set(err, ERR_INVALID, "missing sandbox config in the request to run a pod");
    struct sandbox_entry *entry = sandbox_entry_new(call->cri->pods, NULL);
    cleanup_sandbox struct cri_sandbox *s = &entry->sandbox;
    s->config = CRI_CLONE(&entry->arena, request->config);
    sandbox_config_complete(&entry->arena, s->config);
    s->handler = arena_string(&entry->arena, request->runtime_handler);
    s->created_ns = record_file_now_ns();
    if (sandbox_config_check(s->config, err) < 0 || choose_runtime(entry, err) < 0)
        return err->code;
    if (systemd_is_slice(s->config->linux_->cgroup_parent) &&
        cgroup_driver_check_systemd(call->cri->rt, err) < 0)
        return err->code;
    choose_cgroup(entry);
    SCOPED_LOCK(&entry->busy);
    if (choose_network(entry, err) < 0 || table_reserve_sandbox(entry, err) < 0)
        return err->code;
    if (sandbox_record_save(entry, err) < 0) {
        sandbox_record_remove(entry, NULL);
        table_remove_sandbox(entry);
        return err->code;
    }
    if (build(entry, err) < 0) {
        entry->complete = false;
        sandbox_set_phase(entry, SANDBOX_ABANDONED);
        sandbox_clean_up(entry);
        return err->code;
    }
    sandbox_set_phase(entry, SANDBOX_READY);
    log_info("cri", "sandbox %.12s of pod %s/%s is ready", s->id, s->config->metadata->namespace_,
             s->config->metadata->name);
    response->pod_sandbox_id = arena_string(call->arena, s->id);
    return 0;
}
