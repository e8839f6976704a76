// SPDX-License-Identifier: Apache-2.0
// What people do with the page. tests/e2e/web/ui.sh runs it.
import assert from "node:assert/strict";
import { coloured, LogReader } from "../../node/frontend/ui/app/logtext.js";
import {
  audit,
  browser,
  button,
  confirm,
  context,
  editorText,
  field,
  firstView,
  go,
  lab,
  logIn,
  page,
  see,
  test,
  url,
} from "./browser.js";

const editor = page.getByLabel("Compose file");
const inspect = async (name) => JSON.parse(await lab(`w 1 inspect ${name}`))[0];
const deploy = (stack, keys) =>
  lab(
    `w 1 deploy -d -f "$(compose ${stack} <<<'services: {app: {image: "demo/busybox:1", pull_policy: never, ${keys}}}')"`,
  );
const BLOG = `services:
  app:
    image: demo/busybox:1
    command: sleep 100000
    stop_grace_period: 1s
    pull_policy: never
    environment:
      COLOUR: \${COLOUR}
`;

await logIn();

await test("log lines are joined from their pieces, and keep only colours", () => {
  const reader = new LogReader();
  const take = (text) => reader.take(Buffer.from(text)).map((line) => line.text);
  assert.deepEqual(take("1Z stdout P a\n2Z stderr F b\r\n"), ["b"]);
  assert.deepEqual(take("3Z stdout F c\n4Z stdout F \n5Z stdout P open\n"), ["ac", ""]);
  assert.equal(reader.flush()[0].text, "open");
  assert.deepEqual(coloured("\x1b[1;91ma\x1b[2K\x1b[38;5;32mb"), [
    { text: "a", colour: 1 },
    { text: "b", colour: 0 },
  ]);
});

await test("a link logs in, leaving nothing in the address, cookies or lasting storage; the first view is under 60 kB", async () => {
  assert.equal(page.url(), `${url}#/`);
  assert.deepEqual(await context.cookies(), []);
  assert.equal(await page.evaluate(() => localStorage.length), 0);
  const { bytes } = await firstView();
  assert.ok(bytes > 20000 && bytes < 60000, `${bytes} bytes`);
});

await test("each screen shows the cluster, and passes axe-core", async () => {
  for (const [path, text] of [
    ["overview", /^\d+% of/],
    ["stacks", "8080 → 80"],
    ["nodes", "leader"],
    ["nodes/n2", "shop.db.1"],
    ["stacks/shop", "report"],
    ["stacks/shop.web", "3 tasks"],
    ["stacks/shop.db.1", "Addresses"],
    ["stacks/shop.report/runs", "succeeded"],
    ["tasks", "shop.report.1"],
    ["events", "shop.web"],
    ["ingress", "https://shop.test"],
    ["volumes", "used by shop.db"],
    ["images", "demo/busybox:1"],
    ["git", "No app is deployed from git"],
    ["secrets", "No secrets yet"],
    ["notifications", "Nobody is told"],
    ["graphs", "Top services by memory"],
    ["usage", "Traffic"],
  ]) {
    await go(path);
    await see(text);
    await audit(path.replaceAll("/", "-"));
  }
  await go("stacks/shop.db/graphs");
  await page
    .getByRole("img", { name: /^Memory, highest values: shop.db [\d.]+ [KM]iB at / })
    .locator("canvas")
    .waitFor();
});

await test("bookmarks of #/members open the node pages", async () => {
  await go("members");
  await page.getByRole("heading", { name: "Nodes", level: 1 }).waitFor();
  await go("members/n2/events");
  await page.getByRole("heading", { name: "n2", level: 1 }).waitFor();
  assert.deepEqual(await page.locator("[aria-current=page]").allTextContents(), ["Nodes", "Events"]);
});

