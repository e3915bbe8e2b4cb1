/**
 * Who is there, and who keeps a connection to whom. All of it is pure: clock and network are arguments.
 *
 * @module
 */
export { DEGREE, neighboursOf, overlayOf } from "./neighbours.ts";
export { type LinkState, LinkStates } from "./link_states.ts";
export { Overlay, type Plan } from "./overlay.ts";
export { recordDelayBeats } from "./record_delay.ts";
export { redialMs } from "./redial.ts";
