/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/resource/network_encrypt.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "store/network/encryption.h"

#include <unistd.h>

enum {
    WAIT_MS = 30000, /* without progress */
    POLL_MS = 250,
    NAMED_MAX = 10,
};

struct encrypt_options {
    bool detach;
};

static const char *const meanings[] = {
    [ENCRYPTION_UNSET] = "this cluster is older than the setting, which works like off",
    [ENCRYPTION_AUTO] = "nodes encrypt if both kernels have WireGuard",
    [ENCRYPTION_ON] = "all nodes must encrypt",
    [ENCRYPTION_WAN] = "nodes encrypt unless they share a link",
    [ENCRYPTION_OFF] = "nodes encrypt only if they have no direct IPv4 path",
};

/* Both nodes describe a pair. It is encrypted if neither sends plain text. */
static void add_way(struct encryption_info *info, const struct network_way *way, bool behind)
{
    const bool first = strcmp(str_or_empty(way->from), str_or_empty(way->to)) < 0;
    const char *a = first ? way->from : way->to, *b = first ? way->to : way->from;
    struct encryption_pair *pair = NULL;
    for (size_t i = 0; i < info->pairs_n; i++)
        if (str_equal(info->pairs[i].from, a) && str_equal(info->pairs[i].to, b))
            pair = &info->pairs[i];
    if (!pair) {
        pair = &LIST_ADD(info->pairs);
        *pair = (struct encryption_pair){
            .from = str_copy(str_or_empty(a)), .to = str_copy(str_or_empty(b)), .encrypted = true};
    }
    pair->encrypted &= way->encrypted;
    /* A node that joins under a strict mode counts as encrypted before its tunnels work. */
    pair->switching |= behind || way->switching ||
                       (way->encrypted ? way->handshake_ms == 0 && !way->up : way->required);
}

static bool is_asked(const struct node_list_reply *nodes, const char *name)
{
    for (size_t i = 0; i < nodes->nodes_n; i++)
        if (str_equal(nodes->nodes[i].name, name))
            return str_equal(nodes->nodes[i].status, "up") &&
                   !str_equal(nodes->nodes[i].role, "witness");
    return false;
}

/* A node that does not answer, or has not measured its paths yet, still counts for its pairs. */
static void add_node(struct cli *cli, const struct node_list_reply *nodes, char *name,
                     struct encryption_info *info)
{
    cleanup_of(network_status_reply) struct network_status_reply net = {0};
    struct err failed;
    if (cli_call(cli, "network.status", &(struct network_status_request){.node = name}, &net,
                 &failed) < 0) {
        if (failed.code == ERR_DENIED) /* a token that is limited to stacks sees only the mode */
            return;
        net = (struct network_status_reply){0};
    }
    for (size_t i = 0; i < nodes->nodes_n; i++) {
        char *other = nodes->nodes[i].name;
        const struct network_way unknown = {.from = name, .to = other, .switching = true};
        const struct network_way *way = &unknown;
        for (size_t k = 0; k < net.ways_n; k++)
            way = str_equal(net.ways[k].to, other) ? &net.ways[k] : way;
        if (!str_equal(other, name) && is_asked(nodes, other))
            add_way(info, way, net.encryption != info->mode);
    }
}

static int read_info(struct cli *cli, struct encryption_info *ret, struct err *err)
{
    cleanup_of(cluster_info) struct cluster_info cluster = {0};
    cleanup_of(node_list_reply) struct node_list_reply nodes = {0};
    if (cli_call(cli, "cluster.inspect", &(struct empty){0}, &cluster, err) < 0 ||
        cli_call(cli, "node.list", &(struct empty){0}, &nodes, err) < 0)
        return err->code;
    record_release(&encryption_info_type, ret);
    *ret = (struct encryption_info){.mode = cluster.encryption};
    for (size_t i = 0; i < nodes.nodes_n; i++) {
        char *name = nodes.nodes[i].name;
        if (is_asked(&nodes, name))
            add_node(cli, &nodes, name, ret);
        else if (!str_equal(nodes.nodes[i].role, "witness"))
            LIST_ADD(ret->down) = str_copy(name);
    }
    return 0;
}

static size_t count_switching(const struct encryption_info *info)
{
    size_t n = 0;
    for (size_t i = 0; i < info->pairs_n; i++)
        n += info->pairs[i].switching;
    return n;
}

static int await_pairs(struct cli *cli, struct encryption_info *info, struct err *err)
{
    int64_t progress_ms = clock_boot_ms();
    size_t least = SIZE_MAX, shown = SIZE_MAX;
    for (;;) {
        if (read_info(cli, info, err) < 0)
            return err->code;
        const size_t n = count_switching(info);
        const int64_t now_ms = clock_boot_ms();
        if (n < least) {
            least = n;
            progress_ms = now_ms;
        }
        if (n == 0 || now_ms - progress_ms > WAIT_MS)
            return 0;
        if (n != shown && now_ms - progress_ms > 8L * POLL_MS && !cli->json) {
            shown = n;
            fprintf(stderr, "Waiting for %zu of %zu pairs of nodes...\n", n, info->pairs_n);
        }
        usleep(POLL_MS * 1000);
    }
}

