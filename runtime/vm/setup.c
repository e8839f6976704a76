/* SPDX-License-Identifier: Apache-2.0 */
/* Checks and sets up what a host needs: binaries, KVM, and the guest kernel with its modules. */
#include "base/fs/file.h"
#include "base/os/process.h"
#include "runtime/vm/vm.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <linux/kvm.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#define KERNEL_PACKAGE "linux-image-cloud-amd64"
#define EMULATE        "emulate" /* the file that allows it */

enum {
    FILE_MAX = 512 << 20,
    COMMAND_MS = 30 * 60 * 1000,
    BZIMAGE_MAGIC_AT = 0x202, /* Documentation/arch/x86/boot.rst */
};

const char *const vm_modules[] = {
    "virtio_ring",
    "virtio",
    "virtio_pci_modern_dev",
    "virtio_pci_legacy_dev",
    "virtio_pci",
    "virtio_console",
    "virtio_balloon",
    "fuse",
    "virtiofs",
    "failover",
    "net_failover",
    "dimlib",
    "virtio_net",
    NULL,
};

static const char *either(const char *first, const char *second)
{
    return access(first, X_OK) == 0 ? first : access(second, X_OK) == 0 ? second : NULL;
}

const char *vm_find_crun(void)
{
    return either("/usr/local/bin/crun", "/usr/bin/crun");
}

/* The device is not enough. Another hypervisor may have the processor, and some clouds have a KVM
 * without hardware support (PVM), under which ordinary kernels do not boot. */
static bool has_kvm(void)
{
    cleanup_buf struct buf cpus = BUF_INIT;
    if (file_read("/proc/cpuinfo", FILE_MAX, &cpus, NULL) < 0 ||
        (!strstr(cpus.data, " vmx ") && !strstr(cpus.data, " svm ")))
        return false;
    cleanup_close int fd = open("/dev/kvm", O_RDWR | O_CLOEXEC);
    cleanup_close int machine = fd >= 0 ? ioctl(fd, KVM_CREATE_VM, 0) : -1;
    return machine >= 0;
}

static int check_architecture(struct err *err)
{
    struct utsname uts;
    uname(&uts);
    if (str_equal(uts.machine, "x86_64"))
        return 0;
    return err_set(err, ERR_UNSUPPORTED, "wherry-vm requires amd64, but this node is %s",
                   uts.machine);
}

int vm_host_check(const char *dir, struct vm_host *ret, struct err *err)
{
    cleanup_free char *kernel = str_printf("%s/kernel", dir);
    cleanup_free char *emulate = str_printf("%s/" EMULATE, dir);
    struct vm_host host = {
        .crun = vm_find_crun(),
        .qemu = either("/usr/local/bin/qemu-system-x86_64", "/usr/bin/qemu-system-x86_64"),
        .virtiofsd = either("/usr/libexec/virtiofsd", "/usr/lib/qemu/virtiofsd"),
        .kvm = has_kvm(),
    };
    const char *missing = !host.crun        ? "crun"
                          : !host.qemu      ? "qemu-system-x86"
                          : !host.virtiofsd ? "virtiofsd"
                                            : NULL;
    if (check_architecture(err) < 0)
        return ERR_UNSUPPORTED;
    if (missing)
        return err_set(err, ERR_UNAVAILABLE, "the %s package is not installed", missing);
    if (access(kernel, R_OK) < 0)
        return errno == ENOENT
                   ? err_set(err, ERR_UNAVAILABLE,
                             "no kernel for virtual machines is installed; run 'wherry-vm setup'")
                   : err_errno(err, errno, "read %s", kernel);
    if (!host.kvm && !file_exists(emulate))
        return err_set(err, ERR_UNAVAILABLE,
                       "hardware virtualization (KVM) is not available; run 'wherry-vm setup "
                       "--emulate' to allow slow emulation");
    *ret = host;
    return 0;
}

static int command(const char *const *argv, struct buf *out, struct err *err)
{
    int code = 0;
    buf_reset(out);
    buf_append(out, "", 0);
    int rv = process_run(argv, NULL, COMMAND_MS, FILE_MAX, out, &code, err);
    if (rv < 0 || code == 0)
        return rv;
    return err_set(err, ERR_FAILED, "%s: %.*s", argv[0], (int)strcspn(out->data, "\n"), out->data);
}

/* A file below @dir whose name matches @pattern, or NULL. */
static char *find(const char *dir, const char *pattern)
{
    cleanup_free char *top = str_copy(dir);
    char *found = NULL;
    FTS *tree = fts_open((char *[]){top, NULL}, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL);
    for (FTSENT *e; tree && !found && (e = fts_read(tree));)
        if (e->fts_info == FTS_F && fnmatch(pattern, e->fts_name, 0) == 0)
            found = str_copy(e->fts_path);
    if (tree)
        fts_close(tree);
    return found;
}

