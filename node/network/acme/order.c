/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/order.h"

#include "base/base.h"
#include "base/text/base64.h"
#include "base/time/clock.h"
#include "node/network/acme/acme.h"
#include "node/network/acme/challenge.h"
#include "node/network/acme/dns_provider.h"
#include "node/network/acme/jws.h"
#include "node/network/acme/lego.h"
#include "node/network/acme/renewal.h"

#include <poll.h>
#include <sys/param.h>

enum {
    NAP_MS = 50,
    POLL_FIRST_MS = 250,
    POLL_MAX_MS = 8000,
    PATIENCE_MS = 90000, /* then others get the thread, and this order goes on later */
    LAG_MAX_MS = 4000,
    ORDER_TRIES = 4, /* for one that does not advance: 21 minutes of back-off */
};

int64_t order_now_ms(const struct order *order)
{
    return order->boot_ms + clock_boot_ms();
}

bool order_sleep(const struct order *order, int64_t ms)
{
    for (int64_t end_ms = clock_boot_ms() + ms; !order->cancel && clock_boot_ms() < end_ms;)
        poll(NULL, 0, NAP_MS);
    return !order->cancel;
}

void order_install(struct order *order, const struct site_cert *cert,
                   enum certificate_origin origin, const char *source)
{
    struct certificate *row = &order->row;
    certificate_drop_order(row);
    certificate_drop_problem(row);
    free(row->source);
    free(row->chain);
    row->origin = origin;
    row->source = str_copy(source);
    row->chain = str_copy(cert->chain);
    site_keys_seal(&order->keys, row->host, cert->key, &row->key);
    row->got_ms = order_now_ms(order);
    row->until_ms = cert->until_ms;
    row->renew_ms = renewal_by_lifetime(cert->from_ms, cert->until_ms, row->got_ms);
}

static bool is_in(const json_t *object, const char *status)
{
    return str_equal(acme_text(object, "status"), status);
}

/* Let's Encrypt reads from replicas that lag: what it has just made may be missing for seconds. */
static int post(struct order *o, struct acme *acme, const char *url, const json_t *payload,
                struct err *err)
{
    cleanup_free char *to = str_copy(url);
    for (int64_t pause_ms = POLL_FIRST_MS;; pause_ms *= 2) {
        int rv = acme_post(acme, to, payload, err);
        if (rv != ERR_NOTFOUND || pause_ms > LAG_MAX_MS || !order_sleep(o, pause_ms))
            return rv;
    }
}

/* Read @url until it is not in @status any more. ERR_TIMEOUT: it still is. */
static int await(struct order *o, struct acme *acme, const char *url, const char *status,
                 struct err *err)
{
    int64_t end_ms = clock_boot_ms() + PATIENCE_MS;
    for (int64_t pause_ms = POLL_FIRST_MS;; pause_ms = MIN(2 * pause_ms, POLL_MAX_MS)) {
        int rv = post(o, acme, url, NULL, err);
        if (rv < 0 || !is_in(acme->json, status))
            return rv;
        int64_t wait_ms = MAX(pause_ms, acme->retry_after_ms);
        if (clock_boot_ms() + wait_ms > end_ms || !order_sleep(o, wait_ms))
            return err_set(err, ERR_TIMEOUT, "timed out waiting for the CA: the order is still %s",
                           status);
    }
}

static int prepare(struct order *o, struct err *err)
{
    int rv = challenge_choose(o, err);
    if (rv < 0)
        return rv;
    cleanup_site_cert struct site_cert next = {.key = site_cert_new_key()};
    site_keys_seal(&o->keys, o->row.host, next.key, &o->row.next_key);
    return 0;
}

static int place(struct order *o, struct acme *acme, struct err *err)
{
    const struct acme_settings *settings = &o->keys.issuer.acme;
    const char *url = acme_text(acme->directory, "newOrder");
    bool renews =
        *acme_text(acme->directory, "renewalInfo") && str_equal(o->row.source, acme_url(settings));
    cleanup_free char *replaces = renews ? site_cert_ari_id(o->row.chain) : NULL;
    json_auto_t *payload =
        json_pack("{s[{ss ss}] ss* ss*}", "identifiers", "type", "dns", "value", o->row.host,
                  "replaces", replaces, "profile", settings->profile);
    int rv = post(o, acme, url, payload, err);
    /* The old one may be another account's, or replaced by an order that we lost. */
    if (replaces && (rv == ERR_DENIED || rv == ERR_NOTFOUND || acme->answer.status == 500)) {
        json_object_del(payload, "replaces");
        rv = post(o, acme, url, payload, err);
    }
    if (rv < 0)
        return rv;
    const char *location = str_or_empty(http_client_header(&acme->answer, "location"));
    if (!*location)
        return err_set(err, ERR_DENIED,
                       "cannot order a certificate: the CA did not return an order URL");
    o->row.order_url = str_copy(location);
    return 0;
}

