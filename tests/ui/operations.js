// SPDX-License-Identifier: Apache-2.0
// Canaries, images and a lost node, as the web UI shows them. tests/e2e/web/screens_long.sh runs it.
import assert from "node:assert/strict";
import {
  audit,
  browser,
  button,
  confirm,
  DESKTOP,
  field,
  go,
  json,
  lab,
  logIn,
  page,
  PHONE,
  row,
  see,
  test,
} from "./browser.js";

const HOST = "storefront-checkout.internal.example.test";
const deploy = (stack, text, options = "") => lab(`w 1 deploy ${options} -f "$(compose ${stack} <<<'${text}')"`);
const site = (name, weight) => `
  ${name}:
    image: demo/busybox:1
    pull_policy: never
    stop_grace_period: 1s
    command: [sh, -c, "mkdir /w; echo ${name} >/w/index.html; exec httpd -f -p 80 -h /w"]
    x-wherry: {ingress: {host: ${HOST}, port: 80${weight}}}`;
const get = (path) => `curl -sk --noproxy '*' --resolve ${HOST}:443:$PREFIX.2 'https://${HOST}${path}'`;
const weights = async () =>
  (await json("ingress ls"))
    .filter((r) => r.host === HOST)
    .map((r) => `${r.service}=${r.weight}`)
    .sort();

await logIn();

await test("a canary is weighed and promoted, and its requests are listed as text", async () => {
  await deploy("store", `services:${site("old", "")}${site("next", ", weight: 5")}`);
  await go("ingress");
  await button("Set weight of store.next").click();
  await field("store.next (%)").fill("30");
  await see("add up to 125%", "dialog");
  assert.ok(await button("Save").isDisabled());
  await field("store.old (%)").fill("70");
  await audit("ingress-weights");
  await confirm("Save");
  assert.deepEqual(await weights(), ["store.next=30", "store.old=70"]);
  await see("30%");
  await audit("ingress-canary");
  await button("Promote store.next").click();
  await confirm("Promote");
  assert.deepEqual(await weights(), ["store.next=100", "store.old=0"]);
  await row(/store\.old.*standby/).waitFor();

  await page.getByRole("link", { name: "Requests" }).click();
  await lab(`has() { [ "$(${get("/")})" = next ]; }; wait_for 60 'the canary' has; ${get("/<b>gone")}`);
  await row(/<b>gone.*404.*via n2/).waitFor();
  await lab(get("/later"));
  await see("/later");
  assert.equal(await row(/<b>gone/).count(), 1);
  await audit("ingress-requests");
  await field("Filter requests").fill("later");
  assert.equal(await page.locator("tbody tr").count(), 1);
});

await test("events and history say who made a change", async () => {
  const token = await lab("w 1 token create -q --role deployer ci");
  await lab(`"$WHERRY" -H "$PREFIX.1" --token ${token} restart -d store.old`);
  await go("stacks/store.old/history");
  await see(/restarted by token ci · /);
  await audit("history-author");
  await go("events");
  await field("Filter events").fill("token ci");
  await row(/store\.old.*by token ci/)
    .first()
    .waitFor();
  assert.equal(await row(/assigned to/).count(), 0);
  await field("Filter events").fill("");
  await row(/assigned to/)
    .first()
    .waitFor();
  await field("Source").selectOption("audit");
  await row(/assigned to/)
    .first()
    .waitFor({ state: "detached" });
  await row(/store\.old.*by token ci/)
    .first()
    .waitFor();
});

await test("a phone shows the health on every screen, endpoints in lists, and host names in whole words", async () => {
  await page.setViewportSize(PHONE);
  for (const path of ["stacks/store", "ingress"]) {
    await go(path);
    await see(HOST);
    await page.locator("main > .top .state").waitFor();
    const broken = await page
      .locator(".word")
      .evaluateAll(
        (all) => all.filter((w) => w.offsetHeight > 1.5 * parseFloat(getComputedStyle(w).lineHeight)).length,
      );
    assert.equal(broken, 0);
  }
  await page.setViewportSize(DESKTOP);
  await go("stacks");
  await audit("stacks-endpoints");
});

