/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/text/port_ranges.h"

#include "base/base.h"

struct port {
    int published, target; /* 0: none */
    const char *rest;      /* "/tcp" */
    const char *address;   /* "127.0.0.1:" */
    int address_len;
};

static struct port port_of(const char *text)
{
    const char *colon = strrchr(text, ':');
    struct port p = {.address = text, .address_len = colon ? (int)(colon + 1 - text) : 0};
    text += p.address_len;
    int at = 0;
    if (sscanf(text, "%5d->%5d%n", &p.published, &p.target, &at) != 2 || text[at] != '/' ||
        p.published <= 0 || p.target <= 0)
        return (struct port){.rest = text};
    p.rest = text + at;
    return p;
}

static bool follows(const struct port *p, const struct port *before)
{
    return before->published > 0 && p->published == before->published + 1 &&
           p->target == before->target + 1 && strcmp(p->rest, before->rest) == 0 &&
           p->address_len == before->address_len &&
           strncmp(p->address, before->address, (size_t)p->address_len) == 0;
}

void port_ranges(char *const *ports, size_t n, struct buf *out)
{
    for (size_t i = 0, end; i < n; i = end) {
        struct port first = port_of(ports[i]), last = first;
        for (end = i + 1; end < n; end++) {
            struct port next = port_of(ports[end]);
            if (!follows(&next, &last))
                break;
            last = next;
        }
        buf_puts(out, i ? ", " : "");
        if (end == i + 1)
            buf_puts(out, ports[i]);
        else
            buf_printf(out, "%.*s%d-%d->%d-%d%s", first.address_len, first.address, first.published,
                       last.published, first.target, last.target, first.rest);
    }
}
