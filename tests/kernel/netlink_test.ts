import assert from "node:assert/strict";
import { restricted } from "./restricted.ts";

Deno.test("without netlink, mesh init names it and founds nothing", async () => {
  await using machine = await restricted("no-netlink");
  const output = await machine.sh(
    `mkdir -m 700 home; echo 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false, upnp: false}' >home/lux9.yaml
    lux9 up --detach >/dev/null; lux9 mesh init test; lux9 mesh status`,
  );
  assert.match(output, /needs a netlink socket.*AF_NETLINK[^]*in no mesh/);
});
