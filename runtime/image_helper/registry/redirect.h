/* SPDX-License-Identifier: Apache-2.0 */
/*
 * redirect - other registries, to which one redirects: each is reached as the runtime says, with
 * its own login and never with that of the one that sent us.
 *
 * Shared by the threads of this process. The runtime is asked once for each host.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_REDIRECT_H
#define WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_REDIRECT_H

struct endpoint;
struct err;
struct redirect;
struct session;
struct settings;

/* A registry that was named by a redirect. Lives as long as its guide. */
struct guided {
    const struct endpoint *endpoint;
    struct session *session;
};

/* @settings is borrowed. Never NULL. */
struct redirect *redirect_new(const struct settings *settings);

/* Free, overwriting secrets. NULL is fine. */
void redirect_free(struct redirect *guide);

/* How the host of @url is reached. ERR_TOOBIG when redirects lead to too many. */
int redirect_find(struct redirect *guide, const char *url, struct guided *ret, struct err *err);

#endif
