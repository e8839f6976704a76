/* SPDX-License-Identifier: Apache-2.0 */
/* Certificates of sites, and their issuer. */
#include "store/apply/apply.h"

#include "base/base.h"
#include "base/reason.h"

void certificate_drop_order(struct certificate *certificate)
{
    record_release(&sealed_type, &certificate->next_key);
    free(steal(&certificate->order_url));
    free(steal(&certificate->thumbprint));
    free(steal(&certificate->txt));
    certificate->by_hook = false;
}

void certificate_drop_problem(struct certificate *certificate)
{
    free(steal(&certificate->problem));
    certificate->failures = 0;
    certificate->retry_ms = 0;
}

static bool is_same_text(const char *a, const char *b)
{
    return str_equal(str_or_empty(a), str_or_empty(b));
}

static int changed_meanwhile(struct err *err)
{
    return err_set(err, ERR_CONFLICT, "the certificates were modified concurrently; try again");
}

/* --- the issuer ------------------------------------------------------------------------------- */

/* Only the site key before the newest is kept, so no certificate may need an older one. */
static int check_all_sealed_by(struct apply *apply, int64_t generation, struct err *err)
{
    cleanup_of(certificate) struct certificate row = {0};
    if (!certificate_not_sealed_by(apply->store, generation, &row))
        return 0;
    return err_set(err, ERR_BUSY,
                   "cannot rotate the site key again: %.100s has not received a new certificate "
                   "since the last rotation; "
                   "see 'wherry ingress ls'",
                   row.host);
}

static void start_afresh(struct apply *apply, bool new_era)
{
    struct certificate *rows;
    size_t n;
    rows_mentioning(apply->store, TABLE_CERTIFICATE, MENTION_UNSETTLED, MENTION_ANY_HOST, &rows,
                    &n);
    for (size_t i = 0; i < n; i++) {
        if (new_era)
            certificate_drop_order(&rows[i]);
        else if (!rows[i].problem && !rows[i].failures && !rows[i].retry_ms)
            continue;
        certificate_drop_problem(&rows[i]);
        apply_put(apply, TABLE_CERTIFICATE, &rows[i]);
    }
    record_free_list(&certificate_type, rows, n);
}

int apply_issuer_set(struct apply *apply, const struct change_issuer_set *change, struct err *err)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    cleanup_of(issuer) struct issuer old = {0};
    struct issuer issuer = change->issuer;                           /* borrowed */
    check(store_get(apply->store, TABLE_CLUSTER, 1, &cluster) == 0); /* dispatch asks for it */
    store_get(apply->store, TABLE_ISSUER, 1, &old);
    if (issuer.modified_index != old.modified_index ||
        issuer.key.generation != cluster.keys.generation)
        return changed_meanwhile(err);
    if (issuer.addresses_n > ISSUER_ADDRESSES_MAX)
        return err_set(err, ERR_TOOBIG, "too many floating addresses (limit %d)",
                       ISSUER_ADDRESSES_MAX);
    bool new_key = issuer.secrets.generation != old.secrets.generation;
    bool new_era = new_key || !is_same_text(old.acme.url, issuer.acme.url);
    if (new_key && check_all_sealed_by(apply, old.secrets.generation, err) < 0)
        return err->code;
    issuer.id = 1;
    issuer.era = old.era + new_era;
    issuer.created_index = old.created_index;
    apply_put(apply, TABLE_ISSUER, &issuer);
    start_afresh(apply, new_era);
    return 0;
}

static void put_key(struct apply *apply, struct issuer *issuer, const struct sealed *key)
{
    record_release(&sealed_type, &issuer->key);
    record_copy(&sealed_type, key, &issuer->key);
    apply_put(apply, TABLE_ISSUER, issuer);
}

