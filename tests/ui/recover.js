// SPDX-License-Identifier: Apache-2.0
// The buttons of findings, the Data tab, and the files of a volume or backup. tests/e2e/web/recover_long.sh runs it.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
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
  submit,
  test,
} from "./browser.js";

const inApp = (script) => lab(`w 1 exec photos.app sh -c '${script}' </dev/null`);
const holds = (path, text) =>
  lab(`has() { [ "$(w 1 exec photos.app cat '${path}' </dev/null)" = '${text}' ]; }; wait_for 90 '${text}' has`);
const link = (name) => page.getByRole("link", { name, exact: true });
const crumb = (name) => page.getByLabel("Breadcrumb").getByRole("link", { name });
const remedy = (name) => page.locator(".findings").getByRole("button", { name, exact: true }).first();
const typeName = (name) => page.getByLabel("to confirm").fill(name);
const isDisabled = (name) => page.locator("dialog").getByRole("button", { name, exact: true }).isDisabled();
const home = async () => (await json("ps photos.app")).find((t) => t.state === "running").node;
const hasNode = async (name) => (await json("node ls")).some((n) => n.name === name);
const git = (line) => lab(`export GIT_CONFIG_GLOBAL=$LAB_DATA/git/config; cd "$LAB_RUN/work/blog" && ${line}`);

async function press(locator) {
  await locator.focus();
  await page.keyboard.press("Enter");
}

/** Runs `story(look)` at both widths. audit() tries the other width by itself, so only the first run calls it. */
async function atBothWidths(what, story) {
  for (const size of [DESKTOP, PHONE])
    await test(`${what}, ${size.width} pixels wide`, async () => {
      await page.setViewportSize(size);
      await story(size === DESKTOP ? audit : async () => {}, size.width);
    });
}

async function backUp() {
  const newest = async () => (await json("backup ls photos_files")).sort((a, b) => b.at_ms - a.at_ms)[0]?.id;
  const before = await newest();
  await go("stacks/photos/data");
  await button("Back up photos").click();
  await confirm("Back up");
  let id;
  for (let tries = 0; (id = await newest()) === before; tries++) assert.ok(tries < 100, "no new backup");
  const backup = `photos_files from ${id.slice(0, 8)}`;
  await link(`Browse ${backup}`).waitFor();
  return backup;
}

await logIn();

await test("the Data tab shows a volume's node and size, and that there is no backup", async () => {
  await inApp("head -c 3000000 /dev/urandom >/files/noise");
  await go("stacks/photos/data");
  await row(/^photos_files.*photos\.app.*n2.*2\.9 MiB.*not backed up/).waitFor();
  await link("backup target").waitFor();
  assert.equal(await row(/shop_data/).count(), 0);
  await audit("data-unsaved");
  await go("stacks/blog/data");
  await see("There are no volumes");
  await audit("data-empty");
});

async function download(name) {
  const [saved] = await Promise.all([page.waitForEvent("download"), press(button(`Download ${name}`))]);
  await see("in your browser's downloads", "dialog");
  return saved.path();
}

await atBothWidths("a volume on another node is browsed, and a file is downloaded", async (look, width) => {
  const name = `<img src=x> \\xf6 ${width}.html`;
  await inApp(`mkdir -p "/files/live #%/$(printf "\\377")" && cd "/files/live #%/"*/ && ln -sfn /etc etc &&
    rm -f pipe && mkfifo pipe && echo ${width} >"$(printf "<img src=x> \\366 ${width}.html")"`);
  await go(width === DESKTOP.width ? "stacks/photos/data" : "volumes");
  await link("Browse photos_files on n2").waitFor();
  await press(link("Browse photos_files on n2"));
  await see("The current files on n2");
  await press(link("live #%/"));
  await press(link("\\xff/"));
  await row(/^etc\s*symlink/).waitFor();
  await row(/^pipe\s*fifo/).waitFor();
  assert.equal(await row(/^(etc|pipe)/).locator("a, button").count(), 0);
  await look("volume-files");
  assert.equal(await readFile(await download(name), "utf8"), `${width}\n`);
  await confirm("Close");
  await page.goto(`${page.url()}%2Fetc`);
  await page.getByRole("alert").waitFor();
  assert.equal(await row(/passwd/).count(), 0);
  await look("volume-files-failing");
  await crumb("photos_files").click();
  await link("live #%/").waitFor();
});

