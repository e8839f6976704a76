/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lego - order a certificate with the program lego, for the DNS providers that are not built in.
 *
 * lego has no command that only sets a record, so it runs the whole order, with our account. It
 * gets a signing request, and never sees the certificate's key. It runs in the same kind of sandbox
 * as the backup program restic, without any capability, and can write only to an empty directory.
 * Only one lego runs at a time, because some of its providers replace all values of a record. An
 * order blocks for minutes, so run it in a background job.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_LEGO_H
#define WHERRY_NODE_NETWORK_ACME_LEGO_H

#include "node/network/acme/order.h"

struct lego_request {
    const char *account; /* the account's URL at the CA */
    const char *key;     /* the certificate's private key, in PEM */
    bool follow_cname;   /* set the TXT record at the name that a CNAME points to */
};

/* Return ERR_INVALID if lego is not installed on this node. */
int lego_check_installed(struct err *err);

/* Order the certificate for the host of @order, and append its chain to @out. The chain is not
 * validated. */
int lego_order(const struct order *order, const struct lego_request *request, struct buf *out,
               struct err *err);

#endif
