import { post } from "../base/api.ts";
import { poll } from "../base/changes.ts";
import { withoutCommands } from "../base/continuation.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { type Line, type Overview, readOverview } from "../base/overview.ts";
import { link } from "../base/paths.ts";
import type { View } from "../base/view.ts";
import { plural, timeText, visible } from "../base/words.ts";
import { button, copyable, heading, linkButton, messageOf } from "../parts/controls.ts";
import { dialog } from "../parts/dialog.ts";
import { formButton } from "../setup/links.ts";
import { icon } from "../parts/icon.ts";
import { listedPlaces, readPlaces } from "../base/places.ts";

const ANSWER_MS = 20_000;
const TAGS = { ok: "fine", working: "working", unknown: "not confirmed", attention: "needs you" };
const SECTIONS = [
  { title: "Folders", kinds: ["folder", "volume"], add: () => formButton("folder") },
  { title: "Nodes", kinds: ["node"], add: () => linkButton("mesh", "Connect machines", link("mesh")) },
  { title: "Vaults", kinds: ["vault"], add: () => formButton("backup") },
  { title: "Not backed up", kinds: ["backup"] },
  { title: "Public links", kinds: ["link"] },
  { title: "Findings", kinds: ["conflicts", "advice", "check"] },
];

export const view: View = async ({ signal }) => {
  const verdict = h("div", { role: "status" });
  const body = div("stack");
  function show({ level, verdict: text, lines }: Overview, isKnown = true): void {
    verdict.className = `verdict ${level}`;
    if (verdict.textContent !== text) {
      fill(verdict, icon(level === "ok" ? "done" : level === "working" ? "time" : "alert"), text);
    }
    // A section that needs the user comes first, or it could be out of sight.
    const needsUser = (kinds: string[]) =>
      lines.some((one) => one.level === "attention" && kinds.includes(one.kind));
    const sections = SECTIONS.toSorted((a, b) => +needsUser(b.kinds) - +needsUser(a.kinds));
    const next = div("stack", isKnown && sections.map((one) => section(one, lines, refresh)));
    // A dialog returns the focus to the button that opened it.
    if (next.textContent !== body.textContent && !document.querySelector("dialog")) fill(body, next);
  }
  const refresh = (): Promise<void> =>
    readOverview(AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)])).then(show, (thrown) => {
      if (!signal.aborted) {
        show({ level: "unknown", verdict: `Unknown: ${messageOf(thrown)}`, lines: [] }, false);
      }
    });
  const [first] = await Promise.all([readOverview(signal), readPlaces()]);
  show(first);
  poll(signal, refresh);
  return [
    heading(
      "Overview",
      "Are your files safe?",
      linkButton("time", "Restore a file", "#/time?show=deleted"),
    ),
    verdict,
    body,
  ];
};

function section(
  { title, kinds, add }: typeof SECTIONS[number],
  all: Line[],
  refresh: () => Promise<void>,
): Child {
  const lines = all.filter(({ kind }) => kinds.includes(kind));
  return (lines.length > 0 || add) && h(
    "section",
    { class: "card overview", "aria-label": title },
    div(
      "row title",
      h("h2", { class: "grow" }, title),
      title === "Folders" && linkButton("files", "Your folders", "#/files"),
      lines[0]?.kind === "node" ? linkButton("mesh", "Routes", link("mesh")) : add?.(),
    ),
    lines.length > 0 ? lines.map((line) => row(line, refresh)) : div("muted", "None yet."),
  );
}

function row(line: Line, refresh: () => Promise<void>): Child {
  const { kind, name, level, text, command, succeeded, awaySince, progress, folder } = line;
  const hasTag = level !== "ok" || kind !== "link" && kind !== "backup";
  const path = pathOf(line);
  const needsVault = kind === "backup" && line.data === undefined;
  const hasButton = folder?.state === "paused" || folder?.state === "held" || folder?.canRefill ||
    folder?.oldFiles ||
    needsVault && command?.startsWith("lux9 vault add");
  return div(
    "row",
    div(
      "grow",
      h("strong", {}, path ? h("a", { href: link("files", path) }, visible(name)) : visible(name)),
      hasTag && [" ", tagOf(line)],
      h("p", {}, visible(folder?.isContinuing || folder?.oldFiles ? withoutCommands(text) : text)),
      progress &&
        h("progress", {
          "aria-label": visible(name),
          max: progress.bytesAll,
          value: progress.bytesAll && progress.bytes,
        }),
      awaySince && div("muted", `Not seen since ${timeText(awaySince)}`),
      succeeded &&
        div(
          "muted",
          `Last success: ${
            level === "ok" && kind !== "vault" && !awaySince && !line.scannedAt
              ? "just now"
              : timeText(succeeded)
          }`,
        ),
    ),
    folder && div("row", folderActions(line, folder, refresh)),
    needsVault && formButton("backup", name),
    line.leftBy !== undefined && formButton("delete-volume", name),
    folder && level === "attention" && formButton("remove-folder", name),
    kind === "vault" && formButton("check-backup", name),
    line.hasKeptTexts && dismissButton(line, refresh),
    kind === "conflicts"
      ? linkButton("conflicts", "Resolve", link("conflicts"))
      : (level === "attention" || kind === "backup" || kind === "check") && !hasButton && command &&
        copyable(command),
  );
}