await test("logs of all replicas come in time order and go on; markup in logs and labels stays text", async () => {
  await go("stacks/shop.web/logs");
  await page.getByLabel("Lines", { exact: true }).selectOption("5000");
  await page.locator(".log").getByText("<img src=x onerror=alert(1)> green größe").nth(2).waitFor();
  await page
    .locator(".log time")
    .nth((await page.locator(".log time").count()) + 2)
    .waitFor();
  const times = await page.locator(".log time").evaluateAll((all) => all.map((time) => time.title));
  assert.deepEqual(times, [...times].sort());
  await page.getByLabel("Search logs").fill("GRÖßE");
  await page.locator(".log").getByText("GET /basket").first().waitFor({ state: "detached" });
  await page.locator(".log[aria-busy=false]").waitFor();
  assert.deepEqual(await page.locator(".log > div > span > .c2").allTextContents(), ["green", "green", "green"]);
  assert.equal(await page.locator(".log > div").count(), 3);
  await audit("logs");
  await lab("w 1 egress set shop any");
  await go("stacks/shop.web/settings");
  await see("An admin, for app shop");
  await see("note=<img src=x onerror=alert(2)>");
  await see("PASSWORD=••••");
  await audit("settings");
  await field("Show passwords").check();
  await see("PASSWORD=sesame");
  await lab("w 1 egress rm shop");
});

await test("update: a stack from the command line opens with its files, and keeps its variables", async () => {
  await lab(`cd "$(dirname "$(compose notes <<<'${BLOG.trim()}')")"; echo COLOUR=green >.env
    mkdir conf; echo SHAPE=round >conf/app.env
    echo 'services: {app: {deploy: {replicas: 0}, env_file: conf/app.env}}' >compose.override.yaml; w 1 deploy -d`);
  await go("deploy/notes");
  await see("and so do conf/app.env, $COLOUR");
  assert.equal(await editorText(), BLOG);
  await page.getByLabel("File to edit").selectOption("compose.override.yaml");
  await see("env_file: conf/app.env", ".cm-content");
  await editor.fill("services: {app: {deploy: {replicas: 0}, env_file: conf/app.env, environment: {SIZE: large}}}\n");
  await button("Show plan").click();
  await button("Deploy notes").waitFor();
  assert.deepEqual(await page.locator(".diff > div").allTextContents(), ["+ environment: SIZE=large"]);
  await audit("update");
  await button("Deploy notes").click();
  await see(/Deploy of notes (has started|is done)/);
  assert.deepEqual((await inspect("notes.app")).spec.environment.sort(), ["COLOUR=green", "SHAPE=round", "SIZE=large"]);
  await button("Show plan").click();
  await see("All services are up to date.");

  await page.getByLabel("Variables to change").fill("COLOR=red");
  await button("Show plan").click();
  await see("variable COLOR would have no effect", ".notice");
  assert.doesNotMatch(await page.locator("main").textContent(), /ERR_INVALID/);
  await page.getByLabel("Variables to change").fill("");
  await page
    .locator("input[type=file]")
    .setInputFiles({ name: "app.env", mimeType: "text/plain", buffer: Buffer.from("SHAPE=square\n") });
  await see("conf/app.env ×");
  await button("Show plan").click();
  await see("+ environment: SHAPE=square");
  await lab("w 1 rm notes");
});

const environment = async (name) => (await inspect(name)).spec.environment.sort();
async function planAndDeploy(stack) {
  await button("Show plan").click();
  await button(`Deploy ${stack}`).click();
  await see(new RegExp(`Deploy of ${stack} (has started|is done)`));
}

await test("a stack's history rolls it back, and Update then edits the variables and env_file that run", async () => {
  const file = await lab(`compose memo <<<'${BLOG}      RELEASE: \${RELEASE}\n    env_file: app.env'`);
  const release = (word) =>
    lab(`cd "$(dirname ${file})"; printf 'COLOUR=green\\nRELEASE=${word}\\n' >.env; echo SHAPE=${word} >app.env; w 1 deploy`);
  await release("good");
  await release("bad");
  await go("stacks/memo/history");
  await see("RELEASE");
  await button("Roll back memo to deploy 1").click();
  await see("Returns memo to deploy 1.", "dialog");
  await confirm("Roll back");
  await see("rollback to deploy 1");
  await audit("deploys");

  await go("deploy/memo");
  await button("Show variables and files").waitFor();
  assert.equal(await field("RELEASE").count(), 0);
  await button("Show variables and files").click();
  assert.equal(await field("RELEASE").inputValue(), "good");
  const odd = `a "b" 'c' $D \${E} \\n #f\\`;
  await field("COLOUR").fill(odd);
  await page.getByLabel("File to edit").selectOption("app.env");
  await see("SHAPE=good", ".cm-content");
  assert.equal(await editorText(), "SHAPE=good\n");
  await editor.fill("SHAPE=oval\n");
  await audit("update-variables");
  await planAndDeploy("memo");
  assert.deepEqual(await environment("memo.app"), [`COLOUR=${odd}`, "RELEASE=good", "SHAPE=oval"]);
  await lab("w 1 rm memo");
});

