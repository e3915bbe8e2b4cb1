import type { Check } from "./check.ts";

export const unappliedEdits: Check = {
  name: "unapplied-edits",
  rule: "lux9.yaml differs from the configuration that the node runs.",
  sources: ["/health.json"],
  find: ({ health: { hasUnappliedEdits, home } }) =>
    hasUnappliedEdits
      ? [{
        summary: "lux9.yaml has edits that are not applied",
        evidence: [`${home}/lux9.yaml was changed, and the node's next start would take it as it is`],
        remedy: { argv: ["lux9", "apply"], effect: "Applies them now. lux9 plan shows them first." },
      }]
      : [],
};
