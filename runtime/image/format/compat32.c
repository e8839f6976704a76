/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/format/compat32.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <elf.h>
#include <errno.h>
#include <pthread.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#ifndef MFD_EXEC
#define MFD_EXEC 0x0010U
#endif

enum {
    ADDRESS = 0x100000, /* where it is loaded: at a page, of whatever size */
    PAGE = 0x10000,
};

/* exit(0) */
#if defined(__x86_64__)
enum {
    MACHINE = EM_386,
    FLAGS = 0,
};
static const unsigned char code[] = {0x31, 0xdb, 0x31, 0xc0, 0x40, 0xcd, 0x80};
#elif defined(__aarch64__)
enum {
    MACHINE = EM_ARM,
    FLAGS = EF_ARM_EABI_VER5,
};
static const unsigned char code[] = {0x00, 0x00, 0xa0, 0xe3, 0x01, 0x70,
                                     0xa0, 0xe3, 0x00, 0x00, 0x00, 0xef};
#else
enum {
    MACHINE = EM_NONE,
    FLAGS = 0,
};
static const unsigned char code[] = {0};
#endif

struct program {
    Elf32_Ehdr head;
    Elf32_Phdr load;
    unsigned char code[sizeof(code)];
};

static void make_program(struct program *p)
{
    const unsigned size = offsetof(struct program, code) + sizeof(code);
    *p = (struct program){
        .head = {.e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS32, ELFDATA2LSB,
                             EV_CURRENT},
                 .e_type = ET_EXEC,
                 .e_machine = MACHINE,
                 .e_version = EV_CURRENT,
                 .e_entry = ADDRESS + offsetof(struct program, code),
                 .e_phoff = offsetof(struct program, load),
                 .e_flags = FLAGS,
                 .e_ehsize = sizeof(Elf32_Ehdr),
                 .e_phentsize = sizeof(Elf32_Phdr),
                 .e_phnum = 1},
        .load = {.p_type = PT_LOAD,
                 .p_vaddr = ADDRESS,
                 .p_paddr = ADDRESS,
                 .p_filesz = size,
                 .p_memsz = size,
                 .p_flags = PF_R | PF_X,
                 .p_align = PAGE},
    };
    memcpy(p->code, code, sizeof(code));
}

/* A file in memory that may be run. Kernels before 6.3 know no mark for that, and need none. */
static int open_memory(void)
{
    int fd = memfd_create("wherry-32-bits", MFD_CLOEXEC | MFD_EXEC);
    return fd < 0 && errno == EINVAL ? memfd_create("wherry-32-bits", MFD_CLOEXEC) : fd;
}

static bool run(void)
{
    struct program program;
    cleanup_close int fd = open_memory();
    pid_t pid;
    int status = 0;
    make_program(&program);
    if (MACHINE == EM_NONE || fd < 0 || fd_write_all(fd, &program, sizeof(program)) < 0)
        return false;
    cleanup_free char *path = str_printf("/proc/self/fd/%d", fd);
    char *argv[] = {path, NULL};
    char *envp[] = {NULL};
    if (posix_spawn(&pid, path, NULL, NULL, argv, envp) != 0)
        return false;
    while (waitpid(pid, &status, 0) < 0)
        if (errno != EINTR)
            return false;
    return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

static bool runs;

static void find_out(void)
{
    runs = run();
}

bool compat32_is_supported(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    check(pthread_once(&once, find_out) == 0);
    return runs;
}
