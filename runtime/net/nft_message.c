/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/nft_message.h"

#include "base/base.h"

#include <libmnl/libmnl.h>
#include <libnftnl/batch.h>
#include <libnftnl/common.h>

enum {
    MESSAGE_MAX = 65536, /* room for any one message; elements are split to stay well below */
};

static char *room(struct buf *out)
{
    check(out->len % MNL_ALIGNTO == 0);
    if (out->cap - out->len <= MESSAGE_MAX) {
        /* Fresh from the kernel it is zero without being touched, and most of it never is. */
        struct buf larger = {.len = out->len, .cap = 2 * (out->len + MESSAGE_MAX)};
        larger.data = mem_alloc(larger.cap, 1);
        if (out->len > 0)
            memcpy(larger.data, out->data, out->len);
        buf_release(out);
        *out = larger;
    }
    return out->data + out->len;
}

struct nlmsghdr *nft_message(struct buf *out, uint16_t type, uint16_t flags, uint32_t seq)
{
    char *at = room(out);
    return nftnl_nlmsg_build_hdr(at, type, NFT_FAMILY, flags, seq);
}

void nft_message_end(struct buf *out, const struct nlmsghdr *msg)
{
    check(msg->nlmsg_len % MNL_ALIGNTO == 0 && msg->nlmsg_len < MESSAGE_MAX);
    out->len += msg->nlmsg_len;
}

void nft_message_bracket(struct buf *out, bool begins, uint32_t seq)
{
    char *at = room(out);
    nft_message_end(out, begins ? nftnl_batch_begin(at, seq) : nftnl_batch_end(at, seq));
}
