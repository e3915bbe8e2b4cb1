/**
 * The Worker that is a volume's only writer. Also exports `verify`, cloning, and the messages of an exchange.
 *
 * @module
 */
export {
  type Cloned,
  type CloneProgress,
  type Holder,
  type Holders,
  type LackingFiles,
  receiveClone,
  type Source,
} from "../clone/mod.ts";
export type { Conflict } from "../directories/mod.ts";
export { type ContentsChoice, type ExchangeEvent, type ExchangeRequest, nextStep } from "../copies/mod.ts";
export { errorMessage } from "./error_message.ts";
export { type Verified, verify } from "../verify/mod.ts";
