// SPDX-License-Identifier: Apache-2.0
// The screens for autoscaling, notifications, secrets and backups. tests/e2e/web/screens_long.sh runs it.
import assert from "node:assert/strict";
import {
  audit,
  browser,
  button,
  confirm,
  field,
  go,
  json,
  lab,
  logIn,
  page,
  row,
  see,
  submit,
  test,
} from "./browser.js";

const inbox = `http://${process.env.PREFIX}.254`;
const received = (condition) =>
  lab(`wait_for 60 'a message' jq -se 'any(.[]; try (${condition}) catch false)' "$LAB_RUN/inbox"`);
const changes = () => page.locator(".screen :is(button, .button)").filter({ hasNotText: "Copy" }).allTextContents();

await logIn();

await test("an autoscaled service shows its range, its load and its last decision", async () => {
  const web = "{image: 'demo/busybox:1', command: sleep 9999, init: true, x-wherry: {autoscale: {max: 4, cpu: 70}}}";
  await lab(`w 1 deploy -f "$(compose elastic <<<"services: {web: ${web}}")" && w 1 scale elastic.web=2`);
  await go("stacks/elastic.web");
  await see("1 to 4 tasks");
  await see(/Scaled from 1 to 2 tasks/);
  await see(/Now: 2 tasks at \d+% CPU/);
  await audit("autoscaling");
  await lab("w 1 rm elastic");
});

await test("notifications: add, test, edit; a refusal stays in the form, and the URL is never shown", async () => {
  await go("notifications");
  await see("Nobody is told");
  await audit("notifications-empty");
  await button("Add notifier").click();
  await field("URL").fill(`${inbox}:8025`);
  await submit("Add");
  await see("ntfy requires a topic", "dialog");
  await field("Type").selectOption("webhook");
  await field("URL").fill(`${inbox}:8025/hush`);
  await field("Bearer token (optional)").fill("tk_1");
  await field("Name (optional)").fill("ops");
  await page.getByText("More options").click();
  await field("Seconds before a problem is reported").fill("1");
  await audit("notifications-add");
  await confirm("Add");
  await button("Test ops").click();
  await submit("Test");
  await see("accepted the test message", "dialog");
  await confirm("Close");
  await received('.path == "/hush" and .headers.Authorization == "Bearer tk_1"');

  await button("Edit ops").click();
  await field("URL").fill(`${inbox}:8025/edited`);
  await confirm("Save");
  assert.equal((await json("notify ls"))[0].rules.after_ms, 1000);
  assert.doesNotMatch(await page.content(), /hush|edited|tk_1/);
});

await test("notifications: open problems and failed deliveries are shown; remove", async () => {
  await button("Add notifier").click();
  await field("Type").selectOption("mail");
  await field("URL").fill(`smtp://${process.env.PREFIX}.254:2525`);
  await field("Recipients").fill("a@x.test, nobody@x.test");
  await confirm("Add");
  await button("Test mail").click();
  await submit("Test");
  await see("no such user", "dialog");
  await confirm("Cancel");
  await received('.to == ["a@x.test"]');

  await lab(`w 1 notify add --name dead --after 1s ${inbox}:9/`);
  await lab(
    `w 1 deploy -d -f "$(compose bad <<<'services: {app: {image: "demo/busybox:1", pull_policy: never, command: "false", restart: "no"}}')"`,
  );
  await received('.path == "/edited"');
  await see("bad.app", ".findings");
  await row(/^dead.*(retrying|failed)/).waitFor();
  await audit("notifications");
  for (const name of ["dead", "mail", "ops"]) {
    await button(`Remove ${name}`).click();
    await confirm("Remove");
  }
  await see("Nobody is told");
  await lab("w 1 rm bad");
});

