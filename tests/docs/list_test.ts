/** docs/examples/list, with the commands of its README. */
import assert from "node:assert/strict";
import { exists } from "../../os/mod.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { npmFolder } from "../bench/npm_folder.ts";
import { HttpRig } from "../http/rig.ts";
import { mustRun, which } from "../interop/command.ts";
import { cacheFolder } from "../interop/guest/cache.ts";
import { mountFuse, ninepfuseMissing } from "../interop/ninepfuse.ts";
import { browserTest, FOLDER } from "../page/tours.ts";
import { lux9, ok } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { ROOT } from "./page.ts";

const PROJECT = `${ROOT}/docs/examples/list`;
const WAIT_MS = 60_000;
const yaml = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false}';

browserTest("a browser and jq edit one list on two nodes, and a translator renders it", async ({ name }) => {
  const { dependencies, scripts } = JSON.parse(await Deno.readTextFile(`${PROJECT}/package.json`));
  const copy = cacheFolder("list-example");
  const missing = ninepfuseMissing() ??
    (which("jq") && await npmFolder(copy, dependencies) ? undefined : "needs jq and npm");
  if (missing) return console.log(`SKIP ${name}: ${missing}`);
  const readme = await Deno.readTextFile(`${PROJECT}/README.md`);
  const blocks = readme.matchAll(/```\w+\n(.*?)```/gs).map(([, block]) => block);
  const [addServer, createList, approve, addBread, rendered] = blocks;
  for (const file of ["app.js", "index.html"]) await Deno.copyFile(`${PROJECT}/${file}`, `${copy}/${file}`);
  const port = freePort();
  // The project's own esbuild has the same version, and its program is already installed.
  const args = ["run", "-A", `--config=${ROOT}/deno.json`, `npm:esbuild@${dependencies.esbuild}`];
  await mustRun(Deno.execPath(), [...args, ...scripts.start.split(" ").slice(1, -2)], { cwd: copy });

  await using stack = new AsyncDisposableStack();
  stack.use(Deno.serve({ hostname: "127.0.0.1", port, onListen() {} }, async ({ url }) => {
    const [file, type] = url.endsWith(".js") ? ["bundle.js", "text/javascript"] : ["index.html", "text/html"];
    return new Response(await Deno.readFile(`${copy}/${file}`), { headers: { "content-type": type } });
  }));
  const alpha = stack.use(await HttpRig.start({ yaml })).node;
  const beta = stack.use(await HttpRig.start({ yaml })).node;
  await ok("mesh", "init", "lab", "--name", "alpha", "--home", alpha.home);
  await ok("join", (await ok("invite", "--home", alpha.home)).trim(), "--name", "beta", "--home", beta.home);
  await ok("share", "data", "--home", alpha.home);
  await until(
    "beta subscribes",
    async () => (await lux9("subscribe", "data", "--home", beta.home)).code === 0,
    WAIT_MS,
  );
  const tree = stack.use(await mountFuse(beta.socket)).directory;
  const shell = (home: string, script: string) =>
    mustRun("sh", [
      "-ec",
      `lux9() { "${ROOT}/lux9" --home "${home}" "$@"; }\n${script.replace("~/tree", tree)}`,
    ], { cwd: PROJECT });
  const shows = (text: string) =>
    until(
      `list.md is ${text}`,
      async () => await mustRun("cat", [`${tree}/data/list.md`]).catch(String) === text,
      WAIT_MS,
    );

  for (const { home } of [alpha, beta]) await shell(home, addServer);
  const address = (await shell(alpha.home, createList)).trim().replace(":8000", `:${port}`);
  const { launch } = await import(new URL("visit.ts", FOLDER).href);
  const [page] = (await launch(stack, which("chromium"), "desktop")).pages();
  page.setDefaultTimeout(2 * WAIT_MS);
  await page.goto(address);
  await page.getByLabel("milk").waitFor();
  await until("beta has the recipe", () => exists(`${tree}/data/list.md.fn`), WAIT_MS);
  await shell(beta.home, `cd "${beta.home}"\n${approve}`);
  await shows("- [ ] milk\n");
  await shell(beta.home, addBread);
  await page.getByLabel("bread").waitFor();
  await page.getByLabel("milk").click();
  await shows(rendered);

  // The stock client connects again by itself, and sends the change that it made meanwhile.
  await ok("server", "stop", "documents", "--home", alpha.home);
  await page.getByLabel("New item").fill("tea");
  await page.getByRole("button").click();
  await ok("server", "start", "documents", "--home", alpha.home);
  await shows(`${rendered}- [ ] tea\n`);
  assert.equal(await mustRun("cat", [`${tree}/docs/info/status`]), "");
});
