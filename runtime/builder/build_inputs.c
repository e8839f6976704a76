/* SPDX-License-Identifier: Apache-2.0 */
/* The contexts and images that a build starts from. Images reach buildah in the format "dir:" of
 * containers-transports(5), where they are named by the digests of their configs. */
#include "runtime/builder/build_internal.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/image/format/image_json.h"
#include "runtime/image/image_store.h"
#include "runtime/volume/files_sync.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/sendfile.h>

enum {
    CACHED_STEPS_MAX = 256, /* of one image of cache_from */
};

static const char *hex_of(const char *digest)
{
    return digest + strlen("sha256:");
}

static int from_members(struct build *b, const char *name, struct image *ret, struct err *err)
{
    const char *digest = strstr(name, "@sha256:");
    struct image_pull_options pull = {.peers_only = true, .progress = build_on_progress, .arg = b};
    if (image_find(b->rt, name, ret, err) == 0 ||
        (digest && image_find(b->rt, digest + 1, ret, err) == 0))
        return 0;
    int rv = image_pull_with(b->rt, name, &pull, err);
    return rv < 0 ? rv : image_find(b->rt, name, ret, err);
}

/* By digest, as tasks get theirs: a name that somebody gave by hand stays as it is. */
static int from_registry(struct build *b, const char *name, struct image *ret, struct err *err)
{
    struct image_ref ref;
    struct err ignored;
    if (image_ref_parse(name, &ref, err) < 0 ||
        (!*ref.digest && image_resolve(b->rt, name, ref.digest, err) < 0))
        return err->code;
    ref.tag[0] = '\0';
    cleanup_free char *bound = image_ref_format(&ref);
    build_say(b, "pulling %s", name);
    if (image_pull(b->rt, bound, NULL, build_on_progress, b, err) < 0)
        return err->code;
    image_name_bound(b->rt, bound, name, &ignored);
    return image_find(b->rt, bound, ret, err);
}

static int fetch(struct build *b, const char *name, struct image *ret, struct err *err)
{
    struct err ignored;
    bool pull = b->order->pull && !strchr(name, '@');
    if (b->host->check_image && b->host->check_image(b->host->arg, name, err) < 0)
        return err->code;
    if (!pull && from_members(b, name, ret, &ignored) == 0)
        return 0;
    int rv = from_registry(b, name, ret, err);
    if (rv == 0 || !pull || from_members(b, name, ret, &ignored) < 0)
        return rv;
    build_say(b, "warning: %s; using the cluster's copy of the image", err->msg);
    return 0;
}

