/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/sites.h"

#include "base/base.h"
#include "base/text/text_decode.h"
#include "node/cluster/member/clocks.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/common/daemon.h"
#include "node/network/acme/acme_zone.h"
#include "node/network/acme/renewal_loop.h"
#include "node/network/acme/wanted_certs.h"
#include "node/security/trust/contents.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"

static void on_clock_set(struct daemon *d)
{
    renewal_loop_wake(d->trust->issuing);
}

void sites_start(struct daemon *d)
{
    d->trust->issuing = renewal_loop_new(d);
    d->trust->zone = acme_zone_new(d);
    clocks_watch(d->member->clocks, on_clock_set);
}

const char *sites_zone_problem(const struct daemon *d)
{
    return d->trust->zone ? acme_zone_problem(d->trust->zone) : NULL;
}

int sites_open(struct daemon *d, struct site_keys *keys, struct err *err)
{
    const struct seal_key *cluster_key;
    int rv = keys_current(d->trust->keys, &cluster_key, err);
    return rv < 0 ? rv : site_keys_open(d->store, cluster_key, keys, err);
}

void sites_new_keys(struct daemon *d, struct site_keys *keys)
{
    struct site_secrets *secrets = &keys->secrets;
    if (keys->key.generation > 0)
        bytes_set(&secrets->key_before, keys->key.bytes, SEAL_KEY_BYTES);
    seal_key_new(keys->key.generation + 1, &keys->key);
    free(secrets->account_key);
    free(secrets->ca_key);
    free(keys->issuer.site_ca);
    secrets->account_key = site_cert_new_key();
    secrets->ca_key = site_cert_new_key();
    keys->issuer.site_ca = site_cert_new_ca(secrets->ca_key, daemon_now_ms(d));
}

struct change_issuer_set sites_close(struct daemon *d, struct site_keys *keys)
{
    const struct seal_key *cluster_key;
    check(keys_current(d->trust->keys, &cluster_key, &(struct err){0}) == 0);
    site_keys_close(keys, cluster_key);
    return (struct change_issuer_set){.issuer = keys->issuer};
}

char *sites_certificate_name(struct daemon *d, const struct route_spec *route)
{
    cleanup_of(issuer) struct issuer issuer = {0};
    store_get(d->store, TABLE_ISSUER, 1, &issuer);
    return want_name(d->store, &issuer.acme, route);
}

void sites_served(struct daemon *d, const struct route_spec *route, struct certificate *ret)
{
    cleanup_free char *name = sites_certificate_name(d, route);
    cleanup_free char *wildcard = str_printf("*%s", name + strcspn(name, "."));
    cleanup_of(certificate) struct certificate above = {0};
    store_find(d->store, TABLE_CERTIFICATE, name, ret);
    if (ret->origin != ORIGIN_STAND_IN || route->tls != ROUTE_TLS_ACME ||
        store_find(d->store, TABLE_CERTIFICATE, wildcard, &above) < 0 ||
        above.origin != ORIGIN_ACME || above.until_ms <= daemon_now_ms(d))
        return;
    record_release(&certificate_type, ret);
    record_copy(&certificate_type, &above, ret);
}

int sites_pem(struct daemon *d, const struct certificate *row, struct buf *out, struct err *err)
{
    cleanup_site_keys struct site_keys keys = {0};
    cleanup_secret struct buf key = BUF_INIT;
    int rv = sites_open(d, &keys, err);
    if (rv == 0)
        rv = site_keys_unseal(&keys, row->host, &row->key, &key, err);
    if (rv == 0)
        buf_printf(out, "%s%s", row->chain, key.data);
    return rv;
}

int sites_read_secret(struct daemon *d, const struct content *secret, const char *host,
                      struct site_cert *ret, struct err *err)
{
    cleanup_secret struct buf saved = BUF_INIT;
    cleanup_secret struct buf pem = BUF_INIT;
    const struct seal_key *cluster_key;
    int rv = keys_current(d->trust->keys, &cluster_key, err);
    if (rv == 0)
        rv = content_open(cluster_key, secret, &saved, err);
    text_decode(saved.data, saved.len, &pem);
    if (rv == 0 && site_cert_read(str_or_empty(pem.data), host, daemon_now_ms(d), ret, err) < 0)
        rv = err_wrap(err, "secret %.60s", secret->base);
    return rv;
}