await test("the badge of a newer image leads to a plan with the new tag", async () => {
  const image = `${process.env.PREFIX}.254:5000/news`;
  await deploy("news", `services:\n  app:\n    image: ${image}:1\n    deploy: {replicas: 0}`, "-d");
  await go("stacks/news");
  await button("newer image: 2").click();
  await see("New version", "dialog");
  await audit("newer-dialog");
  await button("Show plan").click();
  await see(`+ image: ${image}:2`);
  await button("Deploy news").click();
  await see(/Deploy of news (has started|is done)/);
  assert.equal(JSON.parse(await lab("w 1 inspect news.app"))[0].image, `${image}:2`);
});

await test("the badge of a moved tag leads to a plan that asks the registry", async () => {
  const registry = `${process.env.PREFIX}.254:5000`;
  const digest = async () => JSON.parse(await lab("w 1 inspect moved.app"))[0].spec.image_digest;
  await lab(`noise_push ${registry} moved`);
  await deploy("moved", `services: {app: {image: "${registry}/moved:1", deploy: {replicas: 0}}}`, "-d");
  const before = await digest();
  await lab(`noise_push ${registry} moved 1 && { w 1 image outdated || true; }`);
  await go("stacks/moved");
  await page.reload();
  await button("newer image: same tag").click();
  await button("Show plan").click();
  await button("Deploy moved").click();
  await see(/Deploy of moved (has started|is done)/);
  assert.notEqual(await digest(), before);
  await lab("w 1 rm moved");
});

await test("an image has one row for all nodes and names, and is removed from all", async () => {
  await lab(
    'for n in 1 2; do w $n image pull --plain-http "$PREFIX.254:5000" "$PREFIX.254:5000/news:1"; done; load redis 1 3; w 3 image tag demo/redis:1 demo/cache:1',
  );
  await go("images");
  await row(/^demo\/busybox:1.*n1, n2, n3/).waitFor();
  assert.equal(await row(/busybox/).count(), 1);
  assert.equal(await row(/news/).count(), 1);
  assert.doesNotMatch(await page.locator("main").textContent(), /[0-9a-f]{64}/);
  await audit("images");
  await button("Remove demo/cache:1, demo/redis:1").click();
  await see("from n1, n3", "dialog");
  await confirm("Remove");
  await row(/redis/).waitFor({ state: "detached" });
});

await test("scaling lists no waiting task of another stack", async () => {
  await deploy(
    "idle",
    'services: {app: {image: "demo/busybox:1", pull_policy: never, deploy: {placement: {constraints: [node.labels.none == x]}}}}',
    "-d",
  );
  await go("stacks/store.old");
  await button("Scale store.old").click();
  await field("Replicas").fill("2");
  await see("store.old.2", "dialog");
  assert.doesNotMatch(await page.locator("dialog").textContent(), /idle/);
  await confirm("Cancel");
  await lab("w 1 rm idle");
});

await test("graphs change their colors with the theme", async () => {
  await page.emulateMedia({ colorScheme: "light" });
  await go("nodes/n1/graphs");
  await page.locator("canvas").first().waitFor();
  await page.route("**/usage.history*", () => {}); // new data would redraw them too
  for (const [colorScheme, label] of [
    ["dark", [0x9a, 0xab, 0xba]],
    ["light", [0x55, 0x64, 0x72]],
  ]) {
    await page.emulateMedia({ colorScheme });
    await page.waitForFunction((color) => {
      const canvas = document.querySelector("canvas");
      const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
      return data.some((_, i) => i % 4 === 0 && color.every((c, k) => Math.abs(data[i + k] - c) < 3));
    }, label);
  }
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

await test("a lost node: its service is red with one cause, its volume stays listed, and its event stands out", async () => {
  await lab("host_cut 2");
  try {
    await go("stacks/shop.db");
    await see("is on n2, which is down", ".findings");
    await page.locator(".head .state.bad").waitFor();
    assert.equal(await page.locator(".findings tr:visible").count(), 1);
    await page.locator(".findings .state.bad").first().waitFor();
    await audit("lost-service");
    await page.getByText(/^Details/).click();
    assert.equal(await page.locator(".findings .state.good").count(), 0);
    await audit("lost-service-details");
    await go("volumes");
    await row(/^shop_data unreachable.*used by shop\.db.*n2/).waitFor();
    await audit("lost-volumes");
    await go("events");
    await field("Severity").selectOption("warning");
    await row(/error.*n2 is down/).waitFor();
    assert.equal(await row(/assigned to/).count(), 0);
    await field("Severity").selectOption("");
    await audit("lost-events");
  } finally {
    await lab("host_heal 2");
  }
});

await browser.close();
