import assert from "node:assert/strict";
import { served } from "../../9p/client/testing/served.ts";
import { formatAddress, Tree } from "../../9p/mod.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { mem } from "../../servers/mem/mod.ts";

/** The first dd makes both pipes non-blocking, and the second reads slowly. */
const SCRIPT =
  `seq 50000 | { dd iflag=nonblock oflag=nonblock count=0 status=none; "$@"; } | dd bs=8 status=none`;
const TEXT = Array.from({ length: 50_000 }, (_, i) => `${i + 1}\n`).join("");

async function throughPipes(...args: string[]): Promise<string> {
  const { stdout, stderr } = await new Deno.Command("sh", { args: ["-c", SCRIPT, "sh", LAUNCHER, ...args] })
    .output();
  assert.equal(new TextDecoder().decode(stderr), "");
  return new TextDecoder().decode(stdout);
}

Deno.test("commands copy each byte once through non-blocking pipes", async (t) => {
  await using there = await served(mem());
  await using tree = await Tree.dial(there.address);
  const where = ["--addr", formatAddress(there.address)];
  await throughPipes("put", "-", "/file", ...where);
  assert.ok(await tree.readText("/file") === TEXT);
  for (const line of ["cat /file", "get /file -", "tail --no-follow -n 50000 /file"]) {
    await t.step(line, async () => assert.ok(await throughPipes(...line.split(" "), ...where) === TEXT));
  }
});
