import assert from "node:assert/strict";
import { openSocket } from "./socket.ts";

Deno.test("openSocket: a socket that somebody listens on stays theirs, whatever path they bound it by", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-socket-" });
  try {
    Deno.mkdirSync(`${folder}/real`);
    Deno.symlinkSync("real", `${folder}/link`);
    // /proc/net/unix lists it by this path, and one of another namespace not at all.
    const theirs = Deno.listen({ transport: "unix", path: `${folder}/link/9p` });
    assert.throws(() => openSocket({ net: "unix", path: `${folder}/real/9p` }), { code: "EBUSY" });
    (await Deno.connect({ transport: "unix", path: `${folder}/real/9p` })).close();
    theirs.close();
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("openSocket: a socket file that nobody listens on is taken over", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-socket-" });
  try {
    const path = `${folder}/9p`;
    const program = `Deno.listen({ transport: "unix", path: ${JSON.stringify(path)} }); Deno.exit(0);`;
    await new Deno.Command(Deno.execPath(), { args: ["eval", program] }).output();
    assert.ok(Deno.lstatSync(path).isSocket, "it was left");
    openSocket({ net: "unix", path }).close();
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
