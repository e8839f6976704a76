/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/git/git_fetch.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/reason.h"
#include "cli/git/commit_trailer.h"
#include "cli/git/git_sandbox.h"
#include "cli/git/submodule_url.h"
#include "cli/text/table.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define CHECKOUT GIT_WORK GIT_CHECKOUT
#define HISTORY  GIT_WORK "/history"
#define TRACE    GIT_WORK "/trace"
#define GIT(...) ((const char *[]){"git", __VA_ARGS__, NULL})

enum {
    SUBJECT_MAX = 120,
    KNOWN_HOSTS_MAX = 8 << 10,
    SHA256_HEX = 64,
    TRACE_BYTES = 16 << 10, /* HEAD is the first ref that a server sends */
    SUBMODULE_DEPTH_MAX = 10,
    FULL_BLOCKS = 16, /* with no more than these free, the size limit was the cause */
};

static const struct {
    const char *said;
    enum reason reason;
    const char *meaning;
} explanations[] = {
    {"Permission denied (publickey", REASON_GIT_KEY_REFUSED, "the server refused the deploy key"},
    {"HOST IDENTIFICATION HAS CHANGED", REASON_NONE,
     "the server's host key has changed; if you expect that, set the new one with --known-hosts"},
    {"Host key verification failed", REASON_NONE,
     "the server's host key is not known; see --known-hosts"},
    {"Authentication failed", REASON_NONE, "the server refused the access token"},
    {"could not read Username", REASON_NONE,
     "the repository is private or does not exist; set an access token with --token-stdin"},
    {"ssh: not found", REASON_NONE,
     "ssh is not installed on the leader; install openssh-client on all nodes"},
};

static bool is_full(const char *output)
{
    struct statvfs fs;
    return strstr(output, "No space left on device") ||
           (statvfs(GIT_WORK, &fs) == 0 && (fs.f_bavail <= FULL_BLOCKS || fs.f_favail == 0));
}

static int explain(char *output, struct err *err)
{
    cleanup_buf struct buf clean = BUF_INIT;
    if (is_full(output))
        return err_set(err, ERR_TOOBIG, "the repository is too large: git ran out of space");
    for (size_t i = 0; i < ARRAY_SIZE(explanations); i++)
        if (strstr(output, explanations[i].said))
            return err_set_reason(err, ERR_UNAVAILABLE, explanations[i].reason, NULL, "%s",
                                  explanations[i].meaning);
    for (char *line; clean.len == 0 && (line = strsep(&output, "\r\n"));)
        if (!str_starts(line, "warning:"))
            text_clean(line + (str_starts(line, "fatal: ") ? strlen("fatal: ") : 0), &clean);
    return err_set(err, ERR_UNAVAILABLE, "%s", clean.len ? clean.data : "git failed");
}

/* ERR_UNAVAILABLE if git fails. @out may be NULL. */
static int run(const char *const *argv, struct buf *out, struct err *err)
{
    cleanup_buf struct buf output = BUF_INIT;
    buf_puts(&output, "\n");
    int rv = process_communicate(
        &(struct process){.argv = argv},
        &(struct process_io){.out = out, .errors = &output, .max_bytes = GIT_LISTING_MAX},
        &(struct process_limits){0}, err);
    if (rv == ERR_NOTFOUND)
        return err_set(err, ERR_UNAVAILABLE,
                       "git is not installed on the leader; install it on all nodes");
    /* A checkout that cannot write a file says so, but exits with 0. */
    if (rv < 0 || (rv == 0 && !strstr(output.data, "\nerror: ") && !is_full(output.data)))
        return rv;
    fputs(output.data + 1, stderr);
    return explain(output.data, err);
}

/* Written by hand: each git command that is saved shortens every deploy. */
static int init(const char *path, const struct git_order *order, struct err *err)
{
    static const char head[] = "ref: refs/heads/main\n";
    bool sha256 = strlen(str_or_empty(order->stack.commit)) == SHA256_HEX;
    cleanup_free char *config = str_printf(
        "[core]\nrepositoryformatversion = %d\n%s[remote \"origin\"]\nurl = %s\n", sha256,
        sha256 ? "[extensions]\nobjectformat = sha256\n" : "", order->settings.url);
    if (file_mkdirs(path, 0755, err) < 0)
        return err->code;
    if (chdir(path) < 0)
        return err_errno(err, errno, "enter %s", path);
    if (file_mkdirs(".git/objects/pack", 0755, err) < 0 ||
        file_mkdirs(".git/refs", 0755, err) < 0 ||
        file_write_fast(".git/HEAD", head, strlen(head), 0644, err) < 0)
        return err->code;
    return file_write_fast(".git/config", config, strlen(config), 0644, err);
}

