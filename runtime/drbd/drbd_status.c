/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The format is that of Linux's drivers/block/drbd/drbd_proc.c:
 *
 *  0: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----
 *     ns:1024 nr:0 dw:0 dr:1024 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:2048
 *         [=====>..............] sync'ed: 33.4% (2048/3072)K
 */
#include "runtime/drbd/drbd_status.h"

#include "base/base.h"
#include "base/fs/file.h"

enum {
    TEXT_MAX = 1 << 20,
};

bool drbd_status_read(struct buf *out)
{
    return file_read("/proc/drbd", TEXT_MAX, out, NULL) == 0 && out->len > 0;
}

/* What follows "MINOR: cs:" if @line begins so, else NULL. */
static const char *device_line(const char *line, long *ret_minor)
{
    char *end;
    line += strspn(line, " ");
    if (*line < '0' || *line > '9')
        return NULL;
    *ret_minor = strtol(line, &end, 10);
    return str_starts(end, ": cs:") ? end + strlen(": cs:") : NULL;
}

/* The lines of device @minor, from its connection state on; NULL: there is none. */
static char *section_of(const char *text, int minor)
{
    const char *start = NULL, *line = text;
    while (*line) {
        long number;
        const char *state = device_line(line, &number);
        if (state && start)
            break;
        if (state && number == minor)
            start = state;
        line += strcspn(line, "\n");
        line += *line == '\n';
    }
    return start ? str_printf("%.*s", (int)(line - start), start) : NULL;
}

static const char *after(const char *text, const char *key)
{
    const char *at = strstr(text, key);
    return at ? at + strlen(key) : "";
}

static enum drbd_link link_of(const char *word)
{
    static const char *const resyncing[] = {"StartingSync", "WFBitMap", "WFSyncUUID", "Sync",
                                            "PausedSync",   "Ahead",    "Behind"};
    if (str_starts(word, "StandAlone") || str_starts(word, "Unconfigured"))
        return DRBD_STANDALONE;
    if (str_starts(word, "Connected") || str_starts(word, "Verify"))
        return DRBD_CONNECTED;
    for (size_t i = 0; i < ARRAY_SIZE(resyncing); i++)
        if (str_starts(word, resyncing[i]))
            return DRBD_RESYNCING;
    return DRBD_CONNECTING;
}

static enum drbd_disk disk_of(const char *word)
{
    static const char *const names[] = {[DRBD_DISKLESS] = "Diskless",
                                        [DRBD_INCONSISTENT] = "Inconsistent",
                                        [DRBD_OUTDATED] = "Outdated",
                                        [DRBD_CONSISTENT] = "Consistent",
                                        [DRBD_UP_TO_DATE] = "UpToDate"};
    for (enum drbd_disk disk = DRBD_DISKLESS; disk <= DRBD_UP_TO_DATE; disk++)
        if (str_starts(word, names[disk]))
            return disk;
    return str_starts(word, "Failed") ? DRBD_DISKLESS : DRBD_UNKNOWN;
}

struct drbd_status drbd_status_parse(const char *text, int minor)
{
    cleanup_free char *section = section_of(text, minor);
    if (!section)
        return (struct drbd_status){.disk = DRBD_DISKLESS};
    if (str_starts(section, "Unconfigured"))
        return (struct drbd_status){.exists = true, .disk = DRBD_DISKLESS};
    const char *disks = after(section, " ds:");
    const char *flags = disks + strcspn(disks, "\n");
    while (flags > disks && flags[-1] != ' ')
        flags--;
    return (struct drbd_status){.exists = true,
                                .primary = str_starts(after(section, " ro:"), "Primary"),
                                .frozen = *flags == 's',
                                .verifying = str_starts(section, "Verify"),
                                .link = link_of(section),
                                .disk = disk_of(disks),
                                .peer_disk = disk_of(after(disks, "/")),
                                .out_of_sync_kib = strtoll(after(section, " oos:"), NULL, 10),
                                .read_kib = strtoll(after(section, " dr:"), NULL, 10),
                                .written_kib = strtoll(after(section, " dw:"), NULL, 10),
                                .resync_percent =
                                    (int)strtol(after(section, "sync'ed:"), NULL, 10)};
}

struct drbd_status drbd_status_get(int minor)
{
    cleanup_buf struct buf text = BUF_INIT, size = BUF_INIT;
    struct drbd_status status = drbd_status_parse(drbd_status_read(&text) ? text.data : "", minor);
    char path[64];
    snprintf(path, sizeof(path), "/sys/block/drbd%d/size", minor);
    if (status.exists && file_read(path, sizeof(path), &size, NULL) == 0 && size.len > 0)
        status.bytes = strtoll(size.data, NULL, 10) * 512;
    return status;
}
