/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kept_secrets - secrets whose stored value wins over the one that a deploy brings.
 *
 * Template tools such as Helm generate new passwords at each run, while a database remembers the
 * first password. So for a secret that is marked to be kept:
 *
 * - a single value (one line that is no URL, a PEM file, or binary data) stays as it is stored;
 * - a longer text gets its new content, but each word in it that looks random keeps its stored
 *   value, if the stored text has a random word of the same length after the same characters.
 *
 * The reader of Kubernetes manifests can only guess which secrets to mark, and names them NAME.KEY.
 * Such a secret is kept only if its value looks randomly generated
 * (base/text/drawn_secret.h). This test applies to every name with a dot, unless the
 * request has `kept_by_user`, which says that the user has marked the secrets. A client of release
 * 0.10.0 never sets that field.
 *
 * If another secret, a config, a variable or an argument of the deploy contains a newly generated
 * value that was dropped, the stored value is put there too, so that all of them agree. Any thread
 * that owns the store.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_KEPT_SECRETS_H
#define WHERRY_NODE_SECURITY_TRUST_KEPT_SECRETS_H

#include "base/buf.h"
#include "cluster/api/api.h"

struct daemon;

enum {
    KEPT_VALUES_MAX = 256, /* the most values in one deploy that may differ from the stored ones */
};

enum kept_rule {
    KEPT_FOLLOWS,  /* an ordinary secret, which gets the deploy's value */
    KEPT_STAYS,    /* marked to be kept */
    KEPT_REPLACED, /* marked to be kept, but the user wants the new value, in all secrets */
};

struct kept_secret {
    enum kept_rule rule;
    const char *key;   /* its key in a Kubernetes Secret; NULL if it is not from one */
    bool expands;      /* the node will expand the text, in which a '$' is therefore "$$" */
    struct buf given;  /* the value that the deploy brings */
    struct buf stored; /* the value in the cluster; empty if there is none */
    struct buf result; /* the value to deploy */
};

/* Compute the field result of each of the @n @secrets. Pure. Returns ERR_TOOBIG if more than
 * KEPT_VALUES_MAX values differ, or if a result is too large for a secret. */
int kept_secrets_merge(struct kept_secret *secrets, size_t n, struct err *err);

/* Run kept_secrets_merge() on the secrets of @request, and add a warning to @reply that names the
 * secrets which this changed. A secret counts as marked to be kept if it has a value although its
 * field `generate` is set.
 * @request->kept_secrets lists the marked secrets that must not be replaced. Returns ERR_FAILED if
 * a stored value cannot be read.
 * Configs, variables and arguments are changed only if the caller @may_deploy the stack. Messages
 * can quote those, and a viewer who asks for a plan must not learn a secret from one. */
int kept_secrets_apply(struct daemon *d, bool may_deploy, struct deploy_request *request,
                       struct deploy_reply *reply, struct err *err);

#endif
