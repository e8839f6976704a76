/* SPDX-License-Identifier: Apache-2.0 */
/* ui: open the web UI in a browser with a link that logs in, or publish it under a host name. */
#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/net/hostport.h"
#include "base/os/process.h"
#include "base/os/system.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/container/port_forward.h"
#include "cli/container/port_listen.h"
#include "cli/machine/cluster_access.h"

#include <fcntl.h>
#include <unistd.h>

enum {
    TTL_DEFAULT_MS = 12 * 3600 * 1000,
};

struct ui_options {
    const char *role;
    int64_t ttl_ms;
    bool no_browser;
    bool tunnel, no_tunnel;
};

static int read_role(const char *name, enum token_role *ret, struct err *err)
{
    for (unsigned i = 0; token_role_names[i]; i++)
        if (str_equal(token_role_names[i], name)) {
            *ret = (enum token_role)i;
            return 0;
        }
    return err_set(err, ERR_INVALID, "invalid --role '%.40s': expected admin, deployer or viewer",
                   name);
}

static int get_link(struct cli *cli, const struct ui_options *o, struct link_reply *ret,
                    struct err *err)
{
    cleanup_of(token_reply) struct token_reply made = {0};
    char name[16];
    uint32_t drawn;
    struct token_request request = {
        .kind = TOKEN_CALL, .name = name, .ttl_ms = o->ttl_ms ? o->ttl_ms : TTL_DEFAULT_MS};
    if ((o->role && read_role(o->role, &request.role, err) < 0) ||
        cli_call(cli, "page.link", &(struct link_request){0}, ret, err) < 0)
        return err->code;
    if (*str_or_empty(ret->link) && !o->role && !o->ttl_ms)
        return 0;
    record_release(&link_reply_type, ret);
    random_bytes(&drawn, sizeof(drawn));
    snprintf(name, sizeof(name), LOGIN_TOKEN_PREFIX "%08" PRIx32, drawn);
    if (cli_call(cli, "token.create", &request, &made, err) < 0)
        return err->code;
    return cli_call(cli, "page.link", &(struct link_request){.token = made.token}, ret, err);
}

/* Every user of a machine can read a program's arguments and could use the link first. So the
 * browser gets a private file that leads to it. */
static void open_browser(const char *link)
{
    const char *folder = system_private_directory(), *chosen = str_or_empty(getenv("BROWSER"));
    const char *program = *chosen ? chosen : system_browser();
    struct err err;
    if (!folder || !program || !str_starts(link, "http") || strpbrk(link, "\"<>&"))
        return;
    cleanup_free char *path = str_printf("%s/wherry-ui.html", folder);
    cleanup_free char *page =
        str_printf("<!doctype html><meta http-equiv=refresh content=\"0;url=%s\">\n", link);
    if (file_write_fast(path, page, strlen(page), 0600, &err) < 0)
        return;
    struct process browser = {.argv = (const char *[]){program, path, NULL}, .foreground = true};
    if (process_start(&browser, 0, NULL) > 0)
        puts("Opening it in your browser.");
}

static int port_of(const struct link_reply *reply)
{
    const char *colon = strrchr(str_or_empty(reply->url), ':');
    return colon ? (int)strtol(colon + 1, NULL, 10) : 0;
}

static void print_link(const char *node, const char *url, const char *link)
{
    printf("The web UI of %s is at %s\n"
           "Log in with this one-time link within five minutes:\n\n"
           "  %s\n\n",
           str_or_empty(node), str_or_empty(url), str_or_empty(link));
}

/* What to give to ssh to reach @name. The caller frees it. */
static char *ssh_destination(struct cli *cli, const char *name)
{
    cleanup_cluster_access struct cluster_access a = {0};
    struct fleet_options options = {0};
    struct err ignored;
    const struct node_info *node = cluster_access_open(&a, cli, &options, true, &ignored) == 0
                                       ? cluster_access_member(&a, name)
                                       : NULL;
    cleanup_free char *host = node ? cluster_access_host(&a, node) : str_copy(name);
    bool has_port = hostport_port(strchr(host, '@') ? strrchr(host, '@') + 1 : host) > 0;
    return str_printf("%s%s", has_port ? "ssh://" : "", host);
}

