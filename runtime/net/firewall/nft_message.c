/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/firewall/nft_message.h"

#include "base/base.h"

#include <libmnl/libmnl.h>
#include <libnftnl/batch.h>
#include <libnftnl/common.h>
#include <pthread.h>

enum {
    MESSAGE_MAX = 65536, /* room for any one message; elements are split to stay well below */
    CANCELED_MAX = 512,  /* bytes behind it, of an attribute that libnftnl began and took back */
};

/* Where a message is built: all zero between two. Only as much of it is ever touched as the largest
 * message needs, which room at the end of each batch could not promise. */
static alignas(struct nlmsghdr) char room[MESSAGE_MAX];
static pthread_mutex_t room_lock = PTHREAD_MUTEX_INITIALIZER;

struct nlmsghdr *nft_message(uint16_t type, uint16_t flags, uint32_t seq)
{
    pthread_mutex_lock(&room_lock);
    return nftnl_nlmsg_build_hdr(room, type, NFT_FAMILY, flags, seq);
}

void nft_message_end(struct buf *out, const struct nlmsghdr *msg)
{
    check(msg->nlmsg_len % MNL_ALIGNTO == 0 && msg->nlmsg_len < MESSAGE_MAX - CANCELED_MAX);
    buf_append(out, msg, msg->nlmsg_len);
    memset(room, 0, msg->nlmsg_len + CANCELED_MAX);
    pthread_mutex_unlock(&room_lock);
}

void nft_message_bracket(struct buf *out, bool begins, uint32_t seq)
{
    pthread_mutex_lock(&room_lock);
    nft_message_end(out, begins ? nftnl_batch_begin(room, seq) : nftnl_batch_end(room, seq));
}
