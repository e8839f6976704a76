/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/kube/kube_input.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/text/text_decode.h"
#include "base/text/text_file.h"
#include "cli/compose/compose_reader.h"

#include <dirent.h>
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    CHUNK_BYTES = 64 << 10,
    VISITED_MAX = 20 * KUBE_FILES_MAX,
};

bool kube_text_has_key(const char *text, const char *key)
{
    for (const char *line = text; *line; line += *line == '\n') {
        if (str_starts(line, key) && line[strlen(key) + strspn(line + strlen(key), " ")] == ':')
            return true;
        line += strcspn(line, "\n");
    }
    return false;
}

bool kube_text_is_blank(const char *text)
{
    while (*text) {
        text += str_starts(text, "---") || str_starts(text, "...") ? 3 : 0;
        text += strspn(text, " \t");
        text += *text == '#' ? strcspn(text, "\n") : 0;
        if (*text && *text++ != '\n')
            return false;
    }
    return true;
}

bool kube_is_manifest(const char *text, size_t len)
{
    cleanup_buf struct buf decoded = BUF_INIT;
    text_decode(text, len, &decoded);
    const char *plain = str_or_empty(decoded.data);
    if (kube_text_has_key(plain, "apiVersion") || kube_text_has_key(plain, "kind"))
        return !kube_text_has_key(plain, "services");
    if (!strstr(plain, "apiVersion"))
        return str_starts(plain, "---\n# Source: "); /* what is left of a rendered chart */
    /* JSON and other styles. A Compose file may have a manifest in a config. */
    struct yaml_document document;
    struct yaml_error error;
    if (yaml_parse(plain, decoded.len, &document, &error) < 0)
        return !strstr(plain, "services") || strstr(plain, "\"apiVersion\"");
    const struct yaml *root = document.root;
    const bool is_manifest = root && (root->kind == YAML_LIST || yaml_get(root, "apiVersion"));
    yaml_release(&document);
    return is_manifest;
}

/* Files that were joined with cat each bring their byte order mark. */
static void drop_inner_marks(struct buf *text)
{
    static const char mark[] = "\n\xef\xbb\xbf";
    size_t kept = 0;
    for (size_t i = 0; i < text->len; i++) {
        const bool has_mark = str_starts(text->data + i, mark);
        text->data[kept++] = text->data[i];
        i += has_mark ? strlen(mark) - 1 : 0;
    }
    text->data[text->len = kept] = '\0';
}

struct kube_source *kube_input_add(struct kube_input *input, const char *name, const char *text,
                                   size_t len)
{
    struct kube_source source = {.name = str_copy(name)};
    source.cut = len > KUBE_INPUT_MAX - input->bytes;
    len = source.cut ? KUBE_INPUT_MAX - input->bytes : len;
    input->bytes += len;
    text_decode(text, len, &source.text);
    buf_append(&source.text, "", 0);
    drop_inner_marks(&source.text);
    LIST_ADD(input->sources) = source;
    return &input->sources[input->sources_n - 1];
}

static int read_file(struct kube_input *input, const char *name, bool found,
                     struct compose_errors *errs)
{
    cleanup_buf struct buf text = BUF_INIT;
    struct err err;
    /* The start of a file that is too large can still show that it is an operator. */
    const size_t max = KUBE_INPUT_MAX - input->bytes + CHUNK_BYTES;
    int rc = text_file_read_bytes(name, max, &text, &err);
    if (rc == ERR_NOTFOUND && (str_starts(name, "https://") || str_starts(name, "http://"))) {
        compose_error_at(errs, name, 0, 0, "is a URL; download the file, and specify that");
        return rc;
    }
    if (rc < 0 && rc != ERR_TOOBIG) {
        compose_error_at(errs, name, 0, 0, "%s", rc == ERR_NOTFOUND ? "no such file" : err.msg);
        return rc;
    }
    if (input->sources_n == KUBE_FILES_MAX) {
        compose_error_at(errs, name, 0, 0, "too many files (limit %d)", KUBE_FILES_MAX);
        return ERR_INVALID;
    }
    kube_input_add(input, name, str_or_empty(text.data), text.len)->found = found;
    return 0;
}

static bool has_file(const char *folder, const char *name)
{
    cleanup_free char *path = str_printf("%s/%s", folder, name);
    return file_exists(path);
}

bool kube_input_has_compose_file(const char *folder)
{
    return has_file(folder, "compose.yaml") || has_file(folder, "compose.yml") ||
           has_file(folder, "docker-compose.yaml") || has_file(folder, "docker-compose.yml");
}

static bool has_manifest_suffix(const char *name)
{
    const char *suffix = str_or_empty(strrchr(name, '.'));
    return strcasecmp(suffix, ".yaml") == 0 || strcasecmp(suffix, ".yml") == 0 ||
           strcasecmp(suffix, ".json") == 0;
}