await test("a volume's large, changing and countless files, and a node that is too old", async () => {
  await page.setViewportSize(DESKTOP);
  await inApp("cd /files && truncate -s 257M huge && cp noise log && mkdir many && cd many && seq 3001 | xargs touch");
  try {
    await go("stacks/photos/data");
    await link("Browse photos_files on n2").click();
    const noise = await inApp("sha256sum </files/noise");
    assert.equal(await lab(`sha256sum <'${await download("noise")}'`), noise);
    assert.equal(await page.locator("dialog").getByRole("alert").count(), 0);
    await confirm("Close");
    await lab(`has() { w 1 events --audit | grep 'downloaded noise on n2'; }; wait_for 60 'the audit trail' has`);
    await button("Download huge").click();
    await see("This file has 257 MiB", "dialog");
    await confirm("Close");

    let script = "echo more >>/files/log";
    await page.route("**/volume.read*", async (route) => {
      if (route.request().postDataJSON().offset) await inApp(script);
      await route.continue();
    });
    assert.equal(await lab(`sha256sum <'${await download("log")}'`), noise);
    await see("changed while it was read", "dialog");
    await audit("volume-files-changed");
    await confirm("Close");
    script = ": >/files/log";
    await button("Download log").click();
    await see("became shorter", "dialog");
    await confirm("Close");
    await button("Refresh").click();
    await row(/^log\s*0 B/).waitFor();

    await link("many/").click();
    await see("more than 3000 entries");
    await audit("volume-files-cut");
    const error = { code: "ERR_UNSUPPORTED", reason: "unknown_method", message: "no such method" };
    await page.route("**/volume.files*", (route) => route.fulfill({ status: 501, json: { error } }));
    await crumb("photos_files").click();
    await see("Node n2 runs an older version");
  } finally {
    await page.unrouteAll({ behavior: "ignoreErrors" });
    await inApp("cd /files && rm -r huge log many live*");
  }
});

await lab('w 1 backup target set --schedule off --key-out "$LAB_RUN/recovery" "$LAB_DATA/vault"');

await atBothWidths("a deleted file is downloaded and put back, and nothing else changes", async (look, width) => {
  const name = `<img src=x> größe ${width}.html`;
  const content = `<script>document.title=${width}</script>`;
  await inApp(`mkdir -p "/files/a b#%" && echo "${content}" >"/files/a b#%/${name}" && echo old >/files/other`);
  const backup = await backUp();
  await inApp(`rm "/files/a b#%/${name}" && echo new >/files/other`);
  await look("data");
  await press(link(`Browse ${backup}`));
  await see("up to 256 MiB");
  await look("files");
  await press(link("a b#%/"));
  const [saved] = await Promise.all([page.waitForEvent("download"), press(button(`Download ${name}`))]);
  assert.equal(await readFile(await saved.path(), "utf8"), `${content}\n`);
  assert.match(saved.suggestedFilename(), /größe \d+\.html$/);
  await see("in your browser's downloads", "dialog");
  await look("files-download");
  await confirm("Close");
  await press(button(`Restore ${name}`));
  await see("as it was on", "dialog");
  await look("files-restore");
  await confirm("Restore");
  await row(new RegExp(`${width}\\.html from.*done`)).waitFor();
  await holds(`/files/a b#%/${name}`, content);
  await holds("/files/other", "new");
  await look("files-restored");
});

await test("a file of several pieces arrives whole, and one over the limit is refused", async () => {
  await inApp("truncate -s 257M /files/huge");
  await link(`Browse ${await backUp()}`).click();
  await inApp("rm /files/huge");
  const [saved] = await Promise.all([page.waitForEvent("download"), button("Download noise").click()]);
  assert.equal(await lab(`sha256sum <'${await saved.path()}'`), await inApp("sha256sum </files/noise"));
  await confirm("Close");
  // A node serves four downloads at a time, so each refused one has to be closed.
  for (let i = 0; i < 5; i++) {
    await button("Download huge").click();
    await see("This file has 257 MiB", "dialog");
    if (i === 0) await audit("files-too-large");
    await confirm("Close");
  }
  await page.route("**/offsite.files*", () => {});
  await link("a b#%/").click();
  await see("Loading…");
  await audit("files-loading");
  await page.unrouteAll({ behavior: "ignoreErrors" });
  await page.goto(`${page.url()}%2Fnothing`);
  await page.getByRole("alert").waitFor();
  await audit("files-failing");
});

