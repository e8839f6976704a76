/* SPDX-License-Identifier: Apache-2.0 */
/*
 * auto_update - the settings and state for updating a service automatically when its tag has a new
 * image, or a newer version exists. Part of model.h.
 */
#ifndef WHERRY_STORE_SPEC_AUTO_UPDATE_H
#define WHERRY_STORE_SPEC_AUTO_UPDATE_H

#include "base/record/record.h"

/* The service.cause of a revision that an automatic update made. Such a revision is rolled back if
 * it fails, because no user is watching. */
#define CAUSE_AUTO_UPDATE "updated automatically"

/* The largest change of version that an update may make. Each value also allows the changes of the
 * values before it. */
enum version_step {
    VERSION_DIGEST, /* only a new image under the same tag */
    VERSION_PATCH,
    VERSION_MINOR,
    VERSION_MAJOR,
} WORDS(version_step);

struct auto_update {
    char *schedule;         /* when to check, as a cron schedule (base/time/cron.h); "": never */
    char *time_zone;        /* "": UTC */
    enum version_step only; /* the largest version change that an update may make */
    char *base; /* the image in the Compose file; set once an update has changed spec.image */
} RECORD(auto_update);

struct auto_update_state {
    int64_t looked_ms; /* when the leader last checked for a newer image */
    char *problem;     /* what went wrong in that check */
    /* The image_digest of the last update. If that update was rolled back, it is not tried again.
     */
    char *tried;
} RECORD(auto_update_state);

/* Record the result of the leader's check for a newer image. Fails with ERR_CONFLICT if the service
 * was changed meanwhile. */
struct change_auto_update {
    int64_t service_id;
    int64_t revision;
    int64_t looked_ms;
    char *problem;
    /* The newer image, or "" if there is none. This field and the next two are as in struct spec.
     */
    char *image;
    char *image_digest;
    char *image_architectures;
} RECORD(change_auto_update);

#endif
