import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { existsSync } from "node:fs";
import { Errno, O, Tree } from "../../9p/mod.ts";
import { socketOf } from "../../node/home/mod.ts";
import { exported } from "../exported/service.ts";
import { delegatedUname } from "../../node/users/mod.ts";
import { type HostingNode, hostingNode, isAlive } from "./testing/hosting.ts";
import { eventually } from "../../tests/support/slowness.ts";

const source = (version: string) => `
import { files } from "lux9";
export default ({ stateFolder, secrets, tree }) => {
  console.log("starting with " + secrets.token);
  const attempt = (act) => tree().then(act).then(() => "done", (thrown) => thrown.code);
  let result = "";
  return files({
    version: "${version}",
    who: { read: ({ user }) => user.name },
    token: () => secrets.token ?? "",
    keep: { write: (text) => Deno.writeTextFileSync(stateFolder + "/kept", text) },
    spin: { read() { while (true); } },
    once: { write() { console.log("written once"); return new Promise(() => {}); } },
    tree: {
      read: () => result,
      async write(line) {
        const [verb, path] = line.split(" ");
        result = await attempt((tree) => verb === "read" ? tree.readFile(path) : tree.writeFile(path, "x"));
      },
    },
  });
};`;

const names = async ({ client }: HostingNode, path: string) =>
  (await Array.fromAsync(client.list(path), ({ name }) => name)).sort();
const as = ({ home }: HostingNode, user: string) =>
  Tree.dial({ net: "unix", path: socketOf(home) }, { uname: delegatedUname({ user }) });

