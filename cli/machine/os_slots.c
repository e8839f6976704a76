/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/os_slots.h"

#include "base/base.h"
#include "cli/machine/script.h"
#include "cli/machine/ssh.h"

bool os_slots_present(const struct machine *m)
{
    return str_equal(m->facts.kind, "image");
}

static char *slot_value(const struct buf *status, const char *slot, const char *name)
{
    cleanup_free char *key = str_printf("%s.%s", slot, name);
    return script_value(status, key);
}

static struct os_slot parse_slot(const struct buf *status, const char *slot)
{
    cleanup_free char *built = slot_value(status, slot, "built");
    const int64_t seconds = strtoll(built, NULL, 10);
    return (struct os_slot){
        .name = str_copy(slot),
        .state = slot_value(status, slot, "state"),
        .version = slot_value(status, slot, "version"),
        .wherry = slot_value(status, slot, "wherry"),
        .built_ms = seconds > 0 && seconds < INT64_MAX / 1000 ? seconds * 1000 : 0,
        .id = slot_value(status, slot, "id"),
    };
}

int os_slots_parse(const struct buf *status, const char *node, struct os_slots *ret,
                   struct err *err)
{
    cleanup_free char *slot = script_value(status, "slot");
    if (!str_equal(slot, "a") && !str_equal(slot, "b"))
        return err_set(err, ERR_CORRUPT,
                       "cannot tell which of its two OS partitions the node booted from: "
                       "unexpected output from 'wherry-slot status'");
    *ret = (struct os_slots){
        .node = str_copy(node),
        .boot_id = script_value(status, "boot"),
        .running = parse_slot(status, slot),
        .other = parse_slot(status, *slot == 'a' ? "b" : "a"),
        .problem = script_value(status, "problem"),
        .fallback = script_value(status, "fallback"),
        .fallback_boot_id = script_value(status, "fallback.boot"),
    };
    ret->on_trial = str_equal(ret->running.state, "trial");
    return 0;
}

int os_slots_read(struct machine *m, struct os_slots *slots, struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct os_slots now;
    if (ssh_exchange(m, LIST("slots", "status"), NULL, &out, err) < 0 ||
        os_slots_parse(&out, m->name, &now, err) < 0)
        return err->code;
    os_slots_cleanup(slots);
    *slots = now;
    return 0;
}
