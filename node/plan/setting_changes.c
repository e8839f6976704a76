/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/setting_changes.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/text/drawn_secret.h"
#include "node/plan/dangers.h"
#include "node/plan/mask_passwords.h"
#include "node/plan/plan_facts.h"
#include "store/secret/secret_variable.h"

/* --- variables -------------------------------------------------------------------------------- */

/* One variable of a spec, and what another spec has for it. */
struct compared_variable {
    char *name;
    const char *value;
    const char *other; /* NULL: it lacks the variable */
};

typedef bool (*variable_test)(const struct compared_variable *v);

/* The name of the first variable of @spec that has a value and passes @test, or NULL. */
static char *find_variable(const struct spec *spec, const struct spec *other, variable_test test)
{
    for (size_t i = 0; i < spec->environment_n; i++) {
        const char *entry = str_or_empty(spec->environment[i]), *equals = strchr(entry, '=');
        if (!equals || !equals[1] ||
            (i < other->environment_n && str_equal(entry, other->environment[i])))
            continue;
        cleanup_free char *name = str_printf("%.*s", (int)(equals - entry), entry);
        const struct compared_variable v = {name, equals + 1, spec_variable_value(other, name)};
        if (!str_equal(v.value, v.other) && test(&v))
            return steal(&name);
    }
    return NULL;
}

static bool has_variable(const struct spec *spec, const struct spec *other, variable_test test)
{
    cleanup_free char *name = find_variable(spec, other, test);
    return name != NULL;
}

static bool is_credential(const struct compared_variable *v)
{
    return variable_is_credential(v->name, v->value);
}

static bool is_lacking(const struct compared_variable *v)
{
    return !*str_or_empty(v->other);
}

static bool is_lacking_credential(const struct compared_variable *v)
{
    return has_url_password(v->value) ? !has_url_password(v->other)
                                      : is_credential(v) && is_lacking(v);
}

static bool is_replaced_credential(const struct compared_variable *v)
{
    return is_credential(v) && !is_lacking(v);
}

/* True if @new is @old without a part of it. */
static bool is_cut(const char *old, const char *new)
{
    size_t same = 0;
    while (new[same] && new[same] == old[same])
        same++;
    return strlen(new) < strlen(old) && str_ends(old + same, new + same);
}

static bool is_cut_variable(const struct compared_variable *v)
{
    return v->other && is_cut(v->value, v->other);
}

static bool has_cut_word(char *const *old, size_t old_n, char *const *new, size_t new_n)
{
    for (size_t i = 0; i < old_n; i++) {
        bool is_kept = names_include(new, new_n, old[i]), was_cut = new_n < old_n;
        for (size_t k = 0; k < new_n && !is_kept; k++)
            was_cut |= is_cut(str_or_empty(old[i]), str_or_empty(new[k]));
        if (!is_kept && was_cut)
            return true;
    }
    return false;
}

/* --- what a change does to a service ---------------------------------------------------------- */

typedef bool (*spec_test)(const struct spec *old, const struct spec *new);

static bool differs_at_all(const struct spec *old, const struct spec *new)
{
    return !record_equal(&spec_type, old, new);
}

/* This is what a variable without a value leaves behind. */
static bool has_gap(const struct spec *old, const struct spec *new)
{
    return has_variable(old, new, is_cut_variable) ||
           has_cut_word(old->command, old->command_n, new->command, new->command_n) ||
           has_cut_word(old->entrypoint, old->entrypoint_n, new->entrypoint, new->entrypoint_n);
}

static bool loses_text(const struct spec *old, const struct spec *new)
{
    return has_gap(old, new) || has_variable(old, new, is_lacking);
}

static bool replaces_credential(const struct spec *old, const struct spec *new)
{
    return has_variable(old, new, is_replaced_credential);
}

static bool loses_or_replaces(const struct spec *old, const struct spec *new)
{
    return has_variable(old, new, is_lacking) || replaces_credential(old, new);
}

static bool any_service(const struct stack_comparison *c, spec_test test)
{
    FOR_EACH_IN_STACK (old, &c->before) {
        const struct service *new = stack_comparison_successor(c, old);
        /* It may have been renamed together with its image. */
        if (new ? test(&old->spec, &new->spec) : test == differs_at_all)
            return true;
    }
    return false;
}

/* --- the sources of values -------------------------------------------------------------------- */

static bool is_file_input(const char *name)
{
    return strchr(str_or_empty(name), '/');
}

/* What the last deploy has used, and this one asks for in vain. */
static bool report_unset(const struct stack_comparison *c, const struct stack_inputs *had,
                         const struct deploy_files *files)
{
    cleanup_buf struct buf names = BUF_INIT;
    size_t n = 0;
    for (size_t i = 0; i < files->unset_n; i++)
        if (!had->is_known || names_include(had->names, had->names_n, files->unset[i]))
            buf_printf(&names, "%s%s", n++ > 0 ? ", " : "", str_or_empty(files->unset[i]));
    /* Earlier releases did not record their inputs, so only the result can tell. */
    if (n == 0 || !any_service(c, had->is_known ? differs_at_all : loses_text))
        return false;
    dangers_add(c->plan, DEPLOY_DANGEROUS, REASON_SETTING_LOST, c->stack,
                "%.300s %s empty or missing now, but %s when stack %s was last deployed",
                names.data, n > 1 ? "are" : "is",
                had->is_known ? "had a value" : "may have had a value", c->stack);
    return true;
}

