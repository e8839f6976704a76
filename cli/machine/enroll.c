/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/enroll.h"

#include "base/base.h"
#include "base/net/netip.h"
#include "cli/machine/impostor.h"
#include "cli/machine/node_flags.h"
#include "cli/machine/restart_safety.h"
#include "cli/machine/ssh.h"

enum {
    TOKEN_MS = 600000,
    POOL_BITS_MIN = 8,
    POOL_BITS_MAX = 18,
};

struct enrolment {
    struct cluster_access *access;
    const struct enroll_options *options;
    struct binaries programs;
    const struct machine *prepared; /* before the others */
};

static bool is_member(const struct machine *m)
{
    return *str_or_empty(m->facts.cluster);
}

/* --- before anything changes ------------------------------------------------------------------ */

/* While its daemon is stopped the probe finds only the host name, which may have changed. */
static const char *known_name(const struct machine *m, const struct cluster_access *a)
{
    const struct node_info *node = impostor_claimed_node(m, a);
    return node ? node->name : m->facts.name;
}

static int take_name(struct machine *m, void *arg, struct err *err)
{
    if (!m->name)
        m->name = str_copy(known_name(m, arg));
    if (!node_name_is_valid(m->name) || (!is_member(m) && str_equal(m->name, "localhost")))
        return err_set(err, ERR_INVALID, "invalid node name '%.63s': set another with NAME=%.100s",
                       m->name, m->host);
    return 0;
}

static int adopt(struct machine *m, void *arg, struct err *err)
{
    struct cluster_access *a = arg;
    if (a->cluster || !is_member(m) || machine_is_witness(m) || !*m->facts.version ||
        *m->facts.copy || !str_equal(m->name, m->facts.name))
        return 0;
    return cluster_access_log_in(a, m, err);
}

static int refuse_impostor(struct machine *m, void *arg, struct err *err)
{
    enum impostor impostor;
    if (impostor_check(m, arg, &impostor, err) < 0)
        return err->code;
    if (impostor == IMPOSTOR_COPY)
        return err_set(err, ERR_CONFLICT,
                       "the machine is a copy of node %.40s: wipe it with 'wherry machine rm "
                       "%.70s', which leaves that node alone, and add it again",
                       known_name(m, arg), m->host);
    if (impostor == IMPOSTOR_REMOVED)
        return err_set(err, ERR_CONFLICT,
                       "the machine was removed from the cluster: clean it up first with 'wherry "
                       "machine rm %.100s'",
                       m->host);
    return 0;
}

static int admit(struct machine *m, void *arg, struct err *err)
{
    const struct cluster_access *a = arg;
    bool listed = cluster_access_member(a, m->name);
    if (is_member(m) && a->cluster && !str_equal(m->facts.cluster, a->cluster))
        return err_set(err, ERR_EXISTS,
                       "the machine belongs to another cluster (%.8s): remove it from that cluster "
                       "first, or log in to that cluster with --context NEW-NAME",
                       m->facts.cluster);
    if (is_member(m) && !str_equal(m->name, known_name(m, a)))
        return err_set(
            err, ERR_CONFLICT,
            "the machine is already node %.63s: to rename it, remove it and add it again",
            known_name(m, a));
    if (is_member(m) && !a->cluster)
        return err_set(err, ERR_UNAVAILABLE,
                       "cannot log in to cluster %.8s through this machine, because it is a "
                       "witness or its daemon is stopped: also specify a running node",
                       m->facts.cluster);
    if (!is_member(m) && listed)
        return err_set(err, ERR_EXISTS,
                       "node %s already exists: set another name with NAME=HOST, or if that node "
                       "is lost, run 'wherry machine rm --force %s'",
                       m->name, m->name);
    for (struct machine *const *other = m->fleet->machines; *other != m; other++)
        if (!(*other)->err.code && str_equal((*other)->name, m->name))
            return err_set(err, ERR_EXISTS,
                           "the name %s is also used by %.60s: set another with NAME=%.60s",
                           m->name, (*other)->host, m->host);
    return 0;
}

void enroll_admit(struct fleet *fleet, struct cluster_access *a)
{
    const machine_work_cb steps[] = {take_name, adopt, refuse_impostor, admit};
    for (size_t k = 0; k < ARRAY_SIZE(steps); k++)
        for (size_t i = 0; i < fleet->n; i++)
            machine_do(fleet->machines[i], steps[k], a);
}

