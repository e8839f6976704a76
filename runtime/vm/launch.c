/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the host's crun to create or enter the jail, the container that confines QEMU (vm.h). */
#include "base/fs/file.h"
#include "runtime/vm/vm.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

struct command {
    const char *argv[32];
    size_t n;
};

static void add(struct command *c, const char *word)
{
    check(c->n + 1 < ARRAY_SIZE(c->argv));
    if (word)
        c->argv[c->n++] = word;
}

static void add_option(struct command *c, const char *name, const char *value)
{
    add(c, value ? name : NULL);
    add(c, value);
}

/* Become crun with the options of @a, then @more. Returns only on failure. */
static int become_crun(const struct vm_args *a, const struct command *more, struct err *err)
{
    /* One folder deeper than usual: a plain crun must never take the jail for the container, and
     * run a user's command on the host's kernel. */
    cleanup_free char *root = str_printf("%s/%s", a->root, a->words[0]);
    const char *crun = vm_find_crun();
    struct command c = {0};
    if (!crun)
        return err_set(err, ERR_UNAVAILABLE, "the crun package is not installed");
    add(&c, crun);
    add_option(&c, "--root", root);
    add_option(&c, "--log", a->log);
    add_option(&c, "--log-format", a->log ? "json" : NULL);
    add(&c, a->systemd_cgroup ? "--systemd-cgroup" : NULL);
    add(&c, a->verb);
    add(&c, a->detach ? "--detach" : NULL);
    add(&c, a->force ? "--force" : NULL);
    add_option(&c, "--pid-file", a->pid_file);
    add_option(&c, "--console-socket", a->console_socket);
    for (size_t i = 0; i < more->n; i++)
        add(&c, more->argv[i]);
    execv(crun, (char *const *)(uintptr_t)c.argv);
    return err_errno(err, errno, "run %s", crun);
}

static int hand_over(const struct vm_args *a, const struct command *more, int status, int request,
                     struct err *err)
{
    /* Either may have the number that the other is to get. */
    status = fcntl(status, F_DUPFD_CLOEXEC, VM_REQUEST_FD + 1);
    if ((request >= 0 && dup2(request, VM_REQUEST_FD) < 0) || dup2(status, VM_STATUS_FD) < 0)
        return err_errno(err, errno, "pass file descriptors");
    return become_crun(a, more, err);
}

/* A detached crun ends when the stand-in runs. Our caller waits for the program in the guest. */
static int start(const struct vm_args *a, const struct command *more, int request, struct err *err)
{
    int ends[2], status = 0;
    if (!a->detach)
        return hand_over(a, more, STDERR_FILENO, request, err);
    if (pipe2(ends, O_CLOEXEC) < 0)
        return err_errno(err, errno, "create pipe");
    pid_t pid = fork();
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        return hand_over(a, more, ends[1], request, err);
    }
    close(ends[1]);
    cleanup_close int answer = ends[0];
    if (pid < 0 || waitpid(pid, &status, 0) < 0)
        return err_errno(err, errno, "run crun");
    if (status != 0)
        return 1; /* it has said why */
    char reason[sizeof(err->msg)];
    ssize_t n = read(answer, reason, sizeof(reason));
    return n > 0 ? err_set(err, ERR_FAILED, "%.*s", (int)n - 1, reason) : 0;
}

static json_t *read_json(const char *path, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (file_read(path, VM_REQUEST_MAX / 2, &text, err) < 0)
        return NULL;
    json_t *json = oci_json_parse(text.data);
    if (!json)
        err_set(err, ERR_INVALID, "%s is not valid JSON", path);
    return json;
}

/* Takes @json. */
static int write_json(const char *path, json_t *json, struct err *err)
{
    cleanup_free char *text = oci_json_text(json);
    json_decref(json);
    return text ? file_write_fast(path, text, strlen(text), 0600, err)
                : err_set(err, ERR_INVALID, "%s: a path is not valid UTF-8", path);
}

