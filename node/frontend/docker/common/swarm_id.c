/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/common/swarm_id.h"

#include "node/frontend/docker/common/docker_container.h"
#include "node/frontend/docker/common/docker_filter.h"
#include "node/security/auth/visible_rows.h"

struct swarm_id swarm_id(struct daemon *d, enum table table, int64_t number)
{
    struct swarm_id id;
    docker_container_id(d, store_table_type(table)->name, number, id.text);
    return id;
}

struct swarm_id swarm_named_id(struct daemon *d, const char *kind, const char *name)
{
    cleanup_free char *both = str_printf("%s %s", kind, name);
    struct swarm_id id;
    docker_container_id(d, both, 0, id.text);
    if (!str_equal(kind, "network"))
        id.text[SWARM_ID_LEN] = '\0';
    return id;
}

bool swarm_is_service(const struct service *service)
{
    return !service->removed && !spec_is_standalone(&service->spec);
}

static bool is_called(const struct service *service, const char *text)
{
    cleanup_free char *name = swarm_service_name(service->stack, service->name, &service->spec);
    cleanup_free char *title = str_printf("%s.%s", service->stack, service->name);
    return strcasecmp(name, text) == 0 || str_equal(title, text);
}

int swarm_find_for(struct daemon *d, const struct caller *caller, enum table table,
                   const char *text, void *ret_row, struct err *err)
{
    const struct record_type *type = store_table_type(table);
    if ((table == TABLE_NODE || table == TABLE_NETWORK) &&
        store_find(d->store, table, text, ret_row) == 0) {
        if (visible_rows_include(d->store, caller, table, ret_row))
            return 0;
        record_release(type, ret_row);
    }
    char *rows;
    size_t n, found = 0;
    int64_t number = 0;
    visible_rows_list(d->store, caller, table, &rows, &n);
    for (size_t i = 0; i < n && *text; i++) {
        const void *row = rows + i * type->size;
        const int64_t id = *(const int64_t *)row; /* every row begins with it */
        if (table == TABLE_SERVICE && !swarm_is_service(row))
            continue;
        if (table == TABLE_SERVICE && is_called(row, text)) {
            number = id;
            found = 1;
            break;
        }
        /* "db" is a name that is not there, and must not remove what has an id that begins so. */
        if (strlen(text) >= SWARM_PREFIX_MIN && str_starts(swarm_id(d, table, id).text, text)) {
            number = id;
            found++;
        }
    }
    record_free_list(type, rows, n);
    if (found > 1)
        return err_set(err, ERR_INVALID, "%s %s is ambiguous (%zu matches found)", type->name, text,
                       found);
    if (store_get(d->store, table, number, ret_row) < 0)
        return err_set(err, ERR_NOTFOUND, "%s %.130s not found", type->name, text);
    return 0;
}

int swarm_find(struct daemon *d, enum table table, const char *text, void *ret_row, struct err *err)
{
    return swarm_find_for(d, &(struct caller){.trusted = true}, table, text, ret_row, err);
}

char *swarm_stack_name(struct daemon *d, int64_t id)
{
    cleanup_of(stack) struct stack stack = {0};
    store_get(d->store, TABLE_STACK, id, &stack);
    return steal(&stack.name);
}

bool swarm_get(struct docker_request *q, enum table table, void *ret_row)
{
    struct err err;
    if (swarm_find_for(q->daemon, &q->caller, table, q->name, ret_row, &err) == 0)
        return true;
    docker_request_fail(q, &err);
    return false;
}

json_t *swarm_object(const char *id, int64_t version, int64_t created_ms, int64_t updated_ms)
{
    return json_pack("{ss s{sI} so so}", "ID", id, "Version", "Index", (json_int_t)version,
                     "CreatedAt", docker_json_time(created_ms), "UpdatedAt",
                     docker_json_time(updated_ms ? updated_ms : created_ms));
}

bool swarm_in_sequence(struct docker_request *q, int64_t version)
{
    const char *text = docker_request_query(q, "version");
    char *end;
    const long long given = strtoll(text, &end, 10);
    if (!*text || *end)
        docker_request_refuse(q, 400,
                              "invalid version '%.40s': expected the object's Version.Index", text);
    else if (given != version) /* clients retry on this status and these words */
        docker_request_refuse(
            q, 500, "update out of sequence: the object was changed in the meantime; try again");
    else
        return true;
    return false;
}

bool swarm_filters_known(struct docker_request *q, const char *known)
{
    struct err err;
    if (docker_filter_check(q->filters, known, &err) == 0)
        return true;
    docker_request_fail(q, &err);
    return false;
}

bool swarm_filter_flag(struct docker_request *q, const char *key, bool value)
{
    return docker_filter(q->filters, key, DOCKER_EXACT, value ? "true" : "false") ||
           docker_filter(q->filters, key, DOCKER_EXACT, value ? "1" : "0");
}
