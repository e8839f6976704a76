/* SPDX-License-Identifier: Apache-2.0 */
/* The command 'backup target set'. It gives the user the recovery key before it creates a
 * repository. */
#include "cli/backup/target_set.h"
#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "base/text/plural.h"
#include "cli/backup/access_options.h"
#include "cli/backup/backup_commands.h"
#include "cli/backup/target_list.h"
#include "cli/common/cli.h"
#include "cli/compose/compose_reader.h"
#include "cli/text/part_file.h"
#include "cli/text/progress.h"
#include "cli/text/units.h"

#include <errno.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

struct set_options {
    const char *name;
    const char *key_out;
    const char *schedule;
    const char *zone;
    struct arg_number hourly, daily, weekly, monthly;
    const char *limit;
    const char *host_paths;
    bool replace;
    bool force;
    struct access_options access;
};

/* --- the request ------------------------------------------------------------------------------ */

static struct offsite_number number_of(const struct arg_number *option)
{
    return (struct offsite_number){.given = option->given, .value = option->value};
}

static int read_settings(const struct set_options *o, struct offsite_set_request *request,
                         struct err *err)
{
    const char *const texts[] = {o->name, o->key_out, o->schedule, o->zone, o->limit};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        if (str_equal(texts[i], ""))
            return err_set(
                err, ERR_INVALID,
                "the value of an option must not be empty: give it one, or omit the option");
    if (o->key_out && o->access.key_file)
        return err_set(err, ERR_INVALID, "--key-file and --key-out cannot be used together");
    if (str_equal(o->key_out, "-"))
        return err_set(err, ERR_INVALID,
                       "--key-out requires a file name, not '-'; omit the option to print the key");
    request->limit_bytes.given = o->limit != NULL;
    if (o->limit && (!compose_size(o->limit, &request->limit_bytes.value) ||
                     (request->limit_bytes.value > 0 && request->limit_bytes.value < 1024)))
        return err_set(err, ERR_INVALID,
                       "--limit requires bytes per second, such as 500k or 10M, or 0 for no limit");
    request->host_paths =
        (struct offsite_number){o->host_paths != NULL, str_equal(o->host_paths, "on")};
    if (o->host_paths && !request->host_paths.value && !str_equal(o->host_paths, "off"))
        return err_set(err, ERR_INVALID, "--host-paths must be on or off");
    request->schedule = str_copy(o->schedule);
    request->zone = str_copy(o->zone);
    request->hourly = number_of(&o->hourly);
    request->daily = number_of(&o->daily);
    request->weekly = number_of(&o->weekly);
    request->monthly = number_of(&o->monthly);
    request->replace = o->replace;
    request->force = o->force;
    return 0;
}

/* The existing target that the command is about, or NULL. */
static const struct offsite_target_info *find_target(const struct offsite_list_reply *list,
                                                     const char *name, const char *url)
{
    if (!name && !url && list->targets_n == 1)
        return &list->targets[0];
    for (size_t i = 0; i < list->targets_n && !name && url; i++)
        if (str_equal(list->targets[i].url, url))
            return &list->targets[i];
    for (size_t i = 0; i < list->targets_n; i++)
        if (str_equal(list->targets[i].name, name ? name : OFFSITE_DEFAULT_NAME))
            return &list->targets[i];
    return NULL;
}

static int check_url(const struct offsite_list_reply *list, const struct offsite_target_info *old,
                     const struct set_options *o, const char *url, struct err *err)
{
    if (!url && !old && list->targets_n > 0 && !o->name)
        return err_set(
            err, ERR_INVALID,
            "cannot tell which of several backup targets to change: choose one with --name");
    if (!url && !old)
        return err_set(err, ERR_INVALID,
                       "a new target requires a URL: s3:https://HOST/BUCKET, sftp:USER@HOST:PATH "
                       "or /PATH");
    for (size_t i = 0; i < list->targets_n && url; i++)
        if (&list->targets[i] != old && str_equal(list->targets[i].url, url))
            return err_set(err, ERR_EXISTS, "target %s already has this URL",
                           list->targets[i].name);
    return 0;
}

static bool keeps_credentials(const struct offsite_target_info *old, const char *url)
{
    return old && old->has_credentials && str_equal(old->url, url);
}

