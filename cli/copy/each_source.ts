import { withErrnoName } from "../base/on_path.ts";
import { Exit, EXITS } from "../base/exit.ts";
import { visible, warn } from "../base/output.ts";
import { COMPANIONS, splitCompanion } from "../../state/store/sqlite_files.ts";

/** The arguments `SOURCE… TARGET`. */
export interface Operands {
  readonly sources: readonly string[];
  readonly target: string;
}

/** Takes the last path for the target. A usage error if it is the only one. */
export function operandsOf(paths: readonly string[]): Operands {
  if (paths.length < 2) throw new Exit("usage", `The target is missing after ${visible(paths[0])}`);
  return { sources: paths.slice(0, -1), target: paths[paths.length - 1] };
}

export interface Copying {
  isDirectory(target: string): Promise<boolean>;
  /** The name that a source gets in the target. */
  nameOf(source: string): string;
  /** `onCarried` takes the suffixes of the journals that went along with an SQLite database. */
  copy(source: string, onCarried: (suffixes: readonly string[]) => void): Promise<void>;
}

/**
 * Copies or moves each source, as cp(1) does: several need a directory, one that fails does not stop the others, and
 * none replaces an earlier one of the same name.
 */
export async function eachSource(
  { sources, target }: Operands,
  { isDirectory, nameOf, copy }: Copying,
): Promise<void> {
  if (sources.length === 1) return await copy(sources[0], () => {});
  if (!await isDirectory(target)) {
    throw new Exit(
      "usage",
      `${
        visible(target)
      } is not a directory: the target of ${sources.length} sources must be one that exists`,
    );
  }
  const taken = new Map<string, string>();
  let hasFailed = false;
  // A database comes first, and decides on its journals.
  const named = new Set(sources);
  const isJournal = (source: string) =>
    splitCompanion(source).suffix !== "" && named.has(splitCompanion(source).database);
  const left = new Set([...sources.filter((source) => !isJournal(source)), ...sources.filter(isJournal)]);
  for (const source of left) {
    const skip = (suffixes: readonly string[]) => suffixes.forEach((suffix) => left.delete(source + suffix));
    try {
      const earlier = taken.get(nameOf(source));
      if (earlier !== undefined) {
        throw new Exit(
          "failed",
          `${visible(source)} is left out: it would replace ${visible(earlier)} in ${visible(target)}`,
        );
      }
      await copy(source, skip);
      taken.set(nameOf(source), source);
    } catch (thrown) {
      hasFailed = true;
      for (const suffix of COMPANIONS) {
        if (left.delete(source + suffix)) {
          warn(`${visible(source + suffix)} is left out with ${visible(source)}`);
        }
      }
      if (!(thrown instanceof Exit)) warn(withErrnoName(thrown));
      else if (thrown.code === EXITS.interrupted.code) throw thrown;
      else if (thrown.message !== "") warn(thrown.message);
    }
  }
  if (hasFailed) throw new Exit("failed", "");
}
