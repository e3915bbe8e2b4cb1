import assert from "node:assert/strict";
import { refuseOrdinaryFolder } from "./ordinary_folder.ts";

Deno.test("sync suggests share for a folder that only has some names of a home", () => {
  const folder = Deno.makeTempDirSync({ prefix: "lux9-ordinary-" });
  try {
    for (const name of ["data", "key", "run", "volumes/one"]) {
      Deno.mkdirSync(`${folder}/${name}`, { recursive: true });
      assert.throws(() => refuseOrdinaryFolder(folder), /lux9 share \S+ --sync.*lux9 folder add /);
    }
    Deno.writeTextFileSync(`${folder}/volumes/one/index.sqlite`, "");
    refuseOrdinaryFolder(folder);
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
});
