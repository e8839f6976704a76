// SPDX-License-Identifier: Apache-2.0
// One Chromium with one tab, in the lab of lab.sh.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

const top = fileURLToPath(new URL("../../", import.meta.url));
const require = createRequire(`${top}build/page-tests/`);
const { PREFIX, PUBLISHED, FLOATING, SHOTS, ONLY, LONG, PATIENCE_MS = 120000 } = process.env;

/** Runs a line of shell with the functions of tests/e2e/lib.sh. */
export async function lab(line) {
  const { stdout } = await promisify(execFile)("bash", ["-c", `. tests/e2e/lib.sh; lab_find "$LAB"; ${line}`], {
    cwd: top,
  });
  return stdout.trim();
}

export const url = PUBLISHED ? `https://${PUBLISHED}/` : `https://${PREFIX}.1:7480/`;
const origins = PUBLISHED ? [url, "https://login.test/"] : [url];
export const browser = await require("playwright-core").chromium.launch({
  executablePath: process.env.CHROMIUM ?? (await lab("command -v chromium")),
  args: [
    ...["--disable-gpu", "--disable-quic", "--no-proxy-server", "--ignore-certificate-errors"],
    ...(FLOATING ? [`--host-resolver-rules=MAP *.test ${FLOATING}`] : []),
  ],
});
export const DESKTOP = { width: 1440, height: 900 },
  PHONE = { width: 390, height: 844 };
export const context = await browser.newContext({ viewport: DESKTOP, locale: "en-GB" });
context.setDefaultTimeout(+PATIENCE_MS);
export const page = await context.newPage();

// These fail whichever case they happen in.
const faults = [];
page.on("pageerror", (error) => faults.push(error.stack));
page.on(
  "console",
  (m) => m.type() === "error" && !m.text().startsWith("Failed to load resource") && faults.push(m.text()),
);
page.on("request", (request) => {
  const address = request.url().replace(/^blob:/, "");
  if (!origins.some((origin) => address.startsWith(origin))) faults.push(`a request to ${address}`);
  if (request.url().includes("/v1/") && request.method() !== "POST") faults.push(`a GET of ${request.url()}`);
});

export const see = (text, scope = "main") =>
  page.locator(scope).getByText(text).filter({ visible: true }).first().waitFor();
export const button = (name) => page.getByRole("button", { name, exact: true });
export const field = (label) => page.getByLabel(label, { exact: true });
export const row = (hasText) => page.locator("tr", { hasText });
export const submit = (name) => page.locator("dialog").getByRole("button", { name, exact: true }).click();
/** The lines that the editor has drawn, which are all of a short file. */
export async function editorText() {
  await field("Compose file").waitFor();
  return (await page.locator(".cm-line").allTextContents()).join("\n");
}
export const json = async (command) => JSON.parse(await lab(`w 1 ${command} --json`));
export const go = (path) => page.goto(`${url}#/${path}`);

/** `options` are those of `wherry ui`. With a `token`, the link gives that token's rights. */
export async function logIn(options = "", token = "") {
  await page.goto("about:blank");
  await page.goto(await lab(`${token ? `"$WHERRY" -H "$PREFIX.1" --token ${token}` : "w 1"} ui -q ${options}`));
  await see("nodes up");
}

export async function confirm(label) {
  await page.locator("dialog").getByRole("button", { name: label }).click();
  await page.locator("dialog").waitFor({ state: "detached" });
}

/** Loads the overview with an empty cache: bytes on the wire, and ms until it said how the cluster is. */
export async function firstView() {
  await page.goto("about:blank");
  await (await context.newCDPSession(page)).send("Network.clearBrowserCache");
  await go("");
  await see("nodes up");
  return page.evaluate(() => {
    // Only the first request to each address: the page goes on asking.
    const all = performance
      .getEntries()
      .filter((e, i, list) => e.transferSize && list.findIndex((f) => f.name === e.name) === i);
    return {
      bytes: all.reduce((n, e) => n + e.transferSize, 0),
      ms: all.find((e) => e.name.includes("cluster.health")).responseEnd,
    };
  });
}

const LOOKS = [
  [DESKTOP, "light"],
  [PHONE, "dark"],
  [DESKTOP, "dark"],
  [PHONE, "light"],
];
let audits = 0;

/** axe-core finds nothing, and nothing is wider than the window. Screens take turns at the looks; LONG tries all. */
export async function audit(name) {
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(require("axe-core").source);
  for (const [size, colorScheme] of SHOTS || LONG ? LOOKS : [LOOKS[audits++ % LOOKS.length]]) {
    const look = `${name}-${size.width}-${colorScheme}`;
    await page.setViewportSize(size);
    await page.emulateMedia({ colorScheme });
    const found = await page.evaluate(async () => {
      await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
      const { violations } = await axe.run({ preload: false, resultTypes: ["violations"], elementRef: true });
      // The page is live: an element that went away during the run has no place or colour to judge.
      const said = violations.flatMap((v) =>
        v.nodes
          .filter((n) => n.element?.isConnected)
          .slice(0, 2)
          .map((n) => `${v.id}: ${n.html} ${n.failureSummary}`),
      );
      return document.documentElement.scrollWidth > innerWidth ? [...said, "wider than the window"] : said;
    });
    faults.push(...found.map((fault) => `${look}: ${fault}`));
    if (SHOTS) await page.screenshot({ path: `${SHOTS}/${look}.png`, caret: "initial" });
  }
  await page.setViewportSize(DESKTOP);
}

/** As test_case of lib.sh. ONLY=PATTERN chooses cases. */
export async function test(what, body) {
  if (ONLY && !what.match(ONLY)) return;
  try {
    await body();
    assert.ok(!faults.length, "the browser found faults");
    console.log(`ok   page: ${what}`);
  } catch (error) {
    const shown = await page.evaluate(() =>
      document.querySelector("main")?.innerText.replace(/\s+/g, " ").slice(0, 1500),
    );
    console.log(
      `FAIL page: ${what}\n${[error.stack, ...new Set(faults.splice(0)), shown].join("\n").replace(/^/gm, "     | ")}`,
    );
  }
}
