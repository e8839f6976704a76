/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/state/backup_schedule.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/pki/identity.h"
#include "node/backup/state/backup.h"
#include "node/backup/state/backup_folder.h"
#include "node/backup/state/daemon_state_for_backup.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/members.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"

enum {
    LOOK_MS = 1000,
    SILENCE_MS = 120000, /* of a folder, after which it is said to hang */
};

struct backup_schedule {
    struct daemon *daemon;
    struct controller *controller;
    int64_t read_index; /* of the state when the policy was read */
    struct backup_policy policy;
    struct cron cron;
    struct zone zone;
    bool off;
    bool looked;  /* the files were read since the policy changed */
    bool working; /* files are read, or a backup is made */
    bool anew;    /* the policy changed: what fails now is told, though the same failed before */
    int64_t entered_ms; /* uptime since which a job is in the folder, 0: none is */
    struct backup_times times;
    int64_t success_ms; /* when the newest backup had all there was; 0: none is known */
    int64_t index;      /* of the state that is copied now */
    int64_t retry_ms;   /* uptime of the next attempt */
    int64_t failures;   /* in a row */
    struct err error;   /* code 0: the last one did not fail */
};

/* Work on a thread: it owns all of it but the loop's part. */
struct backup_work {
    struct backup_schedule *owner;
    char *folder;
    bool make;
    int64_t keep;
    struct backup_file file; /* that is written; or the newest there is, at_ms 0: none */
    struct buf content;
    struct err err;
};

/* --- the policy ------------------------------------------------------------------------------ */

struct backup_policy backup_policy_of(const struct cluster *cluster)
{
    struct backup_policy policy = cluster->backup;
    if (*str_or_empty(policy.schedule) == '\0')
        policy.schedule = (char *)(uintptr_t)BACKUP_SCHEDULE;
    if (*str_or_empty(policy.zone) == '\0')
        policy.zone = (char *)(uintptr_t) "UTC";
    if (policy.keep == 0)
        policy.keep = BACKUP_KEEP;
    return policy;
}

static void set_error(struct backup_schedule *s, const struct err *err)
{
    if (err->code == s->error.code && !s->anew)
        return;
    s->anew = false;
    s->error = *err;
    members_describe(s->daemon->member->members);
}

static void failed(struct backup_schedule *s, const struct err *err)
{
    s->retry_ms = clock_boot_ms() + backup_retry_ms(++s->failures);
    if (err->code != s->error.code || s->anew)
        log_warn("backup", "backup failed, will retry: %s", err->msg);
    set_error(s, err);
}

/* A share whose server is gone holds up who uses it until the server is back. */
static void notice_silence(struct backup_schedule *s)
{
    struct err err;
    if (s->entered_ms == 0 || clock_boot_ms() - s->entered_ms < SILENCE_MS ||
        s->error.code == ERR_TIMEOUT)
        return;
    cleanup_free char *folder = backup_schedule_folder(s->daemon);
    err_set(&err, ERR_TIMEOUT, "directory %s is not responding", folder);
    log_warn("backup", "cannot write a backup: %s", err.msg);
    set_error(s, &err);
}

static void settled(struct backup_schedule *s)
{
    s->success_ms = s->times.last_ms = daemon_now_ms(s->daemon);
    s->times.settled_ms = clock_boot_ms();
    s->failures = s->retry_ms = 0;
    set_error(s, &(struct err){0});
}

/* A policy that was changed is tried at once. */
static void use_policy(struct backup_schedule *s, const struct backup_policy *policy)
{
    struct err err;
    record_release(&backup_policy_type, &s->policy);
    record_copy(&backup_policy_type, policy, &s->policy);
    zone_release(&s->zone);
    s->off = str_equal(policy->schedule, "off") || cron_parse(policy->schedule, &s->cron, &err) < 0;
    s->looked = false;
    s->anew = true;
    s->failures = s->retry_ms = 0;
    if (s->off)
        set_error(s, &(struct err){0});
    else if (zone_load(policy->zone, &s->zone, &err) < 0)
        log_warn("backup", "using UTC for the backup schedule: %s", err.msg);
}