await test("a restore of the whole volume is undone, and old data is removed", async () => {
  await inApp("echo saved >/files/other");
  const backup = await backUp();
  await inApp("echo unsaved >/files/other");
  await button(`Restore ${backup}`).click();
  await see("on n2 as it was on", "dialog");
  assert.ok(await isDisabled("Restore"));
  await typeName("photos_files");
  await confirm("Restore");
  await holds("/files/other", "saved");
  const kept = (await row(/old files are in volume.*done/).textContent()).match(/in volume (\S+)/)[1];
  await link(`Browse ${kept} on n2`).click();
  assert.equal(await readFile(await download("other"), "utf8"), "unsaved\n");
  await confirm("Close");
  await go("stacks/photos/data");
  await button("Undo the restore of photos_files").click();
  await see("to what it was on", "dialog");
  await typeName("photos_files");
  await audit("data-undo");
  await confirm("Undo");
  await holds("/files/other", "unsaved");
  await row(new RegExp(`from ${kept}.*done`)).waitFor();
  await button(`Remove ${kept}`).click();
  await typeName(kept);
  await confirm("Remove");
  await button(`Bring back ${kept}`).waitFor({ state: "detached" });
  assert.ok(!(await lab("w 1 volume old ls -q")).includes(kept));
  await audit("data-old");
});

await atBothWidths("a volume moves with its service", async (look) => {
  const from = await home();
  const to = from === "n2" ? "n3" : "n2";
  await inApp(`echo ${to} >/files/other`);
  await go("stacks/photos/data");
  await button("Move photos_files").click();
  await field("To node").selectOption(to);
  await see(`Copies photos_files from ${from} to ${to}`, "dialog");
  await see("Stops photos.app", "dialog");
  await look("data-move");
  assert.doesNotMatch(await lab("w 1 status || true"), /its move/);
  await confirm("Move");
  await row(new RegExp(`from ${from} to ${to}.*done`)).waitFor();
  await row(new RegExp(`^photos_files.*photos\\.app.*${to}.*MiB`)).waitFor();
  await holds("/files/other", to);
  assert.equal(await home(), to);
  await look("data-moved");
});

await test("a move that the service could not follow is refused before it is confirmed", async () => {
  await lab("w 1 node pause n1");
  await go("stacks/photos/data");
  await button("Move photos_files").click();
  await field("To node").selectOption("n1");
  await page.locator("dialog").getByRole("alert").waitFor();
  assert.ok(await isDisabled("Move"));
  await audit("data-move-refused");
  await confirm("Cancel");
  await go("nodes/n1");
  await remedy("Activate n1").click();
  await confirm("Activate");
  await remedy("Activate n1").waitFor({ state: "detached" });
});

await test("a rollout that has failed is rolled back from the overview", async () => {
  const deploy = (command, options) =>
    lab(`w 1 deploy ${options} -f "$(compose flaky <<<'
services: {web: {image: "demo/busybox:1", pull_policy: never, init: true, command: "${command}"}}')"`);
  await deploy("sleep 100000", "");
  await deploy("false", "-d");
  await go("");
  await remedy("Roll back flaky.web").click();
  await see("its last good revision", "dialog");
  await confirm("Roll back");
  await see("All is well");
  assert.match(await lab("w 1 inspect flaky.web"), /100000/);
  await lab("w 1 rm flaky");
});

const until = (what, condition) => lab(`is() { ${condition}; }; wait_for 90 '${what}' is`);
const blogRuns = (commit) =>
  until(
    `commit ${commit}`,
    `w 1 git inspect blog | jq -e '.[0].stack | .state == "deployed" and (.deployed | startswith("${commit}"))'`,
  );

