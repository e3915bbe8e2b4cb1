import { createHash } from "node:crypto";

/** Different programs in one boot. Their pins must fit into one operation of the mesh. */
export const PROGRAMS_MAX = 900;

/** The events that explain the PCRs of an image. */
export interface BootLog {
  /** The firmware's event log in base64; absent if it has left none. */
  readonly firmware?: string;
  /** In the order of their first starts, so the image's own release comes first. */
  readonly programs: readonly ProgramEvent[];
}

export interface ProgramEvent {
  /** `built-in` is a server whose code is part of the release. */
  readonly kind: "release" | "server" | "built-in";
  readonly digest: string;
  /** The version, or the server's name. The PCR does not cover it, since only admins get the names of servers. */
  readonly name?: string;
}

/** The value by which a program extends its PCR. */
export function eventDigest({ kind, digest }: ProgramEvent): string {
  return createHash("sha256").update(`${kind} ${digest}`).digest("hex");
}

/** The value of a PCR that began as zeros, and was extended by these. */
export function replay(digests: readonly string[]): string {
  return digests.reduce(
    (value, digest) => createHash("sha256").update(Uint8Array.fromHex(value + digest)).digest("hex"),
    "00".repeat(32),
  );
}
