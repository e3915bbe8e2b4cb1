/** The steps after which a node in another network can join. A node does not know its router's address, so forwarding is not enough. */
export function forwardAdvice(port: number): string {
  return `forward TCP port ${port} to this machine on your router, add mesh: {announce: ["tcp!HOST!${port}"]} to lux9.yaml ` +
    "with the router's public address or name as HOST, run lux9 apply, and then lux9 invite for a new invitation";
}
