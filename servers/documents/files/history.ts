import { type Folder, folder, NineError } from "lux9";
import { format } from "../json/mod.ts";
import { type Backend, type Heads, headsAt, unmixedContents, versionTimes } from "../merge/mod.ts";
import type { Documents } from "../store/mod.ts";

const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d{1,3})?)?(Z|[+-]\d\d:\d\d)$/;

/** The folder `history/NAME.json`. It lists the newest versions, and has a file for any other time too. */
export function historyFolder(documents: Documents, id: string): Folder {
  const version = (time: string) => ({
    mode: 0o400,
    read: () =>
      documents.use(
        id,
        "history",
        (one) => one.read((doc) => format(unmixedContents(doc, versionAt(doc, time)))),
      ),
  });
  return folder(async () => {
    const times = await documents.use(
      id,
      "history",
      (one) => one.read((doc) => versionTimes(doc, Date.now())),
    );
    return Object.fromEntries(
      times.map((ms) => new Date(ms).toISOString()).map((time) => [time, version(time)]),
    );
  }, (time) => TIME.test(time) ? version(time) : undefined);
}

/** The heads of the document as it was at `time`. */
export function versionAt(doc: Backend, time: string): Heads {
  // A time without a fraction, as `date` prints it, includes its whole second.
  const timeMs = TIME.test(time) ? Date.parse(time) + (time.includes(".") ? 0 : 999) : NaN;
  // Date takes February 30 for a day in March.
  const day = time.slice(0, 10);
  if (isNaN(timeMs) || !new Date(day).toJSON()?.startsWith(day)) {
    throw new NineError("EINVAL", `${JSON.stringify(time)} is no time: write it as in 2027-01-31T14:00Z`);
  }
  const heads = headsAt(doc, timeMs, Date.now());
  if (heads.length === 0) throw new NineError("ENOENT", `The document did not exist at ${time}`);
  return heads;
}
