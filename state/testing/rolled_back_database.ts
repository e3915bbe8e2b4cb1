/** Builds volumes whose database is behind the log, as after a power loss. For tests. */
import { DATABASE, GUARD } from "../volume/mod.ts";

/** The database and guard files of a closed volume. */
export type Durable = ReadonlyMap<string, Uint8Array>;

export function durableOf(folder: string): Durable {
  return new Map([DATABASE, GUARD].map((name) => [name, Deno.readFileSync(`${folder}/${name}`)]));
}

/** Creates a volume with the earlier database, and the current log and packs. */
export function takeBack(folder: string, to: string, durable: Durable): void {
  for (const part of ["log", "packs"]) {
    Deno.mkdirSync(`${to}/${part}`, { recursive: true });
    for (const { name } of Deno.readDirSync(`${folder}/${part}`)) {
      Deno.copyFileSync(`${folder}/${part}/${name}`, `${to}/${part}/${name}`);
    }
  }
  for (const [name, bytes] of durable) Deno.writeFileSync(`${to}/${name}`, bytes);
}
