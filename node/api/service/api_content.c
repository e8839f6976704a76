/* SPDX-License-Identifier: Apache-2.0 */
/* Verbs about configs and secrets. What is secret is sealed here, and never told to anybody. */
#include "base/base.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/security/trust/contents.h"
#include "store/secret/age_key.h"
#include "store/secret/secret_variable.h"

/* The services that have some version of it. */
static void find_services(const struct service *services, size_t n, enum content_kind kind,
                          const char *base, char ***ret, size_t *ret_n)
{
    *ret = mem_alloc(n, sizeof(char *));
    *ret_n = 0;
    for (size_t i = 0; i < n; i++)
        if (!services[i].removed && content_version_in(&services[i].spec, kind, base))
            (*ret)[(*ret_n)++] = str_printf("%s.%s", services[i].stack, services[i].name);
}

/* --- set -------------------------------------------------------------------------------------- */

struct setting {
    struct api_call *call;
    struct content_set_reply reply;
};

static void on_set(void *arg, const struct change_result *result)
{
    struct setting *s = arg;
    if (result->err.code != 0)
        api_fail(s->call, &result->err);
    else
        api_reply(s->call, &s->reply);
    record_release(&content_set_reply_type, &s->reply);
    free(s);
}

static int check_set(struct api_call *c, const struct content_set_request *r, struct err *err)
{
    struct content newest;
    struct err none;
    const char *word = content_kind_names[r->kind], *name = str_or_empty(r->name);
    bool exists = content_newest(c->daemon->store, r->kind, name, &newest, &none) == 0;
    int rv = 0;
    if (age_key_stack(name))
        rv = err_set(err, ERR_INVALID, "invalid %s name '%.100s'", word, name);
    else if (exists && newest.generate > 0 && r->update && r->data.len == 0)
        rv = err_set(err, ERR_INVALID, "generated secret %s cannot be empty", name);
    else if (exists && *str_or_empty(newest.stack) && newest.generate == 0)
        rv = err_set_reason(err, ERR_EXISTS,
                            r->kind == CONTENT_SECRET ? REASON_SECRET_EXISTS : REASON_CONFIG_EXISTS,
                            name,
                            "%s %s belongs to stack %s: edit its Compose file and deploy again",
                            word, name, newest.stack);
    else if (exists && !r->update && *str_or_empty(newest.stack))
        rv = err_set_reason(
            err, ERR_EXISTS, REASON_SECRET_EXISTS, name,
            "secret %.60s was generated for stack %.40s; choose another name, or run "
            "'wherry secret update' to give that stack a value",
            name, newest.stack);
    else if (exists && !r->update)
        rv = err_set_reason(
            err, ERR_EXISTS,
            r->kind == CONTENT_SECRET ? REASON_SECRET_EXISTS : REASON_CONFIG_EXISTS, name,
            "%s %s already exists; run 'wherry %s update %s FILE' to change its content", word,
            name, word, name);
    else if (!exists && r->update)
        rv = err_set_reason(
            err, ERR_NOTFOUND,
            r->kind == CONTENT_SECRET ? REASON_NO_SUCH_SECRET : REASON_NO_SUCH_CONFIG, name,
            "%s %.100s not found; run 'wherry %s create %.100s FILE' to create it", word, name,
            word, name);
    if (exists)
        record_release(&content_type, &newest);
    return rv;
}

/* With a value that no variable can hold, the update of such a service would wait forever. */
static int check_variables(struct store *store, const struct content_set_request *r,
                           struct err *err)
{
    struct service *services;
    size_t n;
    int rv = 0;
    if (r->kind != CONTENT_SECRET || !r->update)
        return 0;
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n && rv == 0; i++) {
        const struct service *service = &services[i];
        for (size_t k = 0; k < service->spec.secrets_n && !service->removed && rv == 0; k++) {
            const struct content_ref *ref = &service->spec.secrets[k];
            cleanup_secret struct buf entry = BUF_INIT;
            if (content_ref_is_variable(ref) && content_is_version_of(ref->source, r->name) &&
                secret_variable_render(ref, r->data.data, r->data.len, &entry, err) < 0)
                rv = err_wrap(err, "service %s.%s", service->stack, service->name);
        }
    }
    record_free_list(&service_type, services, n);
    return rv;
}

/* As it is asked for: the labels there are, when an update gives none. A generated secret stays
 * one, and its stack's. */
static void describe(struct api_call *c, const struct content_set_request *r, struct content *to)
{
    struct content newest;
    struct err none;
    *to = (struct content){.kind = r->kind, .base = str_copy(str_or_empty(r->name))};
    bytes_set(&to->data, r->data.data, r->data.len);
    const struct pair *labels = r->labels;
    size_t n = r->labels_n;
    bool old =
        r->update && content_newest(c->daemon->store, r->kind, to->base, &newest, &none) == 0;
    if (old) {
        to->generate = newest.generate;
        to->stack = str_copy(newest.stack);
    }
    if (old && n == 0) {
        labels = newest.labels;
        n = newest.labels_n;
    }
    to->labels = mem_alloc(n, sizeof(*to->labels));
    to->labels_n = n;
    for (size_t i = 0; i < n; i++)
        record_copy(&pair_type, &labels[i], &to->labels[i]);
    if (old)
        record_release(&content_type, &newest);
}

