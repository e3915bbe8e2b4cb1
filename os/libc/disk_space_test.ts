import assert from "node:assert/strict";
import { countedUnit, spaceAt, spaceAtSync } from "./disk_space.ts";

Deno.test("free space is counted in f_frsize, as df does", async () => {
  const virtiofs = new BigUint64Array(15);
  [virtiofs[1], virtiofs[9]] = [1n << 20n, 4096n];
  assert.equal(countedUnit(virtiofs), 4096);

  const { stdout } = await new Deno.Command("df", { args: ["-Pk", "/"] }).output();
  const kibibytes = Number(new TextDecoder().decode(stdout).split("\n")[1].split(/ +/)[1]);
  for (const { totalBytes } of [spaceAtSync("/"), await spaceAt("/")]) {
    assert.equal(Math.ceil(totalBytes / 1024), kibibytes);
  }
  await assert.rejects(spaceAt("/no such folder"), { code: "ENOENT" });
});
