/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/rights.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/reason.h"
#include "cluster/pki/identity.h"
#include "node/security/auth/address_rights.h"
#include "node/security/auth/cluster_network.h"
#include "node/security/auth/git_rights.h"
#include "node/security/auth/host_access.h"
#include "node/security/auth/image_rights.h"
#include "node/security/auth/isolation.h"
#include "node/security/auth/name_rights.h"
#include "node/security/auth/network_rights.h"
#include "node/security/auth/offsite_rights.h"
#include "node/security/auth/shared_access.h"
#include "node/security/auth/stack_access.h"
#include "node/security/auth/volume_rights.h"
#include "runtime/image/image.h"
#include "store/git/git_stack.h"
#include "store/network/route.h"
#include "store/secret/age_key.h"
#include "store/spec/sidecars.h"
#include "store/store.h"
#include "store/user.h"

#include <openssl/crypto.h>

/* --- callers ---------------------------------------------------------------------------------- */

void caller_release(struct caller *caller)
{
    if (caller->secret)
        OPENSSL_cleanse(caller->secret, strlen(caller->secret));
    free(caller->secret);
    record_release(&token_type, &caller->token);
    while (caller->previews_n > 0)
        free(caller->previews[--caller->previews_n]);
    free(caller->previews);
    *caller = (struct caller){0};
}

void caller_copy(const struct caller *from, struct caller *to)
{
    *to = *from;
    to->secret = str_copy(from->secret);
    record_copy(&token_type, &from->token, &to->token);
    to->previews = NULL;
    to->previews_n = 0;
    for (size_t i = 0; i < from->previews_n; i++)
        LIST_ADD(to->previews) = str_copy(from->previews[i]);
}

void caller_title(const struct caller *caller, char *out, size_t size)
{
    const char *name = str_or_empty(caller->token.name);
    if (caller->trusted)
        str_fill(out, size, "");
    else if (*str_or_empty(caller->token.login_of))
        snprintf(out, size, "%s" AUTHOR_VIA "%s", caller->token.login_of, name);
    else if (*name)
        snprintf(out, size, "%s %s", token_noun(&caller->token), name);
    else
        snprintf(out, size, "token %lld", (long long)caller->token.id);
}

bool caller_is_deployer(const struct caller *caller)
{
    return !caller->trusted && caller->token.role == TOKEN_DEPLOYER;
}

static bool is_admin(const struct caller *caller)
{
    return caller->trusted || caller->token.role == TOKEN_ADMIN;
}

bool caller_is_limited(const struct caller *caller)
{
    return !caller->trusted && caller->token.stacks_n > 0;
}

bool caller_holds(const struct caller *caller, const char *stack)
{
    return !caller_is_limited(caller) || token_lists(&caller->token, stack);
}

bool caller_sees(const struct caller *caller, const char *stack)
{
    for (size_t i = 0; i < caller->previews_n; i++)
        if (str_equal(caller->previews[i], stack))
            return true;
    return caller_holds(caller, stack);
}

const char *rights_grant_advice(struct store *store, const char *stack)
{
    cleanup_free char *source = git_preview_source(store, stack);
    return source ? "a preview cannot have it" : "have an admin deploy this once";
}

static bool is_stack_of_another(struct store *store, const struct caller *caller, const char *name)
{
    cleanup_of(stack) struct stack stack = {0};
    cleanup_free char *source = git_preview_source(store, name);
    return source
               ? !caller_holds(caller, source)
               : store_find(store, TABLE_STACK, name, &stack) == 0 && !caller_holds(caller, name);
}

static void add_if_preview(void *arg, const void *row)
{
    struct caller *caller = arg;
    const struct git_stack *stack = row;
    if (git_stack_is_live_preview(stack) && caller_holds(caller, stack->source))
        LIST_ADD(caller->previews) = str_copy(stack->name);
}

