/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/swarm/swarm_spec.h"

#include "base/base.h"
#include "cluster/api/api.h"
#include "node/common/daemon.h"
#include "node/frontend/docker/swarm/swarm_spec_setting.h"
#include "store/level.h"
#include "store/network/route.h"
#include "store/spec/swarm_template.h"

static const struct swarm_part *const tables[] = {swarm_container_parts, swarm_file_parts,
                                                  swarm_network_parts, swarm_cluster_parts};

/* --- shown ------------------------------------------------------------------------------------ */

static int64_t number_of(const struct swarm_part *part, const int64_t *field)
{
    return *field == 0 ? part->usual : *field == part->zero ? 0 : *field;
}

static json_t *show_field(const struct swarm_scope *scope, const struct swarm_part *part,
                          const struct spec *spec)
{
    const void *field = (const char *)spec + part->offset;
    const size_t *n = (const void *)((const char *)spec + part->count_offset);
    if (part->show)
        return part->show(scope, spec);
    switch (part->kind) {
    case PART_OWN:
        break;
    case PART_TEXT:
        return docker_json_text(*(char *const *)field);
    case PART_FLAG:
        return json_boolean(*(const bool *)field);
    case PART_NUMBER:
        return json_integer(number_of(part, field));
    case PART_NANO:
        return swarm_json_of_ms(number_of(part, field));
    case PART_RATIO:
        return json_real((double)number_of(part, field) / 1000);
    case PART_CHOICE:
        return json_string(part->words[*(const int *)field]);
    case PART_STRINGS:
        return docker_json_strings(*(char **const *)field, *n);
    case PART_PAIRS:
        return docker_json_pairs(*(struct pair *const *)field, *n);
    }
    return NULL;
}

static json_t *show_part(const struct swarm_scope *scope, const struct swarm_part *part,
                         const struct spec *spec)
{
    const char *note = part->noted ? pair_get(spec->swarm, spec->swarm_n, part->path) : NULL;
    return note ? json_loads(note, JSON_DECODE_ANY, NULL) : show_field(scope, part, spec);
}

json_t *swarm_spec_show(const struct swarm_scope *scope, const struct spec *spec)
{
    json_t *json = json_object();
    for (size_t i = 0; i < ARRAY_SIZE(tables); i++)
        for (const struct swarm_part *part = tables[i]; part->path; part++) {
            json_auto_t *value = show_part(scope, part, spec);
            if (!swarm_json_is_empty(value) || part->zero || part->with_zero ||
                json_object_size(value) > 0)
                swarm_json_put(json, part->path, json_incref(value));
        }
    static const char *const objects[] = {"Labels", IN_TASK "Placement", IN_TASK "Resources"};
    for (size_t i = 0; i < ARRAY_SIZE(objects); i++)
        if (!swarm_json_at(json, objects[i], NULL))
            swarm_json_put(json, objects[i], json_object());
    swarm_json_put(json, IN_TASK "Runtime", json_string("container"));
    return json;
}

/* --- compared --------------------------------------------------------------------------------- */

/* Equal but for empty JSON fields, which clients drop and add. */
static bool is_alike(json_t *a, json_t *b)
{
    const char *key;
    json_t *value;
    if (!json_is_object(a) || !json_is_object(b))
        return json_equal(a, b) || ((!a || !b) && swarm_json_is_empty(a) && swarm_json_is_empty(b));
    json_object_foreach (a, key, value) {
        if (!is_alike(value, json_object_get(b, key)))
            return false;
    }
    json_object_foreach (b, key, value) {
        if (!json_object_get(a, key) && !swarm_json_is_empty(value))
            return false;
    }
    return true;
}

static bool is_same(const struct swarm_part *part, json_t *shown, json_t *given)
{
    const size_t n = json_array_size(shown);
    if (part->always || (!given && part->zero))
        return false;
    if (part->noted && json_object_size(shown) + json_object_size(given) > 0)
        return json_equal(shown, given); /* a label may have an empty value */
    if (!part->unordered || n == 0 || n != json_array_size(given))
        return is_alike(shown, given);
    json_auto_t *left = json_copy(given);
    for (size_t i = 0; i < n; i++) {
        size_t k = 0;
        while (k < n - i && !is_alike(json_array_get(shown, i), json_array_get(left, k)))
            k++;
        if (json_array_remove(left, k) < 0)
            return false;
    }
    return true;
}

/* --- read ------------------------------------------------------------------------------------- */

static void take_field(struct swarm_reading *r, const struct swarm_part *part, json_t *value)
{
    void *field = (char *)r->spec + part->offset;
    size_t *n = (void *)((char *)r->spec + part->count_offset);
    const double ratio = json_number_value(value);
    int64_t number;
    switch (part->kind) {
    case PART_OWN:
        break;
    case PART_TEXT:
        free(*(char **)field);
        *(char **)field = str_copy(swarm_json_text(value, "", r->err));
        break;
    case PART_FLAG:
        *(bool *)field = swarm_json_flag(value, "", r->err);
        break;
    case PART_NUMBER:
    case PART_NANO:
        number = (part->kind == PART_NANO ? swarm_json_ms : swarm_json_number)(value, "", r->err);
        *(int64_t *)field = value && number == 0 ? part->zero : number;
        break;
    case PART_RATIO:
        if ((value && !json_is_number(value)) || ratio < 0 || ratio > 1)
            swarm_json_refuse(r->err, "must be a number from 0 to 1");
        else
            *(int64_t *)field = ((int64_t)(ratio * 10000) + 5) / 10;
        break;
    case PART_CHOICE:
        *(int *)field = swarm_json_choice(value, "", part->words, r->err);
        break;
    case PART_STRINGS:
        swarm_json_strings(value, "", field, n, r->err);
        break;
    case PART_PAIRS:
        swarm_json_pairs(value, "", field, n, r->err);
        break;
    }
}

