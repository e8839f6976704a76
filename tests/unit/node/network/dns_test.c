/* SPDX-License-Identifier: Apache-2.0 */
/* The name server as a program sees it: questions and answers over real sockets on loopback. */
#include "tests/unit/store/world.h"

#include "node/network/dns/dns_internal.h"
#include "node/network/dns/resolvers.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/network/netsync.h"
#include "node/task/reconcile.h"
#include "runtime/net/network.h"

#include <poll.h>

enum {
    TASKS = 60, /* more addresses than a message of 512 bytes has room for */
    FEW = 12,   /* their names fit, with their addresses they don't */
};

struct play {
    struct world *world;
    struct daemon daemon;
    struct task_parts parts;
    struct dns *dns;
    struct sockaddr_in udp, tcp; /* where it listens */
    uv_udp_t resolver;           /* whom it asks for other names */
    struct sockaddr_storage resolvers[2];
    size_t resolvers_n;
    struct search_list search;
};

static struct play play;

enum reachability netsync_reachability(const struct netsync *n, const struct node *node)
{
    (void)n;
    return node->status == NODE_UP ? PEER_REACHABLE : PEER_LOST;
}

/* No container runs here, so no asker is under an egress rule. */
const struct agent_view *reconcile_agents(const struct reconcile *r)
{
    (void)r;
    abort();
}

struct egress_filter *netsync_egress(struct netsync *n)
{
    (void)n;
    abort();
}

int64_t netsync_request(struct netsync *n)
{
    (void)n;
    abort();
}

/* Nobody is asked but the test's own. */
size_t resolvers_for(const struct daemon *d, struct in_addr asker, struct sockaddr_storage *out,
                     size_t max)
{
    (void)d;
    (void)asker;
    assert_true(max >= play.resolvers_n);
    memcpy(out, play.resolvers, sizeof(play.resolvers));
    return play.resolvers_n;
}

void resolvers_search_for(const struct daemon *d, struct in_addr asker, struct search_list *ret)
{
    (void)d;
    (void)asker;
    *ret = play.search;
}

/* --- the server ------------------------------------------------------------------------------- */

/* On ports that are free. */
static void listen_here(struct dns *dns)
{
    struct sockaddr_in any;
    int udp_len = sizeof(play.udp);
    socklen_t tcp_len = sizeof(play.tcp);
    assert_int_equal(uv_ip4_addr("127.0.0.1", 0, &any), 0);
    assert_int_equal(dns_listen_at(dns, &any), 0);
    assert_int_equal(uv_udp_getsockname(&dns->udp, (struct sockaddr *)&play.udp, &udp_len), 0);
    assert_int_equal(getsockname(dns->tcp.fd, (struct sockaddr *)&play.tcp, &tcp_len), 0);
}

/* --- whom it asks ----------------------------------------------------------------------------- */

static void on_room(uv_handle_t *handle, size_t size, uv_buf_t *buf)
{
    static char room[DNS_EDNS_BYTES];
    (void)handle;
    (void)size;
    *buf = uv_buf_init(room, sizeof(room));
}

/* Every name has address 192.0.2.7, except in the domain "none". */
static void on_asked(uv_udp_t *socket, ssize_t n, const uv_buf_t *buf, const struct sockaddr *from,
                     unsigned flags)
{
    ldns_pkt *question;
    uint8_t *wire = NULL;
    size_t len;
    (void)flags;
    if (n <= 0)
        return;
    assert_int_equal(ldns_wire2pkt(&question, (uint8_t *)buf->base, (size_t)n), LDNS_STATUS_OK);
    ldns_pkt *answer = dns_answer_new(question, LDNS_RCODE_NOERROR);
    ldns_rr *rr = NULL;
    assert_int_equal(ldns_rr_new_frm_str(&rr, "x. 60 IN A 192.0.2.7", 60, NULL, NULL), 0);
    ldns_rdf_deep_free(ldns_rr_owner(rr));
    ldns_rr_set_owner(
        rr, ldns_rdf_clone(ldns_rr_owner(ldns_rr_list_rr(ldns_pkt_question(question), 0))));
    cleanup_free char *name = ldns_rdf2str(ldns_rr_owner(rr));
    if (str_ends(name, "none.")) {
        ldns_pkt_set_rcode(answer, LDNS_RCODE_NXDOMAIN);
        ldns_rr_free(rr);
    } else {
        ldns_pkt_push_rr(answer, LDNS_SECTION_ANSWER, rr);
    }
    assert_int_equal(ldns_pkt2wire(&wire, answer, &len), LDNS_STATUS_OK);
    const uv_buf_t out = uv_buf_init((char *)wire, (unsigned)len);
    assert_int_equal(uv_udp_try_send(socket, &out, 1, from), len);
    LDNS_FREE(wire);
    ldns_pkt_free(answer);
    ldns_pkt_free(question);
}

