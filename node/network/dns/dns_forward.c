/* SPDX-License-Identifier: Apache-2.0 */
/* Names that the cluster does not know: the machine's resolvers, or those of the task, are asked
 * one after the other, and what they say is remembered for as long as they allow. */
#include "node/network/dns/dns_internal.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/time/clock.h"
#include "node/network/dns/dns_egress.h"
#include "node/network/dns/resolvers.h"

#include <ctype.h>

enum {
    QUERIES_MAX = 256,
    QUERIES_EACH_MAX = 64, /* of one asker: a task that asks without end leaves room for others */
    ASK_MS = 2000,         /* one resolver */
    SEARCH_ASK_MS = 1000,  /* … in a search, which must not keep its asker long while offline */
    RESOLVERS_MAX = 3,
    REMEMBERED_MAX = 512,
    REMEMBERED_BYTES_MAX = 4096, /* of one answer */
    REMEMBER_MAX_S = 300,
    KEY_BYTES = DIGEST_HEX + 1,
};

/* An answer as it came. */
struct remembered {
    char key[KEY_BYTES]; /* "": nothing */
    void *wire;
    size_t len;
    int64_t at_ms, until_ms; /* monotonic */
};

struct query {
    struct dns_forwards *forwards;
    struct query *next, *prev;
    struct dns_asker asker;
    ldns_pkt *asked; /* as it came to us */
    ldns_rr_list *aliases;
    ldns_rr *question;
    /* A name of one label is searched for here and not by the container's resolv.conf, where
     * musl would not find it, and glibc would go on to other servers with a service's name. */
    bool searches;
    struct search_list search;
    size_t searched; /* names tried so far: one in each domain, then the label alone */
    bool exists;     /* one of them does, without records of this type */
    char key[KEY_BYTES];
    struct sockaddr_storage resolvers[RESOLVERS_MAX];
    unsigned char resolvers_digest[DIGEST_BYTES]; /* in the order that they were given */
    size_t resolvers_n, tried;
    uint16_t id;
    uint8_t *wire; /* what they are asked, after two bytes for its length */
    size_t wire_len;
    uv_udp_t udp4, udp6; /* ports of its own: an answer is hard to forge */
    uv_tcp_t *tcp;       /* of the resolver that is being asked now, for those who asked by TCP */
    uv_timer_t timer;
    int handles;
    bool closing;
    uint8_t in[DNS_MESSAGE_MAX + 2];
    size_t in_len;
};

struct dns_forwards {
    struct dns *dns;
    struct query *queries;
    size_t n;
    struct sockaddr_storage good; /* who answered last */
    struct remembered remembered[REMEMBERED_MAX];
    bool freeing;
    void (*on_freed)(struct dns *dns);
};

/* --- life ------------------------------------------------------------------------------------- */

struct dns_forwards *dns_forwards_new(struct dns *dns)
{
    struct dns_forwards *f = mem_alloc(1, sizeof(*f));
    f->dns = dns;
    return f;
}

static void maybe_free(struct dns_forwards *f)
{
    if (!f->freeing || f->n > 0)
        return;
    struct dns *dns = f->dns;
    void (*on_freed)(struct dns *) = f->on_freed;
    for (size_t i = 0; i < REMEMBERED_MAX; i++)
        free(f->remembered[i].wire);
    free(f);
    on_freed(dns);
}

static void on_closed(uv_handle_t *handle)
{
    struct query *q = handle->data;
    if (--q->handles > 0)
        return;
    struct dns_forwards *f = q->forwards;
    if (q->prev)
        q->prev->next = q->next;
    else
        f->queries = q->next;
    if (q->next)
        q->next->prev = q->prev;
    f->n--;
    dns_release(&q->asker);
    ldns_pkt_free(q->asked);
    ldns_rr_list_deep_free(q->aliases);
    ldns_rr_free(q->question);
    free(q->wire);
    free(q);
    maybe_free(f);
}