/* The container has a virtual machine to itself, or holds that of its pod, or joins that. */
static int prepare_machine(const char *id, json_t *config, const struct vm_host *host,
                           const struct vm_jail *jail, struct err *err)
{
    struct stat st;
    const bool in_pod = lstat(POD_GUEST_LINK, &st) == 0;
    cleanup_free char *bundle = realpath(".", NULL), *holder = realpath(POD_GUEST_LINK, NULL);
    const bool joins = in_pod && !str_equal(holder, bundle);
    json_auto_t *machine = joins ? vm_joining_config(config, id) : vm_machine_config(config, host);
    json_t *guest = json_object_get(machine, "guest");
    if (in_pod && (joins ? vm_join(id, jail->root, guest, err)
                         : vm_share_joined(jail->state, jail->root, err)) < 0)
        return err->code;
    return write_json(VM_DIR "/" VM_MACHINE, json_incref(machine), err);
}

int vm_run(const struct vm_args *a, const char *kernel_dir, struct err *err)
{
    struct vm_host host;
    if (vm_host_check(kernel_dir, &host, err) < 0)
        return err->code;
    cleanup_free char *kernel = realpath(kernel_dir, NULL), *bundle = realpath(a->bundle, NULL);
    cleanup_free char *program = realpath("/proc/self/exe", NULL);
    if (!kernel || !bundle || !program || chdir(bundle) < 0)
        return err_errno(err, errno, "open bundle %s", a->bundle);
    json_auto_t *config = read_json("config.json", err);
    if (!config)
        return err->code;
    if (!oci_json_at(config, "linux") || !oci_json_at(config, "process.args"))
        return err_set(err, ERR_INVALID, "config.json requires \"linux\" and \"process.args\"");
    if (oci_json_at(config, "linux.uidMappings"))
        return err_set(err, ERR_UNSUPPORTED, "a virtual machine cannot have a user namespace");
    cleanup_free char *state = str_printf("%s/" VM_DIR, bundle),
                      *root = str_printf("%s/jail", state);
    cleanup_free char *jail_config = str_printf("%s.json", root);
    struct vm_jail jail = {root, state, kernel, program, host.kvm};
    umask(022);
    if (file_mkdirs(root, 0700, err) < 0 ||
        write_json(jail_config, vm_jail_config(config, &jail), err) < 0 ||
        vm_share(config, root, err) < 0 ||
        prepare_machine(a->words[0], config, &host, &jail, err) < 0)
        return err->code;
    struct command more = {0};
    add_option(&more, "--bundle", bundle);
    add_option(&more, "--config", jail_config);
    add_option(&more, "--preserve-fds", "1");
    add(&more, a->words[0]);
    return start(a, &more, -1, err);
}

int vm_exec(const struct vm_args *a, struct err *err)
{
    json_auto_t *process = a->process ? read_json(a->process, err) : json_pack("{s[]}", "args");
    if (!process)
        return err->code;
    for (char **word = a->words + 1; *word && !a->process; word++)
        if (json_array_append_new(json_object_get(process, "args"), json_string(*word)) < 0)
            return err_set(err, ERR_INVALID, "the command is not valid UTF-8");
    json_object_del(process, "apparmorProfile");
    cleanup_free char *text = oci_json_text(process),
                      *user = str_printf("%d:%d", VM_RELAY_UID, VM_RELAY_UID);
    cleanup_close int request = memfd_create("request", 0);
    if (request < 0 || fd_write_all(request, text, strlen(text)) < 0 ||
        lseek(request, 0, SEEK_SET) < 0)
        return err_errno(err, errno, "write the exec request");
    struct command more = {0};
    add(&more, json_is_true(json_object_get(process, "terminal")) ? "--tty" : NULL);
    add(&more, "--no-new-privs");
    add_option(&more, "--user", user);
    add_option(&more, "--preserve-fds", "2");
    add(&more, a->words[0]);
    add_option(&more, JAIL_PROGRAM, "relay");
    return start(a, &more, request, err);
}

int vm_pass(const struct vm_args *a, struct err *err)
{
    struct command more = {0};
    add(&more, a->words[0]);
    add(&more, a->words[1]);
    return become_crun(a, &more, err);
}
