import type { Kind } from "./types.ts";

/**
 * The kinds of `Kind`, and those that the network uses itself:
 * - `records`: compares presence records (comparisons.ts).
 * - `call`, `check`: requests on a link (requests.ts).
 * - `hold`, `libp2p`: the held link with an old member, and libp2p carried for it (mesh/legacy/net).
 * - `try`: tests whether a member is reachable at an address.
 * - `back ID`: dials back for a member that cannot dial (call_back.ts).
 * - `join KEY`: a stranger asks a relay for its inviter.
 * - `joins STRANGER`: the relay passes that on. The inviter need not trust the stranger's key here, as the join request
 *   signs it with the invitation.
 */
export type AnyKind =
  | Kind
  | "records"
  | "call"
  | "check"
  | "hold"
  | "libp2p"
  | "try"
  | `back ${string}`
  | `join ${string}`
  | `joins ${string}`;

export function isKind(text: string): text is AnyKind {
  return /^(?:9p|admin|attest|member|join|module|vault|records|call|check|hold|libp2p|try|back [0-9a-f]{32}|joins? [0-9a-f]{64}|cpu [0-9a-f]{32}|sync [!-~]{1,100})$/
    .test(
      text,
    );
}
