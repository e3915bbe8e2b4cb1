/** Each finding of a single node is caused, and then cured by its own command. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { Errno, errnoOf, Tree } from "../../9p/mod.ts";
import { issue, newAuthority, newKey } from "../../faces/certificates/mod.ts";
import { serverCertificate } from "../../faces/certificates/signing.ts";
import { readAdvice } from "../../faces/client/advice/mod.ts";
import { findTool } from "../../cli/base/system_tools.ts";
import { keep } from "../../services/http/certificates/kept.ts";
import { lockHome } from "../../node/home/lock.ts";
import { socketOf } from "../../node/home/mod.ts";
import { type LiveNode, liveNode } from "../../services/testing/live_node.ts";
import { advice } from "../../services/advice/service.ts";
import { delegatedUname } from "../../node/users/mod.ts";
import { inFolder, lux9, ok, run } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { skipUnless } from "../support/skip.ts";
import { follow, found, gone, idsOf } from "./remedies.ts";
import { LAUNCHER } from "../../os/mod.ts";

const HOUR_MS = 3_600_000;
const isRefusal = (thrown: unknown) => errnoOf(thrown) === Errno.EACCES;

/** Commands know by the home's lock that a node runs. */
async function startNode(yaml?: string): Promise<LiveNode> {
  const node = await liveNode(yaml);
  const lock = lockHome(node.home, "")!;
  return { ...node, [Symbol.asyncDispose]: () => (lock.release(), node[Symbol.asyncDispose]()) };
}

Deno.test("a healthy node gives no advice, and only its owner may ask", async () => {
  await using node = await startNode();
  const { home, client } = node;
  assert.equal(await node.read("/advice.count"), "", "a count does not load the observer");
  assert.deepEqual(await lux9("advise", "--home", home), { code: 0, out: "", err: "" });
  assert.equal(await node.read("/advice"), "");
  assert.equal(await node.read("/advice.count"), "0\n");
  assert.ok(!existsSync(`${home}/volumes/data`), "looking makes no volume");

  for (const grant of [{ user: "nobody" }, { scopes: [{ path: "/", write: true }] }]) {
    await using other = await Tree.dial(`unix!${socketOf(home)}`, { uname: delegatedUname(grant) });
    for (const path of ["/advice", "/advice.json", "/advice.count", "/health.json"]) {
      await assert.rejects(other.readFile(path), isRefusal);
    }
    await assert.rejects(other.writeFile("/advice", "mute only-copy\n"), isRefusal);
  }
  assert.deepEqual(await idsOf(client), []);
});

Deno.test("findings about a volume are counted, muted and cured", async () => {
  await using node = await startNode();
  const { home, client } = node;
  const on = (...words: string[]) => ok(...words, "--home", home);
  await client.mkdir("/data/a b");
  const [old, fresh] = ["it's", "fresh"].map((name) => `/data/a b/${name}.conflict-01234567-01234567`);
  for (const path of ["/data/a b/it's", old, fresh]) await node.write(path, path);
  const only = await found(client, "only-copy:data");
  assert.deepEqual(await idsOf(client), ["only-copy:data", "conflicts:data"]);
  await client.setattr(old, { mtime: { sec: Math.floor(Date.now() / 1000) - 9 * 86_400, nsec: 0 } });
  await found(client, "old-conflicts:data");
  assert.match(await on("status"), /^advice +2 findings: see lux9 advise$/m);

  await node.write("/advice", "mute only-copy\n");
  await assert.rejects(node.write("/advice", "mute nonsense\n"));
  await assert.rejects(node.write("/advice", "mute node-unseen:nobody\n"));
  assert.equal(await Deno.readTextFile(`${home}/advice.muted`), "only-copy\n");
  assert.deepEqual((await readAdvice(client)).muted, [only]);
  const [summary, command, ...rest] = (await on("advise", "--level", "brief")).trimEnd().split("\n");
  assert.deepEqual(
    [summary, rest],
    ["warning: The volume data has conflicts that are older than a week", []],
  );
  assert.match(await on("advise", "--all", "--level", "expert"), /9 days ago.*Rule: .*muted: The volume/s);
  await run("sh", "-c", command.replace("  Run: lux9", LAUNCHER));
  await gone(client, "old-conflicts:data");
  await client.stat(fresh);
  await client.remove(fresh);
  await gone(client, "conflicts:data");

  await on("advise", "--unmute", only.id);
  assert.deepEqual(await idsOf(client), [only.id]);
  await inFolder(async (otherDisk) => {
    await follow(only, home, otherDisk);
    await gone(client, only.id);
    await found(client, "same-disk:data");
    await on("vault", "rm", "data", otherDisk);
  });
});

