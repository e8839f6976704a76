/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/resource/volume_copies.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "cli/resource/volume_address.h"
#include "cli/text/units.h"
#include "store/replication/replication_text.h"

#include <time.h>

enum {
    SWITCH_TIMEOUT_MS = 5 * 60 * 1000,
    SETTLE_MS = 30000, /* for what the nodes do after a move or a removal */
    POLL_NS = 200000000,
    PROMOTE_MS = 45000,
};

void volume_copies_put(const struct copies_info *copies, struct buf *out)
{
    char ago[UNITS_TEXT];
    if (*str_or_empty(copies->second_node))
        buf_printf(out, "%s ", copies->second_node);
    buf_puts(out, *str_or_empty(copies->state) ? copies->state : "-");
    if (copies->percent > 0)
        buf_printf(out, ", %" PRId64 "%%", copies->percent);
    else if (str_equal(copies->state, COPIES_BEHIND) && copies->behind_ms > 0)
        buf_printf(out, " (last current %s)", units_ago(copies->behind_ms, clock_wall_ms(), ago));
}

/* The old primary counts as behind until it has connected again, and status would warn of that. */
static void await_old_primary(struct cli *cli, const char *name)
{
    for (int64_t deadline = clock_boot_ms() + SETTLE_MS; clock_boot_ms() < deadline;) {
        cleanup_of(volume_info) struct volume_info now = {0};
        volume_address_locate(cli, name, &now);
        if (str_equal(now.copies.state, COPIES_CURRENT))
            return;
        nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
    }
    cli_warn("the second copy of %s is not current yet: see 'wherry status'", name);
}

int volume_copies_switch(struct cli *cli, const struct volume_info *volume, char *node,
                         int64_t timeout_ms, struct err *err)
{
    const struct volume_home_request request = {.volume = volume->name, .to = node};
    cleanup_buf struct buf shown = BUF_INIT;
    int64_t deadline = 0;
    if (str_equal(volume->node, node))
        return err_set(err, ERR_INVALID, "volume %s is already on %s", volume->name, node);
    if (cli_call(cli, "volume.home", &request, &(struct empty){0}, err) < 0)
        return err->code;
    do {
        cleanup_of(volume_info) struct volume_info now = {0};
        cleanup_buf struct buf state = BUF_INIT;
        nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
        const bool is_known = volume_address_locate(cli, volume->name, &now);
        const bool arrived = str_equal(now.node, node) && !now.copies.moving && !now.copies.held;
        if (arrived && now.copies.failed)
            return err_set(err, ERR_UNAVAILABLE,
                           "volume %.50s cannot be used on %.30s: %.100s; see 'wherry status'",
                           volume->name, node, str_or_empty(now.copies.error));
        if (arrived && !now.copies.mounting) {
            printf("Volume %s is now on %s.\n", volume->name, node);
            fflush(stdout);
            await_old_primary(cli, volume->name);
            return 0;
        }
        if (!arrived && !now.copies.moving && *str_or_empty(now.copies.error))
            return err_set(err, ERR_BUSY, "cannot move volume %.60s off %.40s: %.140s",
                           volume->name, volume->node, now.copies.error);
        if (is_known && !now.copies.moving && !str_equal(now.node, node))
            return err_set(
                err, ERR_UNAVAILABLE,
                "volume %.60s stays on %.40s, because %.40s was down, paused or drained; "
                "see 'wherry node ls', and try again",
                volume->name, str_or_empty(now.node), node);
        now.copies.behind_ms = 0; /* a growing age is no progress */
        volume_copies_put(&now.copies, &state);
        if (str_equal(state.data, shown.data))
            continue;
        if (now.copies.percent > 0 && !cli->quiet)
            fprintf(stderr, "%s: %s\n", volume->name, state.data);
        buf_reset(&shown);
        buf_puts(&shown, state.data);
        deadline = clock_boot_ms() + (timeout_ms > 0 ? timeout_ms : SWITCH_TIMEOUT_MS);
    } while (clock_boot_ms() < deadline);
    return err_set(
        err, ERR_TIMEOUT,
        "volume %.100s is not on %.60s yet; the move is still pending: see 'wherry status'",
        volume->name, node);
}

