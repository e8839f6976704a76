/* SPDX-License-Identifier: Apache-2.0 */
/* image save, image prune, image check: take images along, and keep those here well. */
#include "base/base.h"
#include "base/text/plural.h"
#include "cli/common/cli.h"
#include "cli/common/image_transfer.h"
#include "cli/resource/image_commands.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

/* --- save --------------------------------------------------------------------------------------
 */

struct save_options {
    const char *output;
    const char *node;
    bool force;
};

static int run_save(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct save_options *o = options;
    return image_download(cli, words, words_n, o->node, o->output ? o->output : "-", o->force, err);
}

const struct command command_image_save = {
    .name = "save",
    .usage = "[--node NODE] [-o FILE] IMAGE...",
    .summary = "save images from a node to an archive",
    .details = "Write a tar archive in the OCI image layout that also contains Docker's\n"
               "manifest.json. Manifests, configs and layers are saved unchanged, so all digests\n"
               "stay the same. Without -o, or with '-o -', the archive goes to standard output.",
    .examples = "  wherry image save -o app.tar app:1 db:2\n"
                "  wherry image save app:1 >app.tar\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct save_options, ARG_TEXT, output, 'o', "output", "FILE",
                       "write to this file"),
            ARG_OPTION(struct save_options, ARG_FLAG, force, 'f', "force", NULL,
                       "overwrite an existing file"),
            IMAGE_NODE_OPTION(struct save_options),
            ARG_END,
        },
    .options_size = sizeof(struct save_options),
    .words_min = 1,
    .words_max = -1,
    .run = run_save,
};

/* --- prune -------------------------------------------------------------------------------------
 */

struct prune_options {
    const char *node;
    bool all;
    bool pushed;
    bool dry_run;
};

static int await(struct cli *cli, const char *verb, const void *request, const char *node,
                 struct job_progress *ret, struct err *err)
{
    struct job_reply job;
    if (cli_call(cli, verb, request, &job, err) < 0)
        return err->code;
    int rv = image_await_job(cli, job.job, node, ret, err);
    record_release(&job_reply_type, &job);
    return rv;
}

static int run_prune(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    const struct prune_options *o = options;
    struct image_prune_request request = {.all = o->all,
                                          .pushed = o->pushed,
                                          .dry_run = o->dry_run,
                                          .node = (char *)(uintptr_t)o->node};
    struct job_progress done;
    char size[UNITS_TEXT];
    (void)words_n;
    (void)words;
    if (await(cli, "image.prune", &request, o->node, &done, err) < 0)
        return err->code;
    for (size_t i = 0; i < done.names_n && !cli->json; i++)
        puts(done.names[i]);
    if (cli->json)
        cli_print_json_one(cli, &job_progress_type, &done);
    else
        fprintf(stderr, "%zu image%s %s, %s %s\n", done.names_n, done.names_n == 1 ? "" : "s",
                o->dry_run ? "would be removed" : "removed", units_size(done.bytes, size),
                o->dry_run ? "would be freed" : "freed");
    record_release(&job_progress_type, &done);
    return 0;
}

const struct command command_image_prune = {
    .name = "prune",
    .usage = "[--all] [--pushed] [--dry-run] [--node NODE] [--json]",
    .summary = "remove unused images",
    .details = "Remove images that no container uses and that no service or earlier revision\n"
               "needs. By default, this removes images stored only by digest (as services pull\n"
               "them) and data left by failed pulls. With --all, it also removes named images.\n\n"
               "What was pushed to the cluster may exist nowhere else, so it stays unless you\n"
               "pass --pushed. That removes it if it has no tag, and with --all in any case.",
    .examples = "  wherry image prune --dry-run\n"
                "  wherry image prune --all\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct prune_options, ARG_FLAG, all, 'a', "all", NULL,
                       "also remove named images"),
            ARG_OPTION(struct prune_options, ARG_FLAG, pushed, 0, "pushed", NULL,
                       "also remove this node's copies of pushed images"),
            ARG_OPTION(struct prune_options, ARG_FLAG, dry_run, 0, "dry-run", NULL,
                       "only show what would be removed"),
            IMAGE_NODE_OPTION(struct prune_options),
            ARG_END,
        },
    .options_size = sizeof(struct prune_options),
    .json = true,
    .run = run_prune,
};

/* --- check -------------------------------------------------------------------------------------
 */

struct check_options {
    const char *node;
    bool repair;
};

static void print_finding(const struct image_finding_record *f)
{
    cleanup_buf struct buf problem = BUF_INIT; /* may have names out of the image */
    text_clean(str_or_empty(f->problem), &problem);
    printf("%s: %s: %s", f->image, f->part, str_or_empty(problem.data));
    if (f->repaired)
        printf(" (repaired)");
    else if (f->fatal)
        printf("; it cannot be run");
    if (*str_or_empty(f->containers))
        printf("; containers created from it keep running with the old files: %s", f->containers);
    putchar('\n');
}

/* How many things are still wrong. */
static size_t print_checked(const struct image_checked *c)
{
    char size[UNITS_TEXT];
    size_t left = 0;
    for (size_t i = 0; i < c->findings_n; i++) {
        print_finding(&c->findings[i]);
        left += !c->findings[i].repaired;
    }
    fprintf(stderr,
            "%" PRId64 " image%s, %" PRId64 " blob%s and %" PRId64
            " layer%s checked, %s read: %s\n",
            c->images, plural(c->images), c->blobs, plural(c->blobs), c->layers, plural(c->layers),
            units_size(c->bytes, size), left ? "problems found" : "all is well");
    return left;
}

static int run_check(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    const struct check_options *o = options;
    struct image_check_request request = {.repair = o->repair, .node = (char *)(uintptr_t)o->node};
    struct job_progress done;
    size_t left = 0;
    (void)words_n;
    (void)words;
    if (await(cli, "image.check", &request, o->node, &done, err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json_one(cli, &image_checked_type, &done.checked);
        for (size_t i = 0; i < done.checked.findings_n; i++)
            left += !done.checked.findings[i].repaired;
    } else {
        left = print_checked(&done.checked);
    }
    record_release(&job_progress_type, &done);
    if (left > 0)
        cli->exit_status = err_exit_status(ERR_CORRUPT);
    return 0;
}

const struct command command_image_check = {
    .name = "check",
    .usage = "[--repair] [--node NODE] [--json]",
    .summary = "verify all images on a node against their digests",
    .details = "Read every blob and every unpacked layer from disk. Corrupt images are reported\n"
               "and are no longer run; containers that already use them keep running. The next\n"
               "pull or load of an image repairs it. --repair does so immediately: it unpacks\n"
               "layers again from their blobs and fetches missing blobs by digest. The exit\n"
               "status is 10 if any problem remains.",
    .examples = "  wherry image check\n"
                "  wherry image check --repair --node n2\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct check_options, ARG_FLAG, repair, 0, "repair", NULL,
                       "repair corrupt images"),
            IMAGE_NODE_OPTION(struct check_options),
            ARG_END,
        },
    .options_size = sizeof(struct check_options),
    .json = true,
    .run = run_check,
};