await test("a rollback that opens a site needs its own confirmation, and is refused after another deploy", async () => {
  const site = (user) => {
    const ingress = `{host: gate.test, port: 80${user && ", auth: staff"}}`;
    const secret = user && "secrets: {staff: {file: staff.htpasswd}}";
    const text = `${BLOG.replace("${COLOUR}", user || "red")}    x-wherry: {ingress: ${ingress}}\n${secret}`;
    return lab(`cd "$(dirname "$(compose gate <<<'${text}')")"
      echo '${user}:$2y$05$${"a".repeat(53)}' >staff.htpasswd; w 1 deploy`);
  };
  const rollBack = page.locator("dialog").getByRole("button", { name: "Roll back" });
  await site("");
  await site("ann");
  await go("stacks/gate.app");
  await button("Roll back gate.app").click();
  await see("gate.test", "dialog .notice.bad");
  assert.ok(await rollBack.isDisabled());
  await audit("rollback");
  await page.getByLabel("Accept 1 dangerous change").check();
  await site("bob");
  await rollBack.click();
  await see("has changed since the plan, in deploy 3", "dialog");
  await button("Cancel").click();
  assert.equal((await inspect("gate.app")).revision, 3);

  await go("stacks/gate/history");
  await button("Roll back gate to deploy 1").click();
  await page.getByLabel("Accept 1 dangerous change").check();
  await confirm("Roll back");
  assert.deepEqual(await environment("gate.app"), ["COLOUR=red"]);
  await lab("w 1 rm gate");
});

await test("two people edit a stack: a name in use is pointed out, and an outdated plan is refused", async () => {
  await go("deploy");
  await page.getByLabel("App name").fill("shop");
  await see("An app named shop already exists");
  await page.getByLabel("App name").fill("pair");
  await editor.fill(`${BLOG}    deploy: {replicas: 0}\n`);
  await page.getByLabel("Variables (.env)").fill("COLOUR=red");
  await planAndDeploy("pair");
  await go("deploy/pair");
  await see("Update pair");
  await page.getByLabel("Variables (.env)").fill("COLOUR=mine");
  await button("Show plan").click();
  await button("Deploy pair").waitFor();

  const other = await browser.newPage();
  await other.goto(await lab("w 1 ui -q"));
  await other.getByText("nodes up").first().waitFor();
  await other.goto(`${url}#/deploy/pair`);
  await other.getByLabel("Variables (.env)").fill("COLOUR=theirs");
  for (const name of ["Show plan", "Deploy pair"]) await other.getByRole("button", { name }).click();
  await other.getByText(/Deploy of pair (has started|is done)/).waitFor();
  await other.close();

  await button("Deploy pair").click();
  await see(/has changed since the plan, in deploy 2 by user root .*via ui-/, ".notice.bad");
  assert.deepEqual(await environment("pair.app"), ["COLOUR=theirs"]);
  await page.reload();
  assert.equal(await page.getByLabel("Variables (.env)").inputValue(), "COLOUR=theirs");
  await lab("w 1 rm pair");
});

await test("variables that were too large to store are asked for again", async () => {
  await go("deploy");
  await page.getByLabel("App name").fill("bulk");
  await editor.fill(`${BLOG}    deploy: {replicas: 0}\n`);
  await page.getByLabel("Variables (.env)").fill(`COLOUR=red\n#${"0".repeat(70000)}`);
  await planAndDeploy("bulk");
  await page.evaluate(() => sessionStorage.removeItem("draft bulk")); // as in another browser
  await go("deploy/bulk");
  await see("not stored in the cluster: .env");
  assert.ok(await button("Show plan").isDisabled());
  await lab("w 1 rm bulk");
});

