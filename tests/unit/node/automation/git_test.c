/* SPDX-License-Identifier: Apache-2.0 */
/* Git sources: URLs and listings, the order of commits across leaders, and what previews own. */
#include "tests/unit/store/world.h"

#include "base/base.h"
#include "cli/git/submodule_url.h"
#include "node/automation/git/git_listing.h"
#include "store/apply/refound/refound.h"
#include "store/git/git_queue.h"
#include "store/git/git_stack.h"

#define A    "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define B    "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define MAIN A "\trefs/heads/main\n"

static void urls_are_checked(void **state)
{
    static const char *const good[] = {"https://h/a.git", "http://h:3000/a", "git@h:me/a.git",
                                       "ssh://git@[fd00::1]:22/~me/a", "h:/srv/a"};
    static const char *const bad[] = {"",          "/srv/a",           "./a:b",
                                      "ext::sh",   "file:///srv/a",    "git://h/a",
                                      "-oProxy:a", "ssh://-oProxy/a",  "git@-oProxy:a",
                                      "h:-a",      "https://me:x@h/a", "https://h/a\n[core]",
                                      "https://h", "https:///a",       "ssh://%2dx/a"};
    enum git_transport transport;
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(good); i++)
        if (git_source_parse_url(good[i], &transport, NULL, NULL) < 0)
            fail_msg("%s was refused", good[i]);
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
        if (git_source_parse_url(bad[i], &transport, NULL, NULL) == 0)
            fail_msg("%s was accepted", bad[i]);
}

static void the_highest_tag_gives_its_commit(void **state)
{
    cleanup_of(change_git_report) struct change_git_report report = {0};
    (void)state;
    git_listing_read(A "\trefs/tags/v1.10\n" B "\trefs/tags/v1.10^{}\n" A
                       "\trefs/tags/v1.10-rc1\n" A "\trefs/tags/v1.9\n" A "\trefs/tags/w2\n",
                     &(struct git_settings){.tag = "v*"}, &(struct git_stack){0}, &report);
    assert_string_equal(report.ref.name, "refs/tags/v1.10");
    assert_string_equal(report.ref.commit, B);
}

static void check_choice(char *pattern, const char *current, const char *tags, const char *chosen)
{
    cleanup_of(git_stack) struct git_stack row = {
        .deployed_ref = current ? str_printf("refs/tags/%s", current) : NULL};
    cleanup_of(change_git_report) struct change_git_report report = {0};
    cleanup_buf struct buf listing = BUF_INIT;
    cleanup_free char *copy = str_copy(tags);
    for (char *rest = copy, *tag; (tag = strsep(&rest, " "));)
        buf_printf(&listing, A "\trefs/tags/%s\n", tag);
    git_listing_read(listing.data, &(struct git_settings){.tag = pattern}, &row, &report);
    if (report.problem ? !str_starts(report.problem, chosen)
                       : !str_equal(git_ref_short(report.ref.name), chosen))
        fail_msg("'%s' of %s gave: %s", pattern, tags, report.problem ?: report.ref.name);
}

