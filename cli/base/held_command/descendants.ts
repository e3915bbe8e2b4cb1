import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { c } from "../../../os/libc/mod.ts";
import { SIGNALS } from "./libc.ts";

export interface Process {
  readonly pid: number;
  readonly name: string;
  readonly parent: number;
  readonly group: number;
}

/** In a pid namespace without a /proc of its own, the numbers there would name other processes. */
export function canListProcesses(): boolean {
  return readlinkSync("/proc/self") === `${Deno.pid}`;
}

/** The descendants of this process, parents first, without those that `isLeftOut` names and all below them. */
export function descendants(isLeftOut: (process: Process) => boolean = () => false): Process[] {
  if (!canListProcesses()) return [];
  const children = Map.groupBy(readdirSync("/proc").flatMap(processNamed), ({ parent }) => parent);
  const found: Process[] = [];
  for (let [at, pid] = [0, Deno.pid]; pid !== undefined; pid = found[at++]?.pid) {
    for (const child of children.get(pid) ?? []) if (!isLeftOut(child)) found.push(child);
    children.delete(pid);
  }
  return found;
}

/** Sends SIGKILL until no new descendant appears. Returns those that this user may not kill. */
export function killDescendants(isLeftOut?: (process: Process) => boolean): Process[] {
  const killed = new Set<number>();
  // One look can miss a process whose parent ends meanwhile.
  for (let quietLooks = 0;;) {
    const before = killed.size;
    const left = descendants(isLeftOut).filter(({ pid }) => !killed.has(pid));
    for (const { pid } of left) if (c.kill(pid, SIGNALS.SIGKILL) === 0) killed.add(pid);
    quietLooks = killed.size === before ? quietLooks + 1 : 0;
    if (quietLooks === 2) return left;
  }
}

function processNamed(name: string): Process[] {
  if (!/^\d+$/.test(name)) return [];
  try {
    // proc_pid_stat(5): pid (comm) state ppid pgrp
    const [, command, parent, group] = /\((.*)\) \S (\d+) (\d+)/s.exec(
      readFileSync(`/proc/${name}/stat`, "utf8"),
    )!;
    return [{ pid: Number(name), name: command, parent: Number(parent), group: Number(group) }];
  } catch {
    // It has ended.
    return [];
  }
}
