/**
 * The part of the network that is needed only for members of the releases without libp2p, which are called old here: a held link with each, their
 * name in multicast DNS, and libp2p carried on a direct stream for relaying. It can go once no such node is supported.
 *
 * @module
 */
export { OldMembers } from "./old_members.ts";
