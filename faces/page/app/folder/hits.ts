import { get } from "../base/api.ts";
import { type Child, div, h, span } from "../base/dom.ts";
import { join } from "../base/paths.ts";
import { plural, visible } from "../base/words.ts";
import { empty, note } from "../parts/controls.ts";
import { icon } from "../parts/icon.ts";

interface Hit {
  readonly path: string;
  readonly type: string;
  readonly excerpt: string;
  readonly marks: [start: number, end: number][];
}

const HITS_MAX = 100;

/** Searches names and contents below a folder. The result is not complete while the node builds its index. */
export async function searchContents(
  folder: string,
  words: string,
  linkTo: (path: string) => string,
  signal: AbortSignal,
): Promise<{ content: Child; count: string; isComplete: boolean }> {
  const { hits, more, complete, trouble, absent, cut } = await get<
    { hits: Hit[]; more: boolean; complete: boolean; trouble?: string; absent?: number; cut?: number }
  >(
    "search/contents",
    { path: folder, words, limit: String(HITS_MAX) },
    signal,
  );
  const row = (hit: Hit) =>
    h(
      "li",
      {},
      div(
        "grow",
        h(
          "a",
          { href: linkTo(hit.path) },
          icon(hit.type === "directory" ? "files" : "file"),
          span("", visible(hit.path.slice(join(folder, "").length))),
        ),
        hit.excerpt && h("p", { class: "excerpt muted" }, marked(hit)),
      ),
    );
  return {
    isComplete: complete || trouble !== undefined,
    count: plural(hits.length, "item") + (more || !complete ? " so far" : ""),
    content: [
      hits.length > 0
        ? h("ul", { class: "list" }, hits.map(row))
        : complete && empty("files", "No file has these words", "End a word with * to match its beginning."),
      absent !== undefined &&
      note(`Skipped the contents of ${plural(absent, "file")}, which are not on this node.`),
      cut !== undefined && note(`Searched only the first 4 MiB of ${plural(cut, "long file")}.`),
      note(
        trouble ?? (!complete ? "The node is still reading files." : more && "There are more. Add a word."),
      ),
    ],
  };
}

function marked({ excerpt, marks }: Hit): Child {
  const cuts = [0, ...marks.flat(), excerpt.length];
  return cuts.slice(1).map((end, i) => {
    const text = visible(excerpt.slice(cuts[i], end).replace(/\s+/g, " "));
    return i % 2 === 1 ? h("mark", {}, text) : text;
  });
}