/* An unset variable that may be a misspelling of @dropped, or NULL. Files often ask for optional
 * passwords, so only another password is taken for one of those. */
static const char *find_misspelling(const struct deploy_files *files, const char *dropped)
{
    for (size_t i = 0; i < files->unset_n; i++) {
        const char *name = str_or_empty(files->unset[i]);
        if (!is_file_input(name) &&
            (!drawn_secret_key_is_credential(name) || drawn_secret_key_is_credential(dropped)))
            return name;
    }
    return NULL;
}

/* True if the deploy uses a file that the last one did not, or without @is_file such a variable. */
static bool has_new_input(const struct stack_inputs *had, const struct stack_inputs *has,
                          bool is_file)
{
    for (size_t i = 0; i < has->names_n; i++)
        if (is_file_input(has->names[i]) == is_file &&
            !names_include(had->names, had->names_n, has->names[i]))
            return true;
    return false;
}

/* What the last deploy has used, and this one does not ask for. */
static bool report_dropped(const struct stack_comparison *c, const struct stack_inputs *had,
                           const struct deploy_files *files)
{
    const bool has_new_file = has_new_input(had, &files->inputs, true);
    const bool has_new_variable = has_new_input(had, &files->inputs, false);
    const bool is_replaced = any_service(c, replaces_credential);
    const bool is_lost = has_new_file ? is_replaced : any_service(c, loses_or_replaces);
    const bool leaves_gap = any_service(c, has_gap);
    for (size_t i = 0; i < had->names_n; i++) {
        const char *name = str_or_empty(had->names[i]);
        if (names_include(files->inputs.names, files->inputs.names_n, name))
            continue;
        const char *typo =
            leaves_gap && !is_file_input(name) ? find_misspelling(files, name) : NULL;
        if (typo)
            dangers_add(c->plan, DEPLOY_DANGEROUS, REASON_SETTING_LOST, c->stack,
                        "%s is empty or missing, and %s, which had a value, is no longer used",
                        typo, name);
        else if (is_file_input(name)
                     ? is_lost
                     : drawn_secret_key_is_credential(name) && is_replaced && !has_new_variable)
            dangers_add(c->plan, DEPLOY_DANGEROUS, REASON_SETTING_LOST, c->stack,
                        "%s is no longer read, and services lose values that they had when stack "
                        "%s was last deployed",
                        name, c->stack);
        else
            continue;
        return true;
    }
    return false;
}

/* --- passwords and secrets -------------------------------------------------------------------- */

/* The length of "app_db" in the version "app_db@3". */
static int secret_name_length(const struct content_ref *ref)
{
    return (int)strcspn(str_or_empty(ref->source), "@");
}

/* The version of the same secret as @wanted that @spec has, or NULL. */
static const struct content_ref *find_version(const struct spec *spec,
                                              const struct content_ref *wanted)
{
    for (size_t i = 0; spec->secrets && i < spec->secrets_n; i++)
        if (strncmp(str_or_empty(spec->secrets[i].source), str_or_empty(wanted->source),
                    (size_t)secret_name_length(wanted) + 1) == 0)
            return &spec->secrets[i];
    return NULL;
}

/* An encrypted env file makes a secret of each variable, also of a log level. */
static bool holds_credential(const struct content_ref *ref)
{
    return !content_ref_is_variable(ref) || drawn_secret_key_is_credential(ref->variable);
}

enum secret_value {
    SECRET_VALUE_EMPTY,
    SECRET_VALUE_GIVEN,
    SECRET_VALUE_GENERATED,
};

void setting_changes_note_secret(const struct content *content, struct plan_facts *facts)
{
    /* An editor leaves a line ending. */
    if (content->kind == CONTENT_SECRET && content->size <= 1 && content->generate == 0)
        LIST_ADD(facts->empty_secrets) = content_source(content);
}

/* Note the versions of secrets that @spec has, and @other has not. */
static void note_own_secrets(struct store *store, const struct spec *spec, const struct spec *other,
                             struct plan_facts *facts)
{
    for (const struct content_ref *s = spec->secrets; s && s < spec->secrets + spec->secrets_n;
         s++) {
        const struct content_ref *same = find_version(other, s);
        cleanup_free char *name = content_row_name(CONTENT_SECRET, str_or_empty(s->source));
        cleanup_of(content) struct content content = {0};
        if (!(same && str_equal(same->source, s->source)) &&
            store_find(store, TABLE_CONTENT, name, &content) == 0)
            setting_changes_note_secret(&content, facts);
    }
}

