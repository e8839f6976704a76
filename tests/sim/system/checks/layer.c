/* SPDX-License-Identifier: Apache-2.0 */
/* What a program has written outside its volumes is kept, unless a person replaces its container.
 */
#include "tests/sim/system/data.h"
#include "tests/sim/system/releases.h"

static struct layer_file {
    char id[33]; /* of the container; "": this place is free */
    char row[64];
    struct permit_object who;
    struct permit permit; /* a copy of one that has applied while the container was there */
} layer_files[BOXES];

static void permit_new_container(int stack, int role, const struct step *step)
{
    const struct permit *permit = permit_grant(PERMIT_NEW_CONTAINER, OF_SERVICE(stack, role), step);
    for (struct layer_file *f = layer_files; f < layer_files + BOXES; f++)
        if (*f->id && f->who.stack == stack && f->who.role == role &&
            box_find(f->who.machine, f->id))
            f->permit = *permit;
}

static void on_layer_deploy(const struct stack_file *file, const struct step *step)
{
    for (int role = 0; role < SERVICES; role++)
        if (guarantees_may_change(file, role))
            permit_new_container(file->stack, role, step);
}

static void on_layer_step(const struct step *step)
{
    const struct action *action = step->action;
    const enum permit_kind kind = action->group == DISASTERS ? PERMIT_LOST_DISK : PERMIT_DELETED;
    FOR_EACH_SERVICE (stack, role)
        if ((action->effects & (ROLLS_BACK | REMOVES | UPDATES) ||
             action->needs & (SCALABLE | A_PAUSED_ROLLOUT)) &&
            step_concerns(step, stack, role))
            permit_new_container(stack, role, step);
    for (struct layer_file *f = layer_files; f < layer_files + BOXES; f++)
        if ((action->effects & DELETES && f->who.machine == step->about.node) ||
            action->group == DISASTERS)
            f->permit.kind = kind;
}

static void write_layer_file(const struct box *b, struct permit_object who)
{
    struct layer_file *place = NULL;
    for (struct layer_file *f = layer_files; f < layer_files + BOXES; f++) {
        if (str_equal(f->id, b->id) && !f->permit.kind)
            return;
        place = *f->id ? place : f;
    }
    if (!place)
        return;
    *place = (struct layer_file){.who = who};
    str_fill(place->id, sizeof(place->id), b->id);
    snprintf(place->row, sizeof(place->row), "%s at %lld\n", b->id, (long long)world->now_ms);
    cleanup_free char *path = str_printf("/data/rows-%lld", (long long)world->now_ms);
    program_write_text(b, path, place->row);
}

/* Programs write only while nobody is about to replace them, so that their files can be judged. */
static void write_layer_files(void)
{
    FOR_EACH_SERVICE (stack, role)
        for (const struct box *b = NULL; (b = next_running(role_title(stack, role), b));)
            if (b->serves && !b->stop_due_ms && !b->paused &&
                releases_service(stack, role, b->does.release)->features & FEATURE(WRITES_LAYER) &&
                !permit_find(PERMIT(NEW_CONTAINER), OF_SERVICE(stack, role)))
                write_layer_file(b, ON_MACHINE(stack, role, b->machine));
}

/* A live move takes the files along. */
static void follow_live_move(const struct box *b, struct permit_object who)
{
    for (const struct box *old = world->boxes; old < world->boxes + world->boxes_n; old++)
        for (struct layer_file *f = layer_files; f < layer_files + BOXES; f++)
            if (*f->id && old != b && old->memory == b->memory && str_equal(f->id, old->id)) {
                str_fill(f->id, sizeof(f->id), b->id);
                f->who = who;
            }
}

static void judge_layer_files(void)
{
    for (struct layer_file *f = layer_files; f < layer_files + BOXES; f++) {
        if (!*f->id || box_find(f->who.machine, f->id))
            continue;
        if (violates(CHECK_LAYER_KEPT, data_is_on_a_disk(f->row),
                     f->permit.kind ? &f->permit : NULL))
            violation("deletes-written-files", "what %s of %s wrote is on no disk any more", f->id,
                      role_title(f->who.stack, f->who.role));
        *f->id = '\0';
    }
}

const struct watcher layer_watcher = {.on_step = on_layer_step,
                                      .on_deploy = on_layer_deploy,
                                      .on_census = write_layer_files,
                                      .on_start = follow_live_move,
                                      .at_rest = judge_layer_files};