/* Without a URL, the target's own says which options apply, and the environment does not count. */
static int read_access(const struct set_options *o, const char *url,
                       const struct offsite_target_info *old, struct offsite_access *ret,
                       struct err *err)
{
    if (!url && access_options_check(&o->access, old->url, err) < 0)
        return err->code;
    if (access_options_read(&o->access, url, ret, err) < 0)
        return err->code;
    /* The ID of one key pair must not meet the stored secret of another. */
    if (!*ret->access_key_id != !*ret->secret_access_key ||
        (url && str_starts(url, "s3:") && !*ret->access_key_id && !keeps_credentials(old, url)))
        return err_set(err, ERR_INVALID,
                       "S3 requires an access key: set AWS_ACCESS_KEY_ID and "
                       "AWS_SECRET_ACCESS_KEY, or use --s3-key-id and --s3-secret-file");
    return 0;
}

/* --- the recovery key ------------------------------------------------------------------------- */

int target_set_write_key(const char *path, const char *key, struct err *err)
{
    cleanup_access struct offsite_access there = {0};
    cleanup_free char *line = str_printf("%s\n", key);
    struct part_file file;
    if (part_file_check_target(path, err) < 0)
        return err->code;
    if (file_exists(path)) {
        if (access_options_read(&(struct access_options){.key_file = path}, NULL, &there, err) ==
                0 &&
            str_equal(there.recovery_key, key))
            return 0;
        return err_set(err, ERR_EXISTS,
                       "%s exists and is not this cluster's recovery key: choose another file, or "
                       "use the key in it with --key-file",
                       path);
    }
    if (part_file_begin(&file, path, false, err) < 0)
        return err->code;
    int rv = fchmod(file.fd, 0600) < 0 ? -errno : fd_write_all(file.fd, line, strlen(line));
    explicit_bzero(line, strlen(line));
    return part_file_end(&file, rv < 0 ? err_errno(err, -rv, "write %s", path) : 0, err);
}

static char *key_notice(const char *key)
{
    return str_printf(
        "\nRecovery key:\n\n    %s\n\n"
        "Keep it outside the cluster, with the URL and its credentials. Without it, nobody\n"
        "can read the backups. 'wherry backup target key' shows it while the cluster exists.\n",
        key);
}

/* The node goes on when the command ends early, so the user must get the key all the same. */
static const char *parting_notice;

static void on_signal(int number)
{
    /* NOLINTNEXTLINE(bugprone-signal-handler, cert-sig30-c): it only calls write() */
    fd_write_all(STDERR_FILENO, parting_notice, strlen(parting_notice));
    signal(number, SIG_DFL);
    raise(number);
}

/* With NULL, the signals have their default action again. */
static void set_parting_notice(const char *notice)
{
    static const int numbers[] = {SIGINT, SIGTERM};
    if (notice)
        parting_notice = notice;
    for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
        if (signal(numbers[i], notice ? on_signal : SIG_DFL) == SIG_IGN)
            signal(numbers[i], SIG_IGN);
}

/* --- the result ------------------------------------------------------------------------------- */

static void print_content(const struct offsite_set_reply *r)
{
    char size[UNITS_TEXT];
    printf("It gets the cluster state with its secrets and certificates");
    if (r->images > 0)
        printf(", %" PRId64 " image%s or file set%s", r->images, plural(r->images),
               plural(r->images));
    printf(", and %" PRId64 " volume%s", r->volumes, plural(r->volumes));
    if (r->volumes > 0)
        printf(" (%s%s)", r->bytes_cut ? "at least " : "", units_size(r->bytes, size));
    puts(".");
    if (r->excluded_n > 0)
        puts("Not backed up:");
    for (size_t i = 0; i < r->excluded_n; i++)
        printf("  %s\n", r->excluded[i]);
}

static void print_settings(const struct offsite_settings *s)
{
    cleanup_free char *keep = target_list_retention(&s->keep);
    char size[UNITS_TEXT];
    if (str_equal(s->schedule, OFFSITE_OFF))
        printf("Schedule: off.");
    else
        printf("Schedule: \"%s\" (%s).", s->schedule, *str_or_empty(s->zone) ? s->zone : "UTC");
    printf(" Keeps %s.", keep);
    if (s->limit_bytes > 0)
        printf(" Limit: %s/s for each node.", units_memory(s->limit_bytes, size));
    puts(s->host_paths ? " Host paths are included." : "");
    if (s->append_only)
        puts("It is append-only, so no node can delete backups. To free space, run 'wherry backup "
             "prune --repo'.");
}