static void on_tcp_closed(uv_handle_t *handle)
{
    struct query *q = handle->data;
    free(handle);
    on_closed((uv_handle_t *)&q->timer); /* only counts */
}

static void close_tcp(struct query *q)
{
    if (!q->tcp)
        return;
    uv_close((uv_handle_t *)q->tcp, on_tcp_closed);
    q->tcp = NULL;
}

static void end(struct query *q)
{
    if (q->closing)
        return;
    q->closing = true;
    close_tcp(q);
    uv_close((uv_handle_t *)&q->udp4, on_closed);
    uv_close((uv_handle_t *)&q->udp6, on_closed);
    uv_close((uv_handle_t *)&q->timer, on_closed);
}

void dns_forwards_free(struct dns_forwards *f, void (*on_freed)(struct dns *dns))
{
    f->freeing = true;
    f->on_freed = on_freed;
    for (struct query *q = f->queries; q; q = q->next)
        end(q);
    maybe_free(f);
}

/* --- what was said before --------------------------------------------------------------------- */

/* The shortest time that any part of it is good for; 0: not to be remembered. */
static int64_t lifetime(const ldns_pkt *packet)
{
    const ldns_rr_list *sections[] = {ldns_pkt_answer(packet), ldns_pkt_authority(packet)};
    int64_t shortest = -1;
    if (ldns_pkt_tc(packet) || (ldns_pkt_get_rcode(packet) != LDNS_RCODE_NOERROR &&
                                ldns_pkt_get_rcode(packet) != LDNS_RCODE_NXDOMAIN))
        return 0;
    for (size_t s = 0; s < ARRAY_SIZE(sections); s++)
        for (size_t i = 0; i < ldns_rr_list_rr_count(sections[s]); i++) {
            int64_t ttl = ldns_rr_ttl(ldns_rr_list_rr(sections[s], i));
            shortest = shortest < 0 || ttl < shortest ? ttl : shortest;
        }
    return shortest < 0 ? 0 : shortest > REMEMBER_MAX_S ? REMEMBER_MAX_S : shortest;
}

static struct remembered *place_of(struct dns_forwards *f, const char *key)
{
    uint32_t hash = 2166136261U; /* FNV-1a: a forged collision costs an answer its place */
    for (const char *c = key; *c; c++)
        hash = (hash ^ (unsigned char)*c) * 16777619U;
    return &f->remembered[hash % REMEMBERED_MAX];
}

static void remember(struct query *q, const ldns_pkt *packet, const void *wire, size_t len)
{
    struct remembered *r = place_of(q->forwards, q->key);
    int64_t seconds = lifetime(packet);
    if (seconds == 0 || len > REMEMBERED_BYTES_MAX)
        return;
    free(r->wire);
    *r = (struct remembered){
        .wire = mem_copy(wire, len), .len = len, .at_ms = (clock_mono_ns() / 1000000)};
    r->until_ms = r->at_ms + seconds * 1000;
    str_fill(r->key, sizeof(r->key), q->key);
}

static void age(ldns_rr_list *list, int64_t seconds)
{
    for (size_t i = 0; i < ldns_rr_list_rr_count(list); i++) {
        ldns_rr *rr = ldns_rr_list_rr(list, i);
        int64_t left = (int64_t)ldns_rr_ttl(rr) - seconds;
        ldns_rr_set_ttl(rr, (uint32_t)(left > 0 ? left : 0));
    }
}

/* --- answers ---------------------------------------------------------------------------------- */

static void copy_records(ldns_pkt *to, ldns_pkt_section section, const ldns_rr_list *from)
{
    for (size_t i = 0; i < ldns_rr_list_rr_count(from); i++)
        ldns_pkt_push_rr(to, section, ldns_rr_clone(ldns_rr_list_rr(from, i)));
}

