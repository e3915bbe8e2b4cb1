import type { UpdateStatus } from "../../services/update/roll/mod.ts";
import { type ConnectOptions, connectToNode } from "../base/connect.ts";

export async function updateStatus(options: ConnectOptions): Promise<UpdateStatus> {
  await using tree = await connectToNode(options);
  return JSON.parse(await tree.readText("/update.json"));
}
