/**
 * QUIC connections between members, with the keys and the proof of direct streams. A node loads this at its first hole punch.
 *
 * @module
 */
export type { QuicPath } from "./quic_path.ts";
export { QuicPort, type UdpAddress } from "./quic_port.ts";
