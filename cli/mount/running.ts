import { setTimeout as sleep } from "node:timers/promises";
import { FuseSession, mountDevice, type MountPoint, type SessionOptions } from "../../faces/fuse/mod.ts";
import { reasonOf } from "../../os/mod.ts";
import { unmount } from "./unmount.ts";
import { Exit } from "../base/exit.ts";
import { mountedAt } from "../../servers/host/mounts/mount_table.ts";
import { findFusermount } from "./fuse_missing.ts";
import { log } from "./log.ts";
import { startSweeper } from "./sweeper.ts";

/** How long mapped pages may take to be written when a mount is stopped, ms. */
const STOP_MS_MAX = 30_000;

/** A mount that this process serves. It is removed if the process dies. */
export interface RunningMount {
  readonly session: FuseSession;
  /** Flushes mapped pages, unmounts if still mounted, and fails later requests. */
  stop(): Promise<void>;
}

/** `onMounting` is called once the tree has answered, right before the folder is mounted. */
export async function startMount(
  options: Omit<SessionOptions, "log">,
  point: Omit<MountPoint, "fusermount">,
  onMounting = () => {},
): Promise<RunningMount> {
  const { folder } = point;
  const mount = () => {
    onMounting();
    return mountDevice({ ...point, fusermount: findFusermount() });
  };
  const session = await FuseSession.start({ ...options, log }, mount).catch((thrown) => {
    throw new Exit("failed", `Cannot mount ${folder}: ${reasonOf(thrown)}`);
  });
  const mounted = mountedAt(folder)!;
  const dismissSweeper = startSweeper(mounted);
  session.raiseEvents(mounted);
  return {
    session,
    async stop() {
      await Promise.race([session.flush(), sleep(STOP_MS_MAX)]);
      // A new mount may already have the number of an ended one.
      if (!session.hasEnded && mountedAt(folder)?.device === mounted.device) await unmount(folder, true);
      await session.stop();
      await dismissSweeper();
    },
  };
}