/* The name of the key that a source's previews share counts as one of them. */
static void find_previews(struct store *store, struct caller *caller)
{
    bool has_source = false;
    for (size_t i = 0; i < caller->token.stacks_n; i++) {
        cleanup_of(git_source) struct git_source source = {0};
        if (store_find(store, TABLE_GIT_SOURCE, caller->token.stacks[i], &source) < 0)
            continue;
        has_source = true;
        LIST_ADD(caller->previews) = git_source_previews_name(source.name);
    }
    if (has_source)
        store_each(store, TABLE_GIT_STACK, add_if_preview, caller);
    for (size_t i = caller->previews_n; i-- > 0;)
        if (is_stack_of_another(store, caller, caller->previews[i])) {
            free(caller->previews[i]);
            caller->previews[i] = caller->previews[--caller->previews_n];
        }
}

bool caller_token_is_over(struct store *store, const struct token *token, int64_t now_ms)
{
    /* A clock that is behind must not bring an old token back to life; one that was made while the
     * state's time was ahead can only go by the clock. */
    int64_t end_ms = token_end_ms(token);
    int64_t time_ms = end_ms == token->expires_ms ? store_time_ms(store) : now_ms;
    if (now_ms > time_ms)
        time_ms = now_ms;
    return end_ms != 0 && end_ms <= time_ms;
}

static int find_token(struct store *store, const char *text, struct token *ret, struct err *err)
{
    enum token_kind kind;
    unsigned char ca_hash[DIGEST_BYTES];
    unsigned char secret_hash[DIGEST_BYTES];
    char hex[DIGEST_HEX + 1];
    int rv = token_parse(str_or_empty(text), &kind, ca_hash, secret_hash, err);
    if (rv < 0)
        return rv;
    hex_encode(secret_hash, sizeof(secret_hash), hex);
    if (store_find(store, TABLE_TOKEN, hex, ret) == 0)
        return 0;
    return err_set_reason(
        err, ERR_DENIED, REASON_INVALID_TOKEN, NULL,
        "this login or token is invalid or was revoked; ask an admin for a new one");
}

/* Replace a login or an invitation by its user, and note it in @caller. False: the user is gone. */
static bool take_user(struct store *store, struct token *token, struct caller *caller)
{
    const int64_t user_id = token->user_id;
    if (user_id == 0)
        return true;
    caller->login_id = token->id;
    record_release(&token_type, token);
    return store_get(store, TABLE_TOKEN, user_id, token) == 0;
}

int caller_from_token(struct store *store, const char *text, int64_t now_ms,
                      struct caller *ret_caller, struct err *err)
{
    cleanup_of(token) struct token token = {0};
    struct caller caller = {0};
    if (find_token(store, text, &token, err) < 0)
        return err->code;
    if (token.kind != TOKEN_CALL)
        return err_set_reason(
            err, ERR_DENIED, REASON_INVALID_TOKEN, NULL,
            "this is a join token, not an API token; ask an admin to create one with "
            "'wherry token create'");
    if (token.is_invitation || token.is_user)
        return err_set_reason(err, ERR_DENIED, REASON_INVALID_TOKEN, NULL,
                              "this is an invitation, not a token: open its link in a browser");
    const bool is_login = token.user_id != 0;
    if (caller_token_is_over(store, &token, now_ms) || !take_user(store, &token, &caller))
        return err_set_reason(
            err, ERR_DENIED, REASON_INVALID_TOKEN, NULL, "%s",
            is_login ? "this login has expired; log in again, or ask an admin for an invitation"
                     : "this token has expired; ask an admin to create a new one with 'wherry "
                       "token create'");
    caller.secret = str_copy(text);
    caller.token = token;
    token = (struct token){0};
    caller_title(&caller, caller.name, sizeof(caller.name));
    find_previews(store, &caller);
    *ret_caller = caller;
    return 0;
}

