/* SPDX-License-Identifier: Apache-2.0 */
#include "store/offsite/offsite_advice.h"

#include "base/base.h"
#include "store/store.h"

#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."

static const char *variable(const struct spec *spec, const char *name)
{
    size_t len = strlen(name);
    for (size_t i = 0; i < spec->environment_n; i++) {
        const char *entry = spec->environment[i];
        if (str_starts(entry, name) && entry[len] == '=' && entry[len + 1])
            return entry + len + 1;
    }
    return NULL;
}

/* Shell text for the value that the image takes from @name or NAME_FILE; NULL if neither is set.
 * Compose turns "$$" into "$". */
static char *reference(const struct spec *spec, const char *name)
{
    cleanup_free char *file = str_printf("%s_FILE", name);
    if (variable(spec, name))
        return str_printf("\"$$%s\"", name);
    return variable(spec, file) ? str_printf("\"$$(cat $$%s)\"", file) : NULL;
}

static char *postgres_dump(const struct spec *spec)
{
    const char *user = variable(spec, "POSTGRES_USER");
    cleanup_free char *referred = reference(spec, "POSTGRES_USER");
    if (!user || user[strspn(user, PLAIN)])
        user = referred ? referred : "postgres";
    return str_printf("pg_dumpall -U %s", user);
}

static char *mysql_dump(const char *program, const struct spec *spec)
{
    cleanup_free char *password = reference(spec, "MARIADB_ROOT_PASSWORD");
    if (!password)
        password = reference(spec, "MYSQL_ROOT_PASSWORD");
    if (!password && (variable(spec, "MYSQL_RANDOM_ROOT_PASSWORD") ||
                      variable(spec, "MARIADB_RANDOM_ROOT_PASSWORD")))
        return NULL;
    return str_printf("%s -uroot%s%s --all-databases --single-transaction --routines --events",
                      program, password ? " -p" : "", str_or_empty(password));
}

static char *mongo_dump(const struct spec *spec)
{
    cleanup_free char *user = reference(spec, "MONGO_INITDB_ROOT_USERNAME");
    cleanup_free char *password = reference(spec, "MONGO_INITDB_ROOT_PASSWORD");
    if (!user || !password)
        return str_copy("mongodump --archive");
    return str_printf("mongodump --archive -u %s -p %s --authenticationDatabase admin", user,
                      password);
}

char *offsite_advice_dump(const char *database, const struct spec *spec)
{
    if (str_equal(database, "postgres"))
        return postgres_dump(spec);
    if (str_equal(database, "mysql"))
        return mysql_dump("mysqldump", spec);
    if (str_equal(database, "mariadb"))
        return mysql_dump("mariadb-dump", spec);
    return str_equal(database, "mongo") ? mongo_dump(spec) : NULL;
}

char *offsite_advice_line(const char *database, const struct spec *spec)
{
    cleanup_free char *dump = offsite_advice_dump(database, spec);
    return dump ? str_printf("x-wherry: {backup: {dump: '%s'}}", dump)
                : str_copy("x-wherry: {backup: {stop: true}}");
}

char *offsite_advice(struct store *store, const struct offsite_item *item)
{
    cleanup_of(service) struct service chosen = {0};
    for (size_t i = 0; i < item->writers_n; i++) {
        struct service writer;
        if (store_find(store, TABLE_SERVICE, item->writers[i], &writer) < 0)
            continue;
        if (chosen.id != 0 && !strstr(str_or_empty(writer.spec.image), item->database)) {
            record_release(&service_type, &writer);
            continue;
        }
        record_release(&service_type, &chosen);
        chosen = writer;
    }
    cleanup_free char *line = offsite_advice_line(item->database, &chosen.spec);
    return str_printf("add to service %s: %s%s", str_or_empty(chosen.name), line,
                      str_equal(item->database, "redis") ? ", or {backup: false} for a cache" : "");
}
