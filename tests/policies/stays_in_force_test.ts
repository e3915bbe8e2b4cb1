/**
 * A model of the promise that a policy stays until it is validly replaced. Random sequences put valid texts and other things at two
 * names by every route, remove and rename the files, and stop or kill the node. After each step, the rules must be those of the last
 * valid text, and anything else must have been reported.
 */
import assert from "node:assert/strict";
import { cpSync, existsSync, readdirSync } from "node:fs";
import { O, Tree } from "../../9p/mod.ts";
import { ask } from "../../cli/agreed/ask.ts";
import { withdrawPolicy } from "../../cli/files/withdraw_policy.ts";
import { REPLACEMENT_MS } from "../../lib/saves/mod.ts";
import { agreed } from "../../services/agreed/service.ts";
import { Random } from "../fuzz/random.ts";
import { seeds } from "../support/seeds.ts";
import { fill, outcome, type RuledNode, ruledNode, tempFolder } from "./ruled_node.ts";

const STEPS = 40;
const NAMES = ["a.yaml", "b.yaml"];
const NO_POLICIES = ["", "", "\n", "rules: [{deny: wrte}]", "# Generated\n", "expect: []\nrules:\n", "{}"];
const NEVER = new AbortController().signal;

/** Each valid text has a number, which its rule gives as its reason. */
const validText = (id: number) =>
  `rules: [{deny: read, who: 'node:beta', path: /data/secret, reason: "${id}"}]`;
const bytesOf = (text: string) => new TextEncoder().encode(text);

/** Writes a text at a path. It calls `named` when it has opened a file there, which it may have created. */
type Route = (tree: Tree, path: string, text: string, named: () => void) => Promise<unknown>;

async function openEmptied(tree: Tree, path: string) {
  const exists = await outcome(tree.stat(path)) === "ok";
  return exists ? tree.open(path, O.WRONLY | O.TRUNC) : tree.create(path, 0o600, O.WRONLY);
}

const ROUTES: Record<string, Route> = {
  async "one open"(tree, path, text, named) {
    await using file = await openEmptied(tree, path);
    named();
    await file.write(0, bytesOf(text));
  },
  async "an fsync before and after the text"(tree, path, text, named) {
    await using file = await openEmptied(tree, path);
    named();
    await file.fsync();
    await file.write(0, bytesOf(text));
    await file.fsync();
  },
  async "two opens"(tree, path, text, named) {
    await (await openEmptied(tree, path)).close();
    named();
    if (text !== "") await tree.writeFile(path, text);
  },
  async "a truncate, then an open"(tree, path, text, named) {
    if (await outcome(tree.setattr(path, { size: 0 })) === "ok") named();
    else await tree.writeFile(path, "");
    if (text !== "") await tree.writeFile(path, text);
  },
  async "a rename"(tree, path, text) {
    const temporary = path.replace(/[^/]+$/, ".new");
    await tree.writeFile(temporary, text);
    await tree.rename(temporary, path);
  },
};

const AGREED_ROUTES: Record<string, Route> = {
  ...ROUTES,
  "a request to .rpc": (tree, path, text) =>
    ask(tree, { kind: "write", path: path.slice("/agreed/".length), data: bytesOf(text).toBase64() }),
};

/** These need a free name. */
const OTHER_KINDS: Record<string, (tree: Tree, path: string) => Promise<unknown>> = {
  directory: (tree, path) => tree.mkdir(path, 0o700),
  symlink: (tree, path) => tree.symlink("/data/secret", path),
  async "hard link"(tree, path) {
    const other = path.replace(/[^/]+$/, ".other");
    await tree.writeFile(other, "");
    await tree.link(other, path);
  },
};

const STORED_EDITS: Record<string, (file: string) => void> = {
  "an empty file": (file) => Deno.writeTextFileSync(file, ""),
  "a broken text": (file) => Deno.writeTextFileSync(file, "rulez: []"),
  "a directory": (file) => Deno.mkdirSync(file),
  "a link to /dev/null": (file) => Deno.symlinkSync("/dev/null", file),
  "a link to nothing": (file) => Deno.symlinkSync("missing", file),
};

class World {
  node!: RuledNode;
  readonly trace: string[] = [];
  /** The numbers of the texts that must be in force, by name. */
  readonly #inForce = new Map<string, number>();
  /** The same for the policies that were removed a moment ago. */
  readonly #removed = new Map<string, number>();
  #oldestRemovalMs = Infinity;
  #lastId = 0;
  #homes = 0;
  readonly #isAgreed: boolean;

