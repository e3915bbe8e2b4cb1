import { readdirSync, statSync } from "node:fs";
import { VolumeStore } from "../../state/volume/mod.ts";

export const MB = 1e6;

/** The disk space of the files in some folders. A spool that becomes a pack has two names, and counts once. */
export function bytesIn(...folders: string[]): number {
  const stats = folders.flatMap((folder) =>
    readdirSync(folder).flatMap((name) => statSync(`${folder}/${name}`, { throwIfNoEntry: false }) ?? [])
  );
  return new Map(stats.map(({ ino, blocks }) => [ino, blocks])).values().reduce(
    (sum, blocks) => sum + blocks * 512,
    0,
  );
}

/** Counts the absent bytes that readers in this process ask for. `take` returns those since its last call. */
export function countFetches(): Disposable & { take(): number } {
  const { prototype, prototype: { fetch } } = VolumeStore;
  const lengths: number[] = [];
  prototype.fetch = function (content, start, end, ...rest) {
    lengths.push(end - start);
    return fetch.call(this, content, start, end, ...rest);
  };
  return {
    take: () => lengths.splice(0).reduce((sum, length) => sum + length, 0),
    [Symbol.dispose]: () => void (prototype.fetch = fetch),
  };
}
