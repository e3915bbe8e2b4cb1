import { visible } from "../base/output.ts";
import { momentText } from "../base/text/field_text.ts";
import type { MemberStatus } from "../../services/mesh/mod.ts";

/** Name, role, route, and the reason why the peer is unreachable. */
export function peerRow(member: MemberStatus): string[] {
  const { name, role, way, address, latencyMs, since, trouble } = member;
  const how = way === "away"
    ? since === undefined ? "away" : `away since ${momentText(since)}`
    : member.isUnchecked
    ? "there, as other nodes report"
    : [
      way,
      way === "relayed" ? undefined : address,
      latencyMs === undefined ? undefined : `${latencyMs.toFixed(1)} ms`,
    ]
      .filter((part) => part !== undefined).join(", ");
  return [name, member.only ? `${role} of ${member.only}` : role, how, trouble ?? ""].map(visible);
}
