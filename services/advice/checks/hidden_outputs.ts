import { escapeText } from "../../../lib/text/escape.ts";
import type { Check } from "./check.ts";

/** A copy of a large project must not bury the other findings. */
const FINDINGS_MAX = 10;

export const hiddenOutputs: Check = {
  name: "hidden-output",
  rule: "A stored file or folder has the name of a recipe's output.",
  sources: ["/health.json"],
  find: ({ health: { hiddenOutputs: paths = [] } }) =>
    paths.slice(0, FINDINGS_MAX).map((path) => ({
      subject: escapeText(path),
      isHarmless: true,
      summary: `${path} is stored, and hides the output of its recipe`,
      evidence: [
        `Changes to ${path}.fn and its inputs do not show`,
        ...paths.length > FINDINGS_MAX
          ? [`At least ${paths.length} outputs are hidden, and only ${FINDINGS_MAX} are listed`]
          : [],
      ],
      remedy: {
        argv: ["lux9", "mv", path, `${path}.stored`],
        effect: "Keeps the stored copy under another name, so that the computed output returns.",
      },
    })),
};
