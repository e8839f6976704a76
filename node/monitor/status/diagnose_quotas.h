/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_quotas - findings about quotas: exceeded, reached, or not enforced. Only reads the
 * store.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_QUOTAS_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_QUOTAS_H

struct caller;
struct health_reply;
struct store;

/* Add to @to the findings about the quotas that @caller may see. If @stack is not NULL, consider
 * only the quotas that cover that stack. */
void diagnose_quotas(struct store *store, const struct caller *caller, const char *stack,
                     struct health_reply *to);

#endif
