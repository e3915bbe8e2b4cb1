import { NineError, O, S, then } from "../../../../9p/interface/mod.ts";
import type { MaybePromise } from "../../../../9p/mod.ts";
import { BLOCK_BYTES, changedMeanwhile, parseTime, split } from "../entry.ts";
import type { Attributes, Entry } from "../types.ts";
import { entryOf, type Found, type Held, type TreeFiles } from "./tree_files.ts";
import { GROWING_XATTR, packGrowingMark } from "../../../../state/store/growing_mark.ts";
import { bytesOf, type Chunks } from "../../../../state/ingest/mod.ts";

/** Where the contents of a `put` come from. */
export type Source =
  /** `earlier` becomes a version before them. */
  | { readonly bytes: Uint8Array; readonly earlier?: Uint8Array }
  | { readonly target: string }
  | { readonly chunks: Chunks }
  | { readonly part: string; readonly size: number }
  /** Another name of the same file. */
  | { readonly link: string; readonly stamp: string };

/** The size and time of a version that is to be marked as still being written. */
export type Growing = Pick<Entry, "size" | "mtime">;

/** A change fails with ESTALE unless the path has the stamp `expected`. `put` and `mkdir` without one need a free name. */
export type TreeChange =
  & { readonly path: string; readonly expected?: string }
  & (
    | { readonly op: "mkdir" | "attributes"; readonly attributes: Attributes }
    | {
      readonly op: "put";
      readonly source: Source;
      readonly attributes: Attributes;
      readonly growing?: Growing;
    }
    | {
      readonly op: "patch";
      readonly blocks: ReadonlyMap<number, Uint8Array>;
      readonly size: number;
      readonly attributes: Attributes;
      readonly growing?: Growing;
    }
    | { readonly op: "rename"; readonly from: string }
    | { readonly op: "remove" }
    /** Removes the mark of a growing file. */
    | { readonly op: "unmark" }
  );

type Change<Op> = TreeChange & { readonly op: Op };

const NO_BYTES = new Uint8Array();

interface Part extends Held {
  handle: unknown;
  /** The length of the chunks that were appended. */
  size: number;
  /** The volume took its bytes and times with its creation. */
  isWhole?: boolean;
}

/** Changes the tree on behalf of a folder. A file is replaced by a rename, so readers and crashes see all of it or nothing. */
export class TreeWriter {
  /** True while the server is being called, so that the events of these changes can be told from others. */
  isActing = false;
  readonly #files: TreeFiles;
  /** The number of running puts, each of which may have a temporary file. */
  #puts = 0;
  /** The parts that are being filled, or wait for their `put`, by name. */
  readonly #parts = new Map<string, Part | undefined>();

  constructor(files: TreeFiles) {
    this.#files = files;
  }

