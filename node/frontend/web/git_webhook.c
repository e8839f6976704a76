/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/web/git_webhook.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/log.h"
#include "base/reason.h"
#include "cluster/api/api_git.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/frontend/http/http.h"
#include "node/security/trust/git_credentials.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>

enum {
    LOG_EVERY_MS = 3600000, /* strangers must not fill the log */
    BODY_MAX = 32 << 20,    /* bytes; GitHub and GitLab send up to 25 MB */
};

/* The headers that carry an HMAC-SHA256 of the body, and what comes before its digits. */
static const struct {
    const char *header, *prefix;
} signatures[] = {
    {"X-Hub-Signature-256", "sha256="}, /* GitHub */
    {"X-Hub-Signature", "sha256="},     /* Bitbucket; GitHub has a SHA-1 there */
    {"X-Forgejo-Signature", ""},        {"X-Gitea-Signature", ""}, {"X-Gogs-Signature", ""},
};

struct webhook {
    struct daemon *daemon;
    struct http_request *request;       /* NULL: the client is gone */
    char *name;                         /* of the source; NULL: there is none */
    struct git_credentials credentials; /* only the webhook's secret */
    EVP_MD_CTX *mac;
    size_t body_bytes;
    bool proposing;
};

bool git_webhook_is_asked(const struct http_request *r)
{
    return str_starts(http_path(r), GIT_HOOK_PATH);
}

static void webhook_free(struct webhook *hook)
{
    free(hook->name);
    record_release(&git_credentials_type, &hook->credentials);
    EVP_MD_CTX_free(hook->mac);
    free(hook);
}

/* Without a secret the body is hashed all the same, so that nothing tells which sources exist. */
static void begin_mac(struct webhook *hook)
{
    const char *secret =
        *str_or_empty(hook->credentials.webhook_secret) ? hook->credentials.webhook_secret : "none";
    EVP_PKEY *key = EVP_PKEY_new_raw_private_key(EVP_PKEY_HMAC, NULL, (const unsigned char *)secret,
                                                 strlen(secret));
    hook->mac = EVP_MD_CTX_new();
    check(key && hook->mac && EVP_DigestSignInit(hook->mac, NULL, EVP_sha256(), NULL, key) == 1);
    EVP_PKEY_free(key);
}

/* GitLab sends the secret itself. */
static bool is_signed(const struct webhook *hook)
{
    unsigned char given[DIGEST_BYTES], expected[DIGEST_BYTES];
    const char *secret = str_or_empty(hook->credentials.webhook_secret);
    const char *token = str_or_empty(http_header(hook->request, "X-Gitlab-Token"));
    size_t len = sizeof(expected);
    digest_of(token, strlen(token), given);
    digest_of(secret, strlen(secret), expected);
    bool valid = CRYPTO_memcmp(given, expected, sizeof(given)) == 0;
    check(EVP_DigestSignFinal(hook->mac, expected, &len) == 1);
    for (size_t i = 0; i < ARRAY_SIZE(signatures); i++) {
        const char *value = str_or_empty(http_header(hook->request, signatures[i].header));
        const size_t skip = strlen(signatures[i].prefix);
        valid |= str_starts(value, signatures[i].prefix) && strlen(value + skip) == DIGEST_HEX &&
                 hex_decode(value + skip, given, sizeof(given)) &&
                 CRYPTO_memcmp(given, expected, sizeof(given)) == 0;
    }
    return valid && *secret;
}

/* The answer does not tell whether the source exists. */
static void refuse(struct http_request *r, const char *name)
{
    static int64_t logged_ms;
    if (name && (logged_ms == 0 || clock_boot_ms() - logged_ms > LOG_EVERY_MS)) {
        logged_ms = clock_boot_ms();
        log_warn("git", "rejected a webhook for %s from %s: invalid signature", name,
                 http_source(r));
    }
    http_refuse(
        r, 403, ERR_DENIED,
        "invalid signature, or no such webhook: 'wherry git webhook NAME' creates a secret");
}