/* Answer at @address, and be the next one that is asked. */
static void resolver_start(const struct sockaddr *address)
{
    struct sockaddr_storage *at = &play.resolvers[play.resolvers_n++];
    int len = sizeof(*at);
    uv_udp_init(&play.daemon.loop, &play.resolver);
    assert_int_equal(uv_udp_bind(&play.resolver, address, 0), 0);
    assert_int_equal(uv_udp_getsockname(&play.resolver, (struct sockaddr *)at, &len), 0);
    assert_int_equal(uv_udp_recv_start(&play.resolver, on_room, on_asked), 0);
}

/* --- what it knows ---------------------------------------------------------------------------- */

static void run_tasks(struct world *w, char *name, int64_t n)
{
    struct attachment network = {.network = "default"};
    struct deploy_service service = {
        .name = name, .spec = {.image = "i", .replicas = n, .networks = &network, .networks_n = 1}};
    cleanup_free char *full = str_printf("app.%s", name);
    deploy_app(w, &service, 1, false);
    for (int64_t slot = 1; slot <= n; slot++) {
        struct change_result placed = place(w, full, slot, 1);
        report(w, 1,
               (struct task_observation){
                   .task_id = placed.id, .state = TASK_RUNNING, .run = 1, .sequence = 1});
    }
}

static int setup(void **state)
{
    world_setup(state);
    play = (struct play){.world = *state};
    init_cluster(play.world);
    run_tasks(play.world, "web", TASKS);
    run_tasks(play.world, "few", FEW);
    play.daemon.id = 1;
    play.daemon.store = play.world->store;
    play.daemon.task = &play.parts;
    uv_loop_init(&play.daemon.loop);
    play.dns = dns_new(&play.daemon);
    listen_here(play.dns);
    return 0;
}

static int teardown(void **state)
{
    dns_free(play.dns);
    if (play.resolvers_n > 0)
        uv_close((uv_handle_t *)&play.resolver, NULL);
    uv_run(&play.daemon.loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&play.daemon.loop), 0);
    return world_teardown(state);
}

static void alias_set(const char *name, const char *value)
{
    struct change_dns_set set = {.name = (char *)(uintptr_t)name,
                                 .type = "CNAME",
                                 .value = (char *)(uintptr_t)value,
                                 .ttl = 60};
    must(play.world, CHANGE_DNS_SET, &set);
    dns_on_change(play.dns, TABLE_BIT(TABLE_DNS_RECORD));
}

/* --- who asks --------------------------------------------------------------------------------- */

/* Let the server work until @fd has something to read. */
static void wait_for(int fd)
{
    struct pollfd poll_fd = {.fd = fd, .events = POLLIN};
    for (int i = 0; i < 5000; i++) {
        uv_run(&play.daemon.loop, UV_RUN_NOWAIT);
        if (poll(&poll_fd, 1, 1) > 0)
            return;
    }
    fail_msg("no answer");
}

static size_t exchange(int fd, bool stream, const uint8_t *question, size_t len, uint8_t *out,
                       size_t size)
{
    const uint8_t length[2] = {(uint8_t)(len >> 8), (uint8_t)len};
    size_t got = 0;
    if (stream)
        assert_int_equal(send(fd, length, 2, 0), 2);
    assert_int_equal(send(fd, question, len, 0), len);
    do {
        wait_for(fd);
        ssize_t n = recv(fd, out + got, size - got, 0);
        assert_true(n > 0);
        got += (size_t)n;
    } while (stream && (got < 2 || got < 2 + (size_t)(out[0] << 8 | out[1])));
    return got;
}

/* Ask for @name; the caller frees the answer. @edns: bytes that we take by UDP; 0: we say nothing.
 */
