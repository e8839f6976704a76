// SPDX-License-Identifier: Apache-2.0
// Changing an app with forms, and undoing that. tests/e2e/web/change_long.sh runs it.
import assert from "node:assert/strict";
import {
  audit,
  browser,
  button,
  confirm,
  DESKTOP,
  editorText,
  field,
  go,
  json,
  lab,
  logIn,
  page,
  PHONE,
  row,
  see,
  submit,
  test,
} from "./browser.js";

const group = (name) => page.getByRole("group", { name, exact: true });
const input = (service, label) => group(service).getByLabel(label, { exact: true });
const tab = (name) => page.getByRole("navigation", { name: "Tabs" }).getByRole("link", { name }).click();
const diff = () => page.locator("dialog .diff > div").allTextContents();
const inspect = async (name) => JSON.parse(await lab(`w 1 inspect ${name}`))[0];
const hex = (text) => Buffer.from(text).toString("hex");
const unzip = (path, name) =>
  lab(`python3 -c 'import sys, zipfile; print(zipfile.ZipFile("${path}").read("${name}").hex())'`);

/** Deploys `files` with the command line. */
async function deploy(stack, files) {
  const write = ([name, text]) => `echo ${Buffer.from(text).toString("base64")} | base64 -d >${name}`;
  await lab(
    `mkdir -p "$LAB_RUN/${stack}" && cd "$_" && ${Object.entries(files).map(write).join(" && ")} && w 1 deploy`,
  );
}

async function showPlan(stack) {
  await button("Show plan").click();
  await button(`Deploy ${stack}`).waitFor();
}

async function deployPlan(stack) {
  await submit(`Deploy ${stack}`);
  await see(new RegExp(`Deploy of ${stack} (has started|is done|has failed)`), "dialog");
  await confirm("Close");
}

const settled = (stack) =>
  lab(`done_() { w 1 history --json ${stack} | jq -e '.[-1].outcome == "done"'; }; wait_for 90 'the deploy' done_`);
const serves = (host, text) =>
  lab(`has() { [ "$(curl -sk --noproxy '*' --resolve ${host}:443:$PREFIX.2 https://${host}/)" = '${text}' ]; }
    wait_for 90 '${host}' has`);

const site = (stack) =>
  `# The site.
x-small: &small {image: "demo/busybox:1", pull_policy: never, stop_grace_period: 1s}
services:
  web:
    <<: *small
    command: [sh, -c, '[ $$MODE = on ] || { echo "unknown mode <b>$$MODE"; exit 3; }; echo $$GREETING >/index.html; httpd -f -h /']
    env_file: web.env
    environment:
      MODE:   'on'   # or off
      DB_PASSWORD: \${PASSWORD}
      PAIR: \${LEFT}-\${RIGHT}
    deploy: {update_config: {monitor: 3s}}
    x-wherry: {ingress: "${stack}.test:80", drain: 0s}
    depends_on: {migrate: {condition: service_completed_successfully}}
  migrate:
    <<: *small
    command: "true"
    environment: ["DB_PASSWORD=\${PASSWORD}"]
`;
const WEB_ENV = "# What visitors read.\nGREETING=hello # short\n";

const notes = (release) => `x-wherry: {backup-before-deploy: true}
services:
  db:
    image: demo/busybox:1
    pull_policy: never
    stop_signal: KILL
    command: [sh, -c, 'echo $$RELEASE >>/data/seen; exec sleep 1d']
    environment: {RELEASE: ${release}}
    deploy: {update_config: {monitor: 100ms}}
    volumes: ["data:/data"]
volumes: {data: {}}
`;

await logIn();

