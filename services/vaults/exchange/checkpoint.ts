import { concatenate } from "../../../lib/concatenate.ts";
import { NineError } from "../../../os/mod.ts";
import { chunkIds, decodeDescriptor, EMPTY, Packs } from "../../../state/chunks/mod.ts";
import { CLONED, EXCHANGED_COLUMNS, STATE } from "../../../state/copies/mod.ts";
import { readingDisk } from "../../../state/disk/mod.ts";
import { PURGED, RowsReader, unpackNode, type Value } from "../../../state/store/mod.ts";
import { authorOf } from "../../../state/tree/mod.ts";
import { PACKS } from "../../../state/volume/mod.ts";
import { claimOf, copiesOf, type Head, type Ref, type Vector } from "../head/mod.ts";
import { Conversation, type Replica } from "./conversation.ts";
import { numbersOf, runSession } from "./session.ts";
import type { Pass } from "./uploads.ts";
import { type LiveChunk, LiveChunks } from "./live_chunks.ts";
import { CheckpointChunks } from "./checkpoint_chunks.ts";
import { claimsAfterCheckpoint } from "./claims.ts";
import type { Piece } from "../../../state/sync/mod.ts";
import { FULL_BYTES, type OpenVault, type StoredChunks } from "../objects/mod.ts";
import type { Archiver } from "./archiver/archiver.ts";
import { ExternalReaderOfVolume } from "../../../state/external/mod.ts";
import { collectGarbage } from "../../../lib/collect_garbage.ts";

export interface Source {
  readonly replica: Replica;
  readonly folder: string;
  /** The key that it signs records with, and its name in claims. */
  readonly key: string;
  readonly incarnation: string;
  readonly isThin?: boolean;
  /** Given if it is thin, or not whole. */
  readonly pass?: Pass;
  /** Given from format 3 on. */
  readonly archiver?: Archiver;
  /** The owner has given up the damaged packs that only restore points need. */
  readonly forgetsDamaged?: boolean;
}

/**
 * Replaces the vault's state with the replica's, history and snapshots included. It uploads the chunks that the vault
 * lacks, and frees those that neither the replica nor a restore point needs, and no other replica claims. The replica's journal becomes the log, so the
 * vault keeps records for other replicas exactly as long as the replica does.
 */
export async function writeCheckpoint(vault: OpenVault, source: Source): Promise<{ hasUnreadable: boolean }> {
  const { objects } = vault;
  const { incarnation, pass, archiver } = source;
  const chunks = await vault.chunks();
  await chunks.save();
  await chunks.catalog.checkParts();
  using live = new LiveChunks(objects.work);
  const rows = new CheckpointRows(live, chunks, pass === undefined);
  const pieces: Ref[] = [];
  const writeRows = async (isEnd = false) => {
    for (const piece of rows.takePieces(isEnd)) pieces.push(await objects.writeTable(piece));
  };

  // While this exchange is open, the replica frees no chunk.
  using clone = await Conversation.begin(source.replica, { do: "clone", key: source.key, contents: "whole" });
  const first = await clone.expect();
  while (!rows.reader.isEnded) {
    const message = await clone.expect();
    if (message[0] !== STATE.rows) {
      throw new NineError("EIO", `The volume sent ${message[0]} instead of rows`);
    }
    rows.reader.add(message.subarray(1));
    await writeRows();
  }
  // A cache must go on evicting, and `pass` finds the chunks that have left.
  if (pass) clone[Symbol.dispose]();
  using packs = new Packs(readingDisk(source.folder), PACKS);
  using external = source.isThin ? new ExternalReaderOfVolume(source.folder) : undefined;
  const claims = {
    hasOwn: claimOf(vault.head, incarnation) !== undefined,
    others: vault.head.claims?.filter(({ by }) => by !== incarnation) ?? [],
  };
  const contents = new CheckpointChunks({
    vault,
    chunks,
    live,
    packs,
    external,
    idOf: chunkIds(rows.chunkKey),
    pass,
    claims,
    // Without a catalog, there is no pack that could be dropped.
    archived: archiver && chunks.catalog.parts.length > 0 ? archiver.table.contents() : [],
    keepsDamaged: claims.hasOwn || vault.head.archive !== undefined && !source.forgetsDamaged,
  });
  // Reading the rows and uploading the chunks each leave tens of megabytes that the next step would not reuse.
  if (pieces.length > 0) collectGarbage();
  await contents.run(rows.hasAbsent);
  clone[Symbol.dispose]();
  if (pieces.length > 0) collectGarbage();
  for (const piece of live.rows(FULL_BYTES / 16)) {
    rows.append(piece);
    await writeRows();
  }
  await writeRows(true);

  const { dropped = [], waiting = [] } = Object.groupBy(
    contents.unneeded,
    (name) => contents.isFree(name) ? "dropped" : "waiting",
  );
  await vault.dropPacks(new Set(dropped));
  const time = Math.floor(Date.now() / 1000);
  const state: Head = {
    ...vault.head,
    checkpoint: { time, head: first.toBase64(), rows: pieces },
    ...emptyLogAt(rows.floor()),
    copies: rows.copies,
    lacking: contents.lacking,
    writers: [...new Set([...vault.head.writers, source.key])],
  };
  const outcome = await runSession(vault, state, source.replica, {
    stores: true,
    complete: numbersOf(rows.vector),
    pass,
  });
  if (outcome.kind !== "done" && outcome.kind !== "behind") {
    throw new NineError("EAGAIN", "The volume's history was rewritten during the upload: try again");
  }
  // A busy replica may prune its journal during every upload. The rows are a whole state without a log.
  const changes = outcome.kind === "done" ? outcome.changes : emptyLogAt(rows.vector);
  const { checkpoint, log, floor, vector, copies, lacking, writers, statements } = { ...state, ...changes };
  const isUnused = (name: string) =>
    contents.unneeded.has(name) ? !contents.isFree(name) : !live.liveBytes.has(name);
  const damaged = [chunks.catalog.parts.values().flatMap(copiesOf), chunks.catalog.packs].flatMap((
    all: IteratorObject<{ name: string }>,
  ) => [...all.map(({ name }) => name).filter((name) => objects.damage.has(name))]);
  await archiver?.record();
  await (archiver ?? vault).commit({
    checkpoint,
    log,
    floor,
    vector,
    copies,
    lacking,
    writers,
    statements,
    addedBytes: 0,
    claims: claimsAfterCheckpoint(vault.head, incarnation, time, waiting, isUnused),
    damaged: damaged.length > 0 ? damaged : undefined,
  });
  return contents;
}

