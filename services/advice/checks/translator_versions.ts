import { differenceLines, type VersionDifference } from "../../../faces/client/modules/mod.ts";
import type { Check, Problem } from "./check.ts";

export const translatorVersions: Check = {
  name: "translator-versions",
  rule: "A member that is in reach has another module under the name of an installed translator.",
  sources: ["/health.json"],
  find: ({ health: { translators = [], mesh, home } }) =>
    !mesh ? [] : translators.map((difference) => ({
      subject: difference.here.name,
      summary: `Nodes have different versions of the translator ${difference.here.name}`,
      evidence: differenceLines(difference),
      remedy: remedyFor(difference, mesh.node, home),
    })),
};

function remedyFor(
  { here: { name, publisher }, others: [other] }: VersionDifference,
  self: string,
  home: string,
): Problem["remedy"] {
  const argv = (...words: string[]) => ["lux9", "translator", ...words];
  if (other.publisher === self) {
    return {
      argv: argv("install", `${home}/translators/${name}`, "--mesh"),
      effect: "Publishes this node's version to the nodes that trust it.",
    };
  }
  if (publisher === other.node) {
    return {
      argv: argv("install", "SOURCE", "--mesh"),
      on: publisher,
      effect: `Publishes the version in SOURCE, the file or folder of ${name}.`,
    };
  }
  if (other.publisher !== undefined && publisher !== undefined) {
    return {
      argv: argv("trust", other.publisher),
      on: other.node,
      effect: `Fetches the newest ${name} of ${other.publisher} now, or says why it cannot.`,
    };
  }
  const source = other.publisher ?? publisher ?? self;
  return {
    argv: argv("rm", name),
    ...other.publisher === undefined && { on: other.node },
    effect:
      `Removes that node's own ${name}. After lux9 translator trust ${source}, it gets the one that ${source} installs with --mesh.`,
  };
}
