/* SPDX-License-Identifier: Apache-2.0 */
#include "node/automation/git/git_listing.h"

#include "base/base.h"
#include "base/digest.h"
#include "store/git/git_version.h"

#include <fnmatch.h>

enum {
    SHA1_HEX = 40,
    SHA256_HEX = 64,
};

struct reading {
    const struct git_settings *settings;
    struct change_git_report *report;
    const char *branch;                          /* to deploy; NULL: a tag, or not known yet */
    const char *current;                         /* the tag that the source runs; "": none */
    struct git_ref highest[GIT_TAG_RELEASE + 1]; /* of the matching tags, by kind */
    struct git_ref kept;                         /* @current, if it is still there */
};

static bool is_commit(const char *text)
{
    size_t len = strspn(text, "0123456789abcdef");
    return !text[len] && (len == SHA1_HEX || len == SHA256_HEX);
}

static void choose(struct git_ref *ref, const char *name, const char *commit)
{
    record_release(&git_ref_type, ref);
    *ref = (struct git_ref){str_copy(name), str_copy(commit)};
}

/* An annotated tag is followed by a line "NAME^{}" with its commit, which then replaces it. */
static void read_tag(struct reading *r, const char *name, const char *commit)
{
    const char *pattern = str_or_empty(r->settings->tag), *tag = git_ref_short(name);
    if (!*pattern || fnmatch(pattern, tag, 0) != 0)
        return;
    struct git_ref *best = &r->highest[git_version_kind(pattern, tag)];
    if (!best->name || git_version_compare(pattern, tag, git_ref_short(best->name)) >= 0)
        choose(best, name, commit);
    if (str_equal(tag, r->current))
        choose(&r->kept, name, commit);
}

/* Release 0.10.0 deployed any matching tag. A source that runs one which is not a release stays
 * there until a release overtakes it, and follows its like if it has no releases to follow. */
static void choose_tag(struct reading *r)
{
    const char *pattern = str_or_empty(r->settings->tag);
    const struct git_ref *best = &r->highest[GIT_TAG_RELEASE];
    const enum git_tag_kind kind = git_version_kind(pattern, r->current);
    if (*r->current && (!best->name || (kind == GIT_TAG_OTHER && r->kept.name)))
        best = &r->highest[kind];
    if (best->name && r->kept.name &&
        git_version_is_downgrade(pattern, r->current, git_ref_short(best->name)))
        best = &r->kept;
    if (best->name)
        choose(&r->report->ref, best->name, best->commit);
}

static void read_branch(struct reading *r, const char *name, const char *commit)
{
    const char *pattern = str_or_empty(r->settings->previews), *branch = git_ref_short(name);
    if (str_equal(branch, r->branch))
        choose(&r->report->ref, name, commit);
    else if (*pattern && fnmatch(pattern, branch, 0) == 0 &&
             r->report->branches_n <= GIT_BRANCHES_MAX)
        LIST_ADD(r->report->branches) = (struct git_ref){str_copy(name), str_copy(commit)};
}

static void read_line(struct reading *r, char *line)
{
    char *name = line, *value = strsep(&name, "\t");
    if (!name)
        return;
    if (str_ends(name, "^{}"))
        name[strlen(name) - strlen("^{}")] = '\0';
    if (str_equal(name, "HEAD") && str_starts(value, "ref: refs/heads/") && !r->branch &&
        !*str_or_empty(r->settings->tag) && git_ref_is_valid(value + strlen("ref: "), false))
        r->branch = git_ref_short(value + strlen("ref: "));
    if (!is_commit(value) || !git_ref_is_valid(name, false))
        return;
    if (str_starts(name, "refs/tags/"))
        read_tag(r, name, value);
    else if (str_starts(name, "refs/heads/"))
        read_branch(r, name, value);
}

static char *find_problem(const struct reading *r)
{
    if (r->report->branches_n > GIT_BRANCHES_MAX)
        return str_printf("more than %d branches match --previews; use a narrower pattern",
                          GIT_BRANCHES_MAX);
    if (r->report->ref.name)
        return NULL;
    if (r->highest[GIT_TAG_PRERELEASE].name)
        return str_printf("only pre-releases match '%.60s', such as %.60s; to deploy them, put "
                          "their suffix in the pattern, as in 'v*-rc*'",
                          r->settings->tag, git_ref_short(r->highest[GIT_TAG_PRERELEASE].name));
    if (r->highest[GIT_TAG_OTHER].name)
        return str_printf("no tag that matches '%.60s' is a version; to deploy %.60s, give its "
                          "full name to --tag",
                          r->settings->tag, git_ref_short(r->highest[GIT_TAG_OTHER].name));
    if (*str_or_empty(r->settings->tag))
        return str_printf("no tag matches '%.100s'", r->settings->tag);
    return r->branch ? str_printf("the repository has no branch '%.100s'", r->branch)
                     : str_copy("the repository is empty, or has no default branch; use --branch");
}

void git_listing_read(const char *text, const struct git_settings *settings,
                      const struct git_stack *row, struct change_git_report *report)
{
    cleanup_free char *copy = str_copy(str_or_empty(text));
    cleanup_buf struct buf encoded = BUF_INIT;
    struct change_git_report found = {0};
    const char *current = *str_or_empty(row->deployed_ref) ? row->deployed_ref : row->ref;
    const bool at_tag = str_starts(str_or_empty(current), "refs/tags/");
    struct reading r = {.settings = settings,
                        .report = &found,
                        .branch = *str_or_empty(settings->branch) ? settings->branch : NULL,
                        .current = at_tag ? git_ref_short(current) : ""};
    unsigned char hash[DIGEST_BYTES];
    for (char *rest = copy, *line; (line = strsep(&rest, "\n"));)
        read_line(&r, line);
    choose_tag(&r);
    report->problem = find_problem(&r);
    for (size_t i = 0; i < ARRAY_SIZE(r.highest); i++)
        record_release(&git_ref_type, &r.highest[i]);
    record_release(&git_ref_type, &r.kept);
    if (report->problem) {
        record_release(&change_git_report_type, &found);
        return;
    }
    record_encode(&change_git_report_type, &found, &encoded);
    digest_of(encoded.data, encoded.len, hash);
    report->listing = mem_alloc(DIGEST_HEX + 1, 1);
    hex_encode(hash, sizeof(hash), report->listing);
    report->ref = found.ref;
    report->branches = found.branches;
    report->branches_n = found.branches_n;
}