int caller_from_invitation(struct store *store, const char *text, const char *identity,
                           int64_t now_ms, struct caller *ret_caller, struct err *err)
{
    struct caller caller = {.is_logging_in = true};
    struct token *token = &caller.token;
    int rv = 0;
    if (!*str_or_empty(text) && *str_or_empty(identity)) {
        if (user_find_by_identity(store, identity, now_ms, token) < 0)
            rv = err_set_reason(err, ERR_DENIED, REASON_INVALID_TOKEN, NULL,
                                "no user has the identity %.120s; ask an admin to invite you with "
                                "--identity",
                                identity);
    } else if (find_token(store, text, token, err) < 0 || !token->is_invitation ||
               caller_token_is_over(store, token, now_ms) || !take_user(store, token, &caller)) {
        rv = err_set_reason(err, ERR_DENIED, REASON_INVALID_TOKEN, NULL, USER_INVITATION_INVALID);
    }
    if (rv < 0) {
        caller_release(&caller);
        return rv;
    }
    caller_title(&caller, caller.name, sizeof(caller.name));
    *ret_caller = caller;
    return 0;
}

static bool has_login(struct store *store, const struct caller *caller, int64_t now_ms)
{
    cleanup_of(token) struct token login = {0};
    return store_get(store, TABLE_TOKEN, caller->login_id, &login) == 0 &&
           !caller_token_is_over(store, &login, now_ms);
}

bool caller_is_valid(struct store *store, const struct caller *caller, int64_t now_ms)
{
    struct token token;
    if (caller->trusted)
        return true;
    if ((caller->login_id != 0 && !has_login(store, caller, now_ms)) ||
        store_get(store, TABLE_TOKEN, caller->token.id, &token) < 0)
        return false;
    bool same = record_equal(&token_type, &token, &caller->token);
    record_release(&token_type, &token);
    for (size_t i = 0; i < caller->previews_n && same; i++)
        same = !is_stack_of_another(store, caller, caller->previews[i]);
    return same && !caller_token_is_over(store, &caller->token, now_ms);
}

int caller_explain_invalid(struct store *store, const struct caller *caller, int64_t now_ms,
                           struct err *err)
{
    if (caller->login_id != 0 && has_login(store, caller, now_ms))
        return err_set_reason(err, ERR_CONFLICT, REASON_RIGHTS_CHANGED, NULL,
                              "your rights were changed; try again");
    return err_set_reason(err, ERR_DENIED, REASON_INVALID_TOKEN, NULL,
                          "the %s was revoked or has expired",
                          caller->login_id ? "login" : "token");
}

/* --- verbs ------------------------------------------------------------------------------------ */

static enum token_role role_for(const struct verb *verb)
{
    return verb->flags & VERB_VIEWER     ? TOKEN_VIEWER
           : verb->flags & VERB_DEPLOYER ? TOKEN_DEPLOYER
                                         : TOKEN_ADMIN;
}

bool verb_only_reads(const struct verb *verb)
{
    static const char *const nouns[] = {".list", ".inspect", ".progress", ".ports"};
    const char *noun = strchr(verb->name, '.');
    bool reads = verb->flags & (VERB_READ | VERB_VIEWER); /* viewers change nothing */
    for (size_t i = 0; i < ARRAY_SIZE(nouns); i++)
        reads |= str_equal(noun, nouns[i]);
    /* Viewers may also log in and out, and use a tunnel. */
    return reads && (!str_starts(verb->name, "page.") || str_equal(verb->name, "page.rights")) &&
           !str_starts(verb->name, "port.");
}

int rights_check_verb(const struct caller *caller, const struct verb *verb, struct err *err)
{
    if (caller->trusted)
        return 0;
    /* The mightier role has the smaller number. */
    enum token_role needed = role_for(verb);
    if (caller->token.role > needed)
        return err_set(err, ERR_DENIED,
                       "this requires the %s role, but the %s has the %s role (%s)",
                       token_role_names[needed], token_noun(&caller->token),
                       token_role_names[caller->token.role], verb->name);
    if (caller->token.stacks_n > 0 && !(verb->flags & VERB_SCOPED))
        return err_set(err, ERR_DENIED,
                       "%s is a cluster-wide operation, but you are limited to specific stacks",
                       verb->name);
    return 0;
}

/* --- changes ---------------------------------------------------------------------------------- */

static int check_stack(const struct caller *caller, const char *stack, struct err *err)
{
    if (caller_sees(caller, str_or_empty(stack)))
        return 0;
    return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_STACK, str_or_empty(stack),
                          "no such stack: %.63s", str_or_empty(stack));
}

