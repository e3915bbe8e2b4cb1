import { NineError } from "../../../os/mod.ts";
import { type FileInfo, isSameTag } from "./info.ts";

/** The preconditions of a change to a file (RFC 9110, 13.1). `*` matches any file that exists. */
export interface Condition {
  readonly ifMatch?: readonly string[] | "*";
  readonly ifNoneMatch?: readonly string[] | "*";
  /** Seconds since 1970. */
  readonly ifUnmodifiedSince?: number;
}

/** The file is not as a `Condition` asks. Nothing was changed. */
export class ConditionFailed extends NineError {
  constructor(message: string) {
    super("ESTALE", message);
  }
}

export function matches(tags: readonly string[] | "*", info: FileInfo | undefined): boolean {
  return info !== undefined && (tags === "*" || tags.some((tag) => isSameTag(tag, info.etag)));
}

/** Throws `ConditionFailed`. `info` is undefined where there is no file. */
export function checkCondition(condition: Condition, path: string, info: FileInfo | undefined): void {
  const { ifMatch, ifNoneMatch, ifUnmodifiedSince } = condition;
  const hasChanged = ifMatch
    ? !matches(ifMatch, info)
    : info && ifUnmodifiedSince !== undefined && Date.parse(info.modified) >= (ifUnmodifiedSince + 1) * 1000;
  if (hasChanged) {
    throw new ConditionFailed(info ? `${path} has changed: read it again` : `${path} does not exist`);
  }
  if (ifNoneMatch && matches(ifNoneMatch, info)) throw new ConditionFailed(`${path} exists already`);
}

const turns = new Map<string, Promise<unknown>>();

/** Only volumes have a conditional rename. So changes of one path take turns here, from their check to their effect. */
export async function inTurn<T>(path: string, change: () => Promise<T>): Promise<T> {
  const done = turns.get(path)?.then(change, change) ?? change();
  turns.set(path, done);
  try {
    return await done;
  } finally {
    if (turns.get(path) === done) turns.delete(path);
  }
}