/* Nodes meet at the address that ssh reached. It is written down only if the daemon would not
 * find it by the default route, so that a machine may still get another one by DHCP. */
static int choose_options(struct machine *m, const char *checks, struct err *err)
{
    cleanup_free char *usual = str_printf("ok=address: %s\n", m->address);
    struct machine_spec spec = *m->spec;
    struct in6_addr ip;
    spec.name = str_equal(m->name, m->facts.name) ? NULL : m->name;
    if (!spec.address && !strstr(m->facts.options, "--address") && !strstr(checks, usual)) {
        /* ssh prefers IPv6, which says nothing about what the other nodes have. */
        if (netip_parse(m->address, &ip) && netip_is4(&ip) && !str_starts(m->address, "127."))
            spec.address = m->address;
        else if (!strstr(checks, "ok=address: "))
            return err_set(err, ERR_UNSUPPORTED,
                           "the machine has no default route: specify it by its IPv4 address, or "
                           "assign it an IPv6 address");
    }
    /* A definition, which has the host, says everything. A command line only adds. */
    return node_flags_change(m->facts.options, &spec, !spec.host, &m->options, NULL, err);
}

static int check_host(struct machine *m, const struct enroll_options *o, struct err *err)
{
    cleanup_buf struct buf checks = BUF_INIT;
    machine_say(m, "checking");
    if (requirements_check(m, o->dry_run ? CHECK_DRY_RUN : CHECK_BEFORE_INSTALL, o->open_firewall,
                           &checks, err) < 0)
        return err->code;
    return choose_options(m, str_or_empty(checks.data), err);
}

/* The daemon checks it too, but only after it was installed. */
static int check_pool(const char *pool, struct err *err)
{
    struct network_prefix prefix;
    if (!pool || (netprefix_parse(pool, &prefix) && netip_is4(&prefix.address) &&
                  prefix.length >= NETIP_4_BITS + POOL_BITS_MIN &&
                  prefix.length <= NETIP_4_BITS + POOL_BITS_MAX))
        return 0;
    return err_set(err, ERR_INVALID,
                   "invalid address range '%.40s': expected an IPv4 prefix from /%d to /%d, such "
                   "as 10.192.0.0/10",
                   pool, POOL_BITS_MIN, POOL_BITS_MAX);
}

/* --- changes ---------------------------------------------------------------------------------- */

int enroll_runtime(struct machine *m, struct err *err)
{
    const char *runtime = m->spec->runtime;
    if (!str_equal(runtime, "crun") && !str_equal(runtime, "runc"))
        return 0;
    return ssh_step(m, LIST("provide", runtime), err);
}

static int start(struct machine *m, const char *options, struct err *err)
{
    machine_say(m, "starting");
    return ssh_step(m, LIST("start", m->fleet->seconds, options), err);
}

static int prepare(struct machine *m, void *arg, struct err *err)
{
    const struct enrolment *e = arg;
    const struct enroll_options *o = e->options;
    const struct package_choice packages = {
        .minimal = o->minimal, .restores = o->create != NULL, .bundled = o->bundle_root != NULL};
    if (m == e->prepared)
        return 0;
    if (!is_member(m)) {
        int rv = binaries_stage(&e->programs, m, err);
        if (rv == ERR_NOTFOUND && *m->facts.kind) {
            buf_printf(&m->notes, "keeping the installed Wherry %s\n", m->facts.kind);
            rv = ssh_step(m, LIST("clean"), err);
        }
        if (rv < 0 || check_host(m, o, err) < 0)
            return err->code;
    }
    if (o->dry_run) {
        machine_say(m, "%s node %s", is_member(m) ? "is already" : "can become", m->name);
        return 0;
    }
    if (o->open_firewall && ssh_step(m, LIST("firewall"), err) < 0)
        return err_wrap(err, "open firewall ports");
    /* A bundle's packages are sent only to new nodes. */
    if (is_member(m) && !o->bundle_root && requirements_install(m, &packages, err) < 0)
        return err->code;
    if (is_member(m))
        return *m->facts.version ? 0 : start(m, m->facts.options, err);
    machine_say(m, "installing");
    if (enroll_runtime(m, err) < 0 || ssh_step(m, LIST("install"), err) < 0 ||
        requirements_install(m, &packages, err) < 0 ||
        requirements_check(m, CHECK_AFTER_INSTALL, o->open_firewall, NULL, err) < 0 ||
        start(m, m->options, err) < 0)
        return err->code;
    machine_say(m, "ready to join");
    return 0;
}

