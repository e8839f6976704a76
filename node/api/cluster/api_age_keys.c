/* SPDX-License-Identifier: Apache-2.0 */
/* API methods about the age keys that sops files are encrypted for (store/secret/age_key.h). */
#include "base/base.h"
#include "base/digest.h"
#include "cluster/pki/age.h"
#include "node/api/api.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/security/trust/contents.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"
#include "store/git/git_stack.h"
#include "store/secret/age_key.h"
#include "store/secret/secret_lookup.h"

enum {
    DATA_KEY_BYTES = 32, /* of sops; nothing else is decrypted */
    RECIPIENTS_MAX = 256,
};

static bool is_lost(const struct content *key)
{
    return key->key.data.len == 0;
}

static struct age_key_info describe(const struct content *key, bool is_newest)
{
    return (struct age_key_info){.recipient = str_copy(key->recipient),
                                 .stack = str_copy(age_key_stack(key->base)),
                                 .state = str_copy(is_lost(key) ? "lost"
                                                   : is_newest  ? "current"
                                                                : "previous"),
                                 .created_ms = key->created_ms};
}

void api_age_list(struct api_call *c, const void *request)
{
    cleanup_of(age_key_list_reply) struct age_key_list_reply reply = {0};
    struct content *keys;
    size_t n;
    (void)request;
    secret_lookup_age_keys(c->daemon->store, &keys, &n);
    for (size_t i = 0; i < n; i++) {
        bool is_newest = true;
        for (size_t k = i + 1; k < n && is_newest; k++)
            is_newest = !str_equal(keys[k].base, keys[i].base);
        LIST_ADD(reply.keys) = describe(&keys[i], is_newest);
    }
    record_free_list(&content_type, keys, n);
    api_reply(c, &reply);
}

/* --- create ----------------------------------------------------------------------------------- */

struct creating {
    struct api_call *call;
    char *base;
    int64_t version;
};

/* Answer with the key @base if it is usable and has at least @version. */
static bool reply_with_key(struct api_call *c, const char *base, int64_t version)
{
    cleanup_of(content) struct content key = {0};
    if (store_newest_content(c->daemon->store, CONTENT_SECRET, base, &key) < 0 || is_lost(&key) ||
        key.version < version)
        return false;
    cleanup_of(age_key_info) struct age_key_info info = describe(&key, true);
    api_reply(c, &info);
    return true;
}

/* If another call has created the key in the meantime, that one is as good. */
static void on_created(void *arg, const struct change_result *result)
{
    cleanup_free struct creating *w = arg;
    cleanup_free char *base = w->base;
    if (reply_with_key(w->call, base, w->version))
        return;
    if (result->err.code != 0)
        api_fail(w->call, &result->err);
    else
        api_fail_with(
            w->call, ERR_UNAVAILABLE,
            "cannot use the cluster's age key: this node does not have the key yet; try again");
}

static int new_key(struct daemon *d, const char *base, struct change_content_add *ret,
                   struct err *err)
{
    unsigned char private_key[AGE_KEY_BYTES];
    bool same;
    random_bytes(private_key, sizeof(private_key));
    cleanup_free char *recipient = age_recipient(private_key);
    const struct content given = {.kind = CONTENT_SECRET,
                                  .base = (char *)(uintptr_t)base,
                                  .recipient = recipient,
                                  .data = {private_key, sizeof(private_key)}};
    int rv = content_next(d, &given, "", ret, &same, err);
    explicit_bzero(private_key, sizeof(private_key));
    return rv;
}

