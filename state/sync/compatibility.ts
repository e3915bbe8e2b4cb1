import { compareBytes } from "../tree/mod.ts";
import { type Hello, PROTOCOL, type Stranger } from "./protocol/messages.ts";
import type { Self } from "./protocol/sync_store.ts";

/** Why this replica cannot sync with the sender of a hello; undefined if it can. */
export function whyIncompatible(
  self: Self,
  peer: Hello | Stranger,
): { readonly code: "protocol" | "format" | "volume"; readonly reason: string } | undefined {
  if (peer.kind === "stranger") {
    const newer = whichToUpgrade(peer.protocol > PROTOCOL);
    return {
      code: "protocol",
      reason: `The other program uses sync protocol ${peer.protocol}, and this one ${PROTOCOL}: ${newer}`,
    };
  }
  if (peer.format !== self.format) {
    const newer = whichToUpgrade(peer.format > self.format);
    return {
      code: "format",
      reason: `The other copy has volume format ${peer.format}, and this one ${self.format}: ${newer}`,
    };
  }
  if (compareBytes(peer.volume, self.volume) !== 0) {
    return { code: "volume", reason: "The other side has another volume" };
  }
  return undefined;
}

/** `isHere` says that this program is the older one. */
function whichToUpgrade(isHere: boolean): string {
  return isHere ? "upgrade lux9 on this side" : "upgrade lux9 on the other side";
}
