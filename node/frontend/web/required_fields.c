/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/web/required_fields.h"

#include "base/base.h"
#include "node/frontend/http/http.h"

#include <jansson.h>

static bool has_number(const json_t *object, const char *key)
{
    return json_is_number(json_object_get(object, key));
}

static const char *missing_in_scale(const struct http_request *r, const json_t *body)
{
    return has_number(body, "replicas") || http_query(r, "replicas") ? NULL : "replicas";
}

static const char *missing_in_weight(const struct http_request *r, const json_t *body)
{
    const json_t *weights = json_object_get(body, "weights");
    (void)r;
    for (size_t i = 0; i < json_array_size(weights); i++)
        if (!has_number(json_array_get(weights, i), "percent"))
            return "weights[].percent";
    return NULL;
}

static const char *missing_in_deploy(const struct http_request *r, const json_t *body)
{
    const json_t *services = json_object_get(body, "services");
    (void)r;
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *spec = json_object_get(json_array_get(services, i), "spec");
        const char *mode = str_or_empty(json_string_value(json_object_get(spec, "mode")));
        if (!str_starts(mode, "global") && !has_number(spec, "replicas"))
            return "services[].spec.replicas";
    }
    return NULL;
}

static const struct {
    const char *method;
    const char *(*find_missing)(const struct http_request *r, const json_t *body);
} methods[] = {
    {"service.scale", missing_in_scale},
    {"ingress.weight", missing_in_weight},
    {"stack.deploy", missing_in_deploy},
};

int required_fields_check(const char *method, const struct http_request *r, struct err *err)
{
    for (size_t i = 0; i < ARRAY_SIZE(methods); i++) {
        if (!str_equal(methods[i].method, method))
            continue;
        size_t len;
        const char *text = http_body(r, &len);
        json_auto_t *body = len > 0 ? json_loadb(text, len, JSON_ALLOW_NUL, NULL) : NULL;
        const char *field = methods[i].find_missing(r, body);
        if (field)
            return err_set(err, ERR_INVALID, "%s: a number is required, even if it is 0", field);
    }
    return 0;
}