static void the_highest_release_is_chosen(void **state)
{
    static char *const cases[][3] = {
        {"v*", "v1.10.0 v1.10.1 v2.0.0-beta.1 vendor-import vendor-2026", "v1.10.1"},
        {"v*", "v1.9 v2.0rc1 v2.0b2 v2.0.dev1 v2.0.0.RC1 v2-old v2fa v2.0-1", "v1.9"},
        {"v*", "v1.2.3+build-9 v1.2.3+build-10 v1.2.4-rc.1+x v1.2.2", "v1.2.3+build-10"},
        {"v*", "v1.2+9 v1.2.1 v1.02.0 v1", "v1.2.1"},
        {"v*", "v1.2.0 v2026-backup", "v1.2.0"},
        {"v*", "v2025 v2026 v2027-backup", "v2026"},
        {"v*", "v1040-fe12ab3 v1041-ab34cd5", "v1041-ab34cd5"},
        {"v*-lts", "v2025-lts v2026-lts v2027", "v2026-lts"},
        {"v1.*", "v1.9.0 v1.10.0 v1.11.0-rc1 v2.0.0", "v1.10.0"},
        {"*", "v1.9.0 1.10.0 latest backup-2026 3rdparty", "1.10.0"},
        {"*", "release-1.9 release-1.10 stable", "release-1.10"},
        {"*", "2026.09.30 2026.10.1 2026.10.01-2 2026.11.0-rc1", "2026.10.01-2"},
        {"*", "24.04 24.10 24.04.3", "24.10"},
        {"release-*", "release-2026-09-30 release-2026-10-01 release-notes", "release-2026-10-01"},
        {"deploy-*", "deploy-20260930-fe12ab3 deploy-20261001-ab34cd5", "deploy-20261001-ab34cd5"},
        {"s3-proxy/v*", "s3-proxy/v1.0.0 s3-proxy/v1.1.0-rc1 web/v9.0.0", "s3-proxy/v1.0.0"},
        {"r*", "r9 r10 refactor", "r10"},
        {"v*-rc*", "v2.0.0-rc.2 v2.0.0-rc.10 v2.0.0", "v2.0.0-rc.10"},
        {"v*-prod", "v1.9-prod v1.10-prod v2.0", "v1.10-prod"},
        {"v*[-.]*", "v1.9.0 v2.0.0-beta.1", "v2.0.0-beta.1"},
        {"v*[-.]*", "v2.0 v2.0.0-rc1", "v2.0"},
        {"production", "production v2", "production"},
        {"v*", "v1.0.0-rc1 vendor", "only pre-releases match"},
        {"v*", "vendor", "no tag that matches 'v*' is a version"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        check_choice(cases[i][0], NULL, cases[i][1], cases[i][2]);
}

static void a_source_keeps_the_tag_that_an_older_release_chose(void **state)
{
    (void)state;
    check_choice("v*", "v2.0-beta1", "v1.10 v2.0-beta1 v3.0-alpha", "v2.0-beta1");
    check_choice("v*", "v2.0-beta1", "v1.10 v2.0-beta1 v2.0", "v2.0");
    check_choice("v*", "v1.0-acme", "v1.0-acme v1.1-acme", "v1.1-acme");
    check_choice("v*", "v2025-lts", "v2025-lts v2026-lts", "v2026-lts");
    check_choice("*", "stable", "1.0 stable", "stable");
    check_choice("r-*", "r-ant", "r-ant r-bee", "r-bee");
    check_choice("*", "release-5.0", "1.0 release-5.0", "release-5.0");
}

static void submodules_use_the_transport_of_their_source(void **state)
{
    static const char *const cases[][4] = {
        {"https://h/a", "git@h:me/b.git", "", "https://h/me/b.git"},
        {"https://h:3000/a", "ssh://gitea@H:2222/me/b", "", "https://h:3000/me/b"},
        {"https://h/a", "h:/me/b", "", "https://h/me/b"},
        {"https://h/a", "git://h/b", "", "https://h/b"},
        {"https://h/a", "http://h/b", "", "https://h/b"},
        {"https://h/a", "https://h/b", "https://h/b", ""},
        {"https://h/a", "https://me@h/b", "https://me@h/b", "https://h/b"},
        {"https://[fd00::1]/a", "git@[fd00::1]:b", "", "https://[fd00::1]/b"},
        {"https://h/a", "git@h.other:b", "", "https://h.other/b"},
        {"git@h:a", "https://h/me/b", "https://h/me/b", "git@h:me/b"},
        {"ssh://git@h:2222/a", "git@h:b", "git@h:b", "ssh://git@h:2222/b"},
        {"git@h:a", "https://other/b", "https://other/b", ""},
        {"https://h/a", "/srv/b", "", ""},
        {"https://h/a", "file:///srv/b", "", ""},
        {"https://h/a", "ext::sh", "", ""},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_free char *direct = NULL, *other = NULL;
        submodule_url_choose(cases[i][0], cases[i][1], &direct, &other);
        assert_string_equal(str_or_empty(direct), cases[i][2]);
        assert_string_equal(str_or_empty(other), cases[i][3]);
    }
    cleanup_free char *shown = submodule_url_shown("https://me:secret@h/b");
    assert_string_equal(shown, "https://h/b");
}

/* --- the state -------------------------------------------------------------------------------- */

static void add_source(struct world *w)
{
    init_cluster(w);
    must(w, CHANGE_NODE_UPDATE,
         &(struct change_node_update){
             .node_id = 1, .set_self = true, .node = {.address = "10.0.0.1:7400", .level = 10}});
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){10});
    must(w, CHANGE_GIT_SET,
         &(struct change_git_set){.source = {.name = "shop",
                                             .settings = {.url = "https://h/a",
                                                          .branch = "main",
                                                          .previews = "*",
                                                          .preview_domain = "p.test"}}});
}

