import { entriesOf, type Seen } from "../calls/readdir.ts";
import type { OpenDirectory, OpenFile } from "../descriptor.ts";
import { Descriptors } from "../descriptors.ts";
import { WasiError } from "../errno.ts";
import { Right } from "../rights.ts";
import type { Resource } from "./value.ts";

/** Lower ids are those of the standard streams. */
const FIRST_ID = 3;

interface FileStream {
  readonly file: OpenFile;
  /** Undefined for a stream that appends. */
  offset: number | undefined;
}

/** A component's open files, their streams, and its listings, by the ids of their handles. */
export class ComponentFiles {
  readonly descriptors = new Descriptors();
  readonly streams = new Map<number, FileStream>();
  readonly listings = new Map<number, Iterator<Seen, undefined>>();
  #nextId = FIRST_ID;

  opened(id: number): OpenFile | OpenDirectory {
    return this.descriptors.get(id) as OpenFile | OpenDirectory;
  }

  directory(id: number): OpenDirectory {
    return this.descriptors.directory(id, 0);
  }

  file(id: number, use: "read" | "write"): OpenFile {
    const file = this.opened(id);
    if (file.kind === "directory") throw new WasiError("ISDIR", `Descriptor ${id} is a directory`);
    if (file.rights & (use === "read" ? Right.FD_READ : Right.FD_WRITE)) return file;
    throw new WasiError("BADF", `Descriptor ${id} was not opened to ${use}`);
  }

  addStream(stream: FileStream): number {
    this.streams.set(this.#nextId, stream);
    return this.#nextId++;
  }

  addListing(directory: OpenDirectory): number {
    this.listings.set(this.#nextId, entriesOf(directory));
    return this.#nextId++;
  }

  drop(resource: Resource, id: number): void {
    if (resource === "descriptor") this.descriptors.close(id);
    else if (resource === "directory-entry-stream") this.listings.delete(id);
    else if (resource === "input-stream" || resource === "output-stream") this.streams.delete(id);
  }
}

export function readStream(stream: FileStream, into: Uint8Array): number {
  const { file, offset = 0 } = stream;
  const count = file.readAt(into, offset);
  stream.offset = offset + count;
  return count;
}

export function writeStream(stream: FileStream, bytes: Uint8Array): number {
  const count = stream.file.writeAt(bytes, stream.offset ?? stream.file.attr().size);
  if (stream.offset !== undefined) stream.offset += count;
  return count;
}
