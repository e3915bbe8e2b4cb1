import { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";

/** The state that a command inherits from the caller of `lux9`. Each character of a text is one byte. */
export interface Caller {
  /** `NAME=VALUE` */
  readonly environment: readonly string[];
  /** Sets of signals in hex, where signal n is bit n - 1. */
  readonly ignored: string;
  readonly blocked: string;
  /** The soft limit of open files, which Deno raises. */
  readonly filesMax: number | undefined;
}

/**
 * The shell and Deno both change all this, so cli/launcher/save_caller.sh saves it first: as base64 in LUX9_CALLER_1, LUX9_CALLER_2 and so on.
 * It is lines as in /proc/PID/status and limits, a NUL, and the bytes of /proc/PID/environ.
 */
export function callerOf(): Caller {
  let saved = "";
  for (let part = 1; Deno.env.has(`LUX9_CALLER_${part}`); part++) {
    saved += Deno.env.get(`LUX9_CALLER_${part}`);
  }
  const [state, ...environment] = saved
    ? Buffer.from(saved, "base64").toString("latin1").split("\0")
    : ["", ...readFileSync("/proc/self/environ", "latin1").split("\0")];
  const [ignored = "0", blocked = "0", filesMax] = [
    /^SigIgn:\s+(\w+)/m,
    /^SigBlk:\s+(\w+)/m,
    /^Max open files\s+(\d+)/m,
  ]
    .map((line) => line.exec(state)?.[1]);
  return {
    environment: environment.slice(0, -1),
    ignored,
    blocked,
    filesMax: filesMax ? Number(filesMax) : undefined,
  };
}

export function hasSignal(set: string, signal: number): boolean {
  return (BigInt(`0x${set}`) >> BigInt(signal - 1) & 1n) === 1n;
}

/** The last arguments of this process, byte for byte. */
export function lastArguments(count: number): string[] {
  return readFileSync("/proc/self/cmdline", "latin1").split("\0").slice(-count - 1, -1);
}
