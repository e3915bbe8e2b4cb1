import type { Buffer } from "node:buffer";
import { inflateRawSync } from "node:zlib";
import { NineError } from "../../os/mod.ts";

const MEMBER_BYTES_MAX = 256 * 1024 * 1024;
const STORED = 0;
/** The offsets of fields in the end record, in an entry of the central directory, and in a local header. */
const END = { count: 10, directory: 16 };
const ENTRY = {
  method: 10,
  size: 20,
  nameLength: 28,
  extraLength: 30,
  commentLength: 32,
  header: 42,
  name: 46,
};
const HEADER = { nameLength: 26, extraLength: 28, name: 30 };

/** The contents of one member of a zip archive below 4 GiB. Its CRC is not checked, since callers have a pinned hash. */
export function zipMember(zip: Buffer, name: string): Uint8Array {
  try {
    const end = zip.lastIndexOf("PK\x05\x06");
    if (end < 0) throw new NineError("EINVAL", "it is not a whole zip archive");
    let entry = zip.readUInt32LE(end + END.directory);
    for (let left = zip.readUInt16LE(end + END.count); left > 0; left--) {
      const nameEnd = entry + ENTRY.name + zip.readUInt16LE(entry + ENTRY.nameLength);
      if (zip.toString("utf8", entry + ENTRY.name, nameEnd) === name) return contentsOf(zip, entry);
      entry = nameEnd + zip.readUInt16LE(entry + ENTRY.extraLength) +
        zip.readUInt16LE(entry + ENTRY.commentLength);
    }
    throw new NineError("ENOENT", "it has no such member");
  } catch (thrown) {
    throw new NineError(
      "EINVAL",
      `The download is damaged, so ${name} cannot be unpacked: ${(thrown as Error).message}`,
    );
  }
}

function contentsOf(zip: Buffer, entry: number): Uint8Array {
  const header = zip.readUInt32LE(entry + ENTRY.header);
  const start = header + HEADER.name + zip.readUInt16LE(header + HEADER.nameLength) +
    zip.readUInt16LE(header + HEADER.extraLength);
  const data = zip.subarray(start, start + zip.readUInt32LE(entry + ENTRY.size));
  if (zip.readUInt16LE(entry + ENTRY.method) === STORED) return data;
  return inflateRawSync(data, { maxOutputLength: MEMBER_BYTES_MAX });
}
