/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/proxy.h"

#include "base/base.h"

static const char *read_variable(const char *lower, const char *upper)
{
    const char *value = getenv(lower);
    return value && *value ? value : str_or_empty(getenv(upper));
}

void proxy_read(struct proxy *ret)
{
    const char *all = read_variable("all_proxy", "ALL_PROXY");
    const char *http = read_variable("http_proxy", "HTTP_PROXY");
    const char *https = read_variable("https_proxy", "HTTPS_PROXY");
    const char *except = read_variable("no_proxy", "NO_PROXY");
    ret->http = str_copy(*http ? http : all);
    ret->https = str_copy(*https ? https : all);
    ret->except = str_equal(except, "*")
                      ? str_copy(except)
                      : str_printf("%s%slocalhost,127.0.0.1,::1", except, *except ? "," : "");
}

void proxy_release(struct proxy *proxy)
{
    explicit_bzero(proxy->http, strlen(proxy->http));
    explicit_bzero(proxy->https, strlen(proxy->https));
    free(proxy->http);
    free(proxy->https);
    free(proxy->except);
}

void proxy_export(const struct proxy *proxy,
                  void (*set)(void *arg, const char *name, const char *value), void *arg)
{
    const char *const variables[][3] = {{"http_proxy", "HTTP_PROXY", proxy->http},
                                        {"https_proxy", "HTTPS_PROXY", proxy->https},
                                        {"no_proxy", "NO_PROXY", proxy->except}};
    if (!*proxy->http && !*proxy->https)
        return;
    for (size_t i = 0; i < ARRAY_SIZE(variables); i++) {
        if (!*variables[i][2])
            continue;
        set(arg, variables[i][0], variables[i][2]);
        set(arg, variables[i][1], variables[i][2]);
    }
}

static void set_variable(void *arg, const char *name, const char *value)
{
    (void)arg;
    setenv(name, value, 1);
}

void proxy_clear_other_variables(void)
{
    struct proxy proxy;
    proxy_read(&proxy);
    clearenv();
    proxy_export(&proxy, set_variable, NULL);
    proxy_release(&proxy);
}
