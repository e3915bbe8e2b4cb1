/** Requests and answers of the Modbus application protocol, which RTU and TCP share. */
import { type ErrnoName, NineError } from "lux9";
import { countOf, type Register } from "./register.ts";

const READ = { coil: 1, discrete: 2, holding: 3, input: 4 } as const;
const WRITE = { coil: 5, register: 6, registers: 16 } as const;
/** Set in the function code of an answer that refuses. */
export const EXCEPTION = 0x80;
export const EXCEPTION_BYTES = 2;

const EXCEPTIONS: Readonly<Record<number, readonly [ErrnoName, string]>> = {
  1: ["EOPNOTSUPP", "illegal function: check the table in the map"],
  2: ["ENXIO", "illegal data address: check the map, whose addresses begin at 0"],
  3: ["EINVAL", "illegal data value"],
  4: ["EIO", "device failure"],
  5: ["EBUSY", "the device needs longer for it"],
  6: ["EBUSY", "the device is busy"],
  10: ["EHOSTUNREACH", "the gateway has no path to the device"],
  11: ["EHOSTUNREACH", "the device does not answer the gateway"],
};

/** Carries one request at a time to the device with that id, and returns the answer. */
export interface Line extends AsyncDisposable {
  /** Why no device can be asked, if that is known. */
  readonly trouble?: string;
  exchange(id: number, request: Uint8Array): Promise<Uint8Array>;
}

/** `function[1] address[2] count[2]` */
export function readRequest(register: Register): Uint8Array {
  const [table, address] = placeOf(register);
  return Uint8Array.of(READ[table], address >> 8, address, 0, countOf(register));
}

/** `function[1] address[2] value[2]`, or for several registers `16 address[2] count[2] bytes[1] data[bytes]`. */
export function writeRequest(register: Register, data: Uint8Array): Uint8Array {
  const [table, address] = placeOf(register);
  const at = [address >> 8, address];
  if (table === "coil") return Uint8Array.of(WRITE.coil, ...at, data[0] ? 0xff : 0, 0);
  if (data.length === 2) return Uint8Array.of(WRITE.register, ...at, ...data);
  return Uint8Array.of(WRITE.registers, ...at, 0, data.length / 2, data.length, ...data);
}

/** For a write whose answer equals it byte for byte: the read of the same address. */
export function readOfMirrored([code, high, low]: Uint8Array): Uint8Array | undefined {
  if (code !== WRITE.coil && code !== WRITE.register) return undefined;
  return Uint8Array.of(code === WRITE.coil ? READ.coil : READ.holding, high, low, 0, 1);
}

export function isRead([code]: Uint8Array): boolean {
  return code <= READ.input;
}

/** The length of the answer that grants a request. */
export function answerBytes(request: Uint8Array): number {
  return !isRead(request) ? 5 : request[0] <= READ.discrete ? 3 : 2 + 2 * request[4];
}

/** The data in the answer to a read. Throws for an exception, and for the answer to another request. */
export function dataIn(answer: Uint8Array, request: Uint8Array): Uint8Array {
  if (answer.length === EXCEPTION_BYTES && answer[0] === (request[0] | EXCEPTION)) {
    const [errno, meaning] = EXCEPTIONS[answer[1]] ?? ["EIO", "see the device's manual"];
    throw new NineError(errno, `exception ${answer[1]}, ${meaning}`);
  }
  const head = isRead(request) ? [request[0], answer.length - 2] : request.subarray(0, 5);
  if (answer.length !== answerBytes(request) || head.some((byte: number, i: number) => answer[i] !== byte)) {
    throw new NineError("EPROTO", `the answer ${answer.subarray(0, 16).toHex()} does not fit the request`);
  }
  return answer.subarray(2);
}

export function placeOf(register: Register): [table: keyof typeof READ, address: number] {
  const table = (Object.keys(READ) as (keyof typeof READ)[]).find((name) => register[name] !== undefined)!;
  return [table, register[table]!];
}