void sites_refound(struct apply *apply, const struct sealed *site_key)
{
    cleanup_of(issuer) struct issuer issuer = {0};
    struct certificate *rows = NULL;
    size_t n = 0;
    if (store_get(apply->store, TABLE_ISSUER, 1, &issuer) < 0)
        return;
    if (site_key->data.len == 0) {
        store_list(apply->store, TABLE_CERTIFICATE, BY_NONE, 0, &rows, &n);
        record_release(&sealed_type, &issuer.secrets);
        free(steal(&issuer.site_ca));
        free(steal(&issuer.acme.eab_id));
        free(steal(&issuer.acme.dns_provider));
        issuer.acme.has_hook = false;
    }
    for (size_t i = 0; i < n; i++)
        apply_delete(apply, TABLE_CERTIFICATE, rows[i].id);
    record_free_list(&certificate_type, rows, n);
    /* Trying out a backup must not take the addresses from the cluster that still runs. */
    while (issuer.addresses_n > 0)
        free(issuer.addresses[--issuer.addresses_n]);
    put_key(apply, &issuer, site_key);
}

/* --- certificates ----------------------------------------------------------------------------- */

static bool is_token(const char *text)
{
    static const char allowed[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    return !text || (strlen(text) < 64 && text[strspn(text, allowed)] == '\0');
}

static int check_certificate(const struct certificate *c, struct err *err)
{
    const char *host = str_or_empty(c->host);
    if (!*host || strlen(host) > DNS_NAME_MAX ||
        host[strspn(host, "abcdefghijklmnopqrstuvwxyz0123456789-_.*")] != '\0' ||
        !*str_or_empty(c->chain) || strlen(c->chain) > CERTIFICATE_PEM_MAX ||
        !is_token(c->thumbprint) || !is_token(c->txt))
        return err_set(err, ERR_INVALID, "the certificate for '%.100s' is malformed", host);
    return 0;
}

static void tell(struct apply *apply, const struct certificate *old, const struct certificate *c)
{
    if (c->origin != ORIGIN_STAND_IN && !is_same_text(old->chain, c->chain))
        apply_event(apply, "certificate", c->host, "%s (%s)",
                    old->origin == c->origin ? "renewed" : "issued",
                    certificate_origin_names[c->origin]);
    if (*str_or_empty(c->problem) && (!old->problem || c->failures != old->failures))
        apply_event_as(apply, EVENT_ERROR, "certificate", c->host, "%.200s", c->problem);
}

int apply_certificate_set(struct apply *apply, const struct change_certificate_set *change,
                          struct err *err)
{
    cleanup_of(issuer) struct issuer issuer = {0};
    cleanup_of(certificate) struct certificate old = {0};
    struct certificate row = change->certificate; /* borrowed */
    int rv = check_certificate(&row, err);
    if (rv < 0)
        return rv;
    bool is_new = store_find(apply->store, TABLE_CERTIFICATE, row.host, &old) < 0;
    if (row.modified_index != old.modified_index || (is_new && change->remove) ||
        store_get(apply->store, TABLE_ISSUER, 1, &issuer) < 0 || change->era != issuer.era ||
        (is_new && row.key.generation != issuer.secrets.generation))
        return changed_meanwhile(err);
    if (change->remove) {
        apply_delete(apply, TABLE_CERTIFICATE, old.id);
        return 0;
    }
    if (is_new && store_count(apply->store, TABLE_CERTIFICATE) >= CERTIFICATES_MAX)
        return err_set(err, ERR_TOOBIG, "too many certificates (limit %d)", CERTIFICATES_MAX);
    row.id = is_new ? apply_next_id(apply) : old.id;
    row.created_index = old.created_index;
    apply_put(apply, TABLE_CERTIFICATE, &row);
    tell(apply, &old, &row);
    return 0;
}

int apply_certificate_renew(struct apply *apply, const struct change_certificate_renew *change,
                            struct err *err)
{
    cleanup_of(certificate) struct certificate row = {0};
    const char *host = str_or_empty(change->host);
    if (store_find(apply->store, TABLE_CERTIFICATE, host, &row) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_CERTIFICATE, host,
                              "%.100s has no certificate; see 'wherry ingress ls'", host);
    if (row.failures > 0)
        certificate_drop_order(&row); /* it may be stuck at the CA */
    certificate_drop_problem(&row);
    row.renew_ms = 0;
    apply_put(apply, TABLE_CERTIFICATE, &row);
    return 0;
}
