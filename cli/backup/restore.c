/* SPDX-License-Identifier: Apache-2.0 */
/* restore: a new cluster from a backup. */
#include "base/base.h"
#include "base/text/text_file.h"
#include "base/time/clock.h"
#include "cli/backup/cluster_restore.h"
#include "cli/cluster/backup_file.h"
#include "cli/cluster/join_text.h"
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
    const char *old_key;
    struct cluster_restore_options restore;
    struct access_options access;
    bool start, status;
    bool request; /* from 'machine add', on standard input */
    int64_t timeout_ms;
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
               "    (see 'wherry cluster backup inspect', or use --forget-homes to start them "
               "empty)\n",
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
        printf("  the login for registry %s is lost with the old cluster key; run 'wherry image "
               "registry login %s'\n",
               r->logins[i], r->logins[i]);
    printf("  not restored: %" PRId64 " node%s, %" PRId64 " task%s (rescheduled), %" PRId64
           " token%s\n",
           r->members, plural(r->members), r->tasks, plural(r->tasks), r->tokens,
           plural(r->tokens));
    if (r->secrets)
        printf("  %" PRId64 " secret%s to set again with a deploy or 'wherry secret update'; tasks "
               "that need them will wait\n"
               "    (only --old-key keeps them, also generated secrets and the keys for sops)\n",
               r->secrets, plural(r->secrets));
    if (r->certificates)
        printf("  %" PRId64 " site certificate%s %s\n", r->certificates, plural(r->certificates),
               has_site_key ? "kept"
                            : "to be reissued (no --site-key given); also set up any external\n"
                              "    account, DNS provider or DNS hook again");
    if (r->git_sources)
        printf("  %" PRId64 " git source%s paused; set any keys, tokens and webhook secrets again, "
               "and once\n    the data is back, run 'wherry git resume NAME'\n",
               r->git_sources, plural(r->git_sources));
    if (dry_run)
        return;
    printf("\n"
           "Created cluster %s with its first node at %s.\n\n",
           r->cluster, r->address);
    printf("To add a node, install Wherry on it and run this there within 24 hours:\n\n");
    join_text_print(r->address, NULL, r->join_token);
}

/* A NULL @path is an option that was not given. */
static int read_key(const char *path, char **ret, struct err *err)
{
    if (path && text_file_read_trimmed(path, 4096, ret, err) < 0)
        return err->code;
    return path && !**ret ? err_set(err, ERR_INVALID, "%s is empty", path) : 0;
}

