/* SPDX-License-Identifier: Apache-2.0 */
/* os seed: one machine's settings and join token, in a copy of the disk image or in a volume. */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/text/text_file.h"
#include "cli/machine/node_flags.h"
#include "cli/machine/script.h"
#include "cli/os/kit.h"
#include "cli/os/os.h"
#include "cli/os/seed_file.h"
#include "cli/os/seed_network.h"
#include "cli/text/part_file.h"
#include "cli/text/units.h"

#include <glob.h>
#include <sys/stat.h>

enum {
    TOKEN_MS = 4 * 60 * 60 * 1000,
    SINGLE_USE_LEVEL = 10,
};

struct seed_options {
    const char *name, *output, *interface;
    struct arg_texts addresses, gateways, dns, ntp, ssh_keys, join, labels;
    int64_t ttl_ms;
    bool init, witness, replace, nocloud, force;
};

/* --- settings --------------------------------------------------------------------------------- */

static int set_all(struct seed_file *seed, enum seed_key key, const struct arg_texts *values,
                   struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < values->n && rv == 0; i++)
        rv = seed_file_set(seed, key, values->items[i], err);
    return rv;
}

static int add_key_file(struct seed_file *seed, const char *path, struct err *err)
{
    cleanup_free char *text = NULL;
    if (text_file_read_trimmed(path, SEED_FILE_MAX / 2, &text, err) < 0)
        return err->code;
    for (char *rest = text; rest;) {
        const char *line = strsep(&rest, "\n");
        if (*line != '#' && seed_file_set(seed, SEED_SSH_KEY, line, err) < 0)
            return err_wrap(err, "%.100s", path);
    }
    return 0;
}

static int add_own_keys(struct seed_file *seed, struct err *err)
{
    glob_t found;
    int rv = 0;
    if (glob("~/.ssh/id_*.pub", GLOB_TILDE, NULL, &found) != 0)
        return 0;
    for (size_t i = 0; i < found.gl_pathc && rv == 0; i++)
        if (!str_ends(found.gl_pathv[i], "-cert.pub"))
            rv = add_key_file(seed, found.gl_pathv[i], err);
    globfree(&found);
    return rv;
}

/* Without a key, the node could never be updated. */
static int add_keys(struct seed_file *seed, const struct arg_texts *keys, struct err *err)
{
    int rv = keys->n == 0 ? add_own_keys(seed, err) : 0;
    for (size_t i = 0; i < keys->n && rv == 0; i++)
        rv = strstr(keys->items[i], " AAAA")
                 ? seed_file_set(seed, SEED_SSH_KEY, keys->items[i], err)
                 : add_key_file(seed, keys->items[i], err);
    if (rv == 0 && !seed->values[SEED_SSH_KEY])
        return err_set(err, ERR_INVALID,
                       "found no public ssh key, which updates need: run 'ssh-keygen', or use "
                       "--ssh-key FILE");
    return rv;
}

static int add_daemon_options(struct seed_file *seed, const struct seed_options *o, struct err *err)
{
    cleanup_of(machine_spec) struct machine_spec spec = {
        .role = str_copy(o->witness ? "witness" : NULL)};
    cleanup_free char *options = NULL;
    for (size_t i = 0; i < o->labels.n; i++)
        if (node_flags_add_pair(o->labels.items[i], &spec.labels, &spec.labels_n, err) < 0)
            return err->code;
    if (node_flags_change("", &spec, false, &options, NULL, err) < 0)
        return err->code;
    return seed_file_set(seed, SEED_OPTIONS, options, err);
}