static struct git_stack get_row(struct world *w, const char *name)
{
    struct git_stack row;
    assert_int_equal(store_find(w->store, TABLE_GIT_STACK, name, &row), 0);
    return row;
}

/* A poll that began @behind reports ago. */
static int poll_behind(struct world *w, const char *listing, int64_t behind)
{
    cleanup_of(git_source) struct git_source source = {0};
    assert_int_equal(store_find(w->store, TABLE_GIT_SOURCE, "shop", &source), 0);
    cleanup_of(change_git_report) struct change_git_report report = {
        .source_id = source.id, .expected_reports = source.reports - behind};
    cleanup_of(git_stack) struct git_stack row = get_row(w, "shop");
    git_listing_read(listing, &source.settings, &row, &report);
    return submit(w, CHANGE_GIT_REPORT, &report).err.code;
}

static void report_refs(struct world *w, const char *listing)
{
    assert_int_equal(poll_behind(w, listing, 0), 0);
}

static int64_t begin(struct world *w, const char *name)
{
    cleanup_of(git_stack) struct git_stack row = get_row(w, name);
    unsigned char hash[32] = {(unsigned char)w->index};
    return must(w, CHANGE_GIT_BEGIN,
                &(struct change_git_begin){row.id, row.modified_index, .hash = {hash, 32}});
}

static int deploy(struct world *w, char *name, char *project, char *volume)
{
    cleanup_of(stack) struct stack stack = {0};
    store_find(w->store, TABLE_STACK, name, &stack);
    return submit(w, CHANGE_STACK_DEPLOY,
                  &(struct change_stack_deploy){.name = name,
                                                .project = project,
                                                .expected_revision = stack.revision,
                                                .adopt = true,
                                                .volumes = &volume,
                                                .volumes_n = volume != NULL})
        .err.code;
}

static bool has(struct world *w, enum table table, const char *name)
{
    cleanup_free void *row = mem_alloc(1, store_table_type(table)->size);
    bool found = store_find(w->store, table, name, row) == 0;
    record_release(store_table_type(table), row);
    return found;
}

static bool has_token(struct world *w, int64_t id)
{
    cleanup_of(token) struct token token = {0};
    return store_get(w->store, TABLE_TOKEN, id, &token) == 0;
}

static size_t volumes_to_remove(struct world *w, const char *name)
{
    cleanup_of(git_stack) struct git_stack row = get_row(w, name), left = {0};
    git_preview_volumes(w->store, &row, &left.volumes, &left.volumes_n);
    return left.volumes_n;
}

static void follow_tags(struct world *w, char *url, char *pattern)
{
    cleanup_of(git_source) struct git_source old = {0};
    store_find(w->store, TABLE_GIT_SOURCE, "shop", &old);
    must(w, CHANGE_GIT_SET,
         &(struct change_git_set){
             .source = {.name = "shop", .settings = {.url = url, .tag = pattern}},
             .expected_revision = old.revision});
}

