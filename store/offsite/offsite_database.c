/* SPDX-License-Identifier: Apache-2.0 */
#include "store/offsite/offsite_database.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "store/storage/host_path.h"
#include "store/storage/slot_data.h"
#include "store/storage/storage.h"

enum {
    SIGNS_MAX = 6,
};

/* Only variables that the server's image reads count: applications have POSTGRES_PASSWORD too. */
static const struct database {
    const char *name;
    const char *images[SIGNS_MAX];
    const char *paths[SIGNS_MAX];
    const char *variables[SIGNS_MAX];
} databases[] = {
    {"postgres",
     {"postgres", "postgresql", "postgis", "timescaledb", "timescaledb-ha", "pgvector"},
     {"/var/lib/postgresql", "/bitnami/postgresql", "/var/lib/pgsql", "/home/postgres/pgdata"},
     {"PGDATA", "POSTGRES_INITDB_ARGS", "POSTGRES_HOST_AUTH_METHOD"}},
    {"mysql",
     {"mysql", "mysql-server", "percona", "percona-server"},
     {"/var/lib/mysql", "/bitnami/mysql"},
     {"MYSQL_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD_FILE", "MYSQL_RANDOM_ROOT_PASSWORD",
      "MYSQL_ALLOW_EMPTY_PASSWORD"}},
    {"mariadb",
     {"mariadb"},
     {"/var/lib/mysql", "/bitnami/mariadb"},
     {"MARIADB_ROOT_PASSWORD", "MARIADB_ROOT_PASSWORD_FILE", "MARIADB_RANDOM_ROOT_PASSWORD"}},
    {"mongo",
     {"mongo", "mongodb", "mongodb-community-server"},
     {"/data/db", "/bitnami/mongodb"},
     {"MONGO_INITDB_ROOT_USERNAME", "MONGO_INITDB_DATABASE"}},
    {"mssql", {"azure-sql-edge"}, {"/var/opt/mssql"}, {"MSSQL_SA_PASSWORD"}},
    {"clickhouse", {"clickhouse", "clickhouse-server"}, {"/var/lib/clickhouse"}, {NULL}},
    {"elasticsearch",
     {"elasticsearch", "opensearch"},
     {"/usr/share/elasticsearch/data", "/usr/share/opensearch/data"},
     {NULL}},
    {"influxdb", {"influxdb"}, {"/var/lib/influxdb", "/var/lib/influxdb2"}, {NULL}},
    {"redis",
     {"redis", "valkey", "keydb", "dragonfly", "redis-stack", "redis-stack-server"},
     {"/var/lib/redis", "/bitnami/redis", "/bitnami/valkey"},
     {NULL}},
};

static bool is_in(const char *path, const char *dir)
{
    size_t len = strlen(dir);
    while (len > 0 && dir[len - 1] == '/')
        len--;
    return len > 0 && strncmp(path, dir, len) == 0 && (path[len] == '\0' || path[len] == '/');
}

static const char *variable_of(const struct spec *spec, const char *name)
{
    for (size_t i = 0; i < spec->environment_n; i++) {
        const char *entry = str_or_empty(spec->environment[i]);
        if (str_starts(entry, name) && entry[strlen(name)] == '=')
            return entry + strlen(name) + 1;
    }
    return NULL;
}

/* "postgres" of "docker.io/library/postgres:16@sha256:..." */
static bool has_image(const struct spec *spec, const char *name)
{
    const char *image = str_or_empty(spec->image);
    const char *slash = strrchr(image, '/');
    const char *last = slash ? slash + 1 : image;
    return strcspn(last, ":@") == strlen(name) && str_starts(last, name);
}

static const struct database *find_by_spec(const struct spec *spec)
{
    const struct database *by_variable = NULL;
    for (const struct database *db = databases; db < databases + ARRAY_SIZE(databases); db++)
        for (size_t i = 0; i < SIGNS_MAX; i++) {
            if (db->images[i] && has_image(spec, db->images[i]))
                return db;
            if (db->variables[i] && variable_of(spec, db->variables[i]))
                by_variable = db;
        }
    return by_variable;
}

static bool has_path(const struct database *db, const char *target)
{
    for (size_t i = 0; i < SIGNS_MAX && db->paths[i]; i++)
        if (is_in(target, db->paths[i]))
            return true;
    return false;
}

