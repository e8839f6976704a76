/* SPDX-License-Identifier: Apache-2.0 */
/* The tags of the cluster's own registry: listed and removed. */
#include "base/base.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/resource/image_commands.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

static void print_table(const struct push_list_reply *reply)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    table_init(&table, (const char *[]){"NAME", "DIGEST", "FOR", "SIZE", "PUSHED", NULL});
    for (size_t i = 0; i < reply->images_n; i++) {
        const struct pushed_image *image = &reply->images[i];
        const char *colon = strchr(str_or_empty(image->digest), ':');
        char name[UNITS_IMAGE], text[UNITS_TEXT];
        table_add(&table, units_image(str_or_empty(image->name), name));
        table_addf(&table, "%.12s", colon ? colon + 1 : "");
        table_add(&table, *str_or_empty(image->architectures) ? image->architectures : "-");
        table_add(&table, units_size(image->size_bytes, text));
        table_add(&table, units_ago(image->pushed_ms, clock_wall_ms(), text));
    }
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
}

int image_pushed_list(struct cli *cli, const char *node, struct err *err)
{
    cleanup_of(push_list_reply) struct push_list_reply reply = {0};
    if (node || cli->filters.n > 0)
        return err_set(err, ERR_INVALID, "--pushed cannot be used with --node or --filter");
    if (cli_call(cli, "push.list", &(struct empty){0}, &reply, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json(cli, &pushed_image_type, reply.images, reply.images_n);
    else if (!cli->quiet)
        print_table(&reply);
    else
        for (size_t i = 0; i < reply.images_n; i++)
            puts(str_or_empty(reply.images[i].name));
    return 0;
}

int image_pushed_remove(struct cli *cli, const char *node, int n, char **names, struct err *err)
{
    if (node)
        return err_set(err, ERR_INVALID,
                       "--pushed applies to all nodes and cannot be used with --node");
    for (int i = 0; i < n; i++) {
        if (cli_call(cli, "push.remove", &(struct name_request){.name = names[i]},
                     &(struct empty){0}, err) == 0)
            puts(names[i]);
        else if (cli_next(cli, n, err) < 0)
            return err->code;
    }
    return 0;
}
