/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/usage_history.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/moment.h"
#include "cli/text/table.h"
#include "cli/text/units.h"
#include "cluster/api/api_usage.h"

#include <inttypes.h>
#include <time.h>

enum {
    PRINTED_STEPS = 24,
};

static void add_local_time(struct table *table, int64_t ms, bool with_seconds)
{
    const time_t at = (time_t)(ms / 1000);
    char text[32] = "";
    struct tm tm;
    if (localtime_r(&at, &tm) && strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S", &tm) > 0 &&
        !with_seconds)
        text[strlen(text) - strlen(":00")] = '\0';
    table_add(table, text);
}

static void add_cores(struct table *table, int64_t cpu_micro)
{
    table_addf(table, "%.2f", (double)cpu_micro / 1e6);
}

static void add_usage_point(struct table *table, enum usage_kind kind, const struct usage_point *p)
{
    char text[UNITS_TEXT];
    switch (kind) {
    case USAGE_NODE:
        add_cores(table, p->cpu_micro);
        table_addf(table, "%.2f", (double)p->load_milli / 1000);
        table_add(table, units_memory(p->memory_bytes, text));
        table_add(table, units_memory(p->disk_bytes, text));
        return;
    case USAGE_SERVICE:
        add_cores(table, p->cpu_micro);
        table_add(table, units_memory(p->memory_bytes, text));
        table_addf(table, "%" PRId64, p->restarts);
        return;
    case USAGE_SITE:
        table_addf(table, "%" PRId64, p->requests);
        table_addf(table, "%" PRId64, p->errors);
        table_addf(table, "%" PRId64 " ms", (p->latency_us + 500) / 1000);
        return;
    }
}

/* Tables are set apart by an empty line. */
static void add_table(struct table *table, struct buf *out)
{
    buf_puts(out, out->len > 0 ? "\n" : "");
    table_print(table, out);
    table_release(table);
}

static void print_lines(const struct usage_history_reply *reply, struct buf *out)
{
    static const char *const headings[][7] = {
        [USAGE_NODE] = {"NODE", "TIME", "CPUS", "LOAD", "MEMORY", "DISK"},
        [USAGE_SERVICE] = {"SERVICE", "TIME", "CPUS", "MEMORY", "RESTARTS"},
        [USAGE_SITE] = {"SITE", "TIME", "REQUESTS", "ERRORS", "LATENCY"},
    };
    for (size_t i = 0; i < reply->lines_n;) {
        const enum usage_kind kind = reply->lines[i].kind;
        struct table table;
        table_init(&table, headings[kind]);
        for (; i < reply->lines_n && reply->lines[i].kind == kind; i++)
            for (size_t k = 0; k < reply->lines[i].points_n; k++) {
                table_add(&table, reply->lines[i].name);
                add_local_time(&table, reply->lines[i].points[k].at_ms, reply->step_ms < 60000);
                add_usage_point(&table, kind, &reply->lines[i].points[k]);
            }
        add_table(&table, out);
    }
}

static void print_marks(const struct usage_history_reply *reply, struct buf *out)
{
    struct table table;
    if (reply->marks_n == 0)
        return;
    table_init(&table, (const char *[]){"OBJECT", "TIME", "EVENT", NULL});
    for (size_t i = 0; i < reply->marks_n; i++) {
        table_add(&table, reply->marks[i].name);
        add_local_time(&table, reply->marks[i].at_ms, true);
        table_add(&table, reply->marks[i].text);
    }
    add_table(&table, out);
}

int usage_history_print(struct cli *cli, const struct usage_history_options *options,
                        const char *name, struct err *err)
{
    cleanup_of(usage_history_reply) struct usage_history_reply reply = {0};
    cleanup_free char *object = str_copy(str_or_empty(name));
    cleanup_free char *node = str_copy(str_or_empty(options->node));
    cleanup_buf struct buf out = BUF_INIT;
    struct usage_history_request request = {object, node, .steps = cli->json ? 0 : PRINTED_STEPS};
    const int64_t now_ms = clock_wall_ms();
    if ((options->since &&
         moment_parse("--since", options->since, now_ms, &request.since_ms, err) < 0) ||
        (options->until &&
         moment_parse("--until", options->until, now_ms, &request.until_ms, err) < 0) ||
        cli_call(cli, "usage.history", &request, &reply, err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json_one(cli, &usage_history_reply_type, &reply);
    } else {
        print_lines(&reply, &out);
        print_marks(&reply, &out);
        fputs(out.len > 0 ? out.data : "Nothing was recorded in that time.\n", stdout);
    }
    for (size_t i = 0; i < reply.warnings_n; i++)
        cli_warn("%s", reply.warnings[i]);
    if (reply.lines_omitted > 0)
        cli_warn("%" PRId64
                 " less busy services and sites are left out; to see them, name their stack",
                 reply.lines_omitted);
    return 0;
}
