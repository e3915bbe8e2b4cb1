import assert from "node:assert/strict";
import { Fixture } from "../../../../servers/host/testing/fixture.ts";
import { remote } from "../../../../servers/remote/mod.ts";
import { Tree } from "../../../client/mod.ts";
import { served } from "../../../client/testing/served.ts";
import { O } from "../../../qid.ts";

const RANGE = { type: "read", start: 100, length: 1, procId: 1, clientId: "sqlite" } as const;

for (const where of ["its node", "another node"]) {
  Deno.test(`9pfuse cannot open a file of ${where} for writing while a byte range is locked`, async () => {
    using folder = new Fixture();
    Deno.writeTextFileSync(folder.at("db"), "text");
    await using far = await served(folder.server);
    await using link = remote(far.address);
    await using near = await served(link.server);
    await using holder = await Tree.dial(far.address);
    await using locked = await holder.open("/db");
    await using tree = await Tree.dial((where === "its node" ? far : near).address, {
      dialects: ["9P2000"],
      msize: 8192,
    });
    const open = async (flags: number) => await (await tree.open("/db", flags)).close();
    assert.ok(await locked.lock(RANGE));
    for (const flags of [O.RDWR, O.WRONLY | O.TRUNC]) await assert.rejects(open(flags), { code: "EBUSY" });
    await open(O.RDONLY);
    assert.equal(Deno.readTextFileSync(folder.at("db")), "text");
    await locked.lock({ ...RANGE, type: "unlock" });
    assert.ok(await locked.lock({ ...RANGE, clientId: "flock 1" }));
    await open(O.RDWR);
  });
}
