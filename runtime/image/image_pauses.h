/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_pauses - back off from pulling an image while its registry is busy.
 *
 * During a "pause", pulls of the image fail without asking the registry. A pause lasts for the
 * registry's Retry-After or, if that is longer, for as long as the outage has lasted so far (up to
 * five minutes). The number of failed pulls does not matter. Only HTTP status 429 or 5xx starts a
 * pause, so a missing image or an unreachable registry is tried again without delay. Nothing is on
 * disk. Any thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_PAUSES_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_PAUSES_H

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>

struct err;

struct image_pauses {
    pthread_mutex_t lock;
    struct pull_backoff *list;
    size_t list_n;
};

/* Initialize @pauses as an empty list. */
void image_pauses_init(struct image_pauses *pauses);

/* Free what @pauses owns. */
void image_pauses_release(struct image_pauses *pauses);

/* If pulls of the image @key are paused, return the error that caused the pause. Otherwise return
 * 0. */
int image_pauses_check(struct image_pauses *pauses, const char *key, int64_t now_ms,
                       struct err *err);

/* Record the registry's answer to a pull of the image @key. If the registry was busy, @busy_s is
 * its Retry-After (0 if it sent none) and @why is the error. A negative @busy_s ends the pause. */
void image_pauses_note(struct image_pauses *pauses, const char *key, int64_t now_ms, int64_t busy_s,
                       const struct err *why);

#endif
