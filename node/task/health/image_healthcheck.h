/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_healthcheck - uses the HEALTHCHECK of an image as the health check of a task.
 *
 * These functions read the disk, so call them on a worker thread.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_IMAGE_HEALTHCHECK_H
#define WHERRY_NODE_TASK_HEALTH_IMAGE_HEALTHCHECK_H

struct health_spec;
struct runtime;

/* Return true if @health asks for the image's HEALTHCHECK, and has no test of its own yet. */
bool image_healthcheck_is_wanted(const struct health_spec *health);

/* If image_healthcheck_is_wanted(), copy the test of @image into @health, along with the intervals,
 * timeout and retries that @health does not set. If the image has no HEALTHCHECK, nothing changes.
 */
void image_healthcheck_fill(struct runtime *rt, const char *image, struct health_spec *health);

/* Call image_healthcheck_fill() with the image that container @id was made from. */
void image_healthcheck_fill_for(struct runtime *rt, const char *id, struct health_spec *health);

#endif
