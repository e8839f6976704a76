/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the archive of 'wherry cp' or of a bundle: nothing beside the directory changes. */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/tree/tar_write.h"
#include "cli/container/untar.h"

#include <dirent.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum {
    AT_CHECKSUM = 148,
    CHECKSUM_BYTES = 8,
    AT_MAGIC = 257,
};

static char dir[] = "/tmp/wherry-fuzz-untar.XXXXXX";
static char *root, *beside;

static void clean_up(void)
{
    file_remove_tree(dir, NULL);
}

static void set_up(void)
{
    check(mkdtemp(dir));
    root = str_printf("%s/root", dir);
    beside = str_printf("%s/beside", dir);
    check(file_write_fast(beside, "here", 4, 0600, NULL) == 0);
    atexit(clean_up);
}

/* Otherwise hardly any changed header would get past its checksum. */
static void fix_checksums(unsigned char *tar, size_t size)
{
    for (; size >= TAR_BLOCK; tar += TAR_BLOCK, size -= TAR_BLOCK) {
        unsigned sum = 0;
        if (memcmp(tar + AT_MAGIC, "ustar", strlen("ustar")) != 0)
            continue;
        memset(tar + AT_CHECKSUM, ' ', CHECKSUM_BYTES);
        for (size_t i = 0; i < TAR_BLOCK; i++)
            sum += tar[i];
        snprintf((char *)tar + AT_CHECKSUM, CHECKSUM_BYTES, "%06o", sum);
    }
}

static int count_entries(const char *path)
{
    DIR *entries = opendir(path);
    int n = 0;
    check(entries);
    for (const struct dirent *entry; (entry = readdir(entries));)
        n += !str_equal(entry->d_name, ".") && !str_equal(entry->d_name, "..");
    closedir(entries);
    return n;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct err err;
    struct stat st;
    if (!root)
        set_up();
    cleanup_free unsigned char *tar = mem_copy(data, size);
    cleanup_close int fd = memfd_create("archive", MFD_CLOEXEC);
    fix_checksums(tar, size);
    check(fd >= 0 && fd_write_all(fd, tar, size) == 0 && lseek(fd, 0, SEEK_SET) == 0);
    check(mkdir(root, 0755) == 0);
    untar(fd, root, size % 2 ? "copy" : ".", false, &err);
    check(lstat(beside, &st) == 0 && st.st_size == 4 && st.st_nlink == 1 &&
          (st.st_mode & 07777) == 0600);
    check(file_remove_tree(root, NULL) == 0 && count_entries(dir) == 1);
    return 0;
}
