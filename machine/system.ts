/** The duties of process 1 towards the kernel. */
import { Buffer } from "node:buffer";
import { c, errno, failure } from "../os/libc/mod.ts";
import type { PowerAction } from "./layout.ts";

/** From <linux/mount.h> and <linux/reboot.h>. */
export const MS = { RDONLY: 1, NOSUID: 2, NODEV: 4, REMOUNT: 32, NOATIME: 1024 } as const;
const REBOOT = { reboot: 0x01234567, poweroff: 0x4321fedc, signalCtrlAltDel: 0 } as const;
const RLIMIT_NOFILE = 7;
const OPEN_FILES_MAX = 524_288n;
const SIGKILL = 9;
const WNOHANG = 1;

/** /init has mounted /proc. */
const FILE_SYSTEMS = [
  ["sysfs", "/sys"],
  ["devtmpfs", "/dev"],
  ["devpts", "/dev/pts"],
  ["cgroup2", "/sys/fs/cgroup"],
  ["tmpfs", "/run"],
  ["tmpfs", "/tmp"],
];
const KERNEL_SETTINGS = {
  // Seconds from a panic to the reboot.
  panic: "5",
  panic_on_oops: "1",
  // Consoles show the level of `log`, and its lines are not dropped when they come fast.
  printk: "6",
  printk_devkmsg: "on",
};

/** Mounts the kernel's file systems, and sets the limits that the node inherits. */
export function prepareSystem(): void {
  for (const [type, path] of FILE_SYSTEMS) {
    Deno.mkdirSync(path, { recursive: true });
    mount(type, path, type, MS.NOSUID);
  }
  for (const [name, value] of Object.entries(KERNEL_SETTINGS)) trySetting(`/proc/sys/kernel/${name}`, value);
  c.reboot(REBOOT.signalCtrlAltDel);
  c.setrlimit(RLIMIT_NOFILE, BigUint64Array.of(OPEN_FILES_MAX, OPEN_FILES_MAX));
  // The node divides the cgroup `lux9` among its servers (lib/supervisor/confine/cgroup.ts).
  for (const name of ["memory", "pids", "cpu"]) {
    trySetting("/sys/fs/cgroup/cgroup.subtree_control", `+${name}`);
  }
  Deno.mkdirSync("/sys/fs/cgroup/lux9/node", { recursive: true });
  trySetting("/sys/fs/cgroup/lux9/node/cgroup.procs", "1");
}

/** The kernel's command line can lock a setting, or turn a controller off. */
function trySetting(path: string, value: string): void {
  try {
    Deno.writeTextFileSync(path, `${value}\n`);
  } catch { /* The command line wins. */ }
}

export function mount(source: string, target: string, type: string, flags: number, options = ""): void {
  const [from, to, kind, data] = [source, target, type, options].map((text) => Buffer.from(`${text}\0`));
  if (c.mount(from, to, kind, flags, data) < 0) throw failure(errno(), `Mounting ${source} on ${target}`);
}

export function setHostname(name: string): void {
  trySetting("/proc/sys/kernel/hostname", name);
  Deno.writeTextFileSync("/etc/hosts", `127.0.0.1 localhost ${name}\n::1 localhost\n`);
}

/** Orphans become children of process 1. `own` are left to Deno, which would otherwise lose their exit codes. */
export function reapOrphans(own: readonly number[]): void {
  for (const pid of Deno.readTextFileSync("/proc/1/task/1/children").match(/\d+/g)?.map(Number) ?? []) {
    if (!own.includes(pid)) c.waitpid(pid, null, WNOHANG);
  }
}

/** Every other process belongs to the node. */
export function killAll(): void {
  c.kill(-1, SIGKILL);
}

export function power(action: PowerAction): void {
  c.reboot(REBOOT[action]);
}

/** The names in a folder of /sys or /dev; none if it does not exist. */
export function namesIn(folder: string): string[] {
  try {
    return Array.from(Deno.readDirSync(folder), ({ name }) => name).sort();
  } catch {
    return [];
  }
}

/** A value of /sys, or undefined: devices come and go, and some refuse to be read while they are down. */
export function attribute(path: string): string | undefined {
  try {
    return Deno.readTextFileSync(path).trim();
  } catch {
    return undefined;
  }
}