/* What others said, as an answer to what was asked here. */
static void pass_on(struct query *q, const ldns_pkt *said)
{
    ldns_pkt *answer = dns_answer_new(q->asked, ldns_pkt_get_rcode(said));
    ldns_pkt_set_aa(answer, false);
    ldns_pkt_set_tc(answer, ldns_pkt_tc(said));
    copy_records(answer, LDNS_SECTION_ANSWER, q->aliases);
    copy_records(answer, LDNS_SECTION_ANSWER, ldns_pkt_answer(said));
    copy_records(answer, LDNS_SECTION_AUTHORITY, ldns_pkt_authority(said));
    copy_records(answer, LDNS_SECTION_ADDITIONAL, ldns_pkt_additional(said));
    const ldns_rr *question = q->searches || q->asker.by_target
                                  ? q->question
                                  : ldns_rr_list_rr(ldns_pkt_question(q->asked), 0);
    dns_egress_send(&q->asker, ldns_rr_owner(question), answer);
    ldns_pkt_free(answer);
}

/* A search that finds nothing is no failure: most are for a service that is not deployed yet. */
static void fail(struct query *q)
{
    ldns_pkt *answer = dns_answer_new(q->asked, !q->searches ? LDNS_RCODE_SERVFAIL
                                                : q->exists  ? LDNS_RCODE_NOERROR
                                                             : LDNS_RCODE_NXDOMAIN);
    ldns_pkt_set_aa(answer, false);
    dns_send_packet(&q->asker, answer);
    ldns_pkt_free(answer);
    end(q);
}

static void search_next(struct query *q);

/* Pass on what was @said and end, or go on with the search. */
static void conclude(struct query *q, const ldns_pkt *said)
{
    bool exists = ldns_pkt_get_rcode(said) == LDNS_RCODE_NOERROR;
    if (!q->searches || (exists && (ldns_pkt_ancount(said) > 0 || ldns_pkt_tc(said)))) {
        pass_on(q, said);
        end(q);
        return;
    }
    q->exists |= exists;
    search_next(q);
}

static bool answer_remembered(struct query *q)
{
    struct remembered *r = place_of(q->forwards, q->key);
    int64_t now = (clock_mono_ns() / 1000000);
    ldns_pkt *packet = NULL;
    if (strcmp(r->key, q->key) != 0 || now >= r->until_ms ||
        ldns_wire2pkt(&packet, r->wire, r->len) != LDNS_STATUS_OK)
        return false;
    int64_t seconds = (now - r->at_ms) / 1000;
    age(ldns_pkt_answer(packet), seconds);
    age(ldns_pkt_authority(packet), seconds);
    age(ldns_pkt_additional(packet), seconds);
    conclude(q, packet);
    ldns_pkt_free(packet);
    return true;
}

/* True for an answer to just what was asked. */
static bool is_answer(const struct query *q, const ldns_pkt *packet)
{
    const ldns_rr_list *questions = ldns_pkt_question(packet);
    if (!ldns_pkt_qr(packet) || ldns_pkt_id(packet) != q->id ||
        ldns_rr_list_rr_count(questions) != 1)
        return false;
    const ldns_rr *question = ldns_rr_list_rr(questions, 0);
    return ldns_rr_get_type(question) == ldns_rr_get_type(q->question) &&
           ldns_dname_compare(ldns_rr_owner(question), ldns_rr_owner(q->question)) == 0;
}

static void ask_next(struct query *q);

/* False: it is none; the right one may still come. */
static bool take(struct query *q, const uint8_t *wire, size_t len)
{
    ldns_pkt *packet = NULL;
    if (ldns_wire2pkt(&packet, wire, len) != LDNS_STATUS_OK)
        return false;
    bool fine = is_answer(q, packet);
    bool failed = fine && (ldns_pkt_get_rcode(packet) == LDNS_RCODE_SERVFAIL ||
                           ldns_pkt_get_rcode(packet) == LDNS_RCODE_REFUSED);
    if (failed && q->tried < q->resolvers_n) {
        ask_next(q); /* perhaps the next one knows */
    } else if (fine) {
        q->forwards->good = q->resolvers[q->tried - 1];
        remember(q, packet, wire, len);
        conclude(q, packet);
    }
    ldns_pkt_free(packet);
    return fine;
}

