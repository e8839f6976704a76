/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/local_prune.h"

#include "base/base.h"
#include "base/os/process.h"
#include "base/time/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#define IMAGES "/images/"

enum {
    ID_DIGITS = 64,
    FORGET_BATCH = 2000,
    OUTPUT_MAX_BYTES = 256 << 20,
};

/* --- the choice ------------------------------------------------------------------------------- */

struct listed_snapshot {
    const char *id, *path, *cluster;
    const json_t *tags;
    bool is_old, goes;
    int64_t time_ms;
};

static const char *string_of(const json_t *value)
{
    return str_or_empty(json_string_value(value));
}

static bool has_expired(const struct offsite_target_info *target, const char *id)
{
    if (strlen(id) != ID_DIGITS || id[strspn(id, "0123456789abcdef")])
        return false;
    for (size_t i = 0; i < target->expired_n; i++)
        if (*str_or_empty(target->expired[i]) && str_starts(id, target->expired[i]))
            return true;
    return false;
}

/* Nodes write times in UTC. */
static struct listed_snapshot read_listed(const json_t *json)
{
    struct tm tm = {0};
    const bool has_time =
        strptime(string_of(json_object_get(json, "time")), "%Y-%m-%dT%H:%M:%S", &tm);
    return (struct listed_snapshot){
        .id = string_of(json_object_get(json, "id")),
        .path = string_of(json_array_get(json_object_get(json, "paths"), 0)),
        .cluster = string_of(json_object_get(json, "hostname")),
        .tags = json_object_get(json, "tags"),
        .time_ms = has_time ? (int64_t)timegm(&tm) * 1000 : INT64_MAX};
}

static bool has_old_successor(const struct listed_snapshot *all, size_t n,
                              const struct listed_snapshot *s)
{
    for (size_t i = 0; i < n; i++)
        if (all[i].is_old && all[i].time_ms > s->time_ms && str_equal(all[i].path, s->path) &&
            str_equal(all[i].cluster, s->cluster))
            return true;
    return false;
}

static bool is_needed_image(const struct listed_snapshot *all, size_t n,
                            const struct listed_snapshot *image)
{
    cleanup_free char *tag = str_printf("image=%s", image->path + strlen(IMAGES));
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; !all[i].goes && k < json_array_size(all[i].tags); k++)
            if (str_equal(string_of(json_array_get(all[i].tags, k)), tag))
                return true;
    return false;
}

const char **local_prune_choose(const json_t *snapshots, const struct offsite_target_info *target,
                                int64_t before_ms, size_t *ret_n)
{
    const size_t n = json_array_size(snapshots);
    cleanup_free struct listed_snapshot *all = mem_alloc(n + 1, sizeof(*all));
    const char **ids = mem_alloc(n + 1, sizeof(*ids));
    for (size_t i = 0; i < n; i++) {
        all[i] = read_listed(json_array_get(snapshots, i));
        all[i].is_old = all[i].time_ms < before_ms;
    }
    for (struct listed_snapshot *s = all; s < all + n; s++)
        s->goes = s->is_old && has_expired(target, s->id) &&
                  (str_starts(s->path, IMAGES) || has_old_successor(all, n, s));
    *ret_n = 0;
    for (const struct listed_snapshot *s = all; s < all + n; s++)
        if (s->goes && !(str_starts(s->path, IMAGES) && is_needed_image(all, n, s)))
            ids[(*ret_n)++] = s->id;
    return ids;
}

/* --- restic ----------------------------------------------------------------------------------- */

/* The user's own settings for restic would name another repository. */
static char **restic_environment(const struct offsite_access *access, size_t *ret_n)
{
    cleanup_free char *location = offsite_access_location(access);
    char **list = NULL;
    size_t list_n = 0;
    for (char **entry = environ; *entry; entry++)
        if (!str_starts(*entry, "RESTIC_") && !str_starts(*entry, "AWS_"))
            LIST_ADD(list) = str_copy(*entry);
    LIST_ADD(list) = str_printf("RESTIC_REPOSITORY=%s", location);
    LIST_ADD(list) = str_printf("RESTIC_PASSWORD=%s", access->recovery_key);
    LIST_ADD(list) = str_printf("AWS_ACCESS_KEY_ID=%s", access->access_key_id);
    LIST_ADD(list) = str_printf("AWS_SECRET_ACCESS_KEY=%s", access->secret_access_key);
    LIST_ADD(list) = str_printf("AWS_DEFAULT_REGION=%s", access->region);
    LIST_ADD(list) = NULL;
    *ret_n = list_n;
    return list;
}

/* Open a file without a name that has @text, or return -1 and set errno. */
static int open_copy(const char *text)
{
    FILE *file = tmpfile();
    if (!file)
        return -1;
    const bool written = fputs(text, file) >= 0 && fflush(file) == 0;
    const int fd = written ? fcntl(fileno(file), F_DUPFD_CLOEXEC, 0) : -1;
    fclose(file);
    return fd >= 0 && lseek(fd, 0, SEEK_SET) == 0 ? fd : -1;
}

