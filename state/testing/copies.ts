/** Replicas of one volume as VolumeWriters on real folders, with shell-like operations, for tests. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { S, type Timestamp } from "../../9p/mod.ts";
import { ChunkReader, decodeDescriptor, Packs, VerifiedChunks } from "../chunks/mod.ts";
import { type Disk, realDisk } from "../disk/mod.ts";
import { Log } from "../log/mod.ts";
import { encode, type Operation } from "../operation/mod.ts";
import { type FileUse, type HeldFiles, IndexReader, type NodeRow } from "../store/mod.ts";
import { DATABASE, LOG, type News, PACKS } from "../volume/mod.ts";
import { copyFolder, newsFrom } from "./folder_exchange.ts";
import { DatabaseGuard } from "../guard/mod.ts";
import { VolumeWriter } from "../worker/volume_writer.ts";
import { verify } from "../verify/verify.ts";

export const ROOT_INO = 1;
const OPTIONS = { owned: { uid: "me", gid: "us" }, checkpointOperations: 50_000 };
const utf8 = new TextEncoder();

type Words<Kind extends Operation["kind"]> = Omit<Extract<Operation, { kind: Kind }>, "kind" | "by" | "time">;

/** Gives operations their times. */
export interface Clock {
  /** The time of the next operation. */
  time(): Timestamp;
  /** Returns that time and advances the clock. */
  tick(): Timestamp;
}

/** The parts of an open replica. */
export interface Parts {
  readonly disk: Disk;
  readonly guard: DatabaseGuard;
  readonly writer: VolumeWriter;
  readonly log: Log;
}

/** A set of replicas with a shared clock, which advances by a second with each operation. */
export class World implements Clock {
  readonly copies: Copy[] = [];
  sec = 1_700_000_000;

  private constructor(readonly folder: string) {}

  time(): Timestamp {
    return { sec: this.sec, nsec: 0 };
  }

  tick(): Timestamp {
    return { sec: this.sec++, nsec: 0 };
  }

  /**
   * Runs `act` on replicas that all start from the state that `before` creates, and verifies them at the end.
   */
  static async with(
    count: number,
    act: (copies: Copy[], world: World) => void | Promise<void>,
    before: (copy: Copy) => void = () => {},
  ): Promise<void> {
    const world = new World(await Deno.makeTempDir({ prefix: "lux9-copies-" }));
    try {
      const first = new Copy(world, join(world.folder, "0"));
      before(first);
      first.writer.share();
      first.close();
      for (let i = 1; i < count; i++) copyFolder(first.folder, join(world.folder, String(i)));
      for (let i = 0; i < count; i++) world.copies.push(new Copy(world, join(world.folder, String(i))));
      // The higher author wins ties, so this order makes the later replica win.
      world.copies.sort((a, b) => a.incarnation < b.incarnation ? -1 : 1);
      await act(world.copies, world);
      for (const copy of world.copies) copy.check();
    } finally {
      for (const copy of world.copies) copy.close();
      await Deno.remove(world.folder, { recursive: true });
    }
  }
}

/** Gives every replica all records, and checks that they show the same tree. */
export function meet(copies: readonly Copy[]): string[] {
  for (const to of copies) for (const from of copies) to.receive(from);
  for (const copy of copies) copy.check();
  for (const copy of copies.slice(1)) assert.deepEqual(copy.dump(), copies[0].dump());
  return copies[0].tree();
}

/** An exchange as in a mesh: both replicas send at once, and `meanwhile` runs while the records travel. */
export function cross(a: Copy, b: Copy, meanwhile: () => void): void {
  const forA = b.newsFor(a);
  const forB = a.newsFor(b);
  meanwhile();
  a.take(forA);
  b.take(forB);
}

export class Copy {
  protected readonly parts: Parts;
  readonly writer: VolumeWriter;
  readonly index: IndexReader;
  #nextIno: number;
  #nextEid: number;
  #isOpen = true;
  held = new Set<number>();
  /** How the held files that are open for writing are used. */
  readonly uses = new Map<number, FileUse>();

  constructor(readonly clock: Clock, readonly folder: string, parts = openParts(folder)) {
    this.parts = parts;
    this.writer = parts.writer;
    this.index = new IndexReader(join(folder, DATABASE));
    const even = (last: number) => last + last % 2;
    this.#nextIno = even(this.index.lastIno());
    this.#nextEid = even(this.index.lastEid());
  }

