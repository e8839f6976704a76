/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/generated_secret.h"

#include "base/base.h"
#include "base/digest.h"
#include "node/security/trust/contents.h"
#include "store/secret/secret_lookup.h"

/* Letters and digits need no quoting in URLs, shells or configuration files. */
static void put_random(size_t length, struct buf *out)
{
    static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    while (length > 0) {
        unsigned char byte;
        random_bytes(&byte, 1);
        if (byte % 64 >= strlen(alphabet))
            continue; /* drawing again keeps all characters equally likely */
        buf_putc(out, alphabet[byte % 64]);
        length--;
    }
}

int generated_secret_value(struct store *store, const struct seal_key *key,
                           const struct content *wanted, const char *stack, struct buf *out,
                           struct err *err)
{
    cleanup_of(content) struct content old = {0};
    const char *base = str_or_empty(wanted->base);
    if (wanted->kind != CONTENT_SECRET || wanted->generate < GENERATE_MIN ||
        wanted->generate > GENERATE_MAX)
        return err_set(err, ERR_INVALID,
                       "cannot generate %.100s: it must be a secret of %d to %d characters", base,
                       GENERATE_MIN, GENERATE_MAX);
    const bool exists = secret_lookup_generated(store, base, &old) == 0 ||
                        store_newest_content(store, CONTENT_SECRET, base, &old) == 0;
    /* Somebody else's name is refused when the version is added. */
    if (!exists || !str_equal(old.stack, stack) || old.size == 0) {
        put_random((size_t)wanted->generate, out);
        return 0;
    }
    struct err why;
    /* Not ERR_UNAVAILABLE, because trying again or on another node does not help. */
    return content_open(key, &old, out, &why) < 0 ? err_set(err, ERR_FAILED, "%s", why.msg) : 0;
}
