/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/image/commit_changes.h"

#include "base/dockerfile/dockerfile.h"
#include "node/frontend/docker/common/docker_request.h"

/* The member @key of @config, which becomes @empty if it has another type. Takes @empty. */
static json_t *member(json_t *config, const char *key, json_t *empty)
{
    json_t *value = json_object_get(config, key);
    if (!value || json_typeof(value) != json_typeof(empty))
        json_object_set(config, key, value = empty);
    json_decref(empty);
    return value;
}

/* The words of @text in exec form, after @exec; or in shell form, after @shell. Takes both. */
static json_t *command_of(const char *text, json_t *exec, json_t *shell)
{
    json_auto_t *words = dockerfile_exec_form(text);
    json_array_extend(exec, words);
    json_array_append_new(shell, docker_json_text(text));
    json_decref(words ? shell : exec);
    return words ? exec : shell;
}

/* A duration as Go writes it, such as "1m30s"; negative if it is invalid. */
static int64_t duration_ns(const char *text)
{
    static const struct {
        const char *name;
        double ns;
    } units[] = {{"ns", 1}, {"us", 1e3}, {"ms", 1e6}, {"s", 1e9}, {"m", 6e10}, {"h", 3.6e12}};
    double sum = 0;
    do {
        char *end;
        double number = strtod(text, &end);
        size_t i = 0;
        while (i < ARRAY_SIZE(units) && !str_starts(end, units[i].name))
            i++;
        if (end == text || i == ARRAY_SIZE(units) || number < 0)
            return str_equal(text, "0") ? 0 : -1;
        sum += number * units[i].ns;
        text = end + strlen(units[i].name);
    } while (*text);
    return sum < 1e18 ? (int64_t)sum : -1;
}

static int read_health_flag(const char *flag, json_t *health, struct err *err)
{
    static const char *const times[][2] = {{"--interval=", "Interval"},
                                           {"--timeout=", "Timeout"},
                                           {"--start-period=", "StartPeriod"},
                                           {"--start-interval=", "StartInterval"}};
    const char *value = flag + strcspn(flag, "=") + (strchr(flag, '=') != NULL);
    char *end;
    int64_t n = strtoll(value, &end, 10);
    if (str_starts(flag, "--retries=") && !*end && n > 0)
        return json_object_set_new(health, "Retries", json_integer(n));
    for (size_t i = 0; i < ARRAY_SIZE(times); i++)
        if (str_starts(flag, times[i][0]) && (n = duration_ns(value)) >= 0)
            return json_object_set_new(health, times[i][1], json_integer(n));
    return err_set(err, ERR_INVALID, "invalid HEALTHCHECK option '%.60s'", flag);
}

static int set_healthcheck(const struct instruction *step, json_t *config, struct err *err)
{
    const char *rest = step->rest;
    cleanup_free char *kind = dockerfile_word(&rest);
    /* Zeros, so that nothing of the image's check remains. */
    json_t *health = json_pack("{si si si si si}", "Interval", 0, "Timeout", 0, "StartPeriod", 0,
                               "StartInterval", 0, "Retries", 0);
    json_object_set_new(config, "Healthcheck", health);
    if (strcasecmp(kind, "NONE") == 0 && !*rest)
        json_object_set_new(health, "Test", json_pack("[s]", "NONE"));
    else if (strcasecmp(kind, "CMD") == 0 && *rest)
        json_object_set_new(
            health, "Test",
            command_of(rest, json_pack("[s]", "CMD"), json_pack("[s]", "CMD-SHELL")));
    else
        return err_set(err, ERR_INVALID, "expected HEALTHCHECK CMD COMMAND, or HEALTHCHECK NONE");
    int rv = 0;
    for (size_t i = 0; i < step->flags_n && rv == 0; i++)
        rv = read_health_flag(step->flags[i], health, err);
    return rv;
}

static void set_variable(json_t *list, const struct pair *variable)
{
    cleanup_free char *prefix = str_printf("%s=", variable->key);
    cleanup_free char *text = str_printf("%s%s", prefix, str_or_empty(variable->value));
    for (size_t i = json_array_size(list); i-- > 0;)
        if (str_starts(str_or_empty(json_string_value(json_array_get(list, i))), prefix))
            json_array_remove(list, i);
    json_array_append_new(list, docker_json_text(text));
}

/* ENV, LABEL, EXPOSE and VOLUME add to what is there. */
static int add_members(const struct dockerfile *file, const struct instruction *step,
                       json_t *config, struct err *err)
{
    cleanup_of(build_scope) struct build_scope added = {0};
    const struct build_scope none = {0};
    bool ports = str_equal(step->keyword, "EXPOSE"), volumes = str_equal(step->keyword, "VOLUME");
    if (strchr(step->rest, '$'))
        return err_set(err, ERR_UNSUPPORTED,
                       "variables are not supported in --change: use a Dockerfile for %s",
                       step->keyword);
    int rv = ports     ? dockerfile_add_ports(step, &none, &added, err)
             : volumes ? dockerfile_add_volumes(step, &none, &added, err)
                       : dockerfile_declare(file, &(struct recipe){0}, step, &added, err);
    for (size_t i = 0; i < added.pairs_n && rv == 0; i++) {
        const struct pair *pair = &added.pairs[i];
        if (ports || volumes)
            json_object_set_new(member(config, ports ? "ExposedPorts" : "Volumes", json_object()),
                                pair->key, json_object());
        else if (str_equal(step->keyword, "ENV"))
            set_variable(member(config, "Env", json_array()), pair);
        else
            json_object_set_new(member(config, "Labels", json_object()), pair->key,
                                docker_json_text(pair->value));
    }
    return rv;
}

static int apply_step(const struct dockerfile *file, const struct instruction *step, json_t *config,
                      struct err *err)
{
    static const char *const texts[][2] = {
        {"USER", "User"}, {"WORKDIR", "WorkingDir"}, {"STOPSIGNAL", "StopSignal"}};
    const char *word = step->keyword;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        if (str_equal(word, texts[i][0]))
            return json_object_set_new(config, texts[i][1], docker_json_text(step->rest));
    if (str_equal(word, "CMD") || str_equal(word, "ENTRYPOINT"))
        return json_object_set_new(
            config, str_equal(word, "CMD") ? "Cmd" : "Entrypoint",
            command_of(step->rest, json_array(), json_pack("[ss]", "/bin/sh", "-c")));
    if (str_equal(word, "ONBUILD"))
        return json_array_append_new(member(config, "OnBuild", json_array()),
                                     docker_json_text(step->rest));
    if (str_equal(word, "HEALTHCHECK"))
        return set_healthcheck(step, config, err);
    if (str_equal(word, "ENV") || str_equal(word, "LABEL") || str_equal(word, "EXPOSE") ||
        str_equal(word, "VOLUME"))
        return add_members(file, step, config, err);
    return err_set(err, ERR_INVALID, "%s is not a valid change command", word);
}

int commit_changes_apply(const struct docker_request *q, json_t *config, struct err *err)
{
    cleanup_of(dockerfile) struct dockerfile file = {0};
    cleanup_buf struct buf text = BUF_INIT;
    const char *key, *value;
    for (size_t i = 0; (key = http_query_at(q->http, i, &value)); i++)
        if (str_equal(key, "changes") && *value)
            buf_printf(&text, "%s\n", value);
    int rv = text.len ? dockerfile_parse("--change", text.data, &file, err) : 0;
    for (size_t i = 0; rv == 0 && i < file.steps_n; i++)
        rv = apply_step(&file, &file.steps[i], config, err);
    return rv;
}
