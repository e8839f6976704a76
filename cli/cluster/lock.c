/* SPDX-License-Identifier: Apache-2.0 */
/* lock, unlock and key: the cluster key. */
#include "base/base.h"
#include "base/text/text_file.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/text/secret_input.h"

enum {
    KEY_TEXT_MAX = 256, /* of what is typed or in a file */
};

/* --- lock --------------------------------------------------------------------------------------
 */

static void wipe(char *text)
{
    if (text)
        explicit_bzero(text, strlen(text));
}

static void print_key(const struct cli *cli, const struct lock_reply *reply, const char *before)
{
    if (cli->quiet) {
        puts(reply->unlock_key);
        return;
    }
    printf("%s\n\n    %s\n\n", before, reply->unlock_key);
    printf("Store this key outside the cluster, for example in a password manager. Without\n"
           "it, once all nodes have restarted, the cluster cannot decrypt its secrets, add\n"
           "nodes or renew certificates. 'wherry cluster lock key' shows the key as long as\n"
           "one node is unlocked.\n");
}

static int set_lock(struct cli *cli, const char *to, const char *before, struct err *err)
{
    struct lock_set_request request = {.to = (char *)(uintptr_t)to};
    struct lock_reply reply;
    if (cli_call(cli, "lock.set", &request, &reply, err) < 0)
        return err->code;
    print_key(cli, &reply, before);
    wipe(reply.unlock_key);
    record_release(&lock_reply_type, &reply);
    return 0;
}

static int run_lock_on(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    (void)options;
    (void)words_n;
    (void)words;
    return set_lock(
        cli, "on",
        "The cluster is locked. After a node restarts, run 'wherry node unlock' on it and\n"
        "enter this unlock key:",
        err);
}

static int run_lock_rotate(struct cli *cli, const void *options, int words_n, char **words,
                           struct err *err)
{
    (void)options;
    (void)words_n;
    (void)words;
    return set_lock(cli, "rotate", "The new unlock key is:", err);
}

static int run_lock_off(struct cli *cli, const void *options, int words_n, char **words,
                        struct err *err)
{
    struct lock_set_request request = {.to = (char[]){"off"}};
    struct lock_reply reply;
    (void)options;
    (void)words_n;
    (void)words;
    if (cli_call(cli, "lock.set", &request, &reply, err) < 0)
        return err->code;
    printf("The lock is off. Each node stores the cluster key on its disk.\n");
    record_release(&lock_reply_type, &reply);
    return 0;
}

static int run_lock_key(struct cli *cli, const void *options, int words_n, char **words,
                        struct err *err)
{
    struct lock_reply reply;
    (void)options;
    (void)words_n;
    (void)words;
    if (cli_call(cli, "lock.key", &(struct empty){0}, &reply, err) < 0)
        return err->code;
    puts(reply.unlock_key);
    wipe(reply.unlock_key);
    record_release(&lock_reply_type, &reply);
    return 0;
}

static const struct command lock_on = {
    .name = "on",
    .usage = "[-q]",
    .summary = "remove the cluster key from all disks and print the unlock key",
    .examples = "  wherry cluster lock on\n",
    .quiet = true,
    .run = run_lock_on,
};

static const struct command lock_off = {
    .name = "off",
    .usage = "",
    .summary = "store the cluster key on the nodes' disks again",
    .examples = "  wherry cluster lock off\n",
    .run = run_lock_off,
};

static const struct command lock_rotate = {
    .name = "rotate",
    .usage = "[-q]",
    .summary = "replace the unlock key; the old one stops working",
    .examples = "  wherry cluster lock rotate\n",
    .quiet = true,
    .run = run_lock_rotate,
};

static const struct command lock_key = {
    .name = "key",
    .usage = "",
    .summary = "show the unlock key (the node must be unlocked)",
    .examples = "  wherry cluster lock key\n",
    .run = run_lock_key,
};

const struct command command_lock = {
    .name = "lock",
    .usage = "COMMAND",
    .summary = "require an unlock key when a node restarts",
    .details = "While the lock is on, no node stores the cluster key on disk, so a stolen disk\n"
               "reveals neither the CA key nor any secret. A restarted node still votes and runs\n"
               "its tasks, but cannot decrypt anything until you run 'wherry node unlock' on it.",
    .examples = "  wherry cluster lock on\n"
                "  wherry cluster lock key\n",
    .subcommands =
        (const struct command *const[]){&lock_on, &lock_off, &lock_rotate, &lock_key, NULL},
};

/* --- unlock ------------------------------------------------------------------------------------
 */

struct unlock_options {
    const char *key_file;
};

static int run_unlock(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct unlock_options *o = options;
    char *key = NULL;
    struct empty reply;
    (void)words_n;
    (void)words;
    int rv = o->key_file ? text_file_read_line(o->key_file, KEY_TEXT_MAX, &key, err)
                         : secret_read("Unlock key", KEY_TEXT_MAX, &key, err);
    if (rv == 0 && !*key)
        rv = err_set(err, ERR_INVALID, "the unlock key is empty");
    if (rv == 0)
        rv =
            cli_call(cli, "lock.open", &(struct lock_open_request){.unlock_key = key}, &reply, err);
    secret_free(key);
    if (rv == 0)
        printf("This node is unlocked.\n");
    return rv;
}

const struct command command_unlock = {
    .name = "unlock",
    .usage = "[--key-file FILE]",
    .summary = "unlock a locked node",
    .details = "Unlock a node that restarted while the cluster is locked. On a terminal, prompt\n"
               "for the unlock key without echoing it. Otherwise read it from the first line of\n"
               "standard input or FILE.",
    .examples = "  wherry node unlock\n"
                "  wherry node unlock --key-file /media/stick/wherry\n"
                "  pass wherry/unlock | wherry node unlock\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct unlock_options, ARG_TEXT, key_file, 0, "key-file", "FILE",
                       "read the key from FILE ('-' for standard input)"),
            ARG_END,
        },
    .options_size = sizeof(struct unlock_options),
    .run = run_unlock,
};

/* --- key ---------------------------------------------------------------------------------------
 */

static int run_key_rotate(struct cli *cli, const void *options, int words_n, char **words,
                          struct err *err)
{
    struct empty reply;
    (void)options;
    (void)words_n;
    (void)words;
    if (cli_call(cli, "key.rotate", &(struct empty){0}, &reply, err) < 0)
        return err->code;
    printf("Rotated the cluster key and re-encrypted all secret data.\n");
    return 0;
}

static const struct command key_rotate = {
    .name = "rotate",
    .usage = "",
    .summary = "rotate the cluster key and re-encrypt all secret data",
    .details = "Replace the key that encrypts secret data in the cluster state, such as the CA\n"
               "key. Do this after you remove a node, or if the key has leaked along with a disk\n"
               "or backup. A majority of the nodes that hold the key must be up. The unlock key\n"
               "does not change. Each node also replaces its WireGuard key.",
    .examples = "  wherry cluster key rotate\n",
    .run = run_key_rotate,
};

const struct command command_key = {
    .name = "key",
    .usage = "COMMAND",
    .summary = "manage the key that encrypts secret data in the cluster state",
    .examples = "  wherry cluster key rotate\n",
    .subcommands = (const struct command *const[]){&key_rotate, NULL},
};
