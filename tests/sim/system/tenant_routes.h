/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tenant_routes - calls every route of the Docker API and of the registry, from their own tables,
 * with a limited token and with the names and IDs of another stack (neighbours.h).
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_TENANT_ROUTES_H
#define WHERRY_TESTS_SIM_SYSTEM_TENANT_ROUTES_H

struct verdict;

/* Print a line for each violation, and count it in @verdict. No answer may name anything of another
 * stack, or differ from that for an object that does not exist. A route whose API method is closed
 * to @token must be refused. It is also a violation if this file cannot fill in a route. */
void tenant_routes_call(const char *token, struct verdict *verdict);

#endif