static void print_text(const struct offsite_set_reply *r, const char *key, const char *key_out)
{
    printf("Target %s: %s%s\n", r->name, r->url,
           r->created ? " (new repository)"
           : r->added ? " (existing repository)"
                      : "");
    if (*str_or_empty(r->host_key))
        printf("From now on the server must have the host key %s.\n", r->host_key);
    print_settings(&r->settings);
    if (r->measured)
        print_content(r);
    if (r->added && !str_equal(r->settings.schedule, OFFSITE_OFF))
        puts("The first backup starts now: see 'wherry backup ls'.");
    if (key_out)
        printf("The recovery key is in %s. Keep it outside the cluster, with the URL and its "
               "credentials.\n",
               key_out);
    cleanup_free char *notice = key && !key_out ? key_notice(key) : NULL;
    fputs(str_or_empty(notice), stdout);
}

static void print_result(struct cli *cli, const struct offsite_set_reply *r, const char *key,
                         const char *key_out)
{
    cleanup_of(target_set_result) struct target_set_result result = {0};
    if (cli->json) {
        record_copy(&offsite_set_reply_type, r, &result.target);
        result.recovery_key = str_copy(key_out ? "" : key);
        cli_print_json_one(cli, &target_set_result_type, &result);
    } else {
        print_text(r, key, key_out);
    }
    for (size_t i = 0; i < r->warnings_n; i++)
        cli_warn("warning: %s", r->warnings[i]);
}

/* @key is shown if it is not known whether the target was set; it may be NULL. */
static int call_set(struct cli *cli, const struct offsite_set_request *request, const char *key,
                    struct offsite_set_reply *ret, struct err *err)
{
    cleanup_free char *shown = key ? key_notice(key) : NULL;
    cleanup_free char *notice =
        str_printf("\nThe target may have been set. It is safe to run the command again.\n%s",
                   str_or_empty(shown));
    struct progress progress;
    char checking[] = "checking the target from every node...";
    progress_init(&progress, stderr);
    if (progress.terminal)
        progress_show(&progress, (char *[]){checking}, 1);
    set_parting_notice(notice);
    int rv = cli_call_within(cli, "offsite.set", request, ret, OFFSITE_CALL_MS, err);
    set_parting_notice(NULL);
    progress_clear(&progress);
    progress_end(&progress);
    if (rv == ERR_UNKNOWN || rv == ERR_TIMEOUT || rv == ERR_IO)
        fputs(notice, stderr);
    return rv;
}

static int set_target(struct cli *cli, const struct set_options *o, bool uses_own_ssh_key,
                      struct offsite_set_request *request, struct err *err)
{
    cleanup_of(offsite_key_reply) struct offsite_key_reply keys = {0};
    cleanup_of(offsite_set_reply) struct offsite_set_reply reply = {0};
    struct offsite_key_request ask = {.name = request->name, .or_next = true};
    bool may_create = *request->access.url || request->replace;
    if (cli_call(cli, "offsite.key", &ask, &keys, err) < 0 ||
        (o->key_out && target_set_write_key(o->key_out, keys.recovery_key, err) < 0))
        return err->code;
    const char *key = may_create && !o->access.key_file ? keys.recovery_key : NULL;
    if (key) {
        free(request->access.recovery_key);
        request->access.recovery_key = str_copy(key);
    }
    int rv = call_set(cli, request, o->key_out ? NULL : key, &reply, err);
    if (rv == 0)
        print_result(cli, &reply, key, o->key_out);
    else if (err->reason == REASON_TARGET_DENIED && uses_own_ssh_key)
        fprintf(stderr,
                "Add this line to ~/.ssh/authorized_keys on the SFTP server, and run the command "
                "again:\n\n%s\n\n",
                keys.ssh_public_key);
    return rv;
}