/* Append the plain pairs, or with @switching those that have not finished. */
static void name_pairs(const struct encryption_info *info, bool switching, struct buf *out)
{
    size_t n = 0;
    for (size_t i = 0; i < info->pairs_n; i++) {
        const struct encryption_pair *pair = &info->pairs[i];
        if ((switching ? pair->switching : !pair->encrypted) && n++ < NAMED_MAX)
            buf_printf(out, "%s%s-%s", n > 1 ? ", " : "", pair->from, pair->to);
    }
    if (n > NAMED_MAX)
        buf_printf(out, " and %zu more", n - NAMED_MAX);
}

static void print_info(const struct encryption_info *info)
{
    cleanup_buf struct buf plain = BUF_INIT;
    size_t encrypted = 0;
    for (size_t i = 0; i < info->pairs_n; i++)
        encrypted += info->pairs[i].encrypted;
    printf("Encryption is %s: %s.\n", encryption_names[info->mode], meanings[info->mode]);
    if (info->pairs_n > 0)
        printf("Encrypted pairs of nodes: %zu of %zu.\n", encrypted, info->pairs_n);
    name_pairs(info, false, &plain);
    if (encrypted > 0 && plain.len > 0)
        printf("Not encrypted: %s.\n", plain.data);
    for (size_t i = 0; i < info->down_n; i++)
        printf("%s is down, and follows the setting when it is back.\n", info->down[i]);
}

static int set_mode(struct cli *cli, const char *word, struct err *err)
{
    struct cluster_set_request request = {0};
    cleanup_of(status_reply) struct status_reply status = {0};
    struct empty reply;
    if (encryption_parse(word, &request.encryption, err) < 0 ||
        cli_call(cli, "cluster.status", &(struct empty){0}, &status, err) < 0)
        return err->code;
    /* An older node would only complain about an unknown field. */
    if (status.level > 0 && status.level < ENCRYPTION_LEVEL)
        return err_set(err, ERR_UNSUPPORTED,
                       "this cluster is too old for encryption: upgrade all nodes");
    return cli_call(cli, "cluster.set", &request, &reply, err);
}

static int run_encrypt(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    const bool wait = words_n > 0 && !((const struct encrypt_options *)options)->detach;
    cleanup_of(encryption_info) struct encryption_info info = {0};
    cleanup_buf struct buf late = BUF_INIT;
    cli->stale = cli->stale || words_n == 0; /* showing the mode needs no leader */
    if ((words_n > 0 && set_mode(cli, words[0], err) < 0) ||
        (wait ? await_pairs : read_info)(cli, &info, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json_one(cli, &encryption_info_type, &info);
    else
        print_info(&info);
    name_pairs(&info, true, &late);
    if (words_n == 0 && late.len > 0 && !cli->json)
        printf("Not ready: %s. See 'wherry status'.\n", late.data);
    if (!wait || late.len == 0)
        return 0;
    return err_set_reason(
        err, ERR_TIMEOUT, REASON_ENCRYPTION_PENDING, NULL,
        "the node pairs %.100s did not switch to the new encryption mode yet, and keep trying: %s",
        late.data,
        info.mode == ENCRYPTION_OFF ? "see 'wherry status'"
                                    : "open 7400/udp between them, and see 'wherry status'");
}

const struct command command_network_encrypt = {
    .name = "encrypt",
    .usage = "[--detach] [--json] [auto|on|wan|off]",
    .summary = "show or set the encryption of traffic between nodes",
    .details = "Show or set which nodes send container traffic through WireGuard:\n\n"
               "  auto  those whose kernels have WireGuard (the default of new clusters)\n"
               "  on    all, with wireguard-go where the kernel has no WireGuard\n"
               "  wan   like on, except between nodes that share a link\n"
               "  off   only those that have no direct IPv4 path\n\n"
               "Nodes need 7400/udp open between them. Each pair switches without losing traffic\n"
               "once its tunnel works, and the command waits for that. An encrypted pair never\n"
               "falls back to plain text unless you choose off or wan.",
    .examples = "  wherry network encrypt\n"
                "  wherry network encrypt on\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct encrypt_options, ARG_FLAG, detach, 'd', "detach", NULL,
                       "do not wait for the nodes to switch"),
            ARG_END,
        },
    .options_size = sizeof(struct encrypt_options),
    .words_max = 1,
    .json = true,
    .run = run_encrypt,
};
