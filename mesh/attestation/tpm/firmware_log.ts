/** The crypto-agile event log of the TCG's PC Client profile, as Linux shows it in binary_bios_measurements. */
import { NineError } from "../../../os/mod.ts";
import { ALG, Reader } from "./structures.ts";

export const FIRMWARE_LOG_BYTES_MAX = 512 * 1024;
const EVENTS_MAX = 2000;
const BANKS_MAX = 16;
const TYPE = { noAction: 3, eventTag: 6, bootServicesApplication: 0x80000003 };
const SIGNATURE = "Spec ID Event03\0";
const SHA1_BYTES = 20;
/** LOAD_OPTIONS_EVENT_TAG_ID and INITRD_EVENT_TAG_ID of the kernel's EFI stub. */
const TAGS: Readonly<Record<number, BootPart>> = { 0x8f3b22ed: "command line", 0x8f3b22ec: "initramfs" };

export type BootPart = "boot loader" | "kernel" | "command line" | "initramfs";

export interface FirmwareEvent {
  readonly pcr: number;
  /** In the SHA-256 bank. */
  readonly digest: string;
  /** A label from the event's type and data, which no PCR covers. */
  part?: BootPart;
}

/** The events that extended a PCR. Throws EPROTO for a malformed log. */
export function parseFirmwareLog(bytes: Uint8Array): FirmwareEvent[] {
  if (bytes.length > FIRMWARE_LOG_BYTES_MAX) {
    throw malformed(`has ${bytes.length} bytes; the limit is ${FIRMWARE_LOG_BYTES_MAX}`);
  }
  const log = new Reader(bytes);
  const digestBytes = readHeader(log);
  const events: FirmwareEvent[] = [];
  for (let number = 1; !log.isAtEnd; number++) {
    if (number > EVENTS_MAX) throw malformed(`has more than ${EVENTS_MAX} events`);
    // A TCG_PCR_EVENT2.
    const pcr = log.littleEndian(4);
    const type = log.littleEndian(4);
    const count = log.littleEndian(4);
    const digests = new Map<number, Uint8Array>();
    while (digests.size < count) {
      const bank = log.littleEndian(2);
      if (!digestBytes.has(bank) || digests.has(bank)) {
        throw malformed(`has an unknown or repeated hash in event ${number}`);
      }
      digests.set(bank, log.take(digestBytes.get(bank)!));
    }
    const data = log.take(log.littleEndian(4));
    const digest = digests.get(ALG.sha256)?.toHex();
    if (type !== TYPE.noAction && digest) events.push({ pcr, digest, part: partOf(pcr, type, data) });
  }
  const lastApplication = events.findLast(({ part }) => part === "boot loader");
  if (lastApplication) lastApplication.part = "kernel";
  return events;
}

/** The first event has the form of TPM 1.2. Its data gives the digest size of each bank. */
function readHeader(log: Reader): Map<number, number> {
  const _pcr = log.littleEndian(4);
  const type = log.littleEndian(4);
  const _digest = log.take(SHA1_BYTES);
  const header = new Reader(log.take(log.littleEndian(4)));
  if (type !== TYPE.noAction || new TextDecoder().decode(header.take(SIGNATURE.length)) !== SIGNATURE) {
    throw malformed("is not in the format of TPM 2.0");
  }
  const _platformAndVersion = header.take(8);
  const count = header.littleEndian(4);
  if (count > BANKS_MAX) throw malformed(`has ${count} banks; the limit is ${BANKS_MAX}`);
  const sizes = new Map(
    Array.from({ length: count }, () => [header.littleEndian(2), header.littleEndian(2)]),
  );
  if (sizes.get(ALG.sha256) !== 32) throw malformed("has no SHA-256 bank");
  return sizes;
}

function partOf(pcr: number, type: number, data: Uint8Array): BootPart | undefined {
  if (pcr === 4 && type === TYPE.bootServicesApplication) return "boot loader";
  if (pcr === 9 && type === TYPE.eventTag) return TAGS[new Reader(data).littleEndian(4)];
}

function malformed(problem: string): NineError {
  return new NineError("EPROTO", `The firmware's event log ${problem}`);
}
