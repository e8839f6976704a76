/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/health/task_sockets.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/health/port_check.h"
#include "node/task/health/port_list.h"
#include "node/task/reconcile.h"
#include "runtime/bundle/container_record.h"
#include "runtime/container/container.h"
#include "runtime/image/image.h"
#include "runtime/net/listeners.h"
#include "runtime/net/netns.h"

#include <unistd.h>

enum {
    EPHEMERAL_FIRST = 32768, /* ip_local_port_range of a new network namespace */
    EPHEMERAL_LAST = 60999,
    UNIX_LISTENS = 0x10000, /* in the column "Flags" of /proc/net/unix, see proc_net(5) */
    PROC_BYTES_MAX = 1 << 20,
    INITS_MAX = 2, /* the runtime's and the image's */
};

/* --- the question ----------------------------------------------------------------------------- */

static bool hosts_others(const struct agent_view *a)
{
    const struct agent_view *other =
        a->task_id ? reconcile_agents(a->daemon->task->reconcile) : NULL;
    while (other && other->task.network_task != a->task_id)
        other = other->next;
    return other != NULL;
}

static void add_served_ports(const struct spec *spec, struct buf *list)
{
    for (size_t i = 0; i < spec->routes_n; i++)
        if (!*str_or_empty(spec->routes[i].redirect))
            port_list_add(list, spec->routes[i].port, false);
    for (size_t i = 0; i < spec->service_ports_n; i++)
        port_list_add(list, spec->service_ports[i].target,
                      spec->service_ports[i].protocol == PROTOCOL_UDP);
    for (size_t i = 0; i < spec->ports_n; i++)
        port_list_add(list, spec->ports[i].target, spec->ports[i].protocol == PROTOCOL_UDP);
}

struct task_sockets *task_sockets_new(const struct agent_view *a, bool wants_details)
{
    const bool is_host = hosts_others(a);
    struct task_sockets *sockets = mem_alloc(1, sizeof(*sockets));
    struct buf named = BUF_INIT;
    for (size_t i = 0; i < a->spec.exposed_n; i++)
        port_list_add_text(&named, a->spec.exposed[i]);
    /* A VPN client publishes the ports of those behind it, which may be waiting for it. */
    if (!is_host && !port_check_may_forward(&a->spec))
        add_served_ports(&a->spec, &named);
    sockets->named = named.data;
    sockets->is_shared = is_host || a->task.network_task != 0 || a->spec.options.network_host;
    sockets->wants_details = wants_details;
    return sockets;
}

void task_sockets_free(struct task_sockets *sockets)
{
    if (!sockets)
        return;
    free(sockets->named);
    free(sockets->open);
    free(sockets);
}

/* --- the answer ------------------------------------------------------------------------------- */

struct reading {
    struct task_sockets *sockets;
    struct runtime *runtime;
    const char *id;
    char *exposed; /* by the image; NULL until it is needed */
};

static const char *exposed_ports(struct reading *r)
{
    cleanup_record struct container_record record = {0};
    cleanup_buf struct buf list = BUF_INIT;
    struct image image = {0};
    if (r->exposed)
        return r->exposed;
    if (container_record_load(r->runtime, r->id, &record, NULL) == 0 &&
        image_find(r->runtime, record.image_digest, &image, NULL) == 0) {
        for (char **port = image.exposed; port && *port; port++)
            port_list_add_text(&list, *port);
        image_release(&image);
    }
    return r->exposed = str_copy(str_or_empty(list.data));
}

static bool is_open(struct reading *r, const struct listener *l)
{
    const bool udp = l->protocol == IPPROTO_UDP;
    if (port_check_is_loopback(&l->address))
        return false;
    return (!r->sockets->is_shared && (l->port < EPHEMERAL_FIRST || l->port > EPHEMERAL_LAST)) ||
           port_list_has(r->sockets->named, l->port, udp) ||
           port_list_has(exposed_ports(r), l->port, udp);
}

static int by_port(const void *a, const void *b)
{
    const struct listener *x = a, *y = b;
    return x->port != y->port ? x->port - y->port : x->protocol - y->protocol;
}

static void read_ports(struct reading *r, pid_t pid)
{
    struct task_sockets *s = r->sockets;
    cleanup_free char *netns = str_printf("/proc/%d/ns/net", pid);
    cleanup_free struct listener *list = NULL;
    struct buf open = BUF_INIT;
    struct err err;
    size_t n = 0, open_n = 0;
    int home;
    if (netns_enter(netns, &home, &err) < 0)
        return;
    s->is_visible = listeners_read(&list, &n, &err) == 0;
    netns_leave(home);
    if (n > 0)
        qsort(list, n, sizeof(*list), by_port);
    for (size_t i = 0; i < n && open_n < TASK_SOCKETS_PORTS_MAX; i++) {
        s->listens_inside |= !s->is_shared && port_check_is_loopback(&list[i].address);
        if (is_open(r, &list[i]))
            open_n += port_list_add(&open, list[i].port, list[i].protocol == IPPROTO_UDP);
    }
    s->open = open.data;
}

static bool has_unix_listener(pid_t pid)
{
    cleanup_free char *path = str_printf("/proc/%d/net/unix", pid);
    cleanup_buf struct buf table = BUF_INIT;
    unsigned flags;
    if (file_read(path, PROC_BYTES_MAX, &table, NULL) < 0)
        return false;
    for (char *rest = table.data, *line; (line = strsep(&rest, "\n"));)
        if (sscanf(line, "%*x: %*x %*x %8x", &flags) == 1 && flags & UNIX_LISTENS)
            return true;
    return false;
}

/* The name of its binary, because a script's process is named after the script. Reading its
 * arguments instead could block on its memory. */
static bool is_one_of(pid_t pid, const char *names)
{
    cleanup_free char *path = str_printf("/proc/%d/exe", pid);
    char binary[PATH_MAX] = "";
    if (readlink(path, binary, sizeof(binary) - 1) < 0)
        return false;
    cleanup_free char *word = str_printf(" %s ", basename(binary));
    return strstr(names, word);
}

static pid_t first_child(pid_t pid)
{
    cleanup_free char *path = str_printf("/proc/%d/task/%d/children", pid, pid);
    cleanup_buf struct buf children = BUF_INIT;
    file_read(path, PROC_BYTES_MAX, &children, NULL);
    return (pid_t)strtol(str_or_empty(children.data), NULL, 10);
}

static bool runs_script(pid_t pid)
{
    for (int i = 0; i < INITS_MAX && is_one_of(pid, " tini tini-static dumb-init wherry-init ");
         i++)
        pid = first_child(pid);
    return is_one_of(pid, " sh bash dash busybox ");
}

void task_sockets_read(struct task_sockets *sockets, struct runtime *rt, const char *id)
{
    struct reading r = {.sockets = sockets, .runtime = rt, .id = id};
    struct container_state state;
    struct err err;
    if (container_state(rt, id, &state, &err) < 0 || state.status != CONTAINER_RUNNING)
        return;
    if (port_check_sees_sockets(rt, id))
        read_ports(&r, state.pid);
    if (sockets->wants_details && !sockets->open) {
        sockets->image_exposes = *exposed_ports(&r) != '\0';
        sockets->runs_script = sockets->is_visible && runs_script(state.pid);
        sockets->listens_inside |=
            sockets->is_visible && !sockets->is_shared && has_unix_listener(state.pid);
    }
    free(r.exposed);
}
