/* SPDX-License-Identifier: Apache-2.0 */
/* What an operator sets for the cluster as a whole. */
#include "store/apply/apply.h"

#include "base/base.h"
#include "base/time/cron.h"
#include "store/apply/storage/apply_replication.h"

enum {
    FOLDER_MAX = 1024, /* bytes of its path */
};

/* --- backups -------------------------------------------------------------------------------- */

static bool is_plain(const char *text)
{
    for (; *text; text++)
        if ((unsigned char)*text < ' ' || *text == 0x7f)
            return false;
    return true;
}

static int check_backup(const struct backup_policy *given, struct err *err)
{
    const char *schedule = str_or_empty(given->schedule);
    const char *zone = str_or_empty(given->zone);
    const char *folder = str_or_empty(given->folder);
    struct cron cron;
    if (strlen(schedule) > SCHEDULE_MAX)
        return err_set(err, ERR_INVALID, "the backup schedule is too long");
    if (*schedule && !str_equal(schedule, "off") && cron_parse(schedule, &cron, err) < 0)
        return err_wrap(err, "backup schedule");
    if (*zone && (strlen(zone) > TIME_ZONE_MAX || !zone_name_is_valid(zone)))
        return err_set(err, ERR_INVALID,
                       "invalid time zone name '%.64s': use one such as Europe/Berlin", zone);
    if (given->keep < 0 || given->keep > BACKUP_KEEP_MAX)
        return err_set(err, ERR_INVALID,
                       "the number of backups to keep must be 1 to %d, not %" PRId64,
                       BACKUP_KEEP_MAX, given->keep);
    if (*folder && !str_equal(folder, "default") &&
        (*folder != '/' || strlen(folder) > FOLDER_MAX || !is_plain(folder)))
        return err_set(
            err, ERR_INVALID,
            "invalid backup directory '%.80s': expected an absolute path, such as /srv/backups",
            folder);
    return 0;
}

static void take_string(char **to, const char *given)
{
    if (*str_or_empty(given) == '\0')
        return;
    free(*to);
    *to = str_copy(given);
}

static void set_backup(struct apply *apply, struct cluster *cluster,
                       const struct backup_policy *given)
{
    cleanup_of(backup_policy) struct backup_policy before = {0};
    struct backup_policy *now = &cluster->backup;
    record_copy(&backup_policy_type, now, &before);
    take_string(&now->schedule, given->schedule);
    take_string(&now->zone, given->zone);
    take_string(&now->folder, given->folder);
    if (str_equal(str_or_empty(now->folder), "default")) {
        free(now->folder);
        now->folder = NULL;
    }
    if (given->keep > 0)
        now->keep = given->keep;
    if (!record_equal(&backup_policy_type, now, &before)) {
        const char *schedule = *str_or_empty(now->schedule) ? now->schedule : BACKUP_SCHEDULE;
        apply_put(apply, TABLE_CLUSTER, cluster);
        if (str_equal(schedule, "off"))
            apply_event(apply, "cluster", cluster->uuid, "automatic backups disabled");
        else
            apply_event(apply, "cluster", cluster->uuid,
                        "automatic backups scheduled at \"%s\", keeping %" PRId64, schedule,
                        now->keep ? now->keep : BACKUP_KEEP);
    }
}

/* --- isolation -------------------------------------------------------------------------------- */

static int check_isolate(const struct change_cluster_set *change, struct err *err)
{
    enum {
        RULES_MAX = 1000,
    };
    if (change->isolate_n > RULES_MAX)
        return err_set(err, ERR_INVALID, "isolate: too many rules (limit %d)", RULES_MAX);
    for (size_t i = 0; i < change->isolate_n; i++) {
        const char *rule = str_or_empty(change->isolate[i]);
        if (!str_equal(rule, "token:deployer") && !str_equal(rule, "token:admin") &&
            !(str_starts(rule, "stack:") && name_is_valid(rule + strlen("stack:"))))
            return err_set(
                err, ERR_INVALID,
                "isolate: invalid rule '%.80s': expected token:deployer, token:admin or stack:NAME",
                rule);
    }
    return 0;
}

static void set_isolate(struct apply *apply, const struct cluster *cluster,
                        const struct change_cluster_set *change)
{
    struct cluster changed = *cluster;
    changed.isolate = change->isolate;
    changed.isolate_n = change->isolate_n;
    if (!change->set_isolate || record_equal(&cluster_type, cluster, &changed))
        return;
    apply_put(apply, TABLE_CLUSTER, &changed);
    apply_event(apply, "cluster", cluster->uuid, "isolation rules changed");
}

/* --- encryption ------------------------------------------------------------------------------- */