/* --- refs ------------------------------------------------------------------------------------- */

/* Run git as run() does, and set *@ret_head to the default branch if the server has named it. No
 * command prints that without listing or fetching far more, so it is read from git's trace. */
static int run_traced(const char *const *argv, struct buf *out, char **ret_head, struct err *err)
{
    /* As versions 2 and 0 of the protocol spell it. */
    static const char *const marks[] = {" HEAD symref-target:", " symref=HEAD:"};
    char trace[TRACE_BYTES] = "";
    setenv("GIT_TRACE_PACKET", TRACE, 1);
    const int rv = run(argv, out, err);
    unsetenv("GIT_TRACE_PACKET");
    cleanup_close int fd = open(TRACE, O_RDONLY | O_CLOEXEC);
    unlink(TRACE);
    if (fd < 0 || read(fd, trace, sizeof(trace) - 1) < 0 || strstr(trace, "< unborn HEAD"))
        return rv;
    for (size_t i = 0; i < ARRAY_SIZE(marks) && !*ret_head; i++) {
        const char *mark = strstr(trace, marks[i]), *name = mark ? mark + strlen(marks[i]) : "";
        const size_t len = strcspn(name, " \n\\"); /* the trace escapes what is not ASCII */
        if (name[len] == ' ' || name[len] == '\n')
            *ret_head = str_printf("%.*s", (int)len, name);
    }
    return rv;
}

/* With --heads or --tags, a server that speaks version 2 of the protocol leaves all other refs out,
 * such as those of pull requests. It leaves HEAD out too. */
static int list_refs(const struct git_order *order, struct buf *refs, struct err *err)
{
    const char *url = order->settings.url;
    const char *const *list =
        order->lists_branches && order->lists_tags
            ? GIT("ls-remote", "--heads", "--tags", "--", url)
            : GIT("ls-remote", order->lists_tags ? "--tags" : "--heads", "--", url);
    cleanup_free char *head = NULL;
    cleanup_buf struct buf listed = BUF_INIT;
    if (!order->lists_default)
        return run(list, refs, err);
    if (run_traced(list, &listed, &head, err) < 0 || init(HISTORY, order, err) < 0)
        return err->code;
    /* This asks for HEAD, and fails for the other ref before it downloads anything. */
    if (!head)
        run_traced(
            GIT("fetch", "-q", "--no-tags", "--depth=1", "origin", "HEAD", "refs/wherry/none"),
            NULL, &head, err);
    if (head)
        buf_printf(refs, "ref: %s\tHEAD\n", head);
    else if (run(GIT("ls-remote", "--symref", "--", url, "HEAD"), refs, err) < 0)
        return err->code;
    buf_puts(refs, str_or_empty(listed.data));
    return 0;
}

void git_fetch_refs(const struct git_order *order, struct git_answer *answer)
{
    struct buf refs = BUF_INIT, hosts = BUF_INIT;
    struct err err;
    if (list_refs(order, &refs, &err) < 0) {
        answer->outcome.error = str_copy(err.msg);
        answer->reason = str_copy(reason_name(err.reason));
    } else if (refs.len >= GIT_LISTING_MAX) {
        answer->outcome.error = str_printf(
            "the list of branches and tags is too long (limit %d MiB)", GIT_LISTING_MAX >> 20);
    }
    answer->listing = buf_take(&refs);
    if (!*str_or_empty(order->settings.known_hosts))
        file_read(GIT_KNOWN_HOSTS, KNOWN_HOSTS_MAX, &hosts, &err);
    answer->known_hosts = buf_take(&hosts);
}

/* --- a commit --------------------------------------------------------------------------------- */