static bool refuse_if_too_large(struct http_request *r, unsigned long long bytes)
{
    if (bytes > BODY_MAX)
        http_refuse(r, 413, ERR_TOOBIG, "the webhook is too large (limit 32 MiB)");
    return bytes > BODY_MAX;
}

static bool refuse_if_unavailable(const struct daemon *d, struct http_request *r)
{
    const bool unavailable = d->stopping || !d->waiters || d->witness;
    if (unavailable)
        http_refuse(r, 503, ERR_UNAVAILABLE,
                    "this node cannot accept webhooks, because it is a witness, or is starting or "
                    "stopping: use another node");
    return unavailable;
}

static void on_close(void *arg)
{
    struct webhook *hook = arg;
    hook->request = NULL;
    if (!hook->proposing)
        webhook_free(hook);
}

/* A pause is not a failure: GitLab turns off a webhook that keeps failing, and resuming polls. */
static void on_proposed(void *arg, const struct change_result *result)
{
    struct webhook *hook = arg;
    struct buf body = BUF_INIT;
    const bool paused = result->err.code != 0 && result->err.reason == REASON_GIT_PAUSED;
    if (hook->request && result->err.code != 0 && !paused) {
        http_refuse_err(hook->request, http_status_of(result->err.code), &result->err);
    } else if (hook->request) {
        buf_puts(&body, paused ? "the source is paused, and will be polled when it is resumed\n"
                               : "a poll was requested\n");
        http_answer(hook->request, 202, "text/plain; charset=utf-8", &body);
    }
    webhook_free(hook);
}

static void on_data(void *arg, const void *data, size_t len)
{
    struct webhook *hook = arg;
    hook->body_bytes += len;
    if (refuse_if_too_large(hook->request, hook->body_bytes))
        webhook_free(hook);
    else
        check(EVP_DigestSignUpdate(hook->mac, data, len) == 1);
}

static void on_data_end(void *arg)
{
    struct webhook *hook = arg;
    if (!is_signed(hook)) {
        refuse(hook->request, hook->name);
    } else if (!refuse_if_unavailable(hook->daemon, hook->request)) {
        hook->proposing = true;
        propose_change(hook->daemon->member->propose, CHANGE_GIT_ACT,
                       &(struct change_git_act){hook->name, .action = GIT_POLL}, NULL,
                       PROPOSE_TIMEOUT_MS, on_proposed, hook);
        return;
    }
    webhook_free(hook);
}

void git_webhook_serve(struct daemon *d, struct http_request *r)
{
    static const struct http_events events = {
        .on_data = on_data, .on_data_end = on_data_end, .on_close = on_close};
    cleanup_of(git_source) struct git_source source = {0};
    cleanup_of(git_credentials) struct git_credentials credentials = {0};
    struct err err;
    if (!str_equal(http_method(r), "POST")) {
        http_add_header(r, "Allow", "POST");
        http_refuse(r, 405, ERR_INVALID, "only POST is allowed for this path");
        return;
    }
    if (refuse_if_unavailable(d, r) ||
        refuse_if_too_large(r, strtoull(str_or_empty(http_header(r, "Content-Length")), NULL, 10)))
        return;
    store_find(d->store, TABLE_GIT_SOURCE, http_path(r) + strlen(GIT_HOOK_PATH), &source);
    if (git_credentials_open(d, &source, &credentials, &err) < 0) {
        http_refuse(r, 503, ERR_UNAVAILABLE,
                    "cannot check the webhook's signature, because this node lacks the cluster "
                    "key: use another node");
        return;
    }
    struct webhook *hook = mem_alloc(1, sizeof(*hook));
    *hook = (struct webhook){.daemon = d,
                             .request = r,
                             .name = steal(&source.name),
                             .credentials.webhook_secret = steal(&credentials.webhook_secret)};
    begin_mac(hook);
    if (!http_watch(r, &events, hook))
        webhook_free(hook);
}
