/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pull_backoff - back off from pulling an image while its registry is busy.
 *
 * A pause lasts as long as the registry's Retry-After. It also grows with the outage, to five
 * minutes, however many pulls fail in it. Only a status 429 or 5xx starts one, so a missing image
 * or a registry that was unreachable is found at the next try. Nothing is on disk. Any thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_PULL_BACKOFF_H
#define WHERRY_RUNTIME_IMAGE_PULL_BACKOFF_H

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>

struct err;

struct image_pauses {
    pthread_mutex_t lock;
    struct pull_backoff *list;
    size_t list_n;
};

/* Start @pauses without any pause. */
void image_pauses_init(struct image_pauses *pauses);

/* Free what @pauses owns. */
void image_pauses_release(struct image_pauses *pauses);

/* While @key has a pause, fail with the error that caused it. Otherwise return 0. */
int image_pauses_check(struct image_pauses *pauses, const char *key, int64_t now_ms,
                       struct err *err);

/* Record how the registry has answered for @key. @busy_s is its Retry-After, or 0 if it was busy
 * without one, and @why is then the error. A negative @busy_s ends the pause. */
void image_pauses_note(struct image_pauses *pauses, const char *key, int64_t now_ms, int64_t busy_s,
                       const struct err *why);

#endif
