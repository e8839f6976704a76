/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/os/seed_file.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "base/text/base64.h"
#include "base/text/text_decode.h"
#include "base/text/text_file.h"
#include "cli/cluster/node_command.h"
#include "cli/common/args.h"
#include "store/model.h"

#include <ctype.h>
#include <net/if.h>

#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

enum {
    MAC_TEXT = sizeof("00:00:00:00:00:00") - 1,
    SSH_KEY_MIN = 68, /* characters of an Ed25519 key, the shortest kind */
    TOKEN_MIN = 24,
};

static bool consists_of(const char *text, const char *allowed)
{
    return text[strspn(text, allowed)] == '\0';
}

static bool is_ip(const char *text)
{
    return netip_parse(text, &(struct in6_addr){0});
}

static bool is_prefix(const char *text)
{
    return strchr(text, '/') && netprefix_parse(text, &(struct network_prefix){0});
}

static bool is_mac(const char *text)
{
    for (size_t i = 0; i < MAC_TEXT; i++)
        if (i % 3 == 2 ? text[i] != ':' && text[i] != '-' : !isxdigit((unsigned char)text[i]))
            return false;
    return text[MAC_TEXT] == '\0';
}

static bool is_interface(const char *text)
{
    return is_mac(text) || (strlen(text) < IFNAMSIZ && consists_of(text, ALPHANUMERIC "-_."));
}

static bool is_host(const char *text)
{
    return is_ip(text) || (isalnum((unsigned char)*text) && strlen(text) < HOSTPORT_HOST_MAX &&
                           consists_of(text, ALPHANUMERIC "-_."));
}

static bool is_host_and_port(const char *text)
{
    char host[HOSTPORT_HOST_MAX];
    return consists_of(text, ALPHANUMERIC "-_.:[]") && hostport_port(text) >= 0 &&
           is_host(hostport_host(text, host));
}

/* A line of authorized_keys, which may have options before the type. sshd skips a line whose type
 * is not the one that the key itself begins with, after its length (RFC 4253, section 6.6). */
static bool is_ssh_key(const char *text)
{
    cleanup_buf struct buf start = BUF_INIT;
    const char *key = strstr(text, " AAAA");
    if (!key || strspn(key + 1, ALPHANUMERIC "+/=") < SSH_KEY_MIN)
        return false;
    cleanup_free char *encoded = str_printf("%.*s", SSH_KEY_MIN, key + 1);
    cleanup_free char *before = str_printf("%.*s", (int)(key - text), text);
    const char *type = text_trim(before);
    while (strpbrk(type, " \t"))
        type = strpbrk(type, " \t") + 1;
    return base64_decode(encoded, &start) && start.len > 4 &&
           (unsigned char)start.data[3] == strlen(type) && str_starts(start.data + 4, type);
}

/* They end up between quotes in /etc/default/wherry. */
static bool is_options(const char *text)
{
    return *text == '-' && !strpbrk(text, "\"'\\$`");
}

static bool is_token(const char *text)
{
    return str_starts(text, "wherry1-j-") && strlen(text) > TOKEN_MIN &&
           consists_of(text, ALPHANUMERIC "-_");
}

static bool is_yes(const char *text)
{
    return strcasecmp(text, "yes") == 0 || strcasecmp(text, "true") == 0 || str_equal(text, "1");
}

/* These values spell out the default. */
static bool is_default(enum seed_key key, const char *text)
{
    if (key == SEED_INIT || key == SEED_REPLACE)
        return strcasecmp(text, "no") == 0 || strcasecmp(text, "false") == 0 ||
               str_equal(text, "0");
    return key == SEED_ADDRESS && strcasecmp(text, "dhcp") == 0;
}