/* Setting wan again is a change too: it releases pairs that have come to share a link. */
static void set_encryption(struct apply *apply, struct cluster *cluster, enum encryption setting)
{
    if (setting == ENCRYPTION_UNSET ||
        (setting == cluster->encryption && setting != ENCRYPTION_WAN))
        return;
    cluster->encryption = setting;
    cluster->encryption_ms =
        apply->now_ms > cluster->encryption_ms ? apply->now_ms : cluster->encryption_ms + 1;
    apply_put(apply, TABLE_CLUSTER, cluster);
    apply_event(apply, "cluster", cluster->uuid, "encryption is %s", encryption_names[setting]);
}

/* --- sleep ------------------------------------------------------------------------------------ */

static void set_sleep_reservation(struct apply *apply, struct cluster *cluster, int64_t percent)
{
    if (percent == 0 || percent == cluster->sleep_reservation)
        return;
    cluster->sleep_reservation = percent;
    apply_put(apply, TABLE_CLUSTER, cluster);
    apply_event(apply, "cluster", cluster->uuid,
                "services with sleep count at %" PRId64 "%% of their reservations", percent);
}

/* --- logs ------------------------------------------------------------------------------------- */

static void set_log_history(struct apply *apply, struct cluster *cluster, int64_t bytes)
{
    if (bytes == 0 || bytes == cluster->log_history_bytes)
        return;
    cluster->log_history_bytes = bytes;
    apply_put(apply, TABLE_CLUSTER, cluster);
    apply_event(apply, "cluster", cluster->uuid,
                "each node keeps %" PRId64 " MiB of the logs of earlier tasks", bytes / (1 << 20));
}

/* --- all of it -------------------------------------------------------------------------------- */

int apply_cluster_set(struct apply *apply, const struct change_cluster_set *change, struct err *err)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    const char *spread = str_or_empty(change->spread);
    if (change->set_spread && *spread && !label_key_is_valid(spread))
        return err_set(
            err, ERR_INVALID,
            "invalid label key '%.80s': expected 1 to 63 printable characters without '='", spread);
    if (change->sleep_reservation < 0 || change->sleep_reservation > 100)
        return err_set(err, ERR_INVALID, "sleep_reservation must be 1 to 100 percent");
    if (change->log_history_bytes < -1)
        return err_set(err, ERR_INVALID, "log_history_bytes must be a size, or -1 for none");
    if (check_backup(&change->backup, err) < 0 || check_isolate(change, err) < 0)
        return err->code;
    if (store_get(apply->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return err_set(err, ERR_NOTFOUND, "no cluster exists");
    if (change->set_spread && !str_equal(str_or_empty(cluster.spread), spread)) {
        free(cluster.spread);
        cluster.spread = str_copy(spread);
        apply_put(apply, TABLE_CLUSTER, &cluster);
        if (*spread)
            apply_event(apply, "cluster", cluster.uuid, "voters are spread by label %s", spread);
        else
            apply_event(apply, "cluster", cluster.uuid, "voters are no longer spread by label");
    }
    if (change->set_rebalance && cluster.no_rebalance != change->no_rebalance) {
        cluster.no_rebalance = change->no_rebalance;
        apply_put(apply, TABLE_CLUSTER, &cluster);
        apply_event(apply, "cluster", cluster.uuid, "rebalancing is %s",
                    change->no_rebalance ? "off" : "on");
    }
    if (change->set_require_post && cluster.require_post != change->require_post) {
        cluster.require_post = change->require_post;
        apply_put(apply, TABLE_CLUSTER, &cluster);
        apply_event(apply, "cluster", cluster.uuid, "the HTTP API %s changes by GET",
                    change->require_post ? "refuses" : "accepts");
    }
    if (change->set_safe_deploys && cluster.safe_deploys != change->safe_deploys) {
        cluster.safe_deploys = change->safe_deploys;
        apply_put(apply, TABLE_CLUSTER, &cluster);
        apply_event(apply, "cluster", cluster.uuid, "safe deploys are %s",
                    change->safe_deploys ? "on" : "off");
    }
    if (change->set_usage_history && cluster.no_usage_history == change->usage_history) {
        cluster.no_usage_history = !change->usage_history;
        apply_put(apply, TABLE_CLUSTER, &cluster);
        apply_event(apply, "cluster", cluster.uuid, "the usage history is %s",
                    change->usage_history ? "on" : "off");
    }
    const bool viewer = change->docker == DOCKER_ROLE_VIEWER;
    if (change->docker != DOCKER_ROLE_DEFAULT && cluster.docker_viewer != viewer) {
        cluster.docker_viewer = viewer;
        apply_put(apply, TABLE_CLUSTER, &cluster);
        apply_event(apply, "cluster", cluster.uuid, "the default Docker access is %s",
                    docker_role_names[change->docker]);
    }
    if (apply_replication_set_default(apply, &cluster, change->copies, err) < 0)
        return err->code;
    set_encryption(apply, &cluster, change->encryption);
    set_sleep_reservation(apply, &cluster, change->sleep_reservation);
    set_log_history(apply, &cluster, change->log_history_bytes);
    set_backup(apply, &cluster, &change->backup);
    set_isolate(apply, &cluster, change);
    return 0;
}
