/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/resource/secret_sops_key.h"

#include "base/base.h"
#include "cli/common/cli.h"

struct key_options {
    const char *stack;
    bool rotate;
};

/* Viewers may not create a key, so one that exists is only read. */
static bool find_key(struct cli *cli, const char *stack, struct age_key_info *ret)
{
    cleanup_of(age_key_list_reply) struct age_key_list_reply list = {0};
    struct err ignored; /* creating the key says the same */
    if (cli_call(cli, "age.list", &(struct empty){0}, &list, &ignored) < 0)
        return false;
    for (size_t i = 0; i < list.keys_n; i++)
        if (str_equal(list.keys[i].stack, stack) && str_equal(list.keys[i].state, "current")) {
            record_copy(&age_key_info_type, &list.keys[i], ret);
            return true;
        }
    return false;
}

static int run_key(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct key_options *o = options;
    const struct age_key_request request = {(char *)(uintptr_t)o->stack, o->rotate};
    cleanup_of(age_key_info) struct age_key_info key = {0};
    (void)words_n, (void)words;
    if (o->stack && !*o->stack)
        return err_set(err, ERR_INVALID, "--stack requires the name of a stack");
    if ((o->rotate || !find_key(cli, o->stack, &key)) &&
        cli_call(cli, "age.create", &request, &key, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json_one(cli, &age_key_info_type, &key);
    else
        puts(str_or_empty(key.recipient));
    if (o->rotate)
        cli_warn("The previous key works until the next rotation. Encrypt your files for the new "
                 "one.");
    return 0;
}

const struct command command_secret_key = {
    .name = "key",
    .usage = "[--stack STACK] [--rotate] [--json]",
    .summary = "print the public key to encrypt sops files for",
    .details =
        "Print the cluster's age recipient, and create the key if there is none. Files that\n"
        "sops encrypts for it work as .env, --env-file, env_file and the file of a secret.\n"
        "The private key never leaves the nodes, so add a key of your own to edit the files.\n\n"
        "A token that is limited to stacks can use only the keys of those stacks.",
    .examples = "  wherry secret key\n"
                "  sops encrypt --in-place --age \"$(wherry secret key),$MY_KEY\" .env\n"
                "  wherry secret key --stack shop\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct key_options, ARG_TEXT, stack, 0, "stack", "STACK",
                       "the key that tokens limited to this stack can use"),
            ARG_OPTION(struct key_options, ARG_FLAG, rotate, 0, "rotate", NULL,
                       "create a new key, and delete all but the previous one"),
            ARG_END,
        },
    .options_size = sizeof(struct key_options),
    .json = true,
    .run = run_key,
};
