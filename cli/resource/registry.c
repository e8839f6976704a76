/* SPDX-License-Identifier: Apache-2.0 */
/* registry: how the members reach the registries that images come from. */
#include "base/base.h"
#include "base/reason.h"
#include "base/text/text_file.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/text/registry_name.h"
#include "cli/text/secret_input.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

struct registry_options {
    const char *user;
    bool password_stdin;
    bool no_check;
    struct arg_texts mirrors;
    bool no_mirrors;
    bool plain_http;
    bool tls;
    const char *ca;
    bool no_ca;
};

static int send_request(struct cli *cli, const struct registry_set_request *request,
                        struct err *err)
{
    struct empty reply;
    return cli_call(cli, "registry.set", request, &reply, err);
}

/* --- login -------------------------------------------------------------------------------------
 */

static int ask_login(const struct registry_options *o, char **ret_user, char **ret_password,
                     struct err *err)
{
    char *user = o->user ? str_copy(o->user) : NULL;
    int rv = 0;
    if (!user && o->password_stdin)
        rv = err_set(err, ERR_INVALID, "--password-stdin requires a user name: use -u USER");
    else if (!user)
        rv = line_ask("Username", REGISTRY_USER_MAX, &user, err);
    if (rv == 0 && !*str_or_empty(user))
        rv = err_set(err, ERR_INVALID, "no user name specified: use -u USER");
    if (rv == 0)
        rv = secret_read("Password", REGISTRY_PASSWORD_MAX, ret_password, err);
    if (rv < 0)
        free(user);
    else
        *ret_user = user;
    return rv;
}

static int run_login(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    const struct registry_options *o = options;
    cleanup_free char *name = NULL;
    cleanup_free char *user = NULL;
    char *password = NULL;
    if (registry_name_read(words_n ? words[0] : NULL, &name, err) < 0 ||
        ask_login(o, &user, &password, err) < 0)
        return err->code;
    struct registry_set_request request = {.name = name,
                                           .set_login = true,
                                           .username = user,
                                           .password = password,
                                           .check = !o->no_check};
    int rv = send_request(cli, &request, err);
    secret_free(password);
    if (rv == 0)
        printf("All nodes are logged in to %s as %s.\n", name, user);
    return rv;
}

static const struct command registry_login = {
    .name = "login",
    .usage = "[-u USER] [--password-stdin] [--no-check] [HOST]",
    .summary = "log all nodes in to a registry",
    .details = "Store a user name and a password or access token for the registry HOST (default:\n"
               "docker.io) in the cluster state. The password is encrypted with the cluster key.\n"
               "The connected node first verifies the credentials with the registry. All nodes\n"
               "then use them to pull and push.",
    .examples = "  wherry image registry login registry.example:5000\n"
                "  wherry image registry login -u ci --password-stdin ghcr.io <token.txt\n"
                "  wherry image registry login -u ann\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct registry_options, ARG_TEXT, user, 'u', "username", "USER",
                       "user name (prompted for if omitted)"),
            ARG_OPTION(struct registry_options, ARG_FLAG, password_stdin, 0, "password-stdin", NULL,
                       "read the password from standard input"),
            ARG_OPTION(struct registry_options, ARG_FLAG, no_check, 0, "no-check", NULL,
                       "do not verify the credentials with the registry"),
            ARG_END,
        },
    .options_size = sizeof(struct registry_options),
    .words_max = 1,
    .run = run_login,
};

static int run_logout(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    cleanup_free char *name = NULL;
    (void)options;
    if (registry_name_read(words_n ? words[0] : NULL, &name, err) < 0)
        return err->code;
    int rv =
        send_request(cli, &(struct registry_set_request){.name = name, .set_login = true}, err);
    if (rv == 0)
        printf("All nodes are logged out of %s.\n", name);
    return rv;
}

static const struct command registry_logout = {
    .name = "logout",
    .usage = "[HOST]",
    .summary = "log out of a registry, keeping its mirrors, CA and other settings",
    .details = "Remove the credentials for the registry HOST (default: docker.io) from all\n"
               "nodes. Images that were already pulled are kept. The password may remain in\n"
               "backups and in the Raft log for a while; if that matters, also revoke it at the\n"
               "registry.",
    .examples = "  wherry image registry logout registry.example:5000\n",
    .words_max = 1,
    .run = run_logout,
};

