import type { VolumeStore } from "../../../state/volume/mod.ts";
import { NineError } from "../../../os/mod.ts";
import type { ContentsChoice } from "../../../state/worker/mod.ts";
import { ExchangeDriver } from "./exchange_driver.ts";

/**
 * Makes a replica whole or on demand. With `evictsUpTo`, evicts the contents of files that have not changed since that
 * record.
 */
export async function chooseContents(
  store: VolumeStore,
  contents: ContentsChoice,
  evictsUpTo?: number,
): Promise<void> {
  const own = await ExchangeDriver.begin(store, { do: "choose", contents, evictsUpTo });
  try {
    await Array.fromAsync(own.messages());
  } finally {
    own.close();
  }
  const { told = { failed: "The volume was closed" } } = own;
  if ("failed" in told) throw new NineError("EIO", `The contents setting was not changed: ${told.failed}`);
  if (evictsUpTo !== undefined) await store.collect();
}
