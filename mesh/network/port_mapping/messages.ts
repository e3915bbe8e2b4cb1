/** An IPv4 address at which this node listens. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** The result of the last request to the router. It has `address` or `trouble`. */
export interface Mapping {
  /** The router's public address and port, `tcp!host!port`, which it forwards to this node. */
  readonly address?: string;
  /** The router's address in the local network, if one was found. */
  readonly router?: string;
  readonly trouble?: string;
}

/** Asks for a mapping to one of these, or for its removal if there are none. The answer is a `Mapping`. */
export type ToWorker = readonly Endpoint[];
