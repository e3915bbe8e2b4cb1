import { Buffer } from "node:buffer";
import { concatenate } from "../../../lib/concatenate.ts";
import { NineError } from "../../../os/mod.ts";
import { chunkIds, Packs } from "../../../state/chunks/mod.ts";
import { CLONED, EXCHANGED_COLUMNS, STATE } from "../../../state/copies/mod.ts";
import { readingDisk } from "../../../state/disk/mod.ts";
import { PURGED, RowsReader, type Value } from "../../../state/store/mod.ts";
import { authorOf } from "../../../state/tree/mod.ts";
import { PACKS } from "../../../state/volume/mod.ts";
import type { Pack } from "../format/mod.ts";
import { type Head, LACKING_MAX, type Ref, type Vector } from "../head/mod.ts";
import { Conversation, type Replica } from "./conversation.ts";
import { FULL_BYTES } from "./objects.ts";
import type { OpenVault } from "./open_vault.ts";
import { numbersOf, runSession } from "./session.ts";
import { keyOf } from "./stored_chunks.ts";

/** Smaller packs are stored again together, and so are packs that are less than half in use. */
const SMALL_BYTES = 512 * 1024;

/** A replica with whole contents. */
export interface Source {
  readonly replica: Replica;
  readonly folder: string;
  /** The key that it signs records with. */
  readonly key: string;
}

/**
 * Replaces the vault's state with the replica's, history and snapshots included. It uploads the chunks that the vault
 * lacks, and frees those that the replica no longer needs. The replica's journal becomes the log, so the vault keeps
 * records for other replicas exactly as long as the replica does. `hasUnreadable`: a chunk is damaged in the replica, and
 * the vault does not have it.
 */
export async function writeCheckpoint(vault: OpenVault, source: Source): Promise<{ hasUnreadable: boolean }> {
  const rows = new CheckpointRows();
  const pieces: Ref[] = [];
  let first: Uint8Array;
  {
    // While this exchange is open, the replica frees no chunk.
    using clone = await Conversation.begin(source.replica, {
      do: "clone",
      key: source.key,
      contents: "whole",
    });
    first = await clone.expect();
    for (let rest: Uint8Array = new Uint8Array(); !rows.reader.isEnded;) {
      const message = await clone.expect();
      if (message[0] !== STATE.rows) {
        throw new NineError("EIO", `The volume sent ${message[0]} instead of rows`);
      }
      rows.reader.add(message.subarray(1));
      rest = concatenate([rest, message.subarray(1)]);
      for (; rest.length >= (rows.reader.isEnded ? 1 : FULL_BYTES); rest = rest.subarray(FULL_BYTES)) {
        pieces.push(await vault.objects.write(rest.subarray(0, FULL_BYTES)));
      }
    }
    await vault.keepPacks(await uploadChunks(vault, rows, source.folder));
  }
  const floor = rows.floor();
  const state: Head = {
    ...vault.head,
    checkpoint: { time: Math.floor(Date.now() / 1000), head: first.toBase64(), rows: pieces },
    ...{ log: [], floor: numbersOf(floor), vector: floor, copies: rows.copies, lacking: rows.lacking },
    writers: [...new Set([...vault.head.writers, source.key])],
  };
  const outcome = await runSession(vault, state, source.replica, {
    stores: true,
    complete: numbersOf(rows.vector),
  });
  if (outcome.kind !== "done") {
    throw new NineError("EAGAIN", "The volume pruned its journal during the upload");
  }
  const { checkpoint, log, vector, copies, lacking, writers, statements } = { ...state, ...outcome.changes };
  await vault.commit({
    checkpoint,
    log,
    floor: state.floor,
    vector,
    copies,
    lacking,
    writers,
    statements,
    addedBytes: 0,
  });
  return { hasUnreadable: rows.hasUnreadable };
}

