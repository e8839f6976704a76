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

enum {
    GIT_VERSION_LEVEL = 11, /* below this feature level, tags are ordered by git_tag_compare() */
};

enum git_tag_kind {
    GIT_TAG_OTHER, /* it is not a version */
    GIT_TAG_PRERELEASE,
    GIT_TAG_RELEASE, /* a release, or any other tag that the pattern explicitly asks for */
};

/* Return the kind of @tag. A pattern explicitly asks for a pre-release if the pattern would not
 * match the final release (such as "v*-rc*"), or if the pattern contains "*[-". A pattern without
 * wildcards asks for its tag. */
enum git_tag_kind git_version_kind(const char *pattern, const char *tag);

/* Order two tags like strcmp(): v1.9 < v1.10rc1 < v1.10. If either tag is not a version, the order
 * is that of git_tag_compare(). */
int git_version_compare(const char *pattern, const char *a, const char *b);

/* Return true if @tag is, or might be, an older version than the deployed tag @current. */
bool git_version_is_downgrade(const char *pattern, const char *current, const char *tag);

#endif
