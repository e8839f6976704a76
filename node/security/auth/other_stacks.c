/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/other_stacks.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/security/auth/rights.h"
#include "store/network/route.h"

bool other_stacks_own(struct store *store, const struct caller *caller, enum owned_kind kind,
                      const char *name)
{
    if (!caller_is_limited(caller))
        return false;
    const struct owner owner = owner_of(store, kind, name);
    if (owner.kind != OWNER_UNCLEAR)
        return owner.kind == OWNER_STACK && !caller_sees(caller, owner.stack);
    for (size_t i = 0; i < caller->token.stacks_n; i++)
        if (name_is_of_stack(name, caller->token.stacks[i]))
            return false;
    return true;
}

static bool is_hidden_host(struct store *store, const struct caller *caller, const char *host)
{
    struct service *services;
    size_t n;
    bool hidden = false;
    store_routed(store, &services, &n);
    for (size_t i = 0; i < n; i++)
        hidden |= !caller_sees(caller, services[i].stack) &&
                  spec_has_name(&services[i].spec, OWNED_HOST, host);
    record_free_list(&service_type, services, n);
    return hidden;
}

/* Return what to say in place of @word of the message of @err. */
static const char *disguise(struct store *store, const struct caller *caller, const struct err *err,
                            const char *word)
{
    cleanup_of(service) struct service service = {0};
    if (err->reason == REASON_SUBNET_OVERLAP)
        return other_stacks_own(store, caller, OWNED_NETWORK, word) ? "of another stack" : word;
    const char *dot = strchr(word, '.');
    cleanup_free char *title = /* of a task, its service */
        str_printf("%.*s", (int)((dot ? strchrnul(dot + 1, '.') : word) - word), word);
    const bool hidden = store_find(store, TABLE_SERVICE, title, &service) == 0 &&
                        !caller_sees(caller, service.stack);
    return hidden ? "another stack" : word;
}

void other_stacks_hide(struct store *store, const struct caller *caller, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    if ((err->code != ERR_EXISTS && err->reason != REASON_IN_USE) || !caller_is_limited(caller))
        return;
    if (err->reason == REASON_SITE_EXISTS && is_hidden_host(store, caller, err->object)) {
        buf_printf(&text, "%s is in use by another stack; use another name", err->object);
    } else {
        for (const char *at = err->msg; *at;) {
            const size_t len = strcspn(at, " ,;:") ?: 1;
            cleanup_free char *word = str_printf("%.*s", (int)len, at);
            buf_puts(&text, disguise(store, caller, err, word));
            at += len;
        }
    }
    str_fill(err->msg, sizeof(err->msg), str_or_empty(text.data));
    err->prefix_len = 0;
}
