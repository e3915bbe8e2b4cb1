/** The files that a driver of `/dev` may open. A grant names an inode, so a device that is plugged in again needs a new process. */
import { ignoreErrno, NineError } from "../../../os/mod.ts";
import { sensorFolders } from "../../../servers/dev/mod.ts";
import type { Grants } from "../../../lib/supervisor/confine/mod.ts";
import { type DeviceEntry, pathOfDevice } from "./settings.ts";

export interface DriverLaunch {
  readonly grants: Grants;
  /** For the module, besides its entry. */
  readonly options?: Readonly<Record<string, unknown>>;
  readonly watch?: DeviceWatch;
}

export interface DeviceWatch {
  readonly everyMs: number;
  /** Whether the device is no longer the one that was granted. */
  hasChanged(isFailing: boolean): Promise<boolean>;
}

export async function driverLaunch(entry: DeviceEntry): Promise<DriverLaunch> {
  if (entry.driver === "sys") return { grants: { read: ["/proc/loadavg", "/proc/meminfo", "/proc/uptime"] } };
  if (entry.driver === "sensors") return await sensorsLaunch();
  const path = pathOfDevice(entry);
  if (path === undefined) return { grants: {} };
  const granted = await statOf(path);
  async function hasChanged(isFailing: boolean): Promise<boolean> {
    const now = await statOf(path!);
    // A new pty has the numbers of the old one. A change of its mode is no reason to disturb a driver that works.
    return identityOf(now) !== identityOf(granted) ||
      isFailing && `${now?.ctime?.getTime()}` !== `${granted?.ctime?.getTime()}`;
  }
  return { grants: granted ? grantsOf(entry, path, granted) : {}, watch: { everyMs: 1000, hasChanged } };
}

function grantsOf(
  entry: DeviceEntry,
  path: string,
  { isCharDevice, isBlockDevice, isFile }: Deno.FileInfo,
): Grants {
  if (entry.driver !== "block") {
    if (isCharDevice) return { devices: [path] };
    throw new NineError("ENOTTY", `${path} is no serial line: name one such as /dev/ttyUSB0`);
  }
  if (isBlockDevice) return entry.write ? { writeDisks: [path] } : { readDisks: [path] };
  if (isFile) return entry.write ? { write: [path] } : { read: [path] };
  throw new NineError("EINVAL", `${path} is neither a disk nor an image file`);
}

async function sensorsLaunch(): Promise<DriverLaunch> {
  const identities = async (folders: readonly { path: string }[]) =>
    (await Promise.all(folders.map(async ({ path }) => identityOf(await statOf(path))))).join();
  const folders = await sensorFolders();
  const granted = await identities(folders);
  return {
    grants: { read: folders.map(({ path }) => path) },
    options: { folders },
    watch: { everyMs: 5000, hasChanged: async () => await identities(await sensorFolders()) !== granted },
  };
}

function statOf(path: string): Promise<Deno.FileInfo | undefined> {
  return ignoreErrno(["ENOENT", "ENOTDIR"], Deno.stat(path));
}

function identityOf(info: Deno.FileInfo | undefined): string {
  return info ? `${info.dev} ${info.ino} ${info.rdev}` : "absent";
}
