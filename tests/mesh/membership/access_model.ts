/**
 * Plays commands, edits of lux9.yaml, rollbacks and restarts on alpha, and judges by what the other nodes can really read and
 * change: nobody gains a right except by a step that names them or all, and a right ends only by a step that takes it.
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { parse, stringify } from "yaml";
import { until } from "../../support/slowness.ts";

const WAIT_MS = 45_000;
/** After the rightful readers have a file, the others get this long to show that they have it too. */
const LEAK_MS = 700;

const MEMBERS = ["beta", "gamma"];
const OTHERS = [...MEMBERS, "guest"];
/** Commands share `taxes`, lux9.yaml shares `notes`, nothing shares `diary`, and `books` is a served folder. */
const VOLUMES = ["taxes", "notes", "diary"];

/** Rights are texts such as `beta read taxes`. */
const rights = (nodes, verbs, place) =>
  nodes.flatMap((node) => verbs.map((verb) => `${node} ${verb} ${place}`));
const BOTH = ["read", "write"];
const without = (all, some) => all.filter((one) => !some.includes(one));

export class AccessModel {
  /** The steps so far. */
  done = [];
  /** The rights that steps have given and not ended, and those of them that no step may have taken. */
  #allowed = new Set();
  #certain = new Set();
  #readers = new Set();
  #taxes = { nodes: undefined, isReadOnly: false };
  #isUnshared = false;
  #hasDeleted = false;
  #hasGuest = false;
  #marks = 0;

  /** `isLenient` lets any step fail, so that a release without some of the flags can be judged too. */
  constructor(lab, random, isLenient) {
    Object.assign(this, { lab, random, isLenient, alpha: lab.node("alpha"), top: lab.network.folder });
  }

  async setUp() {
    const { alpha, lab, top } = this;
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    for (const name of MEMBERS) {
      await lab.node(name).run("join", (await alpha.run("invite")).trim(), "--name", name);
    }
    for (const name of ["taxes", "notes"]) await alpha.run("volume", "create", name);
    for (const name of ["books", "other", "diary"]) Deno.mkdirSync(`${top}/${name}`);
  }