/* Most pushes are short, and not every server can leave the files out. */
static int check_ancestor(const struct git_order *order, struct git_outcome *outcome,
                          struct err *err)
{
    static const char *const depths[] = {"--depth=32", "--depth=1024", "--depth=2147483647"};
    const struct git_stack *row = &order->stack;
    if (init(HISTORY, order, err) < 0)
        return err->code;
    for (size_t i = 0; i < ARRAY_SIZE(depths); i++) {
        cleanup_buf struct buf commits = BUF_INIT;
        if (run(GIT("fetch", "-q", "--no-tags", "--filter=tree:0", depths[i], "origin", row->ref),
                NULL, err) < 0 ||
            run(GIT("rev-list", row->commit), &commits, err) < 0)
            return err->code;
        if (strstr(str_or_empty(commits.data), row->deployed))
            return chdir(CHECKOUT) < 0 ? err_errno(err, errno, "enter the checkout")
                                       : file_remove_tree(HISTORY, err);
        if (!file_exists(".git/shallow"))
            break;
    }
    outcome->rewritten = order->may_skip;
    return err_set(err, ERR_DENIED,
                   "%.60s was force-pushed, and no longer contains the deployed commit %.7s; to "
                   "deploy it, run 'wherry git sync --force %s'",
                   git_ref_short(row->ref), row->deployed, row->name);
}

static int read_commit(const struct git_order *order, struct git_answer *answer, struct err *err)
{
    struct git_outcome *outcome = &answer->outcome;
    const struct git_stack *row = &order->stack;
    cleanup_buf struct buf object = BUF_INIT, subject = BUF_INIT;
    cleanup_free char *parent = str_printf("\nparent %s\n", str_or_empty(row->deployed));
    if (run(GIT("cat-file", "commit", row->commit), &object, err) < 0) {
        outcome->moved = true;
        return err_set(err, ERR_UNAVAILABLE,
                       "%.100s is no longer at commit %.7s: it changed during the fetch",
                       git_ref_short(row->ref), row->commit);
    }
    char *body = object.data ? strstr(object.data, "\n\n") : NULL;
    if (body) {
        body[1] = '\0';
        body += 2;
        answer->is_accepted = commit_trailer_accepts(body);
        body[strcspn(body, "\n")] = '\0';
        text_clean(body, &subject);
        outcome->subject = str_printf("%.*s", SUBJECT_MAX, str_or_empty(subject.data));
    }
    if (git_stack_is_preview(row) || !*str_or_empty(row->deployed) ||
        !str_equal(row->ref, row->deployed_ref) || str_equal(row->commit, row->deployed) ||
        strstr(str_or_empty(object.data), parent))
        return 0;
    return check_ancestor(order, outcome, err);
}

struct submodule {
    const char *name;
    const char *url; /* as the repository has it, but not relative */
    char *path;      /* in the repository that contains it */
};

/* Run git, and return the first line of its output as a new string, or NULL if it fails. */
static char *ask(const char *const *argv, struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    if (run(argv, &out, err) < 0)
        return NULL;
    return str_printf("%.*s", (int)strcspn(str_or_empty(out.data), "\n"), str_or_empty(out.data));
}

/* After a failure, nothing is left that would keep the next attempt from cloning afresh. */
static int clone_submodule(const struct submodule *sub, const char *url, bool shallow,
                           struct err *err)
{
    cleanup_free char *key = str_printf("submodule.%s.url", sub->name);
    cleanup_free char *path = str_printf(":(literal)%s", sub->path);
    cleanup_free char *store = str_printf("modules/%s", sub->name);
    struct err ignored;
    if (run(GIT("config", "--", key, url), NULL, err) < 0)
        return err->code;
    const int rv = run(
        shallow ? GIT("submodule", "-q", "update", "--init", "--checkout", "--depth=1", "--", path)
                : GIT("submodule", "-q", "update", "--init", "--checkout", "--", path),
        NULL, err);
    if (rv != ERR_UNAVAILABLE)
        return rv;
    /* Its complaints about a clone that never began would bury the cause in the log. */
    cleanup_buf struct buf unshown = BUF_INIT;
    process_communicate(
        &(struct process){.argv = GIT("submodule", "-q", "deinit", "-f", "--", path)},
        &(struct process_io){.errors = &unshown, .max_bytes = GIT_LISTING_MAX},
        &(struct process_limits){0}, &ignored);
    cleanup_free char *left = ask(GIT("rev-parse", "--git-path", store), &ignored);
    if (left)
        file_remove_tree(left, &ignored);
    return rv;
}

