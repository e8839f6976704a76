/* SPDX-License-Identifier: Apache-2.0 */
/* In place of cluster/bus. The coordinator connects nodes and carries their messages (wires.c). */
#include "world.h"

#include "cluster/bus/bus.h"
#include "cluster/bus/bus_flush.h"
#include "cluster/bus/bus_link.h"
#include "cluster/pki/identity.h"

#include <sys/param.h>
#include <uv.h>

enum {
    LATENCY_MAX_MS = 3,
    JOIN_MS = 15000,
};

struct joining {
    uv_timer_t timer;
    struct joining *next;
    int64_t number;
    bool sent;
    bus_join_cb cb;
    void *arg;
};

struct bus {
    struct bus_config config;
    int64_t connected[MACHINES]; /* the node id at each machine, as far as we were told; 0: none */
    struct joining *joinings;
    int64_t joins;
};

struct bus_stranger {
    int process;
    int64_t life, number;
};

/* What a request to join begins with. */
struct join_header {
    int64_t number;
    size_t key_len;
};

static struct bus *the_bus;

static struct machine *here(void)
{
    return &world->machines[me->machine];
}

static uint64_t key_hash(const struct bytes *key)
{
    return hash_bytes(1, key->data, key->len);
}

int bus_start(const struct bus_config *config, struct bus **ret_bus, struct err *err)
{
    (void)err;
    *ret_bus = the_bus = mem_alloc(1, sizeof(*the_bus));
    the_bus->config = *config;
    here()->listens = true;
    const struct bytes *key = identity_public_key(config->identity);
    check(key->len <= sizeof(here()->public_key));
    memcpy(here()->public_key, key->data, key->len);
    here()->public_key_len = key->len;
    here()->key = key_hash(key);
    inbox_open(config->loop);
    return 0;
}

static void end_joining(struct joining *j, const struct err *err, const void *data, size_t len);

void bus_stop(struct bus *bus, void (*on_stopped)(void *arg), void *arg)
{
    struct err err;
    check(!on_stopped && !arg);
    err_set(&err, ERR_CANCELED, "this node is shutting down");
    while (bus->joinings)
        end_joining(bus->joinings, &err, NULL, 0);
    here()->listens = false;
    world->wires_changed = true;
    free(steal(&the_bus));
    inbox_close();
}

void bus_set_peers(struct bus *bus, int64_t self_id, const struct bus_peer *peers, size_t n)
{
    check(n <= ARRAY_SIZE(here()->peers));
    if (!identity_ca_hash(bus->config.identity, here()->ca_hash))
        memset(here()->ca_hash, 0, sizeof(here()->ca_hash));
    here()->node_id = self_id;
    here()->peers_n = n;
    for (size_t i = 0; i < n; i++) {
        here()->peers[i].id = peers[i].id;
        here()->peers[i].key = key_hash(&peers[i].public_key);
    }
    world->wires_changed = true;
}

static int machine_of(const struct bus *bus, int64_t id)
{
    for (int i = 0; bus && id != 0 && i < MACHINES; i++)
        if (bus->connected[i] == id)
            return i;
    return -1;
}

bool bus_is_connected(const struct bus *bus, int64_t id)
{
    return machine_of(bus, id) >= 0;
}

const char *bus_remote(const struct bus *bus, int64_t id)
{
    static char text[32];
    snprintf(text, sizeof(text), "10.0.0.%d:7400", machine_of(bus, id) + 1);
    return bus_is_connected(bus, id) ? text : NULL;
}

/* Messages leave at once here. */
void bus_flush(struct bus *bus, int64_t id)
{
    (void)bus, (void)id;
}

int bus_send(struct bus *bus, int64_t to, enum bus_kind kind, bool bulk, const void *data,
             size_t len)
{
    const int machine = machine_of(bus, to);
    (void)bulk;
    if (machine < 0)
        return ERR_UNAVAILABLE;
    struct wire *wire = &here()->wires[machine];
    if (!wire->connected)
        return 0; /* we have yet to hear of that */
    struct message *m = message_new(MESSAGE_BUS, kind, data, len);
    m->due_ms = world->now_ms + 1 + world_below(LATENCY_MAX_MS);
    if (wire->queue.first)
        m->due_ms = MAX(m->due_ms, wire->queue.last->due_ms);
    queue_add(&wire->queue, m);
    return 0;
}

/* --- joining ---------------------------------------------------------------------------------- */

static void free_joining(uv_handle_t *timer)
{
    free(timer->data);
}

static void end_joining(struct joining *j, const struct err *err, const void *data, size_t len)
{
    struct joining **link = &the_bus->joinings;
    while (*link != j)
        link = &(*link)->next;
    *link = j->next;
    uv_close((uv_handle_t *)&j->timer, free_joining);
    j->cb(j->arg, err, data, len);
}

