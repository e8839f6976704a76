/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/fastpath/ebpf.h"

#include "base/base.h"

#include <errno.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <unistd.h>

static void emit(struct ebpf_code *c, int code, unsigned dst, unsigned src, int offset, int32_t imm)
{
    check(c->n < EBPF_CODE_MAX);
    struct bpf_insn *insn = &c->list[c->n++];
    *insn = (struct bpf_insn){.code = (uint8_t)code, .off = (int16_t)offset, .imm = imm};
    insn->dst_reg = dst & 0xfU;
    insn->src_reg = src & 0xfU;
}

void ebpf_alu(struct ebpf_code *c, uint8_t op, uint8_t dst, uint8_t src)
{
    emit(c, BPF_ALU64 | BPF_X | op, dst, src, 0, 0);
}

void ebpf_alu_imm(struct ebpf_code *c, uint8_t op, uint8_t dst, int32_t imm)
{
    emit(c, BPF_ALU64 | BPF_K | op, dst, 0, 0, imm);
}

void ebpf_to_network16(struct ebpf_code *c, uint8_t dst)
{
    emit(c, BPF_ALU | BPF_END | BPF_TO_BE, dst, 0, 0, 16);
}

void ebpf_load(struct ebpf_code *c, uint8_t size, uint8_t dst, uint8_t base, int offset)
{
    emit(c, BPF_LDX | BPF_MEM | size, dst, base, offset, 0);
}

void ebpf_store(struct ebpf_code *c, uint8_t size, uint8_t base, int offset, uint8_t src)
{
    emit(c, BPF_STX | BPF_MEM | size, base, src, offset, 0);
}

void ebpf_address(struct ebpf_code *c, uint8_t dst, uint8_t base, int offset)
{
    ebpf_alu(c, BPF_MOV, dst, base);
    ebpf_alu_imm(c, BPF_ADD, dst, offset);
}

void ebpf_map(struct ebpf_code *c, uint8_t dst, int fd)
{
    emit(c, BPF_LD | BPF_DW, dst, BPF_PSEUDO_MAP_FD, 0, fd);
    emit(c, 0, 0, 0, 0, 0); /* the upper half of the immediate */
}

void ebpf_jump(struct ebpf_code *c, uint8_t op, uint8_t reg, uint8_t other, uint8_t label)
{
    emit(c, BPF_JMP | BPF_X | op, reg, other, 0, 0);
    c->waits_for[c->n - 1] = label + 1;
}

void ebpf_jump_imm(struct ebpf_code *c, uint8_t op, uint8_t reg, int32_t imm, uint8_t label)
{
    emit(c, BPF_JMP | BPF_K | op, reg, 0, 0, imm);
    c->waits_for[c->n - 1] = label + 1;
}

void ebpf_label(struct ebpf_code *c, uint8_t label)
{
    for (size_t i = 0; i < c->n; i++) {
        if (c->waits_for[i] != label + 1)
            continue;
        c->list[i].off = (int16_t)(c->n - i - 1);
        c->waits_for[i] = 0;
    }
}

void ebpf_call(struct ebpf_code *c, enum bpf_func_id helper)
{
    emit(c, BPF_JMP | BPF_CALL, 0, 0, 0, (int32_t)helper);
}

void ebpf_exit(struct ebpf_code *c)
{
    emit(c, BPF_JMP | BPF_EXIT, 0, 0, 0, 0);
}

bool ebpf_kernel_is_at_least(const char *release)
{
    struct utsname name;
    return uname(&name) == 0 && strverscmp(name.release, release) >= 0;
}

static int bpf(enum bpf_cmd command, union bpf_attr *attr)
{
    return (int)syscall(SYS_bpf, command, attr, sizeof(*attr));
}

/* The kernel refuses a request unless all bytes that its command does not use are zero. */
static void attr_init(union bpf_attr *attr)
{
    memset(attr, 0, sizeof(*attr));
}

