/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/log/log_mirror.h"
#include "cluster/log/transport.h"

#include "base/list.h"
#include "base/mem.h"

#include <stdlib.h>
#include <string.h>

static void drop_changes(struct log_mirror *m, size_t from, size_t to)
{
    for (size_t i = from; i < to; i++)
        raft_configuration_close(&m->changes[i].configuration);
    if (to < m->changes_n)
        memmove(m->changes + from, m->changes + to, (m->changes_n - to) * sizeof(*m->changes));
    m->changes_n -= to - from;
}

static void drop_all(struct log_mirror *m)
{
    drop_changes(m, 0, m->changes_n);
    m->spans_n = 0;
}

void log_mirror_release(struct log_mirror *m)
{
    drop_all(m);
    raft_configuration_close(&m->snapshot_change.configuration);
    free(m->spans);
    free(m->changes);
    *m = (struct log_mirror){0};
}

static void note_snapshot(struct log_mirror *m, const struct raft_snapshot *snapshot)
{
    m->snapshot_index = snapshot->index;
    m->snapshot_term = snapshot->term;
    raft_configuration_close(&m->snapshot_change.configuration);
    transport_copy_configuration(&snapshot->configuration, &m->snapshot_change.configuration);
    m->snapshot_change.index = snapshot->configuration_index;
}

void log_mirror_load(struct log_mirror *m, const struct raft_snapshot *snapshot, raft_index start)
{
    drop_all(m);
    m->offset = m->last = start - 1;
    if (snapshot)
        note_snapshot(m, snapshot);
}

static void note_change(struct log_mirror *m, raft_index index, const struct raft_buffer *buf)
{
    struct raft_configuration configuration;
    if (transport_decode_configuration(buf->base, buf->len, &configuration, NULL) < 0)
        return;
    LIST_ADD(m->changes) = (struct log_change){.index = index, .configuration = configuration};
}

void log_mirror_append(struct log_mirror *m, const struct raft_entry *entries, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        raft_index index = ++m->last;
        if (m->spans_n == 0 || m->spans[m->spans_n - 1].term != entries[i].term) {
            LIST_ADD(m->spans) = (struct log_span){.first = index, .term = entries[i].term};
        }
        if (entries[i].type == RAFT_CHANGE)
            note_change(m, index, &entries[i].buf);
    }
}

void log_mirror_truncate(struct log_mirror *m, raft_index index)
{
    if (index > m->last)
        return;
    m->last = index - 1 > m->offset ? index - 1 : m->offset;
    while (m->spans_n > 0 && m->spans[m->spans_n - 1].first > m->last)
        m->spans_n--;
    size_t kept = m->changes_n;
    while (kept > 0 && m->changes[kept - 1].index > m->last)
        kept--;
    drop_changes(m, kept, m->changes_n);
}

void log_mirror_compact(struct log_mirror *m, const struct raft_snapshot *snapshot,
                        unsigned trailing)
{
    note_snapshot(m, snapshot);
    if (snapshot->index <= trailing || snapshot->index - trailing <= m->offset)
        return;
    m->offset = snapshot->index - trailing;
    if (m->last < m->offset)
        m->last = m->offset;
    size_t gone = 0;
    while (gone + 1 < m->spans_n && m->spans[gone + 1].first <= m->offset + 1)
        gone++;
    if (m->last == m->offset)
        gone = m->spans_n;
    if (gone < m->spans_n)
        memmove(m->spans, m->spans + gone, (m->spans_n - gone) * sizeof(*m->spans));
    m->spans_n -= gone;
    gone = 0;
    while (gone < m->changes_n && m->changes[gone].index <= m->offset)
        gone++;
    drop_changes(m, 0, gone);
}

void log_mirror_replace(struct log_mirror *m, const struct raft_snapshot *snapshot)
{
    log_mirror_load(m, snapshot, snapshot->index + 1);
}

raft_term log_mirror_term(const struct log_mirror *m, raft_index index)
{
    if (index != 0 && index == m->snapshot_index)
        return m->snapshot_term;
    if (index <= m->offset || index > m->last)
        return 0;
    size_t i = m->spans_n;
    while (m->spans[i - 1].first > index)
        i--;
    return m->spans[i - 1].term;
}

const struct log_change *log_mirror_change(const struct log_mirror *m, raft_index index)
{
    for (size_t i = m->changes_n; i > 0; i--)
        if (m->changes[i - 1].index <= index)
            return &m->changes[i - 1];
    return m->snapshot_change.configuration.n > 0 ? &m->snapshot_change : NULL;
}
