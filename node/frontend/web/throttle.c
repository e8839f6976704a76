/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/web/throttle.h"

#include "base/net/netip.h"

bool throttle_admit(struct throttle *throttle, const char *address, int64_t now_ms)
{
    struct in6_addr from;
    char name[SOURCE_TEXT] = "?";
    if (netip_parse(address, &from))
        sources_name_of(&from, &in6addr_any, name);
    return sources_take(&throttle->each, name, THROTTLE_SOURCE_BURST, THROTTLE_SOURCE_PER_SECOND,
                        now_ms) &&
           sources_take(&throttle->all, "all", THROTTLE_ALL_BURST, THROTTLE_ALL_PER_SECOND, now_ms);
}
