/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_tag - compare image tags as version numbers. Pure; any thread.
 *
 * A tag is text with groups of numbers in it: "4.0.15.2941-ls290", "RELEASE.2025-01-20T14-49-07Z".
 * Only tags of the same form are compared: the same text, and as many numbers in each group. So
 * "1.27.3-alpine" is followed by "1.27.4-alpine", but not by "1.28", "1.27.4" or "1.28.0-rc1". A
 * prerelease is also followed by releases.
 *
 * A tag is newer only if none of its version numbers is lower. The "step" between two tags (major,
 * minor or patch) is the largest change in any of their versions: "2.1.1-pg17" is a major step from
 * "2.1.0-pg16". Build numbers ("-r3", "-ls290") and Alpine's minor version are patches. Commit
 * hashes are ignored, and architectures ("arm64v8") are text.
 */
#ifndef WHERRY_RUNTIME_IMAGE_FORMAT_IMAGE_TAG_H
#define WHERRY_RUNTIME_IMAGE_FORMAT_IMAGE_TAG_H

enum image_step {
    IMAGE_STEP_MAJOR,
    IMAGE_STEP_MINOR,
    IMAGE_STEP_PATCH,
    IMAGE_STEP_NONE, /* not newer, or of another form */
};

/* True when @tag has a version that others can be compared with. */
bool image_tag_is_version(const char *tag);

/* True for a tag without numbers, such as "latest", which its publisher moves to each new image. */
bool image_tag_is_channel(const char *tag);

/* Return the step by which @tag is newer than @current. */
enum image_step image_tag_step(const char *current, const char *tag);

/* Compare the tags @a and @b, which must both be newer than one common tag. Returns a value like
 * strcmp()'s. */
int image_tag_compare(const char *a, const char *b);

#endif
