import { ask } from "../../faces/client/control/mod.ts";
import { within } from "../../lib/async/pause.ts";
import { unless } from "../../os/mod.ts";
import type { UpdateHost } from "./host.ts";

/** A vault that hangs or fails must not prevent a rollback, which may be its remedy. */
const WAIT_MS = 60_000;

/** Reads the present state of each vault. Another node may have given it a format that the previous version cannot read. */
export async function catchUpWithVaults(host: UpdateHost): Promise<void> {
  await using owner = await host.connect();
  const syncing = ask(owner.tree, [JSON.stringify({ do: "sync", onlyLists: true })], "/vaults.ctl");
  // ENOENT: this node has no vault.
  await within(WAIT_MS, unless(["ENOENT"], syncing).catch(host.onTrouble));
}
