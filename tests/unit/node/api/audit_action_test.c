/* SPDX-License-Identifier: Apache-2.0 */
/* Every API method has a rule in audit_action.c, or a reason here why it needs none. */
#include "tests/unit/store/world.h"

#include "node/api/api.h"
#include "node/api/audit/audit_action.h"

/* The methods that viewers may call are not listed, because they act on nothing. Logging in
 * and out are changes. */
static const struct {
    const char *reason;
    const char *methods; /* each between spaces */
} without_rule[] = {
    {"it changes the state in its caller's name, which gives an event (default_event.h)",
     " cluster.leave cluster.set token.create token.remove token.rotate quota.set quota.remove"
     " key.rotate lock.set ca.rotate ca.finish node.set node.hold node.label node.remove"
     " stack.deploy stack.remove stack.act stack.rollback stack.rollback_data git.add git.set"
     " git.webhook git.sync git.pause git.resume git.remove service.scale service.act slot.act"
     " task.move task.stop notify.add notify.remove offsite.set offsite.remove offsite.request"
     " offsite.cluster_start offsite.restore offsite.restore_stack offsite.cancel push.manifest"
     " push.remove issuer.set issuer.rotate ingress.address ingress.set ingress.pause"
     " ingress.weight site.renew registry.set registry.remove content.set content.remove"
     " age.create network.create network.remove egress.set egress.remove path.home dns.set"
     " dns.remove container.act volume.home volume.move volume.replace volume.promote"
     " user.invite user.logout user.set user.remove page.publish "},
    {"it deploys by further calls with its caller's token", " compose.start "},
    {"there is no trail yet; the join token that it creates or uses is recorded",
     " cluster.init cluster.join cluster.restore offsite.cluster_restore "},
    {"it stores bytes that do nothing until a recorded call uses them",
     " files.upload files.put files.fetch image.upload container.upload push.offer push.blob "},
    {"it continues a call that was recorded",
     " session.read session.write session.end container.read container.job offsite.read"
     " image.progress compose.progress "},
    {"nodes call it to finish a push, which is recorded", " push.keep push.rename "},
    {"it changes nothing, and reads no key and no user's files",
     " user.list"
     " token.list notify.list node.discover offsite.probe offsite.snapshots offsite.files"
     " offsite.cluster_status backup.list compose.inspect files.path files.compare push.similar"
     " network.check network.ports network.routes egress.blocked path.check container.diff"
     " container.look container.idle docker.inspect volume.list volume.inspect volume.locate"
     " volume.files storage.survey snapshot.list debug.stalls template.start "},
};

static int count_reasons(const char *method)
{
    cleanup_free char *word = str_printf(" %s ", method);
    int n = 0;
    for (size_t i = 0; i < ARRAY_SIZE(without_rule); i++)
        n += strstr(without_rule[i].methods, word) != NULL;
    return n;
}

static bool has_rule(const char *method)
{
    for (const struct audit_rule *rule = audit_rules; rule->method; rule++)
        if (str_equal(rule->method, method))
            return true;
    return false;
}

static void every_method_is_classified_once(void **state)
{
    size_t n, wrong = 0;
    const struct verb *verbs = api_verbs(&n);
    (void)state;
    for (const struct verb *v = verbs; v < verbs + n; v++) {
        if (has_rule(v->name) + count_reasons(v->name) + !!(v->flags & VERB_VIEWER) == 1)
            continue;
        print_error("%s needs either a rule in audit_action.c or a reason in this test\n", v->name);
        wrong++;
    }
    assert_int_equal(wrong, 0);
}

/* The daemon aborts on a field that does not exist, is secret, or cannot be printed. */
static void every_rule_fits_its_request(void **state)
{
    (void)state;
    for (const struct audit_rule *rule = audit_rules; rule->method; rule++) {
        const struct verb *verb = api_verb(rule->method);
        assert_non_null(verb);
        assert_true(!rule->kind == !rule->object);
        cleanup_free char *request = mem_alloc(1, verb->request->size);
        for (size_t i = 0; i < verb->request->fields_n; i++)
            if (rule->only && str_equal(verb->request->fields[i].name, rule->only))
                request[verb->request->fields[i].offset] = 1; /* a flag or a number */
        cleanup_free struct audit_action *action = audit_action_new(verb, request);
        assert_true(action && action->rule == rule);
    }
}

static void an_action_is_short_plain_text(void **state)
{
    cleanup_free char *path = str_printf("/a\n\033[2J%05000d", 0);
    cleanup_free struct audit_action *action = audit_action_new(
        api_verb("container.copy_in"), &(struct container_copy_in_request){.path = path});
    (void)state;
    assert_true(str_starts(action->text, "files copied to /a??[2J000"));
}

static void pieces_and_dry_runs_are_no_actions(void **state)
{
    (void)state;
    assert_null(
        audit_action_new(api_verb("backup.read"), &(struct backup_read_request){.id = "1"}));
    assert_null(
        audit_action_new(api_verb("image.prune"), &(struct image_prune_request){.dry_run = true}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_method_is_classified_once),
        cmocka_unit_test(every_rule_fits_its_request),
        cmocka_unit_test(an_action_is_short_plain_text),
        cmocka_unit_test(pieces_and_dry_runs_are_no_actions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
