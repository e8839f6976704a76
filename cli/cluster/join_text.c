/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/cluster/join_text.h"

#include "base/base.h"
#include "base/net/hostport.h"

enum {
    BUS_PORT = 7400,
};

char *join_text_address(const char *address, int default_port)
{
    char host[HOSTPORT_HOST_MAX];
    if (*str_or_empty(address) != '[')
        return str_copy(str_or_empty(address));
    return hostport_port(address) == default_port ? str_copy(hostport_host(address, host))
                                                  : str_printf("'%s'", address);
}

void join_text_print(const char *address, const char *address6, const char *token)
{
    cleanup_free char *first = join_text_address(address, BUS_PORT);
    cleanup_free char *second = join_text_address(address6, BUS_PORT);
    printf("  wherry join %s --token %s\n", first, token);
    if (*second)
        printf("\nOn a machine that has only IPv6, use the address %s instead.\n", second);
}
