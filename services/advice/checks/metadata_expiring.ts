import { type Check, DAY_MS, spanText } from "./check.ts";

const SOON_MS = 14 * DAY_MS;

export const metadataExpiring: Check = {
  name: "metadata-expiring",
  rule:
    "The signed metadata of the releases that this node follows or publishes, or of its registry, ends within 14 days.",
  sources: ["/health.json"],
  find: ({ health: { metadata = [] }, nowMs }) =>
    metadata.filter(({ expiresMs }) => expiresMs - nowMs < SOON_MS).map(
      ({ kind, expiresMs, isRoot, publisher }) => {
        const leftMs = expiresMs - nowMs;
        const when = leftMs > 0 ? `expires in ${spanText(leftMs)}` : `expired ${spanText(-leftMs)} ago`;
        return {
          subject: kind,
          isHarmless: true,
          isUrgent: leftMs < DAY_MS,
          summary: `The ${isRoot ? "root" : "signature"} of the ${kind} metadata ${when}`,
          evidence: [
            `After ${new Date(expiresMs).toISOString()}, nodes install no ${
              kind === "release" ? "update" : "package"
            } from it`,
          ],
          remedy: {
            argv: ["lux9", kind, ...isRoot ? ["rekey", "--root-key", "PATH"] : ["refresh"]],
            effect: isRoot ? "Signs a new root. PATH is the file of the root key." : "Renews the signatures.",
            ...publisher !== undefined && { on: publisher },
          },
        };
      },
    ),
};