/* --- set ---------------------------------------------------------------------------------------
 */

static int check_set(const struct registry_options *o, struct err *err)
{
    if (o->mirrors.n > 0 && o->no_mirrors)
        return err_set(err, ERR_INVALID, "--mirror and --no-mirrors cannot be used together");
    if (o->plain_http && o->tls)
        return err_set(err, ERR_INVALID, "--plain-http and --tls cannot be used together");
    if (o->ca && o->no_ca)
        return err_set(err, ERR_INVALID, "--ca and --no-ca cannot be used together");
    if (o->mirrors.n == 0 && !o->no_mirrors && !o->plain_http && !o->tls && !o->ca && !o->no_ca)
        return err_set(err, ERR_INVALID,
                       "nothing to set: use --mirror, --plain-http, --ca or an option that resets "
                       "them (see 'wherry help image registry set')");
    return 0;
}

static int run_set(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct registry_options *o = options;
    cleanup_free char *name = NULL;
    cleanup_free char *ca = NULL;
    (void)words_n;
    if (check_set(o, err) < 0 || registry_name_read(words[0], &name, err) < 0 ||
        (o->ca && text_file_read_trimmed(o->ca, REGISTRY_CA_MAX, &ca, err) < 0))
        return err->code;
    if (ca && !strstr(ca, "-----BEGIN CERTIFICATE-----"))
        return err_set(err, ERR_INVALID, "%.150s contains no PEM certificate", o->ca);
    struct registry_set_request request = {
        .name = name,
        .set_mirrors = o->mirrors.n > 0 || o->no_mirrors,
        .mirrors = (char **)(uintptr_t)o->mirrors.items,
        .mirrors_n = o->mirrors.n,
        .set_plain_http = o->plain_http || o->tls,
        .plain_http = o->plain_http,
        .set_ca = o->ca || o->no_ca,
        .ca = ca,
    };
    return send_request(cli, &request, err);
}

static const struct command registry_set = {
    .name = "set",
    .usage = "[--mirror URL]... [--plain-http] [--ca FILE] HOST",
    .summary = "configure access to a registry: mirrors, CA, plain HTTP",
    .details = "Configure how all nodes access the registry HOST. Only the settings that you\n"
               "specify are changed.",
    .examples = "  wherry image registry set --mirror https://mirror.example docker.io\n"
                "  wherry image registry set --ca ca.pem registry.example:5000\n"
                "  wherry image registry set --plain-http 192.168.1.5:5000\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct registry_options, ARG_TEXTS, mirrors, 0, "mirror", "URL",
                       "mirror to try first (repeatable, tried in order)"),
            ARG_OPTION(struct registry_options, ARG_FLAG, no_mirrors, 0, "no-mirrors", NULL,
                       "remove all mirrors"),
            ARG_OPTION(struct registry_options, ARG_FLAG, plain_http, 0, "plain-http", NULL,
                       "disable TLS: passwords and images can be read and altered in transit"),
            ARG_OPTION(struct registry_options, ARG_FLAG, tls, 0, "tls", NULL, "enable TLS again"),
            ARG_OPTION(struct registry_options, ARG_TEXT, ca, 0, "ca", "FILE",
                       "trust the certificates in this PEM file in addition to the system's"),
            ARG_OPTION(struct registry_options, ARG_FLAG, no_ca, 0, "no-ca", NULL,
                       "trust only the system's certificates"),
            ARG_END,
        },
    .options_size = sizeof(struct registry_options),
    .words_min = 1,
    .words_max = 1,
    .run = run_set,
};

/* --- ls, inspect, rm ---------------------------------------------------------------------------
 */