Deno.test("a module under supervision", async (t) => {
  await using node = await hostingNode(
    "mounts: [{at: /a, host: a}, {at: /b, host: b}]\nusers: {ann: {uid: 4000}}\n",
  );
  const module = node.source("w.ts", source("one"));
  const tree = [{ path: "/a/sub", write: true }, { path: "/a/name" }];
  const entry = { module, at: "/w", hangSeconds: 2, grants: { secrets: ["token"], tree } };

  await t.step("one that cannot start is not added", async () => {
    await assert.rejects(node.order("add", "w", entry), /The secret token is not set.*It was not added/);
    assert.doesNotMatch(await node.read("/configuration/running.yaml"), /servers/);
    assert.deepEqual(await names(node, "/srv"), []);
    await assert.rejects(node.order("add", "w", { ...entry, at: "/a" }), { errno: Errno.EEXIST });
    await assert.rejects(node.order("add", "http", entry), /name of the node's own/);
  });

  await t.step("it is mounted at its path and in /srv, and learns who asks", async () => {
    await node.order("secret", "token", '"s3cr3t-value"');
    assert.equal((await node.order("add", "w", entry)).state, "running");
    assert.deepEqual(await names(node, "/srv"), ["w"]);
    assert.equal(await node.read("/srv/w/version"), "one");
    await using ann = await as(node, "ann");
    assert.equal(new TextDecoder().decode(await ann.readFile("/w/who")), "ann");
    assert.notEqual(await node.read("/w/who"), "ann");
    for (const path of ["/srv/w/who", "/proc/w/log", "/proc/w/log.follow", "/servers.ctl"]) {
      await assert.rejects(ann.readFile(path), { errno: Errno.EACCES }, path);
    }
  });

  await t.step("its secret is nowhere else", async () => {
    assert.equal(await node.read("/w/token"), "s3cr3t-value");
    await eventually(async () => (await node.read("/proc/w/log")).includes("| starting with [secret]"));
    const { pid } = await node.status("w");
    const paths = [
      "/configuration/running.yaml",
      "/log/audit",
      ...(await names(node, "/proc/w")).map((one) => `/proc/w/${one}`),
    ];
    const texts = await Promise.all(paths.map(node.read));
    texts.push(...["cmdline", "environ"].map((file) => Deno.readTextFileSync(`/proc/${pid}/${file}`)));
    for (const text of texts) assert.doesNotMatch(text, /s3cr3t/);
  });

  await t.step("it reaches the granted paths of the tree, unless a policy denies them", async () => {
    const attempt = async (line: string) => (await node.write("/w/tree", line), await node.read("/w/tree"));
    Deno.chmodSync(`${node.home}/a`, 0o700);
    const lines = [
      "read /a/name",
      "write /a/sub/name",
      "write /a/name",
      "read /b/name",
      "read /status",
      "read /proc.json",
    ];
    const results = [];
    for (const line of lines) results.push(await attempt(line));
    assert.deepEqual(results, ["done", "done", "EACCES", "EACCES", "EACCES", "EACCES"]);
    await node.write("/policies/w.yaml", "rules: [{deny: read, who: 'srv:w', path: /a/name}]");
    assert.equal(await attempt("read /a/name"), "EACCES");
  });

  await t.step("translators do not read it, also not through a bind", async () => {
    await node.write("/ctl", "bind /w /b/sub");
    for (const path of ["/w", "/b/sub"]) {
      await assert.rejects(node.read(`/x/sha256${path}/version`), { errno: Errno.EPERM });
    }
  });

  await t.step(
    "after a crash it runs the code that was added, and a write under way is not repeated",
    async () => {
      node.source("w.ts", source("edited"));
      await using open = await node.client.open("/w/version");
      await using follow = await node.client.open("/proc/w/log.follow");
      const written = assert.rejects(node.write("/w/once", "x"), { errno: Errno.EIO });
      await eventually(async () => (await node.read("/proc/w/log")).includes("written once"));
      Deno.kill((await node.status("w")).pid, "SIGKILL");
      await written;
      assert.equal(new TextDecoder().decode(await open.readBytes(0, 100)), "one");
      const { state, restarts, lastReason } = await node.status("w");
      assert.deepEqual([state, restarts, lastReason], ["running", 1, "killed by SIGKILL"]);
      assert.equal((await node.read("/proc/w/log")).match(/written once/g)!.length, 1);
      for (let text = ""; !text.includes("died: killed by SIGKILL");) {
        text += new TextDecoder().decode(await follow.readBytes(0, 1000));
      }
    },
  );

  await t.step("one that hangs is restarted", async () => {
    await assert.rejects(node.read("/w/spin"));
    assert.equal(await node.read("/w/version"), "one");
    assert.match((await node.status("w")).lastReason, /Nothing came for 2000 ms/);
  });

  await t.step("a stopped one fails at once, and says how to start it", async () => {
    await node.write("/w/keep", "data");
    const { pid } = await node.status("w");
    await node.order("stop", "w");
    assert.equal(isAlive(pid), false);
    await assert.rejects(node.read("/w/version"), { errno: Errno.ENOTCONN });
    assert.match(await node.read("/log/errors"), /lux9 server restart w/);
    assert.match((await node.json("/status.json")).serverTrouble, /^w is stopped/);
    assert.ok((await names(node, "/")).includes("w"));
  });

  await t.step("rm keeps its state, and a rollback brings back the same code", async () => {
    const state = `${node.home}/servers/w/state`;
    assert.deepEqual(await node.order("rm", "w"), { keptState: state });
    assert.ok(!(await names(node, "/")).includes("w"));
    await node.write("/configuration/ctl", "rollback\n");
    assert.equal(await node.read("/w/version"), "one");
    assert.deepEqual(await node.order("rm", "w", "purge"), {});
    assert.equal(existsSync(state), false);
  });
});

Deno.test("servers of lux9.yaml", async (t) => {
  const yaml = (more = "") => `
servers:
  late: {builtin: kv, at: /late, lazy: true, idleSeconds: 0.2}
  base: {module: base.ts, at: /base}
  user: {module: base.ts, needs: [base]${more}}
mounts: [{at: /bound, bind: /base/folder}]
`;
  await using node = await hostingNode(yaml());
  Deno.writeTextFileSync(`${node.home}/lux9.yaml`, yaml());

  await t.step("one that cannot start shows in the status, and others wait for it", async () => {
    const { serverTrouble, mountTrouble } = await node.json("/status.json");
    assert.match(
      serverTrouble,
      /base has died \d+ times in a row \(Cannot read.*base\.ts.*user waits for base/,
    );
    assert.match(mountTrouble, /the mount at \/bound/);
    assert.equal((await node.status("user")).pid, null);
    await assert.rejects(node.read("/srv/user/folder/file"), { errno: Errno.ENOTCONN });
  });

  await t.step("all resume when the cause is gone", async () => {
    node.source(
      "base.ts",
      'import { files } from "lux9"; export default files({ folder: { file: "here" } });',
    );
    await eventually(async () => !/Trouble/.test(await node.read("/status")));
    assert.equal(await node.read("/srv/user/folder/file"), "here");
    assert.equal(await node.read("/bound/file"), "here");
  });

  await t.step("a lazy one starts at the first access, and rests when no file is open", async () => {
    await node.client.stat("/late");
    assert.deepEqual(await node.status("late").then(({ state, pid }) => [state, pid]), ["resting", null]);
    const open = await node.client.open("/late", O.RDONLY);
    const { pid } = await node.status("late");
    // Outlasts the idle time, which must not stop a server with an open file.
    await new Promise((wake) => setTimeout(wake, 500));
    assert.equal((await node.status("late")).pid, pid);
    await open.close();
    await eventually(async () => (await node.status("late")).state === "resting");
    assert.equal(isAlive(pid), false);
    assert.ok((await names(node, "/late")).includes("ctl"));
    assert.equal((await node.status("late")).restarts, 0);
  });

  await t.step("a new path needs no new process, and mistakes are refused with their place", async () => {
    const { pid } = await node.status("user");
    assert.deepEqual(await node.apply(yaml(", at: /user")), ["change the server user: at"]);
    assert.equal(await node.read("/user/folder/file"), "here");
    assert.equal((await node.status("user")).pid, pid);
    assert.throws(() => node.parse("servers: {a: {builtin: kv, needs: [a]}}"), /leads back to a/);
    assert.throws(() => node.parse("servers: {a: {builtin: kv, needs: [b]}}"), /names b, which is not/);
    assert.throws(() => node.parse("servers: {a: {builtin: kv, module: m}}"), /exactly one of/);
    assert.throws(() => node.parse("servers: {a: {builtin: kv, at: /}}"), /would hide/);
    const listening = (...addresses: string[]) =>
      node.parse(`servers: {${addresses.map((at, i) => `s${i}: {module: m, grants: {listen: ["${at}"]}}`)}}`);
    listening("127.0.0.1:80", "127.0.0.2:80", "0.0.0.0:81");
    for (const other of ["127.0.0.1:80", "0.0.0.0:80", "[::]:80"]) {
      assert.throws(() => listening("127.0.0.1:80", other), /s0 listens on 127.0.0.1:80 already/);
    }
    await assert.rejects(
      node.plan("servers: {a: {module: none.ts}}"),
      /lux9.yaml:1:\d+: the server a: Cannot read/,
    );
    await assert.rejects(node.order("rm", "base"), /user needs base/);
  });

  await t.step("an export reaches a server only if it is open to peers", async () => {
    const { server, services } = node.tree;
    async function openAsPeer(more: string): Promise<void> {
      await node.apply(`${yaml(`, at: /user${more}`)}export: [{path: /, to: [beta]}]`);
      const call = {
        user: services.get(exported).exports.user("beta"),
        signal: new AbortController().signal,
      };
      const dir = await server.walk(await server.attach("", call), "user", call);
      await server.close!(dir, await server.open!(dir, O.RDONLY, call), call);
    }
    await assert.rejects(openAsPeer(""), { errno: Errno.ENOENT });
    await openAsPeer(", openTo: [peers]");
  });

  await t.step("/srv gives way to a mount", async () => {
    await node.apply(yaml().replace("mounts: [", "mounts: [{at: /srv/a, host: a}, "));
    assert.deepEqual(await names(node, "/srv"), ["a"]);
    assert.deepEqual((await node.json("/status.json")).hiddenByMounts, ["/srv"]);
    await node.apply(yaml());
    assert.deepEqual(await names(node, "/srv"), ["base", "late", "user"]);
  });
});

Deno.test("a module uses granted folders with a comma or a symlink in their paths, and no others", async () => {
  await using node = await hostingNode();
  const folder = `${node.home}/mine`;
  for (const name of ["a,b", "real", "other"]) {
    Deno.mkdirSync(`${folder}/${name}`, { recursive: true });
    Deno.writeTextFileSync(`${folder}/${name}/file`, name);
  }
  Deno.symlinkSync("real", `${folder}/link`);
  const module = node.source(
    "paths.ts",
    `import { files, folder } from "lux9";
    const fileIn = (name) => ({
      read: () => Deno.readTextFile("${folder}/" + name + "/file"),
      write: (text) => Deno.writeTextFile("${folder}/" + name + "/file", text),
    });
    export default files(folder({}, fileIn));`,
  );
  await node.order("add", "comma", { module, grants: { write: [`${folder}/a,b`] } });
  await node.client.writeFile("/srv/comma/a,b", "new");
  assert.equal(await node.read("/srv/comma/a,b"), "new");
  await assert.rejects(node.read("/srv/comma/other"), { errno: Errno.EACCES });
  await assert.rejects(node.client.writeFile("/srv/comma/other", "new"), { errno: Errno.EACCES });
  await node.order("add", "link", { module, grants: { read: [`${folder}/link`] } });
  assert.deepEqual([await node.read("/srv/link/link"), await node.read("/srv/link/real")], ["real", "real"]);
  await assert.rejects(node.order("add", "mute", { exec: ["true"] }), /code 0 before it answered in 9P/);
});

Deno.test("an isolated host that is killed during a copy gives a correct copy", async () => {
  await using node = await hostingNode("mounts: [{at: /h, host: a, isolated: true}]\n");
  const data = new Uint8Array(2 * 1024 * 1024);
  for (let at = 0; at < data.length; at += 65536) crypto.getRandomValues(data.subarray(at, at + 65536));
  Deno.writeFileSync(`${node.home}/a/source`, data);
  await using from = await node.client.open("/h/source");
  await using to = await node.client.create("/h/target", 0o644, O.WRONLY);
  // A stopped process dies with the next request unanswered.
  async function killedDuring<T>(isKilled: boolean, request: () => Promise<T>): Promise<T> {
    if (!isKilled) return await request();
    const { pid } = await node.status("host-h");
    Deno.kill(pid, "SIGSTOP");
    const answer = request();
    await node.status("host-h");
    Deno.kill(pid, "SIGKILL");
    return await answer;
  }
  const piece = data.length / 8;
  for (let i = 0; i < 8; i++) {
    const bytes = await killedDuring(i === 2, () => from.readBytes(i * piece, piece));
    assert.equal(await killedDuring(i === 5, () => to.write(i * piece, bytes)), piece);
  }
  await to.fsync(false);
  assert.equal(Buffer.compare(Deno.readFileSync(`${node.home}/a/target`), data), 0);
  assert.equal((await node.status("host-h")).restarts, 2);
});
