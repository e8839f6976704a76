// SPDX-License-Identifier: Apache-2.0
// Each screen that the navigation leads to, in the states that other cases do not reach. crowd_long.sh runs it.
import assert from "node:assert/strict";
import { audit, browser, go, lab, logIn, page, see, test } from "./browser.js";

const APPS = 300;
const links = (scope) => page.locator(`${scope} a`).evaluateAll((all) => all.map((a) => a.hash.slice(2)));
const settled = () => page.locator("[aria-busy=true]").first().waitFor({ state: "detached" });

/** The screens of all sections, and the tabs of an app. */
async function findScreens() {
  const found = new Set();
  for (const path of [...(await links(".side nav")), "stacks/shop"]) {
    await go(path);
    await page.locator("h1").waitFor();
    await settled();
    for (const each of [path, ...(await links(".screen .tabs"))]) found.add(each);
  }
  return [...found];
}

async function auditAll(paths, state, ready) {
  for (const path of paths) {
    await go("none"); // so that the screen loads again
    await see("Page not found");
    await go(path);
    await ready();
    await audit(`${state}-${path.replaceAll("/", "-")}`);
  }
}

/** The calls without which the page would count as disconnected are left alone. */
const interceptCalls = (handler) =>
  page.route(/\/v1\/(?!cluster\.(status|wait|session)|(node|service)\.list)/, handler);

await logIn();
const all = await findScreens();
const general = all.filter((path) => !path.includes("/"));

await test("the sidebar has six entries, which lead to all screens, also by keyboard", async () => {
  assert.equal((await links(".side nav")).length, 6);
  assert.ok(general.length > 12 && all.length > general.length + 4, all.join());
  await go("");
  await page.locator(".side nav a").first().focus();
  for (const key of ["Tab", "Tab", "Enter"]) await page.keyboard.press(key);
  await page.getByRole("heading", { name: "Nodes", level: 1 }).waitFor();
  for (const key of ["Tab", "Tab", "Enter"]) await page.keyboard.press(key);
  await page.getByRole("heading", { name: "Tasks", level: 1 }).waitFor();
});

await test("no screen breaks when its calls fail", async () => {
  const json = { error: { code: "ERR_IO", message: "the disk has failed: <b>sda</b>" } };
  await interceptCalls((route) => route.fulfill({ status: 500, json }));
  await auditAll(all, "failing", async () => {
    await settled();
    assert.doesNotMatch(await page.locator(".screen").innerText(), /Cannot display this page/);
    assert.equal(await page.locator(".screen b", { hasText: "sda" }).count(), 0);
  });
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

await test("each screen can be shown while it loads", async () => {
  await interceptCalls(() => {});
  await auditAll(all, "loading", () => page.locator("h1").waitFor());
  await page.unrouteAll({ behavior: "ignoreErrors" });
  await page.reload();
});

await test("each screen can be shown without any app", async () => {
  await lab("w 1 rm shop");
  await auditAll(general, "empty", settled);
});

await test(`each screen can be shown with ${APPS} apps, and the list finds one`, async () => {
  const file = `services: {web: {image: 'demo/busybox:1', deploy: {replicas: 0}, x-wherry: {ingress: 'http://site$i.test:80'}}}`;
  await lab(`for i in $(seq ${APPS}); do w 1 deploy -d -f "$(compose app$i <<<"${file}")" >/dev/null || exit; done`);
  await go("overview");
  await see(`All ${APPS} apps`);
  await auditAll(general, "crowded", settled);
  await go("stacks");
  await see(/^Show more/);
  await page.keyboard.press("/");
  await page.keyboard.type("app287");
  await see("site287.test");
  assert.deepEqual(await page.locator("h2").allTextContents(), ["app287"]);
});

await browser.close();
