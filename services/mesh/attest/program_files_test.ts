import assert from "node:assert/strict";
import { writeRelease } from "../../../node/releases/client/_releases.ts";
import { describeRelease, MANIFEST_FILE } from "../../../node/releases/manifest/mod.ts";
import { ProgramFiles, programOf } from "./program_files.ts";

Deno.test("ProgramFiles: a release has its manifest's digest, whatever the caches hold, until a file differs", async () => {
  using stack = new DisposableStack();
  const folder = stack.adopt(Deno.makeTempDirSync(), (path) => Deno.removeSync(path, { recursive: true }));
  const write = (files: Record<string, string>) => writeRelease(folder, "0.3.0", files);
  const shipped = ".lux9/deno-dir/npm/zod/index.js";
  const manifest = await describeRelease(write({ [shipped]: "one" }));
  let uptimeMs = 0;
  const program = new ProgramFiles(folder, () => uptimeMs);
  const isEqual = async () => (await program.measure()).digest === programOf(manifest.files).digest;

  write({ ".lux9/deno-dir/gen/cache": "", ".lux9/deno-dir/npm/zod/registry.json": "" });
  assert.ok(await isEqual(), "as an unpacked bundle");
  write({ [MANIFEST_FILE]: JSON.stringify(manifest), ".lux9/wasmtime-1/fetched": "" });
  assert.ok(await isEqual(), "as installed by an update");
  write({ [shipped]: "two" });
  assert.ok(!await isEqual(), "altered");
  Deno.removeSync(`${folder}/${shipped}`);
  assert.ok(!await isEqual(), "missing");
  write({ [shipped]: "one" });
  assert.ok(await isEqual());
  Deno.symlinkSync("version.ts", `${folder}/cli/added.ts`);
  assert.ok(!await isEqual(), "added");

  assert.equal((await program.measure()).changedSinceStart, 0);
  uptimeMs = 3_600_000;
  assert.equal((await program.measure()).changedSinceStart, 5);
});
