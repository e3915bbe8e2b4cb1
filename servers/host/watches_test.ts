import assert from "node:assert/strict";
import { type Invalidation, O, Principals } from "../../9p/mod.ts";
import { eventually } from "../../tests/support/slowness.ts";
import { descriptorCount, Fixture, owner } from "./testing/fixture.ts";
import { host } from "./host.ts";
import type { Dentry } from "./dentry.ts";
import type { HostOptions } from "./tree.ts";

/** A served folder with a watched directory `d`. */
class Watching extends Fixture {
  readonly ending = new AbortController();
  readonly dir = this.mkdir(this.root, "d");
  #heard: Invalidation[] = [];
  #marks = 0;
  readonly watcher = { signal: this.ending.signal, invalidate: (one: Invalidation) => this.#heard.push(one) };

  constructor(options: Partial<HostOptions> = {}) {
    super(options);
    assert.equal(this.watch(this.dir), 60);
  }

  watch(dir: Dentry): number | undefined {
    return this.server.watch(dir, this.watcher) as number | undefined;
  }

  /** What was reported since the last time. Events come in order, so a last change marks their end. */
  async heard(): Promise<Invalidation[]> {
    const mark = `mark ${this.#marks++}`;
    Deno.mkdirSync(this.at(`d/${mark}`));
    const isEnd = (one: Invalidation) => one.name === mark || Object.keys(one).length === 0;
    await eventually(() => this.#heard.some(isEnd));
    return this.#heard.splice(0).filter(({ name }) => !name?.startsWith("mark"));
  }
}

// First: the descriptors of the other tests are closed some time after them.
Deno.test("the end of the watcher gives back the descriptors, and another one can follow", async () => {
  using served = new Watching();
  const before = descriptorCount();
  served.ending.abort();
  await eventually(() => descriptorCount() <= before - 2);
  assert.equal(served.watch(served.dir), undefined);
  assert.equal(
    served.server.watch(served.dir, { signal: new AbortController().signal, invalidate() {} }),
    60,
  );
});

Deno.test("what other programs change in a watched directory is reported, by the qids that clients have", async () => {
  using served = new Watching();
  const dir = served.dir.inode.path;
  const file = served.create(served.dir, "f").inode.path;
  Deno.writeTextFileSync(served.at("d/f"), "text");
  assert.deepEqual((await served.heard())[0], { file, dir, name: "f" });
  Deno.openSync(served.at("d/f"), { write: true }).close();
  assert.deepEqual(await served.heard(), [{ file }], "it may have been mapped");
  Deno.renameSync(served.at("d/f"), served.at("d/ä"));
  assert.deepEqual(await served.heard(), [
    { dir, name: "f", isMoved: true },
    { dir, name: "ä", isNew: true },
  ]);
  Deno.chmodSync(served.at("d"), 0o700);
  assert.deepEqual(await served.heard(), [{ file: dir }]);
});

Deno.test("the server's own changes are not reported, but one by another program right before them is", async () => {
  using served = new Watching();
  const { server, dir } = served;
  const file = served.create(dir, "f", "text");
  served.close(file, served.open(file, O.WRONLY | O.TRUNC));
  server.setattr(file, { mode: 0o600 }, undefined, owner);
  server.setattr(dir, { mode: 0o700 }, undefined, owner);
  server.link(file, dir, "link", owner);
  server.rename(file, dir, "g", false, owner);
  server.remove(served.mkdir(dir, "sub"), owner);
  assert.deepEqual(await served.heard(), []);
  Deno.chmodSync(served.at("d/g"), 0o640);
  server.setattr(file, { size: 1 }, undefined, owner);
  assert.deepEqual(await served.heard(), [{ file: file.inode.path, dir: dir.inode.path, name: "g" }]);
});

Deno.test("a flood of changes is reported as a change of everything", async () => {
  using served = new Watching();
  for (let i = 0; i < 4200; i++) Deno.symlinkSync("x", served.at(`d/${i}`));
  assert.deepEqual(await served.heard(), [{}]);
});

Deno.test("watches are bounded, and go with directories that are removed or forgotten", async () => {
  using served = new Watching({ watchesMax: 2, placesMax: 1 });
  const [a, b, c] = ["a", "b", "c"].map((name) => served.mkdir(served.root, name));
  assert.deepEqual([a, b, a].map((dir) => served.watch(dir)), [60, undefined, 60]);
  served.drop(a);
  served.drop(served.mkdir(served.root, "newer"));
  assert.deepEqual([b, c].map((dir) => served.watch(dir)), [60, undefined]);
  served.server.remove(b, owner);
  served.drop(b);
  await eventually(() => served.watch(c) === 60);
});

Deno.test("the root has a short lease, and a file system that changes without events has none", () => {
  using served = new Watching();
  assert.equal(served.watch(served.root), 1);
  using proc = host("/proc/sys", { principals: new Principals() });
  assert.equal(proc.watch(proc.attach("", owner) as Dentry, served.watcher), undefined);
});
