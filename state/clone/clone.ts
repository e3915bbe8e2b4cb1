import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, renameSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { CHUNK_MAX, chunkIds, ID_BYTES, type IdOf, PACK_BYTES } from "../chunks/mod.ts";
import { freeNow } from "../../lib/free_now.ts";
import { NineError } from "../../os/mod.ts";
import { type Disk, realDisk } from "../disk/mod.ts";
import { DATABASE, DatabaseGuard, fileIdentity, PACKS } from "../guard/mod.ts";
import { copyKey, KEY_BYTES } from "../record/mod.ts";
import { FORMAT, formatOf, metaOf, openDatabase, RowsReader, run, type Value } from "../store/mod.ts";
import { cloningFolder, FRAME, type Frame, lockFolder } from "../volume/mod.ts";
import { hasContents, isWorthDeferring, noteArriving, noteContents } from "./absent_contents.ts";
import { type LackingFiles, lackingFiles, markAbsent } from "./lacking_contents.ts";
import { type ClonedChunk, ClonedPacks } from "./cloned_packs.ts";
import {
  agreedColumns,
  CHOICE,
  CLONED,
  CLONED_META,
  type ContentsChoice,
  type ExchangeEvent,
  type ExchangeRequest,
  type Head,
  packFrom,
  type PackPosition,
  parseHead,
  parsePack,
  REPLAYED_VERSION,
  STATE,
  versionsToReserve,
} from "../copies/mod.ts";
import { isKeyInUse, secretIn } from "../identity/mod.ts";
import { RowsCheck } from "./rows_check.ts";
import { type Holder, Swarm } from "./swarm.ts";
import { listDirectory } from "../../os/libc/mod.ts";
import { setThin } from "../store/thin_rows.ts";

/** Yields each wanted chunk with its bytes, in the same order. The reader may look ahead, to fetch what comes next. */
export type ReadChunks = (
  wanted: Iterable<ClonedChunk>,
) => AsyncIterable<[ClonedChunk, Uint8Array | undefined]>;

/** The connection to the source replica, on which an exchange is open. */
export interface Source {
  /** The next frames; empty once the connection has ended. Their payloads now belong to the caller. */
  read(signal: AbortSignal): Promise<readonly Frame[]>;
  write(frame: Frame): Promise<void>;
}

/** The replicas that can serve contents in parallel, including the source. */
export interface Holders {
  /** Connects to them. */
  open(): readonly Holder[];
  /**
   * The next message from any holder, or undefined for one that disconnected. Rejects if all are silent for
   * too long.
   */
  read(): Promise<readonly [Holder, Uint8Array | undefined]>;
}

export interface CloneProgress {
  readonly rows: number;
  /** Content bytes received, and their total. */
  readonly bytes: number;
  readonly bytesAll: number;
  /** Everything has arrived and is being checked. */
  readonly isChecking: boolean;
}

export interface Cloned {
  readonly files: number;
  readonly bytes: number;
  /** Chunks that arrived damaged, and must be fetched from another replica. */
  readonly damaged: number;
  /** For a whole clone: the files that the source could not supply. */
  readonly lacking: LackingFiles | undefined;
}

export interface CloneOptions {
  /**
   * With `on-demand`, contents are fetched when they are read, and those that merges need in the first
   * exchange.
   */
  readonly contents?: ContentsChoice;
  /**
   * A whole clone of some size becomes a volume as soon as it has the names. Sessions then fetch its contents file by file,
   * so the first files can be used early. `always` is for a thin folder, whose contents may not fit beside the volume.
   */
  readonly namesFirst?: boolean | "always";
  /**
   * The file with the key that this home's replicas sign with. Without it, the clone gets a key of its own.
   */
  readonly keyFile?: string;
  /** A port to a Worker that has loaded `rows_check_worker.ts` during the dial. Without it, a new one is started. */
  readonly checkPort?: MessagePort;
  /** If given, large contents are fetched from these replicas and not from the source alone. */
  readonly holders?: Holders;
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: CloneProgress) => void;
}

