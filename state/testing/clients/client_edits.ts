import { isRegular } from "../copies.ts";
import type { Shell } from "./client_operations.ts";

/** Several replicas write these, to produce identical concurrent writes. */
const SHARED_WORDS = ["t1t\n", "t2t\n"];

type Pick = <T>(things: readonly T[]) => T;

/**
 * Edits a file as people do: saves by rename, changes a line, or writes the same text as on another replica.
 * Returns a line for the log.
 */
export async function edit(
  shell: Shell,
  path: string,
  word: string,
  pick: Pick,
): Promise<string | undefined> {
  const { copy, random, done, contents } = shell;
  const there = copy.entries().find((entry) => entry.path === path);
  if (there && !isRegular(there.row)) return;
  const before = there ? contents.text(there.row) : "";
  if (before === undefined) return;
  if (there && !await contents.bring(there.row, 0, there.row.size)) return;
  const isSame = random(3) === 0;
  const text = isSame ? pick(SHARED_WORDS) : changed(before, word, shell);
  const saves = there !== undefined && random(3) > 0;
  const replaced = saves ? replacedBySave(shell, path) : "";
  if (replaced === undefined) return;
  if (text.includes(word)) done.writes(word);
  if (isSame) done.writes(text);
  if (!saves) {
    done.rewrites(before, text);
    copy.write(path, text);
    return `edit ${path}: ${JSON.stringify(text)}`;
  }
  // The old contents are replaced only once the new ones are written.
  done.replaces(before, text);
  return await save(shell, path, there.row.ino, text, { pick, replaced });
}

/**
 * The text of the backup that a save would replace. Undefined if a temporary name is taken, or the backup is
 * being written.
 */
function replacedBySave({ copy, contents }: Shell, path: string): string | undefined {
  // These names can be left over from an interrupted save.
  if (copy.find(`${path}.new`) !== undefined || copy.find(`${path}.old`) !== undefined) return undefined;
  const backup = copy.entries().find((entry) => entry.path === `${path}~`);
  if (!backup) return "";
  return isRegular(backup.row) && !copy.writing.has(backup.row.ino) ? contents.text(backup.row) : undefined;
}

/** Replaces, removes or inserts one line. */
function changed(before: string, word: string, { random }: Shell): string {
  const lines = before.split(/(?<=\n)/);
  const gone = random(3) === 0 ? 0 : 1;
  const come = gone > 0 && random(4) === 0 ? [] : [word];
  lines.splice(random(lines.length + 1), gone, ...come);
  // Start afresh before the text outgrows the merge limit.
  return lines.join("").length > 60_000 ? word : lines.join("");
}

/**
 * Saves as `sed -i`, vim, Emacs, Word and `perl -i~` do. Between two steps, other replicas may see the state
 * or the power may fail.
 */
async function save(
  { copy, random, isAlone, done }: Shell,
  path: string,
  old: number,
  text: string,
  { pick, replaced }: { readonly pick: Pick; readonly replaced: string },
): Promise<string> {
  const backup = `${path}~`;
  const fresh = `${path}.new`;
  const aside = `${path}.old`;
  const pause = async () => {
    if (isAlone && random(3) === 0) await copy.catchUp();
  };
  const how = pick(["sed", "vim", "emacs", "word", "perl"]);
  if (how === "sed") {
    const ino = copy.writeNew(fresh, text);
    await pause();
    copy.move(ino, fresh, path, old);
  } else if (how === "perl") {
    const ino = copy.writeNew(fresh, text);
    const before = copy.find(backup);
    done.replaces(replaced, "");
    if (before !== undefined) copy.remove(before, backup);
    copy.ln(path, backup);
    await pause();
    copy.move(ino, fresh, path, old);
  } else if (how === "word") {
    const ino = copy.writeNew(fresh, text);
    await pause();
    copy.move(old, path, aside);
    await pause();
    copy.move(ino, fresh, path);
    await pause();
    copy.remove(old, aside);
  } else {
    done.replaces(replaced, "");
    copy.move(old, path, backup, copy.find(backup));
    await pause();
    copy.writeNew(path, text);
    await pause();
    if (how === "vim") copy.remove(old, backup);
  }
  return `${how} ${path}: ${JSON.stringify(text)}`;
}
