/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/autoscale.h"

#include "base/base.h"
#include "base/text/plural.h"

#include <sys/param.h>

enum {
    SAMPLES_PER_UP_DELAY = 3,
    SATURATED_PERCENT = 95,
    PROBLEM_UP_DELAYS = 4, /* a problem is reported, or withdrawn, after so many */
};

static int64_t up_delay_ms(const struct autoscale *a)
{
    return a->up_delay_ms ? a->up_delay_ms : AUTOSCALE_UP_DELAY_MS;
}

int64_t autoscale_down_delay_ms(const struct autoscale *settings)
{
    return settings->down_delay_ms ? settings->down_delay_ms : AUTOSCALE_DOWN_DELAY_MS;
}

int64_t autoscale_warm_up_ms(const struct autoscale *settings)
{
    return settings->warm_up_ms ? settings->warm_up_ms : AUTOSCALE_WARM_UP_MS;
}

int64_t autoscale_period_ms(const struct autoscale *settings)
{
    int64_t ms = up_delay_ms(settings) / SAMPLES_PER_UP_DELAY;
    return MAX(AUTOSCALE_DELAY_MIN_MS, MIN(ms, AUTOSCALE_PERIOD_MAX_MS));
}

int64_t autoscale_ceiling(const struct autoscale_input *in)
{
    return in->quota_max > 0 ? MIN(in->quota_max, in->settings.max) : in->settings.max;
}

void autoscale_sum_cpu(const struct autoscale_task_cpu *tasks, size_t n,
                       struct autoscale_sample *sample)
{
    int64_t warm_micro = 0, warm = 0;
    for (size_t i = 0; i < n; i++) {
        warm_micro += tasks[i].warm ? tasks[i].cpu_micro : 0;
        warm += tasks[i].warm;
    }
    const int64_t average = warm > 0 ? warm_micro / warm : 0;
    sample->cpu_micro = sample->cpu_all_micro = 0;
    for (size_t i = 0; i < n; i++) {
        sample->cpu_micro += tasks[i].warm ? tasks[i].cpu_micro : MIN(tasks[i].cpu_micro, average);
        sample->cpu_all_micro += tasks[i].cpu_micro;
    }
}

/* --- what a sample needs ---------------------------------------------------------------------- */

/* One percent of a task's CPU. */
static int64_t percent_micro(const struct autoscale_input *in)
{
    return (in->cpu_limit_milli > 0 ? in->cpu_limit_milli : 1000) * 10;
}

/* Tasks that carry @load at @percent of @target each. */
static int64_t tasks_for(int64_t load, int64_t target, int64_t percent)
{
    return target > 0 ? howmany(load * 100, target * percent) : 0;
}

int64_t autoscale_need(const struct autoscale_input *in, const struct autoscale_sample *s)
{
    const struct autoscale *a = &in->settings;
    int64_t by_cpu = tasks_for(s->cpu_micro, a->cpu_percent * percent_micro(in), 100);
    /* Tasks that get all the CPU they can hide how much more the load would take. */
    if (by_cpu > 0 && a->cpu_percent <= AUTOSCALE_CPU_OF_LIMIT_MAX &&
        s->cpu_micro >= s->serving * SATURATED_PERCENT * percent_micro(in))
        by_cpu = MAX(by_cpu, 2 * s->serving);
    return MAX(by_cpu, tasks_for(s->requests_milli, a->requests_milli, 100));
}

static int64_t need_to_stay(const struct autoscale_input *in, const struct autoscale_sample *s)
{
    const struct autoscale *a = &in->settings;
    const int64_t by_cpu =
        tasks_for(s->cpu_all_micro, a->cpu_percent * percent_micro(in), AUTOSCALE_DOWN_PERCENT);
    const int64_t by_requests =
        tasks_for(s->requests_milli, a->requests_milli, AUTOSCALE_DOWN_PERCENT);
    return MAX(autoscale_need(in, s), MAX(by_cpu, by_requests));
}

/* --- up --------------------------------------------------------------------------------------- */

/* How many of the last up-delay's samples need at least @count tasks. */
static int64_t votes_for(const struct autoscale_input *in, const struct autoscale_history *h,
                         int64_t count)
{
    int64_t votes = 0;
    for (size_t i = 0; i < MIN(h->recent_n, AUTOSCALE_RECENT_MAX); i++)
        votes += h->last_ms - h->recent[i].at_ms < up_delay_ms(&in->settings) &&
                 autoscale_need(in, &h->recent[i]) >= count;
    return votes;
}