static int copy_blob(struct build *b, const char *id, const struct image_blob *blob,
                     struct err *err)
{
    cleanup_free char *from = image_store_blob_path(b->rt, blob->digest);
    cleanup_free char *to = str_printf("%s/work/images/%s/%s", b->root, id, hex_of(blob->digest));
    if (builder_room(b->rt) < blob->size)
        return image_store_full(b->rt, err);
    cleanup_close int in = open(from, O_RDONLY | O_CLOEXEC);
    cleanup_close int out = in < 0 ? -1 : open(to, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    ssize_t n = out < 0 ? -1 : 1;
    while (n > 0)
        n = sendfile(out, in, NULL, 1 << 30);
    return n < 0 ? err_errno(err, errno, "copy %s", from) : 0;
}

/* Write an image without its layers, and list it for build_import(). */
static int offer(struct build *b, const char *id, const json_t *manifest, const json_t *config,
                 struct err *err)
{
    cleanup_free char *manifest_text = json_dumps(manifest, JSON_COMPACT);
    cleanup_free char *config_text = json_dumps(config, JSON_COMPACT);
    const char *files[][2] = {{"version", "Directory Transport Version: 1.1\n"},
                              {"manifest.json", manifest_text},
                              {id, config_text}};
    cleanup_free char *folder = str_printf("%s/work/images/%s", b->root, id);
    int rv = file_mkdirs(folder, 0755, err);
    for (size_t i = 0; i < ARRAY_SIZE(files) && rv == 0; i++) {
        cleanup_free char *path = str_printf("%s/%s", folder, files[i][0]);
        rv = file_write_fast(path, files[i][1], strlen(files[i][1]), 0644, err);
    }
    build_word(&b->imports, "%s", id);
    return rv;
}

/* Have @manifest name @config, and write the id of that image to @id. */
static void link_config(json_t *manifest, const json_t *config, char id[DIGEST_HEX + 1])
{
    cleanup_free char *text = json_dumps(config, JSON_COMPACT);
    json_t *blob = json_object_get(manifest, "config");
    unsigned char raw[DIGEST_BYTES];
    digest_of(text, strlen(text), raw);
    hex_encode(raw, sizeof(raw), id);
    json_object_set_new(blob, "digest", json_sprintf("sha256:%s", id));
    json_object_set_new(blob, "size", json_integer((json_int_t)strlen(text)));
}

/* buildah's cache takes only images of the format that it builds. Docker's has no zstd. */
static void label_as_docker(json_t *manifest)
{
    json_auto_t *layers = json_deep_copy(json_object_get(manifest, "layers"));
    for (size_t i = 0; i < json_array_size(layers); i++) {
        json_t *layer = json_array_get(layers, i);
        const char *type = json_string_value(json_object_get(layer, "mediaType"));
        if (!str_ends(type, "tar") && !str_ends(type, "gzip"))
            return;
        json_object_set_new(layer, "mediaType",
                            json_sprintf("application/vnd.docker.image.rootfs.diff.tar%s",
                                         str_ends(type, "gzip") ? ".gzip" : ""));
    }
    json_object_set(manifest, "layers", layers);
    json_object_set_new(manifest, "mediaType", json_string(IMAGE_TYPE_DOCKER_MANIFEST));
    json_object_set_new(json_object_get(manifest, "config"), "mediaType",
                        json_string("application/vnd.docker.container.image.v1+json"));
}

/* The history is optional, but buildah needs a dated entry for each layer. */
static void complete_history(json_t *config, size_t layers)
{
    json_t *history = json_object_get(config, "history");
    size_t dated = 0;
    for (size_t i = 0; i < json_array_size(history); i++) {
        const json_t *step = json_array_get(history, i);
        dated +=
            json_object_get(step, "created") && !json_is_true(json_object_get(step, "empty_layer"));
    }
    if (dated == layers)
        return;
    history = json_array();
    while (layers-- > 0)
        json_array_append_new(history, json_pack("{ss}", "created", "1970-01-01T00:00:00Z"));
    json_object_set_new(config, "history", history);
}

static void drop_last(json_t *array)
{
    json_array_remove(array, json_array_size(array) - 1);
}

/* buildah's cache is an image for each step, found by its history. Make those of the last stage of
 * a finished image. Their settings (ENV, USER) are unknown, but buildah works them out again for
 * the next step. The marks see to it that there is one, so none of these ever becomes a result. */
static int offer_steps(struct build *b, json_t *manifest, json_t *config, struct err *err)
{
    char id[DIGEST_HEX + 1];
    json_t *history = json_object_get(config, "history");
    json_object_set_new(config, "config", json_object());
    for (int i = 0; i < CACHED_STEPS_MAX && json_array_size(history) > 0; i++) {
        const json_t *step = json_array_get(history, json_array_size(history) - 1);
        const char *text = str_or_empty(json_string_value(json_object_get(step, "created_by")));
        if (i == 0 && !strstr(text, BUILD_MARK_END))
            return 0;
        link_config(manifest, config, id);
        if (i > 0 && offer(b, id, manifest, config, err) < 0)
            return err->code;
        if (strstr(text, BUILD_MARK_BEGIN))
            return 0;
        if (!json_is_true(json_object_get(step, "empty_layer"))) {
            drop_last(json_object_get(manifest, "layers"));
            drop_last(json_object_get(json_object_get(config, "rootfs"), "diff_ids"));
        }
        drop_last(history);
    }
    return 0;
}

/* The ONBUILD steps of the input @name become steps of the Dockerfile, so that they are rewritten
 * like the others. buildah would run them as they are. */
static int take_triggers(struct build *b, const char *name, json_t *settings, struct err *err)
{
    const json_t *list = json_object_get(settings, "OnBuild");
    size_t n = json_array_size(list);
    if (n == 0)
        return 0;
    if (!b->order->recipe.whole_context)
        return err_set(err, ERR_CONFLICT,
                       "the ONBUILD steps of %.100s require the full build context", name);
    cleanup_free const char **triggers = mem_alloc(n + 1, sizeof(*triggers));
    for (size_t i = 0; i < n; i++)
        triggers[i] = str_or_empty(json_string_value(json_array_get(list, i)));
    int rv = dockerfile_add_triggers(&b->file, name, triggers, err);
    json_object_del(settings, "OnBuild");
    return rv;
}

/* Find the image @name, and offer it unless the cache has it. @input is what the Dockerfile calls
 * it; "": it is for cache_from. */
static int gather_image(struct build *b, const char *name, const char *input,
                        struct build_base *base, struct err *err)
{
    const bool as_cache = !*input;
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_buf struct buf config_text = BUF_INIT;
    json_auto_t *manifest = NULL;
    json_auto_t *config = NULL;
    struct image_manifest blobs;
    if (fetch(b, name, &base->image, err) < 0 ||
        image_store_read(b->rt, base->image.digest, &text, err) < 0 ||
        image_manifest_parse(text.data, text.len, &blobs, err) < 0 ||
        image_store_read(b->rt, blobs.config.digest, &config_text, err) < 0 ||
        image_json_load("manifest", text.data, text.len, &manifest, err) < 0 ||
        image_json_load("config", config_text.data, config_text.len, &config, err) < 0)
        return err->code;
    if (as_cache && !strstr(config_text.data, BUILD_MARK_END))
        return err_set(err, ERR_UNSUPPORTED,
                       "%.100s has no build cache: it was not built by Wherry with cache_from",
                       name);
    if (!as_cache) { /* see generate_settings.c */
        json_t *settings = json_object_get(config, "config");
        if (take_triggers(b, input, settings, err) < 0)
            return err->code;
        json_object_del(settings, "Volumes");
        json_object_del(settings, "ExposedPorts");
        base->shell = json_dumps(json_object_get(settings, "Shell"), JSON_COMPACT);
    }
    label_as_docker(manifest);
    complete_history(config, blobs.layers_n);
    link_config(manifest, config, base->id);
    cleanup_free char *mark = str_printf("%s/%s", b->cache, base->id);
    if (file_exists(mark))
        return 0;
    int rv = offer(b, base->id, manifest, config, err);
    for (size_t i = 0; i < blobs.layers_n && rv == 0; i++)
        rv = copy_blob(b, base->id, &blobs.layers[i], err);
    return rv == 0 && as_cache ? offer_steps(b, manifest, config, err) : rv;
}

static int gather_folder(struct build *b, const char *digest, const char *name, struct err *err)
{
    cleanup_free char *folder = str_printf("%s/work/%s", b->root, name);
    if (!image_digest_valid(str_or_empty(digest)))
        return err_set(err, ERR_INVALID,
                       "invalid build request: the digest of a build context is malformed");
    int rv = file_mkdirs(folder, 0755, err);
    return rv < 0 ? rv : files_unpack(b->rt, digest, folder, build_on_progress, b, err);
}

static int gather_input(struct build *b, size_t i, struct err *err)
{
    const struct recipe *recipe = &b->order->recipe;
    const char *name = b->file.inputs[i].name;
    const char *image = pair_get(recipe->images, recipe->images_n, name);
    struct build_base *base = &b->bases[i];
    base->folder = pair_get(recipe->folders, recipe->folders_n, name);
    if (!base->folder)
        return gather_image(b, image ? image : name, name, base, err);
    snprintf(base->id, sizeof(base->id), "wherry-context-%zu", i);
    return gather_folder(b, base->folder, base->id, err);
}

int build_gather(struct build *b, struct err *err)
{
    cleanup_of(build_result) struct build_result last = {0};
    bool warm = !b->new_cache && builder_last(b->rt, b->order->stack, b->order->image, &last);
    b->bases = mem_alloc(DOCKERFILE_PARTS_MAX, sizeof(*b->bases)); /* ONBUILD may add inputs */
    for (size_t i = 0; i < b->file.inputs_n; i++)
        if (gather_input(b, i, err) < 0)
            return err_wrap(err, "%s:%lld", b->file.name, (long long)b->file.inputs[i].line);
    for (size_t i = 0; !b->order->no_cache && !warm && i < b->order->cache_from_n; i++) {
        struct build_base base = {0};
        if (gather_image(b, str_or_empty(b->order->cache_from[i]), "", &base, err) < 0)
            build_say(b, "continuing without cache_from: %s", err->msg);
        image_release(&base.image);
    }
    if (*str_or_empty(b->order->archive))
        return build_place_unpacked(b, err);
    return gather_folder(b, b->order->recipe.context, "context", err);
}

int build_import(struct build *b, struct err *err)
{
    for (size_t i = 0; i < b->imports.n; i++) {
        cleanup_free char *source = str_printf("dir:/work/images/%s", b->imports.items[i]);
        cleanup_free char *mark = str_printf("%s/%s", b->cache, b->imports.items[i]);
        if (build_command(b, (char *[]){"pull", "--quiet", source, NULL}, false, err) < 0 ||
            file_write_fast(mark, "", 0, 0600, err) < 0)
            return err->code;
    }
    return 0;
}
