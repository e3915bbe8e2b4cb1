/** The machine's log and status, which the node shows in `/machine`. */
import { escapeText } from "../lib/text/escape.ts";
import { STATUS_FILE } from "./layout.ts";

/** The kernel refuses records of about 1,000 bytes. */
const LINE_BYTES_MAX = 900;

let kmsg: Deno.FsFile | undefined;
const status: Record<string, unknown> = {};

/** Adds a line to the kernel's log, which has a bounded size and reaches every console. */
export function log(line: string): void {
  const record = new TextEncoder().encode(`<5>lux9: ${escapeText(line)}`).subarray(0, LINE_BYTES_MAX);
  (kmsg ??= Deno.openSync("/dev/kmsg", { write: true })).writeSync(Uint8Array.of(...record, 0x0a));
}

/** Changes fields of the status. */
export function publish(fields: Record<string, unknown>): void {
  Deno.writeTextFileSync(`${STATUS_FILE}.new`, JSON.stringify(Object.assign(status, fields)));
  Deno.renameSync(`${STATUS_FILE}.new`, STATUS_FILE);
}
