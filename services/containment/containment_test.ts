import assert from "node:assert/strict";
import { Client, copyTree, type FileServer, localSide, remoteSide, S, Tree } from "../../9p/mod.ts";
import { mem } from "../../9p/memory/mod.ts";
import { duplexPair } from "../../lib/io/duplex_pair.ts";
import { serveHere } from "../../tests/support/in_process.ts";
import { until } from "../../tests/support/slowness.ts";
import { engineTest } from "../../translators/engine/testing/fixture.ts";
import { exported } from "../exported/service.ts";
import { listeners } from "../base/listeners/service.ts";
import { type LiveNode, liveNode } from "../testing/live_node.ts";
import { volumes } from "../volumes/service.ts";
import { OwnFiles } from "./own_files.ts";
import { programAt } from "./program_at.ts";
import { containment } from "./service.ts";

const REFUSED = { code: "EPERM" };
const OWNER = { name: "uid:65534", groups: new Set<string>(), standing: "owner" as const };
const EXPORT = { export: [{ path: "/data/team", to: ["beta"], write: true }] };

Deno.test("links of another machine stay in its tree, through binds, unions and copies", async () => {
  await using far = await serveHere({ wrap: () => mem({}) as FileServer });
  await using node = await liveNode(JSON.stringify({ mounts: [{ at: "/n/far", import: far.socket }] }));
  await using theirs = await Tree.dial(far.socket);
  await using tree = await connect(node);
  await node.write("/data/note", "private");
  for (const folder of ["/data", "/project", "/project/sub"]) await theirs.mkdir(folder);
  for (const file of ["/data/note", "/project/file"]) await theirs.writeFile(file, "theirs");
  const targets = { in: "../file", up: "../../data/note", absolute: "/data/note", union: "../note" };
  for (const [name, target] of Object.entries(targets)) await theirs.symlink(target, `/project/sub/${name}`);
  await node.write("/ctl", "bind /n/far/project /bound");
  await node.write("/ctl", "bind /n/far/project /union");
  await node.write("/ctl", "bind -a /data /union");

  for (const name of ["in", "up", "absolute"]) {
    assert.equal(await tree.readText(`/n/far/project/sub/${name}`), "theirs");
  }
  assert.equal(await tree.readText("/bound/sub/in"), "theirs");
  for (const path of ["/bound/sub/up", "/bound/sub/absolute", "/union/sub/union"]) {
    await assert.rejects(tree.readText(path), REFUSED, path);
  }
  await assert.rejects(follow(tree, "/n/far/project/sub/absolute"), REFUSED);
  assert.equal(await tree.readlink("/bound/sub/absolute"), "/data/note");

  const source = { side: remoteSide(tree), path: "/n/far/project" };
  for (
    const target of [{ ...source, path: "/data/copy" }, { side: localSide(), path: `${node.home}/copy` }]
  ) {
    const failed: string[] = [];
    await copyTree(source, target, { onError: (path) => failed.push(path.split("/").at(-1)!) });
    assert.deepEqual(failed.sort(), ["absolute", "up"]);
  }
});

Deno.test("any link reaches a system program, and an unchanged link of this node any program", async () => {
  await using far = await serveHere({ wrap: () => mem({}) as FileServer });
  await using node = await liveNode(JSON.stringify({ mounts: [{ at: "/far", import: far.socket }] }));
  await using theirs = await Tree.dial(far.socket);
  await using tree = await connect(node);
  const program = `${node.home}/program`;
  await Deno.writeTextFile(program, "", { mode: 0o700 });
  await tree.mkdir("/far/bin");
  await tree.symlink(program, "/far/bin/python3");
  await tree.symlink("python3", "/far/bin/python");
  await tree.symlink(`${node.home}/a/name`, "/far/bin/private");
  await theirs.symlink("python3", "/bin/chained");
  await theirs.symlink(program, "/bin/direct");

  await tree.rename("/far/bin", "/far/own");
  assert.equal(await follow(tree, "/far/own/python"), "python3");
  assert.equal(await follow(tree, "/far/own/python3"), program);
  for (const name of ["private", "chained", "direct"]) {
    await assert.rejects(follow(tree, `/far/own/${name}`), REFUSED, name);
  }
  await theirs.symlink("/bin/sh", "/own/system");
  assert.equal(await follow(tree, "/far/own/system"), "/bin/sh");
  await theirs.rename("/own/python3", "/own/settings");
  await assert.rejects(follow(tree, "/far/own/settings"), REFUSED);
});

Deno.test("a link of this node may name what neither the machine nor the tree has", async () => {
  await using far = await serveHere({ wrap: () => mem({}) as FileServer });
  await using node = await liveNode(JSON.stringify({ mounts: [{ at: "/far", import: far.socket }] }));
  await using theirs = await Tree.dial(far.socket);
  await using tree = await connect(node);
  const missing = "/No Applications/editor";
  await tree.symlink(missing, "/far/own");
  assert.equal(await follow(tree, "/far/own"), missing);

  await theirs.symlink(missing, "/theirs");
  await tree.symlink("/volumes.json", "/far/in-tree");
  await tree.symlink("/tmp/no such folder/file", "/far/creatable");
  await tree.symlink(`${missing}/../../etc/passwd`, "/far/up");
  for (const name of ["theirs", "in-tree", "creatable", "up"]) {
    await assert.rejects(follow(tree, `/far/${name}`), REFUSED, name);
  }
});

