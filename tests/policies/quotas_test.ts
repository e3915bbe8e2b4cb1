import assert from "node:assert/strict";
import { type CopySide, copyTree, O, remoteSide, S, type Tree } from "../../9p/mod.ts";
import { parseLimit } from "../../services/quotas/settings.ts";
import { Random } from "../fuzz/random.ts";
import { fill, outcome, ruledNode, tempFolder } from "./ruled_node.ts";
import { slow } from "../support/form.ts";
import { lux9 } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";

const is = async (expected: string, request: Promise<unknown>) =>
  assert.equal(await outcome(request), expected);

Deno.test("quotas: limits hold to the byte, over all volumes of a user, and after a restart", async () => {
  using home = tempFolder();
  const config = "mounts: [{ at: /more, volume: more }]";
  {
    await using node = await ruledNode(config, home.path);
    const { owner } = node;
    await fill(owner, "/data/d/", "/more/d/", "/data/given");
    await owner.writeFile("/quota/users/eve/bytes", "8K");
    const eve = await node.as("eve");
    await eve.writeFile("/data/d/a", new Uint8Array(4096));
    assert.partialDeepStrictEqual(await eve.statfs("/data"), { blocks: 2, bavail: 1 });
    const writes = Array.from(
      { length: 10 },
      (_, i) => outcome(eve.writeFile(`/more/d/${i}`, new Uint8Array(1024))),
    );
    assert.equal((await Promise.all(writes)).filter((one) => one === "EDQUOT").length, 6);
    await is("EDQUOT", eve.setattr("/data/d/a", { size: 4097 }));
    await is("EDQUOT", owner.setattr("/data/given", { uid: "uid:7003" }));
    await is("EACCES", eve.writeFile("/quota/users/eve/bytes", "none"));
    await is("EACCES", eve.readFile("/quota/users/ann/bytes"));
    await owner.writeFile("/quota/volumes/data/files", "1");
  }
  await using node = await ruledNode(config, home.path);
  const eve = await node.as("eve");
  await is("EDQUOT", eve.writeFile("/more/d/b", "x"));
  await is("EDQUOT", node.owner.mkdir("/data/e"));
  assert.equal(await node.text("/quota/volumes/data/files"), "used 3\nlimit 1\n");
  {
    await using held = await eve.open("/data/d/a", O.WRONLY);
    await eve.remove("/data/d/a");
    await is("ok", held.write(0, new Uint8Array(10)));
    await is("EDQUOT", held.write(4096, new Uint8Array(1)));
  }
  await is("ok", eve.writeFile("/more/d/b", "x"));
});

Deno.test("quotas: an overwrite that fits the old room is taken, and a refused one leaves the old contents", async () => {
  await using node = await ruledNode("mounts: [{ at: /mem, mem: {} }]");
  const { owner } = node;
  const side = remoteSide(owner);
  /** A source that does not know its size, as a pipe. */
  const stream: CopySide = {
    ...side,
    stat: async (path) => ({ ...(await side.stat(path))!, size: 0, version: 0 }),
  };
  const put = async (from: CopySide, text: string, path = "/data/doc") => {
    await owner.writeFile("/mem/new", text);
    return await outcome(copyTree({ side: from, path: "/mem/new" }, { side, path }, { preserve: "mode" }));
  };
  await owner.writeFile("/data/doc", "a".repeat(1000));
  await owner.link("/data/doc", "/data/link");
  await owner.setattr("/data/doc", { uid: "uid:7003", mtime: { sec: 1e9, nsec: 0 } });
  for (const quota of ["users/eve", "volumes/data"]) {
    await owner.writeFile(`/quota/${quota}/bytes`, "500");
    for (const from of [side, stream]) {
      for (const size of [1001, 2_000_000]) {
        assert.equal(await put(from, "b".repeat(size)), "EDQUOT");
        assert.equal(await node.text("/data/link"), "a".repeat(1000));
        assert.equal((await owner.stat("/data/doc")).mtimeSec, 1e9);
      }
    }
  }
  assert.equal(await put(side, "new", "/data/other"), "EDQUOT");
  await is("ENOENT", owner.stat("/data/other"));
  assert.equal(await put(side, "c".repeat(900)), "ok");
  assert.equal(await put(stream, "d".repeat(800)), "ok");
  assert.equal(await node.text("/data/link"), "d".repeat(800));
  {
    // As an editor in a mount saves. Meanwhile no other file gets the room.
    await using _emptied = await owner.open("/data/doc", O.WRONLY | O.TRUNC);
    await is("EDQUOT", owner.writeFile("/data/other", "x"));
  }
  assert.equal(await node.text("/quota/volumes/data/bytes"), "used 0\nlimit 500\n");
});

slow.test("quotas: what is counted is what a listing adds up to, through random changes and restores", async () => {
  const random = new Random(39);
  await using node = await ruledNode("");
  const { owner } = node;
  const path = () => `/data/f${random.below(12)}`;
  for (let i = 1; i <= 400; i++) {
    await outcome(
      random.pick([
        () => owner.writeFile(path(), new Uint8Array(random.below(5000))),
        () => owner.setattr(path(), random.pick([{ size: random.below(5000) }, { uid: "uid:7003" }])),
        () => owner.rename(path(), path()),
        () => owner.link(path(), path()),
        () => owner.remove(path()),
      ])(),
    );
    if (i === 100) await owner.writeFile("/ctl", "snapshot create data s");
    if (i === 300) await owner.writeFile("/ctl", "snapshot restore data s before");
    if (i % 20 > 0) continue;
    const listed = await sums(owner);
    const used = (path: string) => node.text(`/quota/${path}.json`).then((text) => JSON.parse(text).used);
    assert.deepEqual(
      await Promise.all(["volumes/data/files", "volumes/data/bytes", "users/eve/bytes"].map(used)),
      listed,
    );
  }
});

async function sums(tree: Tree): Promise<number[]> {
  const seen = new Set();
  let bytes = 0;
  let eves = 0;
  for await (const { name } of tree.list("/data")) {
    const { qid, size, uid, mode } = await tree.stat(`/data/${name}`);
    if (seen.has(qid.path) || (mode & S.IFMT) !== S.IFREG) continue;
    seen.add(qid.path);
    bytes += size;
    if (uid === "uid:7003") eves += size;
  }
  return [seen.size, bytes, eves];
}

Deno.test("parseLimit: units as in coreutils, and no guesses", () => {
  const parse = (text: string) => parseLimit(text, "bytes");
  assert.deepEqual(["0", "1k", "1.5 MiB\r", "2GB", "none"].map(parse), [0, 1024, 1572864, 2e9, undefined]);
  for (const text of ["-1", "1,5G", "1.000", "1.000M", "1e3", "lots", "99999P"]) {
    assert.throws(() => parse(text), /no limit/);
  }
});

Deno.test("lux9 quota warns that a limit on storage does not hold for another node", async () => {
  await using node = await TestNode.start();
  const { code, err } = await lux9("quota", "node:beta", "--bytes", "1kB", "--home", node.home);
  assert.equal(code, 0, err);
  assert.match(err, /do not limit another node/);
});