async function push(port, subject) {
  await git(
    `sed -i "s|ports: .*|ports: ['${port}:80']|" compose.yaml && git commit -qam '${subject}' && git push -q origin HEAD`,
  );
  await lab("w 1 git sync blog || true");
  return git("git rev-parse --short=7 HEAD");
}

await atBothWidths(
  "a held commit is accepted, but not one that was pushed while its dialog was open",
  async (look, width) => {
    await push(`127.0.0.1:${width}`, "private");
    const first = await push(width, "open the port");
    await go(width === DESKTOP.width ? "" : "stacks/blog");
    await remedy(`Review commit ${first}`).waitFor();
    await look("held-overview");
    await remedy(`Review commit ${first}`).click();
    await see(/only on 127\.0\.0\.1/, "dialog");
    assert.ok(await isDisabled("Deploy"));
    await page.getByLabel("Accept the dangerous").check();
    await look("held-dialog");
    const second = await push(`0.0.0.0:${width}`, "open it differently");
    await submit("Deploy");
    await see("is not the newest commit", "dialog");
    await confirm("Cancel");
    await go("stacks/blog");
    await remedy(`Review commit ${second}`).waitFor();
    await look("held-app");
    await remedy(`Review commit ${second}`).click();
    await page.getByLabel("Accept the dangerous").check();
    await confirm("Deploy");
    await blogRuns(second);
  },
);

/** Presses a finding's button on the overview, and confirms. */
async function follow(label, subject) {
  await go("");
  await remedy(`${label} ${subject}`).click();
  await confirm(label);
}

await test("a paused git source is resumed, and its rollback is undone", async () => {
  await page.setViewportSize(DESKTOP);
  await lab("w 1 git pause blog");
  await git(`sed -i "s|^    image: .*|&\\n    hostname: later|" compose.yaml`);
  const commit = await git("git commit -qam later && git push -q origin HEAD && git rev-parse --short=7 HEAD");
  await follow("Resume", "blog");
  await blogRuns(commit);
  await lab("w 1 rollback --yes blog");
  assert.doesNotMatch(await lab("w 1 inspect blog.web"), /"later"/);
  await remedy(`Review commit ${commit}`).click();
  await see("This undoes the rollback of blog", "dialog");
  assert.ok(await isDisabled("Deploy"));
  await page.getByLabel("even with dangerous").check();
  await audit("rolled-back-dialog");
  await confirm("Deploy");
  await blogRuns(commit);
  assert.match(await lab("w 1 inspect blog.web"), /"later"/);
  await remedy(`Review commit ${commit}`).waitFor({ state: "detached" });
});

const BUSYBOX = 'image: "demo/busybox:1", pull_policy: never, init: true';
const on = (node) => `deploy: {placement: {constraints: ["node.hostname == ${node}"]}}`;
const deployStack = (stack, services, options = "") =>
  lab(`w 1 deploy ${options} -f "$(compose ${stack} <<'YAML'
services: {${services}}
volumes: {one: {}, two: {}}
YAML
)"`);

/** Runs `story(touch)`, and removes the stack and its volumes afterwards. `touch` creates a file in its first service. */
const withStack = (what, stack, story) =>
  test(what, async () => {
    try {
      await story((path) => lab(`w 1 exec ${stack}.app touch ${path} </dev/null`));
    } finally {
      await page.keyboard.press("Escape"); // a dialog that is still open would fail the next case
      await lab(`w 1 rm ${stack} || true`); // so as not to hide a failed deploy
      for (const name of [`${stack}_one`, `${stack}_two`])
        await until(`the removal of ${name}`, `w 1 volume rm ${name} || [[ $(w 1 volume ls -q) != *${name}* ]]`);
    }
  });

await withStack("a paused rollout is resumed", "slow", async (touch) => {
  const app = `app: {${BUSYBOX}, command: sleep 100000, volumes: ["one:/v"]}`;
  const web = (test) => `${app}, web: {${BUSYBOX}, command: sleep 100000, volumes: ["one:/v:ro"], deploy: {replicas: 2},
    healthcheck: {test: "${test}", interval: 1s, start_interval: 1s, start_period: 1h}}`;
  await deployStack("slow", web("true"));
  await deployStack("slow", web("test -e /v/ready"), "-d");
  await lab("w 1 service rollout pause slow.web");
  await touch("/v/ready");
  await follow("Resume", "slow.web");
  await until("the rollout", `w 1 ls --json | jq -e '.[] | select(.name == "slow.web") | .state == "running"'`);
  assert.match(await lab("w 1 inspect slow.web"), /ready/);
});

