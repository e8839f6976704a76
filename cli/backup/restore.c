/* SPDX-License-Identifier: Apache-2.0 */
/* restore: a new cluster from a backup. */
#include "base/base.h"
#include "base/clock.h"
#include "base/file.h"
#include "cli/cluster/backup_file.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/image_transfer.h"

enum {
    RESTORE_MS = 180000, /* to read and check it, write it to disk and lead */
};

struct restore_options {
    bool dry_run;
    bool forget_homes;
    const char *site_key;
};

static const char *plural(int64_t n)
{
    return n == 1 ? "" : "s";
}

static void print_homes(const struct restore_reply *r)
{
    if (r->homes_here)
        printf(
            "  %" PRId64
            " volume%s whose home node had this node's name; tasks wait if the data is not here\n"
            "    (see 'wherry status' and 'wherry volume restore')\n",
            r->homes_here, plural(r->homes_here));
    if (r->homes_away)
        printf("  %" PRId64
               " volume%s waiting for the node with the data to join under its old name\n"
               "    (see 'wherry backup inspect', or use --forget-homes to start them empty)\n",
               r->homes_away, plural(r->homes_away));
    if (r->homes_forgot)
        printf("  %" PRId64 " volume%s starting empty\n", r->homes_forgot, plural(r->homes_forgot));
}

static void print_result(const struct restore_reply *r, bool dry_run, bool has_site_key)
{
    char when[64];
    clock_format(r->from_ms, when, sizeof(when));
    printf("%s %s (index %" PRId64 ", taken %s):\n",
           dry_run ? "Would restore the backup of cluster" : "Restored the backup of cluster",
           r->from, r->from_index, when);
    printf("  %" PRId64 " stack%s with %" PRId64 " service%s\n", r->stacks, plural(r->stacks),
           r->services, plural(r->services));
    print_homes(r);
    for (size_t i = 0; i < r->logins_n; i++)
        printf("  the login for registry %s is lost with the old cluster key; run 'wherry registry "
               "login %s'\n",
               r->logins[i], r->logins[i]);
    printf("  not restored: %" PRId64 " node%s, %" PRId64 " task%s (rescheduled), %" PRId64
           " token%s\n",
           r->members, plural(r->members), r->tasks, plural(r->tasks), r->tokens,
           plural(r->tokens));
    if (r->secrets)
        printf("  %" PRId64 " secret%s to set again with a deploy or 'wherry secret update'; tasks "
               "that need them will wait\n",
               r->secrets, plural(r->secrets));
    if (r->certificates)
        printf("  %" PRId64 " site certificate%s %s\n", r->certificates, plural(r->certificates),
               has_site_key ? "kept"
                            : "to be reissued (no --site-key given); also set up any external\n"
                              "    account or DNS hook again");
    if (dry_run)
        return;
    printf("\n"
           "Created cluster %s with its first node at %s.\n\n",
           r->cluster, r->address);
    printf("To add a node, install Wherry on it and run this there within 24 hours:\n\n");
    printf("  wherry join %s --token %s\n", r->address, r->join_token);
}

static int run_restore(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    const struct restore_options *o = options;
    cleanup_free char *upload = NULL;
    cleanup_buf struct buf site_key = BUF_INIT;
    struct backup_header header;
    struct restore_reply reply;
    (void)words_n;
    /* What is no backup is said before anything of it is sent. */
    if (strcmp(words[0], "-") != 0) {
        int rv = backup_file_check(words[0], &header, err);
        if (rv == ERR_CORRUPT && strstr(words[0], ".tar"))
            cli_warn("to restore a volume, run 'wherry volume restore VOLUME %s'", words[0]);
        if (rv < 0)
            return rv;
        record_release(&backup_header_type, &header);
    }
    if (o->site_key && file_read(o->site_key, 4096, &site_key, err) < 0)
        return err->code;
    if (o->site_key && !*str_or_empty(site_key.data))
        return err_set(err, ERR_INVALID, "%s is empty", o->site_key);
    if (image_upload(cli, words[0], &upload, err) < 0)
        return err->code;
    struct restore_request request = {.upload = upload,
                                      .forget_homes = o->forget_homes,
                                      .dry_run = o->dry_run,
                                      .site_key = site_key.data};
    if (cli_call_within(cli, "cluster.restore", &request, &reply, RESTORE_MS, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json_one(cli, &restore_reply_type, &reply);
    else
        print_result(&reply, o->dry_run, o->site_key);
    record_release(&restore_reply_type, &reply);
    return 0;
}

const struct command command_restore = {
    .name = "restore",
    .usage = "[--dry-run] [--forget-homes] [--site-key FILE] FILE|-",
    .summary = "create a new cluster from a backup, with this machine as its first node",
    .details = "Create a new cluster with the stacks, services, networks, volumes and settings\n"
               "in a backup. The daemon's machine, which must not be in a cluster, becomes the\n"
               "first node. The new cluster has its own CA and keys, so you must join the other\n"
               "nodes and create tokens again.\n\n"
               "Volumes whose home node had this node's name are expected on this machine. Other\n"
               "volumes wait until a node with the name of their home node joins. A backup has\n"
               "no volume contents: tasks wait until their data is back.",
    .examples = "  wherry restore --dry-run cluster.backup\n"
                "  wherry restore cluster.backup\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct restore_options, ARG_FLAG, dry_run, 0, "dry-run", NULL,
                       "only verify the backup and show what would be restored"),
            ARG_OPTION(struct restore_options, ARG_FLAG, forget_homes, 0, "forget-homes", NULL,
                       "start volumes empty on whichever node first needs them"),
            ARG_OPTION(struct restore_options, ARG_TEXT, site_key, 0, "site-key", "FILE",
                       "keep site certificates, using the key from 'wherry ingress key'"),
            ARG_END,
        },
    .options_size = sizeof(struct restore_options),
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .run = run_restore,
};
