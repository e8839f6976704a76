/* SPDX-License-Identifier: Apache-2.0 */
/* status: how the cluster is, and what to do, on one screen. */
#include "base/base.h"
#include "base/time/clock.h"
#include "cli/cluster/status_text.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/target.h"
#include "cli/text/progress.h"

#include <time.h>

enum {
    ANSWER_MS = 10000, /* members wait 1.5 s for each other */
    WATCH_S = 2,
    STATUS_UNWELL = 1,
};

struct status_options {
    bool watch;
};

/* What one member said; in JSON the fields of both are those of one object. */
struct answer {
    struct status_reply status;
    struct health_reply health;
};

static void answer_release(struct answer *a)
{
    record_release(&status_reply_type, &a->status);
    record_release(&health_reply_type, &a->health);
}

static int ask(struct cli *cli, struct answer *ret, struct err *err)
{
    struct answer a = {0};
    const struct empty nothing = {0};
    int64_t begun_ms = clock_boot_ms();
    if (cli_call_within(cli, "cluster.status", &nothing, &a.status, ANSWER_MS, err) < 0) {
        if (clock_boot_ms() - begun_ms >= ANSWER_MS && target_is_local(cli))
            err_set(err, ERR_UNAVAILABLE,
                    "the daemon is not responding; see 'journalctl -u wherry', or query another "
                    "node with -H ADDRESS");
        return err->code;
    }
    int rv = cli_call_within(cli, "cluster.health", &nothing, &a.health, ANSWER_MS, err);
    if (rv < 0)
        answer_release(&a);
    else
        *ret = a;
    return rv;
}

static void print_json(struct cli *cli, const struct answer *a)
{
    size_t n = status_reply_type.fields_n, more = health_reply_type.fields_n;
    struct field *fields = mem_alloc(n + more, sizeof(*fields));
    memcpy(fields, status_reply_type.fields, n * sizeof(*fields));
    for (size_t i = 0; i < more; i++) {
        fields[n + i] = health_reply_type.fields[i];
        fields[n + i].offset += offsetof(struct answer, health);
        fields[n + i].count_offset += offsetof(struct answer, health);
    }
    const struct record_type type = {
        .name = "status", .size = sizeof(*a), .fields = fields, .fields_n = n + more};
    cli_print_json_one(cli, &type, a);
    free(fields);
}

static bool is_well(const struct answer *a)
{
    return str_equal(a->health.health, "well");
}

static void describe(const struct cli *cli, const struct answer *a, struct buf *out)
{
    size_t width = progress_columns(stdout);
    if (!cli->quiet)
        status_text(&a->status, &a->health, clock_wall_ms(), width, out);
    else
        status_text_findings(&a->health, width, out);
}

/* Over what stands there, without a moment of nothing. */
static void redraw(const struct buf *text)
{
    fputs("\033[H", stdout);
    for (const char *line = text->data; line && *line;) {
        size_t len = strcspn(line, "\n");
        printf("%.*s\033[K\n", (int)len, line);
        line += len + (line[len] == '\n');
    }
    fputs("\033[J", stdout);
    fflush(stdout);
}

/* Until it is interrupted. */
static int watch(struct cli *cli, struct err *err)
{
    if (cli->json || !progress_is_terminal(stdout))
        return err_set(err, ERR_INVALID,
                       "--watch requires a terminal and cannot be used with --json");
    for (;;) {
        struct answer a;
        cleanup_buf struct buf text = BUF_INIT;
        if (ask(cli, &a, err) < 0) {
            buf_printf(&text, "%s\n", err->msg);
        } else {
            describe(cli, &a, &text);
            answer_release(&a);
        }
        redraw(&text);
        nanosleep(&(struct timespec){.tv_sec = WATCH_S}, NULL);
    }
}

static int run_status(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct status_options *o = options;
    struct answer a;
    (void)words_n;
    (void)words;
    if (o->watch)
        return watch(cli, err);
    if (ask(cli, &a, err) < 0)
        return err->code;
    if (cli->json) {
        print_json(cli, &a);
    } else {
        cleanup_buf struct buf text = BUF_INIT;
        describe(cli, &a, &text);
        fputs(str_or_empty(text.data), stdout);
        cli->exit_status = is_well(&a) ? 0 : STATUS_UNWELL;
    }
    answer_release(&a);
    return 0;
}

const struct command command_status = {
    .name = "status",
    .usage = "[-w] [-q] [--json]",
    .summary = "show cluster health and anything that needs attention",
    .details = "Show what is broken or needs attention, each with a suggested fix, followed by\n"
               "the cluster and its nodes. This works without a leader: it shows what the\n"
               "connected node knows and what the other nodes report within a short timeout.\n\n"
               "The exit status is 1 if anything is broken or needs attention; with --json,\n"
               "check the 'health' field instead. -q prints only the problems, and nothing when\n"
               "all is well.",
    .examples = "  wherry status\n"
                "  wherry status -w\n"
                "  wherry status -q || mail -s 'the cluster' root\n"
                "  wherry status --json | jq '.[0].findings'\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct status_options, ARG_FLAG, watch, 'w', "watch", NULL,
                       "refresh every two seconds"),
            ARG_END,
        },
    .options_size = sizeof(struct status_options),
    .json = true,
    .quiet = true,
    .run = run_status,
};
