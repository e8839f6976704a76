/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/stream/cri_streams.h"

#include "base/base.h"
#include "runtime/container/exec/dial.h"
#include "runtime/cri/common/cri.h"
#include "runtime/cri/pod/cri_pods.h"
#include "runtime/cri/stream/exec_sync.h"
#include "runtime/cri/stream/port_forward.h"
#include "runtime/cri/stream/remote_command.h"
#include "runtime/cri/stream/stream_server.h"
#include "runtime/cri/stream/tickets.h"
#include "runtime/net/dial_local_port.h"
#include "runtime/net/netns.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdint.h>

static int explain(int rv, struct err *err)
{
    if (rv == -ECONNREFUSED)
        return err_set(err, ERR_FAILED, "connection refused: nothing is listening on that port");
    return rv < 0 ? err_errno(err, -rv, "connect") : 0;
}

/* The ports of a pod with a kernel of its own are not in its network namespace. A virtual machine
 * has an agent that dials for us, and gVisor can only be reached from outside. */
static int dial_isolated(struct cri *cri, const struct cri_sandbox *sandbox, uint16_t port,
                         int *ret_fd, struct err *err)
{
    struct cri_container **all =
        cri_container_list(cri->pods, &(struct cri_filter){.sandbox_id = sandbox->id});
    bool connected = false;
    for (struct cri_container **c = all; *c && !connected; c++)
        connected = container_dial(cri->rt, (*c)->core_id, port, ret_fd, err) == 0;
    cri_container_list_free(all);
    if (connected)
        return 0;
    struct in6_addr address;
    return explain(cri_sandbox_address(sandbox, &address) ? netdial_address(&address, port, ret_fd)
                                                          : -ECONNREFUSED,
                   err);
}

/* Connect a non-blocking socket to @port of sandbox @id. ERR_NOTFOUND if the sandbox is stopped or
 * removed, ERR_FAILED if nothing listens.
 *
 * It tries 127.0.0.1, ::1, and then the pod's other addresses. */
static int pod_dial(struct cri *cri, const char *id, uint16_t port, int *ret_fd, struct err *err)
{
    cleanup_sandbox struct cri_sandbox *sandbox = NULL;
    if (cri_sandbox_find(cri->pods, id, &sandbox, err) < 0 || !cri_sandbox_is_ready(sandbox))
        return err_set(err, ERR_NOTFOUND, "the pod has stopped, so its port cannot be reached");
    if (sandbox->isolated)
        return dial_isolated(cri, sandbox, port, ret_fd, err);
    int home = -1;
    if (*sandbox->netns && netns_enter(sandbox->netns, &home, err) < 0)
        return err->code;
    int rv = netdial(port, ret_fd);
    if (home >= 0)
        netns_leave(home);
    return explain(rv, err);
}

enum {
    COMMAND_MAX_BYTES = 1 << 20, /* with a pointer and a 0 for each word, as the kernel counts */
};

struct cri_streams {
    struct stream_server *server;
};

static int dial(void *arg, const char *id, uint16_t port, int *ret_fd, struct err *err)
{
    return pod_dial(arg, id, port, ret_fd, err);
}

static void serve_ticket(void *arg, struct client *client, const struct ticket *ticket)
{
    struct cri *cri = arg;
    if (ticket->kind == TICKET_PORT_FORWARD)
        port_forward_serve(client, ticket, dial, cri);
    else
        remote_command_serve(client, ticket, cri->rt);
}

int cri_streams_open(struct cri *cri, struct err *err)
{
    struct stream_server *server;
    int rv = stream_server_open(cri->options.stream_address, serve_ticket, cri, &server, err);
    if (rv < 0)
        return rv;
    cri->streams = mem_alloc(1, sizeof(*cri->streams));
    cri->streams->server = server;
    return 0;
}

bool cri_streams_close(struct cri *cri)
{
    if (cri->streams && !stream_server_close(cri->streams->server))
        return false;
    free(steal(&cri->streams));
    return true;
}

/* --- checks ----------------------------------------------------------------------------------- */

static int check_command(char *const *words, size_t n, struct err *err)
{
    if (n == 0 || !*words[0])
        return err_set(err, ERR_INVALID, "no command specified");
    size_t bytes = 0;
    for (size_t i = 0; i < n; i++)
        bytes += sizeof(char *) + strlen(words[i]) + 1;
    if (bytes > COMMAND_MAX_BYTES)
        return err_set(err, ERR_INVALID, "the command is longer than %d bytes", COMMAND_MAX_BYTES);
    return 0;
}

static int check_streams(const struct ticket *ticket, struct err *err)
{
    if (!ticket->wants_stdin && !ticket->wants_stdout && !ticket->wants_stderr)
        return err_set(err, ERR_INVALID, "at least one of stdin, stdout and stderr must be set");
    if (ticket->tty && ticket->wants_stderr)
        return err_set(err, ERR_INVALID, "tty and stderr cannot both be set");
    return 0;
}

