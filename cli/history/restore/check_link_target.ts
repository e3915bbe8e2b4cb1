import type { Files } from "../../../faces/client/files/mod.ts";
import { compareEntries, type Past, pathAt, type Source } from "../../../faces/client/restore/mod.ts";
import { joinPath } from "../../../os/mod.ts";
import { whereWords } from "../../../services/jobs/where_words.ts";
import { Exit } from "../../base/exit.ts";
import { note, shellWord, visible } from "../../base/output.ts";
import type { ConnectOptions } from "../../base/connect.ts";

/** An unchanged symbolic link may lead to changed contents, and `lux9 history` lists their versions under its name. */
export async function checkLinkTarget(
  files: Files,
  past: Past,
  source: Source,
  when: string,
  options: ConnectOptions,
): Promise<void> {
  const target = (await files.find(past.path, { follow: false }))?.target;
  if (target === undefined) return;
  const path = target.startsWith("/") ? target : joinPath(past.path, "..", target);
  const message = visible(
    `${past.path} is a symbolic link, and is unchanged. To restore its target: ` +
      `lux9 restore ${shellWord(path)} ${shellWord(when)}${whereWords(options)}`,
  );
  // The link may dangle, loop or leave the volume.
  const [then, now] = await Promise.all(
    [source.path, pathAt(past, past.moments[0])].map((link) => files.find(link).catch(() => undefined)),
  );
  if (!then || target.startsWith("/")) note(message);
  else if ((await compareEntries(files, then, now)).some(({ from }) => from)) {
    throw new Exit("failed", message);
  }
}
