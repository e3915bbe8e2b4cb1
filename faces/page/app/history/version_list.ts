import { find, get } from "../base/api.ts";
import { onChange } from "../base/changes.ts";
import { type Child, div, span } from "../base/dom.ts";
import { nameOf } from "../base/paths.ts";
import type { ViewContext } from "../base/view.ts";
import { sizeText, timeText, visible } from "../base/words.ts";
import { comparison, readVersion } from "../parts/comparison.ts";
import { empty, failure } from "../parts/controls.ts";
import { pagedList } from "./paged_list.ts";
import { downloadLink, expander, restoreButton, row } from "./rows.ts";

interface Version {
  readonly time: string;
  readonly source: string;
  readonly by?: string;
  readonly node?: string;
  readonly size: number;
  readonly isAbsent?: boolean;
}

interface Entry extends Version {
  readonly title: string;
  readonly tag?: "Latest" | "Deleted";
  readonly isOpen?: boolean;
  /** The present file's tag, so that comparisons are drawn again when it changes. */
  readonly etag?: string;
}

const PAGE = 50;

/** The versions of a file, also of a deleted one. */
export function versionList(context: ViewContext): Child {
  const { path, signal } = context;
  let all: Entry[] = [];
  const { element, refresh } = pagedList<Entry>({
    async read(cursor) {
      if (cursor === undefined) all = await readEntries(path, signal);
      const end = Number(cursor ?? 0) + PAGE;
      return { entries: all.slice(end - PAGE, end), next: end < all.length ? end : undefined };
    },
    draw: (entry) => versionRow(entry, context),
    empty: () => empty("time", "No version of this file is kept yet"),
    moreLabel: "Show older",
  });
  onChange(path, signal, refresh);
  return element;
}

async function readEntries(path: string, signal: AbortSignal): Promise<Entry[]> {
  const [{ versions, dropped = [], moreDropped }, present] = await Promise.all([
    get<{ versions: Version[]; dropped?: Version[]; moreDropped?: boolean }>("history", { path }, signal),
    find(path, signal),
  ]);
  const etag = present?.etag;
  const entries: Entry[] = versions.map((version, i) => ({
    ...version,
    etag,
    title: `Version ${versions.length - i}`,
    ...i === 0 && { tag: present ? "Latest" : "Deleted" },
    isOpen: i === (present ? 1 : 0),
  }));
  for (const version of dropped) {
    const older = entries.findIndex(({ time }, i) => i > 0 && time <= version.time);
    entries.splice(older < 0 ? entries.length : older, 0, {
      ...version,
      etag,
      title: `Version dropped in a conflict${moreDropped ? " (too many to list all)" : ""}`,
    });
  }
  return entries;
}

function versionRow(
  { title, tag, isOpen, time, source, by, node, size, isAbsent }: Entry,
  { path, user, mayChange, signal }: ViewContext,
): HTMLElement {
  const when = timeText(time, { withSeconds: true });
  const label = title.toLowerCase();
  async function compare(): Promise<Child> {
    const both = await Promise.all([readVersion(source, signal), readVersion(path, signal)]);
    return await comparison(both, ["Then", "Now"], path, signal);
  }
  return div(
    "",
    row(
      "file",
      [title, " ", tag && span(tag === "Deleted" ? "tag removed" : "tag", tag)],
      [when, node, by !== user && by, sizeText(size), isAbsent && "not kept on this node"],
      downloadLink({ path, source, type: "file" }, label),
      // After a conflict, the latest version need not be the present one.
      mayChange &&
        restoreButton({
          what: visible(nameOf(path)),
          state: `As it was on ${when}`,
          items: [{ path, source }],
          isVersion: true,
        }, label),
    ),
    expander("Compare with now", () => compare().catch(failure), isOpen),
  );
}