await test("secrets: create, change from a file, remove; the service gets the exact bytes", async () => {
  const inTask = (hex) =>
    lab(
      `has() { [ "$(w 1 exec vault.app od -An -tx1 /run/secrets/api_key </dev/null | tr -d ' ')" = ${hex} ]; }; wait_for 90 'the value' has`,
    );
  await go("secrets");
  await see("No secrets yet");
  await audit("secrets-empty");
  for (const name of ["api_key", "spare"]) {
    await button("Create secret").click();
    await field("Name").fill(name);
    await field("Value").fill(" ö<");
    if (name === "spare") await audit("secrets-create");
    await confirm("Save");
  }
  await lab(`w 1 deploy -f "$(compose vault <<<'
services: {app: {image: "demo/busybox:1", pull_policy: never, command: sleep 100000, stop_grace_period: 1s, secrets: [api_key, own]}}
secrets: {api_key: {external: true}, own: {file: ./compose.yaml}}')"`);
  await inTask("20c3b63c");
  await row(/^vault_own.*defined by app vault.*vault\.app/).waitFor();
  await audit("secrets");
  assert.equal(await button("Remove api_key").or(button("Change vault_own")).count(), 0);

  await button("Change api_key").click();
  await see("rolling update of vault.app", "dialog");
  const pick = (buffer) =>
    field("Or read it from a file").setInputFiles({ name: "key", mimeType: "text/plain", buffer });
  await pick(Buffer.alloc(600000));
  await see("too large", "dialog");
  assert.ok(await button("Save").isDisabled());
  await pick(Buffer.from([0, 255, 13, 10]));
  await confirm("Save");
  await inTask("00ff0d0a");

  await button("Create secret").click();
  await field("Name").fill("spare");
  await field("Value").evaluate((input) => {
    const clipboardData = new DataTransfer();
    clipboardData.setData("text", "two\nlines\n");
    input.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
  });
  assert.equal(await page.locator("dialog textarea").inputValue(), "two\nlines\n");
  await submit("Save");
  await see("already exists", "dialog");
  await confirm("Cancel");
  await button("Remove spare").click();
  await page.getByLabel("to confirm").fill("spare");
  await confirm("Remove");
  await row(/^spare/).waitFor({ state: "detached" });
});

await test("secrets: the key for sops is created and shown; a generated secret can be changed", async () => {
  await button("Create key for the cluster").click();
  await confirm("Create key");
  await see((await lab("w 1 secret key")).match(/age1\w+/)[0]);
  await lab(`w 1 deploy -d -f "$(compose gen <<<'
services: {app: {image: "demo/busybox:1", pull_policy: never, deploy: {replicas: 0}, secrets: [pass]}}
secrets: {pass: {x-wherry: {generate: 32}}}')"`);
  await row(/^gen_pass.*generated for app gen.*Change/).waitFor();
  await audit("secrets-key");
  await button("Change gen_pass").click();
  await see("change it in the database first", "dialog");
  await confirm("Cancel");
});

await test("backups: a target is added only after its key was saved, and that key opens it", async () => {
  const path = await lab('echo "$LAB_DATA/vault"');
  await lab("w 1 exec shop.db sh -c 'echo first >/data/order' </dev/null");
  await go("backups");
  await see("No volume is backed up");
  await audit("backups-empty");
  await button("Add target").click();
  await field("URL").fill("sftp:backup@nas.test:wherry");
  await see(/^ssh-ed25519 /, "dialog");
  assert.ok(await button("Add").isDisabled());
  await audit("backups-add");
  const key = await page.getByRole("group", { name: "Recovery key" }).locator("code").textContent();
  await field("I have saved the recovery key").check();
  await field("URL").fill("ftp://nas.test");
  await submit("Add");
  await page.locator("dialog").getByRole("alert").waitFor();
  await field("URL").fill(path);
  await field("Schedule").fill("off");
  await submit("Add");
  await see("(new repository)", "dialog");
  await see("is not off-site", "dialog");
  await audit("backups-added");
  await confirm("Close");
  await lab(`RESTIC_PASSWORD='${key}' restic --no-cache --no-lock -r '${path}' cat config`);
  await button("Recovery key default").click();
  await see(key, "dialog");
  await confirm("Close");
});