/* --- asking by UDP ---------------------------------------------------------------------------- */

static bool is_same(const struct sockaddr_storage *server, const void *address)
{
    size_t len =
        server->ss_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
    return memcmp(server, address, len) == 0;
}

static void on_alloc(uv_handle_t *handle, size_t size, uv_buf_t *buf)
{
    struct query *q = handle->data;
    (void)size;
    *buf = uv_buf_init((char *)q->in, sizeof(q->in));
}

static void on_datagram(uv_udp_t *socket, ssize_t n, const uv_buf_t *buf,
                        const struct sockaddr *from, unsigned flags)
{
    struct query *q = socket->data;
    if (n < DNS_HEADER_BYTES || !from || (flags & UV_UDP_PARTIAL) || q->closing || q->tried == 0)
        return;
    if (is_same(&q->resolvers[q->tried - 1], from))
        take(q, (const uint8_t *)buf->base, (size_t)n);
}

/* The first packet opens the socket. */
static bool ask_by_udp(struct query *q, const struct sockaddr *resolver)
{
    uv_udp_t *udp = resolver->sa_family == AF_INET6 ? &q->udp6 : &q->udp4;
    uv_buf_t buf = uv_buf_init((char *)q->wire + 2, (unsigned)q->wire_len);
    if (uv_udp_try_send(udp, &buf, 1, resolver) < 0)
        return false;
    return uv_is_active((uv_handle_t *)udp) || uv_udp_recv_start(udp, on_alloc, on_datagram) == 0;
}

/* --- asking by TCP ---------------------------------------------------------------------------- */

struct connecting {
    uv_connect_t connect;
    uv_write_t write;
    struct query *query;
    uv_tcp_t *tcp;
};

static void on_stream_alloc(uv_handle_t *handle, size_t size, uv_buf_t *buf)
{
    struct query *q = handle->data;
    (void)size;
    *buf = uv_buf_init((char *)q->in + q->in_len, (unsigned)(sizeof(q->in) - q->in_len));
}

static void on_stream(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct query *q = stream->data;
    (void)buf;
    if (q->closing || (uv_tcp_t *)stream != q->tcp || n == 0)
        return;
    if (n < 0) {
        ask_next(q);
        return;
    }
    q->in_len += (size_t)n;
    size_t len = q->in_len >= 2 ? (size_t)(q->in[0] << 8 | q->in[1]) : 0;
    if (q->in_len >= 2 && q->in_len >= len + 2 && !take(q, q->in + 2, len))
        ask_next(q);
}

static void on_written(uv_write_t *write, int status)
{
    struct connecting *c = write->data;
    (void)status; /* then nothing comes back either */
    free(c);
}

static void on_connected(uv_connect_t *connect, int status)
{
    struct connecting *c = connect->data;
    struct query *q = c->query;
    uv_tcp_t *tcp = c->tcp;
    if (status == UV_ECANCELED || q->closing || q->tcp != tcp) {
        free(c);
        return;
    }
    uv_buf_t buf = uv_buf_init((char *)q->wire, (unsigned)(q->wire_len + 2));
    c->write.data = c;
    if (status < 0 || uv_read_start((uv_stream_t *)tcp, on_stream_alloc, on_stream) < 0 ||
        uv_write(&c->write, (uv_stream_t *)tcp, &buf, 1, on_written) < 0) {
        free(c);
        ask_next(q);
    }
}

static bool connect_tcp(struct query *q, const struct sockaddr *resolver)
{
    struct connecting *c = mem_alloc(1, sizeof(*c));
    q->tcp = mem_alloc(1, sizeof(*q->tcp));
    uv_tcp_init(&q->forwards->dns->daemon->loop, q->tcp);
    q->tcp->data = q;
    q->handles++;
    q->in_len = 0;
    c->query = q;
    c->tcp = q->tcp;
    c->connect.data = c;
    if (uv_tcp_connect(&c->connect, q->tcp, resolver, on_connected) == 0)
        return true;
    free(c);
    return false;
}

