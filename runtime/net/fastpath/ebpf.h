/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ebpf - assemble small eBPF programs for tc, load them, and use their maps.
 *
 *     struct ebpf_code c = {0};
 *     ebpf_load(&c, BPF_W, BPF_REG_0, BPF_REG_1, offsetof(struct __sk_buff, len));
 *     ebpf_jump_imm(&c, BPF_JGT, BPF_REG_0, 1500, LABEL_LARGE);
 *     ...
 *     ebpf_label(&c, LABEL_LARGE);
 *     ebpf_program_load(&c, "name", &program, err);
 *
 * The instruction set is that of RFC 9669. Arithmetic has 64 bits, and jumps go forward. Any
 * thread.
 */
#ifndef WHERRY_RUNTIME_NET_FASTPATH_EBPF_H
#define WHERRY_RUNTIME_NET_FASTPATH_EBPF_H

#include <linux/bpf.h>
#include <stddef.h>
#include <stdint.h>

struct err;

enum {
    EBPF_CODE_MAX = 256, /* instructions */
};

struct ebpf_code {
    struct bpf_insn list[EBPF_CODE_MAX];
    /* For each jump whose label has not been placed yet, the label plus 1. */
    uint8_t waits_for[EBPF_CODE_MAX];
    size_t n;
};

struct ebpf_program {
    int fd;
    uint32_t id; /* the kernel's ID for the program */
};

/* The functions from here to ebpf_exit() append the instructions described to @c. */

/* dst = dst OP src, or dst OP imm. @op is BPF_MOV, BPF_ADD, BPF_AND and so on. */
void ebpf_alu(struct ebpf_code *c, uint8_t op, uint8_t dst, uint8_t src);
void ebpf_alu_imm(struct ebpf_code *c, uint8_t op, uint8_t dst, int32_t imm);

/* dst = htons(dst). */
void ebpf_to_network16(struct ebpf_code *c, uint8_t dst);

/* dst = *(base + offset), and *(base + offset) = src. @size is BPF_B, BPF_H, BPF_W or BPF_DW. */
void ebpf_load(struct ebpf_code *c, uint8_t size, uint8_t dst, uint8_t base, int offset);
void ebpf_store(struct ebpf_code *c, uint8_t size, uint8_t base, int offset, uint8_t src);

/* dst = base + offset. */
void ebpf_address(struct ebpf_code *c, uint8_t dst, uint8_t base, int offset);

/* dst = the map @fd. */
void ebpf_map(struct ebpf_code *c, uint8_t dst, int fd);

/* Jump to @label if reg OP other, or reg OP imm, holds. @op is BPF_JEQ, BPF_JGT and so on. */
void ebpf_jump(struct ebpf_code *c, uint8_t op, uint8_t reg, uint8_t other, uint8_t label);
void ebpf_jump_imm(struct ebpf_code *c, uint8_t op, uint8_t reg, int32_t imm, uint8_t label);

/* Place @label here: all earlier jumps to @label lead to the next instruction. */
void ebpf_label(struct ebpf_code *c, uint8_t label);

/* Call a helper of bpf-helpers(7): arguments in r1 to r5, which it clobbers; result in r0. */
void ebpf_call(struct ebpf_code *c, enum bpf_func_id helper);

/* Return r0. */
void ebpf_exit(struct ebpf_code *c);

/* True if the running kernel is @release, such as "6.7", or newer. */
bool ebpf_kernel_is_at_least(const char *release);

/* Load @c as a tc classifier. The caller closes ret->fd. */
int ebpf_program_load(const struct ebpf_code *c, const char *name, struct ebpf_program *ret,
                      struct err *err);

/* Run the program @fd once on the Ethernet @frame of @len bytes, with @argument in cb[0]. Fails
 * unless the program returns 0. */
int ebpf_program_run(int fd, const void *frame, size_t len, uint32_t argument, struct err *err);

/* Create a map. A hash map allocates its entries on demand. Returns a descriptor, or a negative
 * error code. */
int ebpf_map_create(enum bpf_map_type type, const char *name, uint32_t key_bytes,
                    uint32_t value_bytes, uint32_t entries, struct err *err);

/* Add or replace an entry. False if the map is full. */
bool ebpf_map_put(int fd, const void *key, const void *value);

/* Delete an entry, if it is there. */
void ebpf_map_delete(int fd, const void *key);

/* Read the key that follows @key into @ret_next, or the first key if @key is NULL or not in the
 * map. Returns false if there are no more keys. */
bool ebpf_map_next(int fd, const void *key, void *ret_next);

#endif
