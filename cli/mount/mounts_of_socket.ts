import { type Mounted, readMounts, realFolder } from "../../servers/host/mounts/mount_table.ts";
import { ninePfuseAt } from "../base/paths/in_mount.ts";

/** This machine's mounts of the server at a Unix socket, by any client. The mounts themselves are not accessed. */
export function mountsOfSocket(socket: string): Mounted[] {
  const real = realFolder(socket);
  return readMounts().filter((mount) => {
    const address = addressOf(mount);
    return address?.startsWith("unix!/") && realFolder(address.slice("unix!".length)) === real;
  });
}

function addressOf({ type, source, path }: Mounted): string | undefined {
  if (type === "fuse.lux9") return source;
  if (type === "9p") return `unix!${source}`;
  return type === "fuse" ? ninePfuseAt(path)?.addr : undefined;
}
