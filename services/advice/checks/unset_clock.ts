import { isClockUnset } from "../../../lib/time/unset_clock.ts";
import type { Check } from "./check.ts";

export const unsetClock: Check = {
  name: "unset-clock",
  rule: "The machine's clock shows a time before 2024.",
  sources: ["/health.json"],
  find({ nowMs }) {
    if (!isClockUnset(nowMs)) return [];
    return [{
      isHarmless: true,
      summary: `The clock of this machine says ${new Date(nowMs).toISOString().slice(0, 10)}`,
      evidence: [
        "Changes get wrong dates, and the certificates of buckets and other HTTPS servers are refused",
      ],
      remedy: {
        argv: ["timedatectl", "set-ntp", "true"],
        effect: "As root, lets systemd set the clock from the network.",
      },
    }];
  },
};