await test("a stack is restarted, stopped and started with one call each", async () => {
  const idle = '{image: "demo/busybox:1", pull_policy: never, deploy: {replicas: 0}}';
  await lab(`w 1 deploy -d -f "$(compose duo <<<'services: {a: ${idle}, b: ${idle}}')"`);
  const calls = [];
  const note = (request) => /\.act\?/.test(request.url()) && calls.push(request.postDataJSON());
  page.on("request", note);
  await go("stacks/duo");
  for (const label of ["Restart", "Stop", "Start"]) {
    await button(`${label} duo`).click();
    await confirm(label);
    for (const name of ["duo.a", "duo.b"]) assert.equal((await inspect(name)).stopped, label === "Stop");
  }
  page.off("request", note);
  assert.deepEqual(
    calls,
    ["restart", "stop", "start"].map((action) => ({ names: ["duo"], action })),
  );
  await lab("w 1 rm duo");
});

await test("deploy: a mistake is shown at its line, in the command line's words", async () => {
  const wrong = BLOG.replace("command", "comand");
  await go("deploy");
  await page.getByLabel("App name").fill("blog");
  await editor.fill(wrong);
  await editor.press("Control+Enter");
  await see(await lab(`cd "$(dirname "$(compose blog <<<'${wrong}')")"; w 1 plan 2>&1 | grep -o 'compose.yaml:4:.*'`));
  await button("Go to line 4").click();
  assert.match(await editor.evaluate((e) => `${e.getRootNode().getSelection()}`), /^ +comand: sleep 100000$/);
  assert.match(await page.locator(".mistake").textContent(), /comand/);
  await audit("deploy-mistake");
});

await test("deploy: dropped files, plan, button; an update shows its diff", async () => {
  await editor.evaluate(
    (area, files) => {
      const dataTransfer = new DataTransfer();
      for (const [name, text] of Object.entries(files)) dataTransfer.items.add(new File([text], name));
      area.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, composed: true }));
    },
    { "docker-compose.yml": `\ufeff${BLOG.replaceAll("\n", "\r\n")}`, ".env": "COLOUR=red\r\n" },
  );
  await see("command: sleep 100000", ".cm-content");
  assert.equal(await editorText(), BLOG);
  await button("Show plan").click();
  await see("+ environment: COLOUR=red");
  await assert.rejects(inspect("blog.app"));
  await button("Deploy blog").click();
  await see("1/1 ready");
  await audit("deploy-done");
  await page.getByRole("link", { name: "Open blog" }).click();
  await page.evaluate(() => sessionStorage.removeItem("draft blog")); // as in another browser
  await page.getByRole("link", { name: "Update" }).click();
  await see("Update blog");
  assert.equal(await editorText(), BLOG);
  assert.equal(await page.getByLabel("Variables (.env)").inputValue(), "COLOUR=red\n");
  await page.getByLabel("Variables (.env)").fill("COLOUR=blue");
  await button("Show plan").click();
  await button("Deploy blog").waitFor();
  assert.deepEqual(await page.locator(".diff > div").allTextContents(), [
    "- environment: COLOUR=red",
    "+ environment: COLOUR=blue",
  ]);
  await audit("deploy-plan");
  await button("Deploy blog").click();
  await see(/Deploy of blog (has started|is done)/);
  assert.deepEqual((await inspect("blog.app")).spec.environment, ["COLOUR=blue"]);
  await page.reload();
  assert.equal(await page.getByLabel("Variables (.env)").inputValue(), "COLOUR=blue");
});

await test("deployed: roll back, restart once though the answer is lost, scale by keyboard, remove", async () => {
  await go("stacks/blog.app/history");
  await see("+ environment: COLOUR=blue");
  await audit("history");
  await button("Roll back blog.app to revision 1").click();
  await see("+ environment: COLOUR=red", "dialog");
  await confirm("Roll back");
  assert.deepEqual((await inspect("blog.app")).spec.environment, ["COLOUR=red"]);

  await page.evaluate(() => {
    const real = fetch;
    window.fetch = async (path, options) => {
      const response = await real(path, options);
      if (!path.includes("stack.act")) return response;
      window.fetch = real;
      throw new TypeError("lost on the way back");
    };
  });
  await button("Restart blog.app").click();
  await button("Restart").click();
  await see("The request may have succeeded");
  await confirm("Restart");
  assert.equal((await inspect("blog.app")).revision, 4);

  await button("Scale blog.app").press("Enter");
  await page.keyboard.press("ArrowUp");
  await see("blog.app.2", "dialog");
  await audit("scale");
  await page.keyboard.press("Enter");
  await see("2/2 ready");

  await go("stacks/blog");
  await button("Remove blog").click();
  assert.ok(await button("Remove").isDisabled());
  await page.getByLabel("Type blog to confirm").fill("blog");
  await confirm("Remove");
  await lab("wait_for 30 'its end' not w 1 ps blog");
});

