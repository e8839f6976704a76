/* SPDX-License-Identifier: Apache-2.0 */
/* Previews: what they get of production, who sees them, and when they yield. */
#include "stage.h"

#include "base/fs/file.h"

#define ADD       "git add --previews * --preview-domain preview.shop.test"
#define URL       " shop https://git.test/shop"
#define IDENTITY  "SERVICE: '${COMPOSE_PROJECT_NAME}'"
#define WEB(keys) "services:\n  web: {image: web, environment: {" IDENTITY "}" keys "}\n"

enum {
    NOT_FOUND = 3,
    DENIED = 6,
};

static const char *as_tenant;

static void begin(const char *files)
{
    form_cluster_of(1);
    git_push("shop", NULL, files);
    git_push("shop", "cart", files);
}

static void admit_customer(void)
{
    as_tenant = str_printf("-H 10.0.0.1 --token %s",
                           must_succeed(user_command_run(N1, "token create -q --role deployer "
                                                             "--stack shop --domain shop.test")));
}

static bool is_for(const char *stack, const char *whom)
{
    const struct box *box = next_running(stack, NULL);
    return box && running(stack) == 1 && str_equal(box->does.meant_for, whom);
}

/* --- variables and schedules ------------------------------------------------------------------ */

STAGED_RUN(previews_get_their_own_env_file_wherever_it_is_read)
{
    begin(WEB(", env_file: .env") "--- .env\nFOR=production\n--- .env.preview\nFOR=preview\n");
    succeeds(N1, ADD URL);
    within(30, is_for("shop-cart", "preview") && is_for("shop", "production"));
}

STAGED_RUN(previews_prefer_their_variables_to_those_of_production)
{
    static const char file[] =
        "services: {web: {image: web, environment: {" IDENTITY ", FOR: $FOR, TZ: $ZONE}}}\n"
        "--- .env.preview\n\xef\xbb\xbf"
        "export FOR=preview\r\n";
    begin(file);
    succeeds(N1, ADD " -e FOR=production -e ZONE=UTC -e UNUSED=1" URL);
    within(30, is_for("shop-cart", "preview") && is_for("shop", "production"));
    within(30, lines(succeeds(N1, "git ls"), "uses production's value of ZONE;"));
    succeeds(N1, "git set shop --preview-env FOR=staging --preview-env ZONE=CET");
    within(60, is_for("shop-cart", "staging") && is_for("shop", "production"));
    within(30, !lines(succeeds(N1, "git ls"), "uses production's value"));
}

static bool warns_of(const char *file)
{
    return lines(succeeds(N1, "git ls"), "reads production's %s; add %s.preview ", file, file) == 1;
}

STAGED_RUN(previews_are_warned_of_each_secret_file_until_it_is_replaced)
{
    static const char *const names[] = {"url.txt", "prod.vars", "conf/secrets.yml", "mounted.env",
                                        "app/.env.production"};
    static const char files[] = WEB(
        ", env_file: prod.vars, secrets: [url], configs: [plain, settings],"
        " volumes: ['./mounted.env:/m:ro', './app:/app:ro']") "secrets: {url: {file: ./url.txt}}\n"
                                                              "configs: {plain: {file: "
                                                              "nginx.conf}, settings: {file: "
                                                              "conf/secrets.yml}}\n"
                                                              "--- url.txt\nproduction\n--- "
                                                              "prod.vars\nFOR=production\n--- "
                                                              "nginx.conf\nx\n"
                                                              "--- conf/secrets.yml\nx\n--- "
                                                              "mounted.env\nx\n--- "
                                                              "app/.env.production\nx\n"
                                                              "--- app/.env.example\nx\n";
    const char *with_own = files;
    begin(files);
    succeeds(N1, ADD URL);
    within(30, lines(succeeds(N1, "git ls"), "^shop-cart .*deployed"));
    expect(lines(succeeds(N1, "git ls"), "production's") == ARRAY_SIZE(names));
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        expect(warns_of(names[i]));
        with_own = str_printf("%s--- %s.preview\nFOR=preview\n", with_own, names[i]);
    }
    git_push("shop", "cart", with_own);
    succeeds(N1, "git sync shop");
    within(60, is_for("shop-cart", "preview") && is_for("shop", "production"));
    within(30, !lines(succeeds(N1, "git ls"), "production's"));
    expect(lines(succeeds(N1, "secret ls"), "^shop-cart_url .* 12 B"));
}

STAGED_RUN(previews_are_warned_of_a_secret_in_a_manifest)
{
    begin("{}\n--- k8s/db.yaml\napiVersion: v1\nkind: Secret\nmetadata: {name: db}\n"
          "stringData: {URL: production}\n"
          "--- k8s/web.yaml\napiVersion: v1\nkind: Pod\nmetadata: {name: web}\n"
          "spec: {containers: [{name: web, image: web, envFrom: [{secretRef: {name: db}}]}]}\n");
    succeeds(N1, ADD " --dir k8s" URL);
    within(30, warns_of("db.yaml"));
    expect(lines(succeeds(N1, "git ls"), "production's") == 1);
}

static int preview_runs;

static void count_preview_runs(struct box *box)
{
    preview_runs += str_equal(box->does.service, "shop-cart");
}

