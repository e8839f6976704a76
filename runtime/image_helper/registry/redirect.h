/* SPDX-License-Identifier: Apache-2.0 */
/*
 * redirect - the settings and logins for hosts that a registry redirects to.
 *
 * Each host is contacted with the settings that the daemon supplies for that host. A host gets its
 * own credentials, never those of the registry that redirected us.
 *
 * Shared by the threads of this process. The daemon is asked once for each host.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_REDIRECT_H
#define WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_REDIRECT_H

struct endpoint;
struct err;
struct redirect;
struct session;
struct settings;

/* How to contact a host that a redirect named. Valid until redirect_free(). */
struct guided {
    const struct endpoint *endpoint; /* its URL, credentials and CA (settings.h) */
    struct session *session;         /* our login there, such as the current token */
};

/* Return a new, empty table of redirect hosts, never NULL. @settings is borrowed. */
struct redirect *redirect_new(const struct settings *settings);

/* Free the table @guide, which may be NULL, and overwrite its secrets. */
void redirect_free(struct redirect *guide);

/* Find the endpoint and session for the host of @url in the table @guide, adding the host if it is
 * new. ERR_TOOBIG if there are too many hosts. */
int redirect_find(struct redirect *guide, const char *url, struct guided *ret, struct err *err);

#endif
