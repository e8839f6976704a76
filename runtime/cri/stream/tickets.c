/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/stream/tickets.h"

#include "base/base.h"
#include "base/digest.h"

#include <openssl/crypto.h>

enum {
    TOKEN_BYTES = 16,
};

void ticket_free(struct ticket *ticket)
{
    if (!ticket)
        return;
    for (char **word = ticket->argv; word && *word; word++)
        free(*word);
    free(ticket->argv);
    free(ticket->id);
    free(ticket);
}

/* Returns how many are left. */
static size_t expire(struct tickets *tickets, int64_t now_ms)
{
    size_t left = 0;
    for (struct ticket **link = &tickets->first; *link;) {
        struct ticket *ticket = *link;
        if (now_ms < ticket->expires_ms) {
            link = &ticket->next;
            left++;
        } else {
            *link = ticket->next;
            ticket_free(ticket);
        }
    }
    return left;
}

void tickets_release(struct tickets *tickets)
{
    expire(tickets, INT64_MAX);
}

int tickets_add(struct tickets *tickets, struct ticket *ticket, int64_t now_ms, struct err *err)
{
    static const char *const kinds[] = {
        [TICKET_EXEC] = "exec", [TICKET_ATTACH] = "attach", [TICKET_PORT_FORWARD] = "portforward"};
    if (expire(tickets, now_ms) >= TICKETS_MAX) {
        ticket_free(ticket);
        return err_set(err, ERR_NOSPACE,
                       "too many streaming requests (limit %d) are waiting for their clients",
                       TICKETS_MAX);
    }
    unsigned char drawn[TOKEN_BYTES];
    char token[2 * TOKEN_BYTES + 1];
    random_bytes(drawn, sizeof(drawn));
    hex_encode(drawn, sizeof(drawn), token);
    memset(ticket->path, 0, sizeof(ticket->path));
    snprintf(ticket->path, sizeof(ticket->path), "/%s/%s", kinds[ticket->kind], token);
    ticket->expires_ms = now_ms + TICKET_LIFE_MS;
    ticket->next = tickets->first;
    tickets->first = ticket;
    return 0;
}

struct ticket *tickets_take(struct tickets *tickets, const char *path, int64_t now_ms)
{
    char padded[TICKET_PATH_MAX] = {0};
    expire(tickets, now_ms);
    if (!str_fill(padded, sizeof(padded), path))
        return NULL;
    for (struct ticket **link = &tickets->first; *link; link = &(*link)->next) {
        struct ticket *ticket = *link;
        if (CRYPTO_memcmp(ticket->path, padded, sizeof(padded)) == 0) {
            *link = steal(&ticket->next);
            return ticket;
        }
    }
    return NULL;
}