const KEY_FILE = "key";
/** The previous attempt's packs wait in this folder until the database guard is open. */
const EARLIER = "earlier";
/** Received chunks are handed to the check in steps of this many bytes. */
const CHECKED_AT_ONCE = 8 * 1024 * 1024;
/** Also covers the largest list of chunks. */
const CHUNK_BYTES_MAX = 16 * CHUNK_MAX;
/** No pack is this long. Checks store offsets in 30 bits. */
const OFFSET_END = 2 ** 30;
/**
 * Little data, or small chunks, arrive faster in the source's one stream than by a request for each chunk.
 */
const SWARM_BYTES_MIN = 16 * 1024 * 1024;
const SWARM_MEAN_BYTES_MIN = 16 * 1024;
/** A position past all packs, which tells the source to send none. */
const BEHIND_ALL_PACKS: PackPosition = { pack: 2 ** 32 - 1, offset: 0 };

/**
 * Creates a replica of the source's volume in `folder`, which must be missing or empty. The clone is built
 * beside the folder, and becomes a volume by one rename once it is complete and checked. After an
 * interruption, the next attempt reuses the received contents and the key that the source admitted.
 */
export async function receiveClone(
  folder: string,
  source: Source,
  {
    contents = "whole",
    namesFirst = false,
    keyFile,
    checkPort,
    holders,
    signal = new AbortController().signal,
    onProgress = () => {},
  }: CloneOptions = {},
): Promise<Cloned> {
  using clone = new Clone(folder, contents, keyFile, checkPort);
  clone.mayDeferContents = namesFirst;
  const request: Partial<ExchangeRequest> = { do: "clone", key: clone.key, contents };
  await source.write({ kind: FRAME.word, payload: new TextEncoder().encode(JSON.stringify(request)) });
  let event: ExchangeEvent | undefined;
  while (!clone.isWhole) {
    const frames = await source.read(signal);
    if (frames.length === 0) {
      const reason = event !== undefined && "failed" in event ? event.failed : "the other copy disconnected";
      throw new NineError("EIO", `The clone is incomplete: ${reason}`);
    }
    for (const { kind, payload } of frames) {
      if (kind === FRAME.word) event = JSON.parse(new TextDecoder().decode(payload)) as ExchangeEvent;
      else clone.take(payload);
      // A piece of a pack is written by now. A piece of rows may end within a row, and is then read again.
      if (kind === FRAME.message && payload[0] === STATE.pack) freeNow(payload);
    }
    onProgress(clone.progress(false));
    if (!clone.isAsking) continue;
    const onTurn = () => {
      signal.throwIfAborted();
      onProgress(clone.progress(false));
    };
    const from = await clone.contentsFrom(onTurn);
    // The contents of an earlier attempt count from now on, however long the next piece takes.
    onTurn();
    const swarms = holders !== undefined && from !== BEHIND_ALL_PACKS && clone.isWorthSwarm;
    await source.write({ kind: FRAME.message, payload: packFrom(swarms ? BEHIND_ALL_PACKS : from) });
    if (swarms) await clone.swarm(from, holders, onTurn);
  }
  onProgress(clone.progress(true));
  return await clone.finish();
}

/** A replica under construction. */
export class Clone implements Disposable {
  readonly #folder: string;
  /** The folder in which the clone is built. */
  readonly #work: string;
  readonly #lock: Deno.FsFile;
  readonly #secret: Uint8Array;
  readonly #guard: DatabaseGuard;
  readonly #disk: Disk;
  #db: DatabaseSync | undefined;
  readonly #inserts: StatementSync[] = [];
  readonly #indexes: string[] = [];
  #head: Head | undefined;
  #reader: RowsReader | undefined;
  #rows = 0;
  readonly #packs: ClonedPacks;
  readonly #check: RowsCheck;
  /** Bytes received since the check was last notified. */
  #unchecked = 0;
  #isAsked = false;
  #isWhole = false;
  /** See `CloneOptions.namesFirst`. */
  mayDeferContents: boolean | "always" = false;
  #defersContents = false;
  /** Keys to admit although the received state does not list them. Set by a restore, which has no source to do that. */
  admitted: readonly Uint8Array[] | undefined;
  /** Set by a restore that will replay this many records. */
  replayedRecords: number | undefined;

