/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/restore_follow.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cli/text/progress.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

enum {
    POLL_MS = 200,
    UNREACHABLE_MAX_MS = 120000,
    FAILURES_MAX = 5, /* of a restore that is retried for ever */
    IMAGE_DIGITS = 12,
};

#define GOES_ON "the cluster continues without this command; see 'wherry status'"

char *restore_title(const struct restore_info *restore)
{
    const char *name = str_or_empty(restore->name), *path = str_or_empty(restore->path);
    if (str_equal(restore->kind, "image"))
        return str_printf("%.*s", (int)strlen("sha256:") + IMAGE_DIGITS, name);
    return *name ? str_printf("%s%s%s", name, *path ? "/" : "", path) : str_copy("the cluster");
}

/* Older nodes name no origin. */
static bool is_of_backup(const struct restore_info *restore)
{
    return !*str_or_empty(restore->origin) || str_equal(restore->origin, "backup");
}

static bool has_failed(const struct restore_info *restore)
{
    return str_equal(restore->phase, "failed") || restore->failures >= FAILURES_MAX;
}

static bool is_settled(const struct restore_info *restore)
{
    return str_equal(restore->phase, "done") || restore->waits_for_user || has_failed(restore);
}

static void update(struct restore_info *restore, const struct restore_list_reply *all)
{
    for (size_t i = 0; i < all->restores_n; i++)
        if (all->restores[i].id == restore->id ||
            (str_equal(restore->kind, "image") &&
             str_equal(all->restores[i].name, restore->name))) {
            record_release(&restore_info_type, restore);
            record_copy(&restore_info_type, &all->restores[i], restore);
            return;
        }
    if (is_settled(restore))
        return;
    free(restore->phase);
    free(restore->error);
    restore->phase = str_copy("failed");
    restore->error = str_copy("another restore has replaced it");
}

static void show(struct progress *progress, const struct restore_list_reply *started)
{
    char **lines = mem_alloc(started->restores_n, sizeof(*lines));
    for (size_t i = 0; i < started->restores_n; i++) {
        const struct restore_info *r = &started->restores[i];
        cleanup_free char *title = restore_title(r);
        const bool retries = *str_or_empty(r->error) && !str_equal(r->phase, "failed");
        lines[i] = str_printf("%s: %s%s%s", title, str_or_empty(r->status),
                              retries ? "; last error: " : "", retries ? r->error : "");
    }
    progress_show(progress, lines, started->restores_n);
    for (size_t i = 0; i < started->restores_n; i++)
        free(lines[i]);
    free(lines);
}

/* The timeout is for services and nodes, and only that of a backup includes the download. */
static bool is_copying(const struct restore_info *r)
{
    return !is_of_backup(r) && str_equal(r->phase, "fetching") && r->percent < 100;
}

static int wait_for(struct cli *cli, struct restore_list_reply *started, struct progress *progress,
                    int64_t timeout_ms, struct err *err)
{
    const bool is_backup = started->restores_n == 0 || is_of_backup(started->restores);
    const char *method = is_backup ? "offsite.restores" : "volume.operations";
    int64_t begin_ms = clock_boot_ms();
    for (int64_t heard_ms = begin_ms;; poll(NULL, 0, POLL_MS)) {
        cleanup_of(restore_list_reply) struct restore_list_reply all = {0};
        struct err why = {0};
        bool is_over = cli_call(cli, method, &(struct empty){0}, &all, &why) == 0;
        if (why.code != 0 &&
            (!cli_may_retry(why.code) || clock_boot_ms() - heard_ms > UNREACHABLE_MAX_MS))
            return err_set_from(err, &why, why.code, "%.170s; " GOES_ON, why.msg);
        bool any_failed = false;
        for (size_t i = 0; i < started->restores_n && why.code == 0; i++) {
            update(&started->restores[i], &all);
            is_over &= is_settled(&started->restores[i]);
            any_failed |= has_failed(&started->restores[i]); /* others may wait for it */
            heard_ms = clock_boot_ms();
            if (is_copying(&started->restores[i]))
                begin_ms = heard_ms;
        }
        if (progress)
            show(progress, started);
        if (is_over || any_failed)
            return 0;
        if (timeout_ms > 0 && clock_boot_ms() - begin_ms > timeout_ms)
            return err_set(err, ERR_TIMEOUT, "timed out; " GOES_ON);
    }
}

static void tell(const struct restore_info *r, FILE *out)
{
    cleanup_free char *title = restore_title(r);
    if (r->waits_for_user)
        fprintf(out, "The restore of %s is %s, and then continues.\n", title, r->status);
    if (*str_or_empty(r->kept))
        fprintf(out,
                "The old files of %s are kept in volume %s on %s.\nTo bring them back or delete "
                "them, see 'wherry volume old'.\n",
                title, r->kept, str_or_empty(r->node));
}