static const struct rule {
    const char *name;
    bool (*is_valid)(const char *text);
    const char *expected;
    const char *separators; /* NULL: a single value. Otherwise a list, and the key may repeat */
    bool secret;            /* a wrong value may be a secret, too */
} rules[SEED_KEYS] = {
    [SEED_NAME] = {"NAME", node_name_is_valid, "at most 63 letters, digits, '-', '_' and '.'"},
    [SEED_ADDRESS] = {"ADDRESS", is_prefix,
                      "an address with its prefix length, such as 192.0.2.7/24, or dhcp", ", \t"},
    [SEED_GATEWAY] = {"GATEWAY", is_ip, "an IP address", ", \t"},
    [SEED_INTERFACE] = {"INTERFACE", is_interface, "a name such as enp1s0, or a MAC address"},
    [SEED_DNS] = {"DNS", is_ip, "an IP address", ", \t"},
    [SEED_NTP] = {"NTP", is_host, "a host name or an IP address", ", \t"},
    [SEED_SSH_KEY] = {"SSH_KEY", is_ssh_key, "a public key on one line, as in id_ed25519.pub", "",
                      true},
    [SEED_OPTIONS] = {"OPTIONS", is_options,
                      "options of 'wherry node run', without quotes, \\ or $", ""},
    [SEED_INIT] = {"INIT", is_yes, "yes or no"},
    [SEED_JOIN] = {"JOIN", is_host_and_port, "the ADDRESS[:PORT] of a node", ", \t"},
    [SEED_TOKEN] = {"TOKEN", is_token, "a join token, which begins with wherry1-j-", NULL, true},
    [SEED_REPLACE] = {"REPLACE", is_yes, "yes or no"},
};

void seed_file_release(struct seed_file *seed)
{
    if (seed->values[SEED_TOKEN])
        explicit_bzero(seed->values[SEED_TOKEN], strlen(seed->values[SEED_TOKEN]));
    for (size_t i = 0; i < SEED_KEYS; i++)
        free(steal(&seed->values[i]));
}

static int add_item(struct seed_file *seed, enum seed_key key, const char *item, struct err *err)
{
    const struct rule *rule = &rules[key];
    char *before = seed->values[key];
    if (!*item || is_default(key, item))
        return 0;
    for (const char *c = item; *c; c++)
        if (iscntrl((unsigned char)*c) && *c != '\t')
            return err_set(err, ERR_INVALID, "%s has a control character", rule->name);
    if (!rule->is_valid(item) && rule->secret)
        return err_set(err, ERR_INVALID, "invalid %s: expected %s", rule->name, rule->expected);
    if (!rule->is_valid(item))
        return err_set(err, ERR_INVALID, "invalid %s '%.40s': expected %s", rule->name, item,
                       rule->expected);
    if (key == SEED_OPTIONS && node_command_check_options(item, err) < 0)
        return err_wrap(err, "invalid %s", rule->name);
    if (before && !rule->separators)
        return err_set(err, ERR_INVALID, "%s is set twice", rule->name);
    seed->values[key] = before ? str_printf("%s\n%s", before, item)
                               : str_copy(rule->is_valid == is_yes ? "yes" : item);
    free(before);
    return 0;
}

int seed_file_set(struct seed_file *seed, enum seed_key key, const char *value, struct err *err)
{
    cleanup_free char *items = str_copy(value);
    int rv = 0;
    for (char *rest = items; rest && rv == 0;)
        rv =
            add_item(seed, key, text_trim(strsep(&rest, str_or_empty(rules[key].separators))), err);
    return rv;
}

int seed_file_check(const struct seed_file *seed, struct err *err)
{
    char *const *v = seed->values;
    if (v[SEED_ADDRESS] && !v[SEED_GATEWAY])
        return err_set(err, ERR_INVALID, "a static ADDRESS requires a GATEWAY");
    if (v[SEED_GATEWAY] && !v[SEED_ADDRESS])
        return err_set(err, ERR_INVALID, "a GATEWAY requires a static ADDRESS");
    if (v[SEED_INIT] && (v[SEED_JOIN] || v[SEED_TOKEN]))
        return err_set(err, ERR_INVALID,
                       "INIT creates a new cluster, so it cannot be used with JOIN or TOKEN");
    return 0;
}

