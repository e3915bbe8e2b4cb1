import { orAborted } from "../../../lib/async/or_aborted.ts";
import { STALL_MS } from "../../../lib/stages/mod.ts";
import { Errno, errnoOf, NineError } from "../../../os/mod.ts";
import { guestRefusal } from "../head/mod.ts";
import { isSameLocation, locationOf } from "../locations.ts";
import { DiskGate } from "../store/mod.ts";
import { COMMAND, type Command } from "./commands.ts";
import { checkVault } from "./check_vault.ts";
import { readSealed } from "./read_sealed.ts";
import type { VaultParts } from "./vault_parts.ts";
import { addVault, planVault } from "./add_vault.ts";
import { findBackups } from "./find_backups.ts";
import { removeVault } from "./remove_vault.ts";
import { restoreBounded } from "./restore_bounded.ts";
import { changePoints, syncVaults } from "./sync_vaults.ts";
import { prunedPoints } from "./pruned_points.ts";

type AnyCommand = ReturnType<typeof COMMAND.parse>;

/** Answers a line of `/vaults.ctl`. */
export async function answer(vaults: VaultParts, line: string, by: AbortSignal): Promise<unknown> {
  const command = COMMAND.safeParse(await Promise.try(() => JSON.parse(line)).catch(() => undefined)).data;
  // The line is not quoted, as it may have a paper key.
  if (command === undefined) throw new NineError("EINVAL", "That is no command of lux9 vault");
  const stalled = new AbortController();
  const answering = carryOut(vaults, command, AbortSignal.any([by, vaults.stopped, stalled.signal]));
  const path = "vault" in command ? command.vault.path : undefined;
  if (path === undefined) return await answering;
  try {
    return await DiskGate.of(path).watchdog.orStalled(answering);
  } catch (thrown) {
    stalled.abort(thrown);
    // Unlike a backup, these do not continue by themselves.
    const isOnce = ["restore", "restore-bounded", "preview", "check"].includes(command.do);
    if (!isOnce || errnoOf(thrown) !== Errno.ETIMEDOUT || !DiskGate.of(path).watchdog.stall) throw thrown;
    throw new NineError(
      "ETIMEDOUT",
      `The vault has not answered for more than ${STALL_MS / 1000} s: ` +
        "check its disk or network share, and run the command again",
    );
  }
}

async function carryOut(vaults: VaultParts, command: AnyCommand, signal: AbortSignal): Promise<unknown> {
  if ("vault" in command && command.vault.settings) {
    const { name: bucket, settings } = command.vault;
    const use = command.do === "plan" || command.do === "restore-bounded"
      ? "add"
      : command.do === "restore"
      ? "restore"
      : "check";
    await vaults.host.buckets.learn(bucket, settings, {
      use,
      volumes: vaults.backups.active.filter(({ file }) => isSameLocation(file.place, { bucket }))
        .map(({ file }) => ({ folder: file.folder, headName: file.memory.headName })),
      signal,
    });
  }
  if (
    command.do === "upgrade" || command.do === "prune" || command.do === "preview-prune" ||
    command.do === "forget"
  ) {
    for (const { access } of vaults.backups.named(command, false)) await access.checkMayAdminister(signal);
  }
  switch (command.do) {
    case "plan":
      return await planVault(vaults, command, signal);
    case "find":
      return await findBackups(vaults, command, signal);
    case "add":
      return await orAborted(addVault(vaults, command), signal);
    case "sync":
      return await orAborted(syncVaults(vaults, command, signal), signal);
    case "rm":
      return await removeVault(vaults, command, signal);
    case "upgrade":
    case "prune":
      return await orAborted(changePoints(vaults, command), signal);
    case "preview-prune":
      return await prunedPoints(vaults, command, signal);
    case "read":
      return await readSealed(vaults.host, locationOf(vaults.host, command.vault), command, signal);
    case "losses":
      if (isRefusedToGuest(vaults, command.change)) {
        return [{ text: guestRefusal().message, isRefused: true }];
      }
      return await orAborted(vaults.guard.preview(command.change), signal);
    case "forget":
      for (const backup of vaults.backups.named(command, false)) {
        await vaults.guard.check({
          kind: "forget-claim",
          volume: command.volume,
          vault: backup.name,
          id: command.id,
        });
        await orAborted(backup.send({ forgets: command.id, checkpoints: "now" }), signal);
      }
      return {};
    case "bound":
      return await orAborted(
        vaults.caches.bound({ ...command, place: command.to && locationOf(vaults.host, command.to) }),
        signal,
      );
    case "unbound":
      return await vaults.caches.unbound(command.volume, signal).then(() => ({}));
    case "pin":
      return await vaults.caches.pin(command.volume, command.path, command.removes, signal).then(() => ({}));
    case "restore-bounded":
      return await restoreBounded(vaults, command, signal);
    case "check":
      return await checkVault(vaults, command, signal);
    default:
      return await vaults.restores.run({
        ...command,
        place: locationOf(vaults.host, command.vault),
        isCheck: false,
        isPreview: command.do === "preview",
        signal,
      });
  }
}

/** A dry run asks only for the losses, and must be refused where its command would be. */
function isRefusedToGuest({ backups }: VaultParts, change: Command<"losses">["change"]): boolean {
  return (change.kind === "new-key" || change.kind === "drop-vault") &&
    backups.active.some(({ file, name }) =>
      file.volume === change.volume && name === change.vault && file.memory.isGuest
    );
}
