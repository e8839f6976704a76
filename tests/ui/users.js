// SPDX-License-Identifier: Apache-2.0
// People at the published web UI. tests/e2e/web/users_long.sh runs it.
import assert from "node:assert/strict";
import { audit, browser, button, confirm, context, go, json, lab, page, see, test, url } from "./browser.js";

const { FLOATING } = process.env;
const logins = async (name) => (await json(`user ls ${name}`))[0].logins;
const replicas = async () => (await json("ls")).find((s) => s.name === "evil.web").replicas;
const seeIn = (tab, text) => tab.locator("main").getByText(text).first().waitFor();

async function open(address, within = context) {
  const tab = await within.newPage();
  await tab.goto(address);
  return tab;
}

/** Everything that a page of a sibling site can try, in a browser that is logged in as somebody who may scale. */
async function attack(name) {
  const before = (await logins(name)).map((login) => login.id);
  const tab = await open("https://evil.example.test/");
  assert.equal(await tab.title(), "tenant");
  const statuses = [];
  tab.on("response", (response) => response.url().startsWith(url) && statuses.push(response.status()));
  const read = await tab.evaluate(async (ui) => {
    const found = [];
    for (const name of ["__Host-sso", "token", "login"]) document.cookie = `${name}=x; Domain=example.test; Secure; Path=/`;
    const body = JSON.stringify({ name: "evil.web", replicas: 5 });
    for (const path of ["v1/page.login", "page/identity", "v1/service.list", "v1/service.scale"])
      for (const mode of ["cors", "no-cors"])
        for (const method of ["GET", "POST"]) {
          const init = { mode, method, credentials: "include", ...(method === "POST" && path.endsWith("scale") && { body }) };
          found.push(await fetch(ui + path, init).then((response) => response.text(), () => ""));
        }
    const frame = document.body.appendChild(Object.assign(document.createElement("iframe"), { src: ui }));
    await new Promise((resolve) => (frame.onload = resolve));
    return found.join("");
  }, url);
  assert.equal(read, "");
  assert.ok(statuses.length > 0, "no request arrived");
  assert.ok(!tab.frames().some((frame) => frame.url().startsWith(url)), "the web UI was framed");
  await tab.close();
  assert.equal(await replicas(), 1);
  assert.deepEqual((await logins(name)).map((login) => login.id), before);
  await page.reload();
  await see(`${name}, deployer`, "header");
}

await test("an invitation logs in once, after a click", async () => {
  const link = await lab("w 1 user invite -q --role deployer --stack shop --stack evil ann");
  await page.goto(link);
  await see("You are invited");
  assert.ok(!page.url().includes("invite"), "the secret stays in the history");
  assert.deepEqual(await logins("ann"), []);
  await audit("invitation");
  await button("Accept invitation").click();
  await see("ann, deployer for shop, evil", "header");
  assert.match((await logins("ann"))[0].client, /\.9, Chrome on Linux$/);
  const stranger = await open(link, await browser.newContext());
  await stranger.getByRole("button", { name: "Accept invitation" }).click();
  await seeIn(stranger, "already used");
  await stranger.context().close();
  const again = await open(link);
  await seeIn(again, "nodes up");
  await again.close();
});

await test("the login lasts when the browser is opened again", async () => {
  const again = await browser.newContext({ storageState: await context.storageState() });
  await seeIn(await open(url, again), "nodes up");
  assert.deepEqual(await again.cookies(), []);
  await again.close();
});

await test("a page on a tenant's site can neither read nor change anything", () => attack("ann"));

await test("the page goes on when the node that serves it is lost, and a change names its person", async () => {
  const lost = await lab(`for n in 1 2 3; do in_host $n ip -o address | grep -q ' ${FLOATING}/' && echo $n; done; true`);
  await go("stacks/shop.web");
  await see(`n${lost} ·`, "header");
  await lab(`host_kill ${lost}`);
  await go("");
  await see(/2 of 3 nodes up|2\/3/);
  await go("stacks/shop.web");
  await button("Restart shop.web").click();
  await confirm("Restart");
  await lab(`host_boot ${lost} >/dev/null 2>&1 </dev/null; soon w ${lost} status`);
  assert.match(await lab("w 1 cluster events shop.web"), /user ann/);
});

await test("revoking a login ends its page, its log and its shell", async () => {
  await go("stacks/shop.web/logs");
  await see("GET /basket", ".log");
  const shell = await open(`${url}#/stacks/shop.db`);
  await shell.getByRole("link", { name: "Shell in shop.db.1" }).click();
  await seeIn(shell, "Connected.");
  await shell.keyboard.type("echo sum=$((6 * 7)); exec sleep 4242\n");
  await seeIn(shell, "sum=42");
  const isRunning = `w 1 exec shop.db ps | grep -q '[s]leep 4242'`;
  await lab(`soon eval "${isRunning}"; w 1 user logout ann`);
  await seeIn(shell, "revoked");
  await shell.close();
  await page.bringToFront();
  await see("Your login was revoked");
  assert.equal(await page.locator(".log").count(), 0);
  assert.equal(await page.evaluate(() => localStorage.length), 0);
  await lab(`wait_for 120 "the end of the shell" eval "! ${isRunning}"`);
});

await test("single sign-on gives an identity only the role that an admin gave it", async () => {
  await page.goto("about:blank");
  await lab(`w 1 ui publish --forward-auth sso.proxy --provider oauth2-proxy ui.example.test &&
    soon prints 302 curl -sk --noproxy '*' --connect-to ::${FLOATING}: -o /dev/null -w '%{http_code}' ${url}`);
  await go("");
  await see("no user has the identity ann@example.org");
  await audit("sign-on");
  await lab("w 1 user invite --role deployer --identity ann@example.org ann2");
  await button("Continue").click();
  await see("ann2, deployer", "header");
});

await test("a tenant's page cannot use its cookie either", () => attack("ann2"));

await test("logging out revokes the login, and does not log in again by itself", async () => {
  await button("Log out").click();
  await see("You are signed in as ann@example.org");
  assert.deepEqual(await logins("ann2"), []);
  await button("Continue").click();
  await see("nodes up");
});

await test("when the session of single sign-on ends, the page signs in again", async () => {
  const signedIn = page.waitForRequest(/login\.test\/authorize/);
  await context.clearCookies();
  await signedIn;
  await see("nodes up");
});

await browser.close();
