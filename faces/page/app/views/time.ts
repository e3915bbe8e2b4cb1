import { get, post } from "../base/api.ts";
import { onChange } from "../base/changes.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { link } from "../base/paths.ts";
import { latest, type View } from "../base/view.ts";
import { sizeText, timeText, visible } from "../base/words.ts";
import { comparison, readVersion } from "../parts/comparison.ts";
import { button, empty, failure, linkButton, note, pathHeading } from "../parts/controls.ts";
import { preview } from "../parts/preview.ts";

interface History {
  readonly type: "file" | "directory";
  readonly versions: { time: string; source: string; by?: string; size?: number; isAbsent?: boolean }[];
  readonly more: boolean;
}
interface Difference {
  readonly kind: "added" | "removed" | "changed";
  readonly path: string;
  readonly type: string;
}
interface Restored {
  readonly undo?: object;
  readonly skipped: { path: string; reason: string }[];
  readonly separated?: string[];
}

const TITLES = ["Then", "Now"] as const;
const DIFFERENCES_MAX = 500;
const SLIDING_MS = 60;

export const view: View = async ({ path, signal }) => {
  let history: History;
  const next = latest(signal);
  const slider = h("input", { type: "range", min: 0, "aria-label": "Version", oninput: show });
  const about = div("grow");
  const ticks = div("ticks");
  const ends = div("row spread muted");
  const body = div("card");
  const outcome = h("div", { role: "status" });
  /** How many versions back the slider stands. */
  const back = () => Number(slider.max) - slider.valueAsNumber;
  const restoreButton = button(
    "Restore this version",
    () => restore({ path, source: history.versions[back()].source }, false),
    "primary",
  );

  async function load(choose: (versions: History["versions"]) => number): Promise<void> {
    const loaded = await get<History>("history", { path }, signal);
    const { versions, more } = loaded;
    if (versions.length === 0) throw new Error("No version of this is kept yet");
    const chosen = Math.max(0, choose(versions));
    // Drawing a folder again would close the differences that are open.
    if (
      history?.type === "directory" && history.versions[0].source === versions[0].source && chosen === back()
    ) return;
    history = loaded;
    slider.max = String(versions.length - 1);
    slider.valueAsNumber = versions.length - 1 - chosen;
    fill(ticks, versions.length <= 60 && versions.map(() => span("")));
    fill(
      ends,
      span("", timeText(versions.at(-1)!.time), more && " (older ones are not listed)"),
      span("", "Latest"),
    );
    await show();
  }

  async function show(): Promise<void> {
    const signal = next();
    const { versions, type } = history;
    const { time, source, by, size, isAbsent } = versions[back()];
    const details = [
      `Version ${slider.valueAsNumber + 1} of ${versions.length}`,
      by && `by ${visible(by)}`,
      size !== undefined && sizeText(size),
      isAbsent && "not kept on this node",
    ].filter(Boolean).join(" · ");
    slider.ariaValueText = `${details}, ${timeText(time)}`;
    fill(about, h("h2", {}, timeText(time)), span("muted", details));
    restoreButton.disabled = back() === 0;
    await new Promise((wake) => setTimeout(wake, SLIDING_MS));
    try {
      const restoreFile = (below: string) => restore({ path: path + below, source: source + below }, false);
      if (type === "directory") {
        return fill(body, await folderChanges(source, versions[0].source, restoreFile, signal));
      }
      const both = await Promise.all([readVersion(source, signal), readVersion(path, signal)]);
      if (back() === 0 && both[1]) {
        return fill(body, div("bar-title", "This is the current version"), await preview(path, signal));
      }
      restoreButton.disabled = false;
      fill(body, await comparison(both, TITLES, path, signal));
    } catch (thrown) {
      if (!signal.aborted) fill(body, failure(thrown));
    }
  }

  async function restore(wish: object, isUndo: boolean): Promise<void> {
    const { undo, skipped, separated = [] } = await post<Restored>("restore", wish);
    const undoButton = undo && !isUndo && button("Undo", () => restore(undo, true));
    const done = `${isUndo ? "Undone" : "Restored"}${skipped.length > 0 ? ", except for these:" : "."}`;
    fill(
      outcome,
      div(
        "banner",
        div(
          "grow",
          done,
          skipped.slice(0, DIFFERENCES_MAX).map(({ path, reason }) =>
            h("p", {}, `${visible(path)}: ${reason}`)
          ),
          separated.slice(0, DIFFERENCES_MAX).map((path) =>
            h("p", {}, `${visible(path)} had hard links, and is back as a separate file.`)
          ),
        ),
        undoButton,
      ),
    );
    (undoButton || slider).focus();
    await load(() => 0);
  }

  const firstLoad = load(() => 1);
  onChange(
    path,
    signal,
    () =>
      load((versions) =>
        back() && versions.findIndex(({ source }) => source === history.versions[back()].source)
      ),
    firstLoad,
  );
  await firstLoad;
  return [
    pathHeading("time", path, linkButton("files", "Open", link("files", path))),
    div("card padded timeline", div("row", about, restoreButton), slider, ticks, ends),
    outcome,
    body,
  ];
};

async function folderChanges(
  from: string,
  to: string,
  restoreFile: (path: string) => Promise<void>,
  signal: AbortSignal,
): Promise<Child> {
  const { differences } = await get<{ differences: Difference[] }>("diff", { from, to }, signal);
  if (differences.length === 0) {
    return empty("done", "The same as now", "Move the slider to go back in time.");
  }
  const rows = differences.slice(0, DIFFERENCES_MAX).map(({ kind, path, type }) => {
    const title = [span(`tag ${kind}`, kind), " ", visible(path.slice(1)), type === "directory" && "/"];
    if (type !== "file") return div("change", title);
    const inside = div("");
    async function ontoggle(): Promise<void> {
      const both = await Promise.all([from, to].map((root) => readVersion(root + path, signal)));
      fill(
        inside,
        kind !== "added" && div("change", button("Restore only this file", () => restoreFile(path))),
        await comparison(both, TITLES, path, signal),
      );
    }
    return h("details", { ontoggle }, h("summary", { class: "change" }, title), inside);
  });
  return [
    div("bar-title", "Changes since then. A restore takes them back."),
    rows,
    rows.length < differences.length &&
    note(`And ${differences.length - rows.length} more.`),
  ];
}
