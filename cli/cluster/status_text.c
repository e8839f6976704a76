/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/cluster/status_text.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/text/plural.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

enum {
    FRESH_MS = 2500,   /* members hear from the leader twice a second */
    FINDINGS_MAX = 10, /* of one level: the screen is to be one */
    NOTE_MAX = 70,     /* columns of a note and what to do, on one line */
    ABOUT_MAX = 24,    /* columns; longer ones push their text to the right */
    MEMBERS_MAX = 12,  /* with more only those that are not simply up are shown */
};

/* --- findings --------------------------------------------------------------------------------- */

static size_t count(const struct health_reply *h, const char *level)
{
    size_t n = 0;
    for (size_t i = 0; i < h->findings_n; i++)
        n += str_equal(h->findings[i].level, level);
    return n;
}

static const char *about_of(const struct health_finding *f)
{
    return *str_or_empty(f->about) ? f->about : "cluster";
}

/* How far to the right the texts stand. */
static int column_of(const struct health_reply *h)
{
    size_t width = 0;
    for (size_t i = 0; i < h->findings_n; i++) {
        size_t w = text_width(about_of(&h->findings[i]));
        width = w > width && w <= ABOUT_MAX ? w : width;
    }
    return (int)width;
}

/* Append @text, of which all lines but the first begin at @indent. */
static void put_wrapped(const char *text, size_t indent, size_t width, struct buf *out)
{
    cleanup_buf struct buf clean = BUF_INIT;
    size_t at = indent;
    text_clean(text, &clean);
    for (const char *word = str_or_empty(clean.data); *word;) {
        size_t len = strcspn(word, " ");
        cleanup_free char *piece = str_printf("%.*s", (int)len, word);
        size_t columns = text_width(piece);
        if (at > indent && width > 0 && at + 1 + columns > width) {
            buf_printf(out, "\n%*s", (int)indent, "");
            at = indent;
        } else if (at > indent) {
            buf_putc(out, ' ');
            at++;
        }
        buf_puts(out, piece);
        at += columns;
        word += len;
        word += strspn(word, " ");
    }
}

/* What to do stands on a line of its own, but for notes that are short. */
static void put_finding(const struct health_finding *f, int column, size_t width, struct buf *out)
{
    const char *advice = str_or_empty(f->advice);
    int pad = column - (int)text_width(about_of(f));
    size_t indent = (size_t)column + 4;
    bool note = str_equal(f->level, "note") &&
                text_width(str_or_empty(f->text)) + text_width(advice) <= NOTE_MAX;
    buf_puts(out, "  ");
    text_clean(about_of(f), out);
    buf_printf(out, "%*s  ", pad > 0 ? pad : 0, "");
    put_wrapped(str_or_empty(f->text), indent, width, out);
    if (*advice && note) {
        buf_puts(out, " -> ");
        text_clean(advice, out);
    } else if (*advice) {
        buf_printf(out, "\n%*s-> ", (int)indent, "");
        put_wrapped(advice, indent + 3, width, out);
    }
    buf_putc(out, '\n');
}

/* Those of one level, under @title. */
static void put_level(const struct health_reply *h, const char *level, const char *title,
                      size_t width, struct buf *out)
{
    size_t n = count(h, level), shown = 0;
    if (n == 0)
        return;
    buf_printf(out, "%s\n", title);
    for (size_t i = 0; i < h->findings_n && shown < FINDINGS_MAX; i++)
        if (str_equal(h->findings[i].level, level)) {
            put_finding(&h->findings[i], column_of(h), width, out);
            shown++;
        }
    if (n > shown)
        buf_printf(out, "  and %zu more; run 'wherry why' for all service problems\n", n - shown);
}

void status_text_findings(const struct health_reply *h, size_t width, struct buf *out)
{
    put_level(h, "broken", "Broken:", width, out);
    put_level(h, "warning", "Needs attention:", width, out);
}

static void put_findings(const struct health_reply *h, size_t width, struct buf *out)
{
    if (str_equal(h->health, "well"))
        buf_puts(out, "All is well.\n");
    status_text_findings(h, width, out);
    put_level(h, "note", "Notes:", width, out);
    buf_putc(out, '\n');
}