/* apt checks the package against the signed lists. */
static int download(const char *work, struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    command((const char *[]){"/usr/bin/apt-cache", "depends", KERNEL_PACKAGE, NULL}, &out, NULL);
    const char *at = strstr(str_or_empty(out.data), ": linux-image-");
    if (!at)
        return err_set(err, ERR_NOTFOUND,
                       "apt cannot find " KERNEL_PACKAGE
                       "; run 'apt-get update', or use --package or --kernel");
    cleanup_free char *name = str_printf("%.*s", (int)strcspn(at + 2, "\n"), at + 2);
    printf("Fetching %s\n", name);
    return command((const char *[]){"/usr/bin/env", "-C", work, "apt-get", "-qq", "-o",
                                    "APT::Sandbox::User=root", "download", name, NULL},
                   &out, err);
}

static int unpack(const char *given, const char *work, struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    if (!given && download(work, err) < 0)
        return err->code;
    cleanup_free char *package = given ? str_copy(given) : find(work, "*.deb");
    puts("Unpacking the kernel");
    return command((const char *[]){"/usr/bin/dpkg-deb", "-x", str_or_empty(package), work, NULL},
                   &out, err);
}

/* Copy a kernel or module, uncompressed. */
static int take(const char *from, const char *dir, const char *name, struct err *err)
{
    cleanup_buf struct buf data = BUF_INIT;
    cleanup_free char *to = str_printf("%s/%s", dir, name);
    const char *tool = str_ends(from, ".xz")    ? "xz"
                       : str_ends(from, ".zst") ? "zstd"
                       : str_ends(from, ".gz")  ? "gzip"
                                                : NULL;
    int rv =
        tool ? command((const char *[]){"/usr/bin/env", tool, "-dcq", "--", from, NULL}, &data, err)
             : file_read(from, FILE_MAX, &data, err);
    if (rv < 0)
        return rv;
    if (data.len < BZIMAGE_MAGIC_AT + 4 || (memcmp(data.data, "\177ELF", 4) != 0 &&
                                            memcmp(data.data + BZIMAGE_MAGIC_AT, "HdrS", 4) != 0))
        return err_set(err, ERR_INVALID, "%s is not a Linux kernel or module", from);
    return file_write(to, data.data, data.len, 0644, err);
}

static int fill(const char *dir, const struct vm_args *a, struct err *err)
{
    cleanup_free char *work = str_printf("%s/package", dir);
    cleanup_free char *emulate = str_printf("%s/" EMULATE, dir);
    if (file_mkdirs(work, 0700, err) < 0 || (!a->kernel && unpack(a->package, work, err) < 0))
        return err->code;
    cleanup_free char *kernel = a->kernel ? str_copy(a->kernel) : find(work, "vmlinuz*");
    if (!kernel)
        return err_set(err, ERR_INVALID,
                       "the package contains no kernel (vmlinuz) for virtual machines to boot");
    int rv = take(kernel, dir, "kernel", err);
    /* A module that is missing is built in, or this kernel does not need it. */
    for (const char *const *name = vm_modules; *name && rv == 0; name++) {
        cleanup_free char *pattern = str_printf("%s.ko*", *name);
        cleanup_free char *module = find(a->modules ? a->modules : work, pattern);
        rv = module ? take(module, dir, *name, err) : 0;
    }
    if (rv == 0 && a->emulate)
        rv = file_write(emulate, "", 0, 0644, err);
    return rv < 0 ? rv : file_remove_tree(work, err);
}

int vm_setup(const char *dir, const struct vm_args *a, struct err *err)
{
    cleanup_free char *fresh = str_printf("%s.new", dir), *lock = str_printf("%s.lock", dir);
    cleanup_close int lock_fd = -1;
    if (a->kernel && a->package)
        return err_set(err, ERR_INVALID, "--kernel and --package cannot be used together");
    if (a->modules && access(a->modules, R_OK) < 0)
        return err_errno(err, errno, "--modules %s", a->modules);
    if (check_architecture(err) < 0 ||
        (!file_exists(a->data) && file_mkdirs(a->data, 0700, err) < 0) ||
        file_lock(lock, &lock_fd, err) < 0 || file_remove_tree(fresh, err) < 0)
        return err->code;
    umask(022); /* QEMU reads the kernel as another user */
    int rv = fill(fresh, a, err);
    if (rv == 0 &&
        renameat2(AT_FDCWD, fresh, AT_FDCWD, dir, file_exists(dir) ? RENAME_EXCHANGE : 0) < 0)
        rv = err_errno(err, errno, "replace %s", dir);
    if (rv == 0)
        rv = file_sync_parent(dir, err);
    file_remove_tree(fresh, NULL);
    return rv;
}