static int read_options(const struct seed_options *o, struct seed_file *seed, struct err *err)
{
    if (!*str_or_empty(o->name))
        return err_set(err, ERR_INVALID, "specify the node's name, as in: --name attic");
    if (o->init && (o->join.n > 0 || o->witness || o->replace || o->ttl_ms))
        return err_set(err, ERR_INVALID,
                       "--init cannot be used with --join, --witness, --replace or --ttl");
    if (seed_file_set(seed, SEED_NAME, o->name, err) < 0 ||
        set_all(seed, SEED_ADDRESS, &o->addresses, err) < 0 ||
        set_all(seed, SEED_GATEWAY, &o->gateways, err) < 0 ||
        seed_file_set(seed, SEED_INTERFACE, o->interface, err) < 0 ||
        set_all(seed, SEED_DNS, &o->dns, err) < 0 || set_all(seed, SEED_NTP, &o->ntp, err) < 0 ||
        set_all(seed, SEED_JOIN, &o->join, err) < 0 ||
        seed_file_set(seed, SEED_INIT, o->init ? "yes" : NULL, err) < 0 ||
        seed_file_set(seed, SEED_REPLACE, o->replace ? "yes" : NULL, err) < 0 ||
        add_daemon_options(seed, o, err) < 0 || seed_file_check(seed, err) < 0 ||
        seed_network_check(seed, err) < 0)
        return err->code;
    return add_keys(seed, &o->ssh_keys, err);
}

/* --- the cluster ------------------------------------------------------------------------------ */

/* The machine would find this out only at its site. */
static int check_unused(struct cli *cli, const struct seed_options *o, const struct seed_file *seed,
                        struct err *err)
{
    cleanup_of(node_list_reply) struct node_list_reply list = {0};
    if (cli_call(cli, "node.list", &(struct empty){0}, &list, err) < 0)
        return err->code;
    for (size_t i = 0; i < list.nodes_n; i++) {
        const struct node_info *node = &list.nodes[i];
        const bool same_name = str_equal(node->name, o->name);
        if (same_name && !o->replace)
            return err_set(err, ERR_EXISTS,
                           "node %s already exists: choose another name, or add --replace to take "
                           "its place once it is down",
                           o->name);
        if (!same_name &&
            (seed_network_has(seed, node->address) || seed_network_has(seed, node->address6)))
            return err_set(err, ERR_EXISTS,
                           "node %s already has that address: choose another --address",
                           node->name);
    }
    return 0;
}

static int create_token(struct cli *cli, const struct seed_options *o, const struct seed_file *seed,
                        struct token_reply *ret, struct err *err)
{
    cleanup_of(status_reply) struct status_reply status = {0};
    if (cli_call(cli, "cluster.status", &(struct empty){0}, &status, err) < 0)
        return err_wrap(err, "get a join token (for a new cluster, use --init)");
    if (!*str_or_empty(status.cluster))
        return err_set(err, ERR_NOTFOUND,
                       "there is no cluster to join: log in to one, or use --init to create one");
    struct token_request request = {.kind = TOKEN_JOIN,
                                    .ttl_ms = o->ttl_ms ? o->ttl_ms : TOKEN_MS,
                                    .witness = o->witness,
                                    .once = status.level >= SINGLE_USE_LEVEL};
    if (check_unused(cli, o, seed, err) < 0 ||
        cli_call(cli, "token.create", &request, ret, err) < 0)
        return err->code;
    if (!ret->once)
        cli_warn("the join token can be used more than once, because single-use tokens require "
                 "0.10.0 on all nodes: after the node has joined, run "
                 "'wherry token rm %" PRId64 "'",
                 ret->id);
    return 0;
}

static int add_token(struct seed_file *seed, const struct token_reply *token, struct err *err)
{
    if (!seed->values[SEED_JOIN] && (seed_file_set(seed, SEED_JOIN, token->address, err) < 0 ||
                                     seed_file_set(seed, SEED_JOIN, token->address6, err) < 0))
        return err->code;
    return seed_file_set(seed, SEED_TOKEN, token->token, err);
}

static void revoke_token(struct cli *cli, const struct token_reply *token)
{
    cleanup_free char *id = str_printf("%" PRId64, token->id);
    struct err ignored; /* nobody has seen it, and it expires */
    cli_call(cli, "token.remove", &(struct name_request){id}, &(struct empty){0}, &ignored);
}

/* --- the file --------------------------------------------------------------------------------- */

