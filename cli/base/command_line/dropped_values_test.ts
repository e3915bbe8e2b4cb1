import assert from "node:assert/strict";
import { inFolder, lux9 } from "../../../tests/support/lux9_command.ts";

Deno.test("an option warns if its earlier value is dropped, and only then", () =>
  inFolder(async (home) => {
    const warned = async (line: string) => {
      const { err } = await lux9("--home", home, ...line.split(" "));
      return err.match(/(?<=lux9: ).*(?= is given more than once)/g);
    };
    assert.deepEqual(await warned(`ls --home ${home}/other`), ["--home"]);
    assert.deepEqual(await warned("tail -n 1 --lines 2 /a"), ["--lines"]);
    assert.deepEqual(await warned("vault restore --at=a --at b --path a --path b --as c --as c"), ["--at"]);
    assert.deepEqual(await warned("folder add --thin --no-thin --no-wait --no-wait"), [
      "--thin or --no-thin",
    ]);
    assert.deepEqual(await warned(`mount --dry-run --wait 1 -o wait=2 ${home}/missing`), ["wait"]);
  }));
