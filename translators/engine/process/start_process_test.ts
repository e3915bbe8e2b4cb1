import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { pause } from "../../../lib/pause.ts";
import { startProcess } from "./start_process.ts";

Deno.test("startProcess warms the cache again when an upgrade has changed a program's imports", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-upgrade-" });
  try {
    const [code, compiled] = [`${folder}/code`, `${folder}/home/compiled`];
    for (const one of [code, compiled]) await Deno.mkdir(one, { recursive: true });
    const program = pathToFileURL(`${code}/upgraded.ts`);
    const onWarmUp = `Deno.writeTextFileSync(${JSON.stringify(`${folder}/warmed`)}, version)`;
    await Deno.writeTextFile(
      program,
      `import { version } from "./part.ts";\nif (Deno.args.length === 0) ${onWarmUp};`,
    );
    // A stamp of the same second as the program would count as stale anyway.
    await pause(1100);
    for (const version of ["1", "2"]) {
      await Deno.writeTextFile(`${code}/part.ts`, `export const version: string = "${version}";`);
      const process = await startProcess({ program, args: ["run"], folder: compiled, read: [code] });
      assert.equal(await process.exited, "exited with code 0");
      process.stream.close();
      assert.equal(await Deno.readTextFile(`${folder}/warmed`), version);
    }
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
