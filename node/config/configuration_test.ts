import assert from "node:assert/strict";
import { cpSync, existsSync, readdirSync } from "node:fs";
import { NineError } from "../../os/mod.ts";
import { type Config, KEYS } from "./schema/config.ts";
import { Configuration } from "./configuration.ts";
import { withdrawnIn } from "./edits/allow.ts";
import { deniedIn } from "../../services/mesh/export_edits.ts";
import { mountedIn } from "./edits/mounts.ts";
import { GENERATIONS_MAX } from "./generations.ts";
import { parseRequest } from "../../services/configuration/requests.ts";
import { startingConfig } from "./starting_config.ts";
import { answerWithoutNode } from "../../services/configuration/stopped_node.ts";
import type { Change } from "./types.ts";

const HOUR_MS = 3_600_000;
/** The services below refuse this value, and fail to apply that one. */
const REFUSED = 666;
const FAILING = 777;

const text = (days: number) => `# mine\ncopies: {days: ${days}}\n`;
const file = (days: number) => ({ contents: text(days), name: "new.yaml" });
const mountNotes = (text: string) => mountedIn(text, "notes", "/notes");

/** A node whose only services keep the configuration that they were given. */
class Node implements AsyncDisposable {
  running!: Config;
  owner!: Configuration;
  readonly reports: string[] = [];
  reported = Promise.withResolvers<void>();
  snapshot = () => Promise.resolve("before");

  constructor(readonly home = Deno.makeTempDirSync({ prefix: "lux9-config-" })) {}

  static async with(days: number): Promise<Node> {
    const node = new Node();
    node.written = text(days);
    return await node.start();
  }

  /** Also a restart. Stopping writes nothing, so it stands for a crash too. */
  async start(): Promise<this> {
    await this.owner?.stop();
    this.running = startingConfig(this.home, KEYS);
    this.owner = new Configuration(this.home, {
      keys: KEYS,
      verify: ({ copies }): Change[] => {
        if (copies?.days === REFUSED) throw new NineError("EINVAL", "refused");
        const irreversible = copies?.days === 0 ? "history" : undefined;
        return copies?.days === this.days
          ? []
          : [{ key: "copies", action: "change", text: "days", irreversible }];
      },
      apply: (config) => {
        this.running = config;
        if (this.days === FAILING) throw new NineError("EIO", "failed");
      },
      snapshot: () => this.snapshot(),
      report: (message) => (this.reports.push(message), this.reported.resolve()),
    }, this.running);
    await this.owner.start();
    return this;
  }

  get days(): number | undefined {
    return this.running.copies?.days;
  }
  get written(): string {
    return Deno.readTextFileSync(`${this.home}/lux9.yaml`);
  }
  set written(text: string) {
    Deno.writeTextFileSync(`${this.home}/lux9.yaml`, text);
  }
  /** The texts of all generations on disk. */
  get kept(): string[] {
    const folder = `${this.home}/generations`;
    return readdirSync(folder).filter((name) => name.endsWith(".yaml")).map((name) =>
      Deno.readTextFileSync(`${folder}/${name}`)
    );
  }