for (const [size, where] of [
  [DESKTOP, "desktop"],
  [PHONE, "phone"],
]) {
  const stack = `site-${where}`;
  const story = (what, body) => test(`${where}: ${what}`, () => page.setViewportSize(size).then(body));
  const look = async (name) => size === DESKTOP && audit(name);

  await story("a variable is changed where it comes from, and the files keep all else", async () => {
    await deploy(stack, {
      "compose.yaml": site(stack),
      "web.env": WEB_ENV,
      ".env": "PASSWORD=sesame\nLEFT=l\nRIGHT=r",
    });
    await go(`stacks/${stack}`);
    await row(/^migrate.*complete/).waitFor();
    assert.doesNotMatch(await row(/^migrate/).textContent(), /0\/1/);
    await tab("Variables");
    await see("Set in web.env, line 2");
    assert.equal(await input("web", "GREETING").inputValue(), "hello");
    assert.equal(await input("web", "DB_PASSWORD").getAttribute("type"), "password");
    assert.ok(!(await input("web", "PAIR").isEditable()));
    await see("It is made of ${LEFT}, ${RIGHT}");
    await look("variables");
    await field("Show passwords").check();
    assert.equal(await input("web", "DB_PASSWORD").getAttribute("type"), "text");

    const odd = `a "b" 'c' $D \${E} \\n #f: <g>\\`;
    await input("web", "DB_PASSWORD").fill(odd);
    assert.equal(await input("migrate", "DB_PASSWORD").inputValue(), odd);
    await field("${LEFT}").fill("x");
    await button("Add a variable to web").press("Enter");
    await page.keyboard.type("NOTE");
    await page.keyboard.press("Tab");
    await page.keyboard.insertText(odd);
    assert.deepEqual([await field("Name").inputValue(), await field("Value").inputValue()], ["NOTE", odd]);
    await input("web", "GREETING").fill("welcome");
    await tab("Deploys");
    await tab("Variables");
    await see("4 changes not deployed yet");
    await look("variables-edited");
    await input("web", "GREETING").press("Enter");
    await see("+ environment: GREETING=welcome", "dialog");
    await see("+ environment: DB_PASSWORD=••••", "dialog");
    assert.doesNotMatch(await page.locator("dialog").textContent(), /sesame/);
    await look("review");
    await submit(`Deploy ${stack}`);
    await see(`Deploy of ${stack} is done`, "dialog");
    await look("review-deployed");
    await confirm("Close");
    await serves(`${stack}.test`, "welcome");
    const { environment } = (await inspect(`${stack}.web`)).spec;
    assert.deepEqual(environment.sort(), [
      `DB_PASSWORD=${odd}`,
      "GREETING=welcome",
      "MODE=on",
      `NOTE=${odd}`,
      "PAIR=x-r",
    ]);
    await see("No changes yet");

    await tab("Deploys");
    await group("Deploy 2").getByText("Changed files").click();
    await see("+GREETING=welcome # short");
    await group("Deploy 2").getByText("Changed settings").click();
    await see("- environment: GREETING=hello");
    await look("deploys-difference");
    await button("Files of deploy 2").click();
    await see("The archive has", "dialog");
    await look("deploy-files");
    const [saved] = await Promise.all([page.waitForEvent("download"), submit("Download")]);
    const file = async (name) => unzip(await saved.path(), `${stack}-2/${name}`);
    const note = `      NOTE: ${JSON.stringify(odd.split("$").join("$$"))}\n`;
    assert.equal(await file("compose.yaml"), hex(site(stack).replace("    deploy:", (next) => note + next)));
    assert.equal(await file("web.env"), hex(WEB_ENV.replace("hello", "welcome")));
    assert.match(Buffer.from(await file(".env"), "hex").toString(), /^LEFT=x$/m);
    await confirm("Close");
    await settled(stack);
  });

  await story("a change breaks the app, its deploy shows why, and a rollback undoes it", async () => {
    await go(`stacks/${stack}/variables`);
    await input("web", "MODE").fill("odd");
    await showPlan(stack);
    assert.deepEqual(await diff(), ["- environment: MODE=on", "+ environment: MODE=odd"]);
    await deployPlan(stack);
    await tab("Deploys");
    await group("Deploy 3").locator("pre", { hasText: "unknown mode <b>odd" }).waitFor();
    await group("Deploy 3")
      .locator(".findings tr", { hasText: `${stack}.web` })
      .first()
      .waitFor();
    await look("deploys-failed");
    await button(`Roll back ${stack} to deploy 2`).click();
    await see("+ environment: MODE=on", "dialog");
    assert.equal(await page.getByLabel("Also restore the data").count(), 0);
    await confirm("Roll back");
    await see("rollback to deploy 2");
    await settled(stack);
    await serves(`${stack}.test`, "welcome");
    await page.reload();
    await group("Deploy 3").getByText("Log", { exact: true }).click();
    await group("Deploy 3").locator("pre", { hasText: "unknown mode <b>odd" }).waitFor(); // of a task that is gone
    await tab("Variables");
    await page.waitForFunction(() => [...document.querySelectorAll("input")].some((i) => i.value === "on"));
  });

  await story("a domain is added and serves the app, and the old one is removed", async () => {
    await go(`stacks/${stack}/domains`);
    await see(`https://${stack}.test`);
    await button("Add a domain to web").click();
    assert.equal(await field("Container port").inputValue(), "80");
    await field("New domain").fill("not_a..host");
    await button("Show plan").click();
    await page.locator("dialog .notice.bad").waitFor();
    await look("review-failed");
    await confirm("Close");
    await field("New domain").fill(`www.${stack}.test`);
    await look("domains");
    await showPlan(stack);
    assert.deepEqual(await diff(), [`+ x-wherry.ingress: www.${stack}.test:80`]);
    await deployPlan(stack);
    await serves(`www.${stack}.test`, "welcome");
    await see(`https://www.${stack}.test`);
    await button(`Remove ${stack}.test`).click();
    await showPlan(stack);
    await deployPlan(stack);
    const hosts = (await json("ingress ls")).filter((r) => r.service === `${stack}.web`).map((r) => r.host);
    assert.deepEqual(hosts, [`www.${stack}.test`]);
    await lab(`w 1 rm ${stack}`);
  });

  await story("a pasted app is changed, and rolled back with its data", async () => {
    const name = `notes-${where}`;
    const seen = (text) =>
      lab(
        `has() { [ "$(w 1 exec ${name}.db cat /data/seen </dev/null | xargs)" = '${text}' ]; }; wait_for 90 '${text}' has`,
      );
    await go("deploy");
    await field("App name").fill(name);
    await field("Compose file").fill(notes('"${RELEASE}"'));
    await field("Variables (.env)").fill("RELEASE=one");
    await showPlan(name);
    assert.deepEqual(await page.locator(".diff > div").allTextContents(), [
      "+ command: sh -c 'echo $RELEASE >>/data/seen; exec sleep 1d'",
      "+ deploy.update_config.monitor: 100ms",
      "+ environment: RELEASE=one",
      "+ image: demo/busybox:1",
      "+ pull_policy: never",
      "+ stop_signal: KILL",
      "+ volumes: data:/data",
    ]);
    await look("editor-plan");
    await button(`Deploy ${name}`).click();
    await page.getByRole("link", { name: `Open ${name}` }).click();
    await seen("one");
    await settled(name);
    await tab("Variables");
    await input("db", "RELEASE").fill("two");
    await showPlan(name);
    await deployPlan(name);
    await seen("one two");

    await tab("Deploys");
    await see("backed up first");
    await button(`Roll back ${name} to deploy 1`).click();
    await field("Also restore the data of deploy 1 from its backup").check();
    await group("Dangerous changes").waitFor();
    assert.ok(await button("Roll back").isDisabled());
    await look("rollback-data");
    await page.getByLabel(/^Accept \d dangerous/).check();
    await confirm("Roll back");
    await see("rollback to deploy 1 with data");
    await seen("one one");
    await lab(`w 1 rm ${name}`);
  });
}

