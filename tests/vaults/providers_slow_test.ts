/** Vaults in real MinIO and Garage. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { BucketStore, S3 } from "../../services/vaults/bucket/mod.ts";
import { folderName } from "../../services/vaults/store/mod.ts";
import { run } from "../interop/command.ts";
import { skipUnless } from "../support/skip.ts";
import { installed, KEYS, OBJECT_LOCK, startGarage, startMinio } from "./providers.ts";
import { startNode, type VaultNode } from "./vault_node.ts";
import { LAUNCHER } from "../../os/mod.ts";

const NEVER = new AbortController().signal;
const PHOTO = randomBytes(1e6);

/** Runs `lux9 vault`, expects that exit code, and returns the warnings. */
async function vault({ home }: VaultNode, code: number, ...words: string[]): Promise<string> {
  const env = { AWS_ACCESS_KEY_ID: KEYS.id, AWS_SECRET_ACCESS_KEY: KEYS.secret };
  const said = await run(LAUNCHER, ["vault", ...words, "--home", home], { env, timeoutMs: 120_000 });
  assert.equal(said.code, code, said.stdout + said.stderr);
  return said.stderr;
}

async function expectRestore(node: VaultNode, bucket: string, name: string): Promise<void> {
  await vault(node, 0, "restore", bucket, "--as", name, ...node.key);
  assert.ok(PHOTO.equals(await node.client.readFile(`/vol/${name}/photo`)));
}

