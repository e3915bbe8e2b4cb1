/** The refusals of a restore, each with the command that helps. */
import type { Files } from "../files/mod.ts";
import { Errno, errnoOf, reasonOf } from "../../../os/mod.ts";
import { checkReadable } from "../history/mod.ts";
import type { Change } from "./plan.ts";
import { checkIntegrity } from "../databases/mod.ts";
import { Refusal } from "../../../lib/refusal.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import type { RestoreContext } from "./context.ts";
import type { Past } from "./past.ts";
import { checkNoJournal } from "./restore.ts";

/** Reads the named file, and each version that would replace a file. */
export async function checkContents(files: Files, past: Past, changes: readonly Change[]): Promise<void> {
  for (const { action, below, source } of changes) {
    if (action === "remove" || action === "create" && below !== "") continue;
    await checkReadable(files.tree, source.path + below, past.path + below);
  }
}

/** A database whose journal holds changes may be open, and a past version may be corrupt. */
export async function checkDatabases(
  { files, notices, argumentsText = (words) => words.map(shellWord).join(" ") }: RestoreContext,
  past: Past,
  changes: readonly Change[],
): Promise<void> {
  const copy = notices.copyOption ? `write a copy with ${notices.copyOption}` : "put a copy elsewhere";
  for (const { action, below, source } of changes) {
    if (action !== "remove") {
      // One database must not keep the rest of a folder from being restored.
      const other = below === ""
        ? { path: past.path, advice: `Name another version, or ${copy}` }
        : undefined;
      await checkIntegrity(files.tree, {
        kept: source.path + below,
        name: `That version of ${past.path + below}`,
        other,
      }, notices.warn);
    }
    if (action === "create") continue;
    await checkNoJournal(files, past.path + below).catch((thrown) => {
      if (errnoOf(thrown) !== Errno.EBUSY || action === "remove" || source.moment === undefined) throw thrown;
      if (source.moment.inside !== past.inside) {
        // `snapshot restore` would not find the database under its present path.
        throw new Refusal(
          "EBUSY",
          `The journal of the SQLite database ${
            past.path + below
          } holds changes: close its programs, or ${copy}`,
        );
      }
      // The reason ends with the name of the command.
      // That command takes no record, whose number could be mistaken for a version's.
      const when = source.moment.name.startsWith("@") ? "TIME" : source.moment.name;
      const words = [past.volume, when, past.path + below];
      throw new Refusal("EBUSY", `${reasonOf(thrown)} ${argumentsText(words)}`);
    });
  }
}
