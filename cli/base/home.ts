import { Errno, errnoOf, exists, joinPath, NineError, resolvePath } from "../../os/mod.ts";
import { isLocked } from "./home_container.ts";
import { Exit } from "./exit.ts";
import { dataFolder, withUserFolder } from "../../node/users/user_folder.ts";
import { shellWord } from "./output.ts";

/** A home has at least one of these, even before its first node has run. */
const PARTS = ["volumes", "lux9.yaml", "lock", "run", "key", "data"];
/** Marks the folder of a volume, whose name may be one of `PARTS`. */
export const VOLUME_FILE = "index.sqlite";

/** The end of the help of `--home`. */
export const USUAL_HOME = "(default: $XDG_DATA_HOME/lux9, else ~/.local/share/lux9)";

/** The node's home, for a command that uses it. Exit code 3 if it is encrypted and locked. */
export function homeOf(option: string | undefined): string {
  const home = homePath(option);
  if (!isLocked(home)) return home;
  throw new Exit(
    "unreachable",
    `The data directory ${home} is encrypted and locked: run ${unlockCommand(option)}`,
  );
}

export function unlockCommand(option: string | undefined): string {
  const home = homePath(option);
  const data = dataFolder();
  return `lux9 home unlock${data && home === joinPath(data, "lux9") ? "" : ` --home ${shellWord(home)}`}`;
}

/** `--home DIR`, else `$XDG_DATA_HOME/lux9`, else `~/.local/share/lux9`. It may be locked. */
export function homePath(option: string | undefined): string {
  if (option) return resolvePath(withUserFolder(option));
  const data = dataFolder();
  if (data !== undefined) return joinPath(data, "lux9");
  throw new NineError(
    "ENOENT",
    `HOME is not set, and user ${Deno.uid()} has no home folder on this machine: choose the node's data directory with --home DIR`,
  );
}

/** Exit code 2 for a folder that is no home, before anything is written to it. */
export function checkHome(folder: string, advice = ""): void {
  if (isHome(folder)) return;
  const above = [joinPath(folder, ".."), joinPath(folder, "../..")].find(isHome);
  throw new Exit(
    "usage",
    `${folder} is not a data directory of lux9: it has none of ${PARTS.join(", ")}${
      above === undefined ? advice : `; did you mean ${above}`
    }`,
  );
}

/** Whether the folder is the home of a node. A folder that may not be read counts as one. */
export function isHome(folder: string): boolean {
  try {
    const names = Array.from(Deno.readDirSync(folder), ({ name }) => name);
    return !names.includes(VOLUME_FILE) &&
      PARTS.some((part) => names.includes(part) && !exists(joinPath(folder, part, VOLUME_FILE)));
  } catch (thrown) {
    // Opening another user's home reports the error.
    return errnoOf(thrown) === Errno.EACCES;
  }
}
