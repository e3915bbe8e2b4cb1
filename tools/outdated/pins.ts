/** Reads what the package clients print, and lists the pins that are behind. */

export interface Pin {
  readonly name: string;
  readonly version: string;
  readonly newest: string;
}

/** CONTRIBUTING.md explains these. */
const KEPT_BEHIND = new Map([
  ["cborg", "nodes must agree on which signed records are valid"],
  ["esbuild", "it has the version of Deno's own bundler"],
]);

/** From the table of `deno outdated --latest`, whose columns are Package, Current, Update and Latest. */
export function packagesIn(table: string): Pin[] {
  const rows = table.matchAll(/^│ npm:(\S+) +│ (\S+) +│ \S+ +│ (\S+) +│$/gm);
  return [...rows].map(([, name, version, newest]) => ({ name, version, newest }));
}

/** From the output of `cargo update --dry-run --verbose`. */
export function cratesIn(plan: string): Pin[] {
  const rows = plan.matchAll(
    /^ *(?:Updating|Unchanged) (\S+) v(\S+)(?: -> v(\S+))?(?: \(available: v([^,)]+))?/gm,
  );
  return [...rows].map(([, name, version, allowed, available]) => ({
    name,
    version,
    newest: available ?? allowed ?? version,
  }));
}

export function report(heading: string, pins: readonly Pin[]): string {
  const behind = pins.filter(({ version, newest }) => version !== newest);
  if (behind.length === 0) return `${heading}: up to date`;
  const width = Math.max(...behind.map(({ name }) => name.length));
  const lines = behind.map(({ name, version, newest }) => {
    const reason = KEPT_BEHIND.get(name);
    return `  ${name.padEnd(width)}  ${version} → ${newest}${
      reason ? `  (behind on purpose: ${reason})` : ""
    }`;
  });
  return [`${heading}:`, ...lines.sort()].join("\n");
}
