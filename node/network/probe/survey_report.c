/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/probe/survey_report.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/monitor/status/diagnose.h"

#define OPEN_OR_ADMIT "open the port; if it is closed on purpose, admit the probes from "

enum {
    LISTED_PORTS_MAX = 8,
};

/* With several tasks behind a port, its failures may differ from probe to probe. */
static bool is_same_verdict(enum path_verdict a, enum path_verdict b)
{
    return a == b || (a >= PATH_CLOSED && b >= PATH_CLOSED);
}

void survey_report_note(struct path_history *history, const struct path_result *result,
                        int64_t began_ms, int64_t ended_ms)
{
    const struct path_result before = history->last;
    history->last = *result;
    history->probed_ms = began_ms;
    if (!is_same_verdict(before.verdict, result->verdict))
        history->since_ms = ended_ms;
    else if (!*result->cause && before.outcome == result->outcome)
        str_fill(history->last.cause, sizeof(history->last.cause), before.cause);
    history->is_confirmed = began_ms - history->since_ms >= SURVEY_CONFIRM_MS;
}

enum path_severity survey_report_severity(const struct survey_path *path, int64_t now_ms)
{
    const struct path_result *r = &path->history.last;
    const bool is_recent = r->was_open && now_ms - path->history.since_ms < SURVEY_RECENT_MS;
    if (r->verdict <= PATH_OPEN)
        return SEVERITY_NONE;
    if (path->is_link)
        return r->bytes ? SEVERITY_WARNING : SEVERITY_NONE;
    if (r->verdict == PATH_BROKEN)
        return SEVERITY_BROKEN;
    if (r->verdict == PATH_SOME_CLIENTS)
        return SEVERITY_NOTE;
    return is_recent || (r->verdict == PATH_CLOSED && !path->is_optional) ? SEVERITY_WARNING
                                                                          : SEVERITY_NOTE;
}

/* How far the probe got, for when the cause is not known. */
static void put_symptom(const struct survey_path *path, struct buf *out)
{
    const struct path_result *r = &path->history.last;
    char task[INET6_ADDRSTRLEN];
    if (r->outcome == ATTEMPT_STOPPED)
        buf_puts(out, "the probe does not get past this node");
    else if (r->outcome == ATTEMPT_MISROUTED)
        buf_puts(out, path->probe.kind == PATH_LOOKUP ? "another name server answers"
                                                      : "the probe is routed to the wrong link");
    else if (!netip_is_none(&r->task))
        buf_printf(out, "the probe is sent to %s, but no reply comes back",
                   netip_text(&r->task, task));
    else
        buf_puts(out, "no reply comes back");
}

static void put_failure(const struct survey_path *path, struct buf *out)
{
    const struct path_result *r = &path->history.last;
    buf_puts(out, path->title);
    if (*r->link && path->probe.kind != PATH_TUNNEL)
        buf_printf(out, " on %s", r->link);
    if (path->probe.six)
        buf_puts(out, " over IPv6");
    if (r->bytes)
        buf_printf(out, " with packets of %zu bytes, although small ones arrive", r->bytes);
    buf_puts(out, ": ");
    if (*r->cause)
        buf_puts(out, r->cause);
    else
        put_symptom(path, out);
}

/* Names all ports that are closed in the same way as @path. */
static void put_closed(const struct survey *survey, const struct survey_path *path, struct buf *out)
{
    const struct path_result *r = &path->history.last;
    cleanup_buf struct buf ports = BUF_INIT;
    size_t n = 0;
    for (size_t i = 0; i < survey->paths_n; i++) {
        const struct path_history *h = &survey->paths[i].history;
        if (survey->paths[i].probe.six == path->probe.six && h->last.verdict == r->verdict &&
            str_equal(h->last.link, r->link) && n++ < LISTED_PORTS_MAX)
            buf_printf(&ports, "%s%u", n > 1 ? ", " : "", survey->paths[i].probe.port);
    }
    buf_printf(out, "%s clients can connect to port%s %s%s on %s",
               r->verdict == PATH_SOME_CLIENTS ? "only some" : "no", n > 1 ? "s" : "",
               str_or_empty(ports.data), n > LISTED_PORTS_MAX ? " and more" : "", r->link);
    if (path->probe.six)
        buf_puts(out, " over IPv6");
    if (r->verdict == PATH_OTHER_LINKS)
        buf_puts(out, ", only on other links");
    if (*r->cause)
        buf_printf(out, ": %s", r->cause);
}

static const char *advice_for(const struct survey_path *path, enum path_severity severity)
{
    const struct path_result *r = &path->history.last;
    if (severity == SEVERITY_NOTE)
        return "";
    if (path->probe.kind == PATH_OUTWARD)
        return "see 'ip rule' and 'ip route'; if you have no such clients, this warning ends "
               "within an hour";
    if (path->host)
        return "run 'wherry ingress renew' with that host name";
    if (r->verdict == PATH_CLOSED && !path->is_optional)
        return path->probe.six ? OPEN_OR_ADMIT CLAIM_PROBE_CLIENT6
                               : OPEN_OR_ADMIT CLAIM_PROBE_CLIENT;
    if (r->verdict != PATH_BROKEN)
        return "open the port; if you have closed it on purpose, this warning ends within an hour";
    if (*r->cause)
        return "change that rule, route or setting on this node";
    if (r->bytes)
        return "set the MTU of the nodes' links to what the network carries; see 'wherry network "
               "check'";
    return "see the findings about the other node, if there are any, and its firewall";
}

/* One finding stands for all failures of a group. */
static enum path_verdict group_of(const struct survey_path *path)
{
    return path->probe.kind == PATH_OUTWARD ? PATH_OPEN : path->history.last.verdict;
}

static const struct survey_path *find_worst(const struct survey *survey, enum path_verdict group,
                                            int64_t now_ms)
{
    const struct survey_path *worst = NULL;
    for (size_t i = 0; i < survey->paths_n; i++) {
        const struct survey_path *path = &survey->paths[i];
        if (path->history.is_confirmed && group_of(path) == group &&
            survey_report_severity(path, now_ms) >
                (worst ? survey_report_severity(worst, now_ms) : SEVERITY_NONE))
            worst = path;
    }
    return worst;
}

void survey_report_add(const struct survey *survey, const char *name, bool is_detailed,
                       int64_t now_ms, struct health_reply *to)
{
    static const char *const levels[] = {[SEVERITY_NOTE] = FINDING_NOTE,
                                         [SEVERITY_WARNING] = FINDING_WARNING,
                                         [SEVERITY_BROKEN] = FINDING_BROKEN};
    for (enum path_verdict group = PATH_OPEN; group <= PATH_BROKEN; group++) {
        const struct survey_path *worst = find_worst(survey, group, now_ms);
        const enum path_severity severity =
            worst ? survey_report_severity(worst, now_ms) : SEVERITY_NONE;
        cleanup_buf struct buf text = BUF_INIT;
        if (!worst || (!is_detailed && severity != SEVERITY_BROKEN))
            continue;
        if (!is_detailed)
            buf_puts(&text, "some connections through this node fail");
        else if (group == PATH_BROKEN || worst->probe.kind == PATH_OUTWARD)
            put_failure(worst, &text);
        else
            put_closed(survey, worst, &text);
        diagnose_add(to, REASON_PROBE_FAILED, levels[severity], "member", name,
                     is_detailed ? advice_for(worst, severity) : "ask an admin", "%s", text.data);
    }
}