static void assert_wants(struct world *w, const char *listing, const char *tag)
{
    report_refs(w, listing);
    cleanup_of(git_stack) struct git_stack row = get_row(w, "shop");
    assert_string_equal(git_ref_short(row.ref), tag);
}

static void only_another_pattern_takes_a_source_back_from_a_prerelease(void **state)
{
    static const char tags[] = A "\trefs/tags/v1.0\n" B "\trefs/tags/v2.0rc1\n";
    struct world *w = *state;
    add_source(w);
    must(w, CHANGE_NODE_UPDATE,
         &(struct change_node_update){
             .node_id = 1, .set_self = true, .node = {.address = "10.0.0.1:7400", .level = 11}});
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){11});
    follow_tags(w, "https://h/a", "v*rc*");
    assert_wants(w, tags, "v2.0rc1");
    follow_tags(w, "https://mirror/a", "v*");
    assert_wants(w, tags, "v1.0");
    cleanup_of(git_source) struct git_source source = {0};
    store_find(w->store, TABLE_GIT_SOURCE, "shop", &source);
    must(w, CHANGE_GIT_REPORT, /* as a leader of 0.10.0 made it */
         &(struct change_git_report){source.id, source.reports, .ref = {"refs/tags/v2.0rc1", B}});
    follow_tags(w, "https://h/a", "v*");
    assert_wants(w, tags, "v2.0rc1");
    const int64_t token = begin(w, "shop");
    assert_int_equal(deploy(w, "shop", "git:shop", NULL), 0);
    cleanup_of(git_stack) struct git_stack row = get_row(w, "shop");
    must(w, CHANGE_GIT_END, &(struct change_git_end){.stack_id = row.id, .token_id = token});
    assert_wants(w, A "\trefs/tags/v1.0\n", "v2.0rc1");
    assert_wants(w, A "\trefs/tags/v2.0\n", "v2.0");
}

static void a_late_poll_cannot_bring_an_older_commit_back(void **state)
{
    struct world *w = *state;
    add_source(w);
    report_refs(w, B "\trefs/heads/main\n");
    assert_int_equal(poll_behind(w, MAIN, 1), ERR_CONFLICT);
    cleanup_of(git_stack) struct git_stack row = get_row(w, "shop");
    assert_string_equal(row.commit, B);
}

static void a_superseded_deploy_loses_its_token(void **state)
{
    struct world *w = *state;
    add_source(w);
    report_refs(w, MAIN);
    int64_t first = begin(w, "shop"), second = begin(w, "shop");
    assert_false(has_token(w, first));
    assert_true(has_token(w, second));
    report_refs(w, B "\trefs/heads/main\n");
    assert_false(has_token(w, second));
    assert_int_equal(deploy(w, "shop", "git:shop", NULL), ERR_CONFLICT);
    int64_t third = begin(w, "shop");
    must(w, CHANGE_GIT_ACT, &(struct change_git_act){"shop", .action = GIT_PAUSE});
    assert_false(has_token(w, third));
}

static enum git_state state_after(struct world *w, enum git_action action)
{
    must(w, CHANGE_GIT_ACT, &(struct change_git_act){"shop", action, .stack = "shop"});
    cleanup_of(git_stack) struct git_stack row = get_row(w, "shop");
    return row.state;
}

static void raise_level(struct world *w)
{
    must(w, CHANGE_NODE_UPDATE,
         &(struct change_node_update){
             .node_id = 1, .set_self = true, .node = {.address = "10.0.0.1:7400", .level = 12}});
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){12});
}