static const struct database *find_by_path(const struct spec *spec, const char *target)
{
    const struct database *own = find_by_spec(spec);
    const char *pgdata = variable_of(spec, "PGDATA");
    if (pgdata && *pgdata == '/')
        return is_in(pgdata, target) ? &databases[0] : NULL;
    if (own && has_path(own, target))
        return own;
    for (const struct database *db = databases; db < databases + ARRAY_SIZE(databases); db++)
        if (has_path(db, target))
            return db;
    return NULL;
}

enum data_rank offsite_database_rank(const struct spec *spec, const char *target)
{
    static const char *const others[] = {"/etc",    "/run",     "/var/run", "/var/log", "/tmp",
                                         "/backup", "/backups", "/dump",    "/dumps"};
    if (find_by_path(spec, target))
        return DATA_RANK_DATABASE;
    for (size_t i = 0; i < ARRAY_SIZE(others); i++)
        if (is_in(target, others[i]))
            return DATA_RANK_UNLIKELY;
    return is_in(target, "/docker-entrypoint-initdb.d") ? DATA_RANK_UNLIKELY : DATA_RANK_POSSIBLE;
}

/* Then Redis appends each change to a file, instead of saving up to an hour later. */
static bool has_append_only_file(const struct spec *spec)
{
    cleanup_buf struct buf line = BUF_INIT;
    for (size_t i = 0; i < spec->command_n; i++)
        buf_printf(&line, "%s ", str_or_empty(spec->command[i]));
    return strstr(str_or_empty(line.data), "--appendonly yes");
}

const char *offsite_database_at(const struct spec *spec, const char *target, bool is_main)
{
    const struct database *db = find_by_path(spec, target);
    if (!db && is_main && offsite_database_rank(spec, target) == DATA_RANK_POSSIBLE)
        db = find_by_spec(spec);
    return db && !has_append_only_file(spec) ? db->name : "";
}

const char *offsite_database_of_image(const struct spec *spec)
{
    const struct database *db = find_by_spec(&(struct spec){.image = spec->image});
    return db ? db->name : "";
}

/* --- split files ------------------------------------------------------------------------------ */

/* Where the files at @inside of @mount are. Of slot volumes, only @storage is told from the rest.
 */
static char *location_of(const struct service *service, const struct mount_spec *mount,
                         const char *inside, const char *storage)
{
    const char *root = str_or_empty(mount->source);
    const int64_t slot = slot_volume_slot(storage, service->stack, service->name);
    if (storage_of_mount(mount, NULL) == STORAGE_SLOT && slot >= 0) {
        const char *target = *str_or_empty(mount->per_replica) ? mount->per_replica : mount->target;
        cleanup_free char *name = slot_volume_name(service->stack, service->name, slot, 0, target);
        root = str_starts(storage, name) ? storage : "";
    }
    cleanup_free char *path = str_printf("%s%s/%s/%s", *root == '/' ? "" : "/volume:", root,
                                         str_or_empty(mount->subpath), inside);
    return host_path_clean(path);
}

/* Where the target of @mount would be without it, or NULL if that is in the container's own files.
 */
static char *location_under(const struct service *service, const struct mount_spec *mount,
                            const char *storage)
{
    const struct spec *spec = &service->spec;
    cleanup_free char *target = host_path_clean(mount->target);
    const struct mount_spec *outer = NULL;
    const char *rest = NULL;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        cleanup_free char *other = host_path_clean(spec->mounts[i].target);
        const char *below = fileset_below(target, other);
        if (spec->mounts[i].step == 0 && below && *below && (!rest || below > rest)) {
            outer = &spec->mounts[i];
            rest = below;
        }
    }
    return outer ? location_of(service, outer, rest, storage) : NULL;
}

static void add_split_file(const char *location, const char *storage, struct split_files *files)
{
    cleanup_free char *root = str_printf("%s%s", *storage == '/' ? "" : "/volume:", storage);
    const char *path = location ? fileset_below(location, root) : NULL;
    if (path && *path)
        LIST_ADD(files->paths) = str_copy(path);
}

void offsite_database_find_split_files(const struct service *service, const char *storage,
                                       struct split_files *files)
{
    for (size_t i = 0; i < service->spec.mounts_n; i++) {
        const struct mount_spec *mount = &service->spec.mounts[i];
        if (mount->read_only || mount->step != 0)
            continue;
        cleanup_free char *own = location_of(service, mount, "", storage);
        cleanup_free char *covered = location_under(service, mount, storage);
        if (str_equal(own, covered))
            continue;
        add_split_file(own, storage, files);
        add_split_file(covered, storage, files);
    }
}
