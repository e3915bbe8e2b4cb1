/** Keeps in the home what a node needs to report a lost holder's late changes, since it may restart before it can. */
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { Serial } from "../../lib/async/serial.ts";
import { exists, replaceFile } from "../../os/mod.ts";
import type { LostState } from "./lost_turn.ts";
import { NOTE, type Note } from "./note.ts";
import type { Baseline } from "./own_changes.ts";

const SUFFIX = ".json";

/** A turn whose command may have started. */
export interface KeptTurn {
  /** This node's key in the mesh of the lock. */
  readonly member: string;
  readonly name: string;
  readonly holder: string;
  readonly fence: number;
  readonly note: Note;
  readonly baseline: Baseline;
  /** Set when the node has seen the lock end without the turn's note. */
  readonly lost?: LostState | undefined;
}

/** One file for each turn. Writes and removals take effect in the order of the calls. */
export class KeptTurns {
  readonly #serial = new Serial();
  /** By holder. Each note of a lock has its lost turns checked, which seldom changes them. */
  readonly #written = new Map<string, string>();

  constructor(readonly folder: string, readonly onError: (path: string, thrown: unknown) => void) {}

  /** Removes the turns of an earlier mesh, and the files that cannot be read. */
  read(member: string): KeptTurn[] {
    const names = exists(this.folder) ? readdirSync(this.folder) : [];
    return names.filter((name) => name.endsWith(SUFFIX)).flatMap((name) => {
      const path = join(this.folder, name);
      try {
        const turn = KEPT_TURN.parse(JSON.parse(readFileSync(path, "utf8")));
        if (turn.member === member) return [turn];
      } catch (thrown) {
        this.onError(path, thrown);
      }
      this.remove(name.slice(0, -SUFFIX.length));
      return [];
    });
  }

  /** Resolves when the turn is on the disk. */
  write(turn: KeptTurn): Promise<void> {
    const text = JSON.stringify(turn, (_, value) => value instanceof Map ? [...value] : value);
    return this.#serial.run(async () => {
      if (this.#written.get(turn.holder) === text) return;
      await replaceFile(this.#pathOf(turn.holder), text);
      this.#written.set(turn.holder, text);
    });
  }

  remove(holder: string): void {
    const path = this.#pathOf(holder);
    this.#serial.run(() => {
      this.#written.delete(holder);
      rmSync(path, { force: true });
    }).catch((thrown) => this.onError(path, thrown));
  }

  async close(): Promise<void> {
    await this.#serial.idle;
  }

  #pathOf(holder: string): string {
    return join(this.folder, holder + SUFFIX);
  }
}

function mapOf<T>(value: z.ZodType<T>) {
  return z.array(z.tuple([z.string(), value])).transform((entries) => new Map(entries));
}

const COUNTS = mapOf(z.number());
const PATHS = z.array(z.string());

const KEPT_TURN = z.object({
  member: z.string(),
  name: z.string(),
  holder: z.string(),
  fence: z.number(),
  note: NOTE,
  baseline: z.object({
    startMs: z.number(),
    replicas: mapOf(z.object({ logged: z.number(), counts: COUNTS, pending: mapOf(PATHS).optional() })),
  }),
  lost: z.object({
    hasEnded: z.boolean(),
    earlier: COUNTS,
    claimed: COUNTS,
    unseen: z.array(z.object({
      share: z.string(),
      changes: z.array(NOTE.shape.changes.element),
      paths: z.object({
        known: PATHS,
        moves: z.array(z.tuple([z.string(), z.string()])),
        hasUnknown: z.boolean(),
      }),
      busy: PATHS,
      compared: COUNTS,
    })),
  }).optional(),
});