void setting_changes_note_stored(struct store *store, const struct deploy_request *request,
                                 struct plan_facts *facts)
{
    for (size_t i = 0; i < request->services_n; i++) {
        const struct deploy_spec *new = &request->services[i];
        cleanup_of(service) struct service old = {0};
        if (store_find_service(store, request->name, new->name, &old) < 0)
            continue;
        note_own_secrets(store, &old.spec, &new->spec, facts);
        note_own_secrets(store, &new->spec, &old.spec, facts);
    }
}

static enum secret_value value_of_secret(const struct stack_comparison *c,
                                         const struct content_ref *ref)
{
    cleanup_free char *name = content_row_name(CONTENT_SECRET, str_or_empty(ref->source));
    cleanup_of(content) struct content content = {0};
    if (c->facts && names_include(c->facts->empty_secrets, c->facts->empty_secrets_n, ref->source))
        return SECRET_VALUE_EMPTY;
    store_find(c->states->before, TABLE_CONTENT, name, &content);
    return content.generate > 0 ? SECRET_VALUE_GENERATED : SECRET_VALUE_GIVEN;
}

static bool was_in_use(const struct stack_comparison *c, const struct content_ref *ref)
{
    FOR_EACH_IN_STACK (s, &c->before)
        if (find_version(&s->spec, ref))
            return true;
    return false;
}

/* A new image may do without a file, unless its service still names that. */
static bool may_be_obsolete(const struct content_ref *ref, const struct spec *old,
                            const struct spec *new)
{
    return !content_ref_is_variable(ref) && !spec_has_same_image(old, new) &&
           !spec_mentions_path(new, str_or_empty(ref->target));
}

/* The variable or the secret with a credential that @new lacks, in words; or NULL. With @needed,
 * only one that the program probably still needs. */
static char *describe_lost(const struct stack_comparison *c, const struct spec *old,
                           const struct spec *new, bool needed)
{
    cleanup_free char *name = find_variable(old, new, is_lacking_credential);
    if (name && *str_or_empty(spec_variable_value(new, name)))
        return str_printf("the password in %s", name);
    if (name)
        return steal(&name);
    for (const struct content_ref *s = old->secrets; s && s < old->secrets + old->secrets_n; s++)
        if (holds_credential(s) && !find_version(new, s) &&
            !(needed && may_be_obsolete(s, old, new)) &&
            value_of_secret(c, s) != SECRET_VALUE_EMPTY)
            return str_printf("secret %.*s", secret_name_length(s), s->source);
    return NULL;
}

static void compare_credentials(const struct stack_comparison *c, const struct service *old,
                                const struct service *new)
{
    const struct spec *spec = &new->spec;
    const struct content_ref *generated = NULL;
    bool gains_secret = false;
    for (const struct content_ref *s = spec->secrets; s && s < spec->secrets + spec->secrets_n;
         s++) {
        const struct content_ref *was = find_version(&old->spec, s);
        if (was && str_equal(was->source, s->source))
            continue;
        const enum secret_value value = value_of_secret(c, s);
        if (was && value == SECRET_VALUE_EMPTY && holds_credential(s) &&
            value_of_secret(c, was) != SECRET_VALUE_EMPTY)
            stack_comparison_report(c, DEPLOY_DANGEROUS, REASON_SETTING_LOST, new,
                                    ": secret %.*s is empty now, but had a value",
                                    secret_name_length(s), s->source);
        if (!was && value == SECRET_VALUE_GENERATED && !was_in_use(c, s))
            generated = s;
        gains_secret |= !was && value != SECRET_VALUE_EMPTY;
    }
    cleanup_free char *lost = describe_lost(c, &old->spec, spec, !generated);
    if (lost && generated)
        stack_comparison_report(c, DEPLOY_DANGEROUS, REASON_SETTING_LOST, new,
                                " gets the newly generated secret %.*s instead of %s; a database "
                                "would not know it",
                                secret_name_length(generated), generated->source, lost);
    /* If the service gains a credential, that has only moved. */
    else if (lost && !gains_secret && !has_variable(spec, &old->spec, is_lacking_credential))
        stack_comparison_report(c, DEPLOY_DANGEROUS, REASON_SETTING_LOST, new,
                                ": %s is empty or missing now, but had a value", lost);
}

void setting_changes_find(const struct stack_comparison *c, const struct deploy_files *files)
{
    cleanup_of(stack) struct stack stack = {0};
    if (store_find(c->states->before, TABLE_STACK, str_or_empty(c->stack), &stack) < 0)
        return;
    /* The source says more than each of its effects. A partial deploy reads only some sources. */
    if (report_unset(c, &stack.inputs, files) ||
        (files->unselected_n == 0 && report_dropped(c, &stack.inputs, files)))
        return;
    FOR_EACH_IN_STACK (old, &c->before) {
        const struct service *new = stack_comparison_successor(c, old);
        if (new)
            compare_credentials(c, old, new);
    }
}