await withStack("a job that has failed is run again", "cron", async (touch) => {
  await deployStack(
    "cron",
    `app: {${BUSYBOX}, command: sleep 100000, volumes: ["one:/v"]},
    job: {${BUSYBOX}, command: mv /v/input /v/output, volumes: ["one:/v"], restart: "no", deploy: {mode: replicated-job},
      x-wherry: {schedule: "0 0 1 1 *"}}`,
  );
  await lab("w 1 job run cron.job || true");
  await go("");
  await remedy("Run cron.job").waitFor();
  await touch("/v/input");
  await follow("Run", "cron.job");
  await until("the output", "w 1 exec cron.app test -e /v/output </dev/null");
  await remedy("Run cron.job").waitFor({ state: "detached" });
});

await withStack("a backup that has failed is made again", "dump", async (touch) => {
  await deployStack(
    "dump",
    `app: {${BUSYBOX}, command: sleep 100000, volumes: ["one:/v"], x-wherry: {backup: {dump: "ls /v/table"}}}`,
  );
  await lab("w 1 backup now dump_one || true");
  await go("");
  await remedy("Back up dump_one").waitFor();
  const before = (await json("backup ls dump_one")).length;
  await touch("/v/table");
  // The cluster would soon retry by itself, so the new backup alone does not show that the button worked.
  const [reply] = await Promise.all([page.waitForResponse("**/offsite.request*"), follow("Back up", "dump_one")]);
  assert.deepEqual(
    (await reply.json()).jobs.map((job) => job.item),
    ["dump_one"],
  );
  await until("the backup", `w 1 backup ls dump_one --json | jq -e 'length > ${before}'`);
  await remedy("Back up dump_one").waitFor({ state: "detached" });
});

const nodeOf = async (volume) => (await json("volume ls")).find((v) => v.name === volume).node;

await withStack("a move is given up", "stuck", async () => {
  // The move waits for the service to stop, whose first run ignores SIGTERM.
  const script = "mkdir /v/first && trap '' TERM; exec sleep 100000";
  await deployStack("stuck", `app: {${BUSYBOX}, command: [sh, -c, "${script}"], stop_grace_period: 1h, volumes: ["one:/v"]}`);
  const from = await nodeOf("stuck_one");
  const [{ id }] = await json("ps stuck.app");
  try {
    await lab(`w 1 volume move --timeout 1s stuck_one ${from === "n3" ? "n2" : "n3"} || true`);
    await follow("Give up", "the restore or move of stuck_one");
    await remedy("Give up the restore or move of stuck_one").waitFor({ state: "detached" });
  } finally {
    await lab(`w 1 container kill --node ${from} t${id} || true`);
  }
  await until("the service", "w 1 exec stuck.app true </dev/null");
  assert.equal(await nodeOf("stuck_one"), from);
});

await withStack("a volume is moved to the service's other one", "split", async () => {
  const service = (more) => `{${BUSYBOX}, command: sleep 100000, ${more}}`;
  await deployStack(
    "split",
    `app: ${service(`volumes: ["one:/one"], ${on("n3")}`)}, old: ${service(`volumes: ["two:/two"], ${on("n2")}`)}`,
  );
  await lab("w 1 exec split.old touch /two/kept </dev/null");
  await deployStack("split", `app: ${service('volumes: ["one:/one", "two:/two"]')}`, "-d --prune --yes");
  await go("");
  await remedy("Move split_two").click();
  await see("Copies split_two from n2 to n3", "dialog");
  await confirm("Move");
  await until("the service", "w 1 exec split.app test -e /two/kept </dev/null");
  assert.equal(await nodeOf("split_two"), "n3");
});

