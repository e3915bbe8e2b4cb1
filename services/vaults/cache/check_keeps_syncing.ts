import { type Holder, isLastCopy, isThin } from "../../../lib/contents/mod.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { NineError } from "../../../os/mod.ts";

/** Another node's copy of a shared volume, by its last news. */
export interface OtherCopy extends Holder {
  readonly node: string;
  /** It has a bound and no vault. */
  readonly needsWholeCopy: boolean;
}

/**
 * Refuses a new bound that would stop syncing. A bounded copy without a vault evicts only to a whole copy, and takes no more
 * changes once it is full. A share without subscribers passes, since the first one is whole by default.
 */
export function checkKeepsSyncing(volume: string, hasVault: boolean, others: readonly OtherCopy[]): void {
  if (others.length === 0 || !isLastCopy(others, "history")) return;
  const name = shellWord(volume);
  const dependents = others.filter(({ needsWholeCopy }) => needsWholeCopy).map(({ node }) => node).join(
    " and ",
  );
  if (dependents !== "") {
    throw new NineError(
      "EBUSY",
      `This limit would stop ${volume} from syncing: the limit on ${dependents} needs a node that keeps all contents, and none would be left. ` +
        `First run lux9 volume cache ${name} none there, or add a vault there and set that limit again`,
    );
  }
  if (hasVault) return;
  throw new NineError(
    "EBUSY",
    `This limit would stop ${volume} from syncing: its contents could leave only to a vault or to a node that keeps all of them, and there is neither. ` +
      `First run lux9 vault add ${name} VAULT, or keep all contents on ${
        others.map(({ node }) => node).join(" or ")
      }${
        others.some(isThin)
          ? ". A thin copy does not count, but this one can be thin too: lux9 folder add FOLDER --thin"
          : ""
      }`,
  );
}
