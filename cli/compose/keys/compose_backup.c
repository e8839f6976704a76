/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/keys/compose_backup.h"

#include "base/base.h"
#include "base/list.h"
#include "base/time/cron.h"

#include <strings.h>

#define OFF "off" /* as the state has it */

static bool is_one_of(const char *text, const char *const *words)
{
    for (; *words; words++)
        if (strcasecmp(text, *words) == 0)
            return true;
    return false;
}

/* True and an empty text, as of a variable that is not set, mean the target's schedule. */
static void read_schedule_into(struct reader *r, const struct yaml *value, char **schedule)
{
    cleanup_free char *text = compose_text(r, value);
    struct cron cron;
    struct err err;
    free(steal(schedule));
    if (!text || is_one_of(text, (const char *[]){"", "true", "yes", "on", NULL}))
        return;
    if (is_one_of(text, (const char *[]){"false", "no", OFF, NULL}))
        *schedule = str_copy(OFF);
    else if (strlen(text) > SCHEDULE_MAX)
        compose_error(r, value, "is too long (limit %d characters)", SCHEDULE_MAX);
    else if (cron_parse(text, &cron, &err) < 0)
        compose_error(r, value, "must be false, or a schedule such as \"@every 1h\": %s", err.msg);
    else if (cron_next(&cron, &(struct zone){0}, 0) == INT64_MAX)
        compose_error(r, value, "never runs: that day does not exist in the given months");
    else
        *schedule = steal(&text);
}

static void read_schedule(struct reader *r, const struct yaml *value, void *object)
{
    read_schedule_into(r, value, &((struct backup_spec *)object)->schedule);
}

/* --- of a service ----------------------------------------------------------------------------- */

static void read_command(struct reader *r, const struct yaml *value, char ***words, size_t *n)
{
    bool is_list = value->kind == YAML_LIST;
    size_t count = is_list ? value->n : 1;
    if (count == 0 || count > COMPOSE_WORDS_MAX) {
        compose_error(r, value, "must be a command, as a string or a list of 1 to %d items",
                      COMPOSE_WORDS_MAX);
        return;
    }
    if (!is_list) {
        ARRAY_ADD(*words, *n) = str_copy("/bin/sh");
        ARRAY_ADD(*words, *n) = str_copy("-c");
    }
    for (size_t i = 0; i < count; i++) {
        char *word = compose_text(r, is_list ? value->items[i] : value);
        if (word && i == 0 && !word[strspn(word, " \t\r\n")])
            compose_error(r, value, "the command is empty");
        if (word)
            ARRAY_ADD(*words, *n) = word;
    }
}

static void read_dump(struct reader *r, const struct yaml *value, void *object)
{
    struct backup_spec *backup = object;
    read_command(r, value, &backup->dump, &backup->dump_n);
}

static void read_restore(struct reader *r, const struct yaml *value, void *object)
{
    struct backup_spec *backup = object;
    read_command(r, value, &backup->restore, &backup->restore_n);
}

static const struct compose_key service_keys[] = {
    {"schedule", .read = read_schedule},
    {"dump", .read = read_dump},
    {"restore", .read = read_restore},
    {"stop", IN(struct backup_spec, stop, VALUE_BOOL)},
};

void compose_backup_read_service(struct reader *r, const struct yaml *value, void *object)
{
    struct backup_spec *backup = &((struct compose_draft *)object)->service->spec.backup;
    if (value->kind != YAML_MAP) {
        read_schedule(r, value, backup);
        return;
    }
    compose_section(r, value, service_keys, ARRAY_SIZE(service_keys), backup);
    if (backup->dump_n > 0 && backup->stop)
        compose_error(r, yaml_get(value, "stop"),
                      "stop cannot be combined with dump, which runs in the running container: "
                      "remove one of them");
    if (backup->restore_n > 0 && !yaml_get(value, "dump"))
        compose_error(r, yaml_get(value, "restore"),
                      "restore requires dump: it reads what that command wrote");
}

/* --- of a volume ------------------------------------------------------------------------------ */

#define SERVICE_KEY(name)                                                                          \
    {                                                                                              \
        (name), .state = KEY_REFUSED,                                                              \
                .advice = "belongs under x-wherry.backup of the service that writes to the volume" \
    }

static void read_volume_schedule(struct reader *r, const struct yaml *value, void *object)
{
    read_schedule_into(r, value, &((struct compose_volume *)object)->volume.backup);
}

static const struct compose_key volume_keys[] = {
    {"schedule", .read = read_volume_schedule},
    SERVICE_KEY("dump"),
    SERVICE_KEY("restore"),
    SERVICE_KEY("stop"),
};

void compose_backup_read_volume(struct reader *r, const struct yaml *value, void *object)
{
    if (value->kind == YAML_MAP)
        compose_section(r, value, volume_keys, ARRAY_SIZE(volume_keys), object);
    else
        read_volume_schedule(r, value, object);
}

void compose_backup_check_volume(struct reader *r, const struct yaml *node,
                                 const struct compose_volume *def)
{
    const struct deploy_volume *volume = &def->volume;
    const struct yaml *at = yaml_get(yaml_get(node, "x-wherry"), "backup");
    if (!volume->backup)
        return;
    if (def->external)
        compose_error(r, at,
                      "backup cannot be combined with external; set it in the stack that creates "
                      "the volume, or on the service that writes to it");
    else if (def->source)
        compose_error(r, at,
                      "backup cannot be set on a volume that binds a relative path; set it on the "
                      "service that writes to it");
    else if (!str_equal(volume->backup, OFF) &&
             volume_is_anywhere(
                 &(struct volume){.options = volume->options, .options_n = volume->options_n}))
        compose_error(r, at, "a volume on a file server or in memory cannot be backed up");
}

/* --- of the file ------------------------------------------------------------------------------ */

void compose_backup_read_stack(struct reader *r, const struct yaml *value, void *object)
{
    (void)object;
    compose_read_bool(r, value, &r->project.backs_up);
}
