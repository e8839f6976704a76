/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_mdns - any bytes as a multicast DNS query, and as a response. */
#include "base/base.h"
#include "node/cluster/discovery/mdns.h"

#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct mdns_service own = {.instance = "wherry-0a", .port = 7400, .hints_n = 1, .name = "box"};
    struct mdns_service found[2];
    check(netip_parse("10.0.0.4", &own.four));
    for (own.kind = MDNS_NODE; own.kind <= MDNS_WAITING; own.kind++) {
        cleanup_buf struct buf response = BUF_INIT;
        /* Whatever was asked, the response is small and says where we are. */
        if (mdns_write_response(&own, data, size, size % 2, &response))
            check(response.len < 512 &&
                  mdns_read_response(own.kind, response.data, response.len, found, 2) == 1);
        size_t n = mdns_read_response(own.kind, data, size, found, ARRAY_SIZE(found));
        for (size_t i = 0; i < n; i++)
            check(found[i].port != 0 && found[i].hints_n <= MDNS_HINTS_MAX &&
                  !strpbrk(found[i].name, "\033\n $"));
    }
    return 0;
}
