/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In place of git and its sandbox. A repository is a directory on the file server, with the file
 * HEAD, perhaps BRANCHES with more lines of the listing, and a file for each commit. That has the
 * Compose file, and then any others, each after a line "--- NAME". The name MESSAGE
 * stands for the commit's message. The server hangs at the fetch of a commit with a file HANG, and
 * at the poll of a repository whose name begins with "hang". The child that deploys is real.
 */
#include "world.h"

#include "base/fs/file.h"
#include "cli/git/commit_trailer.h"
#include "cli/git/git_fetch.h"
#include "cli/git/git_sandbox.h"

#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

enum {
    FILE_MAX = 1 << 20,
    HANG_MS = 2 * GIT_DEPLOY_MS,
};

static void read_repository(const struct git_order *order, const char *name, struct buf *out)
{
    cleanup_free char *path =
        str_printf("/server/git%s/%s", strrchr(order->settings.url, '/'), name);
    file_read(path, FILE_MAX, out, NULL);
}

void git_fetch_refs(const struct git_order *order, struct git_answer *answer)
{
    cleanup_buf struct buf head = BUF_INIT, branches = BUF_INIT;
    if (strstr(order->settings.url, "/hang"))
        fiber_sleep(HANG_MS);
    read_repository(order, "HEAD", &head);
    read_repository(order, "BRANCHES", &branches);
    const char *commit = head.len > 0 ? head.data : "0000";
    answer->listing = str_printf("ref: refs/heads/main\tHEAD\n%s\tHEAD\n%s\trefs/heads/main\n%s",
                                 commit, commit, str_or_empty(branches.data));
}

void git_fetch_commit(const struct git_order *order, struct git_answer *answer)
{
    cleanup_buf struct buf text = BUF_INIT;
    read_repository(order, order->stack.commit, &text);
    if (strstr(str_or_empty(text.data), "--- HANG"))
        fiber_sleep(HANG_MS);
    answer->is_accepted =
        commit_trailer_accepts(strstr(str_or_empty(text.data), "--- MESSAGE") ?: "");
    const char *name = "compose.yaml";
    for (char *rest = text.data; rest;) {
        cleanup_free char *path = str_printf(GIT_CHECKOUT "/%s", name);
        char *next = strstr(rest, "\n--- ");
        const size_t len = next ? (size_t)(next + 1 - rest) : strlen(rest);
        cleanup_free char *directory = str_printf("%.*s", (int)(strrchr(path, '/') - path), path);
        check(file_mkdirs(directory, 0755, NULL) == 0);
        check(file_write_fast(path, rest, len, 0644, NULL) == 0);
        rest = next ? next + strlen("\n--- ") : NULL;
        name = strsep(&rest, "\n");
    }
}

/* The checkout is this process's own. */
int git_sandbox_run(const struct git_order *order, git_stage_cb stage, struct git_answer *ret,
                    struct err *err)
{
    fiber_sleep(world_below(300));
    if (boundary_may_fail("git", err) < 0)
        return err->code;
    check(file_mkdirs(GIT_WORK GIT_CHECKOUT, 0755, err) == 0 &&
          file_mkdirs(GIT_CHECKOUT, 0755, err) == 0);
    check(unshare(CLONE_NEWNS) == 0 && mount("tmpfs", GIT_CHECKOUT, "tmpfs", 0, NULL) == 0);
    check(mount(GIT_CHECKOUT, GIT_WORK GIT_CHECKOUT, NULL, MS_BIND, NULL) == 0);
    stage(order, ret);
    return 0;
}

int git_sandbox_lock(struct err *err)
{
    (void)err;
    return 0;
}

/* The coordinator ends it with its daemon (children.c). */
void git_sandbox_follow_parent(void)
{
}
