/** The page's uploads against a real node, over a network that the test breaks. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { Sender, type UploadRequest } from "../../faces/page/app/upload/sender.ts";
import { expect, FILES, get, names, parts, put } from "../http/requests.ts";
import { HttpRig } from "../http/rig.ts";
import { until } from "../support/slowness.ts";
import { Tree } from "../../9p/mod.ts";
import { socketOf } from "../../node/home/mod.ts";

type Answer = Response | undefined;

Deno.test("uploads of the page", async (t) => {
  await using rig = await HttpRig.start();
  const sizeOf = ({ body }: UploadRequest) => body?.byteLength ?? 0;
  const pass = async ({ route, method, headers, body }: UploadRequest): Promise<Response> => {
    const answer = await rig.fetch(`/api/v1/${route}`, { method, headers, body });
    const bytes = await answer.arrayBuffer();
    return new Response(bytes.byteLength > 0 ? bytes : null, answer);
  };
  const refusal = () => new Response("<h1>413</h1>", { status: 413 });
  let count = 0;
  const folder = () => `/data/${count}`;
  const path = () => `${folder()}/größe.bin`;
  const leavesNoPart = () => until("no part is left", async () => (await parts(rig, folder())).length === 0);

  /** Uploads into a new folder, and checks that exactly this file is there. */
  async function upload(
    size: number,
    send: (call: UploadRequest) => Answer | Promise<Answer>,
    { isOutage = false, signal = new AbortController().signal } = {},
  ): Promise<void> {
    count++;
    await expect(200, rig.fetch("/api/v1/mkdir", { json: { path: folder() } }));
    const bytes = randomBytes(size);
    const sender = new Sender({
      send: async (call) => await send(call),
      awaitNode: () => Promise.resolve(isOutage),
    });
    await sender.send({
      path: path(),
      file: new File([bytes], "", { lastModified: 1e12 }),
      signal,
      onProgress() {},
    });
    const stored = await rig.fetch(FILES + path());
    assert.ok(bytes.equals(await stored.bytes()));
    const { modified } = await (await rig.fetch(`/api/v1/stat?path=${path()}`)).json();
    assert.equal(Date.parse(modified), 1e12);
    assert.deepEqual(await names(rig, folder()), ["größe.bin"]);
    await leavesNoPart();
  }

  await t.step("parts shrink to a proxy's limit, whether it answers 413 or hangs up", async () => {
    await upload(4e6, (call) => sizeOf(call) > 2 ** 20 ? refusal() : pass(call));
    await upload(3e5, (call) => sizeOf(call) > 1e5 ? refusal() : pass(call));
    await upload(9e5, (call) => sizeOf(call) > 2e5 ? undefined : pass(call));
    await upload(3e5, (call) => sizeOf(call) > 2e5 ? undefined : pass(call));
  });

  await t.step("a limit that no part fits is named", async () => {
    for (const answer of [refusal, () => undefined]) {
      await assert.rejects(
        upload(2e6, (call) => sizeOf(call) > 1000 ? answer() : pass(call)),
        /client_max_body_size/,
      );
      await leavesNoPart();
      assert.deepEqual(await names(rig, folder()), []);
    }
  });

  await t.step("after a cut part and a long outage, no byte is sent twice", async () => {
    let calls = 0;
    let sent = 0;
    await upload(2e6, async (call) => {
      if (++calls > 3 && calls < 50) return undefined;
      const arriving = calls === 3 ? { ...call, body: call.body!.slice(0, 777) } : call;
      sent += sizeOf(arriving);
      const answer = await pass(arriving);
      return calls === 3 ? undefined : answer;
    }, { isOutage: true });
    assert.equal(sent, 2e6);
  });

  await t.step("lost answers make no duplicate", async () => {
    for (const size of [0, 100, 2e6]) {
      await upload(size, async (call) => {
        const answer = await pass(call);
        return call.body && answer.ok ? undefined : answer;
      });
    }
  });

  await t.step("the node is killed after the first part, and after the last", async () => {
    await upload(1.2e6, async (call) => {
      const answer = await pass(call);
      if (call.method !== "PATCH") return answer;
      await rig.restart();
    });
  });

  await t.step("another writer's file of the same size is kept, and reported", async () => {
    const uploading = upload(5, async (call) => {
      if (call.body) await expect(201, put(rig, path(), "other"));
      return await pass(call);
    });
    await assert.rejects(uploading, /Somebody else/);
    assert.equal(await get(rig, path()), "other");
  });

  await t.step("Replace replaces a symlink, and leaves its target alone", async () => {
    await using tree = await Tree.dial({ net: "unix", path: socketOf(rig.node.home) });
    const sender = new Sender({ send: pass, awaitNode: () => Promise.resolve(false) });
    const { signal } = new AbortController();
    const lstat = async (path: string) => (await rig.fetch(`/api/v1/stat?path=${path}&follow=false`)).json();
    await expect(201, put(rig, "/data/target", "kept"));
    await expect(201, put(rig, "/data/source", "new"));
    for (const [size, target] of [[2e6, "target"], [5, "target"], [6, "missing"]] as const) {
      const path = `/data/link-${size}`;
      await tree.symlink(target, path);
      const file = new File([randomBytes(size)], "");
      await sender.send({ path, etag: (await lstat(path)).etag, file, signal, onProgress() {} });
      assert.equal((await lstat("/data/target")).size, 4);
      assert.partialDeepStrictEqual(await lstat(path), { type: "file", size, mode: 0o644 });
    }
    for (const verb of ["copy", "move"]) {
      const to = `/data/${verb}`;
      await tree.symlink("target", to);
      await expect(
        200,
        rig.fetch(`/api/v1/${verb}`, { json: { from: "/data/source", to, overwrite: true } }),
      );
      assert.deepEqual([await get(rig, to), await get(rig, "/data/target")], ["new", "kept"]);
    }
    await tree.symlink("target", "/data/followed");
    await expect(200, put(rig, "/data/followed", "by a script"));
    assert.equal(await get(rig, "/data/target"), "by a script");
  });

  await t.step("cancelling leaves nothing", async () => {
    const cancel = new AbortController();
    const uploading = upload(2e6, (call) => pass(call).finally(() => call.body && cancel.abort()), cancel);
    await assert.rejects(uploading, { name: "AbortError" });
    await leavesNoPart();
    assert.deepEqual(await names(rig, folder()), []);
  });
});
