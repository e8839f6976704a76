/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_version - parse git tags as versions, and compare them.
 *
 *     NAME  v  NUMBER  SUFFIX  +METADATA        api/v1.10.0-rc.1+linux, release-2026-03-01
 *
 * The order is that of Semantic Versioning 2.0.0, extended to any number of components and to
 * calendar versions. Each function takes the glob @pattern that has selected the tags. Applying a
 * change depends on the order, so changing it requires a feature level. Pure; any thread.
 */
#ifndef WHERRY_STORE_GIT_GIT_VERSION_H
#define WHERRY_STORE_GIT_GIT_VERSION_H

#include <stdbool.h>

enum {
    GIT_VERSION_LEVEL = 11, /* below it, the state orders tags with git_tag_compare() */
};

enum git_tag_kind {
    GIT_TAG_OTHER, /* it is not a version */
    GIT_TAG_PRERELEASE,
    GIT_TAG_RELEASE, /* or another tag that the pattern asks for */
};

/* Return what @tag is. A pattern asks for a pre-release if it would not match its release, as
 * "v*-rc*" does, or if it contains "*[-". A pattern without wildcards asks for its tag. */
enum git_tag_kind git_version_kind(const char *pattern, const char *tag);

/* Order two tags like strcmp(): v1.9 < v1.10rc1 < v1.10. If one is not a version, the order is that
 * of git_tag_compare(). */
int git_version_compare(const char *pattern, const char *a, const char *b);

/* Return true if a source that runs the tag @current would go back, or might, by deploying @tag. */
bool git_version_is_downgrade(const char *pattern, const char *current, const char *tag);

#endif
