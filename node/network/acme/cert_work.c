/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/cert_work.h"

#include "base/base.h"
#include "base/log.h"
#include "base/net/hostport.h"
#include "cluster/pki/identity.h"
#include "node/common/daemon.h"
#include "node/network/acme/renewal.h"
#include "node/network/acme/sites.h"

enum {
    QUIET_MISSES = 2, /* the first tries often come before HAProxy has the route */
};

void cert_work_prepare(struct daemon *d, const char *host, struct order *order)
{
    struct lookup *members = &order->members;
    struct node *nodes;
    size_t n;
    check(sites_open(d, &order->keys, &(struct err){0}) == 0);
    if (store_find(d->store, TABLE_CERTIFICATE, host, &order->row) < 0)
        order->row = (struct certificate){.host = str_copy(host)};
    str_fill(order->cluster, sizeof(order->cluster), identity_cluster(d->identity));
    order->runtime = d->runtime;
    order->boot_ms = daemon_now_ms(d) - clock_boot_ms();
    order->row.retry_ms = renewal_wait_end_ms(order->row.retry_ms, daemon_now_ms(d));
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n && members->n < LOOKUP_MAX; i++) {
        char address[HOSTPORT_HOST_MAX];
        if (nodes[i].status == NODE_UP && !nodes[i].witness)
            str_fill(members->values[members->n++], sizeof(members->values[0]),
                     hostport_host(nodes[i].address, address));
    }
    record_free_list(&node_type, nodes, n);
}

static int sign(struct order *o, enum certificate_origin origin, const char *source,
                struct err *err)
{
    cleanup_site_cert struct site_cert cert = {0};
    int rv = site_cert_issue(o->keys.issuer.site_ca, o->keys.secrets.ca_key, o->row.host,
                             order_now_ms(o), &cert, err);
    if (rv == 0)
        order_install(o, &cert, origin, source);
    return rv;
}

static int copy(struct daemon *d, const struct want *want, struct order *o, struct err *err)
{
    cleanup_of(content) struct content secret = {0};
    cleanup_site_cert struct site_cert cert = {0};
    int rv = store_get(d->store, TABLE_CONTENT, want->secret_id, &secret) < 0
                 ? err_set(err, ERR_NOTFOUND,
                           "the certificate cannot be loaded: its secret no longer exists")
                 : sites_read_secret(d, &secret, want->host, &cert, err);
    if (rv == 0)
        order_install(o, &cert, ORIGIN_SECRET, want->source);
    else if (!o->row.chain)
        sign(o, ORIGIN_STAND_IN, NULL, err);
    return rv;
}

int cert_work_run(struct daemon *d, enum chore chore, const struct want *want, struct order *order,
                  struct err *err)
{
    switch (chore) {
    case CHORE_STAND_IN:
        return sign(order, ORIGIN_STAND_IN, NULL, err);
    case CHORE_SIGN:
        return sign(order, ORIGIN_CLUSTER, want->source, err);
    case CHORE_COPY:
        return copy(d, want, order, err);
    case CHORE_SETTLE:
        certificate_drop_order(&order->row);
        certificate_drop_problem(&order->row);
        break;
    case CHORE_NONE:
    case CHORE_ORDER:
    case CHORE_ASK:
    case CHORE_REMOVE:
        break;
    }
    return 0;
}

void cert_work_note_problem(struct order *order, enum chore chore, const struct err *err)
{
    struct certificate *row = &order->row;
    bool brief = row->retry_ms <= order_now_ms(order) && order->retry_after_ms == 0;
    if (chore == CHORE_ORDER && brief && !order->dns_is_wrong && order->misses < QUIET_MISSES)
        return;
    char *problem = str_copy(err->msg);
    for (unsigned char *at = (unsigned char *)problem; *at; at++)
        if (*at < ' ' || *at > '~')
            *at = ' '; /* a CA's words end up in terminals */
    if (!str_equal(row->problem, problem))
        log_warn("acme", "cannot get a certificate for %s: %s", row->host, problem);
    free(row->problem);
    row->problem = problem;
}

void cert_work_release(struct order *order)
{
    site_keys_release(&order->keys);
    record_release(&certificate_type, &order->row);
}