await test("a dropped folder names the stack, and its files are mounted; the tab keeps a text too large for the cluster", async () => {
  const file = await lab(
    `compose wiki <<<'${BLOG.replace("${COLOUR}", "red")}    volumes: [./conf/a.txt:/a:ro, ./data:/data]'`,
  );
  const folder = file.replace(/\/[^/]+$/, "");
  await lab(`cd ${folder} && mkdir conf && echo hello >conf/a.txt && echo old >docker-compose.yml`);
  await lab(`printf '#%070000d\\n' 0 >>${file}`);
  await go("deploy");
  const { x, y } = await editor.boundingBox();
  const devtools = await context.newCDPSession(page);
  for (const type of ["dragEnter", "dragOver", "drop"])
    await devtools.send("Input.dispatchDragEvent", {
      type,
      x: x + 50,
      y: y + 50,
      data: { items: [], files: [folder], dragOperationsMask: 1 },
    });
  await see("conf/a.txt ×");
  await see("docker-compose.yml ×");
  await button("Show plan").click();
  await see("./data", ".pad");
  await audit("deploy-folder");
  await button("Deploy wiki").click();
  await see("1/1 ready");
  assert.equal(await lab("w 1 exec wiki.app sh -c 'cp /a /data/b && cat /data/b' </dev/null"), "hello");
  await see("keep your own copy of the Compose file");
  await go("deploy/wiki");
  await see("Update wiki");
  assert.match(await editorText(), /^services:/m);
});

await test("an added file gets the directory that the Compose file gives it", async () => {
  await go("deploy");
  await editor.fill(`${BLOG}    volumes: ["./files/x.ini:/etc/x.ini:ro", ./a/y.ini:/a, ./b/y.ini:/b]\n`);
  await page
    .locator("input[type=file]")
    .setInputFiles(["x.ini", "y.ini"].map((name) => ({ name, mimeType: "text/plain", buffer: Buffer.from("a=1\n") })));
  await button("Remove files/x.ini").click();
  await button("Remove y.ini").click();
  await editor.fill("");
});

await test("upkeep on a phone: remove a volume, pause a node, run a job, save a log", async () => {
  await lab("w 3 volume create spare");
  await page.setViewportSize({ width: 390, height: 844 });
  await page.getByRole("link", { name: "Data", exact: true }).click();
  await page.getByRole("link", { name: "Volumes" }).click();
  await button("Remove spare").click();
  await page.getByLabel("to confirm").fill("spare");
  await confirm("Remove");
  await button("Remove spare").waitFor({ state: "detached" });
  await go("nodes/n3");
  for (const label of ["Pause", "Activate"]) {
    await button(`${label} n3`).first().click(); // the note about a paused node has the button too
    await confirm(label);
  }
  await go("stacks/shop.report/runs");
  await button("Run shop.report").click();
  await confirm("Run");
  await see("2, by hand");
  await go("logs");
  await see("GET /basket");
  const [saved] = await Promise.all([page.waitForEvent("download"), button("Download").click()]);
  assert.match(await lab(`cat ${await saved.path()}`), /Z shop\.web\.\d GET \/basket/);
  await audit("all-logs");
});

await test("a shell runs in a task of another node", async () => {
  await go("stacks/shop.db");
  await page.getByRole("link", { name: "Shell in shop.db.1" }).click();
  await see("Connected.");
  await see("on n2");
  await page.keyboard.insertText("seq 5000; ls /; echo sum=$((6 * 7))");
  await page.keyboard.press("Enter");
  await see("sum=42");
  await audit("shell");
  await page.keyboard.type("exit 3\n");
  await see("closed with exit code 3");
  await button("New session").click();
  await see("Connected.");
});

