/**
 * How a release goes through a mesh, one node at a time. Pure: each node derives its next step from three kinds of files in
 * `/agreed`, so there is no coordinator to lose.
 *
 * @module
 */
export { nextOrder, parseCommand } from "./next_order.ts";
export { nextStep, type Self, type Step, type View, type Voters } from "./next_step.ts";
export { type Progress, progressOf } from "./progress.ts";
export {
  NO_ORDER,
  NO_TURN,
  ORDER,
  type Order,
  REPORT,
  type Report,
  type Shared,
  TURN,
  type Turn,
} from "./shared.ts";
export { statusLines, type UpdateStatus } from "./status.ts";