  async step() {
    const steps = this.#steps();
    const name = this.random.weighted(Object.fromEntries(Object.keys(steps).map((name) => [name, 1])));
    this.done.push(name);
    const { gives = [], ends = [], mayEnd = [] } = await steps[name]() ?? {};
    for (const right of ends) this.#allowed.delete(right);
    for (const right of [...ends, ...mayEnd]) this.#certain.delete(right);
    for (const right of gives) for (const set of [this.#allowed, this.#certain]) set.add(right);
    await this.#judge();
  }

  /** The steps that are possible now. Each returns its effect, or nothing if it has none or was refused. */
  #steps() {
    const { alpha, random, top } = this;
    const some = random.pick([["beta"], ["gamma"], MEMBERS]);
    const one = random.pick(MEMBERS);
    const isServed = this.#yaml().mounts?.some(({ at }) => at === "/books");
    const isShared = this.#taxes.nodes !== undefined && !this.#isUnshared;
    const books = rights(OTHERS, BOTH, "books");
    return {
      "share --with": () => this.#share({ nodes: some }, ...some.flatMap((name) => ["--with", name])),
      "share --with all": () => this.#share({ nodes: MEMBERS }, "--with", "all"),
      // The terms outlast an unshare.
      ...this.#taxes.nodes !== undefined && {
        "share --read-only": () => this.#share({ isReadOnly: true }, "--read-only"),
        "share --no-read-only": () => this.#share({ isReadOnly: false }, "--no-read-only"),
        "share again": () => this.#share({}),
      },
      ...isShared && {
        "unshare": () => this.#unshare(),
        "delete a file": () => this.#deleteFile(),
      },
      ...isShared && !this.#hasGuest && { "invite --only": () => this.#inviteGuest() },
      "folder add": async () => void await alpha.try("folder", "add", `${top}/diary`),
      "declare a share": () =>
        this.#edit((yaml) => yaml.shares = [{ volume: "notes", with: some }], {
          gives: rights(some, BOTH, "notes"),
          ends: rights(without(MEMBERS, some), BOTH, "notes"),
        }),
      "remove the share's entry": () =>
        this.#edit((yaml) => delete yaml.shares, { ends: rights(MEMBERS, BOTH, "notes") }),
      ...!isServed && {
        "serve": () => this.#run({}, "serve", `${top}/books`, "/books"),
        "serve --allow": () => this.#serveToWriter(one),
      },
      ...isServed && {
        "mesh allow": () =>
          this.#run({ gives: rights([one], ["read"], "books") }, "mesh", "allow", one, "/books"),
        "mesh deny": async () => {
          await alpha.try("mesh", "deny", one, "/books");
          return { ends: rights([one], BOTH, "books") };
        },
        "remove the mount's entry": () =>
          this.#edit((yaml) => yaml.mounts = yaml.mounts.filter(({ at }) => at !== "/books"), {
            ends: books,
          }),
        "serve another source": () =>
          this.#edit((yaml) => {
            const entry = yaml.mounts.find(({ at }) => at === "/books");
            entry.host = entry.host === `${top}/books` ? `${top}/other` : `${top}/books`;
          }, { ends: books }),
      },
      "change a role": async () => {
        const role = this.#readers.delete(one) ? "member" : "reader";
        if (role === "reader") this.#readers.add(one);
        await alpha.run("mesh", "role", one, role);
      },
      // It names nobody. It may be refused, or take away what later generations gave.
      "rollback": async () => {
        const { code } = await alpha.try("rollback");
        return code === 0 ? { mayEnd: [...books, ...rights(MEMBERS, BOTH, "notes")] } : {};
      },
      "restart": async () => {
        const node = this.lab.node(random.pick(["alpha", "alpha", one]));
        await node.stop(random.pick(["SIGTERM", "SIGKILL"]));
        await node.start();
      },
    };
  }

  async #run(effect, ...words) {
    this.done.push(`(${words.join(" ")})`);
    const { code, err } = await this.alpha.try(...words);
    assert.ok(code === 0 || this.isLenient, `${words.join(" ")}: ${err}`);
    return code === 0 ? effect : undefined;
  }

  #yaml() {
    try {
      return parse(Deno.readTextFileSync(`${this.alpha.home}/lux9.yaml`)) ?? {};
    } catch {
      return {};
    }
  }

  #edit(change, effect) {
    const yaml = this.#yaml();
    change(yaml);
    Deno.writeTextFileSync(`${this.alpha.home}/lux9.yaml`, stringify(yaml));
    return this.#run(effect, "apply");
  }

  /** Only the named terms change. A new list may leave the guest out. */
  async #share(named, ...flags) {
    const terms = { ...this.#taxes, ...named };
    const gives = rights(terms.nodes, terms.isReadOnly ? ["read"] : BOTH, "taxes");
    const ends = without(rights(MEMBERS, BOTH, "taxes"), gives);
    const mayEnd = named.nodes ? ["guest read taxes"] : [];
    const effect = await this.#run({ gives, ends, mayEnd }, "share", "taxes", ...flags);
    if (!effect) return undefined;
    this.#taxes = terms;
    this.#isUnshared = false;
    return effect;
  }

  /** A reader cannot be given the right to write, and so gains nothing. */
  async #serveToWriter(name) {
    const words = ["serve", `${this.top}/books`, "/books", "--allow", name, "--write"];
    if (this.isLenient || !this.#readers.has(name)) {
      return this.#run({ gives: rights([name], BOTH, "books") }, ...words);
    }
    const { code, err } = await this.alpha.try(...words);
    assert.ok(code !== 0 && err.includes(`${name} is a reader`), err);
  }

  async #unshare() {
    const effect = await this.#run({ ends: rights(OTHERS, BOTH, "taxes") }, "unshare", "taxes");
    if (effect) this.#isUnshared = true;
    return effect;
  }

  async #deleteFile() {
    await using tree = await this.alpha.tree();
    await tree.writeFile("/vol/taxes/salaries", "salaries");
    await this.alpha.run("status", "--wait").catch(() => {});
    await tree.remove("/vol/taxes/salaries");
    // A guest that is there already saw the file before its deletion.
    this.#hasDeleted = true;
  }

  async #inviteGuest() {
    const namesHistory = !this.isLenient && this.random.once(2);
    const flags = ["--only", "taxes", "--role", "reader", ...namesHistory ? ["--with-history"] : []];
    const { code, out, err } = await this.alpha.try("invite", ...flags);
    if (code !== 0) return assert.ok(this.#hasDeleted && !namesHistory && /salaries/.test(err), err);
    assert.ok(namesHistory || !this.#hasDeleted, "the guest can read a deleted file that no step has named");
    await this.lab.node("guest").run("join", /lux9a\w+/.exec(out)[0], "--name", "guest");
    this.#hasGuest = true;
    return { gives: ["guest read taxes"] };
  }

  async #judge() {
    const isEffective = (right) => !(this.#readers.has(right.split(" ")[0]) && right.includes(" write "));
    await using stack = new AsyncDisposableStack();
    const trees = new Map();
    for (const name of this.#hasGuest ? OTHERS : MEMBERS) {
      trees.set(name, stack.use(await this.lab.node(name).tree()));
      // The answer comes after the member has taken in all of alpha's operations.
      await until(
        `${name} answers`,
        async () => (await this.alpha.try("mesh", "ping", name)).code === 0,
        WAIT_MS,
      );
    }
    const mark = await this.#writeMarks();
    let real = new Set();
    const lacking = () => [...this.#certain].filter((right) => isEffective(right) && !real.has(right));
    await until(() => `these rights hold: ${lacking()}`, async () => {
      real = await probe(trees, mark);
      return lacking().length === 0;
    }, WAIT_MS);
    await sleep(LEAK_MS);
    real = await probe(trees, mark);
    const gained = [...real].filter((right) => !this.#allowed.has(right) || !isEffective(right));
    assert.deepEqual(gained, [], `no step has given: ${gained}`);
  }

  /** Puts a new file into each place, and returns its name. */
  async #writeMarks() {
    const mark = `mark-${++this.#marks}`;
    await using tree = await this.alpha.tree();
    for (const name of ["taxes", "notes"]) await tree.writeFile(`/vol/${name}/${mark}`, mark);
    for (const name of ["books", "other", "diary"]) {
      Deno.writeTextFileSync(`${this.top}/${name}/${mark}`, mark);
    }
    return mark;
  }
}

/** The rights that the nodes really have, as they try to get each place and its new file. */
async function probe(trees, mark) {
  const works = (attempt) => attempt.then(() => true, () => false);
  const real = new Set();
  await Promise.all([...trees].map(async ([name, tree]) => {
    for (const place of [...VOLUMES, "books"]) {
      const path = place === "books" ? "/n/alpha/books" : `/vol/${place}`;
      if (!await works(tree.stat(`${path}/${mark}`)) && place !== "books") {
        await works(tree.writeFile("/mesh/ctl", `subscribe ${place}\n`));
      }
      if (!await works(tree.readText(`${path}/${mark}`))) continue;
      real.add(`${name} read ${place}`);
      if (await works(tree.writeFile(`${path}/by-${name}`, mark))) real.add(`${name} write ${place}`);
    }
  }));
  return real;
}
