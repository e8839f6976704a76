/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/service/runtime_info.h"

#include "base/base.h"
#include "base/log.h"
#include "base/os/user_namespace.h"
#include "node/node.h"
#include "runtime/bundle/machine.h"
#include "runtime/container/oci/oci.h"
#include "runtime/cri/pod/cgroup_driver.h"
#include "runtime/cri/pod/cri_pods.h"
#include "runtime/runtime.h"

#include <jansson.h>

int cri_version(struct cri_call *call, const CRI(VersionRequest) *request,
                CRI(VersionResponse) *response, struct err *err)
{
    (void)call, (void)request, (void)err;
    response->version = "0.1.0"; /* of the kubelet's interface; it accepts no other */
    response->runtime_name = "wherry";
    response->runtime_version = WHERRY_VERSION;
    response->runtime_api_version = "v1";
    return 0;
}

/* It is met if @problem->code is 0. */
static void add_condition(struct arena *arena, CRI(RuntimeStatus) *status, char *type, char *reason,
                          const struct err *problem)
{
    CRI(RuntimeCondition) *condition = CRI_ADD(arena, status, conditions);
    condition->type = type;
    condition->status = problem->code == 0;
    if (!condition->status) {
        condition->reason = reason;
        condition->message = arena_string(arena, problem->msg);
    }
}

static void add_handler(struct cri_call *call, CRI(StatusResponse) *response, const char *name,
                        bool has_userns)
{
    CRI(RuntimeHandler) *handler = CRI_ADD(call->arena, response, runtime_handlers);
    handler->name = arena_string(call->arena, name);
    CRI_SET(call->arena, handler->features);
    const struct oci_runtime *oci; /* it is known to work, so this does not wait for a trial */
    if (oci_find(call->cri->rt, *name ? name : NULL, &oci, NULL) < 0)
        return;
    handler->features->recursive_read_only_mounts = oci->rro;
    handler->features->user_namespaces = has_userns && !oci_isolates(oci);
}

/* For "crictl info". */
static void add_info(struct cri_call *call, CRI(StatusResponse) *response,
                     const struct runtime_oci *runtimes, size_t n)
{
    const struct cri *cri = call->cri;
    json_t *classes = json_object();
    for (size_t i = 0; i < n; i++)
        json_object_set_new(classes, runtimes[i].name,
                            json_pack("{sb ss* ss* ss*}", "default", runtimes[i].is_default, "path",
                                      runtimes[i].path, "version", runtimes[i].version, "problem",
                                      runtimes[i].reason));
    json_auto_t *config =
        json_pack("{ss ss ss ss ss so}", "dataDir", cri->options.data_dir, "runDir",
                  cri->options.run_dir, "cniConfDir", cri->options.cni_conf_dir, "cgroupDriver",
                  cgroup_driver_is_systemd(cri) ? "systemd" : "cgroupfs", "cgroups",
                  runtime_cgroup_mode(cri->rt), "runtimeClasses", classes);
    cleanup_free char *text = json_dumps(config, JSON_COMPACT);
    if (text)
        CRI_MAP_PUT(call->arena, response, info, "config", text);
}

int cri_status(struct cri_call *call, const CRI(StatusRequest) *request,
               CRI(StatusResponse) *response, struct err *err)
{
    (void)err;
    struct err network = {0};
    cri_pods_network_ready(call->cri, &network);
    CRI_SET(call->arena, response->status);
    /* Without a working OCI runtime, the server does not start. */
    add_condition(call->arena, response->status, "RuntimeReady", "", &(struct err){0});
    add_condition(call->arena, response->status, "NetworkReady", "NetworkPluginNotReady", &network);
    CRI_SET(call->arena, response->features);
    response->features->supplemental_groups_policy = true;

    struct runtime_oci *runtimes;
    size_t n;
    runtime_oci_list(call->cri->rt, &runtimes, &n);
    struct machine machine;
    machine_read(call->cri->rt, &machine);
    const bool has_userns = machine.has_userns && !user_namespace_is_nested();
    add_handler(call, response, "", has_userns);
    for (size_t i = 0; i < n; i++)
        if (runtimes[i].works)
            add_handler(call, response, runtimes[i].name, has_userns);
    if (request->verbose)
        add_info(call, response, runtimes, n);
    runtime_oci_list_free(runtimes, n);
    return 0;
}

int cri_runtime_config(struct cri_call *call, const CRI(RuntimeConfigRequest) *request,
                       CRI(RuntimeConfigResponse) *response, struct err *err)
{
    (void)request, (void)err;
    CRI_SET(call->arena, response->linux_);
    response->linux_->cgroup_driver = cgroup_driver_is_systemd(call->cri)
                                          ? CRI_ENUM(CGROUP_DRIVER, SYSTEMD)
                                          : CRI_ENUM(CGROUP_DRIVER, CGROUPFS);
    return 0;
}

int cri_update_runtime_config(struct cri_call *call, const CRI(UpdateRuntimeConfigRequest) *request,
                              CRI(UpdateRuntimeConfigResponse) *response, struct err *err)
{
    (void)response;
    const CRI(RuntimeConfig) *config = CRI_OR_EMPTY(call->arena, request->runtime_config);
    const char *cidr = CRI_OR_EMPTY(call->arena, config->network_config)->pod_cidr;
    if (cidr[strspn(cidr, "0123456789abcdefABCDEF.:/, ")] || strlen(cidr) > 200)
        return err_set(err, ERR_INVALID, "invalid pod CIDR '%.100s'", cidr);
    if (*cidr)
        log_info("cri", "this node's pod CIDR is %s; pods get their addresses from CNI", cidr);
    return 0;
}
