import assert from "node:assert/strict";
import { served } from "../../../9p/client/testing/served.ts";
import { type ErrorReport, type FileServer, NineError, O, S, Tree } from "../../../9p/mod.ts";
import { skipUnless, WASMTIME } from "../../../tests/support/skip.ts";
import { type ExportConfig, parseConfig } from "../../../node/config/mod.ts";
import { buildTree } from "../../../services/tree.ts";
import { loadUsers } from "../../../node/users/mod.ts";
import { Exports } from "./exports.ts";
import { errno } from "../../../tests/support/errno.ts";
import { names, text } from "../../../tests/support/read_tree.ts";
import { mem } from "../../../servers/mem/mod.ts";
import { exportedTree } from "./exported_tree.ts";

const CONFIG = `
mounts:
  - { at: /data, mem: {} }
  - { at: /secret, mem: {} }
  - { at: /data/hole, bind: /secret }
  - { at: /computed, mem: {} }
  - { at: /n/desk, mem: {} }
  - { at: /union, mem: {} }
  - { at: /union, bind: /secret, order: after }
`;

interface Node extends AsyncDisposable {
  /** The tree as the node's owner sees it, and as the other node does. */
  readonly owner: Tree;
  readonly beta: Tree;
  readonly reports: ErrorReport[];
  /** Mounts a server as a host folder is mounted. */
  serve(server: FileServer<object>, at: string): Promise<unknown>;
  allow(...exports: Partial<ExportConfig>[]): void;
}

