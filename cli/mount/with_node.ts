import { formatAddress, reasonOf } from "../../9p/mod.ts";
import type { RunningNode } from "../../services/mod.ts";
import { prepareMount } from "./prepare_mount.ts";
import { unmount } from "./unmount.ts";
import { mountedAt, realFolder } from "../../servers/host/mounts/mount_table.ts";
import { warn } from "../base/output.ts";
import { addressOf } from "../base/connect.ts";
import { clearDeadMount } from "./dead_mount.ts";

/** The mount of `lux9 up --mount`. */
export interface NodeMount {
  readonly folder: string;
  mount(node: RunningNode): Promise<void>;
  /** Never throws: the node has to stop in any case. */
  unmount(): Promise<void>;
}

export interface NodeMountOptions {
  readonly home: string;
  readonly inProcess?: boolean;
  readonly allowOther?: boolean;
}

/** Makes and checks the folder. Call it before the node starts: a node that looks at its own mount waits for itself. */
export async function nodeMount(
  dir: string,
  { inProcess, ...options }: NodeMountOptions,
): Promise<NodeMount> {
  // Where the folder cannot be made, the check below says what is wrong with it.
  if (!mountedAt(realFolder(dir))) await Deno.mkdir(dir, { recursive: true }).catch(() => {});
  const folder = realFolder(dir);
  if (inProcess) return await (await import("./in_process.ts")).inProcessMount(folder, options);
  const left = mountedAt(folder);
  // The mount of a node that was killed waits for this one.
  const isWaiting = left?.type === "fuse.lux9" && left.source === formatAddress(addressOf(options));
  const replaceIfDead = async () => {
    if (await clearDeadMount(folder)) await (await prepareMount(folder, options))();
  };
  const mount = isWaiting ? replaceIfDead : await prepareMount(folder, options);
  let mounting: Promise<void> | undefined;
  return {
    folder,
    mount: () => mounting = mount(),
    async unmount() {
      await mounting?.catch(() => {});
      if (mountedAt(folder)) await unmount(folder, true).catch((thrown) => warn(reasonOf(thrown)));
    },
  };
}
