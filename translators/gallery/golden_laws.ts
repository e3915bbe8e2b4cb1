/** The laws of an inverse, checked on a golden case: an unchanged view changes no byte, and a saved one reads back. */
import { concatenate } from "../../lib/concatenate.ts";
import { type Environment, INVERSE, LIST, Listing, readEnvironment, ROOT } from "../listing/mod.ts";
import { difference } from "./difference.ts";
import type { Case, RunResult } from "./golden.ts";
import { membersOf, runTreeCase } from "./golden_tree.ts";

type Run = (stdin: Uint8Array, env?: Environment) => Promise<RunResult>;

/** One file that can be saved. `env` names it, if it is a member of a tree. */
interface View {
  readonly member?: string;
  readonly env: Environment;
}

const utf8 = new TextEncoder();
const said = ({ stderr }: RunResult) => new TextDecoder().decode(stderr).trim() || "no message";

/** Undefined where the laws hold for the case's input, and for its `edit`; else what is wrong. */
export async function checkLaws(one: Case, isTree: boolean, run: Run): Promise<string | undefined> {
  const get = (input: Uint8Array, { member }: View) =>
    isTree ? runTreeCase({ ...one, input, member }, [], run) : run(input);
  const put = (text: Uint8Array, { env }: View) => {
    const { length } = one.input;
    const ranges = `0-${length},${length}-${length + text.length}`;
    return run(concatenate([one.input, text]), [...env, ...INVERSE, ["LUX9_INPUTS", ranges]]);
  };
  const views = isTree ? await filesOf(one, run) : [{ env: [] }];
  for (const view of views) {
    const law = `Saving ${view.member ?? "the view"} unchanged`;
    const same = await put((await get(one.input, view)).stdout, view);
    if (same.exitCode !== 0) return `${law} was refused: ${said(same)}`;
    const changed = difference(same.stdout, one.input);
    if (changed) return `${law} must change no byte. ${changed}`;
  }
  if (one.edit === undefined) return undefined;
  if (isTree && one.member === undefined) return "An edit of a tree needs the key member";
  const saved = await put(utf8.encode(one.edit), views[0]);
  if (one.refused !== undefined) {
    if (saved.exitCode === 0) return "The edit was saved, expected a refusal";
    const isMeant = said(saved).includes(one.refused);
    return isMeant
      ? undefined
      : `The refusal is ${JSON.stringify(said(saved))}, expected ${JSON.stringify(one.refused)} in it`;
  }
  if (saved.exitCode !== 0) return `The edit was refused: ${said(saved)}`;
  const wrong = one.saved === undefined ? undefined : difference(saved.stdout, utf8.encode(one.saved));
  if (wrong) return `The new source is not as in saved. ${wrong}`;
  const read = await get(saved.stdout, views[0]);
  if (read.exitCode !== 0) return `The saved edit must read back, and the module failed: ${said(read)}`;
  const lost = difference(read.stdout, utf8.encode(one.readsBack ?? one.edit));
  return lost && `The saved edit must read back. ${lost}`;
}

/** The member that the case names, or else all files that can be saved. */
async function filesOf({ input, member: wanted }: Case, run: Run): Promise<View[]> {
  const listing = await Listing.parse((await run(input, LIST)).stdout);
  return membersOf(listing, ROOT, "")
    .filter(([path, { type, block }]) =>
      wanted === undefined ? type === "file" && block === undefined : path === wanted
    )
    .map(([path, member]) => ({ member: path, env: readEnvironment(member) }))
    .toArray();
}