static ldns_pkt *ask(const char *name, ldns_rr_type type, bool stream, uint16_t edns)
{
    static uint8_t out[DNS_MESSAGE_MAX + 2];
    uint8_t *wire = NULL;
    size_t len;
    ldns_pkt *question =
        ldns_pkt_query_new(ldns_dname_new_frm_str(name), type, LDNS_RR_CLASS_IN, LDNS_RD);
    ldns_pkt *answer = NULL;
    ldns_pkt_set_id(question, 4711);
    if (edns)
        ldns_pkt_set_edns_udp_size(question, edns);
    assert_int_equal(ldns_pkt2wire(&wire, question, &len), LDNS_STATUS_OK);
    int fd = socket(AF_INET, stream ? SOCK_STREAM : SOCK_DGRAM, 0);
    const struct sockaddr_in *to = stream ? &play.tcp : &play.udp;
    assert_int_equal(connect(fd, (const struct sockaddr *)to, sizeof(*to)), 0);
    size_t got = exchange(fd, stream, wire, len, out, sizeof(out));
    close(fd);
    assert_true(stream || got <= (edns ? edns : DNS_PLAIN_BYTES));
    const size_t from = stream ? 2 : 0;
    assert_int_equal(ldns_wire2pkt(&answer, out + from, got - from), LDNS_STATUS_OK);
    assert_int_equal(ldns_pkt_id(answer), 4711);
    LDNS_FREE(wire);
    ldns_pkt_free(question);
    return answer;
}

/* --- what is larger than a message ------------------------------------------------------------ */

static void what_does_not_fit_is_cut_to_what_does(void **state)
{
    (void)state;
    /* A header, the question, and 16 bytes for each address: its name is written once. */
    const size_t fit = (DNS_PLAIN_BYTES - DNS_HEADER_BYTES - strlen("\5tasks\3web\3app") - 5) / 16;
    ldns_pkt *answer = ask("tasks.web.app", LDNS_RR_TYPE_A, false, 0);
    assert_int_equal(ldns_pkt_ancount(answer), fit);
    assert_true(ldns_pkt_tc(answer));
    ldns_pkt_free(answer);
}

static void with_edns_and_by_tcp_there_is_more_room(void **state)
{
    (void)state;
    ldns_pkt *answer = ask("tasks.web.app", LDNS_RR_TYPE_A, false, 600);
    assert_true(ldns_pkt_edns(answer));
    assert_true(ldns_pkt_tc(answer));
    assert_int_equal(ldns_pkt_ancount(answer), 34);
    ldns_pkt_free(answer);
    answer = ask("tasks.web.app", LDNS_RR_TYPE_A, false, DNS_EDNS_BYTES);
    assert_false(ldns_pkt_tc(answer));
    assert_int_equal(ldns_pkt_ancount(answer), TASKS);
    ldns_pkt_free(answer);
    answer = ask("tasks.web.app", LDNS_RR_TYPE_A, true, 0);
    assert_false(ldns_pkt_tc(answer));
    assert_int_equal(ldns_pkt_ancount(answer), TASKS);
    ldns_pkt_free(answer);
}

static void an_answer_is_whole_without_what_comes_with_it(void **state)
{
    (void)state;
    ldns_pkt *answer = ask("_80._tcp.few.app", LDNS_RR_TYPE_SRV, false, 0);
    assert_int_equal(ldns_pkt_ancount(answer), FEW);
    assert_in_range(ldns_pkt_arcount(answer), 1, FEW - 1);
    assert_false(ldns_pkt_tc(answer));
    ldns_pkt_free(answer);
}

/* --- names that have something else --------------------------------------------------------- */

static void a_name_without_such_records_exists(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        ldns_rr_type type;
    } questions[] = {
        {"n1", LDNS_RR_TYPE_SRV},         {"n1.node", LDNS_RR_TYPE_SRV},
        {"n1", LDNS_RR_TYPE_MX},          {"web.app", LDNS_RR_TYPE_SRV},
        {"web.1.app", LDNS_RR_TYPE_AAAA}, {"1.0.0.10.in-addr.arpa", LDNS_RR_TYPE_A},
    };
    for (size_t i = 0; i < ARRAY_SIZE(questions); i++) {
        ldns_pkt *answer = ask(questions[i].name, questions[i].type, false, 0);
        assert_int_equal(ldns_pkt_get_rcode(answer), LDNS_RCODE_NOERROR);
        assert_int_equal(ldns_pkt_ancount(answer), 0);
        ldns_pkt_free(answer);
    }
    ldns_pkt *answer = ask("n7", LDNS_RR_TYPE_SRV, false, 0);
    assert_int_equal(ldns_pkt_get_rcode(answer), LDNS_RCODE_NXDOMAIN);
    ldns_pkt_free(answer);
}