static int program_id(int fd, uint32_t *ret, struct err *err)
{
    struct bpf_prog_info info;
    union bpf_attr attr;
    memset(&info, 0, sizeof(info));
    attr_init(&attr);
    attr.info.bpf_fd = (uint32_t)fd;
    attr.info.info_len = sizeof(info);
    attr.info.info = (uintptr_t)&info;
    if (bpf(BPF_OBJ_GET_INFO_BY_FD, &attr) < 0)
        return err_errno(err, errno, "read the ID of a BPF program");
    *ret = info.id;
    return 0;
}

int ebpf_program_load(const struct ebpf_code *c, const char *name, struct ebpf_program *ret,
                      struct err *err)
{
    union bpf_attr attr;
    uint32_t id = 0;
    for (size_t i = 0; i < c->n; i++)
        check(!c->waits_for[i]);
    attr_init(&attr);
    attr.prog_type = BPF_PROG_TYPE_SCHED_CLS;
    attr.insns = (uintptr_t)c->list;
    attr.insn_cnt = (uint32_t)c->n;
    attr.license = (uintptr_t) "Apache-2.0";
    str_fill(attr.prog_name, sizeof(attr.prog_name), name);
    int fd;
    do /* a signal interrupts the verifier */
        fd = bpf(BPF_PROG_LOAD, &attr);
    while (fd < 0 && errno == EAGAIN);
    if (fd < 0)
        return err_errno(err, errno, "load BPF program %s", name);
    int rc = program_id(fd, &id, err);
    if (rc < 0)
        close(fd);
    else
        *ret = (struct ebpf_program){.fd = fd, .id = id};
    return rc;
}

int ebpf_program_run(int fd, const void *frame, size_t len, uint32_t argument, struct err *err)
{
    struct __sk_buff context;
    union bpf_attr attr;
    memset(&context, 0, sizeof(context));
    context.cb[0] = argument;
    attr_init(&attr);
    attr.test.prog_fd = (uint32_t)fd;
    attr.test.data_in = (uintptr_t)frame;
    attr.test.data_size_in = (uint32_t)len;
    attr.test.ctx_in = (uintptr_t)&context;
    attr.test.ctx_size_in = sizeof(context);
    if (bpf(BPF_PROG_TEST_RUN, &attr) < 0)
        return err_errno(err, errno, "run a BPF program");
    return attr.test.retval ? err_set(err, ERR_IO, "a BPF program has failed") : 0;
}

int ebpf_map_create(enum bpf_map_type type, const char *name, uint32_t key_bytes,
                    uint32_t value_bytes, uint32_t entries, struct err *err)
{
    union bpf_attr attr;
    attr_init(&attr);
    attr.map_type = type;
    attr.key_size = key_bytes;
    attr.value_size = value_bytes;
    attr.max_entries = entries;
    attr.map_flags = type == BPF_MAP_TYPE_HASH ? BPF_F_NO_PREALLOC : 0;
    str_fill(attr.map_name, sizeof(attr.map_name), name);
    int fd = bpf(BPF_MAP_CREATE, &attr);
    return fd < 0 ? err_errno(err, errno, "create BPF map %s", name) : fd;
}

/* @other is the value, or the next key: they share their place. */
static bool map_command(enum bpf_cmd command, int fd, const void *key, const void *other)
{
    union bpf_attr attr;
    attr_init(&attr);
    attr.map_fd = (uint32_t)fd;
    attr.key = (uintptr_t)key;
    attr.value = (uintptr_t)other;
    return bpf(command, &attr) == 0;
}

bool ebpf_map_put(int fd, const void *key, const void *value)
{
    return map_command(BPF_MAP_UPDATE_ELEM, fd, key, value);
}

void ebpf_map_delete(int fd, const void *key)
{
    map_command(BPF_MAP_DELETE_ELEM, fd, key, NULL);
}

bool ebpf_map_next(int fd, const void *key, void *ret_next)
{
    return map_command(BPF_MAP_GET_NEXT_KEY, fd, key, ret_next);
}