  constructor(readonly folder: string, readonly scratch: string, readonly random: Random) {
    this.#isAgreed = folder.startsWith("/agreed");
  }

  async start(home = this.#newHome()): Promise<void> {
    this.node = await ruledNode(undefined, home);
    await fill(this.node.owner, "/data/secret");
  }

  async step(): Promise<void> {
    const { random } = this;
    // On a slow machine, the node must not forget a removal that the model still knows.
    if (performance.now() > this.#oldestRemovalMs + REPLACEMENT_MS / 2) await this.#stopForLong();
    for (const { path } of await this.#reports()) await this.node.owner.remove(path);
    const name = random.pick(NAMES);
    // The other steps need a policy to replace, and a kill can lose the first one.
    while (!this.#inForce.has(name) && !this.#removed.has(name)) await this.#put(name, true);
    const isRemoved = random.once(2);
    if (isRemoved) await this.#remove(name);
    if (isRemoved && random.once(6)) await this.#restart();
    const steps = [
      () => this.#put(name, true),
      () => this.#put(name, false),
      () => this.#put(name, false),
      () => this.#put(name, false),
      () => this.#putOtherKind(name),
      () => this.#renameOtherPolicy(name),
      () => this.#isAgreed ? this.#putAsOlderNode(name) : this.#editStored(name),
      () => random.once(3) ? this.#stopForLong() : this.#withdraw(name),
    ];
    await random.pick(steps)();
    await this.#check();
    if (this.#isAgreed) await this.#checkLedger();
  }

  async #put(name: string, isValid: boolean): Promise<void> {
    const { random } = this;
    const [how, route] = random.pick(Object.entries(this.#isAgreed ? AGREED_ROUTES : ROUTES));
    const id = ++this.#lastId;
    const text = isValid ? validText(id) : random.pick(NO_POLICIES);
    this.trace.push(`${JSON.stringify(text)} to ${name} by ${how}`);
    const before = this.#inForce.get(name);
    const old = before ?? this.#removed.get(name);
    const after = isValid ? id : old;
    let isNamed = false;
    let killed: { home: string; allowed: (number | undefined)[] } | undefined;
    let pointsLeft = random.once(6) ? random.below(3) : Infinity;
    const mayKill = () => {
      if (pointsLeft-- === 0) {
        killed = { home: this.#copyHome(), allowed: [isNamed ? old : before, old, after] };
      }
    };
    {
      using _points = beforeEachRename(mayKill);
      const result = await outcome(route(this.node.owner, `${this.folder}/${name}`, text, () => {
        isNamed = true;
        mayKill();
      }));
      if (isValid) assert.equal(result, "ok");
    }
    if (!killed) {
      this.#expect(name, after);
      if (random.once(8)) await this.#restart();
      return this.#checkReport(name, !isValid);
    }
    this.trace.push("killed meanwhile");
    await this.node[Symbol.asyncDispose]();
    await this.start(killed.home);
    const found = this.#idsInForce().get(name);
    assert.ok(killed.allowed.includes(found), `${name} has text ${found}, and not one of ${killed.allowed}`);
    this.#expect(name, found);
  }

  async #putOtherKind(name: string): Promise<void> {
    await this.#remove(name);
    const [kind, make] = this.random.pick(Object.entries(OTHER_KINDS));
    this.trace.push(`a ${kind} at ${name}`);
    await outcome(make(this.node.owner, `${this.folder}/${name}`));
    this.#expect(name, this.#removed.get(name));
    await this.#checkReport(name, true);
  }

  async #renameOtherPolicy(name: string): Promise<void> {
    const from = NAMES.find((other) => other !== name)!;
    if (!this.#inForce.has(from)) return;
    await this.#put(from, true);
    const id = this.#inForce.get(from);
    if (id === undefined) return;
    // In /agreed, an emptied file shows its text again at once.
    const isEmptied = !this.#isAgreed && this.random.once(2);
    this.trace.push(`rename the ${isEmptied ? "emptied" : "valid"} ${from} to ${name}`);
    const { owner } = this.node;
    if (isEmptied) await owner.writeFile(`${this.folder}/${from}`, "");
    const result = await outcome(owner.rename(`${this.folder}/${from}`, `${this.folder}/${name}`));
    assert.equal(result, isEmptied ? "EINVAL" : "ok");
    this.#expect(name, isEmptied ? this.#inForce.get(name) ?? this.#removed.get(name) : id);
    if (isEmptied) return this.#checkReport(name, true);
    this.#inForce.delete(from);
    if (this.#isAgreed) this.#noteRemoval(from, id);
  }

  /** An earlier release submits these changes without a check, and the ledger takes them. */
  async #putAsOlderNode(name: string): Promise<void> {
    const old = this.#inForce.get(name) ?? this.#removed.get(name);
    const isDirectory = this.#removed.has(name) && this.random.once(2);
    this.trace.push(`an older node puts ${isDirectory ? "a directory" : "an empty file"} at ${name}`);
    const file = { path: `policies/${name}`, mode: 0o700, time: 0 };
    const ledger = await this.node.services.get(agreed).load();
    await ledger.decide(
      isDirectory ? { kind: "mkdir", ...file } : { kind: "write", ...file, data: "" },
      NEVER,
    );
    this.#expect(name, old);
    if (this.random.once(2)) await this.#restart();
    await this.#check();
    await this.#checkReport(name, true);
    await this.#remove(name);
    await this.#putValidText(name);
  }

  async #editStored(name: string): Promise<void> {
    if (!this.#inForce.has(name)) return;
    const [what, edit] = this.random.pick(Object.entries(STORED_EDITS));
    this.trace.push(`${what} in place of the stored ${name}`);
    const file = `${this.node.home}/policies.d/${name}`;
    await this.#restart(() => {
      Deno.removeSync(file);
      edit(file);
    });
    await this.#check();
    assert.ok(
      (await this.#reports()).some((report) => report.file === file),
      "The stored file is not reported",
    );
    Deno.removeSync(file);
    await this.#putValidText(name);
  }

  /** A valid text ends every report of an empty or spoilt file. */
  async #putValidText(name: string): Promise<void> {
    await this.node.owner.writeFile(`${this.folder}/${name}`, validText(++this.#lastId));
    this.#expect(name, this.#lastId);
    await this.#checkReport(name, false);
  }

  async #remove(name: string): Promise<void> {
    const id = this.#inForce.get(name);
    if (id === undefined) return;
    this.trace.push(`remove ${name}`);
    await this.node.owner.remove(`${this.folder}/${name}`);
    this.#inForce.delete(name);
    this.#noteRemoval(name, id);
    await this.#check();
  }

  /** As `lux9 rm` does. */
  async #withdraw(name: string): Promise<void> {
    if (!this.#inForce.delete(name)) return;
    this.trace.push(`withdraw ${name}, and write a broken text there`);
    const { owner } = this.node;
    await withdrawPolicy(owner, `${this.folder}/${name}`);
    await owner.remove(`${this.folder}/${name}`);
    assert.equal(await outcome(owner.writeFile(`${this.folder}/${name}`, "rulez: []")), "EINVAL");
  }

  async #restart(meanwhile = () => {}): Promise<void> {
    this.trace.push("restart");
    await this.node[Symbol.asyncDispose]();
    meanwhile();
    await this.start(this.node.home);
  }

  /** The time in which a new file would replace a removed policy passes while the node is down. */
  async #stopForLong(): Promise<void> {
    this.trace.push("a long time passes");
    const folder = `${this.node.home}/${this.#isAgreed ? "agreed.d/policies" : "policies.d"}/removed`;
    await this.#restart(() => {
      for (const name of existsSync(folder) ? readdirSync(folder) : []) {
        Deno.utimeSync(`${folder}/${name}`, 0, 0);
      }
    });
    this.#removed.clear();
    this.#oldestRemovalMs = Infinity;
  }

