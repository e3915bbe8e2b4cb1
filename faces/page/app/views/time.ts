/** History. The address has the tab as `show`, and an earlier state that is being browsed as `source`. */
import { find, get, hasStatus } from "../base/api.ts";
import { h } from "../base/dom.ts";
import { link } from "../base/paths.ts";
import type { View } from "../base/view.ts";
import { actionList } from "../history/action_list.ts";
import { backupList } from "../history/backup_list.ts";
import { earlierFolder } from "../history/earlier_folder.ts";
import { versionList } from "../history/version_list.ts";
import { linkButton, pathHeading } from "../parts/controls.ts";

const FOLDER_TABS = { changes: "Changes", deleted: "Deleted files", backups: "Backups" };
const FILE_TABS = { changes: "Versions", backups: "Backups" };

const styled = new Promise((onload) =>
  document.head.append(
    h("link", { rel: "stylesheet", href: "app/history/history.css", onload, onerror: onload }),
  )
);

export const view: View = async (context) => {
  const { path, query, signal } = context;
  const [present] = await Promise.all([find(path, signal), styled]);
  const top = pathHeading("time", path, present && linkButton("files", "Open", link("files", path)));
  const source = query.get("source");
  if (source) return [top, earlierFolder(context, source, query.get("title") ?? "")];

  const isFile = present ? present.type !== "directory" : await hasVersions(path, signal);
  const tabs = Object.entries(isFile ? FILE_TABS : FOLDER_TABS);
  const [shown] = tabs.find(([name]) => name === query.get("show")) ?? tabs[0];
  const nav = h(
    "nav",
    { class: "history-tabs", "aria-label": "History" },
    tabs.map(([name, title]) =>
      h("a", { href: `${link("time", path)}?show=${name}`, "aria-current": name === shown && "page" }, title)
    ),
  );
  if (shown === "backups") return [top, nav, backupList(context)];
  return [top, nav, isFile ? versionList(context) : actionList(context, shown === "deleted")];
};

/** Tells a deleted file from a deleted folder. */
function hasVersions(path: string, signal: AbortSignal): Promise<boolean> {
  return get("history", { path }, signal).then(
    () => true,
    (thrown) => hasStatus(thrown, 404) ? false : Promise.reject(thrown),
  );
}
