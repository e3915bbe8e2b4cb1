import { Buffer } from "node:buffer";
import { dirname, join, relative } from "node:path";
import {
  CLOCK_FILE,
  DISK,
  DISK_LABEL,
  FIRST_CONFIG_FILE,
  INVITATION_FILE,
  NAME_FILE,
} from "../../machine/mod.ts";
import { type Architecture, ARCHITECTURES, commandLineOf } from "./architectures.ts";
import { runTool } from "./tools.ts";

const MIB = 1024 * 1024;
const SECTOR = 512;
const BOOT = { start: MIB, bytes: 255 * MIB };
const DATA_START = BOOT.start + BOOT.bytes;
/** Room for three versions of the program, and some files. A master boot record ends at 2 TiB. */
export const DISK_BYTES = { min: 1000_000_000, max: 2 ** 32 * SECTOR - MIB };
const MBR = { signature: 440, table: 446, entryBytes: 16, magic: 510 };
const TYPE = { efi: 0xef, linux: 0x83 };
const BOOTABLE = 0x80;

export interface DiskParts {
  readonly arch: Architecture;
  readonly bytes: number;
  readonly name: string;
  readonly invitation: string;
  readonly config: string;
  readonly kernel: Uint8Array;
  readonly initramfs: Uint8Array;
  /** systemd-boot. */
  readonly efiLoader: Uint8Array;
}

/** Writes a sparse disk image: a FAT partition that UEFI and U-Boot boot from, and an ext4 partition for the node. */
export async function writeDisk(path: string, parts: DiskParts, work: string): Promise<void> {
  const dataBytes = Math.floor((parts.bytes - DATA_START) / MIB) * MIB;
  // It holds the invitation, and later the node's keys.
  Deno.writeFileSync(path, partitionTable(dataBytes), { mode: 0o600, createNew: true });
  Deno.truncateSync(path, DATA_START + dataBytes);

  const options = commandLineOf(parts.arch);
  const boot = folderWith(join(work, "boot"), {
    vmlinuz: parts.kernel,
    "initrd.img": parts.initramfs,
    [`EFI/BOOT/BOOT${ARCHITECTURES[parts.arch].efi.toUpperCase()}.EFI`]: parts.efiLoader,
    "loader/entries/lux9.conf": `title Lux9\nlinux /vmlinuz\ninitrd /initrd.img\noptions ${options}\n`,
    "extlinux/extlinux.conf":
      `default lux9\nlabel lux9\n  linux /vmlinuz\n  initrd /initrd.img\n  append ${options}\n`,
  });
  const fat = ["-i", `${path}@@${BOOT.start}`];
  const geometry = ["-T", `${BOOT.bytes / SECTOR}`, "-h", "64", "-s", "32", "-H", `${BOOT.start / SECTOR}`];
  await runTool("mformat", [...fat, "-F", ...geometry, "-v", "LUX9BOOT", "::"]);
  await runTool(
    "mcopy",
    [...fat, "-s", ...Array.from(Deno.readDirSync(boot), ({ name }) => name), "::"],
    boot,
  );

  const data = folderWith(join(work, "data"), {
    [relative(DISK, NAME_FILE)]: `${parts.name}\n`,
    [relative(DISK, INVITATION_FILE)]: `${parts.invitation}\n`,
    [relative(DISK, FIRST_CONFIG_FILE)]: parts.config,
    [relative(DISK, CLOCK_FILE)]: "",
  });
  await runTool("mke2fs", [
    "-q",
    "-F",
    "-t",
    "ext4",
    "-L",
    DISK_LABEL,
    "-m",
    "0",
    "-d",
    data,
    "-E",
    `offset=${DATA_START},root_owner=0:0,nodiscard,lazy_journal_init=1`,
    path,
    `${dataBytes / 1024}k`,
  ]);
}

/** A master boot record, which unlike a GPT has no copy at the end, and so fits any disk that is large enough. */
function partitionTable(dataBytes: number): Uint8Array {
  const sector = Buffer.alloc(SECTOR);
  crypto.getRandomValues(sector.subarray(MBR.signature, MBR.signature + 4));
  const partitions = [[BOOTABLE, TYPE.efi, BOOT.start, BOOT.bytes], [0, TYPE.linux, DATA_START, dataBytes]];
  for (const [i, [status, type, start, bytes]] of partitions.entries()) {
    const at = MBR.table + i * MBR.entryBytes;
    // FE FF FF as cylinder, head and sector means that the block numbers count.
    sector.set([status, 0xfe, 0xff, 0xff, type, 0xfe, 0xff, 0xff], at);
    sector.writeUInt32LE(start / SECTOR, at + 8);
    sector.writeUInt32LE(bytes / SECTOR, at + 12);
  }
  sector.writeUInt16LE(0xaa55, MBR.magic);
  return sector;
}

function folderWith(folder: string, files: Readonly<Record<string, Uint8Array | string>>): string {
  for (const [name, contents] of Object.entries(files)) {
    const path = join(folder, name);
    Deno.mkdirSync(dirname(path), { recursive: true });
    Deno.writeFileSync(path, typeof contents === "string" ? Buffer.from(contents) : contents, {
      mode: 0o600,
    });
  }
  return folder;
}
