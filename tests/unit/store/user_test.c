/* SPDX-License-Identifier: Apache-2.0 */
/* Users in the state: their invitations, the number of their logins, and their end. */
#include "store/user.h"
#include "world.h"

#include "base/digest.h"

static int setup(void **state)
{
    world_setup(state);
    init_cluster(*state);
    return 0;
}

/* Valid until the fourth call after this one. */
static struct bytes new_hash(void)
{
    static unsigned char hashes[4][DIGEST_BYTES];
    static unsigned count;
    unsigned char *hash = hashes[++count % ARRAY_SIZE(hashes)];
    digest_of(&count, sizeof(count), hash);
    return (struct bytes){hash, DIGEST_BYTES};
}

static struct change_user_invite new_user(char *name, char *identity, int64_t expires_ms)
{
    return (struct change_user_invite){
        .is_new = true,
        .user = {.name = name, .identity = identity, .hash = new_hash(), .expires_ms = expires_ms},
        .invitation.hash = new_hash()};
}

/* Return how many invitations or logins the user has. The oldest goes to *@ret_oldest. */
static size_t count(struct world *w, int64_t user, bool invitations, struct token *ret_oldest)
{
    struct token *tokens;
    size_t n, found = 0;
    store_list(w->store, TABLE_TOKEN, BY_NONE, 0, &tokens, &n);
    for (size_t i = 0; i < n; i++)
        if (tokens[i].user_id == user && tokens[i].is_invitation == invitations && found++ == 0)
            *ret_oldest = (struct token){.id = tokens[i].id, .expires_ms = tokens[i].expires_ms};
    record_free_list(&token_type, tokens, n);
    return found;
}

static void test_only_the_newest_invitation_works_and_only_once(void **state)
{
    struct world *w = *state;
    struct token first = {0}, second = {0};
    const struct change_user_invite ann = new_user("ann", NULL, 0);
    const int64_t id = must(w, CHANGE_USER_INVITE, &ann);
    assert_int_equal(count(w, id, true, &first), 1);
    must(w, CHANGE_USER_INVITE,
         &(struct change_user_invite){.user.name = "ann", .invitation.hash = new_hash()});
    assert_int_equal(count(w, id, true, &second), 1);
    struct change_user_login login = {first.id, {.user_id = id, .hash = new_hash()}};
    refused(w, CHANGE_USER_LOGIN, &login, ERR_DENIED, "already used");
    login.invitation_id = 0; /* as if by single sign-on */
    refused(w, CHANGE_USER_LOGIN, &login, ERR_DENIED, "already used");
    login.invitation_id = second.id;
    must(w, CHANGE_USER_LOGIN, &login);
    login.login.hash = new_hash();
    refused(w, CHANGE_USER_LOGIN, &login, ERR_DENIED, "already used");
}

static void test_one_login_too_many_replaces_the_oldest(void **state)
{
    struct world *w = *state;
    struct token oldest = {0};
    int64_t logins[USER_LOGINS_MAX + 1];
    const struct change_user_invite bob = new_user("bob", "bob@example.com", 0);
    const int64_t id = must(w, CHANGE_USER_INVITE, &bob);
    assert_int_equal(count(w, id, true, &oldest), 0);
    for (size_t i = 0; i < ARRAY_SIZE(logins); i++)
        logins[i] = must(w, CHANGE_USER_LOGIN,
                         &(struct change_user_login){.login = {.user_id = id, .hash = new_hash()}});
    assert_int_equal(count(w, id, false, &oldest), USER_LOGINS_MAX);
    assert_int_equal(oldest.id, logins[1]);
    must(w, CHANGE_TOKEN_DELETE, &(struct change_token_delete){id});
    assert_int_equal(count(w, id, false, &oldest), 0);
}

static void test_a_login_ends_with_its_user(void **state)
{
    struct world *w = *state;
    struct token row = {0};
    const int64_t end_ms = w->now_ms + 60000;
    const struct change_user_invite bob = new_user("bob", "bob", end_ms);
    const int64_t id = must(w, CHANGE_USER_INVITE, &bob);
    must(w, CHANGE_USER_LOGIN,
         &(struct change_user_login){.login = {.user_id = id, .hash = new_hash()}});
    assert_int_equal(count(w, id, false, &row), 1);
    assert_int_equal(row.expires_ms, end_ms);
    assert_int_equal(user_find_by_identity(w->store, "bob", end_ms, &row), ERR_NOTFOUND);
}

static void test_names_and_identities_are_unique(void **state)
{
    struct world *w = *state;
    struct token none = {0};
    struct change_user_invite change = new_user("ann", NULL, 0);
    must(w, CHANGE_USER_INVITE, &change);
    assert_int_equal(user_find_by_identity(w->store, "", w->now_ms, &none), ERR_NOTFOUND);
    refused(w, CHANGE_TOKEN_CREATE,
            &(struct change_token_create){{.name = "ann", .kind = TOKEN_CALL, .hash = new_hash()}},
            ERR_EXISTS, "name of a user");
    change = new_user("bob", "bob@example.com", 0);
    must(w, CHANGE_USER_INVITE, &change);
    change = new_user("eve", "bob@example.com", 0);
    refused(w, CHANGE_USER_INVITE, &change, ERR_EXISTS, "already has the identity");
    change = new_user("eve", "eve\r\nx", 0);
    refused(w, CHANGE_USER_INVITE, &change, ERR_INVALID, "invalid identity");
    change = new_user("", NULL, 0);
    refused(w, CHANGE_USER_INVITE, &change, ERR_INVALID, "invalid user name");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_only_the_newest_invitation_works_and_only_once),
        TEST(test_one_login_too_many_replaces_the_oldest),
        TEST(test_a_login_ends_with_its_user),
        TEST(test_names_and_identities_are_unique),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