/* --- the cluster ------------------------------------------------------------------------------ */

void status_text_voters(const struct status_reply *s, struct buf *out)
{
    bool all_up = s->voters_up == s->voters;
    if (!*str_or_empty(s->leader)) {
        buf_printf(out, "%" PRId64 " (quorum is %" PRId64 ")", s->voters, s->quorum);
        return;
    }
    if (all_up)
        buf_printf(out, "%" PRId64 ": ", s->voters);
    else
        buf_printf(out, "%" PRId64 " of %" PRId64 " up: ", s->voters_up, s->voters);
    if (s->voters_up < s->quorum)
        buf_printf(out, "no quorum, %" PRId64 " required", s->quorum);
    else if (s->losable == 0)
        buf_puts(out, s->voters == 1 ? "no fault tolerance" : "one more failure loses quorum");
    else if (all_up)
        buf_printf(out, "survives the loss of any %s", s->losable == 1 ? "one" : "two");
    else
        buf_printf(out, "survives the loss of %s more", s->losable == 1 ? "one" : "two");
}

static void add_services(const struct status_reply *s, const struct health_reply *h,
                         struct table *table)
{
    struct buf text = BUF_INIT;
    if (h->services_wanted == 0)
        buf_printf(&text, "%" PRId64, s->services);
    else if (h->services_well == h->services_wanted)
        buf_printf(&text, "%" PRId64 " healthy", h->services_well);
    else
        buf_printf(&text, "%" PRId64 " of %" PRId64 " healthy", h->services_well,
                   h->services_wanted);
    if (s->tasks_running || s->tasks_waiting)
        buf_printf(&text, ", %" PRId64 " task%s running", s->tasks_running,
                   plural(s->tasks_running));
    if (s->tasks_waiting)
        buf_printf(&text, ", %" PRId64 " waiting", s->tasks_waiting);
    table_add(table, "services");
    table_add(table, text.data);
    buf_release(&text);
}

static void add_backups(const struct offsite_summary *b, int64_t now_ms, struct table *table)
{
    cleanup_buf struct buf text = BUF_INIT;
    char ago[UNITS_TEXT];
    buf_printf(&text, "%s: last good %s", b->target,
               b->oldest_ms ? units_ago(b->oldest_ms, now_ms, ago) : "never");
    if (b->oldest_ms && b->missing > 0)
        buf_printf(&text, ", but %" PRId64 " of %" PRId64 " items have none yet", b->missing,
                   b->items);
    if (b->drill_ms)
        buf_printf(&text, "; last drill %s", units_ago(b->drill_ms, now_ms, ago));
    else
        buf_puts(&text, "; no drill yet");
    table_add(table, "backups");
    table_add(table, text.data);
}

/* Whose word all this is, and how far that may be from the truth. */
static void add_source(const struct status_reply *s, struct table *table)
{
    struct buf text = BUF_INIT;
    char ago[UNITS_TEXT];
    bool led = *str_or_empty(s->leader);
    buf_printf(&text, "%s, version %s", s->node, s->version);
    if (*str_or_empty(s->oci_runtime))
        buf_printf(&text, ", %s, cgroups %s", s->oci_runtime, str_or_empty(s->cgroups));
    table_add(table, "reported by");
    table_add(table, text.data);
    buf_reset(&text);
    if (*str_or_empty(s->cluster) && !led && s->nodes == 0)
        buf_puts(&text, "none yet: waiting for the cluster state");
    else if (*str_or_empty(s->cluster) && (!led || s->contact_ms >= FRESH_MS))
        buf_printf(&text, "no contact with a leader for %s; may be out of date",
                   units_duration(s->contact_ms, ago));
    else if (s->behind > 0)
        buf_printf(&text, "%" PRId64 " %s behind the leader", s->behind,
                   s->behind == 1 ? "entry" : "entries");
    if (text.len > 0) {
        table_add(table, "local state");
        table_add(table, text.data);
    }
    buf_release(&text);
}