Deno.test("a link from a synced folder's disk leaves a shared volume only for a program", async () => {
  await using node = await liveNode();
  await using tree = await connect(node);
  const program = `${node.home}/program`;
  const secret = `${node.home}/a/name`;
  await Deno.writeTextFile(program, "", { mode: 0o700 });
  await tree.mkdir("/data/team");
  await tree.symlink(secret, "/data/team/made");
  node.tree.services.get(volumes).volumes.isShared = () => true;
  // A folder writes to the namespace directly.
  const { namespace } = node.tree.services.get(containment).recipes;
  const call = { user: OWNER, signal: new AbortController().signal };
  const team = await namespace.walkPath("/data/team", call);
  for (const [name, target] of Object.entries({ program, secret, through: "made" })) {
    await namespace.server.make(team, name, { mode: S.IFLNK | 0o777, uid: call.user.name, target }, call);
  }

  await until(
    "the index has the link",
    () => follow(tree, "/data/team/program").then(() => true, () => false),
  );
  await tree.rename("/data/team", "/data/moved");
  assert.equal(await follow(tree, "/data/moved/program"), program);
  assert.equal(await follow(tree, "/data/moved/made"), secret);
  for (const name of ["secret", "through"]) {
    await assert.rejects(follow(tree, `/data/moved/${name}`), REFUSED, name);
  }
});

engineTest({
  name: "in a writable export, only this node's links and approved recipes lead outside",
  async fn() {
    await using node = await liveNode(JSON.stringify(EXPORT));
    await using tree = await connect(node);
    await node.write("/data/note", "private");
    await tree.mkdir("/data/team");
    await using beta = await connect(node, "beta");
    await beta.writeFile("/data/team/file", "shared");

    await tree.symlink("/data/note", "/data/team/mine");
    assert.equal(await tree.readText("/data/team/mine"), "private");
    await beta.symlink("/data/team/file", "/data/team/inside");
    assert.equal(await tree.readText("/data/team/inside"), "shared");
    for (const [i, target] of ["/data/note", "../note", "mine"].entries()) {
      await beta.symlink(target, `/data/team/${i}`);
      await assert.rejects(tree.readText(`/data/team/${i}`), REFUSED, target);
      await tree.writeFile("/data/own.fn", `from: team/${i}\npipe: head\n`);
      await assert.rejects(tree.readText("/data/own"), { code: "ELOOP" }, target);
    }

    const text = "from: /data/note\npipe: head\n";
    await beta.writeFile("/data/team/near.fn", "from: file\npipe: head\n");
    await beta.writeFile("/data/team/far.fn", text);
    assert.equal(await tree.readText("/data/team/near"), "shared");
    await assert.rejects(tree.readText("/data/team/far"), REFUSED);
    await tree.writeFile("/data/team/copy.fn", await tree.readText("/data/team/far.fn"));
    await assert.rejects(tree.readText("/data/team/copy"), REFUSED);

    await tree.writeFile("/data/team/.draft", text);
    await tree.rename("/data/team/.draft", "/data/team/far.fn");
    assert.equal(await tree.readText("/data/team/far"), "private");
    await beta.writeFile("/data/team/far.fn", `${text}# changed\n`);
    await assert.rejects(tree.readText("/data/team/far"), REFUSED);
    await tree.writeFile("/data/team/far.fn", `${text}# saved\n`);
    assert.equal(await tree.readText("/data/team/far"), "private");
  },
});

Deno.test("programAt: a system program is public and cannot be changed, at the end of its links", async () => {
  const nobody = 65534;
  const folder = await Deno.makeTempDir();
  await using _removed = { [Symbol.asyncDispose]: () => Deno.remove(folder, { recursive: true }) };
  await Deno.writeTextFile(`${folder}/script`, "", { mode: 0o755 });
  await Deno.symlink("/etc/passwd", `${folder}/link`);
  assert.equal(await programAt("/bin/sh", nobody), "system");
  assert.equal(await programAt("/usr/bin/python0.1", nobody), "system");
  assert.equal(await programAt("/bin/sh", 0), "executable");
  assert.equal(await programAt(`${folder}/script`, nobody), "executable");
  assert.equal(await programAt("/missing/file", nobody), "nothing");
  assert.equal(await programAt("/missing/file", 0), undefined);
  for (const path of ["/usr/bin", "/etc/passwd", "/proc/self/exe", `${folder}/link`]) {
    assert.equal(await programAt(path, nobody), undefined, path);
  }
});

Deno.test("OwnFiles: records outlast a restart", async () => {
  const folder = await Deno.makeTempDir();
  await using _removed = { [Symbol.asyncDispose]: () => Deno.remove(folder, { recursive: true }) };
  const at = { store: "volume team", path: "/link" };
  const own = new OwnFiles(`${folder}/new/own.json`);
  own.set(at, { kind: "link", text: "/usr" });
  await own.saved();
  assert.deepEqual(new OwnFiles(own.file).get(at), { kind: "link", text: "/usr" });
});

/** Reads a link as a kernel does before it follows it. */
async function follow(tree: Tree, path: string): Promise<string> {
  await using link = await tree.walk(path);
  return await link.readlink();
}

/** A client of the node's owner, or of the other node `peer`. */
async function connect({ tree: { services } }: LiveNode, peer?: string): Promise<Tree> {
  const user = peer ? services.get(exported).exports.user(peer) : undefined;
  const [near, far] = duplexPair();
  services.get(listeners).serve!(far, { address: "test", strict: false, identify: () => user ?? OWNER });
  return await Tree.attach(await Client.start(near));
}