await test("a tenant and a viewer are offered only what they may call, and unknown actions are ignored", async () => {
  const offered = async () => new Set(await page.locator(".screen :is(.card button, .card .button)").allTextContents());
  await logIn("", await lab("w 1 token create -q --role deployer --stack photos"));
  await go("stacks/photos/data");
  await row(/^photos_files.*photos\.app.*MiB.* ago/).waitFor();
  await row(/photos_files · /)
    .first()
    .waitFor();
  assert.deepEqual([...(await offered())].filter((label) => label !== "Remove").sort(), ["Back up", "Refresh"]);
  await audit("data-tenant");
  await lab("w 1 stop photos");
  try {
    await logIn("--role viewer");
    await see("stopped manually", ".findings");
    assert.equal(await page.locator(".findings button").count(), 0);
    await go("stacks/photos/data");
    await row(/^photos_files.* ago.*default/).waitFor();
    assert.equal((await offered()).size, 0);
    await logIn();
    const [reply] = await Promise.all([page.waitForResponse("**/cluster.health*"), page.reload()]);
    const health = await reply.json();
    for (const finding of health.findings) finding.actions.unshift({ kind: "teleport" }, { kind: "constructor" });
    await page.route("**/cluster.health*", (route) => route.fulfill({ json: health }));
    await page.reload();
    await remedy("Start photos.app").click();
    assert.deepEqual(await page.locator(".findings button").allTextContents(), ["Start"]);
    await confirm("Start");
    await see("1/1", ".tile[href$=photos]");
  } finally {
    await page.unrouteAll({ behavior: "ignoreErrors" });
    await lab("w 1 start photos");
  }
});

async function restoreOn(node, lost, look) {
  await remedy("Restore photos_files").click();
  await field("Node").selectOption(node);
  await see(`Restores photos_files on ${node}`, "dialog");
  await see(`Whatever was written on ${lost} after`, "dialog");
  assert.ok(await isDisabled("Restore"));
  await typeName("photos_files");
  await look("dead-restore");
  await confirm("Restore");
  await holds("/files/other", `on ${lost}`);
  assert.equal(await home(), node);
}

async function removeNode(name, volume, look) {
  await remedy(`Remove node ${name}`).click();
  await see(`The data of volume ${volume} is on ${name}`, "dialog");
  await typeName(name);
  assert.ok(await isDisabled("Remove node"));
  assert.ok(await hasNode(name));
  await page.getByLabel("Accept these consequences").check();
  await look("dead-remove");
  await submit("Remove node");
  await see("had the cluster key", "dialog");
  await look("dead-removed");
  await confirm("Close");
  assert.ok(!(await hasNode(name)));
}

async function kill(node) {
  assert.equal(await home(), node);
  await inApp(`echo on ${node} >/files/other`);
  await backUp();
  await lab(`host_kill ${node.slice(1)}`);
}

await test(`a dead node: its volume is restored elsewhere, and it is removed, ${DESKTOP.width} pixels wide`, async () => {
  await page.setViewportSize(DESKTOP);
  await kill("n2");
  await go("");
  await remedy("Restore photos_files").waitFor();
  await audit("dead-overview");
  await go("stacks/photos/data");
  await row(/^photos_files unreachable/).waitFor();
  await audit("dead-data");
  await go("nodes/n2");
  await remedy("Restore photos_files").waitFor();
  await audit("dead-node");
  await restoreOn("n3", "n2", audit);
  await removeNode("n2", "shop_data", audit);
  await go("");
  await remedy("Forget shop_data").click();
  await typeName("shop_data");
  await confirm("Forget");
  await see("All is well");
});

await test(`a dead node: it is removed, and its volume is restored elsewhere, ${PHONE.width} pixels wide`, async () => {
  await lab(`w 4 join "$PREFIX.1" --token "$(w 1 token -q)"`);
  await lab(
    `three() { w 1 node ls --json | jq -e 'map(select(.votes)) | length == 3'; }; wait_for 90 'three voters' three`,
  );
  await page.setViewportSize(PHONE);
  await kill("n3");
  await go("stacks/photos");
  await removeNode("n3", "photos_files", async () => {});
  await restoreOn("n4", "n3", async () => {});
  await go("");
  await see("All is well");
});

await browser.close();
