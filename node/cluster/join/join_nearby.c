/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/join/join_nearby.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/log.h"
#include "base/net/hostport.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/cluster/discovery/browse.h"
#include "node/cluster/discovery/mdns_socket.h"
#include "node/cluster/peers/admission.h"
#include "node/common/daemon.h"

enum {
    BROWSE_MS = 5000,
    GIVE_UP_MS = 120000, /* no further node is tried then; the command waits a little longer */
    CANDIDATES_MAX = 64,
};

struct search {
    struct daemon *daemon;
    struct browse *browse; /* NULL once it has ended */
    char link[NETNAME_NAME];
    unsigned char ca_hash[DIGEST_BYTES];
    struct bytes request;
    bus_join_cb cb;
    void *arg;
    char *candidates[CANDIDATES_MAX];
    size_t candidates_n, tried_n;
    bool trying;      /* bus_join() runs */
    bool saw_others;  /* nodes of another cluster answered */
    struct err error; /* of the last attempt */
    int64_t give_up_ms;
};

static void finish(struct search *s, const struct err *err, const void *data, size_t len)
{
    browse_cancel(s->browse);
    s->cb(s->arg, err, data, len);
    for (size_t i = 0; i < s->candidates_n; i++)
        free(s->candidates[i]);
    explicit_bzero(s->request.data, s->request.len);
    bytes_set(&s->request, NULL, 0);
    free(s);
}

static void give_up(struct search *s)
{
    struct err err = s->error;
    if (s->daemon->stopping)
        err_set(&err, ERR_CANCELED, "the daemon is shutting down");
    else if (s->tried_n > 0)
        err_wrap(&err, "cannot join through a node found on %s", s->link);
    else
        err_set(&err, ERR_NOTFOUND,
                "no node of this token's cluster answered on %s%s: check that the token has not "
                "expired and that firewalls allow %d/udp, or run 'wherry node join ADDRESS --token "
                "TOKEN'",
                s->link, s->saw_others ? " (another cluster did)" : "", MDNS_PORT);
    finish(s, &err, NULL, 0);
}

static void on_reply(void *arg, const struct err *err, const void *data, size_t len);

/* False: nothing is left to try for now. */
static bool try_next(struct search *s)
{
    if (s->trying)
        return true;
    if (s->tried_n == s->candidates_n || s->daemon->stopping || clock_boot_ms() > s->give_up_ms)
        return false;
    s->trying = true;
    bus_join(s->daemon->bus, s->candidates[s->tried_n++], s->ca_hash, s->request.data,
             s->request.len, on_reply, s);
    return true;
}

/* A refusal by the cluster is final, but a node that is cut off speaks only for itself. */
static bool is_unavailable(const void *data, size_t len, struct err *ret_why)
{
    cleanup_of(welcome) struct welcome w = {0};
    return record_decode(&welcome_type, data, len, false, &w, ret_why) == 0 && w.code != 0 &&
           err_from_peer(ret_why, w.code, w.message, w.reason, w.object) == ERR_UNAVAILABLE;
}

static void on_reply(void *arg, const struct err *err, const void *data, size_t len)
{
    struct search *s = arg;
    s->trying = false;
    s->error = *err;
    if (err->code == 0 && !is_unavailable(data, len, &s->error)) {
        finish(s, err, data, len);
        return;
    }
    log_info("discovery", "skipping an answer: %s", s->error.msg);
    if (!try_next(s) && !s->browse)
        give_up(s);
}

static void add_candidate(struct search *s, const struct in6_addr *ip, int port)
{
    if (netip_is_none(ip) || s->candidates_n == CANDIDATES_MAX)
        return;
    cleanup_free char *address = hostport_format(ip, port);
    for (size_t i = 0; i < s->candidates_n; i++)
        if (str_equal(s->candidates[i], address))
            return;
    s->candidates[s->candidates_n++] = steal(&address);
}

static void on_found(void *arg, const struct mdns_service *node)
{
    struct search *s = arg;
    if (!mdns_has_hint(node, s->ca_hash)) {
        s->saw_others = true;
        return;
    }
    add_candidate(s, &node->four, node->port);
    add_candidate(s, &node->six, node->port);
    try_next(s);
}

static void on_end(void *arg)
{
    struct search *s = arg;
    s->browse = NULL;
    if (!try_next(s))
        give_up(s);
}

void join_nearby(struct daemon *d, const unsigned char ca_hash[32], const void *data, size_t len,
                 bus_join_cb cb, void *arg)
{
    struct err err;
    struct search *s = mem_alloc(1, sizeof(*s));
    *s = (struct search){
        .daemon = d, .cb = cb, .arg = arg, .give_up_ms = clock_boot_ms() + GIVE_UP_MS};
    memcpy(s->ca_hash, ca_hash, sizeof(s->ca_hash));
    bytes_set(&s->request, data, len);
    const struct browse_config config = {.kind = MDNS_NODE,
                                         .duration_ms = BROWSE_MS,
                                         .on_found = on_found,
                                         .on_end = on_end,
                                         .arg = s};
    if (browse_start(d, &config, &s->browse, &err) == 0) {
        str_fill(s->link, sizeof(s->link), browse_link(s->browse));
        return;
    }
    const struct err why = err;
    err_set(&err, why.code, "%.150s: run 'wherry node join ADDRESS --token TOKEN'", why.msg);
    finish(s, &err, NULL, 0);
}
