/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/web/published.h"

#include "base/base.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/frontend/web/web.h"
#include "node/network/ingress/ingress.h"

#include <sys/stat.h>
#include <unistd.h>

struct published {
    struct daemon *daemon;
    struct web *web; /* NULL: it is not published */
};

static void stop_serving(void *self)
{
    struct published *published = self;
    if (published->web)
        web_free(steal(&published->web));
}

/* The socket goes with HAProxy's directory, and an update of HAProxy may give it another user. */
static int on_ingress(void *arg, const char *path, unsigned uid, struct err *err)
{
    struct published *published = arg;
    struct stat st;
    if (path && published->web && stat(path, &st) == 0 && st.st_uid == uid)
        return 0;
    stop_serving(published);
    if (!path)
        return 0;
    if (web_publish(published->daemon, path, &published->web, err) < 0)
        return err_wrap(err, "cannot publish the web UI");
    if (chown(path, uid, (gid_t)-1) < 0)
        return err_errno(err, errno, "cannot publish the web UI: change the owner of %s", path);
    return 0;
}

void published_start(struct daemon *d)
{
    static const struct controller_ops ops = {.stop = stop_serving, .release = free};
    struct published *published = mem_copy(&(struct published){.daemon = d}, sizeof(*published));
    controller_new(d, &ops, published);
    ingress_watch_ui(d->ingress, on_ingress, published);
}
