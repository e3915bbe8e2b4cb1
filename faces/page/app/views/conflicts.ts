import { apiUrl, type FileInfo, fileUrl, find, get, post } from "../base/api.ts";
import { announce, onChange } from "../base/changes.ts";
import { withMarkers } from "../base/diff.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { labelled } from "../base/names.ts";
import { readOverview } from "../base/overview.ts";
import { join, link, nameOf, parentOf } from "../base/paths.ts";
import type { View } from "../base/view.ts";
import { sizeText, timeText, visible } from "../base/words.ts";
import { canMerge } from "../base/text.ts";
import { comparison, readVersion } from "../parts/comparison.ts";
import { button, empty, failure, heading, linkButton, note } from "../parts/controls.ts";
import { askName } from "../parts/dialog.ts";
import { editor } from "../editor/editor.ts";
import { reportChange } from "../parts/report_change.ts";
import { icon } from "../parts/icon.ts";

interface Conflict {
  readonly path: string;
  readonly of: string;
  readonly time: string;
  readonly size: number;
  readonly node?: string;
  readonly ofNode?: string;
}

/** Listing looks at every name of a volume. */
const REST_MS = 3000;

export const view: View = async ({ path, signal }) => {
  const body = div("card");
  // Only the owner may read the overview, which can take a while. So the list does not wait for it.
  const ownVersions = div("stack");
  readOverview(signal).then(({ lines }) => {
    const texts = new Set(lines.flatMap(({ folder }) => folder?.ownVersions ?? []));
    fill(ownVersions, [...texts].map((text) => note(visible(text))));
  }, () => {});
  async function load(): Promise<Conflict[]> {
    const { conflicts, complete } = await get<{ conflicts: Conflict[]; complete: boolean }>(
      "conflicts",
      undefined,
      signal,
    );
    fill(
      body,
      !complete && note("The search stopped early, so there may be more."),
      conflicts.length > 0 ? h("ul", { class: "list" }, conflicts.map(row)) : empty(
        "done",
        "No conflicts",
        "When two replicas change the same lines, both versions wait here for your choice.",
      ),
    );
    return conflicts;
  }
  const choose = async () => (await load()).find((conflict) => conflict.path === path);
  const firstLoad = choose();
  const element = div("stack");
  /** The versions that are shown, so that other changes in their folder redraw nothing. */
  let shownTags: string | undefined;
  async function show(chosen: Conflict): Promise<void> {
    const infos = await Promise.all([chosen.of, chosen.path].map((one) => find(one, signal)));
    const tags = JSON.stringify(infos);
    if (tags === shownTags) return;
    const content = await sideBySide(chosen, infos, signal);
    // The editor settles changes when it saves.
    if (element.querySelector("textarea")) return;
    fill(element, content, shownTags !== undefined && note("One of the versions has just changed."));
    shownTags = tags;
  }
  const firstShow = firstLoad.then((chosen) => chosen && show(chosen));
  onChange("/", signal, async () => {
    const first = await firstLoad;
    if (first && await find(first.path, signal)) return await show(first);
    if (element.querySelector("textarea")) return;
    await load();
    if (first) fill(element, list(note(`The conflict of ${visible(nameOf(first.of))} is resolved.`)));
    await new Promise((wake) => setTimeout(wake, REST_MS));
  }, firstShow);
  const list = (
    remark?: Child,
  ) => [heading("Conflicts", "Changed on two replicas at once"), remark, ownVersions, body];
  await firstShow;
  return await firstLoad ? element : list();
};

function row({ path, of, time, size }: Conflict): HTMLElement {
  return h(
    "li",
    {},
    h("a", { class: "grow", href: link("conflicts", path) }, icon("conflicts"), span("", visible(of))),
    span("muted size", sizeText(size)),
    span("muted wide", timeText(time)),
  );
}

