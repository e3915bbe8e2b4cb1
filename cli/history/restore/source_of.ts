import { volumeOf } from "../../../faces/client/control/mod.ts";
import { versionPath } from "../../../faces/client/history/mod.ts";
import type { Files } from "../../../faces/client/files/mod.ts";
import {
  defaultSource,
  type Past,
  pathAt,
  resolveMoments,
  type Source,
  withMoment,
} from "../../../faces/client/restore/mod.ts";
import { Exit } from "../../base/exit.ts";
import { findMoment } from "../moment.ts";
import { onPath } from "../../base/on_path.ts";
import { visible } from "../../base/output.ts";
import { PRINTED_NOTICES } from "../../base/terminal/job_messages.ts";

/** The state that WHEN names, or the default one. Undefined for an existing folder without WHEN, which has no single one. */
export async function sourceOf(
  files: Files,
  past: Past,
  when: string | undefined,
): Promise<Source | undefined> {
  const { tree } = files;
  const { path, volume } = past;
  if (when !== undefined && !/^@\d{1,15}$/.test(when)) {
    const name = await findMoment(tree, volume, when, (await volumeOf(tree, volume)).snapshots);
    const [moment] = await resolveMoments(tree, past, [{ name, time: name }]);
    return { path: pathAt(past, moment), moment };
  }
  const present = await files.find(path, { follow: false });
  if (present?.type === "symlink") {
    throw new Exit(
      "failed",
      visible(
        `${path} is a symbolic link to ${present.target}: restore that, or name a time to restore the link itself`,
      ),
    );
  }
  if (when === undefined) return await defaultSource(files, past, PRINTED_NOTICES);
  const version = await onPath(path, () => versionPath(tree, path + when));
  return await withMoment(files, past, version!, PRINTED_NOTICES, { isNamed: true });
}