await page.setViewportSize(DESKTOP);

await test("a renamed volume comes first in the plan, and needs its own confirmation; the editor keeps CRLF", async () => {
  const text = `${notes("one").replace(/^.*\n/, "").replace("    volumes", "    configs: [ini]\n$&")}configs: {ini: {file: a.ini}}\n`;
  await deploy("store", { "compose.yaml": text, "a.ini": "\ufeffa=1\r\n" });
  await go("deploy/store");
  await field("Compose file").fill(text.replace('"data:', '"other:').replace("{data:", "{other:"));
  await button("Show variables and files").click();
  await field("File to edit").selectOption("a.ini");
  await see("a=1", ".cm-content");
  await field("Compose file").fill("a=2\nb=3\n");
  await showPlan("store");
  assert.equal(await page.locator("[aria-live] > :first-child").getAttribute("aria-label"), "Dangerous changes");
  assert.equal(await page.getByText("instead of volume store_data").count(), 1);
  assert.ok(await button("Deploy store").isDisabled());
  await audit("plan-dangerous");
  await field("Accept 1 dangerous change").check();
  await button("Deploy store").click();
  await see("Deploy of store is done");
  const saved = await lab('cd "$LAB_RUN" && w 1 checkout -o out store >/dev/null && base64 out/a.ini');
  assert.equal(Buffer.from(saved, "base64").toString(), "\ufeffa=2\r\nb=3\r\n");
});

