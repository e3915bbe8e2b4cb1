import assert from "node:assert/strict";
import type { FoundBackups } from "../../vaults/mod.ts";
import { chooseBackup, separateBackupWarning } from "./earlier_backup.ts";

const PAIR = { folder: "/home/ada/My Docs", vault: "/usb" };

/** Each backup is written NAME@MACHINE, and this machine is `here`. */
function found(written: readonly string[], unopened = 0): FoundBackups {
  const backups = written.map((id) => {
    const [name, machine] = id.split("@");
    return { id, name, machine, time: "", isOfThisHostName: machine === "here" };
  });
  return { backups, unopened };
}

Deno.test("chooseBackup: finds the backup by the folder's name, and never guesses between two", () => {
  const cases: [string[], string | RegExp][] = [
    [["My-Docs@renamed", "Photos@here"], "My-Docs@renamed"],
    [["My-Docs@laptop", "My-Docs@here"], "My-Docs@here"],
    [["My-Docs-2@here", "My-Docs-2019@here"], "My-Docs-2@here"],
    [["My-Docs@laptop", "My-Docs@desktop"], /several backups.*laptop.*desktop/],
    [["My-Docs@here", "My-Docs-2@here"], /several backups/],
    [["Photos@here"], /no backup named My-Docs.*It has Photos/],
    [[], /leave out --take-over/],
  ];
  for (const [backups, expected] of cases) {
    const choose = () => chooseBackup(found(backups), PAIR).id;
    if (typeof expected === "string") assert.equal(choose(), expected);
    else assert.throws(choose, expected);
  }
  assert.throws(() => chooseBackup(found([], 2), PAIR), /does not open its 2 backups/);
});

Deno.test("separateBackupWarning: names namesakes, and without a key the backups that may be one", () => {
  const warning = (backups: FoundBackups, hasKey: boolean) =>
    separateBackupWarning(backups, { ...PAIR, volume: "My-Docs", hasKey, isNew: true });
  assert.match(warning(found(["My-Docs@old"]), true)!, /earlier backup.*from old.*--take-over/);
  assert.match(warning(found([], 1), false)!, /1 backup that this node cannot open.*--take-over/);
  assert.equal(warning(found(["Photos@old"], 1), true), undefined);
  assert.equal(warning(found([]), false), undefined);
  const old = separateBackupWarning(found(["My-Docs@old"]), { ...PAIR, volume: "data", hasKey: true });
  assert.doesNotMatch(old!, /volume rm|--yes/);
});