/* Templates in variables are expanded. Others are refused, since `docker stack deploy` shows no
 * warnings about new services. Other text in braces is the program's own, and so is what the
 * service has already. */
static void take_templates(struct swarm_reading *r, json_t *shown, json_t *given)
{
    for (size_t i = 0; i < json_array_size(given); i++) {
        json_t *item = json_array_get(given, i);
        cleanup_free char *text = json_dumps(item, JSON_COMPACT | JSON_ENCODE_ANY);
        const char *at = strstr(str_or_empty(text), "{{");
        bool fresh =
            at && (strstr(at, ".Service.") || strstr(at, ".Node.") || strstr(at, ".Task."));
        for (size_t k = 0; fresh && k < json_array_size(shown); k++)
            fresh = !is_alike(json_array_get(shown, k), item);
        if (fresh && swarm_template_is(json_string_value(item)) &&
            store_level(r->scope->daemon->store) >= SWARM_TEMPLATE_LEVEL)
            r->spec->templates = true;
        else if (fresh)
            swarm_json_refuse(r->err,
                              "Swarm templates are not expanded here: replace %.*s}} with a value",
                              (int)strcspn(at, "}"), at);
    }
}

static int take_part(struct swarm_reading *r, const struct swarm_part *part, json_t *given)
{
    json_t *value = swarm_json_at(given, part->path, r->err);
    json_auto_t *shown = show_part(r->scope, part, r->stored);
    if (!value && str_equal(part->path, IN_TASK "Networks"))
        value = swarm_json_at(given, "Networks", r->err); /* its place before API 1.25 */
    if ((value || part->since <= r->scope->version) &&
        (!r->stored->image || !is_same(part, shown, value))) {
        take_field(r, part, value);
        if (part->templated)
            take_templates(r, shown, value);
        if (part->take && r->err->code == 0)
            part->take(r, value);
        if (part->ignored && !swarm_json_is_empty(value))
            swarm_warn(r, "%s is ignored by Wherry", part->path);
    }
    return r->err->code ? err_wrap(r->err, "%s", part->path) : 0;
}

static void note_part(struct swarm_reading *r, const struct swarm_part *part, json_t *given)
{
    struct spec *spec = r->spec;
    json_t *value = swarm_json_at(given, part->path, NULL);
    json_auto_t *shown = show_field(r->scope, part, spec);
    if (is_same(part, shown, value))
        return;
    LIST_ADD(spec->swarm) = (struct pair){
        str_copy(part->path),
        json_dumps(value ? value : json_null(), JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY)};
}

static void drop_version(char *source)
{
    if (source)
        source[strcspn(source, "@")] = '\0';
}

/* A deploy names configs and secrets without their versions. */
static void drop_versions(struct spec *spec)
{
    for (size_t i = 0; i < spec->configs_n; i++)
        drop_version(spec->configs[i].source);
    for (size_t i = 0; i < spec->secrets_n; i++)
        drop_version(spec->secrets[i].source);
    for (enum content_kind kind = CONTENT_CONFIG; kind <= CONTENT_SECRET; kind++) {
        cleanup_free char ***sources = route_contents(spec, kind);
        for (size_t i = 0; sources[i]; i++)
            drop_version(*sources[i]);
    }
}

int swarm_spec_take(const struct swarm_scope *scope, json_t *given, const struct spec *stored,
                    struct deploy_request *deploy, json_t *warnings, struct err *err)
{
    static const struct spec none;
    deploy->name = str_copy(scope->stack);
    deploy->services = mem_alloc(1, sizeof(*deploy->services));
    deploy->services_n = 1;
    deploy->services->name = str_copy(scope->service);
    struct swarm_reading r = {
        scope, stored ? stored : &none, &deploy->services->spec, deploy, warnings, err};
    record_copy(&spec_type, r.stored, r.spec);
    *err = (struct err){0};
    for (size_t i = 0; i < ARRAY_SIZE(tables); i++)
        for (const struct swarm_part *part = tables[i]; part->path; part++)
            if (take_part(&r, part, given) < 0)
                return err->code;
    PART_RENEW(pair, r.spec->swarm, 0);
    for (size_t i = 0; i < ARRAY_SIZE(tables); i++)
        for (const struct swarm_part *part = tables[i]; part->path; part++)
            if (part->noted && part->since <= scope->version)
                note_part(&r, part, given);
    drop_versions(r.spec);
    r.spec->templates &= swarm_template_is_in(r.spec);
    return 0;
}