void volume_copies_await_removal(struct cli *cli, const char *name)
{
    for (int64_t deadline = clock_boot_ms() + SETTLE_MS; clock_boot_ms() < deadline;) {
        cleanup_of(volume_info) struct volume_info now = {0};
        if (!volume_address_locate(cli, name, &now) ||
            !str_equal(now.copies.state, COPIES_REMOVING))
            return;
        nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
    }
    cli_warn("the copies of %s are still being deleted: see 'wherry volume ls'", name);
}

/* --- promote ---------------------------------------------------------------------------------- */

struct promote_options {
    bool accept_loss;
};

static char *describe_data(int64_t written_ms)
{
    time_t at = written_ms / 1000;
    struct tm tm;
    char date[32], ago[UNITS_TEXT];
    if (written_ms == 0 || !strftime(date, sizeof(date), "%F %T UTC", gmtime_r(&at, &tm)))
        return str_copy("the files in its directory");
    return str_printf("its data as of %s (%s)", date, units_ago(written_ms, clock_wall_ms(), ago));
}

static int run_promote(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    const struct promote_options *o = options;
    const struct volume_promote_request request = {
        .volume = words[0], .node = words[1], .accept_loss = o->accept_loss};
    struct volume_promote_reply reply;
    (void)words_n;
    if (cli_call_within(cli, "volume.promote", &request, &reply, PROMOTE_MS, err) < 0)
        return err->code;
    cleanup_free char *data = describe_data(reply.written_ms);
    if (!reply.done)
        return err_set(err, ERR_CONFLICT,
                       "the copy on %.40s was not promoted, because volume %.60s would keep only "
                       "%s; add --accept-loss to give up any later writes",
                       words[1], words[0], data);
    printf("Volume %s is now on %s, with %s.\n"
           "If another node returns with a copy, that is kept there as %s.old-NUMBER.\n",
           words[0], words[1], data, words[0]);
    return 0;
}

const struct command command_volume_promote = {
    .name = "promote",
    .usage = "[--accept-loss] VOLUME NODE",
    .summary = "use a stale copy of a replicated volume",
    .details =
        "Make the copy on NODE the primary, although it may lack the latest writes. This is\n"
        "for a primary copy that is lost for good while the second one was behind, and for\n"
        "a cluster that was restored or recovered. Without --accept-loss, it only says how\n"
        "old the copy is. No other copy is overwritten or deleted.\n\n"
        "To switch to a copy that is current, use 'wherry volume move'.",
    .examples = "  wherry volume promote shop_db n2\n"
                "  wherry volume promote --accept-loss shop_db n2\n",
    .options = (const struct arg_option[]){ARG_OPTION(struct promote_options, ARG_FLAG, accept_loss,
                                                      0, "accept-loss", NULL,
                                                      "give up the writes that this copy lacks"),
                                           ARG_END},
    .options_size = sizeof(struct promote_options),
    .words_min = 2,
    .words_max = 2,
    .run = run_promote,
};

/* --- release-copies --------------------------------------------------------------------------- */

static int run_release_copies(struct cli *cli, const void *options, int words_n, char **words,
                              struct err *err)
{
    (void)options, (void)words_n;
    return cli->program->release_copies(words[0], words[1], words[2], err);
}

const struct command command_release_copies = {
    .name = "release-copies",
    .usage = "DATA-DIR RUN-DIR CGROUP",
    .details = "systemd runs this to detach replicated volumes when the machine shuts down.",
    .words_min = 3,
    .words_max = 3,
    .local = true,
    .linux_only = true,
    .run = run_release_copies,
};
