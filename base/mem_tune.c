/* SPDX-License-Identifier: Apache-2.0 */
/* The settings of glibc's allocator in mem.h, which only daemons change. */
#include "base/mem.h"

#include <malloc.h>
#include <stdatomic.h>
#include <stdlib.h>

enum {
    LARGE_BYTES = 64 << 10,
    REUSE_BYTES = 4 << 20,       /* mem_reuse(): larger blocks still come from the kernel */
    REUSE_KEEP_BYTES = 16 << 20, /* … and so much may be free at the end of the heap */
};

static atomic_bool tuned;   /* mem_tune() was called */
static atomic_bool reusing; /* mem_reuse() without mem_trim() since */
static atomic_bool reused;  /* mem_was_reused() */

static void set_large(int large_bytes, int keep_bytes)
{
    mallopt(M_TOP_PAD, large_bytes / 4); /* an arena grows by so much more, and keeps that */
    mallopt(M_MMAP_THRESHOLD, large_bytes);
    mallopt(M_TRIM_THRESHOLD, keep_bytes);
}

void mem_tune(void)
{
    /* Left alone the first large block that is freed makes the allocator keep all that follow.
     * Threads keep their own arenas: in a shared one the loop would wait for the lock of a worker
     * that has no processor. */
    set_large(LARGE_BYTES, LARGE_BYTES);
    mallopt(M_MXFAST, 0); /* else the small blocks of a thread that ended keep its arena large */
    atomic_store(&tuned, true);
}

void mem_reuse(void)
{
    atomic_store(&reused, true);
    if (atomic_load(&tuned) && !atomic_exchange(&reusing, true))
        set_large(REUSE_BYTES, REUSE_KEEP_BYTES);
}

bool mem_was_reused(void)
{
    return atomic_exchange(&reused, false);
}

static void end_reuse(void)
{
    atomic_store(&reusing, false);
    if (atomic_load(&tuned))
        set_large(LARGE_BYTES, LARGE_BYTES);
}

void mem_thread_end(void)
{
    end_reuse();
    /* malloc_trim() leaves the end of a thread's arena alone. Freeing a large block cuts it. */
    void *volatile block = malloc(LARGE_BYTES);
    free(block);
}

void mem_trim(void)
{
    end_reuse();
    malloc_trim(0);
}
