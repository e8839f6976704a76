/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/web/metrics_offsite.h"

#include "base/base.h"

/* A job's value, or a negative number if it has none. */
typedef int64_t (*job_value_cb)(const struct offsite_job_info *job);

static int64_t last_success(const struct offsite_job_info *job)
{
    return job->at_ms > 0 ? job->at_ms / 1000 : -1;
}

static int64_t failures(const struct offsite_job_info *job)
{
    return job->state == BACKUP_FAILED ? job->failures : 0;
}

static int64_t overdue(const struct offsite_job_info *job)
{
    return job->state == BACKUP_OVERDUE;
}

static int64_t size(const struct offsite_job_info *job)
{
    return *str_or_empty(job->snapshot) ? job->bytes : -1;
}

static int64_t added(const struct offsite_job_info *job)
{
    return *str_or_empty(job->snapshot) ? job->added_bytes : -1;
}

static const struct {
    const char *name, *help;
    job_value_cb value;
} job_metrics[] = {
    {"wherry_offsite_last_success_timestamp_seconds",
     "Start of the last good off-site backup, drill or prune.", last_success},
    {"wherry_offsite_consecutive_failures", "Runs of a backup job that have failed in a row.",
     failures},
    {"wherry_offsite_overdue", "1 if a backup or drill is overdue.", overdue},
    {"wherry_offsite_size_bytes", "Size of the files in the last good backup.", size},
    {"wherry_offsite_added_bytes", "Data that the last good backup added to the target.", added},
};

static void describe(struct buf *out, const char *name, const char *help)
{
    buf_printf(out, "# HELP %s %s\n# TYPE %s gauge\n", name, help, name);
}

/* Of these, only the name of a project file can have special characters. */
static void put_labels(const struct offsite_job_info *job, struct buf *out)
{
    buf_printf(out, "{target=\"%s\",kind=\"%s\",stack=\"%s\",name=\"", job->target,
               offsite_kind_names[job->kind], str_or_empty(job->stack));
    for (const char *c = job->name; *c; c++) {
        if (strchr("\\\"\n", *c))
            buf_putc(out, '\\');
        buf_putc(out, (char)(*c == '\n' ? 'n' : *c));
    }
    buf_puts(out, "\"}");
}

void metrics_offsite(const struct offsite_list_reply *report, struct buf *out)
{
    const char *damaged = "wherry_offsite_damaged";
    describe(out, damaged, "1 if a backup target has damaged data that is not repaired yet.");
    for (size_t i = 0; i < report->targets_n; i++)
        buf_printf(out, "%s{target=\"%s\"} %d\n", damaged, report->targets[i].name,
                   report->targets[i].damaged);
    for (size_t m = 0; m < ARRAY_SIZE(job_metrics); m++) {
        describe(out, job_metrics[m].name, job_metrics[m].help);
        for (size_t i = 0; i < report->jobs_n; i++) {
            int64_t value = job_metrics[m].value(&report->jobs[i]);
            if (value < 0)
                continue;
            buf_puts(out, job_metrics[m].name);
            put_labels(&report->jobs[i], out);
            buf_printf(out, " %" PRId64 "\n", value);
        }
    }
}
