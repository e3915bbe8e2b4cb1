import type { Pages } from "../../../lib/pages/page.ts";
import type { Gathered } from "../lent.ts";

/** A session's transport: a TCP or unix socket, or any other stream of bytes. */
export interface Duplex {
  /** Resolves with the number of bytes, or null at the end. */
  read(into: Uint8Array): Promise<number | null>;
  write(bytes: Uint8Array): Promise<number>;
  /** Whether `gather` and `sendNow` can send now. */
  readonly canGather?: boolean;
  /** Sends what the kernel takes at once and returns how much that was; the rest is for `write`. */
  gather?(replies: Gathered): number;
  /** Like `gather`, for bytes in one place. */
  sendNow?(bytes: Uint8Array): number;
  /** Memory that both ends share. Where both have it, large reads and writes go through it. */
  readonly pages?: Pages | undefined;
  /** Of a stream that outlasts its connections: tells when the other end has fallen silent, and when it is back. */
  readonly absence?: { subscribe(listener: (isAbsent: boolean) => void): unknown };
  close(): void;
}
