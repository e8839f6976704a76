/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/pod/sandbox_addresses.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/time/clock.h"
#include "runtime/container/oci/oci.h"
#include "runtime/cri/pod/table.h"
#include "runtime/net/netns.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

enum {
    IP_TIMEOUT_MS = 30000,
    IP_OUTPUT_MAX = 200,
    TENTATIVE_MS = 5000,
    RETRY_US = 50000,
};

/* One run of ip(8), which reads @file of the sandbox. */
struct step {
    const char *argv[7];
    const char *file;
};

/* An address brings a route to its subnet, which plugins such as ptp had replaced. */
static const struct step restoring[] = {
    {{"ip", "address", "restore"}, "addresses"},
    {{"ip", "-4", "route", "flush", "table", "main"}, "routes4"},
    {{"ip", "-6", "route", "flush", "table", "main"}, "routes6"},
    {{"ip", "-4", "route", "restore"}, "routes4"},
    {{"ip", "-6", "route", "restore"}, "routes6"},
};

static int run_step(const struct sandbox_entry *entry, const struct step *step, struct err *err)
{
    cleanup_free char *path = str_printf("%s/%s", entry->dir, step->file);
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    cleanup_buf struct buf said = BUF_INIT;
    if (fd < 0)
        return err_errno(err, errno, "open %s", path);
    const int stdio[] = {fd, PROCESS_NULL, PROCESS_NULL};
    int status =
        process_communicate(&(struct process){.argv = step->argv, .stdio = stdio},
                            &(struct process_io){.errors = &said, .max_bytes = IP_OUTPUT_MAX},
                            &(struct process_limits){.timeout_ms = IP_TIMEOUT_MS}, err);
    const char *text = str_or_empty(said.data);
    if (status == ERR_NOTFOUND)
        return err_set(err, ERR_UNAVAILABLE, "gVisor pods need the program ip; install iproute2");
    if (status > 0)
        return err_set(err, ERR_FAILED,
                       "cannot restore the gVisor pod's network settings (%s): %.*s", step->file,
                       (int)strcspn(text, "\n"), text);
    return status;
}

int sandbox_addresses_restore(const struct sandbox_entry *entry, struct err *err)
{
    const struct oci_runtime *oci;
    int home;
    if (!entry->sandbox.isolated || entry->guest)
        return 0;
    int rv = oci_find(entry->pods->rt, entry->runtime, &oci, err);
    if (rv < 0 || oci->vm || (rv = netns_enter(entry->sandbox.netns, &home, err)) < 0)
        return rv;
    /* A restored IPv6 address is the pod's own, so it need not be checked for duplicates. Even then
     * it is tentative for a moment, and routes cannot name it as their source. */
    file_write_kernel("/proc/sys/net/ipv6/conf/all/accept_dad", "0", NULL);
    file_write_kernel("/proc/sys/net/ipv6/conf/" CNI_INTERFACE "/accept_dad", "0", NULL);
    int64_t until_ms = clock_boot_ms() + TENTATIVE_MS;
    for (size_t i = 0; i < ARRAY_SIZE(restoring) && rv == 0; i++)
        while ((rv = run_step(entry, &restoring[i], err)) == ERR_FAILED &&
               clock_boot_ms() < until_ms)
            usleep(RETRY_US);
    netns_leave(home);
    return rv;
}
