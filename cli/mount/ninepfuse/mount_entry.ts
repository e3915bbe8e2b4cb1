/** Recognises mounts of 9pfuse in the machine's mount table, without accessing them. */
import { type Address, formatAddress } from "../../../9p/mod.ts";
import { ALLOW_STALE_SUFFIX, MAX_READ_SUFFIX } from "../../../9p/client_only.ts";
import { joinPath } from "../../../os/mod.ts";
import { type Mounted, mountedAt, MOUNTINFO, readMounts } from "../../../servers/host/mounts/mount_table.ts";
import { ninePfuseAt } from "../../base/paths/in_mount.ts";
import type { MountOptions } from "../options.ts";

/** The start of the source that `lux9 mount --with 9pfuse` gives each of its mounts. */
export const SOURCE_PREFIX = "lux9-9pfuse-";

/** Whether `lux9 mount --with 9pfuse` made the mount. */
export function isKept9pfuse({ type, source }: Mounted): boolean {
  return type === "fuse" && source.startsWith(SOURCE_PREFIX);
}

/** Whether `lux9 mount --with 9pfuse` has this tree mounted on the folder already, with these options. */
export function isSameMount(
  folder: string,
  address: Address,
  { aname = "", allowStale = false }: MountOptions,
): boolean {
  const mounted = mountedAt(folder);
  const attached = mounted && isKept9pfuse(mounted) ? ninePfuseAt(folder) : undefined;
  return attached?.addr === formatAddress(address) &&
    joinPath("/", attached.aname) === joinPath("/", aname) &&
    attached.aname.endsWith(ALLOW_STALE_SUFFIX + MAX_READ_SUFFIX) === allowStale;
}

/** The folders on which this user's 9pfuse runs without the mount option max_read. */
export function mountsWithoutMaxRead(): string[] {
  const lines = Deno.readTextFileSync(MOUNTINFO).split("\n");
  const hasOption = (id: string) =>
    lines.some((line) => line.startsWith(`${id} `) && /,max_read=\S+$/.test(line));
  return readMounts().filter(({ type, id, path }) => type === "fuse" && !hasOption(id) && ninePfuseAt(path))
    .map(({ path }) => path);
}