  constructor(folder: string, readonly contents: ContentsChoice, keyFile?: string, checkPort?: MessagePort) {
    this.#folder = folder;
    if (existsSync(folder) && listDirectory(folder).length > 0) {
      throw new NineError("EEXIST", `${folder} is not empty: a clone needs a new folder`);
    }
    const work = this.#work = cloningFolder(folder);
    this.#disk = realDisk(work);
    this.#lock = lockFolder(work);
    try {
      this.#secret = secretFor(work, keyFile);
      const [packs, earlier] = [PACKS, EARLIER].map((name) => join(work, name));
      // The guard refuses a folder that has packs but no database, so move them aside.
      if (existsSync(packs)) renameSync(packs, earlier);
      for (const each of listDirectory(work)) {
        if (![KEY_FILE, EARLIER, "lock"].includes(each)) rmSync(join(work, each), { recursive: true });
      }
      this.#guard = new DatabaseGuard(this.#disk);
      this.#guard.open(0);
      // An on-demand clone does not use the previous attempt's packs.
      if (contents !== "whole") rmSync(earlier, { recursive: true, force: true });
      else if (existsSync(earlier)) renameSync(earlier, packs);
      this.#packs = new ClonedPacks(this.#disk);
      this.#check = new RowsCheck(checkPort);
    } catch (thrown) {
      this.#lock.close();
      throw thrown;
    }
  }

