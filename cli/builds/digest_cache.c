/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/builds/digest_cache.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "cli/common/user_cache.h"

struct entry {
    unsigned char stamp[DIGEST_BYTES];
    char digest[DIGEST_TEXT];
};

static char *entry_path(const char *folder, const char *image, const struct files_scan *scan)
{
    cleanup_free char *key = str_printf("%s %s", image, scan->folder);
    char digest[DIGEST_TEXT];
    fileset_digest(key, strlen(key), digest);
    return folder ? str_printf("%s/%s", folder, digest + strlen("sha256:")) : NULL;
}

bool digest_cache_get(const char *image, struct files_scan *scan)
{
    cleanup_free char *folder = user_cache_directory("contexts");
    cleanup_free char *path = entry_path(folder, image, scan);
    cleanup_buf struct buf bytes = BUF_INIT;
    if (!path || file_read(path, sizeof(struct entry), &bytes, NULL) < 0 ||
        bytes.len != sizeof(struct entry) || memcmp(bytes.data, scan->stamp, DIGEST_BYTES) != 0)
        return false;
    return str_fill(scan->digest, sizeof(scan->digest), bytes.data + DIGEST_BYTES);
}

void digest_cache_put(const char *image, const struct files_scan *scan)
{
    cleanup_free char *folder = user_cache_directory("contexts");
    cleanup_free char *path = entry_path(folder, image, scan);
    struct entry entry;
    memcpy(entry.stamp, scan->stamp, sizeof(entry.stamp));
    memcpy(entry.digest, scan->digest, sizeof(entry.digest));
    if (path && !scan->fresh && file_mkdirs(folder, 0700, NULL) == 0)
        file_write_fast(path, &entry, sizeof(entry), 0600, NULL);
}
