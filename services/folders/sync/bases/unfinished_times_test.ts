import assert from "node:assert/strict";
import { inFolder } from "../../../../tests/support/lux9_command.ts";
import { BaseIndex } from "./base_index.ts";
import { noteUnfinished } from "./unfinished_times.ts";

Deno.test("the time of a file's first unfinished copy outlasts a restart, and ends with a complete copy", () =>
  inFolder((top) => {
    function afterStart(nowMs: number, ...paths: string[]): string[] {
      using index = new BaseIndex(`${top}/index`);
      const files = noteUnfinished(index, new Set(paths), nowMs);
      index.commit();
      return files.map(({ path, sinceMs }) => `${path} ${sinceMs}`);
    }
    assert.deepEqual(afterStart(10, "a"), ["a 10"]);
    assert.deepEqual(afterStart(20, "b", "a"), ["a 10", "b 20"]);
    assert.deepEqual(afterStart(30), []);
    assert.deepEqual(afterStart(40, "a"), ["a 40"]);
  }));