STAGED_RUN(previews_run_scheduled_jobs_only_if_asked)
{
    begin("services: {mail: {image: mail, environment: {" IDENTITY ", DOES: once},"
          " deploy: {mode: replicated-job}, x-wherry: {schedule: '@every 30s'}}}\n");
    programs_on_start = count_preview_runs;
    succeeds(N1, ADD URL);
    pass_time(120000);
    expect(preview_runs == 0 && lines(succeeds(N1, "git ls"), "^shop-cart +.no site. .*deployed"));
    succeeds(N1, "git set shop --preview-schedules");
    within(120, preview_runs > 0);
}

/* --- sites ------------------------------------------------------------------------------------ */

STAGED_RUN(previews_give_the_main_name_to_the_shortest_host)
{
    begin("services:\n"
          "  api: {image: api, x-wherry: {ingress: 'http://api.shop.test:80'}}\n"
          "  web: {image: web, x-wherry: {ingress: 'http://shop.test:80'}}\n");
    succeeds(N1, ADD URL);
    within(30, lines(succeeds(N1, "ingress ls"), "/cart.preview.shop.test.* shop-cart.web"));
    expect(lines(succeeds(N1, "ingress ls"), "/api--cart.preview.shop.test.* shop-cart.api"));
}

STAGED_RUN(previews_use_the_sign_in_of_production_and_no_other)
{
    static const char file[] = WEB(
        ", volumes: ['/etc/localtime:/etc/localtime:ro'], x-wherry: {ingress: {host: shop.test,"
        " port: 80, certificate: cluster, forward-auth: {service: auth.%s, port: 80, path: /v}}}");
    begin(str_printf(file, "gate"));
    file_write_fast(machine_path(N1, "/etc/localtime"), "UTC", 3, 0644, NULL);
    compose("auth", "services: {gate: {image: gate}, admin: {image: admin}}");
    succeeds(N1, "deploy -f auth/compose.yaml");
    succeeds(N1, ADD URL);
    within(30, lines(succeeds(N1, "git ls"), "^shop-cart .*deployed"));
    git_push("shop", "cart", str_printf(file, "admin"));
    succeeds(N1, "git sync shop");
    within(30,
           lines(succeeds(N1, "git ls"), "^shop-cart .*only as production does.*--preview-file"));
}

/* --- tenants ---------------------------------------------------------------------------------- */

STAGED_RUN(previews_can_be_set_up_and_seen_with_a_token_for_one_stack)
{
    begin(WEB(", volumes: ['data:/data']") "volumes: {data: {}}\n");
    admit_customer();
    exits(DENIED, N1, "%s git add --previews * --preview-domain bank.test" URL, as_tenant);
    succeeds(N1, "%s " ADD URL, as_tenant);
    within(30, serving("shop--cart") == 1);
    expect(lines(succeeds(N1, "%s git ls", as_tenant), "^shop--cart "));
    expect(lines(succeeds(N1, "%s ls", as_tenant), "^shop--cart.web "));
    succeeds(N1, "%s logs shop--cart.web", as_tenant);
    succeeds(N1, "%s restart shop--cart", as_tenant);
    succeeds(N1, "%s secret key --stack shop_previews", as_tenant);
    compose("shop--cart", WEB(""));
    exits(DENIED, N1, "%s deploy --adopt -f shop--cart/compose.yaml", as_tenant);
    compose("shop",
            WEB(", volumes: ['v:/v']") "volumes: {v: {external: true, name: shop--cart_data}}");
    exits(DENIED, N1, "%s deploy --adopt -f shop/compose.yaml", as_tenant);
    succeeds(N1, "deploy --adopt -f shop--cart/compose.yaml");
    exits(NOT_FOUND, N1, "%s logs shop--cart.web", as_tenant);
}

STAGED_RUN(previews_do_not_take_the_name_of_a_removed_or_promised_stack)
{
    begin(WEB(""));
    admit_customer();
    succeeds(N1, "token create --role deployer --stack shop-cart");
    succeeds(N1, ADD URL);
    within(30, lines(succeeds(N1, "%s ls", as_tenant), "^shop-cart-[0-9a-f]{6}.web "));
    compose("shop-old", WEB(", volumes: ['data:/data']") "volumes: {data: {}}");
    succeeds(N1, "deploy -f shop-old/compose.yaml");
    succeeds(N1, "rm shop-old");
    git_push("shop", "old", WEB(""));
    succeeds(N1, "git sync shop");
    within(30, lines(succeeds(N1, "%s ls", as_tenant), "^shop-old-[0-9a-f]{6}.web "));
}

/* --- quotas ----------------------------------------------------------------------------------- */

STAGED_RUN(previews_yield_to_production_under_a_quota)
{
    begin(WEB(", deploy: {replicas: 2}"));
    succeeds(N1, "quota set shop tasks=4");
    succeeds(N1, ADD URL);
    within(30, serving("shop-cart") == 2);
    expect(lines(succeeds(N1, "quota ls"), "4 / 4 .*previews: shop-cart"));
    git_push("shop", NULL, WEB(", deploy: {replicas: 3}"));
    succeeds(N1, "git sync shop");
    within(30, serving("shop") == 3 && running("shop-cart") == 0);
    expect(lines(succeeds(N1, "status"), "shop-cart.*stopped to make room.*tasks 5"));
    succeeds(N1, "git sync shop");
    within(30, lines(succeeds(N1, "git ls"), "^shop-cart .*which its previews share"));
    expect(running("shop-cart") == 0);
    exits(DENIED, N1, "scale shop.web=5");
    succeeds(N1, "scale shop.web=2");
    succeeds(N1, "git sync shop");
    within(30, serving("shop-cart") == 2 && lines(succeeds(N1, "git ls"), "^shop-cart .*deployed"));
}
