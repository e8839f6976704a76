/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/cni/cni_result.h"

#include "base/base.h"

#include <arpa/inet.h>

static int add_address(struct cni_addresses *addresses, const char *cidr, struct err *err)
{
    cleanup_free char *text = str_printf("%.*s", (int)strcspn(cidr, "/"), cidr);
    int family = strchr(text, ':') ? AF_INET6 : AF_INET;
    struct in6_addr binary;
    if (inet_pton(family, text, &binary) != 1)
        return err_set(err, ERR_FAILED, "the CNI result has the invalid address '%.60s'", cidr);
    if (addresses->n == CNI_ADDRESSES_MAX)
        return 0;
    size_t at = addresses->n++;
    if (family == AF_INET && at > 0 && strchr(addresses->text[0], ':')) {
        memmove(addresses->text[1], addresses->text[0], at * sizeof(addresses->text[0]));
        at = 0;
    }
    inet_ntop(family, &binary, addresses->text[at], sizeof(addresses->text[at]));
    return 0;
}

/* An address that names no listed interface is the pod's. */
static bool is_of_pod(const json_t *result, const json_t *ip)
{
    const json_t *index = json_object_get(ip, "interface");
    const json_t *link = json_is_integer(index)
                             ? json_array_get(json_object_get(result, "interfaces"),
                                              (size_t)json_integer_value(index))
                             : NULL;
    return !link || str_equal(json_string_value(json_object_get(link, "name")), CNI_INTERFACE);
}

int cni_result_addresses(const json_t *result, struct cni_addresses *ret_addresses, struct err *err)
{
    static const char *const before_0_3[] = {"ip4", "ip6"};
    struct cni_addresses addresses = {0};
    const json_t *ips = json_object_get(result, "ips");
    int rv = 0;
    for (size_t i = 0; i < json_array_size(ips) && rv == 0; i++) {
        const json_t *ip = json_array_get(ips, i);
        if (is_of_pod(result, ip))
            rv = add_address(&addresses,
                             str_or_empty(json_string_value(json_object_get(ip, "address"))), err);
    }
    for (size_t i = 0; i < ARRAY_SIZE(before_0_3) && !ips && rv == 0; i++) {
        const json_t *ip = json_object_get(json_object_get(result, before_0_3[i]), "ip");
        if (ip)
            rv = add_address(&addresses, str_or_empty(json_string_value(ip)), err);
    }
    if (rv == 0 && addresses.n == 0)
        rv = err_set(err, ERR_FAILED,
                     "the CNI plugins gave " CNI_INTERFACE " no address; check \"ipam\" in the "
                     "network configuration");
    if (rv == 0)
        *ret_addresses = addresses;
    return rv;
}

int cni_result_error(const char *out, const char *errors, int status, struct err *err)
{
    json_auto_t *error = json_loads(out, 0, NULL);
    const char *message = str_or_empty(json_string_value(json_object_get(error, "msg")));
    const char *details = str_or_empty(json_string_value(json_object_get(error, "details")));
    if (*message)
        return err_set(err, ERR_FAILED, "%s%s%s", message, *details ? ": " : "", details);
    const char *text = *errors ? errors : out;
    text += strspn(text, " \t\r\n");
    return err_set(err, ERR_FAILED, "exit status %d%s%.*s", status, *text ? ": " : "",
                   (int)strcspn(text, "\r\n"), text);
}