static void read_policy(struct backup_schedule *s)
{
    struct store *store = s->daemon->store;
    struct cluster cluster;
    if (store_index(store) == s->read_index || store_get(store, TABLE_CLUSTER, 1, &cluster) < 0)
        return;
    s->read_index = store_index(store);
    struct backup_policy policy = backup_policy_of(&cluster);
    if (!record_equal(&backup_policy_type, &policy, &s->policy))
        use_policy(s, &policy);
    record_release(&cluster_type, &cluster);
}

char *backup_schedule_folder(const struct daemon *d)
{
    const struct backup_schedule *s = d->backup->schedule;
    return s && *str_or_empty(s->policy.folder) ? str_copy(s->policy.folder)
                                                : str_printf("%s/backups", d->data_dir);
}

/* --- work --------------------------------------------------------------------------------------
 */

static bool is_due(struct backup_schedule *s)
{
    int64_t now = daemon_now_ms(s->daemon);
    return backup_due_ms(&s->times, &s->cron, &s->zone, s->daemon->id, now, clock_boot_ms()) <= now;
}

/* A time has passed since the last backup, though it may not be our turn yet. */
static bool is_owed(const struct backup_schedule *s)
{
    return cron_next(&s->cron, &s->zone, s->times.last_ms) <= daemon_now_ms(s->daemon);
}

static void run(struct backup_schedule *s, job_work_cb work, job_done_cb done,
                struct backup_work *w)
{
    s->working = true;
    s->entered_ms = clock_boot_ms();
    w->owner = s;
    w->folder = backup_schedule_folder(s->daemon);
    w->make = *str_or_empty(s->policy.folder) == '\0';
    w->keep = s->policy.keep;
    str_fill(w->file.cluster, sizeof(w->file.cluster), identity_cluster(s->daemon->identity));
    str_fill(w->file.node, sizeof(w->file.node), s->daemon->name);
    controller_job(s->controller, POOL_COPIES, work, done, w);
}

static void work_free(struct backup_work *w)
{
    buf_release(&w->content);
    free(w->folder);
    free(w);
}

static void write_work(void *arg)
{
    struct backup_work *w = arg;
    backup_folder_write(w->folder, w->make, &w->file, &w->content, w->keep, &w->err);
}

static void write_done(void *arg)
{
    struct backup_work *w = arg;
    struct backup_schedule *s = w->owner;
    char name[BACKUP_NAME_BYTES];
    s->working = false;
    s->entered_ms = 0;
    backup_name_format(&w->file, name);
    if (w->err.code != 0) {
        failed(s, &w->err);
    } else {
        log_info("backup", "%s/%s contains the cluster state at index %" PRId64, w->folder, name,
                 w->file.index);
        settled(s);
    }
    work_free(w);
}

static void on_copied(void *arg, const struct err *failure, const char *id)
{
    struct backup_schedule *s = arg;
    struct err err = *failure;
    struct backup_work *w = mem_alloc(1, sizeof(*w));
    s->working = false;
    if (err.code == 0 && !s->daemon->stopping &&
        backups_claim(s->daemon->backup->backups, id, &w->content, &err) == 0) {
        w->file = (struct backup_file){.at_ms = daemon_now_ms(s->daemon), .index = s->index};
        run(s, write_work, write_done, w);
        return;
    }
    if (err.code != 0)
        failed(s, &err);
    work_free(w);
}

/* The newest of this cluster. */
static void look_work(void *arg)
{
    struct backup_work *w = arg;
    struct backup_file *files, wanted = w->file;
    size_t n;
    if (backup_folder_list(w->folder, wanted.node, &files, &n, &w->err) < 0)
        return;
    for (size_t i = 0; i < n && w->file.at_ms == 0; i++)
        if (str_equal(files[i].cluster, wanted.cluster))
            w->file = files[i];
    free(files);
}

