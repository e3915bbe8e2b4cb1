/**
 * Exchanges between replicas of volumes, as files: each open talks to this node's replica.
 *
 * @module
 */
export { exchangeServer } from "./sync.ts";
