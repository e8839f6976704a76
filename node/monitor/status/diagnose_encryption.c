/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_encryption.h"

#include "base/base.h"
#include "base/reason.h"
#include "cluster/api/api.h"
#include "node/monitor/status/diagnose.h"

enum {
    NAMED_MAX = 6,
};

void diagnose_encryption_node(const char *name, const struct network_status_reply *net,
                              struct health_reply *to)
{
    bool plain = false, encrypted = false, overdue = false;
    for (size_t i = 0; i < net->ways_n; i++) {
        plain |= !net->ways[i].encrypted;
        encrypted |= net->ways[i].encrypted;
        overdue |= net->ways[i].required && !net->ways[i].encrypted;
    }
    if (overdue && !*str_or_empty(net->wireguard)) {
        cleanup_free char *how =
            str_printf("install wireguard-go on that node, then run 'wherry network encrypt %s'",
                       encryption_names[net->encryption]);
        diagnose_add(to, REASON_WIREGUARD_MISSING, FINDING_WARNING, "network", name, how,
                     "container traffic must be encrypted, but this node has no WireGuard");
    }
    /* Under auto, a node that cannot run WireGuard may have been set up for an older release. */
    if (*str_or_empty(net->wireguard_error))
        diagnose_add(to, REASON_WIREGUARD_FAILED, encrypted ? FINDING_BROKEN : FINDING_NOTE,
                     "network", name, "run 'wherry machine check' on that node",
                     "WireGuard does not work: %s", net->wireguard_error);
    if (*str_or_empty(net->wireguard_firewall)) {
        cleanup_free char *how =
            str_printf("run on that node, and add to its firewall: %s", net->wireguard_firewall);
        diagnose_add(to, REASON_FIREWALL_BLOCKS_CONTAINERS, FINDING_NOTE, "member", name, how,
                     "its firewall has no rule for encrypted traffic");
    }
    if (plain && net->encryption == ENCRYPTION_UNSET)
        diagnose_add(to, REASON_TRAFFIC_NOT_ENCRYPTED, FINDING_NOTE, "network", name,
                     "wherry network encrypt on", "container traffic is not encrypted");
    if (plain && net->encryption == ENCRYPTION_AUTO && !str_equal(net->wireguard, "kernel"))
        diagnose_add(to, REASON_TRAFFIC_NOT_ENCRYPTED, FINDING_NOTE, "network", name,
                     "wherry network encrypt on", "not encrypted: no WireGuard in the kernel");
    if (encrypted && str_equal(net->wireguard, "userspace"))
        diagnose_add(to, REASON_WIREGUARD_USERSPACE, FINDING_NOTE, "network", name, "",
                     "encrypted by wireguard-go, which is slower than the kernel's WireGuard");
}

void diagnose_encryption_way(const struct network_way *way, const char *pair,
                             struct health_reply *to)
{
    const char *advice = "open 7400/udp between them";
    if (way->encrypted || way->handshake_ms != 0)
        return;
    if (way->required)
        diagnose_add(to, REASON_ENCRYPTION_PENDING, FINDING_WARNING, "network", pair, advice,
                     "container traffic must be encrypted, but is not: no WireGuard handshake");
    else if (way->switching)
        diagnose_add(to, REASON_TRAFFIC_NOT_ENCRYPTED, FINDING_NOTE, "network", pair, advice,
                     "not encrypted: no WireGuard handshake");
}

static bool is_node_note(const struct health_finding *f)
{
    const int reason = reason_parse(f->reason);
    return (reason == REASON_TRAFFIC_NOT_ENCRYPTED || reason == REASON_WIREGUARD_USERSPACE) &&
           !strchr(str_or_empty(f->about), ',');
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static char *join_names(char **names, size_t n)
{
    struct buf out = BUF_INIT;
    qsort(names, n, sizeof(*names), compare_names);
    for (size_t i = 0; i < n && i < NAMED_MAX; i++)
        buf_printf(&out, "%s%s", i ? ", " : "", names[i]);
    if (n > NAMED_MAX)
        buf_printf(&out, " and %zu more", n - NAMED_MAX);
    return buf_take(&out);
}

/* Merge into finding @first the later ones with its text. */
static void merge_from(struct health_reply *to, size_t first)
{
    struct health_finding *f = &to->findings[first];
    cleanup_free char **names = mem_alloc(to->findings_n, sizeof(*names));
    size_t n = 0, kept = first + 1;
    names[n++] = str_copy(str_or_empty(f->about));
    for (size_t i = first + 1; i < to->findings_n; i++) {
        struct health_finding *other = &to->findings[i];
        if (!is_node_note(other) || !str_equal(other->text, f->text)) {
            to->findings[kept++] = *other;
            continue;
        }
        names[n++] = str_copy(str_or_empty(other->about));
        record_release(&health_finding_type, other);
    }
    to->findings_n = kept;
    free(f->about);
    f->about = join_names(names, n);
    for (size_t i = 0; i < n; i++)
        free(names[i]);
}

static bool pair_has(const char *pair, const char *name)
{
    const char *comma = strstr(pair, ", ");
    return comma && (str_equal(comma + 2, name) ||
                     ((size_t)(comma - pair) == strlen(name) && str_starts(pair, name)));
}

/* No port would help a pair of which one node has no WireGuard, or no working device. */
static bool explains(const struct health_finding *cause, const struct health_finding *f)
{
    const int reason = reason_parse(f->reason), why = reason_parse(cause->reason);
    if (reason == REASON_ENCRYPTION_PENDING)
        return why == REASON_WIREGUARD_MISSING;
    return reason == REASON_NO_HANDSHAKE && why == REASON_WIREGUARD_FAILED &&
           str_equal(cause->level, FINDING_BROKEN);
}

static bool is_explained(const struct health_reply *to, const struct health_finding *f)
{
    for (size_t i = 0; i < to->findings_n; i++) {
        const struct health_finding *cause = &to->findings[i];
        if (pair_has(str_or_empty(f->about), str_or_empty(cause->about)) && explains(cause, f))
            return true;
    }
    return false;
}

static void drop_explained(struct health_reply *to)
{
    for (size_t i = to->findings_n; i-- > 0;) {
        struct health_finding *f = &to->findings[i];
        if (!is_explained(to, f))
            continue;
        record_release(&health_finding_type, f);
        memmove(f, f + 1, (--to->findings_n - i) * sizeof(*f));
    }
}

void diagnose_encryption_merge(struct health_reply *to)
{
    drop_explained(to);
    for (size_t i = 0; i < to->findings_n; i++)
        if (is_node_note(&to->findings[i]))
            merge_from(to, i);
}
