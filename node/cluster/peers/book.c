/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/peers/book.h"

#include "base/base.h"
#include "cluster/address.h"
#include "cluster/pki/identity.h"
#include "cluster/pki/signature.h"

static const char word[] = "wherry address 1";

static bool are_addresses(char *const *list, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        struct address split;
        union socket_address sa;
        struct err err;
        if (address_split(str_or_empty(list[i]), NULL, &split, &err) < 0 ||
            address_numeric(&split, &sa, &err) < 0)
            return false;
    }
    return true;
}

static int check_addresses(const struct whereabouts *w, struct err *err)
{
    const struct tunnel_card *card = &w->tunnel;
    if (w->addresses_n == 0 || w->addresses_n > BOOK_ADDRESSES_MAX)
        return err_set(err, ERR_CORRUPT,
                       "an address record has an invalid number of addresses (%zu)",
                       w->addresses_n);
    if (card->endpoints_n > BOOK_ENDPOINTS_MAX || !are_addresses(w->addresses, w->addresses_n) ||
        !are_addresses(card->endpoints, card->endpoints_n))
        return err_set(err, ERR_CORRUPT, "an address record contains an invalid address");
    if (card->public_key.len != 0 && card->public_key.len != BOOK_KEY_BYTES)
        return err_set(err, ERR_CORRUPT, "an address record contains an invalid WireGuard key");
    return 0;
}

int book_read(const struct bytes *record, struct whereabouts *ret, struct err *err)
{
    struct whereabouts w;
    if (record->len > BOOK_RECORD_MAX)
        return err_set(err, ERR_TOOBIG, "an address record is too large (limit %d bytes)",
                       BOOK_RECORD_MAX);
    int rv = record_decode(&whereabouts_type, record->data, record->len, false, &w, err);
    if (rv < 0)
        return rv;
    if (w.node_id <= 0 || w.sequence <= 0 || w.sequence == INT64_MAX)
        rv = err_set(err, ERR_CORRUPT,
                     "an address record has an invalid node ID or sequence number");
    else
        rv = check_addresses(&w, err);
    if (rv < 0)
        record_release(&whereabouts_type, &w);
    else
        *ret = w;
    return rv;
}

void book_write(const struct identity *identity, const struct whereabouts *w,
                struct known_peer *self)
{
    cleanup_buf struct buf out = BUF_INIT;
    record_encode(&whereabouts_type, w, &out);
    bytes_set(&self->record, out.data, out.len);
    signature_make(identity, word, out.data, out.len, &self->signature);
}

/* As memcmp, a prefix before what it begins. */
static int compare_bytes(const struct bytes *a, const struct bytes *b)
{
    size_t n = a->len < b->len ? a->len : b->len;
    int rv = n ? memcmp(a->data, b->data, n) : 0;
    return rv ? rv : (a->len > b->len) - (a->len < b->len);
}

static bool is_newer(const struct known_peer *peer, const struct whereabouts *w,
                     const struct bytes *record)
{
    struct whereabouts held;
    struct err err;
    if (peer->record.len == 0 || book_read(&peer->record, &held, &err) < 0)
        return true;
    bool newer = w->sequence > held.sequence ||
                 (w->sequence == held.sequence && compare_bytes(record, &peer->record) > 0);
    record_release(&whereabouts_type, &held);
    return newer;
}

int book_offer(struct known_peer *peer, const char *cluster, const struct signed_record *offered,
               struct err *err)
{
    struct whereabouts w;
    int rv = book_read(&offered->record, &w, err);
    if (rv < 0)
        return rv;
    if (w.node_id != peer->id || !str_equal(w.cluster, cluster))
        rv = err_set(err, ERR_DENIED, "the announced address is that of another node or cluster");
    else if (!is_newer(peer, &w, &offered->record))
        rv = 0;
    else if (!signature_is_good(&peer->public_key, word, offered->record.data, offered->record.len,
                                &offered->signature))
        rv = err_set(err, ERR_DENIED, "an address record is not signed by n%" PRId64, peer->id);
    else
        rv = 1;
    record_release(&whereabouts_type, &w);
    if (rv == 1) {
        bytes_set(&peer->record, offered->record.data, offered->record.len);
        bytes_set(&peer->signature, offered->signature.data, offered->signature.len);
    }
    return rv;
}

static void add(const char *address, char *ret[], size_t *n)
{
    if (!*str_or_empty(address))
        return;
    for (size_t i = 0; i < *n; i++)
        if (strcmp(ret[i], address) == 0)
            return;
    ret[(*n)++] = str_copy(address);
}

void book_addresses(const struct known_peer *peer, char *ret[BOOK_ADDRESSES_MAX + 1], size_t *ret_n)
{
    struct whereabouts w;
    struct err err;
    *ret_n = 0;
    if (peer->record.len > 0 && book_read(&peer->record, &w, &err) == 0) {
        for (size_t i = 0; i < w.addresses_n; i++)
            add(w.addresses[i], ret, ret_n);
        record_release(&whereabouts_type, &w);
    }
    add(peer->address, ret, ret_n);
    if (*ret_n <= BOOK_ADDRESSES_MAX)
        add(peer->address6, ret, ret_n);
}

char *book_best_address(const struct known_peer *peer, bool only_ipv6)
{
    char *all[BOOK_ADDRESSES_MAX + 1], *best = NULL;
    size_t n;
    book_addresses(peer, all, &n);
    for (size_t i = 0; i < n; i++)
        if (!best && (!only_ipv6 || *all[i] == '['))
            best = all[i];
        else
            free(all[i]);
    return best;
}
