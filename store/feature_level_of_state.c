/* SPDX-License-Identifier: Apache-2.0 */
/* Records which feature level introduced each part of the state. Start here when a release adds to
 * the state. */
#include "store/level.h"

const unsigned short LEVEL_KNOWN = 12;

enum {
    LAST_KIND_OF_LEVEL_9 = 93,
    LAST_KIND_OF_LEVEL_10 = 165,
    LAST_KIND_OF_LEVEL_11 = 194, /* number new kinds above it: the gaps below stay unused */
};

const struct schema_addition schema_additions[] = {
    {9, "CREATE TABLE issuer(id INTEGER PRIMARY KEY, record BLOB NOT NULL)"},
    {9, "CREATE TABLE certificate(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE,"
        " record BLOB NOT NULL)"},
    {9, "CREATE TABLE notifier(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE,"
        " record BLOB NOT NULL)"},
    {9, "CREATE TABLE secret_key(id INTEGER PRIMARY KEY, generation INTEGER NOT NULL,"
        " sealed BLOB NOT NULL)"},
    {9, "CREATE TABLE pushed(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE,"
        " record BLOB NOT NULL)"},
    {10, "CREATE TABLE host_path(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE,"
         " record BLOB NOT NULL)"},
    {10, "CREATE TABLE slot_data(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE,"
         " record BLOB NOT NULL)"},
    {10, "CREATE TABLE disk_report(id INTEGER PRIMARY KEY, record BLOB NOT NULL)"},
    {10, "CREATE TABLE storage_mark(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE,"
         " record BLOB NOT NULL)"},
    {10, "CREATE TABLE offsite_target(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE,"
         " record BLOB NOT NULL)"},
    {10, "CREATE TABLE offsite_job(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE,"
         " record BLOB NOT NULL)"},
    {10, "CREATE TABLE offsite_restore(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE,"
         " record BLOB NOT NULL)"},
    {10, "CREATE TABLE git_source(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE,"
         " record BLOB NOT NULL)"},
    {10, "CREATE TABLE git_stack(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE,"
         " record BLOB NOT NULL)"},
    {10, "CREATE TABLE stack_quota(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE,"
         " record BLOB NOT NULL)"},
    {10, "CREATE TABLE egress_policy(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE,"
         " record BLOB NOT NULL)"},
    {11, "CREATE TABLE kept_name(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE,"
         " record BLOB NOT NULL)"},
    {12, "CREATE TABLE deploy_record(id INTEGER PRIMARY KEY, stack_id INTEGER NOT NULL,"
         " record BLOB NOT NULL)"},
    {12, "CREATE INDEX deploy_record_stack ON deploy_record(stack_id)"},
    {12, "CREATE TABLE audit_entry(id INTEGER PRIMARY KEY, account INTEGER NOT NULL,"
         " record BLOB NOT NULL)"},
    {0},
};

int change_kind_level(int kind)
{
    if (kind <= CHANGE_DNS_REMOVE)
        return LEVEL_FIRST;
    if (kind <= LAST_KIND_OF_LEVEL_9)
        return 9;
    if (kind <= LAST_KIND_OF_LEVEL_10)
        return 10;
    return kind <= LAST_KIND_OF_LEVEL_11 ? 11 : 12;
}