function emptyLogAt(vector: Vector): Pick<Head, "log" | "floor" | "vector"> {
  return { log: [], floor: numbersOf(vector), vector };
}

type Row = Record<string, Value>;

/** Collects the facts that a vault needs from the rows of a clone, and the rows that it stores as they are. */
class CheckpointRows {
  readonly reader = new RowsReader(
    CLONED.map((table) => EXCHANGED_COLUMNS[table].length),
    (table, values, bytes) => {
      const name = CLONED[table];
      if (name !== "chunk" && name !== "absent") this.append(bytes);
      const take = this.#takers[name];
      take?.(Object.fromEntries(EXCHANGED_COLUMNS[name].map((column, i) => [column, values[i]])));
    },
  );

  readonly vector: Vector = [];
  readonly copies: string[] = [];

  chunkKey: Uint8Array = new Uint8Array();
  hasAbsent = false;
  #unwritten: Uint8Array[] = [];
  #unwrittenBytes = 0;
  #trimmed = 0;
  /** Each author's head before its first record that the journal can still hand out. */
  readonly #before = new Map<string, Vector[number][1]>();

  readonly #takers: Partial<Record<typeof CLONED[number], (row: Row) => void>> = {
    meta: ({ key, value }) => {
      if (key === "key") this.chunkKey = value as Uint8Array;
      if (key === "trimmed") this.#trimmed = Number(value);
    },
    node: (row) => this.#takeFile(row),
    node_past: (row) => this.#takeFile(row),
    chunk: (row) => this.live.add(row as unknown as LiveChunk, this.chunks.placesOf(row.id as Uint8Array)[0]),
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
    absent: (row) => {
      if (row.later === PURGED) return this.live.addAbsent(row as unknown as Piece, PURGED);
      this.hasAbsent = true;
      this.live.addRoot(row as unknown as Piece);
    },
  };

  constructor(readonly live: LiveChunks, readonly chunks: StoredChunks, readonly isWhole: boolean) {}

  append(bytes: Uint8Array): void {
    this.#unwritten.push(bytes);
    this.#unwrittenBytes += bytes.length;
  }

  /** The full pieces so far, or at the end all. */
  *takePieces(isEnd: boolean): Generator<Uint8Array> {
    const least = isEnd ? 1 : FULL_BYTES;
    if (this.#unwrittenBytes < least) return;
    let rest = concatenate(this.#unwritten);
    for (; rest.length >= least; rest = rest.subarray(FULL_BYTES)) yield rest.subarray(0, FULL_BYTES);
    this.#unwritten = [rest];
    this.#unwrittenBytes = rest.length;
  }

  /** The absent rows name the same chunks, but only files give the order in which other vaults have them. */
  #takeFile({ ino, data }: Row): void {
    if (this.isWhole) return;
    const { content } = unpackNode(Number(ino), data as Uint8Array);
    const { id, depth, size } = content ? decodeDescriptor(content) : EMPTY;
    if (id !== undefined) this.live.addRoot({ id, depth, size });
  }

  floor(): Vector {
    return this.vector.map(([author, last]): Vector[number] => [author, this.#before.get(author) ?? last])
      .filter(([, { number }]) => number > 0);
  }
}

function hexOf(value: Value): string {
  return (value as Uint8Array).toHex();
}