static int check_service(const struct caller *caller, const char *stack, const char *service,
                         struct err *err)
{
    if (caller_sees(caller, str_or_empty(stack)))
        return 0;
    cleanup_free char *title = str_printf("%s.%s", str_or_empty(stack), str_or_empty(service));
    return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, title,
                          "no such service: %.63s.%.63s", str_or_empty(stack),
                          str_or_empty(service));
}

int rights_check_volume(const struct caller *caller, const struct volume *volume, struct err *err)
{
    return is_admin(caller) ? 0 : host_access_check_volume(volume, err);
}

static int check_volume(struct store *store, const struct caller *caller, const char *stack,
                        const char *name, struct err *err)
{
    cleanup_of(volume) struct volume volume = {0};
    if (!*str_or_empty(name) || *name == '_') /* anonymous, or a name that the store refuses */
        return 0;
    if (name_rights_check(store, caller, stack, OWNED_VOLUME, name, err) < 0)
        return ERR_DENIED;
    return store_find(store, TABLE_VOLUME, name, &volume) == 0
               ? host_access_check_volume(&volume, err)
               : 0;
}

/* Other stacks' volumes come first, so that no error describes one. */
static int check_spec(struct store *store, const struct caller *caller, const char *stack,
                      const struct deploy_service *service, struct err *err)
{
    const struct spec *spec = &service->spec;
    const char *name = str_or_empty(service->name);
    int rv = 0;
    for (size_t i = 0; i < spec->mounts_n && rv == 0; i++)
        if (spec->mounts[i].kind == MOUNT_VOLUME)
            rv = check_volume(store, caller, stack, spec->mounts[i].source, err);
    if (rv == 0)
        rv = name_rights_check_service(store, caller, stack, name, spec, err);
    if (rv == 0)
        rv = image_rights_check_spec(store, caller, stack, name, spec, err);
    if (rv == 0)
        rv = host_access_check(store, spec, name, err);
    if (rv == 0)
        rv = isolation_check(store, caller, stack, spec, err);
    if (rv == 0)
        rv = shared_access_check_spec(store, stack, name, spec, err);
    if (rv == 0)
        rv = shared_access_check_rollback(store, stack, name, spec, err);
    if (rv == 0)
        rv = address_rights_check_hosts(store, caller, stack, spec, err);
    if (rv == 0)
        rv = cluster_network_check(store, caller, stack, spec, err);
    return rv < 0 ? rv : rights_check_secrets(store, caller, name, spec, err);
}

/* The caller could deploy @revision of @service. */
static int check_revision(struct store *store, const struct caller *caller,
                          const struct service *service, int64_t revision, struct err *err)
{
    struct deploy_service old = {.name = service->name};
    const struct task run = {.service_id = service->id, .revision = revision};
    if (store_task_spec(store, &run, &old.spec) < 0)
        return 0;
    int rv = check_spec(store, caller, service->stack, &old, err);
    record_release(&spec_type, &old.spec);
    return rv;
}

/* What an admin deployed stays as it is in a deployer's hands: an earlier spec is checked like one
 * that is deployed. */
static int check_rollback(struct store *store, const struct caller *caller,
                          const struct change_service_rollback *change, struct err *err)
{
    int rv = check_service(caller, change->stack, change->service, err);
    cleanup_free char *title =
        str_printf("%s.%s", str_or_empty(change->stack), str_or_empty(change->service));
    struct service service;
    if (rv < 0 || store_find(store, TABLE_SERVICE, title, &service) < 0)
        return rv;
    const int64_t revision = change->revision ? change->revision : service.stable_revision;
    struct sidecars sidecars = sidecars_of(store, &service);
    rv = check_revision(store, caller, &service, revision, err);
    for (size_t i = 0; i < sidecars.n && rv == 0; i++) {
        const int64_t with = sidecar_revision_with(store, &sidecars.items[i], &service, revision);
        if (with != 0)
            rv = check_revision(store, caller, &sidecars.items[i], with, err);
    }
    sidecars_release(&sidecars);
    record_release(&service_type, &service);
    return rv;
}

