/* SPDX-License-Identifier: Apache-2.0 */
/* image: the images of one member. */
#include "base/base.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/image_transfer.h"
#include "cli/resource/image_commands.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

/* --- load --------------------------------------------------------------------------------------
 */

struct load_options {
    const char *name;
};

static int load(struct cli *cli, const struct load_options *o, char *file, struct err *err)
{
    cleanup_free char *upload = NULL;
    struct job_reply job;
    if (image_upload(cli, file, &upload, err) < 0)
        return err->code;
    struct image_load_request request = {
        .upload = upload,
        .name = (char *)(uintptr_t)o->name,
        .file = strcmp(file, "-") == 0 || str_starts(file, "/dev/") ? NULL : file,
    };
    if (cli_call(cli, "image.load", &request, &job, err) < 0)
        return err_wrap(err, "load %.100s", file);
    int rv = image_follow_job(cli, job.job, NULL, upload, err);
    record_release(&job_reply_type, &job);
    return rv < 0 ? rv : 0; /* the node's message names the file */
}

static int run_load(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct load_options *o = options;
    if (o->name && words_n > 1)
        return err_set(err, ERR_INVALID, "--name requires a single archive, but %d were given",
                       words_n);
    for (int i = 0; i < words_n; i++)
        if (load(cli, o, words[i], err) < 0 && cli_next(cli, words_n, err) < 0)
            return err->code;
    return 0;
}

const struct command command_image_load = {
    .name = "load",
    .usage = "[--name NAME] FILE...",
    .summary = "load an archive (OCI or docker save) into the connected node",
    .details = "Load the images from an archive written by 'docker save' or an OCI tool,\n"
               "compressed or not, into the connected node. Use '-' to read from standard input.",
    .examples = "  wherry image load app.tar\n"
                "  docker save app:1 | wherry image load -\n"
                "  wherry image load --name app:1 oci.tar\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct load_options, ARG_TEXT, name, 0, "name", "NAME",
                       "image name, for an archive that has no name or only a tag"),
            ARG_END,
        },
    .options_size = sizeof(struct load_options),
    .words_min = 1,
    .words_max = -1,
    .run = run_load,
};

/* --- pull --------------------------------------------------------------------------------------
 */

struct pull_options {
    struct arg_texts plain_http;
    const char *node;
    const char *platform;
};

static int run_pull(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct pull_options *o = options;
    struct image_pull_request request = {.name = words[0],
                                         .plain_http = (char **)(uintptr_t)o->plain_http.items,
                                         .plain_http_n = o->plain_http.n,
                                         .platform = (char *)(uintptr_t)o->platform,
                                         .node = (char *)(uintptr_t)o->node};
    struct job_reply job;
    (void)words_n;
    if (cli_call(cli, "image.pull", &request, &job, err) < 0)
        return err->code;
    int rv = image_follow_job(cli, job.job, o->node, NULL, err);
    record_release(&job_reply_type, &job);
    return rv;
}

const struct command command_image_pull = {
    .name = "pull",
    .usage = "[--platform OS/ARCH[/VARIANT]] [--node NODE] [--plain-http HOST[:PORT]]... IMAGE",
    .summary = "pull an image from its registry to a node",
    .examples = "  wherry image pull nginx:1.27\n"
                "  wherry image pull --platform linux/arm64 registry.example/team/app:1\n"
                "  wherry image pull --plain-http 10.0.0.9:5000 10.0.0.9:5000/app:1\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct pull_options, ARG_TEXT, platform, 0, "platform", "OS/ARCH[/VARIANT]",
                       "platform of the image (default: the node's platform)"),
            ARG_OPTION(struct pull_options, ARG_TEXTS, plain_http, 0, "plain-http", "HOST[:PORT]",
                       "registry to reach over HTTP, without TLS"),
            IMAGE_NODE_OPTION(struct pull_options),
            ARG_END,
        },
    .options_size = sizeof(struct pull_options),
    .words_min = 1,
    .words_max = 1,
    .run = run_pull,
};

/* --- push --------------------------------------------------------------------------------------
 */

struct push_options {
    struct arg_texts plain_http;
    const char *node;
};

static int run_push(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct push_options *o = options;
    struct image_push_request request = {.name = words[0],
                                         .plain_http = (char **)(uintptr_t)o->plain_http.items,
                                         .plain_http_n = o->plain_http.n,
                                         .node = (char *)(uintptr_t)o->node};
    struct job_reply job;
    (void)words_n;
    if (cli_call(cli, "image.push", &request, &job, err) < 0)
        return err->code;
    int rv = image_follow_job(cli, job.job, o->node, NULL, err);
    record_release(&job_reply_type, &job);
    return rv;
}

const struct command command_image_push = {
    .name = "push",
    .usage = "[--node NODE] [--plain-http HOST[:PORT]]... IMAGE",
    .summary = "push an image from a node to its registry",
    .details = "Push an image to the registry and repository in its name, exactly as it is\n"
               "stored on the node, so its digest stays the same. Layers that the registry\n"
               "already has are not sent.",
    .examples = "  wherry image push registry.example/team/app:1\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct push_options, ARG_TEXTS, plain_http, 0, "plain-http", "HOST[:PORT]",
                       "registry to reach over HTTP, without TLS"),
            IMAGE_NODE_OPTION(struct push_options),
            ARG_END,
        },
    .options_size = sizeof(struct push_options),
    .words_min = 1,
    .words_max = 1,
    .run = run_push,
};

/* --- ls ----------------------------------------------------------------------------------------
 */

struct node_options {
    const char *node;
    bool pushed;
};