void api_content_set(struct api_call *c, const void *request)
{
    const struct content_set_request *r = request;
    struct change_content_add change = {0};
    struct content given;
    struct content_set_reply reply = {0};
    struct err err = {0};
    if (check_set(c, r, &err) < 0 || check_variables(c->daemon->store, r, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    describe(c, r, &given);
    int rv = content_next(c->daemon, &given, str_or_empty(given.stack), &change, &reply.same, &err);
    change.by_hand = given.generate > 0;
    if (rv < 0) {
        api_fail(c, &err);
    } else if (reply.same) {
        api_reply(c, &reply);
    } else if (api_may_change(c, CHANGE_CONTENT_ADD, &change)) {
        struct setting *s = mem_alloc(1, sizeof(*s));
        struct service *services;
        size_t n;
        store_list(c->daemon->store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
        *s = (struct setting){.call = c, .reply.version = change.content.version};
        find_services(services, n, r->kind, given.base, &s->reply.services, &s->reply.services_n);
        record_free_list(&service_type, services, n);
        propose_request(c->daemon->member->propose, &c->caller, CHANGE_CONTENT_ADD, &change,
                        c->has_request_id ? c->request_id : NULL, c->begin, PROPOSE_TIMEOUT_MS,
                        on_set, s);
    }
    record_release(&change_content_add_type, &change);
    record_release(&content_type, &given);
}

/* --- list ------------------------------------------------------------------------------------- */

static bool is_text(const struct bytes *data)
{
    for (size_t i = 0; i < data->len; i++)
        if (data->data[i] == 0)
            return false;
    return data->len > 0;
}

/* Moves what @content owns into @info. */
static void tell(struct content *content, struct content_info *info, bool whole)
{
    bool secret = content->kind == CONTENT_SECRET;
    *info = (struct content_info){.name = steal(&content->base),
                                  .kind = str_copy(content_kind_names[content->kind]),
                                  .version = content->version,
                                  .versions = info->versions + 1,
                                  .stack = steal(&content->stack),
                                  .size = content->size,
                                  .labels = content->labels,
                                  .labels_n = content->labels_n,
                                  .created_ms = content->created_ms,
                                  .generated = content->generate > 0};
    content->labels = NULL;
    content->labels_n = 0;
    if (secret)
        info->state = str_copy(content->key.data.len > 0 ? "sealed" : "due");
    if (!secret && whole && is_text(&content->data)) {
        info->data = mem_alloc(content->data.len + 1, 1);
        memcpy(info->data, content->data.data, content->data.len);
    }
}

static struct content_info *find_info(struct content_list_reply *reply, const char *name)
{
    for (size_t i = 0; i < reply->contents_n; i++)
        if (str_equal(reply->contents[i].name, name))
            return &reply->contents[i];
    return &reply->contents[reply->contents_n++];
}

void api_content_list(struct api_call *c, const void *request)
{
    const struct content_request *r = request;
    const char *wanted = str_or_empty(r->name);
    struct content_list_reply reply = {0};
    struct content *rows;
    struct service *services;
    size_t n, services_n;
    store_list(c->daemon->store, TABLE_CONTENT, BY_NONE, 0, &rows, &n);
    store_list(c->daemon->store, TABLE_SERVICE, BY_NONE, 0, &services, &services_n);
    reply.contents = mem_alloc(n, sizeof(*reply.contents));
    for (size_t i = 0; i < n; i++) {
        if (rows[i].kind != r->kind || age_key_stack(rows[i].base) ||
            (*wanted && !str_equal(rows[i].base, wanted)))
            continue;
        struct content_info *info = find_info(&reply, rows[i].base);
        int64_t versions = info->versions;
        record_release(&content_info_type, info);
        info->versions = versions;
        tell(&rows[i], info, *wanted != '\0');
    }
    for (size_t i = 0; i < reply.contents_n; i++)
        find_services(services, services_n, r->kind, reply.contents[i].name,
                      &reply.contents[i].services, &reply.contents[i].services_n);
    record_free_list(&content_type, rows, n);
    record_free_list(&service_type, services, services_n);
    api_filter(c, &reply);
    if (*wanted && reply.contents_n == 0)
        api_fail_reason(c, ERR_NOTFOUND,
                        r->kind == CONTENT_SECRET ? REASON_NO_SUCH_SECRET : REASON_NO_SUCH_CONFIG,
                        wanted, "no such %s: %.100s", content_kind_names[r->kind], wanted);
    else
        api_reply(c, &reply);
    record_release(&content_list_reply_type, &reply);
}

void api_content_remove(struct api_call *c, const void *request)
{
    const struct content_request *r = request;
    struct change_content_remove change = {.kind = r->kind, .base = r->name};
    api_propose(c, CHANGE_CONTENT_REMOVE, &change);
}