static int restore_file(struct cli *cli, const struct restore_options *o, char **words,
                        struct err *err)
{
    cleanup_free char *upload = NULL;
    cleanup_free char *site_key = NULL;
    cleanup_free char *old_key = NULL;
    struct backup_header header;
    struct restore_reply reply;
    /* What is no backup is said before anything of it is sent. */
    if (strcmp(words[0], "-") != 0) {
        int rv = backup_file_check(words[0], &header, err);
        if (rv == ERR_CORRUPT && strstr(words[0], ".tar"))
            cli_warn("to restore a volume, run 'wherry volume import VOLUME %s'", words[0]);
        if (rv < 0)
            return rv;
        record_release(&backup_header_type, &header);
    }
    if (read_key(o->site_key, &site_key, err) < 0 || read_key(o->old_key, &old_key, err) < 0)
        return err->code;
    if (image_upload(cli, words[0], &upload, err) < 0)
        return err->code;
    struct restore_request request = {.upload = upload,
                                      .forget_homes = o->forget_homes,
                                      .dry_run = o->dry_run,
                                      .site_key = site_key,
                                      .old_key = old_key};
    if (cli_call_within(cli, "cluster.restore", &request, &reply, RESTORE_MS, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json_one(cli, &restore_reply_type, &reply);
    else
        print_result(&reply, o->dry_run, o->site_key);
    record_release(&restore_reply_type, &reply);
    return 0;
}

static void print_next_steps(const struct cluster_restore_info *info)
{
    if (*str_or_empty(info->join_token)) {
        printf("\nCreated cluster %s with its first node at %s.\n\n"
               "To add a node, install Wherry on it and run this there within 24 hours:\n\n",
               info->cluster, info->address);
        join_text_print(info->address, NULL, info->join_token);
    }
    if (*str_or_empty(info->cluster) && info->held)
        printf("\n"
               "Nothing runs yet. Once all nodes have joined, restore the data and start the\n"
               "services with:\n\n"
               "  wherry cluster restore --start\n");
}

static int create_from_target(struct cli *cli, const struct restore_options *o,
                              struct cluster_restore_info *ret, struct err *err)
{
    cleanup_restore_request struct cluster_restore_request request = {.alone = o->start,
                                                                      .dry_run = o->dry_run};
    int rv = o->request ? cluster_restore_request_receive(&request, err)
                        : cluster_restore_read(&o->restore, &o->access, &request, err);
    if (rv < 0)
        return rv;
    return cli_call_within(cli, "offsite.cluster_restore", &request, ret, CLUSTER_RESTORE_CALL_MS,
                           err);
}

static int restore_target(struct cli *cli, const struct restore_options *o, struct err *err)
{
    cleanup_of(cluster_restore_info) struct cluster_restore_info info = {0};
    int rv = o->restore.url || o->request
                 ? create_from_target(cli, o, &info, err)
                 : cli_call(cli, "offsite.cluster_status", &(struct empty){0}, &info, err);
    bool starts = o->start && !o->dry_run;
    if (rv == 0 && starts) {
        record_release(&cluster_restore_info_type, &info);
        rv = cluster_restore_start(cli, o->timeout_ms, &info, err);
    }
    if (rv == 0 && (cli->json || o->request)) { /* its errors stay plain text */
        cli_print_json_one(cli, &cluster_restore_info_type, &info);
    } else if (rv == 0 && !starts) {
        cluster_restore_print(&info);
        print_next_steps(&info);
    }
    return rv;
}

static int run_restore(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    const struct restore_options *o = options;
    bool from_target = o->restore.url || o->start || o->status || o->request;
    if (cluster_restore_check_unused(&o->restore, &o->access, "--from", err) < 0)
        return err->code;
    if (o->timeout_ms && !o->start)
        return err_set(err, ERR_INVALID, "--timeout requires --start");
    if (!from_target)
        return words_n > 0 ? restore_file(cli, o, words, err)
                           : err_set(err, ERR_INVALID,
                                     "specify a backup FILE, or a backup target with --from URL");
    if (words_n > 0 || o->forget_homes || o->site_key)
        return err_set(err, ERR_INVALID,
                       "a backup FILE, --forget-homes and --site-key cannot be used with --from, "
                       "--start or --status");
    if (o->old_key)
        return err_set(err, ERR_INVALID,
                       "--old-key requires a backup FILE; an off-site backup has its own key");
    if (o->status && (o->restore.url || o->start))
        return err_set(err, ERR_INVALID, "--status cannot be used with --from or --start");
    if (o->dry_run && !o->restore.url)
        return err_set(err, ERR_INVALID, "--dry-run requires a backup FILE or --from URL");
    return restore_target(cli, o, err);
}

#define OPTION(...) ARG_OPTION(struct restore_options, __VA_ARGS__)

const struct command command_restore = {
    .name = "restore",
    .usage = "[OPTIONS] FILE|- | --from URL --key-file KEY | --start | --status",
    .summary = "create a new cluster from a backup, with this machine as its first node",
    .details = "Create a new cluster with the stacks, services, networks, volumes and settings\n"
               "in a backup. The daemon's machine, which must not be in a cluster, becomes the\n"
               "first node. The new cluster has its own CA and keys, so you must join the other\n"
               "nodes and create tokens again.\n\n"
               "Volumes whose home node had this node's name are expected on this machine. Other\n"
               "volumes wait until a node with the name of their home node joins. A backup has\n"
               "no volume contents: tasks wait until their data is back.\n\n"
               "With --from, restore an off-site backup instead, which also has the volumes,\n"
               "secrets, images and certificates. Nothing runs until you have joined the other\n"
               "nodes and run 'wherry cluster restore --start'. 'wherry machine add --restore'\n"
               "does all of that in one command. Data that a node still has is used unless its\n"
               "backup is newer, or you choose a time with --at.",
    .examples = "  wherry cluster restore --dry-run cluster.backup\n"
                "  wherry cluster restore cluster.backup\n"
                "  wherry cluster restore --from s3:https://HOST/BUCKET --key-file KEY --start\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct restore_options, ARG_FLAG, dry_run, 0, "dry-run", NULL,
                       "only verify the backup and show what would be restored"),
            ARG_OPTION(struct restore_options, ARG_FLAG, forget_homes, 0, "forget-homes", NULL,
                       "start volumes empty on whichever node first needs them"),
            ARG_OPTION(struct restore_options, ARG_TEXT, site_key, 0, "site-key", "FILE",
                       "keep site certificates, using the key from 'wherry ingress key'"),
            OPTION(ARG_TEXT, old_key, 0, "old-key", "FILE",
                   "keep secrets, using the old cluster.key or unlock key"),
            OPTION(ARG_TEXT, restore.url, 0, "from", "URL",
                   "restore from the backup target at URL"),
            CLUSTER_RESTORE_OPTIONS(struct restore_options),
            OPTION(ARG_FLAG, start, 0, "start", NULL,
                   "restore the data, start the services, and wait for them"),
            OPTION(ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",
                   "stop waiting after so long without progress (default 2m)"),
            OPTION(ARG_FLAG, status, 0, "status", NULL, "show how far the restore has come"),
            OPTION(ARG_FLAG, request, 0, "request", NULL, NULL),
            ARG_END,
        },
    .options_size = sizeof(struct restore_options),
    .words_max = 1,
    .json = true,
    .run = run_restore,
};
