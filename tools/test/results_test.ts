import assert from "node:assert/strict";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { hasPassed, latestResultsOf, readResults, saveResult } from "./results.ts";

Deno.test("latestResultsOf: only a job's newest result at this version counts, also after a line that was cut short", () =>
  inFolder(async (folder) => {
    const file = `${folder}/new/results`;
    const save = (name: string, version: string, ...failures: string[]) =>
      saveResult(file, { name, version, passed: 1, skips: [], failures });
    save("earlier", "a");
    save("mended", "b", "wrong");
    save("broken", "b");
    await Deno.writeTextFile(file, '\n{"name":"cut","vers', { append: true });
    save("mended", "b");
    save("broken", "b", "wrong");
    const { results, notRun } = latestResultsOf(
      ["earlier", "mended", "broken", "cut"],
      readResults(file),
      "b",
    );
    assert.deepEqual(results.map((one) => [one.name, hasPassed(one)]), [["mended", true], ["broken", false]]);
    assert.deepEqual(notRun, ["earlier (passed at a)", "cut"]);
  }));
