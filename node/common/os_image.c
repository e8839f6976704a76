/* SPDX-License-Identifier: Apache-2.0 */
#include "node/common/os_image.h"

#include "base/base.h"
#include "base/fs/file.h"

#define RELEASE_FILE  "/usr/lib/wherry-os/release"
#define TRIAL_FILE    "/run/wherry-os/trial"
#define FAILED_FILE   "/run/wherry-os/failed-update"
#define VERSION_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._+~-"

enum {
    FILE_BYTES_MAX = 4096,
    SECONDS_DIGITS_MAX = 11,
};

/* The first line of @text if it has from 1 to @max characters, all from @allowed; else NULL. */
static char *checked_line(const char *text, const char *allowed, size_t max)
{
    const size_t n = text ? strcspn(text, "\r\n") : 0;
    if (n == 0 || n > max || strspn(text, allowed) != n)
        return NULL;
    return str_printf("%.*s", (int)n, text);
}

/* What follows @prefix on the first line of @text that starts with it, or NULL. */
static const char *find_value(const char *text, const char *prefix)
{
    while (text && !str_starts(text, prefix)) {
        text = strchr(text, '\n');
        text = text ? text + 1 : NULL;
    }
    return text ? text + strlen(prefix) : NULL;
}

/* The text of a file, kept in @out; NULL if it cannot be read. */
static const char *read_text(const char *root, const char *name, struct buf *out)
{
    cleanup_free char *path = str_printf("%s%s", root, name);
    return file_read(path, FILE_BYTES_MAX, out, &(struct err){0}) == 0 ? out->data : NULL;
}

bool os_image_is_on_trial(const char *root)
{
    cleanup_free char *path = str_printf("%s" TRIAL_FILE, root);
    return file_exists(path);
}

void os_image_read(const char *root, struct node_os_image *ret_image)
{
    cleanup_buf struct buf release_text = BUF_INIT;
    cleanup_buf struct buf failed_text = BUF_INIT;
    const char *release = read_text(root, RELEASE_FILE, &release_text);
    const char *failed = read_text(root, FAILED_FILE, &failed_text);
    cleanup_free char *built =
        checked_line(find_value(release, "BUILT="), "0123456789", SECONDS_DIGITS_MAX);
    *ret_image = (struct node_os_image){
        .version =
            checked_line(find_value(release, "VERSION="), VERSION_CHARS, OS_IMAGE_VERSION_MAX),
        .built_ms = built ? strtoll(built, NULL, 10) * 1000 : 0,
        .on_trial = os_image_is_on_trial(root),
        .failed_update = checked_line(failed, VERSION_CHARS, OS_IMAGE_VERSION_MAX),
    };
}
