/** Which pages of the manual a test in tests/docs runs, so that the short tier runs a page when it changes. */

/** tests/docs/how_to/NAME_test.ts runs docs/how-to/NAME.md, and likewise in reference. These tests run other pages. */
const OTHER_PAGES: Readonly<Record<string, readonly string[]>> = {
  "blog": ["docs/examples/blog/"],
  "grid": ["docs/examples/grid/"],
  "guide": ["docs/guide/"],
  "guide_one_machine": ["README.md", "docs/guide/"],
  "isolation": ["docs/design/isolation.md"],
  "list": ["docs/examples/list/"],
  "page_exchange": ["docs/design/servers.md"],
  "readme": ["README.md"],
  "sales": ["docs/examples/sales/"],
  "sqlite_example": ["docs/examples/sqlite/"],
  "how_to/moving_vaults": ["docs/reference/vaults.md"],
  "how_to/releases": ["docs/how-to/updates.md", "docs/how-to/registry.md"],
  "reference/advice": ["docs/reference/status.md"],
  "reference/http": ["docs/reference/http.md", "docs/reference/api.md", "docs/how-to/webdav.md"],
  "reference/kv_and_queue": ["docs/reference/kv.md", "docs/reference/queue.md"],
  "reference/policies": ["docs/reference/policies.md", "docs/reference/configuration.md"],
};

/** Each is a page, or a folder with its slash. */
export function pagesOf(file: string): readonly string[] {
  const name = /^tests\/docs\/(.+)_test\.ts$/.exec(file)?.[1];
  if (name === undefined) return [];
  return OTHER_PAGES[name] ?? (name.includes("/") ? [`docs/${name.replaceAll("_", "-")}.md`] : []);
}
