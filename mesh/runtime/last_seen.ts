import { z } from "zod";
import { Serial } from "../../lib/async/serial.ts";
import { readStateFile } from "../../lib/io/state_file.ts";
import { isClockUnset } from "../../lib/time/unset_clock.ts";
import { replaceFile } from "../../os/mod.ts";
import type { Key } from "../membership/mod.ts";
import type { Peer } from "../network/connections/mod.ts";

const SIGHTING = z.object({
  timeMs: z.number().min(0).max(8e15),
  /** False for a member that this node has no record of meeting. `timeMs` is then when it began to look for it. */
  wasMet: z.boolean(),
});
export type Sighting = z.infer<typeof SIGHTING>;

const LOOK_MS = 60_000;
/** While no member comes or goes, a crash can make the stored times too old by this much. */
const SAVE_MS = 3_600_000;
/** Members that come or go together cause one write. */
const GATHER_MS = 2000;

export interface LastSeenOptions {
  readonly file: string;
  /** The other members; empty while the network is closed. */
  peers(): readonly Pick<Peer, "key" | "way">[];
  onError(thrown: unknown): void;
  readonly nowMs?: () => number;
}

/** Remembers across restarts when each member was last there. It is a `MeshPart`. */
export class LastSeen {
  readonly #options: LastSeenOptions;
  readonly #nowMs: () => number;
  readonly #saving = new Serial();
  #sightings = new Map<Key, Sighting>();
  #present = new Set<Key>();
  #lookedMs: number | undefined;
  #saved = { text: "{}", atMs: performance.now() };
  #looking: ReturnType<typeof setInterval> | undefined;
  #gathering: ReturnType<typeof setTimeout> | undefined;

  constructor(options: LastSeenOptions) {
    this.#options = options;
    this.#nowMs = options.nowMs ?? Date.now;
  }

  async start(): Promise<void> {
    const { file, onError } = this.#options;
    const stored = await readStateFile(file, z.record(z.string(), SIGHTING)).catch(onError) ?? {};
    this.#sightings = new Map(Object.entries(stored));
    this.#saved.text = JSON.stringify(stored);
    this.#looking = setInterval(() => {
      this.#look();
      if (performance.now() - this.#saved.atMs >= SAVE_MS) void this.#save();
    }, LOOK_MS).unref();
  }

  of(key: Key): Sighting | undefined {
    return this.#sightings.get(key);
  }

  changed(): void {
    if (this.#looking === undefined) return;
    this.#look();
    this.#gathering ??= setTimeout(() => void this.#save(), GATHER_MS).unref();
  }

  met(): void {
    this.changed();
  }

  lost(): void {
    this.changed();
  }

  async close(): Promise<void> {
    clearInterval(this.#looking);
    this.#looking = undefined;
    this.#look();
    await this.#save();
  }

  #look(): void {
    const timeMs = this.#nowMs();
    const peers = this.#options.peers();
    // Just after the machine has slept, its connections look alive although they may have ended days ago.
    const hasSlept = timeMs - (this.#lookedMs ?? timeMs) > 2 * LOOK_MS;
    const wasPresent = this.#present;
    this.#lookedMs = timeMs;
    this.#present = new Set(hasSlept ? [] : peers.filter(({ way }) => way !== "away").map(({ key }) => key));
    if (hasSlept || peers.length === 0 || isClockUnset(timeMs)) return;
    this.#sightings = new Map(peers.map(({ key }): [Key, Sighting] => {
      if (this.#present.has(key) || wasPresent.has(key)) return [key, { timeMs, wasMet: true }];
      const last = this.#sightings.get(key);
      // A time in the future comes from a clock that was wrong, and would delay the warning for years.
      return [key, last && last.timeMs <= timeMs ? last : { timeMs, wasMet: false }];
    }));
  }

  #save(): Promise<void> {
    clearTimeout(this.#gathering);
    this.#gathering = undefined;
    return this.#saving.run(async () => {
      const text = JSON.stringify(Object.fromEntries(this.#sightings));
      if (text !== this.#saved.text) await replaceFile(this.#options.file, text);
      this.#saved = { text, atMs: performance.now() };
    }).catch(this.#options.onError);
  }
}