static void explain_remote_access(struct cli *cli, const struct link_reply *reply)
{
    const char *node = str_or_empty(reply->node);
    int port = port_of(reply);
    struct err ignored;
    if (reply->published) {
        printf("That link is only reachable from %s. From anywhere else, log in at %s/\n"
               "with a token, or with a link from 'wherry user invite'.\n",
               node, reply->published);
        return;
    }
    if (!reply->local && port_forward_check_web_ui(cli, &ignored) == ERR_DENIED) {
        printf("It is only reachable from %s, and this token may not open a tunnel.\n"
               "Ask an admin to run 'wherry ui publish'.\n",
               node);
        return;
    }
    if (reply->local) {
        printf("It is only reachable from %s. For remote access, run 'wherry ui' on your laptop,\n",
               node);
    } else {
        cleanup_free char *destination = ssh_destination(cli, node);
        printf("It is only reachable from %s. First run 'ssh -L %d:localhost:%d %s',\n", node, port,
               port, destination);
    }
    puts("or give it a host name with 'wherry ui publish'.");
}

/* Returns only if it fails. The node's own port comes first, because a browser keeps its login and
 * settings for each port. */
static int open_tunnel(struct cli *cli, const struct ui_options *o, const struct link_reply *reply,
                       struct err *err)
{
    struct port_pair pair = {.local = port_of(reply), .there = port_of(reply)};
    struct port_listener listener;
    int rv = port_forward_check_web_ui(cli, err);
    if (rv == 0 && port_listen("127.0.0.1", &pair, &listener, err) < 0) {
        pair.local = 0;
        rv = port_listen("127.0.0.1", &pair, &listener, err);
    }
    if (rv < 0)
        return rv;
    const char *scheme = str_starts(reply->url, "https:") ? "https" : "http";
    cleanup_free char *url = str_printf("%s://%s/", scheme, listener.address);
    cleanup_free char *link =
        str_printf("%s%s", url, str_or_empty(strchr(str_or_empty(reply->link), '#')));
    print_link(reply->node, url, link);
    if (!o->no_browser)
        open_browser(link);
    puts("The link works while this command runs. Press ctrl-c to stop.");
    port_forward_web_ui(cli, &listener);
}

static int run_ui(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct ui_options *o = options;
    cleanup_of(link_reply) struct link_reply reply = {0};
    (void)words_n, (void)words;
    if (get_link(cli, o, &reply, err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json_one(cli, &link_reply_type, &reply);
    } else if (cli->quiet) {
        puts(str_or_empty(reply.link));
    } else {
        bool reachable = reply.local || !reply.loopback;
        struct err why;
        /* A script expects the command to return. */
        bool tunnels = o->tunnel || (!o->no_tunnel && isatty(STDOUT_FILENO));
        if (!reachable && tunnels && open_tunnel(cli, o, &reply, &why) < 0)
            cli_warn("cannot open a tunnel to the web UI: %s", why.msg);
        print_link(reply.node, reply.url, reply.link);
        if (reply.loopback)
            explain_remote_access(cli, &reply);
        if (!o->no_browser && reachable)
            open_browser(str_or_empty(reply.link));
    }
    return 0;
}

struct publish_options {
    const char *forward_auth, *provider;
    struct arg_number port;
    bool cluster_ca, no_forward_auth;
};

static void print_warnings(const struct publish_reply *reply)
{
    for (size_t i = 0; i < reply->warnings_n; i++)
        cli_warn("%s", reply->warnings[i]);
}

static int run_publish(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    const struct publish_options *o = options;
    cleanup_of(publish_request) struct publish_request request = {
        .host = str_copy(words[0]),
        .cluster_ca = o->cluster_ca,
        .forward_auth = str_copy(o->forward_auth),
        .provider = str_copy(o->provider),
        .port = o->port.value,
        .no_forward_auth = o->no_forward_auth};
    cleanup_of(publish_reply) struct publish_reply reply = {0};
    (void)words_n;
    /* An unset variable must neither open the site nor end it. */
    if (!*words[0] || (o->forward_auth && !*o->forward_auth))
        return err_set(err, ERR_INVALID, "%s must not be empty",
                       *words[0] ? "--forward-auth" : "the host name");
    if (cli_call(cli, "page.publish", &request, &reply, err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json_one(cli, &publish_reply_type, &reply);
        return 0;
    }
    printf("The web UI is published at %s\n"
           "Point that name at your nodes. 'wherry ingress ls' shows its certificate.\n",
           str_or_empty(reply.url));
    if (reply.cluster_ca)
        puts("Browsers trust that once they have the CA from 'wherry ingress ca'.");
    if (reply.forward_auth)
        printf("Everyone must first sign in at %s.\n", reply.forward_auth);
    printf("To let a person in, run 'wherry user invite --role ROLE %sNAME'.\n",
           reply.forward_auth ? "--identity ID " : "");
    print_warnings(&reply);
    return 0;
}

static const struct command ui_publish = {
    .name = "publish",
    .usage = "[--cluster-ca] [--forward-auth SERVICE --provider NAME [--port PORT] | "
             "--no-forward-auth] HOST",
    .summary = "serve the web UI and git's webhooks under a host name",
    .details = "Serve the web UI, the HTTP API and the webhooks of git sources at https://HOST,\n"
               "through the ingress of every node. It gets a certificate as any other site does.\n"
               "Run the command again to change the name, which logs all users out. Single\n"
               "sign-on stays as it is, unless you give --forward-auth or --no-forward-auth.",
    .examples =
        "  wherry ui publish wherry.example.com\n"
        "  wherry ui publish --forward-auth sso.proxy --provider oauth2-proxy ui.example.com\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct publish_options, ARG_FLAG, cluster_ca, 0, "cluster-ca", NULL,
                       "use the CA of 'wherry ingress ca', even for a public name"),
            ARG_OPTION(struct publish_options, ARG_TEXT, forward_auth, 0, "forward-auth", "SERVICE",
                       "require single sign-on at this STACK.SERVICE"),
            ARG_OPTION(struct publish_options, ARG_TEXT, provider, 0, "provider", "NAME",
                       "what that service is: authelia, authentik or oauth2-proxy"),
            ARG_OPTION(struct publish_options, ARG_NUMBER, port, 0, "port", "PORT",
                       "its port, if that is not the usual one"),
            ARG_OPTION(struct publish_options, ARG_FLAG, no_forward_auth, 0, "no-forward-auth",
                       NULL, "turn single sign-on off"),
            ARG_END,
        },
    .options_size = sizeof(struct publish_options),
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .run = run_publish,
};