void api_age_create(struct api_call *c, const void *request)
{
    const struct age_key_request *r = request;
    const char *stack = str_or_empty(r->stack);
    cleanup_of(change_content_add) struct change_content_add change = {0};
    cleanup_free char *base = str_printf(AGE_KEY_PREFIX "%s", stack);
    struct err err;
    if (*stack && !name_is_valid(stack)) {
        api_fail_with(c, ERR_INVALID, "invalid stack name '%.64s'", stack);
        return;
    }
    if (!caller_sees(&c->caller, stack)) {
        api_fail_with(c, ERR_DENIED,
                      "you can only use the keys of your own stacks: run 'wherry secret key "
                      "--stack %s'",
                      c->caller.token.stacks[0]);
        return;
    }
    if (!r->rotate && reply_with_key(c, base, 0))
        return;
    if (new_key(c->daemon, base, &change, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    if (!api_may_change(c, CHANGE_CONTENT_ADD, &change))
        return;
    struct creating *w = mem_alloc(1, sizeof(*w));
    *w = (struct creating){c, steal(&base), change.content.version};
    propose_request(c->daemon->member->propose, &c->caller, CHANGE_CONTENT_ADD, &change,
                    c->has_request_id ? c->request_id : NULL, c->begin, PROPOSE_TIMEOUT_MS,
                    on_created, w);
}

/* --- unwrap ----------------------------------------------------------------------------------- */

/* Production's file must not be encrypted for previews, or every branch could read it. */
static int refuse_key(struct api_call *c, struct err *err)
{
    const char *stack = c->caller.token.stacks[0];
    cleanup_free char *source = git_preview_source(c->daemon->store, stack);
    cleanup_free char *shared = source ? git_source_previews_name(source) : NULL;
    if (shared)
        return err_set(err, ERR_DENIED,
                       "previews cannot decrypt this sops file: give them their own .env.preview, "
                       "encrypted for "
                       "'wherry secret key --stack %s'",
                       shared);
    return err_set(err, ERR_DENIED,
                   "you can only decrypt files for your own stacks: add the recipient that "
                   "'wherry secret key --stack %s' prints",
                   stack);
}

static int unwrap_with(struct api_call *c, const struct content *key, const char *armored,
                       struct buf *out, struct err *err)
{
    cleanup_secret struct buf private_key = BUF_INIT;
    const struct seal_key *cluster_key;
    /* Only tokens of all stacks see "", which stands for the cluster's key. */
    if (!caller_sees(&c->caller, age_key_stack(key->base)))
        return refuse_key(c, err);
    if (is_lost(key))
        return err_set(err, ERR_DENIED,
                       "the age key for this sops file was lost when the cluster was restored from "
                       "a backup file: add the "
                       "recipient that 'wherry secret key' prints, with 'sops updatekeys'");
    if (keys_current(c->daemon->trust->keys, &cluster_key, err) < 0 ||
        content_open(cluster_key, key, &private_key, err) < 0)
        return err->code;
    if (private_key.len != AGE_KEY_BYTES)
        return err_set(err, ERR_CORRUPT,
                       "the cluster's age key is damaged, so it cannot decrypt sops files");
    if (age_decrypt((const unsigned char *)private_key.data, armored, out, err) < 0)
        return err->code;
    if (out->len == DATA_KEY_BYTES)
        return 0;
    seal_wipe(out);
    return err_set(err, ERR_CORRUPT,
                   "invalid sops metadata: the age key entry does not hold a data key to decrypt "
                   "the file with");
}

static int unwrap(struct api_call *c, const struct age_unwrap_request *r, struct buf *out,
                  struct err *err)
{
    struct content *keys;
    size_t n;
    if (r->keys_n > RECIPIENTS_MAX)
        return err_set(err, ERR_TOOBIG, "the sops file has too many recipients (limit %d)",
                       RECIPIENTS_MAX);
    secret_lookup_age_keys(c->daemon->store, &keys, &n);
    int rv = err_set(
        err, n == 0 ? ERR_NOTFOUND : ERR_DENIED,
        "the sops file is not encrypted for this cluster: add the recipient that 'wherry secret "
        "key' prints, with 'sops updatekeys'");
    for (size_t i = 0; i < n && rv < 0; i++) {
        const char *armored = pair_get(r->keys, r->keys_n, keys[i].recipient);
        if (armored)
            rv = unwrap_with(c, &keys[i], armored, out, err);
    }
    record_free_list(&content_type, keys, n);
    return rv;
}

void api_age_unwrap(struct api_call *c, const void *request)
{
    cleanup_secret struct buf key = BUF_INIT;
    struct err err;
    if (unwrap(c, request, &key, &err) < 0)
        api_fail(c, &err);
    else
        api_reply(c, &(struct age_unwrap_reply){{(unsigned char *)key.data, key.len}});
}
