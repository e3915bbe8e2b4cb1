import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { packedBy } from "../node/releases/program/mod.ts";
import { filesBelow } from "../cli/machine/tools.ts";
import { VERSION } from "../cli/version.ts";
import { WASMTIME_VERSION } from "../translators/engine/mod.ts";
import { sourceFiles } from "./source_files.ts";

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const read = (file: string) => Deno.readTextFileSync(join(root, file));
/** What people need who use Lux9 has none of these. */
const LEFT_OUT = ["tests", "tools"];

Deno.test("package.json: one version of Lux9, of Deno and of wasmtime stands everywhere", () => {
  const { version, optionalDependencies, files } = JSON.parse(read("package.json"));
  assert.equal(version, VERSION);
  assert.equal(JSON.parse(read("deno.json")).version, VERSION);
  const deno = /^DENO_VERSION=(.+)$/m.exec(read("lux9"))?.[1];
  assert.deepEqual(optionalDependencies, { "@deno/linux-x64-glibc": deno, "@deno/linux-arm64-glibc": deno });
  assert.ok(files.includes(`.lux9/wasmtime-${WASMTIME_VERSION}/`));
});

Deno.test("package.json: every folder of the program is packed", async () => {
  const folders = new Set((await sourceFiles(root)).map((file) => file.split("/")[0]));
  const { files } = JSON.parse(read("package.json"));
  const missing = [...folders].filter((name) => !files.includes(`${name}/`) && !LEFT_OUT.includes(name));
  assert.deepEqual(missing, [], "Name them in `files`, or in LEFT_OUT here");
});

Deno.test("package.json: the patterns that trim npm packages keep the file that each is imported by", () => {
  const isPacked = packedBy(JSON.parse(read("package.json")).files);
  const packages = join(Deno.env.get("DENO_DIR")!, "npm");
  const entryOf = (target: unknown): unknown =>
    typeof target !== "object" || target === null ? target : entryOf(
      Object.entries(target).find(([key]) => [".", "node", "import", "default"].includes(key))?.[1],
    );
  const manifests = filesBelow(packages, (path) => !/\/\d+\.\d+\.[^/]+\/./.test(path))
    .filter((path) => /\/\d+\.\d+\.[^/]+\/package\.json$/.test(path));
  assert.ok(manifests.length > 100);
  const cut = manifests.flatMap((path) => {
    const { name, exports, main } = JSON.parse(Deno.readTextFileSync(join(packages, path)));
    const entry = entryOf(exports) ?? main;
    if (typeof entry !== "string" || name.startsWith("@types/")) return [];
    return isPacked(join(".lux9/deno-dir/npm", dirname(path), entry)) ? [] : [name];
  });
  assert.deepEqual(cut.filter((name) => !["fast-check", "loro-crdt", "pure-rand"].includes(name)), []);
});

Deno.test("package.json: each page that lux9 ask names is packed", () => {
  const isPacked = packedBy(JSON.parse(read("package.json")).files);
  const { pages } = JSON.parse(read("faces/ask/manual_index.json"));
  assert.deepEqual(Object.keys(pages).filter((page) => !isPacked(page)), []);
});

Deno.test("package.json: files names the launcher, since npm 5 does not pack a command by itself", () => {
  const { files, bin } = JSON.parse(Deno.readTextFileSync(new URL("../package.json", import.meta.url)));
  assert.ok(files.includes(bin.lux9));
});
