/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/ui/login_links.h"

#include "base/base.h"
#include "base/digest.h"

#include <openssl/crypto.h>

struct login_links {
    struct link {
        char ticket[LINK_TICKET];
        char *token;
        int64_t until_ms;
    } items[LINKS_MAX];
    size_t added;
};

static void forget(struct link *link)
{
    if (link->token)
        OPENSSL_cleanse(link->token, strlen(link->token));
    free(link->token);
    *link = (struct link){0};
}

struct login_links *login_links_new(void)
{
    return mem_alloc(1, sizeof(struct login_links));
}

void login_links_free(struct login_links *links)
{
    for (size_t i = 0; links && i < LINKS_MAX; i++)
        forget(&links->items[i]);
    free(links);
}

void login_links_add(struct login_links *links, const char *token, int64_t now_ms,
                     char ret_ticket[LINK_TICKET])
{
    unsigned char drawn[LINK_TICKET / 2];
    struct link *link = &links->items[links->added++ % LINKS_MAX];
    forget(link);
    random_bytes(drawn, sizeof(drawn));
    hex_encode(drawn, sizeof(drawn), link->ticket);
    link->token = str_copy(token);
    link->until_ms = now_ms + LINK_MS;
    memcpy(ret_ticket, link->ticket, LINK_TICKET);
}

char *login_links_take(struct login_links *links, const char *ticket, int64_t now_ms)
{
    if (!links || strlen(ticket) != LINK_TICKET - 1)
        return NULL;
    for (size_t i = 0; i < LINKS_MAX; i++) {
        struct link *link = &links->items[i];
        if (link->until_ms <= now_ms)
            forget(link);
        else if (CRYPTO_memcmp(link->ticket, ticket, LINK_TICKET) == 0)
            return steal(&link->token);
    }
    return NULL;
}
