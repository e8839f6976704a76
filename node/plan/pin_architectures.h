/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pin_architectures - looks up the architectures of an image in a registry, for placement.
 *
 * Registries limit how many manifests may be read, and a deploy needs each answer twice, because it
 * is planned before it is carried out. So the latest answers are cached by digest, to which a
 * deploy "pins" each image. Blocks; any thread.
 */
#ifndef WHERRY_NODE_PLAN_PIN_ARCHITECTURES_H
#define WHERRY_NODE_PLAN_PIN_ARCHITECTURES_H

#include "runtime/image/image.h"

/* Write to @ret the CPU architectures that @image with the manifest @digest supports, in the format
 * of image_architectures(). A failure is logged and gives "", which lets any node try the image. */
void pin_architectures(struct runtime *rt, const char *image, const char *digest,
                       char ret[IMAGE_ARCHITECTURES_SIZE]);

#endif
