/* SPDX-License-Identifier: Apache-2.0 */
/* The mirror of raft's log against a plain list of its entries, through random days. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/log/log_mirror.h"

#include <stdlib.h>

enum {
    ENTRIES_MAX = 4096,
    TRAILING = 7,
};

/* What the log is to hold. A configuration that is entry i has i servers, but at most 5. */
struct plain {
    raft_index offset, last, snapshot;
    raft_term snapshot_term, terms[ENTRIES_MAX];
    bool is_change[ENTRIES_MAX];
    raft_index snapshot_change;
};

static struct raft_configuration configuration_of(raft_index index)
{
    struct raft_configuration configuration;
    raft_configuration_init(&configuration);
    for (raft_id id = 1; id <= 1 + index % 5; id++) {
        char address[2] = {(char)('a' + id), 0};
        assert_int_equal(raft_configuration_add(&configuration, id, address, RAFT_VOTER), 0);
    }
    return configuration;
}

static void append(struct log_mirror *m, struct plain *p, raft_term term, bool is_change)
{
    raft_index index = ++p->last;
    struct raft_entry entry = {.term = term, .type = is_change ? RAFT_CHANGE : RAFT_COMMAND};
    struct raft_configuration configuration = configuration_of(index);
    assert_int_equal(raft_configuration_encode(&configuration, &entry.buf), 0);
    log_mirror_append(m, &entry, 1);
    raft_free(entry.buf.base);
    raft_configuration_close(&configuration);
    p->terms[index] = term;
    p->is_change[index] = is_change;
}

static raft_index change_at(const struct plain *p, raft_index index)
{
    for (raft_index i = index < p->last ? index : p->last; i > p->offset; i--)
        if (p->is_change[i])
            return i;
    return p->snapshot_change;
}

/* A snapshot up to @index: of our own, or the leader's. */
static void snapshot(struct log_mirror *m, struct plain *p, raft_index index, raft_term term,
                     bool own)
{
    raft_index change = own ? change_at(p, index) : index;
    struct raft_snapshot s = {.index = index,
                              .term = term,
                              .configuration = configuration_of(change),
                              .configuration_index = change};
    if (own) {
        log_mirror_compact(m, &s, TRAILING);
        if (index > TRAILING && index - TRAILING > p->offset)
            p->offset = index - TRAILING;
    } else {
        log_mirror_replace(m, &s);
        p->offset = p->last = index;
    }
    p->snapshot = index;
    p->snapshot_term = term;
    p->snapshot_change = change;
    raft_configuration_close(&s.configuration);
}

static void compare(const struct log_mirror *m, const struct plain *p)
{
    assert_true(m->offset == p->offset && m->last == p->last);
    for (raft_index i = p->offset > 9 ? p->offset - 9 : 0; i <= p->last + 2; i++) {
        bool there = i > p->offset && i <= p->last;
        raft_term term = i && i == p->snapshot ? p->snapshot_term : there ? p->terms[i] : 0;
        assert_true(log_mirror_term(m, i) == term);
    }
    for (raft_index i = p->snapshot; i <= p->last; i++) {
        const struct log_change *change = log_mirror_change(m, i);
        raft_index expected = change_at(p, i);
        assert_true(expected ? change && change->index == expected : !change);
        if (expected)
            assert_int_equal(change->configuration.n, 1 + expected % 5);
    }
}

static void test_it_knows_what_the_log_has(void **state)
{
    (void)state;
    for (unsigned day = 1; day <= 200; day++) {
        struct log_mirror m = {0};
        struct plain *p = calloc(1, sizeof(*p));
        raft_term term = 1;
        srand(day);
        log_mirror_load(&m, NULL, 1);
        append(&m, p, term, true);
        for (int i = 0; i < 400; i++) {
            int what = rand() % 20;
            raft_index settled = p->snapshot ? p->snapshot : 1;
            if (what == 0 && p->last > settled) {
                p->last = settled + (raft_index)rand() % (p->last - settled);
                log_mirror_truncate(&m, p->last + 1);
                term++;
            } else if (what == 1 && p->last > settled) {
                raft_index index = settled + 1 + (raft_index)rand() % (p->last - settled);
                snapshot(&m, p, index, p->terms[index], true);
            } else if (what == 2 && rand() % 4 == 0) {
                snapshot(&m, p, p->last + 1 + (raft_index)rand() % 9, ++term, false);
            } else {
                append(&m, p, term += rand() % 9 == 0, rand() % 6 == 0);
            }
            compare(&m, p);
        }
        log_mirror_release(&m);
        free(p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_it_knows_what_the_log_has),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
