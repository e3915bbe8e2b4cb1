import { z } from "zod";

export const OFFERED_MAX = 12;

const port = z.int().min(1).max(65535);
export const udpAddress = z.object({ host: z.union([z.ipv4(), z.ipv6()]), port });

/** The addresses at which a node's UDP socket may be reached. Without addresses, it asks for the other end's `port` alone. */
export const offer = z.object({
  /** The socket's own port. */
  port,
  addresses: z.array(udpAddress).max(OFFERED_MAX),
  /** The port that the relay saw; null if the relay got no packet, and absent if it could not be asked. */
  seenPort: port.nullish(),
});

export type Offer = z.infer<typeof offer>;

/** The likely reason why two nodes with these offers did not reach each other, and the remedy. */
export function whyNoPath(own: Offer, other: Offer, tcpPort: number): string {
  const causes = ([[own, "this node"], [other, "that node"]] as const).flatMap(
    ([{ port, seenPort }, node]) => {
      if (seenPort === null) return `UDP is blocked between ${node} and the relay`;
      return seenPort === undefined || seenPort === port ? [] : `the router of ${node} changes UDP ports`;
    },
  );
  return `${causes.join(", and ") || "a router or firewall drops UDP between the two"}. ` +
    `Forward TCP port ${tcpPort} to this machine, and run lux9 mesh netcheck again`;
}
