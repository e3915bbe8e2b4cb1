import { get, hasStatus } from "../base/api.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { link, nameOf } from "../base/paths.ts";
import type { ViewContext } from "../base/view.ts";
import { plural, sizeText, timeText, visible } from "../base/words.ts";
import { empty, failure } from "../parts/controls.ts";
import { pagedList } from "./paged_list.ts";
import { downloadLink, earlierLink, restoreButton, row } from "./rows.ts";

interface Point {
  readonly time: string;
  readonly vault: string;
  readonly source: string;
  readonly type: "file" | "directory";
  readonly node?: string;
  readonly files?: number;
  readonly size?: number;
  readonly snapshot?: string;
  readonly isUntrusted?: boolean;
  readonly isIncomplete?: boolean;
  readonly isUnfinished?: boolean;
  readonly isTorn?: boolean;
}

interface Page {
  readonly points: Point[];
  readonly unreachable: { vault: string; reason: string }[];
  readonly next?: string;
}

/** The restore points of the node's vaults that have a file or folder. */
export function backupList(context: ViewContext): Child {
  const { path, signal, isOwner } = context;
  const errors = div("stack");
  const { element } = pagedList<Point>({
    async read(cursor) {
      const { points, unreachable, next } = await get<Page>("history/restore-points", {
        path,
        ...cursor && { cursor },
      }, signal)
        .catch((thrown) =>
          Promise.reject(hasStatus(thrown, 403) ? new Error("Only the node's owner can see backups") : thrown)
        );
      fill(
        errors,
        unreachable.map(({ vault, reason }) =>
          failure(visible(`The backups in ${vault} cannot be read: ${reason}`))
        ),
      );
      return { entries: points, next };
    },
    draw: (point) => pointRow(point, context),
    empty: () =>
      empty(
        "time",
        errors.hasChildNodes() ? "No other backups" : "No backups of this",
        isOwner && h("a", { href: link("overview") }, "See what is backed up"),
      ),
    moreLabel: "Show older",
  });
  return [errors, element];
}

/** A restore names its snapshots itself, with a time or a random id. */
function snapshotLabel(name: string): string {
  return /^before-restore-[\da-f]{4}/.test(name) ? "Before a restore" : visible(name);
}

function pointRow(point: Point, { path, mayChange }: ViewContext): HTMLElement {
  const { time, vault, source, type, node, files, size, snapshot } = point;
  const { isUntrusted, isIncomplete, isUnfinished, isTorn } = point;
  const when = timeText(time, { withSeconds: true });
  const label = `the ${isUntrusted ? "untrusted " : ""}backup of ${when}`;
  const state = `As it is in ${label}`;
  const tags = [
    snapshot && span("tag", snapshotLabel(snapshot)),
    isUntrusted && span("tag removed", "Untrusted"),
    isIncomplete && span("tag removed", "Lacks files"),
    isUnfinished && span("tag removed", isTorn ? "Torn" : "Unfinished"),
  ];
  const sizes = size !== undefined &&
    (files === undefined ? sizeText(size) : `${plural(files, "file")}, ${sizeText(size)} in all`);
  return row(
    "time",
    [
      type === "file" ? when : h("a", { href: earlierLink(path, source, state) }, when),
      tags.map((tag) => tag && [" ", tag]),
    ],
    [node, sizes, vault, isTorn && "A program was rewriting the file: choose another backup"],
    !isTorn && downloadLink({ path, source, type }, label),
    mayChange && !isTorn &&
      restoreButton({
        what: visible(nameOf(path)),
        state,
        items: [{ path, source }],
        isVersion: type === "file",
      }, label),
  );
}
