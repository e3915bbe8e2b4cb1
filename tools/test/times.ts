/** The seconds of processor time that test files take. `./lux9 test PATH… --record` writes them. */
import { exists, PROGRAM_ROOT } from "../../os/mod.ts";

const FILE = new URL("times.json", import.meta.url);
const times: Record<string, number> = JSON.parse(Deno.readTextFileSync(FILE));

/** Until it is recorded, a file in tests/ counts as heavy, and a unit test as light. */
export function cpuSecOf(file: string): number {
  return times[file] ?? (file.startsWith("tests/") ? 15 : 0.5);
}

/** Also drops the files that are gone. */
export function recordTime(file: string, cpuMs: number): void {
  times[file] = Math.max(1, Math.round(cpuMs / 1000));
  const files = Object.keys(times).filter((name) => exists(`${PROGRAM_ROOT}/${name}`)).sort();
  Deno.writeTextFileSync(FILE, `${JSON.stringify(times, files, 2)}\n`);
}
