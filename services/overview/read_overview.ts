import type { Tree } from "../../9p/mod.ts";
import { Errno, errnoOf, ignoreErrno, NineError, reasonOf } from "../../os/mod.ts";
import type { Line, Overview } from "./line.ts";

export async function readOverview(tree: Tree): Promise<Overview> {
  const text = await ignoreErrno(["ENOENT"], tree.readText("/overview.json")).catch((thrown) => {
    if (errnoOf(thrown) !== Errno.EACCES) throw thrown;
    throw new NineError("EACCES", "Only the node's owner may ask whether all is in sync and backed up");
  });
  if (text === undefined) {
    throw new NineError("ENOENT", "This tree has no /overview.json: it is not a node's root");
  }
  return JSON.parse(text);
}

interface ReportReader {
  /** `get` has the report by another way than reading its file. */
  read<T>(path: string, get?: () => Promise<T>): Promise<T | undefined>;
  readonly failures: Line[];
}

/** A report that fails becomes a line, so that it neither hides the others nor passes for good news. */
export function reportReader(tree: Tree): ReportReader {
  const failures: Line[] = [];
  return {
    failures,
    async read(path, get) {
      try {
        return get ? await get() : await ignoreErrno(["ENOENT"], tree.readText(path).then(JSON.parse));
      } catch (thrown) {
        const text = `cannot be read: ${reasonOf(thrown)}`;
        failures.push({ kind: "check", name: path, level: "attention", text, command: "lux9 doctor" });
      }
    },
  };
}
