/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/fastpath/flow_programs.h"

#include "base/base.h"
#include "runtime/net/fastpath/flow.h"
#include "runtime/net/fastpath/flow_code.h"
#include "runtime/net/fastpath/flow_mesh.h"

#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

/* The ring has one page. The kernel maps it twice behind the producer's page, so that no record
 * wraps (Documentation/bpf/ringbuf.rst). */
static int map_reports(struct flow_programs *p, struct err *err)
{
    p->consumer = mmap(NULL, p->page_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, p->reports, 0);
    if (p->consumer != MAP_FAILED)
        p->producer =
            mmap(NULL, 3 * p->page_bytes, PROT_READ, MAP_SHARED, p->reports, (off_t)p->page_bytes);
    return p->producer == MAP_FAILED ? err_errno(err, errno, "map a BPF ring buffer") : 0;
}

static int load(struct flow_programs *p, struct err *err)
{
    struct ebpf_code forward = {0}, translate = {0}, watch = {0};
    p->flows = ebpf_map_create(BPF_MAP_TYPE_HASH, "wherry_flows", sizeof(struct flow_key),
                               sizeof(struct flow), FLOW_PROGRAMS_FLOWS, err);
    if (p->flows < 0)
        return p->flows;
    p->counters = ebpf_map_create(BPF_MAP_TYPE_ARRAY, "wherry_counters", sizeof(uint32_t),
                                  sizeof(struct flow_counter), 1 << FLOW_COUNTER_BITS, err);
    if (p->counters < 0)
        return p->counters;
    p->tunnel = ebpf_map_create(BPF_MAP_TYPE_ARRAY, "wherry_tunnel", sizeof(uint32_t),
                                sizeof(uint32_t), 1, err);
    if (p->tunnel < 0)
        return p->tunnel;
    p->reports =
        ebpf_map_create(BPF_MAP_TYPE_RINGBUF, "wherry_reports", 0, 0, (uint32_t)p->page_bytes, err);
    if (p->reports < 0)
        return p->reports;
    flow_code_forward(&forward, p);
    flow_mesh_translate(&translate, p);
    flow_code_watch(&watch, p);
    int rc = ebpf_program_load(&forward, "wherry_forward", &p->forward, err);
    if (rc == 0)
        rc = ebpf_program_load(&translate, "wherry_ipv6", &p->translate, err);
    if (rc == 0)
        rc = ebpf_program_load(&watch, "wherry_watch", &p->watch, err);
    return rc < 0 ? rc : map_reports(p, err);
}

int flow_programs_new(struct flow_programs **ret, struct err *err)
{
    struct flow_programs *p = mem_alloc(1, sizeof(*p));
    *p = (struct flow_programs){.forward.fd = -1,
                                .translate.fd = -1,
                                .watch.fd = -1,
                                .flows = -1,
                                .counters = -1,
                                .tunnel = -1,
                                .reports = -1,
                                .page_bytes = (size_t)sysconf(_SC_PAGESIZE),
                                .consumer = MAP_FAILED,
                                .producer = MAP_FAILED};
    int rc = load(p, err);
    if (rc < 0)
        flow_programs_free(p);
    else
        *ret = p;
    return rc;
}

void flow_programs_free(struct flow_programs *p)
{
    if (!p)
        return;
    const int fds[] = {p->forward.fd, p->translate.fd, p->watch.fd, p->flows,
                       p->counters,   p->tunnel,       p->reports};
    if (p->consumer != MAP_FAILED)
        munmap(p->consumer, p->page_bytes);
    if (p->producer != MAP_FAILED)
        munmap(p->producer, 3 * p->page_bytes);
    for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
        if (fds[i] >= 0)
            close(fds[i]);
    free(p);
}

bool flow_programs_take_report(struct flow_programs *p, struct flow_report *ret)
{
    static_assert(sizeof(*ret) % 8 == 0, "records have no padding");
    unsigned long *consumed = p->consumer;
    if (*consumed == __atomic_load_n((const unsigned long *)p->producer, __ATOMIC_ACQUIRE))
        return false;
    const char *record = (const char *)p->producer + p->page_bytes + *consumed % p->page_bytes;
    if (__atomic_load_n((const uint32_t *)(const void *)record, __ATOMIC_ACQUIRE) &
        BPF_RINGBUF_BUSY_BIT)
        return false;
    memcpy(ret, record + BPF_RINGBUF_HDR_SZ, sizeof(*ret));
    __atomic_store_n(consumed, *consumed + BPF_RINGBUF_HDR_SZ + sizeof(*ret), __ATOMIC_RELEASE);
    return true;
}

void flow_programs_flush(struct flow_programs *p)
{
    struct flow_key key, next;
    for (bool more = ebpf_map_next(p->flows, NULL, &next); more;) {
        key = next;
        more = ebpf_map_next(p->flows, &key, &next);
        ebpf_map_delete(p->flows, &key);
    }
}
