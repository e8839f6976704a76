/* SPDX-License-Identifier: Apache-2.0 */
/*
 * auto_update - the settings and state for updating a service automatically when its tag has a new
 * image, or a newer version exists. Part of model.h.
 */
#ifndef WHERRY_STORE_SPEC_AUTO_UPDATE_H
#define WHERRY_STORE_SPEC_AUTO_UPDATE_H

#include "base/record/record.h"

/* The service.cause of such a revision. It is rolled back if it fails, because no user is
 * watching. */
#define CAUSE_AUTO_UPDATE "updated automatically"

/* How far a version may move. Each includes those before it. */
enum version_step {
    VERSION_DIGEST, /* the same tag */
    VERSION_PATCH,
    VERSION_MINOR,
    VERSION_MAJOR,
} WORDS(version_step);

struct auto_update {
    char *schedule;         /* base/time/cron.h; "": never */
    char *time_zone;        /* "": UTC */
    enum version_step only; /* the largest version change that an update may make */
    char *base; /* the image in the Compose file, once spec.image has moved on from it */
} RECORD(auto_update);

struct auto_update_state {
    int64_t looked_ms; /* when the leader last checked for a newer image */
    char *problem;     /* of that check */
    char *tried;       /* image_digest of the last update: after a rollback it is not made again */
} RECORD(auto_update_state);

/* The leader has looked for a newer image. ERR_CONFLICT: the service was changed meanwhile. */
struct change_auto_update {
    int64_t service_id;
    int64_t revision;
    int64_t looked_ms;
    char *problem;
    char *image; /* "": there is none; these three are as in struct spec */
    char *image_digest;
    char *image_architectures;
} RECORD(change_auto_update);

#endif
