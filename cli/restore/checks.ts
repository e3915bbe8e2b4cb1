/** The refusals of a restore, each with the command that helps. */
import type { Files } from "../../faces/files/mod.ts";
import { checkNoJournal, compareEntries, type Past, pathAt } from "../../faces/restore/mod.ts";
import { Errno, errnoOf, joinPath, reasonOf } from "../../os/mod.ts";
import { whereWords } from "../../services/jobs/where_words.ts";
import { Exit } from "../exit.ts";
import { checkReadable } from "../../faces/client/history/mod.ts";
import { note, printedWord, visible } from "../output.ts";
import type { Where } from "../reach.ts";
import type { Change, Source } from "./plan.ts";
import { checkIntegrity } from "../copy/databases/integrity.ts";

/** Reads the named file, and each version that would replace a file. */
export async function checkContents(files: Files, past: Past, changes: readonly Change[]): Promise<void> {
  for (const { action, below, source } of changes) {
    if (action === "remove" || action === "create" && below !== "") continue;
    await checkReadable(files.tree, source.path + below, past.path + below);
  }
}

/** A database whose journal holds changes may be open, and a past version may be corrupt. */
export async function checkDatabases(
  files: Files,
  past: Past,
  changes: readonly Change[],
  where: Where,
): Promise<void> {
  for (const { action, below, source } of changes) {
    if (action !== "remove") {
      // One database must not keep the rest of a folder from being restored.
      const other = below === ""
        ? { path: past.path, advice: "Name another version, or write a copy with --to" }
        : undefined;
      await checkIntegrity(files.tree, {
        kept: source.path + below,
        name: `That version of ${past.path + below}`,
        other,
      });
    }
    if (action === "create") continue;
    await checkNoJournal(files, past.path + below).catch((thrown) => {
      if (errnoOf(thrown) !== Errno.EBUSY || action === "remove" || source.moment === undefined) throw thrown;
      if (source.moment.inside !== past.inside) {
        // `snapshot restore` would not find the database under its present path.
        throw new Exit(
          "failed",
          visible(
            `The journal of the SQLite database ${
              past.path + below
            } holds changes: close its programs, or add --to NEW for a copy`,
          ),
        );
      }
      // The reason ends with the name of the command.
      // That command takes no record, whose number could be mistaken for a version's.
      const when = source.moment.name.startsWith("@") ? "TIME" : source.moment.name;
      const words = [past.volume, when, past.path + below].map((word) => printedWord(word));
      throw new Exit("failed", visible(`${reasonOf(thrown)} ${words.join(" ")}${whereWords(where)}`));
    });
  }
}

/** An unchanged symbolic link may lead to changed contents, and `lux9 history` lists their versions under its name. */
export async function checkLinkTarget(
  files: Files,
  past: Past,
  source: Source,
  when: string,
  where: Where,
): Promise<void> {
  const target = (await files.find(past.path, { follow: false }))?.target;
  if (target === undefined) return;
  const path = target.startsWith("/") ? target : joinPath(past.path, "..", target);
  const message = visible(
    `${past.path} is a symbolic link, and is unchanged. To restore its target: ` +
      `lux9 restore ${printedWord(path)} ${printedWord(when)}${whereWords(where)}`,
  );
  // The link may dangle, loop or leave the volume.
  const [then, now] = await Promise.all(
    [source.path, pathAt(past, past.moments[0])].map((link) => files.find(link).catch(() => undefined)),
  );
  if (!then || target.startsWith("/")) note(message);
  else if ((await compareEntries(files, then, now)).some(({ from }) => from)) {
    throw new Exit("failed", message);
  }
}
