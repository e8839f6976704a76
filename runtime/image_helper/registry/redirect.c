/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/registry/redirect.h"

#include "base/base.h"
#include "runtime/image_helper/common/report.h"
#include "runtime/image_helper/registry/http.h"
#include "runtime/image_helper/registry/session.h"
#include "runtime/image_helper/registry/settings.h"

#include <pthread.h>

enum {
    HOSTS_MAX = 32,
};

struct host {
    struct endpoint endpoint;
    struct session *session;
};

struct redirect {
    const struct settings *settings;
    pthread_mutex_t lock;
    struct host hosts[HOSTS_MAX]; /* they stay where they are */
    size_t n;
};

struct redirect *redirect_new(const struct settings *settings)
{
    struct redirect *g = mem_alloc(1, sizeof(*g));
    g->settings = settings;
    check(pthread_mutex_init(&g->lock, NULL) == 0);
    return g;
}

void redirect_free(struct redirect *g)
{
    for (size_t i = 0; g && i < g->n; i++) {
        registry_session_free(g->hosts[i].session);
        endpoint_release(&g->hosts[i].endpoint);
    }
    if (g)
        pthread_mutex_destroy(&g->lock);
    free(g);
}

/* Under the lock: several threads are led to the same host at once. */
static int add(struct redirect *g, const char *url, struct err *err)
{
    struct host *h = &g->hosts[g->n];
    if (g->n == HOSTS_MAX)
        return err_set(err, ERR_TOOBIG, "the registry redirected to too many hosts (limit %d)",
                       HOSTS_MAX);
    const char *host = strstr(url, "://") + 3;
    cleanup_free char *origin =
        str_printf("%.*s", (int)(host - url + (ptrdiff_t)strcspn(host, "/?")), url);
    if (!report_ask("login", origin))
        return err_set(err, ERR_FAILED, "the registry redirected to an invalid host: %.100s",
                       origin);
    int rv = settings_read_endpoint(g->settings, &h->endpoint, err);
    if (rv < 0)
        return rv;
    /* What it is asked for, it says itself: the repository may have another name there. */
    h->session = registry_session_new(&h->endpoint, "", "");
    g->n++;
    return 0;
}

int redirect_find(struct redirect *g, const char *url, struct guided *ret, struct err *err)
{
    int rv = 0;
    size_t i = 0;
    pthread_mutex_lock(&g->lock);
    while (i < g->n && !http_same_origin(url, g->hosts[i].endpoint.url))
        i++;
    if (i == g->n)
        rv = add(g, url, err);
    if (rv == 0)
        *ret = (struct guided){&g->hosts[i].endpoint, g->hosts[i].session};
    pthread_mutex_unlock(&g->lock);
    return rv;
}
