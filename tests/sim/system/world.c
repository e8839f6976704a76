/* SPDX-License-Identifier: Apache-2.0 */
#include "world.h"

#include <errno.h>
#include <linux/futex.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum {
    HEAP_BYTES = 512 << 20, /* only what is used takes memory */
};

struct world *world;
struct sim_process *me;

void world_create(uint64_t seed)
{
    char *memory = mmap(NULL, HEAP_BYTES, PROT_READ | PROT_WRITE,
                        MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    check(memory != MAP_FAILED);
    world = (struct world *)(void *)memory;
    world->heap = memory + sizeof(*world);
    world->heap_end = memory + HEAP_BYTES;
    world->random = seed;
    world->running = world->processes;
}

/* SplitMix64. */
uint64_t random_next(uint64_t *state)
{
    uint64_t z = *state += UINT64_C(0x9e3779b97f4a7c15);
    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    return z ^ (z >> 31);
}

int64_t world_below(int64_t n)
{
    return (int64_t)(random_next(&world->random) % (uint64_t)n);
}

/* FNV-1a. */
uint64_t hash_bytes(uint64_t hash, const void *data, size_t len)
{
    for (const unsigned char *p = data; len > 0; len--)
        hash = (hash ^ *p++) * UINT64_C(0x100000001b3);
    return hash;
}

/* --- messages --------------------------------------------------------------------------------- */

struct message *message_new(enum message_kind kind, int64_t number, const void *data, size_t len)
{
    int size_class = 8;
    while ((size_t)1 << size_class < sizeof(struct message) + len)
        size_class++;
    struct message *m = world->spare[size_class];
    if (m) {
        world->spare[size_class] = m->next;
    } else {
        m = (struct message *)(void *)world->heap;
        world->heap += (size_t)1 << size_class;
        check(world->heap <= world->heap_end);
    }
    *m = (struct message){.size_class = size_class,
                          .kind = kind,
                          .from = me ? (int)(me - world->processes) : -1,
                          .life = me ? me->life : 0,
                          .number = number,
                          .len = len};
    if (len > 0)
        memcpy(m->data, data, len);
    return m;
}

void message_free(struct message *message)
{
    message->next = world->spare[message->size_class];
    world->spare[message->size_class] = message;
}

void queue_add(struct queue *queue, struct message *message)
{
    message->next = NULL;
    *(queue->first ? &queue->last->next : &queue->first) = message;
    queue->last = message;
}

struct message *queue_take(struct queue *queue)
{
    struct message *message = queue->first;
    if (message)
        queue->first = message->next;
    return message;
}

void queue_clear(struct queue *queue)
{
    while (queue->first)
        message_free(queue_take(queue));
}

void process_post(struct sim_process *process, struct message *message)
{
    queue_add(&process->inbox, message);
    process->poked = true;
}

/* --- places ----------------------------------------------------------------------------------- */

int machine_at(const char *address)
{
    static const char prefix[] = "10.0.0.";
    const long n = str_starts(address, prefix) ? strtol(address + strlen(prefix), NULL, 10) : 0;
    return n >= 1 && n <= MACHINES ? (int)n - 1 : -1;
}

struct box *box_find(int machine, const char *id)
{
    for (struct box *b = world->boxes; b < world->boxes + world->boxes_n; b++)
        if (b->machine == machine && strcmp(b->id, id) == 0)
            return b;
    return NULL;
}

int64_t box_cpu_ms(struct box *box)
{
    box->cpu_ms += box->busy && !box->asleep ? world->now_ms - box->cpu_at_ms : 0;
    box->cpu_at_ms = world->now_ms;
    return box->cpu_ms;
}

struct pair_of_devices copies_pair(const struct copy *copy, const struct copy *peer)
{
    struct pair_of_devices pair = {.devices[0] = copy->device,
                                   .session = peer && copy->session == peer};
    if (peer)
        pair.devices[1] = peer->device;
    return pair;
}

void copies_keep(struct copy *copy, struct copy *peer, const struct pair_of_devices *pair)
{
    copy->device = pair->devices[0];
    world->copies_changed = true;
    if (!peer)
        return;
    peer->device = pair->devices[1];
    if (pair->session != (copy->session == peer))
        copy->since_ms = peer->since_ms = world->now_ms;
    copy->session = pair->session ? peer : NULL;
    peer->session = pair->session ? copy : NULL;
}

/* --- turns ------------------------------------------------------------------------------------ */

/* Returns when the next message is due. */
static int64_t deliver(struct wire *wire, int to)
{
    if (!wire->queue.first || wire->cut || !world->machines[to].listens)
        return NEVER;
    while (wire->queue.first && wire->queue.first->due_ms <= world->now_ms)
        process_post(&world->processes[to], queue_take(&wire->queue));
    return wire->queue.first ? wire->queue.first->due_ms : NEVER;
}

bool world_has_changed(void)
{
    return world->wires_changed || world->boxes_changed || world->copies_changed ||
           world->children_changed;
}

struct sim_process *world_next(void)
{
    while (!world_has_changed()) {
        int64_t next_ms = NEVER;
        for (int i = 0; i < MACHINES * MACHINES; i++) {
            const int64_t due_ms =
                deliver(&world->machines[i / MACHINES].wires[i % MACHINES], i % MACHINES);
            next_ms = MIN(next_ms, due_ms);
        }
        for (int i = 1; i <= PROCESSES; i++) {
            struct sim_process *p =
                &world->processes[(world->running - world->processes + i) % PROCESSES];
            if (p->pid && (p->poked || p->wake_ms <= world->now_ms))
                return world->running = p;
            next_ms = p->pid ? MIN(next_ms, p->wake_ms) : next_ms;
        }
        if (next_ms >= world->coordinator_ms)
            break;
        world->now_ms = next_ms;
    }
    return NULL;
}

void turn_give(atomic_int *turn)
{
    atomic_store(turn, 1);
    syscall(SYS_futex, turn, FUTEX_WAKE, 1);
}

bool turn_take(atomic_int *turn, int timeout_ms)
{
    const struct timespec timeout = {timeout_ms / 1000, (long)(timeout_ms % 1000) * 1000000};
    while (!atomic_exchange(turn, 0))
        if (syscall(SYS_futex, turn, FUTEX_WAIT, 0, timeout_ms ? &timeout : NULL) < 0 &&
            errno == ETIMEDOUT)
            return false;
    return true;
}
