/* SPDX-License-Identifier: Apache-2.0 */
/* dns_claims - record which stack had a DNS name first (store/network/dns_claim.h). Below
 * DNS_CLAIM_LEVEL these functions do nothing. Inside store/ only. */
#ifndef WHERRY_STORE_APPLY_NETWORK_DNS_CLAIMS_H
#define WHERRY_STORE_APPLY_NETWORK_DNS_CLAIMS_H

#include "store/apply/apply.h"

/* Record the claims of @service to names that are free. */
void dns_claims_take(struct apply *apply, const struct service *service);

/* Make the claims of @stack those of its @n @services, which have been written. A name that the
 * stack gives up goes to the oldest other service that has it. Unless @by_tenant, the deploy also
 * takes over the claims of stacks that were removed. */
void dns_claims_on_deploy(struct apply *apply, const struct stack *stack,
                          const struct service *services, size_t n, bool by_tenant);

/* Mark the stacks of tenants, and record the claims of all services, the oldest first. Call this
 * when the cluster reaches DNS_CLAIM_LEVEL. */
void dns_claims_migrate(struct apply *apply);

#endif
