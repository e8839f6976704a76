/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lego - order a certificate with the program lego, for the DNS providers that are not built in.
 *
 * lego has no command that only sets a record, so it runs the whole order, with our account. It
 * gets a signing request, and never sees the certificate's key. It runs in restic's sandbox without
 * any capability, and can write only to an empty directory. Runs take turns, because some of its
 * providers replace all values of a record. Blocking, for minutes: for jobs.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_LEGO_H
#define WHERRY_NODE_NETWORK_ACME_LEGO_H

#include "node/network/acme/order.h"

struct lego_request {
    const char *account; /* its URL at the CA */
    const char *key;     /* of the certificate, PEM */
    bool follow_cname;   /* the record belongs where a CNAME points to */
};

/* ERR_INVALID if this node lacks the program. */
int lego_check_installed(struct err *err);

/* Order the certificate for the host of @order, and append its chain to @out, unchecked. */
int lego_order(const struct order *order, const struct lego_request *request, struct buf *out,
               struct err *err);

#endif
