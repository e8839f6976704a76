/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/swap/working_set.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/list.h"
#include "runtime/common/internal.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define FILE_NAME "working-set" /* in the state folder: struct range after struct range */

/* Bits of a pagemap entry (Documentation/admin-guide/mm/pagemap.rst). */
#define PAGE_PRESENT        (UINT64_C(1) << 63)
#define PAGE_FILE_OR_SHARED (UINT64_C(1) << 61)

enum {
    PROCESSES_MAX = 32,
    TEXT_MAX = 4 << 20,
    SCANNED_PAGES_MAX = 1 << 20, /* of a container's address spaces */
    NOTED_BYTES_MAX = 32 << 20,  /* with more, it was not swapped out or is doing other work */
    PROGRAMS_MAX = 128,
    PROGRAM_BYTES_MAX = 512 << 20, /* of one file */
    RESTORED_BYTES_MAX = 64 << 20, /* of all */
    BATCH = 512,
    CHUNK_BYTES = 4 << 20, /* of one request to the kernel, which cannot be canceled */
};

struct range {
    uint64_t address;
    uint32_t pages;
    pid_t pid;
};

struct pids {
    pid_t list[PROCESSES_MAX];
    size_t n;
};

struct mapping {
    uint64_t start, end, inode;
    char access[5]; /* "r-xp" */
};

static size_t page_bytes(void)
{
    return (size_t)sysconf(_SC_PAGESIZE);
}

static struct pids pids_of(const struct runtime *rt, const char *id)
{
    cleanup_free char *group = container_group(rt, id);
    cleanup_free char *path = cgroup_file(rt, "memory", group, "cgroup.procs");
    cleanup_buf struct buf text = BUF_INIT;
    struct pids pids = {0};
    if (!path || file_read(path, TEXT_MAX, &text, NULL) < 0 || text.len == 0)
        return pids;
    char *rest = text.data;
    for (long pid; pids.n < PROCESSES_MAX && (pid = strtol(rest, &rest, 10)) > 0;)
        pids.list[pids.n++] = (pid_t)pid;
    return pids;
}

/* The caller frees the list. */
static struct mapping *mappings_of(pid_t pid, size_t *ret_n)
{
    cleanup_free char *path = str_printf("/proc/%d/maps", (int)pid);
    cleanup_buf struct buf text = BUF_INIT;
    struct mapping *list = NULL;
    char *lines, *fields;
    *ret_n = 0;
    if (file_read(path, TEXT_MAX, &text, NULL) < 0 || text.len == 0)
        return NULL;
    /* "START-END ACCESS OFFSET DEVICE INODE PATH" */
    for (char *line = strtok_r(text.data, "\n", &lines); line;
         line = strtok_r(NULL, "\n", &lines)) {
        char *field[5];
        size_t n = 0;
        while (n < ARRAY_SIZE(field) && (field[n] = strtok_r(n ? NULL : line, " ", &fields)))
            n++;
        if (n < ARRAY_SIZE(field))
            continue;
        struct mapping m = {.inode = strtoull(field[4], NULL, 10)};
        m.start = strtoull(field[0], &fields, 16);
        m.end = *fields ? strtoull(fields + 1, NULL, 16) : m.start;
        str_fill(m.access, sizeof(m.access), field[1]);
        ARRAY_ADD(list, *ret_n) = m;
    }
    return list;
}

/* --- all private memory ----------------------------------------------------------------------- */

static bool may_have_private_pages(const struct mapping *m)
{
    return m->access[0] == 'r' && m->access[3] == 'p' && (m->access[1] == 'w' || m->inode == 0);
}

static bool advise(int pidfd, uint64_t address, size_t len, int advice)
{
    const struct iovec part = {(void *)(uintptr_t)address, len};
    return syscall(SYS_process_madvise, pidfd, &part, 1, advice, 0) > 0;
}