  get incarnation(): string {
    return Buffer.from(this.index.meta("incarnation") as Uint8Array).toString("hex");
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.index[Symbol.dispose]();
    this.writer.checkpoint();
    this.writer[Symbol.dispose]();
    this.parts.guard[Symbol.dispose]();
    this.parts.log.close();
  }

  check(): void {
    assert.deepEqual(verify(this.folder, undefined, this.parts.disk).problems, []);
  }

  /** Receives the records that `from` has and this replica lacks. Returns the changed inode numbers. */
  receive(from: Copy): readonly number[] {
    return from === this ? [] : this.take(from.newsFor(this));
  }

  newsFor(to: Copy): News {
    this.writer.share();
    return newsFrom(this.folder, to.folder);
  }

  /** The second half of `receive`. */
  take(news: News): readonly number[] {
    const { number } = this.log("receive", {});
    this.apply();
    assert.deepEqual(this.writer.copy.receive(news, number, this.heldFiles()), []);
    this.index.renew();
    return this.writer.takeChanged();
  }

  protected heldFiles(): HeldFiles {
    return Object.assign(new Set(this.held), { uses: this.uses });
  }

  #reader(): ChunkReader {
    const packs = new Packs(this.parts.disk, PACKS);
    const key = this.index.meta("key") as Uint8Array;
    // Each read makes a new reader, so it gets a small table.
    return new ChunkReader({ packs, index: this.index.chunks, key, checked: new VerifiedChunks(6) });
  }

  log<Kind extends Operation["kind"]>(kind: Kind, words: Words<Kind>): { number: number } {
    const time = this.clock.tick();
    const operation = { kind, by: "me", time, ...words } as unknown as Operation;
    const { type, payload } = encode(operation);
    return this.parts.log.append(type, payload, "bytes" in operation ? operation.bytes : undefined);
  }

  /** Applies the logged operations. */
  apply(): void {
    const damage: string[] = [];
    while (this.writer.applied < this.parts.log.last) this.writer.apply(this.parts.log.last, damage);
    assert.deepEqual(damage, []);
    this.index.renew();
  }

  /** Logs an operation, and applies it unless a batch is open. */
  protected do<Kind extends Operation["kind"]>(kind: Kind, words: Words<Kind>): void {
    this.log(kind, words);
    if (!this.isBatching) this.apply();
  }

  isBatching = false;
  batch(act: () => void): void {
    this.isBatching = true;
    act();
    this.isBatching = false;
    this.apply();
  }

  find(path: string): number | undefined {
    let ino: number | undefined = ROOT_INO;
    for (const name of path.split("/").filter((name) => name !== "")) {
      ino = ino && this.index.edge(ino, name)?.ino;
    }
    return ino;
  }

  at(path: string): number {
    const ino = this.find(path);
    assert.ok(ino, `${path} is there`);
    return ino;
  }

  row(path: string): NodeRow {
    return this.index.node(this.at(path))!;
  }

  place(path: string): { parent: number; name: string } {
    const at = path.lastIndexOf("/");
    return { parent: this.at(path.slice(0, Math.max(at, 0))), name: path.slice(at + 1) };
  }

  mkdir(path: string): number {
    return this.create(path, S.IFDIR | 0o755);
  }

  symlink(path: string, target: string): number {
    return this.create(path, S.IFLNK | 0o777, target);
  }

  /** Creates or overwrites a file. */
  write(path: string, text: string): number {
    const ino = this.find(path);
    if (ino === undefined) return this.writeNew(path, text);
    this.#truncate(ino, 0);
    const bytes = utf8.encode(text);
    this.do("write", { ino, offset: 0, bytes });
    this.do("settle", { ino });
    return ino;
  }

  /** Creates a file, even if the index still shows one with that name. */
  writeNew(path: string, text: string): number {
    const ino = this.create(path, S.IFREG | 0o644);
    this.do("write", { ino, offset: 0, bytes: utf8.encode(text) });
    this.do("settle", { ino });
    return ino;
  }

  /** Creates a file with preserved times, as `cp -p` does. For an even time, as a folder does: by one operation. */
  copy(path: string, text: string, sec: number): void {
    if (sec % 2 === 0 && text !== "") {
      return this.do("file", {
        ino: this.#nextIno += 2,
        eid: this.#nextEid += 2,
        ...this.place(path),
        bytes: utf8.encode(text),
        mode: S.IFREG | 0o600,
        uid: "me",
        gid: "us",
        flags: 0,
        rdev: 0,
        target: "",
        atime: { sec, nsec: 1 },
        mtime: { sec, nsec: 1 },
      });
    }
    const ino = this.create(path, S.IFREG | 0o644);
    this.do("write", { ino, offset: 0, bytes: utf8.encode(text) });
    const time = { sec, nsec: 1 };
    const words = { ino, mode: S.IFREG | 0o600, uid: "me", gid: "us", flags: 0 };
    this.do("attributes", { ...words, atime: time, mtime: time, size: undefined });
    this.do("settle", { ino });
  }

  append(path: string, text: string): void {
    const { ino, size } = this.row(path);
    this.do("write", { ino, offset: size, bytes: utf8.encode(text) });
    this.do("settle", { ino });
  }

  overwrite(path: string, offset: number, text: string): void {
    const ino = this.at(path);
    this.do("write", { ino, offset, bytes: utf8.encode(text) });
    this.do("settle", { ino });
  }

  truncate(path: string, size: number): void {
    const ino = this.at(path);
    this.#truncate(ino, size);
    this.do("settle", { ino });
  }

  #truncate(ino: number, size: number): void {
    const { mode, uid, gid, flags, atime } = this.index.node(ino)!;
    const mtime = this.clock.time();
    this.do("attributes", { ino, mode, uid, gid, flags, atime, mtime, size });
  }

  chmod(path: string, permissions: number): void {
    const { ino, mode, uid, gid, flags, atime, mtime } = this.row(path);
    const words = { ino, uid, gid, flags, atime, mtime, size: undefined };
    this.do("attributes", { ...words, mode: mode & S.IFMT | permissions });
  }

  chown(path: string, uid: string): void {
    const { ino, mode, gid, flags, atime, mtime } = this.row(path);
    this.do("attributes", { ino, mode, uid, gid, flags, atime, mtime, size: undefined });
  }

  touch(path: string, sec: number): void {
    const { ino, mode, uid, gid, flags } = this.row(path);
    const time = { sec, nsec: 1 };
    this.do("attributes", { ino, mode, uid, gid, flags, atime: time, mtime: time, size: undefined });
  }

  setfattr(path: string, name: string, value: string | null): void {
    this.do("xattr", { ino: this.at(path), name, value: value === null ? null : utf8.encode(value) });
  }

  ln(path: string, to: string): void {
    this.link(this.at(path), to);
  }

  /** Also works for an open file without a name. */
  link(ino: number, to: string): void {
    this.do("link", { ino, ...this.place(to), eid: this.#nextEid += 2 });
  }

  rm(path: string): void {
    this.remove(this.at(path), path);
  }

  remove(ino: number, path: string): void {
    this.do("unlink", { ino, ...this.place(path), held: this.held.has(ino) });
  }

  mv(path: string, to: string): void {
    this.move(this.at(path), path, to, this.find(to));
  }

  /** `replaced` is the file that has the target name. */
  move(ino: number, path: string, to: string, replaced?: number): void {
    const { parent: toParent, name: toName } = this.place(to);
    const held = replaced !== undefined && this.held.has(replaced);
    this.do("rename", { ino, ...this.place(path), toParent, toName, eid: this.#nextEid += 2, held });
  }

  snapshot(name: string): number {
    this.do("snapshot", { name });
    return this.index.past.snapshot(name)!.seq;
  }

  create(path: string, mode: number, target = ""): number {
    const ino = this.#nextIno += 2;
    const words = { ino, ...this.place(path), eid: this.#nextEid += 2, mode, target };
    this.do("create", { ...words, uid: "me", gid: "us", flags: 0, rdev: 0 });
    return ino;
  }

  /** All shown entries, now or at transaction `seq`, each directory before its entries. */
  entries(seq?: number): { path: string; row: NodeRow }[] {
    const { past } = this.index;
    const found: { path: string; row: NodeRow }[] = [];
    const list = (ino: number, path: string) => {
      const rows = seq === undefined
        ? this.index.list(ino, 0, 100_000)
        : past.list(ino, seq, 0, 100_000).map((edge) => ({ ...edge, node: past.node(edge.ino, seq)! }));
      for (const { name, node } of rows.sort((a, b) => a.name < b.name ? -1 : 1)) {
        found.push({ path: `${path}${name}`, row: node });
        if (isDirectory(node)) list(node.ino, `${path}${name}/`);
      }
    };
    list(ROOT_INO, "");
    return found;
  }

  read(path: string): string {
    return this.textOf(this.row(path));
  }

  /** A byte range of a file, as text. */
  textOf(row: NodeRow, start = 0, end = row.size): string {
    using reader = disposable(this.#reader());
    return textOf(reader.value, row, start, end);
  }

  /**
   * The missing chunks of a byte range. `withLists` adds the missing lists that locate the rest of the file.
   */
  lacking({ content, size }: NodeRow, start = 0, end = size, withLists = false): Uint8Array[] {
    if (content === null) return [];
    const descriptor = decodeDescriptor(content);
    const { id, depth } = descriptor;
    // Creating a reader takes longer than anything else here.
    if (depth === 0 && id && this.index.chunks.find(id)) return [];
    using reader = disposable(this.#reader());
    return Array.from(reader.value.lacking(descriptor, start, end, withLists), ({ id }) => id);
  }

  /**
   * One line a name: `path/`, `path -> target` or `path = content`. Absent contents appear as their
   * descriptor.
   */
  tree(seq?: number): string[] {
    using reader = disposable(this.#reader());
    const { hasAbsent } = this.index.chunks;
    return this.entries(seq).map(({ path, row }) => {
      if (isDirectory(row)) return `${path}/`;
      if ((row.mode & S.IFMT) === S.IFLNK) return `${path} -> ${row.target}`;
      return `${path} = ${
        hasAbsent && this.lacking(row).length > 0 ? named(row) : textOf(reader.value, row)
      }`;
    });
  }

  /** The tree with all metadata that replicas must agree on. */
  dump(lines = this.tree()): string[] {
    const numbers = new Map<number, number>();
    const told = (row: NodeRow) => {
      const { ino, mode, uid, gid, flags, nlink, size, folders, atime, mtime, ctime } = row;
      if (!numbers.has(ino)) numbers.set(ino, numbers.size);
      const xattrs = this.index.xattrNames(ino).map((name) => `${name}=${this.index.xattr(ino, name)}`);
      const times = [atime, mtime, ctime].map(({ sec, nsec }) => `${sec}.${nsec}`);
      const words = [numbers.get(ino), mode.toString(8), uid, gid, flags, nlink, size, folders];
      return [...words, ...times, ...xattrs].join(" ");
    };
    return [
      told(this.index.node(ROOT_INO)!),
      ...this.entries().map(({ row }, i) => `${lines[i]} | ${told(row)}`),
    ];
  }
}

function openParts(folder: string): Parts {
  Deno.mkdirSync(folder, { recursive: true });
  const disk = realDisk(folder);
  const guard = new DatabaseGuard(disk);
  guard.open(Infinity);
  const writer = new VolumeWriter(disk, folder, OPTIONS, guard);
  const log = new Log(disk, LOG, { after: writer.applied });
  writer.recover(log.last);
  return { disk, guard, writer, log };
}

/** Replaces the author and hash in conflict names with placeholders. */
export function plain(lines: readonly string[]): string[] {
  return lines.map((line) => line.replaceAll(/-[0-9a-f]{8}-[0-9a-f]{8}/g, "-A-H"));
}

function textOf(reader: ChunkReader, { content, size }: NodeRow, start = 0, end = size): string {
  const bytes = new Uint8Array(end - start);
  if (content !== null) reader.read(decodeDescriptor(content), start, bytes);
  return new TextDecoder().decode(bytes);
}

/** A label that is equal for equal contents on every replica, even if they are absent. */
export function named({ content }: NodeRow): string {
  return content === null ? "nothing" : `contents ${Buffer.from(content).toString("hex")}`;
}

export function isRegular({ mode }: NodeRow): boolean {
  return (mode & S.IFMT) === S.IFREG;
}

function isDirectory({ mode }: NodeRow): boolean {
  return (mode & S.IFMT) === S.IFDIR;
}

function disposable<T extends { close(): void }>(value: T): { readonly value: T; [Symbol.dispose](): void } {
  return { value, [Symbol.dispose]: () => value.close() };
}