static int check_rollout(struct store *store, const struct caller *caller,
                         const struct change_rollout_set *change, struct err *err)
{
    struct service service;
    if (change->state != ROLLOUT_UPDATING && change->state != ROLLOUT_PAUSED &&
        change->state != ROLLOUT_ROLLBACK_PAUSED && change->state != ROLLOUT_ROLLING_BACK)
        return err_set(err, ERR_DENIED, "only the leader can mark a rollout as finished");
    if (store_get(store, TABLE_SERVICE, change->service_id, &service) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, NULL, "no such service");
    /* From a pause of the way on, going back is a rollback, which is checked as one. */
    int rv = check_service(caller, service.stack, service.name, err);
    if (rv == 0 && change->state == ROLLOUT_ROLLING_BACK &&
        service.rollout != ROLLOUT_ROLLBACK_PAUSED)
        rv = err_set(err, ERR_DENIED, "the service has no paused rollback");
    record_release(&service_type, &service);
    return rv;
}

static int check_move(struct store *store, const struct caller *caller,
                      const struct change_task_move *change, struct err *err)
{
    struct task task;
    if (store_get(store, TABLE_TASK, change->task_id, &task) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_TASK, NULL, "no such task");
    int rv = check_service(caller, task.stack, task.service, err);
    record_release(&task_type, &task);
    return rv;
}

static int check_of(struct store *store, const struct caller *caller, int64_t service_id,
                    struct err *err)
{
    struct service service;
    if (store_get(store, TABLE_SERVICE, service_id, &service) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, NULL, "no such service");
    int rv = check_service(caller, service.stack, service.name, err);
    record_release(&service_type, &service);
    return rv;
}

static int check_job_start(struct store *store, const struct caller *caller,
                           const struct change_job_start *change, struct err *err)
{
    if (change->scheduled_ms != 0 || change->skip)
        return err_set(err, ERR_DENIED, "only the leader can start or skip scheduled runs");
    return check_of(store, caller, change->service_id, err);
}

static int check_job_end(struct store *store, const struct caller *caller,
                         const struct change_job_end *change, struct err *err)
{
    struct job_run run;
    if (change->state != JOB_CANCELED)
        return err_set(err, ERR_DENIED, "only the leader can set the result of a run");
    if (store_get(store, TABLE_JOB_RUN, change->job_id, &run) < 0)
        return err_set(err, ERR_NOTFOUND, "no such run");
    int rv = check_of(store, caller, run.service_id, err);
    record_release(&job_run_type, &run);
    return rv;
}

/* What was made by hand is for everybody but tokens of some stacks, as far as it is secret. */
int rights_check_secrets(struct store *store, const struct caller *caller, const char *service,
                         const struct spec *spec, struct err *err)
{
    cleanup_free char ***of_routes = route_contents(spec, CONTENT_SECRET);
    size_t n = spec->secrets_n;
    for (size_t i = 0; (i < n || of_routes[i - n]) && caller->token.stacks_n > 0; i++) {
        const char *source = i < n ? spec->secrets[i].source : *of_routes[i - n];
        cleanup_free char *name = content_row_name(CONTENT_SECRET, source);
        struct content content;
        if (store_find(store, TABLE_CONTENT, name, &content) < 0)
            continue;
        bool sees = caller_sees(caller, str_or_empty(content.stack));
        record_release(&content_type, &content);
        if (!sees)
            return err_set(err, ERR_DENIED,
                           "service %.63s uses secret %.100s, which does not belong to a stack "
                           "that you can access",
                           str_or_empty(service), source);
    }
    return 0;
}

/* A volume that says how it is mounted can be any folder or device of a machine. */
static int check_own_volume(struct store *store, const struct caller *caller, const char *stack,
                            const struct deploy_volume *volume, struct err *err)
{
    if (pair_get(volume->options, volume->options_n, "type"))
        return err_set(err, ERR_DENIED,
                       "volume %.100s sets a type in driver_opts, which can mount anything the "
                       "host can: deploying it requires the admin role",
                       str_or_empty(volume->name));
    const struct volume given = {.name = volume->name, .folder = volume->folder};
    if (host_access_check_volume(&given, err) < 0 ||
        check_volume(store, caller, stack, volume->name, err) < 0)
        return ERR_DENIED;
    /* Files that a deploy sends are written into the volume. */
    return *str_or_empty(volume->files)
               ? shared_access_check_volume(store, stack, str_or_empty(volume->name), err)
               : 0;
}