/* --- asking ----------------------------------------------------------------------------------- */

static void on_time_out(uv_timer_t *timer)
{
    ask_next(timer->data);
}

static void ask_next(struct query *q)
{
    if (q->closing)
        return;
    close_tcp(q);
    if (q->tried == q->resolvers_n) {
        fail(q);
        return;
    }
    const struct sockaddr *resolver = (const struct sockaddr *)&q->resolvers[q->tried++];
    bool asked = q->asker.connection ? connect_tcp(q, resolver) : ask_by_udp(q, resolver);
    /* Where there is no way to it the next one's turn comes at once. */
    uv_timer_start(&q->timer, on_time_out, !asked ? 0 : q->searches ? SEARCH_ASK_MS : ASK_MS, 0);
}

/* Who answered last is asked first. */
static void sort_resolvers(struct query *q)
{
    for (size_t i = 1; i < q->resolvers_n; i++)
        if (is_same(&q->resolvers[i], &q->forwards->good)) {
            struct sockaddr_storage first = q->resolvers[0];
            q->resolvers[0] = q->resolvers[i];
            q->resolvers[i] = first;
        }
}

static size_t queries_of(const struct dns_forwards *f, const struct dns_asker *asker)
{
    size_t n = 0;
    for (const struct query *q = f->queries; q; q = q->next)
        n += q->asker.from.sin_addr.s_addr == asker->from.sin_addr.s_addr;
    return n;
}

/* What is asked of others: the same question, or what its alias stands for. */
static bool make_wire(struct query *q)
{
    ldns_pkt *packet = ldns_pkt_new();
    uint8_t *wire = NULL;
    size_t len = 0;
    random_bytes(&q->id, sizeof(q->id));
    ldns_pkt_set_id(packet, q->id);
    ldns_pkt_set_rd(packet, true);
    ldns_pkt_set_cd(packet, ldns_pkt_cd(q->asked));
    ldns_pkt_push_rr(packet, LDNS_SECTION_QUESTION, ldns_rr_clone(q->question));
    if (ldns_pkt_edns(q->asked)) {
        ldns_pkt_set_edns_udp_size(packet, DNS_EDNS_BYTES);
        ldns_pkt_set_edns_do(packet, ldns_pkt_edns_do(q->asked));
    }
    bool fine = ldns_pkt2wire(&wire, packet, &len) == LDNS_STATUS_OK && len <= DNS_MESSAGE_MAX;
    ldns_pkt_free(packet);
    if (fine) {
        q->wire = mem_alloc(len + 2, 1);
        q->wire[0] = (uint8_t)(len >> 8);
        q->wire[1] = (uint8_t)len;
        memcpy(q->wire + 2, wire, len);
        q->wire_len = len;
    }
    LDNS_FREE(wire);
    return fine;
}

/* An answer depends on how it was asked for, and on every server that could have given it: one that
 * a service chose must not answer for others. A digest, so that no long name cuts that off. */
static void make_key(struct query *q)
{
    char *name = ldns_rdf2str(ldns_rr_owner(q->question));
    for (char *c = name; c && *c; c++)
        *c = (char)tolower((unsigned char)*c);
    cleanup_free char *text =
        str_printf("%s %d %d%d%d%d", str_or_empty(name), ldns_rr_get_type(q->question),
                   ldns_pkt_edns(q->asked), ldns_pkt_edns_do(q->asked), ldns_pkt_cd(q->asked),
                   q->asker.connection != NULL);
    unsigned char key[DIGEST_BYTES];
    struct digest *digest = digest_new();
    digest_update(digest, q->resolvers_digest, sizeof(q->resolvers_digest));
    digest_update(digest, text, strlen(text));
    digest_final(digest, key);
    hex_encode(key, sizeof(key), q->key);
    free(name);
}

