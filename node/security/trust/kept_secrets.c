/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/kept_secrets.h"

#include "base/base.h"
#include "base/text/drawn_secret.h"
#include "node/common/daemon.h"
#include "node/security/trust/contents.h"
#include "node/security/trust/daemon_parts.h"
#include "node/security/trust/keys.h"

enum {
    NAMES_SHOWN_MAX = 12,
};

static enum kept_rule rule_of(const struct deploy_request *r, const struct content *given,
                              const struct kept_secret *s)
{
    /* Release 0.10.0 marks settings too. */
    if (given->generate == 0 ||
        (s->key &&
         !drawn_secret_is_possible(s->key, drawn_secret_trim(s->given.data, s->given.len))))
        return KEPT_FOLLOWS;
    for (size_t i = 0; i < r->kept_secrets_n; i++)
        if (str_equal(r->kept_secrets[i], given->base))
            return KEPT_STAYS;
    return KEPT_REPLACED;
}

static int open_stored(struct daemon *d, const char *stack, const char *base, struct kept_secret *s,
                       struct err *err)
{
    cleanup_of(content) struct content old = {0};
    const struct seal_key *key;
    struct err why;
    /* Somebody else's name is refused when the version is added. */
    if (content_newest(d->store, CONTENT_SECRET, str_or_empty(base), &old, &why) < 0 ||
        !*str_or_empty(stack) || !str_equal(old.stack, stack))
        return 0;
    if (keys_current(d->trust->keys, &key, err) < 0)
        return err_wrap(err, "cannot read secret %.100s on this node", base);
    if (content_open(key, &old, &s->stored, &why) == 0 || s->rule != KEPT_STAYS || !old.generate)
        return 0;
    /* Not ERR_UNAVAILABLE, because trying again or on another node does not help. */
    return err_set(err, ERR_FAILED, "%s", why.msg);
}

/* Put the results into @contents, and name those that changed. */
static void take_results(struct content **contents, const struct kept_secret *secrets, size_t n,
                         struct deploy_reply *reply)
{
    cleanup_buf struct buf names = BUF_INIT;
    size_t changed = 0;
    for (size_t i = 0; i < n; i++) {
        const struct buf *given = &secrets[i].given, *result = &secrets[i].result;
        if (given->len == result->len && memcmp(given->data, result->data, given->len) == 0)
            continue;
        explicit_bzero(contents[i]->data.data, contents[i]->data.len);
        bytes_set(&contents[i]->data, result->data, result->len);
        if (++changed <= NAMES_SHOWN_MAX)
            buf_printf(&names, "%s%.120s", changed > 1 ? ", " : "",
                       str_or_empty(contents[i]->base));
    }
    if (changed > NAMES_SHOWN_MAX)
        buf_printf(&names, " and %zu more", changed - NAMES_SHOWN_MAX);
    if (changed > 0)
        LIST_ADD(reply->warnings) =
            str_printf("keeping the stored %s of %s, because data may depend on %s; to use a new "
                       "value instead, add --replace-secret NAME",
                       changed > 1 ? "values" : "value", names.data, changed > 1 ? "them" : "it");
}

int kept_secrets_apply(struct daemon *d, struct deploy_request *request, struct deploy_reply *reply,
                       struct err *err)
{
    if (request->kept_secrets_n == 0)
        return 0;
    if (request->contents_n > CONTENTS_MAX || request->kept_secrets_n > CONTENTS_MAX)
        return err_set(err, ERR_TOOBIG, "too many configs and secrets (limit %d)", CONTENTS_MAX);
    cleanup_free struct content **contents =
        mem_alloc(request->contents_n, sizeof(struct content *));
    cleanup_free struct kept_secret *secrets = mem_alloc(request->contents_n, sizeof(*secrets));
    size_t n = 0, opened = 0;
    int rv = 0;
    for (size_t i = 0; i < request->contents_n && rv == 0; i++) {
        struct content *given = &request->contents[i];
        if (given->kind != CONTENT_SECRET || given->data.len == 0)
            continue;
        struct kept_secret *s = &secrets[n];
        contents[n++] = given;
        const char *dot = strchr(str_or_empty(given->base), '.');
        s->key = dot && !request->kept_by_user ? dot + 1 : NULL;
        buf_append(&s->given, given->data.data, given->data.len);
        s->rule = rule_of(request, given, s);
        rv = open_stored(d, request->name, given->base, s, err);
        opened += s->stored.len;
        if (rv == 0 && opened > CONTENTS_BYTES_MAX) /* only if it names one again and again */
            rv = err_set(err, ERR_TOOBIG, "the secrets are too large");
    }
    if (rv == 0)
        rv = kept_secrets_merge(secrets, n, err);
    if (rv == 0)
        take_results(contents, secrets, n, reply);
    for (size_t i = 0; i < n; i++) {
        seal_wipe(&secrets[i].given);
        seal_wipe(&secrets[i].stored);
        seal_wipe(&secrets[i].result);
    }
    return rv;
}
