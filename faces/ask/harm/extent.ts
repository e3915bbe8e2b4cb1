/** How many files a plan touches, and their size. */
import { Qt, type Tree } from "../../../9p/mod.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { mapConcurrently } from "../../../lib/async/slots.ts";
import { Errno, errnoOf, joinPath } from "../../../os/mod.ts";
import type { Draft } from "../draft.ts";
import { ENTRIES_MAX } from "../names/entries.ts";
import type { Situation } from "../slots/slot.ts";

const COUNT_MS_MAX = 2000;
const PATHS_AT_ONCE = 16;

/** The size of a file, or the entries of a folder. */
type InspectPath = (
  path: string,
  signal: AbortSignal,
) => Promise<number | AsyncIterable<{ readonly name: string }>>;

/** A sentence for each operand that exists: a path of the tree or of this machine, or a volume. */
export async function extentOf(
  { plan, fillings }: Draft,
  { around }: Situation,
  tree: Tree | undefined,
): Promise<string[]> {
  const filled = [...fillings].filter(([slot]) => slot !== "HERE" && slot !== "VAULT");
  const volumes = filled.flatMap(([slot, { words }]) => /VOLUME|SHARED|RETENTION/.test(slot) ? words[0] : []);
  const roots = around.volumes.filter(({ name }) => volumes.includes(name)).flatMap(({ name, at }) =>
    fillings.get("SNAPSHOTS")?.words.map((snapshot) => `/snap/${name}/${snapshot}`) ?? at.slice(0, 1)
  );
  // Only a caller that may look at this machine has found a type.
  const locals = filled.flatMap(([, { uses = [], words }]) =>
    uses.flatMap(({ local }) => local?.type && words.includes(local.path) ? local.path : [])
  );
  const sentences = await Promise.all([
    ...locals.map((path) => count(path, onMachine)),
    ...tree ? (plan.paths.length > 0 ? plan.paths : roots).map((path) => count(path, inTree(tree))) : [],
  ]);
  return sentences.filter((sentence) => sentence !== undefined);
}

async function count(top: string, inspect: InspectPath): Promise<string | undefined> {
  const signal = AbortSignal.timeout(COUNT_MS_MAX);
  const waiting = [top];
  let files = 0;
  let bytes = 0;
  let isWhole = true;
  let exists = true;
  while (waiting.length > 0 && !signal.aborted) {
    await mapConcurrently(waiting.splice(-PATHS_AT_ONCE), PATHS_AT_ONCE, async (path) => {
      try {
        const found = await inspect(path, signal);
        if (typeof found === "number") {
          files = files + 1;
          bytes = bytes + found;
          return;
        }
        for await (const { name } of found) {
          if (waiting.push(joinPath(path, name)) > ENTRIES_MAX) {
            isWhole = false;
            return;
          }
        }
      } catch (thrown) {
        if (path === top && errnoOf(thrown) === Errno.ENOENT) exists = false;
        isWhole = false;
      }
    });
  }
  const least = isWhole && waiting.length === 0 ? "" : "at least ";
  return exists
    ? `Touches ${top}: ${least}${files} ${files === 1 ? "file" : "files"}, ${bytesText(bytes)}.`
    : undefined;
}

function inTree(tree: Tree): InspectPath {
  return async (path, signal) => {
    const { qid, size } = await tree.stat(path, { follow: false }, signal);
    return qid.type & Qt.DIR ? tree.list(path, signal) : size;
  };
}

const onMachine: InspectPath = async (path) => {
  const { isDirectory, size } = await Deno.lstat(path);
  return isDirectory ? Deno.readDir(path) : size;
};