/** `infos` describe the current and the other version. */
async function sideBySide(
  { path, of, node, ofNode }: Conflict,
  infos: readonly (FileInfo | undefined)[],
  signal: AbortSignal,
): Promise<Child> {
  const [isCurrentFolder, isOtherFolder] = infos.map((info) => info?.type === "directory");
  const top = heading(nameOf(of), [
    h("a", { href: link("conflicts") }, "Conflicts"),
    ` in ${visible(parentOf(of))}`,
  ]);
  async function resolve(choice: object): Promise<void> {
    await post("conflicts/resolve", { path, ...choice });
    location.hash = link("conflicts");
    await reportChange(`Resolved ${visible(nameOf(of))}`, [of]);
  }
  const otherName = nameOf(labelled(of, "other", isOtherFolder));
  const sides = div(
    "card halves",
    await Promise.all([
      side({ title: "Current", info: infos[0], name: nameOf(of), node: ofNode }, signal),
      side({ title: "Other", info: infos[1], name: otherName, node }, signal),
    ]),
  );
  const keepBoth = button(
    "Keep both",
    () =>
      askName(
        "Name the other version",
        "Keep both",
        otherName,
        (name) => resolve({ keep: "both", to: join(parentOf(of), name) }),
      ),
  );
  if (isCurrentFolder || isOtherFolder) {
    const keepFolder = !isOtherFolder &&
      button("Keep current", () => resolve({ keep: "current", otherEtag: infos[1]?.etag }));
    const text = "A folder cannot be compared or replaced. Keep both, and then delete what you do not need.";
    return [top, sides, div("card", note(text), div("halves choices", keepBoth, keepFolder))];
  }
  let versions;
  try {
    versions = await Promise.all([readVersion(of, signal), readVersion(path, signal)]);
  } catch (thrown) {
    // The contents of one may be out of reach.
    return [top, sides, failure(thrown), div("row", keepBoth)];
  }
  const [current, other] = versions;
  const keep = (keep: string) => resolve({ keep, currentEtag: current?.etag, otherEtag: other?.etag });
  const below = div("card");
  async function dropMerged(): Promise<void> {
    // Replacing the current file gives the conflict file a new tag a moment later, so its text is compared.
    const now = await readVersion(path);
    if (!now) location.hash = link("conflicts");
    else if (now.decoded?.text === other!.decoded!.text) {
      await resolve({ keep: "current" });
    } else throw new Error("Your merge is saved. The other version changed meanwhile, so it stays");
  }
  const merge = () =>
    fill(
      below,
      editor(current!, {
        text: withMarkers(current!.decoded!.text, other!.decoded!.text, ["current", "other"]),
        onSaved: dropMerged,
        onClose() {
          fill(below, choices);
          announce([of]);
        },
      }),
    );
  const choices = div(
    "halves choices",
    button("Keep current", () => keep("current"), "primary"),
    button("Keep other", () => keep("other"), "primary"),
    keepBoth,
    current?.decoded?.encode && canMerge(other?.decoded) && button("Merge by hand", merge),
  );
  fill(below, choices);
  return [
    top,
    sides,
    div("card", await comparison(versions, ["Current", "Other"], of, signal)),
    below,
    h(
      "p",
      { class: "muted hint" },
      "The version that you drop is listed in ",
      h("a", { href: link("time", of) }, "the file's history"),
      ".",
    ),
  ];
}

/** The facts that tell one version from the other, and its download under a name that its program opens. */
async function side(
  { title, info, name, node }: { title: string; info?: FileInfo; name: string; node?: string },
  signal: AbortSignal,
): Promise<HTMLElement> {
  if (!info) return div("conflict-side", h("h2", {}, title), "This file was deleted.");
  const { path } = info;
  const isFolder = info.type === "directory";
  const machine = node && node !== "here" ? node : await machineOf(path, signal);
  const download = linkButton(
    "download",
    "Download",
    isFolder ? apiUrl("zip", { path }) : fileUrl(path),
    isFolder ? `${name}.zip` : name,
  );
  download.ariaLabel = `Download the ${title.toLowerCase()} version`;
  return div(
    "conflict-side",
    h("h2", {}, title),
    span("", machine ? `From ${visible(machine)}` : "From an unknown machine"),
    span("muted", timeText(info.modified, { withSeconds: true })),
    span("muted", isFolder ? "A folder" : sizeText(info.size)),
    download,
  );
}

/** The list of conflicts names machines only for the owner. A user may also lack the right to see a file's history. */
function machineOf(path: string, signal: AbortSignal): Promise<string | undefined> {
  return get<{ versions: { node?: string }[] }>("history", { path }, signal).then(
    ({ versions }) => versions[0]?.node,
    () => undefined,
  );
}
