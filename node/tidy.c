/* SPDX-License-Identifier: Apache-2.0 */
#include "node/tidy.h"

#include "base/base.h"
#include "base/os/mem_lock.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"

#include <link.h>
#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
    LOOK_MS = 10000,
    TIDY_LOOKS = 3,
    /* The defaults of glibc's per-thread cache: so many blocks of each of 64 sizes. */
    TCACHE_DEPTH = 7,
    TCACHE_BLOCKS = 64 * TCACHE_DEPTH,
    TCACHE_FIRST_BYTES = 24,
    TCACHE_STEP_BYTES = 16,
};

struct tidy {
    struct daemon *daemon;
    struct controller *controller;
    int64_t index; /* of the state when we last looked */
    int quiet;     /* looks since it changed */
};

/* Let go of the pages of code, tables and symbols that only the start and the busy time used:
 * libcrypto alone maps some 4 MB for them. They are the files' own, so what is used again comes
 * back by a page fault, without the disk as long as it is cached. (A debugger's breakpoints are
 * lost with them.) */
static int forget_code(struct dl_phdr_info *object, size_t size, void *arg)
{
    (void)size, (void)arg;
    uintptr_t page = (uintptr_t)getpagesize();
    if (object->dlpi_name[0] != '\0' && !strchr(object->dlpi_name, '/'))
        return 0;                                   /* the kernel's vdso */
    for (size_t i = object->dlpi_phnum; i-- > 0;) { /* the first segment holds this very list */
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
        uintptr_t begin = object->dlpi_addr + segment->p_vaddr;
        uintptr_t end = (begin + segment->p_filesz) / page * page;
        begin = (begin + page - 1) / page * page;
        if (segment->p_type == PT_LOAD && !(segment->p_flags & PF_W) && begin < end)
            madvise((void *)begin, end - begin, MADV_DONTNEED);
    }
    return 0;
}

static void *free_cached(void *arg)
{
    void **blocks = arg;
    for (size_t i = 0; i < TCACHE_BLOCKS; i++)
        free(blocks[i]);
    return NULL;
}

/* glibc caches the small blocks that a thread frees, also those that workers allocated, and each
 * keeps a page of its arena resident. Only the end of a thread empties its cache. So take the
 * blocks out of the loop's, and let a short-lived thread free them. */
static void empty_malloc_cache(void)
{
    void *blocks[TCACHE_BLOCKS];
    pthread_t thread;
    for (size_t i = 0; i < TCACHE_BLOCKS; i++)
        blocks[i] = malloc(TCACHE_FIRST_BYTES + TCACHE_STEP_BYTES * (i / TCACHE_DEPTH));
    if (pthread_create(&thread, NULL, free_cached, (void *)blocks) == 0)
        pthread_join(thread, NULL);
    else
        free_cached((void *)blocks);
}

/* Once state and transfers have rested for a whole period: a trim in the midst of work would only
 * make the kernel clear the same pages again. Twice more after that, since an idle member
 * reads its state once more. */
static void step(void *self)
{
    struct tidy *t = self;
    controller_tick(t->controller, LOOK_MS);
    int64_t index = t->daemon->store ? store_index(t->daemon->store) : 0;
    bool transfers = mem_was_reused();
    if (index != t->index || transfers) {
        t->index = index;
        t->quiet = 0;
    } else if (t->quiet < TIDY_LOOKS) {
        if (t->quiet++ == 0 && t->daemon->store)
            store_rest(t->daemon->store);
        empty_malloc_cache();
        mem_lock_trim();
        dl_iterate_phdr(forget_code, NULL);
    }
}

static const struct controller_ops ops = {
    .step = step,
    .release = free,
};

void tidy_start(struct daemon *d)
{
    struct tidy *t = mem_alloc(1, sizeof(*t));
    t->daemon = d;
    t->controller = controller_new(d, &ops, t);
    controller_tick(t->controller, LOOK_MS);
}
