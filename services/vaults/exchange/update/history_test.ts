import assert from "node:assert/strict";
import { decodeDescriptor } from "../../../../state/chunks/mod.ts";
import { ROOT_INO } from "../../../../state/store/mod.ts";
import { until } from "../../../../tests/support/slowness.ts";
import { Objects, OpenVault } from "../../objects/mod.ts";
import { Archiver } from "../archiver/archiver.ts";
import { type Copy, World } from "../testing/vaults.ts";

const nowSec = () => Math.floor(Date.now() / 1000);

function textAt({ store }: Copy, name: string, seq: number): string {
  const { past } = store.index;
  const { content, size } = past.node(past.edge(ROOT_INO, name, seq)!.ino, seq)!;
  const bytes = new Uint8Array(size);
  store.contents.open(decodeDescriptor(content!)).read(0, bytes);
  return new TextDecoder().decode(bytes);
}

Deno.test("a restore has each state since the checkpoint in its history, under its own time", async () => {
  await using world = new World();
  const laptop = await world.copy();
  const confirmed = new Map<number, string>();
  for (const text of ["first draft", "a week of work", "scrambled"].map((words) => words.repeat(1000))) {
    await laptop.write("thesis", text);
    await laptop.update();
    const sec = nowSec();
    confirmed.set(sec, text);
    await until("the next second has begun", () => nowSec() > sec);
  }
  const { folder, problems } = await world.restore();
  assert.deepEqual(problems, []);
  const restored = await world.copy(folder);
  await restored.write("thesis", "after the restore");
  await restored.store.caughtUp();
  const { index } = restored.store;
  const written = index.past.history(index.edge(ROOT_INO, "thesis")!.ino, 100).filter(({ node }) =>
    node.size > 0
  );
  const sizeByVersion = new Map(written.map(({ node }) => [node.version, node.size]));
  assert.deepEqual([...sizeByVersion].sort(([a], [b]) => a - b).map(([, size]) => size), [
    11_000,
    14_000,
    9000,
    17,
  ]);
  for (const [sec, text] of confirmed) {
    const found = textAt(restored, "thesis", restored.store.index.past.recordAt(sec)!.seq);
    assert.ok(found === text, `${found.slice(0, 20)} instead of ${text.slice(0, 20)}`);
  }
});

Deno.test("a 65th writer is told that the vault's clock follows only 64", async () => {
  await using world = new World();
  const laptop = await world.copy();
  await laptop.write("file", "one");
  await laptop.update();
  const head = laptop.memory.head!;
  const noticesWith = async (count: number) => {
    const [writer] = head.archive!.clock.writers;
    const writers = Array.from({ length: count }, (_, i) => ({ ...writer, key: `${i}` }));
    const archive = { ...head.archive!, clock: { ageSec: 0, writers } };
    const notices: string[] = [];
    await world.locked("read", async (store) => {
      await using vault = new OpenVault(new Objects(store), { ...head, archive });
      using _ = await Archiver.open(vault, {
        folder: laptop.store.folder,
        work: `${laptop.store.folder}-work`,
        node: "laptop",
        key: laptop.key,
        memory: laptop.memory,
        nowMs: Date.now,
        remember: () => Promise.resolve(),
        notice: (text) => Promise.resolve(void notices.push(text)),
      });
    });
    return notices.join();
  };
  assert.equal(await noticesWith(63), "");
  assert.match(await noticesWith(64), /More than 64 nodes/);
});
