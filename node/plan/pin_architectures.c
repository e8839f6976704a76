/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/pin_architectures.h"

#include "base/base.h"
#include "base/log.h"
#include "runtime/image/format/image_name.h"

#include <pthread.h>

enum {
    REMEMBERED = 64,
};

static struct {
    char digest[IMAGE_DIGEST_SIZE];
    char architectures[IMAGE_ARCHITECTURES_SIZE];
} answers[REMEMBERED];
static size_t next;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static bool recall(const char *digest, char ret[IMAGE_ARCHITECTURES_SIZE])
{
    size_t i = 0;
    pthread_mutex_lock(&lock);
    while (i < REMEMBERED && !str_equal(answers[i].digest, digest))
        i++;
    str_fill(ret, IMAGE_ARCHITECTURES_SIZE, i < REMEMBERED ? answers[i].architectures : "");
    pthread_mutex_unlock(&lock);
    return i < REMEMBERED;
}

void pin_architectures(struct runtime *rt, const char *image, const char *digest,
                       char ret[IMAGE_ARCHITECTURES_SIZE])
{
    struct err err;
    if (recall(digest, ret))
        return;
    if (image_architectures(rt, image, digest, ret, &err) < 0) {
        log_warn("image", "cannot determine the architectures of an image: %s", err.msg);
        return;
    }
    pthread_mutex_lock(&lock);
    str_fill(answers[next].digest, IMAGE_DIGEST_SIZE, digest);
    str_fill(answers[next].architectures, IMAGE_ARCHITECTURES_SIZE, ret);
    next = (next + 1) % REMEMBERED;
    pthread_mutex_unlock(&lock);
}