static int run_set(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct set_options *o = options;
    const char *url = words_n > 0 ? words[0] : NULL;
    cleanup_of(offsite_list_reply) struct offsite_list_reply list = {0};
    cleanup_of(offsite_set_request) struct offsite_set_request request = {0};
    if (read_settings(o, &request, err) < 0 ||
        (url && access_options_check(&o->access, url, err) < 0) ||
        target_list_fetch(cli, &list, err) < 0)
        return err->code;
    const struct offsite_target_info *old = find_target(&list, o->name, url);
    if (old && !*str_or_empty(old->url))
        return err_set(err, ERR_DENIED, "setting a backup target requires the admin role");
    if (check_url(&list, old, o, url, err) < 0 ||
        read_access(o, url, old, &request.access, err) < 0)
        return err->code;
    const char *fallback = o->name ? o->name : OFFSITE_DEFAULT_NAME;
    request.name = str_copy(old ? old->name : fallback);
    bool uses_own_ssh_key =
        url && str_starts(url, "sftp:") && !o->access.sftp_key && !keeps_credentials(old, url);
    int rv = set_target(cli, o, uses_own_ssh_key, &request, err);
    offsite_access_wipe(&request.access);
    return rv;
}

#define KEEP_OPTION(period, fallback)                                                              \
    ARG_OPTION(struct set_options, ARG_NUMBER, period, 0, "keep-" #period, "N",                    \
               "number of " #period " backups to keep (default " #fallback ")")

const struct command command_backup_target_set = {
    .name = "set",
    .usage = "[OPTIONS] [URL]",
    .summary = "add a backup target, or change its settings",
    .details =
        "Back up the cluster state, secrets, images that no registry has, and all volumes\n"
        "to URL, daily by default. URL is s3:https://HOST/BUCKET[/PREFIX],\n"
        "sftp:USER@HOST:PATH, sftp://USER@HOST:PORT//PATH, or a directory that all nodes\n"
        "mount. Every node must be able to reach it, and needs the package restic.\n\n"
        "restic's REST server is rest:https://HOST[/PATH], with RESTIC_REST_USERNAME and\n"
        "RESTIC_REST_PASSWORD. It and S3 may be append-only: see 'wherry help backup prune'.\n\n"
        "The command prints the recovery key, which encrypts everything. Keep it outside\n"
        "the cluster. To use an existing repository, pass its key with --key-file.\n\n"
        "For SFTP without --ssh-key, it prints a key to add to the server's authorized_keys.\n"
        "To change settings or credentials, leave out URL. What you omit stays unchanged.",
    .examples =
        "  wherry backup target set --key-out recovery.key s3:https://s3.example.com/backups\n"
        "  wherry backup target set --name nas sftp:backup@nas.example.com:wherry\n"
        "  wherry backup target set --schedule '30 3 * * *' --zone Europe/Berlin\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct set_options, ARG_TEXT, name, 0, "name", "NAME",
                       "name of the target (default \"default\")"),
            ARG_OPTION(struct set_options, ARG_TEXT, key_out, 0, "key-out", "FILE",
                       "write the recovery key to FILE instead of printing it"),
            ACCESS_OPTIONS(struct set_options),
            ARG_OPTION(struct set_options, ARG_TEXT, schedule, 0, "schedule", "SCHEDULE",
                       "crontab(5) expression, \"@every 6h\" or off (default @daily)"),
            ARG_OPTION(struct set_options, ARG_TEXT, zone, 0, "zone", "ZONE",
                       "time zone of the schedules (default UTC)"),
            KEEP_OPTION(hourly, 24),
            KEEP_OPTION(daily, 7),
            KEEP_OPTION(weekly, 4),
            KEEP_OPTION(monthly, 6),
            ARG_OPTION(struct set_options, ARG_TEXT, limit, 0, "limit", "SIZE",
                       "bytes per second for each node, such as 10M (default 0: no limit)"),
            ARG_OPTION(struct set_options, ARG_TEXT, host_paths, 0, "host-paths", "on|off",
                       "also back up the host paths that services write to (default off)"),
            ARG_OPTION(struct set_options, ARG_FLAG, replace, 0, "replace", NULL,
                       "give an existing target another URL or repository"),
            ARG_OPTION(struct set_options, ARG_FLAG, force, 0, "force", NULL,
                       "set the target even if some nodes cannot use it"),
            ARG_END,
        },
    .options_size = sizeof(struct set_options),
    .words_max = 1,
    .json = true,
    .run = run_set,
};
