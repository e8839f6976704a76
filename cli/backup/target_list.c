/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/target_list.h"

#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"

int target_list_too_old(struct err *err)
{
    return err_set(
        err, ERR_UNSUPPORTED,
        "off-site backups require version 0.10 on all nodes: run 'wherry machine upgrade'");
}

int target_list_no_such(const char *name, struct err *err)
{
    return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_TARGET, name,
                          "no such backup target: %.64s (see 'wherry backup target ls')", name);
}

int target_list_fetch(struct cli *cli, struct offsite_list_reply *ret, struct err *err)
{
    int rv = cli_call(cli, "offsite.list", &(struct empty){0}, ret, err);
    return rv == ERR_UNSUPPORTED ? target_list_too_old(err) : rv;
}

static void keep_only(struct offsite_list_reply *list, const char *name)
{
    size_t kept = 0;
    for (size_t i = 0; i < list->targets_n; i++) {
        if (str_equal(list->targets[i].name, name))
            list->targets[kept++] = list->targets[i];
        else
            record_release(&offsite_target_info_type, &list->targets[i]);
    }
    list->targets_n = kept;
    kept = 0;
    for (size_t i = 0; i < list->jobs_n; i++) {
        if (str_equal(list->jobs[i].target, name))
            list->jobs[kept++] = list->jobs[i];
        else
            record_release(&offsite_job_info_type, &list->jobs[i]);
    }
    list->jobs_n = kept;
}

int target_list_require(struct cli *cli, const char *name, struct offsite_list_reply *ret,
                        struct err *err)
{
    cleanup_of(offsite_list_reply) struct offsite_list_reply list = {0};
    if (target_list_fetch(cli, &list, err) < 0)
        return err->code;
    if (list.targets_n == 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_TARGET, NULL,
                              "no backup target is set: run 'wherry backup target set URL'");
    if (name)
        keep_only(&list, name);
    if (list.targets_n == 0)
        return target_list_no_such(name, err);
    *ret = list;
    list = (struct offsite_list_reply){0};
    return 0;
}

char *target_list_retention(const struct offsite_retention *keep)
{
    static const char *const words[] = {"hourly", "daily", "weekly", "monthly"};
    const int64_t counts[] = {keep->hourly, keep->daily, keep->weekly, keep->monthly};
    cleanup_buf struct buf text = BUF_INIT;
    for (size_t i = 0; i < ARRAY_SIZE(counts); i++)
        if (counts[i] > 0)
            buf_printf(&text, "%s%" PRId64 " %s", text.len ? ", " : "", counts[i], words[i]);
    return buf_take(&text);
}
