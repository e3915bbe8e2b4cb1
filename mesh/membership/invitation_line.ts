import { createHash } from "node:crypto";
import { base32nopad } from "@scure/base";
import { z } from "zod";
import { concatenate } from "../../lib/concatenate.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import { bytes, KEY, OPERATION_ID, pack, TIME, unpack } from "./fields.ts";
import type { Key, OperationId } from "./types.ts";

/** The contents of an invitation, as `lux9 invite` prints it. */
export interface InvitationLine {
  /** The mesh's id. */
  readonly mesh: OperationId;
  /** The member to connect to. */
  readonly inviter: Key;
  /** The inviter's addresses, `tcp!host!port`, best first. */
  readonly addresses: readonly string[];
  /** Seconds since 1970. */
  readonly expires: number;
  /** 16 bytes, of which the invitation's key is made. */
  readonly secret: Uint8Array;
}

/** Base32 has no `9`, so the prefix cannot occur again. A double click selects a whole line of letters and digits. */
const BEGINNING = "lux9";
const FORMAT = 1;
const SECRET_BYTES = 16;
const CHECKSUM_BYTES = 4;
const ADDRESSES_MAX = 8;
const ADDRESS_LENGTH_MAX = 300;
/** The header: format, length, checksum. */
const HEADER_BYTES = 3 + CHECKSUM_BYTES;
/** The limit for pasted text. */
const TEXT_LENGTH_MAX = 64 * 1024;

const PAYLOAD = z.tuple([
  OPERATION_ID,
  KEY,
  bytes(SECRET_BYTES),
  TIME,
  z.array(z.string().min(1).max(ADDRESS_LENGTH_MAX)).max(ADDRESSES_MAX),
], z.unknown());

/** One line to paste: `lux9`, then format, length, checksum and payload. Throws EINVAL for more than 8 addresses. */
export function invitationLine({ mesh, inviter, addresses, expires, secret }: InvitationLine): string {
  const encoded = z.safeEncode(PAYLOAD, [mesh, inviter, secret, expires, [...addresses]]);
  if (!encoded.success) {
    throw new NineError("EINVAL", `No invitation is possible: ${encoded.error.issues[0].message}`);
  }
  const payload = pack(encoded.data);
  const header = new Uint8Array([FORMAT, payload.length >> 8, payload.length & 255]);
  return BEGINNING + base32nopad.encode(concatenate([header, checksumOf(payload), payload])).toLowerCase();
}

/**
 * Parses an invitation, even if it is wrapped, quoted, or pasted with `lux9 join` in front. `now` is in seconds since 1970.
 * Throws EINVAL if it is cut off or mistyped, and ETIMEDOUT if it has expired.
 */
export function parseInvitation(text: string, now: number): InvitationLine {
  const digits = digitsIn(text);
  const header = bytesOf(digits.slice(0, Math.ceil(HEADER_BYTES * 8 / 5)));
  const [format, high, low] = header;
  if (format !== undefined && format !== FORMAT) {
    throw new NineError(
      "EINVAL",
      `This invitation has format ${format}, and this program reads ${FORMAT}: it is mistyped, or lux9 has to be updated here`,
    );
  }
  const length = header.length < HEADER_BYTES ? undefined : high * 256 + low;
  const digitCount = length === undefined ? undefined : Math.ceil((HEADER_BYTES + length) * 8 / 5);
  if (length === undefined || digitCount === undefined || digits.length < digitCount) {
    const whole = digitCount === undefined ? "" : ` of ${BEGINNING.length + digitCount}`;
    throw new NineError(
      "EINVAL",
      `This invitation is cut off: ${
        BEGINNING.length + digits.length
      }${whole} characters are here. Copy all of it`,
    );
  }
  const all = bytesOf(digits.slice(0, digitCount));
  const payload = all.slice(HEADER_BYTES, HEADER_BYTES + length);
  if (checksumOf(payload).toHex() !== all.slice(3, HEADER_BYTES).toHex()) {
    throw new NineError("EINVAL", "This invitation is mistyped: its checksum does not fit. Copy it again");
  }
  const [mesh, inviter, secret, expires, addresses] = payloadOf(payload);
  if (expires < now) {
    const hours = Math.ceil((now - expires) / 3600);
    throw new NineError(
      "ETIMEDOUT",
      `This invitation expired ${
        hours === 1 ? "less than an hour" : `${hours} hours`
      } ago, by the clock of this machine: lux9 invite makes a new one`,
    );
  }
  return { mesh, inviter, addresses, expires, secret };
}

/** The whole bytes in these digits. The decoder refuses leftover bits, so zeros fill the last group of eight digits. */
function bytesOf(digits: string): Uint8Array {
  const filled = digits.toUpperCase().padEnd(Math.ceil(digits.length / 8) * 8, "A");
  return base32nopad.decode(filled).slice(0, Math.floor(digits.length * 5 / 8));
}

function payloadOf(payload: Uint8Array): z.output<typeof PAYLOAD> {
  try {
    return unpack(PAYLOAD, payload, "This invitation");
  } catch (thrown) {
    throw new NineError("EINVAL", reasonOf(thrown));
  }
}

/** The digits after the last prefix, ignoring line ends, quotes and the dashes of a wrapped line. */
function digitsIn(text: string): string {
  if (text.length > TEXT_LENGTH_MAX) {
    throw new NineError("EINVAL", `An invitation is one line, and that text has ${text.length} characters`);
  }
  const characters = text.toLowerCase().replace(/[^a-z0-9]/g, "");
  const start = characters.lastIndexOf(BEGINNING);
  const digits = start < 0 ? "" : characters.slice(start + BEGINNING.length);
  if (digits === "" || digits === "join") {
    throw new NineError(
      "EINVAL",
      `That is no invitation: one begins with ${BEGINNING}, as lux9 invite prints it`,
    );
  }
  const wrong = /[^a-z2-7]/.exec(digits);
  return wrong ? digits.slice(0, wrong.index) : digits;
}

function checksumOf(payload: Uint8Array): Uint8Array {
  return createHash("sha256").update("lux9 invitation").update(payload).digest().subarray(0, CHECKSUM_BYTES);
}
