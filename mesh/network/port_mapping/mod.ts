/**
 * Asks the home router, by UPnP, PCP or NAT-PMP, to forward the mesh's port. Only a node with `mesh.upnp` loads it.
 *
 * @module
 */
export type { Mapping } from "./messages.ts";
export { PortMapping } from "./port_mapping.ts";
