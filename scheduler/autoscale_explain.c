/* SPDX-License-Identifier: Apache-2.0 */
/* The autoscaler's figures and decisions in words. */
#include "scheduler/autoscale.h"

#include "base/base.h"
#include "base/text/plural.h"

#include <sys/param.h>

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
