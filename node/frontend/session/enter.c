/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/session/enter.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/cluster/call/call.h"
#include "node/cluster/call/elsewhere.h"
#include "node/common/daemon.h"
#include "node/frontend/session/container_target.h"
#include "node/security/auth/egress_rights.h"
#include "node/security/auth/isolation.h"
#include "node/security/auth/visible_rows.h"

enum {
    START_MS = 75000, /* an OCI runtime may take that long on a machine that is short of all */
};

static void fail_gone(struct api_call *c, int64_t task_id)
{
    api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_TASK, NULL, "task %lld no longer exists",
                    (long long)task_id);
}

bool enter_task(struct api_call *c, const struct task *task, bool privileged)
{
    struct spec spec;
    struct err err;
    if (store_task_spec(c->daemon->store, task, &spec) < 0) {
        fail_gone(c, task->id);
        return false;
    }
    int rv = rights_check_enter(c->daemon->store, &c->caller, task, &spec, privileged, &err);
    if (rv == 0)
        rv = isolation_check_enter(c->daemon->store, &c->caller, task->stack, &spec, &err);
    if (rv == 0)
        rv = egress_rights_check_enter(c->daemon->store, &c->caller, task->stack, &err);
    record_release(&spec_type, &spec);
    if (rv < 0)
        api_fail(c, &err);
    return rv == 0;
}

bool enter_container(struct api_call *c, const char *id, bool privileged)
{
    struct task task;
    char *end;
    int64_t task_id = id[0] == 't' ? strtoll(id + 1, &end, 10) : 0;
    const bool is_task = c->daemon->store && task_id > 0 && !*end;
    if (is_task &&
        visible_rows_get(c->daemon->store, &c->caller, TABLE_TASK, task_id, &task) == 0) {
        const bool may = enter_task(c, &task, privileged);
        record_release(&task_type, &task);
        return may;
    }
    if (is_task && caller_is_limited(&c->caller)) { /* whether or not another stack has it */
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_CONTAINER, id, "no such container: %.40s",
                        id);
        return false;
    }
    bool all =
        c->caller.trusted || (c->caller.token.role == TOKEN_ADMIN && c->caller.token.stacks_n == 0);
    if (!all)
        api_fail_with(c, ERR_DENIED, "accessing a standalone container requires the admin role");
    return all;
}

bool enter_find(struct api_call *c, int64_t task_id, const char *container, const char *node,
                bool privileged, const void *request, char id[40])
{
    struct task task;
    struct container_target target;
    struct container_request named = {(char *)(uintptr_t)node, (char *)(uintptr_t)container};
    const bool may_be_standalone = task_id == 0 && caller_sees(&c->caller, SOLO_STACK);
    int64_t solo = may_be_standalone ? container_standalone(c->daemon, &named) : 0;
    if (solo != 0 && docker_run_task(c->daemon->store, solo, &task) == 0) {
        task_id = task.id;
        record_release(&task_type, &task);
    }
    if (task_id == 0) {
        if (!*str_or_empty(container)) {
            api_fail_with(c, ERR_INVALID, "%s requires a task or a container", c->verb->name);
            return false;
        }
        if (call_elsewhere(c, node, request, START_MS) ||
            call_goes_on(c, c->daemon->id, request, START_MS) ||
            !container_find(c, container, &target))
            return false;
        str_fill(id, 40, target.id);
        return enter_container(c, id, privileged);
    }
    if (!c->daemon->store || store_get(c->daemon->store, TABLE_TASK, task_id, &task) < 0) {
        fail_gone(c, task_id);
        return false;
    }
    bool here =
        enter_task(c, &task, privileged) && !call_goes_on(c, task.node_id, request, START_MS);
    record_release(&task_type, &task);
    snprintf(id, 40, "t%lld", (long long)task_id);
    if (here)
        str_fill(c->container, sizeof(c->container), id);
    return here;
}