static void a_canceled_commit_is_retried_by_a_sync_but_not_by_a_webhook(void **state)
{
    struct world *w = *state;
    add_source(w);
    raise_level(w);
    report_refs(w, MAIN);
    const int64_t token = begin(w, "shop");
    assert_int_equal(state_after(w, GIT_CANCEL), GIT_FAILED);
    assert_false(has_token(w, token));
    assert_int_equal(deploy(w, "shop", "git:shop", NULL), ERR_CONFLICT);
    assert_int_equal(state_after(w, GIT_POLL), GIT_FAILED);
    assert_int_equal(state_after(w, GIT_SYNC), GIT_PENDING);
}

static void a_forced_sync_of_one_commit_is_refused_once_there_is_a_newer_one(void **state)
{
    struct world *w = *state;
    add_source(w);
    raise_level(w);
    report_refs(w, B "\trefs/heads/main\n");
    struct change_git_act accept = {"shop", GIT_FORCE, .commit = A};
    assert_int_equal(submit(w, CHANGE_GIT_ACT, &accept).err.code, ERR_CONFLICT);
    cleanup_of(git_stack) struct git_stack before = get_row(w, "shop");
    assert_false(before.forced);
    accept.commit = B;
    must(w, CHANGE_GIT_ACT, &accept);
    cleanup_of(git_stack) struct git_stack after = get_row(w, "shop");
    assert_true(after.forced);
}

static bool has_place(struct world *w, const char *name)
{
    cleanup_of(git_stack) struct git_stack row = get_row(w, name);
    struct git_queue queue;
    git_queue_read(&queue, w->store);
    const bool has = !git_queue_obstacle(&queue, &row);
    git_queue_release(&queue);
    return has;
}

static void previews_leave_a_place_for_their_production(void **state)
{
    struct world *w = *state;
    add_source(w);
    report_refs(w, MAIN A "\trefs/heads/a\n" A "\trefs/heads/b\n" A "\trefs/heads/c\n");
    begin(w, "shop-a");
    assert_true(has_place(w, "shop-b"));
    begin(w, "shop-b");
    assert_false(has_place(w, "shop-c"));
    assert_true(has_place(w, "shop"));
    assert_string_equal(tenant_of_stack(w->store, "shop-a").name, "shop");
}

static void a_commit_is_applied_once(void **state)
{
    struct world *w = *state;
    add_source(w);
    report_refs(w, MAIN);
    begin(w, "shop");
    assert_int_equal(deploy(w, "shop", "git:shop", NULL), 0);
    begin(w, "shop");
    assert_int_equal(deploy(w, "shop", "git:shop", NULL), ERR_CONFLICT);
}

static void branches_that_look_alike_get_different_stacks(void **state)
{
    struct world *w = *state;
    add_source(w);
    assert_int_equal(deploy(w, "shop-taken", "laptop", NULL), 0);
    report_refs(w, MAIN A "\trefs/heads/a-b\n" A "\trefs/heads/A/b\n" A "\trefs/heads/taken\n" A
                          "\trefs/heads/\xc3\xa4\n" A "\trefs/heads/" A B "\n");
    struct git_stack *rows;
    size_t n;
    git_stacks_of(w->store, "shop", &rows, &n);
    assert_int_equal(n, 6);
    for (size_t i = 0; i < n; i++)
        assert_true(name_is_valid(rows[i].name) && !str_equal(rows[i].name, "shop-taken"));
    record_free_list(&git_stack_type, rows, n);
}

static void a_preview_removes_only_what_is_its_own(void **state)
{
    struct world *w = *state;
    add_source(w);
    assert_int_equal(deploy(w, "other", "laptop", "shop-a_old"), 0);
    report_refs(w, MAIN A "\trefs/heads/a\n" A "\trefs/heads/b\n");
    begin(w, "shop-a");
    assert_int_equal(deploy(w, "shop-a", "git:shop", "shop-a_old"), ERR_EXISTS);
    assert_int_equal(deploy(w, "shop-a", "git:shop", "shop-a_data"), 0);
    begin(w, "shop-b");
    assert_int_equal(deploy(w, "shop-b", "git:shop", "shop-b_data"), 0);
    assert_int_equal(deploy(w, "shop-b", "laptop", "shop-b_data"), 0);
    report_refs(w, "");
    assert_true(has(w, TABLE_STACK, "shop-a"));
    report_refs(w, MAIN);
    assert_false(has(w, TABLE_STACK, "shop-a"));
    assert_int_equal(volumes_to_remove(w, "shop-a"), 1);
    assert_true(has(w, TABLE_STACK, "shop-b"));
    assert_int_equal(volumes_to_remove(w, "shop-b"), 0);
}

