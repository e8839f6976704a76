/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_owners.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/monitor/status/diagnose.h"
#include "store/level.h"
#include "store/owner.h"
#include "store/store.h"

static const char *find_claimant(const struct token *tokens, size_t n, const char *volume)
{
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < tokens[i].stacks_n; k++)
            if (name_is_of_stack(volume, tokens[i].stacks[k]))
                return tokens[i].stacks[k];
    return NULL;
}

void diagnose_owners(struct store *store, const struct token *tokens, size_t n,
                     struct health_reply *to)
{
    struct volume *volumes;
    size_t volumes_n, limited = 0;
    for (size_t i = 0; i < n; i++)
        limited += tokens[i].stacks_n > 0;
    if (limited == 0 || store_level(store) < OWNER_LEVEL)
        return;
    store_list(store, TABLE_VOLUME, BY_NONE, 0, &volumes, &volumes_n);
    for (size_t i = 0; i < volumes_n; i++) {
        const char *stack = find_claimant(tokens, n, volumes[i].name);
        if (!stack || owner_of_volume(store, &volumes[i]).kind != OWNER_UNCLEAR)
            continue;
        cleanup_free char *advice =
            str_printf("if it is of stack %s, deploy that once as an admin", stack);
        diagnose_add(to, REASON_NOT_OWNER, FINDING_NOTE, "volume", volumes[i].name, advice,
                     "it is not known which stack it belonged to, so no limited token may use it");
    }
    record_free_list(&volume_type, volumes, volumes_n);
}
