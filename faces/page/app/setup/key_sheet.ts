import { type Child, div, h } from "../base/dom.ts";
import { timeText, visible } from "../base/words.ts";
import { button, copyable } from "../parts/controls.ts";
import { dialog } from "../parts/dialog.ts";
import { text } from "./fields.ts";
import type { Job } from "./status.ts";

const PAPER_KEY = {
  name: "Lux9 paper key",
  purpose:
    "If this machine is lost, only this key opens its backups. Keep it away from the machine and from the backup.",
  use: "To get your files back, install Lux9 on any machine, run this command, and type the key:",
};
const RECOVERY_KEY = {
  name: "Lux9 recovery key",
  purpose:
    "This key can remove any machine from the mesh, even the first one. Keep it away from your machines.",
  use: "To remove a stolen machine, run this command on another one, and type the key:",
};

/** A new key to print or write down. `confirm` gets the key's end, which the user types from their copy. */
export function keySheet(
  { kind, title, key }: Job,
  confirm: (keyEnd: string) => Promise<unknown>,
  cancel: Child,
): Child {
  const { name, purpose, use } = kind === "create" ? RECOVERY_KEY : PAPER_KEY;
  const sheet = div(
    "key-sheet stack",
    h("h3", {}, name),
    h("p", {}, purpose),
    copyable(key!.text),
    h("p", {}, use),
    h("code", {}, key!.command),
    h("p", { class: "muted" }, visible(`${title}, ${timeText(new Date().toISOString())}`)),
  );
  async function check(): Promise<void> {
    const end = text(
      "keyEnd",
      "Last 6 letters and digits of the key",
      {},
      "Type them from your copy. The key is not shown again afterwards.",
    );
    sheet.classList.add("covered");
    await dialog("Check your copy", end, { Continue: () => confirm(end.querySelector("input")!.value) });
    sheet.classList.remove("covered");
  }
  return [
    h("p", {}, "Print this key, or write it down. Nothing is set up until you confirm that you have it."),
    sheet,
    div("row end", cancel, button("Print", () => print()), button("I have saved the key", check, "primary")),
  ];
}
