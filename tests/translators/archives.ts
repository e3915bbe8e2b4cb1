/** Small writers of zip and tar archives, so that tests need no programs. */
import { Buffer } from "node:buffer";
import { crc32, deflateRawSync } from "node:zlib";

export type Files = Readonly<Record<string, string | Uint8Array>>;

/** With `gapBytes`, the members are followed by so many bytes that belong to none, which the caller adds. */
export function zipParts(files: Files, gapBytes = 0): [members: Uint8Array, directory: Uint8Array] {
  const members: Uint8Array[] = [];
  const directory: Uint8Array[] = [];
  let offset = 0;
  for (const [path, contents] of Object.entries(files)) {
    const name = Buffer.from(path);
    const data = Buffer.from(contents);
    const packed = deflateRawSync(data);
    // version[2] flags[2] method[2] time[2] date[2] crc[4] packed[4] size[4] name[2] extra[2]
    const common = fields(
      [2, 20],
      [2, 0x800],
      [2, 8],
      [2, 0],
      [2, 33],
      [4, crc32(data)],
      [4, packed.length],
      [4, data.length],
      [2, name.length],
      [2, 0],
    );
    members.push(Buffer.from("PK\x03\x04"), common, name, packed);
    directory.push(Buffer.from("PK\x01\x02\x14\x03"), common, new Uint8Array(10), fields([4, offset]), name);
    offset += 4 + common.length + name.length + packed.length;
  }
  const count = Object.keys(files).length;
  const records = Buffer.concat(directory);
  const end = fields(
    [4, 0x06054b50],
    [4, 0],
    [2, count],
    [2, count],
    [4, records.length],
    [4, offset + gapBytes],
    [2, 0],
  );
  return [Buffer.concat(members), Buffer.concat([records, end])];
}

export function zip(files: Files): Uint8Array {
  return Buffer.concat(zipParts(files));
}

/** A path that ends with `*` is executable, and one that ends with `@` is a link to its contents. */
export function tar(files: Files): Uint8Array {
  const records: Uint8Array[] = [];
  for (const [path, contents] of Object.entries(files)) {
    const isLink = path.endsWith("@");
    const data = Buffer.from(isLink ? "" : contents);
    const header = Buffer.alloc(512);
    header.write(path.replace(/[*@]$/, ""));
    header.write(path.endsWith("*") ? "4755" : "644", 100);
    header.write(data.length.toString(8), 124);
    header.write(MTIME_SEC.toString(8), 136);
    header.write(`        ${isLink ? `2${contents}` : "0"}`, 148);
    header.write(header.reduce((sum, byte) => sum + byte).toString(8), 148);
    records.push(header, data, new Uint8Array(-data.length & 511));
  }
  return Buffer.concat([...records, new Uint8Array(1024)]);
}

/** Of every member of `tar`. */
export const MTIME_SEC = 1_700_000_000;

function fields(...values: (readonly [bytes: number, value: number])[]): Uint8Array {
  return Buffer.concat(values.map(([bytes, value]) => {
    const field = Buffer.alloc(bytes);
    field.writeUIntLE(value, 0, bytes);
    return field;
  }));
}
