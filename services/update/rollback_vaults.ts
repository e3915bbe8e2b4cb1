/** Before a rollback: whether the previous version can still read the vaults. */
import { ask } from "../../faces/client/control/mod.ts";
import { within } from "../../lib/async/pause.ts";
import {
  convertibleVaults,
  type VersionsFolder,
  type VersionsState,
  wayBack,
} from "../../node/releases/versions/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import type { UpdateHost } from "./host.ts";
import type { RollFiles } from "./roll_files.ts";

/** A vault that hangs or fails must not prevent a rollback, which may be its remedy. */
const WAIT_MS = 60_000;

/** Reads the present state of each vault. Another node may have given it a format that the previous version cannot read. */
export async function catchUpWithVaults(host: UpdateHost): Promise<void> {
  await using owner = await host.connect();
  const syncing = ask(owner.tree, [JSON.stringify({ do: "sync", onlyLists: true })], "/vaults.ctl");
  // ENOENT: this node has no vault.
  await within(WAIT_MS, ignoreErrno(["ENOENT"], syncing).catch(host.onError));
}

/** For this node's report, so that the admin is warned on whichever node the rollback is ordered. */
export async function hasConvertibleVault(versions: VersionsFolder, state: VersionsState): Promise<boolean> {
  const { folder } = await wayBack(versions, state);
  if (folder === undefined) return false;
  const volumes = await convertibleVaults(versions.home, folder, versions.folderOf(state.current!.version));
  return volumes.length > 0;
}

/** For the status during a rollback: names the nodes that go back even if `catchUpWithVaults` fails. */
export function vaultWarnings({ order: { goal }, reports }: Pick<RollFiles, "order" | "reports">): string[] {
  if (goal?.kind !== "rollback") return [];
  const names = [...reports].filter(([, { version, noWayBack, hasConvertibleVault }]) =>
    version === goal.version && noWayBack === undefined && hasConvertibleVault
  ).map(([name]) => name);
  if (names.length === 0) return [];
  return [
    "A node that cannot reach its vault goes back without knowing whether the vault has a newer format now. " +
    `After the rollback, run lux9 vault sync on ${names.sort().join(", ")}. ` +
    "If it reports a newer format, update that node again",
  ];
}