static int check_subnets(struct store *store, const char *network, const char *subnet,
                         const char *subnet6, struct err *err)
{
    int rv = address_rights_check_subnet(store, network, subnet, err);
    return rv < 0 ? rv : address_rights_check_subnet(store, network, subnet6, err);
}

/* What is on the machines' own link can be anybody there. */
static int check_own_network(struct store *store, const char *stack,
                             const struct deploy_network *network, struct err *err)
{
    cleanup_free char *name = address_rights_network_name(stack, network);
    if (!network->lan.on)
        return check_subnets(store, name, network->prefix, network->prefix6, err);
    return err_set(err, ERR_DENIED,
                   "network %.100s uses the macvlan driver, which can claim any address on the "
                   "nodes' LAN: deploying it requires the admin role; an admin can also create it "
                   "for others with 'wherry network create --macvlan'",
                   str_or_empty(network->name));
}

static int check_deploy(struct store *store, const struct caller *caller,
                        const struct change_stack_deploy *change, struct err *err)
{
    const char *stack = str_or_empty(change->name);
    int rv = stack_access_check(caller, stack, err);
    if (rv == 0)
        rv = cluster_network_check(store, caller, stack, NULL, err);
    for (size_t i = 0; i < change->volumes_n && rv == 0; i++)
        rv = check_volume(store, caller, stack, change->volumes[i], err);
    for (size_t i = 0; i < change->own_volumes_n && rv == 0; i++)
        rv = check_own_volume(store, caller, stack, &change->own_volumes[i], err);
    for (size_t i = 0; i < change->own_networks_n && rv == 0; i++)
        rv = check_own_network(store, stack, &change->own_networks[i], err);
    if (rv == 0)
        rv = address_rights_check_sizes(store, caller, change, err);
    for (size_t i = 0; i < change->services_n && rv == 0; i++)
        rv = check_spec(store, caller, stack, &change->services[i], err);
    return rv < 0 ? rv : network_rights_check(store, caller, change, err);
}

/* A deployer may create a key that it may use, but only an admin replaces one that works. */
static int check_age_key(struct store *store, const struct caller *caller,
                         const struct content *key, struct err *err)
{
    cleanup_of(content) struct content old = {0};
    if (store_newest_content(store, CONTENT_SECRET, key->base, &old) == 0 && old.key.data.len > 0)
        return err_set(err, ERR_DENIED, "replacing an age key requires the admin role");
    return check_stack(caller, age_key_stack(key->base), err);
}

static bool is_of_own_stack(struct store *store, const struct caller *caller,
                            const struct change_content_remove *change)
{
    cleanup_of(content) struct content row = {0};
    return store_newest_content(store, change->kind, str_or_empty(change->base), &row) == 0 &&
           *str_or_empty(row.stack) && caller_sees(caller, row.stack);
}

/* What is of no stack, a deployer of all stacks may make and remove. */
static int check_by_hand(struct store *store, const struct caller *caller, int kind,
                         const void *body, struct err *err)
{
    const struct change_content_add *add = body;
    const struct change_volume_create *volume = body;
    const struct change_network_create *network = body;
    if (kind == CHANGE_CONTENT_ADD && age_key_stack(add->content.base))
        return check_age_key(store, caller, &add->content, err);
    if (kind == CHANGE_CONTENT_REMOVE && is_of_own_stack(store, caller, body))
        return 0;
    const bool of_stack = kind == CHANGE_CONTENT_ADD && *str_or_empty(add->content.stack);
    if (of_stack && check_stack(caller, add->content.stack, err) < 0)
        return ERR_NOTFOUND;
    if (!of_stack && caller->token.stacks_n > 0)
        return err_set(err, ERR_DENIED,
                       "this change is cluster-wide, but you are limited to specific stacks");
    if (kind == CHANGE_VOLUME_CREATE &&
        pair_get(volume->volume.options, volume->volume.options_n, "type"))
        return err_set(err, ERR_DENIED,
                       "creating a volume with a 'type' option requires the admin role");
    if (kind == CHANGE_NETWORK_CREATE && network->network.lan.on)
        return err_set(err, ERR_DENIED, "creating a macvlan network requires the admin role");
    if (kind == CHANGE_NETWORK_CREATE)
        return check_subnets(store, network->network.name, network->network.prefix,
                             network->network.prefix6, err);
    if (of_stack &&
        name_rights_check(store, caller, add->content.stack,
                          add->content.kind == CONTENT_SECRET ? OWNED_SECRET : OWNED_CONFIG,
                          str_or_empty(add->content.base), err) < 0)
        return ERR_DENIED;
    if (of_stack && cluster_network_check(store, caller, add->content.stack, NULL, err) < 0)
        return ERR_DENIED;
    if (kind == CHANGE_CONTENT_ADD)
        return shared_access_check_content(store, add->content.kind,
                                           str_or_empty(add->content.base), err);
    return 0;
}

