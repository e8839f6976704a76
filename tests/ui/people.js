// SPDX-License-Identifier: Apache-2.0
// People, tokens, registries, the audit trail and searching logs. tests/e2e/web/people_long.sh runs it.
import assert from "node:assert/strict";
import { audit, browser, button, confirm, DESKTOP, field, go, json, lab, logIn, page, PHONE, row, see, submit, test } from "./browser.js";

const { PREFIX, FLOATING } = process.env;
const HOST = "ui.example.test";
const copied = () => page.locator("dialog code").innerText();

/** Audits a screen while the reply to `verb` is missing, and when that call fails. */
async function auditTrouble(path, verb) {
  const pattern = new RegExp(`/v1/${verb}\\?`);
  let resolve;
  const promise = new Promise((given) => (resolve = given));
  await go("");
  await page.route(pattern, (route) => promise.then(() => route.abort()));
  await go(path);
  await see("Loading…");
  await audit(`${path}-loading`);
  resolve();
  await see("No response from the node");
  await audit(`${path}-failing`);
  await page.unrouteAll({ behavior: "wait" });
  await go("");
}

await logIn();

await test("an invitation needs an address, which the admin publishes", async () => {
  await auditTrouble("people", "user.list");
  await go("people");
  await see("Nobody has been invited");
  assert.ok(await button("Invite").isDisabled());
  await audit("people-empty");
  await button("Publish the web UI").click();
  await field("Host name").fill("shop.test");
  await submit("Publish");
  await see("in use by stack shop", "dialog");
  await audit("publish");
  await field("Host name").fill(`https://${HOST.toUpperCase()}/`);
  await page.keyboard.press("Enter");
  await see("is published at", "dialog");
  await confirm("Close");
  await see("People log in at");
  await lab(`soon curl -fsk --noproxy '*' --connect-to ::${FLOATING}: https://${HOST}/readyz`);
});

for (const [name, viewport] of [
  ["ann", DESKTOP],
  ["eve", PHONE],
])
  await test(`a customer is invited, sees only her app, is changed and removed, at width ${viewport.width}`, async () => {
    const check = (what) => audit(what).then(() => page.setViewportSize(viewport));
    await page.setViewportSize(viewport);
    await go("people");
    await button("Invite").click();
    await field("Name").fill(name);
    await field("Apps").fill("blog");
    await field("Domains (optional)").fill(`https://${name}.test/`);
    await check("invite");
    await submit("Invite");
    const first = await copied();
    await check("invitation-link");
    await confirm("Close");
    await button(`New link for ${name}`).click();
    await submit("New link");
    await see("The earlier link works no more", "dialog");
    const link = await copied();
    assert.notEqual(link, first);
    await confirm("Close");

    const hers = await (await browser.newContext({ viewport })).newPage();
    const shows = (text) => hers.locator("main").getByText(text).filter({ visible: true }).first().waitFor();
    await hers.goto(link);
    await hers.getByRole("button", { name: "Accept invitation" }).click();
    await shows("nodes up");
    await hers.goto("about:blank");
    await hers.goto(link);
    await shows("nodes up");
    await hers.goto(`https://${HOST}/#/stacks`);
    await shows("blog");
    assert.doesNotMatch(await hers.locator("body").innerText(), /shop/);
    await row(name).getByText("Chrome on Linux").waitFor();
    await check("people");

    await button(`Change ${name}`).click();
    await field("Apps").fill("blog, shop");
    await field("Role").selectOption("viewer");
    await check("change-user");
    await confirm("Save");
    await shows("shop");
    await hers.getByText(`${name}, viewer for blog, shop`).first().waitFor({ state: "attached" });

    await page.getByRole("button", { name: new RegExp(`^Revoke login \\d+ of ${name}`) }).click();
    await confirm("Revoke");
    await shows("Your login was revoked");
    await hers.context().close();
    await button(`Remove ${name}`).click();
    await confirm("Remove");
    await see("Nobody has been invited");
    await page.setViewportSize(DESKTOP);
  });

await test("a token is created, works with its rights, and is revoked", async () => {
  await go("people");
  await button("Create token").click();
  await field("Name").fill("ci");
  await field("Apps").fill(",");
  assert.ok(await button("Create").isDisabled(), "no apps must not mean all");
  await field("Apps").fill("blog");
  await field("Days until it expires (optional)").fill("30");
  await audit("create-token");
  await submit("Create");
  const list = `"$WHERRY" -H "$PREFIX.1" --token ${await copied()} ls -q`;
  await confirm("Close");
  assert.equal(await lab(list), "blog.web");
  await row("deployer for blog").getByText("expires in 29 days").waitFor();
  await button("Revoke token ci").click();
  await confirm("Revoke");
  await assert.rejects(lab(list), /revoked/);
});

await test("the audit trail says who did what", async () => {
  await go("audit");
  await row("user ann").getByText("created with the deployer role for blog at ann.test").waitFor();
  await row("user ann").getByText("now has the viewer role for blog, shop").waitFor();
  assert.equal(await row("running on").count(), 0);
  await audit("audit-trail");
});

await test("the cluster logs in to a registry, and out", async () => {
  const registry = `${PREFIX}.254:5000`;
  await auditTrouble("registries", "registry.list");
  await go("registries");
  await see("No registry logins yet");
  await audit("registries-empty");
  await button("Log in to a registry").click();
  await field("Registry").fill(registry);
  await field("User name").fill("ann");
  await field("Password or access token").fill("wrong");
  await submit("Log in");
  await page.locator("dialog").getByRole("alert").waitFor();
  await audit("registry-login");
  await field("Password or access token").fill("sesame");
  await confirm("Log in");
  await see("Logged in as ann");
  await audit("registries");
  await button(`Log out of ${registry}`).click();
  await confirm("Log out");
  assert.deepEqual(await json("image registry ls"), []);
});

await test("a search finds a line 6,000 lines back and in an earlier task, and keeps to a time range", async () => {
  const lines = page.locator(".log > div");
  await lab("w 1 restart blog.web");
  await go("stacks/blog.web/logs");
  await see("6000", ".log");
  assert.equal(await lines.getByText("needle").count(), 0);
  await field("Search logs").fill("NEEDLE of");
  await lines.getByText("needle").nth(1).waitFor();
  assert.equal(await lines.count(), 2);
  await field("Time range").selectOption("custom");
  await field("To").fill("2020-01-01T10:00");
  await see("No line in this time range contains");
  await audit("logs-nothing");
  await field("To").fill("");
  await field("From").fill("2020-01-01T10:00");
  await lines.getByText("needle").nth(1).waitFor();
  await audit("logs-search");
});

await browser.close();
