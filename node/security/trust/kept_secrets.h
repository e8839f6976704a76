/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kept_secrets - secrets whose stored value wins over the one that a deploy brings.
 *
 * Tools that render a file generate new passwords at each run, while a database remembers the
 * first. So for a secret that is marked to be kept:
 *
 * - a single value (one line that is no URL, a PEM file, or binary data) stays as it is stored;
 * - a text follows the deploy, but each word in it that looks random stays as it is stored, if the
 *   stored text has such a word of the same length after the same context.
 *
 * The reader of Kubernetes manifests marks secrets, named NAME.KEY, as a guess. Such a value stays
 * only if it looks randomly generated (base/text/secret_randomness.h). That goes for every name
 * with a dot unless the request has `kept_by_user`, which a client of release 0.10.0 never sets.
 *
 * Wherever another secret of the deploy has a generated value that was dropped, it gets the stored
 * one too, so that all agree. Any thread that owns the store.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_KEPT_SECRETS_H
#define WHERRY_NODE_SECURITY_TRUST_KEPT_SECRETS_H

#include "base/buf.h"
#include "cluster/api/api.h"

struct daemon;

enum {
    KEPT_VALUES_MAX = 256, /* that differ from the stored ones, in one deploy */
};

enum kept_rule {
    KEPT_FOLLOWS,  /* an ordinary secret */
    KEPT_STAYS,    /* marked to be kept */
    KEPT_REPLACED, /* marked, but the user wants the new value, also in the other secrets */
};

struct kept_secret {
    enum kept_rule rule;
    const char *key; /* its name in a chart's Secret; NULL: it is not from a chart */
    struct buf given;
    struct buf stored; /* empty: there is none */
    struct buf result;
};

/* Fill the result of each of the @n @secrets. Pure. ERR_TOOBIG if more than KEPT_VALUES_MAX values
 * differ, or a result is too large for a secret. */
int kept_secrets_merge(struct kept_secret *secrets, size_t n, struct err *err);

/* Do that to the contents of @request, and add a warning to @reply that names the secrets which
 * this changed. Those with `generate` and a value are marked, and @request->kept_secrets lists the
 * ones that are not to be replaced. ERR_FAILED if a stored value cannot be read. */
int kept_secrets_apply(struct daemon *d, struct deploy_request *request, struct deploy_reply *reply,
                       struct err *err);

#endif
