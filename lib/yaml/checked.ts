import {
  type Document,
  isAlias,
  isCollection,
  isMap,
  isNode,
  isScalar,
  LineCounter,
  type Node,
  type Tags,
} from "yaml";
import type { z } from "zod";
import { boundedDocument, USES_MAX } from "./bounded_document.ts";
import { COMPLAINTS_MAX, complaintsOf } from "./complaints.ts";
import { NineError } from "../../os/mod.ts";
import { issueText } from "./issue_text.ts";
import { yamlText } from "./text.ts";

/** Characters that pasting and saving leave in a text, and that the parser's errors do not name. */
const CAUSES: readonly (readonly [RegExp, string])[] = [
  [/(?<=^|[:-])\u00a0/m, "this is a no-break space: type an ordinary blank"],
  [/\r(?!\n)/, "this line ends with CR alone: save the file with LF or CRLF"],
  [/^ *\t/m, "this line is indented with a tab: use blanks"],
  [/^```/m, "this is a fence of Markdown: remove the lines with ```"],
];

/** The parsed value, and the position of each part in the text. */
export interface Checked<T> {
  readonly value: T;
  /** `FILE:LINE:COLUMN` of the value at a path, as `["mounts", 2]`. */
  place(path: readonly PropertyKey[]): string;
  /** The scalar at a path as it was typed, where YAML may have read `01067` or `1.10` as a number. */
  written(path: readonly PropertyKey[]): string | undefined;
}

/**
 * Reads a YAML text, or a file's bytes, of at most `bytesMax` characters by a schema. EFBIG, or EINVAL with file, line and column of each
 * thing that is wrong, one a line. An empty text is an empty map.
 */
export function checkedYaml<S extends z.ZodType>(
  schema: S,
  source: string | Uint8Array,
  file: string,
  bytesMax: number,
): Checked<z.output<S>> {
  const text = typeof source === "string" ? source : yamlText(source);
  if (text.length > bytesMax) {
    throw new NineError("EFBIG", `${file} has ${text.length} characters; the limit is ${bytesMax}`);
  }
  const lines = new LineCounter();
  const document = boundedDocument(text, { lineCounter: lines, customTags: withTilde });
  if (!document) {
    throw new NineError("EINVAL", `${file}: lists and maps are nested too deeply: use fewer than 100 levels`);
  }
  const at = (offset: number): string => {
    const { line, col } = lines.linePos(offset);
    return `${file}:${line}:${col}`;
  };
  const wrong = text.search(/[\0\ufffd]/);
  if (wrong >= 0) {
    throw new NineError("EINVAL", `${at(wrong)}: this character is not UTF-8: save the file as UTF-8`);
  }
  // The parser does not end a line at CR, so a first comment would swallow the whole text.
  if (document.errors.length > 0 || /^\s*#[^\r\n]*\r[\r \t]*\S/.test(text)) {
    const errors = document.errors.slice(0, COMPLAINTS_MAX).map(({ pos, message }) =>
      `${at(pos[0])}: ${message}`
    );
    const causes = CAUSES.filter(([sign]) => sign.test(text)).map(([sign, cause]) =>
      `${at(text.search(sign))}: ${cause}`
    );
    throw new NineError("EINVAL", [...errors, ...causes].join("\n"));
  }
  const place = (path: readonly PropertyKey[], key?: string) => at(offsetOf(document, path, key));
  const value = withoutEmpty(plain(document, file));
  const result = schema.safeParse(value, { error: issueText });
  if (result.success) return { value: result.data, place, written: (path) => writtenAt(document, path) };
  const complaints = complaintsOf(schema, value, result.error.issues);
  throw new NineError(
    "EINVAL",
    complaints.map(({ path, key, text }) => `${place(path, key)}: ${text}`).join("\n"),
  );
}

/** Drops top-level keys without a value, as when every item of a list is commented out. */
function withoutEmpty(value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).filter(([, one]) => one !== null));
}

/** A bare `~` is a path here, not YAML's null. */
function withTilde(tags: Tags): Tags {
  return tags.map((tag) =>
    typeof tag === "object" && tag.tag === "tag:yaml.org,2002:null"
      ? { ...tag, test: /^(?:[Nn]ull|NULL)?$/ } as typeof tag
      : tag
  );
}

/** Aliases that would multiply a small text into a large value are refused. */
function plain(document: Document.Parsed, file: string): unknown {
  try {
    return document.toJS({ maxAliasCount: USES_MAX }) ?? {};
  } catch (thrown) {
    throw new NineError("EINVAL", `${file}: ${(thrown as Error).message}`);
  }
}

/** The offset of the value at `path`, or of its `key`. For a missing value, its nearest parent's offset. */
function offsetOf(document: Document.Parsed, path: readonly PropertyKey[], key?: string): number {
  for (let depth = path.length; depth >= 0; depth--) {
    const node = document.getIn(path.slice(0, depth), true);
    if (!isNode(node)) continue;
    const pair = isMap<Node>(node) ? node.items.find((one) => String(one.key) === key) : undefined;
    return (pair?.key ?? node).range?.[0] ?? 0;
  }
  return 0;
}

function writtenAt(document: Document.Parsed, path: readonly PropertyKey[]): string | undefined {
  let node: unknown = document.contents;
  for (const key of path) {
    node = isCollection(node) ? node.get(key, true) : undefined;
    if (isAlias(node)) node = node.resolve(document);
  }
  return isScalar(node) ? node.source : undefined;
}