/* The first URL is the one that ought to work, so its failure is the one to report. */
static int fetch_submodule(const struct git_order *order, const struct submodule *sub,
                           const char *above, struct err *err)
{
    cleanup_free char *direct = NULL, *other = NULL;
    struct err later;
    submodule_url_choose(order->settings.url, sub->url, &direct, &other);
    const char *first = direct ?: other ?: sub->url;
    int rv = clone_submodule(sub, first, true, err);
    /* Not every server gives out a single commit that is not the tip of a branch. */
    if (rv == ERR_UNAVAILABLE)
        rv = clone_submodule(sub, first, false, err);
    for (int full = 0; full < 2 && rv == ERR_UNAVAILABLE && direct && other; full++)
        rv = clone_submodule(sub, other, !full, &later);
    if (rv == 0)
        return 0;
    if (rv != err->code)
        *err = later;
    cleanup_free char *shown = submodule_url_shown(first);
    cleanup_free char *what = str_printf("%.40s%.40s from %.100s", above, sub->path, shown);
    cleanup_buf struct buf clean = BUF_INIT;
    text_clean(what, &clean);
    return err_wrap(err, "cannot fetch submodule %s", clean.data);
}

/* Fetch the submodules of the repository in the directory @above of the checkout, which is empty or
 * ends with a slash, and then theirs. git would recurse by itself, but only with their own URLs. */
static int fetch_submodules(const struct git_order *order, const char *above, int depth,
                            struct err *err)
{
    cleanup_free char *here = str_printf(CHECKOUT "/%s", above);
    cleanup_buf struct buf config = BUF_INIT;
    /* Without .git, git could take the repository's own files for its configuration. */
    if (chdir(here) < 0 || !file_exists(".gitmodules") || !file_exists(".git"))
        return 0;
    if (depth == SUBMODULE_DEPTH_MAX)
        return err_set(err, ERR_INVALID, "the submodules are nested too deeply (limit %d)",
                       SUBMODULE_DEPTH_MAX);
    if (run(GIT("submodule", "-q", "init"), NULL, err) < 0 ||
        run(GIT("config", "--local", "--list", "-z"), &config, err) < 0)
        return err_wrap(err, "cannot read the submodules");
    for (size_t at = 0; at < config.len;) {
        char *value = config.data + at;
        at += strlen(value) + 1;
        char *key = strsep(&value, "\n");
        if (!value || !str_starts(key, "submodule.") ||
            !str_ends(key + strlen("submodule."), ".url"))
            continue;
        key[strlen(key) - strlen(".url")] = '\0';
        cleanup_free char *path_key = str_printf("%s.path", key);
        if (chdir(here) < 0)
            return err_errno(err, errno, "enter the checkout");
        cleanup_free char *path =
            ask(GIT("config", "--no-includes", "-f", ".gitmodules", "--", path_key), err);
        if (!path)
            return err_wrap(err, "cannot read the submodules");
        cleanup_free char *below = str_printf("%s%s/", above, path);
        const struct submodule sub = {key + strlen("submodule."), value, path};
        if (fetch_submodule(order, &sub, above, err) < 0 ||
            fetch_submodules(order, below, depth + 1, err) < 0)
            return err->code;
    }
    return 0;
}

void git_fetch_commit(const struct git_order *order, struct git_answer *answer)
{
    const struct git_stack *row = &order->stack;
    struct err err;
    if (init(CHECKOUT, order, &err) == 0 &&
        run(GIT("fetch", "-q", "--no-tags", "--depth=1", "origin", row->ref), NULL, &err) == 0 &&
        read_commit(order, answer, &err) == 0 &&
        run(GIT("checkout", "-q", "--detach", row->commit), NULL, &err) == 0 &&
        fetch_submodules(order, "", 0, &err) == 0)
        return;
    answer->outcome.retry = err.code == ERR_UNAVAILABLE;
    if (err.code == ERR_TOOBIG || err.code == ERR_NOSPACE)
        err_set(&err, ERR_TOOBIG,
                "the repository is too large (limit %" PRId64
                " MiB); see --max-size of 'wherry git "
                "set'",
                (order->settings.max_bytes ?: GIT_SIZE_DEFAULT) >> 20);
    answer->outcome.error = str_copy(err.msg);
}
