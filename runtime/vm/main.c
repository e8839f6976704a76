/* SPDX-License-Identifier: Apache-2.0 */
/* wherry-vm: its command line, which is runc's, and 'setup'. */
#include "runtime/vm/vm.h"

#include <fcntl.h>
#include <getopt.h>
#include <unistd.h>

static const char help[] =
    "usage: wherry-vm setup [OPTION]...   install or update the guest kernel\n"
    "       wherry-vm check               check that this node can run VMs\n\n"
    "  --package FILE    use the kernel in this .deb (default: download Debian's\n"
    "                    cloud kernel with apt)\n"
    "  --kernel FILE     use this kernel: Linux 5.19 or later, with virtio-pci,\n"
    "                    virtio-console, virtio-net and virtio-fs\n"
    "  --modules DIR     the kernel's modules, unless those drivers are built in\n"
    "  --emulate         allow emulation without KVM (for testing only: slow, and\n"
    "                    not a security boundary)\n"
    "  --data DIR        the daemon's data directory (default /var/lib/wherry)\n\n"
    "The daemon calls wherry-vm like runc, with the commands run, exec, create,\n"
    "start, state, kill, pause, resume and delete.\n";

/* Read options up to the next plain word. */
static int parse(int argc, char **argv, struct vm_args *a, struct err *err)
{
    const char *format;
    bool wants_help = false, wants_version = false;
    const struct {
        const char *name;
        const char **text;
        bool *flag;
    } known[] = {
        {"data", &a->data, NULL},
        {"root", &a->root, NULL},
        {"log", &a->log, NULL},
        {"log-format", &format, NULL},
        {"bundle", &a->bundle, NULL},
        {"pid-file", &a->pid_file, NULL},
        {"console-socket", &a->console_socket, NULL},
        {"process", &a->process, NULL},
        {"kernel", &a->kernel, NULL},
        {"modules", &a->modules, NULL},
        {"package", &a->package, NULL},
        {"detach", NULL, &a->detach},
        {"force", NULL, &a->force},
        {"emulate", NULL, &a->emulate},
        {"systemd-cgroup", NULL, &a->systemd_cgroup},
        {"help", NULL, &wants_help},
        {"version", NULL, &wants_version},
    };
    struct option options[ARRAY_SIZE(known) + 1] = {0};
    for (size_t i = 0; i < ARRAY_SIZE(known); i++)
        options[i] = (struct option){known[i].name, known[i].text != NULL, NULL, (int)i};
    optind = opterr = 0;
    for (int i; (i = getopt_long(argc, argv, "+h", options, NULL)) >= 0;) {
        if (i == 'h')
            wants_help = true;
        else if ((size_t)i >= ARRAY_SIZE(known))
            return err_set(err, ERR_INVALID,
                           "option '%.60s' is unknown or requires a value; see --help",
                           argv[optind - 1]);
        else if (known[i].text)
            *known[i].text = optarg;
        else
            *known[i].flag = true;
    }
    if (wants_help || wants_version) {
        fputs(wants_help ? help : "wherry-vm version 1\n", stdout);
        exit(0);
    }
    a->words = argv + optind;
    return 0;
}

static int check_host(const char *dir, struct err *err)
{
    struct vm_host host;
    if (vm_host_check(dir, &host, err) < 0)
        return err->code;
    printf("This node can run virtual machines %s.\n", host.kvm ? "with KVM" : "with emulation");
    return 0;
}

static int setup(const char *dir, const struct vm_args *a, struct err *err)
{
    struct vm_host before;
    bool worked = vm_host_check(dir, &before, NULL) == 0;
    if (a->words[0])
        return err_set(err, ERR_INVALID, "unexpected argument '%.60s': setup accepts only options",
                       a->words[0]);
    if (vm_setup(dir, a, err) < 0 || check_host(dir, err) < 0)
        return err->code;
    puts(worked
             ? "Tasks will use this kernel the next time they start."
             : "Next, run 'systemctl restart wherry'. Containers keep running during the restart.");
    return 0;
}

static int dispatch(const struct vm_args *a, struct err *err)
{
    static const char *const passed[] = {"start", "state", "kill", "pause", "resume", "delete"};
    cleanup_free char *dir = str_printf("%s/" VM_DIR, a->data);
    if (str_equal(a->verb, "setup"))
        return setup(dir, a, err);
    if (str_equal(a->verb, "check"))
        return check_host(dir, err);
    bool runs = str_equal(a->verb, "run") || str_equal(a->verb, "create"), passes = false;
    for (size_t i = 0; i < ARRAY_SIZE(passed); i++)
        passes |= str_equal(a->verb, passed[i]);
    if (!runs && !passes && !str_equal(a->verb, "exec"))
        return err_set(err, ERR_INVALID, "unknown command '%.60s'; see --help", a->verb);
    const char *id = str_or_empty(a->words[0]);
    if (!*id || *id == '.' || strchr(id, '/'))
        return err_set(err, ERR_INVALID, "%s requires a container ID", a->verb);
    return runs ? vm_run(a, dir, err) : passes ? vm_pass(a, err) : vm_exec(a, err);
}

static void report(const struct vm_args *a, const struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_close int fd = a->log ? open(a->log, O_WRONLY | O_APPEND | O_CREAT, 0600) : -1;
    buf_put_json(&text, err->msg);
    if (fd >= 0)
        dprintf(fd, "{\"level\":\"error\",\"msg\":%s}\n", text.data);
    else
        fprintf(stderr, "%s%s\n", str_equal(a->verb, "check") ? "" : "wherry-vm: ", err->msg);
}

/* The roles that this program starts itself in. */
static int run_inside(int (*role)(struct err *err), int status_fd)
{
    struct err err = {0};
    int rv = role(&err);
    if (rv < 0)
        dprintf(status_fd, "%s\n", err.msg);
    return rv < 0 ? VM_EXIT_NOT_STARTED : rv;
}

int main(int argc, char **argv)
{
    if (getpid() == 1 && str_equal(argv[0], "/init"))
        return run_inside(vm_agent, STDERR_FILENO);
    if (argc == 2 && str_equal(argv[0], JAIL_PROGRAM) && str_equal(argv[1], "monitor"))
        return run_inside(vm_monitor, VM_STATUS_FD);
    if (argc == 2 && str_equal(argv[0], JAIL_PROGRAM) && str_equal(argv[1], "relay"))
        return run_inside(vm_relay_exec, VM_STATUS_FD);

    struct err err = {0};
    struct vm_args a = {
        .data = "/var/lib/wherry", .root = "/run/wherry-vm", .bundle = ".", .words = argv};
    setvbuf(stdout, NULL, _IOLBF, 0);
    int rv = parse(argc, argv, &a, &err);
    a.verb = a.words[0];
    if (!a.verb) {
        fputs(help, stderr);
        return err_exit_status(ERR_INVALID);
    }
    if (rv == 0)
        rv = parse(argc - (int)(a.words - argv), a.words, &a, &err);
    if (rv == 0)
        rv = dispatch(&a, &err);
    if (rv < 0)
        report(&a, &err);
    return rv < 0 ? err_exit_status(rv) : rv;
}