static int found(struct machine *m, void *arg, struct err *err)
{
    const struct enrolment *e = arg;
    const char *pool = e->options->address_pool;
    if (e->access->cluster || machine_is_witness(m))
        return 0;
    machine_say(m, "creating the cluster");
    int rv = e->options->create
                 ? e->options->create(m, e->options->create_arg, err)
                 : ssh_step(m, LIST("call", "init", pool ? "--pool" : NULL, pool), err);
    if (rv < 0 || ssh_probe(m, err) < 0)
        return err->code;
    return cluster_access_log_in(e->access, m, err);
}

/* Each machine gets a token of its own, which is taken back once it is used. */
static int join(struct machine *m, struct cli *cli, struct err *err)
{
    cleanup_of(token_reply) struct token_reply token = {0};
    struct token_request request = {
        .kind = TOKEN_JOIN, .ttl_ms = TOKEN_MS, .witness = machine_is_witness(m)};
    struct err ignored;
    machine_say(m, "joining");
    if (cli_call(cli, "token.create", &request, &token, err) < 0)
        return err->code;
    int rv = ssh_step(m, LIST("join", token.address, token.token), err);
    /* A machine that we reach by IPv6 may have nothing else. */
    if (rv < 0 && *str_or_empty(token.address6) && strchr(m->address, ':'))
        rv = ssh_step(m, LIST("join", token.address6, token.token), err);
    cleanup_free char *id = str_printf("%" PRId64, token.id);
    cli_call(cli, "token.remove", &(struct name_request){id}, &(struct empty){0}, &ignored);
    return rv;
}

static int finish(struct machine *m, void *arg, struct err *err)
{
    struct cluster_access *a = ((const struct enrolment *)arg)->access;
    if (!a->cluster)
        return err_set(err, ERR_INVALID,
                       "a witness cannot create a cluster: add another machine first");
    if ((!is_member(m) && join(m, a->cli, err) < 0) ||
        cluster_access_note_host(a, m->name, m->host, err) < 0 ||
        restart_safety_await_member(m, err) < 0)
        return err->code;
    machine_say(m, "%snode %s, Wherry %s", m->options ? "" : "already ", m->name, m->facts.version);
    return 0;
}

/* Returns the machine that was to create the cluster, or NULL. */
static struct machine *create_first(struct fleet *fleet, struct enrolment *e)
{
    if (!e->options->create || e->options->dry_run || e->access->cluster)
        return NULL;
    for (size_t i = 0; i < fleet->n; i++) {
        struct machine *m = fleet->machines[i];
        if (m->err.code || machine_is_witness(m))
            continue;
        machine_do(m, prepare, e);
        machine_do(m, found, e);
        return m;
    }
    return NULL;
}

int enroll(struct fleet *fleet, struct cluster_access *a, const struct enroll_options *o,
           struct err *err)
{
    struct enrolment e = {.access = a, .options = o};
    bool needs_programs = false;
    if (check_pool(o->address_pool, err) < 0)
        return err->code;
    for (size_t i = 0; i < fleet->n; i++) {
        const struct machine *m = fleet->machines[i];
        needs_programs |= !m->err.code && !m->aside && !is_member(m);
    }
    if (needs_programs &&
        (o->bundle_root ? binaries_open(o->bundle_root, &e.programs, err)
                        : binaries_gather(&o->programs, fleet->scratch.path, &e.programs, err)) < 0)
        return err->code;
    const struct machine *first = create_first(fleet, &e);
    e.prepared = first;
    if (!first || !first->err.code)
        fleet_each(fleet, prepare, &e);
    binaries_clean(fleet);
    if (o->dry_run || (first && first->err.code))
        return 0;
    for (size_t i = 0; i < fleet->n; i++)
        /* It may have founded one all the same, and there must not be two. */
        if (!fleet->machines[i]->err.code && machine_do(fleet->machines[i], found, &e) < 0)
            return 0;
    for (size_t i = 0; i < fleet->n; i++)
        machine_do(fleet->machines[i], finish, &e);
    return a->cluster ? cluster_access_refresh(a, err) : 0;
}
