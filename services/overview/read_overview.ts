import type { Tree } from "../../9p/mod.ts";
import { Errno, errnoOf, ignoreErrno, NineError, reasonOf } from "../../os/mod.ts";
import type { Line, Overview } from "./line.ts";
import type { Facts } from "./facts.ts";
import { overviewOf } from "./overview_of.ts";

/** The node's overview. The reports of an older node are judged here, by the same rules. */
export async function readOverview(tree: Tree): Promise<Overview> {
  const text = await ignoreErrno(["ENOENT"], tree.readText("/overview.json")).catch((thrown) => {
    if (errnoOf(thrown) !== Errno.EACCES) throw thrown;
    throw new NineError("EACCES", "Only the node's owner may ask whether all is in sync and backed up");
  });
  if (text !== undefined) return JSON.parse(text);
  const { read, failures } = reportReader(tree);
  return overviewOf({
    isOutdated: true,
    health: await read("/health.json"),
    advice: await read("/advice.json"),
    folders: await read("/folders.json"),
    mesh: await read("/mesh/status.json"),
    vaults: (await read<Pick<Facts, "vaults">>("/vaults.json"))?.vaults,
    failures,
  });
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
