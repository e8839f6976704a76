/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/drop_namespace_sharing.h"

#include "base/base.h"
#include "cluster/api/api.h"
#include "node/security/auth/rights.h"
#include "store/level.h"

enum {
    JOINED_LEVEL = 10,
};

char *joined_namespaces_leave_out(struct store *store, const struct caller *caller,
                                  struct deploy_request *request)
{
    const bool too_old = store_level(store) < JOINED_LEVEL;
    cleanup_buf struct buf names = BUF_INIT;
    for (size_t i = 0; i < request->services_n; i++) {
        struct spec *spec = &request->services[i].spec;
        const bool joins = *str_or_empty(spec->pid_of) || *str_or_empty(spec->ipc_of);
        if (!joins || !(too_old || (caller_is_deployer(caller) && *str_or_empty(spec->partner))))
            continue;
        free(steal(&spec->partner));
        free(steal(&spec->pid_of));
        free(steal(&spec->ipc_of));
        buf_printf(&names, "%s%s", names.len ? ", " : "", str_or_empty(request->services[i].name));
    }
    if (names.len == 0)
        return NULL;
    return str_printf("%s: 'pid' and 'ipc' are ignored: joining another service requires %s",
                      names.data, too_old ? "version 0.10 on all nodes" : "the admin role");
}
