/** The table and the polyfill of docs/how-to/typescript.md: each script runs on a node, and unbundled in Node. */
import assert from "node:assert/strict";
import { PROGRAM_ROOT } from "../../os/mod.ts";
import { buildScriptFile } from "../../translators/sdk/mod.ts";
import { run, which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { WASMTIME } from "../support/skip.ts";
import { computingNode } from "../translators/computing_node.ts";
import { PACKAGES } from "./packages.ts";
import { text } from "../support/read_tree.ts";

const FOLDER = `${PROGRAM_ROOT}/.lux9/script-packages`;
const MANUAL = Deno.readTextFileSync(`${PROGRAM_ROOT}/docs/how-to/typescript.md`);
const POLYFILL = MANUAL.match(/^import "npm:@formatjs.*\n/gm)!.join("");

async function fetchPackages(): Promise<string | undefined> {
  if (!WASMTIME.isThere()) return WASMTIME.reason;
  if (!which("node") || !which("npm")) return "needs node and npm";
  await Deno.mkdir(FOLDER, { recursive: true });
  await Deno.writeTextFile(
    `${FOLDER}/package.json`,
    JSON.stringify({ dependencies: Object.fromEntries(PACKAGES) }),
  );
  const flags = ["--ignore-scripts", "--no-audit", "--no-fund", "--fetch-retries=0"];
  const { code } = await run("npm", ["install", ...flags], { cwd: FOLDER, timeoutMs: 300_000 });
  return code === 0 ? undefined : "npm could not fetch the packages";
}

async function inNode(imports: string, code: string): Promise<string> {
  const script = `${imports}const text = ${
    JSON.stringify(MANUAL)
  }; process.stdout.write(JSON.stringify(${code}));`;
  const env = { TZ: "UTC", LC_ALL: "en_US.UTF-8" };
  const result = await run("node", ["--input-type=module", "-e", script], { cwd: FOLDER, env });
  assert.equal(result.code, 0, result.stderr);
  return result.stdout;
}

interopTest("npm packages give Node's answers", await fetchPackages(), async (t) => {
  await using running = await computingNode([]);
  const { node, tree } = running;
  await tree.writeFile("/data/in", MANUAL);
  await tree.mkdir("/translators/one");

  /** The output, or the error. */
  async function inLux9(imports: string, code: string): Promise<string> {
    const script =
      `${imports}export default async (input) => { const text = input.text(); return JSON.stringify(${code}); };`;
    await Deno.writeTextFile(`${node.home}/one.js`, script);
    await tree.writeFile(
      "/translators/one/module.wasm",
      (await buildScriptFile(`${node.home}/one.js`, "one")).bytes,
    );
    return await text(tree, "/x/one/data/in").catch(async () => (await node.errors()).at(-1)!.reason);
  }

  for (const [name, version, clause, code] of PACKAGES) {
    await t.step(name, async () => {
      const row = MANUAL.split("\n").find((line) => line.startsWith(`| ${name} ${version} |`));
      assert.ok(row, "the manual has no row for it");
      const imports = `import ${clause} from "npm:${name}@${version}";\n`;
      const needsIntl = row.includes("Intl");
      if (needsIntl) assert.match(await inLux9(imports, code), /Intl is not defined|no Intl/);
      assert.equal(
        await inLux9((needsIntl ? POLYFILL : "") + imports, code),
        await inNode(`import ${clause} from "${name}";`, code),
      );
    });
  }

  await t.step("the polyfill of Intl", async () => {
    const code =
      `[(1234.5).toLocaleString("de", {style: "currency", currency: "EUR"}), [1234n].toLocaleString("de"),
      new Date(1e12).toLocaleString("de", {month: "long", day: "numeric", timeZone: "America/New_York"}),
      new Date(1e12).toLocaleDateString(), new Intl.PluralRules("en", {type: "ordinal"}).select(22)]`;
    assert.equal(await inLux9(POLYFILL, code), await inNode("", code));
  });
});
