/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/text/port_pair.h"

#include "base/base.h"

/* The number of the @len digits at @text. */
static bool read_port(const char *text, size_t len, int *ret)
{
    int value = 0;
    if (len == 0 || len > 5 || strspn(text, "0123456789") < len)
        return false;
    for (size_t i = 0; i < len; i++)
        value = value * 10 + (text[i] - '0');
    *ret = value;
    return value <= UINT16_MAX;
}

int port_pair_parse(const char *text, struct port_pair *ret, struct err *err)
{
    struct port_pair pair = {0};
    const char *colon = strchr(text, ':');
    const char *there = colon ? colon + 1 : text;
    if (strchr(text, '/'))
        return err_set(err, ERR_INVALID,
                       "invalid port '%.60s': only TCP can be forwarded; omit the protocol", text);
    if (!read_port(there, strlen(there), &pair.there) || pair.there == 0 ||
        (colon && colon > text && !read_port(text, (size_t)(colon - text), &pair.local)))
        return err_set(
            err, ERR_INVALID,
            "invalid port '%.60s': expected PORT, LOCAL:PORT or :PORT, with ports from 1 to 65535",
            text);
    if (!colon)
        pair.local = pair.there;
    *ret = pair;
    return 0;
}
