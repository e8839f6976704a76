/* SPDX-License-Identifier: Apache-2.0 */
/* sandbox_proxy - which of the node's HTTP proxies a build can be given. Blocking; any thread. */
#ifndef WHERRY_RUNTIME_BUILDER_SANDBOX_PROXY_H
#define WHERRY_RUNTIME_BUILDER_SANDBOX_PROXY_H

struct err;
struct proxy;
struct sandbox_filter;

/* Read the node's proxies into *@ret, with their URLs rewritten so that a build behind @filter can
 * use them. Release *@ret after a success. Fails if a proxy's URL contains a login, which every
 * Dockerfile could read, or if the build cannot reach a proxy. */
int sandbox_proxy_read(const struct sandbox_filter *filter, struct proxy *ret, struct err *err);

#endif