static int check_pushed(struct store *store, const struct caller *caller, int kind,
                        const void *body, struct err *err)
{
    const struct change_pushed_add *add = body;
    const struct change_pushed_remove *gone = body;
    int rv = 0;
    if (kind == CHANGE_PUSHED_ADD)
        return rights_check_push(store, caller, add->manifest.name, err);
    for (size_t i = 0; i < gone->names_n && rv == 0; i++)
        rv = rights_check_push(store, caller, gone->names[i], err);
    return rv;
}

static int refuse_change(const struct caller *caller, int kind, struct err *err)
{
    return err_set(err, ERR_DENIED, "the %s role cannot make the change %s",
                   token_role_names[caller->token.role], change_name(kind));
}

/* What a deployer does to a service that is there. */
static int check_removal(struct store *store, const struct caller *caller, const char *stack,
                         struct err *err)
{
    return check_stack(caller, stack, err)
               ?: shared_access_check_removal(store, str_or_empty(stack), err);
}

static int check_service_change(struct store *store, const struct caller *caller, int kind,
                                const void *body, struct err *err)
{
    if (kind == CHANGE_SERVICE_SCALE) {
        const struct change_service_scale *change = body;
        return check_service(caller, change->stack, change->service, err);
    }
    if (kind == CHANGE_SERVICE_STOP) {
        const struct change_service_stop *change = body;
        return check_service(caller, change->stack, change->service, err);
    }
    if (kind == CHANGE_SERVICE_RESTART) {
        const struct change_service_restart *change = body;
        return check_service(caller, change->stack, change->service, err);
    }
    if (kind == CHANGE_SERVICE_RETIRE) {
        const struct change_service_retire *change = body;
        return check_service(caller, change->stack, change->service, err)
                   ?: check_removal(store, caller, change->stack, err);
    }
    if (kind == CHANGE_INGRESS_PAUSE)
        return check_stack(caller, ((const struct change_ingress_pause *)body)->stack, err);
    if (kind == CHANGE_INGRESS_WEIGHT)
        return check_stack(caller, ((const struct change_ingress_weight *)body)->stack, err);
    if (kind == CHANGE_SERVICE_ROLLBACK)
        return check_rollback(store, caller, body, err);
    if (kind == CHANGE_ROLLOUT_SET)
        return check_rollout(store, caller, body, err);
    if (kind == CHANGE_SLOT_ACT) {
        const struct change_slot_act *change = body;
        return check_service(caller, change->stack, change->service, err);
    }
    if (kind == CHANGE_TASK_MOVE)
        return check_move(store, caller, body, err);
    if (kind == CHANGE_JOB_START)
        return check_job_start(store, caller, body, err);
    if (kind == CHANGE_JOB_END)
        return check_job_end(store, caller, body, err);
    return refuse_change(caller, kind, err);
}