static char *unquote(char *value)
{
    size_t len = strlen(value);
    if (len < 2 || (*value != '"' && *value != '\'') || value[len - 1] != *value)
        return value;
    value[len - 1] = '\0';
    return value + 1;
}

static int parse_line(struct seed_file *seed, char *line, struct err *err)
{
    const char *names[SEED_KEYS + 1] = {0};
    if (str_starts(line, "#cloud-config") || str_starts(line, "#!"))
        return err_set(err, ERR_INVALID,
                       "this system has no cloud-init: expected lines of KEY=VALUE");
    if (!*line || *line == '#' || *line == ';')
        return 0;
    char *name = text_trim(strsep(&line, "="));
    if (!line)
        return err_set(err, ERR_INVALID, "expected KEY=VALUE; a value must be on one line");
    text_cut_comment(line);
    for (char *c = name; *c; c++)
        *c = (char)(*c == '-' ? '_' : toupper((unsigned char)*c));
    for (enum seed_key key = 0; key < SEED_KEYS; key++) {
        names[key] = rules[key].name;
        if (str_equal(name, names[key]))
            return seed_file_set(seed, key, unquote(text_trim(line)), err);
    }
    const char *nearest = args_nearest(name, names);
    if (nearest)
        return err_set(err, ERR_INVALID, "unknown key '%.20s' (did you mean %s?)", name, nearest);
    return err_set(err, ERR_INVALID, "unknown key '%.20s'", name);
}

int seed_file_parse(const char *name, const char *text, size_t len, struct seed_file *seed,
                    struct err *err)
{
    cleanup_buf struct buf plain = BUF_INIT;
    if (len > SEED_FILE_MAX)
        return err_set(err, ERR_TOOBIG, "%s is too large (limit 64 KiB)", name);
    text_decode(text, len, &plain);
    if (plain.len > 0 && memchr(plain.data, '\0', plain.len))
        return err_set(err, ERR_INVALID, "%s is not a text file: save it as plain text", name);
    int number = 1;
    for (char *rest = plain.data; rest; number++)
        if (parse_line(seed, text_trim(strsep(&rest, "\n")), err) < 0)
            return err_wrap(err, "%s:%d", name, number);
    return seed_file_check(seed, err) < 0 ? err_wrap(err, "%s", name) : 0;
}

static void put_lines(struct buf *out, const char *key, const char *items)
{
    cleanup_free char *copy = str_copy(items);
    for (char *rest = copy; rest;)
        buf_printf(out, "%s=%s\n", key, strsep(&rest, "\n"));
}

void seed_file_format(const struct seed_file *seed, struct buf *out)
{
    buf_puts(out, "# The settings of this Wherry node. They are read at every boot.\n");
    for (size_t key = 0; key < SEED_KEYS; key++)
        put_lines(out, rules[key].name, seed->values[key]);
}

void seed_file_network(const struct seed_file *seed, struct buf *out)
{
    char *const *v = seed->values;
    const char *interface = v[SEED_INTERFACE];
    /* Virtual interfaces have a kind; network cards have none. */
    buf_puts(out, "[Match]\nType=ether\nKind=!*\n");
    put_lines(out, interface && is_mac(interface) ? "MACAddress" : "Name", interface);
    buf_printf(out, "\n[Network]\nDHCP=%s\n", v[SEED_ADDRESS] ? "no" : "yes");
    put_lines(out, "Address", v[SEED_ADDRESS]);
    put_lines(out, "Gateway", v[SEED_GATEWAY]);
    put_lines(out, "DNS", v[SEED_DNS]);
    put_lines(out, "NTP", v[SEED_NTP]);
    /* The daemon turns on forwarding, which would otherwise turn this off. */
    buf_puts(out, "IPv6AcceptRA=yes\n");
    buf_printf(out, "\n[DHCPv4]\nClientIdentifier=mac\nUseHostname=no\nUseDomains=yes\nUseDNS=%s\n",
               v[SEED_DNS] ? "no" : "yes");
}
