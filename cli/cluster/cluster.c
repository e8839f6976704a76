/* SPDX-License-Identifier: Apache-2.0 */
/* init and join: machines become members. */
#include "base/base.h"
#include "base/net/hostport.h"
#include "base/reason.h"
#include "cli/cluster/join_text.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/text/secret_input.h"
#include "store/network/encryption.h"

#include <time.h>

enum {
    FOUND_MS = 60000, /* init and join write to disk and wait for a leader */
    JOIN_MS = 150000,
    STATE_MS = 10000, /* for a new member to have the state, mostly below a second */
    STATE_POLL_MS = 50,
    TOKEN_LEN_MIN = 24, /* a host may be called wherry1-a; a token that was cut is longer */
};

/* --- init --------------------------------------------------------------------------------------
 */

struct init_options {
    const char *pool;
    const char *encrypt;
};

static int run_init(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct init_options *o = options;
    struct init_request request = {.pool = (char *)(uintptr_t)o->pool};
    struct init_reply reply;
    (void)words_n;
    (void)words;
    if ((o->encrypt && encryption_parse(o->encrypt, &request.encryption, err) < 0) ||
        cli_call_within(cli, "cluster.init", &request, &reply, FOUND_MS, err) < 0)
        return err->code;
    printf("Created cluster %s with its first node at %s.\n\n", reply.cluster, reply.address);
    printf("To add a node, install Wherry on it and run this there within 24 hours:\n\n");
    join_text_print(reply.address, reply.address6, reply.join_token);
    printf("\nRun 'wherry token' to create another join token.\n");
    record_release(&init_reply_type, &reply);
    return 0;
}

const struct command command_init = {
    .name = "init",
    .usage = "[--pool PREFIX] [--encrypt MODE]",
    .summary = "create a new cluster with this machine as its first node",
    .details = "Create a new cluster with the daemon's machine as its first node, and print the\n"
               "command that joins other nodes to it.",
    .examples = "  wherry cluster init\n"
                "  wherry cluster init --pool 10.64.0.0/12\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct init_options, ARG_TEXT, pool, 0, "pool", "PREFIX",
                       "address range for all containers (default 10.192.0.0/10)"),
            ARG_OPTION(struct init_options, ARG_TEXT, encrypt, 0, "encrypt", "MODE",
                       "auto (default), on, wan or off; see 'wherry network encrypt'"),
            ARG_END,
        },
    .options_size = sizeof(struct init_options),
    .run = run_init,
};

/* --- join --------------------------------------------------------------------------------------
 */

struct join_options {
    const char *token;
    bool replace;
};

/* Members have a port for command lines, too, and other programs have theirs. */
static int explain_join(const char *address, struct err *err)
{
    struct err was = *err;
    struct in6_addr ip;
    const int port = hostport_port(address);
    const bool other = port > 0 && port != 7400;
    const bool six = hostport_parse(address, &ip, NULL) && !netip_is4(&ip);
    if (port == 7401)
        err_set_from(err, &was, was.code,
                     "%.150s (port 7401 is for the CLI; nodes join on port 7400)", was.msg);
    else if (*address && was.reason == REASON_CONNECTION_REFUSED)
        err_set_from(err, &was, was.code, "%.150s; is 'wherry node run' running there%s?", was.msg,
                     other ? " on that port (the default is 7400)"
                     : six ? ", in version 0.10.0 or newer and with IPv6"
                           : "");
    else if (*address && was.code == ERR_TIMEOUT)
        err_set_from(err, &was, was.code,
                     "%.100s: open %d/tcp there; if that node is behind NAT, join through one with "
                     "a public address, or create the cluster on that one",
                     was.msg, other ? port : 7400);
    return err->code;
}

/* What the next command asks this member for is there then. Not to have it is no failure: the
 * member goes on waiting by itself. */
static bool wait_for_state(struct cli *cli, struct status_reply *ret)
{
    struct err ignored;
    for (int waited_ms = 0;; waited_ms += STATE_POLL_MS) {
        if (cli_call(cli, "cluster.status", &(struct empty){0}, ret, &ignored) < 0)
            return false;
        /* A node hears from the leader before it gets the state. */
        const bool has_state = *str_or_empty(ret->leader) && ret->nodes > 1 && ret->behind == 0;
        if (has_state || waited_ms >= STATE_MS)
            return true;
        record_release(&status_reply_type, ret);
        nanosleep(&(struct timespec){.tv_nsec = STATE_POLL_MS * 1000000L}, NULL);
    }
}