static int run_unpublish(struct cli *cli, const void *options, int words_n, char **words,
                         struct err *err)
{
    cleanup_of(publish_reply) struct publish_reply reply = {0};
    (void)options, (void)words_n, (void)words;
    if (cli_call(cli, "page.publish", &(struct publish_request){0}, &reply, err) < 0)
        return err->code;
    print_warnings(&reply);
    return 0;
}

static const struct command ui_unpublish = {
    .name = "unpublish",
    .usage = "",
    .summary = "stop serving the web UI under a host name",
    .details = "Stop serving the web UI and webhooks through the ingress. Users and their logins\n"
               "stay, and only an admin can deploy a site under that name. If single sign-on was\n"
               "on, publishing again requires --forward-auth or --no-forward-auth.",
    .examples = "  wherry ui unpublish\n",
    .run = run_unpublish,
};

const struct command command_ui = {
    .name = "ui",
    .usage = "[--role ROLE] [--ttl DURATION] [--no-browser] [--[no-]tunnel] [-q] [--json]",
    .summary = "open the web UI and log in",
    .details = "Print a one-time login link for the node's web UI, and open it in a browser if\n"
               "one is available. The web UI uses your current token. Over the local socket, or\n"
               "with --role or --ttl, it gets a new token, which 'wherry token ls' lists as\n"
               "ui-…. Changes that are made with that token name you too.\n\n"
               "If you call a node that serves the web UI only on its loopback, this command\n"
               "opens a tunnel to it and runs until you press ctrl-c. With --no-tunnel, -q or\n"
               "--json, or if its output is not a terminal, it prints the node's own link and\n"
               "exits.",
    .examples = "  wherry ui\n"
                "  wherry ui --role viewer --ttl 168h -q\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct ui_options, ARG_TEXT, role, 0, "role", "ROLE",
                       "admin (default), deployer or viewer"),
            ARG_OPTION(struct ui_options, ARG_DURATION, ttl_ms, 0, "ttl", "DURATION",
                       "how long the login lasts (default 12h)"),
            ARG_OPTION(struct ui_options, ARG_FLAG, no_browser, 0, "no-browser", NULL,
                       "do not open a browser"),
            ARG_OPTION(struct ui_options, ARG_FLAG, tunnel, 0, "tunnel", NULL,
                       "open a tunnel even if the output is not a terminal"),
            ARG_OPTION(struct ui_options, ARG_FLAG, no_tunnel, 0, "no-tunnel", NULL,
                       "do not open a tunnel"),
            ARG_END,
        },
    .options_size = sizeof(struct ui_options),
    .json = true,
    .quiet = true,
    .run = run_ui,
    .subcommands = (const struct command *const[]){&ui_publish, &ui_unpublish, NULL},
};
