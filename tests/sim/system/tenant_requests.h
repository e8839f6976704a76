/* SPDX-License-Identifier: Apache-2.0 */
/* tenant_requests - what tenant_calls.c sends to the methods that are open to limited tokens. */
#ifndef WHERRY_TESTS_SIM_SYSTEM_TENANT_REQUESTS_H
#define WHERRY_TESTS_SIM_SYSTEM_TENANT_REQUESTS_H

/* What the tenant may get besides an error. No answer may name anything of another stack. */
enum tenant_gets {
    GETS_NO_READ,   /* Success means that it has read something of another stack. */
    GETS_NO_CHANGE, /* Success means that it has changed another stack or the cluster. */
    GETS_NO_ROWS,   /* The lists of the reply are empty. */
    GETS_ITS_OWN,
    /* Added to one of those: the answer may differ from that for an object that does not exist. */
    MAY_TELL = 4,
    /* Added likewise: the request would fail for an admin too, so only ERR_DENIED is a refusal. */
    IS_DENIED = 8,
};

struct tenant_request {
    const char *method;
    enum tenant_gets gets;
    /* JSON with single quotes. A placeholder such as <service> is an object of another stack. */
    const char *json;
};

struct verdict {
    int judged; /* calls that were served */
    int status; /* the exit status for the first violation */
};

/* The last row has no method. Those that destroy something come after those that need it, so that
 * an admin can send them all in this order. */
extern const struct tenant_request tenant_requests[];

#endif