static void add_registry(struct table *table, const struct registry_info *r)
{
    char text[UNITS_TEXT];
    cleanup_buf struct buf mirrors = BUF_INIT;
    for (size_t i = 0; i < r->mirrors_n; i++)
        buf_printf(&mirrors, "%s%s", i ? ", " : "", r->mirrors[i]);
    table_add(table, r->name);
    table_add(table, *str_or_empty(r->username) ? r->username : "-");
    table_add(table, str_equal(r->login, "due") ? "required: log in again" : r->login);
    table_add(table, r->plain_http ? "none" : *str_or_empty(r->ca) ? "custom CA" : "yes");
    table_add(table, r->mirrors_n ? mirrors.data : "-");
    table_add(table, units_ago(r->modified_ms, clock_wall_ms(), text));
}

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    struct registry_list_reply reply;
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    (void)options;
    (void)words_n;
    (void)words;
    if (cli_call(cli, "registry.list", &(struct empty){0}, &reply, err) < 0 ||
        cli_filter(cli, "registry.list", &reply, err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json(cli, &registry_info_type, reply.registries, reply.registries_n);
    } else if (cli->quiet) {
        for (size_t i = 0; i < reply.registries_n; i++)
            puts(reply.registries[i].name);
    } else {
        table_init(&table, (const char *[]){"REGISTRY", "USER", "PASSWORD", "TLS", "MIRRORS",
                                            "CHANGED", NULL});
        for (size_t i = 0; i < reply.registries_n; i++)
            add_registry(&table, &reply.registries[i]);
        table_print(&table, &out);
        table_release(&table);
        fputs(out.data, stdout);
    }
    record_release(&registry_list_reply_type, &reply);
    return 0;
}

static const struct command registry_ls = {
    .name = "ls",
    .usage = "[--filter KEY=VALUE] [--json] [-q] [--stale]",
    .summary = "list registry settings, without passwords",
    .examples = "  wherry image registry ls\n",
    .json = true,
    .filter = true,
    .quiet = true,
    .stale = true,
    .run = run_ls,
};

static int run_inspect(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    struct registry_list_reply reply;
    cleanup_free char *name = NULL;
    const struct registry_info *found = NULL;
    (void)options;
    (void)words_n;
    if (registry_name_read(words[0], &name, err) < 0 ||
        cli_call(cli, "registry.list", &(struct empty){0}, &reply, err) < 0)
        return err->code;
    for (size_t i = 0; i < reply.registries_n; i++)
        if (str_equal(reply.registries[i].name, name))
            found = &reply.registries[i];
    if (found)
        cli_print_json_one(cli, &registry_info_type, found);
    else
        err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_REGISTRY, name,
                       "no settings for registry '%.80s' (see 'wherry image registry ls')", name);
    record_release(&registry_list_reply_type, &reply);
    return found ? 0 : err->code;
}

static const struct command registry_inspect = {
    .name = "inspect",
    .usage = "[--stale] HOST",
    .summary = "show a registry's settings as JSON, without the password",
    .examples = "  wherry image registry inspect docker.io\n",
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .stale = true,
    .run = run_inspect,
};

static int run_rm(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    struct empty reply;
    (void)options;
    for (int i = 0; i < words_n; i++) {
        cleanup_free char *name = NULL;
        if (registry_name_read(words[i], &name, err) < 0 ||
            cli_call(cli, "registry.remove", &(struct name_request){.name = name}, &reply, err) < 0)
            if (cli_next(cli, words_n, err) < 0)
                return err->code;
    }
    return 0;
}

static const struct command registry_rm = {
    .name = "rm",
    .usage = "HOST...",
    .summary = "remove all settings for registries, including credentials",
    .examples = "  wherry image registry rm registry.example:5000\n",
    .words_min = 1,
    .words_max = -1,
    .run = run_rm,
};

const struct command command_registry = {
    .name = "registry",
    .usage = "COMMAND",
    .summary = "manage registry logins, mirrors and CAs for all nodes",
    .examples = "  wherry image registry login -u ann registry.example:5000\n"
                "  wherry image registry set --mirror https://mirror.example docker.io\n"
                "  wherry image registry ls\n",
    .subcommands =
        (const struct command *const[]){&registry_login, &registry_logout, &registry_set,
                                        &registry_ls, &registry_inspect, &registry_rm, NULL},
};