static int judge(const struct restore_info *r, struct err *err)
{
    cleanup_free char *title = restore_title(r);
    if (!has_failed(r)) {
        if (*str_or_empty(r->note))
            cli_warn("%s: %s", title, r->note);
        return 0;
    }
    if (!str_equal(r->phase, "failed"))
        cli_warn(
            "the restore is retried until you restore another backup or run 'wherry volume %s %s'",
            r->no_other_data ? "abandon" : "cancel", r->name);
    if (r->code != 0) {
        err_from_peer(err, r->code, r->error, r->reason, r->name);
        return str_equal(r->origin, "move")
                   ? err_wrap(err, "volume %s was not moved to %s", title, str_or_empty(r->node))
                   : err_wrap(err, "volume %s was not changed", title);
    }
    cli_warn("%s: %s", title, str_or_empty(r->error));
    return err_set_reason(err, ERR_FAILED, REASON_RESTORE_FAILED, r->name,
                          "%.200s was not restored", title);
}

static void on_interrupt(int number)
{
    static const char text[] = "\nwherry: " GOES_ON "\n";
    const ssize_t ignored = write(STDERR_FILENO, text, sizeof(text) - 1);
    (void)ignored;
    raise(number);
}

int restore_await(struct cli *cli, struct restore_list_reply *started, int64_t timeout_ms,
                  FILE *out, struct err *err)
{
    const struct sigaction action = {.sa_handler = on_interrupt, .sa_flags = (int)SA_RESETHAND};
    const bool talks = !cli->json && !cli->quiet;
    struct sigaction before;
    struct progress progress;
    fflush(stdout);
    if (sigaction(SIGINT, NULL, &before) == 0 && before.sa_handler != SIG_IGN)
        sigaction(SIGINT, &action, NULL);
    progress_init(&progress, out);
    int rv = wait_for(cli, started, talks ? &progress : NULL, timeout_ms, err);
    progress_end(&progress);
    sigaction(SIGINT, &before, NULL);
    for (size_t i = 0; i < started->restores_n && talks; i++)
        tell(&started->restores[i], out);
    for (size_t i = 0; i < started->restores_n && rv == 0; i++)
        rv = judge(&started->restores[i], err);
    return rv;
}

static void introduce(const struct restore_options *o, const char *what,
                      const struct restore_list_reply *reply, bool lists)
{
    const int64_t now_ms = clock_wall_ms();
    cleanup_free char *backup = backup_time_describe(&reply->backup, now_ms);
    printf("%s %s from %s.\n", o->dry_run ? "Would restore" : "Restoring", what, backup);
    for (size_t i = 0; i < reply->restores_n && lists; i++) {
        const struct restore_info *r = &reply->restores[i];
        cleanup_free char *own = backup_time_describe(&r->backup, now_ms);
        if (!str_equal(r->kind, "image"))
            printf("  %s: %s\n", r->name, own);
    }
}

int restore_follow(struct cli *cli, const struct restore_options *o, const char *what,
                   struct restore_list_reply *reply, bool lists, struct err *err)
{
    const bool talks = !cli->json && !cli->quiet, waits = !o->dry_run && !o->detach;
    if (talks)
        introduce(o, what, reply, lists);
    fflush(stdout);
    for (size_t i = 0; i < reply->notes_n; i++)
        cli_warn("%s", reply->notes[i]);
    for (size_t i = 0; i < reply->restores_n && !waits; i++)
        if (*str_or_empty(reply->restores[i].note))
            cli_warn("%s: %s", reply->restores[i].name, reply->restores[i].note);
    const int rv = waits ? restore_await(cli, reply, o->timeout_ms, stdout, err) : 0;
    if (cli->json)
        cli_print_json_one(cli, &restore_list_reply_type, reply);
    else if (talks && o->detach && !o->dry_run)
        printf("Run 'wherry backup restores' to see its progress.\n");
    return rv;
}

int restore_cancel(struct cli *cli, const struct restore_options *o, char *name, bool backups,
                   struct err *err)
{
    const struct restore_cancel_request request = {
        .name = name, .start_empty = o->start_empty, .backups = backups};
    cleanup_of(restore_cancel_reply) struct restore_cancel_reply reply = {0};
    if (cli_call(cli, "offsite.cancel", &request, &reply, err) < 0)
        return err->code;
    for (size_t i = 0; i < reply.backups_n; i++)
        printf("Canceled the backup job %s.\n", reply.backups[i]);
    if (reply.backups_n == 0)
        printf("Canceled the operation on %s. Files that it has replaced are put back.\n", name);
    return 0;
}
