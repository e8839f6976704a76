/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/socket_access.h"

#include "base/base.h"
#include "cluster/api/api.h"
#include "store/spec/docker_access.h"
#include "store/store.h"

/* The file of an imported proxy says nothing, and its next deploy must not turn it back to Docker.
 */
static bool keeps_admin_socket(struct store *store, const struct deploy_request *request,
                               const char *name)
{
    cleanup_of(service) struct service deployed = {0};
    return request->import.on ||
           (store_find_service(store, str_or_empty(request->name), name, &deployed) == 0 &&
            !deployed.removed && deployed.spec.docker == DOCKER_ROLE_ADMIN);
}

int socket_access_resolve(struct store *store, struct deploy_request *request, struct err *err)
{
    for (size_t i = 0; i < request->services_n; i++) {
        const char *name = str_or_empty(request->services[i].name);
        struct spec *spec = &request->services[i].spec;
        if (docker_access_resolve(store, spec, err) < 0)
            return err_wrap(err, "service %.63s", name);
        if (spec->docker == DOCKER_ROLE_DEFAULT && docker_access_mount(spec) &&
            docker_access_check_level(store, NULL) == 0 && keeps_admin_socket(store, request, name))
            spec->docker = DOCKER_ROLE_ADMIN;
    }
    return 0;
}

void socket_access_warn(const struct deploy_request *request, struct deploy_reply *reply)
{
    for (size_t i = 0; i < request->services_n; i++) {
        const struct deploy_spec *service = &request->services[i];
        if (service->spec.docker == DOCKER_ROLE_DEFAULT && docker_access_mount(&service->spec))
            LIST_ADD(reply->warnings) = str_printf(
                "docker.sock gives service %s admin access to the cluster, even with :ro, or "
                "Docker's own socket on a node that runs Docker; if it "
                "only reads, set 'x-wherry: {docker: viewer}' or the label " DOCKER_ACCESS_LABEL
                "=viewer",
                str_or_empty(service->name));
    }
}

void socket_access_describe(const struct deploy_request *request, struct plan_reply *plan)
{
    for (size_t i = 0; i < request->services_n; i++) {
        const struct deploy_spec *service = &request->services[i];
        const struct mount_spec *mount = docker_access_mount(&service->spec);
        if (!mount)
            continue;
        const char *access = docker_access_is_viewer(&service->spec)
                                 ? "viewer (read-only, without environments and configs)"
                             : service->spec.docker == DOCKER_ROLE_ADMIN
                                 ? "admin (Wherry's socket on every node)"
                                 : "admin (on a node that runs Docker, Docker's own socket)";
        LIST_ADD(plan->items) = (struct plan_item){
            .action = str_copy("mount"),
            .object = str_printf("%s.%s", str_or_empty(request->name), str_or_empty(service->name)),
            .detail = str_printf("Docker socket at %s: %s", str_or_empty(mount->target), access)};
    }
}