static void a_preview_counts_against_the_quota_of_its_source(void **state)
{
    struct world *w = *state;
    struct deploy_service web = {"web", {.image = "one", .replicas = 2}};
    struct change_stack_deploy change = {
        .name = "shop-a", .project = "git:shop", .services = &web, .services_n = 1};
    add_source(w);
    must(w, CHANGE_QUOTA_SET, &(struct change_quota_set){QUOTA_STACK, "shop", {.tasks = 3}});
    report_refs(w, MAIN A "\trefs/heads/a\n" A "\trefs/heads/b\n");
    begin(w, "shop-a");
    must(w, CHANGE_STACK_DEPLOY, &change);
    begin(w, "shop-b");
    change.name = "shop-b";
    refused(w, CHANGE_STACK_DEPLOY, &change, ERR_DENIED, "previews share: tasks 4 (quota 3)");
}

static void a_restore_pauses_the_sources(void **state)
{
    struct world *w = *state;
    add_source(w);
    report_refs(w, MAIN);
    begin(w, "shop");
    struct store *restored = store_new();
    cleanup_buf struct buf image = BUF_INIT;
    struct refound_result result = {0};
    struct err err;
    store_snapshot(w->store, &image);
    assert_int_equal(store_restore(restored, image.data, image.len, &err), 0);
    const struct refound refound = {
        .cluster = {.uuid = "fedcba9876543210fedcba9876543210",
                    .ca = "NEW PEM",
                    .vxlan_id = 78,
                    .level = 10},
        .founder = {
            .name = "n1", .address = "10.0.0.1:7400", .level = 10, .public_key = BYTES("key2")}};
    assert_int_equal(store_refound(restored, &refound, &result, &err), 0);
    cleanup_of(git_source) struct git_source source = {0};
    cleanup_of(git_stack) struct git_stack row = {0};
    assert_int_equal(store_find(restored, TABLE_GIT_SOURCE, "shop", &source), 0);
    assert_int_equal(store_find(restored, TABLE_GIT_STACK, "shop", &row), 0);
    assert_true(source.paused);
    assert_int_equal(row.state, GIT_PENDING);
    refound_result_release(&result);
    store_free(restored);
}

int main(void)
{
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, world_setup, world_teardown)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(urls_are_checked),
        cmocka_unit_test(the_highest_tag_gives_its_commit),
        cmocka_unit_test(the_highest_release_is_chosen),
        cmocka_unit_test(a_source_keeps_the_tag_that_an_older_release_chose),
        cmocka_unit_test(submodules_use_the_transport_of_their_source),
        TEST(only_another_pattern_takes_a_source_back_from_a_prerelease),
        TEST(a_late_poll_cannot_bring_an_older_commit_back),
        TEST(a_superseded_deploy_loses_its_token),
        TEST(a_canceled_commit_is_retried_by_a_sync_but_not_by_a_webhook),
        TEST(a_forced_sync_of_one_commit_is_refused_once_there_is_a_newer_one),
        TEST(previews_leave_a_place_for_their_production),
        TEST(a_commit_is_applied_once),
        TEST(branches_that_look_alike_get_different_stacks),
        TEST(a_preview_removes_only_what_is_its_own),
        TEST(a_preview_counts_against_the_quota_of_its_source),
        TEST(a_restore_pauses_the_sources),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