static int find_running(struct cri_call *call, const char *id, struct cri_container **ret,
                        struct err *err)
{
    int rv = cri_container_find(call->cri->pods, id, ret, err);
    if (rv == 0 && cri_container_status(*ret).state != CRI_ENUM(CONTAINER_STATE, CONTAINER_RUNNING))
        return err_set(err, ERR_CONFLICT, "container %s is not running", (*ret)->id);
    return rv;
}

/* --- calls ------------------------------------------------------------------------------------ */

static ProtobufCBinaryData to_bytes(struct arena *arena, const struct buf *b)
{
    return (ProtobufCBinaryData){.len = b->len,
                                 .data = arena_copy(arena, str_or_empty(b->data), b->len)};
}

int cri_exec_sync(struct cri_call *call, const CRI(ExecSyncRequest) *request,
                  CRI(ExecSyncResponse) *response, struct err *err)
{
    cleanup_container struct cri_container *container = NULL;
    if (request->timeout < 0)
        return err_set(err, ERR_INVALID, "the timeout must not be negative");
    if (check_command(request->cmd, request->n_cmd, err) < 0 ||
        find_running(call, request->container_id, &container, err) < 0 ||
        cri_call_check(call, err) < 0)
        return err->code;
    const char **argv = arena_alloc(call->arena, (request->n_cmd + 1) * sizeof(*argv));
    memcpy(argv, request->cmd, request->n_cmd * sizeof(*argv));
    int64_t timeout_ms = request->timeout < INT64_MAX / 1000 ? request->timeout * 1000 : 0;
    struct exec_sync_result result;
    int rv = exec_sync(call->cri->rt, container->core_id, argv, timeout_ms, call->cancel_fd,
                       &result, err);
    if (rv < 0)
        return rv;
    response->stdout = to_bytes(call->arena, &result.out);
    response->stderr = to_bytes(call->arena, &result.errors);
    response->exit_code = result.exit_code;
    exec_sync_result_release(&result);
    return 0;
}

/* Offer a ticket like @draft for the container or sandbox @id. */
static int offer(struct cri_call *call, const struct ticket *draft, const char *id, char **ret_url,
                 struct err *err)
{
    struct ticket *ticket = mem_copy(draft, sizeof(*draft));
    ticket->id = str_copy(id);
    cleanup_free char *url = NULL;
    int rv = stream_server_offer(call->cri->streams->server, ticket, &url, err);
    if (rv == 0)
        *ret_url = arena_string(call->arena, url);
    return rv;
}

int cri_exec(struct cri_call *call, const CRI(ExecRequest) *request, CRI(ExecResponse) *response,
             struct err *err)
{
    cleanup_container struct cri_container *container = NULL;
    struct ticket draft = {.kind = TICKET_EXEC,
                           .wants_stdin = request->stdin,
                           .wants_stdout = request->stdout,
                           .wants_stderr = request->stderr,
                           .tty = request->tty};
    if (check_streams(&draft, err) < 0 || check_command(request->cmd, request->n_cmd, err) < 0 ||
        find_running(call, request->container_id, &container, err) < 0)
        return err->code;
    draft.argv = mem_alloc(request->n_cmd + 1, sizeof(*draft.argv));
    for (size_t i = 0; i < request->n_cmd; i++)
        draft.argv[i] = str_copy(request->cmd[i]);
    return offer(call, &draft, container->core_id, &response->url, err);
}

int cri_attach(struct cri_call *call, const CRI(AttachRequest) *request,
               CRI(AttachResponse) *response, struct err *err)
{
    cleanup_container struct cri_container *container = NULL;
    struct ticket draft = {.kind = TICKET_ATTACH,
                           .wants_stdin = request->stdin,
                           .wants_stdout = request->stdout,
                           .wants_stderr = request->stderr,
                           .tty = request->tty};
    if (check_streams(&draft, err) < 0 ||
        find_running(call, request->container_id, &container, err) < 0)
        return err->code;
    draft.stdin_once = container->config->stdin_once;
    return offer(call, &draft, container->core_id, &response->url, err);
}

int cri_port_forward(struct cri_call *call, const CRI(PortForwardRequest) *request,
                     CRI(PortForwardResponse) *response, struct err *err)
{
    cleanup_sandbox struct cri_sandbox *sandbox = NULL;
    struct ticket draft = {.kind = TICKET_PORT_FORWARD, .ports_n = request->n_port};
    if (request->n_port > TICKET_PORTS_MAX)
        return err_set(err, ERR_INVALID, "too many ports to forward (limit %d)", TICKET_PORTS_MAX);
    for (size_t i = 0; i < request->n_port; i++) {
        if (request->port[i] < 1 || request->port[i] > UINT16_MAX)
            return err_set(err, ERR_INVALID, "invalid port %" PRId32, request->port[i]);
        draft.ports[i] = (uint16_t)request->port[i];
    }
    if (cri_sandbox_find(call->cri->pods, request->pod_sandbox_id, &sandbox, err) < 0)
        return err->code;
    if (!cri_sandbox_is_ready(sandbox))
        return err_set(err, ERR_CONFLICT, "pod sandbox %s is not ready", sandbox->id);
    return offer(call, &draft, sandbox->id, &response->url, err);
}
