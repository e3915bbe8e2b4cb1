import { NineError, reasonOf, type RemoteFile } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { would } from "../../base/command_line/dry_run.ts";
import { Exit } from "../../base/exit.ts";
import { visible, warn } from "../../base/output.ts";
import { counted } from "../../../lib/text/counted.ts";
import type { TarReader } from "../../tar/mod.ts";
import { namesOf } from "./volume_import.ts";

/** For `--dry-run`: names the files that an import would replace, and counts the new ones. A new volume has no `root`. */
export async function previewImport(volume: string, reader: TarReader, root?: RemoteFile): Promise<void> {
  let added = 0;
  let hasFailed = false;
  for (let entry; (entry = await reader.next());) {
    try {
      if ("refused" in entry) throw new NineError("EOPNOTSUPP", `Skipped: ${entry.refused}`);
      const names = namesOf(entry.path);
      await using there = root && await ignoreErrno(["ENOENT", "ENOTDIR"], root.walk(names));
      if (!there) added += Number(entry.kind !== "directory");
      else if (!there.isDirectory || entry.kind !== "directory") would([`replace ${names.join("/")}`]);
    } catch (thrown) {
      hasFailed = true;
      warn(`${visible(entry.path.slice(0, 300))}: ${reasonOf(thrown)}`);
    }
  }
  would([`add ${counted(added, "file")} to the ${root ? "" : "new "}volume ${volume}`]);
  if (hasFailed) throw new Exit("failed", "");
}
