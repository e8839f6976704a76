/* SPDX-License-Identifier: Apache-2.0 */
/* volume restore: from an off-site backup, or in its old spelling from an archive. */
#include "base/base.h"
#include "base/time/clock.h"
#include "cli/common/restore_follow.h"
#include "cli/container/container.h"
#include "cli/resource/volume_copy.h"

static int restore_archive(struct cli *cli, const struct restore_options *o, char **words,
                           struct err *err)
{
    if (o->at || o->target || o->from || o->path || o->files_only || o->dry_run || o->detach ||
        o->timeout_ms || cli->json)
        return err_set(
            err, ERR_INVALID,
            "when restoring from an archive, only --node and --force can be used; omit the file to "
            "restore an off-site backup");
    return volume_restore_archive(cli, o->node, o->force, words, err);
}

static int run_volume(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct restore_options *o = options;
    cleanup_of(restore_list_reply) struct restore_list_reply reply = {0};
    struct volume_restore_request request = {.backup.target = TEXT(o->target),
                                             .volume = words[0],
                                             .from = TEXT(o->from),
                                             .path = TEXT(o->path),
                                             .node = TEXT(o->node),
                                             .files_only = o->files_only,
                                             .dry_run = o->dry_run};
    if (words_n == 2)
        return restore_archive(cli, o, words, err);
    if (!o->at)
        return err_set(err, ERR_INVALID,
                       "no backup was selected: choose an off-site backup with --at TIME or --at "
                       "latest; for an archive, "
                       "use 'wherry volume import'");
    if (o->path && o->path[strspn(o->path, "./")] == '\0')
        return err_set(err, ERR_INVALID, "--path must name a file or directory in the volume");
    if (backup_time_parse(o->at, clock_wall_ms(), &request.backup, err) < 0 ||
        cli_call_within(cli, "offsite.restore", &request, &reply, RESTORE_CALL_MS, err) < 0)
        return err->code;
    cleanup_free char *what =
        reply.restores_n > 0 ? restore_title(reply.restores) : str_copy(words[0]);
    return restore_follow(cli, o, what, &reply, false, err);
}

const struct command command_volume_restore = {
    .name = "restore",
    .usage = "[OPTIONS] VOLUME --at TIME",
    .summary = "restore a volume from an off-site backup",
    .details = "Restore the newest off-site backup that is not later than TIME. The volume is\n"
               "created if it does not exist.\n\n"
               "The files are prepared and verified while the volume's services keep running.\n"
               "Those stop only while the files are replaced, and the old files are kept. Ctrl-C\n"
               "does not stop the restore; 'wherry volume cancel' does. A database that was\n"
               "backed up with a dump starts empty and loads the dump, while the other services\n"
               "of its stack and its networks are stopped.\n\n"
               "With a FILE after VOLUME, this is the old spelling of 'wherry volume import'.",
    .examples = "  wherry volume restore shop_db --at \"2 hours ago\"\n"
                "  wherry volume restore shop_uploads --at latest --path 2026/logo.png\n"
                "  wherry volume restore old_uploads --from shop_uploads --at 2026-11-27\n",
    .options =
        (const struct arg_option[]){
            RESTORE_OPTIONS,
            RESTORE_OPTION(ARG_TEXT, path, 0, "path", "PATH",
                           "restore only this file or directory"),
            RESTORE_OPTION(ARG_TEXT, from, 0, "from", "VOLUME", "use the backups of this volume"),
            RESTORE_OPTION(ARG_TEXT, node, 0, "node", "NAME",
                           "node that gets the volume (default: its home)"),
            RESTORE_OPTION(ARG_FLAG, force, 'f', "force", NULL,
                           "only for the old spelling with FILE"),
            ARG_END},
    .options_size = sizeof(struct restore_options),
    .words_min = 1,
    .words_max = 2,
    .json = true,
    .run = run_volume,
};
