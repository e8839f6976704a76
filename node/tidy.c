/* SPDX-License-Identifier: Apache-2.0 */
#include "node/tidy.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/common/tick.h"

#include <link.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
    LOOK_MS = 10000,
    TIDY_LOOKS = 3,
};

struct tidy {
    struct daemon *daemon;
    uv_timer_t timer;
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

/* Once state and transfers have rested for a whole period: a trim in the midst of work would only
 * make the kernel clear the same pages again. Twice more after that, since an idle member
 * reads its state once more. */
static void on_look(uv_timer_t *timer)
{
    struct tidy *t = timer->data;
    tick_next(timer, on_look, LOOK_MS);
    int64_t index = t->daemon->store ? store_index(t->daemon->store) : 0;
    bool transfers = mem_was_reused();
    if (index != t->index || transfers) {
        t->index = index;
        t->quiet = 0;
    } else if (t->quiet < TIDY_LOOKS) {
        if (t->quiet++ == 0 && t->daemon->store)
            store_rest(t->daemon->store);
        mem_trim();
        dl_iterate_phdr(forget_code, NULL);
    }
}

struct tidy *tidy_new(struct daemon *d)
{
    struct tidy *t = mem_alloc(1, sizeof(*t));
    t->daemon = d;
    uv_timer_init(&d->loop, &t->timer);
    t->timer.data = t;
    tick_next(&t->timer, on_look, LOOK_MS);
    uv_unref((uv_handle_t *)&t->timer);
    return t;
}

void tidy_free(struct tidy *t)
{
    uv_close((uv_handle_t *)&t->timer, free_closed);
}
