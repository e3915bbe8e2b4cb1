import { volumeOf } from "../../../faces/client/control/mod.ts";
import { versionsOf } from "../../../faces/client/history/mod.ts";
import type { FileInfo, Files } from "../../../faces/client/files/mod.ts";
import {
  isEqual,
  isSameVersion,
  lastMoment,
  type Moment,
  type Past,
  pathAt,
  removedBefore,
  type Source,
} from "../../../faces/client/restore/mod.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { whereWords } from "../../../services/jobs/where_words.ts";
import { note, shellWord, visible, warn } from "../../base/output.ts";
import { counted } from "../../../lib/text/counted.ts";
import type { ConnectOptions } from "../../base/connect.ts";
import { momentText } from "../../base/text/field_text.ts";

const NAMED_MAX = 3;
/** How far back the explanations look: in versions of a file, and in changes of a folder. */
const VERSIONS_MAX = 30;
const CHANGES_MAX = 300;
/** The name that `findMoment` gives to a time. */
const TIME = /^\d{4}-\d\d-\d\dT[\d:]{8}Z$/;

/** Says which state `restore` chose, where the user may have meant another one, and what that state lacks. */
export async function explainChoice(
  files: Files,
  past: Past,
  source: Source | undefined,
  when: string | undefined,
  options: ConnectOptions,
): Promise<void> {
  const chosen = await files.find(source?.path ?? past.path, { follow: false });
  if (!chosen) return;
  const moment = source?.moment;
  const isTime = moment !== undefined && TIME.test(moment.name);
  if (isTime) {
    note(`Chose the state of ${momentText(moment.time)}, the last one that is kept up to that time`);
    warnOfWrongClock(past, moment, options);
  } else if (source && when === undefined) {
    if (chosen.type === "directory") await explainFolder(files, past, moment!, options);
    else await explainFile(files, past, chosen, options);
  }
  if (moment && moment.inside !== past.inside) {
    note(visible(`Its path in the volume ${past.volume} was ${moment.inside} then`));
  }
  // Snapshots are whole, whatever the limit is.
  if (chosen.type === "directory" && (isTime || when === undefined)) await noteSizeLimit(files, past);
}

/** A state that is dated before its predecessor was written under a clock that was behind, and may be later than the wanted time. */
function warnOfWrongClock({ moments, path, volume }: Past, chosen: Moment, options: ConnectOptions): void {
  const chosenMs = Date.parse(chosen.time);
  const at = moments.findIndex(({ time }) => Date.parse(time) <= chosenMs);
  const before = moments.slice(at + 1).find(({ time }) => Date.parse(time) > chosenMs);
  if (at < 0 || before === undefined) return;
  warn(visible(
    `A clock was wrong, so that state may be from after the time that you named. The one before it is dated ${
      momentText(before.time)
    }, ` +
      `and is at /snap/${volume}/${before.name}. To see all versions: lux9 history ${shellWord(path)}${
        whereWords(options)
      }`,
  ));
}

async function explainFile(
  files: Files,
  past: Past,
  chosen: FileInfo,
  options: ConnectOptions,
): Promise<void> {
  const versions = await latestVersions(files, past);
  const indexOf = (wanted: FileInfo): number => versions.findIndex(({ info }) => isSameVersion(info, wanted));
  const command = (name: string, ...words: string[]): string =>
    ["lux9", name, shellWord(past.path), ...words].join(" ") + whereWords(options);
  const at = indexOf(chosen);
  const number = at < 0 ? "" : ` (${versions[at].number})`;
  note(visible(
    `Chose the version last modified ${momentText(chosen.modified)}${number}. To see the others: ${
      command("history")
    }`,
  ));
  const present = await files.find(past.path, { follow: false });
  if (!present || at < 0) return;

  // After `conflicts resolve --keep` or `mv`, the versions of two files are mixed in the order of their writing.
  const before = await lastMoment(files, past, (info) => !isSameVersion(info, present));
  const replaced = before && versions[indexOf(await files.stat(pathAt(past, before), { follow: false }))];
  if (replaced && versions.indexOf(replaced) > at) {
    return warn(visible(
      `Another file was moved onto this path, and the chosen version is one of its own. To get the file that it replaced: ${
        command("restore", replaced.number)
      }`,
    ));
  }
  for (let i = versions.length - 1; i > at; i--) {
    if (!await hasSameContents(files, present, versions[i].info)) continue;
    const older = versions.at(i + 1);
    const advice = older ? `. To go further back: ${command("restore", older.number)}` : "";
    return warn(
      visible(
        `The file had gone back to version ${versions[i].number} before, and this undoes that${advice}`,
      ),
    );
  }
}

/** Only the owner reads versions by their number, so others get none. */
async function latestVersions(files: Files, past: Past): Promise<{ number: string; info: FileInfo }[]> {
  const history = await ignoreErrno(
    ["ENOENT", "ENODATA", "EACCES", "EOPNOTSUPP", "ELOOP"],
    versionsOf(files.tree, past.path),
  );
  const found = await Promise.all(
    (history?.versions ?? []).slice(0, VERSIONS_MAX).map(async ({ version, at }) => {
      const info = await ignoreErrno(["EACCES"], files.find(`/snap/${past.volume}/${at}`));
      return info ? [{ number: `@${version}`, info }] : [];
    }),
  );
  return found.flat();
}

/** Old contents may be out of reach, which must not stop the restore of another version. */
async function hasSameContents(files: Files, present: FileInfo, version: FileInfo): Promise<boolean> {
  if (present.size === 0) return false;
  return await ignoreErrno(["EIO"], isEqual(files, present, { ...version, mode: present.mode })) ?? false;
}

async function explainFolder(
  files: Files,
  past: Past,
  moment: Moment,
  options: ConnectOptions,
): Promise<void> {
  note(`Chose the folder as it was before its removal began, last changed ${momentText(moment.time)}`);
  const earlier = past.moments.slice(past.moments.indexOf(moment));
  const moments = earlier.slice(0, CHANGES_MAX);
  const left = await removedBefore(files, { ...past, moments });
  if (left.length > 0) {
    const names = left.slice(0, NAMED_MAX).map((path) => path.slice(1));
    if (left.length > NAMED_MAX) names.push("…");
    // A second restore searches only the latest changes, which a long removal has used up.
    const advice = past.moments.length < CHANGES_MAX - 1
      ? `Once the folder is back, this restores removed files too: lux9 restore ${shellWord(past.path)}`
      : `Name an earlier time for all of them, or restore one by its path: lux9 restore ${
        shellWord(past.path + left[0])
      }`;
    warn(visible(
      `That leaves out ${counted(left.length, "name")} removed earlier (${names.join(", ")}). ${advice}${
        whereWords(options)
      }`,
    ));
  }
  if (past.more || earlier.length > moments.length) {
    warn(`Changes before ${momentText(moments.at(-1)!.time)} were not searched: name a time for older files`);
  }
}

async function noteSizeLimit({ tree }: Files, { volume }: Past): Promise<void> {
  const bytesMax = (await ignoreErrno(["EACCES"], volumeOf(tree, volume)))?.retention?.bytesMax;
  if (typeof bytesMax !== "number") return;
  note(visible(
    `The history of ${volume} is limited to ${
      bytesText(bytesMax)
    }, so it may lack removed or replaced files that were larger`,
  ));
}