static void decide_up(const struct autoscale_input *in, const struct autoscale_history *h,
                      struct autoscale_decision *d)
{
    const int64_t delay_ms = up_delay_ms(&in->settings);
    const int64_t period_ms = autoscale_period_ms(&in->settings), latest = d->wanted;
    if (latest <= in->count || in->count >= autoscale_ceiling(in) ||
        h->last_ms - h->changed_ms + period_ms + period_ms / 2 < delay_ms)
        return;
    int64_t best = in->count;
    const struct autoscale_sample *basis = NULL; /* that needs @best, unless the latest does */
    for (size_t i = 0; i < MIN(h->recent_n, AUTOSCALE_RECENT_MAX); i++) {
        const int64_t need = autoscale_need(in, &h->recent[i]);
        const int64_t count = MIN(need, latest);
        if (count > best && h->last_ms - h->recent[i].at_ms < delay_ms &&
            votes_for(in, h, count) * 2 > delay_ms / period_ms) {
            best = count;
            basis = need < latest ? &h->recent[i] : NULL;
        }
    }
    if (best == in->count)
        return;
    if (basis)
        d->basis = *basis;
    d->wanted = best;
    d->count = MIN(best, autoscale_ceiling(in));
}

/* --- down ------------------------------------------------------------------------------------- */

/* The load in hundredths of a task. */
static int64_t fine_need(const struct autoscale_input *in, const struct autoscale_sample *s)
{
    const struct autoscale *a = &in->settings;
    return MAX(tasks_for(s->cpu_all_micro, a->cpu_percent * percent_micro(in), 1),
               tasks_for(s->requests_milli, a->requests_milli, 1));
}

static bool is_higher(const struct autoscale_input *in, const struct autoscale_sample *s,
                      const struct autoscale_sample *peak)
{
    const int64_t need = need_to_stay(in, s), peak_need = need_to_stay(in, peak);
    return need != peak_need ? need > peak_need : fine_need(in, s) >= fine_need(in, peak);
}

static void track_low(const struct autoscale_input *in, const struct autoscale_sample *s,
                      int64_t span_ms, struct autoscale_history *h)
{
    const int64_t period_ms = autoscale_period_ms(&in->settings);
    const int64_t longest_gap_ms = MAX(autoscale_down_delay_ms(&in->settings), 3 * period_ms);
    const bool complete = s->quality == SAMPLE_COMPLETE && s->serving > 0;
    if (in->updating || MAX(need_to_stay(in, s), in->settings.min) >= in->count) {
        h->low = false;
    } else if (!h->low || s->at_ms - h->low_last_ms > longest_gap_ms) {
        /* The first sample covers the fall itself, so the time begins after it. */
        h->low = complete;
        h->low_ms = 0;
        h->low_last_ms = s->at_ms;
        h->low_peak = (struct autoscale_sample){0};
    } else {
        if (is_higher(in, s, &h->low_peak))
            h->low_peak = *s;
        if (complete) {
            h->low_ms += MIN(span_ms, 2 * period_ms);
            h->low_last_ms = s->at_ms;
        }
    }
}

static void decide_down(const struct autoscale_input *in, const struct autoscale_sample *s,
                        const struct autoscale_history *h, struct autoscale_decision *d)
{
    const int64_t wanted = need_to_stay(in, &h->low_peak);
    const int64_t count = MAX(wanted, in->settings.min);
    /* The highest slots go, so those that stay must be the ones that serve. */
    if (!h->low || h->low_ms < autoscale_down_delay_ms(&in->settings) ||
        s->quality != SAMPLE_COMPLETE || count > s->serving_slots)
        return;
    d->count = count;
    d->wanted = wanted;
    d->basis = h->low_peak;
}

/* --- problems --------------------------------------------------------------------------------- */

static enum autoscale_problem decide_problem(const struct autoscale_input *in,
                                             const struct autoscale_sample *s,
                                             struct autoscale_history *h)
{
    enum autoscale_problem seen = AUTOSCALE_NONE;
    if (in->count >= autoscale_ceiling(in) && autoscale_need(in, s) > in->count)
        seen = in->count >= in->settings.max ? AUTOSCALE_AT_MAX : AUTOSCALE_AT_QUOTA;
    else if (s->quality == SAMPLE_MISSING)
        seen = AUTOSCALE_UNMEASURED;
    if (seen != h->seen) {
        h->seen = seen;
        h->seen_ms = s->at_ms;
    }
    return s->at_ms - h->seen_ms >= PROBLEM_UP_DELAYS * up_delay_ms(&in->settings) ? seen
                                                                                   : in->problem;
}

