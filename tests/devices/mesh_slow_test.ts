/** A device of another node. */
import assert from "node:assert/strict";
import { Errno, O, READS_XATTR, Tree } from "../../9p/mod.ts";
import { Pty } from "../../servers/dev/testing/pty.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { until } from "../support/slowness.ts";

const DATA = "/n/there/dev/line/data";

interopTest(
  "devices: a peer has a line only while it is allowed by name",
  await networkMissing(),
  async () => {
    await using lab = await Lab.meshed(["here", "there"]);
    const [here, there] = lab.nodes;
    using pty = new Pty();
    await there.run("dev", "add", "line", "serial", pty.path);
    await using near = await Tree.dial(here.node.socket);
    await using far = await Tree.dial(there.node.socket);
    const writer = async () => JSON.parse(await far.readText("/dev/line/status.json")).writer;
    const isRefused = ({ errno }: { errno: number }) => errno === Errno.EACCES || errno === Errno.ENOENT;

    await there.run("mesh", "allow", "here", "/", "--write");
    await assert.rejects(near.open(DATA), isRefused);
    await there.run("mesh", "allow", "here", "--dev", "line");
    assert.match(await near.readText("/n/there/dev/line/status"), /^state ready/);
    await assert.rejects(near.open(DATA, O.RDWR), isRefused);
    await assert.rejects(near.writeFile("/n/there/dev/line/ctl", "b300"), isRefused);

    await there.run("mesh", "allow", "here", "--dev", "line", "--write");
    const file = await near.open(DATA, O.RDWR);
    assert.equal(new TextDecoder().decode(await file.getxattr(READS_XATTR)), "stream");
    const answer = file.readBytes(0, 1);
    pty.onBytes = () => pty.send("!");
    await file.write(0, Uint8Array.of(1));
    assert.deepEqual(await answer, new TextEncoder().encode("!"));
    assert.equal(await writer(), "node:here");
    await assert.rejects(far.writeFile("/dev/line/ctl", "b300"), { code: "EBUSY" });

    const ended = assert.rejects(file.readBytes(0, 1), isRefused);
    await there.run("mesh", "deny", "here", "--dev", "line");
    await ended;
    await until("the line is free", async () => await writer() === undefined);

    await there.run("mesh", "allow", "here", "--dev", "line");
    await there.run("dev", "rm", "line");
    assert.doesNotMatch(await there.run("mesh", "allowed"), /dev/);
  },
);
