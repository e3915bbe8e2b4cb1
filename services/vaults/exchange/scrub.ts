import { type Head, type Ref, refsOf } from "../head/mod.ts";
import { Catalog, type LockedStore, Objects } from "../objects/mod.ts";

export interface ScrubJob {
  readonly head: Head;
  /** A local folder for the catalog. */
  readonly work: string;
  /** The last object that this pass has read, or "" at its start. */
  readonly after: string;
  /** The job ends with the object that passes either limit. */
  readonly bytesMax: number;
  readonly durationMsMax: number;
}

export interface Scrubbed {
  /** The last object that was read. Undefined if the pass is complete. */
  readonly after: string | undefined;
  /** The last object before the first damaged one. */
  readonly soundUpTo: string;
  readonly bytes: number;
  readonly damage: Objects["damage"];
}

/** Reads the next objects of a head in the order of their names, one at a time. It needs no lock. */
export async function scrub(job: ScrubJob, store: LockedStore): Promise<Scrubbed> {
  const objects = new Objects(store, job.work);
  using catalog = await Catalog.load(objects, job.head.catalog);
  const known = new Set(job.head.damaged);
  const left = [...refsOf(job.head), ...catalog.packs].map((each) => ({ name: each.name, each }))
    .filter(({ name }) => name > job.after && !known.has(name))
    .sort((a, b) => a.name < b.name ? -1 : 1);
  const { damage } = objects;
  for (const name of known) damage.delete(name);
  const endMs = performance.now() + job.durationMsMax;
  let soundUpTo = job.after;
  let bytes = 0;
  for (const [i, { name, each }] of left.entries()) {
    const ref: Ref = "ref" in each ? each.ref : each;
    await objects.check(ref);
    bytes += ref.bytes;
    if (damage.size === 0) soundUpTo = name;
    const isSpent = bytes >= job.bytesMax || performance.now() >= endMs;
    if (isSpent && i < left.length - 1) return { after: name, soundUpTo, bytes, damage };
  }
  return { after: undefined, soundUpTo, bytes, damage };
}
