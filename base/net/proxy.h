/* SPDX-License-Identifier: Apache-2.0 */
/* proxy - read the HTTP proxy settings from the environment. All of a node's traffic to the outside
 * uses them. */
#ifndef WHERRY_BASE_NET_PROXY_H
#define WHERRY_BASE_NET_PROXY_H

/* No field is NULL. An empty address stands for a direct connection. */
struct proxy {
    char *http;
    char *https;
    char *except; /* the hosts that are reached directly, which include this machine */
};

/* Read http_proxy, https_proxy, all_proxy and no_proxy, each in lower case or else in upper case.
 * The caller frees *@ret with proxy_release(). */
void proxy_read(struct proxy *ret);

/* Wipe and free the fields of @proxy, since an address can hold a password. */
void proxy_release(struct proxy *proxy);

/* Call @set for each variable that a program needs to use the same proxies, whichever spelling it
 * reads. If no proxy is set, @set is not called. */
void proxy_export(const struct proxy *proxy,
                  void (*set)(void *arg, const char *name, const char *value), void *arg);

/* Remove all variables from this process's environment, except those that name the proxies. */
void proxy_clear_other_variables(void);

#endif
