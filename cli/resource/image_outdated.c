/* SPDX-License-Identifier: Apache-2.0 */
/* image outdated: which services could run a newer image. */
#include "base/base.h"
#include "base/reason.h"
#include "base/text/plural.h"
#include "cli/common/cli.h"
#include "cli/common/resolve.h"
#include "cli/resource/image_commands.h"
#include "cli/text/table.h"

static size_t count(const struct outdated_reply *reply, enum freshness state)
{
    size_t n = 0;
    for (size_t i = 0; i < reply->images_n; i++)
        n += reply->images[i].state == state;
    return n;
}

/* A node answers after 15 s with what it has, and its questions go on. */
static int ask(struct cli *cli, struct outdated_request *request, struct outdated_reply *ret,
               struct err *err)
{
    enum {
        ROUNDS_MAX = 18
    };
    for (int round = 1;; round++) {
        if (cli_call(cli, "image.outdated", request, ret, err) < 0)
            return err->code;
        size_t pending = count(ret, FRESHNESS_PENDING);
        if (pending == 0 || round == ROUNDS_MAX)
            return 0;
        cli_warn("waiting for the registries of %zu of %zu service%s", pending, ret->images_n,
                 plural((int64_t)ret->images_n));
        record_release(&outdated_reply_type, ret);
        request->cached = true;
    }
}

static void add_row(struct table *table, const struct outdated_image *image)
{
    const char *tags[] = {image->patch, image->minor, image->major};
    const char *reason = str_or_empty(image->reason);
    table_addf(table, "%s.%s", image->stack, image->service);
    table_addf(table, "%.*s", (int)strcspn(image->image, "@"), image->image);
    for (size_t i = 0; i < ARRAY_SIZE(tags); i++)
        table_add(table, *str_or_empty(tags[i]) ? tags[i] : "-");
    table_addf(table, "%s%s%s%s", freshness_names[image->state],
               image->moved ? ", its tag points to a different image" : "", *reason ? ": " : "",
               reason);
}

static void print_table(const struct outdated_reply *reply)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    table_init(&table,
               (const char *[]){"SERVICE", "IMAGE", "PATCH", "MINOR", "MAJOR", "STATE", NULL});
    for (size_t i = 0; i < reply->images_n; i++)
        add_row(&table, &reply->images[i]);
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
}

static int run(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    cleanup_of(outdated_request) struct outdated_request request = {0};
    cleanup_of(outdated_reply) struct outdated_reply reply = {0};
    (void)options;
    if ((words_n > 0 &&
         resolve_name(cli, words[0], RESOLVE_STACK_OR_SERVICE, &request.name, err) < 0) ||
        ask(cli, &request, &reply, err) < 0)
        return err->code;
    if (words_n > 0 && reply.images_n == 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_STACK_OR_SERVICE, words[0],
                              "no such stack or service: %.100s (see 'wherry ls')", words[0]);
    if (cli->json) {
        cli_print_json(cli, &outdated_image_type, reply.images, reply.images_n);
    } else if (cli->quiet) {
        for (size_t i = 0; i < reply.images_n; i++)
            if (reply.images[i].state == FRESHNESS_OUTDATED)
                printf("%s.%s\n", reply.images[i].stack, reply.images[i].service);
    } else {
        print_table(&reply);
    }
    return 0;
}

const struct command command_image_outdated = {
    .name = "outdated",
    .usage = "[--json] [-q] [STACK | SERVICE]",
    .summary = "show which services could run a newer image",
    .details = "Check the registries for tags that now point to a different image, and for newer\n"
               "versions of the same form: 1.27.4-alpine is an update for 1.27.3-alpine, but\n"
               "1.28 and 1.28.0-rc1 are not. An image that is older than the running one is\n"
               "never offered. No layers are downloaded. -q prints only the names of outdated\n"
               "services.\n\n"
               "The names of loaded images stay private: unless the deploy found an image in a\n"
               "registry, it is looked up only when you specify its stack or service.\n\n"
               "Run 'wherry deploy --pull' to pick up a changed tag. For a newer version, edit\n"
               "the Compose file. 'x-wherry: {update: {only: patch}}' does both every day.",
    .examples = "  wherry image outdated\n"
                "  wherry image outdated -q shop\n",
    .words_max = 1,
    .json = true,
    .quiet = true,
    .run = run,
};
