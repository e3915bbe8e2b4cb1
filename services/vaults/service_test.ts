import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { ask } from "../../faces/client/control/mod.ts";
import { Errno, exists } from "../../os/mod.ts";
import { liveNode } from "../testing/live_node.ts";

Deno.test("vaults: only the owner commands them, bad commands change nothing, and no key is logged", async () => {
  const socket = `${await Deno.makeTempDir()}/guests`;
  await using node = await liveNode(`listen: ["unix!${socket},users=none"]\n`);
  assert(!exists(`${node.home}/vaults`));
  {
    await using guest = await Tree.dial({ net: "unix", path: socket });
    await assert.rejects(guest.readFile("/vaults.json"), { errno: Errno.EACCES });
    await assert.rejects(ask(guest, ['{"do":"sync"}'], "/vaults.ctl"), { errno: Errno.EACCES });
  }
  const command = (value: object) => ask(node.client, [JSON.stringify(value)], "/vaults.ctl");
  const paperKey = `AGE-SECRET-KEY-1${"Q".repeat(58)}`;
  const vault = { name: "./a", path: `${node.home}/a` };
  await assert.rejects(command({ do: "restore", paperKey }), /no command of lux9 vault/);
  await assert.rejects(command({ do: "restore", paperKey, vault }), /has no volume of a vault/);
  await assert.rejects(command({ do: "add", volume: "missing", vault }), /missing/);
  await assert.rejects(
    command({ do: "check", paperKey, vault: { name: "attic", path: `${node.home}/attic` } }),
    /neither/,
  );
  await assert.rejects(command({ do: "sync" }), /has no vault/);
  assert.deepEqual(await node.json("/vaults.json"), { vaults: [] });
  assert.doesNotMatch(await node.read("/log/errors"), /AGE-SECRET/);
  await Deno.remove(socket.replace(/\/guests$/, ""), { recursive: true });
});
