// SPDX-License-Identifier: Apache-2.0
// The screens for git deploys, against a real ssh server. tests/e2e/web/git_long.sh runs it.
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { audit, browser, button, confirm, field, go, lab, logIn, page, row, see, submit, test } from "./browser.js";

const URL = `git@${process.env.PREFIX}.212:blog`;
const git = (line) => lab(`export GIT_CONFIG_GLOBAL=$LAB_DATA/git/config; cd "$LAB_RUN/work/blog" && ${line}`);
const push = (subject) =>
  git(`git commit -qam '${subject}' --allow-empty && git push -q origin HEAD && git rev-parse --short=7 HEAD`);
const copyable = (name) => page.locator("dialog").getByRole("group", { name }).locator("code").textContent();
const source = async () => JSON.parse(await lab("w 1 git inspect blog"))[0];
const state = (word) => page.locator(".head .state", { hasText: word }).waitFor();

async function sync() {
  await button("Sync blog").click();
  await confirm("Sync");
}

await logIn();

await test("add: the deploy key is shown, and the stack is deployed once the server has the key", async () => {
  const commit = await push("<img src=x> first");
  await go("git");
  await see("No app is deployed from git");
  await audit("git-empty");
  await button("Add repository").click();
  await field("App name").fill("blog");
  await field("Repository URL").fill("file:///blog");
  await submit("Add");
  await see("invalid repository URL", "dialog");
  await field("Repository URL").fill(URL);
  await audit("git-add");
  await submit("Add");
  const key = await copyable("Deploy key");
  await audit("git-added");
  await confirm("Close");
  await row(/^blog.*error.*no commit yet/).waitFor();
  await audit("git-error");
  await lab(`echo '${key}' >>"$LAB_DATA/git/authorized_keys"`);
  await sync();
  await row(new RegExp(`^blog.*deployed${commit} <img src=x> first`)).waitFor();
  await audit("git");
  assert.equal((await source()).owner, ""); // not the token of the login link, which expires
});

await test("edit keeps the key and the webhook; a signed webhook deploys a push and its preview", async () => {
  const before = await source();
  await page.getByRole("link", { name: "blog", exact: true }).click();
  await see("Previews are off");
  await button("Add webhook for blog").click();
  await submit("Add webhook");
  const hook = { url: await copyable("Webhook URL"), secret: await copyable("Webhook secret") };
  await audit("git-webhook");
  await confirm("Close");
  await button("Edit blog").click();
  await page.locator("dialog").getByText("Previews", { exact: true }).click();
  await field("Preview branches").fill("try-*");
  await field("Preview domain").fill("preview.test");
  await page.getByText("More options").click();
  await field("Seconds between polls").fill("3600");
  await audit("git-edit");
  await confirm("Save");
  await see("Push a branch that matches try-*");
  const after = await source();
  assert.equal(after.public_key, before.public_key);
  assert.deepEqual(after.settings, {
    ...before.settings,
    previews: "try-*",
    preview_domain: "preview.test",
    interval_ms: 3600000,
  });

  await git("echo two >www/index.html");
  const commit = await push("second");
  await git("git push -q origin HEAD:refs/heads/try-red");
  const signature = createHmac("sha256", hook.secret).update("{}").digest("hex");
  await lab(`curl -fsk --noproxy '*' -d '{}' -H 'X-Hub-Signature-256: sha256=${signature}' '${hook.url}'`);
  await see(`${commit} second`, ".facts");
  await row(/try-red.*deployed.*try-red\.preview\.test/).waitFor();
  await state("deployed");
  await audit("git-source");
  await go("stacks/blog.web/history");
  await see(`commit ${commit}`);
  await audit("git-history");
});

await test("a stack shows its commit and the last error, and Update leads to its source", async () => {
  const good = (await source()).stack.deployed.slice(0, 7);
  await go("git/blog");
  await git("sed -i s/command/comand/ compose.yaml");
  const bad = await push("typo");
  await sync();
  await state("failed");
  await audit("git-failed");
  await go("stacks");
  await see(/^Git: .*comand/);
  await see(good);
  await audit("git-stacks");
  await go("stacks/blog");
  await see(/^Git: .*comand/);
  await see(new RegExp(`${good}.*newest: ${bad}`), ".facts");
  await audit("git-stack");
  await page.getByRole("link", { name: "Update" }).click();
  await button("Edit blog").waitFor();
  await go(`stacks/${(await source()).previews[0].name}`);
  await see("Preview of");
  assert.equal(await page.getByRole("link", { name: "Update" }).getAttribute("href"), "#/git/blog");
});

await test("pause and resume", async () => {
  await go("git/blog");
  await button("Pause blog").click();
  await confirm("Pause");
  await state("paused");
  assert.ok((await source()).paused);
  await git("sed -i s/comand/command/ compose.yaml");
  const commit = await push("fix");
  await button("Resume blog").click();
  await confirm("Resume");
  await see(`${commit} fix`, ".facts");
  await state("deployed");
});

await test("a viewer can only look, and a limited token sees only its own sources", async () => {
  await logIn("--role viewer");
  for (const path of ["git", "git/blog"]) {
    await go(path);
    await see(URL);
    assert.equal(await page.locator(".screen :is(button, .button)").filter({ hasNotText: "Copy" }).count(), 0);
  }
  await logIn("", await lab("w 1 token create -q --role deployer --stack shop"));
  await go("git/blog");
  await see("No such git source");
  await go("git");
  await see("No app is deployed from git");
  await button("Add repository").click();
  await see("with the rights of your token", "dialog");
  await field("App name").fill("other");
  await field("Repository URL").fill(URL);
  await submit("Add");
  await page.locator("dialog").getByRole("alert").waitFor();
});

await test("an admin's edit keeps the source's token; remove leaves the stack running", async () => {
  await lab("w 1 token create -q --role deployer ci && w 1 git set blog --as ci");
  await logIn();
  await go("git/blog");
  await see("token ci");
  await button("Edit blog").click();
  await confirm("Save");
  await button("Remove webhook for blog").click();
  await confirm("Remove webhook");
  const { owner, webhook_path } = await source();
  assert.deepEqual([owner, webhook_path], ["ci", ""]);
  await button("Remove blog").click();
  await page.getByLabel("to confirm").fill("blog");
  await confirm("Remove");
  await see("No app is deployed from git");
  await go("stacks/blog");
  await see("1/1");
  assert.equal(await page.getByRole("link", { name: "Update" }).getAttribute("href"), "#/deploy/blog");
});

await browser.close();
