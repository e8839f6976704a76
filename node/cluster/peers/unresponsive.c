/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/peers/unresponsive.h"

#include "base/base.h"

static struct silent_member *find(const struct unresponsive *s, int64_t id)
{
    for (size_t i = 0; i < s->n; i++)
        if (s->members[i].id == id)
            return &s->members[i];
    return NULL;
}

void unresponsive_begin(struct unresponsive *s, int64_t id, int64_t now_ms)
{
    struct silent_member *m = find(s, id);
    if (!m) {
        m = &ARRAY_ADD(s->members, s->n);
        *m = (struct silent_member){.id = id};
    }
    if (m->calls++ > 0)
        return;
    m->since_ms = now_ms - (m->silent ? SILENCE_MS - SILENCE_AGAIN_MS : 0);
    m->asked_ms = 0;
}

void unresponsive_end(struct unresponsive *s, int64_t id)
{
    struct silent_member *m = find(s, id);
    check(m && m->calls > 0);
    m->calls--;
}

void unresponsive_heard(struct unresponsive *s, int64_t id, int64_t now_ms)
{
    struct silent_member *m = find(s, id);
    if (!m)
        return;
    m->since_ms = now_ms;
    m->silent = false;
}

enum silence_verdict unresponsive_poll(struct unresponsive *s, int64_t id, int64_t now_ms,
                                       int64_t slack_ms)
{
    struct silent_member *m = find(s, id);
    check(m);
    if (now_ms - m->since_ms >= SILENCE_MS + slack_ms) {
        m->silent = true;
        return SILENCE_LONG;
    }
    if (now_ms - m->since_ms < SILENCE_ASK_MS || m->asked_ms > m->since_ms)
        return SILENCE_FINE;
    m->asked_ms = now_ms;
    return SILENCE_ASK;
}

void unresponsive_skip(struct unresponsive *s, int64_t ms)
{
    for (size_t i = 0; i < s->n; i++)
        s->members[i].since_ms += ms;
}

void unresponsive_release(struct unresponsive *s)
{
    free(s->members);
    *s = (struct unresponsive){0};
}