/* Find the answer to q->question. */
static void resolve(struct query *q)
{
    make_key(q);
    sort_resolvers(q);
    free(steal(&q->wire));
    q->tried = 0;
    if (answer_remembered(q))
        return;
    if (make_wire(q))
        ask_next(q);
    else
        fail(q);
}

/* The asker is told where its name was found by an alias. */
static void search_next(struct query *q)
{
    const ldns_rdf *label = ldns_rr_owner(ldns_rr_list_rr(ldns_pkt_question(q->asked), 0));
    ldns_rr *alias = NULL;
    if (q->searched > q->search.n) {
        fail(q);
        return;
    }
    ldns_rr_free(ldns_rr_list_pop_rr(q->aliases));
    while (!alias && q->searched++ < q->search.n) {
        cleanup_free char *name = ldns_rdf2str(label);
        cleanup_free char *line =
            str_printf("%s %d IN CNAME %s%s.", str_or_empty(name), DNS_TTL_S, str_or_empty(name),
                       q->search.domains[q->searched - 1]);
        if (ldns_rr_new_frm_str(&alias, line, DNS_TTL_S, NULL, NULL) != LDNS_STATUS_OK)
            alias = NULL;
    }
    if (alias)
        ldns_rr_list_push_rr(q->aliases, alias);
    ldns_rdf_deep_free(ldns_rr_owner(q->question));
    ldns_rr_set_owner(q->question, ldns_rdf_clone(alias ? ldns_rr_rdf(alias, 0) : label));
    if (dns_egress_admit_searched(&q->asker, ldns_rr_owner(q->question)))
        resolve(q);
    else
        search_next(q);
}

/* Give @q its handles, and its place among the others. */
static void begin(struct dns_forwards *f, struct query *q)
{
    uv_loop_t *loop = &f->dns->daemon->loop;
    uv_udp_init(loop, &q->udp4);
    uv_udp_init(loop, &q->udp6);
    uv_timer_init(loop, &q->timer);
    q->udp4.data = q->udp6.data = q->timer.data = q;
    q->handles = 3;
    q->next = f->queries;
    if (q->next)
        q->next->prev = q;
    f->queries = q;
    f->n++;
}

void dns_forward(const struct dns_asker *asker, const ldns_pkt *query, ldns_rr_list *aliases)
{
    struct dns_forwards *f = asker->dns->forwards;
    if (f->freeing || f->n >= QUERIES_MAX || queries_of(f, asker) >= QUERIES_EACH_MAX) {
        ldns_rr_list_deep_free(aliases);
        return;
    }
    struct query *q = mem_alloc(1, sizeof(*q));
    q->forwards = f;
    q->asker = *asker;
    q->asked = ldns_pkt_clone(query);
    q->aliases = aliases;
    q->question = ldns_rr_clone(ldns_rr_list_rr(ldns_pkt_question(query), 0));
    size_t n = ldns_rr_list_rr_count(aliases);
    if (n > 0) {
        const ldns_rr *last = ldns_rr_list_rr(aliases, n - 1);
        ldns_rdf_deep_free(ldns_rr_owner(q->question));
        ldns_rr_set_owner(q->question, ldns_rdf_clone(ldns_rr_rdf(last, 0)));
    }
    dns_hold(asker);
    q->resolvers_n = resolvers_for(
        asker->dns->daemon, asker->node_resolvers ? (struct in_addr){0} : asker->from.sin_addr,
        q->resolvers, RESOLVERS_MAX);
    digest_of(q->resolvers, q->resolvers_n * sizeof(*q->resolvers), q->resolvers_digest);
    begin(f, q);
    q->searches = dns_is_search(query, aliases);
    const ldns_rr_type type = ldns_rr_get_type(q->question);
    if (q->searches && (type == LDNS_RR_TYPE_A || type == LDNS_RR_TYPE_AAAA))
        resolvers_search_for(asker->dns->daemon, asker->from.sin_addr, &q->search);
    if (q->searches)
        search_next(q);
    else
        resolve(q);
}