/** Returns which packs the new checkpoint needs. */
async function uploadChunks(
  vault: OpenVault,
  rows: CheckpointRows,
  folder: string,
): Promise<(pack: Pack) => boolean> {
  const chunks = await vault.chunks();
  const liveBytes = new Map(chunks.packs.map((pack) => [pack, 0]));
  const count = (key: string, length: number) => {
    const pack = chunks.packOf(key);
    if (pack) liveBytes.set(pack, liveBytes.get(pack)! + length);
  };
  for (const { key, length } of rows.chunks) count(key, length);
  // Contents that the replica lacks may be nowhere else, and it cannot tell which chunks they have.
  const isLacking = rows.lacking.length > 0;
  const isKept = (pack: Pack) => {
    const live = liveBytes.get(pack);
    if (vault.objects.damage.has(pack.ref.name)) return false;
    return live === undefined || isLacking || live >= SMALL_BYTES && live >= pack.ref.bytes / 2;
  };
  const idOf = chunkIds(rows.chunkKey);
  using packs = new Packs(readingDisk(folder), PACKS);
  // In the order of the replica's packs, in which a restore reads them.
  for (
    const { key, pack, offset, length } of rows.chunks.sort((a, b) => a.pack - b.pack || a.offset - b.offset)
  ) {
    const stored = chunks.packOf(key);
    if (stored && isKept(stored)) continue;
    const local = new Uint8Array(length);
    const isRead = await Promise.try(() => packs.read(pack, offset, local)).then(() => true, () => false);
    // A chunk that is damaged here may be intact in the pack that is about to be removed.
    const bytes = isRead && keyOf(idOf(local)) === key ? local : (await chunks.read(key))?.slice();
    if (bytes) chunks.add(key, bytes);
    else {
      rows.hasUnreadable = true;
      rows.noteLacking({ id: Buffer.from(key, "latin1").toString("hex"), depth: 0, size: length });
    }
    await vault.flush();
  }
  return isKept;
}

type Row = Record<string, Value>;

/** Collects the facts that a vault needs from the rows of a clone. */
class CheckpointRows {
  readonly reader = new RowsReader(
    CLONED.map((table) => EXCHANGED_COLUMNS[table].length),
    (table, values) => {
      const name = CLONED[table];
      const take = this.#takers[name];
      take?.(Object.fromEntries(EXCHANGED_COLUMNS[name].map((column, i) => [column, values[i]])));
    },
  );
  readonly chunks: { key: string; pack: number; offset: number; length: number }[] = [];
  readonly vector: Vector = [];
  readonly copies: string[] = [];
  readonly lacking: Head["lacking"] = [];
  chunkKey: Uint8Array = new Uint8Array();
  hasUnreadable = false;
  #trimmed = 0;
  /** Each author's head before its first record that the journal can still hand out. */
  readonly #before = new Map<string, Vector[number][1]>();

  readonly #takers: Partial<Record<typeof CLONED[number], (row: Row) => void>> = {
    meta: ({ key, value }) => {
      if (key === "key") this.chunkKey = value as Uint8Array;
      if (key === "trimmed") this.#trimmed = Number(value);
    },
    chunk: ({ id, pack, offset, length }) =>
      this.chunks.push({
        key: keyOf(id as Uint8Array),
        pack: Number(pack),
        offset: Number(offset),
        length: Number(length),
      }),
    journal: ({ id, author, number, previous }) => {
      // A replica that lacks a record on which trimming has relied must take the state instead.
      if (Number(id) <= this.#trimmed) return;
      const name = authorOf(author as Uint8Array);
      if (Number(number) > (this.#before.get(name)?.number ?? Infinity)) return;
      this.#before.set(name, { number: Number(number) - 1, hash: hexOf(previous) });
    },
    author: ({ author, number, hash }) =>
      this.vector.push([authorOf(author as Uint8Array), { number: Number(number), hash: hexOf(hash) }]),
    copy: ({ key }) => this.copies.push(hexOf(key)),
    absent: ({ id, depth, size, later }) => {
      if (later !== PURGED) this.noteLacking({ id: hexOf(id), depth: Number(depth), size: Number(size) });
    },
  };

  noteLacking(piece: Head["lacking"][number]): void {
    if (this.lacking.length < LACKING_MAX) this.lacking.push(piece);
  }

  floor(): Vector {
    return this.vector.map(([author, last]): Vector[number] => [author, this.#before.get(author) ?? last])
      .filter(([, { number }]) => number > 0);
  }
}

function hexOf(value: Value): string {
  return (value as Uint8Array).toHex();
}
