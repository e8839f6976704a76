/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/egress_rights.h"

#include "base/base.h"
#include "cluster/api/api.h"
#include "node/security/auth/rights.h"
#include "store/level.h"
#include "store/network/egress.h"

bool egress_rights_marks(struct store *store, const struct caller *caller)
{
    return caller_is_deployer(caller) && store_level(store) >= EGRESS_LEVEL;
}

static void warn_of_service(const struct egress_rule *admin, const struct deploy_spec *service,
                            struct deploy_reply *reply)
{
    const char *name = str_or_empty(service->name);
    for (size_t i = 0; i < service->spec.egress_n && i < EGRESS_ENTRIES_MAX; i++) {
        cleanup_egress_rule struct egress_rule one;
        struct err invalid; /* the deploy is refused for that */
        egress_rule_parse(&service->spec.egress[i], 1, &one, &invalid);
        if (one.entries_n > 0 && !egress_rule_covers(admin, one.entries))
            LIST_ADD(reply->warnings) =
                str_printf("%s: egress entry '%s' goes beyond the admin's rule; only what both "
                           "allow is reachable",
                           name, one.text);
    }
    if (service->spec.options.dns_n > 0)
        LIST_ADD(reply->warnings) =
            str_printf("%s: 'dns' is ignored under an admin's egress rule", name);
}

void egress_rights_warn(struct store *store, const struct caller *caller,
                        const struct deploy_request *request, struct deploy_reply *reply)
{
    cleanup_egress_rules struct egress_rules rules;
    egress_rules_init(&rules, store, request->name, NULL, caller_is_deployer(caller));
    if (!rules.admin.restricts)
        return;
    cleanup_free char *title = egress_policy_title(rules.policy);
    LIST_ADD(reply->warnings) = str_printf(
        "an admin's egress rule for %s limits connections to: %s", title, rules.admin.text);
    for (size_t i = 0; i < request->services_n; i++)
        warn_of_service(&rules.admin, &request->services[i], reply);
}

int egress_rights_check_enter(struct store *store, const struct caller *caller, const char *stack,
                              struct err *err)
{
    cleanup_egress_rules struct egress_rules now = {0}, due = {0};
    if (!caller_is_deployer(caller))
        return 0;
    egress_rules_init(&now, store, stack, NULL, false);
    egress_rules_init(&due, store, stack, NULL, true);
    if (now.policy || !due.admin.restricts)
        return 0;
    return err_set(
        err, ERR_DENIED,
        "cannot enter containers of stack %.63s, because that would bypass the deployer role's "
        "egress rule: deploy the stack yourself, or ask an admin to give it an egress rule",
        stack);
}
