/** The lines that do not fail `status --check`. */
import { counted } from "../../../lib/text/counted.ts";
import { commandOf } from "../../../lib/text/lux9_command.ts";
import { massDeletionText } from "../../folders/texts/mass_deletion_text.ts";
import { undoneEditReports } from "../../folders/texts/undone_edit_text.ts";
import { shortenedText } from "../../volumes/shortened_text.ts";
import type { Facts } from "../facts.ts";
import type { Line } from "../line.ts";

export function warningLines({ status, checked, health, folders = [] }: Facts): Line[] {
  const lines: Line[] = [];
  const warning = { kind: "check", level: "ok", isWarning: true } as const;
  const isUpdateExplained = checked?.findings.some(({ id, severity }) =>
    id === "lost-quorum" || id === "unapplied-edits" ||
    id === "metadata-expiring:release" && severity === "urgent"
  );
  if (status?.update && !isUpdateExplained) lines.push({ ...warning, name: "update", text: status.update });
  for (const row of folders) {
    const text = massDeletionText(row);
    if (text) lines.push({ ...warning, name: `deletion in ${row.folder}`, text });
    for (const { file, ...report } of undoneEditReports(row)) {
      lines.push({ ...warning, name: `overwritten edit of ${file}`, ...report });
    }
  }
  for (const { name, historyShortened } of health?.volumes ?? []) {
    if (!historyShortened) continue;
    const command = `${commandOf("volume", "retention", name)} --size SIZE # a larger limit keeps more`;
    lines.push({ ...warning, name: `history of ${name}`, text: shortenedText(historyShortened), command });
  }
  for (const [name, text] of Object.entries({ documents: status?.serverNotice, kv: status?.kvNotice })) {
    // A server's notice is one text, which may be only about conflicts.
    if (text) {
      lines.push({ ...warning, name, text, ...text.includes(" was not saved. ") && { hasKeptTexts: true } });
    }
  }
  for (const { file, path, text } of status?.refusedSaves ?? []) {
    const command = `${commandOf("cat", path)} # removing that file ends this warning`;
    lines.push({ ...warning, name: file, text, command, hasKeptTexts: true });
  }
  const undone = status?.agreedConflicts?.filter(({ isOwn }) => isOwn) ?? [];
  if (undone.length > 0) {
    const text = `has ${counted(undone.length, "conflict")}: another node was first, ` +
      `and this node's text was moved to ${undone[0].path}`;
    lines.push({ ...warning, name: "/agreed", text, command: "lux9 conflicts ls" });
  }
  if (status?.linkTrouble) {
    lines.push({ ...warning, name: "dotfiles", text: status.linkTrouble, command: "lux9 link ls" });
  }
  if (status?.outboundTrouble) {
    lines.push({ ...warning, name: "outbound", text: status.outboundTrouble, command: "lux9 apply" });
  }
  if (status?.notifyTrouble) {
    lines.push({ ...warning, name: "notify", text: status.notifyTrouble, command: "lux9 notify test" });
  }
  return lines;
}

/** A laptop is often away from its network, and no data is at risk then. So these lines do not fail `status --check`. */
export function waitingLines({ status }: Facts): Line[] {
  const texts = {
    "9P listener": status?.listenWaiting && `not yet on ${status.listenWaiting}`,
    "HTTP listener": status?.httpWaiting && `not yet on ${status.httpWaiting}`,
    "mounts": status?.mountWaiting,
  };
  return Object.entries(texts).flatMap(([name, text]) =>
    text ? [{ kind: "check", name, level: "ok", text }] : []
  );
}