/* @disk is NULL for a NoCloud volume. */
static int write_image(const char *disk, const struct seed_file *seed, const char *path,
                       struct err *err)
{
    cleanup_scratch struct scratch scratch = {0};
    cleanup_buf struct buf notes = BUF_INIT;
    if (kit_unpack(&scratch, err) < 0)
        return err->code;
    cleanup_free char *script = str_printf("%s/kit/seed.sh", scratch.path);
    cleanup_subprocess struct subprocess child = {
        .argv = LIST("sh", script, scratch.path, path, seed->values[SEED_NAME], disk)};
    seed_file_format(seed, &child.input);
    if (child.input.len > SEED_FILE_MAX)
        return err_set(err, ERR_TOOBIG, "the settings are too large (limit 64 KiB)");
    return subprocess_run(&child, err) < 0 ? err->code : script_outcome(&child, &notes, err);
}

static int check_disk(const char *disk, const char *output, struct err *err)
{
    struct stat from, to;
    cleanup_free char *inside = str_printf("%s%sdisk.img", disk, str_ends(disk, "/") ? "" : "/");
    if (*disk && file_exists(inside))
        return err_set(err, ERR_INVALID, "%.100s is a directory: specify %.110s", disk, inside);
    if (stat(disk, &from) < 0 || !S_ISREG(from.st_mode))
        return err_set(
            err, ERR_NOTFOUND,
            "no such disk image: %.100s; 'wherry machine os build -o os/' creates os/disk.img",
            disk);
    if (stat(output, &to) == 0 && from.st_dev == to.st_dev && from.st_ino == to.st_ino)
        return err_set(
            err, ERR_INVALID,
            "the output must not be the disk image itself, so that the image stays reusable");
    return 0;
}

static char *first_item(const char *list)
{
    return str_printf("%.*s", (int)strcspn(str_or_empty(list), "\n"), str_or_empty(list));
}

static void print_result(struct cli *cli, const struct seed_options *o,
                         const struct seed_file *seed, const struct token_reply *token,
                         const char *path)
{
    char left[UNITS_TEXT];
    cleanup_of(os_seed_result) struct os_seed_result r = {
        .name = str_copy(o->name),
        .file = str_copy(path),
        .address = first_item(seed->values[SEED_ADDRESS]),
        .join = first_item(seed->values[SEED_JOIN]),
        .init = o->init,
        .token_id = token->id,
        .token_expires_ms = token->expires_ms};
    if (*r.address && !seed->values[SEED_DNS])
        cli_warn("without --dns, the node cannot look up names, such as those of registries");
    if (cli->json) {
        cli_print_json_one(cli, &os_seed_result_type, &r);
        return;
    }
    printf("Wrote %s for node %s.\n", path, o->name);
    printf(o->nocloud ? "Attach it to a machine that boots a copy of disk.img.\n"
                      : "Write it to a disk of at least 4 GB, and boot the machine from that.\n");
    if (o->init)
        printf("It creates a new cluster. To log in, run 'wherry machine add root@%.*s'.\n",
               (int)strcspn(*r.address ? r.address : "ADDRESS", "/"),
               *r.address ? r.address : "ADDRESS");
    else
        printf("It must join within %s. Until then, anyone who has the file can join instead.\n",
               units_duration(o->ttl_ms ? o->ttl_ms : TOKEN_MS, left));
}

static int run_seed(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct seed_options *o = options;
    const char *disk = words_n > 0 ? words[0] : NULL;
    cleanup_seed_file struct seed_file seed = {0};
    cleanup_of(token_reply) struct token_reply token = {0};
    struct part_file file;
    if (o->nocloud == (disk != NULL))
        return err_set(err, ERR_INVALID,
                       "specify either a disk image, such as os/disk.img, or --nocloud");
    if (read_options(o, &seed, err) < 0)
        return err->code;
    cleanup_free char *path =
        o->output ? str_copy(o->output) : str_printf("%s%s.img", o->name, disk ? "" : "-cidata");
    if ((disk && check_disk(disk, path, err) < 0) ||
        kit_require((const struct kit_tool[]){{"mcopy", "mtools"}, {"sfdisk", "fdisk"}, {0}}, err) <
            0 ||
        part_file_begin(&file, path, o->force, err) < 0)
        return err->code;
    int rv = o->init ? 0 : create_token(cli, o, &seed, &token, err);
    if (rv == 0 && token.id)
        rv = add_token(&seed, &token, err);
    if (rv == 0)
        rv = write_image(disk, &seed, file.part, err);
    rv = part_file_end(&file, rv, err);
    if (rv == 0)
        print_result(cli, o, &seed, &token, path);
    else if (token.id)
        revoke_token(cli, &token);
    return rv;
}

