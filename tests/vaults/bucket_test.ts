/** A vault in a real S3 server, with the faults of providers and of writers. */
import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { BucketStore, hasConditionalWrites, S3 } from "../../services/vaults/bucket/mod.ts";
import { type Copy, World } from "../../services/vaults/exchange/testing/vaults.ts";
import { folderName } from "../../services/vaults/store/mod.ts";
import { fuseMissing } from "../../cli/mount/fuse_missing.ts";
import { run } from "../interop/command.ts";
import { IS_SHORT } from "../support/form.ts";
import { TestNode } from "../support/node.ts";
import { skipUnless } from "../support/skip.ts";
import { KEYS, S3_SERVER, S3Server } from "./s3_server.ts";
import { pause } from "../../lib/async/pause.ts";
import { LAUNCHER, NineError } from "../../os/mod.ts";
import { syncVaults } from "../../services/vaults/control/sync_vaults.ts";
import { until } from "../support/slowness.ts";
import { MemoryS3 } from "./memory_s3.ts";

const NEVER = new AbortController().signal;
const FOLDER = folderName("0".repeat(32));

/** A world whose vault has a prefix of its own. `aheadMs` moves the provider's time for leases and the trash. */
function inBucket(server: S3Server) {
  server.fault = () => {};
  const world = new World();
  const prefix = crypto.randomUUID();
  const released = [] as Promise<void>[];
  const time = { aheadMs: 0 };
  const s3Of = (writer: string, silentMs?: number) =>
    new S3({ bucket: `s3://tests/${prefix}`, endpoint: server.endpoint, keys: KEYS, writer }, silentMs);
  function use(writer: string) {
    const real = s3Of(writer);
    const s3 = new Proxy(real, {
      get: (_, name: "get" | "nowMs") =>
        name === "nowMs" ? real.nowMs + time.aheadMs : real[name].bind?.(real) ?? real[name],
    });
    world.connect = () => new BucketStore(s3, NEVER, (one) => released.push(one));
  }
  return {
    world,
    prefix,
    time,
    s3Of,
    async update(copy: Copy, audit?: number) {
      use(copy.key);
      await copy.update({ audit, paperKey: world.paperKey }).finally(() => Promise.all(released));
    },
    async restored() {
      const { folder, problems } = await world.restore();
      assert.deepEqual(problems, []);
      return await world.copy(folder);
    },
    [Symbol.asyncDispose]: () => world[Symbol.asyncDispose](),
  };
}

