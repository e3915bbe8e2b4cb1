import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";

const ROOT = new URL("../..", import.meta.url).pathname;

const namesIn = (folder: string) => [...Deno.readDirSync(join(ROOT, folder))].map(({ name }) => name);
const SECTIONS = ["guide", "how-to", "reference", "design"];
/** The changelog also describes earlier releases, so its names may be gone. */
const PAGES = [
  "",
  "docs",
  ...SECTIONS.map((name) => `docs/${name}`),
  "translators/gallery",
].flatMap((folder) =>
  namesIn(folder).filter((name) => name.endsWith(".md") && name !== "CHANGELOG.md").map((name) =>
    join(folder, name)
  )
);
/** They look like paths in tools/. */
const MCP_METHODS = /`tools\/(call|list)`/g;

/** A page without its code blocks. */
function proseOf(page: string): string {
  return Deno.readTextFileSync(join(ROOT, page)).replace(/^```[^]*?^```/gm, "");
}

/** The anchors that GitHub gives to a page's headings. */
function anchorsOf(page: string): string[] {
  return [...proseOf(page).matchAll(/^#+ (.*)/gm)].map(([, title]) =>
    title.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, "").replaceAll(" ", "-")
  );
}

Deno.test("links in the docs lead to files and headings that exist", () => {
  const broken = [...PAGES, "CHANGELOG.md"].flatMap((page) =>
    [...proseOf(page).replace(/`.*?`/g, "").matchAll(/\]\((?!\w+:)([^)#]*)(?:#([^)]*))?\)/g)]
      .filter(([, file, anchor]) => {
        const target = file === "" ? page : join(dirname(page), file);
        return !existsSync(join(ROOT, target)) || anchor !== undefined && !anchorsOf(target).includes(anchor);
      })
      .map(([link]) => `${page}: ${link}`)
  );
  assert.deepEqual(broken, []);
});

Deno.test("source paths and tasks that the docs name exist", () => {
  // Only a bundled copy has dist, and only a release has all of its files.
  const folders = new Set(
    namesIn("").filter((name) => !name.startsWith(".") && !["lux9", "dist"].includes(name)),
  );
  const { tasks } = JSON.parse(Deno.readTextFileSync(join(ROOT, "deno.json")));
  const missing = PAGES.flatMap((page) => {
    const paths = [...proseOf(page).replaceAll(MCP_METHODS, "").matchAll(/`((\w+)\/[\w./-]+)`/g)]
      .filter(([, path, top]) => folders.has(top) && !existsSync(join(ROOT, path)));
    const names = [...Deno.readTextFileSync(join(ROOT, page)).matchAll(/(?:lux9|deno) task ([a-z][\w-]*)/g)]
      .filter(([, name]) => !(name in tasks));
    return [...paths, ...names].map(([text]) => `${page}: ${text}`);
  });
  assert.deepEqual(missing, []);
});

Deno.test("the index of the manual lists every page", () => {
  const index = proseOf("docs/README.md");
  const pages = SECTIONS.flatMap((section) => namesIn(`docs/${section}`).map((name) => `${section}/${name}`));
  assert.deepEqual(pages.filter((page) => page.endsWith(".md") && !index.includes(`(${page})`)), []);
});