static void advise_all(const struct pids *pids, int advice, const atomic_bool *cancel)
{
    size_t pages = 0;
    for (size_t i = 0; i < pids->n; i++) {
        size_t n;
        cleanup_free struct mapping *mappings = mappings_of(pids->list[i], &n);
        cleanup_close int pidfd = (int)syscall(SYS_pidfd_open, pids->list[i], 0);
        for (size_t k = 0; pidfd >= 0 && k < n; k++) {
            const struct mapping *m = &mappings[k];
            const size_t more = (m->end - m->start) / page_bytes();
            if (!may_have_private_pages(m) || pages + more > SCANNED_PAGES_MAX)
                continue;
            pages += more;
            for (uint64_t at = m->start; at < m->end; at += CHUNK_BYTES) {
                if (cancel && atomic_load(cancel))
                    return;
                advise(pidfd, at, m->end - at < CHUNK_BYTES ? m->end - at : CHUNK_BYTES, advice);
            }
        }
    }
}

void working_set_page_out(const struct runtime *rt, const char *id, const atomic_bool *cancel)
{
    const struct pids pids = pids_of(rt, id);
    advise_all(&pids, MADV_PAGEOUT, cancel);
}

void working_set_prefetch_all(const struct runtime *rt, const char *id)
{
    const struct pids pids = pids_of(rt, id);
    advise_all(&pids, MADV_WILLNEED, NULL);
}

/* --- the pages of a first request ------------------------------------------------------------- */

struct scan {
    struct range *ranges;
    size_t ranges_n;
    size_t scanned_pages, noted_bytes;
};

static void add_page(struct scan *scan, pid_t pid, uint64_t address)
{
    struct range *last = scan->ranges_n ? &scan->ranges[scan->ranges_n - 1] : NULL;
    scan->noted_bytes += page_bytes();
    if (last && last->pid == pid && last->address + last->pages * page_bytes() == address)
        last->pages++;
    else
        LIST_ADD(scan->ranges) = (struct range){.address = address, .pages = 1, .pid = pid};
}

static void scan_mapping(struct scan *scan, pid_t pid, int pagemap, const struct mapping *m)
{
    const size_t page = page_bytes();
    uint64_t entries[BATCH];
    if (scan->scanned_pages + (m->end - m->start) / page > SCANNED_PAGES_MAX)
        return;
    scan->scanned_pages += (m->end - m->start) / page;
    for (uint64_t at = m->start; at < m->end && scan->noted_bytes <= NOTED_BYTES_MAX;) {
        const ssize_t len =
            pread(pagemap, entries, sizeof(entries), (off_t)(at / page * sizeof(*entries)));
        if (len < (ssize_t)sizeof(*entries))
            return;
        for (size_t i = 0; i < (size_t)len / sizeof(*entries) && at < m->end; i++, at += page)
            if ((entries[i] & (PAGE_PRESENT | PAGE_FILE_OR_SHARED)) == PAGE_PRESENT)
                add_page(scan, pid, at);
    }
}

static int by_size(const void *left, const void *right)
{
    const struct range *a = left, *b = right;
    return (a->pages > b->pages) - (a->pages < b->pages);
}

static char *file_of(const struct runtime *rt, const char *id)
{
    cleanup_free char *dir = container_state_dir(rt, id);
    return str_printf("%s/" FILE_NAME, dir);
}

void working_set_note(const struct runtime *rt, const char *id)
{
    const struct pids pids = pids_of(rt, id);
    cleanup_free char *file = file_of(rt, id);
    struct scan scan = {0};
    for (size_t i = 0; i < pids.n; i++) {
        size_t n;
        cleanup_free struct mapping *mappings = mappings_of(pids.list[i], &n);
        cleanup_free char *path = str_printf("/proc/%d/pagemap", (int)pids.list[i]);
        cleanup_close int pagemap = open(path, O_RDONLY | O_CLOEXEC);
        for (size_t k = 0; pagemap >= 0 && k < n; k++)
            if (mappings[k].access[0] == 'r' && mappings[k].access[3] == 'p')
                scan_mapping(&scan, pids.list[i], pagemap, &mappings[k]);
    }
    /* Scattered pages come first, because the kernel reads long ranges ahead by itself. */
    if (scan.ranges_n > 0 && scan.noted_bytes <= NOTED_BYTES_MAX) {
        qsort(scan.ranges, scan.ranges_n, sizeof(*scan.ranges), by_size);
        file_write_fast(file, scan.ranges, scan.ranges_n * sizeof(*scan.ranges), 0600, NULL);
    }
    free(scan.ranges);
}

