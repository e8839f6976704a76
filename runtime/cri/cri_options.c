/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/cri_options.h"

#include "base/base.h"
#include "runtime/cri/common/arena.h"

#include <getopt.h>
#include <libgen.h>

/* Everything that an option can set. */
struct values {
    struct cri_options options;
    const char *log_level, *log_format;
};

enum kind {
    TEXT, /* the last one counts */
    LIST, /* may be repeated */
};

#define AT(field) offsetof(struct values, field)

/* The name, what its value is called in the help, and the default: of a list, separated by commas.
 * A DIR must be an absolute path. */
static const struct setting {
    const char *name, *value, *fallback;
    enum kind kind;
    size_t offset;
    const char *help;
} settings[] = {
    {"socket", "PATH", NULL, TEXT, AT(options.socket),
     "The socket for the kubelet (default: cri.sock in the run directory)"},
    {"data-dir", "DIR", "/var/lib/wherry-cri", TEXT, AT(options.data_dir),
     "Where images, containers and pods are stored"},
    {"run-dir", "DIR", "/run/wherry-cri", TEXT, AT(options.run_dir),
     "Where state is kept until the next reboot"},
    {"program-dir", "DIR", NULL, TEXT, AT(options.program_dir),
     "Where wherry-shim and wherry-image are (default: beside this binary)"},
    {"cgroup-parent", "CGROUP", "/wherry-cri", TEXT, AT(options.cgroup_parent),
     "The cgroup for shims, and for pods that name no parent"},
    {"cgroup-driver", "NAME", "auto", TEXT, AT(options.cgroup_driver),
     "The cgroup driver that the kubelet is told to use: systemd, cgroupfs or auto"},
    {"cadvisor-socket", "PATH", "off", TEXT, AT(options.cadvisor_socket),
     "Where to give the kubelet's cAdvisor the labels of containers; it looks for "
     "/run/crio/crio.sock"},
    {"cni-conf-dir", "DIR", "/etc/cni/net.d", TEXT, AT(options.cni_conf_dir),
     "Where the CNI network configuration is"},
    {"cni-bin-dir", "DIR", "/opt/cni/bin,/usr/lib/cni", LIST, AT(options.cni_bin_dirs),
     "Where CNI plug-ins are"},
    {"netns-dir", "DIR", NULL, TEXT, AT(options.netns_dir),
     "Where pods' network namespaces are mounted (default: netns in the run directory)"},
    {"apparmor-profile", "NAME", NULL, TEXT, AT(options.apparmor_profile),
     "The loaded AppArmor profile for containers that name none, and for RuntimeDefault"},
    {"stream-address", "IP:PORT", "127.0.0.1:0", TEXT, AT(options.stream_address),
     "Where to listen for exec, attach and port-forward; port 0 picks a free one"},
    {"oci-runtime", "NAME", NULL, TEXT, AT(options.oci_runtime),
     "The default OCI runtime: crun, runc or a path (default: the first that works)"},
    {"runtime-class", "NAME=PATH", NULL, LIST, AT(options.runtime_classes),
     "A further OCI runtime, for RuntimeClasses with the handler NAME"},
    {"insecure-registry", "HOST:PORT", NULL, LIST, AT(options.insecure_registries),
     "Pull from this registry over plain HTTP"},
    {"registry-mirror", "REGISTRY=URL", NULL, LIST, AT(options.registry_mirrors),
     "Try this mirror first, as in docker.io=https://mirror.example"},
    {"registry-certs-dir", "DIR", "/etc/wherry-cri/certs.d", TEXT, AT(options.registry_certs_dir),
     "Trust HOST:PORT/ca.crt in this directory for that registry"},
    {"import", "ARCHIVE", NULL, LIST, AT(options.imports),
     "Load the images of this archive at every start"},
    {"log-level", "LEVEL", "info", TEXT, AT(log_level), "debug, info, warn or error"},
    {"log-format", "FORMAT", "text", TEXT, AT(log_format), "text or json"},
};

enum {
    OPTION_HELP = 'h',
    OPTION_VERSION = 'V',
    OPTION_SETTINGS = 256, /* plus the index in settings[] */
};

void cri_options_help(void)
{
    fputs("Usage: wherry-cri [OPTIONS]\n"
          "       wherry-cri [--socket PATH] import ARCHIVE...\n"
          "\n"
          "Run the pods of a Kubernetes node. Start the kubelet with\n"
          "--container-runtime-endpoint=unix:///run/wherry-cri/cri.sock.\n"
          "Containers keep running when wherry-cri stops.\n"
          "\n"
          "'import' loads OCI or Docker image archives into the running wherry-cri.\n"
          "\n"
          "Options:\n",
          stdout);
    for (const struct setting *s = settings; s < settings + ARRAY_SIZE(settings); s++) {
        printf("  --%s %s%s\n        %s", s->name, s->value, s->kind == LIST ? " (repeatable)" : "",
               s->help);
        if (s->fallback)
            printf(" (default: %s)", s->fallback);
        putchar('\n');
    }
    fputs("  --version\n        Print the version\n  -h, --help\n        Print this help\n",
          stdout);
}

static void *field_of(struct values *values, const struct setting *setting)
{
    return (char *)values + setting->offset;
}