/* Programs with a search list ask for names in a domain that is ours: before they ask for those of
 * others, and without asking others. */
static void our_domain_is_answered_here(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        ldns_pkt_rcode code;
        size_t n;
    } questions[] = {{"n1.wherry.internal", LDNS_RCODE_NOERROR, 1},
                     {"web.1.app.wherry.internal", LDNS_RCODE_NOERROR, 1},
                     {"printer.wherry.internal", LDNS_RCODE_NXDOMAIN, 0},
                     {"printer.corp.wherry.internal", LDNS_RCODE_NXDOMAIN, 0}};
    for (size_t i = 0; i < ARRAY_SIZE(questions); i++) {
        ldns_pkt *answer = ask(questions[i].name, LDNS_RR_TYPE_A, false, 0);
        assert_int_equal(ldns_pkt_get_rcode(answer), questions[i].code);
        assert_int_equal(ldns_pkt_ancount(answer), questions[i].n);
        ldns_pkt_free(answer);
    }
}

/* --- aliases ---------------------------------------------------------------------------------- */

/* What @name has: names and addresses in the order of the answer. */
static void assert_answer(const char *name, const char *expected)
{
    ldns_pkt *answer = ask(name, LDNS_RR_TYPE_A, false, 0);
    cleanup_buf struct buf said = BUF_INIT;
    assert_int_equal(ldns_pkt_get_rcode(answer), LDNS_RCODE_NOERROR);
    for (size_t i = 0; i < ldns_pkt_ancount(answer); i++) {
        char *value = ldns_rdf2str(ldns_rr_rdf(ldns_rr_list_rr(ldns_pkt_answer(answer), i), 0));
        buf_printf(&said, "%s%s", i ? " " : "", value);
        free(value);
    }
    assert_string_equal(str_or_empty(said.data), expected);
    ldns_pkt_free(answer);
}

static void an_alias_of_an_alias_is_followed(void **state)
{
    (void)state;
    alias_set("a.lan", "b.lan");
    alias_set("b.lan", "c.lan");
    alias_set("c.lan", "n1.node");
    assert_answer("a.lan", "b.lan. c.lan. n1.node. 10.0.0.1");
}

static void aliases_lead_outside(void **state)
{
    (void)state;
    struct sockaddr_in any;
    uv_ip4_addr("127.0.0.1", 0, &any);
    resolver_start((const struct sockaddr *)&any);
    alias_set("a.lan", "b.lan");
    alias_set("b.lan", "far.example");
    assert_answer("a.lan", "b.lan. far.example. 192.0.2.7");
}

static void aliases_in_a_circle_are_told_once(void **state)
{
    (void)state;
    alias_set("a.lan", "b.lan");
    alias_set("b.lan", "c.lan");
    alias_set("c.lan", "b.lan");
    assert_answer("a.lan", "b.lan. c.lan. b.lan.");
    alias_set("self.lan", "self.lan");
    assert_answer("self.lan", "self.lan.");
}

/* --- resolvers -------------------------------------------------------------------------------- */

static void a_resolver_may_have_ipv6(void **state)
{
    (void)state;
    struct sockaddr_in6 any;
    if (!network_has_ipv6())
        skip();
    uv_ip6_addr("::1", 0, &any);
    resolver_start((const struct sockaddr *)&any);
    assert_answer("www.example", "192.0.2.7");
}

static void one_that_no_way_leads_to_costs_no_time(void **state)
{
    (void)state;
    struct sockaddr_in any;
    int64_t before = clock_mono_ns();
    uv_ip4_addr("127.0.0.1", 0, &any);
    memcpy(&play.resolvers[play.resolvers_n++], &any, sizeof(any)); /* nothing goes to port 0 */
    resolver_start((const struct sockaddr *)&any);
    assert_answer("www.example", "192.0.2.7");
    assert_true(clock_mono_ns() - before < 1500000000);
}