Deno.test("a vault in a bucket", { ignore: !skipUnless("a vault in a bucket", S3_SERVER) }, async (t) => {
  await using server = await S3Server.start();

  await t.step("a writer that is paused past its lease commits nothing, and loses nothing", async () => {
    await using bucket = inBucket(server);
    const one = await bucket.world.copy();
    await one.write("early", randomBytes(200_000));
    await bucket.update(one);
    const other = await bucket.restored();
    await bucket.update(other);
    const paused = Promise.withResolvers<void>();
    const resumed = Promise.withResolvers<void>();
    let hasUploaded = false;
    server.fault = async ({ method, url }) => {
      hasUploaded ||= method === "PUT" && !url!.endsWith("/state");
      if (!hasUploaded || !url!.endsWith("/state")) return;
      server.fault = () => {};
      paused.resolve();
      await resumed.promise;
    };
    await one.write("paused", randomBytes(200_000));
    const late = assert.rejects(bucket.update(one), /Another node took its turn/);
    await paused.promise;
    await other.write("meanwhile", randomBytes(200_000));
    await assert.rejects(bucket.update(other), { code: "EBUSY" });
    // The second sweep deletes the paused writer's objects.
    for (const days of [1, 3]) {
      bucket.time.aheadMs = days * 86_400_000;
      await bucket.update(other, 0);
    }
    resumed.resolve();
    await late;
    assert.deepEqual((await bucket.restored()).dump(), other.dump());
    await bucket.update(one, Infinity);
    const all = await bucket.restored();
    for (const name of ["early", "paused", "meanwhile"]) {
      assert.deepEqual(await all.read(name), await one.read(name));
    }
    assert.deepEqual([...one.notices, ...other.notices], []);
  });

  await t.step("of two writers that found the lease free, one gets it", async () => {
    await using bucket = inBucket(server);
    const released: Promise<void>[] = [];
    const [one, other] = ["one", "other"].map((name) =>
      new BucketStore(bucket.s3Of(name), NEVER, (done) => released.push(done))
    );
    server.fault = async ({ method }) => {
      if (method !== "PUT") return;
      server.fault = () => {};
      await other.lock(FOLDER, "create");
    };
    await assert.rejects(one.lock(FOLDER, "create"), { code: "EBUSY" });
    other.close();
    await Promise.all(released);
  });

  if (IS_SHORT) return;

  await t.step("unused objects stay for a day, and then go", async () => {
    await using bucket = inBucket(server);
    const copy = await bucket.world.copy();
    const objects = async () =>
      (await bucket.s3Of("").list(`${FOLDER}/`, NEVER)).filter((key) => key.includes("/"));
    let deletes = 0;
    server.fault = ({ method }) => void (deletes += Number(method === "DELETE"));
    for (const audit of [undefined, undefined, 0, 0]) {
      await copy.write("file", randomBytes(100_000));
      await bucket.update(copy, audit);
    }
    assert.equal(deletes, 0);
    const before = await objects();
    bucket.time.aheadMs = 25 * 3600_000;
    await bucket.update(copy, 0);
    assert.ok((await objects()).length < before.length);
    assert.deepEqual((await bucket.restored()).dump(), copy.dump());
  });

  await t.step("throttling, lost replies, a full bucket and a lost state lose nothing", async () => {
    await using bucket = inBucket(server);
    const copy = await bucket.world.copy();
    await copy.write("file", randomBytes(300_000));
    const tries = new Map<string, number>();
    server.fault = ({ method, url, headers }) => {
      const name = `${url} ${headers["x-amz-content-sha256"]}`;
      const count = tries.set(name, (tries.get(name) ?? 0) + 1).get(name)!;
      if (method === "PUT") return ([{ status: 503, code: "SlowDown" }, "lose"] as const)[count - 1];
    };
    await bucket.update(copy);
    const stored = copy.dump();
    await copy.write("more", randomBytes(300_000));
    server.fault = ({ headers }) =>
      Number(headers["content-length"]) > 200_000 ? { status: 403, code: "QuotaExceeded" } : undefined;
    await assert.rejects(bucket.update(copy), /The bucket is full/);
    assert.deepEqual((await bucket.restored()).dump(), stored);
    server.fault = () => {};
    await bucket.update(copy);
    assert.deepEqual(copy.notices, []);
    await server.direct("DELETE", `/tests/${bucket.prefix}/${FOLDER}/state`);
    assert.match((await bucket.world.restore()).problems.join(), /head is damaged/);
    await bucket.update(copy);
    assert.deepEqual((await bucket.restored()).dump(), copy.dump());
  });

  await t.step("pages, silence, a wrong clock and another region", async () => {
    await using bucket = inBucket(server);
    const s3 = bucket.s3Of("", 2000);
    server.fault = () => (server.fault = () => {}, "hang");
    for (const key of "abcde") await s3.put(key, Uint8Array.of(1), NEVER);
    server.fault = (request) => void (request.url += "&max-keys=2");
    assert.deepEqual(await s3.list("", NEVER), [..."abcde"]);
    server.fault = ({ headers: { authorization } }) => {
      const headers = { date: "Wed, 01 Jan 2020 12:00:00 GMT" };
      if (!authorization!.includes("/20200101/")) {
        return { status: 403, code: "RequestTimeTooSkewed", headers };
      }
      if (authorization!.includes("/eu-north-1/")) return { status: 404, code: "NoSuchKey", headers };
      return {
        status: 400,
        code: "AuthorizationHeaderMalformed",
        headers: { ...headers, "x-amz-bucket-region": "eu-north-1" },
      };
    };
    assert.equal(await s3.get("f", NEVER), undefined);
  });

  await t.step("the probe finds a provider that ignores or refuses either condition", async () => {
    await using bucket = inBucket(server);
    assert.ok(await hasConditionalWrites(bucket.s3Of(""), NEVER));
    for (const name of ["if-match", "if-none-match"]) {
      server.fault = ({ headers }) => void delete headers[name];
      assert.ok(!await hasConditionalWrites(bucket.s3Of(""), NEVER));
      for (
        const refusal of [{ status: 501, code: "NotImplemented" }, { status: 400, code: "InvalidArgument" }]
      ) {
        server.fault = ({ headers }) => headers[name] ? refusal : undefined;
        assert.ok(!await hasConditionalWrites(bucket.s3Of(""), NEVER));
      }
    }
    assert.deepEqual(await bucket.s3Of("").list("", NEVER), []);
  });

  await t.step("a 403 means a missing object only if the listing lacks it", async () => {
    await using bucket = inBucket(server);
    const s3 = bucket.s3Of("");
    await s3.put("present", Uint8Array.of(1), NEVER);
    server.fault = ({ url }) =>
      url!.includes("list-type") ? undefined : { status: 403, code: "AccessDenied" };
    assert.equal(await s3.get("pres", NEVER), undefined);
    await assert.rejects(s3.get("present", NEVER), /403 AccessDenied/);
  });

  await t.step(
    "an upload with a quarter of 1 Mbit/s is sent once, and throttling by 400 is retried",
    async () => {
      await using bucket = inBucket(server);
      const s3 = bucket.s3Of("", 1000);
      // Simulates the slow link.
      server.fault = () => pause(4000);
      await s3.put("slow", randomBytes(125_000), NEVER);
      assert.equal(s3.requests, 1);
      server.fault = () => (server.fault = () => {}, { status: 400, code: "RequestRateLimitExceeded" });
      assert.ok(await bucket.s3Of("").get("slow", NEVER));
    },
  );

  await t.step("a provider may want ETags without quotes, and a checksum with each upload", async () => {
    await using bucket = inBucket(server);
    server.fault = ({ method, headers }) => {
      if (method === "PUT" && !headers["content-md5"]) return { status: 400, code: "InvalidRequest" };
      if (headers["if-match"]?.includes('"')) return { status: 412, code: "PreconditionFailed" };
    };
    const s3 = bucket.s3Of("");
    assert.ok(await hasConditionalWrites(s3, NEVER));
    assert.equal(s3.settings.hasBareEtags, true);
  });

  await t.step("the commands: wrong settings, a backup, a new home, and a single writer", async () => {
    await using bucket = inBucket(server);
    await using node = await TestNode.start({ data: "volume" });
    const url = `s3://tests/${bucket.prefix}`;
    const at = ["--endpoint", server.endpoint];
    const { root } = bucket.world;
    async function lux9(code: number, words: string[], { home = node.home, secret = KEYS.secret } = {}) {
      const env = { AWS_ACCESS_KEY_ID: secret && KEYS.id, AWS_SECRET_ACCESS_KEY: secret };
      const said = await run(LAUNCHER, [...words, "--home", home], { env, timeoutMs: 120_000 });
      assert.equal(said.code, code, said.stdout + said.stderr);
      return said.stdout + said.stderr;
    }
    const add = ["vault", "add", "data"];
    await Deno.writeFile(`${root}/photo`, randomBytes(20_000_000));
    await lux9(0, ["put", `${root}/photo`, "/data/photo"]);
    assert.match(await lux9(2, [...add, "s3:/tests/a"]), /written s3:\/\/BUCKET/);
    assert.match(await lux9(1, [...add, url]), /with --endpoint/);
    assert.match(await lux9(1, [...add, url, ...at], { secret: "" }), /set AWS_ACCESS_KEY_ID/);
    assert.match(await lux9(1, [...add, url, ...at], { secret: "wrong" }), /refuses the keys/);
    assert.match(await lux9(1, [...add, "s3://absent", ...at]), /no such bucket/);
    server.fault = ({ headers }) => void delete headers["if-match"];
    assert.match(await lux9(1, [...add, url, ...at]), /--single-writer/);
    await Deno.writeTextFile(
      `${root}/key`,
      /AGE-SECRET\S+/.exec(await lux9(0, [...add, url, ...at, "--single-writer"]))![0],
    );
    const key = ["--key", `${root}/key`];
    const home = `${root}/new`;
    assert.match(await lux9(0, ["vault", "ls"]), /current.*\n.*requests since the node's start: \d\d/);
    assert.match(await lux9(0, ["vault", "check", ...key], { secret: "" }), /can be restored/);
    await lux9(0, ["get", `/restore-points/s3-tests-${bucket.prefix}/data/latest/photo`, `${root}/browsed`]);
    assert.equal((await run("cmp", [`${root}/photo`, `${root}/browsed`])).code, 0);
    if (!fuseMissing()) {
      await Deno.mkdir(`${root}/m`);
      await lux9(0, ["vault", "mount", url, `${root}/m`, ...at, ...key], { home });
      const compared = await run("cmp", [`${root}/photo`, `${root}/m/data/latest/photo`]);
      await lux9(0, ["umount", `${root}/m`]);
      assert.equal(compared.code, 0, compared.stderr);
    }
    const ignoresConditions = server.fault;
    server.fault = ({ url }) => url!.endsWith("/state") ? { status: 503, code: "SlowDown" } : undefined;
    assert.match(await lux9(1, ["vault", "sync"]), /503 SlowDown/);
    server.fault = ignoresConditions;
    assert.match(await lux9(0, ["status", "--wait", "--check"]), /backed up/, "an outage is no incident");
    const holders = await run("grep", ["-rlF", "-e", KEYS.secret, "-e", KEYS.id, node.home]);
    assert.equal(holders.stdout, `${node.home}/vaults/buckets\n`);
    assert.equal(Deno.statSync(holders.stdout.trim()).mode! & 0o077, 0);
    assert.ok(!JSON.stringify(await node.errors()).includes(KEYS.secret));

    const packs = (await bucket.s3Of("").list("", NEVER)).filter((name) => /\/.\/[0-9a-f]{32}$/.test(name));
    for (const name of packs) await bucket.s3Of("").delete(name, NEVER);
    assert.match(await lux9(1, ["status", "--wait", "--check"]), /had trouble/, "it notices, and repairs");

    // More refusals of one object than a single request outlasts.
    const usualFault = server.fault;
    const refused: string[] = [];
    server.fault = ({ url = "" }) => {
      if (!/\/.\/[0-9a-f]{32}$/.test(url) || url !== (refused[0] ?? url)) return;
      if (refused.push(url) <= 7) return { status: 503, code: "SlowDown" };
    };
    await lux9(0, ["vault", "restore", url, ...at, ...key], { home });
    assert.ok(refused.length > 7);
    server.fault = usualFault;
    await lux9(0, [...add, url, ...key, "--single-writer"], { home, secret: "" });
    assert.match(await lux9(1, ["vault", "sync"]), /Another node is this vault's single writer/);
    await using _restored = await TestNode.start({ home, data: "volume" });
    await lux9(0, ["get", "/data/photo", `${root}/back`], { home });
    assert.equal((await run("cmp", [`${root}/photo`, `${root}/back`])).code, 0);
    await lux9(0, ["vault", "rm", "data", `${url}/`, "--drop", "--yes"], { home });
    assert.deepEqual(await bucket.s3Of("").list("", NEVER), []);
    assert.equal(await Deno.readTextFile(`${home}/vaults/buckets`), "[]");
  });
});

Deno.test("a single writer's slow release does not undo its next head", async () => {
  let delaysMs: number[] = [];
  const s3 = new MemoryS3().client("one", (request) => pause(delaysMs.shift() ?? 0).then(request));
  Object.assign(s3.settings, { isSingleWriter: true });
  const released: Promise<void>[] = [];
  const open = () => new BucketStore(s3, NEVER, (one) => released.push(one));
  const first = open();
  await first.lock(FOLDER, "create");
  // A release reads the state, and then writes it.
  delaysMs = [0, 300];
  first.close();
  await until("the release is on its way", () => delaysMs.length === 0, 5000);
  const second = open();
  await second.lock(FOLDER, "write");
  const checksum = createHash("sha256").update(Uint8Array.of(1)).digest("hex").slice(0, 32);
  const head = `000000000001-${checksum}.head`;
  await second.put(head, Uint8Array.of(1));
  second.close();
  await Promise.all(released);
  assert.equal((await open().heads(FOLDER))[0], head);
});

Deno.test("vault sync reports its failure although a retry has begun", async () => {
  const sync = () => Promise.reject(new NineError("EHOSTUNREACH", "no answer"));
  const vaults = {
    backups: {
      loadUnread: () => [],
      active: [{ file: { volume: "data" }, sync, replica() {}, lacksChanges: () => true }],
    },
    discovery: { now() {} },
    caches: { retry: () => Promise.resolve() },
    host: { flush: () => [] },
    aliases: { survey() {}, rowOf: () => ({ state: "working" }) },
  };
  const [{ state, reason }] = await syncVaults(vaults as never, { do: "sync" }, NEVER);
  assert.deepEqual({ state, reason }, { state: "away", reason: "no answer" });
});