/* The files in such a folder are not what is meant to run. */
static int refuse_unrendered(const char *folder, struct compose_errors *errs)
{
    if (has_file(folder, "Chart.yaml"))
        compose_error_at(errs, folder, 0, 0,
                         "is a Helm chart; render it first: helm template NAME %s | wherry deploy "
                         "-f - NAME",
                         folder);
    else if (has_file(folder, "kustomization.yaml") || has_file(folder, "kustomization.yml") ||
             has_file(folder, "Kustomization"))
        compose_error_at(errs, folder, 0, 0,
                         "has a kustomization; render it first: kubectl kustomize %s | wherry "
                         "deploy -f - STACK",
                         folder);
    else
        return 0;
    return ERR_INVALID;
}

static int is_visible(const struct dirent *entry)
{
    return entry->d_name[0] != '.';
}

/* Not alphasort(), whose order depends on the locale. */
static int by_name(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

static int read_folder(struct kube_input *input, const char *folder, int depth,
                       struct compose_errors *errs);

static int read_entry(struct kube_input *input, const char *path, int depth,
                      struct compose_errors *errs)
{
    struct stat st;
    if (++input->visited > VISITED_MAX || depth > KUBE_FOLDER_DEPTH_MAX) {
        compose_error_at(errs, path, 0, 0,
                         "the directory is too large (limit %d entries, %d levels); specify the "
                         "one that holds the manifests",
                         VISITED_MAX, KUBE_FOLDER_DEPTH_MAX);
        return ERR_INVALID;
    }
    if (lstat(path, &st) == 0 && S_ISDIR(st.st_mode))
        return read_folder(input, path, depth + 1, errs);
    if (!has_manifest_suffix(path))
        return 0;
    if (stat(path, &st) == 0 && !S_ISREG(st.st_mode)) {
        compose_error_at(errs, path, 0, 0, "is not a regular file");
        return ERR_INVALID;
    }
    return read_file(input, path, true, errs);
}

static int read_folder(struct kube_input *input, const char *folder, int depth,
                       struct compose_errors *errs)
{
    struct dirent **entries;
    int rc = refuse_unrendered(folder, errs);
    if (rc < 0)
        return rc;
    const int n = scandir(folder, &entries, is_visible, by_name);
    if (n < 0) {
        compose_error_at(errs, folder, 0, 0, "%s", strerror(errno));
        return ERR_IO;
    }
    for (int i = 0; i < n; i++) {
        cleanup_free char *path =
            str_printf("%s%s%s", folder, str_ends(folder, "/") ? "" : "/", entries[i]->d_name);
        if (rc == 0)
            rc = read_entry(input, path, depth, errs);
        free(entries[i]);
    }
    free(entries);
    return rc;
}

int kube_input_read(struct kube_input *input, const char *name, struct compose_errors *errs)
{
    struct stat st;
    if (str_equal(name, "-") || stat(name, &st) < 0 || !S_ISDIR(st.st_mode))
        return read_file(input, name, false, errs);
    const size_t before = input->sources_n;
    const bool is_compose = kube_input_has_compose_file(name);
    const int rc = is_compose ? 0 : read_folder(input, name, 0, errs);
    if (rc < 0 || input->sources_n > before)
        return rc;
    compose_error_at(errs, name, 0, 0, "is a directory; specify a file in it%s",
                     is_compose ? ", since it has a Compose file"
                                : ", since it has no manifests (*.yaml, *.yml, *.json)");
    return ERR_INVALID;
}

bool kube_input_is_folder_of_manifests(const char *folder)
{
    struct dirent **entries;
    const int n =
        kube_input_has_compose_file(folder) ? -1 : scandir(folder, &entries, is_visible, by_name);
    bool found = false;
    for (int i = 0; i < n; i++) {
        cleanup_free char *path = str_printf("%s/%s", folder, entries[i]->d_name);
        cleanup_buf struct buf text = BUF_INIT;
        struct stat st;
        struct err err;
        found =
            found || (has_manifest_suffix(path) && stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
                      file_read(path, KUBE_INPUT_MAX, &text, &err) == 0 &&
                      kube_is_manifest(text.data, text.len));
        free(entries[i]);
    }
    if (n >= 0)
        free(entries);
    return found;
}

bool kube_input_is_stored(const char *name)
{
    struct stat st;
    return !str_equal(name, "-") &&
           (stat(name, &st) < 0 || !(S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode)));
}

int kube_input_check_pipes(const struct kube_input *input, struct compose_errors *errs)
{
    for (size_t i = 0; i < input->sources_n; i++) {
        const struct kube_source *source = &input->sources[i];
        const char *text = source->text.data;
        if (source->cut || kube_input_is_stored(source->name))
            continue;
        if (kube_text_is_blank(text)) {
            compose_error_at(errs, source->name, 0, 0,
                             "the input is empty; did the command that writes it fail?");
            return ERR_INVALID;
        }
        if (strstr(text, "---\n# Source: ") && !str_ends(text, "\n")) {
            compose_error_at(errs, source->name, 0, 0,
                             "the input ends in the middle of a line, so the output of 'helm "
                             "template' was cut off; if it is complete, end it with a newline");
            return ERR_INVALID;
        }
    }
    return 0;
}

void kube_input_release(struct kube_input *input)
{
    for (size_t i = 0; i < input->sources_n; i++) {
        free(input->sources[i].name);
        buf_release(&input->sources[i].text);
    }
    free(input->sources);
    *input = (struct kube_input){0};
}