static json_t *find_challenge(const struct order *o, const json_t *authorization)
{
    json_t *all = json_object_get(authorization, "challenges");
    const char *type = o->row.thumbprint ? "http-01" : "dns-01";
    for (size_t i = 0; i < json_array_size(all); i++)
        if (str_equal(acme_text(json_array_get(all, i), "type"), type))
            return json_array_get(all, i);
    return NULL;
}

/* Whether the order is taken up again after the failure @code. Not for ever: ZeroSSL leaves one
 * pending when its challenge fails. */
static bool keeps_order(const struct order *o, int code)
{
    return o->row.order_url &&
           (code == ERR_BUSY || (code == ERR_TIMEOUT && (o->row.failures + 1) % ORDER_TRIES != 0));
}

static int answer(struct order *o, struct acme *acme, const char *authorization,
                  const json_t *challenge, struct err *err)
{
    json_auto_t *go = json_object();
    int rv = 0;
    if (is_in(challenge, "pending")) { /* or the leader before us has done this */
        rv = challenge_present(o, err);
        if (rv == 0)
            rv = post(o, acme, acme_text(challenge, "url"), go, err);
    }
    if (rv == 0)
        rv = await(o, acme, authorization, "pending", err);
    /* A challenge that failed may stay pending (RFC 8555, section 8.2). */
    json_t *problem = json_object_get(find_challenge(o, acme->json), "error");
    if (rv == ERR_TIMEOUT && *acme_text(problem, "detail"))
        rv = acme_problem(problem, ERR_DENIED, err);
    if (rv != ERR_UNAVAILABLE && !keeps_order(o, rv)) /* else the CA may still come to look */
        challenge_clean(o);
    return rv;
}

/* The last answer is the order. Returns 1 when the row must be stored first. */
static int authorize(struct order *o, struct acme *acme, struct err *err)
{
    json_t *first = json_array_get(json_object_get(acme->json, "authorizations"), 0);
    cleanup_free char *url = str_copy(str_or_empty(json_string_value(first)));
    int rv = post(o, acme, url, NULL, err);
    if (rv == 0 && is_in(acme->json, "pending")) {
        json_auto_t *challenge = json_incref(find_challenge(o, acme->json));
        if (!challenge)
            return err_set(
                err, ERR_DENIED,
                "the CA does not offer the %s challenge to prove control of this host name",
                o->row.thumbprint ? "http-01" : "dns-01");
        if (!o->row.thumbprint && !o->row.txt) {
            cleanup_free char *thumbprint = acme_thumbprint(&o->keys);
            cleanup_free char *proof =
                str_printf("%s.%s", acme_text(challenge, "token"), thumbprint);
            o->row.txt = jws_hash(proof);
            return 1;
        }
        rv = answer(o, acme, url, challenge, err);
    }
    if (rv < 0)
        return rv;
    if (is_in(acme->json, "valid"))
        return await(o, acme, o->row.order_url, "pending", err);
    json_t *problem = json_object_get(find_challenge(o, acme->json), "error");
    return problem
               ? acme_problem(problem, ERR_DENIED, err)
               : err_set(
                     err, ERR_DENIED,
                     "the host name was not validated: the CA reports authorization status '%.30s'",
                     acme_text(acme->json, "status"));
}

static int finalize(struct order *o, struct acme *acme, const char *key, struct err *err)
{
    cleanup_buf struct buf der = BUF_INIT;
    int rv = site_cert_request(key, o->row.host, &der, err);
    if (rv < 0)
        return rv;
    cleanup_free char *request = base64url_encode(der.data, der.len);
    json_auto_t *payload = json_pack("{ss}", "csr", request);
    return post(o, acme, acme_text(acme->json, "finalize"), payload, err);
}

/* @pem has the key and the CA's chain. */
static int install(struct order *o, const char *pem, struct err *err)
{
    cleanup_site_cert struct site_cert cert = {0};
    if (site_cert_read(pem, o->row.host, order_now_ms(o), &cert, err) < 0)
        return err_wrap(err, "invalid response from the CA");
    const char *source = acme_url(&o->keys.issuer.acme);
    if (str_equal(source, ACME_STAGING) &&
        site_cert_loses_trust(o->row.chain, cert.chain, order_now_ms(o)))
        return err_set(err, ERR_DENIED,
                       "the test certificate from Let's Encrypt staging was issued but not "
                       "installed, because browsers trust only the old one; "
                       "switch back with 'wherry ingress set --acme letsencrypt'");
    if (str_equal(o->row.source, source) &&
        site_cert_loses_trust(o->row.chain, cert.chain, order_now_ms(o)))
        return err_set(err, ERR_DENIED,
                       "the new certificate was not installed, because the leader's root "
                       "certificates do not trust it, unlike the old one; check that the leader's "
                       "ca-certificates package is up to date");
    order_install(o, &cert, ORIGIN_ACME, source);
    return 0;
}