/* As a service whose dns: has the node's server, which fails, and then its own. */
static void answers_are_cached_only_for_the_same_resolvers(void **state)
{
    (void)state;
    struct sockaddr_in any;
    uv_ip4_addr("127.0.0.1", 0, &any);
    memcpy(&play.resolvers[play.resolvers_n++], &any, sizeof(any)); /* nothing goes to port 0 */
    resolver_start((const struct sockaddr *)&any);
    assert_answer("www.example", "192.0.2.7");
    uv_udp_recv_stop(&play.resolver);
    assert_answer("www.example", "192.0.2.7"); /* from the cache */
    play.resolvers_n = 1;
    ldns_pkt *answer = ask("www.example", LDNS_RR_TYPE_A, false, 0);
    assert_int_equal(ldns_pkt_get_rcode(answer), LDNS_RCODE_SERVFAIL);
    ldns_pkt_free(answer);
}

static void a_short_name_is_searched_for_after_the_clusters_own(void **state)
{
    (void)state;
    struct sockaddr_in any;
    uv_ip4_addr("127.0.0.1", 0, &any);
    resolver_start((const struct sockaddr *)&any);
    play.search = (struct search_list){{"none", "in..valid", "home.arpa"}, 3};
    assert_answer("nas", "nas.home.arpa. 192.0.2.7");
    assert_answer("nas", "nas.home.arpa. 192.0.2.7"); /* from the cache */
    assert_answer("n1", "10.0.0.1");
    assert_answer("www.example", "192.0.2.7");
    play.search.n = 1;
    assert_answer("nas", "192.0.2.7"); /* as it is */
    ldns_pkt *answer = ask("none", LDNS_RR_TYPE_A, false, 0);
    assert_int_equal(ldns_pkt_get_rcode(answer), LDNS_RCODE_NXDOMAIN);
    assert_int_equal(ldns_pkt_ancount(answer), 0);
    ldns_pkt_free(answer);
}

static int connect_from(uint32_t address)
{
    struct sockaddr_in from = {.sin_family = AF_INET, .sin_addr = {htonl(address)}};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&from, sizeof(from)), 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&play.tcp, sizeof(play.tcp)), 0);
    uv_run(&play.daemon.loop, UV_RUN_NOWAIT);
    return fd;
}

static void idle_connections_make_way(void **state)
{
    (void)state;
    int fds[200];
    for (uint32_t askers = 1; askers <= 8; askers *= 8) {
        for (uint32_t i = 0; i < ARRAY_SIZE(fds); i++)
            fds[i] = connect_from(INADDR_LOOPBACK + i % askers);
        ldns_pkt_free(ask("tasks.web.app", LDNS_RR_TYPE_A, true, 0));
        wait_for(fds[0]); /* it was closed */
        for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
            close(fds[i]);
    }
}

static void a_client_that_reads_no_answers_is_disconnected(void **state)
{
    (void)state;
    static const char question[] = "\0\37\0\1\1\0\0\1\0\0\0\0\0\0\5tasks\3web\3app\0\0\1\0\1";
    /* Each answer has 1 kB, and the kernel would buffer some megabytes. */
    setsockopt(play.dns->tcp.fd, SOL_SOCKET, SO_SNDBUF, &(int){4096}, sizeof(int));
    cleanup_close int fd = connect_from(INADDR_LOOPBACK);
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){65536}, sizeof(int));
    cleanup_buf struct buf questions = BUF_INIT;
    for (int i = 0; i < 600; i++)
        buf_append(&questions, question, sizeof(question) - 1);
    assert_non_null(play.dns->connections);
    assert_int_equal(send(fd, questions.data, questions.len, 0), questions.len);
    for (int i = 0; i < 3000 && play.dns->connections; i++) {
        uv_run(&play.daemon.loop, UV_RUN_NOWAIT);
        usleep(1000);
    }
    assert_null(play.dns->connections);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(what_does_not_fit_is_cut_to_what_does),
        TEST(with_edns_and_by_tcp_there_is_more_room),
        TEST(an_answer_is_whole_without_what_comes_with_it),
        TEST(a_name_without_such_records_exists),
        TEST(our_domain_is_answered_here),
        TEST(an_alias_of_an_alias_is_followed),
        TEST(aliases_lead_outside),
        TEST(aliases_in_a_circle_are_told_once),
        TEST(idle_connections_make_way),
        TEST(a_client_that_reads_no_answers_is_disconnected),
        TEST(a_resolver_may_have_ipv6),
        TEST(one_that_no_way_leads_to_costs_no_time),
        TEST(answers_are_cached_only_for_the_same_resolvers),
        TEST(a_short_name_is_searched_for_after_the_clusters_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
