/** What /proc says of a process. */
import { c } from "../../os/libc/mod.ts";

/** Resident memory, bytes. */
export function rssBytes(pid: number): number {
  return Number(Deno.readTextFileSync(`/proc/${pid}/statm`).split(" ")[1]) * c.getpagesize();
}

/** Resident memory without pages of files, bytes. How many of those count depends on the kernel's cache. */
export function anonymousBytes(pid: number): number {
  const [, resident, ofFiles] = Deno.readTextFileSync(`/proc/${pid}/statm`).split(" ").map(Number);
  return (resident - ofFiles) * c.getpagesize();
}

/** The most resident memory since the process started or `resetPeak`, bytes. */
export function peakBytes(pid: number): number {
  const [, kib] = /^VmHWM:\s+(\d+) kB$/m.exec(Deno.readTextFileSync(`/proc/${pid}/status`)) ?? [];
  return Number(kib) * 1024;
}

export function resetPeak(pid: number): void {
  Deno.writeTextFileSync(`/proc/${pid}/clear_refs`, "5");
}

export function openDescriptors(pid: number): number {
  return [...Deno.readDirSync(`/proc/${pid}/fd`)].length;
}

export const sleep = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms));

export const MIB = 1024 * 1024;