/* @pem has the key. */
static int download(struct order *o, struct acme *acme, struct buf *pem, struct err *err)
{
    json_t *problem = json_object_get(acme->json, "error");
    if (is_in(acme->json, "ready") || is_in(acme->json, "pending")) /* a replica that lags */
        return err_set(err, ERR_TIMEOUT,
                       "timed out waiting for the CA: the order is not finalized yet");
    if (!is_in(acme->json, "valid"))
        return problem ? acme_problem(problem, ERR_DENIED, err)
                       : err_set(err, ERR_DENIED,
                                 "no certificate was issued: the CA reports order status '%.30s'",
                                 acme_text(acme->json, "status"));
    int rv = post(o, acme, acme_text(acme->json, "certificate"), NULL, err);
    if (rv == ERR_NOTFOUND) /* it was issued, and another would count against the limits */
        return err_set(err, ERR_TIMEOUT,
                       "timed out waiting for the CA: the new certificate is not available yet");
    if (rv < 0)
        return rv;
    buf_puts(pem, str_or_empty(acme->answer.body.data));
    return install(o, pem->data, err);
}

static int finish(struct order *o, struct acme *acme, struct err *err)
{
    cleanup_secret struct buf pem = BUF_INIT;
    int rv = site_keys_unseal(&o->keys, o->row.host, &o->row.next_key, &pem, err);
    if (rv == 0)
        rv = post(o, acme, o->row.order_url, NULL, err);
    if (rv == 0 && (is_in(acme->json, "pending") || is_in(acme->json, "invalid")))
        rv = authorize(o, acme, err);
    else if (rv != ERR_UNAVAILABLE && !keeps_order(o, rv))
        challenge_clean(o); /* what an interrupted step left */
    if (rv == 0 && is_in(acme->json, "ready"))
        rv = finalize(o, acme, pem.data, err);
    if (rv == 0 && is_in(acme->json, "processing"))
        rv = await(o, acme, o->row.order_url, "processing", err);
    if (rv == 0)
        rv = download(o, acme, &pem, err);
    return MIN(rv, 0);
}

static int order_by_lego(struct order *o, const struct acme *acme, struct err *err)
{
    cleanup_secret struct buf key = BUF_INIT, pem = BUF_INIT;
    if (site_keys_unseal(&o->keys, o->row.host, &o->row.next_key, &key, err) < 0)
        return err->code;
    const struct lego_request request = {
        .account = acme->account, .key = key.data, .follow_cname = challenge_is_delegated(o)};
    buf_puts(&pem, key.data);
    return lego_order(o, &request, &pem, err) < 0 ? err->code : install(o, pem.data, err);
}

int order_step(struct order *o, struct err *err)
{
    cleanup_acme struct acme acme = {.keys = &o->keys, .cancel = &o->cancel};
    if (o->row.next_key.data.len == 0)
        return prepare(o, err);
    int rv = acme_open(&acme, err);
    if (rv == 0)
        rv = acme_login(&acme, err);
    if (rv == 0 && o->row.by_hook && dns_provider_of_lego(&o->keys.issuer.acme))
        rv = order_by_lego(o, &acme, err);
    else if (rv == 0)
        rv = o->row.order_url ? finish(o, &acme, err) : place(o, &acme, err);
    /* Only that of an error is a pause for the host: ZeroSSL asks to poll once a day. */
    o->retry_after_ms = acme.answer.status >= 400 ? acme.retry_after_ms : 0;
    if (rv == 0 || rv == ERR_UNAVAILABLE)
        return rv;
    if (!keeps_order(o, rv))
        certificate_drop_order(&o->row);
    /* An order that has expired is replaced at once, but not again and again. */
    if (++o->row.failures > 1 || rv != ERR_NOTFOUND) {
        int64_t pause_ms = renewal_backoff_ms(o->row.failures);
        o->row.retry_ms = order_now_ms(o) + MAX(pause_ms, o->retry_after_ms);
    }
    return rv;
}

int order_ask_renewal(struct order *o, struct err *err)
{
    cleanup_acme struct acme acme = {.keys = &o->keys, .cancel = &o->cancel};
    cleanup_free char *id = site_cert_ari_id(o->row.chain);
    int rv = acme_open(&acme, err);
    const char *base = acme_text(acme.directory, "renewalInfo");
    if (rv < 0 || !id || !*base)
        return rv;
    cleanup_free char *url = str_printf("%s%s%s", base, str_ends(base, "/") ? "" : "/", id);
    rv = acme_get(&acme, url, err);
    json_t *window = json_object_get(acme.json, "suggestedWindow");
    o->retry_after_ms = acme.retry_after_ms;
    if (rv == 0)
        o->row.renew_ms =
            renewal_in_window(&o->row, acme_text(window, "start"), acme_text(window, "end"));
    return rv;
}
