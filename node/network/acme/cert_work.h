/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cert_work - the steps of the leader's work on one certificate that need no CA.
 * Loop thread.
 *
 * A "chore" is the next thing that a certificate needs (enum chore in wanted_certs.h), such as
 * being signed by the cluster's own CA or copied from a secret. A struct order (order.h) holds the
 * data for any chore, not only for an ACME order. The "site keys" encrypt the certificates' private
 * keys and log in to the CA (site_keys.h). Call cert_work_prepare(), then
 * cert_work_run(), and at last cert_work_release().
 */
#ifndef WHERRY_NODE_NETWORK_ACME_CERT_WORK_H
#define WHERRY_NODE_NETWORK_ACME_CERT_WORK_H

#include "node/network/acme/order.h"
#include "node/network/acme/wanted_certs.h"

struct daemon;

/* Fill the zeroed @order with the site keys, the stored certificate of @host (order->row) and the
 * nodes' addresses. Aborts if sites_open() fails, so the caller must check that first. */
void cert_work_prepare(struct daemon *d, const char *host, struct order *order);

/* Carry out @chore on order->row, in memory only. @want describes the certificate that the routes
 * need. CHORE_ORDER, CHORE_ASK and CHORE_REMOVE do nothing here. Returns 0, or a negative code with
 * @err set. */
int cert_work_run(struct daemon *d, enum chore chore, const struct want *want, struct order *order,
                  struct err *err);

/* Record the error @err of @chore as the certificate's problem in order->row. The first few
 * failures of an order are not recorded if they are likely to be temporary. */
void cert_work_note_problem(struct order *order, enum chore chore, const struct err *err);

/* Wipe and free what @order owns. */
void cert_work_release(struct order *order);

#endif
