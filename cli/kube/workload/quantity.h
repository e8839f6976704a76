/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quantity - Kubernetes' notation for amounts: "250m", "1.5Gi", "2e3".
 *
 * The format is that of resource.Quantity in the API reference. Pure; any thread.
 */
#ifndef WHERRY_CLI_KUBE_WORKLOAD_QUANTITY_H
#define WHERRY_CLI_KUBE_WORKLOAD_QUANTITY_H

#include <stdint.h>

/* Parse @text, and set *@ret_milli to the amount in thousandths, rounded up. Returns false if the
 * amount is invalid, negative, or over 1 Pi. */
bool quantity_parse(const char *text, int64_t *ret_milli);

/* @amount divided by @divisor, rounded up. */
static inline int64_t quantity_divide(int64_t amount, int64_t divisor)
{
    return (amount + divisor - 1) / divisor;
}

#endif
