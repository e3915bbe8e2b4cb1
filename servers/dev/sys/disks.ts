import { type Space, spaceAt } from "../../../os/libc/disk_space.ts";

export interface Disk extends Space {
  readonly at: string;
  readonly source: string;
  readonly type: string;
}

/** The root, and the file systems on this machine's disks, each once. Asking a network's or FUSE's could hang. */
export function localMounts(mountinfo: string): Pick<Disk, "at" | "source" | "type">[] {
  const byDevice = new Map<string, Pick<Disk, "at" | "source" | "type">>();
  const unescaped = (text: string) =>
    text.replace(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(parseInt(octal, 8)));
  // proc_pid_mountinfo(5): id, parent, device, root, mount point, options, optional fields, "-", type, source.
  const rows = [...mountinfo.matchAll(/^\S+ \S+ (\S+) \S+ (\S+) .*? - (\S+) (\S*)/gm)];
  for (const [i, [, device, at, type, source]] of rows.entries()) {
    const isLocal = at === "/" || type === "zfs" || source.startsWith("/dev/") && !/^fuse($|\.)/.test(type);
    const isCovered = rows.some((later, j) => j > i && later[2] === at);
    if (!isLocal || isCovered || byDevice.has(device)) continue;
    byDevice.set(device, { at: unescaped(at), source: unescaped(source), type });
  }
  return [...byDevice.values()];
}

export async function disks(): Promise<Disk[]> {
  const mounts = localMounts(await Deno.readTextFile("/proc/self/mountinfo"));
  const measured = await Promise.all(
    mounts.map((mount) => spaceAt(mount.at).then((space) => [{ ...mount, ...space }], () => [])),
  );
  return measured.flat();
}