  /** `dir` is the directory of the change's path. */
  async apply(dir: object, change: TreeChange): Promise<Entry | undefined> {
    const [dirPath, given] = split(change.path);
    const { server, call } = this.#files;
    const name = this.#files.nameOf(dirPath, given);
    let node: object;
    switch (change.op) {
      case "remove":
        await this.#ifUnchanged(dir, name, change, (found) => server.remove!(found.node, call));
        return undefined;
      case "mkdir":
        node = await this.#act(() =>
          server.make!(dir, name, this.#creation(S.IFDIR, change.attributes), call)
        );
        await this.#set(node, { xattrs: change.attributes.xattrs }, true);
        break;
      case "attributes":
      case "unmark": {
        using held = await this.#ifUnchanged(dir, name, change, ({ node }) => this.#files.hold(node));
        const { version } = server.qid(held.node);
        if (change.op === "unmark") await this.#unmark(held.node);
        else await this.#set(held.node, change.attributes, false);
        const entry = await this.#result(dir, name, held.node, version);
        return entry.kind === "file" ? (await this.#files.withXattrs(held.node, entry)).entry : entry;
      }
      case "rename":
        node = await this.#files.at(change.from, async (node) => {
          await this.#act(() => server.rename!(node, dir, name, true, call));
          return node;
        });
        break;
      case "patch":
        return await this.#patch(dir, name, change);
      case "put":
        this.#puts++;
        return await this.#put(dir, name, change).finally(() => this.#puts--);
    }
    return await this.#result(dir, name, node, server.qid(node).version);
  }

  async #put(dir: object, name: string, change: Change<"put">): Promise<Entry | undefined> {
    const { server, call } = this.#files;
    const { source, attributes, expected } = change;
    // One operation fills a new file. A crash can leave it empty, and an empty file never wins against the folder's.
    const isDirect = expected === undefined && ("bytes" in source || "chunks" in source);
    using part = await this.#begin(dir, isDirect ? name : this.#partName(), change);
    let version: number;
    try {
      if ("chunks" in source) await this.#append(part, source.chunks, false);
      else if ("part" in source) {
        await this.#act(() => server.setattr!(part.node, { size: source.size }, part.handle, call));
      } else if (part.isWhole) await this.#announceWrite(part);
      else if ("bytes" in source) {
        if (source.earlier) await this.#writeVersion(part, source.earlier);
        await this.#write(part.node, part.handle, 0, source.bytes);
      }
      version = server.qid(part.node).version;
      const mode = "part" in source ? attributes.mode : undefined;
      const mtime = part.isWhole ? undefined : attributes.mtime;
      if (change.growing) await this.#mark(part.node, change.growing);
      if (!("link" in source)) await this.#set(part.node, { mode, mtime, xattrs: attributes.xattrs }, true);
      await this.#closePart(part);
      const rename = (noReplace: boolean) => server.rename!(part.node, dir, name, noReplace, call);
      if (expected !== undefined) await this.#ifUnchanged(dir, name, change, () => rename(false));
      else if (!isDirect) await this.#act(() => rename(true));
    } catch (thrown) {
      await this.#remove(part);
      throw thrown;
    }
    return { ...await this.#result(dir, name, part.node, version), growing: change.growing && "here" };
  }

  /** Makes the file of a `put` under this name, or takes its part. */
  async #begin(dir: object, name: string, { source, attributes, path }: Change<"put">): Promise<Part> {
    const { server, call } = this.#files;
    if ("part" in source) {
      const part = this.#part(source.part);
      this.#parts.delete(source.part);
      return part;
    }
    if ("target" in source) {
      const what = { ...this.#creation(S.IFLNK, {}), target: source.target };
      return this.#hold(await this.#act(() => server.make!(dir, name, what, call)));
    }
    if ("link" in source) {
      await this.#files.at(source.link, (node, attr) => {
        if (entryOf(attr).stamp !== source.stamp) throw changedMeanwhile(path);
        return this.#act(() => server.link!(node, dir, name, call));
      });
      return this.#hold(await server.walk(dir, name, call));
    }
    return await this.#create(
      dir,
      name,
      attributes,
      "bytes" in source && !source.earlier ? source.bytes : undefined,
    );
  }

  /** Writes a few blocks in place, which spares the volume from reading the rest again. */
  async #patch(dir: object, name: string, change: Change<"patch">): Promise<Entry | undefined> {
    const { server, call } = this.#files;
    const { bavail, bsize } = await server.statfs!(dir, call);
    // A write that fails halfway would leave a mixed version.
    if (bavail * bsize < 2 * change.blocks.size * BLOCK_BYTES) {
      throw new NineError("ENOSPC", "The volume's disk or quota is full");
    }
    const { node, handle } = await this.#ifUnchanged(
      dir,
      name,
      change,
      ({ node }) => then(server.open!(node, O.WRONLY, call), (handle) => ({ node, handle })),
    );
    using _held = this.#files.hold(node);
    let version: number;
    try {
      // The open may have waited.
      if (entryOf(await server.getattr(node, handle, call)).stamp !== change.expected) {
        throw changedMeanwhile(change.path);
      }
      for (const [block, bytes] of change.blocks) await this.#write(node, handle, block * BLOCK_BYTES, bytes);
      await this.#act(() => server.setattr!(node, { size: change.size }, handle, call));
      version = server.qid(node).version;
      await (change.growing ? this.#mark(node, change.growing) : this.#unmark(node));
      await this.#set(node, change.attributes, false);
    } finally {
      await this.#act(() => server.close!(node, handle, call));
    }
    return { ...await this.#result(dir, name, node, version), growing: change.growing && "here" };
  }

  async #mark(node: object, { size, mtime }: Growing): Promise<void> {
    const { server, call, writer } = this.#files;
    const mark = packGrowingMark({ size, mtime: parseTime(mtime) }, writer);
    await this.#act(() => server.setxattr!(node, GROWING_XATTR, mark, 0, call));
  }

  async #unmark(node: object): Promise<void> {
    const { server, call } = this.#files;
    if (!(await server.listxattr!(node, call)).includes(GROWING_XATTR)) return;
    await this.#act(() => server.setxattr!(node, GROWING_XATTR, null, 0, call));
  }

  /** Checks the stamp and acts in one turn of the event loop, so that no merge of another copy's changes comes between. */
  async #ifUnchanged<T>(
    dir: object,
    name: string,
    { path, expected }: TreeChange,
    act: (found: Found) => MaybePromise<T>,
  ): Promise<T> {
    const { volume } = this.#files;
    for (let ready = volume.ready(); ready !== undefined; ready = volume.ready()) await ready;
    return await then(this.#files.find(dir, name), (found) => {
      if (!found || expected !== undefined && entryOf(found.attr).stamp !== expected) {
        throw changedMeanwhile(path);
      }
      if (volume.isBeingWritten(found.node)) {
        throw new NineError("EAGAIN", `${path} is being written in the tree`);
      }
      return this.#act(() => act(found));
    });
  }

  /** If somebody else has changed the file already, its stamp is left out, so that the engine reads it. */
  async #result(dir: object, name: string, node: object, version: number): Promise<Entry> {
    const { server, call } = this.#files;
    const found = await this.#files.find(dir, name);
    const entry = entryOf(found?.attr ?? await server.getattr(node, undefined, call));
    const isOurs = found?.attr.qid.path === server.qid(node).path && entry.version === version;
    return isOurs ? entry : { ...entry, stamp: "", version: undefined };
  }

  async #set(node: object, { mode, mtime, xattrs }: Attributes, isNew: boolean): Promise<void> {
    const { server, call } = this.#files;
    if (xattrs !== undefined) {
      const old = isNew ? [] : await this.#files.xattrNames(node);
      for (const [name, value] of new Map([...old.map((name) => [name, null] as const), ...xattrs])) {
        await this.#act(() => server.setxattr!(node, name, value, 0, call));
      }
    }
    if (mode === undefined && mtime === undefined) return;
    const change = { mode, mtime: mtime === undefined ? undefined : parseTime(mtime) };
    await this.#act(() => server.setattr!(node, change, undefined, call));
  }

  async beginPart(path: string): Promise<string> {
    using dir = await this.#files.directory(split(path)[0]);
    const name = this.#partName();
    // A pass may list the directory meanwhile.
    this.#parts.set(name, undefined);
    try {
      this.#parts.set(name, await this.#create(dir.node, name, { mode: 0o600 }));
      return name;
    } catch (thrown) {
      this.#parts.delete(name);
      throw thrown;
    }
  }

  async writePart(name: string, offset: number, bytes: Uint8Array): Promise<void> {
    const { node, handle } = this.#part(name);
    await this.#write(node, handle, offset, bytes);
  }

  appendToPart(name: string, chunks: Chunks, isMore: boolean): Promise<void> {
    return this.#append(this.#part(name), chunks, isMore);
  }

  async #append(part: Part, chunks: Chunks, isMore: boolean): Promise<void> {
    // A thin folder's later tables go without it, since a write would make the volume copy the earlier chunks.
    if (!chunks.source || part.size === 0) await this.#announceWrite(part);
    await this.#files.volume.appendChunks(part.node, { ...chunks, offset: part.size, isMore });
    part.size += bytesOf(chunks.table);
  }

  /** For bytes that reach the volume another way: an empty write passes policies and borrows, and has an event. */
  #announceWrite({ node, handle }: Part): MaybePromise<number> {
    const { server, call } = this.#files;
    return this.#act(() => server.write!(node, handle, 0, NO_BYTES, call));
  }

  async dropParts(): Promise<void> {
    for (const name of this.#parts.keys()) await this.dropPart(name);
  }

  async dropPart(name: string): Promise<void> {
    using part = this.#parts.get(name);
    this.#parts.delete(name);
    if (part) await this.#remove(part);
  }

  /** Removes an unfinished file. If that fails, a later listing does it. */
  async #remove(part: Part): Promise<void> {
    const { server, call } = this.#files;
    // Without a name, its contents get no version.
    for (
      const step of [() => this.#act(() => server.remove!(part.node, call)), () => this.#closePart(part)]
    ) {
      // The part is given up already, and a later listing removes one that stays.
      await Promise.try(step).catch(() => {});
    }
  }

  /** Whether this folder on this node made the temporary file, and does not use it now. */
  isLeftPart(name: string): boolean {
    return name.startsWith(".lux9-part-") && !this.#parts.has(name) && this.#puts === 0 &&
      name.startsWith(this.#partPrefix());
  }

  #partPrefix(): string {
    return `.lux9-part-${this.#files.writer}`;
  }

  #partName(): string {
    return this.#partPrefix() + crypto.randomUUID().slice(0, 8);
  }

  async #create(dir: object, name: string, attributes: Attributes, bytes?: Uint8Array): Promise<Part> {
    const { server, call } = this.#files;
    let isWhole = false;
    const mtime = attributes.mtime === undefined ? undefined : parseTime(attributes.mtime);
    const what = {
      ...this.#creation(S.IFREG, attributes),
      whole: bytes && { bytes, mtime, stored: () => void (isWhole = true) },
    };
    const { node, handle } = await this.#act(() => server.create!(dir, name, what, O.WRONLY, call));
    return Object.assign(this.#hold(node, handle), { isWhole });
  }

  /** Gives the part a version with these bytes, and empties it again. */
  async #writeVersion(part: Part, bytes: Uint8Array): Promise<void> {
    const { server, call } = this.#files;
    await this.#write(part.node, part.handle, 0, bytes);
    await this.#closePart(part);
    part.handle = await this.#act(() => server.open!(part.node, O.WRONLY | O.TRUNC, call));
  }

  #hold(node: object, handle?: unknown): Part {
    return Object.assign(this.#files.hold(node), { handle, size: 0 });
  }

  #part(name: string): Part {
    const part = this.#parts.get(name);
    if (part === undefined) throw new NineError("ESTALE", "The copy into the tree was interrupted");
    return part;
  }

  async #closePart(part: Part): Promise<void> {
    const { server, call } = this.#files;
    const { node, handle } = part;
    part.handle = undefined;
    if (handle !== undefined) await this.#act(() => server.close!(node, handle, call));
  }

  async #write(node: object, handle: unknown, offset: number, bytes: Uint8Array): Promise<void> {
    const { server, call } = this.#files;
    for (let done = 0; done < bytes.length;) {
      done += await this.#act(() => server.write!(node, handle, offset + done, bytes.subarray(done), call));
    }
  }

  #creation(type: number, { mode = 0o777 }: Attributes) {
    return { mode: type | mode, uid: this.#files.call.user.name };
  }

  #act<T>(act: () => T): T {
    this.isActing = true;
    try {
      return act();
    } finally {
      this.isActing = false;
    }
  }
}