/* Members that are new, or of a new cluster, wait for the next time. */
static int64_t since_ms(struct daemon *d)
{
    struct node node;
    if (store_get(d->store, TABLE_NODE, d->id, &node) < 0)
        return 0;
    int64_t joined_ms = node.joined_ms;
    record_release(&node_type, &node);
    return joined_ms;
}

static void look_done(void *arg)
{
    struct backup_work *w = arg;
    struct backup_schedule *s = w->owner;
    struct daemon *d = s->daemon;
    struct err err = w->err;
    int64_t newest_ms = w->file.at_ms ? w->file.at_ms : since_ms(d);
    bool has_all = w->file.at_ms != 0 && w->file.index == store_index(d->store);
    s->working = false;
    s->entered_ms = 0;
    if (err.code == 0 && s->success_ms == 0)
        s->success_ms = w->file.at_ms;
    work_free(w);
    if (d->stopping)
        return;
    if (err.code != 0) {
        failed(s, &err);
        return;
    }
    /* Later this process knows better: a clock may have been ahead when that file got its name. */
    if (!s->looked && newest_ms > s->times.last_ms)
        s->times.last_ms = newest_ms;
    s->looked = true;
    if (!is_due(s)) {
        if (!is_owed(s)) /* by a new policy */
            set_error(s, &(struct err){0});
        return;
    }
    if (has_all) {
        settled(s);
        return;
    }
    s->index = store_index(d->store);
    s->working = backups_take(d->backup->backups, on_copied, s, &err) == 0;
    if (!s->working) /* callers fetch as many as there may be */
        s->retry_ms = clock_boot_ms() + BACKUP_RETRY_MIN_MS;
}

static void step(void *self)
{
    struct backup_schedule *s = self;
    controller_tick(s->controller, LOOK_MS);
    notice_silence(s);
    if (s->working)
        return;
    read_policy(s);
    if (s->off || !s->policy.schedule || clock_boot_ms() < s->retry_ms || (s->looked && !is_due(s)))
        return;
    run(s, look_work, look_done, mem_alloc(1, sizeof(struct backup_work)));
}

/* --- its life --------------------------------------------------------------------------------- */

static void release(void *self)
{
    struct backup_schedule *s = self;
    record_release(&backup_policy_type, &s->policy);
    zone_release(&s->zone);
    free(s);
}

static const struct controller_ops ops = {
    .step = step,
    .release = release,
};

void backup_schedule_start(struct daemon *d)
{
    struct backup_schedule *s = d->backup->schedule = mem_alloc(1, sizeof(*s));
    struct node node;
    s->daemon = d;
    s->times.start_ms = daemon_now_ms(d);
    /* What failed before this process began fails until something is written. */
    if (store_get(d->store, TABLE_NODE, d->id, &node) == 0) {
        if (*str_or_empty(node.backup_error))
            err_set(&s->error, ERR_FAILED, "%s", node.backup_error);
        record_release(&node_type, &node);
    }
    s->controller = controller_new(d, &ops, s);
    controller_tick(s->controller, LOOK_MS);
}

/* --- saying ----------------------------------------------------------------------------------- */

const char *backup_schedule_error(const struct daemon *d)
{
    const struct backup_schedule *s = d->backup->schedule;
    return s && s->error.code != 0 ? s->error.msg : "";
}

int64_t backup_schedule_last_ms(const struct daemon *d)
{
    const struct backup_schedule *s = d->backup->schedule;
    return !s || s->off ? -1 : s->success_ms;
}

void backup_schedule_explain(struct daemon *d, struct buf *out)
{
    struct node *nodes;
    size_t n;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        if (*str_or_empty(nodes[i].backup_error))
            buf_printf(out, "%s failed to back up the cluster state and will retry: %s\n",
                       nodes[i].name, nodes[i].backup_error);
    record_free_list(&node_type, nodes, n);
}