  /** The public key for the source to admit, in hexadecimal. */
  get key(): string {
    return copyKey(this.#secret).publicKey.toHex();
  }

  get isWhole(): boolean {
    return this.#isWhole;
  }

  progress(isChecking: boolean): CloneProgress {
    return { rows: this.#rows, bytes: this.#packs.bytes, bytesAll: this.#head?.bytes ?? 0, isChecking };
  }

  /** Handles a message from the source. Throws EINVAL if it breaks the protocol. */
  take(message: Uint8Array): void {
    if (this.#isWhole) throw new NineError("EINVAL", "A message arrived after the last one");
    if (this.#head === undefined) return this.#begin(parseHead(message));
    const kind = message[0];
    if (kind === STATE.rows) {
      this.#reader!.add(message.subarray(1));
      if (this.#reader!.isEnded) this.#endRows();
    } else if (kind === STATE.pack && this.#isAsked) this.#putPack(parsePack(message));
    else if (kind === STATE.end && this.#reader!.isEnded && !this.isAsking) this.#isWhole = true;
    else throw new NineError("EINVAL", `A message of the unknown or unexpected kind ${kind} arrived`);
  }

  #putPack(piece: PackPosition & { readonly bytes: Uint8Array }, gapMax?: number): void {
    this.#packs.put(piece, gapMax);
    this.#unchecked += piece.bytes.byteLength;
    if (this.#unchecked < CHECKED_AT_ONCE) return;
    this.#unchecked = 0;
    this.#check.reached({ pack: piece.pack, end: piece.offset + piece.bytes.byteLength });
  }

  /** Whether all rows have arrived, and the source waits to hear where to start sending packs. */
  get isAsking(): boolean {
    return this.contents === "whole" && !this.#isAsked && this.#reader?.isEnded === true;
  }

  get hasAllRows(): boolean {
    return this.#reader?.isEnded === true;
  }

  /** The position from which packs are needed, since an earlier attempt may have received some. */
  async contentsFrom(onTurn: () => void): Promise<PackPosition> {
    this.#isAsked = true;
    if (this.#defersContents) {
      // The packs of an earlier attempt would only take space.
      await this.#packs.keep([], this.#idOf(), onTurn);
      // Only the source's last message is left, which is not worth a round trip.
      this.#isWhole = true;
      return BEHIND_ALL_PACKS;
    }
    return await this.#packs.keep(this.#chunksFrom({ pack: 0, offset: 0 }), this.#idOf(), onTurn);
  }

  /** Whether the remaining contents would arrive faster from several replicas. */
  get isWorthSwarm(): boolean {
    const { mean } = this.#db!.prepare("SELECT avg(length) AS mean FROM chunk").get() as { mean: number };
    return this.#head!.bytes - this.#packs.bytes >= SWARM_BYTES_MIN && mean >= SWARM_MEAN_BYTES_MIN;
  }

  /**
   * Fetches the chunks from that position on, and stores each at the source's offset. Throws EIO if no holder
   * has one.
   */
  async swarm(from: PackPosition, holders: Holders, onTurn: () => void): Promise<void> {
    // The source's packs may have gaps where it has freed chunks.
    const put = (chunk: ClonedChunk, bytes: Uint8Array) => this.#putPack({ ...chunk, bytes }, PACK_BYTES);
    const chunks = this.#chunksFrom(from);
    try {
      const swarm = new Swarm(chunks, holders.open(), this.#idOf(), put);
      while (!swarm.advance()) {
        onTurn();
        swarm.receive(...await holders.read());
      }
    } finally {
      chunks.return();
    }
  }

  /** Takes every chunk from `read`. One that it lacks is stored as zeros, which the check marks as absent. */
  async fill(read: ReadChunks): Promise<void> {
    for await (const [chunk, bytes] of read(this.#chunksFrom(await this.contentsFrom(() => {})))) {
      const isSound = bytes?.length === chunk.length;
      this.#putPack({ ...chunk, bytes: isSound ? bytes : new Uint8Array(chunk.length) }, OFFSET_END);
    }
  }

  *#chunksFrom({ pack, offset }: PackPosition): Generator<ClonedChunk, void> {
    const query = this.#db!.prepare(
      "SELECT id, pack, offset, length FROM chunk WHERE (pack, offset) >= (?, ?) ORDER BY pack, offset",
    );
    yield* query.iterate(pack, offset) as unknown as Iterable<ClonedChunk>;
  }

  #idOf(): IdOf {
    return chunkIds(metaOf(this.#db!, "key") as Uint8Array);
  }

  /** Turns the clone into a volume. Throws EIO and leaves no volume if the received data is unsound. */
  async finish(): Promise<Cloned> {
    const db = this.#db!;
    await this.#packs.finish();
    await this.#check.free();
    this.#checkEnds(db);
    const applied = this.#takeIdentity(db);
    run(db, "PRAGMA journal_mode = WAL");
    run(db, "PRAGMA synchronous = NORMAL");
    run(db, "BEGIN IMMEDIATE");
    // If another replica in this home signs with the same key, store no place. The clone then looks like a
    // copied volume, and gets its own key at its first start.
    const isSecond = isKeyInUse({
      folder: this.#folder,
      volume: this.#head!.volume,
      secret: this.#secret,
    });
    db.prepare("INSERT OR REPLACE INTO meta(key, value) VALUES('place', ?)")
      .run(isSecond ? "" : fileIdentity(join(this.#work, DATABASE)));
    // Otherwise exchanges would fill the packs until the thin folder is added.
    const isForThin = this.#defersContents && this.mayDeferContents === "always";
    if (isForThin && formatOf(db) === FORMAT) setThin(db, true);
    if (!this.#getsPacks) noteContents(db);
    if (this.#defersContents) noteArriving(db);
    run(db, "COMMIT");
    const { problems, damaged } = await this.#check.found(this.#work);
    if (problems.length > 0) {
      throw new NineError(
        "EIO",
        `The received copy is damaged (${problems.length} problems): ${problems[0]}`,
      );
    }
    // Mark chunks that arrived damaged as absent, so that any peer can supply them.
    run(db, "BEGIN IMMEDIATE");
    markAbsent(db, this.#disk, damaged);
    run(db, "COMMIT");
    const lacking = this.#getsPacks ? lackingFiles(db, this.#disk) : undefined;
    this.#guard.beforeCheckpoint();
    run(db, "PRAGMA wal_checkpoint(TRUNCATE)");
    const database = this.#disk.open(DATABASE);
    database.syncBlocking();
    this.#guard.rebuild();
    this.#guard.afterCheckpoint(applied);
    this.#db = undefined;
    this.#guard.aroundClose(() => db.close(), applied);
    database.close();
    this.#guard[Symbol.dispose]();
    rmSync(join(this.#work, KEY_FILE));
    this.#disk.syncFolderBlocking("");
    if (existsSync(this.#folder)) rmdirSync(this.#folder);
    renameSync(this.#work, this.#folder);
    realDisk(dirname(this.#folder)).syncFolderBlocking("");
    return { files: this.#head!.files, bytes: this.#packs.bytes, damaged: damaged.length, lacking };
  }

  [Symbol.dispose](): void {
    this.#check[Symbol.dispose]();
    this.#packs[Symbol.dispose]();
    this.#db?.close();
    this.#guard[Symbol.dispose]();
    this.#lock.close();
  }

  #begin(head: Head): void {
    const columns = agreedColumns(head, CLONED);
    const db = this.#db = openDatabase(join(this.#work, DATABASE));
    this.#head = head;
    // No durability is needed yet: a failed clone's database is discarded.
    run(db, "PRAGMA journal_mode = OFF");
    run(db, "PRAGMA synchronous = OFF");
    const indexes = db.prepare("SELECT name, sql FROM sqlite_schema WHERE type = 'index' AND sql IS NOT NULL")
      .all();
    for (const { name, sql } of indexes as { name: string; sql: string }[]) {
      run(db, `DROP INDEX ${name}`);
      this.#indexes.push(sql);
    }
    for (const [i, table] of CLONED.entries()) {
      const places = columns[i].map(() => "?").join(", ");
      this.#inserts.push(db.prepare(`INSERT INTO ${table}(${columns[i].join(", ")}) VALUES(${places})`));
    }
    this.#reader = new RowsReader(
      columns.map(({ length }) => length),
      (table, values) => this.#row(table, values),
    );
    run(db, "BEGIN");
  }

  #row(table: number, values: Value[]): void {
    this.#rows++;
    // A stored state has the rows of chunks, whatever this replica has chosen.
    if (CLONED[table] === "chunk" && this.contents !== "whole") return;
    if (CLONED[table] === "meta" && !isMeta(values)) {
      throw new NineError(
        "EINVAL",
        `The other copy sent ${JSON.stringify(values[0])}, which was not requested`,
      );
    }
    try {
      this.#inserts[table].run(...values);
    } catch (thrown) {
      throw new NineError(
        "EINVAL",
        `A row of ${CLONED[table]} that arrived is invalid: ${(thrown as Error).message}`,
      );
    }
  }

  #endRows(): void {
    const db = this.#db!;
    for (const sql of this.#indexes) run(db, sql);
    run(db, "COMMIT");
    if (metaOf(db, "volume") !== this.#head!.volume) {
      throw new NineError("EINVAL", "The other copy sent two volume identities");
    }
    if (metaOf(db, "key") === undefined) {
      throw new NineError("EINVAL", "The other copy did not send the key that names chunks");
    }
    const admit = db.prepare("INSERT OR IGNORE INTO copy(key, since) VALUES(?, unixepoch())");
    for (const key of this.admitted ?? []) admit.run(key);
    const isAdmitted = this.admitted !== undefined ||
      db.prepare("SELECT 1 FROM copy WHERE key = ?").get(copyKey(this.#secret).publicKey) !== undefined;
    if (!isAdmitted) {
      throw new NineError("EINVAL", "The other copy did not add this one to the volume");
    }
    this.#checkChunks(db);
    const isResumed = listDirectory(join(this.#work, PACKS)).length > 0;
    this.#defersContents = this.mayDeferContents === "always"
      ? hasContents(db)
      : this.mayDeferContents && !isResumed && isWorthDeferring(db);
    if (this.#defersContents) run(db, "DELETE FROM chunk");
    if (this.#getsPacks) this.#check.begin(this.#work);
  }

  get #getsPacks(): boolean {
    return this.contents === "whole" && !this.#defersContents;
  }

  /**
   * Checks the types and ranges of the chunk rows. The chunks' bytes are checked against their ids as they
   * arrive, whatever the rows' checksums say.
   */
  #checkChunks(db: DatabaseSync): void {
    const { wrong } = db.prepare(
      "SELECT count(*) AS wrong FROM chunk WHERE typeof(id) <> 'blob' OR length(id) <> ? OR typeof(offset) <> 'integer' " +
        "OR typeof(length) <> 'integer' OR offset < 0 OR length <= 0 OR length > ? OR typeof(pack) <> 'integer' OR keyId <> 0 " +
        "OR offset >= ? OR typeof(sum) NOT IN ('integer', 'null') OR sum NOT BETWEEN -2147483648 AND 2147483647",
    ).get(ID_BYTES, CHUNK_BYTES_MAX, OFFSET_END) as { wrong: number };
    if (wrong > 0) throw new NineError("EINVAL", `The other copy sent ${wrong} invalid chunk entries`);
  }

  /** Checks that every chunk row points into received bytes. */
  #checkEnds(db: DatabaseSync): void {
    const packs = db.prepare("SELECT pack, max(offset + length) AS end FROM chunk GROUP BY pack").all();
    for (const { pack, end } of packs as { pack: number; end: number }[]) {
      if (end <= this.#packs.end(pack)) continue;
      throw new NineError("EINVAL", `Chunk entries refer to bytes that did not arrive, as in pack ${pack}`);
    }
  }

  /** Gives the clone its own incarnation and key. Returns the number of the last applied operation. */
  #takeIdentity(db: DatabaseSync): number {
    const put = db.prepare("INSERT OR REPLACE INTO meta(key, value) VALUES(?, ?)");
    put.run("incarnation", new Uint8Array(randomBytes(8)));
    put.run("secret", this.#secret);
    if (this.contents !== "whole") put.run(CHOICE, this.contents);
    const applied = (metaOf(db, "applied") ?? 0) as number;
    if (this.replayedRecords === undefined) return applied;
    const skippedTo = applied + versionsToReserve(this.replayedRecords);
    put.run(REPLAYED_VERSION, applied);
    put.run("applied", skippedTo);
    return skippedTo;
  }
}

/** The previous attempt's key, which the source has already admitted, or else the home's. */
function secretFor(work: string, keyFile: string | undefined): Uint8Array {
  const path = join(work, KEY_FILE);
  if (existsSync(path)) {
    const secret = new Uint8Array(readFileSync(path));
    if (secret.byteLength === KEY_BYTES) return secret;
  }
  const secret = secretIn(keyFile);
  writeFileSync(path, secret, { mode: 0o600 });
  return secret;
}

function isMeta([key, value]: Value[]): boolean {
  if (!(CLONED_META as readonly Value[]).includes(key)) return false;
  if (key === "volume") return typeof value === "string";
  if (key === "key") return value instanceof Uint8Array && value.byteLength === 32;
  if (key === "kept") return value instanceof Uint8Array && value.byteLength % 8 === 0;
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}
