/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_healthcheck - the HEALTHCHECK of an image as the health check of a task.
 *
 * Reads the disk: for jobs.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_IMAGE_HEALTHCHECK_H
#define WHERRY_NODE_TASK_HEALTH_IMAGE_HEALTHCHECK_H

#include <stdbool.h>

struct health_spec;
struct runtime;

/* True when @health asks for the check of its image, and has no test yet. */
bool image_healthcheck_is_wanted(const struct health_spec *health);

/* If it is wanted, fill in the test of @image, and the times that @health leaves open. An image
 * without a check changes nothing. */
void image_healthcheck_fill(struct runtime *rt, const char *image, struct health_spec *health);

/* The same for the image that container @id was made from. */
void image_healthcheck_fill_for(struct runtime *rt, const char *id, struct health_spec *health);

#endif
