/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/probe/injector.h"

#include "base/base.h"
#include "runtime/net/fastpath/ebpf.h"
#include "runtime/net/netdev.h"

#include <net/ethernet.h>
#include <net/if_arp.h>

int injector_open(struct err *err)
{
    struct ebpf_code code = {0};
    struct ebpf_program program;
    ebpf_load(&code, BPF_W, BPF_REG_2, BPF_REG_1, offsetof(struct __sk_buff, cb));
    ebpf_alu_imm(&code, BPF_MOV, BPF_REG_3, BPF_F_INGRESS);
    ebpf_call(&code, BPF_FUNC_clone_redirect);
    ebpf_exit(&code);
    const int rc = ebpf_program_load(&code, "wherry_probe", &program, err);
    return rc < 0 ? rc : program.fd;
}

int injector_send(int fd, const struct netdev *link, uint32_t sender_id, const uint8_t *packet,
                  size_t len, struct err *err)
{
    struct ether_header header = {.ether_type =
                                      htons(packet[0] >> 4 == 6 ? ETHERTYPE_IPV6 : ETHERTYPE_IP)};
    cleanup_buf struct buf frame = BUF_INIT;
    /* For other links the kernel removes the header again. Zeros are the MAC of the loopback
     * device, on which it runs the program. */
    if (link->type == ARPHRD_ETHER)
        memcpy(header.ether_dhost, link->mac, ETH_ALEN);
    netname_peer_mac(sender_id, header.ether_shost);
    buf_append(&frame, &header, sizeof(header));
    buf_append(&frame, packet, len);
    return ebpf_program_run(fd, frame.data, frame.len, link->index, err);
}
