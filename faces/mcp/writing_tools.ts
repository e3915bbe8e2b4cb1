/** The tools that change files. */
import { z } from "zod";
import { type Found, removeFile, writeFile } from "./change.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { NineError } from "../../os/mod.ts";
import { canEncode, encode, placesOf, replaced, textOf } from "../../lib/text/saved_text.ts";
import { FilePath, json, type Tool, tool, TreePath } from "./tool.ts";
import { isSameTag } from "../client/files/mod.ts";
import { refuseMisreadText } from "./misread_text.ts";
import { RESTORE_TOOL } from "./history_tools.ts";

export const WRITING_TOOLS: readonly Tool[] = [
  tool(
    "write",
    "Make a file, or replace all of its contents. Missing folders are made.",
    {
      path: FilePath,
      content: z.string(),
      encoding: z.enum(["utf-8", "base64"]).optional().describe(
        "Without it a text keeps the encoding that its file has",
      ),
      etag: z.string().optional().describe(
        "From read: the write fails if somebody has changed the file since",
      ),
    },
    async ({ path, content, encoding, etag }, agent) => {
      const written = await writeFile(agent, path, ({ info, bytes }) => {
        // Models often drop the quotes.
        if (etag !== undefined && !isSameTag(etag, info?.etag) && !isSameTag(`"${etag}"`, info?.etag)) {
          throw new NineError("ESTALE", `${path} has changed since you read it: read it again`);
        }
        if (encoding === "base64") return fromBase64(content);
        const changed = inFormOf(encoding ? undefined : bytes, content);
        refuseMisreadText(path, bytes, changed);
        return changed;
      });
      return [json({ path, size: written.size, etag: written.etag })];
    },
  ),
  tool(
    "edit",
    "Replace a passage of a text file. `old` must occur exactly once. The file keeps its encoding and line ends.",
    { path: TreePath, old: z.string().min(1), new: z.string() },
    async ({ path, old, new: replacement }, agent) => {
      const { size, etag } = await writeFile(agent, path, (found) => replaceOnce(found, old, replacement));
      return [json({ path, size, etag })];
    },
  ),
  tool("remove", "Remove a file.", { path: TreePath }, async ({ path }, agent) => {
    await removeFile(agent, path);
    return [json({ removed: path })];
  }),
  RESTORE_TOOL,
];

function replaceOnce({ path, bytes }: Found, old: string, replacement: string): Uint8Array {
  if (!bytes) throw new NineError("ENOENT", `${path} does not exist`);
  const text = textOf(bytes, old.startsWith("\ufeff"));
  if (text === undefined) {
    throw new NineError(
      "EINVAL",
      `${path} has NUL or other bytes that text does not have: read and write it as base64`,
    );
  }
  // Models type composed letters, also where they have read decomposed ones.
  const [place, other] = [old, old.normalize("NFD"), old.normalize("NFC")].values()
    .map((form) => placesOf(text.text, form)).find((places) => places.length > 0) ?? [];
  if (!place) {
    throw new NineError("EINVAL", `${path} does not have that passage: read it again, and mind the spaces`);
  }
  if (other) throw new NineError("EINVAL", `${path} has that passage more than once: give a longer one`);
  const changed = replaced(text, place, replacement);
  refuseMisreadText(path, bytes, changed);
  return changed;
}

/** `read` gives all text as UTF-8, so writing it back must not change the file's encoding where that has the characters. */
function inFormOf(old: Uint8Array | undefined, content: string): Uint8Array {
  const saved = old && textOf(old);
  if (!saved || saved.charset === "utf-8" || !canEncode(content, saved.charset)) {
    return encode(content, "utf-8");
  }
  return concatenate([saved.mark, encode(content.replace(/^\ufeff/, ""), saved.charset)]);
}

function fromBase64(content: string): Uint8Array {
  try {
    return Uint8Array.fromBase64(content);
  } catch {
    throw new NineError("EINVAL", "The content is not base64");
  }
}
