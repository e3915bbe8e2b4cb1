import assert from "node:assert/strict";
import { vaultGap } from "../vault_verdict.ts";
import type { BackupFile } from "../backup_file.ts";
import type { VaultsHost } from "../vaults_host.ts";
import { backupRow } from "./backup_row.ts";

Deno.test("backupRow: an unplugged vault is complete only if it is known to lack no current file", () => {
  const host = { mesh: () => undefined } as VaultsHost;
  const head = { checkpoint: {}, time: 1, paper: "age1", lacking: [{ id: "aa" }] };
  const file = { volume: "data", place: { path: "/usb" }, memory: { head } } as unknown as BackupFile;
  const gapOf = (known: { hasOfferedAll: boolean; isLackingJudged: boolean }) =>
    vaultGap(backupRow(host, file, {
      ...known,
      store: undefined,
      hasChanges: false,
      isSettled: false,
      isKeepingUp: false,
      takesEvicted: false,
      bytes: undefined,
      trouble: { state: "away", reason: "It is unplugged" },
    }))?.state;
  assert.equal(gapOf({ hasOfferedAll: true, isLackingJudged: true }), undefined);
  assert.equal(gapOf({ hasOfferedAll: false, isLackingJudged: true }), "missing");
  assert.equal(gapOf({ hasOfferedAll: true, isLackingJudged: false }), "missing");
});
