/**
 * The short way of a forwarded byte: from a socket in one node to a socket in another (docs/design/servers.md#forwarding).
 *
 * @module
 */
export { CommandSockets } from "./command_sockets.ts";
export { NetSockets } from "./net_sockets.ts";
export { Terms } from "./terms.ts";