static void on_no_answer(uv_timer_t *timer)
{
    struct joining *j = timer->data;
    struct err err;
    err_set(&err, j->sent ? ERR_UNKNOWN : ERR_UNAVAILABLE, "the node did not answer");
    end_joining(j, &err, NULL, 0);
}

void bus_join(struct bus *bus, const char *address, const unsigned char ca_hash[32],
              const void *data, size_t len, bus_join_cb cb, void *arg)
{
    const int to = machine_at(address);
    const struct bytes *key = identity_public_key(bus->config.identity);
    struct joining *j = mem_alloc(1, sizeof(*j));
    (void)ca_hash;
    *j = (struct joining){.next = bus->joinings, .number = ++bus->joins, .cb = cb, .arg = arg};
    bus->joinings = j;
    j->sent = to >= 0 && world->machines[to].listens && !here()->wires[to].cut &&
              !world->machines[to].wires[me->machine].cut;
    uv_timer_init(bus->config.loop, &j->timer);
    j->timer.data = j;
    uv_timer_start(&j->timer, on_no_answer, j->sent ? JOIN_MS : 1, 0);
    if (!j->sent)
        return;
    cleanup_buf struct buf request = BUF_INIT;
    const struct join_header header = {j->number, key->len};
    buf_append(&request, &header, sizeof(header));
    buf_append(&request, key->data, key->len);
    buf_append(&request, data, len);
    process_post(&world->processes[to], message_new(MESSAGE_JOIN, 0, request.data, request.len));
}

static void on_join(const struct message *m)
{
    struct join_header header;
    memcpy(&header, m->data, sizeof(header));
    const struct bus_stranger stranger = {m->from, m->life, header.number};
    const struct bytes key = {(unsigned char *)(uintptr_t)m->data + sizeof(header), header.key_len};
    the_bus->config.on_stranger(the_bus->config.arg, mem_copy(&stranger, sizeof(stranger)), &key,
                                key.data + key.len, m->len - sizeof(header) - key.len);
}

const char *bus_stranger_source(const struct bus_stranger *stranger)
{
    static char text[32];
    snprintf(text, sizeof(text), "10.0.0.%d", stranger->process + 1);
    return text;
}

void bus_stranger_reply(struct bus_stranger *stranger, const void *data, size_t len)
{
    struct sim_process *to = &world->processes[stranger->process];
    if (to->pid && to->life == stranger->life)
        process_post(to, message_new(MESSAGE_WELCOME, stranger->number, data, len));
    free(stranger);
}

/* --- what arrives ----------------------------------------------------------------------------- */

void bus_on_message(const struct message *m)
{
    struct bus *bus = the_bus;
    if (!bus)
        return;
    if (m->kind == MESSAGE_BUS && bus->connected[m->from]) {
        bus->config.on_message(bus->config.arg, bus->connected[m->from], (enum bus_kind)m->number,
                               m->data, m->len);
    } else if (m->kind == MESSAGE_PEER_UP || m->kind == MESSAGE_PEER_DOWN) {
        bus->connected[m->from] = m->kind == MESSAGE_PEER_UP ? m->number : 0;
        bus->config.on_peer(bus->config.arg, m->number, m->kind == MESSAGE_PEER_UP);
    } else if (m->kind == MESSAGE_UNKNOWN) {
        const struct bytes key = {(unsigned char *)(uintptr_t)m->data, m->len};
        bus->config.on_unknown(bus->config.arg, m->number, &key);
    } else if (m->kind == MESSAGE_JOIN) {
        on_join(m);
    } else if (m->kind == MESSAGE_WELCOME) {
        struct joining *j = bus->joinings;
        while (j && j->number != m->number)
            j = j->next;
        if (j)
            end_joining(j, &(struct err){0}, m->data, m->len);
    }
}

/* --- all machines are on one LAN, and keep their addresses ------------------------------------ */

struct link bus_link(const struct bus *bus, int64_t id)
{
    (void)bus, (void)id;
    return (struct link){0};
}

int bus_port(const struct bus *bus)
{
    (void)bus;
    return 7400;
}

void bus_connect(struct bus *bus, const char *address, bus_connect_cb cb, void *arg)
{
    const int machine = machine_at(address);
    const int64_t id = machine >= 0 ? bus->connected[machine] : 0;
    struct err err = {0};
    if (id == 0)
        err_set(&err, ERR_UNAVAILABLE, "no node answers there");
    cb(arg, &err, id);
}

void bus_set_detour(struct bus *bus, int64_t id, const char *address, bool only)
{
    (void)bus, (void)id, (void)address, (void)only;
}
