import { Buffer } from "node:buffer";
import { basename } from "node:path";

const BY_UUID = "/dev/disk/by-uuid";
/** The places of a type's name and of the serial number in the boot sector. */
const BOOT_SECTORS = [
  { type: "EXFAT", typeAt: 3, serialAt: 100 },
  { type: "FAT32", typeAt: 82, serialAt: 67 },
  { type: "FAT1", typeAt: 54, serialAt: 39 },
];

/** The serial number of the file system on a block device, as blkid(8) prints it. */
export function serialOf(major: number, minor: number): string | undefined {
  for (const read of [fromBootSector, fromUdev]) {
    try {
      const serial = read(basename(Deno.readLinkSync(`/sys/dev/block/${major}:${minor}`)));
      if (serial !== undefined) return serial;
    } catch {
      // Most users may not read a device, and small systems have no udev.
    }
  }
}

function fromBootSector(device: string): string | undefined {
  using file = Deno.openSync(`/dev/${device}`);
  const sector = Buffer.alloc(512);
  file.readSync(sector);
  const layout = BOOT_SECTORS.find(({ type, typeAt }) =>
    sector.toString("latin1", typeAt, typeAt + type.length) === type
  );
  const digits = layout && sector.readUInt32LE(layout.serialAt).toString(16).toUpperCase().padStart(8, "0");
  return digits && `${digits.slice(0, 4)}-${digits.slice(4)}`;
}

function fromUdev(device: string): string | undefined {
  return [...Deno.readDirSync(BY_UUID)].find(({ name }) =>
    basename(Deno.readLinkSync(`${BY_UUID}/${name}`)) === device
  )?.name;
}