  assertAt(days: number): void {
    assert.deepEqual([this.days, this.written, this.owner.text], [days, text(days), text(days)]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.owner?.stop();
    await Deno.remove(this.home, { recursive: true });
  }
}

/** Calls `before` ahead of each rename, which is the step that makes a write count. */
function atRename(before: (to: string) => void): Disposable {
  const { renameSync } = Deno;
  Deno.renameSync = (from, to) => (before(String(to)), renameSync(from, to));
  return { [Symbol.dispose]: () => Deno.renameSync = renameSync };
}

function fullDisk(isFull: (path: string) => boolean = () => true): Disposable {
  return atRename((to) => {
    if (isFull(to)) throw new NineError("ENOSPC", "No space left on device");
  });
}

Deno.test("Configuration: an invalid, refused, unwritable or failing configuration changes nothing", async () => {
  await using node = await Node.with(1);
  await assert.rejects(
    node.owner.apply({ contents: "\ncopies: {days: x}", name: "new.yaml" }),
    /new\.yaml:2:16/,
  );
  await assert.rejects(node.owner.apply(file(REFUSED)), /refused/);
  await assert.rejects(node.owner.apply(file(FAILING)), /failed\. Nothing was changed/);
  await assert.rejects(node.owner.apply(file(FAILING), HOUR_MS), /failed\. Nothing was changed/);
  {
    using _ = fullDisk();
    await assert.rejects(node.owner.apply(file(2)), /No space left.*\. Nothing was changed/);
  }
  node.assertAt(1);
  assert.deepEqual((await node.start()).owner.status(), { generation: 1, isEdited: false });
  assert.deepEqual(node.reports, []);

  node.written = text(FAILING);
  await assert.rejects(node.owner.apply(), /failed/);
  assert.deepEqual([node.days, node.written], [1, text(FAILING)]);
});

Deno.test("Configuration: comments and layout are no unapplied edits", async () => {
  await using node = await Node.with(1);
  const edited = ["# other\ncopies:\n  days: 1\n", text(2), "copies: {"].map((written) => {
    node.written = written;
    return node.owner.status().isEdited;
  });
  assert.deepEqual(edited, [false, true, true]);
});

Deno.test("Configuration: rollback walks back, also over a restart, and the oldest generations go", async () => {
  await using node = await Node.with(1);
  await Promise.all([2, 3].map((days) => node.owner.apply(file(days))));
  node.written = text(4);
  await node.start();
  for (const days of [3, 2, 1]) {
    await node.owner.rollback();
    node.assertAt(days);
  }
  await assert.rejects(node.owner.rollback(), /no earlier generation/);
  assert.equal((await node.owner.rollback(4)).generation, 8);
  assert.deepEqual(await node.owner.apply(file(4)), {
    generation: 8,
    changes: [],
    snapshot: undefined,
    warnings: [],
  });
  for (let i = 0; i < GENERATIONS_MAX; i++) node.owner.generations.add("", "filler", undefined);
  await node.owner.apply(file(5));
  assert.equal(node.kept.length, GENERATIONS_MAX);
  await assert.rejects(node.owner.rollback(1), /no generation 1:/);
});

Deno.test("Configuration: a trial goes back at its deadline or at a restart, unless it is confirmed", async () => {
  await using node = await Node.with(1);
  await node.owner.apply(file(2), HOUR_MS);
  await assert.rejects(node.owner.apply(file(3)), /on trial/);
  await node.owner.apply(file(3), 1);
  await node.reported.promise;
  node.assertAt(1);
  await assert.rejects(node.owner.confirm(), /Nothing is on trial.*not confirmed in time/);
  await assert.rejects(node.owner.rollback(), /no earlier generation/);

  node.written = text(4);
  await node.owner.apply(undefined, HOUR_MS);
  node.assertAt(4);
  (await node.start()).assertAt(1);
  assert.match(node.reports[1], /went back.*the node stopped during the trial/);
  assert.ok(node.kept.includes(text(4)));

  await node.owner.apply(file(5), HOUR_MS);
  await node.owner.rollback();
  node.assertAt(1);
  await node.owner.apply(file(6), HOUR_MS);
  await node.owner.confirm();
  (await node.start()).assertAt(6);
  // A generation with the same text as its parent is no end of the way back.
  for (const days of [7, 6]) await node.owner.apply(file(days), HOUR_MS);
  await node.owner.confirm();
  await node.owner.rollback();
  await node.owner.rollback();
  node.assertAt(1);
});

Deno.test("Configuration: a trial goes back on a full disk, and stays back after a restart", async () => {
  await using node = await Node.with(1);
  await node.owner.apply(file(2), 1);
  {
    using _ = fullDisk();
    await node.reported.promise;
    assert.deepEqual([node.days, (await node.start()).days], [1, 1]);
  }
  (await node.start()).assertAt(1);
  assert.equal(node.owner.status().trial, undefined);
});

Deno.test("Configuration: a trial that went back on a full disk is over, and its file is restored later", async () => {
  await using node = await Node.with(1);
  await node.owner.apply(file(2), 1);
  {
    using _ = fullDisk();
    await node.reported.promise;
    const { trial, isEdited, unrestored } = node.owner.status();
    assert.deepEqual([trial, isEdited], [undefined, false]);
    assert.match(unrestored!, /No space left/);
    assert.deepEqual((await node.owner.plan()).changes, []);
    await assert.rejects(node.owner.apply(), /still has the text of a trial/);
  }
  await assert.rejects(node.owner.confirm(), /Nothing is on trial/);
  node.assertAt(1);
  (await node.start()).assertAt(1);
  assert.deepEqual(node.owner.status(), { generation: 3, isEdited: false });
});

Deno.test("Configuration: rollback ends a trial on a full disk, and goes only one step on a stopped node", async () => {
  await using node = await Node.with(1);
  await node.owner.apply(file(2));
  await node.owner.apply(file(3), HOUR_MS);
  {
    using _ = fullDisk();
    assert.match((await node.owner.rollback()).warnings.join(), /No space left/);
    assert.equal(node.days, 2);
  }
  await node.owner.apply(file(4), HOUR_MS);
  await node.owner.stop();
  assert.equal((await answerWithoutNode(node.home, KEYS, { verb: "rollback" })).changes.length, 1);
  (await node.start()).assertAt(2);
});

Deno.test("Configuration: an empty input, as from a failed pipe, is not applied", async () => {
  await using node = await Node.with(1);
  await assert.rejects(node.owner.apply({ contents: "\n", name: "stdin" }), /stdin is empty/);
  node.assertAt(1);
});

Deno.test("Configuration: a command's edit outlasts a trial, and neither loses nor applies a hand edit", async () => {
  await using node = await Node.with(1);
  await node.owner.apply(file(2), HOUR_MS);
  await node.owner.edit("mount", mountNotes);
  assert.equal((await node.start()).written, mountNotes(text(1)));

  await node.owner.apply(file(1));
  node.written = text(3);
  await node.owner.edit("mount", mountNotes);
  assert.deepEqual([node.owner.text, node.written], [mountNotes(text(1)), mountNotes(text(3))]);
  assert.equal(await node.owner.edit("mount", mountNotes), undefined);

  node.written = "copies: [";
  assert.equal(await node.owner.edit("mount", mountNotes), undefined);
  await assert.rejects(node.owner.edit("mount", (text) => mountedIn(text, "b", "/b")), /lux9\.yaml:1:/);
  assert.match((await node.owner.plan(file(4))).warnings[0], /never applied/);
  const [warning] = (await node.owner.rollback()).warnings;
  assert.equal(Deno.readTextFileSync(/kept in (.*)/.exec(warning)![1]), "copies: [");
  node.assertAt(1);
});

Deno.test("Configuration: writes through a symbolic link, and applies a file that cannot be written", async () => {
  await using node = await Node.with(1);
  Deno.renameSync(`${node.home}/lux9.yaml`, `${node.home}/in-git`);
  Deno.symlinkSync("in-git", `${node.home}/lux9.yaml`);
  await node.owner.apply(file(2));
  assert.equal(Deno.readTextFileSync(`${node.home}/in-git`), text(2));

  using _ = fullDisk((path) => path.endsWith("in-git"));
  node.written = text(3);
  await assert.rejects(node.owner.apply(undefined, HOUR_MS), /cannot be written/);
  await node.owner.apply();
  node.assertAt(3);
});

Deno.test("Configuration: a failed snapshot stops only a change that cannot be undone", async () => {
  await using node = await Node.with(1);
  node.snapshot = () => Promise.reject(new NineError("ENOSPC", "no snapshot"));
  await assert.rejects(node.owner.apply(file(0)), /no snapshot/);
  assert.deepEqual((await node.owner.apply(file(2))).warnings, ["no snapshot"]);
});

Deno.test("Configuration: a crash at any write leaves the old or the new generation, and every hand edit", async () => {
  const steps: readonly [(node: Node) => Promise<unknown>, string[]][] = [
    [(node) => node.owner.apply(file(2)), [text(1), text(2)]],
    [(node) => node.owner.apply(file(3), HOUR_MS), [text(2)]],
    [(node) => node.owner.edit("mount", mountNotes), [text(2), mountNotes(text(2))!]],
    [(node) => node.owner.confirm(), [mountNotes(text(2))!, mountNotes(text(3))!]],
    [(node) => (node.written = text(9), node.owner.rollback(1)), [text(9), text(1)]],
  ];
  await using node = await Node.with(1);
  for (const [step, allowed] of steps) {
    const images: Node[] = [];
    const crash = () => cpSync(node.home, images[images.push(new Node()) - 1].home, { recursive: true });
    {
      using _ = atRename(crash);
      await step(node);
    }
    crash();
    const found = new Set<string>();
    for await (await using image of images) {
      found.add((await image.start()).written);
      const { generation, ...status } = image.owner.status();
      assert.deepEqual(status, { isEdited: false });
      assert.equal(Deno.readTextFileSync(image.owner.generations.fileOf(generation!)), image.written);
      if (allowed.includes(text(9))) assert.ok(image.kept.includes(text(9)));
    }
    assert.deepEqual([...found], allowed);
  }
});

Deno.test("Configuration: a damaged index loses no text and stops no node", async () => {
  await using node = await Node.with(1);
  await node.owner.apply(file(2));
  Deno.writeTextFileSync(`${node.home}/generations/index.json`, "{");
  await (await node.start()).owner.rollback(1);
  node.assertAt(1);
});

Deno.test("answerWithoutNode: plans, applies and serves, and rolls back a file that no node starts with", async () => {
  await using node = new Node();
  const ask = (line: string, contents?: string) =>
    answerWithoutNode(
      node.home,
      KEYS,
      parseRequest(line.split(" ")),
      contents ? new TextEncoder().encode(contents) : undefined,
    );
  node.written = text(1);
  assert.deepEqual((await ask("plan", text(2))).changes.map(({ text }) => text), [
    'remove {"days":1}',
    'add {"days":2}',
  ]);
  assert.equal(existsSync(`${node.home}/generations`), false);
  await assert.rejects(ask("serve /no/such /x"), /lux9\.yaml:4:5: .*there is no folder \/no\/such/);
  await assert.rejects(ask("apply try=5", text(2)), /needs a running node/);
  await ask("apply", text(2));
  await ask(`serve ${node.home} /x/`);
  assert.deepEqual((await ask(`serve ${node.home} /x`)).changes, []);
  await assert.rejects(ask("serve /tmp /x"), /something else is mounted at \/x/);
  await ask("rollback");
  node.written = "copies: [";
  await ask("rollback");
  assert.equal(node.written, text(2));
  await ask("rollback");
  assert.equal(node.written, text(1));
  Deno.mkdirSync(`${node.home}/gone`);
  await ask("serve gone /x");
  Deno.removeSync(`${node.home}/gone`);
  assert.match((await ask("plan")).warnings[0], /:4:5: .*no folder .*gone.*mount its disk/);
});

const RIGHTS =
  "export: [{path: /data, to: [beta, beta]}]\nallow: {beta: {cpu: true}}\nusers: {ann: {uid: 4000}}\n";
const deny = ({ owner }: Node) => owner.edit("deny", (text) => deniedIn(text, "beta", "/data"));

async function withRights(days = 1): Promise<Node> {
  const node = new Node();
  node.written = text(days) + RIGHTS;
  return await node.start();
}

Deno.test("Configuration: a withdrawal that cannot be written holds, says so, and is saved later", async () => {
  await using node = await withRights();
  {
    using _ = fullDisk();
    await assert.rejects(deny(node), /withdrawn, but a restart would bring it back.*No space/);
    assert.equal(node.running.export, undefined);
    await node.owner.apply();
    assert.equal(node.running.export, undefined);
    await assert.rejects(node.owner.apply(file(1)), /withdrawn, but a restart/);
    assert.deepEqual([node.running.allow, node.running.users], [undefined, {}]);
    assert.match(node.owner.status().unsaved!, /No space/);
  }
  (await node.start()).assertAt(1);
});

Deno.test("Configuration: neither a hand edit nor another service's failure keeps a right in force", async () => {
  await using node = await withRights(FAILING);
  const lacking = node.written = node.written.replace(/allow.*\n/, "");
  await node.owner.edit("deny", (text) => withdrawnIn(text, "beta", { cpu: true }));
  assert.equal(node.running.allow, undefined);
  node.written = `${lacking}typo: 1\n`;
  await assert.rejects(deny(node), /withdrawn, but a restart.*typo/);
  assert.equal(node.running.export, undefined);
  node.written = lacking;
  assert.equal((await node.start()).running.export, undefined);
});

Deno.test("Configuration: a withdrawal reaches the way back of a trial, and that of an update", async () => {
  await using node = await withRights();
  const saved = `${node.home}/versions/0.1.0.yaml`;
  Deno.mkdirSync(`${node.home}/versions`);
  Deno.writeTextFileSync(saved, text(5) + RIGHTS);
  await node.owner.apply({ contents: text(2) + RIGHTS, name: "new.yaml" }, HOUR_MS);
  {
    using _ = fullDisk();
    await assert.rejects(deny(node), /withdrawn, but a restart/);
  }
  await node.start();
  assert.deepEqual([node.days, node.running.export], [1, undefined]);
  assert.equal(Deno.readTextFileSync(saved), text(5) + RIGHTS.replace(/export.*\n/, ""));
  node.written = text(1);
  await node.start();
  assert.equal(Deno.readTextFileSync(saved), text(5));
});

Deno.test("Configuration: an export ends with its source, and not otherwise", async () => {
  await using node = await Node.with(1);
  const exporting = (...mounts: string[]) =>
    `mounts: [${mounts.map((one) => `{${one}}`)}]\nexport: [{path: /p/in, to: [beta]}]\n`;
  const apply = (contents: string, trialMs?: number) =>
    node.owner.apply({ contents, name: "new.yaml" }, trialMs);
  const ways: Record<string, (next: string) => Promise<unknown>> = {
    apply,
    command: (next) => node.owner.edit("test", () => next),
    start: (next) => (node.written = next, node.start()),
  };
  const a = "at: /p, host: /a";
  const bind = "at: /p, bind: /q";
  const cases: [before: string[], after: string[], stays: boolean][] = [
    [[a], [], false],
    [[a], ["at: /p, host: /b"], false],
    [["at: /q, host: /a", bind], ["at: /q, host: /b", bind], false],
    [[a], ["at: /p/, host: /a/, isolated: true"], true],
    [[a], [a, "at: /p, host: /b, order: after"], true],
    [[], [a], true],
  ];
  for (const [way, change] of Object.entries(ways)) {
    for (const [before, after, stays] of cases) {
      await apply("{}");
      await apply(exporting(...before));
      await change(exporting(...after));
      const found = [node.running.export !== undefined, node.written.includes("beta")];
      assert.deepEqual(found, [stays, stays], `${way}: ${before} to ${after}`);
    }
  }
  await apply(exporting("at: /p, host: /b"), HOUR_MS);
  assert.equal(node.running.export, undefined);
  await node.owner.rollback();
  assert.equal(node.written, exporting(a));
  await node.owner.rollback();
  assert.equal(node.running.export, undefined);
});
