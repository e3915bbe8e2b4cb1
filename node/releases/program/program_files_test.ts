import assert from "node:assert/strict";
import { writeRelease } from "../client/testing/releases.ts";
import { describeRelease, MANIFEST_FILE } from "../manifest/mod.ts";
import { ProgramFiles, programOf } from "./program_files.ts";

const NPM = ".lux9/deno-dir/npm";
const DENO = `.lux9/deno-${Deno.version.deno}/deno`;
const SHIPPED = `${NPM}/registry.example/@a/b/1.0.0/index.js`;

Deno.test("ProgramFiles: each kind of installation has its bundle's digest, until a file differs", async () => {
  using stack = new DisposableStack();
  const top = stack.adopt(Deno.makeTempDirSync(), (path) => Deno.removeSync(path, { recursive: true }));
  const common = {
    "package.json": JSON.stringify({
      files: ["cli/", "state/", "deno.lock", "!**/*_test.ts", `${NPM}/`, "!.lux9/**/*.md"],
    }),
    "deno.lock": JSON.stringify({ npm: { "@a/b@1.0.0_peer@2.0.0": {} } }),
    "README.md": "",
    [SHIPPED]: "one",
  };
  const manifest = await describeRelease(
    writeRelease(`${top}/signed`, "0.3.0", { ...common, [DENO]: "deno" }),
  );
  const signed = programOf(manifest.files.map(({ path, sha256 }) => ({ path, sha256 })));
  const kinds: Record<string, Record<string, string>> = {
    bundle: {
      [DENO]: "deno",
      ".lux9/deno-dir/gen/cache": "",
      [`${NPM}/registry.example/@a/b/registry.json`]: "",
    },
    update: { [DENO]: "deno", [MANIFEST_FILE]: JSON.stringify(manifest), ".lux9/wasmtime-1/fetched": "" },
    npm: { "node_modules/@deno/deno": "deno", [`${SHIPPED}.md`]: "" },
    checkout: {
      [DENO]: "deno",
      ".lux9/deno-1.0.0/deno": "",
      "tools/a.ts": "",
      "cli/a_test.ts": "",
      [SHIPPED.replace("1.0.0", "0.9.0")]: "",
    },
  };
  for (const [kind, files] of Object.entries(kinds)) {
    const folder = writeRelease(`${top}/${kind}`, "0.3.0", { ...common, ...files });
    const deno = `${folder}/${Object.keys(files)[0]}`;
    let uptimeMs = 0;
    const program = new ProgramFiles({ folder, deno, packages: `${folder}/${NPM}` }, () => uptimeMs);
    const isEqual = async () => (await program.measure()).portableDigest === signed.portableDigest;
    assert.deepEqual(await program.measure(), { ...signed, changedSinceStart: 0 }, kind);
    uptimeMs = 3_600_000;
    assert.equal((await program.measure()).changedSinceStart, signed.files.length);
    for (const path of [deno, `${folder}/${SHIPPED}`, `${folder}/cli/version.ts`]) {
      Deno.renameSync(path, `${top}/aside`);
      assert.ok(!await isEqual(), `${path} is missing`);
      Deno.writeTextFileSync(path, "two");
      assert.ok(!await isEqual(), `${path} is altered`);
      Deno.renameSync(`${top}/aside`, path);
    }
    if (kind === "checkout") {
      Deno.mkdirSync(`${folder}/${NPM}/mirror.example`);
      Deno.renameSync(`${folder}/${NPM}/registry.example`, `${folder}/${NPM}/mirror.example/npm`);
    }
    assert.ok(await isEqual(), kind);
    Deno.symlinkSync("version.ts", `${folder}/cli/added.ts`);
    assert.ok(!await isEqual(), `${kind} has another file`);
  }
});

Deno.test("describeRelease: a bundle that has run is the same release", async () => {
  using stack = new DisposableStack();
  const top = stack.adopt(Deno.makeTempDirSync(), (path) => Deno.removeSync(path, { recursive: true }));
  const caches = { ".lux9/deno-dir/gen/a.js": "", ".lux9/deno-dir/v8_code_cache_v2-wal": "" };
  const fresh = await describeRelease(writeRelease(`${top}/fresh`, "0.3.0", { [SHIPPED]: "" }));
  const used = await describeRelease(writeRelease(`${top}/used`, "0.3.0", { [SHIPPED]: "", ...caches }));
  assert.deepEqual(used, fresh);
  assert.ok(used.files.some(({ path }) => path === SHIPPED));
});
