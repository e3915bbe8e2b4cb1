/** The tools that change nothing. Their answers are short, as they go into a model's context. */
import { z } from "zod";
import { NineError } from "../../os/mod.ts";
import { HISTORY_TOOL } from "./history_tools.ts";
import { search, WORDS_LENGTH_MAX } from "../client/search/mod.ts";
import { type FileInfo, type Files, isEvicted } from "../client/files/mod.ts";
import { read, WHOLE_BYTES_MAX } from "./read.ts";
import { linesOf, textOf } from "../../lib/text/saved_text.ts";
import { json, type Tool, tool, TreePath } from "./tool.ts";
import { changedPaths } from "./undo.ts";
import { startingPlaces } from "../client/places/mod.ts";

const ENTRIES_MAX = 200;
const HITS_SHOWN = 50;
const READ_BYTES_DEFAULT = 64 * 1024;
const READ_BYTES_MAX = 1024 * 1024;
const SEARCHED_FILES_MAX = 10_000;
const SEARCH_MS_MAX = 15_000;
/** Characters on each side of the start of a match. */
const EXCERPT_LENGTH = 120;

export const READING_TOOLS: readonly Tool[] = [
  tool(
    "list",
    "List a folder. If the answer has `next`, pass that as `cursor` for more. For / it also gives the user's `folders`.",
    { path: TreePath, cursor: z.string().max(1024).optional() },
    async ({ path, cursor }, { files }) => {
      const { entries, next } = await files.list(path, { cursor, limit: ENTRIES_MAX });
      const isStart = path === "/" || path === "/data" && entries.length === 0;
      const places = isStart ? await startingPlaces(files.tree) : [];
      const folders = places.filter((one) => one.isListed && one.path !== path).map((one) => one.path);
      return [json({ entries: entries.map(brief), next, ...folders.length > 0 && { folders } })];
    },
  ),
  tool(
    "read",
    "Read a file: as text, as a picture, or else as base64. A second block has its `etag`, and `next` if there is more: " +
      "pass that as `offset`.",
    {
      path: TreePath,
      offset: z.int().min(0).default(0).describe("In bytes"),
      length: z.int().min(4).max(READ_BYTES_MAX).default(READ_BYTES_DEFAULT).describe("In bytes"),
      encoding: z.literal("base64").optional().describe("Gives the exact bytes of any file"),
    },
    (wanted, { files }, signal) => read(files, wanted, signal),
  ),
  tool(
    "search",
    "Find files below a folder. Prefer `words`: it asks an index of names and contents, also of PDF and office files, and " +
      "gives the best matches; if `complete` is false, ask again later. Otherwise give a part of the `name`, an exact " +
      "`text` to get its lines, or both; these read the files, and if `complete` is false, search more narrowly. Case is " +
      "ignored. Only `name` may be a pattern, with * and ?, such as *.pdf.",
    {
      path: TreePath,
      words: z.string().min(1).max(WORDS_LENGTH_MAX).optional()
        .describe('All must occur. "a b" is a phrase, and a* a prefix'),
      name: z.string().max(255).default(""),
      text: z.string().min(1).max(1000).optional(),
    },
    async ({ path, words, name, text }, { files }, signal) => {
      if (words !== undefined) {
        if (name || text) throw new NineError("EINVAL", "Give `words` without `name` and `text`");
        const { hits, ...rest } = await search(files.tree, { words, path, limit: HITS_SHOWN });
        return [
          json({ matches: hits.map((hit) => ({ ...brief(hit), text: hit.excerpt || undefined })), ...rest }),
        ];
      }
      if (text?.includes("\n")) {
        throw new NineError(
          "EINVAL",
          "`text` has a line break, but matches within one line: give one of its lines",
        );
      }
      const deadline = performance.now() + SEARCH_MS_MAX;
      const limit = text === undefined ? ENTRIES_MAX : SEARCHED_FILES_MAX;
      const top = await files.stat(path);
      const { entries, complete } = top.type === "file"
        ? { entries: [top], complete: true }
        : await files.search(path, name, { limit, signal });
      if (entries.length === 0 && /\/|[*?].*[[{]|[\]}].*[*?]/.test(name.replace(/^\*\*\/(?=.*[*?])/, ""))) {
        throw new NineError(
          "EINVAL",
          "`name` matches one name, and its only wildcards are * and ?. Give the folder as `path`",
        );
      }
      if (text === undefined) return [json({ matches: entries.map(brief), complete })];
      const found = await grep(files, entries, text, deadline, signal);
      return [json({ ...found, complete: complete && found.complete })];
    },
  ),
  HISTORY_TOOL,
  tool(
    "changes",
    "List the paths that this session has changed. The user can take them back with `lux9 mcp undo SESSION`.",
    {},
    (
      _,
      { session, journal },
    ) => [json({ session: session.id, changes: changedPaths(journal.changes(session.id)) })],
  ),
];

function brief(
  { path, type, size, modified, target }: Pick<FileInfo, "path" | "type" | "size" | "modified" | "target">,
): object {
  return { path, type, size: type === "file" ? size : undefined, modified, target };
}

async function grep(
  files: Files,
  entries: readonly FileInfo[],
  wanted: string,
  deadline: number,
  signal: AbortSignal,
) {
  const forms = [...new Set([wanted, wanted.normalize("NFC"), wanted.normalize("NFD")])];
  const pattern = new RegExp(forms.map((form) => RegExp.escape(form)).join("|"), "iu");
  const matches: { path: string; line: number; text: string }[] = [];
  /** Too large, evicted, unreadable, of unknown length, or no text. */
  const skipped: string[] = [];
  let complete = true;
  const skip = (path: string) => skipped.length < ENTRIES_MAX ? skipped.push(path) : complete = false;
  for (const { path, size, etag } of entries.filter(({ type }) => type === "file")) {
    if (signal.aborted || performance.now() > deadline) return { matches, skipped, complete: false };
    if (size === 0 && etag !== undefined) continue;
    // Files that never end have the size 0.
    const bytes = size > 0 && size <= WHOLE_BYTES_MAX &&
      (entries.length === 1 || !await isEvicted(files.tree, path)) &&
      await files.tree.readFile(path, WHOLE_BYTES_MAX, signal).catch(() => {});
    const text = bytes ? textOf(bytes)?.text : undefined;
    if (text === undefined) skip(path);
    for (const [index, line] of linesOf(text ?? "").entries()) {
      const at = line.search(pattern);
      if (at < 0) continue;
      if (matches.length === ENTRIES_MAX) return { matches, skipped, complete: false };
      matches.push({
        path,
        line: index + 1,
        text: line.slice(Math.max(0, at - EXCERPT_LENGTH), at + EXCERPT_LENGTH),
      });
    }
  }
  return { matches, skipped, complete };
}