/** A node's tree with some files, exported to the node beta. */
async function node(...exports: Partial<ExportConfig>[]): Promise<Node> {
  const stack = new AsyncDisposableStack();
  const home = await Deno.makeTempDir({ prefix: "lux9-exports-" });
  stack.defer(() => Deno.remove(home, { recursive: true }));
  const users = loadUsers({ users: {}, groups: {} });
  const tree = await buildTree({ home, users, config: parseConfig(CONFIG) });
  stack.defer(() => tree.close());
  const all = (some: Partial<ExportConfig>[]): ExportConfig[] =>
    some.map((one) => ({ path: "/data", to: ["beta"], write: false, compute: false, ...one }));
  const exported = new Exports(all(exports));
  const reports: ErrorReport[] = [];
  const peer = exported.user("beta");
  const service = stack.use(
    await served(
      tree.server,
      { principals: users.principals, onError: (report) => reports.push(report) },
      (uname) => uname === "beta" ? peer : users.owner,
    ),
  );
  const owner = stack.use(await Tree.dial(service.address, { uname: "owner" }));
  const beta = stack.use(await Tree.dial(service.address, { uname: "beta" }));
  await owner.mkdir("/data/pub", 0o700);
  await owner.writeFile("/data/pub/a.csv", "n\n1\n2\n", 0o600);
  await owner.writeFile("/data/private", "p", 0o644);
  await owner.writeFile("/secret/key", "k", 0o644);
  return {
    owner,
    beta,
    reports,
    serve: (server, at) =>
      tree.policies.namespace.mount(
        server,
        at,
        { user: users.owner, signal: new AbortController().signal },
        { label: at, isExportable: true, watch: () => undefined },
      ),
    allow: (...exports) => exported.set(all(exports)),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

Deno.test("another node sees its exports and the directories above them, whatever the permission bits say", async () => {
  await using both = await node({ path: "/data/pub" });
  const { beta } = both;
  assert.deepEqual(await names(beta, "/"), ["data"]);
  assert.deepEqual(await names(beta, "/data"), ["pub"]);
  assert.deepEqual(await names(beta, "/data/pub"), ["a.csv"]);
  assert.equal(await text(beta, "/data/pub/a.csv"), "n\n1\n2\n");
  for (
    const path of ["/data/private", "/secret", "/ctl", "/log/errors", "/n", "/x", "/translators", "/nothing"]
  ) {
    await assert.rejects(beta.stat(path), errno("ENOENT"), path);
  }
  await assert.rejects(Tree.attach(beta.client, { uname: "beta", aname: "/secret" }), errno("ENOENT"));
  await assert.rejects(beta.writeFile("/data/pub/a.csv", "x"), errno("EACCES"));
  await assert.rejects(beta.writeFile("/data/pub/new", "x"), errno("EACCES"));
  await assert.rejects(beta.remove("/data/pub/a.csv"), errno("EACCES"));
  await assert.rejects(beta.setattr("/data/pub/a.csv", { mode: 0o644 }), errno("EACCES"));
  const { user, path, reason } = both.reports.at(-1)!;
  assert.equal(user.name, "node:beta");
  assert.equal(path, "/data/pub/a.csv");
  assert.match(
    reason,
    /node:beta may not setattr \/data\/pub\/a.csv: .*: lux9 mesh allow beta \/data\/pub --write/,
  );
});

Deno.test("an export of / leaves out control files and the trees of other nodes", async () => {
  await using both = await node({ path: "/", write: true });
  assert.deepEqual(await names(both.beta, "/"), ["computed", "data", "secret", "union"]);
  for (const path of ["/ctl", "/log/errors", "/sync", "/status", "/translators/built-in"]) {
    await assert.rejects(both.beta.open(path, O.RDONLY), errno("ENOENT"), path);
  }
  assert.equal(await text(both.beta, "/data/hole/key"), "k", "it is exported where it comes from, too");
});

Deno.test("binds, links and renames lead out of no export", async () => {
  await using both = await node({ write: true }, { path: "/union" });
  const { beta, owner } = both;
  await owner.writeFile("/ctl", "bind /data/pub /data/same");
  assert.deepEqual(await names(beta, "/data"), ["private", "pub", "same"]);
  assert.equal(await text(beta, "/data/same/a.csv"), "n\n1\n2\n");
  await assert.rejects(beta.readFile("/data/hole/key"), errno("ENOENT"));
  await owner.writeFile("/union/own", "o");
  assert.deepEqual(await names(beta, "/union"), ["own"]);
  await assert.rejects(beta.stat("/union/key"), errno("EACCES"));
  await beta.symlink("/secret/key", "/data/link");
  await assert.rejects(beta.readFile("/data/link"), errno("ENOENT"));
  await assert.rejects(beta.rename("/data/private", "/union/private"));
  await assert.rejects(beta.link("/union/own", "/data/own"));
  await assert.rejects(beta.rename("/data", "/other"));
});

Deno.test("with write, another node changes files as the owner does, and its new files belong to the owner", async () => {
  await using both = await node({ write: true });
  const { beta, owner } = both;
  await beta.writeFile("/data/pub/a.csv", "new");
  await beta.mkdir("/data/made");
  await beta.writeFile("/data/made/file", "text");
  await beta.rename("/data/made/file", "/data/made/other");
  await beta.setattr("/data/made/other", { mode: 0o600, mtime: { sec: 1, nsec: 0 } });
  const made = await owner.stat("/data/made/other");
  const own = await owner.stat("/data/pub/a.csv");
  assert.deepEqual([made.uid, made.gid, made.mode], [own.uid, own.gid, S.IFREG | 0o600]);
  const seen = await beta.stat("/data/made/other");
  assert.notEqual(seen.uid, made.uid, "a number means somebody else there");
  // A client that keeps owners, as cp -p does, sends back what it saw.
  await beta.setattr("/data/made/other", { uid: seen.uid, gid: seen.gid });
  await assert.rejects(beta.setattr("/data/made/other", { uid: "uid:0" }), errno("EPERM"));
  for (const mode of [0o4755, 0o2775]) {
    await beta.setattr("/data/made/other", { mode });
    await beta.writeFile(`/data/made/${mode}`, "", mode);
    for (const name of ["other", mode]) {
      assert.equal((await owner.stat(`/data/made/${name}`)).mode, S.IFREG | mode & 0o777);
    }
  }
  await beta.setattr("/data/made", { mode: 0o6775 });
  assert.equal((await owner.stat("/data/made")).mode, S.IFDIR | 0o2775);
  await assert.rejects(beta.make("/data/null", { mode: S.IFCHR | 0o666, rdev: 0x103 }), errno("EPERM"));
  await using file = await beta.walk("/data/made/other");
  await file.setxattr("user.a", new Uint8Array([1]));
  await assert.rejects(file.setxattr("security.capability", new Uint8Array([1])), errno("EPERM"));
  for (const name of ["system.posix_acl_access", "system.posix_acl_default"]) {
    await assert.rejects(file.setxattr(name, new Uint8Array(28)), errno("EOPNOTSUPP"));
  }
  await beta.remove("/data/made/other");
});

Deno.test("translators run for another node only with compute, and only on its exports", async (t) => {
  if (!skipUnless(t.name, WASMTIME)) return;
  await using both = await node({ write: true }, { path: "/computed", write: true, compute: true });
  const { beta, owner } = both;
  for (const dir of ["/data/pub", "/computed"]) {
    await owner.writeFile(`${dir}/t.csv`, "n\n1\n");
    await owner.writeFile(`${dir}/t.json.fn`, "from: t.csv\npipe: csv2json\n");
  }
  assert.deepEqual(await names(beta, "/data/pub"), ["a.csv", "t.csv", "t.json.fn"]);
  await assert.rejects(beta.stat("/data/pub/t.json"), errno("ENOENT"));
  await assert.rejects(beta.readFile("/x/csv2json/data/pub/t.csv"), errno("ENOENT"));
  assert.match(await text(owner, "/data/pub/t.json"), /"n"/);

  assert.ok((await names(beta, "/computed")).includes("t.json"));
  assert.match(await text(beta, "/computed/t.json"), /"n"/);
  assert.match(await text(beta, "/x/csv2json/computed/t.csv"), /"n"/);
  await beta.writeFile("/computed/theft.json.fn", "from: /secret/key\npipe: csv2json\n");
  await assert.rejects(beta.readFile("/computed/theft.json"));
  assert.match(both.reports.at(-1)!.reason, /node:beta|\/secret/);
});

Deno.test("changed exports apply to files that are already open", async () => {
  await using both = await node({ write: true });
  const { beta } = both;
  await using file = await beta.open("/data/private", O.RDWR);
  await using dir = await beta.open("/data/pub", O.RDONLY);
  const into = new Uint8Array(10);
  assert.equal(await file.read(0, into), 1);
  both.allow({});
  assert.equal(await file.read(0, into), 1);
  await assert.rejects(file.write(0, into), errno("EACCES"));
  both.allow();
  await assert.rejects(file.read(0, into), errno("EACCES"));
  await assert.rejects(file.getattr(), errno("EACCES"));
  await assert.rejects(async () => await Array.fromAsync(dir.list()), errno("EACCES"));
  await assert.rejects(beta.stat("/data"), errno("ENOENT"));
  both.allow({ write: true });
  assert.equal(await file.write(0, into), 10);
});

Deno.test("another node gets no events from a served folder that the node's process may not list", async () => {
  await using both = await node({ path: "/disk" });
  const { owner, beta } = both;
  // The kernel would refuse root nothing.
  const files = mem() as FileServer<object>;
  await both.serve({
    ...files,
    open(file, flags, call) {
      if (files.name(file) === "closed") throw new NineError("EACCES", "The mode is 311");
      return files.open!(file, flags, call);
    },
  }, "/disk");
  await owner.mkdir("/disk/closed");
  await using events = await beta.open("/log/events");
  await owner.mkdir("/disk/closed/hidden");
  await owner.mkdir("/disk/shown");
  const lines = new TextDecoder().decode(await events.readBytes(0, 4096)).trim().split("\n");
  assert.deepEqual(lines.map((line) => JSON.parse(line).path), ["/disk/shown"]);
});

Deno.test("another node gets no events for a file that a rule forbids it to read", async () => {
  await using both = await node({});
  const { owner, beta } = both;
  await owner.writeFile("/policies/deny.yaml", "rules: [{deny: read, who: everyone, path: /data/.env}]");
  await using events = await beta.open("/log/events");
  await owner.writeFile("/data/.env", "1");
  await owner.remove("/data/.env");
  await owner.rename("/data/private", "/data/.env");
  const lines = new TextDecoder().decode(await events.readBytes(0, 4096)).trim().split("\n");
  assert.deepEqual(lines.map((line) => JSON.parse(line)).map(({ event, path }) => `${event} ${path}`), [
    "remove /data/private",
  ]);
});

Deno.test("a folder stays setgid when another node's cp -a sets its mode by an access list", async () => {
  await using both = await node({ write: true });
  const { owner, beta } = both;
  await owner.setattr("/data/pub", { mode: 0o2700 });
  await using folder = await beta.walk("/data/pub");
  const list = Uint8Array.fromHex("02000000" + "01000700ffffffff" + "04000500ffffffff" + "20000500ffffffff");
  await folder.setxattr("system.posix_acl_access", list);
  assert.equal((await owner.stat("/data/pub")).mode, S.IFDIR | 0o2755);
  await assert.rejects(folder.setxattr("system.posix_acl_default", list), errno("EOPNOTSUPP"));
  both.allow({});
  await assert.rejects(folder.setxattr("system.posix_acl_access", list), errno("EACCES"));
});

Deno.test("an export that cannot be looked up fails the listing, and does not look deleted", async () => {
  const { owner, principals } = loadUsers({ users: {}, groups: {} });
  const broken: FileServer<object> = {
    ...mem() as FileServer<object>,
    walk: () => Promise.reject(new NineError("EIO", "The disk fails")),
  };
  const tree = exportedTree(broken, {
    stored: broken,
    isComputed: () => false,
    path: () => "/",
    check() {},
    maySwitch: () => false,
    owner,
    principals,
  });
  const user = new Exports([{ path: "/data", to: ["beta"], write: false, compute: false }]).user("beta");
  const call = { user, signal: new AbortController().signal };
  const root = await tree.attach("", call);
  const handle = await tree.open!(root, O.RDONLY, call);
  await assert.rejects(async () => await tree.list!(root, handle, 0, 10, false, call), errno("EIO"));
});