function tagOf({ level, isWarning, isOnSameDisk }: Line): Child {
  if (isWarning) return span("tag unknown", "warning");
  return level === "ok" && isOnSameDisk
    ? span("tag unknown", "same disk")
    : span(`tag ${level}`, TAGS[level]);
}

function dismissButton({ name }: Line, refresh: () => Promise<void>): Child {
  const ask = () =>
    dialog("Delete the texts that were not saved?", [
      h(
        "p",
        {},
        "The node has kept them in case you need them. Deleting them ends this warning, and cannot be undone.",
      ),
    ], { "Delete them": () => post("overview/dismiss", { name }) });
  return Object.assign(button("Dismiss", () => ask().finally(refresh)), {
    ariaLabel: `Dismiss ${visible(name)}`,
  });
}

/** The folder of the tree that a line is about. */
function pathOf({ kind, name, folder }: Line): string | undefined {
  if (kind !== "volume" && kind !== "backup") return folder?.path;
  return listedPlaces().find((one) => one.volume === name || one.folder === name)?.path;
}

function folderActions(
  { name: folder, text }: Line,
  { path, state, held, isOneWay, isContinuing, oldFiles, isSendOnly, canRefill }: NonNullable<Line["folder"]>,
  refresh: () => Promise<void>,
): Child {
  const order = (action: string, held?: number) => post("overview/folder", { folder, action, held });
  const action = (verb: string, act: () => Promise<unknown>, classes?: string) =>
    Object.assign(button(verb, () => act().finally(refresh), classes), {
      ariaLabel: `${verb} ${visible(folder)}`,
    });
  const decide = () =>
    dialog(`Delete ${plural(held, "file")}?`, [
      h(
        "p",
        {},
        visible(`${folder} ${text}. The other side still has them.`),
      ),
      isOneWay && h(
        "p",
        { class: "muted" },
        "In a one-way folder, bringing them back also undoes other changes against its direction.",
      ),
    ], { "Bring them back": () => order("revert", held), "Delete them": () => order("confirm", held) });
  const decideBackup = () =>
    dialog("Continue the backup from this folder?", [
      h("p", {}, visible(`${withoutCommands(text)}.`)),
      h(
        "p",
        { class: "muted" },
        "Restoring brings the backup's files into the folder, and keeps the folder's differing files as conflict files. " +
          "Recording makes the folder the backup's latest state, and leaves the other files only in earlier restore points.",
      ),
    ], {
      "Restore the backup's files": () => order("revert", held),
      "Record the folder as it is": () => order("confirm", held),
    });
  const decideOld = () =>
    dialog("Bring back deleted files?", [
      h("p", {}, visible(`${withoutCommands(text)}.`)),
      h(
        "p",
        { class: "muted" },
        "This folder has not changed them since. If you bring them back, every machine gets them again under their old names.",
      ),
    ], {
      ...!isSendOnly && { "Delete them here": () => order("revert", oldFiles) },
      "Bring them back": () => order("confirm", oldFiles),
    });
  const refill = () =>
    dialog(`Refill ${visible(folder)}?`, [
      h("p", {}, "If its disk is only unplugged, cancel and plug it in: syncing then goes on by itself."),
      h("p", {}, visible(`If the folder was deleted, this creates it again with the files of ${path}.`)),
    ], { Refill: () => order("refill") });
  return [
    canRefill && action("Refill", refill, "primary"),
    held > 0 && action("Decide", isContinuing ? decideBackup : decide, "primary"),
    oldFiles !== undefined && action("Decide", decideOld, "primary"),
    state === "paused"
      ? action("Resume", () => order("resume"), "primary")
      : action("Pause", () => order("pause")),
    Object.assign(linkButton("time", "Restore", `${link("time", path)}?show=deleted`), {
      ariaLabel: `Restore in ${visible(folder)}`,
    }),
  ];
}