struct autoscale_decision autoscale_decide(const struct autoscale_input *in,
                                           const struct autoscale_sample *sample,
                                           struct autoscale_history *history)
{
    if (history->count != in->count)
        *history = (struct autoscale_history){.count = in->count,
                                              .changed_ms = sample->at_ms,
                                              .last_ms = sample->at_ms,
                                              .seen_ms = sample->at_ms};
    track_low(in, sample, sample->at_ms - history->last_ms, history);
    history->last_ms = sample->at_ms;
    history->recent[history->recent_n++ % AUTOSCALE_RECENT_MAX] = *sample;
    struct autoscale_decision d = {.count = in->count,
                                   .problem = decide_problem(in, sample, history),
                                   .wanted = autoscale_need(in, sample),
                                   .basis = *sample};
    decide_up(in, history, &d);
    decide_down(in, sample, history, &d);
    if (d.count != in->count && d.problem != AUTOSCALE_UNMEASURED)
        d.problem = AUTOSCALE_NONE;
    return d;
}

/* --- in words --------------------------------------------------------------------------------- */

static void put_rate(int64_t milli, struct buf *out)
{
    buf_printf(out, milli < 100000 ? "%.3g" : "%.0f", (double)milli / 1000);
}

static void put_duration(int64_t ms, struct buf *out)
{
    const int64_t seconds = howmany(ms, 1000);
    if (seconds >= 60)
        buf_printf(out, "%" PRId64 "m", seconds / 60);
    if (seconds < 60 || seconds % 60 != 0)
        buf_printf(out, "%" PRId64 "s", seconds % 60);
}

void autoscale_explain_load(const struct autoscale_input *in, const struct autoscale_sample *sample,
                            struct buf *out)
{
    const struct autoscale *a = &in->settings;
    const int64_t base_milli = in->cpu_limit_milli > 0 ? in->cpu_limit_milli : 1000;
    if (sample->serving == 0) {
        buf_puts(out, "no task is healthy");
        return;
    }
    buf_printf(out, "%" PRId64 " task%s at ", sample->serving, plural(sample->serving));
    if (a->cpu_percent > 0)
        buf_printf(out, "%.0f%% CPU (target %" PRId64 "%% of %s)",
                   (double)sample->cpu_micro / (double)(sample->serving * base_milli * 10),
                   a->cpu_percent, in->cpu_limit_milli > 0 ? "the limit" : "a core");
    if (a->requests_milli > 0) {
        buf_puts(out, a->cpu_percent > 0 ? " and " : "");
        put_rate(sample->requests_milli / sample->serving, out);
        buf_printf(out, " requests/s%s (target ", sample->serving > 1 ? " each" : "");
        put_rate(a->requests_milli, out);
        buf_putc(out, ')');
    }
}

static void put_shortage(const struct autoscale_input *in, int64_t wanted, struct buf *out)
{
    const int64_t most = MAX(autoscale_ceiling(in), in->count);
    buf_printf(out, "%" PRId64 " are needed, but %s %" PRId64, wanted,
               most < in->settings.max ? "the quota allows only" : "max is", most);
}

void autoscale_explain_decision(const struct autoscale_input *in,
                                const struct autoscale_decision *decision, struct buf *out)
{
    if (decision->count < in->count) {
        buf_puts(out, "the highest load in ");
        put_duration(autoscale_down_delay_ms(&in->settings), out);
        buf_puts(out, " was ");
    }
    autoscale_explain_load(in, &decision->basis, out);
    if (decision->wanted > decision->count) {
        buf_puts(out, "; ");
        put_shortage(in, decision->wanted, out);
    }
}

void autoscale_explain_outlook(const struct autoscale_input *in,
                               const struct autoscale_decision *decision,
                               const struct autoscale_history *history, struct buf *out)
{
    const int64_t rest_ms = autoscale_down_delay_ms(&in->settings) - history->low_ms;
    if (decision->wanted > in->count && in->count >= autoscale_ceiling(in)) {
        put_shortage(in, decision->wanted, out);
    } else if (decision->wanted > in->count || decision->count > in->count) {
        buf_puts(out, "scales up if this load lasts");
    } else if (in->count <= in->settings.min) {
        buf_puts(out, "the count is at min");
    } else if (in->updating) {
        buf_puts(out, "does not scale down until the rollout has finished");
    } else if (decision->basis.quality != SAMPLE_COMPLETE) {
        buf_puts(out, "does not scale down while samples are missing");
    } else if (history->low && rest_ms > 0) {
        buf_puts(out, "scales down in ");
        put_duration(rest_ms, out);
        buf_puts(out, " if the load stays this low");
    } else if (history->low) {
        buf_puts(out, "scales down when the tasks that would remain are healthy");
    } else {
        buf_puts(out, "the count fits the load");
    }
}
