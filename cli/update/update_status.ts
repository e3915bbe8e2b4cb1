import type { UpdateStatus } from "../../services/update/roll/mod.ts";
import { reach, type Where } from "../reach.ts";

export async function updateStatus(where: Where): Promise<UpdateStatus> {
  await using tree = await reach(where);
  return JSON.parse(await tree.readText("/update.json"));
}
