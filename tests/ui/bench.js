// SPDX-License-Identifier: Apache-2.0
// bench.js PID SECONDS, for tests/bench/ui.sh.
import { setTimeout as sleep } from "node:timers/promises";
import { browser, firstView, go, lab, logIn } from "./browser.js";

const [pid, seconds] = process.argv.slice(2);
const usedMs = async () => +(await lab(`. tests/bench/lib.sh; cpu_of ${pid}`));

async function percent() {
  await sleep(3000);
  const before = await usedMs();
  await sleep(seconds * 1000);
  return ((await usedMs()) - before) / seconds / 10;
}

const idle = await percent();
console.log(`no page: ${idle.toFixed(2)} % of a core`);
await logIn();
const views = [];
for (let i = 0; i < 5; i++) views.push(await firstView());
const { bytes, ms } = views.sort((a, b) => a.ms - b.ms)[2];
console.log(`first view: ${bytes} bytes, ${Math.round(ms)} ms (median of 5; goals: 60,000 and 200)`);
for (const screen of ["overview", "logs", "graphs"]) {
  await go(screen);
  console.log(`${screen}: ${((await percent()) - idle).toFixed(2)} % more (goal: under 1)`);
}
await browser.close();