bool working_set_prefetch(const struct runtime *rt, const char *id, int64_t bytes)
{
    const struct pids pids = pids_of(rt, id);
    cleanup_free char *file = file_of(rt, id);
    cleanup_buf struct buf data = BUF_INIT;
    int pidfds[PROCESSES_MAX];
    if (file_read(file, TEXT_MAX, &data, NULL) < 0)
        return false;
    for (size_t i = 0; i < pids.n; i++)
        pidfds[i] = (int)syscall(SYS_pidfd_open, pids.list[i], 0);
    for (size_t at = 0; at + sizeof(struct range) <= data.len && bytes > 0;
         at += sizeof(struct range)) {
        struct range range;
        size_t i = 0;
        memcpy(&range, data.data + at, sizeof(range));
        while (i < pids.n && pids.list[i] != range.pid)
            i++;
        const int64_t len = (int64_t)(range.pages * page_bytes());
        if (i < pids.n &&
            advise(pidfds[i], range.address, (size_t)(len < bytes ? len : bytes), MADV_WILLNEED))
            bytes -= len;
    }
    for (size_t i = 0; i < pids.n; i++)
        if (pidfds[i] >= 0)
            close(pidfds[i]);
    return true;
}

/* --- program files ---------------------------------------------------------------------------- */

struct cached_programs {
    struct program {
        int fd;
        uint64_t inode;
        unsigned char *cached; /* for each page, as mincore(2) fills it */
        size_t pages;
    } list[PROGRAMS_MAX];
    size_t n;
};

static void add_program(struct cached_programs *programs, pid_t pid, const struct mapping *m)
{
    struct stat st;
    for (size_t i = 0; i < programs->n; i++)
        if (programs->list[i].inode == m->inode)
            return;
    cleanup_free char *path =
        str_printf("/proc/%d/map_files/%" PRIx64 "-%" PRIx64, (int)pid, m->start, m->end);
    /* Opening a device could have effects. A file without a name is memory, not a program. */
    if (programs->n == PROGRAMS_MAX || stat(path, &st) < 0 || !S_ISREG(st.st_mode) ||
        st.st_nlink == 0 || st.st_size == 0 || st.st_size > PROGRAM_BYTES_MAX)
        return;
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    const size_t len = (size_t)st.st_size, pages = (len + page_bytes() - 1) / page_bytes();
    void *view = fd < 0 ? MAP_FAILED : mmap(NULL, len, PROT_NONE, MAP_SHARED, fd, 0);
    if (view == MAP_FAILED)
        return;
    cleanup_free unsigned char *cached = mem_alloc(pages, 1);
    if (mincore(view, len, cached) == 0)
        programs->list[programs->n++] =
            (struct program){steal_fd(&fd), m->inode, steal(&cached), pages};
    munmap(view, len);
}

struct cached_programs *cached_programs_read(const struct runtime *rt, const char *id)
{
    struct cached_programs *programs = mem_alloc(1, sizeof(*programs));
    const struct pids pids = pids_of(rt, id);
    for (size_t i = 0; i < pids.n; i++) {
        size_t n;
        cleanup_free struct mapping *mappings = mappings_of(pids.list[i], &n);
        for (size_t k = 0; k < n; k++)
            if (mappings[k].inode != 0 && str_equal(mappings[k].access, "r-xp"))
                add_program(programs, pids.list[i], &mappings[k]);
    }
    return programs;
}

void cached_programs_restore(const struct cached_programs *programs)
{
    enum {
        RUN_BYTES = 128 << 10, /* the kernel may cut a longer request short */
    };
    const size_t page = page_bytes();
    size_t bytes = 0;
    for (const struct program *p = programs->list; p < programs->list + programs->n; p++)
        for (size_t at = 0, n; at < p->pages && bytes < RESTORED_BYTES_MAX; at += n ? n : 1) {
            for (n = 0; at + n < p->pages && p->cached[at + n] & 1 && n * page < RUN_BYTES;)
                n++;
            if (n > 0)
                posix_fadvise(p->fd, (off_t)(at * page), (off_t)(n * page), POSIX_FADV_WILLNEED);
            bytes += n * page;
        }
}

void cached_programs_free(struct cached_programs *programs)
{
    for (size_t i = 0; programs && i < programs->n; i++) {
        close(programs->list[i].fd);
        free(programs->list[i].cached);
    }
    free(programs);
}
