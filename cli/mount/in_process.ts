import process from "node:process";
import { formatAddress, reasonOf } from "../../9p/mod.ts";
import { Owners, Poller } from "../../faces/fuse/mod.ts";
import type { RunningNode } from "../../services/mod.ts";
import { machinePrincipals } from "../../node/users/mod.ts";
import { isWithin } from "../../os/mod.ts";
import { prepareMount } from "./prepare_mount.ts";
import { Exit } from "../base/exit.ts";
import { realFolder } from "../../servers/host/mounts/mount_table.ts";
import { warn } from "../base/output.ts";
import { addressOf } from "../base/connect.ts";
import { clearDeadMount } from "./dead_mount.ts";
import { startMount } from "./running.ts";
import type { NodeMount, NodeMountOptions } from "./with_node.ts";

/** The mount of `lux9 up --mount DIR --in-process`, which the node serves itself (docs/design/mount.md#in-the-nodes-process). `folder` is a `realFolder`. */
export async function inProcessMount(folder: string, options: NodeMountOptions): Promise<NodeMount> {
  await clearDeadMount(folder);
  await prepareMount(folder, { ...options, with: "fuse" });
  stayOutOf(folder);
  let mounting: Promise<() => Promise<void>> | undefined;
  return {
    folder,
    mount: async (node) => void await (mounting = serve(node, folder, options)),
    async unmount() {
      const stop = await mounting?.catch(() => undefined);
      await stop?.();
    },
  };
}

/** Returns the function that ends the mount, which never throws. */
async function serve(
  node: RunningNode,
  folder: string,
  { home, allowOther = false }: NodeMountOptions,
): Promise<() => Promise<void>> {
  const direct = node.directSession();
  const checkedGroups = allowOther ? undefined : process.getgroups!();
  const own = { uid: Deno.uid()!, gid: Deno.gid()!, ownsNode: true, checkedGroups };
  const mount = await startMount(
    {
      server: direct.server,
      root: [],
      isNode: true,
      isLocal: true,
      isDirect: true,
      owners: new Owners(node.principals, own, machinePrincipals()),
      poller: new Poller({ isShared: true }),
    },
    { folder, source: formatAddress(addressOf({ home })), allowOther, readOnly: false },
  );
  let stopping: Promise<void> | undefined;
  const stop = () =>
    stopping ??= mount.stop().catch((thrown) => warn(reasonOf(thrown))).then(direct[Symbol.asyncDispose]);
  // After `lux9 umount` the node goes on.
  mount.session.ended.then(stop, stop);
  return stop;
}

/** To start a program, the node looks through PATH and enters its working directory. In its own mount it would wait for itself. */
function stayOutOf(folder: string): void {
  const isInside = (path: string) => isWithin(realFolder(path), folder);
  if (isInside(".")) {
    throw new Exit(
      "failed",
      `--in-process cannot mount on the working directory or above it: leave ${folder}`,
    );
  }
  const path = Deno.env.get("PATH");
  if (path) Deno.env.set("PATH", path.split(":").filter((one) => !isInside(one)).join(":"));
}
