/**
 * Compares the output that a page shows with the output of a run. Pages show real output, so a value that differs
 * from run to run, such as a time or a key, matches any other value of its kind.
 */

interface Mask {
  /** Finds such a value on the page. It has no capturing groups. */
  readonly shown: RegExp;
  /** What a run may print in its place. The default is `shown`. */
  readonly printed?: RegExp;
}

/** Pages show this folder in place of a test's temporary folder. */
export const SHOWN_HOME = "/home/ada";
/** The tests put a folder in the place of a page's backup disk, and Lux9 rightly warns of that. */
const SAME_DISK =
  /^\* check .*: has no backup on another disk.*\n.*\n|^.*: It is on the same disk as the files.*\n|\. It is on the same disk as the files.*|\. Every backup of .* is on the same disk as the files/gm;

/** An invitation to a mesh. A page may shorten it with `…`. */
export const SHOWN_INVITATION = /lux9a(?:[a-z2-7]*…[a-z2-7]*|[a-z2-7]{100,})/;

/** Where several masks apply at one position, the first one wins. */
const MASKS: Readonly<Record<string, Mask>> = {
  omission: { shown: /…/, printed: /[^]*/ },
  invitation: { shown: /lux9a(?:[a-z2-7]+…[a-z2-7]+|[a-z2-7]{100,})/, printed: /lux9a[a-z2-7]{100,}/ },
  temporaryFolder: { shown: /\/home\/ada(?:\/\.local\/share)?\b/, printed: /\/\S+/ },
  // A socket whose path would be too long lies outside the data directory.
  socket: { shown: /unix!\/home\/ada\S*\/run\/9p/, printed: /unix!\S+/ },
  architecture: { shown: /(?<=Lux9 for )x86_64/, printed: /\w+/ },
  moduleSize: { shown: /\b\d+ B(?=, sha256)/, printed: /\d+ B/ },
  user: { shown: /\bada\b/, printed: /[\w.-]+/ },
  date: { shown: /\b\d{4}-\d\d-\d\d(?:[T ]\d\d[:.-]?\d\d(?:[:.-]?\d\d)?(?:\.\d+)?Z?)?/ },
  compactDate: { shown: /\b\d{8}[T-]\d{6}Z?/ },
  timeOfDay: { shown: /\b\d\d:\d\d:\d\d(?:\.\d+)?/ },
  // Hours and days are settings, because no test runs that long.
  duration: { shown: /\b\d+(?:\.\d+)? ?(?:[µm]?s|seconds?|min|minutes?)\b/ },
  port: { shown: /(?<=(?:127\.0\.0\.1|localhost|HOST)[:!]|\/tcp\/|\bport )\d+/, printed: /\d+/ },
  processId: { shown: /(?<=\b(?:pid|process) )\d+/, printed: /\d+/ },
  paperKey: { shown: /\b[0-9A-Z]{4,5}(?:-[0-9A-Z]{1,5}){3,}\b/ },
  conflictFile: { shown: /\.conflict-[\w-]+/ },
  version: { shown: /@\d+\b/ },
  paperKeyName: { shown: /(?<=this paper key )\w+/, printed: /\w+/ },
  uuid: { shown: /\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/ },
  hexId: { shown: /\b(?=\d*[a-f])(?=[a-f]*\d)[0-9a-f]{6,}\b/, printed: /[0-9a-f]{6,}/ },
  key: { shown: /\b(?=[A-Za-z]*\d)(?=\d*[A-Za-z])[0-9A-Za-z]{20,}\b/, printed: /[\w-]{20,}/ },
  // The width of a table's column depends on the values in it.
  columnGap: { shown: /(?<=\S) {2,}/, printed: / {2,}/ },
};

const ANY_MASK = new RegExp(
  Object.entries(MASKS).map(([name, { shown }]) => `(?<${name}>${shown.source})`).join("|"),
  "g",
);

/** Whether a run printed what the page shows, apart from the masked values. */
export function matches(shown: string, printed: string): boolean {
  let pattern = "";
  let end = 0;
  for (const found of shown.matchAll(ANY_MASK)) {
    const [, mask] = Object.entries(MASKS).find(([name]) => found.groups![name] !== undefined)!;
    pattern += `${literal(shown.slice(end, found.index))}(?:${(mask.printed ?? mask.shown).source}|${
      literal(found[0])
    })`;
    end = found.index + found[0].length;
  }
  return new RegExp(`^${pattern}${literal(shown.slice(end))}$`).test(printed.replace(SAME_DISK, ""));
}

function literal(text: string): string {
  return text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
}
