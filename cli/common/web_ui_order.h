/* SPDX-License-Identifier: Apache-2.0 */
/*
 * web_ui_order - the request that the daemon gives to a child that works for the web UI
 * (node/frontend/ui/compose_upload.h).
 */
#ifndef WHERRY_CLI_COMMON_WEB_UI_ORDER_H
#define WHERRY_CLI_COMMON_WEB_UI_ORDER_H

#include "cluster/api/api.h"

/* Read the request from PASTED_ORDER_FD into the zeroed *@ret, and close that descriptor. Fails
 * with ERR_INVALID if the daemon did not start this process. */
int web_ui_order_read(struct pasted_order *ret, struct err *err);

#endif
