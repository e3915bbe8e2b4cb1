import type { End } from "../../../faces/client/conflicts/mod.ts";

/** Runs `use` with both ends, and closes them. If one cannot be opened, the other is closed. */
export async function withEnds<T>(
  mine: Promise<End>,
  theirs: Promise<End>,
  use: (own: End, other: End) => Promise<T>,
): Promise<T> {
  const opened = await Promise.allSettled([mine, theirs]);
  try {
    return await use(await mine, await theirs);
  } finally {
    for (const each of opened) if (each.status === "fulfilled") await each.value.close();
  }
}