#define OPTION(...) ARG_OPTION(struct seed_options, __VA_ARGS__)

const struct command os_seed = {
    .name = "seed",
    .usage = "DISK|--nocloud --name NAME [OPTIONS]",
    .summary = "prepare a copy of the disk image for one machine",
    .details = "Copy DISK to NAME.img, and add the node's settings, your public ssh keys and a\n"
               "single-use join token for the cluster that you are logged in to. A machine that\n"
               "boots the copy joins that cluster. DISK itself does not change.\n\n"
               "With --nocloud, write only the settings, as the small volume NAME-cidata.img for\n"
               "a virtual machine that boots an unchanged copy of the disk image.",
    .examples = "  wherry machine os seed os/disk.img --name attic\n"
                "  wherry machine os seed os/disk.img --name first --init\n"
                "  wherry machine os seed os/disk.img --name shed --address 192.0.2.7/24 \\\n"
                "    --gateway 192.0.2.1 --dns 192.0.2.1\n"
                "  wherry machine os seed --nocloud --name vm1\n",
    .options =
        (const struct arg_option[]){
            OPTION(ARG_TEXT, name, 0, "name", "NAME", "name of the node"),
            OPTION(ARG_TEXT, output, 'o', "output", "FILE",
                   "write to this file (default NAME.img)"),
            OPTION(ARG_FLAG, force, 0, "force", NULL, "overwrite the file if it exists"),
            OPTION(ARG_FLAG, nocloud, 0, "nocloud", NULL,
                   "write a NoCloud volume instead of a disk"),
            OPTION(ARG_FLAG, init, 0, "init", NULL, "create a new cluster instead of joining one"),
            OPTION(ARG_TEXTS, addresses, 0, "address", "IP/LENGTH",
                   "static address (repeatable; default: DHCP)"),
            OPTION(ARG_TEXTS, gateways, 0, "gateway", "IP",
                   "default gateway, required with --address (repeatable)"),
            OPTION(ARG_TEXT, interface, 0, "interface", "NAME|MAC",
                   "use only this network card (default: all that have a link)"),
            OPTION(ARG_TEXTS, dns, 0, "dns", "IP", "name server (repeatable; default: from DHCP)"),
            OPTION(ARG_TEXTS, ntp, 0, "ntp", "HOST",
                   "time server (repeatable; default: from DHCP, or Debian's)"),
            OPTION(ARG_TEXTS, ssh_keys, 0, "ssh-key", "FILE|KEY",
                   "public key that can log in as root (repeatable; default ~/.ssh/id_*.pub)"),
            OPTION(ARG_TEXTS, labels, 0, "label", "KEY=VALUE", "set a node label (repeatable)"),
            OPTION(ARG_FLAG, witness, 0, "witness", NULL,
                   "join as a witness, which votes but runs no tasks"),
            OPTION(ARG_FLAG, replace, 0, "replace", NULL,
                   "replace a node of the same name that is down"),
            OPTION(ARG_TEXTS, join, 0, "join", "ADDRESS[:PORT]",
                   "where the machine reaches the cluster (repeatable; default: a node's address)"),
            OPTION(ARG_DURATION, ttl_ms, 0, "ttl", "DURATION",
                   "how long the join token is valid (default 4h)"),
            ARG_END,
        },
    .options_size = sizeof(struct seed_options),
    .words_max = 1,
    .json = true,
    .linux_only = true,
    .run = run_seed,
};