static void list_add(struct arena *arena, char ***list, char *text)
{
    size_t n = 0;
    while (*list && (*list)[n])
        n++;
    *list = arena_grow(arena, *list, (n + 2) * sizeof(**list));
    (*list)[n] = text;
}

static int set(struct arena *arena, struct values *values, const struct setting *setting,
               char *text, struct err *err)
{
    const char *equals = strchr(text, '=');
    if (str_equal(setting->value, "DIR") && text[0] != '/')
        return err_set(err, ERR_INVALID, "--%s: '%.100s' is not an absolute path", setting->name,
                       text);
    if (str_equal(setting->value, "HOST:PORT") && strstr(text, "://"))
        return err_set(err, ERR_INVALID,
                       "--%s: invalid value '%.100s': expected HOST:PORT, not a URL", setting->name,
                       text);
    if (!*text || (strchr(setting->value, '=') && (!equals || equals == text || !equals[1])))
        return err_set(err, ERR_INVALID, "--%s: invalid value '%.100s': expected %s", setting->name,
                       text, setting->value);
    if (setting->kind == LIST)
        list_add(arena, field_of(values, setting), text);
    else
        *(const char **)field_of(values, setting) = text;
    return 0;
}

static void set_default(struct arena *arena, struct values *values, const struct setting *setting)
{
    if (setting->kind == TEXT) {
        const char **text = field_of(values, setting);
        *text = *text ? *text : setting->fallback;
        return;
    }
    char ***list = field_of(values, setting);
    if (*list)
        return;
    list_add(arena, list, NULL);
    for (char *rest = setting->fallback ? arena_string(arena, setting->fallback) : NULL; rest;)
        list_add(arena, list, strsep(&rest, ","));
}

static int finish(struct arena *arena, struct values *values, struct cri_command_line *line,
                  struct err *err)
{
    static const char *const levels[] = {[LOG_LEVEL_DEBUG] = "debug",
                                         [LOG_LEVEL_INFO] = "info",
                                         [LOG_LEVEL_WARN] = "warn",
                                         [LOG_LEVEL_ERROR] = "error"};
    for (size_t i = 0; i < ARRAY_SIZE(settings); i++)
        set_default(arena, values, &settings[i]);
    struct cri_options *options = &line->options;
    *options = values->options;
    if (!options->socket)
        options->socket = arena_printf(arena, "%s/cri.sock", options->run_dir);
    else if (str_starts(options->socket, "unix://")) /* as the kubelet takes it */
        options->socket += strlen("unix://");
    if (!options->program_dir) {
        cleanup_free char *self = realpath("/proc/self/exe", NULL);
        options->program_dir = arena_string(arena, self ? dirname(self) : "");
    }
    const char *driver = options->cgroup_driver;
    if (!str_equal(driver, "auto") && !str_equal(driver, "systemd") &&
        !str_equal(driver, "cgroupfs"))
        return err_set(err, ERR_INVALID,
                       "--cgroup-driver: invalid value '%.40s': expected systemd, cgroupfs or auto",
                       driver);
    size_t level = 0;
    while (level < ARRAY_SIZE(levels) && !str_equal(levels[level], values->log_level))
        level++;
    if (level == ARRAY_SIZE(levels))
        return err_set(err, ERR_INVALID,
                       "--log-level: invalid value '%.40s': expected debug, info, warn or error",
                       values->log_level);
    line->log_level = (enum log_level)level;
    if (str_equal(values->log_format, "json"))
        line->log_format = LOG_FORMAT_JSON;
    else if (!str_equal(values->log_format, "text"))
        return err_set(err, ERR_INVALID,
                       "--log-format: invalid value '%.40s': expected text or json",
                       values->log_format);
    return 0;
}

int cri_options_parse(struct arena *arena, int argc, char **argv, struct cri_command_line *ret_line,
                      struct err *err)
{
    struct option known[ARRAY_SIZE(settings) + 3] = {
        {"help", no_argument, NULL, OPTION_HELP}, {"version", no_argument, NULL, OPTION_VERSION}};
    for (size_t i = 0; i < ARRAY_SIZE(settings); i++)
        known[i + 2] =
            (struct option){settings[i].name, required_argument, NULL, OPTION_SETTINGS + (int)i};
    struct cri_command_line line = {0};
    struct values values = {0};
    int rv = 0;
    for (int found; rv == 0 && (found = getopt_long(argc, argv, ":h", known, NULL)) != -1;) {
        if (found >= OPTION_SETTINGS)
            rv = set(arena, &values, &settings[found - OPTION_SETTINGS], optarg, err);
        else if (found == OPTION_HELP)
            line.help = true;
        else if (found == OPTION_VERSION)
            line.version = true;
        else if (found == ':')
            rv = err_set(err, ERR_INVALID, "option %.60s needs a value", argv[optind - 1]);
        else if (optopt != 0)
            rv = err_set(err, ERR_INVALID, "unknown option -%c; see 'wherry-cri --help'", optopt);
        else
            rv = err_set(err, ERR_INVALID, "unknown option %.60s; see 'wherry-cri --help'",
                         argv[optind - 1]);
    }
    if (rv < 0 || (rv = finish(arena, &values, &line, err)) < 0)
        return rv;
    line.words = argv + optind;
    *ret_line = line;
    return 0;
}