Deno.test("a volume that was not used since the start is checked, and a clone counts as its copy", () =>
  inFolder(async (folder) => {
    const home = `${folder}/home`;
    await Deno.mkdir(home);
    {
      await using first = await TestNode.start({ home, data: "volume" });
      await using tree = await Tree.dial(first.socket);
      await tree.writeFile("/data/plan", "one copy");
    }
    await using second = await TestNode.start({ home, data: "volume" });
    await using tree = await Tree.dial(second.socket);
    await tree.writeFile("/advice", "mute lone-voter\n");
    assert.equal(await tree.readText("/advice.count"), "0\n", "a count opens no volume");
    const { id } = await found(tree, "only-copy:data");
    assert.equal(await tree.readText("/advice.count"), "1\n");
    await ok("volume", "clone", home, "data", "--home", `${folder}/other`);
    await gone(tree, id);
  }));

Deno.test("repeated refusals, a crash loop and unapplied edits", async () => {
  await using node = await startNode();
  const { home, client } = node;
  await node.write("/data/first", "1");
  await node.write("/quota/volumes/data/files", "1\n");
  for (let i = 0; i < 12; i++) await assert.rejects(node.write(`/data/${i}`, "x"));
  const quota = await found(client, "repeated-refusal:/quota/volumes/data/files");
  await follow(quota, home);
  await node.write("/data/0", "x");
  await gone(client, quota.id);

  await using guest = await Tree.dial(`unix!${socketOf(home)}`, {
    uname: delegatedUname({ user: "nobody" }),
  });
  await client.setattr("/data/first", { mode: 0o600 });
  for (let i = 0; i < 12; i++) await assert.rejects(guest.readFile("/data/first"), isRefusal);
  assert.deepEqual(await idsOf(client), ["only-copy:data"], "a user cannot ask for access by being refused");
  const why = (level: string) => ok("why", "/data/first", "--level", level, "--home", home);
  assert.match(await why("brief"), /^nobody needs r permission[^\n]*\n$/);
  assert.match(await why("expert"), /by nobody\n.*\nCOUNT .*\n +12 +EACCES +nobody/s);

  await ok("token", "create", "--name", "reader", "--scope", "/data/0:read", "--home", home);
  const scopes = [{ path: "/data/0", write: false }];
  await using reader = await Tree.dial(`unix!${socketOf(home)}`, { uname: delegatedUname({ scopes }) });
  for (let i = 0; i < 9; i++) await assert.rejects(reader.writeFile("/data/0", "y"), isRefusal);
  assert.deepEqual(await idsOf(client), ["only-copy:data"]);
  for (let i = 0; i < 3; i++) await assert.rejects(reader.writeFile("/data/0", "y"), isRefusal);
  const [token] = (await readAdvice(client)).findings.filter(({ check }) => check === quota.check);
  assert.equal(token.summary, "The token reader was refused 12 times on /data/0");
  await follow(token, home);
  await gone(client, token.id);

  await Deno.writeTextFile(`${home}/lux9.yaml`, "servers: {broken: {exec: [/bin/false]}}\n");
  await follow(await found(client, "unapplied-edits"), home);
  await gone(client, "unapplied-edits");
  const loop = await found(client, "crash-loop:broken");
  assert.equal((await idsOf(client))[0], loop.id, "urgent findings come first");
  await follow(loop, home);
  await gone(client, loop.id);
});

const OPENSSL = { reason: "openssl is not installed", isThere: () => findTool("openssl") !== undefined };

