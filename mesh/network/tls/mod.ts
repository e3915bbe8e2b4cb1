/**
 * Streams between two members that connect directly: TLS, and both ends have proven their keys (docs/design/network.md#direct-streams).
 *
 * @module
 */
export { certificate, SERVER_NAME } from "./certificate.ts";
export { dialDirect, proveTo, type TcpAddress } from "./dial.ts";
export { Identity, isKey } from "./identity.ts";
export { readKind, requestKind } from "./kind_request.ts";
export { type Incoming, Listener, type ListenReport } from "./listen.ts";
export { Lobby } from "./lobby.ts";
export {
  answer,
  greeting,
  isProven,
  NONCE_BYTES,
  PROOF_HEAD_BYTES,
  readProofHead,
  type Refusal,
} from "./proof.ts";
export { splice } from "./splice.ts";
export type { MemberStream } from "./stream.ts";
export { readExactly } from "./tls_stream.ts";
