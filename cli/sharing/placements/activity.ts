/** Notices programs that work in a folder while it is replaced. */
import { readdirSync } from "node:fs";
import { Exit } from "../../base/exit.ts";
import { run } from "../../base/system_tools.ts";
import { isWithin } from "../../../os/mod.ts";

/** `STAMP/PATH` for each file below a folder. The stamp changes with the file. */
export type Stamps = ReadonlySet<string>;

/** Uses find(1): Deno's own calls have no nanoseconds, and no names that are not UTF-8. */
export async function stampsOf(folder: string): Promise<Stamps> {
  const formats = ["-type", "d", "-printf", "%m/%P\\0", "-o", "-printf", "%s %C@/%P\\0"];
  const { code, text } = await run("find", [folder, ...formats]);
  const stamps = text.split("\0");
  const errors = stamps.pop();
  if (code !== 0) throw new Exit("failed", `Cannot read all of ${folder}: ${errors}`);
  return new Set(stamps);
}

/** The paths that were made, changed or removed. Each begins with a slash. */
export function changedPaths(before: Stamps, after: Stamps): string[] {
  return [...new Set([...before.symmetricDifference(after)].map((stamp) => stamp.slice(stamp.indexOf("/"))))];
}

/** Programs with a file open for writing in the folder, as `vim (process 12)`. Only root sees those of other users. */
export function writersIn(folder: string): string[] {
  return processesThat((process) =>
    readdirSync(`${process}/fd`).some((fd) => {
      const link = `${process}/fd/${fd}`;
      // proc_pid_fd(5): the link's mode is the access mode.
      return orFalse(() =>
        isWithin(Deno.readLinkSync(link), folder) && (Deno.lstatSync(link).mode! & 0o200) !== 0
      );
    })
  );
}

/** Programs whose working directory is in the folder. */
export function residentsOf(folder: string): string[] {
  return processesThat((process) => isWithin(Deno.readLinkSync(`${process}/cwd`), folder));
}

function processesThat(matches: (process: string) => boolean): string[] {
  return readdirSync("/proc").filter((pid) => /^\d+$/.test(pid)).flatMap((pid) =>
    orFalse(() =>
      matches(`/proc/${pid}`) && `${Deno.readTextFileSync(`/proc/${pid}/comm`).trim()} (process ${pid})`
    ) || []
  );
}

/** Processes and descriptors go at any time. A missed write still shows in the stamps, or stays in the original folder. */
function orFalse<T>(look: () => T): T | false {
  try {
    return look();
  } catch {
    return false;
  }
}
