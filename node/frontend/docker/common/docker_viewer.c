/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/common/docker_viewer.h"

#include "store/spec/docker_access.h"

bool docker_viewer_allows(const struct docker_request *q, const struct verb *verb)
{
    return !q->viewer || (verb->flags & VERB_VIEWER);
}

void docker_viewer_refuse(struct docker_request *q)
{
    docker_request_refuse(
        q, 403,
        "access denied, because this Docker socket is read-only: for full access, set "
        "'x-wherry: {docker: admin}' "
        "on the service, or the label " DOCKER_ACCESS_LABEL "=admin on the container");
}

/* Fields are found by name in every response, so that a new route cannot forget them. Clients
 * expect them to exist, so they are emptied. */
static void redact(json_t *json)
{
    for (size_t i = 0; i < json_array_size(json); i++)
        redact(json_array_get(json, i));
    for (void *at = json_object_iter(json); at; at = json_object_iter_next(json, at)) {
        const char *key = json_object_iter_key(at);
        json_t *value = json_object_iter_value(at);
        if (str_equal(key, "Env"))
            json_array_clear(value);
        else if (str_equal(key, "Data") || str_equal(key, "CreatedBy")) /* has ENV and ARG lines */
            json_string_set(value, "");
        else if (str_equal(key, "DriverConfig")) /* may have a file server's password */
            json_object_clear(value);
        else if (!str_equal(key, "Labels") && !str_equal(key, "Attributes"))
            redact(value);
    }
}

json_t *docker_viewer_redact(json_t *json)
{
    json_t *copy = json_deep_copy(json); /* parts may be shared with other requests */
    json_decref(json);
    redact(copy);
    return copy;
}
