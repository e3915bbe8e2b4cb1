import {
  type Attr,
  type CachingContext,
  nameOfBytes,
  NineError,
  type RequestContext,
  type User,
} from "../../../9p/mod.ts";
import { abi } from "./abi.ts";
import type { Fields, Packet, Struct, Values } from "./struct.ts";

/** Writes the body of a reply. */
export type Reply = (out: Packet) => unknown;

/** The tree belongs to one session, whose user the server knows. */
const USER: User = { name: "none", groups: new Set(), standing: "none" };

/** For work that no program waits for, or that must not be left half done. */
export const UNINTERRUPTED: RequestContext = { user: USER, signal: new AbortController().signal };

/** One request of the kernel. Its arguments are taken in order, before the first `await`: the next request overwrites them. */
export class Request implements CachingContext {
  readonly user = USER;
  readonly keepsData = true;
  seen: Map<object, Attr> | undefined;
  firstRead: CachingContext["firstRead"];
  /** Whether it has an effect that a program must not ask for a second time. */
  hasEffect = false;
  readonly header: ReturnType<typeof abi.in_header.read>;
  /** The thread on whose behalf it is made. */
  caller: number;
  #at = abi.in_header.bytes;
  #aborter: AbortController | undefined;

  constructor(readonly bytes: Uint8Array, readonly view: DataView) {
    this.header = abi.in_header.read(view, 0);
    this.caller = this.header.pid;
  }

  /** Made when somebody looks at it: many requests end before that. */
  get signal(): AbortSignal {
    return (this.#aborter ??= new AbortController()).signal;
  }

  abort(): void {
    (this.#aborter ??= new AbortController()).abort();
  }

  take<F extends Fields>(struct: Struct<F>): Values<F> {
    const values = struct.read(this.view, this.#at);
    this.#at += struct.bytes;
    return values;
  }

  /** A copy. */
  data(count: number): Uint8Array {
    return this.bytes.slice(this.#at, this.#at += count);
  }

  /** A view. */
  dataInPlace(count: number): Uint8Array {
    return this.bytes.subarray(this.#at, this.#at += count);
  }

  /** A view, without the NUL. */
  string(): Uint8Array {
    const start = this.#at;
    this.#at = this.bytes.indexOf(0, start) + 1;
    return this.bytes.subarray(start, this.#at - 1);
  }

  /** A file name as 9P carries it. Throws ENAMETOOLONG. */
  name(): string {
    const bytes = this.string();
    const name = nameOfBytes(bytes);
    if (name !== undefined) return name;
    throw new NineError("ENAMETOOLONG", `A name of ${bytes.length} bytes takes more than 255 as UTF-8`);
  }
}