await test("the editor has colours, indents and undoes, and Tab leaves it", async () => {
  await go("deploy");
  const editor = field("Compose file");
  await editor.fill("");
  await page.keyboard.type("services:\n  web: # mine\n  image: a");
  assert.match(await editorText(), /^services:\n +web: # mine\n +image: a$/);
  const colour = (text) => editor.getByText(text, { exact: true }).evaluate((e) => getComputedStyle(e).color);
  assert.notEqual(await colour("services"), await colour("# mine"));
  await page.keyboard.press("Control+z");
  assert.doesNotMatch(await editorText(), /image: a/);
  await page.keyboard.press("Tab");
  assert.ok(await field("Variables (.env)").evaluate((e) => e === document.activeElement));
  await editor.fill("");
});

await test("image and replicas are fields, and an outdated plan is refused", async () => {
  const service = "{image: demo/busybox:1, pull_policy: never, command: sleep 1d, stop_signal: KILL";
  await deploy("idle", { "compose.yaml": `services: {app: ${service}}}` });
  await lab("w 1 image tag demo/busybox:1 demo/busybox:2");
  await go("stacks/idle/variables");
  await see("No variables.");
  await audit("variables-empty");
  await tab("Settings");
  await field("Image").fill("demo/busybox:2");
  await field("Replicas").fill("0");
  await audit("app-settings");
  await showPlan("idle");
  await deploy("idle", { "compose.yaml": `services: {app: ${service}, init: true}}` });
  await submit("Deploy idle");
  await see("was deployed again since", "dialog");
  await confirm("Close");
  await showPlan("idle");
  await deployPlan("idle");
  const { image, replicas, options } = (await inspect("idle.app")).spec;
  assert.deepEqual([image, replicas, options.init], ["demo/busybox:2", 0, "yes"]);
});

await test("a change that would reach another service is refused, and leads to the editor", async () => {
  const shared =
    "x-all: &all {image: demo/busybox:1, pull_policy: never, x-wherry: {drain: 0s}, deploy: {replicas: 0}}";
  await deploy("twins", { "compose.yaml": `${shared}\nservices: {a: *all, b: *all}\n` });
  await go("stacks/twins/domains");
  await button("Add a domain to a").click();
  await field("New domain").fill("twins.test");
  await field("Container port").fill("80");
  await button("Show plan").click();
  await see("a shares these settings with b", "dialog");
  await audit("review-refused");
  await page.locator("dialog").getByRole("link", { name: "Open the editor" }).click();
  await see("Update twins");
});

await test("a slow or failing node shows in the form and in its plan", async () => {
  await page.route("**/service.history*", () => {});
  await go("stacks/idle/variables");
  await see("Loading…");
  await audit("variables-loading");
  await page.unrouteAll({ behavior: "ignoreErrors" });
  await page.route("**/service.history*", (route) => route.abort());
  await tab("Settings");
  await see("No response from the node");
  await audit("app-settings-failing");
  await page.unrouteAll();
  await tab("Domains");
  await tab("Settings");
  await page.route("**/compose.start*", () => {});
  await field("Replicas").fill("1");
  await button("Show plan").click();
  await see("Planning…", "dialog");
  await audit("review-loading");
  await confirm("Close");
  await page.unrouteAll({ behavior: "ignoreErrors" });
  await button("Discard").click();
});

await test("a git app says what belongs in the repository, and its source's variables are fields", async () => {
  await lab(`cd "$LAB_RUN" && ssh-keygen -q -t ed25519 -N '' -f blog.key &&
    cat blog.key.pub >>"$LAB_DATA/git/authorized_keys" &&
    w 1 git add --ssh-key blog.key -e TITLE=first blog git@$PREFIX.212:blog && w 1 git sync blog`);
  await go("stacks/blog/variables");
  await see("edit its environment in");
  assert.ok(!(await input("web", "TITLE").isEditable()));
  await input("Variables of the git source", "TITLE").fill("second");
  await audit("variables-git");
  await button("Save the variables of blog").click();
  await confirm("Save");
  await page.waitForFunction(() => document.querySelector("input[readonly]")?.value === "second");
  assert.deepEqual((await inspect("blog.web")).spec.environment, ["TITLE=second"]);
  await tab("Deploys");
  await group("Deploy 2").getByText("Log", { exact: true }).click();
  await group("Deploy 2").locator("pre", { hasText: "environment (TITLE)" }).waitFor();
  await audit("deploys-git");
});

await test("the dialog follows a rollout to its end, and a failed one comes with its cause and Roll back", async () => {
  const files = { "web.env": WEB_ENV, ".env": "PASSWORD=sesame\nLEFT=l\nRIGHT=r" };
  const change = async (name, value) => {
    await input("web", name).fill(value);
    await showPlan("ends");
    await submit("Deploy ends");
  };
  await deploy("ends", { ...files, "compose.yaml": site("ends") });
  await go("stacks/ends/variables");
  await change("GREETING", "welcome");
  await see("Deploy of ends is done", "dialog");
  await audit("rollout-done");
  await confirm("Close");
  await change("MODE", "odd");
  await see("Deploy of ends has failed", "dialog");
  await see("unknown mode <b>odd", "dialog");
  await audit("rollout-failed");
  await page.locator("dialog").getByRole("button", { name: "Roll back" }).click();
  await see("+ environment: MODE=on", "dialog");
  await confirm("Roll back");
  await serves("ends.test", "welcome");

  await deploy("ends", { ...files, "compose.yaml": site("ends").replace("3s}", "3s, failure_action: rollback}") });
  await page.reload();
  await change("MODE", "odder");
  await see("Deploy of ends has failed, and was rolled back", "dialog");
  await see("unknown mode <b>odder", "dialog");
  await audit("rollout-undone");
  await confirm("Close");
  await lab("w 1 rm ends");
});

await test("the plan names the settings that keep a changed domain, and a pasted URL is a domain", async () => {
  await deploy("moved", {
    "compose.yaml": `services:
  web:
    image: demo/busybox:1
    pull_policy: never
    command: [serve, --origin=old.test]
    environment:
      SITE_URL: https://user:sesame@Old.test/
      COOKIES: .old.test
      OTHERS: admin@old.test bold.test www.old.test old.test.example old.tester
    deploy: {replicas: 0}
    x-wherry: {ingress: "old.test:80"}
`,
  });
  await go("stacks/moved/domains");
  await field("Domain 1").fill("https://New.Test/");
  await field("Container port of domain 1").fill("81");
  await audit("domains-port");
  await showPlan("moved");
  assert.ok((await diff()).includes("+ x-wherry.ingress: new.test:81"));
  const warning = "moved.web still has old.test in command, COOKIES, SITE_URL, but the stack no longer serves that name";
  await see(warning, "dialog");
  await audit("review-old-domain");
  await confirm("Close");
  await button("Discard").click();
  const plan = (edit) => lab(`cd "$LAB_RUN/moved" && sed -i '${edit}' compose.yaml && { w 1 plan 2>&1 || true; }`);
  assert.doesNotMatch(await plan('s/"old.test:80"/[&, "new.test:80"]/'), /still has/);
  assert.ok((await plan('s/"old.test:80", //')).includes(warning));
});

await test("an app from a Dockerfile changes its domain and port in the Domains tab", async () => {
  await lab(`cd "$LAB_RUN" && ssh-keygen -q -t ed25519 -N '' -f plain.key &&
    cat plain.key.pub >>"$LAB_DATA/git/authorized_keys" &&
    w 1 git add --ssh-key plain.key --domain plain.test --port 81 -e HOME_URL=https://plain.test plain git@$PREFIX.212:plain &&
    w 1 git sync plain`);
  await go("stacks/plain/domains");
  await field("Domain").fill("https://Other.Test/");
  await field("Container port").fill("80");
  await audit("domains-dockerfile");
  await button("Save the domain of plain").click();
  await see("no longer answers at plain.test", "dialog");
  await confirm("Save");
  await serves("other.test", "plain");
  await see("still has plain.test in HOME_URL");
  for (const [name, text] of [
    ["Variables", "gets them as environment variables"],
    ["Settings", "built from the Dockerfile"],
    ["Domains", "https://other.test"],
  ]) {
    await tab(name);
    await see(text, ".screen > .tabs ~ *");
    assert.doesNotMatch(await page.locator(".screen").textContent(), /the Compose file/i);
  }

  // A deploy that is rolled back before it has finished counts as failed.
  await lab("w 1 git sync plain && w 1 rollback -d --yes plain");
  await see(/^rolled back$/, ".facts");
  await tab("Variables");
  await field("HOME_URL").fill("https://other.test");
  await button("Save the variables of plain").click();
  await see("This undoes the rollback", "dialog");
  await audit("variables-git-rolled-back");
  await confirm("Cancel");
});

await test("a viewer sees the values, but no file and no button", async () => {
  await logIn("--role viewer");
  await go("stacks/store/variables");
  assert.ok(!(await input("db", "RELEASE").isEditable()));
  assert.equal(await page.locator(".screen button").count(), 0);
  await tab("Deploys");
  await see("Changed settings");
  assert.equal(await page.locator(".screen button").or(page.getByText("Changed files")).count(), 0);
});

await browser.close();
