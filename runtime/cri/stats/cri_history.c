/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/stats/cri_history.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "runtime/common/tree_size.h"

#include <pthread.h>
#include <stdatomic.h>

enum {
    SECOND_NS = 1000000000,
    MILLISECOND_NS = 1000000,
    FORGET_MS = 10 * 60000,
    LAYER_FRESH_MS = 5000,  /* the kubelet asks every 10 s whether to evict */
    LAYER_REST_FACTOR = 20, /* a large layer is walked for at most a twentieth of the time */
};

struct entry {
    struct entry *next;
    char *key; /* an ID, or a layer's path */
    int64_t asked_ms;
    int64_t cpu_ns, cpu_at_ns, cpu_rate;
    struct layer_size size;
    int64_t fresh_until_ms;
    int64_t turn; /* its place in the queue for a measurement, until that has ended; 0: none */
};

struct cri_history {
    pthread_mutex_t lock;
    pthread_cond_t changed; /* a layer was measured, or the thread is ending */
    struct entry *entries;
    int64_t turns;
    bool measuring; /* the thread exists */
    atomic_bool closing;
};

static int64_t now_ms(void)
{
    return clock_mono_ns() / MILLISECOND_NS;
}

struct cri_history *cri_history_new(void)
{
    struct cri_history *history = mem_alloc(1, sizeof(*history));
    pthread_mutex_init(&history->lock, NULL);
    pthread_cond_init(&history->changed, NULL);
    return history;
}

static void remove_entry(struct entry **link)
{
    struct entry *entry = *link;
    *link = entry->next;
    free(entry->key);
    free(entry);
}

void cri_history_free(struct cri_history *history)
{
    if (!history)
        return;
    pthread_mutex_lock(&history->lock);
    history->closing = true;
    while (history->measuring)
        pthread_cond_wait(&history->changed, &history->lock);
    pthread_mutex_unlock(&history->lock);
    while (history->entries)
        remove_entry(&history->entries);
    pthread_cond_destroy(&history->changed);
    pthread_mutex_destroy(&history->lock);
    free(history);
}

/* Find or add one, under the lock. It then stays for FORGET_MS. */
static struct entry *entry_of(struct cri_history *history, const char *key)
{
    const int64_t now = now_ms();
    struct entry *found = NULL;
    for (struct entry **link = &history->entries; *link;) {
        struct entry *entry = *link;
        if (!found && strcmp(entry->key, key) == 0)
            found = entry;
        if (entry != found && entry->turn == 0 && now - entry->asked_ms > FORGET_MS)
            remove_entry(link);
        else
            link = &entry->next;
    }
    if (!found) {
        found = mem_alloc(1, sizeof(*found));
        *found = (struct entry){.next = history->entries, .key = str_copy(key), .cpu_rate = -1};
        history->entries = found;
    }
    found->asked_ms = now;
    return found;
}

int64_t cri_history_cpu_rate(struct cri_history *history, const char *id, int64_t cpu_ns,
                             int64_t now_ns)
{
    pthread_mutex_lock(&history->lock);
    struct entry *entry = entry_of(history, id);
    const int64_t elapsed_ns = now_ns - entry->cpu_at_ns;
    if (entry->cpu_at_ns == 0 || elapsed_ns >= SECOND_NS) {
        if (entry->cpu_at_ns != 0 && cpu_ns >= entry->cpu_ns)
            entry->cpu_rate =
                (int64_t)((double)(cpu_ns - entry->cpu_ns) * SECOND_NS / (double)elapsed_ns);
        entry->cpu_ns = cpu_ns;
        entry->cpu_at_ns = now_ns;
    }
    const int64_t rate = entry->cpu_rate;
    pthread_mutex_unlock(&history->lock);
    return rate;
}

static struct entry *next_in_queue(const struct cri_history *history)
{
    struct entry *first = NULL;
    for (struct entry *entry = history->entries; entry; entry = entry->next)
        if (entry->turn != 0 && (!first || entry->turn < first->turn))
            first = entry;
    return first;
}

static void *measure_layers(void *arg)
{
    struct cri_history *history = arg;
    pthread_mutex_lock(&history->lock);
    for (struct entry *entry; !history->closing && (entry = next_in_queue(history));) {
        pthread_mutex_unlock(&history->lock);
        struct tree_size size = {0};
        const int64_t began_ms = now_ms();
        tree_size_add(entry->key, &history->closing, &size);
        const int64_t rest_ms = (now_ms() - began_ms) * LAYER_REST_FACTOR;
        pthread_mutex_lock(&history->lock);
        entry->size = (struct layer_size){size.bytes, size.files, clock_wall_ms()};
        entry->fresh_until_ms = now_ms() + (rest_ms > LAYER_FRESH_MS ? rest_ms : LAYER_FRESH_MS);
        entry->turn = 0;
        pthread_cond_broadcast(&history->changed);
    }
    history->measuring = false;
    pthread_cond_broadcast(&history->changed);
    pthread_mutex_unlock(&history->lock);
    return NULL;
}

/* If the thread cannot be created, the next call tries again. */
static void request_measurement(struct cri_history *history, struct entry *entry)
{
    pthread_t thread;
    if (entry->turn == 0)
        entry->turn = ++history->turns;
    if (history->measuring || pthread_create(&thread, NULL, measure_layers, history) != 0)
        return;
    history->measuring = true;
    pthread_detach(thread);
}

bool cri_history_layer_size(struct cri_history *history, const char *path, int64_t until_ms,
                            struct layer_size *ret_size)
{
    const struct timespec until = {until_ms / 1000, until_ms % 1000 * MILLISECOND_NS};
    pthread_mutex_lock(&history->lock);
    struct entry *entry = entry_of(history, path);
    if (entry->asked_ms >= entry->fresh_until_ms)
        request_measurement(history, entry);
    while (entry->size.wall_ms == 0 &&
           pthread_cond_clockwait(&history->changed, &history->lock, CLOCK_MONOTONIC, &until) == 0)
        ;
    const bool known = entry->size.wall_ms != 0;
    if (known)
        *ret_size = entry->size;
    pthread_mutex_unlock(&history->lock);
    return known;
}