int rights_check_change(struct store *store, const struct caller *caller, int kind,
                        const void *body, struct err *err)
{
    if (caller->trusted)
        return 0;
    /* What only a machine says of itself. */
    if (kind == CHANGE_CLUSTER_INIT || kind == CHANGE_NODE_ADD || kind == CHANGE_TASK_REPORT ||
        kind == CHANGE_PATH_REPORT || kind == CHANGE_SLOT_CLAIM || kind == CHANGE_FILE_WRITTEN ||
        kind == CHANGE_COPY || kind == CHANGE_NODE_ROLLED_BACK || kind == CHANGE_QUOTA_CLAIM ||
        kind == CHANGE_DISK_REPORT || kind == CHANGE_LIVE_MOVE || kind == CHANGE_POOL_REPORT ||
        kind == CHANGE_TASK_LAYERS || kind == CHANGE_AUDIT_REPORT ||
        (kind == CHANGE_NODE_UPDATE && ((const struct change_node_update *)body)->set_self))
        return refuse_change(caller, kind, err);
    if (caller->token.role == TOKEN_ADMIN)
        return 0;
    if (caller->token.role != TOKEN_DEPLOYER)
        return refuse_change(caller, kind, err);
    if (kind == CHANGE_PUSHED_ADD || kind == CHANGE_PUSHED_REMOVE)
        return caller->token.stacks_n > 0 ? refuse_change(caller, kind, err)
                                          : check_pushed(store, caller, kind, body, err);
    if (kind == CHANGE_STACK_DEPLOY)
        return check_deploy(store, caller, body, err)
                   ?: offsite_rights_check_deploy(store, caller, body, err);
    if (kind == CHANGE_VOLUME_REMOVE)
        return volume_rights_check_remove(
            store, caller, str_or_empty(((const struct change_volume_remove *)body)->name), err);
    if (kind == CHANGE_NETWORK_REMOVE && caller_is_limited(caller))
        return network_rights_check_remove(
            store, caller, str_or_empty(((const struct change_network_remove *)body)->name), err);
    if (kind >= CHANGE_CONTENT_ADD && kind <= CHANGE_VOLUME_CREATE)
        return check_by_hand(store, caller, kind, body, err);
    if (kind == CHANGE_STACK_REMOVE)
        return check_removal(store, caller, ((const struct change_stack_remove *)body)->name, err);
    if (kind == CHANGE_GIT_SET || kind == CHANGE_GIT_ACT)
        return git_rights_check(store, caller, kind, body, err);
    if (kind == CHANGE_OFFSITE_REQUEST)
        return offsite_rights_check(store, caller, body, err);
    return check_service_change(store, caller, kind, body, err);
}

/* --- going in -----------------------------------------------------------------------------------
 */

int rights_check_enter(struct store *store, const struct caller *caller, const struct task *task,
                       const struct spec *spec, bool privileged, struct err *err)
{
    if (is_admin(caller))
        return 0;
    if (caller->token.role != TOKEN_DEPLOYER)
        return err_set(err, ERR_DENIED, "the %s role cannot access containers",
                       token_role_names[caller->token.role]);
    if (privileged)
        return err_set(err, ERR_DENIED, "running a privileged command requires the admin role");
    if (cluster_network_check(store, caller, task->stack, NULL, err) < 0 ||
        cluster_network_check(store, caller, task->stack, spec, err) < 0)
        return ERR_DENIED;
    struct err why;
    if (host_access_check(store, spec, task->service, &why) == 0 &&
        shared_access_check_spec(store, task->stack, task->service, spec, &why) == 0)
        return 0;
    return err_set(err, ERR_DENIED, "accessing this container requires the admin role: %.180s",
                   why.msg);
}

/* --- images ----------------------------------------------------------------------------------- */

char **rights_reserved_images(struct store *store, const struct caller *caller)
{
    return is_admin(caller) ? NULL : shared_access_reserved_images(store);
}

int rights_check_image_name(struct store *store, const struct caller *caller, const char *name,
                            struct err *err)
{
    char **reserved = rights_reserved_images(store, caller);
    int rv = image_name_check_reserved(str_or_empty(name), reserved, err);
    image_strings_free(reserved);
    return rv;
}

int rights_check_push(struct store *store, const struct caller *caller, const char *name,
                      struct err *err)
{
    return is_admin(caller) ? 0 : shared_access_check_repository(store, name, err);
}
