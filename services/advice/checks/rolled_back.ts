import { type Check, DAY_MS } from "./check.ts";

const SHOWN_MS = 30 * DAY_MS;

export const rolledBack: Check = {
  name: "rolled-back",
  rule:
    "In the last 30 days a peer or vault showed that the data directory had gone back in time, or a token's file came from a backup.",
  sources: ["/health.json"],
  find({ health, nowMs }) {
    const noticedMs = Math.max(...[health, ...health.volumes].map(({ rolledBackMs = 0 }) => rolledBackMs));
    if (noticedMs === 0 || nowMs - noticedMs > SHOWN_MS) return [];
    // With the day in its id, muting this finding does not hide a later rollback.
    const day = new Date(noticedMs).toISOString().slice(0, 10);
    return [{
      subject: day,
      isHarmless: true,
      summary:
        "This node was rolled back or restored, so revoked tokens and share links may be valid again, and rights that lux9 mesh deny or a policy withdrew may be back",
      evidence: [
        `Noticed on ${day}. Shared volumes and the membership catch up by themselves`,
        "Tokens, public links, local policies and the rights in lux9.yaml are as old as the snapshot or backup",
      ],
      remedy: {
        argv: ["lux9", "token", "ls"],
        effect:
          "Lists the valid tokens. Revoke the unwanted ones again. Check lux9 share-link ls, lux9 mesh allowed and the files in /policies too, and then mute this finding.",
      },
    }];
  },
};