Deno.test("a vault in MinIO", { ignore: !skipUnless("a vault in MinIO", installed("minio")) }, async (t) => {
  await using stack = new AsyncDisposableStack();
  const endpoint = await startMinio(stack);
  await using node = await startNode();
  await node.client.writeFile("/data/photo", PHOTO);
  const bucket = "s3://versioned/host=a";
  const s3 = new S3({ bucket, endpoint, keys: KEYS, writer: "test" });

  await t.step("another name of the endpoint leads to the same vault", async () => {
    for (const at of [endpoint, endpoint.replace("127.0.0.1", "localhost")]) {
      assert.equal(await vault(node, 0, "add", "data", bucket, "--endpoint", at, ...node.key), "");
    }
    assert.equal(JSON.parse(await node.on("vault", "ls", "--json")).length, 1);
    await expectRestore(node, bucket, "versioned");
  });

  await t.step("a new key deletes the earlier heads, and a drop every version", async () => {
    const heads = async () =>
      new Set(
        (await s3.versions("", NEVER)).filter(({ key }) => /state|spare/.test(key)).map(({ id }) => id),
      );
    const before = await heads();
    assert.ok(before.size > 2);
    assert.equal(await vault(node, 0, "add", "data", bucket, "--new-key"), "");
    assert.ok(before.isDisjointFrom(await heads()));
    assert.equal(await vault(node, 0, "sync"), "");
    assert.equal(await vault(node, 0, "rm", "data", bucket, "--drop", "--yes"), "");
    assert.deepEqual(await s3.versions("", NEVER), []);
  });

  await t.step("a sweep frees its trash, and leaves a week to undo another program's deletion", async () => {
    const folder = folderName("0".repeat(32));
    const [used, unused, hidden] = [..."abc"].map((digit) => digit.repeat(32));
    for (const name of [used, unused, hidden]) {
      await s3.put(`${folder}/${name[0]}/${name}`, Uint8Array.of(1), NEVER);
    }
    await s3.delete(`${folder}/c/${hidden}`, NEVER);
    async function groupsAfterSweep(days: number): Promise<string> {
      // Only the store sees the later time, since MinIO checks that of a signature.
      const later = new Proxy(s3, {
        get: (_, name: "get" | "nowMs") =>
          name === "nowMs" ? s3.nowMs + days * 86_400_000 : s3[name].bind?.(s3) ?? s3[name],
      });
      const released = Promise.withResolvers<void>();
      const store = new BucketStore(later, NEVER, released.resolve);
      await store.lock(folder, "create");
      await store.sweep([unused]).finally(() => store.close());
      await released.promise;
      const keys = (await s3.versions(`${folder}/`, NEVER)).map(({ key }) => key);
      return [..."abc"].filter((group) => keys.some((key) => key.startsWith(`${group}/`))).join("");
    }
    assert.equal(await groupsAfterSweep(0), "abc");
    assert.equal(await groupsAfterSweep(2), "ac");
    assert.equal(await groupsAfterSweep(8), "a");
  });

  await t.step(
    "a state that has reached the limit of versions takes updates again, and stays below it",
    async () => {
      const folder = folderName("1".repeat(32));
      const update = async (client: S3) => {
        const released = Promise.withResolvers<void>();
        const store = new BucketStore(client, NEVER, released.resolve);
        await store.lock(folder, "create");
        store.close();
        await released.promise;
      };
      await update(s3);
      const { bytes } = (await s3.get(`${folder}/state`, NEVER))!;
      await assert.rejects(async () => {
        for (let i = 0; i < 100; i++) await s3.put(`${folder}/state`, bytes, NEVER);
      }, /version/i);
      const restarted = new S3(s3.settings);
      for (let i = 0; i < 40; i++) await update(restarted);
    },
  );

  await t.step("locks are renewed on request, and a longer one stays", async () => {
    const locked = new S3({ ...s3.settings, bucket: "s3://locked/renewed" });
    const add = ["add", "data", locked.settings.bucket, "--endpoint", endpoint, ...node.key];
    assert.match(await vault(node, 0, ...add), /runs out 1 day after.*--renew-locks/);
    const keys = await locked.list("", NEVER);
    const ends = () =>
      Array.fromAsync(keys, async (key) => {
        const { bytes } = await locked.setting("retention", { key }, NEVER);
        return Date.parse(/Date>(.*?)</.exec(new TextDecoder().decode(bytes))![1]);
      });
    for (const days of [30, 1]) {
      const xml = OBJECT_LOCK.replace("<Days>1", `<Days>${days}`);
      assert.equal((await locked.setting("object-lock", { xml }, NEVER)).status, 200);
      assert.doesNotMatch(await vault(node, 0, ...add, ...days === 30 ? ["--renew-locks"] : []), /runs out/);
      if (days === 30) assert.ok(Math.min(...await ends()) > Date.now() + 29 * 86_400_000);
    }
    const unlocked = ["add", "data", "s3://versioned/unlocked", "--endpoint", endpoint];
    assert.match(await vault(node, 1, ...unlocked, "--renew-locks"), /locks no new objects/);
    assert.equal(await vault(node, 0, ...unlocked, "--no-renew-locks"), "");
  });

  await t.step("under Object Lock, each command says what stays, in the provider's words", async () => {
    const locked = "s3://locked/home";
    assert.match(
      await vault(node, 0, "add", "data", locked, "--endpoint", endpoint, ...node.key),
      /WORM.*still billed/,
    );
    await expectRestore(node, locked, "locked");
    assert.match(await vault(node, 0, "add", "data", locked, "--new-key"), /old paper key still opens/);
    assert.match(await vault(node, 0, "rm", "data", locked, "--drop", "--yes"), /only hidden/);
  });
});

Deno.test(
  "a vault in Garage",
  { ignore: !skipUnless("a vault in Garage", installed("garage")) },
  async () => {
    await using stack = new AsyncDisposableStack();
    const endpoint = await startGarage(stack);
    await using node = await startNode();
    await node.client.writeFile("/data/photo", PHOTO);
    const bucket = "s3://tests/host=a";
    const add = ["add", "data", bucket, "--endpoint", endpoint, ...node.key];
    assert.match(await vault(node, 1, ...add), /lacks conditional writes/);
    assert.equal(await vault(node, 0, ...add, "--single-writer"), "");
    await expectRestore(node, bucket, "again");
    assert.equal(await vault(node, 0, "rm", "data", bucket, "--drop", "--yes"), "");
  },
);