  #noteRemoval(name: string, id: number): void {
    this.#removed.set(name, id);
    this.#oldestRemovalMs = Math.min(this.#oldestRemovalMs, performance.now());
  }

  #expect(name: string, id: number | undefined): void {
    if (id === undefined) return;
    this.#inForce.set(name, id);
    this.#removed.delete(name);
    if (this.#removed.size === 0) this.#oldestRemovalMs = Infinity;
  }

  /** The policies that last, without the deny rules of removed ones. */
  #idsInForce(): Map<string, number> {
    const { local, agreed } = this.node.policies;
    const files = [...this.#isAgreed ? agreed : local];
    return new Map(files.map(([name, { rules }]) => [name, Number(rules[0]?.reason)]));
  }

  async #check(): Promise<void> {
    assert.deepEqual(this.#idsInForce(), this.#inForce);
    const isDenied = this.#inForce.size + this.#removed.size > 0;
    await using beta = await Tree.dial(this.node.address, { uname: "node:beta" });
    assert.equal(await outcome(beta.readFile("/data/secret")), isDenied ? "EACCES" : "ok");
  }

  /** Older nodes and new members know only the ledger, so it must have the policies too. */
  async #checkLedger(): Promise<void> {
    const { ledger } = await this.node.services.get(agreed).load();
    for (const [name, id] of this.#inForce) {
      assert.equal(atob(ledger.get("files", `policies/${name}`)?.data ?? ""), validText(id));
    }
  }

  async #checkReport(name: string, isExpected: boolean): Promise<void> {
    const isReported = (await this.#reports()).some(({ file }) => file.endsWith(`/${name}`));
    assert.equal(isReported, isExpected, `The status ${isReported ? "reports" : "does not report"} ${name}`);
  }

  async #reports(): Promise<{ file: string; path: string }[]> {
    return JSON.parse(await this.node.text("/status.json")).refusedSaves ?? [];
  }

  #newHome(): string {
    const home = `${this.scratch}/${this.#homes++}`;
    Deno.mkdirSync(home, { mode: 0o700 });
    return home;
  }

  /** The policies' files as a kill at this moment would leave them. */
  #copyHome(): string {
    const home = this.#newHome();
    for (const name of ["policies.d", "agreed.d"].filter((name) => existsSync(`${this.node.home}/${name}`))) {
      cpSync(`${this.node.home}/${name}`, `${home}/${name}`, { recursive: true, preserveTimestamps: true });
    }
    return home;
  }
}

