/** Tells the author at build time which parts of a script cannot work in the sandbox. */
import { NineError } from "../../../os/mod.ts";

/** A module or global that code in the bundle uses, and that a translator does not have. */
export interface Gap {
  /** A package with its version, or a file of the script. */
  readonly asker: string;
  readonly feature: string;
  /** The script imports it itself. A package may use it only for jobs that the script never asks for. */
  readonly isCertain: boolean;
}

const PACKAGES_NAMED_MAX = 10;
export const SERVER_ADVICE =
  "If a translator cannot do the job, write a server, which runs on real Deno: lux9 server new";

/** The warnings to print. It throws for a gap that is certain. `installFailure` is why the polyfills are missing, if they are. */
export function reportGaps(gaps: readonly Gap[], installFailure: string | undefined): string {
  const certain = gaps.find(({ isCertain }) => isCertain);
  const advice = installFailure &&
    `Buffer and the modules of Node come from the npm registry at their first use, and that failed. ` +
      `For a proxy set HTTPS_PROXY, for a mirror NPM_CONFIG_REGISTRY. ${installFailure}`;
  if (certain) {
    throw new NineError(
      "ENOSYS",
      `${certain.asker} imports ${certain.feature}, which a translator does not have. ${
        advice ??
          `Read the input that the function receives, or a granted file with Lux9.readFile. ${SERVER_ADVICE}`
      }`,
    );
  }
  if (gaps.length === 0) return "";
  const lines = [...Map.groupBy(gaps, ({ asker }) => asker)].map(([asker, own]) =>
    `  ${asker}: ${[...new Set(own.map(({ feature }) => feature))].sort().join(", ")}`
  );
  // Packages come before their importers in a bundle, and the author knows the importers best.
  const named = lines.reverse().slice(0, PACKAGES_NAMED_MAX);
  return [
    "Warning: a translator does not have these modules and globals. A run fails if it reaches the code that uses them.",
    ...named,
    ...lines.length > named.length ? [`  and ${lines.length - named.length} more packages`] : [],
    advice ?? SERVER_ADVICE,
    "",
  ].join("\n");
}

/** Such a package fails with an error of its own, or gives another result, and nothing at run time tells why. */
export function reportReduced(packages: readonly string[]): string {
  if (packages.length === 0) return "";
  return `Note: these packages use their variant for browsers, which may do less than the one for Node: ${
    packages.join(", ")
  }\nIf a call fails, follow the package's instructions for browsers, or write a server: lux9 server new\n`;
}
