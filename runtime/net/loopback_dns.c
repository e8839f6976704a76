/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/loopback_dns.h"

#include "base/base.h"
#include "runtime/net/fastpath/flow_code_internal.h"
#include "runtime/net/fastpath/tc_hooks.h"
#include "runtime/net/netdev.h"

#include <arpa/nameser.h>
#include <linux/pkt_cls.h>
#include <netinet/ip.h>
#include <unistd.h>

enum {
    LO_INDEX = 1,
};

/* Assemble a program that takes the packets to the name server, or with @answers those from it,
 * addresses them to @mac, and redirects them to the device @index. */
static void assemble_redirect(struct ebpf_code *c, bool answers, const uint8_t mac[NETNAME_MAC],
                              uint32_t index)
{
    const size_t field = answers ? offsetof(struct iphdr, saddr) : offsetof(struct iphdr, daddr);
    ebpf_alu(c, BPF_MOV, SKB, R1);
    copy_from_packet(c, ETH_HLEN + (int)field, AT_SLOT, sizeof(struct in_addr));
    ebpf_load(c, BPF_W, R0, STACK, AT_SLOT);
    ebpf_jump_imm(c, BPF_JNE, R0, (int32_t)netname_docker_resolver().s_addr, LABEL_PASS);
    if (!answers) { /* its other ports are the container's own, as in Docker */
        copy_from_packet(c, ETH_HLEN + IP_BYTES + sizeof(in_port_t), AT_SLOT, sizeof(in_port_t));
        ebpf_load(c, BPF_H, R0, STACK, AT_SLOT);
        ebpf_jump_imm(c, BPF_JNE, R0, htons(NS_DEFAULTPORT), LABEL_PASS);
    }
    for (int i = 0; i < (int)NETNAME_MAC; i++) {
        ebpf_alu_imm(c, BPF_MOV, R0, mac[i]);
        ebpf_store(c, BPF_B, STACK, AT_SLOT + i, R0);
    }
    copy_to_packet(c, 0, AT_SLOT, NETNAME_MAC);
    ebpf_alu_imm(c, BPF_MOV, R1, (int32_t)index);
    ebpf_alu_imm(c, BPF_MOV, R2, answers ? BPF_F_INGRESS : 0);
    ebpf_call(c, BPF_FUNC_redirect);
    ebpf_exit(c);
    end_with(c, LABEL_PASS, TC_ACT_UNSPEC);
    end_with(c, LABEL_DROP, TC_ACT_SHOT);
}

static int attach_redirect(struct netlink *nl, const struct ebpf_code *code, uint32_t index,
                           bool egress, struct err *err)
{
    struct ebpf_program program;
    if (ebpf_program_load(code, "wherry_dns", &program, err) < 0)
        return err->code;
    const int rc = tc_hooks_attach(nl, index, egress, &program, err);
    close(program.fd);
    return rc;
}

int loopback_dns_attach(struct netlink *nl, const struct netdev *veth, struct err *err)
{
    static const uint8_t lo_mac[NETNAME_MAC] = {0};
    struct ebpf_code queries = {0}, answers = {0};
    assemble_redirect(&queries, false, veth->mac, veth->index);
    assemble_redirect(&answers, true, lo_mac, LO_INDEX);
    if (attach_redirect(nl, &queries, LO_INDEX, true, err) < 0)
        return err->code;
    netdev_accept_loopback(nl, "lo");
    return attach_redirect(nl, &answers, veth->index, false, err);
}
