/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/egress/egress_answers.h"

#include "base/base.h"

#define FORMAT_LINE "wherry egress answers 1"

static struct egress_history *find_history(const struct egress_answers *all, int64_t service_id)
{
    for (size_t i = 0; i < all->services_n; i++)
        if (all->services[i].service_id == service_id)
            return &all->services[i];
    return NULL;
}

static struct egress_history *ensure_history(struct egress_answers *all, int64_t service_id)
{
    if (!find_history(all, service_id))
        LIST_ADD(all->services) = (struct egress_history){.service_id = service_id};
    return find_history(all, service_id);
}

static void forget(struct egress_answers *all, struct egress_history *history, size_t at)
{
    free(history->answers[at].name);
    history->answers[at] = history->answers[--history->answers_n];
    history->answers[history->answers_n].name = NULL;
    all->changed = true;
}

/* Forget the oldest answer for @name, or for any with NULL, if there are more than @max. */
static void trim(struct egress_answers *all, struct egress_history *history, const char *name,
                 size_t max)
{
    size_t n = 0, oldest = 0;
    for (size_t i = 0; i < history->answers_n; i++)
        if ((!name || str_equal(history->answers[i].name, name)) &&
            (n++ == 0 || history->answers[i].seen_ms < history->answers[oldest].seen_ms))
            oldest = i;
    if (n > max)
        forget(all, history, oldest);
}

static void append(struct egress_answers *all, struct egress_history *history,
                   const struct egress_answer *answer)
{
    struct egress_answer copy = *answer;
    copy.name = str_copy(answer->name);
    trim(all, history, answer->name, EGRESS_NAME_ANSWERS_MAX - 1);
    trim(all, history, NULL, EGRESS_ANSWERS_MAX - 1);
    LIST_ADD(history->answers) = copy;
    all->changed = true;
}

bool egress_answers_add(struct egress_answers *all, int64_t service_id,
                        const struct egress_answer *answer)
{
    struct egress_history *history = ensure_history(all, service_id);
    bool known = false;
    for (size_t i = history->answers_n; i-- > 0;) {
        struct egress_answer *old = &history->answers[i];
        if (!str_equal(old->name, answer->name) ||
            netip_is4(&old->address) != netip_is4(&answer->address))
            continue;
        if (netip_equal(&old->address, &answer->address) && old->trusted == answer->trusted) {
            old->seen_ms = answer->seen_ms;
            known = true;
        } else if (answer->seen_ms - old->seen_ms > EGRESS_ANSWER_KEEP_MS) {
            forget(all, history, i);
        }
    }
    if (known)
        return true;
    if (answer->seen_ms - history->burst_ms > EGRESS_BURST_MS) {
        history->burst_ms = answer->seen_ms;
        history->burst = 0;
    }
    if (history->burst == EGRESS_BURST_MAX)
        return false;
    history->burst++;
    append(all, history, answer);
    return true;
}

const struct egress_history *egress_answers_of(const struct egress_answers *all, int64_t service_id)
{
    return find_history(all, service_id);
}

const char *egress_answers_name(const struct egress_answers *all, int64_t service_id,
                                const struct in6_addr *address)
{
    const struct egress_history *history = find_history(all, service_id);
    const struct egress_answer *newest = NULL;
    for (size_t i = 0; history && i < history->answers_n; i++)
        if (netip_equal(&history->answers[i].address, address) &&
            (!newest || history->answers[i].seen_ms > newest->seen_ms))
            newest = &history->answers[i];
    return newest ? newest->name : NULL;
}

static void release_history(struct egress_history *history)
{
    for (size_t i = 0; i < history->answers_n; i++)
        free(history->answers[i].name);
    free(history->answers);
}

void egress_answers_prune(struct egress_answers *all, const struct egress_state *state)
{
    size_t kept = 0;
    for (size_t i = 0; i < all->services_n; i++)
        if (egress_state_find(state, all->services[i].service_id))
            all->services[kept++] = all->services[i];
        else
            release_history(&all->services[i]);
    all->changed |= kept != all->services_n;
    all->services_n = kept;
}

void egress_answers_format(const struct egress_answers *all, struct buf *out)
{
    char address[INET6_ADDRSTRLEN];
    buf_puts(out, FORMAT_LINE "\n");
    for (size_t i = 0; i < all->services_n; i++)
        for (size_t k = 0; k < all->services[i].answers_n; k++) {
            const struct egress_answer *a = &all->services[i].answers[k];
            buf_printf(out, "%" PRId64 " %" PRId64 " %d %s %s\n", all->services[i].service_id,
                       a->seen_ms, a->trusted, netip_text(&a->address, address), a->name);
        }
}

void egress_answers_parse(struct egress_answers *all, char *text)
{
    if (!str_equal(strsep(&text, "\n"), FORMAT_LINE))
        return;
    for (char *line; (line = strsep(&text, "\n"));) {
        const char *id = strsep(&line, " "), *seen = strsep(&line, " ");
        const char *trusted = strsep(&line, " "), *address = strsep(&line, " ");
        struct egress_answer answer = {.name = line};
        if (!line || !netip_parse(address, &answer.address))
            continue;
        answer.seen_ms = strtoll(seen, NULL, 10);
        answer.trusted = str_equal(trusted, "1");
        if (answer.seen_ms >= 0)
            append(all, ensure_history(all, strtoll(id, NULL, 10)), &answer);
    }
}

void egress_answers_release(struct egress_answers *all)
{
    for (size_t i = 0; i < all->services_n; i++)
        release_history(&all->services[i]);
    free(all->services);
    *all = (struct egress_answers){0};
}
