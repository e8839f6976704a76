/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ui_site - the web UI as a site of the ingress.
 *
 * Its route is in the cluster's row. store_routed() adds a service for it that is in no table, so
 * it gets a certificate and single sign-on as any other site does, and its host name is taken.
 *
 * Browsers keep a login for the name at which they got it. So a former name stays reserved, and
 * logins are revoked once they are of no use or another site would get them. While the web UI is
 * unpublished, the route has no host, and only remembers the service for single sign-on.
 */
#ifndef WHERRY_STORE_NETWORK_UI_SITE_H
#define WHERRY_STORE_NETWORK_UI_SITE_H

#include "store/store.h"

/* The stack of that service. The name is invalid, so no stack or token can have it. */
#define UI_SITE_STACK "_wherry"

/* Fill *@ret with that service. Returns false, and leaves it alone, if the web UI is not published.
 */
bool ui_site_read(struct store *store, struct service *ret);

/* Return true if @service came from ui_site_read(). */
bool ui_site_is(const struct service *service);

/* Return "https://HOST", which the caller frees, or NULL if the web UI is not published. */
char *ui_site_url(struct store *store);

/* Return the service that signs people in to the web UI as "STACK.SERVICE", which the caller frees,
 * or NULL if there is none. */
char *ui_site_auth_service(struct store *store);

/* Return true if the web UI had the name @host before, or a name that the wildcard @host covers. */
bool ui_site_was_at(struct store *store, const char *host);

/* Return true if publishing the web UI at @host, or with "" unpublishing it, logs all users out. */
bool ui_site_strands_logins(struct store *store, const char *host);

#endif
