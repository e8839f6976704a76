/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/image_pauses.h"

#include "base/base.h"

#include <sys/param.h>

enum {
    GROWN_MAX_MS = 5 * 60000,
    ASKED_MAX_S = 3600,
    FORGET_MS = 10 * 60000, /* after a pause has ended: nobody wants that image any more */
};

struct pull_backoff {
    char *key;
    int64_t since_ms, until_ms;
    struct err why;
};

void image_pauses_init(struct image_pauses *pauses)
{
    *pauses = (struct image_pauses){0};
    check(pthread_mutex_init(&pauses->lock, NULL) == 0);
}

void image_pauses_release(struct image_pauses *pauses)
{
    for (size_t i = 0; i < pauses->list_n; i++)
        free(pauses->list[i].key);
    free(pauses->list);
    pthread_mutex_destroy(&pauses->lock);
}

static struct pull_backoff *find(const struct image_pauses *pauses, const char *key)
{
    for (size_t i = 0; i < pauses->list_n; i++)
        if (str_equal(pauses->list[i].key, key))
            return &pauses->list[i];
    return NULL;
}

static void drop(struct image_pauses *pauses, struct pull_backoff *pause)
{
    free(pause->key);
    *pause = pauses->list[--pauses->list_n];
}

int image_pauses_check(struct image_pauses *pauses, const char *key, int64_t now_ms,
                       struct err *err)
{
    int rv = 0;
    pthread_mutex_lock(&pauses->lock);
    const struct pull_backoff *pause = find(pauses, key);
    if (pause && now_ms < pause->until_ms)
        rv = err_set_from(err, &pause->why, pause->why.code, "%s", pause->why.msg);
    pthread_mutex_unlock(&pauses->lock);
    return rv;
}

void image_pauses_note(struct image_pauses *pauses, const char *key, int64_t now_ms, int64_t busy_s,
                       const struct err *why)
{
    pthread_mutex_lock(&pauses->lock);
    for (size_t i = pauses->list_n; i-- > 0;)
        if (now_ms > pauses->list[i].until_ms + FORGET_MS)
            drop(pauses, &pauses->list[i]);
    struct pull_backoff *pause = find(pauses, key);
    if (busy_s >= 0) {
        if (!pause) {
            pause = &ARRAY_ADD(pauses->list, pauses->list_n);
            *pause = (struct pull_backoff){.key = str_copy(key), .since_ms = now_ms};
        }
        const int64_t asked_ms = MIN(busy_s, ASKED_MAX_S) * 1000;
        const int64_t grown_ms = MIN(now_ms - pause->since_ms, GROWN_MAX_MS);
        pause->until_ms = now_ms + MAX(asked_ms, grown_ms);
        pause->why = *why;
    } else if (pause) {
        drop(pauses, pause);
    }
    pthread_mutex_unlock(&pauses->lock);
}