/* From now on this node dials the addresses that the nodes advertise, not the one that it used. */
static void warn_of_silence(const char *address)
{
    cli_warn("this node has no contact with the leader yet: see 'wherry status'");
    if (*address)
        cli_warn("if %s leads through NAT, restart the daemon of that node with '--advertise' and "
                 "its public IP address, and then run 'wherry node connect %s' here",
                 address, address);
}

/* Ids are given out anew, names are not: n4 may be the id of this machine and another's name. */
static void print_joined(struct cli *cli, const char *address, const struct join_reply *reply)
{
    char id[32];
    struct status_reply s = {0};
    snprintf(id, sizeof(id), "n%" PRId64, reply->node_id);
    bool named = wait_for_state(cli, &s) && *str_or_empty(s.node) && strcmp(s.node, id) != 0;
    if (named)
        printf("This machine is now node %s (ID %s) in cluster %s.\n", s.node, id, reply->cluster);
    else
        printf("This machine is now node %s in cluster %s.\n", id, reply->cluster);
    fflush(stdout);
    if (!*str_or_empty(s.leader))
        warn_of_silence(address);
    record_release(&status_reply_type, &s);
}

static bool is_token(const char *word)
{
    return str_starts(word, "wherry1-") && !strpbrk(word, ".:") && strlen(word) > TOKEN_LEN_MIN;
}

/* *@ret_address is "" if the node is to be found. */
static int read_words(const struct join_options *o, int words_n, char **words,
                      const char **ret_address, const char **ret_token, struct err *err)
{
    const bool alone =
        words_n == 1 && !o->token && (is_token(words[0]) || str_equal(words[0], "-"));
    *ret_address = alone || words_n == 0 ? "" : words[0];
    *ret_token = alone ? words[0] : str_or_empty(o->token);
    if (words_n > 1)
        return err_set(err, ERR_INVALID,
                       "unexpected argument '%.20s': pass the token with --token, as in wherry "
                       "node join %.60s --token TOKEN",
                       words[1], is_token(words[0]) ? "ADDRESS" : words[0]);
    if (!**ret_token)
        return err_set(err, ERR_INVALID,
                       "a join token is required: run 'wherry token' on any node, then wherry node "
                       "join %.60s%sTOKEN",
                       *ret_address, **ret_address ? " --token " : "");
    return 0;
}

static int run_join(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct join_options *o = options;
    cleanup_free char *line = NULL;
    const char *address, *token;
    struct join_reply reply;
    if (read_words(o, words_n, words, &address, &token, err) < 0 ||
        (str_equal(token, "-") && token_read(&line, err) < 0))
        return err->code;
    struct join_request request = {.address = (char *)(uintptr_t)address,
                                   .token = line ? line : (char *)(uintptr_t)token,
                                   .replace = o->replace};
    if (cli_call_within(cli, "cluster.join", &request, &reply, JOIN_MS, err) < 0)
        return explain_join(address, err);
    print_joined(cli, address, &reply);
    record_release(&join_reply_type, &reply);
    return 0;
}

const struct command command_join = {
    .name = "join",
    .usage = "[ADDRESS --token] TOKEN [--replace]",
    .summary = "join this machine to a cluster",
    .details = "Join the daemon's machine to a cluster. ADDRESS[:PORT] is the address of any\n"
               "node in it. Without one, a node on the same link is found by multicast DNS. Run\n"
               "'wherry token' on a node to print the full command. If TOKEN is -, it is read\n"
               "from standard input.",
    .examples = "  wherry node join wherry1-j-…\n"
                "  wherry node join 10.0.0.1:7400 --token wherry1-j-…\n"
                "  wherry node join --replace 10.0.0.1 --token - < token\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct join_options, ARG_TEXT, token, 0, "token", "TOKEN",
                       "join token from 'wherry token'"),
            ARG_OPTION(struct join_options, ARG_FLAG, replace, 0, "replace", NULL,
                       "replace a node of the same name that is down"),
            ARG_END,
        },
    .options_size = sizeof(struct join_options),
    .words_max = 2,
    .run = run_join,
};
