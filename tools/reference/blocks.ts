/**
 * Writes the parts of the manual that come from the source: `./lux9 task generate reference`.
 *
 * A page marks such a block with the lines `<!-- generated: NAME -->` and `<!-- end generated -->`.
 */
import { routeTable } from "./routes.ts";
import { settingTable } from "./settings.ts";
import { translatorTable } from "./translators.ts";

export interface Block {
  /** The page's path below docs/. */
  readonly page: string;
  readonly name: string;
  readonly markdown: () => string | Promise<string>;
}

export const BLOCKS: readonly Block[] = [
  { page: "reference/gallery.md", name: "translators", markdown: translatorTable },
  { page: "reference/api.md", name: "routes", markdown: routeTable },
  { page: "reference/settings.md", name: "settings", markdown: settingTable },
];

const END = "<!-- end generated -->";

export function fileOf({ page }: Block): URL {
  return new URL(`../../docs/${page}`, import.meta.url);
}

/** Returns a page's text with the block brought up to date. */
export async function withBlock(text: string, { page, name, markdown }: Block): Promise<string> {
  const marker = `<!-- generated: ${name} -->`;
  const start = text.indexOf(marker);
  const end = text.indexOf(END, start);
  // Without its own end, a block would swallow the prose up to the end of the next one.
  if (start < 0 || end < 0 || text.slice(start + marker.length, end).includes("<!-- generated:")) {
    throw new Error(`docs/${page} has no block ${name}: add the lines ${marker} and ${END}`);
  }
  return `${text.slice(0, start)}${marker}\n\n${await markdown()}\n\n${text.slice(end)}`;
}

if (import.meta.main) {
  for (const block of BLOCKS) {
    const file = fileOf(block);
    await Deno.writeTextFile(file, await withBlock(await Deno.readTextFile(file), block));
  }
}
