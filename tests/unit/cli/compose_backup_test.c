/* SPDX-License-Identifier: Apache-2.0 */
/* x-wherry.backup of services and volumes. */
#include "cli/compose/compose.h"

#include "base/base.h"

#include <setjmp.h>

#include <cmocka.h>

#include "compose_forms.h"

#define VOLUME(body) "volumes: {v: {" body "}}\nservices: {w: {image: i, volumes: ['v:/v']}}\n"

static void a_service_has_a_schedule_commands_or_no_backup(void **state)
{
    static const struct form forms[] = {
        {"x-wherry: {backup: '@every 15m'}", "\"backup\": {\"schedule\": \"@every 15m\""},
        {"x-wherry: {backup: false}", "\"backup\": {\"schedule\": \"off\""},
        {"x-wherry: {backup: true}", "\"backup\": {\"schedule\": \"\""},
        {"x-wherry: {backup: '${EMPTY}'}", "\"backup\": {\"schedule\": \"\""},
        {"x-wherry: {backup: {dump: 'a $$B | c'}}",
         "\"dump\": [\"/bin/sh\", \"-c\", \"a $B | c\"]"},
        {"x-wherry: {backup: {dump: [a, ''], restore: [b]}}",
         "\"dump\": [\"a\", \"\"], \"restore\": [\"b\"]"},
        {"x-wherry: {backup: {stop: true, schedule: 0 3 * * *}}",
         "{\"schedule\": \"0 3 * * *\", \"dump\": [], \"restore\": [], \"stop\": true}"},
    };
    (void)state;
    check_forms(forms, ARRAY_SIZE(forms));
}

static void a_volume_has_a_schedule_or_no_backup(void **state)
{
    static const struct form forms[] = {
        {VOLUME("x-wherry: {backup: '@hourly'}"), "\"backup\": \"@hourly\", \"min_bytes\""},
        {VOLUME("x-wherry: {backup: {schedule: '@hourly'}}"),
         "\"backup\": \"@hourly\", \"min_bytes\""},
        {VOLUME("x-wherry: {backup: false}"), "\"backup\": \"off\", \"min_bytes\""},
        {VOLUME("x-wherry: {backup: true}"), "\"own_volumes\": []"},
    };
    (void)state;
    check_forms(forms, ARRAY_SIZE(forms));
}

static void a_mistake_in_a_services_backup_is_named_with_its_place(void **state)
{
#define AT(column) "c.yaml:4:" #column ": services.web.x-wherry"
    static const struct form faults[] = {
        {"x-wherry: {backup: nightly}", AT(24) ".backup: must be false, or a schedule"},
        {"x-wherry: {backup: 0 0 30 2 *}", AT(24) ".backup: never runs"},
        {"x-wherry: {backup: {dump: a, stop: true}}", AT(40) ".backup: stop cannot be combined"},
        {"x-wherry: {backup: {restore: a}}", AT(34) ".backup: restore requires dump"},
        {"x-wherry: {backup: {dump: ' '}}", AT(31) ".backup.dump: the command is empty"},
        {"x-wherry: {backup: {dump: []}}", AT(31) ".backup.dump: must be a command"},
        {"x-wherry: {backup: {dmp: a}}", AT(25) ".backup: unknown key 'dmp' (did you mean 'dump'"},
        {"x-wherry: {dump: a}",
         AT(16) ": unknown key 'dump' (it belongs under a service's x-wherry.backup"},
    };
    (void)state;
    check_faults(faults, ARRAY_SIZE(faults));
}

static void a_volumes_backup_is_refused_where_it_would_have_no_effect(void **state)
{
    static const struct form faults[] = {
        {VOLUME("x-wherry: {backup: false}, external: true"),
         "c.yaml:1:34: volumes.v: backup cannot be combined with external"},
        {VOLUME("x-wherry: {backup: false}, driver_opts: {type: none, o: bind, device: ./d}"),
         "c.yaml:1:34: volumes.v: backup cannot be set on a volume that binds a relative path"},
        {VOLUME("x-wherry: {backup: '@daily'}, driver_opts: {type: tmpfs, device: tmpfs}"),
         "c.yaml:1:34: volumes.v: a volume on a file server or in memory cannot be backed up"},
        {VOLUME("x-wherry: {backup: {dump: a}}"),
         "c.yaml:1:35: volumes.v.x-wherry.backup.dump: belongs under x-wherry.backup of the"},
        {VOLUME("backup: false"),
         "c.yaml:1:15: volumes.v: unknown key 'backup' (it belongs under a volume's x-wherry:)"},
    };
    (void)state;
    check_faults(faults, ARRAY_SIZE(faults));
}

static void a_file_asks_for_a_backup_before_each_deploy(void **state)
{
#define STACK(value) "x-wherry: {backup-before-deploy: " value "}\nservices: {w: {image: i}}\n"
    static const struct form forms[] = {
        {"init: true", "\"backs_up\": false"},
        {STACK("true"), "\"backs_up\": true"},
        {STACK("false"), "\"backs_up\": false"},
        {STACK("'${UNSET:-true}'"), "\"backs_up\": true"},
        {STACK("'${UNSET:-false}'"), "\"backs_up\": false"},
    };
    static const struct form faults[] = {
        {STACK("always"), "c.yaml:1:34: x-wherry.backup-before-deploy: 'always' must be true"},
        {"x-wherry: {backup-before-deploy: true}",
         "c.yaml:4:16: services.web.x-wherry: unknown key 'backup-before-deploy'"},
    };
    (void)state;
    check_forms(forms, ARRAY_SIZE(forms));
    check_faults(faults, ARRAY_SIZE(faults));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_service_has_a_schedule_commands_or_no_backup),
        cmocka_unit_test(a_volume_has_a_schedule_or_no_backup),
        cmocka_unit_test(a_mistake_in_a_services_backup_is_named_with_its_place),
        cmocka_unit_test(a_volumes_backup_is_refused_where_it_would_have_no_effect),
        cmocka_unit_test(a_file_asks_for_a_backup_before_each_deploy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
