/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/backup_list.h"

#include "base/base.h"
#include "base/list.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cli/backup/target_list.h"
#include "cli/common/cli.h"
#include "cli/common/filter.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

#define LOCAL "local"

static void print_table(struct table *table)
{
    cleanup_buf struct buf out = BUF_INIT;
    table_print(table, &out);
    table_release(table);
    fputs(out.data, stdout);
}

static const char *or_dash(const char *text)
{
    return *str_or_empty(text) ? text : "-";
}

/* --- the last backups ------------------------------------------------------------------------- */

int backup_list_fetch(struct cli *cli, const char *target, struct offsite_list_reply *ret,
                      struct err *err)
{
    if (target)
        return target_list_require(cli, target, ret, err);
    int rv = target_list_fetch(cli, ret, err);
    if (rv < 0 && rv != ERR_UNSUPPORTED)
        cli_warn("off-site backups are not shown: %s", err->msg);
    return 0;
}

static struct backup_row row_of_file(const struct backup_entry *file)
{
    return (struct backup_row){.node = str_copy(file->node),
                               .path = str_copy(file->path),
                               .cluster = str_copy(file->cluster),
                               .at_ms = file->at_ms,
                               .index = file->index,
                               .size = file->size,
                               .kind = str_copy(LOCAL)};
}

static struct backup_row row_of_job(const struct offsite_job_info *job)
{
    return (struct backup_row){.node = str_copy(job->node),
                               .at_ms = job->at_ms,
                               .size = job->bytes,
                               .kind = str_copy(offsite_kind_names[job->kind]),
                               .target = str_copy(job->target),
                               .name = str_copy(job->name),
                               .stack = str_copy(job->stack),
                               .state = str_copy(offsite_job_state_names[job->state]),
                               .schedule = str_copy(job->schedule),
                               .due_ms = job->due_ms,
                               .method = str_copy(offsite_method_names[job->method]),
                               .snapshot = str_copy(job->snapshot),
                               .note = str_copy(job->note),
                               .error =
                                   str_copy(*str_or_empty(job->error) ? job->error : job->blocked),
                               .reason = str_copy(job->reason),
                               .waits_for = str_copy(job->waits_for)};
}

static void print_jobs(const struct backup_row *rows, size_t n)
{
    struct table table;
    char text[UNITS_TEXT];
    table_init(&table, (const char *[]){"NAME", "TARGET", "NODE", "LAST GOOD", "METHOD", "SIZE",
                                        "STATUS", NULL});
    for (size_t i = 0; i < n; i++) {
        const struct backup_row *row = &rows[i];
        table_add(&table, row->name);
        table_add(&table, row->target);
        table_add(&table, or_dash(row->node));
        table_add(&table, row->at_ms ? units_ago(row->at_ms, clock_wall_ms(), text) : "never");
        table_add(&table, or_dash(row->method));
        table_add(&table, *str_or_empty(row->snapshot) ? units_size(row->size, text) : "-");
        table_addf(&table, "%s%s%s%s%s", row->state,
                   *str_or_empty(row->waits_for) ? ", waiting for " : "",
                   str_or_empty(row->waits_for), *str_or_empty(row->error) ? ": " : "",
                   str_or_empty(row->error));
    }
    print_table(&table);
}

static void print_files(const struct backup_row *rows, size_t n)
{
    struct table table;
    char text[UNITS_TEXT];
    table_init(&table, (const char *[]){"MADE", "NODE", "INDEX", "SIZE", "FILE", NULL});
    for (size_t i = 0; i < n; i++) {
        table_add(&table, units_ago(rows[i].at_ms, clock_wall_ms(), text));
        table_add(&table, rows[i].node);
        table_addf(&table, "%" PRId64, rows[i].index);
        table_add(&table, units_size(rows[i].size, text));
        table_add(&table, rows[i].path);
    }
    print_table(&table);
}

/* The nodes' own backups come first in @rows. */
static void print_text(const struct cli *cli, const struct backup_row *rows, size_t n)
{
    size_t files = 0;
    while (files < n && str_equal(rows[files].kind, LOCAL))
        files++;
    if (cli->quiet) {
        for (size_t i = 0; i < files; i++)
            puts(rows[i].path);
        return;
    }
    if (files < n)
        print_jobs(rows + files, n - files);
    if (files < n && files > 0)
        puts("\nOn the nodes' own disks (state only):");
    if (files == n || files > 0)
        print_files(rows, files);
}

