/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage/share.h"

#include "base/base.h"
#include "store/storage/host_path.h"
#include "store/storage/storage.h"

#include <strings.h>

/* NFS has "SERVER:/PATH" or ":/PATH" as its device, and CIFS has "//SERVER/PATH". The kernel goes
 * by the option addr, if there is one. */
char *share_of_volume(const struct volume *volume)
{
    if (storage_of_volume(volume) != STORAGE_REMOTE)
        return NULL;
    const char *server = str_or_empty(pair_get(volume->options, volume->options_n, "device"));
    server += str_starts(server, "//") ? 2 : 0;
    const char *path = server + strcspn(server, "/");
    size_t length = (size_t)(path - server) - (path > server && path[-1] == ':');

    cleanup_free char *options =
        str_copy(str_or_empty(pair_get(volume->options, volume->options_n, "o")));
    char *save = NULL;
    bool is_read_only = false;
    for (char *o = strtok_r(options, ",", &save); o; o = strtok_r(NULL, ",", &save)) {
        if (str_equal(o, "ro") || str_equal(o, "rw"))
            is_read_only = o[1] == 'o';
        if (str_starts(o, "addr=")) {
            server = o + strlen("addr=");
            length = strcspn(server, "/");
        }
    }
    if (is_read_only || length == 0 || *path != '/')
        return NULL;
    cleanup_free char *clean = host_path_clean(path);
    return str_printf("%.*s:%s", (int)length, server, clean);
}

const char *share_path(const char *share)
{
    const char *path = share ? strchr(share, '/') : NULL;
    return path && path > share && path[-1] == ':' ? path : NULL;
}

bool share_has_same_server(const char *a, const char *b)
{
    const char *path = share_path(a);
    return path && share_path(b) && strncasecmp(a, b, (size_t)(path - a) + 1) == 0;
}
