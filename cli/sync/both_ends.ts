import type { End } from "../../faces/client/conflicts/mod.ts";

/** Opens both ends of an exchange in parallel, as opening a store is slow. If one fails, the other is closed. */
export async function bothEnds(mine: Promise<End>, theirs: Promise<End>): Promise<[End, End]> {
  const opened = await Promise.allSettled([mine, theirs]);
  const [own, other] = opened;
  if (own.status === "fulfilled" && other.status === "fulfilled") return [own.value, other.value];
  for (const each of opened) if (each.status === "fulfilled") await each.value.close();
  throw opened.find((each) => each.status === "rejected")!.reason;
}