await test("a service that fails says why, with its last lines, which stay when it is stopped", async () => {
  await deploy("mail", 'command: [sh, -c, "echo no database at db:5432; exit 7"], restart: "no"');
  await go("stacks/mail.app");
  await see("no database at db:5432", ".pad");
  await audit("why");
  await go("");
  await see("mail.app", ".findings");
  await audit("trouble");
  await go("stacks/mail.app");
  await button("Stop mail.app").click();
  await confirm("Stop");
  await see("No tasks.");
  await go("stacks/mail.app/logs");
  await see("no database at db:5432", ".log");
  await page.getByLabel("Earlier tasks").uncheck();
  await see("No logs yet.");
});

await test("a service is marked when its registry has a newer image", async () => {
  await go("stacks");
  await lab(`w 1 deploy -d -f "$(compose news <<<"services: {app: {image: '$PREFIX.254:5000/news:1'}}")"`);
  await see("newer image: 2");
  await audit("newer");
});

await test("1,000 tasks scroll, with only the visible rows drawn", async () => {
  await deploy("crowd", "deploy: {replicas: 1000, placement: {constraints: [node.labels.none == x]}}");
  await go("stacks/crowd/tasks");
  await see("1,000 tasks");
  await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
  await see("crowd.app.1000");
  assert.ok((await page.locator("tbody tr").count()) < 60);
  await page.keyboard.type("/app.777");
  await see("crowd.app.777");
  await lab("w 1 scale -d crowd.app=0");
});

await test("the overview shows the age of the backups, and each volume its last one", async () => {
  await logIn();
  await lab('w 1 backup target set --name vault --schedule off "$LAB_DATA/vault"');
  await lab("w 1 exec shop.db touch /data/order && w 1 backup now shop_data");
  await see("Off-site backups");
  await page.locator("tr", { hasText: /^vault.*pending.*\d+ s ago.*never/ }).waitFor();
  await audit("overview-backups");
  await go("volumes");
  await page.locator("tr", { hasText: /^shop_data.*\d+ s ago.*vault, snapshot/ }).waitFor();
  await audit("volumes-backups");
  await lab("w 1 backup target rm --yes vault");
});

await test("roles: a viewer is offered no change, a deployer only its own stacks; a removed token is logged out", async () => {
  await logIn("--role viewer");
  await go("backups");
  await page.getByRole("heading", { name: "Backups", level: 1 }).waitFor();
  assert.equal(await page.getByRole("link", { name: "Volumes" }).count(), 0);
  for (const path of ["stacks/shop.db", "nodes/n2"]) {
    await go(path);
    await see("shop.db.1");
    assert.equal(await page.locator(".screen :is(button, .button)").count(), 0);
  }
  await page.goto(`${url}shell#shop.db.1`);
  await see("requires the deployer role");

  await go("stacks");
  await button("Log out").click();
  await page.getByLabel("Token").fill("wrong");
  await button("Log in").click();
  await page.getByRole("alert").waitFor();
  await audit("login");
  await page.getByLabel("Token").fill(await lab("w 1 token create -q --role deployer --stack shop ours"));
  await button("Log in").click();
  await see("report");
  assert.deepEqual(await page.locator("h2").allTextContents(), ["shop"]);
  await go("nodes");
  await page.getByRole("link", { name: "Tasks" }).waitFor();
  assert.equal(await page.getByRole("link", { name: "Images" }).count(), 0);
  await go("stacks/shop.db");
  await button("Scale shop.db").waitFor();
  await lab("w 1 token rm ours");
  await button("Log in").waitFor();
});

await test("a node is lost and comes back while the page is open", async () => {
  await logIn();
  await lab("host_cut 3");
  try {
    await see("2/3 nodes up");
    await see("n3", ".findings");
    await audit("node-down");
  } finally {
    await lab("host_heal 3");
  }
  await see("3/3 nodes up");
});

await test("without its own node the last state stays, grey and with its age, until that is back", async () => {
  await go("stacks/shop.db");
  await see("shop.db.1");
  await lab("daemon_stop 1");
  try {
    await see(/Cannot connect to n1\. Last updated \d+ \w+ ago/);
    await see("shop.db.1", ".stale");
    await see("Try n2");
    assert.ok(await button("Restart shop.db").isDisabled());
    await audit("lost");
  } finally {
    await lab("daemon_start 1");
  }
  await page.locator(".stale").waitFor({ state: "detached" });
});

await browser.close();