int backup_list_print(struct cli *cli, const struct backup_list_reply *local,
                      const struct offsite_list_reply *offsite, const char *node, struct err *err)
{
    struct backup_row *rows = mem_alloc(local->backups_n + offsite->jobs_n, sizeof(*rows));
    size_t n = 0;
    for (size_t i = 0; i < local->backups_n; i++)
        rows[n++] = row_of_file(&local->backups[i]);
    for (size_t i = 0; i < offsite->jobs_n; i++)
        if (!node || str_equal(offsite->jobs[i].node, node))
            rows[n++] = row_of_job(&offsite->jobs[i]);
    int rv = filter_records(&cli->filters, &backup_row_type, rows, &n, err);
    if (rv == 0 && cli->json)
        cli_print_json(cli, &backup_row_type, rows, n);
    else if (rv == 0)
        print_text(cli, rows, n);
    record_free_list(&backup_row_type, rows, n);
    return rv;
}

/* --- the snapshots of one item ---------------------------------------------------------------- */

static int compare_snapshots(const void *a, const void *b)
{
    const struct offsite_snapshot_info *x = a, *y = b;
    return x->at_ms != y->at_ms ? (x->at_ms < y->at_ms) - (x->at_ms > y->at_ms)
                                : strcmp(x->id, y->id);
}

static int fetch_snapshots(struct cli *cli, const struct offsite_snapshots_request *request,
                           const char *node, struct offsite_snapshots_reply *all, struct err *err)
{
    cleanup_of(offsite_snapshots_reply) struct offsite_snapshots_reply one = {0};
    if (cli_call_within(cli, "offsite.snapshots", request, &one, OFFSITE_CALL_MS, err) < 0)
        return err_wrap(err, "target %s", request->target);
    for (size_t i = 0; i < one.snapshots_n; i++) {
        if (node && !str_equal(one.snapshots[i].node, node))
            continue;
        LIST_ADD(all->snapshots) = one.snapshots[i];
        one.snapshots[i] = (struct offsite_snapshot_info){0};
    }
    return 0;
}

static void print_snapshots(const struct offsite_snapshots_reply *all)
{
    struct table table;
    char text[UNITS_TEXT], time[64];
    table_init(&table,
               (const char *[]){"ID", "TIME", "AGE", "NAME", "METHOD", "SIZE", "TARGET", NULL});
    for (size_t i = 0; i < all->snapshots_n; i++) {
        const struct offsite_snapshot_info *s = &all->snapshots[i];
        clock_format(s->at_ms, time, sizeof(time));
        table_addf(&table, "%.8s", s->id);
        table_addf(&table, "%.19sZ", time);
        table_add(&table, units_ago(s->at_ms, clock_wall_ms(), text));
        table_add(&table, s->name);
        table_add(&table, or_dash(s->method));
        table_add(&table, s->bytes > 0 ? units_size(s->bytes, text) : "-");
        table_add(&table, s->target);
    }
    print_table(&table);
}

static bool is_known(const struct offsite_list_reply *list, const char *name)
{
    for (size_t i = 0; i < list->jobs_n; i++)
        if (str_equal(list->jobs[i].name, name) || str_equal(list->jobs[i].storage, name) ||
            str_equal(list->jobs[i].stack, name))
            return true;
    return false;
}

int backup_list_snapshots(struct cli *cli, const char *target, const char *name, const char *node,
                          struct err *err)
{
    cleanup_of(offsite_list_reply) struct offsite_list_reply list = {0};
    cleanup_of(offsite_snapshots_reply) struct offsite_snapshots_reply all = {0};
    cleanup_free char *wanted = str_copy(name);
    if (target_list_require(cli, target, &list, err) < 0)
        return err->code;
    for (size_t i = 0; i < list.targets_n; i++) {
        struct offsite_snapshots_request request = {.target = list.targets[i].name, .name = wanted};
        if (fetch_snapshots(cli, &request, node, &all, err) < 0 &&
            cli_next(cli, (int)list.targets_n, err) < 0)
            return err->code;
    }
    if (all.snapshots_n == 0 && cli->exit_status == 0 && !node && !is_known(&list, name))
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_BACKUP, name,
                              "no backups of a stack or volume named '%.100s' (see 'wherry backup "
                              "ls')",
                              name);
    if (filter_records(&cli->filters, &offsite_snapshot_info_type, all.snapshots, &all.snapshots_n,
                       err) < 0)
        return err->code;
    if (all.snapshots_n > 1)
        qsort(all.snapshots, all.snapshots_n, sizeof(*all.snapshots), compare_snapshots);
    if (cli->json)
        cli_print_json(cli, &offsite_snapshot_info_type, all.snapshots, all.snapshots_n);
    else if (!cli->quiet)
        print_snapshots(&all);
    for (size_t i = 0; cli->quiet && !cli->json && i < all.snapshots_n; i++)
        puts(all.snapshots[i].id);
    return 0;
}
