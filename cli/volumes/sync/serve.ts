import { order, volumesOf } from "../../../faces/client/control/mod.ts";
import { takeHome } from "../../../node/home/mod.ts";
import { connectToNode } from "../../base/connect.ts";

/** Tells the home's node to serve a new volume, and returns its mount points. Empty if no node runs. */
export async function serveOnNode(home: string, volume: string): Promise<readonly string[]> {
  const taken = await takeHome(home);
  if (taken.by === "nobody") taken.lock.release();
  if (taken.by !== "node") return [];
  await using tree = await connectToNode({ home });
  await order(tree, ["volume", "serve", volume], "/ctl");
  return (await volumesOf(tree)).find(({ name }) => name === volume)?.at ?? [];
}
