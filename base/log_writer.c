/* SPDX-License-Identifier: Apache-2.0 */
#include "base/log_writer.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/thread.h"
#include "base/time/clock.h"

#include <pthread.h>
#include <time.h>
#include <unistd.h>

enum {
    QUEUE_BYTES_MAX = 1 << 20,
    WAIT_NS = 50 * 1000 * 1000,
    SECOND_NS = 1000 * 1000 * 1000,
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t drained = PTHREAD_COND_INITIALIZER;
static struct buf queue;
static bool writing;
static int64_t began_ns; /* when the thread started */

static void *drain(void *arg)
{
    pthread_mutex_lock(&lock);
    while (queue.len > 0) {
        struct buf lines = queue;
        queue = (struct buf)BUF_INIT;
        pthread_mutex_unlock(&lock);
        fd_write_all(STDERR_FILENO, lines.data, lines.len);
        buf_release(&lines);
        pthread_mutex_lock(&lock);
    }
    writing = false;
    pthread_cond_broadcast(&drained);
    pthread_mutex_unlock(&lock);
    return arg;
}

bool log_writer_write(const char *line, size_t len)
{
    pthread_mutex_lock(&lock);
    if (!writing) {
        began_ns = clock_mono_ns();
        writing = thread_start(drain, NULL);
    }
    bool queued = writing;
    if (queued && queue.len < QUEUE_BYTES_MAX)
        buf_append(&queue, line, len);
    const struct timespec until = {.tv_sec = (began_ns + WAIT_NS) / SECOND_NS,
                                   .tv_nsec = (began_ns + WAIT_NS) % SECOND_NS};
    while (writing && pthread_cond_clockwait(&drained, &lock, CLOCK_MONOTONIC, &until) == 0) {
    }
    pthread_mutex_unlock(&lock);
    return queued;
}
