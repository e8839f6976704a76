/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/requirements.h"

#include "base/base.h"
#include "base/legacy_reason.h"
#include "base/reason.h"
#include "cli/machine/script.h"
#include "cli/machine/ssh.h"

/* --- packages --------------------------------------------------------------------------------- */

/* The groups are those of remote.sh. */
static int run_for_groups(struct machine *m, const char *name, const struct package_choice *c,
                          struct buf *out, struct err *err)
{
    const bool works = !machine_is_witness(m), downloads = !c->minimal && !c->bundled;
    const struct {
        const char *name;
        bool wanted;
    } groups[] = {
        {"minimal", c->minimal},
        {"tools", works && downloads},
        {"haproxy", works && !c->minimal && c->bundled},
        {"backups", works && (!c->minimal || c->restores)},
        {"replication", works && downloads},
        {"wireguard", downloads}, /* behind NAT, a witness may need a tunnel too */
    };
    const char *step[ARRAY_SIZE(groups) + 2] = {name};
    for (size_t i = 0, n = 1; i < ARRAY_SIZE(groups); i++)
        if (groups[i].wanted)
            step[n++] = groups[i].name;
    return ssh_exchange(m, step, NULL, out, err);
}

int requirements_install(struct machine *m, const struct package_choice *choice, struct err *err)
{
    return run_for_groups(m, "packages", choice, NULL, err);
}

char *requirements_missing(struct machine *m, const struct package_choice *choice)
{
    cleanup_buf struct buf out = BUF_INIT;
    run_for_groups(m, "missing", choice, &out, &(struct err){0});
    return script_value(&out, "packages");
}

/* --- checks ----------------------------------------------------------------------------------- */

enum check_outcome {
    CHECK_IGNORED,
    CHECK_NOTED,
    CHECK_FATAL,
};

static enum check_outcome judge_check(const struct machine *m, enum check_occasion occasion,
                                      int reason, bool failed)
{
    const bool of_software = reason == REASON_UNSUPPORTED || reason == REASON_TRIAL_FAILED;
    /* We bring the runtime, and choose address and name. */
    if (reason == REASON_OCI_RUNTIME_MISSING || reason == REASON_NO_DEFAULT_ADDRESS ||
        reason == REASON_INVALID_NODE_NAME ||
        (reason == REASON_TRIAL_FAILED && machine_is_witness(m)))
        return CHECK_IGNORED;
    switch (occasion) {
    case CHECK_BEFORE_INSTALL:
        return of_software ? CHECK_IGNORED : failed ? CHECK_FATAL : CHECK_NOTED;
    case CHECK_AFTER_INSTALL:
        return !of_software ? CHECK_IGNORED : failed ? CHECK_FATAL : CHECK_NOTED;
    case CHECK_DRY_RUN:
        return failed && !of_software ? CHECK_FATAL : CHECK_NOTED;
    case CHECK_NODE: /* the other warnings are advice for joining, or 'wherry status' has them */
        return failed || of_software ? CHECK_NOTED : CHECK_IGNORED;
    }
    return CHECK_IGNORED;
}

int requirements_check(struct machine *m, enum check_occasion occasion, bool opens_firewall,
                       struct buf *out, struct err *err)
{
    cleanup_buf struct buf lines = BUF_INIT;
    if (ssh_exchange(m, LIST("check"), NULL, &lines, err) < 0)
        return err->code;
    if (out)
        buf_puts(out, str_or_empty(lines.data));
    int rv = 0;
    for (char *rest = lines.data; rest;) {
        char *text = strsep(&rest, "\n");
        char *result = strsep(&text, "=");
        const char *name = strchr(result, '/') ? strsep(&result, "/") : ""; /* not in 0.9.0 */
        if (!text || str_equal(result, "ok"))
            continue;
        const int reason = legacy_reason_of_host_check(name, text);
        const bool failed = str_equal(result, "failed");
        const bool closed = reason == REASON_FIREWALL_BLOCKS_NODES;
        const enum check_outcome outcome = judge_check(m, occasion, reason, failed);
        bool is_told = false;
        if (outcome == CHECK_FATAL && rv == 0) {
            const char *before =
                reason == REASON_TRIAL_FAILED ? "Wherry was installed, but cannot run a " : "";
            rv = err_set(err, ERR_FAILED, "%s%s", before, text);
            /* A longer one loses its middle, which may be the cause. */
            is_told = strlen(before) + strlen(text) < sizeof(err->msg);
        }
        if (!is_told && outcome != CHECK_IGNORED && !(closed && opens_firewall))
            buf_printf(&m->notes, "%s%s%s\n", failed ? "failed check: " : "", text,
                       closed ? " (or use --open-firewall)" : "");
    }
    return rv;
}