/* "2 containers", "by a service", "no". */
static char *use_of(const struct image_info *image)
{
    const char *damaged = image->damaged ? ", corrupt" : "";
    if (image->containers > 0)
        return str_printf("%" PRId64 " container%s%s", image->containers,
                          image->containers == 1 ? "" : "s", damaged);
    return str_printf("%s%s", image->kept ? "by a service" : "no", damaged);
}

static void add_image(struct table *table, const struct image_info *image)
{
    enum {
        DIGEST_SHOWN = 12
    };
    char size[UNITS_TEXT];
    char created[UNITS_TEXT];
    char name[UNITS_IMAGE];
    const char *digest = str_or_empty(image->digest);
    const char *colon = strchr(digest, ':');
    cleanup_free char *use = use_of(image);
    table_add(table, *str_or_empty(image->name) ? units_image(image->name, name) : "(no name)");
    table_addf(table, "%.*s", DIGEST_SHOWN, colon ? colon + 1 : digest);
    table_add(table, units_size(image->size_bytes, size));
    table_add(table, units_ago(image->created_ms, clock_wall_ms(), created));
    table_add(table, use);
}

static void print_images(const struct cli *cli, const struct image_list_reply *reply)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    for (size_t i = 0; cli->quiet && i < reply->images_n; i++) {
        const struct image_info *image = &reply->images[i];
        puts(*str_or_empty(image->name) ? image->name : str_or_empty(image->digest));
    }
    if (cli->quiet)
        return;
    table_init(&table, (const char *[]){"NAME", "DIGEST", "SIZE", "CREATED", "IN USE", NULL});
    for (size_t i = 0; i < reply->images_n; i++)
        add_image(&table, &reply->images[i]);
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
}

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct node_options *o = options;
    struct image_list_request request = {.node = (char *)(uintptr_t)o->node};
    struct image_list_reply reply;
    (void)words_n;
    (void)words;
    if (o->pushed)
        return image_pushed_list(cli, o->node, err);
    if (cli_call(cli, "image.list", &request, &reply, err) < 0 ||
        cli_filter(cli, "image.list", &reply, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json(cli, &image_info_type, reply.images, reply.images_n);
    else
        print_images(cli, &reply);
    record_release(&image_list_reply_type, &reply);
    return 0;
}

const struct command command_image_ls = {
    .name = "ls",
    .usage = "[--node NODE | --pushed] [--filter KEY=VALUE] [--json] [-q]",
    .summary = "list the images on a node",
    .details = "IN USE shows how many containers use an image, or that a service or one of its\n"
               "earlier revisions needs it. Images in use are kept when disk space runs low.",
    .examples = "  wherry image ls\n"
                "  wherry image ls --node n2\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct node_options, ARG_FLAG, pushed, 0, "pushed", NULL,
                       "list the tags that were pushed to the cluster"),
            IMAGE_NODE_OPTION(struct node_options),
            ARG_END,
        },
    .options_size = sizeof(struct node_options),
    .json = true,
    .filter = true,
    .quiet = true,
    .run = run_ls,
};

/* --- tag and rm --------------------------------------------------------------------------------
 */

static int run_tag(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct node_options *o = options;
    struct image_tag_request request = {
        .image = words[0], .name = words[1], .node = (char *)(uintptr_t)o->node};
    struct image_names_reply reply;
    (void)words_n;
    if (cli_call(cli, "image.tag", &request, &reply, err) < 0)
        return err->code;
    for (size_t i = 0; i < reply.names_n; i++)
        puts(reply.names[i]);
    record_release(&image_names_reply_type, &reply);
    return 0;
}

const struct command command_image_tag = {
    .name = "tag",
    .usage = "[--node NODE] IMAGE NAME",
    .summary = "add a name to an image on a node",
    .details = "IMAGE is a name, a digest or a digest prefix. If NAME already refers to another\n"
               "image, it is moved to this one.",
    .examples = "  wherry image tag app:1 registry.example:5000/team/app:1\n",
    .options =
        (const struct arg_option[]){
            IMAGE_NODE_OPTION(struct node_options),
            ARG_END,
        },
    .options_size = sizeof(struct node_options),
    .words_min = 2,
    .words_max = 2,
    .run = run_tag,
};

static int run_rm(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct node_options *o = options;
    if (o->pushed)
        return image_pushed_remove(cli, o->node, words_n, words, err);
    for (int i = 0; i < words_n; i++) {
        struct image_request request = {.name = words[i], .node = (char *)(uintptr_t)o->node};
        struct image_names_reply reply;
        if (cli_call(cli, "image.remove", &request, &reply, err) < 0) {
            if (cli_next(cli, words_n, err) < 0)
                return err->code;
            continue;
        }
        for (size_t j = 0; j < reply.names_n; j++)
            puts(reply.names[j]);
        record_release(&image_names_reply_type, &reply);
    }
    return 0;
}

const struct command command_image_rm = {
    .name = "rm",
    .usage = "[--node NODE | --pushed] IMAGE...",
    .summary = "remove images from a node",
    .details = "Remove names from images. An image is deleted from disk once it has no name and\n"
               "no container uses it. With a digest or digest prefix, all names of that image\n"
               "are removed.",
    .examples = "  wherry image rm app:1\n"
                "  wherry image rm 3f5c2a\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct node_options, ARG_FLAG, pushed, 0, "pushed", NULL,
                       "remove a pushed tag or NAME@DIGEST from the whole cluster"),
            IMAGE_NODE_OPTION(struct node_options),
            ARG_END,
        },
    .options_size = sizeof(struct node_options),
    .words_min = 1,
    .words_max = -1,
    .run = run_rm,
};
