/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Any bytes as what a build asks its name server and as what a resolver answers, under an egress
 * rule. They are one message, and also a TCP stream in pieces as long as the first byte says.
 *
 * The files under test are built in, for their entrances. The peers are socket pairs, and the
 * firewall's rules are built but not installed, so nothing leaves the process.
 */
#define nft_install          fuzz_install
#define sandbox_egress_new   fuzz_egress_new
#define sandbox_egress_free  fuzz_egress_free
#define sandbox_egress_admit fuzz_egress_admit
#define sandbox_egress_learn fuzz_egress_learn
#define sandbox_dns_new      fuzz_dns_new
#define sandbox_dns_fd       fuzz_dns_fd
#define sandbox_dns_serve    fuzz_dns_serve
#define sandbox_dns_free     fuzz_dns_free
#include "runtime/builder/sandbox_dns.c"    /* NOLINT(bugprone-suspicious-include) */
#include "runtime/builder/sandbox_egress.c" /* NOLINT(bugprone-suspicious-include) */

#include <sys/param.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int nft_install(struct netlink *nl, const struct nft_batch *b, struct err *err)
{
    (void)nl;
    (void)b;
    (void)err;
    return 0;
}

static void try_message(struct sandbox_egress *egress, const uint8_t *data, size_t size)
{
    cleanup_buf struct buf refusal = BUF_INIT;
    const bool admitted = sandbox_egress_admit(egress, data, size, &refusal);
    const size_t before = egress->opened_n;
    check(refusal.len <= (admitted ? 0 : size));
    sandbox_egress_learn(egress, data, size);
    check(admitted || egress->opened_n == before);
}

/* All that has reached the resolver at @fd are whole queries that the rule admits. */
static void check_forwarded(const struct sandbox_egress *egress, int fd)
{
    static unsigned char message[MESSAGE_MAX];
    cleanup_buf struct buf refusal = BUF_INIT;
    while (recv(fd, message, LENGTH_BYTES, 0) == LENGTH_BYTES) {
        const size_t len = read_u16(message);
        check(recv(fd, message, len, 0) == (ssize_t)len);
        check(sandbox_egress_admit(egress, message, len, &refusal));
    }
}

static void try_stream(struct sandbox_egress *egress, size_t from, const uint8_t *data, size_t size,
                       size_t piece)
{
    static struct sandbox_dns dns = {.epoll_fd = -1};
    int client[2], server[2];
    check(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, client) == 0 &&
          socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, server) == 0);
    dns.egress = egress;
    struct exchange *x = begin(&dns);
    x->fds[CLIENT] = client[0];
    x->fds[x->first] = server[0];
    for (size_t at = 0; at < size; at += piece) {
        const size_t n = MIN(piece, size - at);
        memcpy(dns.message, data + at, n);
        if (!pass_bytes(&dns, x, from, n))
            break;
    }
    if (from == CLIENT)
        check_forwarded(egress, server[1]);
    finish(&dns, x);
    close(client[1]);
    close(server[1]);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static char exact[] = "example.com:443", below[] = "*.example.org";
    cleanup_egress_rule struct egress_rule rule;
    check(egress_rule_parse((char *[]){exact, below}, 2, &rule, NULL) == 0);
    if (size < 1 || size > MESSAGE_MAX / 4) /* more could fill a socket */
        return 0;
    struct sandbox_egress egress = {.rule = &rule};
    try_message(&egress, data + 1, size - 1);
    try_stream(&egress, CLIENT, data + 1, size - 1, 1 + (size_t)data[0]);
    try_stream(&egress, 0, data + 1, size - 1, 1 + (size_t)data[0]);
    free(egress.opened);
    return 0;
}
