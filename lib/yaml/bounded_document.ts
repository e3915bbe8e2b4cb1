import {
  type Alias,
  type Document,
  isMap,
  isPair,
  isScalar,
  type LineCounter,
  type Node,
  parseDocument,
  type Tags,
  visit,
  YAMLParseError,
} from "yaml";

/** The most aliases of one anchor, and of a whole text. */
export const USES_MAX = 100;
const ALIASES_MAX = 10_000;
/** A map counts twice, with its pair. */
const DEPTH_MAX = 200;
/** The library prints a key that is a map, in a time that doubles with each such key within it. */
const KEY_DEPTH_MAX = 3;

/**
 * Parses a text in a time that grows with its length. By itself, the library compares each key with all others, walks the whole
 * document for each alias within an anchor, and counts no alias of an empty list. Undefined if the text is nested too deeply.
 */
export function boundedDocument(
  text: string,
  options: { lineCounter: LineCounter; customTags(tags: Tags): Tags },
): Document.Parsed | undefined {
  const { stackTraceLimit } = Error;
  // Each character may be an error, and its stack would cost more than the parsing.
  Error.stackTraceLimit = 0;
  try {
    const document = parseDocument(text, {
      ...options,
      prettyErrors: false,
      uniqueKeys: false,
      logLevel: "error",
    });
    checkNodes(document);
    return document;
  } catch (thrown) {
    if (thrown instanceof RangeError) return undefined;
    throw thrown;
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Adds to the document's errors. */
function checkNodes(document: Document.Parsed): void {
  const anchors = new Map<string, { node: Exclude<Node, Alias>; uses: number }>();
  /** The aliases below each node, with those that they lead to. */
  const counts = new Map<unknown, number>();
  const refuse = ({ range }: Node, code: YAMLParseError["code"], message: string) =>
    document.errors.push(new YAMLParseError([range?.[0] ?? 0, range?.[1] ?? 0], code, message));
  visit(document, {
    Value(place, node, path) {
      if (path.length > DEPTH_MAX) throw new RangeError("Too deep");
      if (node.anchor) anchors.set(node.anchor, { node, uses: 0 });
      if (place === "key" && !isScalar(node) && keyDepth(path) >= KEY_DEPTH_MAX) {
        refuse(node, "NON_STRING_KEY", "a key must be a text, not a list or map: put it in quotes");
      }
      const keys = new Set<unknown>();
      for (const { key } of isMap(node) ? node.items : []) {
        if (!isScalar(key)) continue;
        if (keys.has(key.value)) refuse(key, "DUPLICATE_KEY", "Map keys must be unique");
        keys.add(key.value);
      }
    },
    Alias(_place, alias, path) {
      const anchor = anchors.get(alias.source);
      if (anchor && path.includes(anchor.node)) {
        refuse(alias, "BAD_ALIAS", "this alias stands within its own anchor");
      }
      const count = 1 + (counts.get(anchor?.node) ?? 0);
      for (const above of path) counts.set(above, (counts.get(above) ?? 0) + count);
      if (counts.get(document)! > ALIASES_MAX || anchor && ++anchor.uses > USES_MAX) {
        refuse(
          alias,
          "BAD_ALIAS",
          `too many aliases; the limit is ${USES_MAX} for an anchor, and ${ALIASES_MAX} in all`,
        );
        return visit.BREAK;
      }
      // Only a call with a context has the library's cache.
      const resolve = alias.resolve.bind(alias);
      alias.resolve = (whole, context) => context ? resolve(whole, context) : anchor?.node;
    },
  });
}

function keyDepth(path: readonly unknown[]): number {
  return path.filter((node, i) => isPair(node) && node.key === path[i + 1]).length;
}
