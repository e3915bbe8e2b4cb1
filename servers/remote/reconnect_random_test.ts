/** A client that changes files at random, over a connection that dies at any request. */
import assert from "node:assert/strict";
import { Errno, errnoOf, O, type RemoteFile, S, type Tree } from "../../9p/mod.ts";
import { type Random, seeded } from "../../state/disk/mod.ts";
import { amount } from "../../tests/support/form.ts";
import { type Act, chain } from "./testing/chain.ts";

const NAMES = ["a", "b", "c", "dir/a", "dir/b"];
/** What is to be done at most once. Writes in place may be repeated. */
const ONCE: readonly Act[] = ["create", "remove", "rename", "link"];
const DEATHS = 0.05;
/** What may be said of a change that was done, or was not. */
const UNCERTAIN: readonly number[] = [Errno.EIO, Errno.EEXIST, Errno.ESTALE];

/** Files by number, with their names and texts. */
interface Files {
  readonly names: Readonly<Record<string, number>>;
  readonly texts: readonly string[];
}

interface Change {
  readonly what: string;
  act(here: Tree, open: Map<number, RemoteFile>): Promise<unknown>;
  readonly then: Files;
}

/** A change that can be made, and what it leads to; undefined where the dice fell on one that cannot. */
function randomChange({ names, texts }: Files, random: Random): Change | undefined {
  const pick = () => NAMES[random.below(NAMES.length)];
  const old = pick();
  const name = pick();
  const file = names[old];
  const { [old]: _, ...rest } = names;
  const isFree = names[name] === undefined;
  const kind = random.below(6);
  if (kind === 0) {
    if (!isFree) return undefined;
    return {
      what: `create ${name}`,
      act: async (here, open) => open.set(texts.length, await here.create(`/${name}`, 0o644, O.RDWR)),
      then: { names: { ...names, [name]: texts.length }, texts: [...texts, ""] },
    };
  }
  if (file === undefined) return undefined;
  const text = texts[file];
  if (kind === 1 || kind === 2) {
    const at = random.below(text.length + 1);
    const part = `${random.below(1000)}`;
    return {
      what: `write ${part} to ${old} at ${at}`,
      async act(here, open) {
        const fid = open.get(file) ?? await here.open(`/${old}`, O.RDWR);
        open.set(file, fid);
        try {
          await fid.write(at, new TextEncoder().encode(part));
        } catch (thrown) {
          // It was opened by a name that is gone, though it has others.
          if (errnoOf(thrown) === Errno.ESTALE) open.delete(file);
          throw thrown;
        }
      },
      then: { names, texts: texts.with(file, text.slice(0, at) + part + text.slice(at + part.length)) },
    };
  }
  if (kind === 3) {
    return { what: `remove ${old}`, act: (here) => here.remove(`/${old}`), then: { names: rest, texts } };
  }
  if (kind === 4) {
    if (names[name] === file) return undefined;
    const then = { names: { ...rest, [name]: file }, texts };
    return { what: `rename ${old} to ${name}`, act: (here) => here.rename(`/${old}`, `/${name}`), then };
  }
  if (!isFree) return undefined;
  const then = { names: { ...names, [name]: file }, texts };
  return { what: `link ${old} as ${name}`, act: (here) => here.link(`/${old}`, `/${name}`), then };
}

const shown = ({ names, texts }: Files): Record<string, string> =>
  Object.fromEntries(Object.entries(names).map(([name, file]) => [name, texts[file]]));

async function present(there: Tree): Promise<Record<string, string>> {
  const files: Record<string, string> = {};
  for (const dir of ["", "dir/"]) {
    for await (const { name, mode } of there.list(`/${dir}`)) {
      if ((mode & S.IFMT) !== S.IFREG) continue;
      files[dir + name] = new TextDecoder().decode(await there.readFile(`/${dir}${name}`));
    }
  }
  return files;
}

/** How often the connection died. */
async function run(seed: number): Promise<number> {
  const random = seeded(seed);
  await using both = await chain();
  const { here, there, done } = both;
  await here.mkdir("/dir");
  const open = new Map<number, RemoteFile>();
  const log: string[] = [];
  let deaths = 0;
  let files: Files = { names: {}, texts: [] };
  const times = () => ONCE.reduce((sum, act) => sum + (done[act] ?? 0), 0);
  for (let i = 0; i < 60; i++) {
    const change = randomChange(files, random);
    if (!change) continue;
    const before = times();
    both.dies = () => {
      if (!random.chance(DEATHS)) return undefined;
      deaths++;
      return random.chance(0.5) ? "before" : "after";
    };
    const failure = await change.act(here, open).then(() => undefined, (thrown) => thrown);
    both.dies = () => undefined;
    log.push(`${change.what}${failure === undefined ? "" : `: ${failure}`}`);
    const context = `seed ${seed}\n${log.join("\n")}`;
    assert.ok(times() - before <= 1, context);
    const now = await present(there);
    const isDone = failure === undefined || isSame(now, shown(change.then));
    assert.ok(failure === undefined || UNCERTAIN.includes(errnoOf(failure)), context);
    assert.ok(errnoOf(failure) !== Errno.ESTALE || change.what.startsWith("write"), context);
    if (isDone) files = change.then;
    assert.deepEqual(now, shown(files), context);
  }
  return deaths;
}

function isSame(one: Record<string, string>, other: Record<string, string>): boolean {
  const names = Object.keys(one);
  return names.length === Object.keys(other).length && names.every((name) => one[name] === other[name]);
}

Deno.test("over a connection that dies at any request nothing is done twice, and nothing that was answered is lost", async () => {
  let deaths = 0;
  for (let seed = 1; seed <= amount(10, 60); seed++) deaths += await run(seed);
  assert.ok(deaths > 20, `The connection died ${deaths} times`);
});
