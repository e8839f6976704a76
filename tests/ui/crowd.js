// SPDX-License-Identifier: Apache-2.0
// Each screen that the navigation leads to, in the states that other cases do not reach. crowd_long.sh runs it.
import assert from "node:assert/strict";
import { audit, browser, button, confirm, context, DESKTOP, field, go, lab, logIn, page, PHONE, see, test, url } from "./browser.js";

const APPS = 300;
const APPS_WITH_A_TASK = 12; // the others have none, which is cheap
const LONG_APP = "customer-portal-production-europe-west"; // of crowd.yaml
const UNLISTED = ["new", "new/git", "new/image", "deploy", "ingress/requests"];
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
  return [...found, ...UNLISTED];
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
async function interceptCalls(handler) {
  await page.route(/\/v1\/(?!cluster\.(status|wait|session)|(node|service)\.list|page\.rights)/, handler);
  await page.reload(); // or the overview would show what it had loaded before
}

const FAILURE = { status: 500, json: { error: { code: "ERR_IO", message: "the disk has failed: <b>sda</b>" } } };

/** Whether all of `locator` is drawn within the closest element that matches `frame`. */
const isInside = (locator, frame) =>
  locator.evaluate((element, selector) => {
    const [inner, outer] = [element, element.closest(selector)].map((e) => e.getBoundingClientRect());
    return inner.left >= outer.left && inner.right <= outer.right + 1;
  }, frame);

await logIn();
const all = await findScreens();
const ofShop = all.filter((path) => path.startsWith("stacks/shop"));
const general = all.filter((path) => !ofShop.includes(path));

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
  await interceptCalls((route) => route.fulfill(FAILURE));
  await auditAll(all, "failing", async () => {
    await settled();
    assert.doesNotMatch(await page.locator(".screen").innerText(), /Cannot display this page|No (images|volumes|logs|requests)/);
    assert.equal(await page.locator(".screen b", { hasText: "sda" }).count(), 0);
  });
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

await test("a screen that has failed to load can be tried again", async () => {
  const other = await context.newPage();
  await other.addInitScript(() => (window.setInterval = () => 0)); // only the button may load this list again
  await other.route(/stack\.usage/, (route) => route.fulfill(FAILURE));
  await other.goto(`${url}#/usage`);
  await other.getByText("the disk has failed").waitFor();
  await other.unrouteAll();
  await other.getByRole("button", { name: "Try again" }).click();
  await other.getByRole("link", { name: "shop" }).waitFor();
  await other.close();
});

await test("each screen can be shown while it loads", async () => {
  await interceptCalls(() => {});
  await auditAll(all, "loading", () => page.locator("h1").waitFor());
  await page.unrouteAll({ behavior: "ignoreErrors" });
  await page.reload();
});

await test("an open dialog follows the cluster, and a toast says what happened", async () => {
  await go("nodes/n3");
  await button("Drain n3").click();
  await see("shop.web", "dialog");
  await lab("w 1 scale shop.db=0 && w 1 stop shop.web");
  await see("No task changes", "dialog");
  await audit("drain");
  await confirm("Cancel");
  await go("stacks/shop.web");
  await button("Start shop.web").click();
  await confirm("Start");
  await see("Starting shop.web", ".toast");
});

await test("a service without replicas does not read as running", async () => {
  await go("stacks/shop.db");
  await see("no tasks", ".head");
});

await test("on a phone, the refusal of a new app comes into view", async () => {
  await page.setViewportSize(PHONE);
  await page.route(/compose\.start/, (route) => route.fulfill({ status: 500, json: { error: { message: "no\n".repeat(20) } } }));
  await go("new/image");
  await field("Name").fill("refused");
  await field("Image").fill("demo/busybox:1");
  await button("Deploy").click();
  await page.waitForFunction(() => document.querySelector("[role=alert]")?.getBoundingClientRect().bottom <= innerHeight);
  await page.unrouteAll();
  await page.setViewportSize(DESKTOP);
});

await test("each screen can be shown without any app", async () => {
  await lab("w 1 rm shop");
  await auditAll(general, "empty", settled);
});

await test(`each screen can be shown with ${APPS} apps, and the list finds one`, async () => {
  const file = `services: {web: {image: 'demo/busybox:1', pull_policy: never, command: httpd -f, stop_signal: SIGKILL,
    deploy: {replicas: $((i <= ${APPS_WITH_A_TASK}))}, x-wherry: {ingress: 'http://site$i.test:80'}}}`;
  await lab(`image=$(sed -n 's/^ *image: //p' tests/ui/crowd.yaml)
    for n in 1 2 3; do w $n image tag demo/busybox:1 "$image" || exit; done
    w 1 deploy -d -f tests/ui/crowd.yaml || exit
    for i in $(seq ${APPS - 1}); do w 1 deploy -d -f "$(compose app$i <<<"${file}")" >/dev/null || exit; done`);
  await go("overview");
  await see(`All ${APPS} apps`);
  await see(`${31 + APPS_WITH_A_TASK} tasks running`);
  await lab(`wait_for 60 "a site" in_host 9 curl -so /dev/null -H "Host: site1.test" "$PREFIX.1/api/v2/customers/[1-150]/invoices"`);
  await go("graphs");
  await see(/less busy lines? left out/);
  const ofApp = ofShop.map((path) => path.replace("shop", LONG_APP));
  await auditAll([...general, ...ofApp, `stacks/${LONG_APP}.storefront`, "nodes/n1"], "crowded", settled);
  await go("stacks");
  await see(/^Show more/);
  await page.keyboard.press("/");
  await page.keyboard.type("app287");
  await see("site287.test");
  assert.deepEqual(await page.locator("h2").allTextContents(), ["app287"]);
});

await test("the lists of domains and of usage find one app among all", async () => {
  for (const path of ["ingress", "usage"]) {
    await go(path);
    await see(/^Show more/);
    await page.getByRole("searchbox").fill("app287");
    await see("app287");
    assert.equal(await page.locator("tbody tr").count(), 1);
  }
});

await test("on a phone, a long name keeps its end in the list of tasks, and all of it in a legend", async () => {
  await page.setViewportSize(PHONE);
  await go(`stacks/${LONG_APP}/tasks`);
  const task = page.getByRole("link", { name: /worker\.2$/ });
  const [name, cell] = [await task.boundingBox(), await page.locator("td", { has: task }).boundingBox()];
  assert.ok(name.width > cell.width && name.x + name.width <= cell.x + cell.width);
  await go(`stacks/${LONG_APP}/graphs`);
  assert.ok(await isInside(page.locator(".u-label", { hasText: "worker" }).first(), ".chart"));
  await page.setViewportSize(DESKTOP);
});

await test("the version of an image is not split over two lines", async () => {
  await go(`stacks/${LONG_APP}`);
  await page.getByText("2027.01.04-build.18342", { exact: true }).first().waitFor();
});

await browser.close();
