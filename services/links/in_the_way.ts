/** Files of the machine that differ from the tree's when a link begins. The tree's win, and these go into history. */
import { dirname } from "node:path";
import { O, type Tree } from "../../9p/mod.ts";
import { COMPANIONS, decodeRules, IGNORE_FILE, IgnoreRules, splitCompanion } from "../folders/sync/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { digestOf, MACHINE, makeParents, treeSide } from "./sides.ts";

const IGNORE_BYTES_MAX = 1024 * 1024;

/** Their paths below the link: empty for the link's own name, else with a slash in front. */
export function filesInTheWay(tree: Tree, file: string, source: string): Promise<string[]> {
  const side = treeSide(tree);

  async function search(below: string, above?: IgnoreRules): Promise<string[]> {
    const ours = await MACHINE.find(file + below);
    const theirs = await side.find(source + below);
    if (!ours || !theirs || ours.kind === "special") return [];
    // The engine would put nothing in an ignored file's place.
    if (above?.ignores(below.slice(1), ours.kind === "directory")) return [];
    if (ours.kind !== theirs.kind) return [below];
    if (ours.kind !== "directory") {
      const isSame =
        await digestOf(MACHINE, file + below, ours) === await digestOf(side, source + below, theirs);
      return isSame || await hasJournal(below) ? [] : [below];
    }
    const text = await ignoreText(`${below}/${IGNORE_FILE}`);
    const rules = text === undefined ? above : new IgnoreRules(text, below.slice(1), above);
    const found: string[] = [];
    for (const name of (await MACHINE.list(file + below)).sort()) {
      for (const one of await search(`${below}/${name}`, rules)) found.push(one);
    }
    return found;
  }

  /** A database and its journals stay together, so the engine makes conflict files of them. */
  async function hasJournal(below: string): Promise<boolean> {
    const { database } = splitCompanion(file + below);
    const found = await Promise.all(
      COMPANIONS.map((suffix) => ignoreErrno(["ENAMETOOLONG"], MACHINE.find(database + suffix))),
    );
    return found.some(Boolean);
  }

  /** The ignore file that the folder will have. */
  async function ignoreText(below: string): Promise<string | undefined> {
    if ((await side.find(source + below))?.kind === "file") {
      return decodeRules(await tree.readFile(source + below, IGNORE_BYTES_MAX));
    }
    const ours = await MACHINE.find(file + below);
    return ours?.kind === "file" && ours.size <= IGNORE_BYTES_MAX
      ? decodeRules(await Deno.readFile(file + below))
      : undefined;
  }

  return search("");
}

/** Moves a file, symlink or folder of the machine into a volume. An earlier one there becomes an older version. */
export async function moveIntoHistory(tree: Tree, path: string, kept: string): Promise<void> {
  const found = await MACHINE.find(path);
  if (!found) return;
  if (found.kind === "special") return await Deno.remove(path);
  await makeParents(tree, kept);
  const there = await treeSide(tree).find(kept);
  if (there && (there.kind !== found.kind || there.kind === "symlink")) {
    await tree.rename(kept, `${kept}.${Date.now()}`);
  }
  if (found.kind === "directory") {
    await ignoreErrno(["EEXIST"], tree.mkdir(kept, 0o700));
    for (const name of await MACHINE.list(path)) {
      await moveIntoHistory(tree, `${path}/${name}`, `${kept}/${name}`);
    }
    return await Deno.remove(path);
  }
  const store = async (from: string) => {
    if (found.kind === "file") return await storeFile(tree, from, kept, found.mode);
    await ignoreErrno(["ENOENT"], tree.remove(kept));
    await tree.symlink(await Deno.readLink(from), kept);
    await using parent = await tree.open(dirname(kept));
    await parent.fsync();
  };
  await store(path);
  // An editor may have saved since. Under another name the file stays as it is while it is compared.
  const aside = `${path}.lux9-replaced`;
  await Deno.rename(path, aside);
  try {
    if (await digestOf(MACHINE, aside, found) !== await digestOf(treeSide(tree), kept, found)) {
      await store(aside);
    }
  } catch (thrown) {
    await Deno.rename(aside, path);
    throw thrown;
  }
  await Deno.remove(aside);
}

async function storeFile(tree: Tree, from: string, kept: string, mode: number): Promise<void> {
  using source = await Deno.open(from);
  await tree.writeFile(kept, source, mode | 0o600);
  await using file = await tree.open(kept, O.RDONLY);
  await file.fsync();
}
