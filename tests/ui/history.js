// SPDX-License-Identifier: Apache-2.0
// Why was the site slow? tests/e2e/web/history_long.sh has made it so, and has fixed it since.
import assert from "node:assert/strict";
import { audit, browser, DESKTOP, field, go, logIn, page, PHONE, row, see, test } from "./browser.js";

const chart = (title) => page.getByRole("img", { name: new RegExp(`^${title}, highest`) });

await logIn();

for (const size of [DESKTOP, PHONE])
  await test(`the graphs lead to the deploy that made a site slow, and to its logs (${size.width} px)`, async () => {
    await page.setViewportSize(size);
    await go("stacks");
    await page.getByRole("link", { name: "news", exact: true }).click();
    await page.getByRole("link", { name: "Graphs" }).click();
    assert.match(await chart("Latency").getAttribute("aria-label"), /news\.test ([1-9]\d\d ms|[\d.]+ s) at /);
    await chart("Errors a minute").waitFor();
    await see("killed for lack of memory");
    await row("deploy 2 by").getByRole("button").press("Enter");
    await see("the index is missing", ".log");
    await audit("graphs-selected");
  });

await test("dragging over a graph selects that time", async () => {
  await go("graphs");
  await chart("Load of nodes").locator("canvas").waitFor();
  await audit("graphs-cluster");
  const over = chart("Latency").locator(".u-over");
  await over.scrollIntoViewIfNeeded();
  const { x, y, width } = await over.boundingBox();
  await page.mouse.move(x + width / 6, y + 50);
  await page.mouse.down();
  await page.mouse.move(x + width / 3, y + 50, { steps: 4 });
  await page.mouse.up();
  await see("Nothing was recorded in this time");
  const minutesAgo = async (label) => (Date.now() - new Date(await field(label).inputValue())) / 60000;
  assert.ok(Math.abs((await minutesAgo("From")) - 50) < 5 && Math.abs((await minutesAgo("To")) - 40) < 5);
  assert.equal(await page.getByText("the index is missing").count(), 0);
  await audit("graphs-empty");
  await field("To").fill("2001-01-01T00:00");
  await see("usage is kept for 30 days");
  await audit("graphs-failing");
  await field("Time range").selectOption("Last 30 days");
  await chart("Requests a minute").waitFor();
});

await browser.close();
