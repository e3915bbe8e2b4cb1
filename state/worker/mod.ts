/**
 * The Worker that is the only writer of a volume. Offers `verify`, cloning and the messages of an exchange as well.
 *
 * @module
 */
export {
  type Cloned,
  type CloneOptions,
  type CloneProgress,
  type Holder,
  type Holders,
  type LackingFiles,
  receiveClone,
  type Source,
} from "../clone/mod.ts";
export type { Conflict } from "../documents/mod.ts";
export {
  CONTENTS,
  type ContentsChoice,
  type Next,
  nextStep,
  STATE,
  type Step,
  type Told,
  type Wish,
} from "../copies/mod.ts";
export { errorMessage } from "./error_message.ts";
export { type Verified, verify } from "../verify/mod.ts";