/* Relayed nodes cannot vote for each other without a relay, however many of them are up. */
static bool has_relayed_nodes(const struct health_reply *h)
{
    for (size_t i = 0; i < h->findings_n; i++)
        if (str_equal(h->findings[i].reason, reason_name(REASON_TUNNEL_RELAYED)))
            return true;
    return false;
}

static void put_facts(const struct status_reply *s, const struct health_reply *h, int64_t now_ms,
                      struct buf *out)
{
    struct table table;
    struct buf voters = BUF_INIT;
    table_init(&table, (const char *[]){"", "", NULL});
    if (*str_or_empty(s->cluster)) {
        table_add(&table, "cluster");
        table_addf(&table, "%s, feature level %" PRId64, s->cluster, s->level);
    }
    if (s->nodes > 0) {
        status_text_voters(s, &voters);
        if (*str_or_empty(s->leader) && s->losable > 0 && has_relayed_nodes(h))
            buf_puts(&voters, ", as long as a relay remains");
        table_add(&table, "leader");
        table_add(&table, *str_or_empty(s->leader) ? s->leader : "none");
        table_add(&table, "voters");
        table_add(&table, voters.data);
        add_services(s, h, &table);
    }
    for (size_t i = 0; i < h->backups_n; i++)
        add_backups(&h->backups[i], now_ms, &table);
    add_source(s, &table);
    if (str_equal(s->lock, "on") || str_equal(s->lock, "locked")) {
        table_add(&table, "lock");
        table_add(&table, str_equal(s->lock, "on")
                              ? "on"
                              : "locked since startup; run 'wherry node unlock'");
    }
    table_print(&table, out);
    table_release(&table);
    buf_release(&voters);
}

/* --- members ---------------------------------------------------------------------------------- */

static bool is_plain(const struct health_member *m)
{
    return str_equal(m->status, "up") && str_equal(m->availability, "active") &&
           !*str_or_empty(m->silence) && !m->leader && m->clock_offset_ms == 0;
}

static void add_member(const struct health_member *m, int64_t now_ms, struct table *table)
{
    char text[UNITS_TEXT];
    table_add(table, m->name);
    bool silent = *str_or_empty(m->silence) && str_equal(m->status, "up");
    table_addf(table, "%s%s%s", silent ? "silent" : m->status,
               str_equal(m->availability, "drain")   ? ", drained"
               : str_equal(m->availability, "pause") ? ", paused"
                                                     : "",
               m->clock_offset_ms ? ", clock skew" : "");
    table_add(table, m->leader ? "leader" : m->role);
    table_add(table, units_ago(m->since_ms, now_ms, text));
    if (str_equal(m->status, "up") && !silent)
        table_addf(table, "%" PRId64, m->tasks);
    else
        table_add(table, "-");
    bool known = m->disk_free_bytes > 0 || m->disk_needed_bytes > 0;
    table_add(table, known ? units_size(m->disk_free_bytes, text) : "-");
}

static void put_members(const struct health_reply *h, int64_t now_ms, struct buf *out)
{
    struct table table;
    size_t left = 0;
    table_init(&table,
               (const char *[]){"NODE", "STATUS", "ROLE", "SINCE", "TASKS", "DISK FREE", NULL});
    for (size_t i = 0; i < h->members_n; i++)
        if (h->members_n > MEMBERS_MAX && is_plain(&h->members[i]))
            left++;
        else
            add_member(&h->members[i], now_ms, &table);
    buf_putc(out, '\n');
    table_print(&table, out);
    table_release(&table);
    if (left > 0)
        buf_printf(out, "and %zu more that are up; see 'wherry node ls'\n", left);
}

void status_text(const struct status_reply *s, const struct health_reply *h, int64_t now_ms,
                 size_t width, struct buf *out)
{
    if (!*str_or_empty(s->cluster))
        buf_puts(out, "This machine is not in a cluster. Run 'wherry cluster init' to create one, "
                      "or 'wherry node join' to join one.\n\n");
    else
        put_findings(h, width, out);
    put_facts(s, h, now_ms, out);
    if (s->nodes > 0)
        put_members(h, now_ms, out);
}