Deno.test(
  "certificates that expire",
  { ignore: !skipUnless("advice on certificates", OPENSSL) },
  () =>
    inFolder(async (folder) => {
      const [cert, key, signed] = ["cert", "key", "beta.local"].map((name) => `${folder}/${name}.pem`);
      await run(
        ...[
          "openssl",
          "req",
          "-x509",
          "-newkey",
          "ec",
          "-pkeyopt",
          "ec_paramgen_curve:P-256",
          "-nodes",
        ] as const,
        "-subj",
        "/CN=a.test",
        "-addext",
        "subjectAltName=DNS:a.test,IP:10.0.0.1",
        "-days",
        "3",
        "-keyout",
        key,
        "-out",
        cert,
      );
      const authority = await newAuthority([]);
      const good = await issue(authority, ["beta.local"]);
      await Deno.writeTextFile(signed, good.cert + good.key);
      const bought = `${folder}/bought.pem`;
      const request = `${folder}/request.pem`;
      const ofCertbot = `${folder}/live/b.test/fullchain.pem`;
      const signing = [
        "openssl",
        "x509",
        "-req",
        "-copy_extensions",
        "copy",
        "-CA",
        cert,
        "-CAkey",
        key,
      ] as const;
      await run(
        "openssl",
        "req",
        "-new",
        "-key",
        key,
        "-subj",
        "/CN=b.test",
        "-addext",
        "subjectAltName=DNS:b.test",
        "-out",
        request,
      );
      await Deno.mkdir(`${folder}/live/b.test`, { recursive: true });
      for (const path of [bought, ofCertbot]) {
        await run(...signing, "-in", request, "-days", "0", "-out", path);
      }
      const listeners = [[cert, key], [signed, signed], [bought, key], [ofCertbot, key]];
      await using node = await startNode(
        `http: ${
          JSON.stringify(listeners.map(([cert, key], i) => `127.0.0.${i + 1}:0,cert=${cert},key=${key}`))
        }`,
      );
      const { home, client } = node;
      const own = await found(client, "certificate-expiring:127.0.0.1:0");
      assert.equal(own.summary, "The certificate for a.test expires in 3 days");
      await follow(own, home);
      assert.ok(!(await idsOf(client)).includes(own.id));
      assert.deepEqual((await node.json("/health.json")).certificates[0].names, ["a.test", "10.0.0.1"]);

      const foreign = await found(client, "certificate-expiring:127.0.0.3:0");
      await run("sh", "-c", `${foreign.remedy.command} | ${signing.join(" ")} -days 90 -out ${bought}`);
      await gone(client, foreign.id);

      // A stand-in for certbot, which would need an authority on the network.
      const certbot =
        `certbot() { [ "$1 $2" = "renew --config-dir" ] && cp ${bought} "$3/live/\${4#--cert-name=}/fullchain.pem"; }`;
      const due = await found(client, "certificate-expiring:127.0.0.4:0");
      await run("sh", "-c", `${certbot}; ${due.remedy.command}`);
      await gone(client, due.id);

      const oldKey = newKey();
      await Deno.writeTextFile(
        signed,
        await serverCertificate(oldKey, ["beta.local"], authority, 0) + oldKey,
      );
      const { id, severity, remedy: { argv } } = await found(client, "certificate-expiring:127.0.0.2:0");
      assert.equal(severity, "urgent");
      await keep(`${home}/http/authority.json`, authority);
      const args = [...argv.slice(1), "--home", home];
      assert.ok((await new Deno.Command(LAUNCHER, { args, cwd: home }).output()).success);
      await Deno.rename(`${home}/beta.local.pem`, signed);
      await gone(client, id);
    }),
);

const ROOT = { reason: "mounting a small disk needs root", isThere: () => Deno.uid() === 0 };

Deno.test(
  "a disk that fills within a week",
  { ignore: !skipUnless("advice on a disk", ROOT) },
  () =>
    inFolder(async (disk) => {
      await using stack = new AsyncDisposableStack();
      await run("mount", "-t", "tmpfs", "-o", "size=96m", "lux9-full", disk);
      stack.defer(() => run("umount", "-l", disk));
      const before = Deno.env.get("TMPDIR");
      Deno.env.set("TMPDIR", disk);
      const node = stack.use(
        await startNode().finally(() => before ? Deno.env.set("TMPDIR", before) : Deno.env.delete("TMPDIR")),
      );
      const { home, client } = node;
      // A version of 4 MB every two days, for twelve days.
      for (let step = 6; step >= 0; step--) {
        const bytes = new Uint8Array(4 << 20);
        for (let at = 0; at < bytes.length; at += 65_536) {
          crypto.getRandomValues(bytes.subarray(at, at + 65_536));
        }
        await client.writeFile("/data/disk.img", bytes);
        await node.write("/ctl", "snapshot create data s\nsnapshot rm data s\n");
        node.tree.services.get(advice).sampleDisk(Date.now() - step * 48 * HOUR_MS - 1000);
      }
      assert.deepEqual(await idsOf(client), ["only-copy:data"], "that leaves room for weeks");
      const { freeBytes } = (await node.json("/health.json")).disk;
      await Deno.writeFile(`${disk}/other`, new Uint8Array(freeBytes - 10e6));
      const filling = await found(client, "disk-filling", ({ remedy }) => remedy.argv.includes("retention"));
      assert.match(filling.summary, /will be full in about \d days/);
      await follow(filling, home);
      await gone(client, filling.id);

      const left = (await node.json("/health.json")).disk.freeBytes;
      await Deno.writeFile(`${disk}/film`, new Uint8Array(left));
      const full = await found(client, "disk-filling", ({ remedy }) => remedy.argv[0] === "du");
      const listed = await new Deno.Command("sh", { args: ["-c", full.remedy.command] }).output();
      assert.match(new TextDecoder().decode(listed.stdout), /\/film$/m);
      await lux9("get", "/data/disk.img", `${disk}/first`, "--home", home);
      const { err } = await lux9("get", "/data/disk.img", `${disk}/second`, "--home", home);
      assert.match(err, /The copy does not fit/);
      assert.doesNotMatch(err, /volume/);
      for (const name of ["film", "first"]) await Deno.remove(`${disk}/${name}`);
      await gone(client, full.id);
    }),
);