/** A rename is the step by which a stored file changes. */
function beforeEachRename(act: () => void): Disposable {
  const { renameSync } = Deno;
  Deno.renameSync = (from, to) => {
    act();
    renameSync(from, to);
  };
  return { [Symbol.dispose]: () => void Object.assign(Deno, { renameSync }) };
}

Deno.test("a policy can be written as a header and then its rules, and the old rules hold in between", async () => {
  await using node = await ruledNode();
  const path = "/policies/a.yaml";
  const reasons = () => node.policies.local.get("a.yaml")!.rules.map(({ reason }) => reason);
  await node.owner.writeFile(path, "# Nothing yet\n");
  await node.owner.writeFile(path, "# Still nothing\n");
  await node.owner.writeFile(path, validText(1));
  assert.equal(await outcome(node.owner.writeFile(path, "# Generated\n")), "EINVAL");
  assert.match(await node.text("/status.json"), /has no list of rules/);
  assert.deepEqual(reasons(), ["1"]);
  assert.equal(await node.text(path), "# Generated\n");
  {
    await using file = await node.owner.open(path, O.WRONLY);
    await file.write("# Generated\n".length, bytesOf(validText(2)));
  }
  assert.deepEqual(reasons(), ["2"]);
  assert.deepEqual(JSON.parse(await node.text("/status.json")).refusedSaves ?? [], []);
  await node.owner.writeFile(path, "# Generated\nrules: []\n");
  assert.deepEqual(reasons(), []);
});

for (const folder of ["/policies", "/agreed/policies"]) {
  Deno.test(`${folder}: lines that a script appends to an emptied policy or a header do not join the old rules`, async () => {
    await using node = await ruledNode();
    const path = `${folder}/a.yaml`;
    const rule = (id: number) => `  - {deny: read, who: 'node:beta', path: /data, reason: "${id}"}\n`;
    for (const start of ["", "# Generated\n"]) {
      await node.owner.writeFile(path, `rules:\n${rule(1)}`);
      // A shell does not notice that a close fails.
      await outcome(node.owner.writeFile(path, start));
      for (const line of ["rules:\n", rule(2)]) {
        const file = await node.owner.open(path, O.WRONLY | O.APPEND);
        await file.write(0, bytesOf(line));
        await outcome(file.close());
      }
      assert.equal(await node.text(path), `${start}rules:\n${rule(2)}`);
      const inForce = folder === "/policies" ? node.policies.local : node.policies.agreed;
      assert.deepEqual(inForce.get("a.yaml")!.rules.map(({ reason }) => reason), ["2"]);
    }
  });

  Deno.test(`${folder}: only a valid text or a removal changes the rules, and all else is reported`, async () => {
    for (const seed of seeds(2, 100)) {
      using scratch = tempFolder();
      const world = new World(folder, scratch.path, new Random(seed));
      await world.start();
      try {
        for (let step = 0; step < STEPS; step++) await world.step();
      } catch (cause) {
        throw new Error(`Seed ${seed} failed after:\n${world.trace.slice(-12).join("\n")}`, { cause });
      } finally {
        await world.node[Symbol.asyncDispose]();
      }
    }
  });
}
