/* SPDX-License-Identifier: Apache-2.0 */
/* What the daemon reads for a sleeping task: a held packet, and the task's Unix sockets. */
#include "base/base.h"
#include "node/task/sleep/idle.h"
#include "runtime/net/packet_checksum.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    cleanup_free uint8_t *packet = mem_copy(data, size);
    cleanup_free char *text = mem_alloc(size + 1, 1);
    memcpy(text, data, size);
    idle_has_socket_in(text, "/var/run/app");
    if (!packet_checksum_fill(packet, size))
        return 0;
    cleanup_free uint8_t *again = mem_copy(packet, size);
    check(packet_checksum_fill(again, size) && memcmp(again, packet, size) == 0);
    return 0;
}
