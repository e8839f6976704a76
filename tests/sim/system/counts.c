/* SPDX-License-Identifier: Apache-2.0 */
#include "counts.h"

enum {
    TRIES_MAX = 10, /* of a command without one success */
};

struct floor {
    const char *text;
    int64_t least, percent;
};

void counts_add(struct counts *sum, const struct counts *more)
{
    int64_t a[sizeof(*sum) / sizeof(int64_t)], b[ARRAY_SIZE(a)];
    memcpy(a, sum, sizeof(a));
    memcpy(b, more, sizeof(b));
    for (size_t i = 0; i < ARRAY_SIZE(a); i++)
        a[i] += b[i];
    memcpy(sum, a, sizeof(a));
}

static bool report_count(const char *what, int64_t n, int64_t of, struct floor floor, bool all)
{
    const bool is_enough = n >= floor.least && 100 * n >= floor.percent * of;
    if (all || !is_enough)
        printf("%-9s %5lld of %5lld  %.100s%s\n", what, (long long)n, (long long)of, floor.text,
               is_enough ? "" : ": BELOW ITS FLOOR");
    return is_enough;
}

/* Sums up the commands that have one of the @effects, or all commands if that is 0. */
static bool report_commands(const struct counts *c, unsigned effects, struct floor floor, bool all)
{
    int64_t tried = 0, succeeded = 0;
    for (size_t i = 0; commands[i].text; i++)
        if (!effects || commands[i].effects & effects) {
            tried += c->tried[i];
            succeeded += c->succeeded[i];
        }
    return report_count("succeeded", succeeded, tried, floor, all);
}

bool counts_report(const struct counts *c, bool all)
{
#define X(name, least, percent, text) {text, least, percent},
    static const struct floor checks[] = {CHECKS(X)};
#undef X
#define X(name, sentence) sentence,
    static const char *const sentences[] = {PERMITS(X)};
#undef X
    bool ok = true;
    for (size_t i = 0; commands[i].text; i++)
        ok &= commands[i].must_fail
                  ? report_count("failed", c->tried[i] - c->succeeded[i], c->tried[i],
                                 (struct floor){commands[i].text, 0, 100}, all)
                  : report_count("succeeded", c->succeeded[i], c->tried[i],
                                 (struct floor){commands[i].text, c->tried[i] > TRIES_MAX, 0}, all);
    ok &= report_commands(c, RESTORES, (struct floor){"all restores", 10, 50}, all);
    ok &= report_commands(c, MOVES, (struct floor){"all moves", 10, 50}, all);
    ok &= report_commands(c, ROLLS_BACK, (struct floor){"all rollbacks", 10, 50}, all);
    ok &= report_commands(c, 0, (struct floor){"all commands", 500, 60}, all);
    ok &= report_count("lasted", c->long_faults, c->faults,
                       (struct floor){"faults of over a minute", 5, 0}, all);
    ok &= report_count("lossy", c->lossy_cuts, c->faults,
                       (struct floor){"power cuts that dropped writes", 5, 0}, all);
    ok &= report_count("struck", c->crash_points, c->faults,
                       (struct floor){"faults at a crash point", 10, 0}, all);
    for (size_t i = 0; i < CHECK_KINDS; i++)
        ok &= report_count("judged", c->judged[i], c->judged[i] + c->excused[i], checks[i], all);
    for (size_t i = 0; i < PERMIT_KINDS && all; i++)
        printf("permitted %5lld           %s\n", (long long)c->permits_needed[i], sentences[i]);
    return ok;
}