await test("backups: back up, verify, change the schedule, restore a volume", async () => {
  await button("Back up shop_data").click();
  await confirm("Back up");
  await row(/^shop_data.*ok.* ago/).waitFor();
  await button("Verify default").click();
  await confirm("Verify");
  await row(/^Restore drill.*ok.* ago/).waitFor();
  await button("Edit default").click();
  await field("Schedule").fill("0 3 1 1 *");
  await confirm("Save");
  await row(/^default.*0 3 1 1 \*/).waitFor();
  await audit("backups");

  await page.getByRole("link", { name: "shop_data" }).click();
  const oldest = page.getByRole("button", { name: /^Restore shop_data from/ }).last();
  await oldest.waitFor();
  await lab("w 1 exec shop.db sh -c 'echo second >/data/order' </dev/null");
  await oldest.click();
  assert.ok(await button("Restore").isDisabled());
  await page.getByLabel("to confirm").fill("shop_data");
  await audit("backups-restore");
  await confirm("Restore");
  await row(/old files are in volume.*done/).waitFor();
  await audit("backups-volume");
  await lab(`has() { [ "$(w 1 exec shop.db cat /data/order </dev/null)" = first ]; }; wait_for 60 'the old data' has`);
});

await test("a viewer is offered no change, and a limited token sees only its own secrets and backups", async () => {
  await logIn("--role viewer");
  await go("secrets");
  await page.getByRole("heading", { name: "Secrets", level: 1 }).waitFor();
  assert.equal(await page.getByRole("link", { name: "Notifications" }).count(), 0);
  await go("notifications");
  await see("does not have access");
  for (const [path, text] of [
    ["secrets", "vault_own"],
    ["backups", "shop_data"],
  ]) {
    await go(path);
    await see(text);
    assert.deepEqual(await changes(), []);
  }

  await logIn("", await lab("w 1 token create -q --role deployer --stack shop"));
  await go("secrets");
  await see("api_key");
  assert.doesNotMatch(await page.locator("main").textContent(), /vault|gen_|age1/);
  await button("Create key for app shop").waitFor();
  assert.deepEqual(await changes(), ["Create key"]);
  await go("backups");
  await see("shop_data");
  assert.doesNotMatch(await page.locator("main").textContent(), /Cluster state|vault/);
  assert.deepEqual(new Set(await changes()), new Set(["Back up all", "Back up"]));
  await button("Back up all").click();
  await confirm("Back up");
  await audit("backups-limited");
});

await test("backups: a broken target says why; remove it", async () => {
  await logIn();
  await go("backups");
  await lab('mv "$LAB_DATA/vault" "$LAB_DATA/gone"');
  await button("Back up shop_data").click();
  await confirm("Back up");
  await row(/^default.*failing/).waitFor();
  await row(/^shop_data.*repository/).waitFor();
  await audit("backups-failing");
  await button("Remove default").click();
  await page.getByLabel("to confirm").fill("default");
  await confirm("Remove");
  await see("No volume is backed up");
});

await test("a stack shows its quota", async () => {
  await lab("w 1 quota set shop memory=1g tasks=50");
  await go("stacks/shop");
  await see("of 1 GiB used");
  await see("of 50");
  await audit("quota");
  await lab("w 1 quota rm shop");
});

await test("a restart that deletes files says so first", async () => {
  await lab("w 1 exec shop.db dd if=/dev/zero of=/big bs=1M count=8 && w 1 quota set shop disk=5m");
  await lab("soon shows '\"disk_quota\"' w 1 status --json");
  await go("stacks/shop.db");
  await button("Restart shop.db").click();
  await see("a restart deletes all files that shop.db", "dialog");
  await button("Cancel").click();
  await lab("w 1 quota rm shop");
});

await browser.close();
