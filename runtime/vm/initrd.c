/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The guest's initramfs (Documentation/driver-api/early-userspace/buffer-format.rst). It is made at
 * every start, so the agent always matches the monitor, and crun gets the host's updates.
 */
#include "base/fs/file.h"
#include "base/os/process.h"
#include "runtime/vm/vm.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    LIST_MS = 30000,
    LIST_MAX = 64 << 10,
};

struct archive {
    int fd;
    struct buf names; /* those it has, each between newlines */
};

static bool align(int fd)
{
    return fd_write_all(fd, "\0\0\0", (size_t)(-lseek(fd, 0, SEEK_CUR) & 3)) == 0;
}

static bool put_header(int fd, const char *name, size_t name_len, mode_t mode, off_t size)
{
    /* inode, mode, uid and gid, links, time, size, four device numbers, name's size, checksum */
    return align(fd) &&
           dprintf(fd, "070701%08x%08x%016x%08x%08x%08x%032x%08zx%08x%.*s%c", 0, mode, 0, 1, 0,
                   (unsigned)size, 0, name_len + 1, 0, (int)name_len, name, 0) > 0 &&
           align(fd);
}

static int add_file(struct archive *a, const char *path, const char *name, struct err *err)
{
    cleanup_free char *line = str_printf("\n%s\n", name);
    if (strstr(str_or_empty(a->names.data), line))
        return 0;
    buf_puts(&a->names, line);
    struct stat st;
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    bool ok = fd >= 0 && fstat(fd, &st) == 0;
    for (const char *slash = name; ok && (slash = strchr(slash + 1, '/'));)
        ok = put_header(a->fd, name, (size_t)(slash - name), S_IFDIR | 0755, 0);
    ok = ok && put_header(a->fd, name, strlen(name), S_IFREG | 0755, st.st_size);
    for (off_t at = 0; ok && at < st.st_size;)
        ok = sendfile(a->fd, fd, &at, (size_t)(st.st_size - at)) > 0;
    return ok ? 0 : err_errno(err, errno, "copy %s for the guest", path);
}

/* The dynamic linker lists the libraries as ldd(1) does. A static program prints its version. */
static int add_program(struct archive *a, const char *path, const char *name, struct err *err)
{
    cleanup_buf struct buf list = BUF_INIT;
    int code;
    setenv("LD_TRACE_LOADED_OBJECTS", "1", 1);
    int rv = process_run((const char *[]){path, "--version", NULL}, NULL, LIST_MS, LIST_MAX, &list,
                         &code, err);
    unsetenv("LD_TRACE_LOADED_OBJECTS");
    for (char *rest = list.data, *line; rv == 0 && (line = strsep(&rest, "\n"));) {
        char *library = *line == '\t' ? strchr(line, '/') : NULL;
        if (!library)
            continue;
        library[strcspn(library, " ")] = '\0';
        rv = add_file(a, library, library, err);
    }
    return rv < 0 ? rv : add_file(a, path, name, err);
}

int vm_initrd(const char *crun, struct err *err)
{
    static const char last[] = "TRAILER!!!", cache[] = "/etc/ld.so.cache";
    cleanup_close int fd = memfd_create("initrd", MFD_CLOEXEC);
    struct archive a = {.fd = fd};
    int rv = add_program(&a, JAIL_PROGRAM, "/init", err);
    if (rv == 0)
        rv = add_program(&a, crun, "/crun", err);
    if (rv == 0 && file_exists(cache))
        rv = add_file(&a, cache, cache, err);
    for (const char *const *name = vm_modules; *name && rv == 0; name++) {
        cleanup_free char *path = str_printf(JAIL_KERNEL "/%s", *name);
        rv = file_exists(path) ? add_file(&a, path, path, err) : 0;
    }
    buf_release(&a.names);
    if (rv == 0 && !put_header(fd, last, strlen(last), 0, 0))
        rv = err_errno(err, errno, "write the guest's initramfs");
    return rv < 0 ? rv : steal_fd(&fd);
}
