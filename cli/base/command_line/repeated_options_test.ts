import assert from "node:assert/strict";
import { inFolder, lux9 } from "../../../tests/support/lux9_command.ts";

Deno.test("an option is refused if its earlier value would be dropped, and only then", () =>
  inFolder(async (home) => {
    const refused = async (line: string) => {
      const { code, err } = await lux9("--home", home, ...line.split(" "));
      return code === 2 ? err.match(/(?<=(lux9|error): ).*(?= is given more than once)/g) : null;
    };
    assert.deepEqual(await refused(`ls --home ${home}/other`), ["--home"]);
    assert.deepEqual(await refused("tail -n 1 --lines 2 /a"), ["--lines"]);
    assert.deepEqual(await refused("vault restore --at=a --at b --path a --path b --as c --as c"), ["--at"]);
    assert.deepEqual(await refused("folder add --thin --no-thin --no-wait --no-wait"), [
      "--thin or --no-thin",
    ]);
    assert.deepEqual(await refused(`mount --dry-run --wait 1 -o wait=2 ${home}/missing`), ["wait"]);
    assert.deepEqual(await refused(`mount --dry-run -o wait=1 -o wait=2 ${home}/missing`), ["wait"]);
    assert.deepEqual(await refused("server set kv --option a=1 --option b=1 --option a=2"), ["--option"]);
    assert.equal(await refused("share notes --with beta --with gamma --as a --as a"), null);
  }));
