import assert from "node:assert/strict";
import { isPresent } from "../../os/mod.ts";
import { realDisk } from "../../state/disk/real.ts";
import { inFolder } from "../support/lux9_command.ts";
import { ERRORS, faultTest, withFault } from "./inject.ts";

faultTest(
  "an error is neither an empty directory of a volume nor a missing file",
  () =>
    inFolder(async (top) => {
      const names = Array.from({ length: 500 }, (_, i) => String(1000 + i));
      for (const name of names) Deno.writeTextFileSync(`${top}/${name}`, "");
      const disk = realDisk(top);
      for (const error of ERRORS) {
        await withFault(
          { call: "readdir", error, paths: [top], nth: 2 },
          () => assert.throws(() => disk.list(""), { code: error }),
        );
        await withFault({ call: "stat", error, paths: [top] }, () => assert.throws(() => isPresent(top)));
      }
      assert.deepEqual(disk.list(""), names);
      assert.deepEqual(disk.list("missing"), []);
      assert.deepEqual(["1000", "1000/below", "missing"].map((name) => isPresent(`${top}/${name}`)), [
        true,
        false,
        false,
      ]);
    }),
);