/* Its errors go to the user. With @ret_json, its output must be JSON. */
static int run_restic(const struct local_prune *prune, const char *command,
                      const char *const *words, size_t words_n, json_t **ret_json, struct err *err)
{
    cleanup_free const char **argv = mem_alloc(words_n + 5, sizeof(*argv));
    cleanup_buf struct buf out = BUF_INIT;
    cleanup_close int ca = prune->ca ? open_copy(prune->ca) : PROCESS_NULL;
    if (prune->ca && ca < 0)
        return err_errno(err, errno, "write a temporary copy of --ca");
    size_t n = 0, variables_n;
    char **variables = restic_environment(prune->access, &variables_n);
    argv[n++] = "restic";
    argv[n++] = command;
    argv[n++] = "--quiet";
    for (size_t i = 0; i < words_n; i++)
        argv[n++] = words[i];
    argv[n] = prune->ca ? "--cacert=/dev/stdin" : NULL;
    const struct process restic = {.argv = argv,
                                   .environment = (const char *const *)variables,
                                   .stdio = (int[]){ca, PROCESS_NULL, PROCESS_INHERIT},
                                   .foreground = true};
    const int status = process_communicate(
        &restic, &(struct process_io){.out = &out, .max_bytes = OUTPUT_MAX_BYTES},
        &(struct process_limits){0}, err);
    for (size_t i = 0; i < variables_n; i++)
        free(variables[i]);
    free(variables);
    if (status == ERR_NOTFOUND)
        return err_set(err, ERR_FAILED,
                       "cannot prune with --repo, because restic is not installed on this machine");
    if (status != 0)
        return status < 0 ? status
                          : err_set(err, ERR_FAILED, "'restic %s' failed; it is safe to try again",
                                    command);
    if (ret_json && !(*ret_json = json_loads(str_or_empty(out.data), 0, NULL)))
        return err_set(err, ERR_FAILED,
                       "cannot prune the backups: 'restic %s' printed invalid JSON", command);
    return 0;
}

const struct offsite_target_info *local_prune_find_target(const struct local_prune *prune,
                                                          const struct offsite_list_reply *list,
                                                          struct err *err)
{
    const struct offsite_target_info *found = NULL;
    json_t *config = NULL;
    if (run_restic(prune, "cat", (const char *[]){"config", "--no-lock"}, 2, &config, err) < 0)
        return NULL;
    for (size_t i = 0; i < list->targets_n; i++)
        if (str_equal(list->targets[i].repository_id, string_of(json_object_get(config, "id"))))
            found = &list->targets[i];
    json_decref(config);
    if (found && found->settings.append_only)
        return found;
    if (found)
        err_set(err, ERR_INVALID,
                "cannot prune target %s with --repo: it is not append-only, so the nodes prune it; "
                "omit --repo",
                found->name);
    else
        err_set(err, ERR_NOTFOUND,
                "no backup target uses the repository given with --repo (see 'wherry backup target "
                "ls')");
    return NULL;
}

static int forget_ids(const struct local_prune *prune, const char *const *ids, size_t n,
                      struct err *err)
{
    for (size_t at = 0; at < n; at += FORGET_BATCH)
        if (run_restic(prune, "forget", ids + at, MIN(n - at, FORGET_BATCH), NULL, err) < 0)
            return err->code;
    return 0;
}

/* restic may exit with 0 although it could not delete a snapshot, and a disk may have gone. */
static int check_remaining(const struct local_prune *prune, const json_t *before,
                           const char *const *ids, size_t n, struct err *err)
{
    json_t *after = NULL, *left = json_object();
    int rv = run_restic(prune, "snapshots", (const char *[]){"--json"}, 1, &after, err);
    for (size_t i = 0; i < json_array_size(after); i++)
        json_object_set_new(left, read_listed(json_array_get(after, i)).id, json_true());
    for (size_t i = 0, chosen = 0; i < json_array_size(before) && rv == 0; i++) {
        const char *id = read_listed(json_array_get(before, i)).id;
        const bool goes = chosen < n && str_equal(ids[chosen], id);
        chosen += goes;
        if (goes && json_object_get(left, id))
            rv = err_set(err, ERR_DENIED,
                         "these credentials cannot delete backups, so the old ones are still in "
                         "the repository");
        else if (!goes && !json_object_get(left, id))
            rv = err_set(err, ERR_FAILED,
                         "backup %.8s has gone missing, although pruning was to keep it: run "
                         "'wherry backup verify'",
                         id);
    }
    json_decref(left);
    json_decref(after);
    return rv;
}

int local_prune_run(const struct local_prune *prune, const struct offsite_target_info *target,
                    struct err *err)
{
    json_t *snapshots = NULL;
    size_t n;
    if (run_restic(prune, "snapshots", (const char *[]){"--json"}, 1, &snapshots, err) < 0)
        return err->code;
    cleanup_free const char **ids =
        local_prune_choose(snapshots, target, clock_wall_ms() - prune->keep_within_ms, &n);
    const bool failed = forget_ids(prune, ids, n, err) < 0 ||
                        check_remaining(prune, snapshots, ids, n, err) < 0 ||
                        run_restic(prune, "prune", NULL, 0, NULL, err) < 0;
    json_decref(snapshots);
    return failed ? err->code : (int)n;
}
