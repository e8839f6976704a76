/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Certificates go through HAProxy's socket first, and into its files only once it has taken them.
 * So one that it refuses cannot keep the next process from starting.
 */
#include "node/network/ingress/haproxy_sync.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "cluster/pki/seal.h"

#include <unistd.h>

static int send_one(const struct runtime *rt, const char *file,
                    const struct haproxy_certificate *certificate, bool listed, struct err *err)
{
    struct err ignored;
    if (!listed) /* it may exist from an earlier try */
        haproxy_tell(rt, "New empty", &ignored, "new ssl cert %s", file);
    if (haproxy_tell(rt, "Transaction", err, "set ssl cert %s <<\n%s", file,
                     certificate->pem.data) < 0 ||
        haproxy_tell(rt, "Success!", err, "commit ssl cert %s", file) < 0) {
        haproxy_tell(rt, "", &ignored, "abort ssl cert %s", file);
        return err->code;
    }
    /* For this host alone, whatever other names the certificate has. */
    if (!listed && haproxy_tell(rt, "Success!", err, "add ssl crt-list certs.list <<\n%s %s\n",
                                file, certificate->host) < 0)
        return err->code;
    return haproxy_write(rt, file, &certificate->pem, err);
}

/* HAProxy may refuse to drop the first of its list; that one goes with the next reload. */
static void drop_others(const struct runtime *rt, char *listed, const char *kept)
{
    while (listed) {
        char *file = strsep(&listed, "\n");
        struct err ignored;
        file[strcspn(file, " ")] = '\0';
        if (!str_ends(file, ".pem") || strchr(file, '/') || strstr(kept, file))
            continue;
        cleanup_free char *path = haproxy_path(rt, file);
        unlink(path);
        if (haproxy_tell(rt, "deleted in", &ignored, "del ssl crt-list certs.list %s", file) == 0)
            haproxy_tell(rt, "deleted", &ignored, "del ssl cert %s", file);
    }
}

int haproxy_sync_certificates(const struct runtime *rt, const struct haproxy_certificate *wanted,
                              size_t n, struct err *err)
{
    cleanup_buf struct buf listed = BUF_INIT, list = BUF_INIT;
    int rv = haproxy_ask(rt, "show ssl crt-list certs.list", &listed, err);
    if (rv < 0)
        return rv;
    for (size_t i = 0; i < n; i++) {
        cleanup_secret struct buf old = BUF_INIT;
        char mark[HAPROXY_MARK]; /* a host name can be too long for a file's */
        haproxy_config_mark(wanted[i].host, strlen(wanted[i].host), mark);
        cleanup_free char *file = str_printf("%s.pem", mark);
        cleanup_free char *path = haproxy_path(rt, file);
        const bool is_given = wanted[i].pem.len > 0;
        bool is_listed = is_given && strstr(listed.data, file) != NULL;
        bool has = is_given ? haproxy_read(rt, file, &old) : file_exists(path);
        if (is_given && !(is_listed && str_equal(old.data, wanted[i].pem.data))) {
            if (send_one(rt, file, &wanted[i], is_listed, err) == 0)
                has = true;
            else
                rv = err_wrap(err, "certificate for %s", wanted[i].host);
        }
        if (has)
            buf_printf(&list, "%s %s\n", file, wanted[i].host);
    }
    if (haproxy_write(rt, "certs.list", &list, err) < 0)
        return err->code;
    drop_others(rt, listed.data, str_or_empty(list.data));
    return rv;
}
