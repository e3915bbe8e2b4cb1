import { createHash } from "node:crypto";
import { z } from "zod";
import { checkedJson } from "../../../lib/json.ts";
import { FIRMWARE_LOG_BYTES_MAX, PCR_COUNT, PROGRAMS_MAX } from "../tpm/mod.ts";

const hex = (bytes: number) => z.string().regex(/^[0-9a-f]*$/).length(bytes * 2);
const structure = z.string().max(1024).regex(/^(?:[0-9a-f]{2})+$/);
const name = z.string().max(255);
const count = z.int().min(0);

export const CHALLENGE = z.object({
  nonce: hex(32),
  /** Asks for the hash of each file of the program too, so that the files that differ can be named. */
  wantsFiles: z.boolean(),
  /** Asks an image for its log, and for a quote with the PCR of its programs. */
  wantsLog: z.boolean().optional(),
});

const MEASUREMENTS = z.object({
  release: z.object({
    version: z.string().max(64),
    arch: z.string().max(32),
    /** Of the program's files as they are on disk. */
    digest: hex(32),
    portableDigest: hex(32).optional(),
    /** Files that changed after the node's process had started: it may run other code than they hold. */
    changedSinceStart: count,
    files: z.array(z.object({ path: z.string().max(4096), sha256: hex(32) })).max(100_000).optional(),
  }),
  /** The Deno that runs the node. */
  runtime: hex(32),
  /** The text of lux9.yaml that is in force. */
  configuration: hex(32),
  /** Only an admin is told the names of servers and modules. */
  servers: z.array(z.object({
    name: name.optional(),
    /** `in-place` is a program of the machine, which the node has not hashed. */
    code: z.enum(["built-in", "copy", "in-place"]),
    /** The `version` of a copy, as in lux9.yaml. */
    digest: z.string().regex(/^[0-9a-f]{8,64}$/).optional(),
    isRunning: z.boolean(),
  })).max(2000),
  /** The installed translators. One that cannot be loaded has no hash. */
  modules: z.array(z.object({ name: name.optional(), sha256: hex(32).optional() })).max(10_000),
});

/** It names its node, so that no member can pass on the report of another one. */
const REPORT = MEASUREMENTS.extend({ mesh: hex(32), node: hex(32), nonce: hex(32) });

export const EVIDENCE = z.object({
  /** A `Report` as JSON. The quote signs the SHA-256 of this text. */
  report: z.string(),
  quote: z.object({
    key: hex(64),
    pcrs: z.array(hex(32)).min(PCR_COUNT).max(PCR_COUNT + 1).readonly(),
    message: structure,
    signature: structure,
  }).optional(),
  log: z.object({
    firmware: z.string().max(Math.ceil(FIRMWARE_LOG_BYTES_MAX / 3) * 4).optional(),
    programs: z.array(
      z.object({ kind: z.enum(["release", "server", "built-in"]), digest: hex(32), name: name.optional() }),
    )
      .min(1).max(PROGRAMS_MAX).readonly(),
  }).optional(),
  /** Why a node with a TPM has no quote. */
  tpmTrouble: z.string().max(5000).optional(),
});

export type Challenge = z.infer<typeof CHALLENGE>;
export type Measurements = z.infer<typeof MEASUREMENTS>;
export type Report = z.infer<typeof REPORT>;
export type Evidence = z.infer<typeof EVIDENCE>;

/** Throws EPROTO for a malformed report. It does not check that the report is fresh, or whose it is. */
export function reportOf({ report }: Evidence): Report {
  return checkedJson(REPORT, report, "The report");
}

export function quotedHash(report: string): Uint8Array {
  return new Uint8Array(createHash("sha256").update(report).digest());
}
